//! Finds actions in the book, and describes them for the API.

use std::cmp::Reverse;
use std::time::Duration;

use vigil_action_queue::{Book, Choice, Entry, State};
use vigil_actions::Request;
use vigil_backend::{
    ActionFilter, ActionList, ActionView, ClusterFailure, TimelineEntryStatus, TimelineEvent, find_by_prefix,
};
use vigil_model::Timestamp;
use vigil_model::units::duration_text;

use super::Desk;

pub(super) fn find<'a>(book: &'a Book, id: &str) -> Result<&'a Entry, ClusterFailure> {
    find_by_prefix("action", id, book.with_prefix(id).take(2).map(|entry| (entry.id().to_owned(), entry)))
}

impl Desk {
    pub(super) fn action(&self, id: &str) -> Result<ActionView, ClusterFailure> {
        Ok(self.view(find(&self.book.lock(), id)?))
    }

    pub(super) fn list(&self, filter: &ActionFilter) -> ActionList {
        let stop = self.stop_view();
        let book = self.book.lock();
        let mut entries: Vec<&Entry> = match &filter.incidents[..] {
            [] => book.all().collect(),
            incidents => incidents.iter().flat_map(|incident| book.of_incident(incident)).collect(),
        };
        let is_wanted = |state: State| filter.states.is_empty() || filter.states.contains(&state.name().into());
        entries.retain(|entry| !entry.order.plan_only && is_wanted(entry.state()));
        entries.sort_by_cached_key(|entry| Reverse(entry.order.by.at_ms));
        let actions = entries.iter().take(filter.limit).map(|entry| self.view(entry)).collect();
        ActionList { actions, more: entries.len() > filter.limit, stop }
    }

    fn view(&self, entry: &Entry) -> ActionView {
        let owner = self.members.snapshot().members().keys().copied().find(|node| entry.is_owned_by(*node));
        let node = owner.map_or_else(|| "an unknown member".to_owned(), |node| self.members.name(&node));
        let progress = entry.progress().cloned().unwrap_or_default();
        let pending = entry.planned.as_ref().filter(|_| progress.state == State::AwaitingApproval);
        let ends_ms = pending.map(|planned| planned.plan.expires_ms).or(progress.ends_ms);
        let summary = summary(entry.request());
        ActionView {
            id: entry.id().to_owned(),
            history: history(entry, &summary, &node),
            summary,
            node,
            reachable: owner.is_some_and(|node| self.reaches(node)),
            state: progress.state.name().into(),
            unanswered: entry.is_unanswered(),
            by: entry.order.by.name.clone(),
            reason: entry.request().reason.clone(),
            incident: entry.order.incident.clone(),
            requested: entry.order.by.at().to_string(),
            until: ends_ms.map(|ends_ms| Timestamp::from_millis(ends_ms).to_string()),
            plan: entry.planned.as_ref().map(|planned| planned.plan.text()),
            keys: pending.map(|planned| planned.keys.clone()).unwrap_or_default(),
            approved_by: entry.approved_by(&progress),
            detail: match entry.objection() {
                Some(objection) if progress.detail.is_empty() => objection.reason.clone(),
                _ => progress.detail,
            },
        }
    }
}

pub(super) fn summary(request: &Request) -> String {
    match request.seconds {
        Some(seconds) => format!("{} for {}", request.action, duration_text(Duration::from_secs(seconds))),
        None => request.action.to_string(),
    }
}

fn history(entry: &Entry, summary: &str, node: &str) -> Vec<TimelineEntryStatus> {
    let mut lines = Vec::new();
    let mut add = |at_ms: i64, what: &str, by: &str, note: &str| {
        let line = TimelineEntryStatus {
            at: Timestamp::from_millis(at_ms).to_string(),
            what: TimelineEvent::Action,
            about: format!("{summary}: {what}"),
            by: by.to_owned(),
            note: note.to_owned(),
            notification: None,
        };
        lines.push((at_ms, line));
    };
    add(entry.order.by.at_ms, "requested", &entry.order.by.name, &entry.request().reason);
    for decision in &entry.decisions {
        let what = match decision.choice {
            Choice::Approve(_) => "signature sent",
            Choice::Deny => "denial sent",
            Choice::Revert => "revert requested",
            Choice::RollBack => "rollback requested",
        };
        add(decision.by.at_ms, what, &decision.by.name, &decision.reason);
    }
    let mut reports: Vec<_> = entry.reports.iter().collect();
    reports.dedup_by(|later, earlier| later.state == earlier.state && later.detail == earlier.detail);
    for report in reports {
        let mut what = format!("{} on {node}", report.state);
        let approved_by = entry.approved_by(report);
        if !approved_by.is_empty() && matches!(report.state, State::AwaitingApproval | State::Active | State::Done) {
            what += &format!(", approved by {}", approved_by.join(" and "));
        }
        add(report.at_ms, &what, "", &report.detail);
    }
    lines.sort_by_key(|(at_ms, _)| *at_ms);
    lines.into_iter().map(|(_, line)| line).collect()
}
