//! Builds inclusion proofs for a very long list of hashes without rereading the list.
//!
//! An RFC 9162 tree over `n` leaves equals the tree over the roots of its runs of 256 leaves, the last of which may be
//! shorter. It therefore suffices to cache one root per run: a thousandth of the size of a log's headers, which are
//! read once.

use vigil_model::Hash;

use crate::merkle;

/// Leaves per run. Must be a power of two to preserve the tree structure.
const RUN: u64 = 256;

/// Cached roots of the complete runs of an append-only list.
#[derive(Clone, Debug, Default)]
pub struct Subtrees {
    runs: Vec<Hash>,
}

impl Subtrees {
    /// Returns the root over the first `size` leaves. Calls `leaf` for uncached leaves: all of them the first time,
    /// then at most one run plus any new ones.
    pub fn root<E>(&mut self, size: u64, mut leaf: impl FnMut(u64) -> Result<Hash, E>) -> Result<Hash, E> {
        Ok(merkle::root(&self.tops(size, &mut leaf)?))
    }

    /// The hashes that lead from leaf `index` to the root over the first `size` leaves; `None` when
    /// there is no such leaf. Reads as [`Subtrees::root`] does, and the run of the leaf.
    pub fn path<E>(
        &mut self,
        index: u64,
        size: u64,
        mut leaf: impl FnMut(u64) -> Result<Hash, E>,
    ) -> Result<Option<Vec<Hash>>, E> {
        if index >= size {
            return Ok(None);
        }
        let tops = self.tops(size, &mut leaf)?;
        let run = index / RUN;
        let leaves = read(run * RUN, size.min((run + 1) * RUN), &mut leaf)?;
        let mut path = merkle::inclusion_path(&leaves, (index % RUN) as usize).expect("the leaf lies in its run");
        path.extend(merkle::inclusion_path(&tops, run as usize).expect("the run is one of the tree"));
        Ok(Some(path))
    }

    /// The roots of all runs of the first `size` leaves, the last one perhaps shorter.
    fn tops<E>(&mut self, size: u64, leaf: &mut impl FnMut(u64) -> Result<Hash, E>) -> Result<Vec<Hash>, E> {
        let complete = size / RUN;
        for run in self.runs.len() as u64..complete {
            self.runs.push(merkle::root(&read(run * RUN, (run + 1) * RUN, leaf)?));
        }
        let mut tops = self.runs[..complete as usize].to_vec();
        if !size.is_multiple_of(RUN) {
            tops.push(merkle::root(&read(complete * RUN, size, leaf)?));
        }
        Ok(tops)
    }
}

fn read<E>(from: u64, to: u64, leaf: &mut impl FnMut(u64) -> Result<Hash, E>) -> Result<Vec<Hash>, E> {
    (from..to).map(leaf).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::convert::Infallible;

    fn leaves(n: u64) -> Vec<Hash> {
        (0..n).map(|n| merkle::leaf(&n.to_le_bytes())).collect()
    }

    proptest! {
        #[test]
        fn subtrees_give_the_root_of_all_leaves(sizes in prop::collection::vec(1u64..2_000, 1..4), pick in 0u64..2_000) {
            let all = leaves(2_000);
            let mut subtrees = Subtrees::default();
            for size in sizes {
                let mut read = |n: u64| Ok::<_, Infallible>(all[n as usize]);
                let now = &all[..size as usize];
                let index = pick % size;
                let path = subtrees.path(index, size, &mut read).expect("infallible").expect("it exists");
                prop_assert_eq!(Some(path), merkle::inclusion_path(now, index as usize));
                prop_assert_eq!(subtrees.root(size, &mut read).expect("infallible"), merkle::root(now));
                prop_assert_eq!(subtrees.path(size, size, &mut read).expect("infallible"), None);
            }
        }
    }

    #[test]
    fn cached_subtrees_are_not_read_again() {
        let all = leaves(10_000);
        let mut subtrees = Subtrees::default();
        let mut reads = 0;
        for _ in 0..2 {
            reads = 0;
            let mut read = |n: u64| {
                reads += 1;
                Ok::<_, Infallible>(all[n as usize])
            };
            subtrees.path(77, 10_000, &mut read).expect("infallible");
        }
        assert!(reads <= 2 * RUN, "{reads}");
        assert_eq!(subtrees.root(0, |_| Err(())), Ok(merkle::root(&[])));
    }

    #[test]
    fn a_read_failure_is_returned_and_not_cached() {
        let all = leaves(600);
        let mut subtrees = Subtrees::default();
        let broken = subtrees.root(600, |n| if n == 300 { Err(n) } else { Ok(all[n as usize]) });
        assert_eq!(broken, Err(300));
        assert_eq!(subtrees.root(600, |n| Ok::<_, ()>(all[n as usize])), Ok(merkle::root(&all)));
    }
}
