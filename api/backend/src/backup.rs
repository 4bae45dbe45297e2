//! Interface and types for backups and for exporting and importing archives of signed blocks.

use futures::stream::BoxStream;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_crdt::transfer::BlockFrame;
use vigil_model::{ClassSet, ClusterId, LogId, Timestamp};

use crate::{Boxed, ClusterFailure, RebuildRequest, RebuildStatus};

/// A node's backup, export, import and rebuild operations.
pub trait BackupBackend: Send + Sync {
    /// Writes a backup on this machine. Runs to completion even if the future is dropped.
    fn backup(&self, request: BackupRequest) -> Boxed<'static, Result<BackupDone, ClusterFailure>>;

    /// Lets every member make a backup or verify its newest one, and judges them together. Runs to completion too.
    fn backup_set(&self, task: BackupSetTask) -> Boxed<'static, Result<BackupSet, ClusterFailure>>;

    /// Returns the progress of the running backup.
    fn backing_up(&self) -> BackupProgress;

    /// Reports where else this node's events are stored, in case its disk fails.
    fn redundancy(&self) -> Boxed<'static, Result<Redundancy, ClusterFailure>>;

    /// Makes the node restart and rebuild its store, or accepts the loss that the last rebuild left.
    fn rebuild(&self, request: RebuildRequest) -> Boxed<'static, Result<RebuildStatus, ClusterFailure>>;

    /// Returns the state of the last rebuild.
    fn rebuilding(&self) -> Boxed<'static, Result<RebuildStatus, ClusterFailure>>;

    /// Streams an archive (`docs/internals/formats/archive.md`). An error item ends the stream.
    fn export(&self, choice: ArchiveSelection) -> Boxed<'static, Result<Pieces, ClusterFailure>>;

    /// Starts importing an archive of this cluster. Refuses one of another cluster.
    fn import(
        &self,
        cluster: ClusterId,
        deleted: DeletedEvents,
    ) -> Boxed<'static, Result<Box<dyn ArchiveImport>, ClusterFailure>>;
}

/// The bytes of an exported archive, or the error that ends it early.
pub type Pieces = BoxStream<'static, Result<Vec<u8>, vigil_crdt::StoreError>>;

/// What an import does with the events that retention has deleted, although the present rules would keep them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeletedEvents {
    Count,
    /// Stores them again, as new events.
    Recover,
}

/// An import in progress.
pub trait ArchiveImport: Send {
    /// Imports the next block. Waits while there is no capacity.
    fn block(&mut self, frame: BlockFrame) -> Boxed<'_, Result<(), ClusterFailure>>;

    /// Waits until all blocks are durable on this node.
    fn finish(&mut self) -> Boxed<'_, Result<Imported, ClusterFailure>>;
}

/// Selects the blocks to export: whole blocks with consecutive seqs.
#[derive(Clone, Debug, PartialEq)]
pub struct ArchiveSelection {
    /// Classes whose bodies are included; headers always are.
    pub classes: ClassSet,
    /// Only these logs; all if empty.
    pub logs: Vec<LogId>,
    /// Only logs of these nodes, by name or key prefix; all if empty.
    pub nodes: Vec<String>,
    /// Only blocks sealed at or after this time.
    pub from: Option<Timestamp>,
    /// Only blocks sealed before this time.
    pub to: Option<Timestamp>,
}

/// `POST /v1/backup`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupRequest {
    /// Absolute path on the node's machine, outside its data directory; the backup becomes a subdirectory.
    pub path: String,
    /// Include the node's secret key and its certificate's key.
    #[serde(default)]
    pub with_identity: bool,
    /// Number of this node's newest backups to keep there; defaults to all.
    #[serde(default)]
    #[schemars(range(min = 1))]
    pub keep: Option<usize>,
}

/// A completed and verified backup.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct BackupDone {
    /// The backup's directory.
    pub path: String,
    /// Number of files.
    pub files: u64,
    /// Their total size in bytes.
    pub bytes: u64,
    /// Bytes that no earlier backup there contained.
    pub new_bytes: u64,
    /// Lower bound on the number of events of all classes.
    pub events: u64,
    /// Whether it includes the node's secret key.
    pub identity: bool,
    /// Older backups that were removed because of `keep`.
    pub removed: Vec<String>,
    /// An older backup that was not removed, because no kept one has the node's secret key.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub kept_for_identity: Option<String>,
    /// Duration in milliseconds.
    pub took_ms: u64,
    /// Why the copied data may be damaged, or why an earlier backup that may hold the last copy of events was kept.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub warning: Option<String>,
    /// Number of events that are only in cold storage and therefore not in the backup.
    #[serde(default)]
    pub archived: u64,
    /// Number of events that are neither in the backup nor in cold storage, because only other members hold them.
    #[serde(default)]
    pub lacking: u64,
    /// Why the backup may not survive a failure of the node's disk.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub remark: Option<String>,
}

/// What each member does for a set of backups, in the directory that its setting `backup.to` names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BackupSetTask {
    Make,
    /// Reads every file of its newest backup.
    Verify,
}

