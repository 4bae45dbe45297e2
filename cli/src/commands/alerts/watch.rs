//! `vigil alerts watch`: follows changes of incidents and silences, reconnecting when the node restarts.

use std::collections::BTreeMap;
use std::io::{BufRead, Read, Write};
use std::time::Duration;

use serde::Deserialize;
use vigil_backend::{Change, IncidentState, IncidentStatus, SilenceStatus};
use vigil_client::{Client, Exit, Failure, Stream, StreamError, read_list};
use vigil_model::limits::RECORD_BYTES_MAX;

use super::list::short;
use super::{about, front, severity_paint, state_paint};
use crate::output::{OutputStyle, Paint, one_line, print_stderr, stdout};
use crate::{Context, interrupt};

/// Maximum length of a line in bytes.
const LINE_BYTES_MAX: u64 = RECORD_BYTES_MAX as u64;
/// Delay between reconnection attempts.
const RETRY: Duration = Duration::from_secs(1);

/// How many of the latest incidents are compared after a reconnection.
const COMPARED_MAX: usize = 1_000;

/// The state and last change of the latest incidents, by id. Asking for changes since a time would miss late evidence.
#[derive(Default)]
struct Known(BTreeMap<String, (IncidentState, String)>);

impl Known {
    fn of(incidents: &[IncidentStatus]) -> Known {
        let mut known = Known::default();
        incidents.iter().for_each(|incident| known.note(incident));
        known
    }

    /// One that finds no room is shown again after a reconnection.
    fn note(&mut self, incident: &IncidentStatus) {
        if self.0.len() < 10 * COMPARED_MAX {
            self.0.insert(incident.id.clone(), (incident.state.clone(), incident.changed.clone()));
        }
    }

    fn has(&self, incident: &IncidentStatus) -> bool {
        self.0
            .get(&incident.id)
            .is_some_and(|(state, changed)| *state == incident.state && *changed == incident.changed)
    }
}

/// One line of the node's change stream.
#[derive(Deserialize)]
#[serde(untagged)]
enum WatchLine {
    Change(Box<Change>),
    Skipped {
        #[serde(rename = "_skipped")]
        count: u64,
    },
}

/// Follows the changes until interrupted.
pub(super) fn run(context: &Context) -> Result<Exit, Failure> {
    let client = context.client()?;
    interrupt::watch(|| {});
    let mut stream = open(&client).map_err(|why| refused(&client, why))?;
    let mut known = Known::of(&latest(&client)?);
    loop {
        // The stream was opened first, so no change is missed in between.
        begin(&client, &context.style)?;
        follow(&mut stream, &mut known, &context.style)?;
        context.style.note(&format!("-- the connection to {} ended; waiting for the node --", client.base()));
        stream = come_back(&client)?;
        known = catch_up(&client, &known, &context.style)?;
    }
}

fn open(client: &Client) -> Result<Stream, StreamError> {
    client.follow("/v1/incidents/changes", &[("format", "ndjson".to_owned())])
}

fn refused(client: &Client, why: StreamError) -> Failure {
    match why {
        StreamError::NoAnswer(why) => client.failure(&why),
        StreamError::Refused(reply) => reply.refused(),
    }
}

/// Reconnects until the node responds. A permanent refusal is an error.
fn come_back(client: &Client) -> Result<Stream, Failure> {
    loop {
        std::thread::sleep(RETRY);
        match open(client) {
            Ok(stream) => return Ok(stream),
            Err(StreamError::Refused(reply)) if Exit::of_status(reply.status) != Exit::Partial => {
                return Err(reply.refused());
            }
            Err(_) => {}
        }
    }
}

fn latest(client: &Client) -> Result<Vec<IncidentStatus>, Failure> {
    read_list(&client.fetch("/v1/incidents", &[("limit", COMPARED_MAX.to_string())])?, "incidents")
}

