//! The Merkle tree over the headers of a log, at any of its past sizes.

use std::collections::BTreeMap;

use vigil_crdt::LogStore;
use vigil_crdt::subtrees::{Leaves, Subtrees, TreeError};
use vigil_model::{Hash, LogId};

use super::error::ProofError;
use crate::base::limits::PROOF_LOGS_MAX;

/// LRU cache of subtrees by log.
#[derive(Default)]
pub(super) struct Trees {
    logs: BTreeMap<LogId, (u64, Subtrees)>,
    uses: u64,
}

impl Trees {
    /// Returns the root over the first `blocks` headers of a log, which must be stored locally.
    pub(super) fn root(&mut self, store: &dyn LogStore, log: &LogId, blocks: u64) -> Result<Hash, ProofError> {
        self.of(log).root(&leaves(store, log)?, blocks).map_err(|error| proof_error(*log, error))
    }

    /// Returns the Merkle path from the header of block `seq` to that root; `None` if the block is not among the first
    /// `blocks`.
    pub(super) fn path(
        &mut self,
        store: &dyn LogStore,
        log: &LogId,
        seq: u64,
        blocks: u64,
    ) -> Result<Option<Vec<Hash>>, ProofError> {
        self.of(log).path(&leaves(store, log)?, seq, blocks).map_err(|error| proof_error(*log, error))
    }

    fn of(&mut self, log: &LogId) -> &mut Subtrees {
        self.uses += 1;
        if self.logs.len() >= PROOF_LOGS_MAX && !self.logs.contains_key(log) {
            let oldest = self.logs.iter().min_by_key(|(_, (uses, _))| *uses).map(|(log, _)| *log);
            oldest.map(|log| self.logs.remove(&log));
        }
        let entry = self.logs.entry(*log).or_default();
        entry.0 = self.uses;
        &mut entry.1
    }
}

fn leaves<'a>(store: &'a dyn LogStore, log: &LogId) -> Result<Leaves<'a>, ProofError> {
    let number = store.log_number(log).ok_or(ProofError::UnknownLog(*log))?;
    Ok(Leaves::new(store, number))
}

fn proof_error(log: LogId, error: TreeError) -> ProofError {
    match error {
        TreeError::Absent { seq } => ProofError::MissingHeader { log, seq },
        TreeError::Unreadable { cause, .. } => cause.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_crdt::{Commit, merkle};
    use vigil_model::{BlockRef, Class};

    #[test]
    fn the_root_is_what_the_author_signed_next() {
        let store = MemoryStore::open(MemoryDisk::new()).expect("empty");
        let mut author = Author::new(1, 1);
        let mut trees = Trees::default();
        let mut heads = Vec::new();
        for n in 0..600 {
            let block = author.seal(Class::Logs, &records(n..n + 1));
            heads.push(block.header.header.tree_head);
            let blocks = vec![block.pack(&store, n + 1)];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("memory takes it");
        }
        let log = author.log();
        for size in [1, 255, 256, 257, 599] {
            assert_eq!(trees.root(&store, &log, size).expect("held"), heads[size as usize]);
            let path = trees.path(&store, &log, size - 1, size).expect("held").expect("it is one of these");
            let header = store.header(BlockRef { log: store.log_number(&log).expect("known"), seq: size - 1 });
            let leaf = merkle::leaf(&header.expect("held").expect("held").hash.0);
            assert!(merkle::verify_inclusion(&leaf, size - 1, size, &path, &heads[size as usize]));
        }
        assert!(trees.root(&store, &log, 700).is_err());
        assert!(trees.root(&store, &Author::new(2, 1).log(), 1).is_err());
    }
}
