//! Finds payment card numbers and masks all but the last four digits: `****-****-****-1234`.
//!
//! A card number has a prefix and length that a network issues, and passes the Luhn check. So do some ids, so the
//! context is checked too.

use std::ops::{Range, RangeInclusive};
use std::sync::LazyLock;

use super::bytes::{ahead, byte_at, byte_before, has_at, is_one_of, run_end, run_start, word_at, word_before};
use super::checksum::luhn;
use super::finding::{Cut, Kind, beside_taken_out};
use super::names::{NAME_BYTES_MAX, NameClass, built_in, last_word};
use super::values::is_name_byte;

const DIGITS: RangeInclusive<usize> = 13..=19;
const GROUPINGS: &[&[usize]] = &[
    &[4, 4, 4, 4, 3],
    &[4, 4, 4, 4],
    &[4, 6, 5],
    &[4, 6, 4],
    &[4, 4, 4, 3],
    &[4, 4, 4, 2],
    &[4, 4, 4, 1],
    &[4, 3, 3, 3],
    &[8, 8],
];
const SEPARATORS: &[&str] = &[
    " - ", "  ", " ", "-", ".", "_", "/", ",", "+", "\t", "\n", "\u{a0}", "\u{2009}", "\u{2011}", "\u{2013}",
    "\u{202f}",
];
/// Trigger patterns: the end of the first group and the start of the second.
pub(crate) const GROUP_PATTERNS: &[&str] = &[
    "0000 0000",
    "0000 000 000 0",
    "0000  0000",
    "0000 - 0000",
    "0000\u{a0}0",
    "0000\u{2009}0",
    "0000\u{2011}0",
    "0000\u{2013}0",
    "0000\u{202f}0",
];
/// Words that mark an attached number as an id.
const ID_WORDS: &[&str] =
    &["blk", "id", "order", "job", "task", "req", "trace", "span", "run", "tmp", "temp", "log", "jar"];

/// Things whose "number" is an id.
const NUMBERED: &[&str] =
    &["order", "invoice", "tracking", "shipment", "ticket", "serial", "sequence", "transaction", "booking"];
/// Words beside which an "id" may be a card number after all.
const CARD_WORDS: &[&str] = &[
    "card",
    "cards",
    "cardholder",
    "creditcard",
    "debitcard",
    "method",
    "instrument",
    "credit",
    "debit",
    "cc",
    "pan",
    "visa",
    "mastercard",
    "amex",
];
/// Ranges of the first four digits, with the lengths that are issued.
const NETWORKS: &[(RangeInclusive<usize>, RangeInclusive<usize>)] = &[
    (2200..=2205, 16..=16), // Mir
    (2221..=2720, 16..=16), // Mastercard
    (5100..=5599, 16..=16),
    (3000..=3059, 14..=14), // Diners Club
    (3095..=3095, 14..=14),
    (3600..=3699, 14..=14),
    (3800..=3999, 14..=14),
    (3000..=3059, 16..=16),
    (3095..=3095, 16..=16),
    (3600..=3699, 16..=16),
    (3800..=3999, 16..=16),
    (3400..=3499, 15..=15), // American Express
    (3700..=3799, 15..=15),
    (3528..=3589, 16..=19), // JCB
    (4000..=4999, 13..=13), // Visa; its rare 19 digits collide with 64-bit ids and need groups or a label
    (4000..=4999, 16..=16),
    (5018..=5020, 13..=19), // Maestro, Dankort
    (5038..=5038, 13..=19),
    (5893..=5893, 13..=19),
    (6304..=6304, 13..=19),
    (6759..=6763, 13..=19),
    (5041..=5099, 16..=16), // Elo, Verve, RuPay, Hipercard
    (6060..=6085, 16..=16),
    (6362..=6399, 16..=16),
    (6011..=6011, 16..=19), // Discover, RuPay
    (6440..=6599, 16..=19),
    (6200..=6299, 16..=19), // UnionPay
    (8100..=8171, 16..=16),
    (8171..=8171, 16..=19),
    (9792..=9792, 16..=16), // Troy
];

