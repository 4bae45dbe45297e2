//! Verifies the rules about anomalies and outliers.

use vigil_model::Timestamp;

use super::given::*;
use crate::limits::WINDOW_BYTES_MAX;
use crate::window::{Learning, Partial, Windows};

fn hourly(hours: i64, count: impl Fn(i64) -> usize) -> Vec<Event> {
    (0..hours).flat_map(|hour| vec![event(hour * HOUR, &[]); count(hour)]).collect()
}

/// Evaluates once after `hours`, as a node does at its start, with the partials in reverse order.
fn started(rest: &str, events: &[Event], hours: i64) -> Windows {
    let rules = [when(rest)];
    let now = Timestamp(BEGIN + hours * HOUR + MINUTE);
    let mut windows = Windows::new(&rules, now);
    counted(&rules, events).iter().rev().for_each(|partial| windows.add(partial));
    windows.judge(now, &last_seen(&[]));
    windows
}

fn sentences(windows: &Windows) -> Vec<String> {
    windows.episodes().iter().map(|episode| windows.observation(episode).expect("it is explained").sentence).collect()
}

#[test]
fn spikes_and_empty_windows_say_what_was_expected() {
    let events = hourly(40, |hour| match hour {
        30 => 90,
        35 => 0,
        _ => 10,
    });
    let found = |test: &str| sentences(&started(&format!("window: 1h\nwhen: {test}"), &events, 40));
    let spike = "The count was 90; about 10 was expected.";
    let drop = "The count was 0; about 10 was expected.";
    assert_eq!(found("anomaly of count"), [spike, drop]);
    assert_eq!(found("high anomaly of count"), [spike]);
    assert_eq!(found("low anomaly of count"), [drop]);
    assert_eq!(found("anomaly of count > 0.95"), [spike]);
}

#[test]
fn an_episode_lasts_as_long_as_the_outage() {
    let minutes = (0..30).chain(400..420);
    let events: Vec<Event> = minutes.flat_map(|minute| vec![event(minute * MINUTE, &[]); 10]).collect();
    let windows = started("window: 1m\ngrace: 1m\nwhen: anomaly of count", &events, 7);
    assert_eq!(short(&windows.episodes(), &[]), ["- 30.0..400.0 0"]);
    assert!(sentences(&windows)[0].ends_with("counts as normal after about 2016 windows."));
}

#[test]
fn the_default_memory_holds_the_whole_history_of_a_thousand_groups() {
    let rules = [when("window: 5m\nwhen: anomaly of count")];
    let events: Vec<Event> = (0..4_320).flat_map(|window| vec![event(window * 5 * MINUTE, &[]); 8]).collect();
    let mut windows = Windows::with_memory(&rules, Timestamp(BEGIN + 15 * DAY), WINDOW_BYTES_MAX / 1_000);
    counted(&rules, &events).iter().for_each(|partial| windows.add(partial));
    assert_eq!(windows.overflowing().count(), 0);
    windows.judge(Timestamp(BEGIN + 30 * DAY), &last_seen(&[]));
    assert_eq!(windows.bytes(), 0);
}

#[test]
fn a_rule_without_room_adds_up_the_nodes_and_says_that_it_is_impaired() {
    let rules = [when("window: 1h\nwhen: anomaly of count")];
    let now = Timestamp(BEGIN + 300 * HOUR + MINUTE);
    let mut windows = Windows::with_memory(&rules, now, 8_000);
    for partial in counted(&rules, &hourly(300, |hour| if hour == 298 { 50 } else { 5 })) {
        for node in [1, 2, 1] {
            windows.add(&Partial { log: log(node, 1), ..partial.clone() });
        }
        assert!(windows.bytes() <= 8_000);
    }
    windows.judge(now, &last_seen(&[]));
    assert_eq!(sentences(&windows), ["The count was 100; about 10 was expected."]);
    assert_eq!(windows.impaired().count(), 1);
}

