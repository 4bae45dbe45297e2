//! Imports from PagerDuty and Grafana OnCall.

use serde_json::{Value, json};
use vigil_model::zone::Zone;
use vigil_oncall::import::{ImportError, Imported, Options, import};

use super::shifts;

fn read(files: &[Value]) -> Result<Imported, ImportError> {
    let texts: Vec<String> = files.iter().map(Value::to_string).collect();
    let options = Options { people: [("A@example.com".to_owned(), "a".to_owned())].into(), ..Options::default() };
    import(&texts.iter().map(String::as_str).collect::<Vec<_>>(), &options)
}

/// `computed` is whom PagerDuty has on call at the weekend.
fn pagerduty(computed: &str) -> Imported {
    let user = |name: &str| json!({"id": format!("P{name}"), "summary": name});
    let layer = |names: &[&str], restrictions: Value| {
        json!({
            "start": "2027-01-01T00:00:00Z", "end": null, "rotation_virtual_start": "2027-01-04T09:00:00+01:00",
            "rotation_turn_length_seconds": 604_800, "restrictions": restrictions,
            "users": Value::from_iter(names.iter().map(|name| json!({"user": user(name)}))),
        })
    };
    let weekend = json!({
        "type": "weekly_restriction", "start_day_of_week": 6, "start_time_of_day": "08:00:00",
        "duration_seconds": 48 * 3600,
    });
    let entry = json!({"start": "2027-04-03T06:00:00Z", "end": "2027-04-05T06:00:00Z", "user": user(computed)});
    let schedule = json!({"schedule": {
        "name": "Shop", "time_zone": "Europe/Oslo", "final_schedule": {"rendered_schedule_entries": [entry]},
        "schedule_layers": [layer(&["W"], json!([weekend])), layer(&["Ana", "B"], json!([]))],
    }});
    let overrides = json!([{"start": "2027-04-06T00:00:00Z", "end": "2027-04-09T00:00:00Z", "user": user("X")}]);
    let users = json!({"users": [{"id": "PAna", "email": "a@example.com"}], "more": false});
    read(&[schedule, json!({ "overrides": overrides }), users]).expect("it is valid")
}

#[test]
fn the_first_layer_of_pagerduty_wins_and_the_result_is_compared_with_its_own() {
    let imported = pagerduty("W");
    let expected = "04-03T00:00 a, 04-03T06:00 w, 04-05T06:00 a, 04-05T07:00 b, 04-06T00:00 x";
    assert_eq!(shifts(&imported.schedule, "2027-04-03", 4), expected);
    assert_eq!(imported.warnings, [""; 0]);
    assert!(pagerduty("B").warnings[0].starts_with("PagerDuty has b on call on Sat 2027-04-03 08:00"));
}

/// Returns a daily rotation of three on weekdays. `computed` has PagerDuty's shifts, from and to a day of January.
fn weekday_export(computed: &[(u8, u8, &str)]) -> Value {
    let day = |day: u8| format!("2027-01-{day:02}T00:00:00Z");
    let entry = |&(from, to, id): &(u8, u8, &str)| json!({"start": day(from), "end": day(to), "user": {"id": id}});
    let weekdays = json!({
        "type": "weekly_restriction", "start_day_of_week": 1, "start_time_of_day": "00:00:00",
        "duration_seconds": 5 * 86_400,
    });
    let users = ["a", "b", "c"].map(|id| json!({"user": {"id": id}}));
    let layer = json!({
        "start": day(4), "rotation_virtual_start": day(4), "rotation_turn_length_seconds": 86_400,
        "restrictions": [weekdays], "users": users,
    });
    let entries = Value::from_iter(computed.iter().map(entry));
    json!({"time_zone": "UTC", "schedule_layers": [layer], "final_schedule": {"rendered_schedule_entries": entries}})
}

fn read_in(export: &Value, zone: &str) -> Imported {
    let options = Options { zone: Some(Zone::named(zone).expect("a zone")), ..Options::default() };
    import(&[&export.to_string()], &options).expect("it is valid")
}

#[test]
fn the_shifts_of_pagerduty_decide_whether_a_weekend_moves_the_rotation_on() {
    for monday in ["b", "c"] {
        let imported = read_in(&weekday_export(&[(8, 9, "b"), (11, 12, monday)]), "UTC");
        assert_eq!(shifts(&imported.schedule, "2027-01-11", 1), format!("01-11T00:00 {monday}"));
        assert_eq!(imported.warnings, ["the export ends on Tue 2027-01-12 00:00 UTC, so it lacks any later overrides"]);
    }
    assert!(read_in(&weekday_export(&[(8, 9, "b")]), "UTC").warnings[1].contains("assumed to count"));
}

#[test]
fn a_difference_within_a_shift_or_a_gap_of_pagerduty_is_reported() {
    let warning = |computed: &[(u8, u8, &str)]| read_in(&weekday_export(computed), "UTC").warnings.remove(1);
    assert!(warning(&[(4, 8, "a")]).starts_with("PagerDuty has a on call on Tue 2027-01-05"));
    assert!(warning(&[(4, 5, "a"), (6, 7, "c")]).starts_with("PagerDuty has nobody on call on Tue 2027-01-05"));
}

