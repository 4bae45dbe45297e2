//! Exported checkpoints: files stored outside the cluster for later comparison.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use vigil_backend::{CheckpointLog, CheckpointStatus};
use vigil_client::{Exit, Failure};
use vigil_model::{Epoch, Hash, LogId, NodeId, Timestamp};
use vigil_verify::limits::{KEPT_BYTES_MAX, KEPT_LOGS_MAX};
use vigil_verify::{CheckpointFile, ExportedLog};

/// Reads an exported checkpoint.
pub(super) fn read(path: &Path) -> Result<CheckpointFile, Failure> {
    let cannot = |error| Failure::new(Exit::No, format!("cannot read {}: {error}", path.display()));
    let mut text = String::new();
    File::open(path).and_then(|file| file.take(KEPT_BYTES_MAX as u64).read_to_string(&mut text)).map_err(cannot)?;
    CheckpointFile::parse(&text).map_err(|error| Failure::new(Exit::Usage, format!("{}: {error}", path.display())))
}

/// Selects the checkpoint with the most blocks for each log. Disputed ones are skipped, because they would fail a
/// comparison immediately.
pub(super) fn latest(
    checkpoints: &[CheckpointStatus],
    cluster: String,
    now: Timestamp,
) -> Result<CheckpointFile, Failure> {
    let mut logs: BTreeMap<LogId, ExportedLog> = BTreeMap::new();
    for checkpoint in checkpoints.iter().filter(|checkpoint| checkpoint.dispute.is_empty()) {
        for log in &checkpoint.logs {
            let unread = || Failure::new(Exit::No, format!("the node's answer cannot be read: log `{}`", log.log));
            let exported = row(log, checkpoint.witnesses.len() as u32).ok_or_else(unread)?;
            let last = logs.entry(exported.log).or_insert_with(|| exported.clone());
            if (last.blocks, last.witnesses) < (exported.blocks, exported.witnesses) {
                *last = exported;
            }
        }
    }
    let mut logs: Vec<ExportedLog> = logs.into_values().collect();
    logs.sort_by_key(|exported| std::cmp::Reverse(exported.blocks));
    logs.truncate(KEPT_LOGS_MAX);
    logs.sort_by_key(|exported| exported.log);
    Ok(CheckpointFile { cluster, exported: now.to_string(), logs })
}

fn row(log: &CheckpointLog, witnesses: u32) -> Option<ExportedLog> {
    let (node, epoch) = log.log.split_once('.')?;
    let id = LogId { node: NodeId::parse(node)?, epoch: Epoch::parse(epoch)? };
    Some(ExportedLog { log: id, blocks: log.blocks, root: Hash::from_hex(&log.root)?, witnesses })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stated(node: u8, blocks: u64, root: u8) -> CheckpointStatus {
        let log = LogId { node: NodeId([node; 32]), epoch: Epoch([1; 16]) }.to_string();
        let logs = vec![CheckpointLog { log, blocks, root: Hash([root; 32]).to_hex() }];
        CheckpointStatus { logs, ..CheckpointStatus::default() }
    }

    #[test]
    fn the_longest_checkpoint_of_each_log_is_exported() {
        let disputed = CheckpointStatus { dispute: "another root".to_owned(), ..stated(2, 99, 4) };
        let all = [stated(1, 5, 1), stated(1, 9, 2), stated(1, 7, 3), stated(2, 1, 5), disputed];
        let exported = latest(&all, "c".to_owned(), Timestamp(0)).expect("readable");
        let rows: Vec<_> = exported
            .logs
            .iter()
            .map(|exported| (exported.log.node.0[0], exported.blocks, exported.root.0[0]))
            .collect();
        assert_eq!(rows, [(1, 9, 2), (2, 1, 5)]);
        assert_eq!(CheckpointFile::parse(&exported.write()).expect("own text"), exported);
    }
}
