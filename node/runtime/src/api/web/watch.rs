//! Finds out which topics of the live stream have changed, by comparing what the node keeps anyway.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_accounts::{FACTS_KIND, personal};
use vigil_backend::{Topic, Watcher};
use vigil_crdt::control::Control;
use vigil_documents::kinds::{self, dashboards, rules};

use crate::alerts::state::AlertState;
use crate::base::cluster::members::Members;

pub(super) fn watcher(members: Arc<Members>, alerts: Arc<AlertState>) -> Watcher {
    let revisions = move || {
        let counters = [(Topic::Incidents, &alerts.incident_revision), (Topic::Silences, &alerts.silence_revision)];
        counters.map(|(topic, counter)| (topic, counter.load(Ordering::Relaxed)))
    };
    let mut seen = (members.snapshot(), revisions());
    Box::new(move || {
        let (control, counted) = std::mem::replace(&mut seen, (members.snapshot(), revisions()));
        let mut changed = if Arc::ptr_eq(&control, &seen.0) { Vec::new() } else { differences(&control, &seen.0) };
        changed.extend(counted.into_iter().filter(|revision| !seen.1.contains(revision)).map(|(topic, _)| topic));
        changed
    })
}

fn differences(before: &Control, now: &Control) -> Vec<Topic> {
    let differ = |kind| {
        let before = before.documents().of_kind(kind);
        let now = now.documents().of_kind(kind);
        !(Arc::ptr_eq(&before, &now) || (before.is_empty() && now.is_empty()))
    };
    let topics = [
        (Topic::Rules, differ(rules::KIND.singular)),
        (Topic::Dashboards, differ(dashboards::KIND.singular)),
        (
            Topic::Documents,
            kinds::ALL.iter().any(|kind| differ(kind.singular)) || personal::KINDS.into_iter().any(differ),
        ),
        (Topic::Accounts, differ(FACTS_KIND) || differ(personal::KIND) || before.tokens() != now.tokens()),
        (Topic::Privacy, !before.erasures().is_same(now.erasures()) || !before.holds().is_same(now.holds())),
    ];
    topics.into_iter().filter_map(|(topic, changed)| changed.then_some(topic)).collect()
}
