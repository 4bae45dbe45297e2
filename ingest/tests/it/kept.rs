//! Tests that oversized and unparsable events are still stored.

use expect_test::expect;
use proptest::prelude::*;
use serde_json::json;
use vigil_ingest::limits::LINE_BYTES_MAX;
use vigil_ingest::{DecoderConfig, Format};
use vigil_model::Value;
use vigil_model::limits::RECORD_BYTES_MAX;

use crate::{Outcome, decode, decoder_config, show};

fn lenient(format: Format) -> DecoderConfig {
    DecoderConfig { lenient: true, ..decoder_config(format) }
}

fn length(outcome: &Outcome, name: &str) -> Option<usize> {
    outcome.records()[0].get(name).and_then(|value| value.as_str().map(str::len))
}

#[test]
fn a_large_event_keeps_its_fields_and_says_how_long_it_was() {
    let request = "a".repeat(900_000);
    let response = "b".repeat(200_000);
    let event =
        json!({"verb": "update", "requestObject": {"data": request}, "responseObject": {"data": response}, "n": 5});
    let line = event.to_string();
    for format in [Format::Ndjson, Format::Json] {
        let outcome = decode(&decoder_config(format), &[line.as_bytes()]);
        let record = &outcome.records()[0];
        assert_eq!((record.get("verb"), record.get("n")), (Some(Value::Str("update")), Some(Value::Int(5))));
        assert_eq!(record.get("truncated"), Some(Value::Bool(true)));
        let lengths = (length(&outcome, "requestObject.data"), length(&outcome, "responseObject.data"));
        assert!(lengths.0 == lengths.1 && lengths.0 > Some(130_000), "{lengths:?}");
        let Some(Value::Int(original)) = record.get("original_length") else { panic!("it says how long it was") };
        assert!((1_100_000..1_100_200).contains(&original), "{original}");
    }
}

#[test]
fn names_that_the_mark_needs_are_moved() {
    let line = json!({"truncated": "own", "message": "x".repeat(RECORD_BYTES_MAX)}).to_string();
    let outcome = decode(&decoder_config(Format::Ndjson), &[line.as_bytes()]);
    let record = &outcome.records()[0];
    let own = (record.get("truncated"), record.get("truncated_"));
    assert_eq!(own, (Some(Value::Bool(true)), Some(Value::Str("own"))));
}

#[test]
fn the_beginning_of_an_overlong_line_is_kept() {
    let long = "é".repeat(LINE_BYTES_MAX / 2 + 500);
    let body = format!("first\n{long}\nlast");
    for format in [Format::Lines, Format::Ndjson, Format::Syslog, Format::Docker, Format::Gelf] {
        let pieces: Vec<_> = body.as_bytes().chunks(100_003).collect();
        let outcome = decode(&lenient(format), &pieces);
        assert_eq!((outcome.accepted, outcome.rejects.count()), (3, 0), "{format:?}");
        let record = &outcome.records()[1];
        let Some(Value::Int(original)) = record.get("original_length") else { panic!("{format:?}") };
        assert!((long.len()..long.len() + 200).contains(&(original as usize)), "{format:?} {original}");
        assert_eq!(record.get("parse_error").is_some(), format != Format::Lines, "{format:?}");
        let message = record.get("message").and_then(|value| value.as_str()).expect("a message");
        assert!(message.len() > 260_000 && message.chars().all(|sign| sign == 'é'), "{format:?}");
    }
}

#[test]
fn events_that_fit_no_record_are_text_in_lenient_mode() {
    let deep = format!("{{\"a\":{}{}}}", "[".repeat(40), "]".repeat(40));
    let cri = format!("2026-08-01T12:00:00Z stdout F {deep}");
    let docker = json!({"log": format!("{deep}\n"), "stream": "stdout", "time": "2026-08-01T12:00:00Z"}).to_string();
    let array = format!("[{deep},{deep}]");
    for (format, body, events) in [
        (Format::Ndjson, &deep, 1),
        (Format::Gelf, &deep, 1),
        (Format::JsonArray, &array, 2),
        (Format::Cri, &cri, 1),
        (Format::Docker, &docker, 1),
    ] {
        let outcome = decode(&lenient(format), &[body.as_bytes()]);
        assert_eq!((outcome.accepted, outcome.rejects.count()), (events, 0), "{format:?}");
        let record = &outcome.records()[0];
        assert_eq!(record.get("message"), Some(Value::Str(&deep)), "{format:?}");
        let why = record.get("parse_error").and_then(|value| value.as_str()).unwrap_or_default();
        assert!(why.ends_with("objects and lists nest deeper than 32"), "{format:?} {why}");
    }
}

