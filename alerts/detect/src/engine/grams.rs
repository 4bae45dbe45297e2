//! Multi-pattern substring search that indexes each pattern by its least common 4-byte gram.

use std::collections::{BTreeMap, HashMap}; // lookup only: grams of a text
use std::hash::BuildHasherDefault;

use super::names::NameHasher;

/// Length of a gram. Shorter patterns have no grams.
pub(super) const GRAM_BYTES: usize = 4;
/// Bitmap size per pattern, chosen to keep false positives rare.
const BITS_EACH: usize = 64;

/// A compiled set of patterns of at least [`GRAM_BYTES`] bytes each. Matching is ASCII case-insensitive.
pub(super) struct Grams {
    /// Bitmap of the hashes of the indexed grams.
    bits: Box<[u64]>,
    /// Right shift that turns a gram's hash into a bit index.
    shift: u32,
    /// Gram → the patterns indexed by it, and its offset in each.
    texts: HashMap<u32, Vec<(u32, u32)>, BuildHasherDefault<NameHasher>>, // lookup only: grams of a text
}

impl Grams {
    /// Compiles `texts`. Matches are reported by their index in it.
    pub(super) fn new(texts: &[&str]) -> Grams {
        let mut usual: BTreeMap<u32, u32> = BTreeMap::new();
        texts.iter().flat_map(|text| grams(text.as_bytes())).for_each(|(_, gram)| *usual.entry(gram).or_default() += 1);
        let count = (texts.len() * BITS_EACH).next_power_of_two().max(64);
        let mut made =
            Grams { bits: vec![0; count / 64].into(), shift: 32 - count.ilog2().min(32), texts: HashMap::default() }; // lookup only: grams of a text
        for (number, text) in (0..).zip(texts) {
            // A gram that many rules contain is likely to be common in events too.
            let (at, gram) = grams(text.as_bytes()).min_by_key(|(_, gram)| usual[gram]).expect("no text is shorter");
            let bit = made.bit(gram);
            made.bits[bit / 64] |= 1 << (bit % 64);
            made.texts.entry(gram).or_default().push((number, at as u32));
        }
        made
    }

    #[inline]
    fn bit(&self, gram: u32) -> usize {
        const FACTOR: u32 = 0x9e37_79b1;
        (gram.wrapping_mul(FACTOR) >> self.shift) as usize
    }

    /// Calls `then` with the index and start offset of each pattern that may occur in `bytes`.
    #[inline]
    pub(super) fn search(&self, bytes: &[u8], mut then: impl FnMut(u32, usize)) {
        if self.texts.is_empty() {
            return;
        }
        for (at, gram) in grams(bytes) {
            let bit = self.bit(gram);
            if self.bits[bit / 64] >> (bit % 64) & 1 == 0 {
                continue;
            }
            for (number, inside) in self.texts.get(&gram).into_iter().flatten() {
                if let Some(start) = at.checked_sub(*inside as usize) {
                    then(*number, start);
                }
            }
        }
    }
}

/// Returns each 4-byte window with its offset. The ASCII case bit is set in every byte.
#[inline]
fn grams(bytes: &[u8]) -> impl Iterator<Item = (usize, u32)> {
    const CASE: u32 = 0x2020_2020;
    let gram = |four: &[u8]| u32::from_le_bytes([four[0], four[1], four[2], four[3]]) | CASE;
    bytes.windows(GRAM_BYTES).map(gram).enumerate()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_found_at_their_positions() {
        let grams = Grams::new(&["mimikatz", "katz", "\\cmd.exe", "größe"]);
        let found = |text: &str| {
            let mut found = Vec::new();
            grams.search(text.as_bytes(), |number, start| found.push((number, start)));
            found.sort_unstable();
            found
        };
        assert_eq!(found("x MimiKatz"), [(0, 2), (1, 6)]);
        assert!(found("C:\\CMD.EXE").contains(&(2, 2)) && found("die größe").contains(&(3, 4)));
        assert_eq!((found("kat"), found("")), (vec![], vec![]));
    }
}
