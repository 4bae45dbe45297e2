//! Tests that what ordinary senders write is read as they mean it.

use vigil_ingest::protocols::bulk::bulk;
use vigil_ingest::{Batch, DecoderConfig, Format, Writer, read_zone};
use vigil_model::common::CommonField;
use vigil_model::{Class, Record, Records, Timestamp, Value};

use crate::files::check;
use crate::{NOW, decode, decode_at, decoder_config};

#[test]
fn numbers_that_json_lacks_are_kept() {
    let event = r#"{"time":"2026-03-04T05:06:07Z", "a": NaN, "b": [Infinity], "c": -Infinity, "d": "NaN here"}"#;
    let bodies = [
        event.to_owned(),
        format!("[{event}]"),
        format!(r#"{{"Records":[{event}]}}"#),
        format!("2026-03-04T05:06:07Z stdout F {event}"),
        format!("<13>Mar  4 05:06:07 web-1 shop: {event}"),
    ];
    for body in bodies {
        check(Format::Detect, &body, &["a=Str(NaN) b=List([Str(Infinity)]) c=Str(-Infinity) d=Str(NaN here)"]);
    }
}

#[test]
fn naming_one_field_leaves_the_others_detected() {
    let event = br#"{"UtcTime":"2026-03-04T05:06:07Z","Message":"denied","LevelDisplayName":"Warning"}"#;
    let usual = decoder_config(Format::Detect);
    let with_time = DecoderConfig { time_field: Some("UtcTime".into()), ..usual.clone() };
    let with_message = DecoderConfig { message_field: Some("Message".into()), ..usual.clone() };
    assert_eq!(decode(&with_time, &[event]), decode(&usual, &[event]));
    assert_eq!(decode(&with_message, &[event]), decode(&usual, &[event]));
}

#[test]
fn bulk_requests_of_loggers_and_syslog_daemons_get_time_level_and_message() {
    for document in [
        r#"{"message":"denied","priority":"err","timereported":"2026-03-04T05:06:07Z","timegenerated":"2026-03-04T06:00:00Z"}"#,
        r#"{"MESSAGE":"denied","PRIORITY":"err","@timestamp":"2026-03-04T05:06:07Z"}"#,
        r#"{"Message":"denied","Level":"Error","UtcTime":"2026-03-04T05:06:07Z"}"#,
    ] {
        let body = format!("{{\"index\":{{\"_index\":\"a\"}},\"attempts\":0}}\n{document}\n");
        let mut batch = Batch::new(Class::Logs);
        bulk(body.as_bytes(), None, &mut Writer::new(decoder_config(Format::Detect)), NOW, &mut batch).unwrap();
        let chunks = batch.take_rest();
        let event = chunks.iter().flat_map(Records::iter).flatten().next().unwrap();
        assert_eq!(event.time().to_string(), "2026-03-04T05:06:07Z");
        assert_eq!(event.get("level"), Some(Value::Str("error")));
        assert_message_is_stored_once(&event);
        let sent: serde_json::Map<_, _> = serde_json::from_str(document).unwrap();
        for (name, value) in sent.iter().filter(|(name, _)| *name != "@timestamp") {
            assert_eq!(event.get(name), value.as_str().map(Value::Str), "{name}");
        }
    }
}

#[test]
fn a_message_that_rules_know_by_its_own_name_keeps_it() {
    let outcome = decode(&decoder_config(Format::Detect), &[br#"{"displayMessage":"denied"}"#]);
    assert_eq!(outcome.records()[0].get("displayMessage"), Some(Value::Str("denied")));
    assert_message_is_stored_once(&outcome.records()[0]);
}

fn assert_message_is_stored_once(event: &Record<'_>) {
    let (_, message) = CommonField::Message.find(|name| event.get(name)).expect("a message");
    assert_eq!(message, Value::Str("denied"));
    assert_eq!(event.fields().filter(|(_, value)| *value == message).count(), 1);
}

/// Returns the times of day in UTC of lines from Berlin. `@` in `line` stands for each of the `clocks`.
fn in_utc(line: &str, clocks: &[&str], now: &str) -> Vec<String> {
    let config = DecoderConfig { zone: read_zone("Europe/Berlin").expect("a zone"), ..decoder_config(Format::Detect) };
    let body: String = clocks.iter().map(|clock| line.replace('@', clock) + "\n").collect();
    let outcome = decode_at(&config, &[body.as_bytes()], now.parse::<Timestamp>().expect("a time"));
    outcome.records().iter().map(|record| record.time().to_string()[11..19].to_owned()).collect()
}

#[test]
fn a_step_back_selects_the_second_occurrence_of_an_hour() {
    let later = "2026-12-01T00:00:00Z";
    let clocks = ["02:30:00", "02:29:58", "02:59:59", "02:00:01", "02:59:58", "02:00:02", "02:45:00", "03:00:00"];
    let times = ["00:30:00", "00:29:58", "00:59:59", "01:00:01", "00:59:58", "01:00:02", "01:45:00", "02:00:00"];
    for line in ["2026-10-25 @ INFO x", r#"{"time":"2026-10-25 @"}"#, "Oct 25 @ web-1 shop: x"] {
        assert_eq!(in_utc(line, &clocks, later), times, "{line}");
        assert_eq!(in_utc(line, &["02:10:00"], "2026-10-25T01:10:01Z"), ["01:10:00"], "{line}");
    }
    assert_eq!(in_utc("2026-10-25 @+02:00 INFO x", &["02:59:59", "02:00:01"], later), ["00:59:59", "00:00:01"]);
}

#[test]
fn a_file_with_the_newest_line_first_has_the_second_occurrence_first() {
    let clocks = ["05:00:00", "04:50:00", "02:50:00", "02:10:00", "02:51:00", "02:11:00", "01:50:00"];
    let times = ["04:00:00", "03:50:00", "01:50:00", "01:10:00", "00:51:00", "00:11:00", "23:50:00"];
    assert_eq!(in_utc("2026-10-25 @ INFO x", &clocks, "2026-12-01T00:00:00Z"), times);
}

#[test]
fn scientific_notation_is_a_number_and_an_id_is_not() {
    let outcome = decode(&decoder_config(Format::Csv), &[b"a;b;c;d;e\n1.25E+01;-1,25e1;5E-01;12E4;1234E-56\n"]);
    let values =
        [Value::Float(12.5), Value::Float(-12.5), Value::Float(0.5), Value::Str("12E4"), Value::Str("1234E-56")];
    assert_eq!(outcome.records()[0].fields().map(|(_, value)| value).collect::<Vec<_>>(), values);
}

#[test]
fn serial_dates_are_times_in_a_column_that_is_named_so() {
    for table in ["Timestamp,n\n46085.75,1", "Datum;n\n46085,75;1", "Date,Time\n46085,0.75", "Date,Time\n46085,18:00"] {
        check(Format::Csv, table, &["2026-03-04T18:00:00Z"]);
    }
    check(Format::Csv, "response_time,Time (ms)\n46085,46086", &["response_time=Int(46085) (ms)=Int(46086)"]);
}
