//! Finds the messages that a stream has discarded before its consumer got them.
//!
//! The server numbers the messages of the stream, and the deliveries of the consumer. If the first number has advanced
//! further than the second, messages were skipped. Deliveries to other nodes advance both, and repeated ones only the
//! second, so neither looks like a gap. A filter skips messages too, and the subjects of discarded ones are unknown.

use std::fmt;
use std::time::Duration;

use async_nats::jetstream::consumer::{self, DeliverPolicy, PullConsumer};
use async_nats::jetstream::stream::{self, Stream};
use async_nats::jetstream::{Context, Message, message};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::NatsError;

/// How often the server is asked for its numbers, since a gap may have no message after it.
const LOOK_EVERY: Duration = Duration::from_secs(5);
/// After its restart, a server gives a slightly different time for the creation of the same consumer.
const CREATION_TOLERANCE_MS: u64 = 1_000;

/// Messages that were discarded unread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gap {
    /// At least this many were meant for the consumer.
    Lost(u64),
    /// This many were gone before the consumer's filter saw them.
    Unexamined(u64),
    /// This many are gone since the checkpoint, and so is the consumer that knew whether any node had read them.
    Untracked(u64),
}

impl Gap {
    /// Returns how many messages are certainly lost.
    pub fn lost(self) -> u64 {
        match self {
            Gap::Lost(count) => count,
            Gap::Unexamined(_) | Gap::Untracked(_) => 0,
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Gap::Lost(count) | Gap::Unexamined(count) | Gap::Untracked(count)) = *self;
        let messages = if count == 1 { "message" } else { "messages" };
        let bound = if matches!(self, Gap::Untracked(_)) { "up to " } else { "" };
        write!(f, "the stream discarded {bound}{count} unread {messages}")?;
        match self {
            Gap::Lost(_) => write!(f, "; raise its limits"),
            Gap::Untracked(_) => write!(f, ", and the consumer that knew how many was deleted or replaced"),
            Gap::Unexamined(_) => write!(f, ", and NATS cannot tell how many matched `subject`; raise its limits"),
        }
    }
}

/// Where a node has last seen a consumer. A purge moves the server's own position on, and leaves no other trace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    stream: String,
    /// Tells the consumer from an earlier one with its name.
    created_ms: i64,
    reached: Reached,
    takes_everything: bool,
    last_unexamined: u64,
}

impl Checkpoint {
    /// Whether both lead to the same gaps as long as the consumer exists, so that saving the later one can wait.
    pub fn is_equivalent(&self, other: &Checkpoint) -> bool {
        let essence = |it: &Checkpoint| {
            let offset = it.takes_everything.then_some(it.reached.message.wrapping_sub(it.reached.delivery));
            (it.created_ms, offset, it.last_unexamined)
        };
        essence(self) == essence(other)
    }

    /// Returns the last message that has been read or reported.
    fn last_accounted(&self) -> u64 {
        self.reached.message.max(self.last_unexamined)
    }
}

/// How far a consumer has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Reached {
    message: u64,
    delivery: u64,
}

impl Reached {
    fn of(consumer: &consumer::Info) -> Reached {
        Reached { message: consumer.delivered.stream_sequence, delivery: consumer.delivered.consumer_sequence }
    }

    /// Moves on, and returns the least number of messages in between that were not delivered.
    fn advance(&mut self, next: Reached) -> u64 {
        if next.message <= self.message {
            return 0;
        }
        let before = std::mem::replace(self, next);
        // A new leader of the consumer may count from an earlier delivery.
        let Some(deliveries) = next.delivery.checked_sub(before.delivery) else { return 0 };
        (next.message - before.message).saturating_sub(deliveries)
    }

    /// Notes a repeated delivery, which would otherwise hide one skipped message.
    fn repeat(&mut self, delivery: u64) {
        self.delivery += u64::from(delivery > self.delivery);
    }
}

pub(crate) struct GapFinder {
    stream: Stream,
    consumer_created_ms: i64,
    reached: Reached,
    takes_everything: bool,
    has_newer_filter: bool,
    /// Whether messages were already missing from the middle of the stream when it was opened.
    had_holes: bool,
    /// The last message that was counted as unexamined, and how many of them are not yet reported.
    last_unexamined: u64,
    unexamined: u64,
    /// The size of a [`Gap::Untracked`] that is not yet reported.
    untracked: u64,
    looked_at: Instant,
}

