//! Parses the usual members of an event, texts and integers, faster than the general parser.
//!
//! Other values go to the general parser one by one. At any error this parser gives up, so that the general one decides
//! what is valid and words every refusal.

use serde::de::DeserializeSeed;
use vigil_model::Value;
use vigil_model::limits::NESTING_MAX;

use super::Member;
use crate::fields::Fields;
use crate::scan::Scanner;

/// Parses one event into empty `fields`. After `None`, they must be cleared.
pub(super) fn read(text: &str, fields: &mut Fields) -> Option<()> {
    let mut parser = Parser { text, at: 0, unescaped: String::new() };
    parser.object(fields, 0)?;
    super::duplicates::keep(fields, 0).ok()?;
    (parser.peek().is_none() && !fields.huge_number).then_some(())
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
    /// The last text that had escapes.
    unescaped: String,
}

impl<'a> Parser<'a> {
    #[inline(always)]
    fn rest(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.at..]
    }

    /// Skips whitespace and returns the next byte.
    #[inline(always)]
    fn peek(&mut self) -> Option<u8> {
        loop {
            match *self.text.as_bytes().get(self.at)? {
                b' ' | b'\t' | b'\n' | b'\r' => self.at += 1,
                byte => return Some(byte),
            }
        }
    }

    #[inline(always)]
    fn take(&mut self, byte: u8) -> Option<()> {
        let is_next = self.text.as_bytes().get(self.at) == Some(&byte) || self.peek()? == byte;
        is_next.then(|| self.at += 1)
    }

    fn object(&mut self, fields: &mut Fields, depth: usize) -> Option<()> {
        self.take(b'{')?;
        if depth > 0 && self.take(b'}').is_some() {
            return put(fields, Value::Str("{}"));
        }
        loop {
            self.take(b'"')?;
            let (name, b'"') = self.plain()? else { return None };
            self.take(b':')?;
            if depth == 0 && self.take(b'"').is_some() {
                fields.add(name, Value::Str(self.string()?)).ok()?;
            } else {
                self.member(name, fields, depth)?;
            }
            if self.take(b',').is_none() {
                return self.take(b'}');
            }
        }
    }

    fn member(&mut self, name: &str, fields: &mut Fields, depth: usize) -> Option<()> {
        let prefix = fields.path.len();
        if depth > 0 {
            fields.path.push('.');
        }
        fields.path.push_str(name);
        match self.peek()? {
            b'"' => {
                self.at += 1;
                put(fields, Value::Str(self.string()?))?;
            }
            b'{' if depth < NESTING_MAX => self.object(fields, depth + 1)?,
            b'{' | b'[' => self.other(Scanner::default().advance(self.rest())?, fields, depth)?,
            _ => self.other(self.rest().iter().position(|byte| matches!(byte, b',' | b'}'))?, fields, depth)?,
        }
        fields.path.truncate(prefix);
        Some(())
    }

    /// Adds the value in the next `len` bytes.
    #[inline]
    fn other(&mut self, len: usize, fields: &mut Fields, depth: usize) -> Option<()> {
        let text = self.text.get(self.at..self.at + len)?;
        self.at += len;
        if matches!(text.as_bytes(), [b'0'] | [b'1'..=b'9', ..])
            && let Ok(number) = text.parse()
        {
            return put(fields, Value::Int(number));
        }
        let mut json = serde_json::Deserializer::from_str(text);
        Member { fields, depth }.deserialize(&mut json).and_then(|()| json.end()).ok()
    }

    /// Reads up to and including the next quote, backslash or control character, and returns the text and that byte.
    #[inline(always)]
    fn plain(&mut self) -> Option<(&'a str, u8)> {
        let start = self.at;
        let end = start + first_special(self.rest())?;
        self.at = end + 1;
        Some((self.text.get(start..end)?, self.text.as_bytes()[end]))
    }

    /// Reads a string after its opening quote.
    #[inline(always)]
    fn string(&mut self) -> Option<&str> {
        match self.plain()? {
            (text, b'"') => Some(text),
            (start, b'\\') => self.unescape(start),
            _ => None,
        }
    }

    /// Reads the rest of a string after its first backslash.
    fn unescape(&mut self, start: &str) -> Option<&str> {
        self.unescaped.clear();
        self.unescaped.reserve(self.text.len());
        self.unescaped.push_str(start);
        loop {
            let escaped = self.escape()?;
            self.unescaped.push(escaped);
            // Escapes often come in runs, such as a line break and the indentation after it.
            if self.rest().first() == Some(&b'\\') {
                self.at += 1;
                continue;
            }
            let (text, end) = self.plain()?;
            self.unescaped.push_str(text);
            if end != b'\\' {
                return (end == b'"').then_some(&self.unescaped);
            }
        }
    }

    #[inline(always)]
    fn escape(&mut self) -> Option<char> {
        let (kind, rest) = self.rest().split_first()?;
        self.at += 1;
        match kind {
            b'"' | b'\\' | b'/' => Some(char::from(*kind)),
            b'n' => Some('\n'),
            b'r' => Some('\r'),
            b't' => Some('\t'),
            b'u' => {
                let add_digit = |code, digit: &u8| Some(code << 4 | char::from(*digit).to_digit(16)?);
                let code = rest.get(..4)?.iter().try_fold(0_u32, add_digit)?;
                self.at += 4;
                char::from_u32(code)
            }
            _ => None,
        }
    }
}

