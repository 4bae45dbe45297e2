//! The one reader of the log. Whoever needs an event asks here, and gets it or the reason why not.
//!
//! ```text
//! this disk ─► the holders ─► this node's cold storage ─► the cold storage of other members ─► Absence
//! ```
//!
//! "Not here" is never an answer: with placement and cold storage, most events of a cluster are not here. Queries do
//! not go through the reader, because they send their work to the holders instead of fetching events.

mod fetch;
mod reading;
mod signed_call;

use std::cell::RefCell;
use std::sync::Arc;

use vigil_backend::{Absence, Obstacle, TailBatch, requester};
use vigil_crdt::{EncodedBody, Layout, LogStore};
use vigil_fate::mask::ErasureMask;
use vigil_index::{QueryError, QueryMemory, Requester, SourceError, Supervisor};
use vigil_model::{BlockRef, Class, EventId};

pub(crate) use self::reading::{Body, Reading, Want};
use super::remote::{Remote, Share};
use super::search::late_blocks::first_uncounted;
use super::search::source::{FoundEvent, Source};
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::limits::BODIES_AT_ONCE;
use crate::base::subsystem::Foundation;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::crdt::cold_storage::ColdStorage;
use crate::crdt::retention::RetentionTracker;
use crate::crdt::signed_bodies::{BlockId, ColdReads, SignedBodies};

/// An event, or why it cannot be read.
pub(crate) type Lookup = Result<FoundEvent, Absence>;

/// Reads events wherever they are. Every call blocks.
pub(crate) struct LogReader {
    store: Arc<dyn LogStore>,
    buffer: Arc<MemoryBuffer>,
    erasure_mask: Arc<ErasureMask>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    retention: Arc<RetentionTracker>,
    remote: Arc<Remote>,
    cold_storage: Arc<ColdStorage>,
    memory: Arc<QueryMemory>,
}

/// The places that a [`LogReader`] looks in, and what it needs to tell why an event is in none.
pub(crate) struct Places {
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) erasure_mask: Arc<ErasureMask>,
    pub(crate) retention: Arc<RetentionTracker>,
    pub(crate) remote: Arc<Remote>,
    pub(crate) cold_storage: Arc<ColdStorage>,
    pub(crate) memory: Arc<QueryMemory>,
}

impl LogReader {
    /// Creates the reader, which from now on also answers those of other members.
    pub(crate) fn new(foundation: &Foundation, places: Places) -> Arc<LogReader> {
        let Places { buffer, erasure_mask, retention, remote, cold_storage, memory } = places;
        let reader = Arc::new(LogReader {
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            buffer,
            erasure_mask,
            retention,
            remote,
            cold_storage,
            memory,
        });
        let serving = reader.clone();
        reader.remote.serve(signed_call::KIND, move |asked| signed_call::answer(&serving, asked));
        reader
    }

    /// Returns a view of what is on this node now, with erased events hidden.
    pub(in crate::index) fn source(&self) -> Source {
        let hidden = self.erasure_mask.events();
        Source { hidden, buffer: self.buffer.view(), store: self.store.clone(), cold: None }
    }

    /// Returns the supervisor for new work of the current requester.
    pub(crate) fn supervise(&self) -> Supervisor {
        self.memory.supervise(requester::current())
    }

    /// Returns the bodies that have arrived on this node after a local sequence number; see [`Source::batches_after`].
    pub(crate) fn arrivals_after(&self, local_seq: u64, bytes: usize) -> Result<Vec<TailBatch>, SourceError> {
        let mut batches = self.source().batches_after(local_seq, bytes)?;
        // They stay in the list, since callers take their position from it.
        let uncounted = batches.iter_mut().filter(|batch| self.is_uncounted((batch.log, batch.seq), Requester::Node));
        uncounted.for_each(|batch| batch.records = Arc::default());
        Ok(batches)
    }

    /// Returns a function that looks an event up without waiting for the network. `None` means that only
    /// [`LogReader::events`] can tell.
    pub(crate) fn at_hand(&self) -> impl Fn(&EventId) -> Option<Lookup> + use<> {
        let source = self.source();
        let asked = RefCell::default();
        move |id| source.find_again(id, &mut asked.borrow_mut()).ok().flatten().map(unerased)
    }

