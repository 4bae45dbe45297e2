//! Validates JSON against the schemas of `openapi.json`.
//!
//! This is stricter than JSON Schema in one respect: an object whose schema lists properties may have no others. The
//! document itself leaves responses open, because later releases add fields.

use serde_json::{Value, json};

/// Keywords that do not restrict a value.
const ANNOTATIONS: [&str; 4] = ["description", "default", "format", "example"];

/// Returns one sentence for each way in which `value` violates `schema`. `place` names the value.
pub(super) fn violations(document: &Value, schema: &Value, value: &Value, place: &str) -> Vec<String> {
    let Some(keywords) = schema.as_object() else {
        assert_eq!(schema, true, "the schema of {place} is not an object");
        return Vec::new();
    };
    let mut found = Vec::new();
    for (keyword, argument) in keywords {
        let options = || argument.as_array().expect("a list").iter();
        let accepts = |option: &&Value| violations(document, option, value, place).is_empty();
        let holds = match keyword.as_str() {
            "type" if argument.is_array() => options().any(|kind| has_type(value, kind)),
            "type" => has_type(value, argument),
            "const" => value == argument,
            "enum" => options().any(|option| option == value),
            "minimum" => !value.is_number() || value.as_f64() >= argument.as_f64(),
            "maximum" => !value.is_number() || value.as_f64() <= argument.as_f64(),
            "minItems" => value.as_array().is_none_or(|items| Some(items.len() as u64) >= argument.as_u64()),
            "maxItems" => value.as_array().is_none_or(|items| Some(items.len() as u64) <= argument.as_u64()),
            "maxLength" => value.as_str().is_none_or(|text| Some(text.chars().count() as u64) <= argument.as_u64()),
            "anyOf" => options().any(|option| accepts(&option)),
            "oneOf" => options().filter(accepts).count() == 1,
            "$ref" | "items" | "properties" | "additionalProperties" | "required" => true,
            other if ANNOTATIONS.contains(&other) => true,
            other => panic!("the schema of {place} has the keyword `{other}`, which this validator lacks"),
        };
        if !holds {
            found.push(format!("{place} is {value}, which violates {keyword}: {argument}"));
        }
    }
    if keywords.contains_key("$ref") {
        found.extend(violations(document, resolve(document, schema), value, place));
    }
    if let (Some(item_schema), Some(items)) = (keywords.get("items"), value.as_array()) {
        for (index, item) in items.iter().enumerate() {
            found.extend(violations(document, item_schema, item, &format!("{place}[{index}]")));
        }
    }
    found.extend(violations_of_fields(document, schema, value, place));
    found
}

fn violations_of_fields(document: &Value, schema: &Value, value: &Value, place: &str) -> Vec<String> {
    let Some(fields) = value.as_object() else { return Vec::new() };
    let mut found = Vec::new();
    for name in schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        if !fields.contains_key(name) {
            found.push(format!("{place}.{name} is missing"));
        }
    }
    for (name, field) in fields {
        match schema["properties"].get(name).or(schema.get("additionalProperties")) {
            Some(Value::Bool(false)) => found.push(format!("{place}.{name} is not allowed")),
            Some(field_schema) => found.extend(violations(document, field_schema, field, &format!("{place}.{name}"))),
            None if schema["properties"].is_object() => found.push(format!("{place}.{name} is not documented")),
            None => {}
        }
    }
    found
}

/// Returns what `value` refers to, or `value` itself if it is not a reference.
pub(super) fn resolve<'a>(document: &'a Value, value: &'a Value) -> &'a Value {
    let Some(reference) = value["$ref"].as_str() else { return value };
    document.pointer(reference.trim_start_matches('#')).unwrap_or_else(|| panic!("{reference} is not defined"))
}

fn has_type(value: &Value, kind: &Value) -> bool {
    match kind.as_str() {
        Some("null") => value.is_null(),
        Some("boolean") => value.is_boolean(),
        Some("integer") => value.is_i64() || value.is_u64(),
        Some("number") => value.is_number(),
        Some("string") => value.is_string(),
        Some("array") => value.is_array(),
        Some("object") => value.is_object(),
        _ => panic!("{kind} is not a type"),
    }
}

#[test]
fn undocumented_missing_and_mistyped_fields_are_reported() {
    let properties = json!({"id": {"type": "string"}, "size": {"type": "integer"}, "state": {"enum": ["open"]}});
    let document = json!({"item": {"type": "object", "required": ["id"], "properties": properties}});
    let list = json!({"type": "array", "items": {"$ref": "#/item"}});
    let value = json!([{"id": "a", "state": "open"}, {"extra": 1, "size": 1.5, "state": "shut"}]);
    let expected = [
        "body[1].id is missing",
        "body[1].extra is not documented",
        "body[1].size is 1.5, which violates type: \"integer\"",
        "body[1].state is \"shut\", which violates enum: [\"open\"]",
    ];
    assert_eq!(violations(&document, &list, &value, "body"), expected);
}