fn put(fields: &mut Fields, value: Value<'_>) -> Option<()> {
    fields.put::<serde_json::Error>(value).ok()
}

/// Returns the position of the first quote, backslash or control character, testing eight bytes at a time.
#[inline(always)]
fn first_special(bytes: &[u8]) -> Option<usize> {
    const ONES: u64 = u64::MAX / 0xff;
    let (words, rest) = bytes.as_chunks::<8>();
    for (n, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        // Flipping bit 1 turns a quote into 0x20, right above the control characters. A borrow sets a byte's high bit.
        let quote_or_control = (word ^ (ONES * 0x02)).wrapping_sub(ONES * 0x21);
        let backslash = (word ^ (ONES * 0x5c)).wrapping_sub(ONES);
        let found = (quote_or_control | backslash) & !word & (ONES * 0x80);
        if found != 0 {
            return Some(n << 3 | (found.trailing_zeros() as usize / 8));
        }
    }
    rest.iter().position(|byte| matches!(byte, b'"' | b'\\' | ..b' ')).map(|at| 8 * words.len() + at)
}

#[cfg(test)]
mod tests {
    use super::*;

    const EVENT: &str = r#"{"a":"größe! \"x\"\\\/\n\r\t\u00e9 end", "n" : 10,"z":0,"m":-0,"f":1.5e3,"b":true,"":{"e":{},"o":{"k":"v","i":7}},"l":[1,{"x":"]"}],"big":9223372036854775808,"_id":null,"a":"last"} "#;

    /// Returns whether the quick parser took the text.
    fn agrees(text: &str) -> bool {
        let [mut quick, mut general] = <[Fields; 2]>::default();
        let is_taken = read(text, &mut quick).is_some();
        if is_taken {
            assert_eq!(crate::json::read_repaired(text, &mut general, Fields::clear), Ok(()), "{text}");
            assert!(quick.builder.raw_fields().eq(general.builder.raw_fields()), "{text}");
        }
        is_taken
    }

    #[test]
    fn both_parsers_agree_after_any_change_of_one_character() {
        assert!(agrees(EVENT));
        for (at, old) in EVENT.char_indices() {
            let (before, after) = (&EVENT[..at], &EVENT[at + old.len_utf8()..]);
            agrees(before);
            agrees(&format!("{before}{after}"));
            for new in ('\0'..='\u{7f}').chain(['é']) {
                agrees(&format!("{before}{new}{after}"));
                agrees(&format!("{before}{new}{old}{after}"));
            }
        }
    }

    #[test]
    fn nesting_has_the_same_limit() {
        let nested = |depth: usize| format!("{}1{}", r#"{"a":"#.repeat(depth + 1), "}".repeat(depth + 1));
        assert!(agrees(&nested(NESTING_MAX)));
        assert!(!agrees(&nested(NESTING_MAX + 1)));
    }
}
