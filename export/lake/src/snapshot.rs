//! The state of a table at one version.
//!
//! Writers share nothing but the table, and keep what they must agree on in its `txn` actions:
//!
//! | `appId` | `version` |
//! |---|---|
//! | `vigil/blocks/LOG/FROM` | the blocks of that log from `FROM` to below this seq are exported |
//! | `vigil/fence` | rises before files are deleted that the log does not list |
//! | `vigil/writer/NODE` | that node has written to the table; 2 if it knows staged files, otherwise 1 |
//! | `vigil/removed/NODE` | 1: that node was removed from the cluster, and may not commit |

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{LogId, NodeId, Timestamp};

use crate::action::{PROTOCOL, Remove};
use crate::file::is_staged;
use crate::{Action, DataFile, Metadata, READER_GRACE};

pub(crate) const FENCE: &str = "vigil/fence";
const WRITER: &str = "vigil/writer/";
/// The version of a writer's transaction. Writers of version 1 take a staged file for a foreign one.
pub(crate) const WRITER_VERSION: u64 = 2;

/// Why a table cannot be continued.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    #[error("another program has changed the protocol of the table")]
    Protocol,
    #[error("another program has added the file {0}; only Vigil may write to the table")]
    ForeignFile(String),
}

/// The result of all commits up to one.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Snapshot {
    metadata: Option<Metadata>,
    files: BTreeMap<String, DataFile>,
    /// The sources of all those that are staged.
    sources: BTreeSet<String>,
    /// The staged files that an ordinary one has replaced lately, and when.
    moved: BTreeMap<String, Timestamp>,
    transactions: BTreeMap<String, u64>,
}

impl Snapshot {
    /// Applies an action of a commit or a checkpoint.
    pub fn apply(&mut self, action: Action) -> Result<(), LogError> {
        if action.protocol.is_some_and(|protocol| protocol != PROTOCOL) {
            return Err(LogError::Protocol);
        }
        if let Some(metadata) = action.meta_data {
            self.metadata = Some(metadata);
        }
        if let Some(txn) = action.txn {
            self.transactions.insert(txn.app_id, txn.version);
        }
        if let Some(remove) = action.remove {
            self.remove(remove);
        }
        if let Some(add) = action.add {
            let file = DataFile::of_add(&add).ok_or_else(|| LogError::ForeignFile(add.path.clone()))?;
            self.sources.extend(file.sources.iter().cloned());
            self.files.insert(add.path, file);
        }
        Ok(())
    }

    fn remove(&mut self, remove: Remove) {
        for source in self.files.remove(&remove.path).into_iter().flat_map(|file| file.sources) {
            self.sources.remove(&source);
        }
        let Some(at) = remove.deletion_timestamp.map(Timestamp::from_millis) else { return };
        // A file that has lost rows gets no grace.
        if is_staged(&remove.path) && !remove.data_change {
            self.moved.retain(|_, moved_at| at < moved_at.plus(READER_GRACE));
            self.moved.insert(remove.path, at);
        }
    }

    /// Returns the actions of a checkpoint, from which [`Snapshot::apply`] makes this state again.
    pub fn actions(&self) -> impl Iterator<Item = Action> {
        let protocol = Action { protocol: Some(PROTOCOL), ..Action::default() };
        let metadata = Action { meta_data: self.metadata.clone(), ..Action::default() };
        let transactions = self.transactions.iter().map(|(id, version)| Action::txn(id.clone(), *version));
        let files = self.files().map(|file| Action { add: Some(file.to_add(false)), ..Action::default() });
        let moved = self.moved.iter().map(|(path, at)| {
            let remove = Remove { path: path.clone(), deletion_timestamp: Some(at.millis()), data_change: false };
            Action { remove: Some(remove), ..Action::default() }
        });
        [protocol, metadata].into_iter().chain(transactions).chain(files).chain(moved)
    }

    /// Returns `None` before the first commit.
    pub fn metadata(&self) -> Option<&Metadata> {
        self.metadata.as_ref()
    }

    /// Returns the files, sorted by day. The staged ones come first.
    pub fn files(&self) -> impl Iterator<Item = &DataFile> {
        self.files.values()
    }

    /// Whether a file is a part of the table.
    pub fn lists(&self, path: &str) -> bool {
        self.files.contains_key(path)
    }

    /// Whether a file is listed, or the source of one that is. Erasures keep all of these clean.
    pub fn needs(&self, path: &str) -> bool {
        self.lists(path) || self.sources.contains(path)
    }

    /// Whether a file that is no longer needed may still have readers. No erasure has looked at it since.
    pub fn is_in_grace(&self, path: &str, now: Timestamp) -> bool {
        self.moved.get(path).is_some_and(|at| now < at.plus(READER_GRACE))
    }

    /// Whether a node has shown that it can continue a table with staged files.
    pub fn knows_staging(&self, node: &NodeId) -> bool {
        self.transactions.get(&writer_id(node)).is_some_and(|version| *version >= WRITER_VERSION)
    }

    /// Returns the blocks of a log that were exported. They stay so when their rows are erased or expire.
    pub fn exported(&self, log: &LogId) -> Ranges {
        ranges::normalise(self.exported_runs(log).collect())
    }

    /// Returns the nodes that have written to the table.
    pub fn writers(&self) -> impl Iterator<Item = NodeId> {
        self.transactions.range(WRITER.to_owned()..).map_while(|(id, _)| NodeId::parse(id.strip_prefix(WRITER)?))
    }

    /// Whether a node may no longer commit.
    pub fn bars(&self, node: &NodeId) -> bool {
        self.transactions.contains_key(&removed_id(node))
    }

    pub(crate) fn fence(&self) -> u64 {
        self.transactions.get(FENCE).copied().unwrap_or(0)
    }

    /// Returns the range of each transaction of a log.
    pub(crate) fn exported_runs(&self, log: &LogId) -> impl Iterator<Item = Range<u64>> {
        let prefix = blocks_prefix(log);
        let from_prefix = self.transactions.range(prefix.clone()..);
        from_prefix.map_while(move |(id, until)| Some(id.strip_prefix(&prefix)?.parse().ok()?..*until))
    }
}

pub(crate) fn blocks_prefix(log: &LogId) -> String {
    format!("vigil/blocks/{log}/")
}

pub(crate) fn writer_id(node: &NodeId) -> String {
    format!("{WRITER}{node}")
}

pub(crate) fn removed_id(node: &NodeId) -> String {
    format!("vigil/removed/{node}")
}
