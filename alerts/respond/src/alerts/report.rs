//! The finding in which a node says that an alert fires, recovers or has ended.

use vigil_lifecycle::Relapses;
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{EventId, GroupKey, IncidentId, NodeId, Record, RecordBuilder, Severity, Timestamp, Value};

use super::truncated;
use crate::limits::ALERT_RULE_BYTES_MAX;
use crate::{EndReason, Labels};

const FIRING: &str = "alert.firing";
const RECOVERING: &str = "alert.recovering";
const RESOLVED: &str = "alert.resolved";

/// Who decides about an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AlertSource {
    /// A client of the Alertmanager API.
    Received,
    /// The metric rule with this identity. Several rules may have one name.
    Rule(GroupKey),
}

/// Identifies an alert across all the times that it fires.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AlertKey {
    pub source: AlertSource,
    /// See [`AlertKey::hash_of`].
    pub labels: GroupKey,
    /// The rule id of its incidents: where it comes from, a slash, and its name.
    pub rule: String,
}

/// What one node knew about an alert at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlertReport {
    pub key: AlertKey,
    /// When its condition began to hold. Nodes may disagree about that.
    pub since: Timestamp,
    pub at: Timestamp,
    pub state: ReportedState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportedState {
    Firing {
        /// The event with its labels and annotations.
        event: EventId,
        severity: Severity,
        /// When it ends unless its sender repeats it.
        expires: Option<Timestamp>,
        relapses: Relapses,
    },
    /// Its condition has become clear.
    Recovering,
    Resolved {
        ended: Timestamp,
        reason: EndReason,
    },
}

impl AlertKey {
    /// `origin` is the id of a rule file, or stands for the sender.
    pub fn new(source: AlertSource, origin: &str, name: &str, labels: GroupKey) -> AlertKey {
        let rule = truncated(&format!("{origin}/{name}"), ALERT_RULE_BYTES_MAX).to_owned();
        AlertKey { source, labels, rule }
    }

    /// Returns the hash of an alert's labels.
    pub fn hash_of(labels: &Labels) -> GroupKey {
        GroupKey::of(labels.iter().flat_map(|(name, value)| [name.as_str(), value.as_str()]))
    }

    /// Returns the name of the alert.
    pub fn name(&self) -> &str {
        self.rule.split_once('/').map_or(&self.rule, |(_, name)| name)
    }

    /// Returns the id of the incident that began at `since`.
    pub fn incident(&self, since: Timestamp) -> IncidentId {
        match self.source {
            AlertSource::Received => IncidentId::of(&self.rule, &self.labels, since),
            AlertSource::Rule(identity) => {
                IncidentId::of(&format!("{} {}", self.rule, hash_text(identity)), &self.labels, since)
            }
        }
    }
}

impl AlertReport {
    /// Adds the fields of its record, whose time is [`AlertReport::at`].
    pub fn write(&self, fields: &mut RecordBuilder) {
        let mut text = |name: &str, text: &str| fields.push(name, Value::Str(text));
        text("event.kind", "alert");
        text("alert.rule", &self.key.rule);
        text("alert.labels", &hash_text(self.key.labels));
        text("alert.since", &self.since.to_string());
        if let AlertSource::Rule(identity) = self.key.source {
            text("alert.definition", &hash_text(identity));
        }
        match self.state {
            ReportedState::Firing { event, severity, expires, relapses } => {
                text("event.action", FIRING);
                text("message", &format!("{} is firing", self.key.rule));
                text("alert.event", &event.to_string());
                text("alert.severity", severity.name());
                if let Some(expires) = expires {
                    text("alert.expires", &expires.to_string());
                }
                if let Some(latest) = relapses.latest {
                    text("alert.relapsed", &latest.to_string());
                }
                if relapses.reopenings > 0 {
                    text("alert.reopenings", &relapses.reopenings.to_string());
                }
            }
            ReportedState::Recovering => {
                text("event.action", RECOVERING);
                text("message", &format!("{} is recovering", self.key.rule));
            }
            ReportedState::Resolved { ended, reason } => {
                text("event.action", RESOLVED);
                text("message", &format!("{} has ended", self.key.rule));
                text("alert.ended", &ended.to_string());
                text("alert.reason", reason.name());
            }
        }
    }

    /// Returns `None` if the record is of another kind or malformed: the bytes are untrusted.
    pub fn read(record: &Record<'_>, author: NodeId) -> Option<AlertReport> {
        let text = |name: &str| record.get(name).and_then(|value| value.as_str());
        let time = |name: &str| text(name)?.parse::<Timestamp>().ok();
        let at = record.time();
        let state = match text("event.action")? {
            FIRING => ReportedState::Firing {
                // Naming the event of another node would show its fields as labels.
                event: text("alert.event")?.parse().ok().filter(|event: &EventId| event.log.node == author)?,
                severity: text("alert.severity")?.parse().ok()?,
                expires: time("alert.expires"),
                relapses: Relapses {
                    latest: time("alert.relapsed").map(|latest| latest.min(at)),
                    reopenings: text("alert.reopenings").and_then(|count| count.parse().ok()).unwrap_or(0),
                },
            },
            RECOVERING => ReportedState::Recovering,
            RESOLVED => ReportedState::Resolved {
                ended: time("alert.ended")?.min(at),
                reason: text("alert.reason").and_then(EndReason::named).unwrap_or_default(),
            },
            _ => return None,
        };
        let source = match text("alert.definition") {
            Some(identity) => AlertSource::Rule(parse_hash(identity)?),
            None => AlertSource::Received,
        };
        let rule = text("alert.rule").filter(|rule| rule.len() <= ALERT_RULE_BYTES_MAX)?.to_owned();
        let key = AlertKey { source, labels: parse_hash(text("alert.labels")?)?, rule };
        Some(AlertReport { key, since: time("alert.since")?.min(at), at, state })
    }

    /// Whether its author's clock is so fast that the report would overrule all others for long.
    pub(super) fn is_from_the_future(&self, now: Timestamp) -> bool {
        self.at > now.plus_millis(CLOCK_AHEAD_MAX_MS as i64)
    }
}

fn hash_text(hash: GroupKey) -> String {
    data_encoding::HEXLOWER.encode(&hash.0)
}

fn parse_hash(text: &str) -> Option<GroupKey> {
    let bytes = data_encoding::HEXLOWER.decode(text.as_bytes()).ok()?;
    bytes.try_into().ok().map(GroupKey)
}
