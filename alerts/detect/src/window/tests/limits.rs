//! Verifies that overflow evicts the oldest data first and is reported.

use vigil_model::{Episode, Timestamp};

use super::given::*;
use crate::Rule;
use crate::window::{Partial, Windows};

const SMALL_MEMORY: usize = 128 << 10;

/// Returns many copies of a rule.
fn many(one: &Rule) -> Vec<Rule> {
    (0..2_000).map(|n| Rule { id: format!("r{n}"), ..one.clone() }).collect()
}

#[test]
fn group_overflow_keeps_the_same_groups_in_any_order() {
    let rules = many(&when("group-by: host\nwindow: 1d\nwhen: count > 0"));
    let events: Vec<Event> = (0..5_000).map(|host| event(HOUR, &[("host", &host.to_string())])).collect();
    let partials = counted(&rules[7..8], &events);
    let kept = |partials: &mut dyn Iterator<Item = &Partial>| {
        let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN), SMALL_MEMORY);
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
fn idle_rules_leave_their_memory_to_a_busy_one() {
    let rules = many(&when("group-by: host\nwindow: 1d\nwhen: count > 0"));
    let events: Vec<Event> = (0..2_000).map(|host| event(HOUR, &[("host", &host.to_string())])).collect();
    let mut windows = Windows::new(&rules, Timestamp(BEGIN));
    counted(&rules[7..8], &events).iter().for_each(|partial| windows.add(partial));
    assert_eq!(windows.judge(Timestamp(BEGIN + 2 * HOUR), &last_seen(&[])).len(), 2_000);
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
    let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN), SMALL_MEMORY);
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
    let reports = |bytes: usize| {
        let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN), bytes);
        let report = |partial: &Partial| {
            windows.add(partial);
            windows.judge(Timestamp(partial.start.0 + MINUTE), &last_seen(&[]))
        };
        let reports: Vec<_> = partials.iter().map(report).collect();
        (reports, windows.overflowing().count())
    };
    let (expected, overflowing) = reports(1 << 30);
    assert_eq!(overflowing, 0);
    // From a few hours of windows to more than two days.
    for kib in [24, 60, 100, 140, 180, 220] {
        assert!(reports(kib << 10) == (expected.clone(), 1), "{kib} KiB");
    }
}

#[test]
fn a_node_that_starts_later_finds_the_beginning_of_an_episode_that_does_not_fit_its_memory() {
    for test in ["count > 0", "count < 5", "avg of took > 1"] {
        let rules = [when(&format!("window: 10m\nremember: 30m\nwhen: {test}"))];
        for windows in [100, 200, 430, 575] {
            let at = |window: i64| event(window * 10 * MINUTE + SECOND, &[("took", "5")]);
            let mut partials = counted(&rules, &(3..windows).map(at).collect::<Vec<_>>());
            partials.sort_by_key(|partial| partial.start);
            let now = Timestamp(BEGIN + windows * 10 * MINUTE + 5 * MINUTE);
            let [small, large] = [24 << 10, 1 << 30].map(|bytes| {
                let mut started = Windows::with_memory(&rules, now, bytes);
                partials.iter().for_each(|partial| started.add(partial));
                assert_eq!(started.overflowing().count(), usize::from(bytes < 1 << 30));
                started.judge(now, &last_seen(&[])).pop().expect("the rule holds")
            });
            assert_eq!(small, large, "{test}, {windows} windows");
        }
    }
}

#[test]
fn long_episodes_of_many_groups_do_not_displace_any_group() {
    let rules = [when("group-by: host\nwindow: 1m\nwhen: count > 0")];
    let hosts: Vec<String> = (0..16).map(|host| host.to_string()).collect();
    let of_minute = |minute: i64| hosts.iter().map(move |host| event(minute * MINUTE, &[("host", host)]));
    let mut partials = counted(&rules, &(0..1_100).flat_map(of_minute).collect::<Vec<_>>());
    partials.sort_by_key(|partial| partial.start);
    let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN), 400 << 10);
    for of_ten_minutes in partials.chunks(10 * hosts.len()) {
        of_ten_minutes.iter().for_each(|partial| windows.add(partial));
        windows.judge(Timestamp(of_ten_minutes[0].start.0 + 10 * MINUTE), &last_seen(&[]));
    }
    let beginnings: Vec<Timestamp> = windows.episodes().iter().map(|episode| episode.from).collect();
    assert_eq!(beginnings, [Timestamp(BEGIN); 16]);
}

/// Returns the partials of one event in each of ten-minute windows, as counted by a node.
fn of_node(rules: &[Rule], node: u8, windows: std::ops::Range<i64>) -> Vec<Partial> {
    let events: Vec<Event> = windows.map(|window| event(window * 10 * MINUTE + SECOND, &[])).collect();
    let mut partials = counted(rules, &events);
    partials.sort_by_key(|partial| partial.start);
    partials.into_iter().map(|partial| Partial { log: log(node, 1), ..partial }).collect()
}

#[test]
fn late_partials_that_cause_an_eviction_withdraw_nothing() {
    let rules = [when("window: 10m\nwhen: count > 0")];
    let now = Timestamp(BEGIN + 10 * HOUR);
    let mut windows = Windows::with_memory(&rules, now, 48 << 10);
    for partial in [of_node(&rules, 1, 0..20), of_node(&rules, 1, 25..40)].concat() {
        windows.add(&partial);
    }
    let ids = |episodes: Vec<Episode>| episodes.iter().map(|it| (it.id, it.withdrawn)).collect::<Vec<_>>();
    let before = ids(windows.judge(now, &last_seen(&[])));
    assert_eq!((before.len(), windows.overflowing().count()), (2, 0));
    (2..8).flat_map(|node| of_node(&rules, node, 0..20)).for_each(|partial| windows.add(&partial));
    assert_eq!(windows.overflowing().count(), 1);
    assert!(ids(windows.judge(now, &last_seen(&[]))).iter().all(|reported| before.contains(reported)));
}

#[test]
fn conditions_that_held_only_during_replay_are_not_reported() {
    let rules = [when("window: 10m\nremember: 30m\nwhen: count < 2")];
    let now = Timestamp(BEGIN + 20 * HOUR + 5 * MINUTE);
    let mut windows = Windows::with_memory(&rules, now, 48 << 10);
    // The partials of the second node lag by ten windows.
    let first = of_node(&rules, 1, 0..120);
    let second = of_node(&rules, 2, 0..120);
    for (first, second) in first.chunks(10).zip(second.chunks(10)) {
        first.iter().chain(second).for_each(|partial| windows.add(partial));
    }
    assert_eq!(windows.overflowing().count(), 1);
    assert_eq!(windows.judge(now, &last_seen(&[])), []);
}
