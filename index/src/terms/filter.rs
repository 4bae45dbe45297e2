//! A blocked Bloom filter for the hashed terms of a large body.
//!
//! The filter is a sequence of little-endian 64-bit words. A hash sets three bits in each of two words. About 1 % of
//! the hashes that were never added are reported too. Changing this requires a new index schema version.

const BITS_PER_HASH: usize = 10;

/// Builds the filter for distinct hashes. There must be at least one.
pub(super) fn build(hashes: &[u64]) -> Vec<u8> {
    let mut words = vec![0_u64; (hashes.len() * BITS_PER_HASH).div_ceil(64)];
    for hash in hashes {
        for (word, bits) in probes(*hash, words.len()) {
            words[word] |= bits;
        }
    }
    words.into_iter().flat_map(u64::to_le_bytes).collect()
}

/// Whether `hash` may have been added to the filter. An empty filter rules nothing out.
#[inline]
pub fn filter_may_contain(filter: &[u8], hash: u64) -> bool {
    let (words, _) = filter.as_chunks::<8>();
    let is_set =
        |(word, bits): (usize, u64)| words.get(word).is_none_or(|word| u64::from_le_bytes(*word) & bits == bits);
    let [first, second] = probes(hash, words.len());
    // Without a branch, the processor fetches the words of many filters at once.
    is_set(first) & is_set(second)
}

/// Returns the index and the bits of two words.
#[inline]
fn probes(hash: u64, words: usize) -> [(usize, u64); 2] {
    [hash, hash.rotate_left(32).wrapping_mul(0x9e37_79b9_7f4a_7c15)].map(|hash| {
        let word = ((hash >> 32) * words as u64) >> 32;
        (word as usize, 1 << (hash & 63) | 1 << (hash >> 6 & 63) | 1 << (hash >> 12 & 63))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terms::term_hash;

    #[test]
    fn all_added_hashes_and_few_others_are_found() {
        let hash = |n: u32| term_hash(0, n.to_string().as_bytes());
        let filter = build(&(0..5_000).map(hash).collect::<Vec<_>>());
        assert!((0..5_000).all(|n| filter_may_contain(&filter, hash(n))));
        let false_positives = (5_000..105_000).filter(|n| filter_may_contain(&filter, hash(*n))).count();
        assert!(false_positives < 1_500, "{false_positives}");
    }
}
