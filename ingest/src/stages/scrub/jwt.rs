//! Finds JSON web tokens: `eyJ….….…`.

use crate::stages::scrub::finding::{Cut, Kind};

/// Minimum length of an encoded header; `{"alg":"none"}` takes 20 bytes.
const HEADER_MIN: usize = 12;

/// Recognises a token whose `eyJ` is at `start`. `dead` is the offset up to which earlier attempts failed, so that a
/// text of repeated `eyJ` is scanned only once.
pub(crate) fn find(text: &[u8], start: usize, dead: &mut usize) -> Option<Cut> {
    if start < *dead || !text[start..].starts_with(b"eyJ") {
        return None;
    }
    let header = part(text, start);
    let payload = after_dot(text, header);
    let found = header - start >= HEADER_MIN && payload.is_some_and(|(from, to)| is_payload(&text[from..to]));
    let payload = if found { payload } else { None };
    let Some((_, end)) = payload else {
        *dead = header;
        return None;
    };
    Some(Cut::new(start..rest(text, end), Kind::Jwt, ""))
}

/// The second part is either JSON again or a long encrypted key.
fn is_payload(part: &[u8]) -> bool {
    part.starts_with(b"eyJ") || part.len() >= 16
}

/// Returns the end of the signature, or of the fifth part if the token is encrypted.
fn rest(text: &[u8], payload_end: usize) -> usize {
    let mut end = payload_end;
    for _ in 0..3 {
        match after_dot(text, end) {
            Some((from, to)) if to > from || end == payload_end => end = to,
            _ => break,
        }
    }
    end
}

fn after_dot(text: &[u8], end: usize) -> Option<(usize, usize)> {
    (text.get(end) == Some(&b'.')).then(|| (end + 1, part(text, end + 1)))
}

/// Returns the end of the base64url run that starts at `from`, including padding.
fn part(text: &[u8], from: usize) -> usize {
    let inside = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_=".contains(byte);
    from + text[from..].iter().take_while(|byte| inside(byte)).count()
}
