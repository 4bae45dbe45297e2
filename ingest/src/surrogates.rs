//! Repairs lone surrogates in JSON. `"\ud83d"` without its pair is invalid in every encoding, and parsers reject it.
//! Programs that truncate strings by UTF-16 units produce it.

use std::borrow::Cow;

/// The escape for the replacement character U+FFFD. It has the same length as the escape that it replaces.
const REPLACEMENT: &str = "\\ufffd";

/// Replaces every lone surrogate with U+FFFD. Borrows the input if there is none.
pub(crate) fn replaced(json: &str) -> Cow<'_, str> {
    let bytes = json.as_bytes();
    let may_have = |escape: &[u8]| memchr::memmem::find(bytes, escape).is_some();
    if !may_have(b"\\ud") && !may_have(b"\\uD") {
        return Cow::Borrowed(json);
    }
    let mut out = String::new();
    let mut copied = 0;
    let mut at = 0;
    while let Some(next) = memchr::memchr(b'\\', &bytes[at..]) {
        let escape = at + next;
        at = match (unit(bytes, escape), unit(bytes, escape + 6)) {
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => escape + 12,
            (Some(0xd800..=0xdfff), _) => {
                out.push_str(&json[copied..escape]);
                out.push_str(REPLACEMENT);
                copied = escape + 6;
                copied
            }
            // A backslash escapes the next byte, even another backslash.
            _ => (escape + 2).min(bytes.len()),
        };
    }
    if copied == 0 {
        return Cow::Borrowed(json);
    }
    out.push_str(&json[copied..]);
    Cow::Owned(out)
}

/// Returns the code unit of the `\uXXXX` escape at `at`.
fn unit(bytes: &[u8], at: usize) -> Option<u16> {
    let digits = bytes.get(at..at + 6)?.strip_prefix(b"\\u")?;
    let digits =
        std::str::from_utf8(digits).ok().filter(|digits| digits.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
    u16::from_str_radix(digits, 16).ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_lone_surrogates_are_replaced() {
        for (json, expected) in [
            (r#"{"a":"\ud83d"}"#, r#"{"a":"\ufffd"}"#),
            (r#""\uD83D\uDE00 \ude00\ud83d\ud83d\ude00x""#, r#""\uD83D\uDE00 \ufffd\ufffd\ud83d\ude00x""#),
            (r#""\\ud83d \\\ud83d \u00e9\n""#, r#""\\ud83d \\\ufffd \u00e9\n""#),
            (r#""\ud83"#, r#""\ud83"#),
            (r#""\ud8zz\"#, r#""\ud8zz\"#),
        ] {
            assert_eq!(replaced(json), expected, "{json}");
        }
    }

    proptest! {
        #[test]
        fn every_text_of_utf16_can_be_read(units in prop::collection::vec(prop_oneof![0xd7f0..0xe010_u16, any::<u16>()], 0..20)) {
            let escapes: String = units.iter().map(|unit| format!("\\u{unit:04x}")).collect();
            let json = format!("\"{escapes}\"");
            let read: String = serde_json::from_str(&replaced(&json)).expect("a text");
            prop_assert_eq!(read, String::from_utf16_lossy(&units));
        }

        #[test]
        fn no_text_causes_a_panic(json in "[\\\\ud8cé\"]{0,24}") {
            let _ = replaced(&json);
        }
    }
}
