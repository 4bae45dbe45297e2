//! Checkpoint files: sizes and roots of logs, stored outside the cluster for later comparison.
//!
//! Nothing in such a file is signed, so it is only as trustworthy as the place where it was stored.

use serde::{Deserialize, Serialize};
use vigil_model::{Epoch, Hash, LogId, NodeId};

use crate::limits::KEPT_LOGS_MAX;

/// The version of the file format.
const FORMAT: u32 = 1;

/// An exported checkpoint file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CheckpointFile {
    /// The cluster's id, as text.
    pub cluster: String,
    /// When it was exported, RFC 3339.
    pub exported: String,
    /// One entry per log, sorted by log.
    pub logs: Vec<ExportedLog>,
}

/// The state of one log at the time of the export.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportedLog {
    /// The id of the log.
    pub log: LogId,
    /// How many blocks it had.
    pub blocks: u64,
    /// The Merkle root over the hashes of their headers.
    pub root: Hash,
    /// How many other nodes had confirmed this state.
    pub witnesses: u32,
}

/// Why a checkpoint file cannot be parsed.
#[derive(Debug, thiserror::Error)]
pub enum CheckpointFileError {
    /// Not JSON of the right shape.
    #[error("no checkpoint file: {0}; write one with `vigil audit checkpoints --export FILE`")]
    Form(String),
    /// The file has a later format version.
    #[error("the checkpoint file has format {0}, this program knows format {FORMAT}; use a newer vigil")]
    Newer(u32),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    vigil_checkpoint: u32,
    cluster: String,
    exported: String,
    logs: Vec<Row>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    log: String,
    blocks: u64,
    root: String,
    #[serde(default)]
    witnesses: u32,
}

impl CheckpointFile {
    /// Parses a checkpoint file.
    pub fn parse(text: &str) -> Result<CheckpointFile, CheckpointFileError> {
        let file: File = serde_json::from_str(text).map_err(|error| CheckpointFileError::Form(error.to_string()))?;
        if file.vigil_checkpoint != FORMAT {
            return Err(CheckpointFileError::Newer(file.vigil_checkpoint));
        }
        if file.logs.len() > KEPT_LOGS_MAX {
            return Err(CheckpointFileError::Form(format!("more than {KEPT_LOGS_MAX} logs")));
        }
        let logs = file.logs.iter().map(|row| row.read().ok_or_else(|| wrong(&row.log)));
        let mut logs = logs.collect::<Result<Vec<_>, _>>()?;
        logs.sort_by_key(|exported| exported.log);
        if let Some(pair) = logs.windows(2).find(|pair| pair[0].log == pair[1].log) {
            return Err(CheckpointFileError::Form(format!("log {} is listed twice", pair[0].log)));
        }
        Ok(CheckpointFile { cluster: file.cluster, exported: file.exported, logs })
    }

    /// Returns the text of the checkpoint file.
    pub fn write(&self) -> String {
        let row = |exported: &ExportedLog| Row {
            log: exported.log.to_string(),
            blocks: exported.blocks,
            root: exported.root.to_hex(),
            witnesses: exported.witnesses,
        };
        let file = File {
            vigil_checkpoint: FORMAT,
            cluster: self.cluster.clone(),
            exported: self.exported.clone(),
            logs: self.logs.iter().map(row).collect(),
        };
        let mut text = serde_json::to_string_pretty(&file).expect("texts and numbers are JSON");
        text.push('\n');
        text
    }

    /// Returns the entry for a log.
    pub fn of(&self, log: &LogId) -> Option<&ExportedLog> {
        self.logs.iter().find(|exported| exported.log == *log)
    }
}

impl Row {
    fn read(&self) -> Option<ExportedLog> {
        let (node, epoch) = self.log.split_once('.')?;
        let log = LogId { node: NodeId::parse(node)?, epoch: Epoch::parse(epoch)? };
        let root = Hash::from_hex(&self.root)?;
        (self.blocks > 0).then_some(ExportedLog { log, blocks: self.blocks, root, witnesses: self.witnesses })
    }
}

fn wrong(log: &str) -> CheckpointFileError {
    CheckpointFileError::Form(format!("the entry for log `{log}` cannot be read"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exported_log(node: u8) -> ExportedLog {
        let log = LogId { node: NodeId([node; 32]), epoch: Epoch([1; 16]) };
        ExportedLog { log, blocks: 7, root: Hash([3; 32]), witnesses: 2 }
    }

    #[test]
    fn a_file_is_read_as_written() {
        let file = CheckpointFile {
            cluster: "c".to_owned(),
            exported: "2026-01-01T00:00:00Z".to_owned(),
            logs: vec![exported_log(1), exported_log(2)],
        };
        assert_eq!(CheckpointFile::parse(&file.write()).expect("own text"), file);
        assert_eq!(file.of(&exported_log(2).log), Some(&exported_log(2)));
        assert_eq!(file.of(&exported_log(3).log), None);
    }

    #[test]
    fn an_invalid_checkpoint_file_is_refused() {
        let good = CheckpointFile { logs: vec![exported_log(1)], ..CheckpointFile::default() }.write();
        let error = |text: &str| CheckpointFile::parse(text).expect_err("wrong").to_string();
        assert!(error("").starts_with("no checkpoint file"));
        assert!(error(&good.replace("\"vigil_checkpoint\": 1", "\"vigil_checkpoint\": 2")).contains("format 2"));
        assert!(error(&good.replace("\"blocks\": 7", "\"blocks\": 0")).contains("cannot be read"));
        assert!(error(&good.replace("03", "zz")).contains("cannot be read"));
        let twice =
            CheckpointFile { logs: vec![exported_log(1), exported_log(1)], ..CheckpointFile::default() }.write();
        assert!(error(&twice).contains("twice"));
    }
}
