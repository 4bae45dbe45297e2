//! Derives named JSON schemas from the types of requests and responses.

use std::collections::BTreeMap;

use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{Schema, SchemaGenerator};
use serde_json::{Value, json};

use super::operation::Shape;

/// Schemas by name.
pub(super) type Schemas = BTreeMap<String, Value>;

/// Whether a node reads a value or writes it.
#[derive(Clone, Copy)]
pub(super) enum Direction {
    Request,
    Response,
}

/// Collects the schemas of bodies, and of all types within them.
pub(super) struct Generator {
    /// A request requires the fields that have no default.
    requests: SchemaGenerator,
    /// A response requires the fields that are always written.
    responses: SchemaGenerator,
}

impl Generator {
    pub(super) fn new() -> Generator {
        let settings = SchemaSettings::draft2020_12()
            .with(|settings| settings.definitions_path = "/components/schemas".into())
            .with_transform(RecursiveTransform(tidy));
        let requests = settings.clone().for_deserialize();
        let responses = settings.for_serialize().with_transform(RecursiveTransform(tidy_response));
        Generator { requests: requests.into_generator(), responses: responses.into_generator() }
    }

    /// Returns a schema, which refers to named types, and remembers those.
    pub(super) fn schema(&mut self, shape: &Shape, direction: Direction) -> Value {
        let mut schema = match (shape, direction) {
            (Shape::Schema(written), _) => return written.clone(),
            (Shape::Type(derive), Direction::Request) | (Shape::RequestType(derive), _) => derive(&mut self.requests),
            (Shape::Type(derive), Direction::Response) => derive(&mut self.responses),
        };
        tidy(&mut schema);
        schema.to_value()
    }

    pub(super) fn finish(mut self) -> Schemas {
        let mut schemas: Schemas = self.responses.take_definitions(true).into_iter().collect();
        for (name, schema) in self.requests.take_definitions(true) {
            let known = schemas.entry(name.clone()).or_insert_with(|| schema.clone());
            assert_eq!(*known, schema, "`{name}` has one schema in requests and another in responses");
        }
        // The library numbers types of the same name in the order in which it meets them.
        for name in schemas.keys() {
            let is_numbered = name.strip_suffix('2').is_some_and(|stem| schemas.contains_key(stem));
            assert!(!is_numbered, "`{name}` shares its name with another type; use #[schemars(rename = \"…\")]");
        }
        schemas
    }
}

/// Returns the name of the schema that `schema` refers to, if it is a reference.
pub(super) fn referenced_name(schema: &Value) -> Option<&str> {
    schema.get("$ref")?.as_str()?.strip_prefix("#/components/schemas/")
}

/// Removes what only reflects the Rust source: the line breaks of comments, and the widths of numbers.
fn tidy(schema: &mut Schema) {
    if let Some(Value::String(description)) = schema.get_mut("description") {
        let paragraphs: Vec<String> = description.split("\n\n").map(|lines| lines.replace('\n', " ")).collect();
        *description = paragraphs.join("\n\n");
    }
    if schema.get("format").is_some_and(|format| format != "date-time") {
        schema.remove("format");
    }
}

/// Removes what a node never sends: defaults serve clients that read older nodes, and an optional field is left out
/// instead of being null.
fn tidy_response(schema: &mut Schema) {
    let required = schema.get("required").and_then(Value::as_array).cloned().unwrap_or_default();
    let Some(Value::Object(properties)) = schema.get_mut("properties") else { return };
    for (name, property) in properties {
        if let Value::Object(keywords) = property {
            keywords.remove("default");
        }
        if !required.contains(&json!(name)) {
            forbid_null(property);
        }
    }
}

fn forbid_null(schema: &mut Value) {
    let Value::Object(keywords) = schema else { return };
    if let Some([kind, null]) = keywords.get("type").and_then(Value::as_array).map(Vec::as_slice)
        && null == "null"
    {
        keywords.insert("type".to_owned(), kind.clone());
    }
    if let Some([Value::Object(some), null]) = keywords.get("anyOf").and_then(Value::as_array).map(Vec::as_slice)
        && null["type"] == "null"
    {
        let some = some.clone();
        keywords.remove("anyOf");
        keywords.extend(some);
    }
}
