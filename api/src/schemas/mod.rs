//! Generates `components.schemas` of `openapi.json`, and the types of the web interface, from the Rust types.
//!
//! The tests here fail if a committed file is stale. `UPDATE_EXPECT=1` rewrites it.

mod bodies;
mod generator;
mod openapi;
mod query_parameters;
mod rows;
mod typescript;

use std::collections::BTreeSet;

use expect_test::expect_file;
use serde_json::Value;

const DOCUMENT: &str = include_str!("../../openapi.json");

#[test]
fn openapi_schemas_are_current() {
    let document = openapi::with_schemas(DOCUMENT, &bodies::all());
    expect_file!["../../openapi.json"].assert_eq(&document);
}

#[test]
fn web_types_are_current() {
    expect_file!["../../../web/src/lib/api/types.ts"].assert_eq(&typescript::module(&bodies::all()));
}

#[test]
fn every_reference_has_a_schema_and_every_schema_is_used() {
    let schemas = bodies::all();
    let document: Value = serde_json::from_str(&openapi::with_schemas(DOCUMENT, &schemas)).expect("JSON");
    let mut referenced = BTreeSet::new();
    collect_references(&document, &mut referenced);
    let defined: BTreeSet<&str> = schemas.keys().map(String::as_str).collect();
    let undefined: Vec<_> = referenced.difference(&defined).collect();
    assert!(undefined.is_empty(), "list the types of {undefined:?} in schemas/bodies.rs");
    let unused: Vec<_> = defined.difference(&referenced).collect();
    assert!(unused.is_empty(), "no operation of openapi.json refers to {unused:?}");
}

fn collect_references<'a>(value: &'a Value, names: &mut BTreeSet<&'a str>) {
    match value {
        Value::Object(members) => {
            names.extend(generator::referenced_name(value));
            members.values().for_each(|member| collect_references(member, names));
        }
        Value::Array(items) => items.iter().for_each(|item| collect_references(item, names)),
        _ => {}
    }
}
