//! Locates literal text in templates.

use std::ops::Range;

use memchr::memmem::Finder;

use super::ids::may_be_word_of_id;
use crate::is_word_byte;
use crate::split::{Splitting, template_of};

/// A literal text, prepared for finding where it may occur in the texts of a template.
#[derive(Clone, Debug)]
pub struct Landmark {
    /// The word bytes at its start, which may be the end of a variable.
    lead: Vec<u8>,
    /// Finds the template of what lies between the word bytes at its ends. That is the same within any text.
    core: Box<Finder<'static>>,
    /// The word bytes at its end.
    tail: Vec<u8>,
}

impl Landmark {
    /// Returns `None` for a literal that fits within a variable, or that may have a part of an id in its middle.
    pub fn of(literal: &str) -> Option<Landmark> {
        let mut parts = certain_parts(literal.as_bytes());
        parts.next().filter(|_| parts.next().is_none()).and_then(Landmark::of_part)
    }

    /// Returns the longest landmark within a literal, or `None` if that fits within a variable. It shows whether the literal may
    /// occur, but not where that begins and ends.
    pub fn longest_within(literal: &str) -> Option<Landmark> {
        certain_parts(literal.as_bytes()).filter_map(Landmark::of_part).max_by_key(|it| it.core.needle().len())
    }

    fn of_part(literal: &[u8]) -> Option<Landmark> {
        let start = literal.iter().position(|byte| !is_word_byte(*byte))?;
        let end = literal.iter().rposition(|byte| !is_word_byte(*byte))? + 1;
        let core = Box::new(Finder::new(&template_of(&literal[start..end], Splitting::Variables)).into_owned());
        Some(Landmark { lead: literal[..start].to_vec(), core, tail: literal[end..].to_vec() })
    }

    /// Returns the first part of the template, from `from` on, whose text may contain the literal.
    pub fn find(&self, template: &[u8], mut from: usize) -> Option<Range<usize>> {
        loop {
            let start = from + self.core.find(&template[from..])?;
            let end = start + self.core.needle().len();
            let (before, after) = (&template[..start], &template[end..]);
            // A short core is found very often, so the nearest byte is compared before a whole word is.
            let has_lead = || before.last() == self.lead.last() && before.ends_with(&self.lead);
            let has_tail = || after.first() == self.tail.first() && after.starts_with(&self.tail);
            if let Some(lead) = length_in_template(&self.lead, before.last(), has_lead)
                && let Some(tail) = length_in_template(&self.tail, after.first(), has_tail)
            {
                return Some(start - lead..end + tail);
            }
            from = start + 1;
        }
    }
}

/// Returns how many bytes of a template the word bytes at one end of a literal take, or `None` if they cannot be there.
/// `neighbour` is the template's byte next to the core.
#[inline]
fn length_in_template(word: &[u8], neighbour: Option<&u8>, is_spelled_out: impl Fn() -> bool) -> Option<usize> {
    let fits = match neighbour {
        _ if word.is_empty() => return Some(0),
        Some(b'0') => word.iter().all(u8::is_ascii_digit),
        Some(b'1') => true,
        Some(b'2'..=b'9') => word.iter().all(u8::is_ascii_hexdigit),
        _ => return is_spelled_out().then_some(word.len()),
    };
    fits.then_some(1)
}

/// Divides a literal at the inner words that may belong to an id. Such a word ends one part and begins the next.
fn certain_parts(literal: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut parts = Vec::new();
    let mut part_start = 0;
    let mut start = 0;
    for word in literal.split(|byte| !is_word_byte(*byte)) {
        let end = start + word.len();
        if start > 0 && end < literal.len() && may_be_word_of_id(word) {
            parts.push(&literal[part_start..end]);
            part_start = start;
        }
        start = end + 1;
    }
    parts.into_iter().chain([&literal[part_start..]])
}
