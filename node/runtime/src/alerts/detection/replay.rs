//! Goes back in the log: reloads findings at startup and when the rules change, and evaluates events that were missed.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::atomic::Ordering;

use vigil_backend::Absence;
use vigil_crdt::{LogHead, StoreError};
use vigil_model::{BlockRef, Class, EventId, LogId, Record, Timestamp};
use vigil_respond::limits::recent_since;
use vigil_watch::{CatchUp, DetectionRecord, Episodes, LogEvaluator, OwnProgress};

use super::{Detector, Start};
use crate::alerts::replica::LocalReplica;
use crate::base::class_reader::{ClassReader, DAY_MS, sealed};
use crate::crdt::signed_bodies::ColdReads;
use crate::index::reader::{Body, Reading, Want};

/// Of a log without a cursor, the blocks of this last time are evaluated. Detection writes its first cursor far sooner.
const UNMARKED_MS_MAX: i64 = 15 * 60_000;

/// The blocks of a backlog that one step evaluates, so that its findings do not pile up.
const BACKLOG_STEP_BLOCKS: usize = 64;

/// Blocks of one log that some rules have yet to see.
pub(super) struct Backlog {
    evaluator: LogEvaluator,
    log: LogId,
    blocks: VecDeque<u64>,
}

impl Detector {
    /// Loads the findings from the log, then evaluates the events that the previous process left unprocessed.
    pub(super) fn read_log(&mut self, start: Start, now: Timestamp) -> Result<(), StoreError> {
        let Detector { context, episodes, recall, .. } = self;
        let log = context.log;
        let replica = LocalReplica::new(context);
        // After a panic, this process has already written some findings; they must not be produced again.
        let durable = context.shared.durable.load(Ordering::Acquire);
        let relevant_from = if start == Start::Upgrade { Timestamp::MIN } else { episodes.reads_from(now) };
        // The last cursor may be older than any finding that matters.
        let from = episodes.reads_from(now).min(recent_since(now));
        let mut own = OwnProgress::default();
        // Block seq and local sequence number of each cursor in the current log.
        let mut cursors: Vec<(u64, u64)> = Vec::new();
        // Whether the findings have reached the last day. A backfill of that day may not be recorded yet.
        let mut is_recent = false;
        let mut restore = |local_seq, id: EventId, record: &Record<'_>| {
            is_recent |= (now.plus_millis(-DAY_MS)..=now).contains(&record.time());
            let time = record.time();
            let Some(record) = replica.read(id, record) else { return };
            if is_recent || time >= relevant_from || matches!(record, DetectionRecord::Partial(_)) {
                episodes.replay(&record, &replica, now);
            }
            match record {
                DetectionRecord::Partial(partial) => {
                    if is_recent && episodes.is_overdue(&partial) {
                        recall.add_overdue(&partial);
                    }
                    if id.log.node == log.node {
                        own.add_partial(partial);
                    }
                }
                DetectionRecord::Cursor(cursor) if id.log.node == log.node => {
                    own.add_cursor(&cursor);
                    cursors.extend((id.log == log).then_some((id.seq, local_seq)));
                }
                DetectionRecord::Finding(_) | DetectionRecord::Cursor(_) => {}
            }
        };
        self.findings = ClassReader::replay(Class::Findings, &*context.store, 1..=durable, from, &mut restore)?;
        drop(replica);
        let next = own.next(&log);
        let passed = cursors.into_iter().filter(|(seq, _)| *seq < next).map(|(_, local_seq)| local_seq);
        self.seen = passed.fold(self.seen, u64::max);
        self.finish_earlier_logs(&own, now)
    }

    /// Loads the findings that are relevant to these rules, and returns the reader of the later ones.
    pub(super) fn read_findings(
        &self,
        episodes: &mut Episodes,
        catch_up: &mut Option<CatchUp>,
        now: Timestamp,
    ) -> Result<ClassReader, StoreError> {
        let replica = LocalReplica::new(&self.context);
        let upto = self.seen.max(self.findings.position());
        ClassReader::replay(
            Class::Findings,
            &*self.context.store,
            1..=upto,
            episodes.reads_from(now),
            &mut |_, id, record| {
                let Some(record) = replica.read(id, record) else { return };
                episodes.replay(&record, &replica, now);
                catch_up.iter_mut().for_each(|catch_up| catch_up.note(&record));
            },
        )
    }

    /// Notes the events that new rules have missed. Those of the current log end before the block `next`.
    pub(super) fn plan_catch_up(&mut self, catch_up: &CatchUp, next: u64) {
        let store = self.context.store.clone();
        let current = self.context.log;
        for LogHead { log, number, seq, .. } in store.log_heads().into_iter().filter(|it| it.log.node == current.node) {
            let end = if log == current { next } else { seq + 1 };
            if let Some(evaluator) = catch_up.evaluator(log, end, |seq| sealed(&*store, BlockRef { log: number, seq }))
            {
                let blocks = (evaluator.first_unseen()..end).collect();
                self.backlogs.push_back(Backlog { evaluator, log, blocks });
            }
            if let Some((evaluator, blocks)) = catch_up.sighter(log) {
                self.backlogs.push_back(Backlog { evaluator, log, blocks: blocks.into_iter().collect() });
            }
        }
    }

    /// Evaluates the next blocks of the first backlog.
    pub(super) fn work_off_backlog(&mut self, now: Timestamp) {
        let Some(Backlog { evaluator, log, mut blocks }) = self.backlogs.pop_front() else { return };
        let of_new_events = std::mem::replace(&mut self.evaluator, evaluator);
        let step: Vec<u64> = blocks.drain(..blocks.len().min(BACKLOG_STEP_BLOCKS)).collect();
        let mut runs = step.chunk_by(|seq, next| seq + 1 == *next);
        if let Err(error) = runs.try_for_each(|run| self.evaluate_blocks(log, run[0]..run[0] + run.len() as u64, now)) {
            tracing::error!(%error, "new rules are not evaluated on earlier events");
        }
        let mut evaluator = std::mem::replace(&mut self.evaluator, of_new_events);
        if blocks.is_empty() {
            evaluator.finish(now, &mut self.outbox);
        } else {
            evaluator.flush_if_due(now, &mut self.outbox);
            self.backlogs.push_front(Backlog { evaluator, log, blocks });
        }
    }

    /// Events ingested just before the previous process ended may not have been evaluated.
    fn finish_earlier_logs(&mut self, own: &OwnProgress, now: Timestamp) -> Result<(), StoreError> {
        let store = self.context.store.clone();
        let current = self.context.log;
        for head in store.log_heads().into_iter().filter(|head| head.log.node == current.node && head.log != current) {
            let next = match own.next(&head.log) {
                0 => self.first_without_cursor(&head, now),
                next => next,
            };
            if next > head.seq {
                continue;
            }
            let counts = own.resume(head.log, next, &self.active.rules);
            self.evaluator.switch_log(head.log, counts, next);
            self.evaluate_blocks(head.log, next..head.seq + 1, now)?;
            self.evaluator.finish(now, &mut self.outbox);
        }
        // After a panic, the current log is also partly evaluated.
        let counts = own.resume(current, own.next(&current), &self.active.rules);
        self.evaluator.switch_log(current, counts, own.next(&current));
        Ok(())
    }

    /// Returns the first block to evaluate of a log whose process ended before it wrote a cursor. Rules never apply to
    /// events from before they were enabled.
    fn first_without_cursor(&self, head: &LogHead, now: Timestamp) -> u64 {
        let active = &self.active;
        // Otherwise it may have had a cursor, which is deleted or too old to be read.
        let has_all_findings = head.dropped_seqs(Class::Findings).is_empty();
        let Some(enabled) = active.since.filter(|_| has_all_findings && !active.rules.is_empty()) else {
            return head.seq + 1;
        };
        let from = enabled.max(recent_since(now)).max(head.sealed.time().plus_millis(-UNMARKED_MS_MAX));
        let is_due = |seq: &u64| sealed(&*self.context.store, BlockRef { log: head.number, seq: *seq }) >= Some(from);
        (0..=head.seq).rev().take_while(is_due).last().unwrap_or(head.seq + 1)
    }

    /// Evaluates blocks of this node, also those that it has handed to other members since.
    ///
    /// It waits neither for a holder to return nor for cold storage, because that would delay all other alerts.
    pub(super) fn evaluate_blocks(&mut self, log: LogId, seqs: Range<u64>, now: Timestamp) -> Result<(), StoreError> {
        let Detector { context, active, evaluator, outbox, .. } = self;
        if seqs.is_empty() || active.rules.is_empty() {
            return Ok(());
        }
        let Some(number) = context.store.log_number(&log) else { return Ok(()) };
        let site = context.members.name(&log.node);
        let supervisor = context.reader.supervise();
        let mut reading = Reading::new(&context.reader, Class::Logs, Want::All, ColdReads::Never, &supervisor);
        let mut unread_by_reason: BTreeMap<String, u64> = BTreeMap::new();
        for seq in seqs.clone() {
            let following = (seq + 1..seqs.end).map(|seq| (log, seq));
            match reading.body((log, seq), following) {
                Ok(Body::Records(records) | Body::Signed(_, records)) => {
                    let body = vigil_watch::Body { log, seq, class: Class::Logs, records: &records };
                    let received = sealed(&*context.store, BlockRef { log: number, seq }).unwrap_or(now);
                    evaluator.take(&body, &site, received, outbox);
                }
                Ok(Body::None | Body::Absent(Absence::Expired | Absence::Erased)) => {}
                Ok(Body::Absent(absence)) => {
                    #[expect(
                        clippy::disallowed_methods,
                        reason = "the reader does not tell damage from a passing error"
                    )]
                    if let Err(error @ StoreError::Io(_)) =
                        context.store.body(BlockRef { log: number, seq }, Class::Logs)
                    {
                        return Err(error);
                    }
                    *unread_by_reason.entry(absence.to_string()).or_default() += 1;
                }
                Err(error) => *unread_by_reason.entry(error.to_string()).or_default() += 1,
            }
        }
        for (reason, blocks) in unread_by_reason {
            tracing::error!(%log, blocks, reason, "rules are not evaluated on events that cannot be read");
        }
        Ok(())
    }
}
