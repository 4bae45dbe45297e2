//! Works out how much of a request the earlier attempts have stored. In doubt, events are stored again.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use vigil_backend::{Absence, Obstacle};
use vigil_crdt::{IdempotencyRow, PlacedBlock};
use vigil_index::Supervisor;
use vigil_model::{EventId, Hash};
use vigil_node::Refusal;

use super::Retries;
use crate::base::task::blocking;
use crate::base::wait::Attempts;
use crate::crdt::signed_bodies::ColdReads;
use crate::index::reader::Lookup;

/// For this long after a receipt has arrived, its blocks and the rest of its request are still expected.
const UNDER_WAY_FOR: Duration = Duration::from_secs(10);
/// The state machine relies on a lookup being recent.
const CHECK_TIME_LIMIT: Duration = Duration::from_millis(vigil_node::limits::IDEMPOTENCY_LOOKUP_MS / 2);
/// How long a request waits after a freeze before it is refused. Together with a check, it leaves the lookup recent.
const THAW_WAIT_MAX: Duration = Duration::from_millis(vigil_node::limits::IDEMPOTENCY_LOOKUP_MS * 2 / 5);
const THAW_POLL: Duration = Duration::from_millis(100);

const UNDER_WAY: Refusal = Refusal::Busy {
    reason: "a request with this idempotency key is under way at another member",
    retry_after_ms: 1_000,
};
const UNCHECKED: Refusal = Refusal::Busy {
    reason: "an earlier attempt with this idempotency key cannot be checked now",
    retry_after_ms: 1_000,
};

impl Retries {
    /// See [`vigil_backend::RetryBackend::attempts`].
    pub(super) async fn find_attempts(
        self,
        key: Hash,
        request: Vec<u8>,
        own: Option<IdempotencyRow>,
    ) -> Result<Vec<IdempotencyRow>, Refusal> {
        let is_all_here = own.as_ref().is_some_and(|own| own.complete && first_listed(own) == 0);
        if !is_all_here && self.thaw.awaits_receipts(Instant::now()) {
            let has_receipts = || !self.thaw.awaits_receipts(Instant::now());
            if !Attempts::every(THAW_POLL).within(THAW_WAIT_MAX).until(has_receipts).await {
                return Err(UNCHECKED);
            }
        }
        let others = if is_all_here { Vec::new() } else { self.receipts_of_others(key, request).await? };
        if others.is_empty() {
            return Ok(own.into_iter().collect());
        }
        let mut arrivals = others.iter().filter_map(|row| self.shared.receipts.arrival(key, row.log.node));
        let is_recent = arrivals.any(|arrived| arrived.elapsed() < UNDER_WAY_FOR);

        let supervisor = self.reader.supervise();
        let _cancel = supervisor.stop_on_drop();
        let checking = blocking(move || {
            others.into_iter().map(|row| self.readable_part(row, &supervisor)).collect::<Option<Vec<_>>>()
        });
        let Ok(Ok(Some(readable))) = tokio::time::timeout(CHECK_TIME_LIMIT, checking).await else {
            return Err(UNCHECKED);
        };
        let attempts = without_gap(own.into_iter().chain(readable).collect());
        let is_complete = attempts.last().is_some_and(|last| last.complete);
        if is_recent && !is_complete { Err(UNDER_WAY) } else { Ok(attempts) }
    }

    /// Senders at two sites may use one key for different requests, so the receipt of another request is no conflict.
    async fn receipts_of_others(&self, key: Hash, request: Vec<u8>) -> Result<Vec<IdempotencyRow>, Refusal> {
        let control = self.members.snapshot();
        let members = control.members().keys().copied();
        let authors: Vec<_> = members.filter(|node| *node != self.log.node && !control.is_restricted(node)).collect();
        if authors.is_empty() {
            return Ok(Vec::new());
        }
        let receipts = self.receipts.clone();
        let reading = blocking(move || {
            let rows = authors.into_iter().filter_map(|author| receipts.get(key, author));
            rows.filter(|row| row.body.0.starts_with(&request)).collect()
        });
        reading.await.map_err(|_| UNCHECKED)
    }

    /// Cuts a receipt off at the first run that cannot be read. Returns `None` if the reading was stopped.
    fn readable_part(&self, mut row: IdempotencyRow, supervisor: &Supervisor) -> Option<IdempotencyRow> {
        let log = row.log;
        let control = self.members.snapshot();
        // The late blocks of a removed member are shown before it is settled that they count.
        let counts = |run: &PlacedBlock| control.bound(&log).is_none_or(|bound| run.seq < bound);
        let received = row.blocks.iter().take_while(|run| counts(run) && self.has_header(&log, run));
        let ids: Vec<EventId> =
            received.map(|run| EventId { log, seq: run.seq, class: run.class, offset: run.first }).collect();
        let is_stored = |lookup: &&Lookup| match lookup {
            // A retry must not bring back what was deleted on purpose.
            Ok(_) | Err(Absence::Erased | Absence::Expired) => true,
            // A member may take its cold storage along when it leaves.
            Err(Absence::Unreachable(Obstacle::ColdStorageNotRead)) => control.active(&log.node),
            Err(Absence::Unreachable(_) | Absence::Lost | Absence::Unknown) => false,
        };
        let lookups = self.reader.events(&ids, ColdReads::Never, supervisor).ok()?;
        let unreadable = row.blocks.split_off(lookups.iter().take_while(is_stored).count());
        row.records = row.records.saturating_sub(records_in(&unreadable));
        row.complete &= unreadable.is_empty();
        Some(row)
    }
}

fn records_in(runs: &[PlacedBlock]) -> u64 {
    runs.iter().map(|run| u64::from(run.count)).sum()
}

/// Returns the position in the request of the first record that a receipt lists. Those before it are in another log.
fn first_listed(row: &IdempotencyRow) -> u64 {
    row.records.saturating_sub(records_in(&row.blocks))
}

/// Chooses the attempts that continue each other from the start of the request.
fn without_gap(mut rows: Vec<IdempotencyRow>) -> Vec<IdempotencyRow> {
    rows.sort_by_key(|row| (first_listed(row), Reverse(row.records)));
    let mut attempts: Vec<IdempotencyRow> = Vec::new();
    for row in rows {
        let stored = attempts.last().map_or(0, |last| last.records);
        let may_follow = attempts.last().is_none_or(|last| !last.complete && last.body == row.body);
        if may_follow && (first_listed(&row)..row.records).contains(&stored) {
            attempts.push(row);
        }
    }
    attempts
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, LogId, Timestamp};

    use super::*;

    /// Returns the receipt for a part of a request of ten records.
    fn part(from: u32, to: u32) -> IdempotencyRow {
        let hash = Hash::default();
        let blocks = vec![PlacedBlock { seq: 0, hash, class: Class::Logs, first: 0, count: to - from }];
        let log = LogId::default();
        IdempotencyRow { body: hash, at: Timestamp(0), records: to.into(), complete: to == 10, blocks, log }
    }

    #[test]
    fn an_attempt_counts_only_if_all_records_before_it_do() {
        assert_eq!(without_gap(vec![part(4, 10), part(0, 4)]), [part(0, 4), part(4, 10)]);
        assert_eq!(without_gap(vec![part(4, 10), part(0, 3)]), [part(0, 3)]);
        assert_eq!(without_gap(vec![part(4, 10), part(0, 0)]), []);
        assert_eq!(without_gap(vec![part(0, 3), part(0, 10)]), [part(0, 10)]);
    }
}
