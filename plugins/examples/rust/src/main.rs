//! A plugin of each kind in one program. The greeting says which one the settings ask for.

use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Seek, SeekFrom, Write};

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

const BATCH_EVENTS: usize = 1_000;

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
        let mut request: Value = serde_json::from_str(&line?)?;
        // The node repeats a request that is answered with an error.
        let result = handle(&greeting["config"], &mut request);
        let mut answer = result.unwrap_or_else(|error| json!({"error": format!("{error:#}")}));
        answer["id"] = request["id"].take();
        send(&answer)?;
    }
    Ok(())
}

fn send(answer: &Value) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    stdout.write_all(format!("{answer}\n").as_bytes())?;
    stdout.flush()
}

/// The input: returns the new lines of the file `config.path`. Its cursor is an offset in the file.
fn read_lines(config: &Value, request: &mut Value) -> Result<Value> {
    let mut offset = request["cursor"].as_u64().unwrap_or(0);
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
    Ok(json!({"events": events, "cursor": offset}))
}

/// The transform: adds the number of characters in each message.
fn add_length(_config: &Value, request: &mut Value) -> Result<Value> {
    for event in events(request)? {
        if let Some(length) = event["message"].as_str().map(|message| message.chars().count()) {
            event["message_length"] = length.into();
        }
    }
    Ok(Value::from_iter([("events", request["events"].take())]))
}

/// The output: appends events to the file `config.path`.
fn append(config: &Value, request: &mut Value) -> Result<Value> {
    let lines: String = events(request)?.iter().map(|event| event.to_string() + "\n").collect();
    let mut file = OpenOptions::new().create(true).append(true).open(path(config)?)?;
    file.write_all(lines.as_bytes())?;
    // The answer promises that the events are safe.
    file.sync_data()?;
    Ok(json!({}))
}

fn path(config: &Value) -> Result<&str> {
    config["path"].as_str().context("`config.path` is missing")
}

fn events(request: &mut Value) -> Result<&mut Vec<Value>> {
    request["events"].as_array_mut().context("expected events")
}
