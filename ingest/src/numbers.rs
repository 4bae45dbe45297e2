//! Preserves JSON numbers that the parser would round or reject.

use std::borrow::Cow;

use memchr::memmem;

/// Numbers that JSON lacks, as Python and many others write them.
const NON_FINITE: [&str; 3] = ["NaN", "Infinity", "-Infinity"];

/// Quotes every integer beyond 64 bits and every number beyond a finite double. Returns `None` if there is none.
pub(crate) fn quote_huge(json: &str) -> Option<String> {
    quote(json, |token| is_huge(token) || NON_FINITE.contains(&token))
}

/// Quotes `NaN` and the infinities. Borrows the input if there are none.
pub(crate) fn quote_non_finite(json: &str) -> Cow<'_, str> {
    let mentions = |word: &[u8]| memmem::find(json.as_bytes(), word).is_some();
    if !mentions(b"NaN") && !mentions(b"Infinity") {
        return Cow::Borrowed(json);
    }
    quote(json, |token| NON_FINITE.contains(&token)).map_or(Cow::Borrowed(json), Cow::Owned)
}

fn quote(json: &str, needs_quotes: fn(&str) -> bool) -> Option<String> {
    let mut quoted = String::with_capacity(json.len() + 16);
    let mut rest = json;
    while let Some(start) = rest.find(|c: char| matches!(c, '"' | '-' | 'N' | 'I' | '0'..='9')) {
        let (before, token) = rest.split_at(start);
        let end = token_end(token.as_bytes());
        quoted.push_str(before);
        match &token[..end] {
            number if needs_quotes(number) => quoted.extend(["\"", number, "\""]),
            other => quoted.push_str(other),
        }
        rest = &token[end..];
    }
    quoted.push_str(rest);
    (quoted.len() > json.len()).then_some(quoted)
}

/// Returns the end of the string or number at the start of `bytes`.
fn token_end(bytes: &[u8]) -> usize {
    if bytes[0] == b'"' {
        return crate::scan::Scanner::default().advance(bytes).unwrap_or(bytes.len());
    }
    let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.');
    bytes.iter().position(|byte| !is_part(byte)).unwrap_or(bytes.len())
}

fn is_huge(token: &str) -> bool {
    let digits = token.strip_prefix('-').unwrap_or(token);
    let whole = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    match whole {
        true => token.parse::<i64>().is_err() && token.parse::<u64>().is_err(),
        false => token.parse::<f64>().is_ok_and(f64::is_infinite),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_huge_whole_numbers_are_quoted() {
        let json = r#"{"é":"1\"99999999999999999999","b":-99999999999999999999,"c":[18446744073709551616,1e30,-1]}"#;
        let quoted =
            r#"{"é":"1\"99999999999999999999","b":"-99999999999999999999","c":["18446744073709551616",1e30,-1]}"#;
        assert_eq!(quote_huge(json).as_deref(), Some(quoted));
        assert_eq!(quote_huge(r#"{"a":1e300,"b":18446744073709551615}"#), None);
        assert_eq!(quote_huge(r#"[1e999,-2.5E+400]"#).as_deref(), Some(r#"["1e999","-2.5E+400"]"#));
    }
}
