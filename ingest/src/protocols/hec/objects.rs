//! Splits a body into objects and recovers after a malformed one, so that an unescaped quote affects only its own
//! event.

use serde::de::IgnoredAny;
use vigil_model::Cause;

use crate::json;
use crate::protocols::unread;
use crate::scan::Scanner;

/// Iterates over the objects of a body, concatenated or in an array, and separated by whitespace or commas.
pub(super) struct Objects<'b> {
    rest: &'b [u8],
    /// Whether an enclosing array is still open.
    in_array: bool,
    /// Malformed input not yet returned, and the reason.
    broken: &'b [u8],
    why: Option<Cause>,
}

/// What is wrong between the objects of a body.
#[derive(Debug, thiserror::Error)]
enum FramingError {
    #[error("the array is not closed")]
    UnclosedArray,
    #[error("an object is expected")]
    NotAnObject,
}

/// The next piece of a body.
pub(super) enum Piece<'b> {
    /// A valid JSON object.
    Object(&'b [u8]),
    /// Malformed input, or a part of it that fits an event, with the error. Empty if only the closing bracket is
    /// missing.
    Broken(&'b [u8], Cause),
}

impl<'b> Objects<'b> {
    pub(super) fn new(body: &'b [u8]) -> Objects<'b> {
        let rest = body.strip_prefix(b"\xef\xbb\xbf").unwrap_or(body).trim_ascii_start();
        let (in_array, rest) = rest.strip_prefix(b"[").map_or((false, rest), |rest| (true, rest));
        Objects { rest, in_array, broken: &[], why: None }
    }

    /// Returns the next object. After an error, `broken` holds the skipped bytes.
    fn object(&mut self) -> Option<Result<&'b [u8], Cause>> {
        let start = self.rest.iter().position(|byte| !is_between(*byte)).unwrap_or(self.rest.len());
        self.rest = &self.rest[start..];
        match self.rest.first() {
            None if std::mem::take(&mut self.in_array) => Some(Err(Cause::new(FramingError::UnclosedArray))),
            None => None,
            Some(b']') if std::mem::take(&mut self.in_array) => {
                self.rest = &self.rest[1..];
                self.object()
            }
            Some(b'{') => Some(self.parse()),
            Some(_) => {
                self.skip(0);
                Some(Err(Cause::new(FramingError::NotAnObject)))
            }
        }
    }

    fn parse(&mut self) -> Result<&'b [u8], Cause> {
        let mut values = serde_json::Deserializer::from_slice(self.rest).into_iter::<IgnoredAny>();
        match values.next().expect("it has begun") {
            Ok(_) => {
                let (object, rest) = self.rest.split_at(values.byte_offset());
                self.rest = rest;
                Ok(object)
            }
            Err(error) => {
                if let Some(object) = self.with_non_finite_numbers() {
                    return Ok(object);
                }
                self.skip(place(&error, self.rest).max(1));
                Err(Cause::new(error))
            }
        }
    }

    /// Returns the next object if only `NaN` or an infinity makes it invalid.
    fn with_non_finite_numbers(&mut self) -> Option<&'b [u8]> {
        // In a malformed body, each search for a closing brace could run to the end.
        if self.why.is_some() {
            return None;
        }
        let (object, rest) = self.rest.split_at(Scanner::default().advance(self.rest)?);
        if !json::is_valid(&String::from_utf8_lossy(object)) {
            return None;
        }
        self.rest = rest;
        Some(object)
    }

    /// Skips to the next likely object start, after a syntax error at `at`.
    fn skip(&mut self, at: usize) {
        let (broken, rest) = self.rest.split_at(next(self.rest, at).unwrap_or(self.rest.len()));
        self.broken = broken.trim_ascii_end();
        self.rest = rest;
    }
}

impl<'b> Iterator for Objects<'b> {
    type Item = Piece<'b>;

    fn next(&mut self) -> Option<Piece<'b>> {
        if self.broken.is_empty() {
            match self.object()? {
                Ok(object) => return Some(Piece::Object(object)),
                Err(why) => self.why = Some(why),
            }
        }
        let (first, rest) = self.broken.split_at(unread::first(self.broken).len());
        self.broken = rest;
        Some(Piece::Broken(first, self.why.clone()?))
    }
}

