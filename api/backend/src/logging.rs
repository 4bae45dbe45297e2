//! The diagnostic log that a node writes to stderr: its levels, which can change while it runs, and its recent lines.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The target of the warning about a slow query. Its field `query` holds what the user searched for.
pub const SLOW_QUERY_TARGET: &str = "vigil::slow_query";
/// The target of the events that a request with `debug=1` shows. Only `RUST_LOG` enables it.
pub const DRY_RUN_TARGET: &str = "vigil::dry_run";

/// Controls the diagnostic log of the process.
pub trait Logging: std::fmt::Debug + Send + Sync {
    /// Returns the levels in force.
    fn levels(&self) -> LogLevels;

    /// Sets the level of these modules for `duration`, or without one until the process ends.
    fn set_level(&self, modules: &[LogModule], level: LogLevel, duration: Option<Duration>);

    /// Returns every module to the level with which the process started.
    fn reset_levels(&self);

    /// Returns the most recent lines.
    fn recent_lines(&self) -> LogLines;
}

/// How much is logged. Each level includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LogLevel {
    /// Failures that need a person.
    Error,
    /// Problems that the node works around.
    Warn,
    /// Changes of state, such as a peer that connects.
    Info,
    /// Every request, pull, received block and delivery.
    Debug,
    /// Also every announcement, confirmation and event of the network.
    Trace,
}

impl LogLevel {
    /// All levels, the quietest first.
    pub const ALL: [LogLevel; 5] = [LogLevel::Error, LogLevel::Warn, LogLevel::Info, LogLevel::Debug, LogLevel::Trace];

    /// Returns the name that commands, JSON and `RUST_LOG` use.
    pub fn name(self) -> &'static str {
        match self {
            LogLevel::Error => "error",
            LogLevel::Warn => "warn",
            LogLevel::Info => "info",
            LogLevel::Debug => "debug",
            LogLevel::Trace => "trace",
        }
    }
}

/// A part of the node with its own log level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LogModule {
    /// Every part of the node that has no level of its own.
    All,
    /// Links to peers, pulls and received blocks.
    Replication,
    /// Requests, connections and files that bring events.
    Ingest,
    /// Searches and other requests that read events.
    Queries,
    /// Detection and the delivery of notifications.
    Notification,
    /// Expiry, size limits and legal holds.
    Retention,
    /// Finding and destroying personal data.
    Erasure,
    /// The log store, the index, cold storage and backups.
    Storage,
    /// HTTP connections, and the requests that neither bring nor read events.
    Http,
}

impl LogModule {
    /// All modules.
    pub const ALL: [LogModule; 9] = [
        LogModule::All,
        LogModule::Replication,
        LogModule::Ingest,
        LogModule::Queries,
        LogModule::Notification,
        LogModule::Retention,
        LogModule::Erasure,
        LogModule::Storage,
        LogModule::Http,
    ];

    /// Returns the name that commands and JSON use.
    pub fn name(self) -> &'static str {
        match self {
            LogModule::All => "all",
            LogModule::Replication => "replication",
            LogModule::Ingest => "ingest",
            LogModule::Queries => "queries",
            LogModule::Notification => "notification",
            LogModule::Retention => "retention",
            LogModule::Erasure => "erasure",
            LogModule::Storage => "storage",
            LogModule::Http => "http",
        }
    }
}

/// The body of `PUT /v1/logging`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LogLevelRequest {
    /// The new level.
    pub level: LogLevel,
    /// The modules to change; `all` if there are none.
    #[serde(default)]
    pub modules: Vec<LogModule>,
    /// Seconds after which the modules return to their level at the start; 900 if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub for_s: Option<u64>,
    /// Keep the level until the node restarts.
    #[serde(default)]
    pub until_restart: bool,
}

/// The response of `/v1/logging`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LogLevels {
    /// The filter with which the process started: `RUST_LOG`, or `warn`.
    pub default: String,
    /// The levels that were set since, and have not ended.
    pub overrides: Vec<LogOverride>,
}

/// A level that was set on the running node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LogOverride {
    /// The module.
    pub module: LogModule,
    /// Its level.
    pub level: LogLevel,
    /// When the level ends, RFC 3339. Absent if it lasts until the node restarts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// The response of `GET /v1/logging/lines`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LogLines {
    /// The most recent lines, oldest first, without secrets and the text of queries.
    pub lines: Vec<String>,
    /// Number of earlier lines that are no longer in memory.
    pub dropped: u64,
}
