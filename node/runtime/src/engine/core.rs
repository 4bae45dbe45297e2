//! The core thread: feeds inputs to the node's state machine and performs its effects.
//!
//! Everything here is fast: bytes are passed by reference, workers hash, and the writer writes. No channel to a worker
//! can fill up, because the state machine keeps the number of blocks in flight below their capacity, so this thread
//! never blocks on another.

mod erasure;
mod publish;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError};
use tokio::sync::{broadcast, oneshot};
use vigil_backend::TailBatch;
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, Op};
use vigil_fate::LegalHolds;
use vigil_model::{Class, LogId, LogNumber, Records, RequestId, Timestamp};
use vigil_node::{
    Effect, Effects, Input, Mode, Node, Offer, OfferId, Receipt, Refusal, Status, Submission, SubmissionId, Ticket,
};

use super::checker::CheckJob;
use super::disk_space::SpaceJob;
use super::hasher::{HashJob, Job};
use super::in_flight::{InFlight, Place, Waiter, Waiting, Workers};
use super::store_probe::StoreProbe;
use super::submit_change;
use super::writer::{UnreportedLogs, WriteJob, WriterMessage, Written};
use crate::alerts::fork_alerts::ForkAlerts;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::cluster::peer_snapshot::REFRESH_EVERY;
use crate::base::shared::Shared;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::base::writing::message::{CoreMessage, Denied};
use crate::base::writing::offers::{Held, Offers};
use crate::base::writing::prepared::{Outcome, Prepared};
use crate::crdt::retention::hold_filter;
use crate::gossip::replication::replicator::Replicator;
use crate::gossip::replication::trace;

/// The fate of submitted events is logged with the inputs, under the module `ingest`.
const INGEST: &str = "vigil_runtime::ingest::inputs";
/// How old the snapshot of connected peers may get, and how late a pause of ingest may end or the store be probed.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// Otherwise, how late the state machine may notice a jump of the wall clock, or that a member has long been silent.
const WAIT_MAX_IDLE: Duration = Duration::from_secs(10);

/// Drives the state machine.
pub(crate) struct Core {
    pub(crate) node: Node,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) live: broadcast::Sender<TailBatch>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) workers: Workers,
    pub(crate) replicator: Replicator,
    alerts: ForkAlerts,
    offers: Offers,
    /// Offers that are being checked or have been checked.
    checking: BTreeMap<OfferId, Ticket>,
    waiting: BTreeMap<SubmissionId, Waiting>,
    /// Cluster changes that are written but may not be in effect yet.
    unapplied: Vec<(Receipt, oneshot::Sender<Result<Receipt, Denied>>)>,
    blocks: BTreeMap<Ticket, InFlight>,
    submissions: u64,
    published: u64,
    numbers: BTreeMap<LogId, LogNumber>,
    /// Inputs produced while performing effects, to be handled next.
    follow_ups: Vec<Input>,
    unreported: UnreportedLogs,
    store_probe: StoreProbe,
    stopped: bool,
    /// Erasure requests already sent for hiding, with their event counts at that time.
    hidden: BTreeMap<RequestId, u64>,
    /// Whether there may be erasure requests whose events are not hidden yet.
    to_hide: bool,
    /// The active legal holds.
    legal_holds: Arc<LegalHolds>,
    /// The control state as last published to other components.
    applied: Control,
    /// Whether the transport has yet to be given the members of `applied`.
    contacts_stale: bool,
}

impl Core {
    pub(crate) fn new(
        node: Node,
        store: Arc<dyn LogStore>,
        buffer: Arc<MemoryBuffer>,
        live: broadcast::Sender<TailBatch>,
        shared: Arc<Shared>,
        workers: Workers,
        replicator: Replicator,
    ) -> Core {
        // A query can arrive before this thread first runs. Without a snapshot, it would call its own node missing.
        replicator.snapshots.refresh(&node);
        Core {
            alerts: ForkAlerts::new(node.control()),
            legal_holds: Arc::new(hold_filter::legal_holds(node.control().holds(), &*store)),
            hidden: BTreeMap::new(),
            to_hide: true,
            applied: node.control().clone(),
            contacts_stale: false,
            node,
            store,
            buffer,
            live,
            shared,
            workers,
            replicator,
            offers: Offers::default(),
            checking: BTreeMap::new(),
            waiting: BTreeMap::new(),
            unapplied: Vec::new(),
            blocks: BTreeMap::new(),
            submissions: 0,
            published: 0,
            numbers: BTreeMap::new(),
            follow_ups: Vec::new(),
            unreported: UnreportedLogs::default(),
            store_probe: StoreProbe::default(),
            stopped: false,
        }
    }