impl GapFinder {
    /// The stream must have been looked up before the consumer, which another node may move on meanwhile.
    pub(crate) async fn new(api: &Context, stream: Stream, consumer: &consumer::Info) -> Result<GapFinder, NatsError> {
        let has_newer_filter = has_newer_filter(api, consumer).await?;
        let stream::Info { config, state, .. } = stream.cached_info().clone();
        let mut finder = GapFinder {
            stream,
            consumer_created_ms: millis(consumer.created.unix_timestamp_nanos()),
            reached: Reached::of(consumer),
            takes_everything: !has_newer_filter && takes_everything(&consumer.config, &config),
            has_newer_filter,
            had_holes: state.messages > 0 && state.first_sequence + state.messages <= state.last_sequence,
            last_unexamined: 0,
            unexamined: 0,
            untracked: 0,
            looked_at: Instant::now(),
        };
        finder.note_unexamined(&state, consumer);
        Ok(finder)
    }

    /// Returns `None` while a gap is known and not yet reported, so that it is found again after a crash.
    pub(crate) fn checkpoint(&self) -> Option<Checkpoint> {
        (self.unexamined == 0 && self.untracked == 0).then(|| Checkpoint {
            stream: self.stream.cached_info().config.name.clone(),
            created_ms: self.consumer_created_ms,
            reached: self.reached,
            takes_everything: self.takes_everything,
            last_unexamined: self.last_unexamined,
        })
    }

    pub(crate) fn resume(&mut self, from: &Checkpoint) {
        let stream = self.stream.cached_info();
        if from.stream != stream.config.name {
            return;
        }
        if from.created_ms.abs_diff(self.consumer_created_ms) > CREATION_TOLERANCE_MS {
            self.untracked = self.discarded_between_consumers(from);
            return;
        }
        // A server that has lost the end of the stream uses those numbers again.
        if from.last_accounted() > stream.state.last_sequence {
            return;
        }
        // The checkpoint may be ahead, since a server that restarts forgets what it has skipped after its last delivery.
        // One that has crashed also forgets deliveries, and then the checkpoint no longer fits its numbers.
        if self.takes_everything && from.takes_everything && from.reached.delivery <= self.reached.delivery {
            self.reached = from.reached;
        }
        self.unexamined = self.unexamined.min(self.last_unexamined.saturating_sub(from.last_accounted()));
        self.last_unexamined = self.last_unexamined.max(from.last_accounted());
    }

    /// Counts the messages that are gone between the checkpoint of an earlier consumer and the start of this one.
    fn discarded_between_consumers(&self, earlier: &Checkpoint) -> u64 {
        let stream = self.stream.cached_info();
        let is_new_stream = millis(stream.created.unix_timestamp_nanos()) > earlier.created_ms;
        let accounted = if is_new_stream { 0 } else { earlier.last_accounted() };
        let undelivered = self.reached.message.saturating_sub(self.reached.delivery);
        let last_discarded = stream.state.first_sequence.saturating_sub(1);
        undelivered.min(last_discarded).saturating_sub(accounted)
    }

    /// Returns what has been discarded up to these messages, which are the next that this node has got.
    pub(crate) async fn check(&mut self, consumer: &PullConsumer, messages: &[Message]) -> Option<Gap> {
        let numbers = messages.iter().filter_map(|message| message.info().ok());
        let mut skipped: u64 = numbers.map(|message| self.skipped_before(&message, consumer.cached_info())).sum();
        let took_everything = self.takes_everything;
        // The stream may have got further subjects, which would explain the gap.
        if (skipped > 0 && took_everything) || self.looked_at.elapsed() >= LOOK_EVERY {
            skipped += self.look(consumer).await.unwrap_or(0);
        }
        if skipped > 0 && took_everything && self.takes_everything {
            return Some(Gap::Lost(skipped));
        }
        if self.untracked > 0 {
            return Some(Gap::Untracked(std::mem::take(&mut self.untracked)));
        }
        let unexamined = std::mem::take(&mut self.unexamined);
        (unexamined > 0).then_some(Gap::Unexamined(unexamined))
    }

    fn skipped_before(&mut self, message: &message::Info<'_>, consumer: &consumer::Info) -> u64 {
        if message.delivered > 1 {
            self.reached.repeat(message.consumer_sequence);
            return 0;
        }
        let next = Reached { message: message.stream_sequence, delivery: message.consumer_sequence };
        let skipped = self.reached.advance(next);
        let may_predate_consumer = self.had_holes && message.published < consumer.created;
        if may_predate_consumer { 0 } else { skipped }
    }

