//! Connects to a server. A broken connection is reported and not mended, since the callers retry and show why.

use std::time::Duration;

use async_nats::rustls::ClientConfig;
use async_nats::{ConnectOptions, Event, jetstream};
use tokio::sync::watch;

use crate::NatsError;

/// How to reach a server.
pub struct Server {
    pub url: String,
    /// With it, `secret` is a password, and otherwise a token.
    pub username: Option<String>,
    pub secret: Option<String>,
    pub tls: Option<ClientConfig>,
    pub timeout: Duration,
}

pub(crate) struct Connection {
    pub(crate) client: async_nats::Client,
    pub(crate) jetstream: jetstream::Context,
    /// The first event that makes the connection useless.
    end: watch::Receiver<Option<Event>>,
}

impl Connection {
    pub(crate) async fn open(server: Server) -> Result<Connection, NatsError> {
        let (ended, end) = watch::channel(None);
        let note_end = move |event| {
            // A missing permission shows only as such an error.
            if matches!(event, Event::Disconnected | Event::Closed | Event::ServerError(_)) && ended.borrow().is_none()
            {
                ended.send_replace(Some(event));
            }
            std::future::ready(())
        };
        let mut options = match (server.username, server.secret) {
            (Some(username), Some(password)) => ConnectOptions::with_user_and_password(username, password),
            (None, Some(token)) => ConnectOptions::with_token(token),
            (_, None) => ConnectOptions::new(),
        };
        if let Some(tls) = server.tls {
            options = options.require_tls(true).tls_client_config(tls);
        }
        let options = options.name("vigil").max_reconnects(1).ignore_discovered_servers().event_callback(note_end);
        let client = options.connection_timeout(server.timeout).connect(server.url).await?;
        let mut jetstream = jetstream::new(client.clone());
        jetstream.set_timeout(server.timeout);
        Ok(Connection { client, jetstream, end })
    }

    /// Runs `work`, unless the connection ends first.
    pub(crate) async fn run<T>(&self, work: impl Future<Output = Result<T, NatsError>>) -> Result<T, NatsError> {
        let mut end = self.end.clone();
        let ended = async { end.wait_for(Option::is_some).await.ok().and_then(|event| event.clone()) };
        tokio::select! {
            done = work => done,
            event = ended => Err(NatsError::Ended(event.unwrap_or(Event::Closed))),
        }
    }
}