    /// Runs until the state machine reports that it has stopped.
    pub(crate) fn run(mut self, messages: &Receiver<CoreMessage>) {
        let mut effects = Effects::new();
        let mut snapshot_is_current = true;
        while !self.stopped {
            // The last input of a burst must reach the snapshot soon, not with the next round.
            let time_limit = if snapshot_is_current { self.time_limit() } else { self.time_limit().min(REFRESH_EVERY) };
            let input = match messages.recv_timeout(clock::jumps::until_next_look(time_limit)) {
                Ok(message) => self.receive(message),
                Err(RecvTimeoutError::Timeout) => Some(Input::Wake),
                Err(RecvTimeoutError::Disconnected) => Some(Input::Stop),
            };
            self.follow_ups.extend(input);
            self.decide(&mut effects);
            let status = self.node.status();
            self.probe_store_if_due(&status);
            *self.shared.machine.lock() = status;
            snapshot_is_current = self.replicator.snapshots.refresh_if_due(&self.node);
        }
        // A node that joins a cluster stops this thread first.
        self.shared.stopping.open();
        self.shared.stopped.open();
    }

    /// Tests a store whose last write failed, with a record that changes nothing.
    fn probe_store_if_due(&mut self, status: &Status) {
        // A write that is under way is a probe itself, and may be one with newer addresses.
        let is_idle = status.pending_bytes == 0 && status.blocks_in_flight == 0;
        let awaits_proof = status.mode == Mode::Ok && status.unproven.is_some() && is_idle;
        if !self.store_probe.is_due(awaits_proof, Instant::now()) {
            return;
        }
        let Some(member) = self.node.control().member(&status.log.node) else { return };
        let same_addresses = Op::Addresses { addresses: member.addresses.clone() };
        if self.node.admissible(&same_addresses).is_ok() {
            tracing::info!("writing a record to test whether the store works again");
            let input = self.author(same_addresses, Waiter::Internal);
            self.follow_ups.extend(input);
        }
    }

    /// Feeds the state machine until no follow-up inputs remain.
    fn decide(&mut self, effects: &mut Effects) {
        while !self.follow_ups.is_empty() {
            for input in std::mem::take(&mut self.follow_ups) {
                self.node.handle(input, clock::now(), effects);
                effects.drain(..).for_each(|effect| self.perform(effect));
                // After the effects, so that a removal is announced to the removed node before its link is closed.
                if std::mem::take(&mut self.contacts_stale) {
                    self.replicator.update_contacts();
                }
                self.hide_known();
                self.answer_administrators();
            }
        }
    }

    /// Replies to cluster changes once they are in effect, so that the caller's next request sees them.
    fn answer_administrators(&mut self) {
        let durable = self.shared.durable.load(Ordering::Acquire);
        // The caller may have disconnected.
        for (receipt, reply) in self.unapplied.extract_if(.., |(receipt, _)| receipt.local_seq <= durable) {
            let _ = reply.send(Ok(receipt));
        }
    }

    /// Returns how long to wait for a message before waking the state machine.
    fn time_limit(&self) -> Duration {
        let has_links = self.node.gossip().wake_at().is_some();
        let is_idle = !has_links && !self.node.is_pausing() && !self.store_probe.is_scheduled();
        let wait_max = if is_idle { WAIT_MAX_IDLE } else { WAIT_MAX };
        self.node.wake_at().map_or(wait_max, |(at, _why)| clock::until(at).min(wait_max))
    }

