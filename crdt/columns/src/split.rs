//! Splits texts into the templates and variables that `templates.rs` defines.

use vigil_model::bytes::{MASK_BYTES, is_word_byte, mask};

use crate::strings::Strings;
use crate::templates::ids::id_at;
use crate::variables::{SEPARATOR, append};

/// What is taken out of texts.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Splitting {
    #[default]
    Variables,
    WithIds,
}

/// Returns the template of one text.
pub(crate) fn template_of(text: &[u8], splitting: Splitting) -> Vec<u8> {
    Splitter::new(splitting).split(text).to_vec()
}

/// Splits one text after another.
#[derive(Default)]
pub(crate) struct Splitter {
    splitting: Splitting,
    /// The numeric and the other variables, one string for each text.
    pub(crate) variables: [Strings; 2],
    /// One string for each id.
    pub(crate) ids: Strings,
    template: Vec<u8>,
    /// The text, followed by spaces so that it can be read in pieces of a fixed size.
    padded: Vec<u8>,
}

impl Splitter {
    pub(crate) fn new(splitting: Splitting) -> Splitter {
        Splitter { splitting, ..Splitter::default() }
    }

    /// Adds the variables of `text`, and returns its template.
    pub(crate) fn split(&mut self, text: &[u8]) -> &[u8] {
        let Splitter { splitting, variables, ids, template, padded } = self;
        template.clear();
        padded.clear();
        padded.extend_from_slice(text);
        padded.extend_from_slice(&[b' '; MASK_BYTES]);
        let mut copied = 0;
        // The start of the word that reaches into the current chunk.
        let mut word_start = 0;
        let [mut with_digit, mut with_letter] = [WordEnds::default(); 2];
        for (n, chunk) in padded.as_chunks::<MASK_BYTES>().0.iter().enumerate() {
            let offset = n * MASK_BYTES;
            let in_word = mask(chunk, is_word_byte);
            let digits = mask(chunk, |byte| byte.is_ascii_digit());
            let after_last = |gaps: u64| gaps.checked_ilog2().map_or(word_start, |last| offset + last as usize + 1);
            let mut ends = with_digit.next(in_word, digits);
            let mixed = with_letter.next(in_word, in_word & !digits);
            while ends != 0 {
                let bit = ends.trailing_zeros();
                ends &= ends - 1;
                let end = offset + bit as usize;
                if end <= copied {
                    // It is a later group of a UUID.
                    continue;
                }
                let start = after_last(!in_word & ((1 << bit) - 1));
                let list = (mixed >> bit & 1) as u8;
                append(template, &padded[copied..], start - copied);
                if *splitting == Splitting::WithIds
                    && let Some(rest) = padded[start..].first_chunk()
                    && let Some((len, placeholder)) = id_at(rest, end - start)
                {
                    template.extend_from_slice(placeholder);
                    vigil_model::bytes::append::<MASK_BYTES>(&mut ids.bytes, rest, len);
                    ids.end_string();
                    copied = start + len;
                    continue;
                }
                template.push(b'0' + list);
                let out = &mut variables[usize::from(list)].bytes;
                append(out, &padded[start..], end - start);
                out.push(SEPARATOR);
                copied = end;
            }
            word_start = after_last(!in_word);
        }
        template.extend_from_slice(&text[copied..]);
        variables.iter_mut().for_each(Strings::end_string);
        template
    }
}

/// Finds the ends of the words that have a marked byte. Adding a mark to a word's bits carries to the bit after it.
#[derive(Clone, Copy, Default)]
struct WordEnds {
    carry: u128,
}

impl WordEnds {
    /// Takes the masks of the next chunk, and returns the bit after each such word.
    #[inline(always)]
    fn next(&mut self, in_word: u64, marked: u64) -> u64 {
        let sum = u128::from(in_word) + u128::from(marked) + self.carry;
        self.carry = sum >> u64::BITS;
        sum as u64 & !in_word
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_with_digits_are_variables_at_every_offset() {
        let long = "x".repeat(2 * MASK_BYTES);
        for indent in (0..=MASK_BYTES).map(|len| " ".repeat(len)) {
            let mut splitter = Splitter::default();
            let text = format!("{indent}größe2 took 12.5 ms on web3, {long} {long}7{long} blk_-38 /:9");
            let template = String::from_utf8_lossy(splitter.split(text.as_bytes()));
            assert_eq!(template, format!("{indent}größ1 took 0.0 ms on 1, {long} 1 blk_-0 /:0"));
            assert_eq!(splitter.variables[0].get(0), b"12 5 38 9 ");
            assert_eq!(splitter.variables[1].get(0), format!("e2 web3 {long}7{long} ").as_bytes());
        }
    }

    #[test]
    fn only_whole_lower_case_ids_are_taken_out() {
        let uuid = "12345678-dead-4281-97d2-d47d605852fe";
        let hash = "2674422ce7564872a94d96af89eef103";
        for (text, template) in [
            (format!("req-{uuid} {hash}/7"), "req-3-4-4-4-4 2/0"),
            (format!("{uuid}-{uuid}"), "3-4-4-4-4-3-4-4-4-4"),
            (format!("x{uuid} {uuid}x"), "1-dead-0-1-1 0-dead-0-1-1"),
            (format!("{uuid} {hash}").to_uppercase(), "0-DEAD-0-1-1 1"),
            (format!("{hash}{hash} {hash}{hash}00 {hash}0 {hash}_"), "2 1 1 1"),
            ("1767225600000000".to_owned(), "0"),
        ] {
            for indent in (0..=MASK_BYTES).map(|len| " ".repeat(len)) {
                let found = template_of(format!("{indent}{text}").as_bytes(), Splitting::WithIds);
                assert_eq!(String::from_utf8_lossy(&found), format!("{indent}{template}"));
            }
        }
    }
}
