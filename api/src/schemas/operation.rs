//! What the declaration of a route says about it: its name, parameters, body and responses.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value, json};

use super::common;

const JSON: &str = "application/json";

/// Turns literal JSON into text. Unlike `json!`, it gives the compiler nothing to check.
macro_rules! json_text {
    ($value:tt) => {
        stringify!($value)
    };
}
pub(crate) use json_text;

/// The description of one method of one path.
#[derive(Clone, Default)]
pub(crate) struct Operation {
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    pub(super) details: Option<&'static str>,
    pub(super) parameters: Vec<Parameter>,
    pub(super) body: Option<Content>,
    pub(super) requires_body: bool,
    /// Each with its status, or `default`.
    pub(super) responses: Vec<(String, Content)>,
}

impl Operation {
    /// Sets the unique name that generated clients give to the operation.
    pub(crate) fn id(&mut self, id: &'static str) -> &mut Self {
        self.id = id;
        self
    }

    pub(crate) fn summary(&mut self, summary: &'static str) {
        self.summary = summary;
    }

    /// Sets the Markdown that follows the summary.
    pub(crate) fn details(&mut self, details: &'static str) {
        self.details = Some(details);
    }

    /// Adds a part that several operations share.
    pub(crate) fn with(&mut self, part: fn(&mut Operation)) -> &mut Self {
        part(self);
        self
    }

    /// Describes a parameter of the path. One that is not described is listed as a text.
    pub(crate) fn path(&mut self, name: &'static str) -> &mut Parameter {
        self.parameter(name, Place::Path).required()
    }

    pub(crate) fn query(&mut self, name: &'static str) -> &mut Parameter {
        self.parameter(name, Place::Query)
    }

    pub(crate) fn header(&mut self, name: &'static str) -> &mut Parameter {
        self.parameter(name, Place::Header)
    }

    fn parameter(&mut self, name: &'static str, place: Place) -> &mut Parameter {
        self.parameters.push(Parameter {
            name,
            place,
            about: None,
            is_required: false,
            is_deprecated: false,
            shape: Shape::of::<String>(),
            keywords: Map::new(),
            component: None,
        });
        self.parameters.last_mut().expect("one was just added")
    }

    pub(crate) fn body(&mut self) -> &mut Content {
        self.body.insert(Content::default())
    }

    pub(crate) fn required_body(&mut self) -> &mut Content {
        self.requires_body = true;
        self.body()
    }

    pub(crate) fn response(&mut self, status: u16) -> &mut Content {
        self.response_for(status.to_string())
    }

    /// Describes the response of all statuses that have none of their own.
    pub(crate) fn default_response(&mut self) -> &mut Content {
        self.response_for("default".to_owned())
    }

    /// Gives each of these statuses the same response.
    pub(crate) fn responses(&mut self, statuses: &[u16], describe: fn(&mut Content)) {
        for status in statuses {
            describe(self.response(*status));
        }
    }

    /// Lists statuses that have an error in Vigil's own format.
    pub(crate) fn errors(&mut self, statuses: &[u16]) {
        self.responses(statuses, common::error);
    }

    /// Says that all other statuses have an error in Vigil's own format.
    pub(crate) fn default_error(&mut self) {
        self.default_response().with(common::error);
    }

    fn response_for(&mut self, status: String) -> &mut Content {
        self.responses.push((status, Content::default()));
        let (_, response) = self.responses.last_mut().expect("one was just added");
        response
    }
}

/// Where a request has a parameter.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Place {
    Path,
    Query,
    Header,
}

/// A parameter. It is an optional text unless it says otherwise.
#[derive(Clone)]
pub(crate) struct Parameter {
    pub(super) name: &'static str,
    pub(super) place: Place,
    pub(super) about: Option<&'static str>,
    pub(super) is_required: bool,
    pub(super) is_deprecated: bool,
    pub(super) shape: Shape,
    /// The bounds and the default, which are added to its schema.
    pub(super) keywords: Map<String, Value>,
    pub(super) component: Option<&'static str>,
}

impl Parameter {
    pub(crate) fn about(&mut self, text: &'static str) -> &mut Self {
        self.about = Some(text);
        self
    }

    pub(crate) fn required(&mut self) -> &mut Self {
        self.is_required = true;
        self
    }

    pub(crate) fn deprecated(&mut self) -> &mut Self {
        self.is_deprecated = true;
        self
    }

    /// Makes the document describe it only once, under this name in `components`.
    pub(crate) fn named(&mut self, name: &'static str) -> &mut Self {
        self.component = Some(name);
        self
    }

    pub(crate) fn of<T: JsonSchema>(&mut self) -> &mut Self {
        self.shape = Shape::of::<T>();
        self
    }

