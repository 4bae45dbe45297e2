//! One named subscription: its ledger, its source and its file.

use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use vigil_backend::Access;
use vigil_backend::subscriptions::{AcknowledgeRequest, Consumer, Delivery, Subscription};
use vigil_model::Timestamp;
use vigil_subscriptions::{AcknowledgeError, BatchId, Ledger, Position, Progress, ReaderId, Topic};

use super::rights::Rights;
use super::source::{Lag, Source};
use super::{FeedError, Feeds};
use crate::base::clock;
use crate::base::clock::Instant;

/// Sets the files of subscriptions apart from those of feeds.
pub(super) const KEY_PREFIX: &str = "named.";
/// How long a problem is shown. Only another read finds out whether it lasts.
const PROBLEM_SHOWN: Duration = Duration::from_secs(60);

/// What never changes about a subscription.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Definition {
    pub(super) topic: Topic,
    pub(super) query: String,
    pub(super) rights: Rights,
    pub(super) created_at: Timestamp,
    pub(super) created_by: String,
}

/// The content of its file.
#[derive(Serialize, Deserialize)]
struct Stored {
    definition: Definition,
    progress: Progress,
    acknowledged_at: Option<Timestamp>,
}

#[derive(Default)]
struct State {
    ledger: Ledger,
    acknowledged_at: Option<Timestamp>,
    /// As last measured.
    lag: Lag,
    /// What the last read met, and when.
    problem: Option<(String, Instant)>,
    is_deleted: bool,
}

/// The result of one read.
pub(super) enum Found {
    Batch(Delivery),
    /// Only unwanted events; more may follow at once.
    Blank,
    Nothing,
}

/// The locks are taken in the order of the fields. `state` is never held during IO, so async code may take it.
pub(super) struct Named {
    name: String,
    pub(super) definition: Definition,
    feeds: Feeds,
    /// Held from choosing events until they are lent, so that no two readers get the same.
    source: Mutex<Source>,
    /// The position in the file, and since when. Held while writing, so that an older position never replaces a newer one.
    saved: Mutex<(Position, Instant)>,
    state: Mutex<State>,
    /// Wakes the readers when batches are acknowledged or freed.
    pub(super) changes: watch::Sender<()>,
    /// The origin of the ledger's clock.
    opened: Instant,
    /// Tells its batches from those before a restart, and from those of other subscriptions.
    batch_prefix: String,
}

pub(super) fn key(name: &str) -> String {
    format!("{KEY_PREFIX}{name}")
}

impl Named {
    /// Durable on return.
    pub(super) fn create(
        feeds: &Feeds,
        name: &str,
        definition: Definition,
        from_start: bool,
    ) -> Result<Named, FeedError> {
        let progress = Progress { position: feeds.start(definition.topic, from_start)?, ..Progress::default() };
        let named = Named::new(feeds, name, Stored { definition, progress, acknowledged_at: None })?;
        named.save()?;
        Ok(named)
    }

    pub(super) fn load(feeds: &Feeds, name: &str) -> Result<Named, FeedError> {
        let stored = feeds.files.load(&key(name))?.ok_or_else(|| FeedError::Unknown(name.to_owned()))?;
        Named::new(feeds, name, stored)
    }

    fn new(feeds: &Feeds, name: &str, stored: Stored) -> Result<Named, FeedError> {
        let Stored { definition, progress, acknowledged_at } = stored;
        Ok(Named {
            name: name.to_owned(),
            source: Mutex::new(Source::new(feeds, definition.topic, &definition.query)?),
            definition,
            feeds: feeds.clone(),
            saved: Mutex::new((progress.position.clone(), Instant::now())),
            state: Mutex::new(State { ledger: Ledger::new(progress), acknowledged_at, ..State::default() }),
            changes: watch::Sender::default(),
            opened: Instant::now(),
            batch_prefix: format!("{:x}-", clock::now().0),
        })
    }

    /// Succeeds if the caller may read and acknowledge.
    pub(super) fn admit(&self, access: &Access) -> Result<(), FeedError> {
        let is_alike =
            Rights::of(access, self.definition.topic).is_ok_and(|rights| self.definition.rights.admit(&rights));
        if is_alike { Ok(()) } else { Err(FeedError::OtherScope) }
    }

    pub(super) fn join(&self, lease: Duration) -> ReaderId {
        self.state.lock().ledger.join(lease)
    }

    pub(super) fn leave(&self, reader: ReaderId) {
        self.state.lock().ledger.leave(reader);
        self.changes.send_replace(());
    }

    pub(super) fn holds_batches(&self, reader: ReaderId) -> bool {
        self.state.lock().ledger.batches_of(reader) > 0
    }

    /// Frees overdue batches, and returns whether a reader may get another.
    pub(super) fn has_room(&self, reader: ReaderId) -> Result<bool, FeedError> {
        self.require_present()?;
        let ledger = &mut self.state.lock().ledger;
        ledger.expire(self.opened.elapsed());
        Ok(ledger.has_room(reader))
    }

    /// Changes whenever the node has a new block.
    pub(super) fn local_seq(&self) -> u64 {
        self.feeds.queries.buffer.local_seq()
    }

