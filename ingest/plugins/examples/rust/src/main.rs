//! A plugin of each kind in one program. The greeting says which one the settings ask for.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Seek, SeekFrom, Write};

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};

const BATCH_EVENTS: usize = 1_000;

/// The name of a field. It is copied from the request only if it has escapes.
#[derive(Deserialize, Serialize, PartialEq, Eq, PartialOrd, Ord)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

/// Values stay unparsed, which is faster and returns them exactly as they came.
type Event<'a> = BTreeMap<Name<'a>, &'a RawValue>;

#[derive(Deserialize)]
struct Message<'a> {
    id: u64,
    #[serde(borrow, default)]
    events: Vec<Event<'a>>,
    cursor: Option<u64>,
}

#[derive(Serialize)]
struct Transformed<'a> {
    id: u64,
    events: Vec<Outcome<'a>>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Outcome<'a> {
    Event(Event<'a>),
    /// A string in the place of an event fails that event alone.
    Error(String),
}

fn main() -> Result<()> {
    let mut lines = io::stdin().lines();
    let greeting: Value = serde_json::from_str(&lines.next().context("expected a greeting")??)?;
    let handle = match greeting["kind"].as_str() {
        Some("input") => read_lines,
        Some("transform") => add_length,
        Some("output") => append,
        other => bail!("unknown kind {other:?}"),
    };
    send(&json!({"protocol": 1}))?;

    for line in lines {
        let line = line?;
        let request: Message<'_> = serde_json::from_str(&line)?;
        let id = request.id;
        if let Err(error) = handle(&greeting["config"], request) {
            // The node repeats a request that is answered with an error.
            send(&json!({"id": id, "error": format!("{error:#}")}))?;
        }
    }
    Ok(())
}

fn send(answer: &impl Serialize) -> Result<()> {
    let mut stdout = io::stdout().lock();
    stdout.write_all(line_of(answer)?.as_bytes())?;
    Ok(stdout.flush()?)
}

fn line_of(value: &impl Serialize) -> Result<String> {
    Ok(serde_json::to_string(value)? + "\n")
}

/// The input: returns the new lines of the file `config.path`. Its cursor is an offset in the file.
fn read_lines(config: &Value, request: Message<'_>) -> Result<()> {
    let mut offset = request.cursor.unwrap_or(0);
    let mut file = BufReader::new(File::open(path(config)?)?);
    file.seek(SeekFrom::Start(offset))?;
    let mut events = Vec::new();
    while events.len() < BATCH_EVENTS {
        let mut line = Vec::new();
        file.read_until(b'\n', &mut line)?;
        // A line without its end is still being written.
        let Some(text) = line.strip_suffix(b"\n") else { break };
        events.push(json!({"message": String::from_utf8_lossy(text)}));
        offset += line.len() as u64;
    }
    send(&json!({"id": request.id, "events": events, "cursor": offset}))
}

/// The transform: adds the number of characters in each message.
fn add_length(_config: &Value, request: Message<'_>) -> Result<()> {
    let lengths: Vec<_> = request.events.iter().map(message_length).collect();
    let mut events = Vec::new();
    for (mut event, length) in request.events.into_iter().zip(&lengths) {
        events.push(match length {
            Ok(length) => {
                event.extend(length.as_deref().map(|length| (Name("message_length".into()), length)));
                Outcome::Event(event)
            }
            Err(error) => Outcome::Error(format!("{error:#}")),
        });
    }
    send(&Transformed { id: request.id, events })
}

fn message_length(event: &Event<'_>) -> Result<Option<Box<RawValue>>> {
    let text = event.get(&Name("message".into())).filter(|json| json.get().starts_with('"'));
    let Some(json) = text else { return Ok(None) };
    let message: String = serde_json::from_str(json.get())?;
    Ok(Some(to_raw_value(&message.chars().count())?))
}

/// The output: appends events to the file `config.path`.
fn append(config: &Value, request: Message<'_>) -> Result<()> {
    let lines = request.events.iter().map(line_of).collect::<Result<String>>()?;
    let mut file = OpenOptions::new().create(true).append(true).open(path(config)?)?;
    file.write_all(lines.as_bytes())?;
    // The answer promises that the events are safe.
    file.sync_data()?;
    send(&json!({"id": request.id}))
}

fn path(config: &Value) -> Result<&str> {
    config["path"].as_str().context("`config.path` is missing")
}
