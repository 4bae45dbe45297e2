//! Writes schemas as the TypeScript types of the web interface.

use serde_json::{Value, json};

use super::generator::{Schemas, referenced_name};

const HEADER: &str =
    "// The bodies of the HTTP API. Generated from the Rust types by `cargo xtask golden vigil-api`; do not edit.\n";

/// Returns a module that exports one type for each schema.
pub(super) fn module(schemas: &Schemas) -> String {
    let mut text = HEADER.to_owned();
    for (name, schema) in schemas {
        text += &format!("\n{}export type {name} = {};\n", comment(schema, ""), type_of(schema));
    }
    text
}

fn comment(schema: &Value, indent: &str) -> String {
    match schema["description"].as_str() {
        Some(description) => format!("{indent}/** {} */\n", description.replace("\n\n", " ").replace("*/", "*\\/")),
        None => String::new(),
    }
}

fn type_of(schema: &Value) -> String {
    if let Some(name) = referenced_name(schema) {
        return name.to_owned();
    }
    if let Some(value) = schema.get("const") {
        return value.to_string();
    }
    if let Some(values) = schema["enum"].as_array() {
        return union(values.iter().map(Value::to_string));
    }
    let own = match &schema["type"] {
        Value::String(kind) => Some(type_of_kind(kind, schema)),
        Value::Array(kinds) => {
            Some(union(kinds.iter().filter_map(Value::as_str).map(|kind| type_of_kind(kind, schema))))
        }
        _ => None,
    };
    let alternatives = schema["anyOf"].as_array().or(schema["oneOf"].as_array());
    let alternatives = alternatives.map(|alternatives| union(alternatives.iter().map(type_of)));
    match (own, alternatives) {
        (Some(own), Some(alternatives)) => format!("{own} & ({alternatives})"),
        (Some(only), None) | (None, Some(only)) => only,
        (None, None) => "unknown".to_owned(),
    }
}

fn type_of_kind(kind: &str, schema: &Value) -> String {
    match kind {
        "integer" => "number".to_owned(),
        "array" => {
            let item = type_of(&schema["items"]);
            if item.contains(' ') { format!("({item})[]") } else { format!("{item}[]") }
        }
        "object" => object(schema),
        same_name => same_name.to_owned(),
    }
}

fn object(schema: &Value) -> String {
    let Some(properties) = schema["properties"].as_object() else {
        return format!("Record<string, {}>", type_of(&schema["additionalProperties"]));
    };
    let mut text = "{\n".to_owned();
    for (name, property) in properties {
        let is_required = schema["required"].as_array().is_some_and(|required| required.contains(&json!(name)));
        let mark = if is_required { "" } else { "?" };
        text += &format!("{}  {name}{mark}: {};\n", comment(property, "  "), type_of(property));
    }
    text + "}"
}

fn union(types: impl Iterator<Item = String>) -> String {
    types.collect::<Vec<_>>().join(" | ")
}
