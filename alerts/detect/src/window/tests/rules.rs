//! Tests of what each window test detects and ignores.

use expect_test::{Expect, expect};
use vigil_model::{NodeId, Timestamp};

use super::given::*;
use crate::window::Windows;

fn finds(rule: &str, events: &[Event], after: i64, wanted: &Expect) {
    let found = episodes(&when(rule), events, after);
    wanted.assert_eq(&short(&found, &["a", "b"]).join("\n"));
}

fn numbers(field: &'static str, numbers: &[(i64, f64)]) -> Vec<Event> {
    numbers.iter().map(|(after, number)| event(*after, &[(field, &number.to_string()), ("host", "a")])).collect()
}

#[test]
fn a_count_holds_for_its_group_alone() {
    let mut events: Vec<Event> = (0..6).map(|n| event(n * SECOND, &[("host", "a")])).collect();
    events.extend((0..3).map(|n| event(n * SECOND, &[("host", "b")])));
    events.push(event(6 * MINUTE, &[("host", "b")]));
    finds("group-by: host\nwindow: 5m\nwhen: count > 3", &events, MINUTE, &expect!["a 0.0..0.1 6"]);
    finds("window: 5m\nwhen: count > 8", &events, MINUTE, &expect!["- 0.0..0.1 9"]);
    finds("window: 5m\nwhen: rate >= 2/m", &events, MINUTE, &expect![""]);
    finds("window: 5m\nwhen: rate >= 90/h", &events, MINUTE, &expect!["- 0.0..0.1 9"]);
}

