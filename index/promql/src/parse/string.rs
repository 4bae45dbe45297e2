//! Reads quoted strings.

use vigil_query::ParseError;

use super::Result;

/// A string that was read.
pub(super) struct Quoted {
    pub(super) text: String,
    /// The offset after its closing quote.
    pub(super) end: usize,
}

/// Reads the string whose opening quote is at `start`. Escapes can give single bytes, which must add up to UTF-8.
pub(super) fn parse(query: &str, start: usize) -> Result<Quoted> {
    let source = query.as_bytes();
    let quote = source[start];
    let is_raw = quote == b'`';
    let mut bytes = Vec::new();
    let mut at = start + 1;
    loop {
        match source.get(at) {
            Some(byte) if *byte == quote => break,
            Some(b'\\') if !is_raw => {
                let len = escape(&query[at + 1..], quote, &mut bytes).ok_or_else(|| {
                    ParseError::new(at..at + 1, "invalid escape sequence")
                        .hint(r"write \\ for a backslash, or put the text between backticks")
                })?;
                at += 1 + len;
            }
            Some(byte) if is_raw || *byte != b'\n' => {
                bytes.push(*byte);
                at += 1;
            }
            _ => return Err(ParseError::new(start..start + 1, "this quote is never closed")),
        }
    }
    let end = at + 1;
    let text = String::from_utf8(bytes).map_err(|_| ParseError::new(start..end, "this string is not valid UTF-8"))?;
    Ok(Quoted { text, end })
}

/// Appends what the escape at the start of `text`, after its backslash, stands for. Returns its length.
fn escape(text: &str, quote: u8, bytes: &mut Vec<u8>) -> Option<usize> {
    let kind = *text.as_bytes().first()?;
    let len = match kind {
        b'0'..=b'7' | b'x' => 3,
        b'u' => 5,
        b'U' => 9,
        _ => 1,
    };
    let sequence = text.get(..len)?;
    let byte = match kind {
        b'a' => 0x07,
        b'b' => 0x08,
        b'f' => 0x0c,
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'v' => 0x0b,
        b'0'..=b'7' => u8::try_from(code(sequence, 8)?).ok()?,
        b'x' => u8::try_from(code(&sequence[1..], 16)?).ok()?,
        b'u' | b'U' => {
            let character = char::from_u32(code(&sequence[1..], 16)?)?;
            bytes.extend(character.encode_utf8(&mut [0; 4]).bytes());
            return Some(len);
        }
        _ if kind == b'\\' || kind == quote => kind,
        _ => return None,
    };
    bytes.push(byte);
    Some(len)
}

fn code(digits: &str, radix: u32) -> Option<u32> {
    digits.chars().try_fold(0, |code, digit| Some(code * radix + digit.to_digit(radix)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_are_resolved() {
        for (quoted, text) in [(r#""a\"\t\\""#, "a\"\t\\"), (r"'\'\101\xc3\xa9\u00e9'", "'Aéé"), ("`\\n\n`", "\\n\n")]
        {
            assert_eq!(parse(quoted, 0).unwrap().text, text);
        }
    }

    #[test]
    fn malformed_strings_are_refused() {
        for quoted in
            ["\"a", "\"a\n\"", r#""\d""#, r#""\400""#, r#""\xff""#, r#""\ud800""#, r#""\xé""#, "\"\\é\"", "'\\"]
        {
            assert!(parse(quoted, 0).is_err(), "{quoted}");
        }
    }
}
