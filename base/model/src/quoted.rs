//! Finds the end of a quoted string.

/// Returns the offset of the closing quote in the text after an opening one. A backslash escapes the next byte.
pub fn end(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut at = 0;
    loop {
        at += memchr::memchr2(b'"', b'\\', bytes.get(at..)?)?;
        if bytes[at] == b'"' {
            return Some(at);
        }
        at += 2;
    }
}

/// Splits the content of leading quotes from the rest.
pub fn split(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('"')?;
    let end = end(inner)?;
    Some((&inner[..end], &inner[end + 1..]))
}
