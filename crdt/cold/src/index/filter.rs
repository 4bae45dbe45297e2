//! A blocked Bloom filter of hashed terms. All bits of a term lie in one block, so a lookup reads one page of the filter.

pub(super) const BLOCK_BYTES: usize = 64;
const BITS_PER_TERM: u32 = 7;
/// With this share of its bits set, a filter reports about 0.6 % of the terms that it does not hold.
const FILL_PERCENT_MAX: u64 = 45;

/// A filter that is being filled. The number of its blocks is a power of two.
pub(super) struct Filter(Vec<u8>);

impl Filter {
    /// The number of terms need not be known, because [`Filter::finish`] shrinks the filter.
    pub(super) fn with_room(bytes: usize) -> Filter {
        Filter(vec![0; bytes.next_power_of_two().max(BLOCK_BYTES)])
    }

    pub(super) fn insert(&mut self, hash: u64) {
        let start = block_start(hash, self.0.len());
        for (byte, bit) in probes(hash) {
            self.0[start + byte] |= bit;
        }
    }

    /// Returns the filter, after folding its halves onto each other while it stays sparse enough.
    pub(super) fn finish(mut self) -> Vec<u8> {
        while self.0.len() > BLOCK_BYTES {
            let (low, high) = self.0.split_at(self.0.len() / 2);
            let folded: Vec<u8> = low.iter().zip(high).map(|(low, high)| low | high).collect();
            let set: u64 = folded.iter().map(|byte| u64::from(byte.count_ones())).sum();
            if set * 100 > folded.len() as u64 * 8 * FILL_PERCENT_MAX {
                break;
            }
            self.0 = folded;
        }
        self.0
    }
}

/// Returns the offset of a term's block in a filter of this size.
pub(super) fn block_start(hash: u64, filter_bytes: usize) -> usize {
    (hash >> 32) as usize % (filter_bytes / BLOCK_BYTES) * BLOCK_BYTES
}

/// Whether a term may have been inserted into the filter that has this block for it.
pub(super) fn block_may_hold(block: &[u8], hash: u64) -> bool {
    probes(hash).all(|(byte, bit)| block[byte] & bit != 0)
}

/// Returns the bytes of a block in which a term sets a bit, and these bits.
fn probes(hash: u64) -> impl Iterator<Item = (usize, u8)> {
    let mixed = hash.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let positions = (0..BITS_PER_TERM).map(move |n| (mixed >> (9 * n)) as usize % (BLOCK_BYTES * 8));
    positions.map(|position| (position / 8, 1 << (position % 8)))
}