#[test]
fn an_outlier_does_not_become_a_group_of_its_own_within_a_day() {
    let acts = |hour: i64, host| {
        let action = if host == "b" && hour >= 6 { "export" } else { "read" };
        vec![event(hour * HOUR, &[("host", host), ("action", action)]); 10]
    };
    let events: Vec<Event> = (0..24).flat_map(|hour| ["a", "b", "c"].map(|host| acts(hour, host)).concat()).collect();
    let windows = started("group-by: host\nwindow: 1h\nwhen: outlier by mix of action", &events, 24);
    assert_eq!(short(&windows.episodes(), &["b"]), ["b 360.0..1380.0 180"]);
}

#[test]
fn a_rule_says_how_much_it_has_learned() {
    let learning = |hours| {
        let windows = started("window: 1h\nwhen: anomaly of count", &hourly(hours, |_| 1), hours);
        windows.learning().next().map(|(_, learning)| learning)
    };
    assert_eq!(learning(20), Some(Learning::Windows { seen: 19, needed: 20 }));
    assert_eq!(learning(21), None);
}

#[test]
fn a_running_node_agrees_with_one_that_has_just_started() {
    let rest = "window: 1h\nwhen: anomaly of count\nbaseline: 30h\nremember: 1d";
    let events = hourly(200, |hour| if hour % 37 == 0 { 80 } else { (5 + hour / 40 + hour % 3) as usize });
    let rules = [when(rest)];
    let mut running = Windows::new(&rules, Timestamp(BEGIN));
    for partial in counted(&rules, &events) {
        running.add(&partial);
        running.judge(Timestamp(partial.start.0 + HOUR + MINUTE), &last_seen(&[]));
    }
    let restarted = started(rest, &events, 200);
    assert_eq!(short(&running.episodes(), &[]), ["- 11100.0..11100.0 80"]);
    assert_eq!(running.episodes(), restarted.episodes());
    assert_eq!(sentences(&running), sentences(&restarted));
}

#[test]
fn an_outlier_is_withdrawn_when_late_counts_show_that_its_peers_did_the_same() {
    let rest = "group-by: host\nwindow: 1h\nwhen: outlier by mix of action";
    let acts = |hour: i64, host, action, count| vec![event(hour * HOUR, &[("host", host), ("action", action)]); count];
    let usual = |hour| ["a", "b", "c"].map(|host| acts(hour, host, "read", 10)).concat();
    let events: Vec<Event> = (0..6).flat_map(usual).chain(acts(5, "b", "export", 30)).collect();
    let mut windows = started(rest, &events, 6);
    assert_eq!(short(&windows.episodes(), &["b"]), ["b 300.0..300.0 40"]);
    let sentence = "This kind of action made up 75% of its events; about 0% was expected from its 2 peers.";
    assert_eq!(sentences(&windows), [sentence]);
    assert_eq!(windows.learning().count(), 0);

    for mut partial in counted(&[when(rest)], &[acts(5, "a", "export", 30), acts(5, "c", "export", 30)].concat()) {
        partial.log = log(2, 1);
        windows.add(&partial);
    }
    let changed = windows.judge(Timestamp(BEGIN + 6 * HOUR + 2 * MINUTE), &last_seen(&[]));
    assert!(matches!(&changed[..], [episode] if episode.withdrawn), "{changed:?}");
}

#[test]
fn rules_that_could_never_fire_are_refused() {
    for (rest, reason) in [
        ("anomaly of count > 3", "between 0.5 and 1"),
        ("anomaly of count\nbaseline: 10h", "20 to 4032 windows"),
        ("anomaly of count\nbaseline: daily", "must be a duration"),
        ("outlier by mix of action", "add `group-by"),
    ] {
        let (_, refused) = crate::read("r.yml", &format!("title: T\nid: r\nquery: '*'\nwindow: 1h\nwhen: {rest}\n"));
        assert!(format!("{refused:?}").contains(reason), "{refused:?}");
    }
}
