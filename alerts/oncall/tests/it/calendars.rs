//! Imports of iCalendar files.

use expect_test::expect;
use vigil_oncall::import::{ImportError, Imported, Options, import};

use super::{shifts, utc};

/// Imports events whose lines are separated by `|`.
fn read(head: &str, events: &[&str]) -> Result<Imported, ImportError> {
    let events: Vec<String> = events.iter().map(|event| format!("BEGIN:VEVENT|UID:1|{event}|END:VEVENT")).collect();
    let text = format!("\u{feff}BEGIN:VCALENDAR|{head}|{}|END:VCALENDAR", events.join("|"));
    import(&[&text.replace('|', "\r\n")], &Options::default())
}

fn shifts_of(events: &[&str], from: &str, days: i64) -> String {
    shifts(&read("", events).expect("it is valid").schedule, from, days)
}

#[test]
fn rules_select_their_days() {
    for (rule, expected) in [
        ("WEEKLY;INTERVAL=2;BYDAY=FR,SU;COUNT=4", "01-01 01-03 01-15 01-17"),
        ("WEEKLY;INTERVAL=2;BYDAY=FR,SU;WKST=SU;UNTIL=20270124", "01-01 01-10 01-15 01-24"),
        ("MONTHLY;BYDAY=1FR,-1MO;UNTIL=20270205T090000Z", "01-01 01-25 02-05"),
        ("MONTHLY;BYMONTHDAY=1,30;COUNT=4", "01-01 01-30 02-01 03-01"),
        ("MONTHLY;BYDAY=TH,FR;BYSETPOS=1,-2;COUNT=3", "01-01 01-28 02-04"),
        ("YEARLY;BYWEEKNO=2,53;BYDAY=FR", "01-01 01-15"),
        ("YEARLY;BYYEARDAY=1,-2", "01-01 12-30"),
        ("HOURLY;INTERVAL=40;COUNT=3", "01-01 01-03 01-04"),
    ] {
        let event = format!("SUMMARY:a|DTSTART:20270101T090000Z|DURATION:PT1H|RRULE:FREQ={rule}");
        let found = shifts_of(&[&event], "2027-01-01", 365);
        let days: Vec<&str> = found.split(", ").filter(|shift| shift.ends_with('a')).map(|shift| &shift[..5]).collect();
        assert_eq!(days.join(" "), expected, "{rule}");
    }
}

#[test]
fn a_repeated_event_keeps_its_wall_clock_end_and_a_single_one_its_exact_hours() {
    let weekly = "SUMMARY:a|DTSTART;TZID=Europe/Oslo:20271004T090000|DTEND:20271011T070000Z|RRULE:FREQ=WEEKLY;COUNT=5";
    assert_eq!(shifts_of(&[weekly], "2027-10-20", 30), "10-20T00:00 a, 11-08T08:00 -");
    let once = "SUMMARY:a|DTSTART;TZID=Europe/Oslo:20271030T200000|DURATION:PT12H";
    assert_eq!(shifts_of(&[once], "2027-10-31", 1), "10-31T00:00 a, 10-31T06:00 -");
}

#[test]
fn occurrences_are_deleted_added_and_edited() {
    let events = [
        "SUMMARY:a|DTSTART;VALUE=DATE:20270101|RRULE:FREQ=DAILY;COUNT=6|EXDATE;VALUE=DATE:20270102|RDATE:20270108",
        "SUMMARY:b|RECURRENCE-ID;TZID=Tokyo Standard Time:20270103T000000|SEQUENCE:2|DTSTART:20270103",
        "SUMMARY:outdated|RECURRENCE-ID:20270103|SEQUENCE:1|DTSTART:20270103",
        "SUMMARY:c|RECURRENCE-ID;RANGE=THISANDFUTURE:20270105|DTSTART:20270106",
    ];
    let expected = "01-01T00:00 a, 01-02T00:00 -, 01-03T00:00 b, 01-04T00:00 a, 01-05T00:00 -, 01-06T00:00 c, \
        01-08T00:00 -, 01-09T00:00 c, 01-10T00:00 -";
    assert_eq!(shifts_of(&events, "2027-01-01", 20), expected);
}

