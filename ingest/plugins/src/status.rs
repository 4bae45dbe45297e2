//! What is known about a running plugin.

use crate::definition::Kind;

/// One plugin. Its counters start with the node, and again when its settings change.
#[derive(Clone, Debug, PartialEq)]
pub struct PluginStatus {
    pub name: String,
    pub kind: Kind,
    pub state: PluginState,
    /// Events that it has produced, transformed or delivered.
    pub events: u64,
    /// Those of them that it has dropped.
    pub dropped: u64,
    /// Events that went on without it, under `on_failure: store`.
    pub untransformed: u64,
    /// Events that were written to its quarantine file.
    pub quarantined: u64,
    /// Crashes, exceeded limits, invalid answers and errors that it reported.
    pub failures: u64,
    /// How often its program was started.
    pub starts: u64,
    /// Resident memory of its processes.
    pub memory_bytes: u64,
    /// Why it is failing, or why it runs with outdated data of the node.
    pub problem: Option<String>,
    /// Its quarantine file, while that holds events.
    pub quarantine: Option<String>,
}

/// Whether a plugin works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PluginState {
    /// It has not answered yet.
    Starting,
    /// It takes requests.
    Running,
    /// Its last start or request failed. The node keeps trying.
    Failing,
}