    /// Converts a message into an input. The payload bytes stay here.
    fn receive(&mut self, message: CoreMessage) -> Option<Input> {
        Some(match message {
            CoreMessage::Submit { submission, records, reply } => {
                self.submit(*submission, records, Waiter::Client(reply))
            }
            CoreMessage::Administer { op, reply } => return self.administer(*op, reply),
            CoreMessage::Inspect(inspect) => {
                inspect(&self.node);
                // Every message begins the wait anew, so frequent inspections would stop the machine's clock.
                Input::Wake
            }
            CoreMessage::Hashed { ticket, prepared } => self.hashed(ticket, *prepared),
            CoreMessage::Checked { ticket, offer, outcome } => self.checked(ticket, offer, outcome),
            CoreMessage::Gossip(event) => {
                trace::log_event(&self.replicator.tracker, &event);
                Input::Gossip(*event)
            }
            CoreMessage::Offered { offer, held } => self.offered(offer, *held),
            CoreMessage::Asked { pull, serving } => Input::Gossip(self.replicator.register_pull(pull, serving)),
            CoreMessage::Written { ticket } => {
                self.publish(ticket);
                Input::Written { ticket }
            }
            CoreMessage::Persisted { ticket } => {
                self.publish(ticket);
                Input::Persisted { ticket }
            }
            CoreMessage::Missing { log, missing } => Input::Missing { log, missing: *missing },
            CoreMessage::PersistFailed { ticket, failure } => Input::PersistFailed { ticket, failure },
            CoreMessage::Indexed { local_seq, lag_bytes } => Input::Indexed { local_seq, lag_bytes },
            CoreMessage::SpaceChecked { room, used, exhausted } => {
                self.follow_ups.push(Input::DiskExhausted(exhausted));
                Input::SpaceChecked { room, used }
            }
            CoreMessage::Retire { holds: Some(holds), .. } if !holds.is_same(self.node.control().holds()) => {
                return None;
            }
            CoreMessage::Retire { why, log, class, seqs, .. } => Input::Retire { why, log, class, seqs },
            CoreMessage::Retired { log, retired } => {
                self.request_missing(log);
                // Some index partitions may be empty now.
                self.shared.log_changed.raise();
                Input::Retired { retired }
            }
            CoreMessage::Compacted(waived) => {
                self.shared.log_changed.raise();
                Input::Compacted(waived)
            }
            CoreMessage::HandOver(chosen) => Input::HandOver(chosen),
            CoreMessage::Reopen(dropped) => Input::Reopen(dropped),
            CoreMessage::StoreReopened(log) => {
                self.write(WriterMessage::ReportReopened(log));
                return None;
            }
            CoreMessage::Reopened { head } => Input::Reopened { head },
            CoreMessage::Dropped { log, class, floor } => {
                self.shared.log_changed.raise();
                Input::Dropped { log, class, floor }
            }
            CoreMessage::Erased { request, outcome } => Input::Erased { request, outcome },
            CoreMessage::Undone { request, left } => Input::Undone { request, left },
            CoreMessage::Purged { outcome } => Input::Purged { outcome },
            CoreMessage::Damaged { log, seq, class } => Input::Damaged { log, seq, class },
            CoreMessage::Pause => Input::Pause,
            CoreMessage::RemovalReported { by } => Input::RemovalReported { by },
            CoreMessage::Stop => {
                self.write(WriterMessage::SyncNow);
                Input::Stop
            }
        })
    }

    fn submit(&mut self, mut submission: Submission, records: Records, reply: Waiter) -> Input {
        self.submissions += 1;
        submission.id = SubmissionId(self.submissions);
        let waiting = Waiting { class: submission.class, records: Arc::new(records), reply };
        self.waiting.insert(submission.id, waiting);
        Input::Submitted(submission)
    }

    fn hashed(&mut self, ticket: Ticket, prepared: Prepared) -> Input {
        let bodies = prepared.digests.clone();
        let control = prepared.control.clone();
        self.blocks.insert(ticket, InFlight { prepared: Arc::new(prepared), offer: None, placed: None });
        Input::Hashed { ticket, bodies, control }
    }

    fn checked(&mut self, ticket: Ticket, offer: OfferId, outcome: Outcome) -> Input {
        if let Err(fault) = &outcome {
            trace::log_invalid_block(offer, *fault);
        }
        let outcome = outcome.map(|(checked, prepared)| {
            // Ignore an offer that was discarded in the meantime.
            if self.checking.contains_key(&offer) {
                let prepared = Arc::new(*prepared);
                self.blocks.insert(ticket, InFlight { prepared, offer: Some(offer), placed: None });
            }
            checked
        });
        Input::Checked { ticket, outcome }
    }

    /// Drops the bytes of a peer's block, whichever stage holds them.
    fn discard(&mut self, offer: OfferId) {
        self.offers.discard(offer);
        if let Some(ticket) = self.checking.remove(&offer) {
            self.blocks.remove(&ticket);
        }
    }

    fn offered(&mut self, mut offer: Offer, held: Held) -> Input {
        offer.id = self.offers.hold(held);
        trace::log_offer(&offer);
        Input::Offered(offer)
    }

