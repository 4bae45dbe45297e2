//! The only thread that writes the log: it signs, batches, commits and fsyncs blocks, and reports to the state machine.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender};
use ed25519_dalek::SigningKey;
use vigil_crdt::{Commit, CommitBackfill, CommitBlock, IdempotencyKey, IdempotencyRow, LogStore};
use vigil_model::{Header, LogId, Timestamp};
use vigil_node::Ticket;

use crate::base::error::write_failure;
use crate::base::shared::Shared;
use crate::base::writing::message::CoreMessage;
use crate::base::writing::prepared::Prepared;

/// Size at which a group commit takes no more blocks.
const GROUP_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// A block to write.
pub(crate) struct WriteJob {
    pub(crate) ticket: Ticket,
    pub(crate) local_seq: u64,
    pub(crate) what: Written,
    pub(crate) prepared: Arc<Prepared>,
    pub(crate) idempotency: Vec<(IdempotencyKey, IdempotencyRow)>,
}

/// The kind of block to write.
pub(crate) enum Written {
    /// A block of this node; the header must be signed.
    Own(Box<Header>),
    /// A peer's block, with its header.
    Foreign,
    /// Backfilled bodies of a block whose header is stored.
    Bodies { log: LogId, seq: u64 },
}

/// Logs whose missing ranges the writer has yet to report. They share one message, since its queue is bounded.
pub(crate) type UnreportedLogs = Arc<parking_lot::Mutex<BTreeSet<LogId>>>;

/// A message to the writer.
pub(crate) enum WriterMessage {
    /// Write this block.
    Write(WriteJob),
    /// Jobs sent before this were withdrawn; later jobs are valid.
    Withdrawn,
    /// Forget receipts first seen before this time.
    Expire(Timestamp),
    /// Report a log whose bodies were reopened. Only this thread can do so in order with the missing ranges.
    ReportReopened(LogId),
    /// Report the missing ranges of logs in which bodies were deleted.
    ReportMissing(UnreportedLogs),
    /// The node is stopping: fsync immediately instead of at intervals.
    SyncNow,
}

/// State of the writer thread.
pub(crate) struct Writer {
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) key: SigningKey,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) shared: Arc<Shared>,
    /// Logs that were backfilled or thinned out since their missing ranges were last reported to the state machine.
    pub(crate) backfilled: RefCell<BTreeSet<LogId>>,
    /// The interval between fsyncs; `None` means before every acknowledgement.
    pub(crate) interval: Cell<Option<Duration>>,
}

/// The blocks of one group commit.
#[derive(Default)]
struct Group {
    commit: Commit,
    first: Option<Ticket>,
    last: Option<Ticket>,
    bytes: u64,
}

/// Written blocks that wait for their fsync, in `interval` mode.
struct Unsynced {
    last: Ticket,
    due: Instant,
}

impl Writer {
    /// Runs until the channel closes, and syncs before returning.
    pub(crate) fn work(&self, messages: &Receiver<WriterMessage>) {
        let mut unsynced: Option<Unsynced> = None;
        let mut failed = false;
        loop {
            let message = match &unsynced {
                None => messages.recv().map_err(|_| RecvTimeoutError::Disconnected),
                Some(waiting) => messages.recv_deadline(waiting.due),
            };
            match message {
                Ok(message) => failed = self.take(message, messages, failed, &mut unsynced),
                Err(RecvTimeoutError::Timeout) => self.sync(&mut unsynced),
                Err(RecvTimeoutError::Disconnected) => return self.sync(&mut unsynced),
            }
            if unsynced.as_ref().is_some_and(|waiting| waiting.due <= Instant::now()) {
                self.sync(&mut unsynced);
            }
        }
    }

    /// Handles one message and any that can join its group. Returns whether a write has failed and the state machine
    /// has not withdrawn its jobs yet.
    fn take(
        &self,
        message: WriterMessage,
        messages: &Receiver<WriterMessage>,
        failed: bool,
        unsynced: &mut Option<Unsynced>,
    ) -> bool {
        match message {
            WriterMessage::Withdrawn => false,
            WriterMessage::Expire(before) => {
                if let Err(error) = self.store.expire_idempotency(before) {
                    tracing::warn!(%error, "cannot expire old receipts; retrying in the next round");
                }
                failed
            }
            WriterMessage::ReportReopened(log) => {
                self.sync(unsynced);
                let head = self.store.log_head(&log).filter(|_| unsynced.is_none());
                self.send(CoreMessage::Reopened { head: head.map(Box::new) });
                failed
            }
            WriterMessage::ReportMissing(logs) => {
                self.backfilled.borrow_mut().append(&mut logs.lock());
                // Otherwise the next sync does, so that no body counts as held before it is durable.
                if unsynced.is_none() {
                    self.report_missing();
                }
                failed
            }
            WriterMessage::SyncNow => {
                self.interval.set(self.interval.get().map(|_| Duration::ZERO));
                unsynced.iter_mut().for_each(|waiting| waiting.due = Instant::now());
                failed
            }
            WriterMessage::Write(_) if failed => true,
            WriterMessage::Write(job) => self.write_group(job, messages, unsynced),
        }
    }

