//! Decodes a line's bytes as UTF-8, or as Windows-1252 if they can be nothing else.
//!
//! Such a line gets a `parse_error`. Settings, rules, threat lists and lookup tables have no such fallback: they must
//! be UTF-8 or UTF-16.

use std::borrow::Cow;

use vigil_query::decolorize;

/// Reason given when invalid bytes were replaced.
pub(crate) const INVALID_UTF8: &str = "invalid utf-8";
/// Windows programs still write this encoding.
const WINDOWS_1252: &str = "not utf-8, read as windows-1252";
/// Characters for the bytes 0x80 to 0x9f. All other bytes equal their Unicode code points.
const LETTERS: [char; 32] = [
    '€', '\0', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\0', 'Ž', '\0', '\0', '‘', '’', '“', '”', '•',
    '–', '—', '˜', '™', 'š', '›', 'œ', '\0', 'ž', 'Ÿ',
];

/// Returns the decoded line and its encoding problem, if any. Validates the whole line first, which is several times
/// faster.
pub(crate) fn text_of(line: &[u8]) -> (Cow<'_, str>, Option<&'static str>) {
    if let Ok(text) = std::str::from_utf8(line) {
        return (Cow::Borrowed(text), None);
    }
    match windows_1252(line) {
        Some(text) => (Cow::Owned(text), Some(WINDOWS_1252)),
        None => (Cow::Owned(with_private_use(line)), Some(INVALID_UTF8)),
    }
}

/// Turns each invalid byte into U+F700 plus its value, from which it can be recovered. Unlike an escape such as `\xe0`,
/// that does not run into a secret after it, which scrubbing would then miss.
fn with_private_use(line: &[u8]) -> String {
    let mut text = String::with_capacity(line.len());
    for chunk in line.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().filter_map(|byte| char::from_u32(0xf700 + u32::from(*byte))));
    }
    text
}

/// Decodes a line and strips terminal colours, which would hide timestamps and levels.
pub(crate) fn plain(line: &[u8]) -> Cow<'_, str> {
    let (text, _) = text_of(line);
    decolorize(&text).map_or(text, Cow::Owned)
}

/// Returns `None` if a byte is not a valid character or the line also has multi-byte UTF-8, since the bytes are then
/// corrupt.
fn windows_1252(line: &[u8]) -> Option<String> {
    let is_damaged = String::from_utf8_lossy(line).chars().any(|letter| !letter.is_ascii() && letter != '\u{fffd}');
    let letter = |(at, byte): (usize, &u8)| match *byte {
        b'\t' | b'\n' | b'\r' | 0x1b | b' '..=b'~' => Some(char::from(*byte)),
        0x80..=0x9f => Some(LETTERS[usize::from(byte - 0x80)]).filter(|letter| *letter != '\0'),
        // Accented letters occur next to other letters.
        0xc0..=0xfe => {
            let beside =
                |at: Option<usize>| at.and_then(|at| line.get(at)).is_some_and(|byte| byte.is_ascii_alphabetic());
            (beside(at.checked_sub(1)) || beside(Some(at + 1))).then(|| char::from(*byte))
        }
        0xa0..=0xbf => Some(char::from(*byte)),
        _ => None,
    };
    if is_damaged { None } else { line.iter().enumerate().map(letter).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encodings_are_distinguished() {
        for (line, text, problem) in [
            (&b"plain"[..], "plain", None),
            ("é".as_bytes(), "é", None),
            (b"Fu\xdfg\xe4nger \x96 5 \x80", "Fußgänger – 5 €", Some(WINDOWS_1252)),
            (b"caf\xc3\xa9 caf\xe9", "café caf\u{f7e9}", Some(INVALID_UTF8)),
            (b"a\xff", "a\u{f7ff}", Some(INVALID_UTF8)),
            (b"\xd0 \x81", "\u{f7d0} \u{f781}", Some(INVALID_UTF8)),
        ] {
            assert_eq!(text_of(line), (text.into(), problem), "{text}");
        }
        assert_eq!(plain(b"\x1b[31mr\xf4t\x1b[0m"), "rôt");
    }
}
