//! Findings: records of which rule matched which event, with hashes of the values that correlations compare.
//!
//! A [`Finding`] is written as a record of class findings to the log of the node that accepted the event, and
//! replicates to every node. It contains no readable event content. The format is in `record.rs`.

mod aspect;
mod coverage;
mod cursor;
mod record;

use std::collections::BTreeMap;

use vigil_model::common::CommonField;
use vigil_model::{EventId, GroupKey, Hash, Severity, Timestamp};
use vigil_query::Fields;
use vigil_query::common::common_name;
use vigil_query::stream::SOURCE;

use crate::provenance::delay_s;
use crate::{Rule, RuleKind};

pub(crate) use aspect::underlying_matches;
pub use aspect::{Aspect, AspectKey, Aspects, Facts, Measure};
pub use coverage::Coverage;
pub use cursor::Cursor;
pub(crate) use record::{array, bytes, seconds, text};

/// A match of a rule on an event.
#[derive(Clone, Debug, PartialEq)]
pub struct Finding {
    pub rule: String,
    pub version: [u8; 8],
    pub title: String,
    pub severity: Severity,
    /// The matched event.
    pub event: EventId,
    /// The event's time.
    pub time: Timestamp,
    /// Seconds from then until its node received it. Members of release 0.2 do not say.
    pub delay_s: Option<u32>,
    /// The event's host as a group key; the key of the empty string if it has none.
    pub host: GroupKey,
    /// The values that correlations need from the event.
    pub facts: BTreeMap<AspectKey, Facts>,
}

impl Finding {
    /// Creates the finding for an event that `rule` matched. Returns `None` if the event has no time or the rule is not
    /// a single-event rule.
    ///
    /// `event` resolves the field names that rules use; `aspects` are those of the active rules.
    pub fn of(rule: &Rule, event: &dyn Fields, id: EventId, aspects: &Aspects) -> Option<Finding> {
        let RuleKind::Match(_) = rule.kind else { return None };
        let facts = aspects.of_rule(&rule.id).iter().filter_map(|aspect| Some((aspect.key, aspect.facts(event)?)));
        Some(Finding {
            rule: rule.id.clone(),
            version: rule.version,
            title: rule.title.clone(),
            severity: rule.severity,
            event: id,
            time: event.event_time()?,
            delay_s: None,
            host: host(event),
            facts: facts.collect(),
        })
    }

    /// Notes when its node received the event. That caps its time: otherwise an incident from a host whose clock runs
    /// ahead could not be ended.
    pub fn received_at(self, received: Timestamp) -> Finding {
        Finding { time: self.time.min(received), delay_s: Some(delay_s(self.time, received)), ..self }
    }

    /// Returns the finding's id, which is the same on every node that matches this event with this rule.
    pub fn id(&self) -> [u8; 16] {
        let event = self.event.to_string();
        let bytes = [&self.version[..], event.as_bytes(), b" ", self.rule.as_bytes()].concat();
        let hash = Hash::of("vigil finding v1", &bytes);
        std::array::from_fn(|place| hash.0[place])
    }
}

/// Returns the hash of an event's host. Events without one are kept apart by their source, so that silencing one source
/// does not mute the others.
pub fn host(event: &dyn Fields) -> GroupKey {
    let host_value = event.resolve(&common_name(CommonField::Host)).or_else(|| event.value(SOURCE));
    GroupKey::of([host_value.map(|value| value.to_string()).unwrap_or_default().as_str()])
}

#[cfg(test)]
mod tests;
