//! Reloads incident state from the log at startup and when the rules change.

use std::ops::RangeInclusive;
use std::sync::atomic::Ordering;

use vigil_backend::TailBatch;
use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_model::{BlockRef, Class, EventId, Timestamp};
use vigil_respond::Input;
use vigil_respond::limits::INCIDENT_DAYS_MAX;

use super::Detector;
use super::episodes::{EpisodeBuilder, FindingsRecord, read};
use super::own_progress::OwnProgress;
use crate::headers::sealed_before;
use crate::indexing::replay::spans;
use crate::retention;

/// Number of local sequence entries read per batch.
const READ_BLOCKS: usize = 256;
pub(super) const DAY_MS: i64 = 86_400_000;

impl Detector {
    /// Loads all incident records from the log, then evaluates the events that the previous process left unprocessed.
    pub(super) fn read_log(&mut self, now: Timestamp) -> Result<(), StoreError> {
        let (log, control) = (self.context.log, self.context.members.snapshot());
        // After a panic, this process has already written some findings; they must not be produced again.
        self.read = self.context.shared.durable.load(Ordering::Acquire);
        let from = self.episode_builder.reads_from(now).min(now.plus_millis(-INCIDENT_DAYS_MAX * DAY_MS));
        let mut own = OwnProgress::default();
        let mut actions = self.long_silences.load(&*self.context.store, self.read, now)?;
        let (mut forks, mut member_problems) = (Vec::new(), Vec::new());
        // Block seq and local sequence number of each cursor in the current log.
        let mut cursors: Vec<(u64, u64)> = Vec::new();
        let episode_builder = &mut self.episode_builder;
        each_finding(&*self.context.store, 1..=self.read, from, &mut |local_seq, id, parsed| match parsed {
            FindingsRecord::Finding(finding) => episode_builder.replay_finding(&finding, &control, now),
            FindingsRecord::Partial(partial) => {
                episode_builder.add_partial(&partial);
                if id.log.node == log.node {
                    own.add_partial(partial);
                }
            }
            FindingsRecord::Cursor(cursor) if id.log.node == log.node => {
                own.add_cursor(&cursor);
                cursors.extend((id.log == log).then_some((id.seq, local_seq)));
            }
            FindingsRecord::Cursor(_) => {}
            FindingsRecord::Action(action) => actions.push(action),
            FindingsRecord::Fork(log, at) => forks.push((log, at, id)),
            FindingsRecord::MemberProblem(node, problem, at) => member_problems.push((node, problem, at, id)),
        })?;
        let next = own.next(&log);
        let passed = cursors.into_iter().filter(|(seq, _)| *seq < next).map(|(_, local_seq)| local_seq);
        self.seen = passed.fold(self.seen, u64::max);
        forks.into_iter().for_each(|(log, at, record)| self.report_fork(&log, at, record));
        member_problems
            .into_iter()
            .for_each(|(node, problem, at, record)| self.report_member_problem(&node, problem, at, record));
        actions.into_iter().for_each(|action| self.feed_notifier(Input::Action(action)));
        self.finish_earlier_logs(&own, now)
    }

    /// Loads the findings that are relevant to these rules.
    pub(super) fn read_findings(&self, episode_builder: &mut EpisodeBuilder, now: Timestamp) -> Result<(), StoreError> {
        let (control, from) = (self.context.members.snapshot(), episode_builder.reads_from(now));
        let upto = self.seen.max(self.read);
        each_finding(&*self.context.store, 1..=upto, from, &mut |_, _, parsed| match parsed {
            FindingsRecord::Finding(finding) => episode_builder.replay_finding(&finding, &control, now),
            FindingsRecord::Partial(partial) => episode_builder.add_partial(&partial),
            FindingsRecord::Cursor(_)
            | FindingsRecord::Action(_)
            | FindingsRecord::Fork(..)
            | FindingsRecord::MemberProblem(..) => {}
        })
    }

    /// Events ingested just before the previous process ended may not have been evaluated.
    fn finish_earlier_logs(&mut self, own: &OwnProgress, now: Timestamp) -> Result<(), StoreError> {
        let (store, current) = (self.context.store.clone(), self.context.log);
        for head in store.log_heads().into_iter().filter(|head| head.log.node == current.node && head.log != current) {
            let next = own.next(&head.log);
            // No cursor means that no rules were enabled then, and rules never apply retroactively.
            if next == 0 || next > head.seq {
                continue;
            }
            let counts = own.resume(head.log, &self.evaluator.active().rules);
            self.evaluator.switch_log(head.log, counts, next);
            for seq in next..=head.seq {
                let at = BlockRef { log: head.number, seq };
                let records = match store.body(at, Class::Logs) {
                    Ok(Some((_, records))) => records,
                    Ok(None) => continue,
                    // Waiting for its repair would stop all alerts, including the one about this damage.
                    Err(error @ StoreError::Corrupt { .. }) => {
                        tracing::error!(%error, "rules are not evaluated on the events of a damaged body");
                        continue;
                    }
                    Err(error) => return Err(error),
                };
                let (log, class, records) = (head.log, Class::Logs, records.into());
                let batch = TailBatch { log, seq, class, local_seq: 0, before: 0, records };
                self.evaluator.take(&batch, received(&*store, at, now), &mut self.outbox);
            }
            self.evaluator.finish(now, &mut self.outbox);
        }
        // After a panic, the current log is also partly evaluated.
        let counts = own.resume(current, &self.evaluator.active().rules);
        self.evaluator.switch_log(current, counts, own.next(&current));
        Ok(())
    }
}

