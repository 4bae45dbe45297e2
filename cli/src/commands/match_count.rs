//! Tells whoever saves a filter how many recent events it matches.

use serde::Deserialize;
use serde_json::json;
use vigil_client::{Failure, read_json};

use crate::Context;

#[derive(Deserialize)]
struct Answer {
    rows: [Counts; 1],
    complete: bool,
}

#[derive(Deserialize)]
struct Counts {
    events: u64,
    matching: u64,
}

/// Notes the count for a filter with the meaning of a search. It is saved by now, so a failure is only noted too.
pub(super) fn note(context: &Context, filter: &str) {
    if filter.is_empty() || context.style.json {
        return;
    }
    let outcome = match count(context, filter) {
        Ok(Answer { rows: [Counts { events, matching }], complete }) => {
            let bound = if complete { "" } else { "at least " };
            format!("matches {bound}{matching} of {events} log events of the last 24 hours")
        }
        Err(failure) => format!("could not be tried on recent events: {}", failure.message),
    };
    context.style.note(&format!("the filter {outcome}"));
}

fn count(context: &Context, filter: &str) -> Result<Answer, Failure> {
    let query = format!("_time:24h | stats count() as events, count() if ({filter}\n) as matching");
    read_json(&context.client()?.post_json(
        "/v1/query",
        &[],
        &json!({"q": query, "format": "json", "timeout": "5s"}),
    )?)
}
