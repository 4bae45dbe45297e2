//! Tests that no value is lost when a document is split into events.

use proptest::prelude::*;
use serde_json::{Value, json};
use vigil_ingest::Format;

use crate::files::{check, events};
use crate::{decode, decoder_config};

#[test]
fn a_line_with_a_list_of_parts_is_one_event() {
    let job = r#"{"status":"failed","job":"nightly","results":[{"step":"dump","runtime":3},{"step":"copy","time":4}]}"#;
    check(Format::Detect, job, &["failed nightly dump copy"]);
}

#[test]
fn each_event_of_an_envelope_gets_its_fields() {
    let delivery = r#"{"messageType":"DATA","id":"outer","logGroup":"shop","logEvents":[{"timestamp":1785585600000,"id":"a"},{"message":"b"}]}"#;
    check(
        Format::Detect,
        delivery,
        &["2026-08-01 logGroup=Str(shop) id=Str(a) envelope.id=Str(outer)", "shop id=Str(outer)"],
    );
    assert!(!events(Format::Ndjson, &format!("{delivery}\n{{\"a\":1}}"))[2].contains("shop"));
}

#[test]
fn an_envelope_that_is_large_or_comes_late_is_stored_once() {
    let large = json!({"count": "x".repeat(20_000), "records": [{"a": 1}, {"a": 2}]});
    check(Format::Ndjson, &large.to_string(), &["count=", "a=Int(1)", "a=Int(2)"]);

    let records = json!(vec![json!({"text": "x".repeat(50_000)}); 100]);
    let body = format!(r#"{{"owner":"shop","Records":{records},"region":"north"}}"#);
    let outcome = decode(&decoder_config(Format::Json), &[body.as_bytes()]);
    let count = |name| outcome.records().iter().filter(|record| record.get(name).is_some()).count();
    assert_eq!([count("owner"), count("region")], [100, 1]);
}

/// Generates objects with the names that make a document look like an envelope.
fn documents() -> impl Strategy<Value = Value> {
    let object = |member: BoxedStrategy<Value>| {
        let members =
            prop::collection::btree_map("Records|count|data|hits|items|job|kind|logEvents|status|time", member, 1..4);
        members.prop_map(|members| json!(members))
    };
    let member = "value[a-z]{8}".prop_map(Value::from).prop_recursive(4, 24, 3, move |inner| {
        prop_oneof![object(inner.clone()), prop::collection::vec(object(inner), 1..3).prop_map(Value::from)]
    });
    object(member.boxed())
}

proptest! {
    #[test]
    fn every_value_of_an_accepted_document_is_stored(document in documents()) {
        let sent = document.to_string();
        let stored = events(Format::Ndjson, &sent).concat();
        for value in sent.split('"').filter(|part| part.starts_with("value")) {
            prop_assert!(stored.contains(value), "{} of {} is not in {}", value, sent, stored);
        }
    }
}

#[test]
fn every_value_of_a_repeated_key_is_stored() {
    let events = r#"{"user":"al","user":"bo","user_2":"cy","a.b":"flat","a":{"b":"nested"}}
        {"time":"12ms","time":"2026-08-01T12:00:00Z","\u0061":"first","a":"second"}"#;
    crate::files::check(
        Format::Ndjson,
        events,
        &["user_3 al bo cy flat nested", "2026-08-01 time_2 12ms first second"],
    );
}

#[test]
fn a_repeated_key_keeps_its_values_in_bodies_and_envelopes() {
    let repeated = r#""user":"first-user","user":"last-user""#;
    let records = r#""Records":[{"time":"2026-08-01T12:00:00Z","a":1}]"#;
    for (format, input) in [
        (Format::Syslog, format!(r#"<14>Aug  1 12:00:00 web app[1]: {{"message":"m",{repeated}}}"#)),
        (Format::Gelf, format!(r#"{{"version":"1.1","host":"h","short_message":"m","_by":{{{repeated}}}}}"#)),
        (Format::Ndjson, format!("{{{records},{repeated}}}")),
        (Format::Ndjson, format!(r#"{{{records},"by":{{{repeated}}}}}"#)),
    ] {
        let stored = events(format, &format!("{input}\n")).concat();
        assert!(stored.contains("first-user") && stored.contains("last-user"), "{input}: {stored}");
    }
}
