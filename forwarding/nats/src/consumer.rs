//! Reads a stream through a durable pull consumer. The server delivers again whatever is not acknowledged.

use std::time::Duration;

use async_nats::jetstream::Message;
use async_nats::jetstream::consumer::{AckPolicy, Config, pull};
use futures::StreamExt;
use futures::stream::ReadyChunks;

use crate::connection::Connection;
use crate::{NatsError, Server};

/// The number of messages that are requested at once.
const BATCH_MESSAGES: usize = 500;
/// Without heartbeats, a deleted consumer or a dead link would look like an empty stream.
const HEARTBEAT: Duration = Duration::from_secs(10);

pub struct Consumer {
    connection: Connection,
    messages: ReadyChunks<pull::Stream>,
}

/// Messages that are not yet acknowledged.
pub struct Received(Vec<Message>);

impl Received {
    /// Returns the subject and payload of each.
    pub fn messages(&self) -> impl Iterator<Item = (&str, &[u8])> {
        self.0.iter().map(|message| (message.subject.as_str(), &message.payload[..]))
    }
}

impl Consumer {
    /// Creates the consumer unless it exists. An empty `subject` stands for any.
    pub async fn open(server: Server, stream: &str, name: &str, subject: &str) -> Result<Consumer, NatsError> {
        let connection = Connection::open(server).await?;
        let wanted = pull::Config {
            durable_name: Some(name.to_owned()),
            filter_subject: subject.to_owned(),
            ack_policy: AckPolicy::Explicit,
            ..pull::Config::default()
        };
        let subscribe = async {
            let consumer = connection.jetstream.get_stream(stream).await?.get_or_create_consumer(name, wanted).await?;
            let existing = &consumer.cached_info().config;
            if let Some(setting) = lossy_setting(existing) {
                return Err(NatsError::Lossy(setting));
            }
            if existing.filter_subject != subject {
                return Err(NatsError::OtherSubject(existing.filter_subject.clone()));
            }
            Ok(consumer.stream().max_messages_per_batch(BATCH_MESSAGES).heartbeat(HEARTBEAT).messages().await?)
        };
        let messages = connection.run(subscribe).await?.ready_chunks(BATCH_MESSAGES);
        Ok(Consumer { connection, messages })
    }

    /// Waits for at least one message.
    pub async fn receive(&mut self) -> Result<Received, NatsError> {
        let next = async {
            let messages = self.messages.next().await.ok_or(NatsError::Ended(async_nats::Event::Closed))?;
            Ok(Received(messages.into_iter().collect::<Result<_, _>>()?))
        };
        self.connection.run(next).await
    }

    pub async fn acknowledge(&mut self, received: Received) -> Result<(), NatsError> {
        let client = &self.connection.client;
        let acknowledge = async {
            for message in received.0 {
                message.ack().await.map_err(NatsError::Acknowledge)?;
            }
            client.flush().await.map_err(|error| NatsError::Acknowledge(error.into()))
        };
        self.connection.run(acknowledge).await
    }
}

/// Describes the setting through which a consumer could pass messages that the node has not stored.
fn lossy_setting(config: &Config) -> Option<&'static str> {
    if config.ack_policy != AckPolicy::Explicit {
        Some("without explicit acknowledgements")
    } else if config.max_deliver > 0 {
        Some("with `max_deliver`")
    } else {
        config.headers_only.then_some("with `headers_only`")
    }
}
