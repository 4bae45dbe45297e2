//! The state of a table at one version.
//!
//! Writers share nothing but the table, and keep what they must agree on in its `txn` actions:
//!
//! | `appId` | `version` |
//! |---|---|
//! | `vigil/blocks/LOG/FROM` | the blocks of that log from `FROM` to below this seq are exported |
//! | `vigil/fence` | rises before files are deleted that the log does not list |
//! | `vigil/writer/NODE` | 1: that node has written to the table |
//! | `vigil/removed/NODE` | 1: that node was removed from the cluster, and may not commit |

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{LogId, NodeId};

use crate::action::PROTOCOL;
use crate::{Action, DataFile, Metadata};

pub(crate) const FENCE: &str = "vigil/fence";
const WRITER: &str = "vigil/writer/";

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
            self.files.remove(&remove.path);
        }
        if let Some(add) = action.add {
            let file = DataFile::of_add(&add).ok_or_else(|| LogError::ForeignFile(add.path.clone()))?;
            self.files.insert(add.path, file);
        }
        Ok(())
    }

    /// Returns the actions of a checkpoint, from which [`Snapshot::apply`] makes this state again.
    pub fn actions(&self) -> impl Iterator<Item = Action> {
        let protocol = Action { protocol: Some(PROTOCOL), ..Action::default() };
        let metadata = Action { meta_data: self.metadata.clone(), ..Action::default() };
        let transactions = self.transactions.iter().map(|(id, version)| Action::txn(id.clone(), *version));
        let files = self.files().map(|file| Action { add: Some(file.to_add(false)), ..Action::default() });
        [protocol, metadata].into_iter().chain(transactions).chain(files)
    }

    /// Returns `None` before the first commit.
    pub fn metadata(&self) -> Option<&Metadata> {
        self.metadata.as_ref()
    }

    /// Returns the files, sorted by day.
    pub fn files(&self) -> impl Iterator<Item = &DataFile> {
        self.files.values()
    }

    /// Whether a file is a part of the table.
    pub fn lists(&self, path: &str) -> bool {
        self.files.contains_key(path)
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
