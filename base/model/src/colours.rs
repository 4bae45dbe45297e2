//! Strips terminal control sequences from a text.
//!
//! Removes ECMA-48 sequences: ESC `[`, parameters (`0x30`–`0x3f`), intermediates (`0x20`–`0x2f`) and one final byte
//! (`0x40`–`0x7e`). Unterminated sequences are kept.

const START: &str = "\u{1b}[";
/// `tput sgr0` selects the ASCII character set before it resets the colours.
const SELECT_ASCII: &str = "\u{1b}(B";

/// Whether these bytes may contain a control sequence.
#[inline]
pub fn may_be_coloured(bytes: &[u8]) -> bool {
    memchr::memchr_iter(0x1b, bytes).any(|at| bytes.get(at + 1) == Some(&b'['))
}

/// Returns the text without control sequences, or `None` if it has none.
pub fn decolorize(text: &str) -> Option<String> {
    if !may_be_coloured(text.as_bytes()) {
        return None;
    }
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(START) {
        out.push_str(rest[..at].trim_end_matches(SELECT_ASCII));
        let inside = &rest[at + START.len()..];
        match sequence(inside.as_bytes()) {
            Some(len) => rest = &inside[len..],
            None => {
                out.push_str(START);
                rest = inside;
            }
        }
    }
    out.push_str(rest);
    Some(out)
}

/// Returns the length of a sequence, including its final byte. All its bytes are ASCII.
fn sequence(bytes: &[u8]) -> Option<usize> {
    let parameters = bytes.iter().take_while(|byte| (0x30..=0x3f).contains(*byte)).count();
    let between = bytes[parameters..].iter().take_while(|byte| (0x20..=0x2f).contains(*byte)).count();
    let end = parameters + between;
    bytes.get(end).filter(|byte| (0x40..=0x7e).contains(*byte)).map(|_| end + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reset_of_tput_is_removed() {
        assert_eq!(decolorize("\u{1b}[33mWARN\u{1b}(B\u{1b}[m disk").as_deref(), Some("WARN disk"));
    }
}
