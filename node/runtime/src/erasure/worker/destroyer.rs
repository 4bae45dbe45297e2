//! The eraser thread: hides events that are to be erased, and destroys them in the log and in memory.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use crossbeam_channel::{Receiver, Sender};
use vigil_crdt::StoreError;
use vigil_crdt::control::{Holds, Target};
use vigil_fate::LegalHolds;
use vigil_fate::mask::BodyEvents;
use vigil_index_tantivy::PartitionName;
use vigil_model::{BlockRef, Class, LogId, RequestId, Timestamp};
use vigil_node::{Destroyed, Node, WriteFailure};

use super::{EraserMessage, ErasureContext, Known};
use crate::base::cluster::members::Members;
use crate::base::error::write_failure;
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::hold_filter;

/// See [`vigil_node::Effect::Erase`].
pub(crate) struct EraseJob {
    pub(crate) request: RequestId,
    pub(crate) targets: Vec<Target>,
    /// The legal holds in force.
    pub(crate) holds: Holds,
}

/// State of the eraser thread.
pub(crate) struct Destroyer {
    pub(crate) erasing: ErasureContext,
    pub(crate) members: Arc<Members>,
    pub(crate) core: Sender<CoreMessage>,
}

/// The current state in the log of a request's events in one body.
pub(super) struct Found {
    /// Events that still exist and are under no legal hold.
    pub(super) free: BodyEvents,
    sealed: Timestamp,
    /// Offsets of the events under a legal hold.
    pub(super) held: Vec<u32>,
    /// Number of events already destroyed.
    destroyed: u64,
}

/// How a pass over the bodies of a job has ended.
enum Pass {
    Finished(Destroyed),
    /// A legal hold was placed meanwhile. These are the holds now.
    Interrupted(Holds),
}

impl Destroyer {
    /// Handles messages until the channel closes.
    pub(crate) fn work(&self, messages: &Receiver<EraserMessage>) {
        messages.iter().for_each(|message| self.handle(message, messages));
    }

    fn handle(&self, message: EraserMessage, waiting: &Receiver<EraserMessage>) {
        match message {
            EraserMessage::Known(known) => self.hide(&known),
            EraserMessage::Erase(job) => {
                let _span = tracing::debug_span!("erasure_batch", request = %job.request).entered();
                let begun = Instant::now();
                let outcome = self.destroy(&job, waiting);
                match &outcome {
                    Ok(Destroyed { destroyed, held }) => {
                        let bodies = job.targets.len();
                        tracing::debug!(bodies, destroyed, held, took = ?begun.elapsed(), "destroyed events in the log");
                    }
                    Err(failure) => tracing::error!(
                        ?failure,
                        "events were not erased; they stay hidden, and erasure will be retried"
                    ),
                }
                // The core thread outlives this one except during shutdown; the job is then repeated after the restart.
                let _ = self.core.send(CoreMessage::Erased { request: job.request, outcome });
            }
        }
    }

    /// Hides the events of erasures that an earlier process left unfinished, before queries are served.
    pub(crate) fn begin(&self, node: &Node) {
        let requests = node.open_erasures().into_keys().collect();
        let control = node.control();
        let erasures = control.erasures().clone();
        let holds = control.holds().clone();
        self.hide(&Known { requests, erasures, holds });
    }

    fn hide(&self, known: &Known) {
        let legal_holds = hold_filter::legal_holds(&known.holds, &*self.erasing.store);
        for id in &known.requests {
            let Some(request) = known.erasures.request(id) else { continue };
            let events: Vec<BodyEvents> = request
                .bodies()
                .filter_map(|(log, seq, class, offsets)| self.events_to_hide(log, seq, class, offsets, &legal_holds))
                .collect();
            self.erasing.erasure_mask.hide(&events);
            // Only now, because the requester's answer waits for this note.
            self.erasing.erasure_mask.note(*id, request.events());
            tracing::debug!(request = %id, named = request.events(), bodies = events.len(), "hid events from queries");
        }
    }

    /// Returns the requested events of a body that queries must not show; `None` if the body is not stored here.
    fn events_to_hide(
        &self,
        log: &LogId,
        seq: u64,
        class: Class,
        offsets: &[u32],
        legal_holds: &LegalHolds,
    ) -> Option<BodyEvents> {
        if let Ok(found) = self.erasing.find(log, seq, class, offsets, legal_holds) {
            return found.map(|found| found.free);
        }
        // Holds cannot be evaluated on a damaged body, yet its intact columns are served, so all requested events are
        // hidden.
        if let Ok(found) = self.erasing.find(log, seq, class, offsets, &LegalHolds::default()) {
            return found.map(|found| found.free);
        }
        // A body is also served when its header is damaged; its times are then unknown.
        let block = BlockRef { log: self.erasing.store.log_number(log)?, seq };
        Some(BodyEvents { block, class, offsets: offsets.to_vec(), first: Timestamp::MIN, last: Timestamp::MAX })
    }

