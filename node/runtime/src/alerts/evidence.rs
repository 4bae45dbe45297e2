//! Fetches the events that incidents take their labels from, where this node does not hold them.
//!
//! Detection and notification must not wait for the network. They ask [`Evidence`], which answers at once, and two
//! workers fetch what it could not answer. One makes the first attempts, which pages wait for. The other reads cold
//! storage and repeats what has failed. Events are kept only in memory, and only until the next erasure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{Absence, Obstacle};
use vigil_crdt::control::Erasures;
use vigil_model::{Backoff, EventId};
use vigil_watch::Answer;

use super::notifying::CallQueue;
use crate::base::cluster::members::Members;
use crate::base::limits::{EVIDENCE_BYTES_MAX, EVIDENCE_EVENTS_MAX};
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Signal, Worker};
use crate::crdt::signed_bodies::ColdReads;
use crate::index::reader::{LogReader, Lookup};

/// Events that one round fetches.
const EVENTS_AT_ONCE: usize = 128;
/// The pause before unreachable events are tried again. It grows while none is found and none is added.
const RETRIES: Backoff = Backoff::doubling(Duration::from_millis(500), Duration::from_secs(30));

/// The events that incidents need, and that are not on this node.
pub(super) struct Evidence {
    reader: Arc<LogReader>,
    members: Arc<Members>,
    state: Mutex<State>,
    /// Wakes the workers.
    wanted: Signal,
    notifier: CallQueue,
}

#[derive(Default)]
struct State {
    entries: BTreeMap<EventId, Entry>,
    /// The ids of each queue, by their turns.
    queues: [BTreeMap<u64, EventId>; Queue::COUNT],
    last_turn: u64,
    /// The passes through the retries that have failed in a row.
    failed_passes: u32,
    /// The retries that have failed since the last pause.
    failed_retries: usize,
    /// Bytes of the found events.
    bytes: usize,
    /// The events whose answers have changed since [`Evidence::take_changed`].
    changed: BTreeSet<EventId>,
    /// The erasures that were known when the events were fetched.
    erasures: Erasures,
}

struct Entry {
    answer: Answer,
    queue: Queue,
    turn: u64,
}

/// What happens to an entry next.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Queue {
    /// A first attempt at the holders, the newest first.
    First,
    /// A first attempt in cold storage.
    Cold,
    Retry,
    /// Nothing, until its room is needed.
    Settled,
}

impl Queue {
    const COUNT: usize = 4;
}

impl Evidence {
    pub(super) fn new(reader: Arc<LogReader>, members: Arc<Members>, notifier: CallQueue) -> Arc<Evidence> {
        Arc::new(Evidence { reader, members, state: Mutex::default(), wanted: Signal::default(), notifier })
    }

    pub(super) fn start(self: &Arc<Evidence>, tasks: &mut Tasks) {
        let workers = [("evidence", &[Queue::First][..]), ("evidence-retries", &[Queue::Cold, Queue::Retry][..])];
        for (name, queues) in workers {
            let plan = Plan::new(name).wake_at_once_on(self.wanted.changes()).start_when(&tasks.shared.startup_barrier);
            tasks.worker(plan, Fetcher { evidence: self.clone(), queues });
        }
    }

    /// Returns a function that answers at once. Events that it cannot return are fetched.
    pub(super) fn lookups(&self) -> impl Fn(&EventId) -> Answer {
        let at_hand = self.reader.at_hand();
        move |id| match at_hand(id) {
            Some(lookup) => lookup.map_or(Answer::Gone, |event| Answer::Found(event.into_records())),
            None => self.fetched(id),
        }
    }

    fn fetched(&self, id: &EventId) -> Answer {
        let mut state = self.state.lock();
        state.follow_erasures(self.members.snapshot().erasures());
        if let Some(entry) = state.entries.get(id) {
            return entry.answer.clone();
        }
        state.put(*id, Answer::Elsewhere, Queue::First);
        self.wanted.raise();
        Answer::Elsewhere
    }

    /// Returns the events whose answers have changed since the last call.
    pub(super) fn take_changed(&self) -> BTreeSet<EventId> {
        let mut state = self.state.lock();
        state.follow_erasures(self.members.snapshot().erasures());
        std::mem::take(&mut state.changed)
    }
}

impl State {
    /// Sets the answer for an event, at the end of a queue.
    fn put(&mut self, id: EventId, answer: Answer, queue: Queue) {
        self.remove(&id);
        self.last_turn += 1;
        self.bytes += bytes_of(&answer);
        self.queues[queue as usize].insert(self.last_turn, id);
        self.entries.insert(id, Entry { answer, queue, turn: self.last_turn });
        self.make_room();
    }

