//! Keeps a site that has lost its uplink from paging, on its return, that all other members are offline.
//!
//! Its receivers answer again some seconds before its peers do, and its reports reach the peers before it has resolved
//! them. Both sides therefore wait. A last survivor does not, because its receivers answer at the first try.

use std::collections::BTreeMap;

use vigil_model::{NodeId, Timestamp, TopicId};
use vigil_turns::Roster;

use super::Notifier;
use super::topic::PendingNotification;
use crate::incidents::{Case, Incident, MemberProblem};
use crate::notice::Status;

/// Milliseconds for which deliveries of a node that is cut off must fail before it blames its uplink. By then it
/// has also tried the fallback of a channel.
const LOST_AFTER: i64 = 4 * 60_000;
/// Milliseconds between its further tries. The receiver may also have failed together with the other members.
const RETRY_AFTER: i64 = 10 * 60_000;
/// Milliseconds within which a member that has returned resolves its reports.
const SETTLES_WITHIN: i64 = 2 * 60_000;

#[derive(Debug, Default)]
pub(super) struct Uplink {
    /// Whether a receiver has answered since a member last came or went.
    has_delivered: bool,
    /// The first failed delivery while this node is cut off, unless one has succeeded since.
    failing_since: Option<Timestamp>,
    /// Before this, a topic that has failed does not report members that this node cannot reach. Each has its own
    /// time, so that one receiver that keeps failing does not hold up the others.
    doubted_until: BTreeMap<TopicId, Timestamp>,
    /// Before this, it does not pass on reports about members that it can reach.
    settling_until: Option<Timestamp>,
}

impl Uplink {
    pub(super) fn note_failure_while_cut_off(&mut self, topic: TopicId, now: Timestamp) {
        let since = *self.failing_since.get_or_insert(now);
        if now >= since.plus_millis(LOST_AFTER) {
            self.doubted_until.retain(|_, until| now < *until);
            self.doubted_until.insert(topic, now.plus_millis(RETRY_AFTER));
        }
    }

    pub(super) fn note_delivery(&mut self, now: Timestamp) {
        self.has_delivered = true;
        self.note_contact(now);
    }

    /// A receiver or a member has answered, so the other members should follow soon.
    fn note_contact(&mut self, now: Timestamp) {
        self.failing_since = None;
        for until in self.doubted_until.values_mut() {
            *until = now.plus_millis(SETTLES_WITHIN).min(*until);
        }
    }

    pub(super) fn note_roster(&mut self, old: &Roster, new: &Roster, now: Timestamp) {
        let reachable = |roster: &Roster| roster.members.values().filter(|member| member.reachable).count();
        self.has_delivered &= reachable(old) == reachable(new);
        let was_away = |node: &NodeId| old.members.get(node).is_some_and(|member| !member.reachable);
        if new.members.iter().any(|(node, member)| member.reachable && was_away(node)) {
            self.settling_until = Some(now.plus_millis(SETTLES_WITHIN));
            self.note_contact(now);
        }
    }
}

impl Notifier {
    /// Whether this node reaches neither half of the members nor any receiver that it has tried.
    pub fn has_lost_uplink(&self) -> bool {
        self.is_cut_off() && self.uplink.failing_since.is_some() && !self.uplink.has_delivered
    }

    /// Links come back one by one, so the reports of a member may arrive through another before it does.
    pub(super) fn note_relayed_report(&mut self, report: &Case, now: Timestamp) {
        let Some(roster) = &self.roster else { return };
        let mut authors = report.episode.evidence.iter().filter_map(|record| roster.members.get(&record.log.node));
        if authors.any(|author| !author.reachable) {
            self.uplink.settling_until = Some(now.plus_millis(SETTLES_WITHIN));
        }
    }

    /// Returns until when a notification waits, because it says only what a lost uplink would explain.
    pub(super) fn doubted_until(&self, topic: TopicId, notification: &PendingNotification<'_>) -> Timestamp {
        if notification.status != Status::Firing {
            return Timestamp::MIN;
        }
        let ends = notification.incidents.iter().map(|incident| self.end_of_doubt(topic, incident));
        ends.min().flatten().unwrap_or(Timestamp::MIN)
    }

    fn end_of_doubt(&self, topic: TopicId, incident: &Incident) -> Option<Timestamp> {
        let members = &self.roster.as_ref()?.members;
        let (_, member) = members.iter().find(|(node, _)| incident.case.reports(MemberProblem::Offline, node))?;
        if member.reachable { self.uplink.settling_until } else { self.uplink.doubted_until.get(&topic).copied() }
    }
}
