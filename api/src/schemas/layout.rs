//! Lays out `openapi.json` for reading and for short diffs: one parameter, response or property on each line.

use serde_json::{Map, Value};

/// The members that come first in an object, in this order. Any others follow by name.
const KEYWORD_ORDER: [&str; 15] = [
    "openapi",
    "info",
    "servers",
    "operationId",
    "x-role",
    "security",
    "paths",
    "summary",
    "$ref",
    "name",
    "in",
    "type",
    "description",
    "required",
    "additionalProperties",
];

/// Returns the text of the document.
pub(super) fn text(document: &Value) -> String {
    lines(document, &[]) + "\n"
}

/// Whether the members of the value at this place in the document each get a line.
fn is_spread(place: &[&str]) -> bool {
    match place {
        ["paths", _, _, member] => ["parameters", "responses"].contains(member),
        ["components", "schemas", _, keyword] => *keyword == "properties",
        ["servers" | "security"] => false,
        _ => place.len() <= 3,
    }
}

fn lines(value: &Value, place: &[&str]) -> String {
    let indent = "  ".repeat(place.len());
    match value {
        Value::Object(members) if is_spread(place) => {
            // The names of properties are not keywords.
            let members = if place.ends_with(&["properties"]) { members.iter().collect() } else { ordered(members) };
            let mut written = Vec::new();
            for (name, member) in members {
                let inner_place = [place, &[name.as_str()]].concat();
                written.push(format!("{indent}  \"{name}\": {}", lines(member, &inner_place)));
            }
            format!("{{\n{}\n{indent}}}", written.join(",\n"))
        }
        Value::Array(items) if is_spread(place) => {
            let written: Vec<String> = items.iter().map(|item| format!("{indent}  {}", one_line(item))).collect();
            format!("[\n{}\n{indent}]", written.join(",\n"))
        }
        _ => one_line(value),
    }
}

fn one_line(value: &Value) -> String {
    match value {
        Value::Object(members) if !members.is_empty() => {
            let members: Vec<String> = ordered(members).into_iter().map(member).collect();
            format!("{{ {} }}", members.join(", "))
        }
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(one_line).collect();
            format!("[{}]", items.join(", "))
        }
        _ => value.to_string(),
    }
}

fn member((name, value): (&String, &Value)) -> String {
    format!("{}: {}", Value::from(name.as_str()), one_line(value))
}

fn ordered(members: &Map<String, Value>) -> Vec<(&String, &Value)> {
    let rank = |name: &str| KEYWORD_ORDER.iter().position(|keyword| *keyword == name).unwrap_or(KEYWORD_ORDER.len());
    let mut members: Vec<_> = members.iter().collect();
    members.sort_by_key(|(name, _)| rank(name));
    members
}