#[test]
fn a_zone_is_found_by_any_name_or_by_its_definition() {
    let definition = "BEGIN:VTIMEZONE|TZID:(UTC-05:00) Here\\, there|\
        BEGIN:STANDARD|DTSTART:16010101T020000|TZOFFSETTO:-0500|RRULE:FREQ=YEARLY;BYDAY=1SU;BYMONTH=11|END:STANDARD|\
        BEGIN:DAYLIGHT|DTSTART:16010101T020000|TZOFFSETTO:-0400|\
        RRULE:FREQ=YEARLY;BYDAY=SU;BYMONTH=3;BYMONTHDAY=8,9,10,11,12,13,14|END:DAYLIGHT|END:VTIMEZONE";
    for id in ["Eastern Standard Time", "/example.org/2005_1/America/New_York", "\"(UTC-05:00) Here, there\""] {
        let event = format!("SUMMARY:a|DTSTART;TZID={id}:20270101T090000|DURATION:PT1H|RRULE:FREQ=DAILY");
        let found = shifts(&read(definition, &[&event]).expect(id).schedule, "2027-03-13T14:00", 1);
        assert_eq!(found, "03-13T14:00 a, 03-13T15:00 -, 03-14T13:00 a", "{id}");
    }
}

#[test]
fn the_person_comes_from_the_summary_or_from_the_attendee_of_pagerduty() {
    let events = [
        "SUMMARY:On Call - Ana Lima - Shop|ATTENDEE:ana@example.com|DTSTART:20270101|DTEND:20270103",
        "BEGIN:VALARM|SUMMARY:reminder|END:VALARM|SUMMARY:[L2] B| o|DTSTART:20270102",
    ];
    assert_eq!(shifts_of(&events, "2027-01-01", 2), "01-01T00:00 ana@example.com, 01-02T00:00 bo");
}

#[test]
fn what_cannot_be_represented_is_refused_or_reported() {
    let outcomes = [
        "DTSTART;TZID=Nowhere:20270101T090000",
        "DTSTART:20270101T090000+0100",
        "DTSTART:20270101|RRULE:FREQ=YEARLY;RSCALE=HEBREW",
        "DTSTART:20270101|RRULE:FREQ=DAILY|EXRULE:FREQ=WEEKLY",
        "DTSTART:20270101|RRULE:FREQ=MINUTELY;BYSECOND=1,2",
        "DTSTART:20270101|DURATION:P300D|RRULE:FREQ=MINUTELY",
        "DTSTART:20270101|BEGIN:VALARM",
        "DTSTART:20270101T090000Z|DURATION:P1D|RECURRENCE-ID:20270101T090000Z|RRULE:FREQ=DAILY",
        "DTSTART:20270101T090000",
    ]
    .map(|event| match read("", &[&format!("SUMMARY:a|{event}")]) {
        Ok(imported) => imported.warnings.join("\n"),
        Err(error) => format!("error: {error}"),
    });
    expect![[r#"
        error: line 6: `Nowhere` is not a time zone such as Europe/Berlin
        error: line 6: `20270101T090000+0100` is not a time such as 20260131T090000
        error: line 7: `RSCALE=HEBREW` in the recurrence rule is invalid or not supported
        error: line 3: EXRULE is not supported; use EXDATE
        error: line 7: there may be at most 2500 repetitions in a day
        error: events: there may be at most 100000 repetitions to examine for one instant
        error: line 8: this END does not match the last BEGIN
        the event on line 3 counts only once, because it has a RECURRENCE-ID
        dates and times without a zone are read in UTC, because no zone was chosen
        the event on line 3 is left out, because it has no end after its start"#]]
    .assert_eq(&outcomes.join("\n"));
}

#[test]
fn only_old_single_events_are_dropped_to_save_space() {
    let events =
        ["SUMMARY:old|DTSTART:20200101", "SUMMARY:a|DTSTART:20200101|RRULE:FREQ=DAILY", "SUMMARY:b|DTSTART:20270101"];
    let mut imported = read("X-WR-TIMEZONE:UTC", &events).expect("it is valid");
    imported.shorten(10_000, utc("2027-01-09"));
    assert_eq!(imported.schedule.people().len(), 3);
    imported.shorten(10, utc("2027-01-09"));
    assert_eq!(Vec::from_iter(imported.schedule.people()), ["a", "b"]);
    assert!(!imported.content.to_string().contains("old") && imported.warnings.len() == 1);
}