    /// Lends the next batch to a reader. It blocks.
    pub(super) fn read(&self, reader: ReaderId, consumer: &Consumer, events_max: usize) -> Result<Found, FeedError> {
        let mut source = self.source.lock();
        let taken = self.state.lock().ledger.taken();
        let read = source.read(&taken, &|_| true, &*consumer.permission, events_max);
        let problem = read.as_ref().err().map(ToString::to_string).or_else(|| source.problem());
        self.state.lock().problem = problem.map(|problem| (problem, Instant::now()));
        let Some(batch) = read? else { return Ok(Found::Nothing) };
        if batch.is_blank() {
            self.state.lock().ledger.progress.position.merge(batch.claim.whole());
            return Ok(Found::Blank);
        }
        let lent = self.state.lock().ledger.lend(reader, batch.claim, batch.gaps.len(), self.opened.elapsed());
        let Some(BatchId(number)) = lent else { return Ok(Found::Nothing) };
        for gap in &batch.gaps {
            tracing::warn!(subscription = %self.name, events = gap.events, "{}", gap.message);
        }
        tracing::debug!(subscription = %self.name, number, events = batch.events.len(), "lent a batch");
        let id = format!("{}{number}", self.batch_prefix);
        Ok(Found::Batch(Delivery { batch: id, events: batch.events, gaps: batch.gaps }))
    }

    /// Returns the number of events once that is durable. It blocks.
    pub(super) fn acknowledge(&self, request: &AcknowledgeRequest) -> Result<usize, FeedError> {
        let number = request.batch.strip_prefix(&self.batch_prefix).and_then(|number| number.parse().ok());
        let id = number.map(BatchId).ok_or(AcknowledgeError::UnknownBatch)?;
        let count = request.count.map(|count| usize::try_from(count).unwrap_or(usize::MAX));
        let mut state = self.state.lock();
        let events = state.ledger.acknowledge(id, count, self.opened.elapsed())?;
        state.acknowledged_at = Some(clock::now());
        drop(state);
        self.changes.send_replace(());
        self.save()?;
        Ok(events)
    }

    /// Removes the file and ends the readers. It blocks.
    pub(super) fn delete(&self) -> Result<(), FeedError> {
        let _writing = self.saved.lock();
        self.feeds.files.remove(&key(&self.name))?;
        self.state.lock().is_deleted = true;
        self.changes.send_replace(());
        Ok(())
    }

    /// Measures the lag, and returns the status. It blocks.
    pub(super) fn measure(&self) -> Subscription {
        let position = self.state.lock().ledger.progress.position.clone();
        match self.feeds.lag(self.definition.topic, &position, &|_| true) {
            Ok(lag) => {
                self.state.lock().lag = lag;
                Subscription { lag_blocks: lag.blocks, lag_seconds: lag.seconds, ..self.status() }
            }
            Err(error) => Subscription { problem: Some(error.to_string()), ..self.status() },
        }
    }

    /// Returns the status, with the lag as it was last measured.
    pub(super) fn status(&self) -> Subscription {
        let State { ledger, acknowledged_at, lag, problem, .. } = &*self.state.lock();
        Subscription {
            name: self.name.clone(),
            query: self.definition.query.clone(),
            class: self.definition.topic.to_string(),
            created_at: self.definition.created_at.to_string(),
            created_by: self.definition.created_by.clone(),
            readers: ledger.readers() as u64,
            in_flight: ledger.in_flight() as u64,
            acknowledged: ledger.progress.events,
            acknowledged_at: acknowledged_at.map(|at| at.to_string()),
            lag_blocks: lag.blocks,
            lag_seconds: lag.seconds,
            gaps: ledger.progress.gaps,
            problem: problem.clone().filter(|(_, at)| at.elapsed() < PROBLEM_SHOWN).map(|(problem, _)| problem),
        }
    }

    /// Saves a position that has moved past unwanted events, whose deletion would otherwise be a gap after a restart.
    pub(super) fn save_if_moved(&self, min_interval: Duration) {
        let (position, at) = self.saved.lock().clone();
        let has_moved = position != self.state.lock().ledger.progress.position;
        if has_moved
            && at.elapsed() >= min_interval
            && let Err(error) = self.save()
        {
            tracing::debug!(subscription = %self.name, %error, "cannot save a position");
        }
    }

    fn save(&self) -> Result<(), FeedError> {
        let mut saved = self.saved.lock();
        self.require_present()?;
        let mut state = self.state.lock();
        self.feeds.incidents.trim(&mut state.ledger.progress.position);
        let progress = state.ledger.progress.clone();
        let stored = Stored { definition: self.definition.clone(), progress, acknowledged_at: state.acknowledged_at };
        drop(state);
        self.feeds.files.save(&key(&self.name), &stored)?;
        *saved = (stored.progress.position, Instant::now());
        Ok(())
    }

    fn require_present(&self) -> Result<(), FeedError> {
        if self.state.lock().is_deleted { Err(FeedError::Unknown(self.name.clone())) } else { Ok(()) }
    }
}