    /// Destroys the events of a job that no legal hold protects.
    fn destroy(&self, job: &EraseJob, waiting: &Receiver<EraserMessage>) -> Result<Destroyed, WriteFailure> {
        let mut holds = job.holds.clone();
        loop {
            match self.pass(job, &holds, waiting)? {
                Pass::Finished(outcome) => return Ok(outcome),
                Pass::Interrupted(newer) => holds = newer,
            }
            tracing::info!(request = %job.request, "a new legal hold applies to the rest of a running erasure");
        }
    }

    /// Returns the current holds if one is active that `known` lacks. A mere difference would not do, because the
    /// snapshot can be older than a job.
    fn newer_holds(&self, known: &Holds) -> Option<Holds> {
        let control = self.members.snapshot();
        let current = control.holds();
        let has_new = !current.is_same(known) && current.active().any(|hold| known.all().all(|(old, _)| old != hold));
        has_new.then(|| current.clone())
    }

    fn pass(&self, job: &EraseJob, holds: &Holds, waiting: &Receiver<EraserMessage>) -> Result<Pass, WriteFailure> {
        let mut found = self.find_targets(job, holds)?;
        // The counts once this job has succeeded, including what earlier jobs destroyed.
        let outcome = Destroyed {
            destroyed: found.iter().map(|body| body.destroyed + body.free.offsets.len() as u64).sum(),
            held: found.iter().map(|body| body.held.len() as u64).sum(),
        };
        // A hold may have arrived since its events were hidden.
        for body in &found {
            self.erasing.erasure_mask.keep(body.free.block, body.free.class, &body.held);
        }
        // A job is repeated when a hold is released or more events of its request become known.
        found.retain(|body| !body.free.offsets.is_empty());
        if found.is_empty() {
            return Ok(Pass::Finished(outcome));
        }
        let batch = self.register_batch(&found)?;
        for body in &found {
            if let Some(newer) = self.newer_holds(holds) {
                return Ok(Pass::Interrupted(newer));
            }
            self.destroy_in_body(&body.free, batch)?;
            // Each body costs an fsync, and hiding must not wait for them all. No other job is sent during this one.
            for message in waiting.try_iter() {
                self.handle(message, waiting);
            }
        }
        Ok(Pass::Finished(outcome))
    }

    /// Looks up the bodies of a job, without those that are not stored here.
    fn find_targets(&self, job: &EraseJob, holds: &Holds) -> Result<Vec<Found>, WriteFailure> {
        let legal_holds = hold_filter::legal_holds(holds, &*self.erasing.store);
        let mut found = Vec::new();
        for Target { log, seq, class, offsets } in &job.targets {
            let body = self.erasing.find(log, *seq, *class, offsets, &legal_holds);
            found.extend(body.map_err(|error| WriteFailure::Io(error.to_string()))?);
        }
        Ok(found)
    }

    /// Records which index partitions must be purged, and returns the number of the batch. This is durable before
    /// anything is destroyed: after a crash, the log no longer shows that the index has more than it should.
    fn register_batch(&self, found: &[Found]) -> Result<u64, WriteFailure> {
        let partitions = partitions(found);
        let bodies = found.iter().map(|body| (body.free.block, body.free.class));
        let batch = self.erasing.stale.note(&partitions, bodies);
        self.erasing.marks.put(batch, &partitions).map_err(|error| WriteFailure::Io(error.to_string()))?;
        Ok(batch)
    }

    /// Destroys events of one body in the log and in the in-memory buffer.
    fn destroy_in_body(&self, events: &BodyEvents, batch: u64) -> Result<(), WriteFailure> {
        let ErasureContext { store, buffer, erasure_mask, .. } = &self.erasing;
        // Events that a hold protected until now are not hidden yet.
        erasure_mask.hide(std::slice::from_ref(events));
        store.erase(events.block, events.class, &events.offsets).map_err(|error| write_failure(&error))?;
        // Only after the erase: events marked as destroyed are unmasked once the index has been purged.
        erasure_mask.destroy(events, batch);
        buffer.erase(events.block, events.class, &events.offsets);
        self.verify(events)
    }

    /// Reads the result back from the log, because a receipt depends on it.
    fn verify(&self, events: &BodyEvents) -> Result<(), WriteFailure> {
        let erased = self.erasing.store.erased(events.block, events.class);
        // The body was dropped in the meantime, so nothing is left.
        let Some(erased) = erased.map_err(|error| WriteFailure::Io(error.to_string()))? else { return Ok(()) };
        let is_gone = |offset: &u32| erased.binary_search(offset).is_ok();
        match events.offsets.iter().all(is_gone) {
            true => Ok(()),
            false => Err(WriteFailure::Io("the log still has events that were erased".to_owned())),
        }
    }
}

