//! Severities and episodes, the types that detection passes to response.

use std::fmt;
use std::str::FromStr;

use crate::hash::Hash;
use crate::id::{EventId, IncidentId, NodeId};
use crate::time::Timestamp;

/// Severity levels as Sigma names them, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Severity {
    /// No action needed.
    #[default]
    Informational,
    /// Review eventually.
    Low,
    /// Review today.
    Medium,
    /// Review now.
    High,
    /// Page the on-call person.
    Critical,
}

impl Severity {
    /// Every severity, mildest first.
    pub const ALL: [Severity; 5] =
        [Severity::Informational, Severity::Low, Severity::Medium, Severity::High, Severity::Critical];

    /// Returns the name used in rules, records and queries.
    pub fn name(self) -> &'static str {
        match self {
            Severity::Informational => "informational",
            Severity::Low => "low",
            Severity::Medium => "medium",
            Severity::High => "high",
            Severity::Critical => "critical",
        }
    }
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The error for an invalid severity name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a severity; they are informational, low, medium, high, critical")]
pub struct SeverityError(String);

impl FromStr for Severity {
    type Err = SeverityError;

    fn from_str(text: &str) -> Result<Severity, SeverityError> {
        let found = Severity::ALL.into_iter().find(|severity| severity.name() == text);
        found.ok_or_else(|| SeverityError(text.to_owned()))
    }
}

/// A hash of the values that events are grouped by (a host, a user), so that findings contain no personal data.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
pub struct GroupKey(pub [u8; 16]);

impl GroupKey {
    /// Hashes these values, given in the order of the rule's field names. A missing field is an empty string.
    pub fn of<'a>(values: impl IntoIterator<Item = &'a str>) -> GroupKey {
        let mut bytes = Vec::new();
        for value in values {
            bytes.extend_from_slice(&(value.len() as u64).to_le_bytes());
            bytes.extend_from_slice(value.as_bytes());
        }
        GroupKey(half(&Hash::of("vigil group v1", &bytes)))
    }
}

impl IncidentId {
    /// Derives the id, which is the same on every node with the same evidence. The rule's version is deliberately
    /// omitted, so that an edit does not open a new incident. `anchor` is the start of an aligned window, or the
    /// earliest evidence of a sliding one.
    pub fn of(rule: &str, group: &GroupKey, anchor: Timestamp) -> IncidentId {
        let mut bytes = Vec::with_capacity(rule.len() + 24);
        bytes.extend_from_slice(&group.0);
        bytes.extend_from_slice(&anchor.0.to_le_bytes());
        bytes.extend_from_slice(rule.as_bytes());
        IncidentId(half(&Hash::of("vigil incident v1", &bytes)))
    }
}

fn half(hash: &Hash) -> [u8; 16] {
    std::array::from_fn(|place| hash.0[place])
}

/// A period during which a rule matches for one group, from its first evidence to its last. It depends only on the set
/// of findings, not on their arrival order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Episode {
    pub id: IncidentId,
    /// Its earlier ids, and those that nodes without the early evidence use. Ascending, without `id`.
    pub aliases: Vec<IncidentId>,
    /// The rule's id.
    pub rule: String,
    /// The rule's title.
    pub title: String,
    pub severity: Severity,
    /// The group of events that it is about.
    pub group: GroupKey,
    /// Event time of the first evidence.
    pub from: Timestamp,
    /// Event time of the last evidence.
    pub to: Timestamp,
    /// When the last evidence could first be evaluated: `to`, or the end of the grace period where a rule needs a whole window.
    pub due: Timestamp,
    /// Number of evidence events.
    pub count: u64,
    /// The first of them by (time, id), at most [`EPISODE_EVIDENCE_MAX`](crate::limits::EPISODE_EVIDENCE_MAX).
    pub evidence: Vec<EventId>,
    /// The nodes that a rule about absence, ratios or low counts could not reach, ascending. Empty for monotonic rules.
    pub unheard: Vec<NodeId>,
    /// The evidence is no longer sufficient, because of late data or an erasure.
    pub withdrawn: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn severities_are_read_as_written_and_grow_worse() {
        assert!(Severity::ALL.is_sorted());
        for severity in Severity::ALL {
            assert_eq!(severity.to_string().parse(), Ok(severity));
        }
        assert!("bad".parse::<Severity>().expect_err("no severity").to_string().contains("critical"));
    }

    #[test]
    fn groups_do_not_run_into_each_other() {
        assert_ne!(GroupKey::of(["ab", "c"]), GroupKey::of(["a", "bc"]));
        assert_ne!(GroupKey::of([""]), GroupKey::of([]));
    }

    #[test]
    fn an_incident_is_named_by_rule_group_and_anchor() {
        let group = GroupKey::of(["a"]);
        let other = GroupKey::of(["b"]);
        let id = IncidentId::of("rule", &group, Timestamp(1));
        assert_eq!(id, IncidentId::of("rule", &group, Timestamp(1)));
        let others = [
            IncidentId::of("rule2", &group, Timestamp(1)),
            IncidentId::of("rule", &other, Timestamp(1)),
            IncidentId::of("rule", &group, Timestamp(2)),
        ];
        assert!(!others.contains(&id));
    }
}
