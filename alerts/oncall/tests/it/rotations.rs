//! Layers, overrides, swaps and feeds.

use expect_test::expect;
use proptest::prelude::*;
use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_oncall::{Schedule, SwapError, SwapSide, feed, plus_days};

use super::{shifts, utc};

fn rota(start: &str, every: i64, unit: &str) -> Value {
    let layer = json!({"start": start, "people": ["a", "b", "c"], "rotation": {"every": every, "unit": unit}});
    json!({"zone": "Europe/London", "layers": [layer]})
}

fn read(content: &Value) -> Schedule {
    Schedule::from_json(content).expect("it is valid")
}

#[test]
fn a_handover_in_a_skipped_or_repeated_hour_happens_once() {
    let spring = read(&rota("2027-03-28T01:30", 1, "day"));
    assert_eq!(shifts(&spring, "2027-03-28", 2), "03-28T00:00 -, 03-28T01:30 a, 03-29T00:30 b");
    let autumn = read(&rota("2027-10-30T01:30", 24, "hour"));
    assert_eq!(shifts(&autumn, "2027-10-31", 2), "10-31T00:00 a, 10-31T00:30 b, 11-01T01:30 c");
}

#[test]
fn a_monthly_handover_returns_to_its_day_after_a_short_month() {
    let schedule = read(&rota("2028-01-30T12:00", 1, "month"));
    assert_eq!(shifts(&schedule, "2028-02-01", 60), "02-01T00:00 a, 02-29T12:00 b, 03-30T11:00 c");
}

#[test]
fn only_active_turns_count_also_before_the_anchor() {
    let mut content = rota("2027-01-01", 1, "day");
    let layer = &mut content["layers"][0];
    layer["anchor"] = json!("2027-01-11");
    layer["rotation"]["advance"] = json!("active");
    layer["restrictions"] = json!([{"days": ["sun"], "from": "00:00", "to": "24:00", "to_day": "mon"}]);
    let expected = "01-04T00:00 b, 01-05T00:00 -, 01-10T00:00 c, 01-11T00:00 a, 01-12T00:00 -, 01-17T00:00 b";
    assert_eq!(shifts(&read(&content), "2027-01-04", 14), expected);
}

#[test]
fn overrides_apply_in_order_and_a_removed_person_falls_to_the_level_below() {
    let mut content = rota("2027-01-01", 1, "day");
    content["events"] = json!([{"person": "low", "start": "2027-01-01", "end": "2028-01-01", "level": -1}]);
    content["overrides"] = json!([
        {"from": "2027-01-01T12:00", "to": "2027-01-09", "person": "x", "replaces": "A"},
        {"from": "2027-01-01T18:00", "to": "2027-01-09", "person": "c", "add": true},
        {"from": "2027-01-04T06:00", "to": "2027-01-09", "person": null, "replaces": "x"},
    ]);
    content["removed"] = json!([{"person": "c", "from": "2027-01-02"}]);
    let expected = "01-01T00:00 a, 01-01T12:00 x, 01-01T18:00 c+x, 01-02T00:00 b, 01-03T00:00 low, 01-04T00:00 x, \
        01-04T06:00 -";
    assert_eq!(shifts(&read(&content), "2027-01-01", 4), expected);
}

#[test]
fn a_swap_exchanges_the_rest_of_a_running_shift_for_a_whole_one() {
    let mut content = rota("2027-01-01", 1, "day");
    let schedule = read(&content);
    let now = utc("2027-01-04T10:00");
    let swap = |person, at| schedule.swap(SwapSide { person: "a", at: now }, SwapSide { person, at: utc(at) }, now);
    content["overrides"] = swap("c", "2027-01-06T15:00").expect("both have one").map(|it| it.to_json()).into();
    assert_eq!(shifts(&read(&content), "2027-01-04", 3), "01-04T00:00 a, 01-04T10:00 c, 01-05T00:00 b, 01-06T00:00 a");
    assert!(matches!(swap("c", "2027-01-03T15:00"), Err(SwapError::Past)));
    assert!(matches!(swap("x", "2027-01-06"), Err(SwapError::NoShift(_))));
}

#[test]
fn an_error_names_its_place() {
    let errors = [
        json!({"zone": "Berlin"}),
        rota("2027-02-30", 1, "day"),
        rota("2027-01-01", i64::MAX, "week"),
        json!({"zone": "UTC", "layers": [{"start": "2027-01-01", "people": ["a", "b"]}]}),
        json!({"zone": "UTC", "layers": [{"start": "2027-01-01", "people": ["a\u{1b}"]}]}),
        json!({"zone": "UTC", "overrides": [{"from": "2027-01-01", "to": "2027-01-02"}]}),
        json!({"zone": "UTC", "layers": vec![&rota("2027-01-01", 1, "hour")["layers"][0]; 150]}),
    ];
    let messages = errors.map(|content| Schedule::from_json(&content).expect_err("it is invalid").to_string());
    expect![[r#"
        zone: `Berlin` is not a time zone such as Europe/Berlin
        layers[0]: `2027-02-30` is not a time such as 2026-01-31T09:00
        layers[0]: `every` must be from 1 to 10000
        layers[0]: `rotation` is missing or empty
        layers[0]: a name has 1 to 254 bytes, no control characters, and no space at either end
        overrides[0]: missing field `person`
        there may be at most 2500 turns and repetitions in a day"#]]
    .assert_eq(&messages.join("\n"));
}

#[test]
fn a_feed_joins_the_names_of_a_person_and_keeps_text_as_text() {
    let mut content = rota("2027-01-01", 1, "day");
    content["name"] = json!(format!("a;b,{}", "é".repeat(90)));
    let text = feed::calendar("A", &["b".to_owned()], &[("id".to_owned(), read(&content))], utc("2027-01-02"));
    assert!(text.contains("DTSTART:20270101T000000Z\r\nDTEND:20270103T000000Z\r\n"), "{text}");
    assert!(text.lines().all(|line| line.len() <= 75));
    assert!(text.replace("\r\n ", "").contains(&format!("SUMMARY:On call: a\\;b\\,{}\r\n", "é".repeat(90))));
}

#[test]
fn times_at_the_ends_of_the_range_have_answers() {
    for unit in ["hour", "month"] {
        let schedule = read(&rota("0001-01-01", 10_000, unit));
        for at in [Timestamp::MIN, Timestamp(i64::MAX - 1)] {
            assert_eq!(schedule.on_call(at).len(), 1, "{unit} {at}");
        }
    }
}

proptest! {
    /// The zones change their clocks by half an hour, by two hours, and by a whole day.
    #[test]
    fn a_rotation_has_one_person_at_every_instant_across_any_clock_change(
        (zone, before) in prop::sample::select(vec![
            ("Australia/Lord_Howe", "2027-10-01"),
            ("Antarctica/Troll", "2027-03-27"),
            ("Antarctica/Troll", "2027-10-30"),
            ("Pacific/Apia", "2011-12-29"),
        ]),
        hours in 1..30_i64,
        minute in 0..60,
    ) {
        let mut content = rota(&format!("2010-01-01T00:{minute:02}"), hours, "hour");
        content["zone"] = json!(zone);
        let schedule = read(&content);
        for shift in schedule.shifts(utc(before)..plus_days(utc(before), 3)) {
            prop_assert_eq!(shift.on_call.len(), 1);
            prop_assert_eq!(&schedule.on_call(shift.from), &shift.on_call);
            prop_assert_eq!(&schedule.on_call(shift.to.plus_millis(-1)), &shift.on_call);
        }
    }
}
