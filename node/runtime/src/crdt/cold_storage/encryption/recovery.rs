//! Which recovery key new objects are encrypted for.
//!
//! Each change of one document holds a public key, and the hashes of the changes that it replaces. An order by clocks
//! would let an intruder date their key so late that it could never be replaced.

use std::collections::BTreeSet;

use vigil_crdt::control::{Authorship, Change, Control, Op};
use vigil_model::{Hash, NodeId};

const KIND: &str = "archive-recovery";
const DOCUMENT: &str = "key";
/// Concurrent changes that one change replaces.
const REPLACED_MAX: usize = 256;

/// The public half of the recovery key, and its history.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct RecoveryKey {
    pub(super) public: Hash,
    /// The member on which it was last set or confirmed.
    pub(super) set_on: NodeId,
    /// The other keys that were ever set, which existing objects may need.
    pub(super) others: BTreeSet<Hash>,
    /// The hashes of the changes that none has replaced, latest first.
    standing: Vec<Hash>,
}

impl RecoveryKey {
    /// Returns `None` if encryption is off. No change switches it off again.
    pub(crate) fn of(control: &Control) -> Option<RecoveryKey> {
        let documents = control.documents().of_kind(KIND);
        RecoveryKey::fold(documents.get(DOCUMENT)?.changes())
    }

    fn fold<'a>(changes: impl Iterator<Item = (Authorship, &'a [u8])>) -> Option<RecoveryKey> {
        let mut choices = BTreeSet::new();
        let mut replaced = BTreeSet::new();
        for (authorship, bytes) in changes {
            let [public, earlier @ ..] = bytes.as_chunks::<32>().0 else { continue };
            choices.insert((authorship, Hash(*blake3::hash(bytes).as_bytes()), Hash(*public)));
            replaced.extend(earlier.iter().copied().map(Hash));
        }
        let mut others: BTreeSet<Hash> = choices.iter().map(|(_, _, public)| *public).collect();
        choices.retain(|(_, change, _)| !replaced.contains(change));
        let (authorship, _, public) = *choices.last()?;
        others.remove(&public);
        let standing = choices.iter().rev().map(|(_, change, _)| *change).collect();
        Some(RecoveryKey { public, set_on: authorship.by, others, standing })
    }

    /// Returns the record that puts `public` in the place of the `known` key.
    pub(super) fn set(public: &Hash, known: Option<&RecoveryKey>) -> Op {
        let change = Change { document: DOCUMENT.to_owned(), bytes: encode(public, known).into() };
        Op::Change { kind: KIND.to_owned(), changes: vec![change].into() }
    }
}

fn encode(public: &Hash, known: Option<&RecoveryKey>) -> Vec<u8> {
    let replaced = known.into_iter().flat_map(|known| &known.standing).take(REPLACED_MAX);
    std::iter::once(public).chain(replaced).flat_map(|hash| hash.0).collect()
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;

    use super::*;

    #[test]
    fn a_key_dated_at_the_end_of_time_can_be_replaced() {
        let [theirs, ours] = [1, 2].map(|n| Hash([n; 32]));
        let planted = encode(&theirs, None);
        let planted = (Authorship { at: Timestamp::MAX, by: NodeId([1; 32]) }, &planted[..]);
        let replacing = encode(&ours, RecoveryKey::fold([planted].into_iter()).as_ref());
        let replacing = (Authorship { at: Timestamp(1), by: NodeId([2; 32]) }, &replacing[..]);
        let key = RecoveryKey::fold([replacing, planted].into_iter()).expect("a key");
        assert_eq!((key.public, key.others), (ours, [theirs].into()));
    }
}