/// One backup of each member, judged together.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct BackupSet {
    /// Whether every unexpired event that any member had sealed by `as_of` is in one of the backups or in cold storage.
    pub whole: bool,
    /// The time of the oldest backup, RFC 3339. Null if no backup counts.
    #[schemars(extend("format" = "date-time"))]
    pub as_of: Option<String>,
    /// All members, by name.
    pub members: Vec<MemberBackup>,
    /// What the set lacks.
    pub missing: Vec<BackupGap>,
    /// Whether a backup leaves out events because they are in cold storage.
    pub needs_archive: bool,
}

/// A member's part of a set of backups.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct MemberBackup {
    /// The member's key.
    pub node: String,
    /// The member's name.
    pub name: String,
    /// The backup's directory on the member's machine. Null if there is none.
    pub path: Option<String>,
    /// When it was made, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub made: Option<String>,
    /// Lower bound on the number of events of all classes in it.
    pub events: u64,
    /// Why the member has no backup that counts. Null if it has one.
    pub problem: Option<String>,
}

/// Events of one member that a set of backups lacks.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct BackupGap {
    /// The name of the member that accepted them.
    pub name: String,
    /// The number of events in the affected blocks, of which the set may have some. Null if unknown.
    pub events: Option<u64>,
    /// What is lacking, in words.
    pub reason: String,
}

/// `GET /v1/redundancy`: counts events of the classes logs, metrics and traces. An event may be in several places.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct Redundancy {
    /// Events on this node's disk, plus those that it moved to cold storage.
    pub events: u64,
    /// Events that another full member reports holding.
    pub members: u64,
    /// How many are in the newest backup.
    pub backup: u64,
    /// How many are in cold storage.
    pub archive: u64,
    /// Events that would be lost with the disk, because they have no copy or only one on the same disk.
    pub only_here: u64,
    /// The earliest time of those, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub oldest_only_here: Option<String>,
    /// Events whose only known copy is in a damaged or missing cold storage object.
    #[serde(default)]
    pub damaged: u64,
    /// Path of the newest backup; empty if none is known.
    pub backup_path: String,
    /// When it was made, RFC 3339.
    pub backup_made: String,
    /// Why the backup provides no redundancy; empty if it does.
    pub backup_problem: String,
    /// Why cold storage provides no redundancy; empty if it does.
    pub archive_problem: String,
}

/// `GET /v1/backup`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct BackupProgress {
    /// Whether a backup is running.
    pub running: bool,
    /// Total number of files.
    pub files: u64,
    /// Files completed so far.
    pub files_done: u64,
    /// Total bytes.
    pub bytes: u64,
    /// Bytes completed so far.
    pub bytes_done: u64,
    /// All erasure requests known to this node. A backup made before a request was completed here still contains its
    /// events.
    pub erasures: Vec<KnownErasure>,
}

/// An erasure request.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct KnownErasure {
    /// The request id.
    pub request: String,
    /// Time of the request, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub at: String,
    /// Number of events that it lists.
    pub events: u64,
    /// Whether this node has destroyed its copies of the events.
    pub done: bool,
}

/// `POST /v1/import`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct Imported {
    /// Number of blocks in the archive.
    pub blocks: u64,
    /// Number of those blocks that added new data.
    pub new_blocks: u64,
    /// Number of events of all classes in the new blocks.
    pub new_events: u64,
    /// Number of damaged or missing cold storage objects that were rewritten from the imported events.
    #[serde(default)]
    pub repaired_objects: u64,
    /// Why other such objects, for which the archive has events, were not rewritten.
    #[serde(default)]
    pub failed_repairs: Vec<String>,
    /// Log events and spans that were not imported because retention has deleted them, although the present rules would
    /// keep them. `recover=true` stores them again.
    #[serde(default)]
    pub deleted_events: u64,
    /// Deleted events that this import has stored again, as new events.
    #[serde(default)]
    pub recovered_events: u64,
    /// Deleted events that were left out because an earlier import has stored them again.
    #[serde(default)]
    pub recovered_before: u64,
    /// Deleted events that were left out because another member still holds them.
    #[serde(default)]
    pub events_elsewhere: u64,
    /// Deleted events that were left out because a member that cannot be asked may still hold them.
    #[serde(default)]
    pub undecided_events: u64,
    /// Deleted events that were left out because they are too old for the present rules too.
    #[serde(default)]
    pub expired_events: u64,
    /// Deleted events that were left out because the `size` of their class has no room for them.
    #[serde(default)]
    pub oversize_events: u64,
    /// Deleted events that the present rules would keep, but that the archive lacks too. Counted with `recover=true`.
    #[serde(default)]
    pub absent_events: u64,
    /// Deleted events that were left out because an earlier import has stored them again, although no member sends the copies.
    #[serde(default)]
    pub deleted_again: u64,
    /// Blocks of metrics that retention has deleted, although the present rules would keep them. They cannot be recovered.
    #[serde(default)]
    pub deleted_metric_blocks: u64,
}
