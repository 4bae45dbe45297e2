//! Detects whether a log was truncated or rewritten since a checkpoint of it was exported.

use std::fmt;

use vigil_crdt::LogStore;
use vigil_crdt::subtrees::{Leaves, Subtrees, TreeError};
use vigil_model::LogId;

use crate::outside::{CheckpointFile, ExportedLog};

/// A difference between a store and an exported checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The log that differs.
    pub log: LogId,
    /// Its number of blocks when the checkpoint was exported.
    pub kept: u64,
    /// How it differs.
    pub what: DifferenceKind,
}

/// How a log differs from an exported checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DifferenceKind {
    /// The store has fewer blocks: the end was truncated, or never reached this node.
    Cut {
        /// The number of blocks in the store; 0 if the log is unknown.
        blocks: u64,
    },
    /// The store has enough blocks, but not the same ones.
    Rewritten,
    /// A header cannot be read, so the log cannot be compared.
    Unreadable {
        /// The block whose header is unreadable.
        seq: u64,
        /// The read error.
        why: String,
    },
}

/// Returns all differences between a store and a checkpoint. Reads the headers of every log that the checkpoint names,
/// which takes a few microseconds each.
pub fn compare(store: &dyn LogStore, exported: &CheckpointFile) -> Vec<Difference> {
    let difference = |log: &ExportedLog| {
        let what = compare_log(store, log).err()?;
        Some(Difference { log: log.log, kept: log.blocks, what })
    };
    exported.logs.iter().filter_map(difference).collect()
}

fn compare_log(store: &dyn LogStore, exported: &ExportedLog) -> Result<(), DifferenceKind> {
    let head = store.log_head(&exported.log).ok_or(DifferenceKind::Cut { blocks: 0 })?;
    if head.seq + 1 < exported.blocks {
        return Err(DifferenceKind::Cut { blocks: head.seq + 1 });
    }
    let root = Subtrees::default().root(&Leaves::new(store, head.number), exported.blocks);
    let root = root.map_err(|error| match error {
        TreeError::Absent { seq } if store.pruned(head.number).transferable(seq).is_some() => {
            let why = "it was compacted as expired; compare with a newer checkpoint".to_owned();
            DifferenceKind::Unreadable { seq, why }
        }
        TreeError::Absent { seq } => DifferenceKind::Unreadable { seq, why: "it is not here".to_owned() },
        TreeError::Unreadable { seq, cause } => DifferenceKind::Unreadable { seq, why: cause.to_string() },
    })?;
    if root == exported.root { Ok(()) } else { Err(DifferenceKind::Rewritten) }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Difference { log, kept, what } = self;
        match what {
            DifferenceKind::Cut { blocks: 0 } => write!(f, "log {log} is gone: {kept} blocks were there"),
            DifferenceKind::Cut { blocks } => {
                write!(f, "log {log} is cut: {blocks} blocks are here, {kept} were there")
            }
            DifferenceKind::Rewritten => {
                write!(f, "log {log} was rewritten: its first {kept} blocks are not those that were there")
            }
            DifferenceKind::Unreadable { seq, why } => {
                write!(f, "log {log} cannot be compared: header of block {seq}: {why}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_crdt::{Commit, CommitBlock};
    use vigil_model::{Class, Hash};

    /// Returns a store with one log, and its tree after each block.
    fn log(blocks: u64, epoch: u8, offset: u64) -> (MemoryStore, Vec<ExportedLog>) {
        let store = MemoryStore::open(MemoryDisk::new()).expect("empty");
        let mut author = Author::new(1, epoch);
        let mut exported = Vec::new();
        for n in 0..blocks {
            let block = author.seal(Class::Logs, &records(offset + n..offset + n + 1));
            let packed: CommitBlock = block.pack(&store, n + 1);
            store.commit(&Commit { blocks: vec![packed], ..Commit::default() }, true).expect("memory takes it");
            let root = author.chain().peaks().root();
            exported.push(ExportedLog { log: author.log(), blocks: n + 1, root, witnesses: 0 });
        }
        (store, exported)
    }

    fn kinds(store: &MemoryStore, log: &ExportedLog) -> Vec<DifferenceKind> {
        let exported = CheckpointFile { logs: vec![log.clone()], ..CheckpointFile::default() };
        compare(store, &exported).into_iter().map(|difference| difference.what).collect()
    }

    #[test]
    fn a_log_that_only_grew_has_no_difference() {
        let (store, exported) = log(9, 1, 0);
        exported.iter().for_each(|exported| assert_eq!(kinds(&store, exported), []));
    }

    #[test]
    fn truncated_rewritten_and_missing_logs_are_distinguished() {
        let (_, exported) = log(9, 1, 0);
        let (short, _) = log(6, 1, 0);
        assert_eq!(kinds(&short, &exported[8]), [DifferenceKind::Cut { blocks: 6 }]);
        assert_eq!(kinds(&short, &exported[5]), []);
        let (other, _) = log(9, 1, 100);
        assert_eq!(kinds(&other, &exported[3]), [DifferenceKind::Rewritten]);
        assert_eq!(kinds(&log(9, 2, 0).0, &exported[8]), [DifferenceKind::Cut { blocks: 0 }]);
        let message = compare(&short, &CheckpointFile { logs: vec![exported[8].clone()], ..CheckpointFile::default() })
            [0]
        .to_string();
        assert!(message.ends_with("is cut: 6 blocks are here, 9 were there"), "{message}");
        assert_ne!(exported[8].root, Hash::ZERO);
    }
}
