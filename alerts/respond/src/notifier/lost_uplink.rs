//! Keeps a site that has lost its uplink from paging, on its return, that all other members are offline.
//!
//! Its receivers answer again some seconds before its peers do, and its reports reach the peers before it has resolved
//! them. Both sides therefore wait. A last survivor does not, because its receivers answer at the first try.

use vigil_model::{NodeId, Timestamp};
use vigil_turns::Roster;

use super::Notifier;
use super::topic::PendingNotification;
use crate::incidents::{Case, Incident, MemberProblem};
use crate::notice::Status;

/// Milliseconds for which deliveries of a node that is cut off must fail before it blames its uplink.
const LOST_AFTER: i64 = 60_000;
/// Milliseconds between its further tries. The receiver may also have failed together with the other members.
const RETRY_AFTER: i64 = 10 * 60_000;
/// Milliseconds within which a member that has returned resolves its reports.
const SETTLES_WITHIN: i64 = 2 * 60_000;

#[derive(Debug, Default)]
pub(super) struct Uplink {
    /// The first failed delivery while this node is cut off, unless one has succeeded since.
    failing_since: Option<Timestamp>,
    /// Before this, it does not report members that it cannot reach.
    doubted_until: Option<Timestamp>,
    /// Before this, it does not pass on reports about members that it can reach.
    settling_until: Option<Timestamp>,
}

impl Uplink {
    pub(super) fn note_failure_while_cut_off(&mut self, now: Timestamp) {
        let since = *self.failing_since.get_or_insert(now);
        if now >= since.plus_millis(LOST_AFTER) {
            self.doubted_until = Some(now.plus_millis(RETRY_AFTER));
        }
    }

    /// A receiver or a member has answered, so the other members should follow soon.
    pub(super) fn note_contact(&mut self, now: Timestamp) {
        self.failing_since = None;
        self.doubted_until = self.doubted_until.map(|until| until.min(now.plus_millis(SETTLES_WITHIN)));
    }

    pub(super) fn note_roster(&mut self, old: &Roster, new: &Roster, now: Timestamp) {
        let was_away = |node: &NodeId| old.members.get(node).is_some_and(|member| !member.reachable);
        if new.members.iter().any(|(node, member)| member.reachable && was_away(node)) {
            self.settling_until = Some(now.plus_millis(SETTLES_WITHIN));
            self.note_contact(now);
        }
    }
}

impl Notifier {
    /// Links come back one by one, so the reports of a member may arrive through another before it does.
    pub(super) fn note_relayed_report(&mut self, report: &Case, now: Timestamp) {
        let Some(roster) = &self.roster else { return };
        let mut authors = report.episode.evidence.iter().filter_map(|record| roster.members.get(&record.log.node));
        if authors.any(|author| !author.reachable) {
            self.uplink.settling_until = Some(now.plus_millis(SETTLES_WITHIN));
        }
    }

    /// Returns until when a notification waits, because it says only what a lost uplink would explain.
    pub(super) fn doubted_until(&self, notification: &PendingNotification<'_>) -> Timestamp {
        if notification.status != Status::Firing {
            return Timestamp::MIN;
        }
        let ends = notification.incidents.iter().map(|incident| self.end_of_doubt(incident));
        ends.min().flatten().unwrap_or(Timestamp::MIN)
    }

    fn end_of_doubt(&self, incident: &Incident) -> Option<Timestamp> {
        let members = &self.roster.as_ref()?.members;
        let (_, member) = members.iter().find(|(node, _)| incident.case.reports(MemberProblem::Offline, node))?;
        if member.reachable { self.uplink.settling_until } else { self.uplink.doubted_until }
    }
}