#[test]
fn choosing_a_zone_moves_no_shift_of_an_export_that_names_its_own() {
    let grafana = json!([
        {"id": "S1", "type": "calendar", "time_zone": "UTC"},
        {"schedule": "S1", "type": "single_event", "start": "2027-01-05T09:00:00", "duration": 3600, "users": ["A"]},
    ]);
    for export in [weekday_export(&[]), grafana] {
        let shifts_in = |zone| shifts(&read_in(&export, zone).schedule, "2027-01-04", 14);
        assert_eq!(shifts_in("Asia/Tokyo"), shifts_in("UTC"));
    }
}

/// Imports a daily rotation of three with some fields changed, and further objects.
fn grafana(kind: &str, changes: &Value, more: &[Value]) -> Result<Imported, ImportError> {
    let mut shift = json!({
        "id": "O1", "type": "rolling_users", "time_zone": null, "level": 1, "start": "2027-01-04T09:00:00",
        "duration": 86_400, "frequency": "daily", "interval": 1, "by_day": null, "rolling_users": [["A"], ["B"], ["C"]],
    });
    shift.as_object_mut().expect("an object").extend(changes.as_object().cloned().expect("an object"));
    let schedule = json!({"id": "S1", "name": "Shop", "type": kind, "time_zone": "Asia/Tokyo", "shifts": ["O1"]});
    let users = json!([{"id": "A", "username": "ana", "email": "a@example.com"}, {"id": "B", "username": "b"}]);
    read(&[json!([schedule]), json!([shift]), users, json!(more)].map(|list| json!({"next": null, "results": list})))
}

#[test]
fn the_rotations_of_grafana_keep_their_order() {
    for (changes, days, expected) in [
        (json!({"start_rotation_from_user_index": 2}), 3, "01-04 c, 01-05 a, 01-06 b"),
        (json!({"by_day": ["MO", "TU"]}), 15, "01-04 a, 01-05 b, 01-06 -, 01-11 c, 01-12 a, 01-13 -, 01-18 b"),
        (
            json!({"frequency": "weekly", "week_start": "MO", "by_day": ["TU", "WE"], "until": "2027-01-19T00:00:00"}),
            30,
            "01-04 -, 01-05 a, 01-07 -, 01-12 b, 01-14 -, 01-19 c, 01-20 -",
        ),
        (json!({"type": "recurrent_event", "users": ["A", "B"], "interval": 2}), 3, "01-04 a+b, 01-05 -, 01-06 a+b"),
    ] {
        let imported = grafana("calendar", &changes, &[]).expect("it is valid");
        assert_eq!(shifts(&imported.schedule, "2027-01-04", days).replace("T00:00", ""), expected, "{changes}");
    }
}

#[test]
fn a_web_schedule_of_grafana_is_in_utc_and_has_its_own_overrides_and_swaps() {
    let exception = |schedule, start| json!({"schedule": schedule, "type": "override", "start": start, "duration": 3600, "users": ["C"]});
    let swap = json!({
        "schedule": "S1", "status": "taken", "beneficiary": "A", "benefactor": "B",
        "swap_start": "2027-01-04T20:00:00.000000Z", "swap_end": "2027-01-06T00:00:00.000000Z",
    });
    let more = [exception("S1", "2027-01-04T12:00:00"), exception("S2", "2027-01-04T15:00:00"), swap];
    let imported = grafana("web", &json!({}), &more).expect("it is valid");
    let expected = "01-04T00:00 -, 01-04T09:00 a, 01-04T12:00 c, 01-04T13:00 a, 01-04T20:00 b";
    assert_eq!(shifts(&imported.schedule, "2027-01-04", 1), expected);
    assert_eq!(imported.warnings, ["the user C is named by id; add every page of /api/v1/users"]);
}

#[test]
fn an_incomplete_or_ambiguous_export_is_refused() {
    assert!(matches!(grafana("web", &json!({"id": "O2"}), &[]), Err(ImportError::MissingShift(_))));
    assert!(matches!(grafana("web", &json!({}), &[json!({"id": "S2", "type": "web"})]), Err(ImportError::Select(_))));
    assert!(matches!(grafana("ical", &json!({}), &[]), Err(ImportError::Unsupported { .. })));
}

#[test]
fn final_shifts_become_events() {
    let shift =
        json!({"user_username": "B", "shift_start": "2027-01-04T09:00:00Z", "shift_end": "2027-01-05T00:00:00Z"});
    let imported = read(&[json!({"results": [shift], "next": "https://example.com/?page=2"})]).expect("it is valid");
    assert_eq!(shifts(&imported.schedule, "2027-01-04", 1), "01-04T00:00 -, 01-04T09:00 b");
    assert!(imported.warnings[0].contains("next page"));
}

#[test]
fn an_override_of_grafana_without_users_is_not_lost_silently() {
    let with = |groups: Value| {
        let changes = json!({"type": "override", "frequency": null, "users": [], "rolling_users": groups});
        grafana("calendar", &changes, &[]).expect("it is valid")
    };
    assert_eq!(shifts(&with(json!([["A"]])).schedule, "2027-01-04", 1), "01-04T00:00 a");
    assert!(with(Value::Null).warnings[0].contains("is left out"));
}
