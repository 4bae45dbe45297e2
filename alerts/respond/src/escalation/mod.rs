//! Escalation: paging one step of a policy after another until somebody acknowledges an incident.
//!
//! [`Settings::plan`](crate::Settings::plan) says whom a step pages at an instant. A node that finds a step due writes
//! that down as a [`StepRecord`]. The records alone then decide which pages are owed and when the next step is due
//! (`notifier/steps.rs`), so there is no queue to lose, and any node can continue what another began.

mod link;
mod plan;
mod policy;
mod record;

pub use link::{Link, LinkError};
pub use plan::{Plan, Skipped};
pub use policy::{Policy, PolicyError, Step, StepError, Target, TargetKind};
pub use record::{Gap, PageId, Position, Stage, StepRecord};

/// Returns the account id in the id of a person's channel, which is `person/ID/METHOD`.
pub fn person_of(channel: &str) -> Option<&str> {
    crate::people::split_channel(channel).map(|(account, _)| account)
}

/// Returns whom a channel reaches: the account id of a person, or else the channel itself.
pub(crate) fn recipient_of(channel: &str) -> &str {
    person_of(channel).unwrap_or(channel)
}

/// Returns in whose name a response to a notification on this channel is recorded.
pub fn actor_of(channel: &str) -> String {
    match person_of(channel) {
        Some(id) => format!("user:{id}"),
        None => channel.to_owned(),
    }
}
