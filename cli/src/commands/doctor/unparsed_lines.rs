//! Shows what an installation from an earlier release would gain if it parsed the lines of its agents.

use serde::Deserialize;
use serde_json::Value;
use vigil_backend::SourceStatus;
use vigil_client::Client;
use vigil_ingest::{Batch, Decoder, DecoderConfig, Pipeline};
use vigil_model::{Class, Timestamp};

use super::Finding;
use crate::output::relative_time;

const CHECK: &str = "lines";
const EVENTS_SAMPLED: usize = 20;
const FIELDS_SHOWN: usize = 5;
const CHARACTERS_SHOWN: usize = 100;

#[derive(Deserialize)]
struct Answer {
    rows: Vec<Value>,
}

/// Returns a finding for each source whose recent events would gain fields.
pub(super) fn check(client: &Client, sources: &[SourceStatus]) -> Vec<Finding> {
    let active = sources.iter().filter(|source| source.unparsed_lines && source.events > 0);
    active.filter_map(|source| check_source(client, source)).collect()
}

fn check_source(client: &Client, source: &SourceStatus) -> Option<Finding> {
    let SourceStatus { name, input_kind, .. } = source;
    // Splunk's clients have a `source` of their own.
    let of_splunk = if name == "hec" { " OR sourcetype:*" } else { "" };
    let parameters = [
        ("q", format!("_time:24h (source:=\"{name}\"{of_splunk})")),
        ("limit", EVENTS_SAMPLED.to_string()),
        ("format", "json".to_owned()),
    ];
    let events = match client.fetch_json::<Answer>("/v1/query", &parameters) {
        Ok(answer) => answer.rows,
        Err(failure) => {
            return Some(Finding::skipped(CHECK, format!("cannot sample the source `{name}`: {}", failure.message)));
        }
    };
    let now = relative_time::now();
    let gains = Vec::from_iter(events.iter().filter_map(|event| gain(event, now)));
    let problem = format!(
        "the source `{name}` stores lines unparsed, and {} of its latest {} events would gain fields; {}",
        gains.len(),
        events.len(),
        gains.iter().max_by_key(|gain| gain.contains(" level="))?
    );
    let renaming =
        if name == "hec" { "; the `source` that Splunk's clients send becomes `source_extracted`" } else { "" };
    let effect = match input_kind.as_str() {
        "loki" | "victoria" => "the lines stay as they were sent",
        _ => "a line's time and level then leave its message, so check the rules that search for them",
    };
    let fix = format!("set `{name}: {{input: {input_kind}, format: auto}}` under `sources`; {effect}{renaming}");
    Some(Finding::warning(CHECK, problem, fix))
}

/// Describes the fields that an event would gain, if there are any.
fn gain(event: &Value, now: Timestamp) -> Option<String> {
    let line = event.get("message").or_else(|| event.get("log"))?.as_str()?;
    let mut batch = Batch::new(Class::Logs);
    let mut decoder = Decoder::new(DecoderConfig { pipeline: Pipeline::none(), ..DecoderConfig::default() });
    decoder.feed(line.as_bytes(), now, &mut batch);
    decoder.finish(now, &mut batch);
    let parsed = batch.waiting().next()?;
    // Datadog's agent gives every line the status `info`.
    let is_level_assumed = event["status"] == "info";
    let is_gain = |name: &str, text: Option<&str>| {
        event.get(name).is_none() || is_level_assumed && name == "level" && text != Some("info")
    };
    let mut gained = Vec::from_iter(parsed.fields().filter(|(name, value)| is_gain(name, value.as_str())));
    gained.sort_by_key(|(name, _)| *name != "level");
    let shown = gained.iter().take(FIELDS_SHOWN).map(|(name, value)| start_of(&format!("{name}={value}")));
    (!gained.is_empty()).then(|| format!("`{}` would get {}", start_of(line), Vec::from_iter(shown).join(" ")))
}

fn start_of(text: &str) -> String {
    text.chars().take_while(|letter| !letter.is_control()).take(CHARACTERS_SHOWN).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_new_fields_are_a_gain() {
        let line = "2026-01-31 12:00:00 ERROR no money\n\tat shop.Pay.run(Pay.java:12)";
        let gain_of = |event| gain(&event, Timestamp(1_800_000_000_000_000_000));
        assert_eq!(
            gain_of(json!({"message": line})).as_deref(),
            Some("`2026-01-31 12:00:00 ERROR no money` would get level=error log.level=ERROR")
        );
        assert_eq!(gain_of(json!({"message": line, "level": "error", "log.level": "ERROR"})), None);
        assert_eq!(gain_of(json!({"message": "no money"})), None);
    }
}
