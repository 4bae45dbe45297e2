//! The oracle: which batches were sent, and when each was acknowledged.

use std::collections::BTreeMap;
use std::time::Instant;

use serde_json::Value;

/// The events of a batch that are never erased and never expire.
pub(super) const BATCH_EVENTS: u64 = 10;
pub(super) const COUNT_BY_BATCH: &str = "kind:=kept | stats count() as n by batch";

/// The number of events that were found of each batch.
pub(super) type Counts = BTreeMap<u64, u64>;

pub(super) fn counts_in(answer: &Value) -> Counts {
    let rows = answer["rows"].as_array().expect("an answer has rows");
    rows.iter().map(|row| (number(&row["batch"]), number(&row["n"]))).collect()
}

pub(super) fn number(value: &Value) -> u64 {
    value.as_u64().or_else(|| value.as_str()?.parse().ok()).expect("a number")
}

/// A batch that was never acknowledged may or may not be stored.
#[derive(Default)]
pub(super) struct Ledger {
    sent: u64,
    acknowledged: BTreeMap<u64, Instant>,
}

impl Ledger {
    /// Returns the number of a batch that is about to be sent.
    pub(super) fn next_batch(&mut self) -> u64 {
        self.sent += 1;
        self.sent
    }

    pub(super) fn acknowledge(&mut self, batch: u64) {
        self.acknowledged.insert(batch, Instant::now());
    }

    pub(super) fn acknowledged(&self) -> usize {
        self.acknowledged.len()
    }

    /// Returns the batches that were acknowledged before `as_of`, and of which events are lacking.
    pub(super) fn lacking(&self, found: &Counts, as_of: Instant) -> Vec<u64> {
        let due = self.acknowledged.iter().filter(|(_, at)| **at < as_of).map(|(batch, _)| *batch);
        due.filter(|batch| found.get(batch).is_none_or(|events| *events < BATCH_EVENTS)).collect()
    }

    /// Returns the batches that were never sent, or have too many events.
    pub(super) fn excessive(&self, found: &Counts) -> Vec<u64> {
        let is_excessive = |batch: &u64| *batch > self.sent || found[batch] > BATCH_EVENTS;
        found.keys().copied().filter(is_excessive).collect()
    }
}
