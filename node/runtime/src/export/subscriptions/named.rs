//! One named subscription: its ledger, its source and its file.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use vigil_backend::Access;
use vigil_backend::subscriptions::{AcknowledgeRequest, Consumer, Delivery, SeekTarget, Subscription};
use vigil_model::Timestamp;
use vigil_subscriptions::{AcknowledgeError, BatchId, Ledger, Position, Progress, ReaderId};

use super::rights::Rights;
use super::source::{Lag, Source};
use super::stored::{Definition, Deletions, Origins, SetAsideAfter, Stored, short_id};
use super::{FeedError, Feeds};
use crate::base::clock;
use crate::base::clock::Instant;

/// Sets the files of subscriptions apart from those of feeds.
pub(super) const KEY_PREFIX: &str = "named.";
/// How long a problem is shown. Only another read finds out whether it lasts.
const PROBLEM_SHOWN: Duration = Duration::from_secs(60);

/// The last revision of any subscription. A name that is created again must not repeat one.
static LAST_REVISION: AtomicU64 = AtomicU64::new(0);

#[derive(Default)]
struct State {
    ledger: Ledger,
    acknowledged_at: Option<Timestamp>,
    origins: Origins,
    set_aside_after: SetAsideAfter,
    /// Changes whenever the file is written.
    revision: u64,
    /// A member with another subscription of this name, and the origins of that one.
    namesake: Option<(String, Origins)>,
    /// As last measured.
    lag: Lag,
    /// What the last read met, and when.
    problem: Option<(String, Instant)>,
    is_deleted: bool,
}

impl State {
    fn change_set_aside_after(&mut self, change: SetAsideAfter) {
        self.set_aside_after = self.set_aside_after.max(change);
        self.ledger.set_aside_after(self.set_aside_after.failures);
    }

