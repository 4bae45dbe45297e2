//! Parses key-value pairs with a delimiter other than space: `a=1|b=two words|c=3`, likewise with `;`, `,` or a tab,
//! and LTSV's `a:1<tab>b:2`. A value ends at the delimiter before the next key, or at its closing quote.

use super::logfmt::is_name;

/// Minimum number of pairs. Fewer may be one value that contains a delimiter.
const PAIRS_MIN: usize = 3;
const KEY_BYTES_MAX: usize = 64;

/// Returns the pairs if the whole line consists of them.
pub(super) fn pairs(line: &str) -> Option<Vec<(&str, &str)>> {
    let (sign, delimiter) = marks(line)?;
    let mut pairs = Vec::new();
    let mut spaced = 0;
    let mut rest = line.trim_ascii_end();
    while let Some((name, text)) = key(rest, sign) {
        let (value, after) = quoted(text, delimiter).unwrap_or_else(|| {
            let (value, after) = plain(text, sign, delimiter);
            spaced += value.match_indices(' ').filter(|(at, _)| key(&value[at + 1..], b'=').is_some()).count();
            (value, after)
        });
        pairs.push((name, value));
        rest = after.trim_start_matches(' ');
    }
    // Many space-separated pairs indicate logfmt whose first value is a list.
    (rest.is_empty() && pairs.len() >= PAIRS_MIN && 4 * spaced < pairs.len()).then_some(pairs)
}

/// Infers the key-value separator and the delimiter from what precedes the second key.
fn marks(line: &str) -> Option<(u8, u8)> {
    if key(line, b':').is_some_and(|(_, text)| !text.starts_with([' ', '\t'])) {
        return line.contains('\t').then_some((b':', b'\t'));
    }
    let (_, text) = key(line, b'=')?;
    let front = &text.as_bytes()[..memchr::memchr(b'=', text.as_bytes())?];
    let end = front.iter().rposition(|byte| !is_of_key(*byte))?;
    let delimiter = *front[..=end].iter().rfind(|byte| **byte != b' ')?;
    matches!(delimiter, b'|' | b';' | b',' | b'\t').then_some((b'=', delimiter))
}

fn is_of_key(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'-')
}

/// Splits a leading key from the text after its separator.
fn key(text: &str, sign: u8) -> Option<(&str, &str)> {
    let end = text.bytes().take(KEY_BYTES_MAX).position(|byte| !is_of_key(byte))?;
    (text.as_bytes()[end] == sign && is_name(&text[..end])).then(|| (&text[..end], &text[end + 1..]))
}

/// Splits a quoted value from the text after its delimiter.
fn quoted(text: &str, delimiter: u8) -> Option<(&str, &str)> {
    let quote = text.chars().next().filter(|first| matches!(first, '"' | '\''))?;
    let (value, after) = text[1..].split_once(quote)?;
    Some((value, if after.is_empty() { after } else { after.strip_prefix(char::from(delimiter))? }))
}

/// Splits an unquoted value from the text that starts at the next key.
fn plain(text: &str, sign: u8, delimiter: u8) -> (&str, &str) {
    let is_end = |at: &usize| key(text[at + 1..].trim_start_matches(' '), sign).is_some();
    match memchr::memchr_iter(delimiter, text.as_bytes()).find(is_end) {
        Some(end) => (text[..end].trim_ascii_end(), &text[end + 1..]),
        None => (text.strip_suffix(char::from(delimiter)).unwrap_or(text), ""),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delimiters_are_distinguished_from_values() {
        for line in
            ["a=1|b=x, y|c=3|", "a=1, b=x, y, c=3", "a='1';b=\"x, y\"; c=3", "a=1\tb=x, y\tc=3", "a:1\tb:x, y\tc:3"]
        {
            assert_eq!(pairs(line), Some(vec![("a", "1"), ("b", "x, y"), ("c", "3")]), "{line}");
        }
        for line in ["a=1 b=2 c=3", "a=1,b=2", "a=1,b=2,c=3 d=4 e=5", "m=\"x,b=2,c=3\"", "INFO: a\tb:1\tc:2", "a=é", ""]
        {
            assert_eq!(pairs(line), None, "{line}");
        }
    }
}