impl ErasureContext {
    /// Looks up events of a body in the log; `None` if the body is not stored locally.
    pub(super) fn find(
        &self,
        log: &LogId,
        seq: u64,
        class: Class,
        offsets: &[u32],
        legal_holds: &LegalHolds,
    ) -> Result<Option<Found>, StoreError> {
        let Some(log) = self.store.log_number(log) else { return Ok(None) };
        let block = BlockRef { log, seq };
        let Some(erased) = self.store.erased(block, class)? else { return Ok(None) };
        let Some(header) = self.store.header(block)?.map(|signed| signed.header) else { return Ok(None) };
        let Some(digest) = header.body(class) else { return Ok(None) };
        let first = digest.first;
        let last = digest.last;
        let within = offsets.iter().copied().filter(|offset| *offset < digest.count);
        let (gone, here): (Vec<u32>, Vec<u32>) = within.partition(|offset| erased.binary_search(offset).is_ok());
        let (free, held) = self.split(block, class, here, (first, last), legal_holds)?;
        let free = BodyEvents { block, class, offsets: free, first, last };
        Ok(Some(Found { free, sealed: header.sealed.time(), held, destroyed: gone.len() as u64 }))
    }

    /// Splits the offsets into those under no legal hold and those under one.
    #[expect(clippy::disallowed_methods, reason = "each member erases its own copy")]
    fn split(
        &self,
        block: BlockRef,
        class: Class,
        offsets: Vec<u32>,
        (first, last): (Timestamp, Timestamp),
        legal_holds: &LegalHolds,
    ) -> Result<(Vec<u32>, Vec<u32>), StoreError> {
        if offsets.is_empty() || !legal_holds.may_keep(class, first, last) {
            return Ok((offsets, Vec::new()));
        }
        let Some((_, records)) = self.store.body(block, class)? else { return Ok((Vec::new(), Vec::new())) };
        let free = legal_holds.free(class, &offsets, &records);
        Ok(offsets.into_iter().partition(|offset| free.binary_search(offset).is_ok()))
    }
}

/// Returns the index partitions that may hold rows of these bodies. This is a superset: finding the exact ones would
/// require reading each body.
fn partitions(found: &[Found]) -> BTreeSet<PartitionName> {
    let by_time = found.iter().flat_map(|body| PartitionName::within(body.free.first, body.free.last, body.sealed));
    by_time.chain(found.iter().filter_map(|body| PartitionName::of_any_time(body.free.class))).collect()
}

#[cfg(test)]
mod tests {
    use vigil_crdt::control::{Control, ControlRecord, Op, RecordPosition};
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_crdt::{Commit, LogStore};
    use vigil_model::{ClassSet, HoldId, LogNumber};

    use super::*;
    use crate::base::cluster::home_cluster::Home;

    #[test]
    fn a_hold_that_is_newer_than_a_job_keeps_its_events() {
        let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        let blocks = vec![author.seal(Class::Logs, &records(0..3)).pack(&store, 1)];
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        let store: Arc<dyn LogStore> = Arc::new(store);
        let log = author.log();
        let targets = vec![Target { log, seq: 0, class: Class::Logs, offsets: vec![0, 2] }];
        let job = EraseJob { request: RequestId([1; 16]), targets, holds: Holds::default() };

        let mut control = Control::new(Control::cluster_of(&log.node));
        control.introduce(&log.node);
        let op = Op::Hold {
            id: HoldId([7; 16]),
            name: "case-7".to_owned(),
            from: None,
            to: None,
            classes: ClassSet::one(Class::Logs),
            filter: String::new(),
            reason: String::new(),
        };
        control.insert(
            RecordPosition { log, seq: 1, offset: 0 },
            ControlRecord { seen: Vec::new(), at: Timestamp(0), op },
        );
        let members = Arc::new(Members::new(log.node, "hq", &Home::founded(log.node)));
        members.update(&control);

        let place = tempfile::tempdir().expect("a place for tests");
        let erasing = ErasureContext::new(place.path(), &store, &Arc::default());
        let destroyer = Destroyer { erasing, members, core: crossbeam_channel::bounded(1).0 };
        let outcome = destroyer.destroy(&job, &crossbeam_channel::never()).expect("the store is healthy");
        assert_eq!((outcome.destroyed, outcome.held), (0, 2));
        let erased = store.erased(BlockRef { log: LogNumber(0), seq: 0 }, Class::Logs);
        assert_eq!(erased.expect("readable"), Some(Vec::new()));
    }
}