/// Prints the incidents that changed while there was no connection, except those that [`begin`] prints.
fn catch_up(client: &Client, known: &Known, style: &OutputStyle) -> Result<Known, Failure> {
    let incidents = latest(client)?;
    if incidents.get(COMPARED_MAX - 1).is_some_and(|oldest| !known.has(oldest)) {
        print_stderr(&format!("-- changes before those of the latest {COMPARED_MAX} incidents are skipped --"));
    }
    let is_open = |it: &IncidentStatus| matches!(it.state, IncidentState::Open | IncidentState::Acknowledged);
    let mut out = stdout();
    for incident in incidents.iter().rev().filter(|it| !is_open(it) && !known.has(it)) {
        write(&Change::Incident(Box::new(incident.clone())), style, &mut out)?;
    }
    out.flush()?;
    Ok(Known::of(&incidents))
}

/// Prints the open incidents.
fn begin(client: &Client, style: &OutputStyle) -> Result<(), Failure> {
    let states = ["open", "acknowledged"].map(|state| ("state", state.to_owned()));
    let incidents: Vec<IncidentStatus> = read_list(&client.fetch("/v1/incidents", &states)?, "incidents")?;
    let mut out = stdout();
    for incident in incidents.into_iter().rev() {
        write(&Change::Incident(Box::new(incident)), style, &mut out)?;
    }
    Ok(out.flush()?)
}

/// Prints changes until the stream ends for any reason.
fn follow(stream: &mut Stream, known: &mut Known, style: &OutputStyle) -> Result<(), Failure> {
    let mut text = Vec::new();
    loop {
        text.clear();
        let read = stream.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut text);
        if read.is_err() || !text.ends_with(b"\n") {
            return Ok(());
        }
        let mut out = stdout();
        match serde_json::from_slice(&text) {
            _ if text.trim_ascii().is_empty() => {}
            Ok(WatchLine::Change(change)) => {
                if let Change::Incident(incident) = &*change {
                    known.note(incident);
                }
                write(&change, style, &mut out)?;
            }
            Ok(WatchLine::Skipped { count }) => print_stderr(&format!("-- {count} changes skipped --")),
            Err(error) => print_stderr(&format!("cannot parse a line from the node: {error}")),
        }
        out.flush()?;
    }
}

fn write(change: &Change, style: &OutputStyle, out: &mut impl Write) -> Result<(), Failure> {
    match style.json {
        true => writeln!(out, "{}", serde_json::to_string(change).expect("plain fields have a JSON form"))?,
        false => writeln!(out, "{}", line(change, style))?,
    }
    Ok(())
}

/// Formats a change as one line.
pub(super) fn line(change: &Change, style: &OutputStyle) -> String {
    match change {
        Change::Incident(incident) => incident_line(incident, style),
        Change::Silence(silence) => silence_line(silence, style),
    }
}

fn incident_line(incident: &IncidentStatus, style: &OutputStyle) -> String {
    let parts = [
        style.paint(Paint::Dim, &one_line(&incident.changed)),
        style.paint(severity_paint(&incident.severity), short(&one_line(incident.severity.as_str()))),
        style.paint(state_paint(&incident.state), short(&one_line(incident.state.as_str()))),
        one_line(&incident.title),
        style.paint(Paint::Cyan, &one_line(&about(incident))),
        style.paint(Paint::Dim, front(&one_line(&incident.id))),
    ];
    joined(&parts)
}

fn silence_line(silence: &SilenceStatus, style: &OutputStyle) -> String {
    let parts = [
        style.paint(Paint::Dim, &one_line(&silence.changed)),
        format!("silence {}", one_line(silence.state.as_str())),
        style.paint(Paint::Cyan, &one_line(&silence.tests.join(" "))),
        format!("by {}: {}", one_line(&silence.by), one_line(&silence.comment)),
        style.paint(Paint::Dim, front(&one_line(&silence.id))),
    ];
    joined(&parts)
}

fn joined(parts: &[String]) -> String {
    parts.iter().filter(|part| !part.is_empty()).cloned().collect::<Vec<_>>().join("  ")
}