fn is_between(byte: u8) -> bool {
    byte.is_ascii_whitespace() || byte == b','
}

/// Returns the offset of a JSON error, or of the byte before it.
fn place(error: &serde_json::Error, text: &[u8]) -> usize {
    let lines_before = error.line().saturating_sub(1);
    let line = lines_before.checked_sub(1).and_then(|last| memchr::memchr_iter(b'\n', text).nth(last));
    line.map_or(0, |end| end + 1) + error.column().saturating_sub(1)
}

/// Finds the next brace from `at` on that may open a top-level object: at the error itself, at the start of a line, or
/// after another object.
fn next(text: &[u8], at: usize) -> Option<usize> {
    memchr::memchr_iter(b'{', &text[at..]).map(|brace| at + brace).find(|brace| {
        let end = text[..*brace].iter().rposition(|byte| !is_between(*byte)).map_or(0, |last| last + 1);
        *brace == at || text[..*brace].ends_with(b"\n") || text[..end].ends_with(b"}")
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Returns the pieces as written, with `!` before malformed ones.
    fn pieces(body: &str) -> Vec<String> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let shown = |piece| match piece {
            Piece::Object(object) => text(object),
            Piece::Broken(piece, _) => format!("!{}", text(piece)),
        };
        Objects::new(body.as_bytes()).map(shown).collect()
    }

    const BROKEN: [&str; 6] = [
        r#"{"event":"a 5" disk"}"#,
        r#"{"event":"a "quoted" word"}"#,
        r#"{"event":}"#,
        r#"{"event":"no brace""#,
        r#"{"event":{"a":[1,2}}"#,
        r#"{event:"a"}"#,
    ];

    #[test]
    fn a_broken_object_does_not_affect_others() {
        for broken in BROKEN {
            for between in ["", "\n", ",\n", " , "] {
                let objects = [r#"{"event":"a"}"#, broken, r#"{"event":"b"}"#, r#"{"event":{"c":[{"d":1},{}]}}"#];
                let expected = [objects[0], &format!("!{broken}"), objects[2], objects[3]];
                let found = pieces(&objects.join(between));
                let found: Vec<&str> = found.iter().map(|piece| piece.trim_end_matches([' ', ','])).collect();
                assert_eq!(found, expected, "{between:?}");
                let found = pieces(&format!("[{}]", objects.join(",")));
                assert_eq!(found.len(), 4, "{found:?}");
            }
        }
    }

    #[test]
    fn a_quote_that_is_not_closed_goes_to_the_end_of_its_line() {
        assert_eq!(
            pieces("{\"event\":\"a}\n{\"event\":1}\r\n{\"event\":2}"),
            ["!{\"event\":\"a}", "{\"event\":1}", "{\"event\":2}"]
        );
        assert_eq!(pieces("oops\n{\"event\":1}\n{\"event\":"), ["!oops", "{\"event\":1}", "!{\"event\":"]);
        assert_eq!(pieces("[{\"event\":1}"), ["{\"event\":1}", "!"]);
    }

    #[test]
    fn long_broken_input_is_split_into_several_texts() {
        let body = format!("{{\"event\":\"{}", "é".repeat(200_000));
        let pieces = pieces(&body);
        assert!(pieces.len() > 6 && pieces.iter().all(|piece| piece.len() <= 64 * 1024 + 1), "{}", pieces.len());
        assert_eq!(pieces.iter().map(|piece| &piece[1..]).collect::<String>(), body);
    }

    proptest! {
        #[test]
        fn nothing_is_lost(parts in prop::collection::vec(prop::sample::select(&["{", "}", "\"", "\n", ":", "a", "[", "]", "{\"a\":1}", "\u{e9}"][..]), 0..30)) {
            let body = parts.concat();
            let found: String = pieces(&body).concat();
            let significant = |text: &str| text.chars().filter(|letter| !" \n!,[]".contains(*letter)).collect::<String>();
            prop_assert_eq!(significant(&found), significant(&body));
        }
    }
}
