//! Finds the placeholders of templates, and where their variables are.

use std::ops::Range;

use vigil_model::bytes::{MASK_BYTES, mask};

use super::ids::{HEX_WORD, UUID};
use crate::strings::Texts;
use crate::variables::Layout;

/// The numeric variables, the mixed ones, and the ids.
pub(super) const LISTS: usize = 3;
pub(super) const IDS: usize = 2;

/// Returns the list to which a placeholder refers, given its first byte.
#[inline(always)]
pub(super) fn list_of(digit: u8) -> usize {
    usize::from(digit.wrapping_sub(b'0')).min(IDS)
}

/// The placeholders of all templates.
pub(super) struct Placeholders {
    /// Positions in the joined templates.
    pub(super) positions: Vec<u32>,
    /// For each template, the index of its first placeholder; then their total.
    bounds: Vec<u32>,
    /// For each template, how many refer to each list.
    pub(super) counts: Vec<[u32; LISTS]>,
    /// For each template, its first stretch of each list of variables and its first reference to an id; then their totals.
    pub(super) firsts: Vec<[u32; LISTS]>,
}

impl Placeholders {
    /// `texts` gives the number of texts of each template. Returns `None` if a UUID's placeholder is cut off, or there are too many.
    pub(super) fn of(templates: &Texts, texts: impl Iterator<Item = usize>, layout: Layout) -> Option<Placeholders> {
        let joined = templates.joined().as_bytes();
        let positions = first_digits(joined);
        let mut all = Placeholders { positions, bounds: vec![0], counts: Vec::new(), firsts: vec![[0; LISTS]] };
        let mut next = 0;
        for (code, texts) in texts.enumerate() {
            let end = templates.span(code).end;
            let mut counts = [0_u32; LISTS];
            while let Some(at) = all.positions.get(next).map(|at| *at as usize).filter(|at| *at < end) {
                if joined[at] > HEX_WORD[0] && joined[at..end].first_chunk() != Some(UUID) {
                    return None;
                }
                counts[list_of(joined[at])] += 1;
                next += 1;
            }
            let [numeric, mixed, ids] = all.firsts[code];
            let ids = ids.checked_add(counts[IDS].checked_mul(texts as u32)?)?;
            all.firsts.push([numeric + layout.stretches(counts[0]), mixed + layout.stretches(counts[1]), ids]);
            all.bounds.push(next as u32);
            all.counts.push(counts);
        }
        Some(all)
    }

    /// Returns the indexes of a template's placeholders.
    pub(super) fn of_template(&self, code: usize) -> Range<u32> {
        self.bounds[code]..self.bounds[code + 1]
    }

    /// Returns the number of stretches of each list of variables, and of references to ids.
    pub(super) fn totals(&self) -> [u32; LISTS] {
        self.firsts[self.counts.len()]
    }
}

/// Returns the positions of the digits with which a placeholder can begin.
fn first_digits(joined: &[u8]) -> Vec<u32> {
    let (chunks, rest) = joined.as_chunks::<MASK_BYTES>();
    let mut last = [0; MASK_BYTES];
    last[..rest.len()].copy_from_slice(rest);
    let mut positions = Vec::with_capacity(joined.len() / 16);
    for (n, chunk) in chunks.iter().chain([&last]).enumerate() {
        let mut digits = mask(chunk, |byte| byte.wrapping_sub(b'0') <= UUID[0] - b'0');
        while digits != 0 {
            positions.push((n * MASK_BYTES) as u32 + digits.trailing_zeros());
            digits &= digits - 1;
        }
    }
    positions
}