/// For each prefix, a bit for each length that is issued.
static LENGTHS: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut table = vec![0; 10_000];
    for (prefixes, lengths) in NETWORKS {
        let bits = lengths.clone().fold(0, |bits, len| bits | 1 << (len - DIGITS.start()));
        table[prefixes.clone()].iter_mut().for_each(|entry| *entry |= bits);
    }
    table
});

/// Recognises a card number without separators whose last 13 digits start at `at`.
pub(crate) fn digits(text: &[u8], at: usize) -> Option<Cut> {
    let span = run_start(text, at, 7, |byte| byte.is_ascii_digit())..at + DIGITS.start();
    let number = &text[span.clone()];
    let label = &text[span.start.saturating_sub(24)..span.start];
    let known = is_issued(number) || (number[0] == b'4' && built_in(label) == NameClass::Card);
    (known && is_valid(number) && is_delimited(text, span.clone())).then(|| cut(span, number))
}

/// Recognises a grouped card number whose first group ends with the four digits at `at`.
pub(crate) fn groups(text: &[u8], at: usize) -> Option<Cut> {
    let start = run_start(text, at, 5, |byte| byte.is_ascii_digit());
    // No network starts with 0, 1 or 20, as dates and most counters do.
    if !matches!(at - start, 0 | 4) || matches!(text[start..], [b'0' | b'1', ..] | [b'2', b'0', ..]) {
        return None;
    }
    let separator = SEPARATORS.iter().find(|separator| has_at(text, at + 4, separator))?.as_bytes();
    let common = matches!(separator, b" " | b"-");
    // Other separators are also used in lists of numbers, so a preceding group rules out a card.
    let is_group = |digits: &[u8]| !common && digits.len() == 4 && digits.iter().all(u8::is_ascii_digit);
    if text[..start].strip_suffix(separator).is_some_and(|before| is_group(&before[before.len().saturating_sub(4)..])) {
        return None;
    }
    let mut lengths = [0; 5];
    let mut count = 0;
    let mut from = start;
    while count < lengths.len() {
        let end = run_end(text, from, 9, |byte| byte.is_ascii_digit());
        lengths[count] = end - from;
        count += 1;
        from = end + separator.len();
        if ahead(text, end, separator.len()) != separator {
            break;
        }
    }
    GROUPINGS.iter().filter(|grouping| lengths.starts_with(grouping)).find_map(|grouping| {
        let len: usize = grouping.iter().sum();
        let span = start..start + len + (grouping.len() - 1) * separator.len();
        let mut buffer = [0; *DIGITS.end()];
        buffer
            .iter_mut()
            .zip(text[span.clone()].iter().filter(|byte| byte.is_ascii_digit()))
            .for_each(|(to, digit)| *to = *digit);
        let number = &buffer[..len];
        let layout = common || (matches!(grouping, [4, 4, 4, 4] | [4, 6, _]) && lengths[4] != 4);
        let known = is_issued(number) || (len == 19 && number[0] == b'4');
        (layout && known && is_valid(number) && is_delimited(text, span.clone())).then(|| cut(span, number))
    })
}

/// Recognises the value of a field whose name indicates a card number.
pub(crate) fn whole(number: &[u8]) -> Option<Cut> {
    let fits = number.iter().all(u8::is_ascii_digit) && is_valid(number);
    (fits && (is_issued(number) || matches!(number[0], b'4'..=b'6'))).then(|| cut(0..number.len(), number))
}

