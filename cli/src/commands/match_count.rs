//! Tells whoever saves a filter how many recent events it matches.

use serde::Deserialize;
use serde_json::json;
use vigil_client::{Failure, read_json};

use crate::Context;
use crate::output::{one_line, relative_time};

#[derive(Deserialize)]
struct Answer {
    rows: [Counts; 1],
    complete: bool,
    #[serde(default)]
    hints: Vec<String>,
}

#[derive(Deserialize)]
struct Counts {
    events: u64,
    matching: u64,
}

/// Notes the count for a filter with the meaning of a search. It is saved by now, so a failure is only noted too.
/// `classes` are those to which it applies; none means all.
pub(super) fn note(context: &Context, filter: &str, classes: Option<&[String]>) {
    let applies_to = |class: &&str| classes.is_none_or(|classes| classes.iter().any(|name| name == class));
    let Some(class) = ["logs", "traces", "findings", "audit"].into_iter().find(applies_to) else { return };
    if filter.is_empty() || context.style.json {
        return;
    }
    let outcome = count(context, filter, class)
        .unwrap_or_else(|failure| format!("could not be tried on recent events: {}", failure.message));
    context.style.note(&format!("the filter {outcome}"));
}

/// Notes the count for each filter of some settings. They may be checked where no node runs, so a failure is silent.
pub(super) fn note_each(context: &Context, filters: &[String]) {
    for filter in filters.iter().filter(|_| !context.style.json) {
        let Ok(outcome) = count(context, filter, "logs") else { return };
        context.style.note(&format!("the filter `{}` {outcome}", one_line(filter)));
    }
}

fn count(context: &Context, filter: &str, class: &str) -> Result<String, Failure> {
    // Only the filter of a subscription or a forwarder has pipes.
    let filter = match vigil_query::parse(filter, relative_time::now()) {
        Ok(query) if !query.pipes.is_empty() => query.filter.to_string(),
        _ => filter.to_owned(),
    };
    let query = format!("_time:24h | stats count() as events, count() if ({filter}\n) as matching");
    let request = json!({"q": query, "class": class, "format": "json", "timeout": "5s"});
    let answer = context.client()?.post_json("/v1/query", &[], &request)?;
    let Answer { rows: [Counts { events, matching }], complete, hints } = read_json(&answer)?;
    let bound = if complete { "" } else { "at least " };
    let kind = class.trim_end_matches('s');
    let mut lines = vec![format!("matches {bound}{matching} of {events} {kind} events of the last 24 hours")];
    lines.extend(hints.iter().filter(|_| events > 0).map(|hint| format!("hint: {}", one_line(hint))));
    Ok(lines.join("\n"))
}
