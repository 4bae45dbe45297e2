//! The client of one node.

use std::sync::Arc;

use serde::Serialize;

use crate::connection::{Connection, random_key};
use crate::types::IngestAnswer;
use crate::{
    ClientOptions, Error, Pages, QueryOptions, Sender, SenderOptions, SubscribeOptions, Subscription, Tail, TailOptions,
};

/// Talks to one node. Clones share their connections.
#[derive(Clone)]
pub struct Client {
    connection: Arc<Connection>,
}

impl Client {
    /// Checks the options without connecting. The address may end in a path prefix.
    pub fn new(url: &str, options: ClientOptions) -> Result<Client, Error> {
        Ok(Client { connection: Arc::new(Connection::new(url, options)?) })
    }

    /// Stores events in one request, and waits for the node. Fails with [`Error::RejectedEvents`] unless it takes all.
    /// Retries store nothing twice.
    pub fn send(&self, events: &[impl Serialize]) -> Result<IngestAnswer, Error> {
        self.send_with_key(events, &random_key()?)
    }

    /// Like [`Client::send`], but repeating the call with the same key within a day stores nothing twice either.
    pub fn send_with_key(&self, events: &[impl Serialize], key: &str) -> Result<IngestAnswer, Error> {
        let mut body = Vec::new();
        for event in events {
            serde_json::to_writer(&mut body, event).map_err(Error::Event)?;
            body.push(b'\n');
        }
        self.connection.retry(self.connection.options.retry_for, || self.connection.ingest(&body, key))
    }

    /// Starts a thread that sends events in batches.
    pub fn sender(&self, options: SenderOptions) -> Result<Sender, Error> {
        Sender::start(Arc::clone(&self.connection), options)
    }

    /// Returns the pages of a VQL query, which are fetched one at a time.
    pub fn query(&self, query: &str, options: QueryOptions) -> Pages {
        Pages::new(Arc::clone(&self.connection), query, options)
    }

    /// Follows events from the first [`Tail::receive`] on, or from a time or a cursor.
    pub fn tail(&self, query: &str, options: TailOptions) -> Tail {
        Tail::new(Arc::clone(&self.connection), query, options)
    }

    /// Opens a subscription, and creates it unless it exists.
    pub fn subscribe(&self, name: &str, options: SubscribeOptions) -> Result<Subscription, Error> {
        Subscription::open(Arc::clone(&self.connection), name, options)
    }
}
