//! Continues an escalation on a node that lacks the incident's labels, such as one with a full disk.
//!
//! The step records name the policy. But this node cannot tell whether a silence applies, and it groups incidents
//! differently, so that it sees no other member's claim on a page. It therefore goes last.

use vigil_model::{NodeId, Timestamp};

use super::Notifier;
use super::survey::Survey;
use super::topic::PendingNotification;
use crate::incidents::{Incident, OWN_LABELS};
use crate::settings::{Destination, Route, Settings};

/// Milliseconds for which a notification is left to members that may have the labels.
const HEAD_START: i64 = 30_000;

impl Notifier {
    /// Returns the policies that only step records lead to. `routed` is where the known labels lead.
    pub(super) fn recorded_destinations(
        &self,
        incident: &Incident,
        routed: &[Destination],
        now: Timestamp,
    ) -> Vec<Destination> {
        let case = &incident.case;
        if case.labels.len() > OWN_LABELS.len() {
            return Vec::new();
        }
        let mut policies = self.steps.of(incident).policies();
        if !case.lacks_labels() {
            // Its events may be missing, or simply have no labels.
            let is_routed = |policy: &str| routed.iter().any(|to| to.policy.as_deref() == Some(policy));
            policies.retain(|policy| !is_routed(policy) && is_chosen_by_event(&self.settings, policy));
        }
        policies.into_iter().filter_map(|policy| destination_of(&self.settings, policy, now)).collect()
    }

    /// Whether the member that took the last step can still take the next. If it does not, it knows a reason.
    pub(super) fn is_led_by_peer(&self, authors: &[NodeId]) -> bool {
        !authors.contains(&self.me) && self.reachable_peers().any(|peer| authors.contains(peer))
    }

    /// Returns the earliest time to send a notification, after any head start of the other members.
    pub(super) fn after_head_start(
        &self,
        notification: &PendingNotification<'_>,
        survey: &Survey,
        pending_since: Timestamp,
    ) -> Timestamp {
        let lacks_labels = notification.incidents.iter().all(|incident| survey.unlabelled.contains(&incident.id));
        if lacks_labels && self.reachable_peers().next().is_some() {
            return notification.not_before.max(pending_since).plus_millis(HEAD_START);
        }
        notification.not_before
    }

    pub(super) fn reachable_peers(&self) -> impl Iterator<Item = &NodeId> {
        let members = self.roster.iter().flat_map(|roster| &roster.members);
        members.filter(|(id, member)| member.reachable && **id != self.me).map(|(id, _)| id)
    }
}

/// Picks a route that names the policy, if possible one that is not muted. The root stands in for a route that only
/// other members have.
fn destination_of(settings: &Settings, policy: &str, now: Timestamp) -> Option<Destination> {
    let naming = settings.routes.iter().enumerate().filter(|(_, route)| route.policy.as_deref() == Some(policy));
    let candidates = naming.map(|(index, route)| (settings.muted_by(route, now), index));
    let can_use_root = !settings.routes.is_empty() && settings.policies.contains_key(policy);
    let (muted_by, route) = candidates.min().or(can_use_root.then_some((None, 0)))?;
    Some(Destination { route, receiver: None, policy: Some(policy.to_owned()), muted_by })
}

/// Whether a route on the way to the policy tests a label that comes from events.
fn is_chosen_by_event(settings: &Settings, policy: &str) -> bool {
    let tests_event = |route: &Route| route.tests.iter().any(|test| !OWN_LABELS.contains(&test.label.as_str()));
    settings.routes.iter().any(|route| tests_event(route) && leads_to(settings, route, policy))
}

fn leads_to(settings: &Settings, route: &Route, policy: &str) -> bool {
    route.policy.as_deref() == Some(policy)
        || route.children.iter().any(|child| leads_to(settings, &settings.routes[*child], policy))
}