#[test]
fn a_truncated_character_loses_no_event() {
    let json = r#"{"message":"cut \ud83d","\ude00":[{"a":"\ud83d\ude00\ud83d"}],"n":99999999999999999999}"#;
    let fields = "{\"message\": Str(\"cut \u{fffd}\"), \"n\": Str(\"99999999999999999999\"), \"\u{fffd}\": List([Str(\"{\\\"a\\\":\\\"😀\u{fffd}\\\"}\")])}";
    for (format, body) in [
        (Format::Ndjson, json.to_owned()),
        (Format::JsonArray, format!("[{json}]")),
        (Format::Gelf, json.replace("message", "short_message")),
        (Format::Cri, format!("1970-01-01T00:00:01Z stdout F {json}")),
    ] {
        let shown = show(&decoder_config(format), body).replace(", \"stream\": Str(\"stdout\")", "");
        assert_eq!(shown.trim_start_matches("arrived "), format!("1970-01-01T00:00:01Z {fields}\n"), "{format:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn every_line_is_an_event_in_lenient_mode(
        lines in prop::collection::vec("[ -~é]{1,40}", 1..8),
        format in prop::sample::select(vec![Format::Ndjson, Format::Lines, Format::Logfmt, Format::Gelf, Format::Syslog]),
    ) {
        let lines: Vec<_> = lines.iter().filter(|line| !line.trim().is_empty()).map(String::as_str).collect();
        let outcome = decode(&lenient(format), &[lines.join("\n").as_bytes()]);
        prop_assert_eq!((outcome.accepted, outcome.rejects.count()), (lines.len() as u64, 0));
    }
}

#[test]
fn a_broken_object_in_a_stream_does_not_affect_others() {
    let body = concat!(
        "{\"a\":\n1}\n{\"a\":\"a 5\" disk\"}\n{\"a\":\n2}\noops \r\n{\"a\":3}{\"a\":4} and more\n",
        "{\n\"a\":\"not closed\n}\n{\"a\":5}\n{\"a\":\"cut"
    );
    expect![[r#"
        arrived 1970-01-01T00:00:01Z {"a": Int(1)}
        arrived 1970-01-01T00:00:01Z {"message": Str("{\"a\":\"a 5\" disk\"}"), "parse_error": Str("json-objects: not a JSON object: expected `,` or `}` at line 1 column 12")}
        arrived 1970-01-01T00:00:01Z {"a": Int(2)}
        arrived 1970-01-01T00:00:01Z {"message": Str("oops"), "parse_error": Str("json-objects: not a JSON object: expected value at line 1 column 1")}
        arrived 1970-01-01T00:00:01Z {"a": Int(3)}
        arrived 1970-01-01T00:00:01Z {"a": Int(4)}
        arrived 1970-01-01T00:00:01Z {"message": Str("and more"), "parse_error": Str("json-objects: not a JSON object: expected value at line 1 column 1")}
        arrived 1970-01-01T00:00:01Z {"message": Str("{\n\"a\":\"not closed"), "parse_error": Str("json-objects: not a JSON object: EOF while parsing a string at line 2 column 15")}
        arrived 1970-01-01T00:00:01Z {"message": Str("}"), "parse_error": Str("json-objects: not a JSON object: expected value at line 1 column 1")}
        arrived 1970-01-01T00:00:01Z {"a": Int(5)}
        arrived 1970-01-01T00:00:01Z {"message": Str("{\"a\":\"cut"), "parse_error": Str("json-objects: not a JSON object: EOF while parsing a string at line 1 column 9")}
    "#]].assert_eq(&show(&lenient(Format::JsonObjects), body));
    for format in [Format::JsonObjects, Format::JsonArray] {
        let whole = decode(&lenient(format), &[body.as_bytes()]);
        for size in [1, 2, 7] {
            let chunks: Vec<_> = body.as_bytes().chunks(size).collect();
            assert_eq!(decode(&lenient(format), &chunks), whole, "{format:?} {size}");
        }
    }
}
