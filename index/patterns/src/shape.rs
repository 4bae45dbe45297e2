//! Replaces the numbers and ids of a message, which leaves few distinct texts for the slower steps.

use crate::PLACEHOLDER;
use crate::limits::SHAPE_BYTES_MAX;

/// The bytes of words such as `blk_-12` or `10.0.0.1`. Text outside of ASCII is left out, since it may have no spaces.
const IS_IN_WORD: [bool; 256] = {
    let mut table = [false; 256];
    let mut byte = 0_u8;
    while byte.is_ascii() {
        table[byte as usize] = byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.' | b'+');
        byte += 1;
    }
    table
};

/// Returns the message with a placeholder for each word that contains a number.
pub fn shape(message: &str) -> String {
    let mut rest = message.trim_ascii();
    let mut shape = String::with_capacity(rest.len().min(SHAPE_BYTES_MAX) + 4 * PLACEHOLDER.len());
    while shape.len() <= SHAPE_BYTES_MAX {
        let Some(digit) = first_digit(rest.as_bytes()) else {
            shape.push_str(rest);
            break;
        };
        let (before, after) = rest.split_at(digit);
        if let Some((before, after)) = without_colour(before, after) {
            shape.push_str(before);
            rest = after;
            continue;
        }
        let start = word_start(before);
        let end = digit + after.bytes().take_while(is_in_word).count();
        let word = rest[start..end].trim_end_matches('.');
        shape.push_str(&rest[..start]);
        if may_be_name(word) {
            shape.push_str(word);
        } else {
            shape.push_str(PLACEHOLDER);
        }
        rest = &rest[start + word.len()..];
    }
    shortened(shape)
}

/// Tests eight bytes at a time.
fn first_digit(bytes: &[u8]) -> Option<usize> {
    let each = |byte: u8| u64::from_le_bytes([byte; 8]);
    let (chunks, rest) = bytes.as_chunks::<8>();
    for (number, chunk) in chunks.iter().enumerate() {
        // Digits become the bytes below 10. The first of them borrows, which sets its high bit.
        let values = u64::from_le_bytes(*chunk) ^ each(b'0');
        let digits = values.wrapping_sub(each(10)) & !values & each(0x80);
        if digits != 0 {
            return Some(number * chunk.len() + digits.trailing_zeros() as usize / 8);
        }
    }
    rest.iter().position(u8::is_ascii_digit).map(|at| bytes.len() - rest.len() + at)
}

/// Returns where the word begins that the text ends in. An ellipsis separates words, as in `loading...80`.
fn word_start(text: &str) -> usize {
    let start = text.len() - text.bytes().rev().take_while(is_in_word).count();
    let ellipsis = text.as_bytes()[start..].windows(2).rposition(|pair| pair == b"..");
    start + ellipsis.map_or(0, |at| at + 2)
}

fn is_in_word(byte: &u8) -> bool {
    IS_IN_WORD[usize::from(*byte)]
}

/// Removes the terminal colour whose code starts `after`, which would otherwise hide the word that it colours.
fn without_colour<'a>(before: &'a str, after: &'a str) -> Option<(&'a str, &'a str)> {
    let before = before.strip_suffix("\x1b[")?;
    let after = after.trim_start_matches(|sign: char| sign.is_ascii_digit() || sign == ';').strip_prefix('m')?;
    Some((before, after))
}

/// Whether the word is like `ssh2` or `S3Client`, which a template should show if it never varies.
fn may_be_name(word: &str) -> bool {
    word.as_bytes()[0].is_ascii_alphabetic()
        && word.bytes().filter(u8::is_ascii_digit).nth(1).is_none()
        && !word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn shortened(mut shape: String) -> String {
    if shape.len() > SHAPE_BYTES_MAX {
        let room = SHAPE_BYTES_MAX - PLACEHOLDER.len();
        let end = (0..=room).rfind(|end| shape.is_char_boundary(*end)).unwrap_or(0);
        let kept = shape[..end].trim_end_matches(['<', '_']).len();
        shape.truncate(kept);
        shape.push_str(PLACEHOLDER);
    }
    shape
}
