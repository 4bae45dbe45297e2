//! One action, as its records describe it.

use serde::Serialize;
use vigil_actions::limits::APPROVALS_MAX;
use vigil_actions::{Approval, Request};
use vigil_model::NodeId;

use crate::limits::HISTORY_MAX;
use crate::record::{json, owner_tag, tag_of};
use crate::{Choice, Decision, Event, Order, Planned, Progress, State};

/// It depends on neither the order of the records nor their repetition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub order: Box<Order>,
    pub planned: Option<Box<Planned>>,
    /// Oldest first.
    pub decisions: Vec<Decision>,
    /// Oldest first.
    pub reports: Vec<Progress>,
}

impl Entry {
    pub(crate) fn new(order: Box<Order>) -> Entry {
        Entry { order, planned: None, decisions: Vec::new(), reports: Vec::new() }
    }

    pub(crate) fn add(&mut self, event: Event) {
        match event {
            // Both sides of a partition may have asked.
            Event::Requested(order) => {
                if order != self.order && (&order.by, json(&order)) < (&self.order.by, json(&self.order)) {
                    self.order = order;
                }
            }
            Event::Planned(planned) => {
                if self.planned.as_ref().is_none_or(|known| known.plan.expires_ms < planned.plan.expires_ms) {
                    self.planned = Some(planned);
                }
            }
            Event::Decided(decision) => insert(&mut self.decisions, decision, |decision| decision.by.at_ms),
            Event::Progressed(progress) => insert(&mut self.reports, progress, |progress| progress.at_ms),
        }
    }

    pub fn id(&self) -> &str {
        &self.order.request.id
    }

    pub fn is_owned_by(&self, node: NodeId) -> bool {
        self.owner_tag() == owner_tag(node)
    }

    /// Returns the start of the owner's key.
    pub fn owner_tag(&self) -> &str {
        tag_of(self.id())
    }

    /// Returns the request, with what the plan has filled in.
    pub fn request(&self) -> &Request {
        self.planned.as_ref().map_or(&self.order.request, |planned| &planned.plan.request)
    }

    pub(crate) fn is_block_of_policy(&self) -> bool {
        self.request().action.verb().is_block() && !self.request().policy.is_empty()
    }

    pub fn progress(&self) -> Option<&Progress> {
        self.reports.last()
    }

    pub fn state(&self) -> State {
        self.progress().map_or(State::Queued, |progress| progress.state)
    }

    pub(crate) fn changed_ms(&self) -> i64 {
        self.progress().map_or(self.order.by.at_ms, |progress| progress.at_ms)
    }

    /// Returns the signatures for the executor to judge.
    pub fn approvals(&self) -> impl Iterator<Item = &Approval> {
        let all = self.decisions.iter().filter_map(|decision| match &decision.choice {
            Choice::Approve(approval) => Some(approval),
            _ => None,
        });
        all.take(APPROVALS_MAX)
    }

    /// Returns the names of the people whose approval counted at a report.
    pub fn approved_by(&self, progress: &Progress) -> Vec<String> {
        let Some(planned) = &self.planned else { return Vec::new() };
        progress.approved_by.iter().filter_map(|position| planned.plan.approvers.get(*position).cloned()).collect()
    }

    /// Whether its records have this login name as the requester or an approver.
    pub fn names(&self, person: &str) -> bool {
        let mut approvers = self.planned.iter().flat_map(|planned| &planned.plan.approvers);
        self.request().is_from(person) || approvers.any(|name| name.to_lowercase() == person.to_lowercase())
    }

    /// Returns the first decision against the action. One outweighs any number of approvals.
    pub fn objection(&self) -> Option<&Decision> {
        self.decisions.iter().find(|decision| !matches!(decision.choice, Choice::Approve(_)))
    }

    /// Whether the owner has yet to answer the request or a decision.
    pub fn is_unanswered(&self) -> bool {
        let Some(progress) = self.progress() else { return true };
        match progress.state {
            State::Queued | State::Active => self.objection().is_some(),
            State::AwaitingApproval => self.objection().is_some() || self.approvals().count() != progress.judged,
            _ => false,
        }
    }
}

/// Adds an item to a history, unless it is there. Items of the same time are ordered by their content.
fn insert<T: Serialize + PartialEq>(history: &mut Vec<T>, item: T, time: impl Fn(&T) -> i64) {
    if history.contains(&item) {
        return;
    }
    let is_earlier = |known: &T| time(known).cmp(&time(&item)).then_with(|| json(known).cmp(&json(&item))).is_lt();
    let position = history.partition_point(is_earlier);
    history.insert(position, item);
    if history.len() > HISTORY_MAX {
        history.remove(0);
    }
}
