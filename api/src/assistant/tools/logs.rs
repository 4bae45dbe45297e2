//! The tools for events.

use serde_json::Value;
use vigil_assistant::limits::ROWS_MAX;
use vigil_assistant::{Arguments, Item, PersonalData, ToolOutput, page};
use vigil_model::{EventId, Timestamp};
use vigil_query::{Pipe, Query};

use super::{Input, list, text};
use crate::http::failure::Failure;
use crate::routes::query::fault;

/// The time that the page of an event shows on each side of it.
const MARGIN_MS: i64 = 60_000;

pub(super) async fn search(input: &Input<'_>) -> Result<ToolOutput, Failure> {
    let query = checked_query(input)?;
    let response = fetch(input, "/v1/query", None).await?;
    let output = input.output(&response, list(&response["rows"]).map(row), search_page(input));
    if query.pipes.is_empty() { Ok(output) } else { with_sources(input, &query, output).await }
}

pub(super) async fn fields(input: &Input<'_>) -> Result<ToolOutput, Failure> {
    checked_query(input)?;
    let response = fetch(input, "/v1/fields", None).await?;
    let items = list(&response["fields"]).map(|field| Item::picking(field, &["name", "hits"]));
    Ok(input.output(&response, items, search_page(input)))
}

pub(super) async fn values(input: &Input<'_>) -> Result<ToolOutput, Failure> {
    let query = checked_query(input)?;
    let field = &input.arguments.field;
    let response = fetch(input, "/v1/values", Some(field)).await?;
    let items = list(&response["values"]).map(|entry| {
        let mut item = Item::default();
        // Under the name of its field, by which the scrubber may know it as a secret.
        item.add(field, &entry["value"]);
        item.add("hits", &entry["hits"]);
        item
    });
    let output = input.output(&response, items, search_page(input));
    with_sources(input, &query, output).await
}

pub(super) async fn event(input: &Input<'_>) -> Result<ToolOutput, Failure> {
    Ok(ToolOutput { items: vec![lookup(input, &input.arguments.id).await?], ..ToolOutput::default() })
}

/// Returns those of the events that still exist and that the caller may see.
pub(super) async fn existing(input: &Input<'_>, ids: &[String]) -> Result<Vec<Item>, Failure> {
    let mut items = Vec::new();
    for id in ids {
        match lookup(input, id).await {
            Ok(item) => items.push(item),
            Err(Failure::EventMissing { .. } | Failure::EventAbsent(_) | Failure::EventErased | Failure::Denied(_)) => {
            }
            Err(failure) => return Err(failure),
        }
    }
    Ok(items)
}

async fn lookup(input: &Input<'_>, id: &str) -> Result<Item, Failure> {
    Ok(row(&input.caller.get_one("/v1/events", id, &[]).await?))
}

async fn fetch(input: &Input<'_>, path: &str, name: Option<&str>) -> Result<Value, Failure> {
    let [from, to] = input.range.texts();
    // One more shows whether there are more.
    let limit = (input.limit + 1).to_string();
    let arguments = input.arguments;
    let parameters =
        [("q", &*arguments.query), ("class", &arguments.class), ("from", &from), ("to", &to), ("limit", &limit)];
    match name {
        Some(name) => input.caller.get_one(path, name, &parameters).await,
        None => input.caller.get(path, &parameters).await,
    }
}

/// Adds the newest events behind computed rows. A message may repeat a secret that only another field gives away.
async fn with_sources(input: &Input<'_>, query: &Query, output: ToolOutput) -> Result<ToolOutput, Failure> {
    if output.items.is_empty() {
        return Ok(output);
    }
    let arguments = Arguments { query: query.filter.to_string(), ..input.arguments.clone() };
    let events = fetch(&Input { arguments: &arguments, limit: ROWS_MAX, ..*input }, "/v1/query", None).await?;
    Ok(ToolOutput { sources: list(&events["rows"]).map(Item::of).collect(), ..output })
}

/// Parses the query. It refuses a pipe such as `rename password as p`, which would separate a stored secret from the name
/// by which it is recognised.
fn checked_query(input: &Input<'_>) -> Result<Query, Failure> {
    let written = if input.arguments.query.trim().is_empty() { "*" } else { &input.arguments.query };
    let query = vigil_query::parse(written, input.caller.app.backend.now()).map_err(|error| fault(error, written))?;
    let transforming = query.pipes.iter().filter(|pipe| !matches!(pipe, Pipe::Where(_)));
    let pipes = transforming.map(Pipe::to_string).collect::<Vec<_>>().join(" ");
    let redactor = input.caller.redactor(PersonalData::Masked);
    let mut words = pipes.split(|letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter));
    match words.find(|word| !word.is_empty() && redactor.is_secret_field(word)) {
        Some(word) => Err(Failure::Query(format!("`{word}` names a secret, so it may only appear in a filter"))),
        None => Ok(query),
    }
}

fn search_page(input: &Input<'_>) -> String {
    input.link("search", &[("q", &input.arguments.query), ("class", &input.arguments.class)])
}

fn row(row: &Value) -> Item {
    let mut item = Item::of(row);
    let Ok(event) = text(&row["_id"]).parse::<EventId>() else { return item };
    let time = text(&row["_time"]).parse::<Timestamp>().ok();
    let shifted = |ms: i64| time.map(|time| Timestamp::from_millis(time.millis() / 1_000 * 1_000 + ms).to_string());
    let [from, to] = [-MARGIN_MS, MARGIN_MS].map(|ms| shifted(ms).unwrap_or_default());
    let id = event.to_string();
    let class = event.class.to_string();
    item.link = Some(page("search", &[("class", &class), ("from", &from), ("to", &to), ("event", &id)]));
    item.events.push(id);
    item
}
