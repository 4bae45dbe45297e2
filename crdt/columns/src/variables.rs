//! Arranges and scans the variables of templates. Each variable ends with a space.

use std::ops::Range;

pub(crate) const SEPARATOR: u8 = b' ';
/// Precedes a variable that is stored once for all texts of its template.
const SHARED: u8 = b'=';
/// A word with 1 in each byte.
const ONES: u64 = u64::MAX / 0xff;

/// The two lists of variables. The number is also the digit that stands for such a variable in a template.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variables {
    /// Those that consist of digits.
    Numeric = 0,
    Mixed = 1,
}

/// The order of the variables of one template.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// Text by text. Every release reads this.
    ByText,
    /// Placeholder by placeholder, so that like values are adjacent and constant ones are stored once.
    ByPlaceholder,
}

impl Layout {
    /// Returns the number of stretches that a template has in a list, given its placeholders for that.
    pub(crate) fn stretches(self, placeholders: u32) -> u32 {
        if self == Layout::ByText { placeholders.min(1) } else { placeholders }
    }
}

/// Appends the variables of the texts of one template, given text by text, in [`Layout::ByPlaceholder`]. `next` has the
/// position of each text's first variable in `bytes`.
pub(crate) fn put_by_placeholder(bytes: &[u8], next: &mut [usize], placeholders: usize, out: &mut Vec<u8>) {
    for _ in 0..placeholders {
        let start = out.len();
        let first_len = variable_len(&bytes[next[0]..]) + 1;
        for at in next.iter_mut() {
            let len = variable_len(&bytes[*at..]) + 1;
            append(out, &bytes[*at..], len);
            *at += len;
        }
        // Only a repetition of the first variable equals itself when it is shifted by that variable.
        if next.len() > 1 && out[start + first_len..] == out[start..out.len() - first_len] {
            out.truncate(start + first_len);
            out.insert(start, SHARED);
        }
    }
}

/// Adjacent variables of one template.
pub(crate) struct Stretch {
    pub(crate) template: u16,
    pub(crate) bytes: Range<u32>,
    /// How many of them each text has, or 0 for one variable that all texts share.
    pub(crate) per_text: u32,
}

impl Stretch {
    /// Divides a list of variables. `templates` gives the number of texts and of placeholders of each template. Returns
    /// `None` if there are too few variables.
    pub(crate) fn all(
        bytes: &[u8],
        layout: Layout,
        templates: impl Iterator<Item = (usize, u32)>,
    ) -> Option<Vec<Stretch>> {
        let mut stretches = Vec::new();
        let mut at = 0;
        for (template, (texts, placeholders)) in templates.enumerate() {
            for _ in 0..layout.stretches(placeholders) {
                let per_text = match layout {
                    Layout::ByText => placeholders,
                    Layout::ByPlaceholder => u32::from(bytes.get(at) != Some(&SHARED)),
                };
                let end = skip_variables(bytes, at, (texts * per_text as usize).max(1))?;
                stretches.push(Stretch { template: template as u16, bytes: at as u32..end as u32, per_text });
                at = end;
            }
        }
        Some(stretches)
    }

    /// Returns the position of its first variable in the list.
    pub(crate) fn first_variable(&self) -> usize {
        self.bytes.start as usize + usize::from(self.per_text == 0)
    }

    /// Marks those texts of the template in whose variables `find` finds something.
    pub(crate) fn mark(&self, bytes: &[u8], find: impl Fn(&[u8]) -> Option<usize>, texts: &mut [bool]) {
        let mut rest = &bytes[self.bytes.start as usize..self.bytes.end as usize];
        let mut passed = 0;
        while let Some(at) = find(rest) {
            passed += count_separators(&rest[..at]);
            let text = passed.checked_div(self.per_text as usize).and_then(|text| texts.get_mut(text));
            let Some(text) = text else { return texts.fill(true) };
            *text = true;
            rest = &rest[at + variable_len(&rest[at..]) + 1..];
            passed += 1;
        }
    }
}

/// Appends `from[..len]`, a variable or the text between two, which is usually short.
#[inline(always)]
pub(crate) fn append(out: &mut Vec<u8>, from: &[u8], len: usize) {
    vigil_model::bytes::append::<32>(out, from, len);
}

#[inline]
fn count_separators(bytes: &[u8]) -> usize {
    count_byte(bytes, SEPARATOR)
}

#[inline]
pub(crate) fn count_byte(bytes: &[u8], wanted: u8) -> usize {
    let mut total = 0;
    // Sums that fit a byte are vectorised best.
    for chunk in bytes.chunks(128) {
        let mut count = 0_u8;
        for byte in chunk {
            count = count.wrapping_add(u8::from(*byte == wanted));
        }
        total += usize::from(count);
    }
    total
}

/// Returns a word with the high bit set in each byte that is a separator.
#[inline]
fn separators(bytes: [u8; 8]) -> u64 {
    let zeros = u64::from_le_bytes(bytes) ^ (ONES * SEPARATOR as u64);
    !(((zeros & (ONES * 0x7f)) + ONES * 0x7f) | zeros) & (ONES * 0x80)
}

/// Returns the length of the first variable. A separator must follow it.
#[inline]
pub(crate) fn variable_len(bytes: &[u8]) -> usize {
    let mut len = 0;
    while let Some(word) = bytes[len..].first_chunk() {
        match separators(*word) {
            0 => len += 8,
            found => return len + found.trailing_zeros() as usize / 8,
        }
    }
    len + bytes[len..].iter().take_while(|byte| **byte != SEPARATOR).count()
}

/// Returns the position after `count` more variables, or `None` if there are too few.
pub(crate) fn skip_variables(bytes: &[u8], mut at: usize, mut count: usize) -> Option<usize> {
    // A chunk has at most as many separators as bytes.
    const LARGE_CHUNK: usize = 128;
    while count > LARGE_CHUNK
        && let Some(chunk) = bytes[at..].first_chunk::<LARGE_CHUNK>()
    {
        count -= count_separators(chunk);
        at += LARGE_CHUNK;
    }
    while count > 0
        && let Some(word) = bytes[at..].first_chunk()
    {
        let found = separators(*word);
        let found_count = ((found >> 7).wrapping_mul(ONES) >> 56) as usize;
        if found_count >= count {
            let last = (1..count).fold(found, |left, _| left & (left - 1));
            return Some(at + last.trailing_zeros() as usize / 8 + 1);
        }
        count -= found_count;
        at += 8;
    }
    while count > 0 {
        count -= usize::from(*bytes.get(at)? == SEPARATOR);
        at += 1;
    }
    Some(at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_is_classified_at_every_position() {
        for (byte, at) in (0..=255).flat_map(|byte: u8| (0..10).map(move |at| (byte, at))) {
            let mut bytes = [0xff; 10];
            bytes[at] = byte;
            assert_eq!(skip_variables(&bytes, 0, 1), (byte == SEPARATOR).then_some(at + 1));
        }
    }
}
