//! The response of `GET /v1/status`: identity, health and counters of a node.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::host::HostStatus;
use crate::open_enum::open_enum;
use crate::secrets::scrub_secrets;
use crate::{
    BackupSchedule, CertificateStatus, ProblemStatus, RestrictedStatus, ScrapeStatus, SecurityStatus, SeriesStatus,
    SessionStatus, TraceStatus,
};

/// A node's identity and health: the response of `GET /v1/status`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct Status {
    /// The node's name.
    pub name: String,
    /// The node's id.
    pub node: String,
    /// The cluster's id.
    pub cluster: String,
    /// The log that the node writes: `node.epoch`.
    pub log: String,
    /// Program version.
    pub version: String,
    /// Path of the data directory.
    pub data_dir: String,
    /// Start time of the process, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub started: String,
    /// Seconds since the process started.
    pub uptime_s: u64,
    /// `ok`, `no space: …`, `store: …` or `stopping`.
    pub mode: String,
    /// What `mode` says, for programs.
    #[serde(default)]
    pub mode_code: ModeCode,
    /// Why the last change of the settings was not applied; absent if it was.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub settings_problem: Option<String>,
    /// Conditions that need an operator's attention, one sentence each.
    pub warnings: Vec<String>,
    /// Better defaults that this installation does not have yet, one sentence each; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<String>,
    /// The problems that the node has found, each with its fix; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<ProblemStatus>,
    /// The certificates that listeners present; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<CertificateStatus>,
    /// Scheduled backups; absent without `backup.to`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupSchedule>,
    /// Scraping of metrics; absent without jobs in the setting `scrape`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scraping: Option<ScrapeStatus>,
    /// What the input `host` can see; absent without such a source.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host: Option<HostStatus>,
    /// Present if this node is a restricted member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restricted: Option<RestrictedStatus>,
    /// State of the log store.
    pub storage: StorageStatus,
    /// State of the index.
    pub index: IndexStatus,
    /// Ingest counters since the process started.
    pub ingest: IngestStatus,
    /// Series and their index; absent if the node has no metrics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub series: Option<SeriesStatus>,
    /// Absent if the node has no spans.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traces: Option<TraceStatus>,
    /// Resource usage of the process. Older nodes do not report it.
    #[serde(default)]
    pub resources: ResourceStatus,
    /// How long the node may accept a revoked session. Absent while there are no users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sessions: Option<SessionStatus>,
    /// How the node is hardened. Older nodes do not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security: Option<SecurityStatus>,
    /// The settings file that takes precedence; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_file: Option<String>,
    /// The items of its `fleet.delegate`; absent in older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delegated: Option<Vec<String>>,
}

/// Whether the node accepts events, and if not, why.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ModeCode {
    /// It accepts them.
    Ok,
    /// The disk is full.
    NoSpace,
    /// The store is failing.
    Store,
    /// It was removed, or another process has its identity.
    Fenced,
    /// It is shutting down.
    Stopping,
    /// The node runs another release, which sends no code or an unknown one.
    #[default]
    #[serde(other)]
    Unknown,
}

open_enum! {
    /// When a node syncs events to its disk.
    pub enum SyncMode {
        /// Before it acknowledges them.
        Always = "always",
        /// At regular times, after it has acknowledged them.
        Interval = "interval",
    }
}

/// A node's resource usage.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct ResourceStatus {
    /// CPU time since the process started.
    pub cpu_ms: u64,
    /// Resident memory.
    pub memory_bytes: u64,
    /// Bytes written to disk since the process started.
    pub written_bytes: u64,
    /// Number of open files and sockets.
    pub open_files: u64,
    /// Maximum number of open files and sockets.
    pub open_files_limit: u64,
    /// Number of files in the log store.
    pub store_files: u64,
    /// Size of the log store. The rest of the data directory is mostly the index.
    pub store_bytes: u64,
    /// Number of blocks whose events have not been merged into packs yet.
    pub unmerged_blocks: u64,
    /// Number of control records, which are never removed.
    pub control_records: u64,
    /// Number of erasure requests that are unfinished or lack a receipt on this node. Those that wait only for a legal
    /// hold do not count.
    pub pending_erasures: u64,
    /// Estimated memory used by the counters of window rules.
    pub window_bytes: u64,
    /// Memory limit for those counters: `rules.memory`.
    pub window_bytes_limit: u64,
    /// Number of findings in memory.
    pub findings: u64,
    /// Number of incidents in memory.
    pub incidents: u64,
}

