//! The workflows in force, and which of them apply to an incident.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{IncidentId, Timestamp};

use crate::runs::{Change, Detail, RunRecord};
use crate::{Attention, IncidentEvent, Sighting, Subject, Trigger, Workflow};

/// A workflow in force.
#[derive(Clone, Debug)]
pub struct Active {
    pub id: String,
    pub workflow: Arc<Workflow>,
    /// When this version was saved.
    pub since: Timestamp,
}

impl Active {
    /// Returns the record that starts a run.
    pub fn start(
        &self,
        run: String,
        incident: Option<IncidentId>,
        subject: Subject,
        by: &str,
        at: Timestamp,
    ) -> RunRecord {
        let source = self.workflow.source.clone();
        let detail = Detail { source, subject: Some(Box::new(subject)), by: by.to_owned(), ..Detail::default() };
        RunRecord { run, workflow: self.id.clone(), incident, at, change: Change::Start, detail: Some(detail) }
    }

    pub(super) fn thresholds_hold(&self, crossed: &BTreeSet<String>) -> bool {
        self.workflow.thresholds.is_empty() || crossed.contains(&self.id)
    }

    /// Whether `other` must leave an incident alone that this policy applies to.
    pub(super) fn excludes(&self, other: &Active) -> bool {
        let shares_event = match (&self.workflow.trigger, &other.workflow.trigger) {
            (Trigger::Incident(own), Trigger::Incident(event)) => own == event,
            (Trigger::Thresholds, Trigger::Incident(event)) => *event == IncidentEvent::Opened,
            // No route notifies of the incident of a threshold, so its own workflow must run.
            _ => false,
        };
        shares_event && self.workflow.is_exclusive && other.workflow.priority < self.workflow.priority
    }

    fn has_happened(&self, event: IncidentEvent, sighting: &Sighting) -> bool {
        let is_news = sighting.changed >= Some(self.since);
        match (event, sighting.attention) {
            (IncidentEvent::Opened, Attention::Open) => true,
            (IncidentEvent::Opened, Attention::Silenced) => sighting.changed.is_some(),
            (IncidentEvent::Opened, Attention::Resolved) => sighting.has_slipped_by && is_news,
            // Somebody was faster than this member's turn.
            (IncidentEvent::Opened, Attention::Acknowledged) => sighting.subject.to >= self.since.millis(),
            (IncidentEvent::Acknowledged, Attention::Acknowledged) | (IncidentEvent::Resolved, Attention::Resolved) => {
                is_news
            }
            _ => false,
        }
    }
}

/// The workflows in force, by descending priority.
#[derive(Clone, Debug, Default)]
pub struct Catalog {
    active: Vec<Active>,
    /// Why each of the others that are in force cannot be read. A later release may have written them.
    pub unreadable: BTreeMap<String, String>,
    /// Whether this node knows all documents.
    pub is_complete: bool,
}

impl Catalog {
    pub fn new(mut active: Vec<Active>) -> Catalog {
        active.sort_by_key(|it| (Reverse(it.workflow.priority), it.id.clone()));
        Catalog { active, unreadable: BTreeMap::new(), is_complete: true }
    }

    pub fn active(&self) -> &[Active] {
        &self.active
    }

    pub fn get(&self, id: &str) -> Option<&Active> {
        self.active.iter().find(|active| active.id == id)
    }

    pub(super) fn is_withdrawn(&self, id: &str) -> bool {
        self.is_complete && self.get(id).is_none() && !self.unreadable.contains_key(id)
    }

    /// Evaluates every policy for an incident. `crossed` has the ids of those whose thresholds all hold.
    pub fn applying_to(&self, sighting: &Sighting, crossed: &BTreeSet<String>) -> Vec<&Active> {
        let mut applying = Vec::new();
        let mut exclusive: Vec<&Active> = Vec::new();
        for active in &self.active {
            let workflow = &active.workflow;
            let event = match workflow.trigger {
                Trigger::Incident(event) if active.thresholds_hold(crossed) => event,
                Trigger::Thresholds if sighting.opened_by.as_ref() == Some(&active.id) => IncidentEvent::Opened,
                _ => continue,
            };
            if exclusive.iter().any(|higher| higher.excludes(active))
                || !active.has_happened(event, sighting)
                || !workflow.admits(&sighting.subject, sighting.attention)
            {
                continue;
            }
            if workflow.is_exclusive {
                exclusive.push(active);
            }
            applying.push(active);
        }
        applying
    }
}
