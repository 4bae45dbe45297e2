//! Tests of Sigma matching, modifier by modifier, and of the errors for invalid rules.

mod correlations;
mod faults;
mod modifiers;

use vigil_model::{List, Record, RecordBuilder, Timestamp, Value};
use vigil_query::Matcher;

use crate::{Match, Refused, Rule, RuleKind, RuleReader, View};

/// Encodes an event with these fields.
fn event(fields: &[(&str, Value<'_>)]) -> Vec<u8> {
    let mut builder = RecordBuilder::new();
    fields.iter().for_each(|(name, value)| builder.push(name, *value));
    let mut bytes = Vec::new();
    builder.finish(Timestamp(0), false, &mut bytes).expect("small");
    bytes
}

fn text(text: &str) -> Value<'_> {
    Value::Str(text)
}

fn read(text: &str) -> (Vec<Rule>, Vec<Refused>) {
    let mut reader = RuleReader::default();
    reader.read("rules.yml", text);
    reader.finish()
}

/// Returns a rule text with this one selection, correctly indented.
fn rule(selection: &str) -> String {
    let lines: String = selection.lines().map(|line| format!("    {line}\n")).collect();
    format!("title: t\nid: a\ndetection:\n  sel:\n{lines}  condition: sel\n")
}

fn match_of(text: &str) -> Match {
    let (rules, refused) = read(text);
    assert_eq!(refused, [], "{text}");
    match rules.into_iter().next() {
        Some(Rule { kind: RuleKind::Match(rule), .. }) => rule,
        other => panic!("{text} is {other:?}"),
    }
}

/// Whether a rule with this selection matches an event with these fields.
fn finds(selection: &str, fields: &[(&str, Value<'_>)]) -> bool {
    let filter = match_of(&rule(selection)).filter;
    let bytes = event(fields);
    let record = Record::validate(&bytes).expect("canonical");
    let view = View::new(record);
    Matcher::new(&filter).matches(&view)
}

/// Like [`finds`], for a single field `f`.
fn finds_in(selection: &str, value: &str) -> bool {
    finds(selection, &[("f", text(value))])
}

/// Encodes a list of strings.
fn listed(texts: &[&str]) -> Vec<u8> {
    let mut items = Vec::new();
    texts.iter().for_each(|text| Value::Str(text).encode(&mut items));
    items
}

#[test]
fn a_list_passes_when_an_item_does() {
    let items = listed(&["red", "Green"]);
    let list = Value::List(List::from_encoded(&items));
    assert!(finds("f: green", &[("f", list)]) && !finds("f: blue", &[("f", list)]));
}