    /// Writes a control record if the operation is currently admissible.
    fn administer(&mut self, op: Op, reply: oneshot::Sender<Result<Receipt, Denied>>) -> Option<Input> {
        let denied = match self.node.admissible(&op) {
            Err(error) => Denied::Control(error),
            Ok(()) if self.node.is_too_late_for(&op) => Denied::Departing,
            Ok(()) => return self.author(op, Waiter::Administrator(reply)),
        };
        // The caller may have disconnected.
        let _ = reply.send(Err(denied));
        None
    }

    fn author(&mut self, op: Op, reply: Waiter) -> Option<Input> {
        match submit_change::submission(op, self.node.control_heads(), clock::now()) {
            Ok((submission, records)) => Some(self.submit(submission, records, reply)),
            Err(error) => {
                match reply {
                    Waiter::Administrator(reply) => drop(reply.send(Err(Denied::Control(error)))),
                    _ => tracing::warn!(%error, "an internal record of this node was not written"),
                }
                None
            }
        }
    }

    /// Handles new control records: publishes them and triggers the work that depends on them.
    fn control_changed(&mut self) {
        let control = self.node.control();
        self.replicator.control_changed(control);
        let before = std::mem::replace(&mut self.applied, control.clone());
        self.contacts_stale = true;
        let holds_changed = !control.holds().is_same(before.holds());
        if holds_changed {
            self.legal_holds = Arc::new(hold_filter::legal_holds(control.holds(), &*self.store));
            // Events under a legal hold were visible, and must be hidden again once it is released.
            self.hidden.clear();
        }
        let has_same_members = control.has_placement_of(&before);
        if holds_changed || !control.has_marks_of(&before) || !has_same_members {
            self.workers.retention.wake_up();
        }
        self.to_hide |=
            holds_changed || !control.erasures().is_same(before.erasures()) || !control.has_rights_of(&before);
        for (submission, records) in self.alerts.of(self.node.control(), clock::now()) {
            let input = self.submit(submission, records, Waiter::Internal);
            self.follow_ups.push(input);
        }
    }

    fn perform(&mut self, effect: Effect) {
        match effect {
            Effect::Hash { ticket, parts } => self.hash(ticket, &parts),
            Effect::Check { ticket, offer } => self.check(ticket, offer),
            Effect::Discard { offer } => self.discard(offer),
            Effect::Persist { ticket, local_seq, header, idempotency } => {
                let place = Place { local_seq, log: header.log, seq: header.seq, sealed: sealed(&header) };
                let prepared = self.place(ticket, place);
                self.write_block(WriteJob { ticket, local_seq, what: Written::Own(header), prepared, idempotency });
            }
            Effect::Store { ticket, local_seq, log, seq, backfill } => {
                self.store_block(ticket, local_seq, log, seq, backfill)
            }
            Effect::Withdraw { from } => {
                // Withdrawn blocks lose their position and are dropped when the next block is written.
                self.blocks.range_mut(from..).for_each(|(_, block)| block.placed = None);
                self.write(WriterMessage::Withdrawn);
            }
            Effect::Acknowledge(receipt) => self.acknowledge(receipt),
            Effect::Refuse { submission, refusal } => self.refuse(submission, refusal),
            Effect::Follow { local_seq } => {
                self.shared.durable.store(local_seq, Ordering::Release);
                self.shared.log_changed.raise();
            }
            Effect::CheckSpace => drop(self.workers.space.try_send(SpaceJob::Check)),
            Effect::Drop { log, class, until, bytes } => {
                drop(self.workers.space.try_send(SpaceJob::Drop { log, class, until, bytes }));
            }
            Effect::Erase { request, targets } => self.erase(request, targets),
            Effect::Purge { ranges, requests } => self.purge(ranges, requests),
            Effect::Retire { why, log, class, seqs } => {
                drop(self.workers.space.try_send(SpaceJob::Retire { why, log, class, seqs }));
            }
            Effect::Reopen(bodies) => drop(self.workers.space.try_send(SpaceJob::Reopen(bodies))),
            Effect::ExpireIdempotency { before } => self.write(WriterMessage::Expire(before)),
            Effect::Gossip(kind) => self.follow_ups.extend(self.replicator.perform(kind).map(Input::Gossip)),
            Effect::Control => self.control_changed(),
            // The state machine repeats a receipt until it is durable.
            Effect::Author(op) if matches!(*op, Op::Erased { .. }) && self.shared.rebuild_gaps.has_remains() => {
                tracing::debug!("an erasure is not confirmed while a rebuild keeps the damaged store");
            }
            Effect::Author(op) => {
                let input = self.author(*op, Waiter::Internal);
                self.follow_ups.extend(input);
            }
            Effect::Fence { why } => {
                tracing::error!(why, "this node stops writing");
                *self.shared.fenced.lock() = why;
            }
            Effect::Stopped => self.stopped = true,
        }
    }