    /// Returns the number of messages that were skipped after the last delivery. If the server does not answer, the
    /// next request for messages reports that.
    async fn look(&mut self, consumer: &PullConsumer) -> Option<u64> {
        self.looked_at = Instant::now();
        let stream = self.stream.get_info().await.ok()?;
        let consumer = consumer.get_info().await.ok()?;
        self.takes_everything = !self.has_newer_filter && takes_everything(&consumer.config, &stream.config);
        if consumer.num_pending > 0 {
            self.note_unexamined(&stream.state, &consumer);
            return None;
        }
        // Until a message follows, an old hole cannot be told from a new one.
        let is_among_holes = self.had_holes && self.reached.message < self.stream.cached_info().state.last_sequence;
        let skipped = self.reached.advance(Reached::of(&consumer));
        (!is_among_holes).then_some(skipped)
    }

    fn note_unexamined(&mut self, stream: &stream::State, consumer: &consumer::Info) {
        let examined = consumer.delivered.stream_sequence.max(self.last_unexamined);
        let last_discarded = stream.first_sequence.saturating_sub(1);
        if !self.takes_everything && last_discarded > examined && self.discards_unread() {
            self.unexamined += last_discarded - examined;
            self.last_unexamined = last_discarded;
        }
    }

    /// Other streams also remove each message once its own consumers have it, so their start tells nothing.
    fn discards_unread(&self) -> bool {
        self.stream.cached_info().config.retention == stream::RetentionPolicy::Limits
    }
}

fn millis(nanos: i128) -> i64 {
    (nanos / 1_000_000).try_into().unwrap_or(i64::MAX)
}

/// Whether a setting of NATS 2.10 may keep messages from the consumer. The client's types leave those out.
async fn has_newer_filter(api: &Context, consumer: &consumer::Info) -> Result<bool, NatsError> {
    let consumer::Info { stream_name, name, config, .. } = consumer;
    let of_consumer: Value = api.request(format!("CONSUMER.INFO.{stream_name}.{name}"), &json!({})).await?;
    let of_stream: Value = api.request(format!("STREAM.INFO.{stream_name}"), &json!({})).await?;
    let has_several = of_consumer["config"]["filter_subjects"].as_array().is_some_and(|all| !all.is_empty());
    let renames_subjects = of_stream["config"]["subject_transform"].is_object();
    Ok(has_several || (renames_subjects && !config.filter_subject.is_empty()))
}

/// Whether the consumer gets every message of the stream.
fn takes_everything(consumer: &consumer::Config, stream: &stream::Config) -> bool {
    if consumer.deliver_policy == DeliverPolicy::LastPerSubject {
        return false;
    }
    let filter = consumer.filter_subject.as_str();
    let has_other_subjects = stream.mirror.is_some() || stream.sources.as_ref().is_some_and(|all| !all.is_empty());
    ["", ">"].contains(&filter) || (!has_other_subjects && stream.subjects.iter().all(|it| covers(filter, it)))
}

/// Whether a filter matches every subject that a pattern does.
fn covers(filter: &str, pattern: &str) -> bool {
    let mut tokens = pattern.split('.');
    for wanted in filter.split('.') {
        match (wanted, tokens.next()) {
            (">", Some(_)) => return true,
            ("*", Some(token)) if token != ">" => {}
            (_, Some(token)) if token == wanted => {}
            _ => return false,
        }
    }
    tokens.next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_nodes_and_repetitions_make_no_gap() {
        let mut reached = Reached { message: 10, delivery: 4 };
        assert_eq!(reached.advance(Reached { message: 31, delivery: 25 }), 0, "another node got 20");
        assert_eq!(reached.advance(Reached { message: 32, delivery: 29 }), 0, "another node got 3 again");
        reached.repeat(30);
        assert_eq!(reached.advance(Reached { message: 40, delivery: 31 }), 7);
        assert_eq!(reached.advance(Reached { message: 35, delivery: 20 }), 0);
        assert_eq!(reached.advance(Reached { message: 41, delivery: 32 }), 0);
    }

    #[test]
    fn a_filter_covers_only_narrower_patterns() {
        for (filter, pattern) in [("a.>", "a.>"), ("a.>", "a.*.c"), ("a.*", "a.b"), ("a.*", "a.*"), ("a", "a")] {
            assert!(covers(filter, pattern), "{filter} {pattern}");
        }
        for (filter, pattern) in [("a.>", "a"), ("a.*", "a.>"), ("a.b", "a.*"), ("a.*", "a.b.c"), ("a.>", "b.c")] {
            assert!(!covers(filter, pattern), "{filter} {pattern}");
        }
    }
}
