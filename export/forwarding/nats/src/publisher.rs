//! Publishes events, and waits until a stream has stored each.

use std::error::Error;

use async_nats::jetstream::context::{PublishError, PublishErrorKind};
use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::{self, ErrorCode};
use tokio::runtime::{Builder, Runtime};
use vigil_forwarding::{Event, Message, Reply, SendError, Target, Verdict};

use crate::connection::Connection;
use crate::{NatsError, Server};

/// The number of messages that may wait for their acknowledgement.
const WINDOW: usize = 1_000;

/// A blocking publisher. It answers the server's pings only while it sends, so drop it when it is idle.
pub struct Publisher {
    connection: Connection,
    subject: String,
    runtime: Runtime,
}

impl Publisher {
    pub fn connect(server: Server, subject: String) -> Result<Publisher, NatsError> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        Ok(Publisher { connection: runtime.block_on(Connection::open(server))?, subject, runtime })
    }

    async fn publish(&self, messages: &[&Message<'_>]) -> Result<Reply, NatsError> {
        let mut verdicts = Vec::new();
        for window in messages.chunks(WINDOW) {
            let mut pending = Vec::new();
            for message in window {
                let mut publish = PublishMessage::build().payload(message.bytes.clone().into());
                if let Some(key) = message.key() {
                    publish = publish.message_id(key);
                }
                pending.push(self.connection.jetstream.send_publish(self.subject.clone(), publish).await);
            }
            for published in pending {
                verdicts.push(match async { published?.await }.await {
                    // A stream counts from 1, so this duplicate is known but not stored.
                    Ok(stored) if stored.sequence == 0 => {
                        Verdict::Later("an earlier copy is not stored yet".to_owned())
                    }
                    Ok(_) => Verdict::Accepted,
                    Err(error) => verdict(error)?,
                });
            }
        }
        Ok(Reply::Each(verdicts))
    }
}

fn verdict(error: PublishError) -> Result<Verdict, NatsError> {
    match error.source().and_then(|source| source.downcast_ref::<jetstream::Error>()) {
        Some(answer) if answer.error_code() == ErrorCode::STREAM_MESSAGE_EXCEEDS_MAXIMUM => {
            Ok(Verdict::Refused(answer.to_string()))
        }
        // The stream may be full.
        Some(answer) => Ok(Verdict::Later(answer.to_string())),
        None if error.kind() == PublishErrorKind::MaxPayloadExceeded => Ok(Verdict::Refused(error.to_string())),
        None => Err(error.into()),
    }
}

impl Target for Publisher {
    fn encode(&self, event: &Event<'_>) -> Result<Vec<u8>, SendError> {
        Ok(event.json())
    }

    fn send(&mut self, messages: &[&Message<'_>]) -> Result<Reply, SendError> {
        self.runtime.block_on(self.connection.run(self.publish(messages))).map_err(SendError::transport)
    }
}