    fn remove(&mut self, id: &EventId) {
        if let Some(entry) = self.entries.remove(id) {
            self.bytes -= bytes_of(&entry.answer);
            self.queues[entry.queue as usize].remove(&entry.turn);
        }
    }

    /// Drops settled entries, which are fetched again when they are needed, and only then the oldest others.
    fn make_room(&mut self) {
        while self.bytes > EVIDENCE_BYTES_MAX || self.entries.len() > EVIDENCE_EVENTS_MAX {
            let order = [Queue::Settled, Queue::Retry, Queue::Cold, Queue::First];
            let oldest = order.into_iter().find_map(|queue| self.queues[queue as usize].values().next().copied());
            let Some(oldest) = oldest else { return };
            self.remove(&oldest);
        }
    }

    fn follow_erasures(&mut self, erasures: &Erasures) {
        if self.erasures.is_same(erasures) {
            return;
        }
        self.erasures = erasures.clone();
        let erased: Vec<EventId> = self.entries.keys().filter(|id| erasures.contains(id)).copied().collect();
        erased.iter().for_each(|id| self.remove(id));
    }

    /// Returns the next events of a queue. New incidents go first, and retries take turns.
    fn next(&self, queue: Queue) -> Vec<EventId> {
        let ids = self.queues[queue as usize].values().copied();
        let mut next: Vec<EventId> = match queue {
            Queue::Retry => ids.take(EVENTS_AT_ONCE).collect(),
            _ => ids.rev().take(EVENTS_AT_ONCE).collect(),
        };
        next.sort_unstable();
        next
    }

    /// Notes the outcome of an attempt, and returns whether the event is settled.
    fn note(&mut self, id: EventId, tried: Queue, lookup: Lookup) -> bool {
        // An erasure or a lack of room may have removed it meanwhile.
        if !self.entries.contains_key(&id) {
            return true;
        }
        let (answer, queue) = match lookup {
            Ok(event) => (Answer::Found(event.into_records()), Queue::Settled),
            Err(Absence::Unreachable(Obstacle::ColdStorageNotRead)) if tried == Queue::First => {
                (Answer::Elsewhere, Queue::Cold)
            }
            Err(absence) if absence.can_pass() => (Answer::Elsewhere, Queue::Retry),
            Err(_) => (Answer::Gone, Queue::Settled),
        };
        if queue != Queue::Cold && queue != tried {
            self.failed_passes = 0;
            if self.changed.len() < EVIDENCE_EVENTS_MAX {
                self.changed.insert(id);
            }
        }
        self.put(id, answer, queue);
        queue == Queue::Settled
    }
}

fn bytes_of(answer: &Answer) -> usize {
    match answer {
        Answer::Found(event) => event.bytes().len(),
        Answer::Elsewhere | Answer::Gone => 0,
    }
}

/// Works through the first of its queues that is not empty.
struct Fetcher {
    evidence: Arc<Evidence>,
    queues: &'static [Queue],
}

impl Fetcher {
    fn next_work(&self) -> Option<(Queue, Vec<EventId>)> {
        let state = self.evidence.state.lock();
        self.queues.iter().map(|queue| (*queue, state.next(*queue))).find(|(_, ids)| !ids.is_empty())
    }
}

impl Worker for Fetcher {
    async fn round(&mut self) -> Outcome {
        let Evidence { reader, state, wanted, notifier, .. } = &*self.evidence;
        let Some((queue, ids)) = self.next_work() else { return Ok(Next::OnChange) };
        let cold = if queue == Queue::First { ColdReads::Never } else { ColdReads::Always };
        let supervisor = reader.supervise();
        let _cancel = supervisor.stop_on_drop();
        let fetch = {
            let (reader, ids) = (reader.clone(), ids.clone());
            move || reader.events(&ids, cold, &supervisor)
        };
        let lookups = blocking(fetch).await??;

        let mut settled = 0;
        let mut state = state.lock();
        for (id, lookup) in ids.iter().zip(lookups) {
            settled += usize::from(state.note(*id, queue, lookup));
        }
        tracing::debug!(asked = ids.len(), settled, "fetched the evidence of incidents");
        if queue == Queue::Retry && settled == 0 {
            // It pauses only after a whole pass, so that a new event does not wait behind many hopeless ones.
            state.failed_retries += ids.len();
            if state.failed_retries < state.queues[Queue::Retry as usize].len() {
                return Ok(Next::Now);
            }
            state.failed_retries = 0;
            let pause = RETRIES.pause(state.failed_passes);
            state.failed_passes = state.failed_passes.saturating_add(1);
            return Ok(Next::OnChangeOrAfter(pause));
        }
        notifier.wake();
        if queue == Queue::First && settled < ids.len() {
            wanted.raise();
        }
        Ok(Next::Now)
    }
}
