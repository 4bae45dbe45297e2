//! Merkle trees with the structure of RFC 9162, using BLAKE3.
//!
//! Leaf `H(0x00 ‖ data)`, node `H(0x01 ‖ left ‖ right)`, empty tree `H()`. A tree over `n > 1`
//! leaves splits at the largest power of two below `n`.

mod batch;

use vigil_model::{Hash, Reader};

use batch::hash_each;

const LEAF: u8 = 0x00;
const NODE: u8 = 0x01;

/// The leaf hash of `data`.
pub fn leaf(data: &[u8]) -> Hash {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&[LEAF]).update(data);
    Hash(*hasher.finalize().as_bytes())
}

/// The leaf hash of `salt ‖ record` for each pair.
pub(crate) fn salted_leaves(records: &[(&[u8; 16], &[u8])]) -> Vec<Hash> {
    let len = |(salt, record): &(&[u8; 16], &[u8])| 1 + salt.len() + record.len();
    let mut bytes = Vec::with_capacity(records.iter().map(len).sum());
    for (salt, record) in records {
        bytes.push(LEAF);
        bytes.extend_from_slice(*salt);
        bytes.extend_from_slice(record);
    }
    let mut rest = &bytes[..];
    let messages: Vec<&[u8]> =
        records.iter().map(|pair| rest.split_off(..len(pair)).expect("it was appended")).collect();
    hash_each(&messages)
}

/// The hash of an inner node.
#[inline]
pub fn node(left: &Hash, right: &Hash) -> Hash {
    Hash(*blake3::hash(&node_bytes(left, right)).as_bytes())
}

#[inline]
fn node_bytes(left: &Hash, right: &Hash) -> [u8; 65] {
    let mut bytes = [NODE; 65];
    bytes[1..33].copy_from_slice(&left.0);
    bytes[33..].copy_from_slice(&right.0);
    bytes
}

/// The root over leaf hashes.
pub fn root(leaves: &[Hash]) -> Hash {
    // Pairing neighbours level by level, and carrying an odd one up, gives the same tree as splitting from the top.
    let mut level = leaves.to_vec();
    while level.len() > 1 {
        let (pairs, odd) = level.as_chunks();
        let nodes: Vec<[u8; 65]> = pairs.iter().map(|[left, right]| node_bytes(left, right)).collect();
        let mut next = hash_each(&nodes.iter().map(|node| &node[..]).collect::<Vec<_>>());
        next.extend_from_slice(odd);
        level = next;
    }
    level.pop().unwrap_or_else(|| Peaks::default().root())
}

/// The roots of the complete subtrees of a growing tree, left to right: all that is needed to
/// append, at most 64 hashes at any length.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peaks {
    count: u64,
    peaks: Vec<Hash>,
}

impl Peaks {
    /// Number of leaves.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Adds one leaf hash at the right.
    pub fn append(&mut self, leaf: Hash) {
        self.append_subtree(leaf, 1);
    }

    /// Adds the root of a complete subtree with this many leaves at the right.
    pub(crate) fn append_subtree(&mut self, root: Hash, leaves: u64) {
        assert!(leaves.is_power_of_two() && self.count.is_multiple_of(leaves), "the subtree is one of this tree");
        let mut merged = root;
        for _ in 0..(self.count / leaves).trailing_ones() {
            let left = self.peaks.pop().expect("every set bit of the count has a peak");
            merged = node(&left, &merged);
        }
        self.peaks.push(merged);
        self.count += leaves;
        assert_eq!(self.peaks.len() as u32, self.count.count_ones(), "one peak for every set bit of the count");
    }

    /// Removes the subtrees from leaf `count` on, where one of them must begin.
    pub(crate) fn truncate(&mut self, count: u64) {
        while self.count > count {
            self.peaks.pop();
            self.count -= 1 << self.count.trailing_zeros();
        }
        assert_eq!(self.count, count, "a subtree begins there");
    }

    /// The root over all leaves so far.
    pub fn root(&self) -> Hash {
        let folded = self.peaks.iter().rev().copied().reduce(|right, left| node(&left, &right));
        folded.unwrap_or_else(|| Hash(*blake3::hash(&[]).as_bytes()))
    }

    /// Appends `count u64 ‖ peaks`; the number of peaks follows from the count.
    pub fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.count.to_le_bytes());
        self.peaks.iter().for_each(|peak| out.extend_from_slice(&peak.0));
    }

    /// Parses the output of [`Peaks::encode`]. Returns `None` if it is truncated.
    pub fn decode(reader: &mut Reader<'_>) -> Option<Peaks> {
        let count = reader.u64()?;
        let peaks = (0..count.count_ones()).map(|_| reader.array().map(Hash)).collect::<Option<Vec<_>>>()?;
        Some(Peaks { count, peaks })
    }
}

