//! What a restricted member may decide about incidents, and what it is told about them.
//!
//! Its decisions count only while all evidence of the incident is its own. That is tested whenever an incident is read,
//! because it could otherwise acknowledge an incident ahead of another site's events. They are kept apart from all other
//! actions, so that no number of them displaces one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{EventId, IncidentId, NodeId, Timestamp};

use super::{FIRST_PLACE, Incidents, names_of};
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

    pub(super) fn forget(&mut self, oldest: Timestamp) {
        self.0.values_mut().for_each(|decisions| decisions.retain(|(_, (at, _)), _| *at >= oldest));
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
        let recent = self.oldest.iter().rev().take_while(|(at, _)| *at >= since).take(SITE_CASES_SEARCHED_MAX);
        let cases = recent.map(|(_, id)| &self.cases[id]);
        let mut found = SiteIncidents::default();
        for case in cases.filter(|case| case.episode.evidence.iter().any(|event| event.log.node == site)) {
            if self.sole_site(case.episode.id) == Some(site) {
                found.own.insert(case.episode.id);
            }
            let names = names_of(&[case]);
            let needed = self.about(&names).filter(|it| it.author() != site && is_needed_by_site(&it.action.kind));
            let room = SITE_ACTIONS_MAX - found.actions.len();
            found.actions.extend(needed.take(room).map(|recorded| recorded.record));
        }
        found
    }

    /// Returns the earliest time from `at` on at which a decision comes after those of the incident's site.
    pub(crate) fn after_site_decisions(&self, incident: IncidentId, at: Timestamp, now: Timestamp) -> Timestamp {
        let cases: Vec<_> = self.cases_of(incident).iter().map(|id| &self.cases[id]).collect();
        let times = self.decisions_of_sole_site(&names_of(&cases)).into_iter().map(|recorded| recorded.action.at);
        times.filter(|time| *time < super::latest_of_peer(now)).map(|time| Timestamp(time.0 + 1)).fold(at, Ord::max)
    }

    pub(super) fn decisions_of_sole_site(&self, names: &[IncidentId]) -> Vec<&Arc<Recorded>> {
        if self.site_decisions.0.is_empty() {
            return Vec::new();
        }
        let site = names.first().and_then(|name| self.sole_site(*name));
        let Some(decisions) = site.and_then(|site| self.site_decisions.0.get(&site)) else { return Vec::new() };
        let mut found = Vec::new();
        for name in names {
            let from_name = decisions.range((*name, (Timestamp::MIN, FIRST_PLACE))..);
            found.extend(from_name.take_while(|((id, _), _)| id == name).map(|(_, recorded)| recorded));
        }
        found
    }

    fn sole_site(&self, name: IncidentId) -> Option<NodeId> {
        let cases = self.cases_of(name).into_iter().map(|id| &self.cases[&id]);
        let mut sites = cases.filter(|case| !case.episode.withdrawn).map(|case| case.sole_site);
        let first = sites.next()??;
        sites.all(|site| site == Some(first)).then_some(first)
    }
}

fn is_needed_by_site(kind: &ActionKind) -> bool {
    match kind {
        ActionKind::Incident(_, decision) => *decision != Decision::Note,
        ActionKind::Sent(_) | ActionKind::FollowUp(..) | ActionKind::Escalated(_) => true,
        _ => false,
    }
}