    /// Looks up events. Sorted ids are faster, because neighbours are read together.
    pub(crate) fn events(
        &self,
        ids: &[EventId],
        cold: ColdReads,
        supervisor: &Supervisor,
    ) -> Result<Vec<Lookup>, QueryError> {
        let source = self.source();
        let mut lookups: Vec<Option<Lookup>> = Vec::with_capacity(ids.len());
        for of_body in ids.chunk_by(|a, b| (a.log, a.seq, a.class) == (b.log, b.seq, b.class)) {
            if self.is_uncounted(block_of(&of_body[0]), supervisor.requester()) {
                lookups.extend(of_body.iter().map(|_| Some(Err(Absence::Lost))));
                continue;
            }
            // A damaged body is looked for elsewhere, like a missing one.
            let found = source.find_all(of_body).unwrap_or_else(|_| vec![None; of_body.len()]);
            lookups.extend(found.into_iter().map(|found| found.map(unerased)));
        }

        for class in Class::ALL {
            let is_open = |place: &usize| lookups[*place].is_none() && ids[*place].class == class;
            let open: Vec<usize> = (0..ids.len()).filter(is_open).collect();
            let by_body: Vec<&[usize]> = open.chunk_by(|a, b| block_of(&ids[*a]) == block_of(&ids[*b])).collect();
            for places in by_body.chunks(BODIES_AT_ONCE).map(<[_]>::concat) {
                let wanted: Vec<EventId> = places.iter().map(|place| ids[*place]).collect();
                let blocks: Share = wanted.iter().map(block_of).collect();
                let bodies = Reading::new(self, class, Want::Events(&wanted), cold, supervisor).bodies(&blocks)?;
                for (place, id) in places.into_iter().zip(&wanted) {
                    lookups[place] = bodies.get(&block_of(id)).map(|body| body.event(id.offset));
                }
            }
        }
        Ok(lookups.into_iter().map(|lookup| lookup.unwrap_or(Err(Absence::Unknown))).collect())
    }

    /// Whether a block does not count since its author's removal.
    fn is_uncounted(&self, (log, seq): BlockId, requester: Requester) -> bool {
        first_uncounted(&self.members, &log, requester).is_some_and(|from| seq >= from)
    }

    /// Returns a body as it is stored here, unless an erasure has yet to be carried out on it.
    #[expect(clippy::disallowed_methods, reason = "this is the reader")]
    fn stored_encoded(&self, source: &Source, class: Class, (log, seq): BlockId) -> Option<EncodedBody> {
        let block = BlockRef { log: self.store.log_number(&log)?, seq };
        if source.hidden.of(block, class).is_some() {
            return None;
        }
        self.store.encoded(block, class, Layout::Frames).ok().flatten()
    }
}

impl SignedBodies for LogReader {
    fn signed_bodies(&self, class: Class, blocks: &[BlockId], cold: ColdReads) -> Vec<Result<EncodedBody, Absence>> {
        let source = self.source();
        let stored: Vec<_> = blocks.iter().map(|block| self.stored_encoded(&source, class, *block)).collect();
        let others = blocks.iter().zip(&stored).filter(|(_, stored)| stored.is_none());
        let others: Share = others.map(|(block, _)| *block).collect();
        let supervisor = self.supervise();
        let fetched = Reading::new(self, class, Want::Signed, cold, &supervisor).bodies(&others);

        let encode_fetched = |block: &BlockId| match fetched.as_ref().map(|bodies| bodies.get(block)) {
            Ok(Some(Body::Signed(salts, records))) => Ok(self.store.encode_as(class, records, salts, Layout::Frames)),
            Ok(Some(Body::Absent(absence))) => Err(absence.clone()),
            Ok(_) => Err(Absence::Unknown),
            Err(error) => Err(Absence::Unreachable(Obstacle::Failed(error.to_string()))),
        };
        blocks.iter().zip(stored).map(|(block, stored)| stored.map_or_else(|| encode_fetched(block), Ok)).collect()
    }
}

fn block_of(id: &EventId) -> BlockId {
    (id.log, id.seq)
}

fn unerased(event: FoundEvent) -> Lookup {
    if event.record().is_some() { Ok(event) } else { Err(Absence::Erased) }
}
