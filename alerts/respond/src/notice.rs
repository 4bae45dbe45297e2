//! The channel-independent content of a notification.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use vigil_assets::Asset;
use vigil_model::{EventId, IncidentId, NodeId, Severity, Timestamp};

use crate::channel::RecipientKey;
use crate::incidents::EndReason;

/// One notification, the same whichever node sends it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Notice {
    /// Identifies the notification: a second one with this id is a duplicate. At most 64 letters and digits.
    pub id: String,
    /// Identifies the thread. The first notification, its repeats and "resolved" share it, so that a receiver can group
    /// them. At most 64 letters and digits.
    pub thread: String,
    /// The incidents, at least one, most severe first.
    pub incidents: Vec<IncidentId>,
    pub status: Status,
    /// Why they have ended, if they are resolved. Of several reasons, the one that is furthest from a recovery.
    pub reason: Option<EndReason>,
    /// The highest severity among the incidents.
    pub severity: Severity,
    /// The rule's title, on one line.
    pub title: String,
    /// The id of the rule.
    pub rule: String,
    /// The rule's description; may be empty or have several lines.
    pub description: String,
    /// The labels that the incidents share, such as `host` and `user`. Values come from events and are untrusted.
    pub labels: BTreeMap<String, String>,
    /// Host labels in which the incidents differ, each with its values joined for display.
    pub machines: BTreeMap<String, String>,
    /// The assets of the incidents, each once.
    pub assets: Vec<Asset>,
    /// Event time of the first evidence.
    pub from: Timestamp,
    /// Event time of the last evidence.
    pub to: Timestamp,
    /// Number of matching events.
    pub count: u64,
    /// Some evidence of the first incident, earliest first.
    pub evidence: Vec<EventId>,
    /// The message of one of those events, as it is stored. It is untrusted.
    pub line: Option<String>,
    /// The users who have acknowledged or resolved it so far.
    pub acknowledged_by: Vec<String>,
    /// Nodes that were unreachable when this was evaluated.
    pub unheard: Vec<NodeId>,
    /// A link to the incident, such as `https://node:7380/incidents/…`; `None` if no URL is configured.
    pub url: Option<String>,
    /// Number of earlier notifications in this thread.
    pub repeat: u32,
    /// `alerts.url`
    pub base_url: Option<String>,
    /// The address of the rule's runbook. An alert's comes from its sender and is untrusted.
    pub runbook: Option<String>,
    /// A signed link to a page on which the incidents can be acknowledged.
    pub acknowledge_url: Option<String>,
    /// The address of the one person that it is for. It replaces the recipients in the channel's settings.
    pub address: Option<String>,
    /// In a retry, those of the channel's recipients that do not have it yet.
    pub remaining: Option<BTreeSet<RecipientKey>>,
    /// The first incidents, each as if it were notified alone. Empty if it is about no real incident.
    pub members: Vec<Notice>,
    /// Whether it stands for several notifications that exceeded the receiver's pace.
    pub is_bundle: bool,
    /// Whether the title and description are the whole message. Templates are written for incidents, and do not apply.
    pub is_verbatim: bool,
    /// Whether the receiver holds the thread as acknowledged. It pages no one until the thread is closed and opened again.
    pub reopens: bool,
}

/// Returns the title for an incident that has ended before the receiver could be told of it.
pub fn belated(title: &str) -> String {
    format!("{title} (already over)")
}

/// Whether the notified incidents are ongoing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// They are ongoing.
    #[default]
    Firing,
    /// Someone has taken them. Only sent to receivers that escalate on their own, and never stored as a status.
    Acknowledged,
    /// They are over.
    Resolved,
}

impl Status {
    /// Returns the name used in channels and records.
    pub fn name(self) -> &'static str {
        match self {
            Status::Firing => "firing",
            Status::Acknowledged => "acknowledged",
            Status::Resolved => "resolved",
        }
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
