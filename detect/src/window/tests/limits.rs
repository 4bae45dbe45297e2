//! Verifies that overflow evicts the oldest data first and is reported.

use vigil_model::Timestamp;

use super::given::*;
use crate::Rule;
use crate::window::{Partial, Windows};

/// Returns many copies of a rule, so that each gets a small memory budget.
fn many(one: &Rule) -> Vec<Rule> {
    (0..2_000).map(|n| Rule { id: format!("r{n}"), ..one.clone() }).collect()
}

#[test]
fn of_too_many_groups_the_same_ones_are_kept_whatever_came_first() {
    let rules = many(&when("group-by: host\nwindow: 1d\nwhen: count > 0"));
    let events: Vec<Event> = (0..5_000).map(|host| event(HOUR, &[("host", &host.to_string())])).collect();
    let partials = counted(&rules[7..8], &events);
    let kept = |partials: &mut dyn Iterator<Item = &Partial>| {
        let mut windows = Windows::new(&rules, Timestamp(BEGIN));
        partials.for_each(|partial| windows.add(partial));
        windows.judge(Timestamp(BEGIN + 2 * HOUR), &last_seen(&[]));
        assert_eq!(windows.overflowing().collect::<Vec<_>>(), [("r7", Timestamp(BEGIN + DAY))]);
        assert_eq!(windows.impaired().collect::<Vec<_>>(), ["r7"]);
        windows.episodes().into_iter().map(|episode| episode.group).collect::<Vec<_>>()
    };
    let groups = kept(&mut partials.iter());
    assert!((20..1_000).contains(&groups.len()), "{}", groups.len());
    assert_eq!(kept(&mut partials.iter().rev()), groups);
}

#[test]
fn counts_stay_within_the_memory_that_they_are_given() {
    const MEMORY: usize = 64 << 10;
    let rules = [when("window: 1m\nwhen: count > 5")];
    let events: Vec<Event> = (0..300).map(|minute| event(minute * MINUTE, &[])).collect();
    let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN), MEMORY);
    for partial in counted(&rules, &events) {
        windows.add(&partial);
        assert!((1..=MEMORY).contains(&windows.bytes()), "{}", windows.bytes());
    }
    assert_eq!(windows.overflowing().count(), 1);
}

#[test]
fn only_rules_that_look_back_are_impaired_by_forgotten_windows() {
    let impaired = |test: &str| {
        let rules = [when(&format!("window: 1m\nwhen: {test}"))];
        let events: Vec<Event> = (0..300).map(|minute| event(minute * MINUTE, &[("took", "5")])).collect();
        let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN), 64 << 10);
        counted(&rules, &events).iter().for_each(|partial| windows.add(partial));
        windows.judge(Timestamp(BEGIN + 5 * HOUR), &last_seen(&[]));
        assert_eq!(windows.overflowing().count(), 1, "{test}");
        windows.impaired().count() == 1
    };
    assert!(!impaired("p95 of took > 9"));
    assert!(!impaired("count > 9"));
    assert!(impaired("count < 1"));
}

#[test]
fn the_newest_windows_are_kept_and_the_rest_is_reported() {
    let rules = many(&when("group-by: host\nwindow: 1m\nwhen: count > 0"));
    let events: Vec<Event> = (0..300).map(|minute| event(minute * MINUTE, &[("host", &minute.to_string())])).collect();
    let mut windows = Windows::new(&rules, Timestamp(BEGIN));
    assert_eq!(windows.overflowing().count(), 0);
    let partials = counted(&rules[7..8], &events);
    partials.iter().for_each(|partial| windows.add(partial));
    windows.judge(Timestamp(BEGIN + 5 * HOUR), &last_seen(&[]));
    let overflowing: Vec<(&str, Timestamp)> = windows.overflowing().collect();
    assert!(overflowing.len() == 1 && overflowing[0].0 == "r7", "{overflowing:?}");
    assert_eq!(windows.impaired().count(), 0, "the current window has all of its groups");
    let begins = overflowing[0].1;
    assert!(begins > Timestamp(BEGIN) && begins < Timestamp(BEGIN + 5 * HOUR));

    // A late partial for an evicted window changes nothing.
    let before = windows.episodes();
    partials.iter().for_each(|partial| windows.add(partial));
    windows.judge(Timestamp(BEGIN + 5 * HOUR), &last_seen(&[]));
    assert_eq!(windows.episodes(), before);
    assert!(before.iter().all(|episode| episode.from >= begins) && before.len() > 50, "{}", before.len());
}

#[test]
fn an_episode_that_outlasts_its_evicted_windows_is_reported_as_with_enough_memory() {
    let rules = [when("window: 10m\nwhen: count > 0")];
    // Four days with a pause, so that episodes end and are split.
    let windows = (3..4 * 144).filter(|window| !(40..45).contains(window));
    let events: Vec<Event> = windows.map(|window| event(window * 10 * MINUTE + SECOND, &[])).collect();
    let mut partials = counted(&rules, &events);
    partials.sort_by_key(|partial| partial.start);
    let mut small = Windows::with_memory(&rules, Timestamp(BEGIN), 24 << 10);
    let mut large = Windows::new(&rules, Timestamp(BEGIN));
    for partial in &partials {
        let [reported, expected] = [&mut small, &mut large].map(|windows| {
            windows.add(partial);
            windows.judge(Timestamp(partial.start.0 + MINUTE), &last_seen(&[]))
        });
        assert_eq!(reported, expected, "{}", partial.start);
    }
    assert_eq!((small.overflowing().count(), large.overflowing().count()), (1, 0));
}
