//! Tests of correlations over correlations.

use proptest::prelude::*;
use vigil_model::EventId;

use super::fixtures::*;
use crate::{Correlate, Correlator, Rule};

/// Three failures, then a success within a minute.
fn break_in() -> Vec<Rule> {
    vec![
        matches("failure", false),
        matches("success", false),
        correlation("many", &["failure"], 10 * SECOND, Correlate::EventCount(at_least(3.0))),
        correlation("x", &["many", "success"], 60 * SECOND, Correlate::Ordered(None)),
    ]
}

fn of(rules: &[Rule], events: &[(&'static str, i64)]) -> Vec<Vec<u8>> {
    let events: Vec<Found> =
        events.iter().zip(1..).map(|((by, second), number)| found(by, second * SECOND, number)).collect();
    let all = at_once(rules, &events);
    let number = |id: &EventId| events.iter().find(|event| event.id() == *id).expect("of them").number;
    let outer = all.iter().filter(|episode| episode.rule == "x");
    outer.map(|episode| episode.evidence.iter().map(number).collect()).collect()
}

#[test]
fn an_outer_correlation_sees_the_events_at_which_the_inner_one_held() {
    let rules = break_in();
    let failures = [("failure", 0), ("failure", 1), ("failure", 2)];
    assert_eq!(of(&rules, &[failures[0], failures[1], failures[2], ("success", 30)]), [[3, 4]]);
    assert!(of(&rules, &[failures[0], failures[1], ("success", 30)]).is_empty());
    assert!(of(&rules, &[failures[0], ("success", 1), failures[1], failures[2]]).is_empty(), "the order is kept");
}

#[test]
fn an_inner_episode_counts_once() {
    let mut rules = break_in();
    rules[3] = correlation("x", &["many"], 3_600 * SECOND, Correlate::EventCount(at_least(2.0)));
    let once: Vec<(&str, i64)> = (0..9).map(|second| ("failure", second)).collect();
    assert!(of(&rules, &once).is_empty());
    let again: Vec<(&str, i64)> = once.iter().copied().chain((100..103).map(|second| ("failure", second))).collect();
    assert_eq!(of(&rules, &again), [[3, 4, 5, 6, 7, 8, 9, 12]]);
}

proptest! {
    /// Occurrences passed to an outer correlation are retracted when the inner one no longer holds.
    #[test]
    fn chains_are_a_function_of_the_set(
        events in prop::collection::vec((any::<bool>(), 0..90i64), 1..14),
        erased in prop::collection::btree_set(0..14usize, 0..4),
        order in any::<prop::sample::Index>(),
    ) {
        let rules = break_in();
        let by = |fails| if fails { "failure" } else { "success" };
        let events: Vec<Found> =
            events.iter().zip(0..).map(|((fails, second), n)| found(by(*fails), second * SECOND, n)).collect();
        let mut correlator = Correlator::new(&rules);
        let turn = order.index(events.len());
        for event in events[turn..].iter().chain(&events[..turn]).chain(&events[..1]) {
            event.findings(&rules).iter().for_each(|finding| correlator.add(finding));
            correlator.settle(NOW);
        }
        let (gone, stay): (Vec<Found>, Vec<Found>) = events.iter().partition(|event| erased.contains(&usize::from(event.number)));
        correlator.remove(&ids(&gone));
        correlator.settle(NOW);
        prop_assert_eq!(episodes(&correlator), at_once(&rules, &stay));
    }
}
