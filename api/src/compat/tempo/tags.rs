//! The names and values that Grafana's query editor suggests.

use std::collections::BTreeSet;

use prost::Message;
use serde::Serialize;
use vigil_index::limits::ANSWER_ROWS_MAX;
use vigil_traceql::{Attribute, Intrinsic, Pipeline, Scope, Value, parse_attribute};

use super::{Call, handler, message_response, range_parameters};
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::common::{plain_error, traceql_parameter};
use crate::trace_search::parse_search;

const INTRINSIC: &str = "intrinsic";

pub(super) fn routes(api: &mut Routes) {
    api.get("/api/search/tags", Need::Read, handler(names), |op| {
        op.id("tempoTags").summary("Tempo: list attributes");
        op.with(traceql_parameter).with(range_parameters);
        op.query("limit").about("Maximum number of items, up to 10,000");
        op.query("scope").about("Only this scope, such as `span`");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
    api.get("/api/v2/search/tags", Need::Read, handler(scoped_names), |op| {
        op.id("tempoTagsV2").summary("Tempo: list attributes by scope");
        op.with(traceql_parameter).with(range_parameters);
        op.query("limit").about("Maximum number of items, up to 10,000");
        op.query("scope").about("Only this scope, such as `span`");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
    api.get("/api/search/tag/{tag}/values", Need::Read, handler(values), |op| {
        op.id("tempoTagValues").summary("Tempo: list the values of an attribute");
        op.path("tag").about("Attribute or intrinsic");
        op.with(traceql_parameter).with(range_parameters);
        op.query("limit").about("Maximum number of items, up to 10,000");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
    api.get("/api/v2/search/tag/{tag}/values", Need::Read, handler(typed_values), |op| {
        op.id("tempoTagValuesV2").summary("Tempo: list the values of an attribute, with types");
        op.path("tag").about("Attribute or intrinsic");
        op.with(traceql_parameter).with(range_parameters);
        op.query("limit").about("Maximum number of items, up to 10,000");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Names {
    #[prost(string, repeated, tag = "1")]
    tag_names: Vec<String>,
}

#[derive(Clone, Message, Serialize)]
pub(super) struct ScopedNames {
    #[prost(message, repeated, tag = "1")]
    scopes: Vec<NamesInScope>,
}

#[derive(Clone, Message, Serialize)]
struct NamesInScope {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, repeated, tag = "2")]
    tags: Vec<String>,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Values {
    #[prost(string, repeated, tag = "1")]
    tag_values: Vec<String>,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct TypedValues {
    #[prost(message, repeated, tag = "1")]
    tag_values: Vec<TypedValue>,
}

#[derive(Clone, Message, Serialize)]
struct TypedValue {
    #[prost(string, tag = "1")]
    #[serde(rename = "type")]
    type_name: String,
    #[prost(string, tag = "2")]
    value: String,
}

pub(super) async fn names(call: Call) -> Result<Names, Failure> {
    let wants_intrinsics = call.params.peek("scope") == Some(INTRINSIC);
    let mut scopes = scoped_names(call).await?.scopes;
    scopes.retain(|scope| wants_intrinsics || scope.name != INTRINSIC);
    let names: BTreeSet<String> = scopes.into_iter().flat_map(|scope| scope.tags).collect();
    Ok(Names { tag_names: names.into_iter().collect() })
}

pub(super) async fn scoped_names(mut call: Call) -> Result<ScopedNames, Failure> {
    let wanted = call.params.take("scope")?.filter(|scope| !matches!(scope.as_str(), "" | "none" | "all"));
    if wanted.as_ref().is_some_and(|scope| scope != INTRINSIC && Scope::named(scope).is_none()) {
        return Err(Failure::parameter("scope", "must be resource, span, event, link, instrumentation or intrinsic"));
    }
    let time = call.time_range()?;
    let pipeline = narrowing(&mut call)?;
    let limit = limit(&mut call)?;
    let attributes = call.reader.attributes(&pipeline, time).await?;

    let in_scope = |scope: Scope| {
        let own = attributes.iter().filter(|attribute| matches!(attribute, Attribute::Named(own, _) if *own == scope));
        NamesInScope { name: scope.name().to_owned(), tags: own.map(|attribute| attribute.name().to_owned()).collect() }
    };
    let mut scopes = Vec::from(Scope::STORED.map(in_scope));
    scopes.push(NamesInScope { name: INTRINSIC.to_owned(), tags: Intrinsic::spellings().map(str::to_owned).collect() });
    scopes.retain(|scope| !scope.tags.is_empty() && wanted.as_ref().is_none_or(|wanted| *wanted == scope.name));
    for scope in scopes.iter_mut().filter(|scope| scope.tags.len() > limit) {
        scope.tags.truncate(limit);
        call.reader.gaps.warn([format!("only {limit} tags of each scope are listed")]);
    }
    Ok(ScopedNames { scopes })
}

pub(super) async fn values(call: Call) -> Result<Values, Failure> {
    let texts: BTreeSet<String> = typed_values(call).await?.tag_values.into_iter().map(|typed| typed.value).collect();
    Ok(Values { tag_values: texts.into_iter().collect() })
}

pub(super) async fn typed_values(mut call: Call) -> Result<TypedValues, Failure> {
    let time = call.time_range()?;
    let pipeline = narrowing(&mut call)?;
    let limit = limit(&mut call)?;
    let values = call.reader.values(&attribute_named(&call.subject), &pipeline, time, limit).await?;
    let tag_values: Vec<TypedValue> = values.iter().map(typed).collect();
    call.reader.gaps.refuse_doubtful_empty(&tag_values)?;
    Ok(TypedValues { tag_values })
}

/// Reads a name as TraceQL does or, failing that, as that of an attribute without a scope.
pub(super) fn attribute_named(name: &str) -> Attribute {
    parse_attribute(name).unwrap_or_else(|_| Attribute::Named(Scope::Unscoped, name.to_owned()))
}

/// The editor sends the query while it is being typed, so one that does not parse narrows nothing.
fn narrowing(call: &mut Call) -> Result<Pipeline, Failure> {
    Ok(parse_search(call.params.take("q")?).unwrap_or_default())
}

fn limit(call: &mut Call) -> Result<usize, Failure> {
    Ok(call.params.read("limit")?.filter(|limit| (1..ANSWER_ROWS_MAX).contains(limit)).unwrap_or(ANSWER_ROWS_MAX))
}

/// The type tells the editor whether the value needs quotes.
fn typed(value: &Value<'_>) -> TypedValue {
    let type_name = match value {
        Value::Bool(_) => "bool",
        Value::Int(_) => "int",
        Value::Float(_) => "float",
        Value::Duration(_) => "duration",
        Value::Status(_) | Value::Kind(_) | Value::Nil => "keyword",
        Value::Text(_) | Value::List(_) => "string",
    };
    TypedValue { type_name: type_name.to_owned(), value: value.to_string() }
}
