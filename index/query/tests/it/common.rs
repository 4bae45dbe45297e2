//! Tests the common fields in filters, and that the guide and the web interface have the engine's definition.

use std::collections::BTreeMap;

use expect_test::expect_file;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::json;
use vigil_model::common::{CommonField, Reading};
use vigil_model::{Class, ClassSet, Level, List, RecordBuilder, Records, Value, tag};
use vigil_query::common::{as_search, as_written, difference_from_search, parse_policy, portable_text};
use vigil_query::limits::QUERY_BYTES_MAX;
use vigil_query::{Filter, Matcher, Permission, Query, parse};

use crate::support::NOW;
use Value::{Int, Str};

fn event(fields: &[(&str, Value<'_>)]) -> Records {
    let mut builder = RecordBuilder::new();
    fields.iter().for_each(|(name, value)| builder.push(name, *value));
    let mut records = Records::new();
    records.push(&mut builder, NOW, false).expect("it is small");
    records
}

fn search(text: &str) -> Query {
    parse(text, NOW).expect(text).with_common_fields()
}

fn matches(filter: &Filter, fields: &[(&str, Value<'_>)]) -> bool {
    let records = event(fields);
    let record = records.get(0).expect("one record");
    assert_eq!(Matcher::new(filter).matches(&record), filter.matches(&record), "{filter} on {fields:?}");
    filter.matches(&record)
}

fn finds(text: &str, fields: &[(&str, Value<'_>)]) -> bool {
    matches(&search(text).filter, fields)
}

#[test]
fn every_spelling_of_a_level_is_found_and_ordered() {
    let errors = [
        ("severity", Str("ERROR")),
        ("levelname", Str("ERROR")),
        ("log.level", Str("error")),
        ("lvl", Str("eror")),
        ("severity_text", Str("Error")),
        ("PRIORITY", Str("3")),
        ("level", Int(50)),
        ("level", Str("err")),
        ("level", Str("SEVERE")),
        ("severity_number", Int(17)),
        ("level", Str("\x1b[31merror\x1b[39m")),
    ];
    for field in errors {
        for text in ["level:error", "level:ERR", "level:>=warn", "level:[warning TO fatal}", "level:err*", "level:*"] {
            assert!(finds(text, &[field]), "{text} on {field:?}");
        }
        for text in ["level:warn", "level:>error", "level:<=warn", "-level:error", "level:\"\""] {
            assert!(!finds(text, &[field]), "{text} on {field:?}");
        }
    }
}

#[test]
fn the_first_known_level_wins_and_unknown_ones_stay() {
    assert!(!finds("level:error", &[("level", Int(30)), ("severity", Str("error"))]));
    assert!(finds("level:error level:>=400", &[("level", Int(400)), ("level_name", Str("ERROR"))]));
    assert!(finds("level:high -level:>=trace", &[("severity", Str("high"))]));
}

#[test]
fn the_literal_field_can_be_named() {
    assert!(finds("host:a -literal(host):* literal(hostname):a", &[("hostname", Str("a"))]));
    assert!(finds("literal(level):=ERR -literal(level):error", &[("level", Str("ERR"))]));
    assert!(!finds("host:syslog", &[("source", Str("syslog"))]));
}

#[test]
fn a_scope_is_literal_unless_it_names_a_common_field() {
    let fields = [("hostname", Str("a")), ("severity", Str("ERROR"))];
    let shows = |scope: &str| {
        let permission = Permission::new(ClassSet::ALL, scope, NOW).expect(scope);
        matches(&permission.allow(search("host:a"), Class::Logs).expect("permitted").query().filter, &fields)
    };
    assert!(!shows("host:a") && !shows("level:error") && shows("-host:a"));
    assert!(shows("common(host):a common(level):>=warning"));
}

#[test]
fn colours_hide_no_text() {
    let fields = [("msg", Str("\x1b[31mFAILED\x1b[0m to mount"))];
    for text in ["failed", "\"failed to mount\"", "message:=\"FAILED to mount\"", "message:~\"^FAILED\"", "*\"[31m\"*"]
    {
        assert!(finds(text, &fields), "{text}");
    }
}

#[test]
fn a_scope_does_not_look_through_colours() {
    let fields = [("msg", Str("\x1b[31mFAILED\x1b[0m"))];
    for (scope, expected) in
        [("failed", false), ("msg:in(FAILED)", false), ("-msg:=FAILED", true), ("common(message):failed", true)]
    {
        let permission = Permission::new(ClassSet::ALL, scope, NOW).expect(scope);
        let permitted = permission.allow(search("failed"), Class::Logs).expect("permitted");
        assert_eq!(matches(&permitted.query().filter, &fields), expected, "{scope}");
        assert_eq!(permission.admits(Class::Logs, &event(&fields).get(0).expect("one record")), expected, "{scope}");
    }
}

#[test]
fn the_name_of_a_level_beats_its_number_and_the_number_beats_a_guess() {
    assert!(finds("level:error", &[("level", Int(40)), ("levelname", Str("ERROR"))]));
    let pushed = |line| [("message", Str(line)), ("detected_level", Str("error"))];
    assert!(finds("level:info", &pushed(r#"{"level":30,"msg":"no error"}"#)));
    assert!(finds("level:error", &pushed(r#"{"level":40,"levelname":"ERROR"}"#)));
}

#[test]
fn an_exact_test_in_capitals_means_that_spelling() {
    assert!(finds("level:!=ERROR", &[("level", Str("error"))]));
    assert!(finds("level:=ERROR level:=error", &[("severity", Str("ERROR"))]));
}

#[test]
fn zeros_at_the_end_of_a_fraction_do_not_count() {
    for (text, value, found) in
        [("t:5.5", "5.50", true), ("t:5", "5.00", true), ("t:5", "50", false), ("t:5.5", "5.501", false)]
    {
        assert_eq!(finds(text, &[("t", Str(value))]), found, "{text} on {value}");
    }
}

#[test]
fn a_filter_that_is_stored_for_other_members_selects_what_the_search_does() {
    let names = select(vec![
        "level",
        "severity",
        "PRIORITY",
        "severity_number",
        "detected_level",
        "message",
        "Message",
        "host",
        "hostname",
        "app",
        "name",
    ]);
    let list = Value::List(List::from_encoded(&[tag::STR, 1, b'e']));
    let values = select(vec![
        Str("ERROR"),
        Str(" warn "),
        Str("SEVERE"),
        Str("\x1b[1merr"),
        Str("a"),
        Str("a error"),
        Str(""),
        Str("3"),
        Str(r#"{"a":1,"level":50}"#),
        Str(r#"{"level":30,"a":{"b":1,"level":50}}"#),
        Str(r#"{"level":50,"levelname":"x"}"#),
        Int(50),
        Int(17),
        Value::Float(4.0),
        Value::Null,
        list,
    ]);
    let events = vec((names, values), 0..5);
    for text in [
        "level:error",
        "-level:>=warn",
        "level:a",
        "message:err",
        "level:severe",
        "level:\"\"",
        "host:a service:*",
        "host:in(a, \"\")",
        "literal(host):a",
    ] {
        let query = search(text);
        let stored = portable_text(&query, QUERY_BYTES_MAX);
        assert!(!stored.contains("common(") && !stored.contains("literal("), "{stored}");
        let short = portable_text(&query, 0);
        let forms = [stored, short].map(|text| Matcher::for_query(&parse_policy(&text, NOW).expect("it is VQL")));
        proptest!(|(fields in &events)| {
            let expected = matches(&query.filter, &fields);
            for form in &forms {
                prop_assert_eq!(form.matches(&event(&fields).get(0).expect("one record")), expected, "{}", text);
            }
        });
    }
}

#[test]
fn the_guide_lists_every_stored_name_and_spelling() {
    let guide = include_str!("../../../../docs/guides/common-fields.md");
    let names = CommonField::ALL.into_iter().flat_map(CommonField::candidates).map(|candidate| &candidate.name);
    for word in names.chain(Level::ALL.into_iter().flat_map(Level::spellings)) {
        assert!(guide.contains(&format!("`{word}`")), "{word}");
    }
}

#[test]
fn the_web_interface_has_the_same_definition() {
    let mut fields = BTreeMap::<&str, Vec<serde_json::Value>>::new();
    let mut scales = BTreeMap::<String, BTreeMap<String, &str>>::new();
    for field in CommonField::ALL {
        let candidates = fields.entry(field.name()).or_default();
        for candidate in field.candidates() {
            match candidate.reading {
                Reading::Level(scale) => {
                    let of_level =
                        |level: Level| scale.spellings(level).into_iter().map(move |text| (text, level.name()));
                    scales.insert(format!("{scale:?}"), Level::ALL.into_iter().flat_map(of_level).collect());
                    candidates.push(json!([candidate.name, format!("{scale:?}")]));
                }
                Reading::NotEmpty => candidates.push(json!([candidate.name])),
                Reading::Any => {}
            }
        }
    }
    let definition = json!({"fields": fields, "scales": scales});
    expect_file!["../../../../web/src/lib/search/common-fields.json"].assert_eq(&format!("{definition:#}\n"));
}

#[test]
fn a_policy_keeps_the_meaning_that_its_text_records() {
    let mut items = Vec::new();
    Str(r#"{"id":"bo"}"#).encode(&mut items);
    let target = Value::List(List::from_encoded(&items));
    let records = event(&[("service.name", Str("shop")), ("target", target), ("user", Str("bo"))]);
    let admits = |text: &str| {
        let permission = Permission::new(ClassSet::ALL, text, NOW).expect(text);
        permission.admits(Class::Logs, &records.get(0).expect("one record"))
    };
    for text in ["service:=shop", "target.id:=bo", "-target.id:in(a, \"\")", "user:eq_field(target.id) # a note"] {
        let new = as_search(text);
        assert!(admits(&new) && admits(&portable_text(&search(text), QUERY_BYTES_MAX)), "{text}");
        assert!(!admits(text) && !admits(&format!("{text}\n# with or without colours")), "{text}");
        assert!(admits(&format!("({new}\n) AND NOT ({text}\n)")), "{text}");
        assert_eq!((as_written(&new).as_str(), difference_from_search(&new)), (text, None));
    }
    for unfit in ["", "a) OR (b", "a | limit 1"] {
        assert_eq!(as_search(unfit), unfit);
    }
}
