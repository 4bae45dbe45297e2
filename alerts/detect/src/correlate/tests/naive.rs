//! Compares the correlator with a naive implementation.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use vigil_model::{Episode, EventId, GroupKey, IncidentId, Severity, Timestamp};

use super::fixtures::*;
use crate::{Correlate, Correlator, Rule, RuleKind};

/// Computes the episodes of the correlation `x`.
fn naive(rules: &[Rule], events: &[Found]) -> Vec<Episode> {
    let Some(RuleKind::Correlation(correlation)) = rules.last().map(|rule| &rule.kind) else { panic!("it comes last") };
    let mut groups: BTreeMap<GroupKey, Vec<Found>> = BTreeMap::new();
    for event in events {
        let group = groups.entry(GroupKey::of([event.user])).or_default();
        if !group.contains(event) {
            group.push(*event);
        }
    }
    let mut episodes = Vec::new();
    for (key, mut group) in groups {
        group.sort_by_key(|event| (event.at, event.id()));
        let mut runs: Vec<BTreeSet<usize>> = Vec::new();
        for window in windows(&group, correlation.span) {
            let inside: Vec<Found> = window.iter().map(|place| group[*place]).collect();
            if !holds(&correlation.test, &inside) {
                continue;
            }
            match runs.last_mut().filter(|run| !run.is_disjoint(&window)) {
                Some(run) => run.extend(window),
                None => runs.push(window),
            }
        }
        episodes.extend(runs.iter().map(|run| episode(key, run.iter().map(|place| &group[*place]).collect())));
    }
    episodes
}

/// Returns the event indexes of each maximal window.
fn windows(group: &[Found], span: i64) -> Vec<BTreeSet<usize>> {
    let within = |from: i64| {
        let inside = |place: &usize| (from..=from + span).contains(&group[*place].at);
        (0..group.len()).filter(inside).collect::<BTreeSet<usize>>()
    };
    let mut windows: Vec<BTreeSet<usize>> = group.iter().map(|event| within(event.at)).collect();
    windows.dedup();
    let all = windows.clone();
    windows.retain(|window| !all.iter().any(|other| window != other && window.is_subset(other)));
    windows
}

fn holds(test: &Correlate, window: &[Found]) -> bool {
    let amounts = || {
        let mut amounts: Vec<i64> = window.iter().map(|event| event.amount).collect();
        amounts.sort_unstable();
        amounts
    };
    let rules = ["a", "b", "c"];
    let all = Some(at_least(3.0));
    match test {
        Correlate::EventCount(condition) => condition.holds(window.len() as f64),
        Correlate::ValueCount(_, condition) => {
            condition.holds(amounts().into_iter().collect::<BTreeSet<_>>().len() as f64)
        }
        Correlate::ValueSum(_, condition) => condition.holds(amounts().iter().sum::<i64>() as f64),
        Correlate::ValueAverage(_, condition) => {
            condition.holds(amounts().iter().sum::<i64>() as f64 / window.len() as f64)
        }
        Correlate::ValuePercentile(_, percentile, condition) => {
            let place = (percentile / 100.0 * (window.len() - 1) as f64).round() as usize;
            condition.holds(amounts()[place] as f64)
        }
        Correlate::Temporal(condition) => {
            let found = |rule: &&&str| window.iter().any(|event| event.by.contains(**rule));
            condition.as_ref().or(all.as_ref()).unwrap().holds(rules.iter().filter(found).count() as f64)
        }
        Correlate::Ordered(condition) => {
            condition.as_ref().or(all.as_ref()).unwrap().holds(longest(window, &rules, &mut BTreeSet::new(), i64::MIN))
        }
    }
}

/// Returns the longest sequence of rules that can each be assigned an event, in time order. Simultaneous events are
/// interchangeable.
fn longest(window: &[Found], rules: &[&str], used: &mut BTreeSet<EventId>, after: i64) -> f64 {
    let Some((rule, later)) = rules.split_first() else { return 0.0 };
    let mut best = longest(window, later, used, after);
    for event in window.iter().filter(|event| event.at >= after) {
        let found = window.iter().any(|other| other.at == event.at && other.by.contains(rule));
        if found && used.insert(event.id()) {
            best = best.max(1.0 + longest(window, later, used, event.at));
            used.remove(&event.id());
        }
    }
    best
}

fn episode(group: GroupKey, events: Vec<&Found>) -> Episode {
    let id = |event: &&Found| IncidentId::of("x", &group, Timestamp(event.at));
    let anchor = id(&events[0]);
    let aliases: BTreeSet<IncidentId> = events.iter().map(id).filter(|id| *id != anchor).collect();
    Episode {
        id: anchor,
        aliases: aliases.into_iter().collect(),
        rule: "x".to_owned(),
        title: "Rule x".to_owned(),
        severity: Severity::High,
        group,
        from: Timestamp(events[0].at),
        to: Timestamp(events[events.len() - 1].at),
        due: Timestamp(events[events.len() - 1].at),
        count: events.len() as u64,
        evidence: events.iter().map(|event| event.id()).collect(),
        unheard: Vec::new(),
        withdrawn: false,
    }
}

/// Generates few distinct times, so that many are equal, near the ten-second span, so that windows just touch or just
/// miss.
fn events() -> impl Strategy<Value = Vec<Found>> {
    let by = prop::sample::select(vec!["a", "b", "c", "a b", "b c", "a c"]);
    let at = (0..30i64, -1..=1i64).prop_map(|(second, nanos)| second * SECOND + nanos);
    let event = (by, at, prop::sample::select(vec!["ann", "bob"]), 0..5i64);
    prop::collection::vec(event, 0..12).prop_map(|events| {
        let number = |(number, (by, at, user, amount))| Found { by, at, user, amount, number: number as u8 };
        events.into_iter().enumerate().map(number).collect()
    })
}

proptest! {
    /// Episodes depend only on the final set of findings, regardless of order, batching, duplicates and erasures.
    #[test]
    fn episodes_are_a_function_of_the_set(
        events in events(),
        order in prop::collection::vec((any::<prop::sample::Index>(), any::<bool>(), 0..6u8), 0..24),
        kind in 0..tests().len(),
    ) {
        let rules = rules(tests().swap_remove(kind));
        let mut correlator = Correlator::new(&rules);
        let mut there = events.clone();
        let mut erased = BTreeSet::new();
        let order = if events.is_empty() { &[] } else { &order[..] };
        for (which, settles, erases) in order {
            let event = which.get(&events);
            if *erases == 0 {
                correlator.remove(&ids(&[*event]));
                erased.insert(event.id());
                there.retain(|other| other != event);
            } else if !erased.contains(&event.id()) {
                event.findings(&rules).iter().for_each(|finding| correlator.add(finding));
            }
            if *settles {
                correlator.settle(NOW);
            }
        }
        there.iter().flat_map(|event| event.findings(&rules)).for_each(|finding| correlator.add(&finding));
        correlator.settle(NOW);
        prop_assert_eq!(episodes(&correlator), naive(&rules, &there));
    }
}
