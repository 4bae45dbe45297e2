//! Describes the body of `POST /v1/query`. It is read like the parameters of a URL, so no type has its shape.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use vigil_backend::ClassName;

pub(crate) struct QueryParameters;

impl JsonSchema for QueryParameters {
    fn schema_name() -> Cow<'static, str> {
        "QueryParameters".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "additionalProperties": false,
            "properties": {
                "q": { "type": "string", "description": "VQL query; required unless `query` is given" },
                "query": { "type": "object", "description": "The query as a JSON tree, instead of `q`" },
                "from": { "type": ["string", "number"] },
                "to": { "type": ["string", "number"] },
                "limit": { "type": "integer", "minimum": 1, "maximum": 10000 },
                "cursor": { "type": ["string", "null"] },
                "class": generator.subschema_for::<ClassName>(),
                "lang": { "enum": ["vql", "logsql"] },
                "extra_filters": { "type": ["string", "array"], "items": { "type": "string" } },
                "timeout": { "type": ["string", "number"] },
                "format": { "enum": ["json", "ndjson", "csv"] },
                "explain": { "type": "boolean", "default": false },
                "archive": { "type": "boolean", "default": false },
            },
        })
    }
}