    fn write_group(&self, job: WriteJob, messages: &Receiver<WriterMessage>, unsynced: &mut Option<Unsynced>) -> bool {
        let mut group = Group::default();
        group.add(job, &self.key);
        let mut after = None;
        while group.bytes < GROUP_BYTES_MAX {
            match messages.try_recv() {
                Ok(WriterMessage::Write(job)) => group.add(job, &self.key),
                Ok(other) => {
                    after = Some(other);
                    break;
                }
                Err(_) => break,
            }
        }
        let failed = !self.commit(group, unsynced);
        match after {
            Some(message) => self.take(message, messages, failed, unsynced),
            None => failed,
        }
    }

    fn commit(&self, group: Group, unsynced: &mut Option<Unsynced>) -> bool {
        let (first, last) = group.first.zip(group.last).expect("a group holds at least the job that opened it");
        // Before the write, so that they reach the members ahead of their blocks. Without those they have no effect.
        self.shared.receipts.add(&group.commit.idempotency);
        let written = self.store.commit(&group.commit, self.interval.get().is_none());
        if written.is_ok() {
            self.backfilled.borrow_mut().extend(group.commit.backfills.iter().map(|backfill| backfill.log));
        }
        match (written, self.interval.get()) {
            (Err(error), _) => {
                self.send(CoreMessage::PersistFailed { ticket: first, failure: write_failure(&error) });
                false
            }
            (Ok(()), None) => {
                self.persisted(last);
                true
            }
            (Ok(()), Some(interval)) => {
                self.send(CoreMessage::Written { ticket: last });
                let due = unsynced.as_ref().map_or_else(|| Instant::now() + interval, |waiting| waiting.due);
                *unsynced = Some(Unsynced { last, due });
                true
            }
        }
    }

    fn sync(&self, unsynced: &mut Option<Unsynced>) {
        let Some(waiting) = unsynced.take() else { return };
        let synced = self.store.sync();
        *self.shared.sync_failure.lock() = synced.as_ref().err().map(ToString::to_string);
        match synced {
            Ok(()) => self.persisted(waiting.last),
            Err(error) => {
                tracing::error!(%error, "the log was written but cannot be synced; trying again");
                let due = Instant::now() + Duration::from_millis(500);
                *unsynced = Some(Unsynced { last: waiting.last, due });
            }
        }
    }

    /// Reports the ranges that backfilled logs still lack, then that `ticket` is durable.
    fn persisted(&self, ticket: Ticket) {
        self.report_missing();
        self.send(CoreMessage::Persisted { ticket });
    }

    fn report_missing(&self) {
        let backfilled = std::mem::take(&mut *self.backfilled.borrow_mut());
        for head in backfilled.iter().filter_map(|log| self.store.log_head(log)) {
            self.send(CoreMessage::Missing { log: head.log, missing: Box::new(head.missing) });
        }
    }

    fn send(&self, message: CoreMessage) {
        // The core thread outlives the writer except in a panic, and then nothing waits for this.
        let _ = self.core.send(message);
    }
}

impl Group {
    fn add(&mut self, job: WriteJob, key: &SigningKey) {
        self.first.get_or_insert(job.ticket);
        self.last = Some(job.ticket);
        self.bytes += job.prepared.bytes;
        let local_seq = job.local_seq;
        let bodies = job.prepared.encoded.clone();
        match job.what {
            Written::Own(header) => {
                self.commit.blocks.push(CommitBlock { local_seq, waived: None, header: header.sign(key), bodies })
            }
            Written::Foreign => {
                let header = job.prepared.header.as_deref().expect("a peer's block comes with its header").clone();
                self.commit.blocks.push(CommitBlock { local_seq, waived: job.prepared.waived.clone(), header, bodies });
            }
            Written::Bodies { log, seq } => self.commit.backfills.push(CommitBackfill { local_seq, log, seq, bodies }),
        }
        self.commit.idempotency.extend(job.idempotency);
    }
}
