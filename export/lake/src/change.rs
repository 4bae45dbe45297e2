//! A change to a table, and the rules that keep concurrent writers from duplicating or losing rows.
//!
//! A writer uploads its files, and then tries to create the commit of the next version. If another was faster, it
//! checks its change against the newer state and tries again.

use std::collections::BTreeMap;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{LogId, NodeId, Timestamp};

use crate::action::{Remove, uuid};
use crate::snapshot::{FENCE, WRITER_VERSION, blocks_prefix, removed_id, writer_id};
use crate::{Action, DataFile, Snapshot};

/// Everything that one commit does.
#[derive(Clone, Debug)]
pub struct Change {
    writer: NodeId,
    /// The fence before any of the files was uploaded.
    fence: u64,
    /// The blocks whose events the added files bring into the table.
    pub exported: BTreeMap<LogId, Ranges>,
    pub added: Vec<DataFile>,
    pub removed: Vec<DataFile>,
    /// Voids every change that has begun, so that its files can be deleted.
    pub raises_fence: bool,
    /// Nodes that may not commit from now on.
    pub barred: Vec<NodeId>,
}

/// Why a change can never be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Conflict {
    /// Another writer has exported some of the blocks.
    Exported,
    /// Another writer has replaced one of the removed files.
    Replaced,
    /// Another writer may have deleted the added files.
    Fenced,
    /// The writer was removed from the cluster.
    Barred,
}

impl Change {
    /// Begins an empty change. No file may be uploaded before this.
    pub fn begin(writer: NodeId, snapshot: &Snapshot) -> Change {
        Change {
            writer,
            fence: snapshot.fence(),
            exported: BTreeMap::new(),
            added: Vec::new(),
            removed: Vec::new(),
            raises_fence: false,
            barred: Vec::new(),
        }
    }

    /// Returns the commit that makes this change on top of `snapshot`.
    pub fn actions(&self, snapshot: &Snapshot, random: [u8; 16], now: Timestamp) -> Result<Vec<Action>, Conflict> {
        self.check(snapshot)?;
        let rows = |files: &[DataFile]| files.iter().map(|file| file.contents.rows).sum::<u64>();
        let data_change = rows(&self.added) != rows(&self.removed);
        let operation = match (self.removed.is_empty(), data_change) {
            (true, _) => "WRITE",
            (false, true) => "DELETE",
            (false, false) => "OPTIMIZE",
        };
        let mut actions = vec![Action::commit_info(operation, &uuid(random), now)];
        if !snapshot.knows_staging(&self.writer) {
            actions.push(Action::txn(writer_id(&self.writer), WRITER_VERSION));
        }
        for (log, all_seqs) in &self.exported {
            for seqs in all_seqs {
                // Continuing a run keeps the number of transactions near the number of logs.
                let continued = snapshot.exported_runs(log).find(|run| run.end == seqs.start);
                let from = continued.map_or(seqs.start, |run| run.start);
                actions.push(Action::txn(format!("{}{from}", blocks_prefix(log)), seqs.end));
            }
        }
        actions.extend(self.raises_fence.then(|| Action::txn(FENCE.to_owned(), snapshot.fence() + 1)));
        actions.extend(self.barred.iter().map(|node| Action::txn(removed_id(node), 1)));
        for file in &self.removed {
            let remove = Remove { path: file.path.clone(), deletion_timestamp: Some(now.millis()), data_change };
            actions.push(Action { remove: Some(remove), ..Action::default() });
        }
        actions
            .extend(self.added.iter().map(|file| Action { add: Some(file.to_add(data_change)), ..Action::default() }));
        Ok(actions)
    }

    fn check(&self, snapshot: &Snapshot) -> Result<(), Conflict> {
        if snapshot.bars(&self.writer) {
            return Err(Conflict::Barred);
        }
        if !self.added.is_empty() && snapshot.fence() != self.fence {
            return Err(Conflict::Fenced);
        }
        if !self.removed.iter().all(|file| snapshot.lists(&file.path)) {
            return Err(Conflict::Replaced);
        }
        for (log, all_seqs) in &self.exported {
            let exported = snapshot.exported(log);
            if all_seqs.iter().any(|seqs| !ranges::overlapping(&exported, seqs).is_empty()) {
                return Err(Conflict::Exported);
            }
        }
        Ok(())
    }
}
