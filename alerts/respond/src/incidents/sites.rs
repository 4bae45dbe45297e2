//! What a restricted member may decide about incidents, and what it is told about them.
//!
//! Its decisions count only while all evidence of the incident is its own. That is tested whenever an incident is read,
//! because it could otherwise acknowledge an incident ahead of another site's events. They are kept apart from all other
//! actions, so that no number of them displaces one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{EventId, IncidentId, NodeId, Timestamp};

use super::{FIRST_PLACE, Incidents};
use crate::action::{ActionKey, ActionKind, Decision, Recorded};
use crate::limits::{SITE_ACTIONS_MAX, SITE_CASES_SEARCHED_MAX, SITE_DECISIONS_MAX};

/// The decisions of restricted members, by author.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SiteDecisions(BTreeMap<NodeId, Decisions>);

type Decisions = BTreeMap<(IncidentId, ActionKey), Arc<Recorded>>;

/// The recent incidents that have evidence from one site.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct SiteIncidents {
    /// Those that have no other evidence.
    pub own: BTreeSet<IncidentId>,
    /// The records of other members without which the site would repeat a notification or a step.
    pub actions: BTreeSet<EventId>,
}

impl SiteDecisions {
    pub(super) fn all(&self) -> impl Iterator<Item = &Arc<Recorded>> {
        self.0.values().flat_map(BTreeMap::values)
    }

    pub(super) fn has_one_on(&self, name: IncidentId) -> bool {
        self.0.values().any(|decisions| on(decisions, name).next().is_some())
    }

    /// Returns whether any decision was erased.
    pub(super) fn forget_erased(&mut self, is_erased: &impl Fn(&EventId) -> bool) -> bool {
        let mut has_changed = false;
        for decisions in self.0.values_mut() {
            let before = decisions.len();
            decisions.retain(|_, recorded| !is_erased(&recorded.record));
            has_changed |= decisions.len() < before;
        }
        has_changed
    }

    pub(super) fn forget(&mut self, oldest: Timestamp, is_ongoing: impl Fn(IncidentId) -> bool) {
        for decisions in self.0.values_mut() {
            decisions.retain(|(incident, (at, _)), _| *at >= oldest || is_ongoing(*incident));
        }
        self.0.retain(|_, decisions| !decisions.is_empty());
    }
}

impl Incidents {
    /// Adds an action of a restricted member. Anything but a decision is ignored, and so is a referral, which would
    /// bypass the routes.
    pub fn act_for_site(&mut self, recorded: Recorded) {
        let ActionKind::Incident(incident, decision) = &recorded.action.kind else { return };
        if matches!(decision, Decision::Refer(_)) {
            return;
        }
        let decisions = self.site_decisions.0.entry(recorded.author()).or_default();
        decisions.insert((*incident, recorded.key()), Arc::new(recorded));
        if decisions.len() > SITE_DECISIONS_MAX
            && let Some(oldest) = decisions.keys().min_by_key(|(_, key)| *key).copied()
        {
            decisions.remove(&oldest);
        }
    }

    /// Returns the incidents with evidence from a site that were active since a time.
    pub fn of_site(&self, site: NodeId, since: Timestamp) -> SiteIncidents {
        let cases = self.ledger.active_since(since).take(SITE_CASES_SEARCHED_MAX);
        let mut found = SiteIncidents::default();
        for case in cases.filter(|case| case.episode.evidence.iter().any(|event| event.log.node == site)) {
            let names: Vec<IncidentId> = case.names().collect();
            if case.sole_site == Some(site) {
                found.own.extend(&names);
            }
            let needed = self.about(&names).filter(|it| it.author() != site && is_needed_by_site(&it.action.kind));
            let room = SITE_ACTIONS_MAX - found.actions.len();
            found.actions.extend(needed.take(room).map(|recorded| recorded.record));
        }
        found
    }

    /// Returns the earliest time from `at` on at which a decision comes after those of the incident's site.
    pub(crate) fn after_site_decisions(&self, incident: IncidentId, at: Timestamp, now: Timestamp) -> Timestamp {
        let names: Vec<IncidentId> = self.case(&incident).into_iter().flat_map(|case| case.names()).collect();
        let times = self.decisions_of_sole_site(&names).into_iter().map(|recorded| recorded.action.at);
        times.filter(|time| *time < super::latest_of_peer(now)).map(|time| Timestamp(time.0 + 1)).fold(at, Ord::max)
    }

    pub(super) fn decisions_of_sole_site(&self, names: &[IncidentId]) -> Vec<&Arc<Recorded>> {
        if self.site_decisions.0.is_empty() {
            return Vec::new();
        }
        let site = names.first().and_then(|name| self.case(name)?.sole_site);
        let Some(decisions) = site.and_then(|site| self.site_decisions.0.get(&site)) else { return Vec::new() };
        names.iter().flat_map(|name| on(decisions, *name)).collect()
    }
}

fn on(decisions: &Decisions, name: IncidentId) -> impl Iterator<Item = &Arc<Recorded>> {
    let from_name = decisions.range((name, (Timestamp::MIN, FIRST_PLACE))..);
    from_name.take_while(move |((id, _), _)| *id == name).map(|(_, recorded)| recorded)
}

fn is_needed_by_site(kind: &ActionKind) -> bool {
    match kind {
        ActionKind::Incident(_, decision) => *decision != Decision::Note,
        ActionKind::Sent(_) | ActionKind::FollowUp(..) | ActionKind::Escalated(_) => true,
        _ => false,
    }
}
