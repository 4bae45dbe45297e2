//! Writes schemas into `openapi.json`, one property on each line. The rest of that file is written by hand.

use serde_json::{Map, Value};

use super::generator::Schemas;

/// The start of `components.schemas`, which is the last part of the file.
const START: &str = "\n    \"schemas\": {\n";

/// The order of the keywords in a schema. Any others follow.
const KEYWORD_ORDER: [&str; 5] = ["$ref", "type", "description", "required", "additionalProperties"];

/// Returns the document with its schemas replaced.
pub(super) fn with_schemas(document: &str, schemas: &Schemas) -> String {
    let (by_hand, _) = document.split_once(START).expect("the document ends with its schemas");
    let entries: Vec<String> = schemas.iter().map(|(name, schema)| entry(name, schema)).collect();
    format!("{by_hand}{START}{}\n    }}\n  }}\n}}\n", entries.join(",\n"))
}

fn entry(name: &str, schema: &Value) -> String {
    let keywords = schema.as_object().expect("a named schema is an object");
    let mut lines = Vec::new();
    for (keyword, value) in ordered(keywords) {
        let text = match value {
            Value::Object(properties) if keyword == "properties" => property_lines(properties),
            _ => one_line(value),
        };
        lines.push(format!("        \"{keyword}\": {text}"));
    }
    format!("      \"{name}\": {{\n{}\n      }}", lines.join(",\n"))
}

fn property_lines(properties: &Map<String, Value>) -> String {
    let lines: Vec<String> = properties.iter().map(|property| format!("          {}", member(property))).collect();
    format!("{{\n{}\n        }}", lines.join(",\n"))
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
    format!("\"{name}\": {}", one_line(value))
}

fn ordered(members: &Map<String, Value>) -> Vec<(&String, &Value)> {
    let rank = |name: &str| KEYWORD_ORDER.iter().position(|keyword| *keyword == name).unwrap_or(KEYWORD_ORDER.len());
    let mut members: Vec<_> = members.iter().collect();
    members.sort_by_key(|(name, _)| rank(name));
    members
}
