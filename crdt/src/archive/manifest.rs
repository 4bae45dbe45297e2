//! The manifest that precedes the first block of an archive.

use vigil_model::{ClassSet, ClusterId, Epoch, Hash, LogId, NodeId, Reader, Timestamp};

use super::ArchiveError;
use crate::limits::{ARCHIVE_LOGS_MAX, ARCHIVE_SEQ_MAX};
use crate::merkle::Peaks;

/// Lists the logs and block ranges in an archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// The cluster of the exporting node.
    pub cluster: ClusterId,
    /// The exporting node.
    pub node: NodeId,
    /// Creation time.
    pub made: Timestamp,
    /// Classes whose bodies are included. Headers are always included.
    pub classes: ClassSet,
    /// Block ranges, sorted by log.
    pub logs: Vec<Stretch>,
}

/// A range of consecutive blocks of one log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub log: LogId,
    /// The cluster id in the log's headers.
    pub cluster: ClusterId,
    /// Hash of the header before the first block; zero if the first block has seq 0.
    pub previous: Hash,
    /// Merkle peaks over all headers before the first block. The first header signs their root, which authenticates
    /// them.
    pub before: Peaks,
    /// The seq after the last block.
    pub until: u64,
}

impl Stretch {
    /// The seq of the first block.
    pub fn first(&self) -> u64 {
        self.before.count()
    }

    fn is_sound(&self) -> bool {
        self.first() < self.until && self.until <= ARCHIVE_SEQ_MAX && (self.first() > 0 || self.previous == Hash::ZERO)
    }

    fn encode(&self, out: &mut Vec<u8>) {
        assert!(self.is_sound(), "a stretch has at least one block");
        out.extend_from_slice(&self.log.node.0);
        out.extend_from_slice(&self.log.epoch.0);
        out.extend_from_slice(&self.cluster.0);
        out.extend_from_slice(&self.previous.0);
        self.before.encode(out);
        out.extend_from_slice(&self.until.to_le_bytes());
    }

    fn decode(reader: &mut Reader<'_>) -> Option<Stretch> {
        let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
        let cluster = ClusterId(reader.array()?);
        let previous = Hash(reader.array()?);
        Some(Stretch { log, cluster, previous, before: Peaks::decode(reader)?, until: reader.u64()? })
    }
}

impl Manifest {
    /// Serializes the manifest.
    pub fn encode(&self) -> Vec<u8> {
        assert!(self.logs.is_sorted_by(|a, b| a.log < b.log), "logs rise");
        assert!(self.logs.len() <= ARCHIVE_LOGS_MAX, "whoever makes an archive counts the logs");
        let mut out = Vec::with_capacity(128 + 256 * self.logs.len());
        out.extend_from_slice(&self.cluster.0);
        out.extend_from_slice(&self.node.0);
        out.extend_from_slice(&self.made.0.to_le_bytes());
        out.push(self.classes.0);
        out.extend_from_slice(&(self.logs.len() as u32).to_le_bytes());
        self.logs.iter().for_each(|log| log.encode(&mut out));
        out
    }

    /// Parses the output of [`Manifest::encode`]. Rejects trailing bytes.
    pub fn decode(bytes: &[u8]) -> Result<Manifest, ArchiveError> {
        const CUT_OFF: ArchiveError = ArchiveError::Malformed("the manifest is cut off");
        let mut reader = Reader(bytes);
        let (mut manifest, logs) = head(&mut reader).ok_or(CUT_OFF)?;
        if logs > ARCHIVE_LOGS_MAX {
            return Err(ArchiveError::Oversized("the number of logs"));
        }
        for _ in 0..logs {
            manifest.logs.push(Stretch::decode(&mut reader).ok_or(CUT_OFF)?);
        }
        let faults = [
            (!reader.is_empty(), "bytes are left over after the manifest"),
            (!manifest.logs.is_sorted_by(|a, b| a.log < b.log), "the logs of the manifest are not sorted"),
            (!manifest.logs.iter().all(Stretch::is_sound), "a log of the manifest has an invalid range"),
        ];
        match faults.iter().find(|(wrong, _)| *wrong) {
            Some((_, why)) => Err(ArchiveError::Malformed(why)),
            None => Ok(manifest),
        }
    }
}

fn head(reader: &mut Reader<'_>) -> Option<(Manifest, usize)> {
    let cluster = ClusterId(reader.array()?);
    let node = NodeId(reader.array()?);
    let made = Timestamp(reader.i64()?);
    let classes = ClassSet(reader.u8()?);
    let logs = reader.u32()? as usize;
    Some((Manifest { cluster, node, made, classes, logs: Vec::new() }, logs))
}