/// The hashes that lead from leaf `index` to the root; `None` when there is no such leaf.
pub fn inclusion_path(leaves: &[Hash], index: usize) -> Option<Vec<Hash>> {
    if index >= leaves.len() {
        return None;
    }
    let mut path = Vec::new();
    descend(leaves, index, &mut path);
    Some(path)
}

fn descend(leaves: &[Hash], index: usize, path: &mut Vec<Hash>) {
    if leaves.len() == 1 {
        return;
    }
    let (left, right) = leaves.split_at(split(leaves.len()));
    if index < left.len() {
        descend(left, index, path);
        path.push(root(right));
    } else {
        descend(right, index - left.len(), path);
        path.push(root(left));
    }
}

/// The largest power of two below `n`.
fn split(n: usize) -> usize {
    assert!(n > 1, "only a tree of several leaves splits");
    1 << (n - 1).ilog2()
}

/// Whether `path` leads from `leaf`, at `index` of a tree of `size` leaves, to `root`
/// (RFC 9162 §2.1.3.2).
pub fn verify_inclusion(leaf: &Hash, index: u64, size: u64, path: &[Hash], root: &Hash) -> bool {
    if index >= size {
        return false;
    }
    let mut f = index;
    let mut s = size - 1;
    let mut reached = *leaf;
    for sibling in path {
        if s == 0 {
            return false;
        }
        if f & 1 == 1 || f == s {
            reached = node(sibling, &reached);
            skip_left_edge(&mut f, &mut s);
        } else {
            reached = node(&reached, sibling);
        }
        f >>= 1;
        s >>= 1;
    }
    s == 0 && reached == *root
}

/// A node at the right edge has no sibling until the path turns: climb to there.
fn skip_left_edge(f: &mut u64, s: &mut u64) {
    while *f & 1 == 0 && *f != 0 {
        *f >>= 1;
        *s >>= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Reference implementation that follows RFC 9162 literally.
    fn naive(leaves: &[Hash]) -> Hash {
        match leaves {
            [] => Hash(*blake3::hash(&[]).as_bytes()),
            [one] => *one,
            many => {
                let (left, right) = many.split_at(many.len().next_power_of_two() / 2);
                node(&naive(left), &naive(right))
            }
        }
    }

    fn leaves(n: usize) -> Vec<Hash> {
        (0..n as u64).map(|n| leaf(&n.to_le_bytes())).collect()
    }

    #[test]
    fn a_known_tree_keeps_its_root() {
        let root = naive(&leaves(7));
        assert_eq!(root.to_hex(), "d5cfebb996cd707b1da8f285aae9b687be8817342958dc8b2816ee6d5cdecfd6");
    }

    #[test]
    fn roots_and_peaks_follow_the_definition() {
        let all = leaves(200);
        let mut peaks = Peaks::default();
        for n in 0..=all.len() {
            assert_eq!(root(&all[..n]), naive(&all[..n]), "{n}");
            assert_eq!(peaks.root(), naive(&all[..n]), "{n}");
            let mut bytes = Vec::new();
            peaks.encode(&mut bytes);
            assert_eq!(Peaks::decode(&mut Reader(&bytes)), Some(peaks.clone()));
            all.get(n).into_iter().for_each(|leaf| peaks.append(*leaf));
        }
    }

    proptest! {
        #[test]
        fn every_leaf_is_proved_and_nothing_else(size in 1usize..80, pick in 0usize..80, other in 0usize..80) {
            let all = leaves(size);
            let index = pick % size;
            let other = other % size;
            let path = inclusion_path(&all, index).expect("the leaf exists");
            let root = root(&all);
            let proves = |leaf: &Hash, index: usize, size: usize, path: &[Hash]| {
                verify_inclusion(leaf, index as u64, size as u64, path, &root)
            };
            prop_assert!(proves(&all[index], index, size, &path));
            prop_assert_eq!(proves(&all[other], index, size, &path), other == index);
            prop_assert_eq!(proves(&all[index], other, size, &path), other == index);
            prop_assert!(!proves(&all[index], index, size, &[path.clone(), vec![root]].concat()));
            prop_assert!(path.is_empty() || !proves(&all[index], index, size, &path[1..]));
        }
    }
}
