//! Formats planned changes as a diff, as JSON and as a summary.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;
use similar::TextDiff;

use super::document::comparable;
use super::plan::{Action, Change, Plan};
use crate::output::{OutputStyle, Paint};

/// After this time, a comparison settles for a longer difference than necessary.
const DIFF_TIME_LIMIT: Duration = Duration::from_secs(1);

fn changes(plans: &[Plan]) -> impl Iterator<Item = (&Plan, &Change)> {
    plans.iter().flat_map(|plan| plan.changes.iter().map(move |change| (plan, change)))
}

pub(super) fn as_text(plans: &[Plan], style: &OutputStyle) -> String {
    let mut lines = Vec::new();
    for (plan, change) in changes(plans) {
        let heading = format!("{} {}{}", change.action.verb(), plan.name_of(&change.id), state_note(change));
        lines.push(style.paint(Paint::Bold, &heading));
        lines.extend(diff(change).lines().map(|line| style.paint(paint_of(line), line)));
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

pub(super) fn as_json(plans: &[Plan], warnings: &[String]) -> String {
    let describe = |(plan, change): (&Plan, &Change)| {
        json!({
            "kind": plan.kind.name,
            "id": change.id,
            "action": change.action.json_name(),
            "disabled": change.wanted.as_ref().map(|wanted| wanted.is_disabled),
            "diff": diff(change),
        })
    };
    json!({ "changes": changes(plans).map(describe).collect::<Vec<_>>(), "warnings": warnings }).to_string() + "\n"
}

/// Counts the changes: `2 to create, 1 to delete`.
pub(super) fn summary(plans: &[Plan]) -> String {
    let mut counts: BTreeMap<Action, usize> = BTreeMap::new();
    for (_, change) in changes(plans) {
        *counts.entry(change.action).or_default() += 1;
    }
    counts.iter().map(|(action, count)| format!("{count} to {}", action.verb())).collect::<Vec<_>>().join(", ")
}

/// Says what the action does not say about the document's state.
fn state_note(change: &Change) -> &'static str {
    let was_disabled = change.stored.as_ref().is_some_and(|stored| stored.is_disabled());
    let is_disabled = change.wanted.as_ref().is_some_and(|wanted| wanted.is_disabled);
    match (change.action, was_disabled, is_disabled) {
        (Action::Update, false, true) => " and deactivate it",
        (Action::Update, true, false) => " and activate it",
        (Action::Create | Action::Update, _, true) => " (inactive)",
        _ => "",
    }
}

fn diff(change: &Change) -> String {
    let before = change.stored.as_ref().map(|stored| comparable(&stored.content)).unwrap_or_default();
    let after = change.wanted.as_ref().map(|wanted| comparable(&wanted.content)).unwrap_or_default();
    let lines = TextDiff::configure().timeout(DIFF_TIME_LIMIT).diff_lines(&before, &after);
    lines.unified_diff().to_string()
}

fn paint_of(line: &str) -> Paint {
    match line.chars().next() {
        Some('+') => Paint::Green,
        Some('-') => Paint::Red,
        Some('@') => Paint::Dim,
        _ => Paint::Plain,
    }
}
