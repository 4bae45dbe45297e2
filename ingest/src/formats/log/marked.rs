//! Finds a level among the first words of a line by how it is set off from them, whatever those words are.
//!
//! A level is enclosed (`[error]`, `*ERROR*`), stands between separators (`: error :`, tabs, padding) or is in capitals.
//! The `error` of `connection error: refused` is none of these.

use super::words::is_plain_word;
use crate::Severity;

/// How far into a line a level may start.
const FRONT_BYTES_MAX: usize = 64;
/// More ordinary words before a level are a sentence.
const PLAIN_WORDS_MAX: usize = 2;
/// The width to which corosync pads the names of its subsystems.
const SUBSYSTEM_WIDTH: usize = 6;

/// A level and the text around it.
pub(super) struct Marked<'t> {
    before: &'t str,
    pub(super) level: &'t str,
    pub(super) after: &'t str,
    /// Whether what precedes the level is certainly no part of the message.
    pub(super) ends_header: bool,
}

impl<'t> Marked<'t> {
    pub(super) fn find(line: &'t str) -> Option<Marked<'t>> {
        let bytes = line.as_bytes();
        let mut plain_words = 0;
        let mut start = 0;
        while start < bytes.len().min(FRONT_BYTES_MAX) && plain_words <= PLAIN_WORDS_MAX {
            let letters = bytes[start..].iter().take_while(|byte| byte.is_ascii_alphabetic()).count();
            let end = start + letters;
            if letters > 2
                && is_usual_level(&line[start..end])
                && let Some(marked) = Marked::of(&line[..start], &line[start..end], &line[end..])
            {
                return Some(marked);
            }
            let stands_alone = (start == 0 || bytes[start - 1] == b' ') && bytes.get(end) == Some(&b' ');
            plain_words += usize::from(letters > 0 && stands_alone);
            start = end + 1;
        }
        None
    }

    fn of(before: &'t str, level: &'t str, after: &'t str) -> Option<Marked<'t>> {
        let left = before.bytes().next_back().unwrap_or(b' ');
        let right = after.bytes().next()?;
        let is_loud = level.bytes().all(|byte| byte.is_ascii_uppercase());
        let in_message = Marked { before, level, after, ends_header: false };
        match (left, right) {
            (b'[', b']') | (b'<', b'>') | (b'*', b'*') => {
                return Some(Marked::set_off(&before[..before.len() - 1], level, &after[1..]));
            }
            // `[shop:error]`, `[ERROR/Worker]`
            (b':' | b'.', b']') | (b'[', b'/' | b':') => return Some(in_message),
            _ => {}
        }
        let follows_separator = before.is_empty()
            || before.ends_with(['\t', '|', ':', ';'])
            || [": ", "| ", "- ", "  "].iter().any(|mark| before.ends_with(mark));
        let precedes_separator = after.starts_with(['\t', '|', ':', ';'])
            || [" : ", " |", " - ", "  ", " [", " <"].iter().any(|mark| after.starts_with(mark));
        // In `io::Error:` and `failed: error: …`, the word belongs to the message.
        let is_quoted = before.ends_with("::") || !is_loud && before.ends_with(": ") && right == b':';
        if precedes_separator && !is_quoted && (follows_separator || is_loud && matches!(left, b' ' | b'.')) {
            return Some(Marked::set_off(before, level, after));
        }
        if left == b' ' && starts_with_subsystem(after) {
            return Some(in_message);
        }
        let is_near = before.split(' ').filter(|word| is_plain_word(word)).count() <= 1;
        (is_loud && is_near && left == b' ' && right == b' ').then_some(in_message)
    }

    fn set_off(before: &'t str, level: &'t str, after: &'t str) -> Marked<'t> {
        let has_adjacent_words = before
            .split(' ')
            .zip(before.split(' ').skip(1))
            .any(|(one, next)| is_plain_word(one) && is_plain_word(next.trim_end_matches(':')));
        let is_in_brackets = before.matches(['[', '(', '{']).count() != before.matches([']', ')', '}']).count();
        let ends_header = !has_adjacent_words && !is_in_brackets && !after.trim_ascii().is_empty();
        Marked { before, level, after, ends_header }
    }

    /// Returns the elements before the level, without their separators and brackets.
    pub(super) fn elements(&self) -> impl Iterator<Item = &'t str> + use<'t> {
        let words = self.before.split([' ', '\t', '|', ';', '[', ']']);
        words.map(|word| word.trim_matches([':', ',', '.'])).filter(|word| !matches!(*word, "" | "-"))
    }
}

/// Whether a text starts with a name in capitals and brackets, before a message: ` [TOTEM ] token lost`.
fn starts_with_subsystem(text: &str) -> bool {
    let Some((name, message)) = text.trim_start_matches(' ').strip_prefix('[').and_then(|rest| rest.split_once("] "))
    else {
        return false;
    };
    // Only padding tells it from the code in `read error [EIO] on sda`.
    let is_padded = name.ends_with(' ') || text.starts_with("  ") || name.len() == SUBSYSTEM_WIDTH;
    is_padded && !message.is_empty() && name.trim_end().bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Whether a word is a level, and not one that messages commonly use in another sense.
pub(crate) fn is_usual_level(word: &str) -> bool {
    Severity::of_word(word).is_some() && !is_ambiguous_level(word)
}

/// Whether a level is also an ordinary word.
pub(super) fn is_ambiguous_level(word: &str) -> bool {
    const AMBIGUOUS: [&str; 9] = ["log", "note", "success", "fail", "failure", "alert", "fine", "trace", "grave"];
    AMBIGUOUS.iter().any(|other| other.eq_ignore_ascii_case(word))
}
