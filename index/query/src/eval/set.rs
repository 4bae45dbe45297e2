//! Tests whether a whole value is in a set of texts.

use std::collections::BTreeSet;
use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;
use vigil_model::Value;

use super::RowSet;
use super::text::with_text;

/// Size of the filter of hashes, which thus lets about one other value in this many pass.
const BITS_PER_TEXT: usize = 32;

/// Texts to look up.
#[derive(Clone, Debug)]
pub(super) struct Texts {
    texts: BTreeSet<Box<str>>,
    /// Length of the longest text. Longer values are not looked up.
    longest: usize,
    /// A bit for the hash of each text. Crafted collisions only cost the lookup that this saves.
    hashes: RowSet,
    hash_mask: usize,
    /// Whether the set includes the empty text, so that empty values match.
    pub(super) has_empty: bool,
}

impl Texts {
    pub(super) fn new(values: &[String]) -> Texts {
        let texts: BTreeSet<Box<str>> =
            values.iter().filter(|text| !text.is_empty()).map(|text| text.as_str().into()).collect();
        let longest = texts.iter().map(|text| text.len()).max().unwrap_or(0);
        let hash_mask = (BITS_PER_TEXT * texts.len()).next_power_of_two() - 1;
        let mut hashes = RowSet::none(hash_mask + 1);
        texts.iter().for_each(|text| hashes.insert_if(hash(text.as_bytes()) & hash_mask, true));
        Texts { texts, longest, hashes, hash_mask, has_empty: values.iter().any(String::is_empty) }
    }

    #[inline]
    pub(super) fn has(&self, value: &Value<'_>) -> bool {
        with_text(value, |text| self.may_have(text.as_bytes()) && self.texts.contains(text))
    }

    /// Rules out most of the other non-empty texts.
    #[inline]
    pub(super) fn may_have(&self, text: &[u8]) -> bool {
        text.len() <= self.longest && self.hashes.contains(hash(text) & self.hash_mask)
    }
}

#[inline]
fn hash(text: &[u8]) -> usize {
    FxBuildHasher.hash_one(text) as usize
}
