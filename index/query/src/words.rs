//! Splits texts into words and case-folds them.
//!
//! The index and the evaluator both use these rules, so the index never lacks a term that the evaluator would accept.

use std::ops::Range;
use std::sync::LazyLock;

/// For the characters of up to two bytes, which cover most alphabets: whether each is in words, and its folded form.
/// The standard library searches its tables for every character.
static ALPHABETS: LazyLock<Vec<(bool, char)>> =
    LazyLock::new(|| ('\0'..'\u{800}').map(|c| (c.is_alphanumeric(), lowercase(c))).collect());

/// Whether `c` is a word character: a letter or digit of any script, or `_`.
#[inline]
pub fn is_word(c: char) -> bool {
    if c.is_ascii() {
        return is_word_byte(c as u8);
    }
    ALPHABETS.get(c as usize).map_or_else(|| c.is_alphanumeric(), |(is_word, _)| *is_word)
}

/// Whether a phrase that starts with `c` requires a word boundary. Scripts without spaces between words have no visible
/// boundaries, so they require none.
fn is_bound(c: char) -> bool {
    is_word(c) && !is_unspaced(c)
}

/// Whether a phrase must start at a word boundary.
pub fn starts_word(phrase: &str) -> bool {
    phrase.chars().next().is_some_and(is_bound)
}

/// Whether a phrase must end at a word boundary.
pub fn ends_word(phrase: &str) -> bool {
    phrase.chars().rev().find(|c| !is_mark(*c)).is_some_and(is_bound)
}

/// Whether `c` continues a word in a script with spaces. An accent belongs to the preceding letter, so `cafe` is not a
/// word of `cafe\u{301}`.
pub(crate) fn goes_on(c: char) -> bool {
    is_bound(c) || is_mark(c)
}

/// Whether the whole text is one decimal number.
pub(crate) fn is_decimal(text: &str) -> bool {
    /// Longer texts are not treated as numbers, which keeps searches linear.
    const BYTES_MAX: usize = 40;
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    text.len() <= BYTES_MAX && text.strip_prefix('-').unwrap_or(text).splitn(2, '.').all(is_digits)
}

/// Returns `1.25` for `1.250`, or `None` unless the text is a number whose fraction ends in zero.
#[inline]
pub fn without_trailing_zeros(text: &str) -> Option<&str> {
    (text.ends_with('0') && is_decimal(text) && text.contains('.')).then(|| text.trim_end_matches('0'))
}

/// Whether `text` is a decimal number and `span` covers only part of it: `5` in `-5` or `0.5`, but not in `5.00`. If
/// `open`, the number may continue to the right.
pub(crate) fn splits_number(text: &str, span: Range<usize>, open: bool) -> bool {
    // Zeros at the end of a fraction do not change the number.
    let is_whole = |rest: &str| match rest.trim_end_matches('0') {
        "" => rest.is_empty() || text[..span.end].split_once('.').is_some_and(|(_, fraction)| !fraction.is_empty()),
        digits => digits == ".",
    };
    is_decimal(text) && (span.start > 0 || !(open || is_whole(&text[span.end..])))
}

/// Whether `c` is a combining mark, such as an accent.
fn is_mark(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{36f}')
}

/// Chinese and Japanese characters, Thai, Lao, Burmese and Khmer.
fn is_unspaced(c: char) -> bool {
    matches!(c,
        '\u{e00}'..='\u{eff}'
        | '\u{1000}'..='\u{109f}'
        | '\u{1780}'..='\u{17ff}'
        | '\u{3005}'..='\u{3007}'
        | '\u{3040}'..='\u{30ff}'
        | '\u{31f0}'..='\u{31ff}'
        | '\u{3400}'..='\u{4dbf}'
        | '\u{4e00}'..='\u{9fff}'
        | '\u{f900}'..='\u{faff}'
        | '\u{ff66}'..='\u{ff9f}'
        | '\u{20000}'..='\u{3ffff}')
}

/// Returns the words of `text` in order: maximal runs of word characters, split where a script without spaces starts or
/// ends.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    word_spans(text).map(move |span| &text[span])
}

/// Returns the byte ranges of the [`words`] of `text`.
pub fn word_spans(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let start = end + text[end..].find(is_word)?;
        let word = &text[start..];
        let unspaced = word.starts_with(is_unspaced);
        end = start + word.find(|c| !is_word(c) || is_unspaced(c) != unspaced).unwrap_or(word.len());
        Some(start..end)
    })
}

/// Appends the case-folded `word` to `out`.
#[inline]
pub fn fold_into(word: &str, out: &mut String) {
    if word.is_ascii() {
        let start = out.len();
        out.push_str(word);
        out[start..].make_ascii_lowercase();
    } else {
        out.extend(word.chars().map(fold));
    }
}

/// Case-folds `c` using Unicode's simple lowercase mapping, which is always one character.
///
/// The full lowercase of `İ` is `i` plus a combining dot. The dot is not a word character and would split the word, so
/// it is dropped.
#[inline]
pub fn fold(c: char) -> char {
    if c.is_ascii() {
        return c.to_ascii_lowercase();
    }
    ALPHABETS.get(c as usize).map_or_else(|| lowercase(c), |(_, folded)| *folded)
}

fn lowercase(c: char) -> char {
    c.to_lowercase().next().unwrap_or(c)
}

#[inline]
fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_runs_of_letters_digits_and_underscores() {
        let cut: Vec<_> = words("[ERROR] dfs.DataNode: blk_-38 größe=7, 错误!").collect();
        assert_eq!(cut, ["ERROR", "dfs", "DataNode", "blk_", "38", "größe", "7", "错误"]);
        assert_eq!(words("连接timeout失败500 x").collect::<Vec<_>>(), ["连接", "timeout", "失败", "500", "x"]);
        assert_eq!(words("").count() + words(" .,").count(), 0);
    }

    #[test]
    fn a_phrase_is_bound_where_its_script_has_spaces() {
        let bound = |phrase| (starts_word(phrase), ends_word(phrase));
        assert_eq!(bound("error"), (true, true));
        assert_eq!(bound("-x."), (false, false));
        assert_eq!(bound("日本 x"), (false, true));
        assert_eq!(bound("cafe\u{301}"), (true, true));
        assert_eq!(bound("ไทย"), (false, false));
    }

    #[test]
    fn folding_keeps_every_character_inside_or_outside_of_words() {
        for c in '\0'..=char::MAX {
            assert_eq!(is_word(c), is_word(fold(c)), "{c:?}");
            assert_eq!(fold(c), fold(fold(c)), "{c:?}");
        }
    }

    #[test]
    fn folding_ascii_and_other_letters_agrees() {
        let mut out = String::from("x");
        fold_into("ABC_9", &mut out);
        fold_into("İÄẞſΣ\u{212a}", &mut out);
        assert_eq!(out, "xabc_9iäßſσk");
    }
}
