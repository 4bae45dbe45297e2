//! Says whom a fire drill has reached, and how fast.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use super::{Notifier, Reach};
use crate::action::{ActionKind, Decision};
use crate::incidents::{Incident, TimelineEntry};
use crate::notice::Status;

/// What has become of a drill so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drill {
    /// In the order of time.
    pub contacts: Vec<DrillContact>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrillContact {
    /// A channel, a person or a step, as people read it.
    pub name: String,
    pub result: DrillResult,
    /// Since the start of the drill.
    pub seconds: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DrillResult {
    NotReached,
    Accepted,
    Delivered,
    Acknowledged,
}

impl DrillResult {
    pub fn name(self) -> &'static str {
        match self {
            DrillResult::NotReached => "not reached",
            DrillResult::Accepted => "accepted",
            DrillResult::Delivered => "delivered",
            DrillResult::Acknowledged => "acknowledged",
        }
    }
}

impl Drill {
    /// How long a drill lasts by default, and at most.
    pub const DURATION: Duration = Duration::from_secs(15 * 60);
    pub const DURATION_MAX: Duration = Duration::from_secs(24 * 3_600);

    /// Whether nothing has failed, and deliveries or an acknowledgement prove that pages arrive.
    pub fn has_passed(&self) -> bool {
        let results = || self.contacts.iter().map(|contact| contact.result);
        match results().min() {
            Some(DrillResult::Delivered) => true,
            Some(DrillResult::Accepted) => results().any(|result| result == DrillResult::Acknowledged),
            _ => false,
        }
    }
}

impl fmt::Display for Drill {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = |it: &DrillContact| format!("{}: {} after {} s", it.name, it.result.name(), it.seconds);
        match self.contacts.as_slice() {
            [] => f.write_str("nobody was notified"),
            contacts => f.write_str(&contacts.iter().map(line).collect::<Vec<_>>().join("\n")),
        }
    }
}

impl Notifier {
    /// Returns `None` if the incident is no drill.
    pub fn drill(&self, incident: &Incident) -> Option<Drill> {
        if !incident.case.is_drill() {
            return None;
        }
        let mut best: BTreeMap<(String, bool), DrillContact> = BTreeMap::new();
        for entry in self.incidents.timeline(incident) {
            let TimelineEntry::Done(recorded) = entry else { continue };
            let action = &recorded.action;
            let Some((name, result)) = self.drill_contact(&action.kind, &action.by) else { continue };
            let seconds = (action.at.millis() - incident.case.episode.from.millis()).max(0).unsigned_abs() / 1_000;
            let key = (name.clone(), result == DrillResult::Acknowledged);
            if best.get(&key).is_none_or(|known| known.result < result) {
                best.insert(key, DrillContact { name, result, seconds });
            }
        }
        let mut contacts: Vec<DrillContact> = best.into_values().collect();
        contacts.sort_by_key(|contact| (contact.seconds, contact.result));
        Some(Drill { contacts })
    }

    fn drill_contact(&self, kind: &ActionKind, by: &str) -> Option<(String, DrillResult)> {
        let settings = &self.settings;
        Some(match kind {
            ActionKind::Attempt(attempt) if attempt.status == Status::Firing => {
                (settings.channel_name(&attempt.via), DrillResult::NotReached)
            }
            ActionKind::Sent(sent) if sent.status == Status::Firing => {
                let result = match self.reach(sent) {
                    Reach::Everyone => DrillResult::Delivered,
                    Reach::Unreported => DrillResult::Accepted,
                    Reach::Partial | Reach::NoOne => DrillResult::NotReached,
                };
                (settings.channel_name(&sent.via), result)
            }
            ActionKind::Escalated(step) if step.gap.is_some() => {
                (format!("{} of policy {}", step.stage, step.policy), DrillResult::NotReached)
            }
            ActionKind::Incident(_, Decision::Acknowledge(_)) => (settings.actor_name(by), DrillResult::Acknowledged),
            _ => return None,
        })
    }
}
