//! Tests that an event gets its own time, whatever its neighbours have and however its date is ordered.

use std::sync::Arc;

use vigil_ingest::{DateOrder, Dates, DecoderConfig, Format};

use crate::files::{check, events};
use crate::{decode_at, decoder_config};

const NOON: &str = "2026-08-01T12:00:00";
const ARRIVAL: &str = "2026-12-23";

#[test]
fn each_event_is_judged_by_its_own_fields() {
    let events = [
        (r#"{"TimeGenerated":"2026-08-01T12:00:00Z"}"#, NOON),
        (r#"{"event":{"datetime":"Sat Aug  1 12:00:00 2026"}}"#, NOON),
        (r#"{"event":{"time":1785585600}}"#, NOON),
        (r#"{"Received":"/Date(1785585600000)/"}"#, NOON),
        (r#"{"insertedAt":"2026-08-02T00:00:00Z","security_event_date":"2026-08-01T12:00:00Z"}"#, NOON),
        (r#"{"user":{"created_at":"2026-08-01T12:00:00Z"},"expiry_time":1785585600}"#, ARRIVAL),
        (r#"{"request_time":1785585600}"#, ARRIVAL),
        (r#"{"start":"2027-08-01T12:00:00Z"}"#, ARRIVAL),
        (r#"{"level":"info","msg":"exporting","start":"2026-08-01T12:00:00Z"}"#, ARRIVAL),
    ];
    let (lines, times): (Vec<_>, Vec<_>) = events.repeat(4).into_iter().unzip();
    check(Format::Ndjson, &lines.join("\n"), &times);
}

#[test]
fn devices_state_their_time_in_many_ways() {
    for line in [
        r#"logver=6 timestamp=1785592800 date=2026-08-01 time=14:00:00 tz="+0200" action=deny"#,
        r#"Aug  1 14:00:00 fw-1 fw: date=2026-08-01 time=14:00:00 tz="+0200" action=deny"#,
        r#"time="2026-08-01 14:00:00" tz=+0200 action=deny"#,
        "date=2026-08-01 time=14:00:00 eventtime=1785585600 action=deny",
        r#"{"time":"2026-08-01 12:00:00","timezone":"Asia/Tokyo"}"#,
        "CEF:0|Acme|Wall|1|7|denied|3|ACMEeventtime=1785585600 src=192.0.2.7",
        "0|Acme|Wall|1|7|denied|3|rt=1785585600000 src=192.0.2.7",
        "1,2026/08/01 14:00:00,0072,SYSTEM,ha,1,2026/08/01 14:00:00,,change,,0,0,general,high,Passive,8,2026-08-01T14:00:00.5+02:00",
        "Event [7] [1-1] [2026-08-01T12:00:00Z] [connected]",
    ] {
        check(Format::Detect, line, &[NOON]);
    }
}

/// Returns the months and days of a file's events. Each line is `template` with one of the dates.
fn days(config: &DecoderConfig, template: &str, dates: &[&str], today: &str) -> String {
    let head = if config.format == Format::Csv { "Time,text\n" } else { "" };
    let lines: String = dates.iter().map(|date| template.replace("DATE", &format!("{date} 10:00:00")) + "\n").collect();
    let now = format!("2026-{today}T10:00:01Z").parse().expect("a time");
    let outcome = decode_at(config, &[head.as_bytes(), lines.as_bytes()], now);
    outcome.records().iter().map(|record| record.time().to_string()[5..10].to_owned()).collect::<Vec<_>>().join(" ")
}

const TEMPLATES: [(Format, &str); 5] = [
    (Format::Detect, "DATE INFO x"),
    (Format::Log, "DATE x"),
    (Format::Csv, "DATE,x"),
    (Format::Ndjson, r#"{"time":"DATE"}"#),
    (Format::Cef, "CEF:0|a|b|1|7|x|3|rt=DATE"),
];

#[test]
fn a_live_date_is_read_as_near_to_its_arrival() {
    for (format, template) in TEMPLATES {
        let days = |dates: &[&str], today| days(&decoder_config(format), template, dates, today);
        assert_eq!(days(&["05/12/2026"], "12-05"), "12-05", "{template}");
        assert_eq!(days(&["12/05/2026"], "12-05"), "12-05", "{template}");
        assert_eq!(days(&["05/05/2026", "06/05/2026"], "05-06"), "05-05 05-06", "{template}");
        assert_eq!(days(&["05/11/2026", "05/12/2026"], "12-05"), "05-11 05-12", "an old file: {template}");
    }
    for (format, template) in &TEMPLATES[..3] {
        assert_eq!(days(&decoder_config(*format), template, &["05/12/2026", "05/13/2026"], "12-05"), "05-12 05-13");
    }
}

#[test]
fn the_order_is_remembered_for_the_next_file_or_can_be_stated() {
    for (format, template) in TEMPLATES {
        let remembering = DecoderConfig { dates: Dates::Remembered(Arc::default()), ..decoder_config(format) };
        assert_eq!(days(&remembering, template, &["30/03/2026"], "12-05"), "03-30", "{template}");
        assert_eq!(days(&remembering, template, &["01/04/2026"], "12-05"), "04-01", "{template}");
        let stated = DecoderConfig { dates: Dates::Stated(DateOrder::Month), ..decoder_config(format) };
        assert_eq!(days(&stated, template, &["05/12/2026"], "12-05"), "05-12", "{template}");
    }
}

#[test]
fn times_that_cannot_be_placed_are_reported() {
    let zone = jiff::tz::TimeZone::get("Europe/Berlin").unwrap();
    let config = DecoderConfig { zone, ..decoder_config(Format::Detect) };
    let notes = |day: &str, times: [&str; 3]| {
        let log = times.map(|time| format!("{day}{time}:00 INFO up\n")).concat();
        vigil_ingest::assumptions(log.as_bytes(), &config, crate::NOW).concat()
    };
    assert!(notes("", ["10:00", "11:00", "12:00"]).contains("no date"));
    assert!(notes("2026-10-25 ", ["04:00", "02:30", "05:00"]).contains("repeats in autumn"));
    assert_eq!(notes("2026-10-25 ", ["02:50", "02:10", "03:00"]), "");
}

#[test]
fn a_stated_zone_or_half_day_counts() {
    for time in ["21:00:00 Asia/Tokyo", "09:00:00 -03", "01:00:00 p.m. +0100"] {
        check(Format::Log, &format!("2026-08-01 {time} INFO up"), &[NOON]);
    }
    for time in ["21:00:00", "12:00:00 UTC"] {
        check(Format::Cef, &format!("CEF:0|V|P|1|e|n|1|rt=Aug 01 2026 {time} dtz=Asia/Tokyo"), &[NOON]);
    }
    check(Format::Syslog, "<13>Aug  1 12:00:00 h LEEF: 1.0|V|P|1|e|src=1.2.3.4#011usrName=a", &["source.ip user.name"]);
    check(Format::Ndjson, r#"{"job":4,"Records":[{"eventTime":"2026-08-01T12:00:00Z"}]}"#, &["job 2026-08-01T12"]);
}

#[test]
fn a_time_after_a_date_needs_no_leading_zeros() {
    let log = "20260801-23:1:5:778|Steps|7|a\n20260801-23:1:15:778|Steps|7|b\n20260801-23:11:5:778|Steps|7|c\n";
    let times = ["2026-08-01T23:01:05.778", "2026-08-01T23:01:15.778", "2026-08-01T23:11:05.778"];
    check(Format::Detect, log, &times);
}

#[test]
fn the_creation_of_what_a_line_is_about_does_not_backdate_it() {
    for name in ["created_at", "createdAt", "created", "started_at", "data.created_at"] {
        let line = format!(r#"{{"level":"info","msg":"order shipped","{name}":"2026-08-01T12:00:00Z"}}"#);
        assert!(events(Format::Ndjson, &line)[0].starts_with(ARRIVAL), "{name}");
    }
    assert!(events(Format::Logfmt, "level=info msg=shipped created_at=2026-08-01T12:00:00Z")[0].starts_with(ARRIVAL));
    for line in [
        r#"{"levelname":"INFO","msg":"a record of Python","created":1785585600.25}"#,
        r#"{"level":"info","msg":"shipped","logTimestamp":"2026-08-01T12:00:00Z"}"#,
        r#"{"action":"repo.destroy","created_at":"2026-08-01T12:00:00Z"}"#,
    ] {
        assert!(events(Format::Ndjson, line)[0].starts_with(NOON), "{line}");
    }
}

#[test]
fn a_configured_time_field_overrides_the_creation_of_a_windows_event() {
    let event = r#"{"date":"2026-08-01T12:00:00Z","ProviderName":"P","EventID":7036,"Channel":"System",
        "TimeCreated":"2026-01-02 05:04:05 +0200"}"#;
    let time_by = |field: Option<&str>| {
        let config = DecoderConfig { time_field: field.map(str::to_owned), ..DecoderConfig::default() };
        decode_at(&config, &[event.as_bytes()], crate::NOW).records()[0].time().to_string()
    };
    assert_eq!(time_by(Some("date")), "2026-08-01T12:00:00Z");
    assert_eq!(time_by(None), "2026-01-02T03:04:05Z");
    assert_eq!(time_by(Some("missing")), "2026-01-02T03:04:05Z");
}