    fn place(&mut self, ticket: Ticket, place: Place) -> Arc<Prepared> {
        let block = self.blocks.get_mut(&ticket).expect("the machine writes what was hashed or checked");
        block.placed = Some(place);
        block.prepared.clone()
    }

    fn store_block(&mut self, ticket: Ticket, local_seq: u64, log: LogId, seq: u64, backfill: bool) {
        let time = self.blocks[&ticket].prepared.sealed;
        let prepared = self.place(ticket, Place { local_seq, log, seq, sealed: time });
        self.replicator.block_rate.count();
        let what = if backfill { Written::Bodies { log, seq } } else { Written::Foreign };
        self.write_block(WriteJob { ticket, local_seq, what, prepared, idempotency: Vec::new() });
    }

    fn write_block(&self, job: WriteJob) {
        self.write(WriterMessage::Write(job));
    }

    fn acknowledge(&mut self, receipt: Receipt) {
        let Some(waiting) = self.waiting.remove(&receipt.submission) else { return };
        if waiting.class == Class::Logs {
            self.shared.accepted.fetch_add(waiting.records.len() as u64, Ordering::Relaxed);
            tracing::debug!(target: INGEST, events = waiting.records.len(), seq = receipt.placed.seq, "stored events");
        }
        // The client may have disconnected.
        match waiting.reply {
            Waiter::Client(reply) => drop(reply.send(Ok(receipt))),
            Waiter::Administrator(reply) => self.unapplied.push((receipt, reply)),
            Waiter::Internal => {}
        }
    }

    fn check(&mut self, ticket: Ticket, offer: OfferId) {
        let Held { frame, permit } = self.offers.take(offer).expect("the machine checks what it was offered");
        self.checking.insert(offer, ticket);
        let erasures = self.node.control().erasures().clone();
        let legal_holds = self.legal_holds.clone();
        self.dispatch(Job::Check(Box::new(CheckJob { ticket, offer, frame, permit, erasures, legal_holds })));
    }

    fn dispatch(&self, job: Job) {
        self.workers
            .hashers
            .try_send(job)
            .expect("the machine bounds the blocks in flight below the channel's capacity");
    }

    fn hash(&mut self, ticket: Ticket, parts: &[SubmissionId]) {
        let part = |id: &SubmissionId| {
            let waiting = &self.waiting[id];
            (waiting.class, waiting.records.clone())
        };
        let job = HashJob { ticket, parts: parts.iter().map(part).collect() };
        self.dispatch(Job::Hash(job));
    }

    fn write(&self, message: WriterMessage) {
        self.workers
            .writer
            .try_send(message)
            .expect("the machine bounds the blocks in flight below the channel's capacity");
    }

    /// Reports of deletions and of writes come from two threads, in any order. The state machine may thus be left with a
    /// missing range in which no block has a body, and would pull it for ever.
    fn request_missing(&self, log: LogId) {
        let mut logs = self.unreported.lock();
        if logs.is_empty() {
            self.write(WriterMessage::ReportMissing(self.unreported.clone()));
        }
        logs.insert(log);
    }

    fn refuse(&mut self, submission: SubmissionId, refusal: Refusal) {
        let Some(waiting) = self.waiting.remove(&submission) else { return };
        self.shared.refused.fetch_add(waiting.records.len() as u64, Ordering::Relaxed);
        tracing::debug!(target: INGEST, class = %waiting.class, events = waiting.records.len(), %refusal, "refused events");
        match waiting.reply {
            Waiter::Client(reply) => drop(reply.send(Err((refusal, Arc::unwrap_or_clone(waiting.records))))),
            Waiter::Administrator(reply) => drop(reply.send(Err(Denied::Refused(refusal)))),
            Waiter::Internal => tracing::warn!(%refusal, "an internal record of this node was not written"),
        }
    }
}

fn sealed(header: &vigil_model::Header) -> Timestamp {
    Timestamp::from_millis(header.sealed.millis() as i64)
}
