//! Outages: periods in which this node could not receive events.

use std::collections::BTreeMap;

use vigil_model::{NodeId, Timestamp};

use super::WRITE_WITHIN;

/// Shippers resend their events after an outage, so the windows that it touches get their grace period from its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// When the node last could receive events.
    pub from: Timestamp,
    /// When it could again.
    pub until: Timestamp,
}

impl Outage {
    /// Returns the time by which shippers should have caught up. `grace` is in nanoseconds.
    fn recovered_at(&self, grace: i64) -> Timestamp {
        Timestamp(self.until.0.saturating_add(grace))
    }

    /// Whether `time` lies in the outage or in the grace period after it.
    pub(super) fn affects(&self, time: Timestamp, grace: i64) -> bool {
        self.from < time && time < self.recovered_at(grace)
    }
}

/// Up to when the events of each member have arrived.
pub(super) enum Heard<'a> {
    Everything(&'a BTreeMap<NodeId, Timestamp>),
    /// Senders may still resend what a member has missed after these times.
    BeforeBacklogs(BTreeMap<NodeId, Timestamp>),
}

impl Heard<'_> {
    pub(super) fn until(&self) -> &BTreeMap<NodeId, Timestamp> {
        match self {
            Heard::Everything(times) => times,
            Heard::BeforeBacklogs(times) => times,
        }
    }
}

/// The last time for which each member was out of touch. It may have been down, so that its senders have a backlog.
#[derive(Clone, Debug, Default)]
pub(super) struct Lags(BTreeMap<NodeId, Outage>);

impl Lags {
    /// Takes the time up to which everything that each member wrote has arrived.
    pub(super) fn update(&mut self, last_seen: &BTreeMap<NodeId, Timestamp>, now: Timestamp) {
        let lagging = last_seen.iter().filter(|(_, seen)| seen.0.saturating_add(2 * WRITE_WITHIN) < now.0);
        self.0.extend(lagging.map(|(node, seen)| (*node, Outage { from: *seen, until: now })));
    }

    /// Returns `last_seen` as it was before the outages that have ended less than `grace` ago, if there are any. After
    /// one of its own, a node cannot tell which of the others have had one too.
    pub(super) fn before_backlogs(
        &self,
        last_seen: &BTreeMap<NodeId, Timestamp>,
        own: Option<Outage>,
        now: Timestamp,
        grace: i64,
    ) -> Option<BTreeMap<NodeId, Timestamp>> {
        let is_recent = |outage: &&Outage| outage.affects(now, grace);
        self.0.values().chain(&own).find(is_recent)?;
        let before = |(node, seen): (&NodeId, &Timestamp)| {
            let outages = self.0.get(node).into_iter().chain(&own).filter(is_recent);
            (*node, outages.map(|outage| outage.from).fold(*seen, Timestamp::min))
        };
        Some(last_seen.iter().map(before).collect())
    }
}
