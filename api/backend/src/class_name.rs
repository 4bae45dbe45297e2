//! The schema of the name of a class.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use vigil_model::{Class, ClassSet};

/// Describes a string that names a class, as in `#[schemars(with = "Vec<ClassName>")]`.
pub struct ClassName;

impl JsonSchema for ClassName {
    fn schema_name() -> Cow<'static, str> {
        "Class".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let names: Vec<&str> = ClassSet::ALL.iter().map(Class::name).collect();
        json_schema!({ "type": "string", "enum": names, "description": "A class of records." })
    }
}
