//! Reads a subscription, and acknowledges what the caller has processed.

use std::sync::Arc;
use std::time::Duration;

use serde::de::IgnoredAny;
use serde_json::{Value, json};
use ureq::http::Method;

use crate::Error;
use crate::connection::{Connection, ErrorAnswer, Lines, escape, parse};
use crate::types::Delivery;

/// What a subscription selects, and how it is read.
#[derive(Clone, Debug, Default)]
pub struct SubscribeOptions {
    pub query: Option<String>,
    /// A class of events, or `incidents`.
    pub class: Option<String>,
    /// A new subscription starts with the oldest stored event, instead of now.
    pub from_start: bool,
    /// The most events in one delivery.
    pub batch_size: Option<u32>,
    /// Deliveries come again if you acknowledge nothing for this long.
    pub lease: Option<Duration>,
}

/// Made by [`Client::subscribe`](crate::Client::subscribe). What is unacknowledged when it is dropped comes again.
pub struct Subscription {
    connection: Arc<Connection>,
    path: String,
    options: SubscribeOptions,
    lines: Option<Lines>,
}

impl Subscription {
    pub(crate) fn open(connection: Arc<Connection>, name: &str, options: SubscribeOptions) -> Result<Self, Error> {
        let path = format!("/v1/subscriptions/{}", escape(name));
        let request = json!({"query": options.query, "class": options.class, "from_start": options.from_start});
        connection.call::<IgnoredAny>(Method::PUT, &path, request)?;
        Ok(Subscription { connection, path, options, lines: None })
    }

    /// Waits for the next delivery, and reconnects for as long as that takes.
    pub fn receive(&mut self) -> Result<Delivery, Error> {
        loop {
            let Some(line) = Arc::clone(&self.connection).retry(Duration::MAX, || self.read_line())? else { continue };
            if let Ok(delivery) = parse::<Delivery>(&line) {
                for gap in &delivery.gaps {
                    self.connection.warn(&format!("the subscription has a gap: {}", gap.message));
                }
                return Ok(delivery);
            }
            self.lines = None;
            let ErrorAnswer { error } = parse(&line)?;
            return Err(Error::Response { status: 200, body: error, retry_after: Duration::ZERO });
        }
    }

    /// Marks a delivery as processed. Returns false if the node no longer knows it, as after a restart. Its events may
    /// then come again.
    pub fn acknowledge(&self, delivery: &Delivery) -> Result<bool, Error> {
        self.post_acknowledgement(json!({"batch": delivery.batch}))
    }

    /// Like [`Subscription::acknowledge`], but the events after the first `count` come again.
    pub fn acknowledge_first(&self, delivery: &Delivery, count: usize) -> Result<bool, Error> {
        self.post_acknowledgement(json!({"batch": delivery.batch, "count": count}))
    }

    fn post_acknowledgement(&self, request: Value) -> Result<bool, Error> {
        match self.connection.call::<IgnoredAny>(Method::POST, &format!("{}/ack", self.path), request) {
            Ok(_) => Ok(true),
            Err(error) if error.code() == Some("unknown_batch") => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn read_line(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let mut lines = self.lines.take().map_or_else(|| self.connect(), Ok)?;
        let line = lines.read()?;
        self.lines = Some(lines);
        Ok(line)
    }

    fn connect(&self) -> Result<Lines, Error> {
        let batch = self.options.batch_size.map(|size| size.to_string());
        let lease = self.options.lease.map(|lease| format!("{}ms", lease.as_millis()));
        let parameters = [("batch", batch.as_deref()), ("lease", lease.as_deref())];
        self.connection.lines(&format!("{}/events", self.path), &parameters)
    }
}