/// Returns the ingest time of one of this node's blocks. It is the same whenever the block is evaluated.
pub(super) fn received(store: &dyn LogStore, block: BlockRef, now: Timestamp) -> Timestamp {
    sealed(store, block).unwrap_or(now)
}

/// Returns when an event was ingested by any node, if its block header is stored locally.
pub(super) fn arrived(store: &dyn LogStore, event: &EventId) -> Option<Timestamp> {
    sealed(store, BlockRef { log: store.log_number(&event.log)?, seq: event.seq })
}

fn sealed(store: &dyn LogStore, block: BlockRef) -> Option<Timestamp> {
    let header = store.header(block).ok().flatten();
    // Headers have millisecond precision; round up, because events from that millisecond also precede the seal.
    header.map(|header| Timestamp::from_millis(header.header.sealed.millis() as i64 + 1))
}

/// Returns a local sequence number before which no block was sealed since `time`. Headers are never deleted, so reading
/// from the first one would take longer every day.
fn first_sealed_since(store: &dyn LogStore, time: Timestamp) -> u64 {
    let first_of = |head: LogHead| {
        let seq = sealed_before(store, head.number, head.seq + 1, time);
        // With a damaged header, everything is read.
        seq.and_then(|seq| store.header_local_seq(BlockRef { log: head.number, seq })).unwrap_or(Some(1))
    };
    // Read first, because blocks keep arriving.
    let end = store.last_local_seq() + 1;
    store
        .log_heads()
        .into_iter()
        .filter(|head| retention::sealed(head) >= time)
        .filter_map(first_of)
        .fold(end, u64::min)
}

/// Visits every incident record within these local sequence numbers, with its own number. Skips those written before
/// `from` that concern events before `from`.
pub(super) fn each_finding(
    store: &dyn LogStore,
    local_seqs: RangeInclusive<u64>,
    from: Timestamp,
    take: &mut dyn FnMut(u64, EventId, FindingsRecord),
) -> Result<(), StoreError> {
    let (first, upto) = local_seqs.into_inner();
    // No record is dated more than a few minutes after its block.
    let mut next = first_sealed_since(store, from.plus_millis(-DAY_MS)).max(first);
    while next <= upto {
        let entries = store.local_seqs(next, READ_BLOCKS)?;
        let Some(last) = entries.last() else { break };
        next = last.local_seq + 1;
        let found = entries.iter().filter(|entry| entry.local_seq <= upto && entry.classes().has(Class::Findings));
        for entry in found {
            let span = spans(store, entry).into_iter().find(|span| span.class == Class::Findings);
            let is_recent = span.is_none_or(|span| span.last >= from) || sealed(store, entry.block) >= Some(from);
            let Some(log) = store.log_id(entry.block.log).filter(|_| is_recent) else { continue };
            // Skip a damaged body: it is reported elsewhere and fetched again from a peer.
            let Ok(Some((_, records))) = store.body(entry.block, Class::Findings) else { continue };
            for (offset, record) in (0..).zip(records.iter()) {
                let Some(record) = record else { continue };
                let id = EventId { log, seq: entry.block.seq, class: Class::Findings, offset };
                if let Some(parsed) = read(id, &record) {
                    take(entry.local_seq, id, parsed);
                }
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};

    use super::*;

    proptest! {
        #[test]
        fn reading_starts_at_the_first_recent_block_of_any_log(
            blocks in prop::collection::vec((0usize..3, 1i64..20), 0..30), since in 0i64..200,
        ) {
            let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
            // Each log has its own clock, as when a peer returns with old blocks.
            let mut logs = [1, 2, 3].map(|node| (Author::new(node, 1), 0));
            let mut times = Vec::new();
            for (local_seq, (log, pause)) in (1..).zip(blocks) {
                let (author, time) = &mut logs[log];
                *time += pause;
                author.set_clock(Timestamp::from_millis(*time));
                let blocks = vec![author.seal(Class::Findings, &records(0..1)).pack(&store, local_seq)];
                store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
                times.push(*time);
            }
            let expected = times.iter().position(|time| *time >= since).unwrap_or(times.len()) as u64 + 1;
            prop_assert_eq!(first_sealed_since(&store, Timestamp::from_millis(since)), expected);
        }
    }
}
