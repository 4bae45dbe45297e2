//! Finds phone numbers. They have no checksum, so they need a country code, a known layout or a label.

use std::sync::LazyLock;

use regex::bytes::Regex;

use super::bytes::{byte_at, byte_before, is_one_of};
use super::finding::{Cut, Kind};
use super::names::last_word;

pub(crate) const DIGITS_MIN: usize = 7;
/// The limit of E.164.
const DIGITS_MAX: usize = 15;
const LABELS: &[&str] =
    &["phone", "phones", "telephone", "tel", "telefon", "telefono", "mobile", "mobil", "cell", "fax", "msisdn"];

static CANDIDATE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?-u)[+(]?\d(?:(?:[ ./-]| ?\(|\) ?)?\d){6,14}\b").expect("a valid expression"));
static NORTH_AMERICAN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?-u)^(?:1[ -])?(?:\([2-9]\d\d\) ?|[2-9]\d\d[.-])\d{3}[.-]\d{4}(?: |$)").expect("a valid expression")
});

pub(crate) fn find(field: &[u8], text: &[u8], cuts: &mut Vec<Cut>) {
    for found in CANDIDATE.find_iter(text) {
        let number = found.as_bytes();
        let before = byte_before(text, found.start());
        if before.is_ascii_alphanumeric()
            || b"-._*".contains(&before)
            || byte_at(text, found.end()) == b':' && number[0] != b'+'
        {
            continue;
        }
        let digits = number.iter().filter(|byte| byte.is_ascii_digit()).count();
        // `+1000 …` is a time zone, and `+12.345678` a decimal.
        let other = matches!(number, [_, _, _, b'0' | b'3', b'0', b' ', ..])
            || number.iter().filter(|byte| **byte == b'.').count() == 1;
        let international = matches!(number, [b'+', b'1'..=b'9', ..]) && (9..=DIGITS_MAX).contains(&digits) && !other;
        if international || NORTH_AMERICAN.is_match(number) || is_labelled(field, text, found.start(), LABELS) {
            cuts.push(Cut::new(found.range(), Kind::Phone, ""));
        }
    }
}

/// Whether one of the labels is directly before `start`, or ends the field's name if the text starts there.
pub(crate) fn is_labelled(field: &[u8], text: &[u8], start: usize, labels: &[&str]) -> bool {
    let mut before = if start == 0 { field } else { &text[start.saturating_sub(32)..start] };
    loop {
        before = &before[..before.iter().rposition(u8::is_ascii_alphanumeric).map_or(0, |last| last + 1)];
        let word = last_word(before);
        if !before.ends_with(word) || !is_one_of(word, &["number", "no", "nr", "id", "is"]) {
            return is_one_of(word, labels) && (start == 0 || before.ends_with(word));
        }
        before = &before[..before.len() - word.len()];
    }
}