#[test]
fn neighbouring_windows_are_one_episode() {
    let events: Vec<Event> = [0, 1, 2, 4].iter().map(|minute| event(minute * MINUTE, &[])).collect();
    finds(
        "window: 1m\nwhen: count > 0",
        &events,
        10 * MINUTE,
        &expect![[r#"
        - 0.0..2.0 3
        - 4.0..4.0 1"#]],
    );
}

#[test]
fn aggregates_of_a_field_are_evaluated() {
    let sizes = numbers("size", &[(0, 10.0), (1, 20.0), (2, 90.0), (3, f64::NAN)]);
    let holds = |test: &str| !episodes(&when(&format!("window: 1m\nwhen: {test}")), &sizes, HOUR).is_empty();
    let table = [
        ("sum of size >= 120", true),
        ("sum of size > 120", false),
        ("avg of size >= 40 and < 41", true),
        ("min of size < 11", true),
        ("min of size > 11", false),
        ("max of size >= 90", true),
        ("median of size > 19 and < 21", true),
        ("p99 of size > 88", true),
        ("p99 of other > 0", false),
        ("different size > 3", true),
        ("different host > 1", false),
        ("different size, host >= 4", true),
        ("share of 'size:>15' > 49%", true),
        ("share of 'size:>15' > 51%", false),
    ];
    for (test, wanted) in table {
        assert_eq!(holds(test), wanted, "{test}");
    }
}

#[test]
fn silence_is_reported_when_a_window_is_over() {
    let events: Vec<Event> = (0..10).map(|minute| event(minute * MINUTE, &[("host", "a")])).collect();
    let rule = "group-by: host\nwindow: 2m\nwhen: count < 1\nremember: 10m";
    finds(rule, &events, 12 * MINUTE, &expect![""]);
    finds(rule, &events, 12 * MINUTE + 30 * SECOND, &expect!["a 10.0..12.0 0"]);
    // Ten minutes after its last window, the group is no longer expected.
    finds(rule, &events, 60 * MINUTE, &expect!["a 10.0..20.0 0"]);
    let found = episodes(&when(rule), &events, 13 * MINUTE);
    assert_eq!(found[0].evidence.len(), 1, "the last sign of life says whom it is about");
}

#[test]
fn a_group_is_not_missing_before_it_was_first_seen() {
    let events = [event(5 * MINUTE, &[]), event(6 * MINUTE, &[])];
    finds("window: 1m\nwhen: count < 1", &events, 7 * MINUTE + 30 * SECOND, &expect![""]);
    finds("window: 1m\nwhen: count < 2", &events, 7 * MINUTE + 30 * SECOND, &expect!["- 6.0..6.0 1"]);
}

#[test]
fn unreachable_nodes_are_named_and_may_withdraw_the_episode() {
    let rules = [when("window: 1m\nwhen: count < 1")];
    let mut windows = Windows::new(&rules, Timestamp(BEGIN));
    counted(&rules, &[event(0, &[])]).iter().for_each(|partial| windows.add(partial));
    let at = 2 * MINUTE + 30 * SECOND;
    let reported = windows.judge(Timestamp(BEGIN + at), &last_seen(&[(1, at), (2, MINUTE)]));
    assert_eq!((reported.len(), &reported[0].unheard[..]), (1, &[NodeId([2; 32])][..]));
    assert_eq!(windows.judge(Timestamp(BEGIN + at), &last_seen(&[(1, at), (2, MINUTE)])), []);

    let reported = windows.judge(Timestamp(BEGIN + at), &last_seen(&[(1, at), (2, at)]));
    assert_eq!((reported.len(), &reported[0].unheard[..]), (1, &[][..]));

    let late = counted(&rules, &[event(MINUTE, &[])]);
    let late = late.into_iter().map(|mut partial| {
        partial.log = log(2, 1);
        partial
    });
    late.for_each(|partial| windows.add(&partial));
    let reported = windows.judge(Timestamp(BEGIN + at), &last_seen(&[(1, at), (2, at)]));
    assert!(reported.len() == 1 && reported[0].withdrawn, "{reported:?}");
    assert_eq!(windows.episodes(), []);
}

#[test]
fn deviation_is_measured_against_earlier_windows() {
    let mut events: Vec<Event> = Vec::new();
    for minute in 0..60 {
        let count = if minute == 50 { 60 } else { 8 + minute % 4 };
        events.extend((0..count).map(|n| event(minute * MINUTE + n, &[])));
    }
    for baseline in ["30m", "weighted 30m"] {
        let rule = format!("window: 1m\nwhen: deviation of count > 5\nbaseline: {baseline}");
        finds(&rule, &events, HOUR + MINUTE, &expect!["- 50.0..50.0 60"]);
    }
    let drop = "window: 1m\nwhen: deviation of count < -2.5\nbaseline: 30m\nremember: 10m";
    finds(drop, &events, HOUR + 3 * MINUTE, &expect!["- 60.0..62.0 0"]);
}

#[test]
fn the_same_hour_of_other_days_is_usual() {
    let mut events: Vec<Event> = Vec::new();
    for hour in 0..8 * 24 {
        let is_busy = hour % 24 == 9 || hour == 7 * 24 + 15;
        let count = if is_busy { 80 } else { 5 };
        events.extend((0..count).map(|n| event(hour * HOUR + n * SECOND, &[])));
    }
    let rule = "window: 1h\nwhen: deviation of count > 5\nbaseline: daily";
    finds(rule, &events, 8 * DAY + MINUTE, &expect!["- 10980.0..10981.3 80"]);
}

#[test]
fn new_values_are_reported_after_a_time_of_learning() {
    let user = |after: i64, user: &'static str| event(after, &[("user", user)]);
    let events = [user(0, "ann"), user(HOUR, "bob"), user(30 * HOUR, "ann"), user(30 * HOUR + 1, "eve")];
    let rule = when("window: 1h\nwhen: new user\nremember: 3d");
    let found = episodes(&rule, &events, 31 * HOUR + MINUTE);
    assert_eq!(short(&found, &[]), ["- 1800.0..1800.0 2"]);
    assert_eq!(found[0].evidence, [id(log(1, 1), 1, 0)], "the event with the new value shows it");
    let forgotten = when("window: 1h\nwhen: new user\nremember: 1d\nlearn: 1h");
    assert_eq!(episodes(&forgotten, &events, 31 * HOUR + MINUTE)[1].evidence.len(), 2);
}

#[test]
fn rare_templates_are_lines_that_differ_in_more_than_numbers() {
    let line = |after: i64, text: String| event(after, &[("message", &text)]);
    let mut events: Vec<Event> = (0..40).map(|n| line(n * HOUR, format!("took {n}ms"))).collect();
    events.push(line(39 * HOUR + 1, "disk 3 is lost".to_owned()));
    let rule = when("window: 1h\nwhen: rarest template of message < 2");
    let found = episodes(&rule, &events, 41 * HOUR);
    assert_eq!(short(&found, &[]), ["- 2340.0..2340.0 2"]);
    assert_eq!(found[0].evidence.len(), 1);
}

#[test]
fn a_new_pattern_differs_in_more_than_names_and_paths() {
    let line = |hour: i64, text: &str| event(hour * HOUR, &[("message", text)]);
    let mut events: Vec<Event> = (0..30).map(|hour| line(hour, "opened /srv/a for user ann")).collect();
    events.push(line(30, "opened /home/b for user bo"));
    events.push(line(35, "lost /srv/a for user ann"));
    let count =
        |form: &str| episodes(&when(&format!("window: 1h\nwhen: new {form} of message")), &events, 41 * HOUR).len();
    assert_eq!((count("pattern"), count("template")), (1, 2));
}

#[test]
fn an_episode_that_lasts_is_followed_by_the_next() {
    let events: Vec<Event> = (0..80).map(|hour| event(hour * HOUR + HOUR / 2, &[])).collect();
    finds(
        "window: 1h\nwhen: count > 0",
        &events,
        80 * HOUR,
        &expect![[r#"
        - 2910.0..4290.0 24
        - 4350.0..4770.0 8"#]],
    );
}
