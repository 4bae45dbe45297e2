//! Hand-written test cases for each kind of correlation.

use vigil_model::{GroupKey, IncidentId, Timestamp};

use super::fixtures::*;
use crate::{Comparison, Condition, Correlate};

fn series(events: &[(&'static str, i64)]) -> Vec<Found> {
    events.iter().zip(1..).map(|((by, second), number)| found(by, second * SECOND, number)).collect()
}

fn amounts(amounts: &[i64]) -> Vec<Found> {
    let event = |(amount, number): (&i64, u8)| Found { amount: *amount, ..found("a", i64::from(number), number) };
    amounts.iter().zip(1..).map(event).collect()
}

fn condition(comparison: Comparison, bound: f64) -> Condition {
    Condition(vec![(comparison, bound)])
}

#[test]
fn a_count_has_no_boundaries_and_includes_both_ends_of_its_span() {
    let rules = rules(Correlate::EventCount(at_least(3.0)));
    assert_eq!(evidence(&rules, &series(&[("a", 9), ("a", 11), ("a", 19)])), [[1, 2, 3]]);
    let mut late = series(&[("a", 9), ("a", 11), ("a", 19)]);
    late[2].at += 1;
    assert!(evidence(&rules, &late).is_empty(), "a nanosecond is too much");
}

#[test]
fn a_pause_splits_an_episode() {
    let rules = rules(Correlate::EventCount(at_least(2.0)));
    let events = series(&[("a", 0), ("a", 8), ("a", 16), ("a", 24), ("a", 40), ("a", 41), ("a", 60)]);
    assert_eq!(evidence(&rules, &events), [vec![1, 2, 3, 4], vec![5, 6]]);
}

#[test]
fn a_burst_does_not_match_a_condition_for_few_events() {
    let burst = series(&[("a", 0), ("a", 1), ("a", 2), ("a", 3), ("a", 4)]);
    let few = rules(Correlate::EventCount(condition(Comparison::Less, 3.0)));
    assert!(evidence(&few, &burst).is_empty());
    assert_eq!(evidence(&few, &burst[..2]), [[1, 2]]);
    let range = Condition(vec![(Comparison::Greater, 1.0), (Comparison::LessOrEqual, 4.0)]);
    let range = rules(Correlate::EventCount(range));
    assert!(evidence(&range, &burst).is_empty() && evidence(&range, &burst[..1]).is_empty());
    assert_eq!(evidence(&range, &burst[..4]), [[1, 2, 3, 4]]);
    let other = rules(Correlate::EventCount(condition(Comparison::NotEqual, 5.0)));
    assert!(evidence(&other, &burst).is_empty());
    assert_eq!(evidence(&other, &burst[1..]), [[2, 3, 4, 5]]);
}

#[test]
fn an_event_that_two_rules_find_counts_once() {
    let rules = rules(Correlate::EventCount(at_least(2.0)));
    assert!(evidence(&rules, &series(&[("a b", 0)])).is_empty());
    assert_eq!(evidence(&rules, &series(&[("a b", 0), ("b", 0)])), [[1, 2]]);
}

#[test]
fn groups_do_not_mix() {
    let rules = rules(Correlate::EventCount(at_least(2.0)));
    let bob = Found { user: "bob", ..found("a", 1, 2) };
    assert!(evidence(&rules, &[found("a", 0, 1), bob]).is_empty());
    let without_user = [0, 1].map(|at| Found { user: "", ..found("a", at, at as u8) });
    assert!(evidence(&rules, &without_user).is_empty(), "who says no user has none in common");
}

#[test]
fn values_are_distinguished() {
    let rules = rules(Correlate::ValueCount(vec!["amount".to_owned()], at_least(3.0)));
    assert!(evidence(&rules, &amounts(&[7, 7, 8, 8])).is_empty());
    assert_eq!(evidence(&rules, &amounts(&[7, 7, 8, 9])), [[1, 2, 3, 4]]);
}

#[test]
fn numbers_are_added_exactly() {
    let sum = |bound| rules(Correlate::ValueSum("amount".to_owned(), condition(Comparison::Greater, bound)));
    assert_eq!(evidence(&sum(9.0), &amounts(&[3, 3, 4])), [[1, 2, 3]]);
    assert!(evidence(&sum(10.0), &amounts(&[3, 3, 4])).is_empty());
    assert!(evidence(&sum(5.0), &amounts(&[9, -9])).is_empty());
}

#[test]
fn a_mean_and_a_percentile_are_of_the_whole_window() {
    let mean = rules(Correlate::ValueAverage("amount".to_owned(), condition(Comparison::Equal, 2.5)));
    assert_eq!(evidence(&mean, &amounts(&[1, 4])), [[1, 2]]);
    assert!(evidence(&mean, &amounts(&[1, 4, 4])).is_empty());
    let median = rules(Correlate::ValuePercentile("amount".to_owned(), 50.0, condition(Comparison::Greater, 4.0)));
    assert_eq!(evidence(&median, &amounts(&[1, 5, 900])), [[1, 2, 3]]);
    assert!(evidence(&median, &amounts(&[1, 4, 900])).is_empty());
}

#[test]
fn without_a_condition_every_rule_must_find_something() {
    let all = rules(Correlate::Temporal(None));
    assert!(evidence(&all, &series(&[("a", 0), ("b", 1), ("a", 2)])).is_empty());
    assert_eq!(evidence(&all, &series(&[("c", 0), ("b", 1), ("a", 2)])), [[1, 2, 3]]);
    assert_eq!(evidence(&all, &series(&[("a b c", 0)])), [[1]]);
    let two = rules(Correlate::Temporal(Some(at_least(2.0))));
    assert_eq!(evidence(&two, &series(&[("a", 0), ("c", 1)])), [[1, 2]]);
}

#[test]
fn ordered_correlations_need_distinct_events_in_order() {
    let order = rules(Correlate::Ordered(None));
    assert_eq!(evidence(&order, &series(&[("a", 0), ("b", 1), ("c", 2)])), [[1, 2, 3]]);
    assert!(evidence(&order, &series(&[("b", 0), ("a", 1), ("c", 2)])).is_empty());
    assert!(evidence(&order, &series(&[("a", 0), ("b", 1), ("c", 11)])).is_empty());
    assert!(evidence(&order, &series(&[("a b c", 0)])).is_empty());
    let instant = series(&[("c", 5), ("b", 5), ("a", 5)]);
    assert_eq!(evidence(&order, &instant)[0].len(), 3, "at one instant any order will do");
}

#[test]
fn single_events_are_one_episode_for_each_host_and_hour() {
    let rules = [matches("a", true), matches("b", false)];
    let hour = 3_600;
    let events = series(&[("a", 10), ("a", hour - 1), ("a", hour), ("b", 20)]);
    assert_eq!(evidence(&rules, &events), [vec![1, 2], vec![3]]);
    let host = GroupKey::of(["web-1"]);
    let anchor = Timestamp(hour * SECOND);
    assert_eq!(at_once(&rules, &events)[1].id, IncidentId::of("a", &host, anchor));
}
