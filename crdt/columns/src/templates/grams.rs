//! A Bloom filter of the letter sequences in templates, which rules out a word without decompressing them.
//!
//! Every four consecutive letters set one bit. ASCII letters count in lower case. Each character beyond ASCII counts as a
//! letter for each of its continuation bytes, so the format does not depend on a version of Unicode.

use vigil_model::colours::may_be_coloured;

/// Letters that fold to ASCII letters, though variables end at them.
const FOLD_TO_ASCII: [&str; 2] = ["İ", "\u{212a}"];
const GRAM_LETTERS: usize = 4;
/// Shorter templates are as quick to search as a filter is to load.
const TEMPLATE_BYTES_MIN: usize = 4 << 10;
const FILTER_BYTES_MAX: usize = 8 << 10;
/// A filter is made smaller until it has fewer bits than this for each one that is set.
const SPARSE_BITS: usize = 5;

/// Whether a text has letters beyond ASCII that a search in any case takes for ASCII ones.
pub fn folds_to_ascii(text: &[u8]) -> bool {
    !text.is_ascii() && FOLD_TO_ASCII.iter().any(|letter| memchr::memmem::find(text, letter.as_bytes()).is_some())
}

/// Returns the filter of joined templates. It is empty if it would not pay, or if they can match words that they lack.
pub(super) fn filter_of(templates: &[u8]) -> Vec<u8> {
    if templates.len() < TEMPLATE_BYTES_MIN || may_be_coloured(templates) || folds_to_ascii(templates) {
        return Vec::new();
    }
    let mut filter = vec![0_u8; FILTER_BYTES_MAX];
    hashes(templates).for_each(|hash| filter[hash / 8 % FILTER_BYTES_MAX] |= 1 << (hash % 8));
    if bits_per_set_bit(&filter) < 2 {
        return Vec::new();
    }
    while filter.len() > 1 && bits_per_set_bit(&filter) >= SPARSE_BITS {
        let upper = filter.split_off(filter.len() / 2);
        filter.iter_mut().zip(upper).for_each(|(lower, upper)| *lower |= upper);
    }
    filter
}

/// Whether `text` may occur in the templates, ignoring the case of ASCII letters.
pub(super) fn may_contain(filter: &[u8], text: &str) -> bool {
    filter.is_empty() || hashes(text.as_bytes()).all(|hash| filter[hash / 8 % filter.len()] >> (hash % 8) & 1 == 1)
}

fn bits_per_set_bit(filter: &[u8]) -> usize {
    let set: usize = filter.iter().map(|byte| byte.count_ones() as usize).sum();
    8 * filter.len() / set.max(1)
}

fn hashes(text: &[u8]) -> impl Iterator<Item = usize> {
    let mut gram = 0_u32;
    let mut letters = 0;
    let is_no_lead = |byte: &&u8| **byte < 0xc0;
    text.iter().filter(is_no_lead).filter_map(move |byte| {
        letters = if byte.is_ascii_alphabetic() || !byte.is_ascii() { letters + 1 } else { 0 };
        gram = gram << 8 | u32::from(byte.to_ascii_lowercase());
        (letters >= GRAM_LETTERS).then_some((u64::from(gram).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 48) as usize)
    })
}
