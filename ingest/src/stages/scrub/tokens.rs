//! Finds tokens of a known shape. The shapes come from [`table`] and the `token_shapes` setting.

mod table;

use super::bytes::{ByteSet, ahead, byte_at, byte_before, run_end, run_start};
use super::finding::{Cut, Kind};
use super::heuristics::{is_opaque, is_random};
use crate::option_error::OptionError;

/// Maximum number of bytes examined per token. Bounds the work for a prefix that starts no token.
pub(crate) const JUDGED_MAX: usize = 128;

/// The characters of a token.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Alphabet {
    Alphanumeric,
    /// Capitals and digits.
    Upper,
    Hex,
    /// Letters, digits, `-` and `_`.
    Base64Url,
    /// Base64url with `+`, `/` and `=`.
    Base64,
    /// Base64url with `.` and `~`.
    Dotted,
    /// The output of `crypt(3)`.
    Crypt,
}

/// What is required besides prefix, alphabet and length.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Check {
    /// Nothing: the prefix is unmistakable, even inside a word.
    Anywhere,
    /// It starts a word.
    Start,
    /// It starts a word, and the rest is not made of words.
    Opaque,
    /// It starts a word, and the rest is a random mix of upper and lower case.
    Random,
    /// It has exactly this length and is not part of a longer identifier or of base64.
    Exact,
    /// The "prefix" is inside the token, after at least this many characters.
    After(usize),
}

#[derive(Clone, Debug)]
pub(crate) struct Shape {
    kind: Kind,
    vendor: &'static str,
    /// `#` matches any digit.
    prefix: String,
    alphabet: Alphabet,
    /// Minimum number of characters after the prefix.
    min_length: usize,
    check: Check,
}

pub(crate) fn built_in() -> impl Iterator<Item = Shape> {
    table::SHAPES.iter().flat_map(|&(vendor, prefixes, alphabet, min_length, check)| {
        let shape = move |prefix: &str| Shape {
            kind: Kind::Token,
            vendor,
            prefix: prefix.to_owned(),
            alphabet,
            min_length,
            check,
        };
        prefixes.split(' ').map(shape)
    })
}

impl Shape {
    /// Creates a shape from the settings.
    pub(crate) fn custom(name: &str, prefix: &str, alphabet: Alphabet, min_length: usize) -> Shape {
        let kind = Kind::Custom(name.to_owned());
        let prefix = prefix.to_owned();
        Shape { kind, vendor: "", prefix, alphabet, min_length, check: Check::Start }
    }

    /// Returns the trigger pattern. A short prefix occurs inside too many words, so it triggers only at the start of
    /// one.
    pub(crate) fn pattern(&self) -> Vec<u8> {
        let starts_word = self.prefix.len() <= 3 && !matches!(self.check, Check::Anywhere | Check::After(_));
        format!("{}{}", if starts_word { " " } else { "" }, self.prefix.replace('#', "0")).into_bytes()
    }

    /// Recognises a token whose prefix is at `at`.
    pub(crate) fn find(&self, text: &[u8], at: usize) -> Option<Cut> {
        let body = at + self.prefix.len();
        let same = |(byte, wanted): (&u8, u8)| *byte == wanted || (wanted == b'#' && byte.is_ascii_digit());
        if !text.get(at..body)?.iter().zip(self.prefix.bytes()).all(same) {
            return None;
        }
        let alphabet = self.alphabet.bytes();
        let judged = ahead(text, body, run_end(text, body, JUDGED_MAX, |byte| alphabet.has(byte)) - body);
        if judged.len() < self.min_length {
            return None;
        }
        let before = byte_before(text, at);
        let starts_word = !before.is_ascii_alphanumeric() || matches!(text[..at], [.., b'\\', b'n' | b't']);
        let mut start = at;
        let fits = match self.check {
            Check::Anywhere => true,
            Check::Start => starts_word,
            Check::Opaque => starts_word && is_opaque(judged),
            Check::Random => starts_word && before != b'+' && is_random(judged),
            Check::Exact => {
                let alone = starts_word
                    && !b"-_+.".contains(&before)
                    && !byte_at(text, body + judged.len()).is_ascii_alphanumeric();
                alone && judged.len() == self.min_length && is_opaque(judged)
            }
            Check::After(least) => {
                let number = self.prefix.starts_with("##");
                start = run_start(text, at, JUDGED_MAX, |byte| {
                    if number { byte.is_ascii_digit() } else { byte != b'=' && alphabet.has(byte) }
                });
                (least..JUDGED_MAX).contains(&(at - start))
            }
        };
        // Mask attached characters too: another token may start there and would be cut in two.
        let attached =
            |byte: u8| alphabet.has(byte) || (self.check != Check::Exact && Alphabet::Base64Url.bytes().has(byte));
        fits.then(|| Cut::new(start..run_end(text, body, usize::MAX, attached), self.kind.clone(), self.vendor))
    }
}

impl Alphabet {
    /// Parses an alphabet name from the settings.
    pub(crate) fn parse(name: &str) -> Result<Alphabet, OptionError> {
        match name {
            "alphanumeric" => Ok(Alphabet::Alphanumeric),
            "hex" => Ok(Alphabet::Hex),
            "base64url" => Ok(Alphabet::Base64Url),
            "base64" => Ok(Alphabet::Base64),
            "dotted" => Ok(Alphabet::Dotted),
            _ => Err(OptionError::unknown_choice(name, &["alphanumeric", "hex", "base64url", "base64", "dotted"])),
        }
    }

    fn bytes(self) -> &'static ByteSet {
        match self {
            Alphabet::Alphanumeric => &const { ByteSet::alphanumeric(b"") },
            Alphabet::Upper => &const { ByteSet::of(b"0123456789").with(b'A', b'Z') },
            Alphabet::Hex => &const { ByteSet::of(b"0123456789abcdefABCDEF") },
            Alphabet::Base64Url => &const { ByteSet::alphanumeric(b"-_") },
            Alphabet::Base64 => &const { ByteSet::alphanumeric(b"-_+/=") },
            Alphabet::Dotted => &const { ByteSet::alphanumeric(b"-_.~") },
            Alphabet::Crypt => &const { ByteSet::alphanumeric(b"./$=,+") },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scrub::{REDACTED, Scrubber};

    #[test]
    fn every_shape_is_masked_whole() {
        let scrubber = Scrubber::usual();
        for shape in built_in() {
            let letters = "3aZ7Bq1Fx".bytes().filter(|byte| shape.alphabet.bytes().has(*byte)).map(char::from).cycle();
            let some = |len: usize| letters.clone().take(len).collect::<String>();
            let before = if let Check::After(len) = shape.check { some(len) } else { String::new() };
            let token = format!("{before}{}{}", shape.prefix.replace('#', "8"), some(shape.min_length));
            assert_eq!(scrubber.text(&format!("a {token} b")), format!("a {REDACTED} b"), "{token}");
        }
    }
}