/// Whether a finding is plain digits that its field, or the name before it in the text, declares to be an id.
pub(crate) fn is_named_as_id(cut: &Cut, field: &[u8], text: &[u8]) -> bool {
    if cut.kind != Kind::Card || !text[cut.span()].iter().all(u8::is_ascii_digit) {
        return false;
    }
    let end = run_start(text, cut.start, 6, |byte| b"=:#\"' \\".contains(&byte));
    let start = run_start(text, end, NAME_BYTES_MAX, is_name_byte);
    let (name, context) = if cut.span().len() == text.len() {
        (field, field)
    } else {
        (
            &text[start..end],
            &text[run_start(text, start.saturating_sub(12), NAME_BYTES_MAX, |byte| {
                byte.is_ascii_alphabetic() || byte == b'/'
            })..end],
        )
    };
    let mut words = words_backwards(name);
    let is_id = match words.next() {
        Some(last) if is_one_of(last, &["number", "no", "nr", "num", "ref"]) => {
            words.next().is_some_and(|word| is_one_of(word, NUMBERED))
        }
        last => last.is_some_and(|last| is_one_of(last, &["id", "ids", "uid", "imei", "iccid", "orderid", "userid"])),
    };
    is_id && !is_mentioned(context) && !is_mentioned(field)
}

/// Whether a text has a word that suggests a card.
pub(crate) fn is_mentioned(text: &[u8]) -> bool {
    words_backwards(text).any(|word| is_one_of(word, CARD_WORDS))
}

fn words_backwards(mut name: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        name = &name[..=name.iter().rposition(u8::is_ascii_alphabetic)?];
        let word = last_word(name);
        name = &name[..name.len() - word.len()];
        Some(word)
    })
}

/// Whether the number stands alone or is attached to plain words, rather than being part of a hash, id or decimal.
fn is_delimited(text: &[u8], span: Range<usize>) -> bool {
    let is_joint = |byte: u8| matches!(byte, b'.' | b'_' | b'-');
    let left = run_start(text, span.start, 3, is_joint);
    let right = run_end(text, span.end, 1, is_joint);
    let prefix = word_before(text, left);
    let suffix = word_at(text, right);
    let negative = byte_before(text, span.start) == b'-' && (prefix.is_empty() || span.start - left > 1);
    // Up to two more digits after a separator are cents or a counter.
    let tail = run_end(text, right + suffix.len(), 3, |byte| byte.is_ascii_alphanumeric()) - right - suffix.len();
    let more_digits =
        byte_before(text, left - prefix.len()).is_ascii_digit() || tail > if suffix.is_empty() { 2 } else { 0 };
    if negative || (more_digits && built_in(prefix) != NameClass::Card) || beside_taken_out(text, span.start, span.end)
    {
        return false;
    }
    let hex = prefix.iter().chain(suffix).all(u8::is_ascii_hexdigit) && !is_one_of(prefix, &["cc"]);
    let id = is_one_of(last_word(prefix), ID_WORDS) || is_one_of(suffix, ID_WORDS);
    let digits = text[span.clone()].iter().filter(|byte| byte.is_ascii_digit()).count();
    let alone = prefix.is_empty() && suffix.is_empty() && tail == 0;
    let words =
        (!hex || (prefix.is_empty() && suffix.is_empty())) && !id && byte_at(text, right + suffix.len()) != b'*';
    alone || (words && matches!(digits, 15 | 16))
}

fn is_issued(number: &[u8]) -> bool {
    let first = number[..4].iter().fold(0, |first, digit| first * 10 + usize::from(digit - b'0'));
    DIGITS.contains(&number.len()) && LENGTHS[first] >> (number.len() - DIGITS.start()) & 1 == 1
}

fn is_valid(number: &[u8]) -> bool {
    DIGITS.contains(&number.len()) && luhn(number) && number.iter().any(|digit| *digit != number[0])
}

fn cut(span: Range<usize>, number: &[u8]) -> Cut {
    Cut::partial(span, Kind::Card, format!("****-****-****-{}", String::from_utf8_lossy(&number[number.len() - 4..])))
}