    fn problem(&self) -> Option<String> {
        let of_read = self.problem.clone().filter(|(_, at)| at.elapsed() < PROBLEM_SHOWN).map(|(problem, _)| problem);
        let of_namesake = |(member, _): &(String, Origins)| {
            format!(
                "{member} has a separate subscription of this name, so a reader that moves between the two misses \
                 events; delete one, and give its consumer another name"
            )
        };
        of_read.or_else(|| self.namesake.as_ref().map(of_namesake))
    }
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
    /// Tells its batches from those of other nodes and subscriptions, and from those before a restart.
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
        let stored = Stored {
            progress: Progress::starting_after(feeds.start(definition.topic, from_start)?),
            origins: Origins::new(&feeds.queries.node, definition.created_at),
            definition,
            acknowledged_at: None,
            set_aside_after: SetAsideAfter::default(),
        };
        Named::copy(feeds, name, stored)
    }

    /// Keeps a subscription of another member. Durable on return.
    pub(super) fn copy(feeds: &Feeds, name: &str, stored: Stored) -> Result<Named, FeedError> {
        let named = Named::new(feeds, name, stored)?;
        named.save()?;
        Ok(named)
    }

    pub(super) fn load(feeds: &Feeds, name: &str) -> Result<Named, FeedError> {
        let mut stored: Stored = feeds.files.load(&key(name))?.ok_or_else(|| FeedError::Unknown(name.to_owned()))?;
        if stored.origins.is_empty() {
            stored.origins = Origins::inherited(&feeds.queries.node, stored.definition.created_at);
        }
        Named::new(feeds, name, stored)
    }

    fn new(feeds: &Feeds, name: &str, stored: Stored) -> Result<Named, FeedError> {
        let Stored { definition, progress, acknowledged_at, origins, set_aside_after } = stored;
        let saved = Mutex::new((progress.position.clone(), Instant::now()));
        let mut ledger = Ledger::new(progress);
        ledger.set_aside_after(set_aside_after.failures);
        Ok(Named {
            name: name.to_owned(),
            source: Mutex::new(Source::new(feeds, definition.topic, &definition.query)?),
            definition,
            feeds: feeds.clone(),
            saved,
            state: Mutex::new(State { ledger, acknowledged_at, origins, set_aside_after, ..State::default() }),
            changes: watch::Sender::default(),
            opened: Instant::now(),
            batch_prefix: format!("{}.{:x}-", short_id(&feeds.queries.node), clock::now().0),
        })
    }

    pub(super) fn stored(&self) -> Stored {
        let state = self.state.lock();
        Stored {
            definition: self.definition.clone(),
            progress: state.ledger.progress.clone(),
            acknowledged_at: state.acknowledged_at,
            origins: state.origins.clone(),
            set_aside_after: state.set_aside_after,
        }
    }

    pub(super) fn origins(&self) -> Origins {
        self.state.lock().origins.clone()
    }

    pub(super) fn revision(&self) -> u64 {
        self.state.lock().revision
    }

    /// Takes in what `member` has under this name. It blocks.
    pub(super) fn merge(&self, member: String, theirs: &Stored) -> Result<(), FeedError> {
        let before = self.stored();
        if !before.can_merge(theirs) {
            self.state.lock().namesake = Some((member, theirs.origins.clone()));
            return Ok(());
        }
        // A batch that is being read must not be lent after a seek.
        let is_after_seek = theirs.progress.seeks > before.progress.seeks;
        let _source = is_after_seek.then(|| self.source.lock());
        let mut state = self.state.lock();
        let seeks = theirs.progress.seeks.cmp(&state.ledger.progress.seeks);
        match seeks {
            // Seeks are comparable only between copies of one creation.
            _ if !state.origins.overlap(&theirs.origins) => state.ledger.progress.merge(&theirs.progress),
            std::cmp::Ordering::Equal => state.ledger.progress.merge(&theirs.progress),
            std::cmp::Ordering::Greater => state.ledger.reset(theirs.progress.clone()),
            std::cmp::Ordering::Less => {}
        }
        state.origins.merge(&theirs.origins);
        state.acknowledged_at = state.acknowledged_at.max(theirs.acknowledged_at);
        state.change_set_aside_after(theirs.set_aside_after);
        let is_same = (&state.ledger.progress, &state.origins, state.set_aside_after)
            == (&before.progress, &before.origins, before.set_aside_after);
        drop(state);
        if is_same { Ok(()) } else { self.announce_and_save() }
    }

    pub(super) fn forget_deleted_namesake(&self, deletions: &Deletions) {
        self.state.lock().namesake.take_if(|(_, origins)| deletions.cover(origins));
    }

    /// Sets after how many failures an event is set aside; 0 for never. It blocks.
    pub(super) fn set_aside_after(&self, failures: u32) -> Result<(), FeedError> {
        let failures = Some(failures).filter(|failures| *failures > 0);
        let mut state = self.state.lock();
        let before = state.set_aside_after;
        if before.failures == failures {
            return Ok(());
        }
        // The last change may come from a clock that is ahead.
        let changed_at = Some(clock::now()).max(before.changed_at.map(|at| at.plus_millis(1)));
        state.change_set_aside_after(SetAsideAfter { changed_at, failures });
        drop(state);
        self.announce_and_save()
    }

    /// Durable on return. It blocks.
    pub(super) fn seek(&self, to: SeekTarget) -> Result<(), FeedError> {
        let _source = self.source.lock();
        let time = match to {
            SeekTarget::Start => Some(Timestamp::MIN),
            SeekTarget::Time(time) => Some(time),
            SeekTarget::Present => Some(Timestamp::MAX),
            SeekTarget::SetAside => None,
        };
        let skipped = time.map(|time| self.feeds.position_at(self.definition.topic, time)).transpose()?;
        let mut state = self.state.lock();
        let progress = &state.ledger.progress;
        let moved = skipped.map_or_else(|| progress.without_set_aside(), |skipped| progress.after_seek(skipped));
        state.ledger.reset(moved);
        drop(state);
        self.announce_and_save()
    }

    fn announce_and_save(&self) -> Result<(), FeedError> {
        self.changes.send_replace(());
        self.save()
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
        let events_max = self.state.lock().ledger.batch_events(events_max);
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
        self.announce_and_save()?;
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
        let state = self.state.lock();
        let State { ledger, acknowledged_at, lag, .. } = &*state;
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
            set_aside_after: state.set_aside_after.failures,
            set_aside: ledger.progress.set_aside.keys().cloned().collect(),
            problem: state.problem(),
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
        self.feeds.incidents.trim(&mut self.state.lock().ledger.progress.position);
        let stored = self.stored();
        self.feeds.files.save(&key(&self.name), &stored)?;
        self.state.lock().revision = LAST_REVISION.fetch_add(1, Ordering::Relaxed) + 1;
        *saved = (stored.progress.position, Instant::now());
        Ok(())
    }

    fn require_present(&self) -> Result<(), FeedError> {
        if self.state.lock().is_deleted { Err(FeedError::Unknown(self.name.clone())) } else { Ok(()) }
    }
}
