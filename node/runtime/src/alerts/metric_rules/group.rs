//! The task of one group of rules: waits for its instants, and keeps the state of its rules across edits.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::watch;
use vigil_lifecycle::Lack;
use vigil_metrics::Samples;
use vigil_metrics::rules::{Absences, AlertTracker, Group, ORIGIN, Output};
use vigil_model::{GroupKey, NodeId, Timestamp};

use super::MetricRules;
use super::round::Round;
use crate::alerts::outages;
use crate::base::clock;

/// The most by which a node waits longer than the one before it.
const STAGGER_MS: i64 = 2_000;

/// What a rule keeps between evaluations.
#[derive(Default)]
pub(super) struct RuleState {
    pub(super) alerts: AlertTracker,
    pub(super) output: Output,
    /// The first time for which a recording rule has left series unwritten.
    pub(super) withheld_since: Option<i64>,
    pub(super) lack: Lack,
}

/// Evaluates the latest version of a group until there are no more versions.
pub(super) async fn run(shared: Arc<MetricRules>, mut versions: watch::Receiver<Arc<Group>>) {
    let mut group = versions.borrow_and_update().clone();
    let mut states: BTreeMap<GroupKey, RuleState> = BTreeMap::new();
    let mut absences = Absences::default();
    let mut instant = group.next_instant(clock::now().millis());
    while !shared.queries.shared.is_stopping() {
        let due = instant + stagger_ms(&shared, &group);
        let wait_ms = due - clock::now().millis();
        tokio::select! {
            changed = versions.changed() => {
                if changed.is_err() {
                    break;
                }
                let before = std::mem::replace(&mut group, versions.borrow_and_update().clone());
                if before.interval_ms != group.interval_ms {
                    instant = group.next_instant(clock::now().millis());
                }
                let is_gone = |identity: &GroupKey| group.rules.iter().all(|rule| rule.identity != *identity);
                let gone: Vec<GroupKey> = states.keys().copied().filter(is_gone).collect();
                let gone = gone.iter().filter_map(|identity| states.remove_entry(identity)).collect();
                // Just before the next samples, which another rule may add to the same series.
                retire(&shared, gone, instant - group.offset_ms - 1).await;
            }
            () = clock::timer(Duration::from_millis(wait_ms.max(0).unsigned_abs())) => {
                if outages::lasted_until_timer(&shared.queries.shared, Timestamp::from_millis(due), clock::now()) {
                    *shared.returned.lock() = Some(clock::now());
                }
                let turn = shared.turns.acquire().await;
                let round = Round::begin(&shared, &group, instant, &mut absences, states.is_empty()).await;
                round.evaluate(&mut states).await;
                drop(turn);
                instant = next_instant(&shared, &group, instant);
            }
        }
    }
    if !shared.queries.shared.is_stopping() {
        retire(&shared, states, clock::now().millis() - group.offset_ms).await;
    }
}

/// Skips the instants that have passed during the evaluation.
fn next_instant(shared: &MetricRules, group: &Group, evaluated: i64) -> i64 {
    let next = group.next_instant(clock::now().millis());
    // The timer may be a little ahead of the clock.
    if next == evaluated {
        return next + group.interval_ms;
    }
    let missed = (next - evaluated) / group.interval_ms - 1;
    if missed > 0 {
        shared.missed_rounds.fetch_add(missed.unsigned_abs(), Ordering::Relaxed);
        tracing::debug!(file = group.file, missed, "a group of metric rules took longer than its interval");
    }
    next
}

/// Connected nodes evaluate one after another, so that usually only the first has anything to write. Their order
/// differs from group to group, which spreads the writing.
fn stagger_ms(shared: &MetricRules, group: &Group) -> i64 {
    let queries = &shared.queries;
    let place = |node: &NodeId| GroupKey::of([group.file.as_str(), &group.name, &node.to_string()]);
    let members = queries.members.snapshot();
    let is_peer = |node: &&NodeId| **node != queries.node && queries.rows.is_reachable(node);
    let peers: Vec<GroupKey> = members.full_members().filter(is_peer).map(place).collect();
    let own = place(&queries.node);
    let before = peers.iter().filter(|peer| **peer < own).count() as i64;
    before * STAGGER_MS.min(group.interval_ms / 2 / peers.len().max(1) as i64)
}

/// Ends the series of rules that are gone. The supervisor ends their alerts.
async fn retire(shared: &MetricRules, gone: BTreeMap<GroupKey, RuleState>, time: i64) {
    let mut samples = Samples::default();
    samples.origin = ORIGIN.to_owned();
    for (identity, state) in gone {
        state.output.end(time, &mut samples);
        shared.outcomes.lock().remove(&identity);
        shared.withheld.lock().remove(&identity);
        shared.unstored.lock().remove(&identity);
    }
    if !samples.floats.is_empty()
        && let Err(refusal) = shared.series.write(samples).await
    {
        tracing::warn!(%refusal, "cannot end the series of removed rules; queries show them for five more minutes");
    }
}
