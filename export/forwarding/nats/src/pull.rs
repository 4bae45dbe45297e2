//! One request for messages. The client's own stream of messages would ask for ever for one that exceeds its bytes.

use std::time::Duration;

use async_nats::jetstream::consumer::pull::BatchConfig;
use async_nats::jetstream::consumer::{Config, PullConsumer};
use async_nats::{Client, Event, Message, StatusCode, Subscriber};
use futures::StreamExt;
use tokio::time::{Instant, timeout_at};

use crate::NatsError;

const MESSAGES_MAX: usize = 500;
/// Unless the server allows larger messages.
const BYTES_MAX: usize = 4 * 1024 * 1024;
/// The subjects of a message count towards the bytes of a request, but not towards `max_payload`.
const SUBJECTS_BYTES: usize = 16 * 1024;
/// When the server ends a request. Without that sign of life, a dead link would look like an empty stream.
const EXPIRY: Duration = Duration::from_secs(10);

pub(crate) struct Pull {
    answers: Subscriber,
    request: BatchConfig,
    messages: usize,
    bytes: usize,
    deadline: Instant,
}

impl Pull {
    pub(crate) async fn start(client: &Client, consumer: &PullConsumer) -> Result<Pull, NatsError> {
        let request = request(&consumer.cached_info().config, client.max_payload());
        // With its own inbox, a request cannot be ended by a late answer to the one before.
        let inbox = client.new_inbox();
        let answers = client.subscribe(inbox.clone()).await.map_err(|error| NatsError::Request(error.into()))?;
        consumer
            .request_batch(request.clone(), inbox.into())
            .await
            .map_err(|error| NatsError::Request(error.into()))?;
        Ok(Pull { answers, request, messages: 0, bytes: 0, deadline: Instant::now() + 2 * EXPIRY })
    }

    /// Returns `None` when the request has ended. Cancelling it loses nothing.
    pub(crate) async fn next(&mut self) -> Result<Option<Message>, NatsError> {
        if self.messages >= self.request.batch || self.bytes >= self.request.max_bytes {
            return Ok(None);
        }
        let answer = timeout_at(self.deadline, self.answers.next()).await.map_err(|_| NatsError::Silent)?;
        let answer = answer.ok_or(NatsError::Ended(Event::Closed))?;
        // All reasons for an early end have the status 409, and differ only in these words.
        match (answer.status.unwrap_or(StatusCode::OK), answer.description.as_deref().unwrap_or_default()) {
            (StatusCode::OK, _) => {
                self.messages += 1;
                self.bytes += answer.length;
                Ok(Some(answer))
            }
            (StatusCode::TIMEOUT, _) | (_, "Leadership Change") => Ok(None),
            // If the reason lasts, the next request reports it.
            _ if self.messages > 0 => Ok(None),
            (_, "Message Size Exceeds MaxBytes") => Err(NatsError::TooLarge(self.request.max_bytes)),
            (status, reason) => Err(NatsError::Declined(status, reason.to_owned())),
        }
    }
}

/// Stays within the limits of the consumer, in which zero stands for none.
fn request(consumer: &Config, max_payload: usize) -> BatchConfig {
    let within = |limit: i64, wanted: usize| if limit > 0 { wanted.min(limit as usize) } else { wanted };
    BatchConfig {
        batch: within(consumer.max_batch, MESSAGES_MAX),
        max_bytes: within(consumer.max_bytes, BYTES_MAX.max(max_payload + SUBJECTS_BYTES)),
        expires: Some(if consumer.max_expires.is_zero() { EXPIRY } else { EXPIRY.min(consumer.max_expires) }),
        ..BatchConfig::default()
    }
}
