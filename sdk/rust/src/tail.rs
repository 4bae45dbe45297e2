//! A live tail that resumes at its cursor.

use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;

use crate::Error;
use crate::connection::{Connection, Lines, parse};
use crate::types::Row;

/// Behind a load balancer, the same gap comes with a different cursor each time.
const REFETCHES_MAX: u32 = 3;

/// What a tail follows, and where it starts.
#[derive(Clone, Debug, Default)]
pub struct TailOptions {
    /// Begins with past events, as in `5m`.
    pub since: Option<String>,
    /// Continues after an earlier batch.
    pub cursor: Option<String>,
    /// The default is `logs`.
    pub class: Option<String>,
}

/// The events between two cursors. There may be none.
#[derive(Clone, Debug)]
pub struct TailBatch {
    pub events: Vec<Row>,
    /// A tail that starts here continues after these events.
    pub cursor: String,
    /// The number of events, matching or not, that the node could not supply at this point.
    pub skipped: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CursorLine {
    #[serde(rename = "_cursor")]
    cursor: String,
    #[serde(rename = "_skipped", default)]
    skipped: u64,
}

/// Made by [`Client::tail`](crate::Client::tail).
pub struct Tail {
    connection: Arc<Connection>,
    query: String,
    options: TailOptions,
    lines: Option<Lines>,
    retry_for: Duration,
    /// The cursor at which the node last skipped events.
    refetched: Option<String>,
    /// How often it has asked again since the last event.
    refetches: u32,
}

impl Tail {
    pub(crate) fn new(connection: Arc<Connection>, query: &str, options: TailOptions) -> Tail {
        let retry_for = connection.options.retry_for;
        Tail { connection, query: query.to_owned(), options, lines: None, retry_for, refetched: None, refetches: 0 }
    }

    /// Waits for the next batch. Once the first has arrived, it reconnects for as long as that takes.
    pub fn receive(&mut self) -> Result<TailBatch, Error> {
        loop {
            let batch = Arc::clone(&self.connection).retry(self.retry_for, || self.read_batch())?;
            self.retry_for = Duration::MAX;
            self.options.cursor = Some(batch.cursor.clone());
            if !batch.events.is_empty() {
                self.refetches = 0;
            }
            if batch.skipped == 0 {
                return Ok(batch);
            }
            // What a slow reader has missed is still in the log. What is skipped twice is not.
            if self.refetched == self.options.cursor || self.refetches == REFETCHES_MAX {
                self.connection.warn(&format!("the tail has skipped {} events", batch.skipped));
                return Ok(batch);
            }
            self.refetched = Some(batch.cursor);
            self.refetches += 1;
            self.lines = None;
        }
    }

    /// Events wait for their cursor, because a new connection repeats all that came after the last one.
    fn read_batch(&mut self) -> Result<TailBatch, Error> {
        let mut lines = self.lines.take().map_or_else(|| self.connect(), Ok)?;
        let mut events = Vec::new();
        loop {
            let Some(line) = lines.read()? else { continue };
            if let Ok(CursorLine { cursor, skipped }) = serde_json::from_slice(&line) {
                self.lines = Some(lines);
                return Ok(TailBatch { events, cursor, skipped });
            }
            events.push(parse(&line)?);
        }
    }

    fn connect(&self) -> Result<Lines, Error> {
        let parameters = [
            ("q", Some(self.query.as_str())),
            ("since", self.options.since.as_deref()),
            ("class", self.options.class.as_deref()),
            ("cursor", self.options.cursor.as_deref()),
            ("cursors", Some("true")),
        ];
        self.connection.lines("/v1/tail", &parameters)
    }
}
