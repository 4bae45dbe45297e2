//! Sliding rules hold over any stretch of their window's length.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_model::{Episode, Records, Timestamp};

use super::given::{BEGIN, Event, HOUR, MINUTE, SECOND, counted, episodes, event, last_seen, log, short, when};
use crate::Rule;
use crate::window::{Windows, read_partial, write_partial};

fn sliding(condition: &str) -> Rule {
    when(&format!("window: 5m\nsliding: true\nwhen: {condition}"))
}

/// Returns `count` events with distinct values, `step` apart.
fn regular(from: i64, step: i64, count: i64) -> Vec<Event> {
    (0..count).map(|n| event(from + n * step, &[("n", &n.to_string())])).collect()
}

#[test]
fn a_burst_across_two_windows_is_one_incident_with_all_its_events() {
    let burst = regular(5 * MINUTE - 4 * SECOND, SECOND, 8);
    let found = episodes(&sliding("count >= 5"), &burst, HOUR);
    assert_eq!(short(&found, &[]), ["- 4.9..5.0 8"]);
    assert_eq!(found[0].evidence.len(), 8);
    assert_eq!(episodes(&when("window: 5m\nwhen: count >= 5"), &burst, HOUR), []);
}

#[test]
fn events_that_are_a_whole_window_apart_share_no_stretch() {
    assert_eq!(episodes(&sliding("count > 5"), &regular(SECOND, MINUTE, 20), HOUR), []);
}

#[test]
fn large_counts_are_never_missed_and_stay_within_the_stated_error() {
    let events = regular(150 * SECOND, SECOND / 10, 4_000);
    let fires = |condition| !episodes(&sliding(condition), &events, HOUR).is_empty();
    assert!(fires("count >= 3000"));
    assert!(!fires("count >= 3050"));

    let events = regular(4 * MINUTE, SECOND / 10, 1_200);
    let fires = |condition| !episodes(&sliding(condition), &events, HOUR).is_empty();
    assert!(fires("different n > 1000"));
    assert!(!fires("different n > 1400"));
}

#[test]
fn only_a_threshold_can_slide() {
    for (keys, reason) in [
        ("sliding: true\nwhen: count < 1", "only a threshold"),
        ("sliding: often\nwhen: count > 1", "true or false"),
        ("sliding: [true]\nwhen: count > 1", "`sliding`"),
    ] {
        let (rules, refused) = crate::read("t.yml", &format!("title: t\nid: t\nquery: '*'\nwindow: 1m\n{keys}\n"));
        assert!(rules.is_empty() && format!("{refused:?}").contains(reason), "{refused:?}");
    }
}

/// Counts half of the events on each of two nodes, and evaluates after each of their records.
fn episodes_of_two_nodes(rule: &Rule, events: &[Event]) -> Vec<Episode> {
    let rules = std::slice::from_ref(rule);
    let now = Timestamp(BEGIN + HOUR);
    let mut windows = Windows::new(rules, now);
    for (node, half) in (1..).zip(events.chunks(events.len().div_ceil(2))) {
        let mut records = Records::new();
        for partial in counted(rules, half) {
            write_partial(&partial, &mut records).expect("small");
        }
        for record in records.iter().flatten() {
            windows.add(&read_partial(&record, log(node, 1).node).expect("a partial").expect("intact"));
            assert!(windows.judge(now, &last_seen(&[])).iter().all(|episode| !episode.withdrawn));
        }
    }
    windows.episodes()
}

proptest! {
    #[test]
    fn a_rule_fires_exactly_if_some_stretch_reaches_its_threshold(
        drawn in prop::collection::vec((0..90_i64, 1..12_usize), 1..30),
    ) {
        let events: Vec<Event> = drawn.iter().map(|(at, n)| event(at * 10 * SECOND, &[("n", &n.to_string())])).collect();
        let stretch = |from: i64| drawn.iter().filter(move |(at, _)| (from..from + 30).contains(at)).map(|(_, n)| *n);
        for (figure, peak) in [
            ("count", (0..90).map(|from| stretch(from).count()).max()),
            ("sum of n", (0..90).map(|from| stretch(from).sum()).max()),
            ("different n", (0..90).map(|from| stretch(from).collect::<BTreeSet<_>>().len()).max()),
        ] {
            let peak = peak.expect("there are stretches");
            for (comparison, fires) in [(">=", true), (">", false)] {
                let found = episodes_of_two_nodes(&sliding(&format!("{figure} {comparison} {peak}")), &events);
                prop_assert_eq!(!found.is_empty(), fires, "{} {} {}", figure, comparison, peak);
            }
        }
    }
}