    pub(crate) fn boolean(&mut self) -> &mut Self {
        self.of::<bool>()
    }

    pub(crate) fn integer(&mut self) -> &mut Self {
        self.of::<i64>()
    }

    pub(crate) fn number(&mut self) -> &mut Self {
        self.of::<f64>()
    }

    pub(crate) fn one_of(&mut self, values: &[&str]) -> &mut Self {
        self.shape = Shape::Schema(json!({ "enum": values }));
        self
    }

    pub(crate) fn min(&mut self, least: u64) -> &mut Self {
        self.keyword("minimum", least)
    }

    pub(crate) fn max(&mut self, most: u64) -> &mut Self {
        self.keyword("maximum", most)
    }

    pub(crate) fn min_length(&mut self, characters: usize) -> &mut Self {
        self.keyword("minLength", characters)
    }

    pub(crate) fn max_length(&mut self, characters: usize) -> &mut Self {
        self.keyword("maxLength", characters)
    }

    pub(crate) fn default(&mut self, value: impl Into<Value>) -> &mut Self {
        self.keyword("default", value)
    }

    fn keyword(&mut self, name: &str, value: impl Into<Value>) -> &mut Self {
        self.keywords.insert(name.to_owned(), value.into());
        self
    }
}

/// A response, or the body of a request. A schema or an example belongs to the media type that precedes it.
#[derive(Clone, Default)]
pub(crate) struct Content {
    pub(super) about: Option<&'static str>,
    pub(super) media: Vec<Media>,
    pub(super) component: Option<&'static str>,
}

/// One of the formats of a body.
#[derive(Clone)]
pub(super) struct Media {
    pub(super) name: &'static str,
    pub(super) shape: Option<Shape>,
    pub(super) example: Option<Value>,
}

impl Content {
    pub(crate) fn about(&mut self, text: &'static str) -> &mut Self {
        self.about = Some(text);
        self
    }

    /// Makes the document describe this response only once, under this name in `components`.
    pub(crate) fn named(&mut self, name: &'static str) -> &mut Self {
        self.component = Some(name);
        self
    }

    /// Applies a description that several operations share.
    pub(crate) fn with(&mut self, describe: fn(&mut Content)) {
        describe(self);
    }

    pub(crate) fn json<T: JsonSchema>(&mut self) -> &mut Self {
        self.media(JSON).of::<T>()
    }

    /// Adds JSON that a client may send back. A name has only one schema, and that of requests is the more lenient.
    pub(crate) fn json_as_in_requests<T: JsonSchema>(&mut self) -> &mut Self {
        self.media(JSON).last_media().shape = Some(Shape::RequestType(SchemaGenerator::subschema_for::<T>));
        self
    }

    /// Adds JSON without a schema, as for a format that another product defines.
    pub(crate) fn any_json(&mut self) -> &mut Self {
        self.media(JSON)
    }

    pub(crate) fn media(&mut self, name: &'static str) -> &mut Self {
        self.media.push(Media { name, shape: None, example: None });
        self
    }

    pub(crate) fn of<T: JsonSchema>(&mut self) -> &mut Self {
        self.last_media().shape = Some(Shape::of::<T>());
        self
    }

    /// Sets the schema of a body that has no Rust type.
    pub(crate) fn schema(&mut self, json: &str) -> &mut Self {
        self.last_media().shape = Some(Shape::Schema(parse(json)));
        self
    }

    pub(crate) fn example(&mut self, json: &str) -> &mut Self {
        self.last_media().example = Some(parse(json));
        self
    }

    pub(crate) fn text_example(&mut self, text: &str) -> &mut Self {
        self.last_media().example = Some(text.into());
        self
    }

    fn last_media(&mut self) -> &mut Media {
        self.media.last_mut().expect("a media type precedes its schema and example")
    }
}

fn parse(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_else(|error| panic!("{error}: {json}"))
}

/// Where the schema of a parameter or body comes from.
#[derive(Clone)]
pub(super) enum Shape {
    Type(fn(&mut SchemaGenerator) -> Schema),
    RequestType(fn(&mut SchemaGenerator) -> Schema),
    Schema(Value),
}

impl Shape {
    fn of<T: JsonSchema>() -> Shape {
        Shape::Type(SchemaGenerator::subschema_for::<T>)
    }
}

/// Stands for a JSON object whose members are not described.
pub(crate) struct AnyObject;

impl JsonSchema for AnyObject {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "AnyObject".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "object" })
    }
}

/// Stands for a body that has one of two types.
#[derive(JsonSchema)]
#[schemars(untagged, inline, description = "")]
#[cfg_attr(test, expect(dead_code, reason = "only its schema is used"))]
pub(crate) enum Either<A, B> {
    First(A),
    Second(B),
}
