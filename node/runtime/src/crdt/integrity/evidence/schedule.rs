//! Decides when this node writes a checkpoint, and of which logs.

use std::sync::Arc;

use vigil_crdt::control::{self, LogPrefix, Op};
use vigil_crdt::{LogHead, LogStore};
use vigil_model::{BlockRef, Class, NodeId, Timestamp};

use super::EvidenceService;
use super::summary::Summary;
use crate::base::clock;

/// A checkpoint dated further in the future than this was written with a wrong clock.
const AHEAD_MS: i64 = 60_000;

/// Returns the summary of the checkpoints in the current control state.
pub(super) fn summary(evidence: &EvidenceService) -> Arc<Summary> {
    let members = &evidence.members;
    evidence.tracker.summary.lock().get(&members.snapshot(), &members.me())
}

/// Returns this node's logs that grew since their last checkpoint, ordered by id.
pub(super) fn grown(store: &dyn LogStore, summary: &Summary, me: &NodeId) -> Vec<LogPrefix> {
    let prefix = |(head, _): (LogHead, u64)| (head.log, head.seq + 1, head.peaks.root());
    let mut grown: Vec<LogPrefix> = uncovered(store, summary, me).map(prefix).collect();
    grown.sort_unstable_by_key(|(log, _, _)| *log);
    grown
}

/// Returns whether this node's last checkpoint (or, without one, its first block) is `every_ms` old and there is new
/// data since.
pub(super) fn is_due(evidence: &EvidenceService, every_ms: u64) -> bool {
    let store = &*evidence.store;
    let summary = summary(evidence);
    let me = evidence.members.me();
    let now = clock::now();
    *evidence.tracker.ahead.lock() = summary.written.last().copied().filter(|last| is_ahead(*last, now));
    let elapsed = if summary.written.is_empty() {
        has_elapsed(first_sealed(store, &me).as_slice(), every_ms, now)
    } else {
        has_elapsed(&summary.written, every_ms, now)
    };
    let has_new_data = |(head, from): (LogHead, u64)| {
        let mut examined = evidence.tracker.examined.lock();
        let next = examined.entry(head.log).or_default();
        let first_new =
            (from.max(*next)..=head.seq).find(|&seq| !is_bookkeeping(store, BlockRef { log: head.number, seq }));
        *next = first_new.unwrap_or(head.seq + 1);
        first_new.is_some()
    };
    elapsed && uncovered(store, &summary, &me).any(has_new_data)
}

fn is_ahead(time: Timestamp, now: Timestamp) -> bool {
    time > now.plus_millis(AHEAD_MS)
}

/// `since` is ordered oldest first.
fn has_elapsed(since: &[Timestamp], every_ms: u64, now: Timestamp) -> bool {
    let every = i64::try_from(every_ms).unwrap_or(i64::MAX);
    since.iter().rfind(|time| !is_ahead(**time, now)).is_none_or(|time| time.plus_millis(every) <= now)
}

/// Returns this node's logs that grew, each with its first block that no checkpoint covers.
fn uncovered(store: &dyn LogStore, summary: &Summary, me: &NodeId) -> impl Iterator<Item = (LogHead, u64)> {
    store.log_heads().into_iter().filter_map(move |head| {
        let from = summary.covered.get(&head.log).copied().unwrap_or(0);
        (head.log.node == *me && from <= head.seq).then_some((head, from))
    })
}

/// Returns whether a block holds only checkpoint and witness records, which do not call for another checkpoint.
#[expect(clippy::disallowed_methods, reason = "control records stay on every member")]
fn is_bookkeeping(store: &dyn LogStore, block: BlockRef) -> bool {
    let (Ok(Some(signed)), Ok(Some((_, records)))) = (store.header(block), store.body(block, Class::Control)) else {
        return false;
    };
    let is_of_checkpoint =
        |entry: &control::Entry| matches!(entry.record.op, Op::Checkpoint { .. } | Op::Witness { .. });
    signed.header.bodies.len() == 1 && control::read(&records).iter().all(is_of_checkpoint)
}

fn first_sealed(store: &dyn LogStore, me: &NodeId) -> Option<Timestamp> {
    let own = store.log_heads().into_iter().filter(|head| head.log.node == *me);
    let first = |number| store.header(BlockRef { log: number, seq: 0 }).ok().flatten();
    let sealed = own.filter_map(|head| first(head.number)).map(|header| header.header.sealed.millis()).min()?;
    Some(Timestamp::from_millis(i64::try_from(sealed).unwrap_or(i64::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkpoint_from_the_future_does_not_stop_the_schedule() {
        const HOUR: i64 = 3_600_000;
        let at = |hours: i64| Timestamp::from_millis(hours * HOUR);
        let written = [at(0), at(9_000)];
        assert!(!has_elapsed(&written, 24 * HOUR as u64, at(23)));
        assert!(has_elapsed(&written, 24 * HOUR as u64, at(24)));
    }
}
