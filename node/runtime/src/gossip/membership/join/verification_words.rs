//! Four verification words that two operators compare to rule out a man in the middle.

use vigil_model::{ClusterId, Hash, NodeId};

const DOMAIN: &str = "vigil join words v1";
const WORDS: usize = 4;
const BITS: usize = 11;
/// Number of sequential hashes. An attacker must find keys whose words match, and pays this cost for every key tried.
const ROUNDS: usize = 1 << 19;

/// Derives the words from two keys and the cluster that one of them joins: 44 bits of their hash, identical on both
/// sides. Takes tens of milliseconds by design.
pub(super) fn words(cluster: &ClusterId, one: &NodeId, other: &NodeId) -> String {
    let low = one.min(other);
    let high = one.max(other);
    let first = Hash::of(DOMAIN, &[&cluster.0[..], &low.0, &high.0].concat());
    let hash = (0..ROUNDS).fold(first, |hash, _| Hash(*blake3::hash(&hash.0).as_bytes()));
    let front = u64::from_le_bytes(*hash.0.first_chunk().expect("a hash is longer than a number"));
    let list = bip39::Language::English.word_list();
    let word = |n: usize| list[(front >> (n * BITS)) as usize % list.len()];
    (0..WORDS).map(word).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_two_sides_derive_the_same_words() {
        let cluster = ClusterId([1; 32]);
        let a = NodeId([2; 32]);
        let b = NodeId([3; 32]);
        let seen = words(&cluster, &a, &b);
        assert_eq!(seen, words(&cluster, &b, &a));
        assert_eq!(seen.split(' ').count(), WORDS);
        assert_ne!(seen, words(&cluster, &a, &NodeId([4; 32])));
        assert_ne!(seen, words(&ClusterId([9; 32]), &a, &b));
    }
}