/// State of the log store.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct StorageStatus {
    /// Number of stored events of class logs.
    pub events: u64,
    /// Number of stored blocks.
    pub blocks: u64,
    /// The latest local sequence number.
    #[serde(rename = "arrival")]
    pub local_seq: u64,
    /// Size of log and index on disk.
    pub disk_bytes: u64,
    /// `storage.max_disk`.
    pub max_disk: Option<u64>,
    /// The setting `storage.sync`.
    pub sync: SyncMode,
    /// `off`, or `on` with the progress of encrypting existing data.
    #[serde(default)]
    pub encryption: String,
    /// Torn blocks that were truncated at the last start.
    pub cut: Vec<String>,
}

/// State of the index.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct IndexStatus {
    /// Everything up to this local sequence number is indexed.
    #[serde(rename = "arrival")]
    pub local_seq: u64,
    /// Durable bytes that are not indexed yet. Queries scan them.
    pub lag_bytes: u64,
    /// Number of index partitions.
    #[serde(rename = "shelves")]
    pub partitions: u64,
    /// Rebuilds of the index or of some of its partitions since the process started.
    #[serde(default)]
    pub rebuilds: u64,
}

/// Ingest counters since the process started.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct IngestStatus {
    /// Acknowledged events of class logs.
    pub accepted: u64,
    /// Events refused because a queue or the disk was full.
    pub refused: u64,
    /// Events accepted, not yet durable.
    pub pending: u64,
    /// Size of the pending events in bytes.
    pub pending_bytes: u64,
    /// All sources that are named in the settings or have received input.
    #[serde(default)]
    pub sources: Vec<SourceStatus>,
}

/// Counters of one source since the process started.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct SourceStatus {
    /// The source's name.
    pub name: String,
    /// The input type: `loki`, `syslog`, `file`, …
    #[serde(rename = "door")]
    pub input_kind: String,
    /// Whether the source accepts input.
    pub enabled: bool,
    /// Addresses that it listens on besides the HTTP port, as written in the settings.
    pub listen: Vec<String>,
    /// Number of events stored.
    pub events: u64,
    /// Bytes received, after decompression.
    pub bytes: u64,
    /// Number of input items that produced no event.
    pub rejected: u64,
    /// Number of events stored as plain text because they did not match their format.
    pub parse_errors: u64,
    /// Number of events dropped, by pipeline stage.
    pub dropped: std::collections::BTreeMap<String, u64>,
    /// Number of datagrams and connections that could not be accepted.
    pub turned_away: u64,
    /// Delay of the last event in milliseconds; negative if the sender's clock is ahead.
    pub lag_ms: i64,
    /// Arrival time of the last event, RFC 3339; empty before the first.
    pub last: String,
    /// Most recent error; empty if there was none.
    pub last_error: String,
    /// Time of the most recent error, RFC 3339.
    pub last_error_at: String,
    /// Start of the input that could not be parsed, scrubbed.
    pub last_error_sample: String,
    /// Whether it stores the lines of agents unparsed, which a new installation does not; absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unparsed_lines: bool,
}

impl SourceStatus {
    /// Returns the current status of a source.
    pub fn of(source: &vigil_ingest::Source) -> SourceStatus {
        let counted = source.counts().counted();
        let mut dropped = std::collections::BTreeMap::new();
        for (stage, count) in source.decoder_config.pipeline.dropped().filter(|(_, count)| *count > 0) {
            *dropped.entry(stage.to_owned()).or_default() += count;
        }
        let problem = counted.problem;
        SourceStatus {
            name: source.spec.name.clone(),
            input_kind: source.spec.input_kind.name().to_owned(),
            enabled: source.spec.enabled,
            listen: source.spec.listen.iter().map(ToString::to_string).collect(),
            events: counted.events,
            bytes: counted.bytes,
            rejected: counted.rejected,
            parse_errors: counted.parse_errors,
            dropped,
            turned_away: counted.turned_away,
            lag_ms: counted.lag_ms,
            last: counted.last.map(|time| time.to_string()).unwrap_or_default(),
            last_error_at: problem.as_ref().map(|problem| problem.at.to_string()).unwrap_or_default(),
            last_error_sample: problem.as_ref().map(|problem| scrub_secrets(&problem.sample)).unwrap_or_default(),
            last_error: problem.map(|problem| scrub_secrets(&problem.reason)).unwrap_or_default(),
            unparsed_lines: source.has_unparsed_lines(),
        }
    }

    /// Removes event content, for callers who see only some events. This includes the error message, which may quote an
    /// event.
    pub fn hide_sample(&mut self) {
        self.last_error_sample.clear();
        if !self.last_error.is_empty() {
            self.last_error = "shown to tokens that see all events".to_owned();
        }
    }

    /// Returns whether the source is worth listing: it was configured explicitly or has seen activity.
    pub fn is_of_interest(&self, usual: bool) -> bool {
        !usual || self.bytes > 0 || self.turned_away > 0 || !self.last_error.is_empty()
    }
}
