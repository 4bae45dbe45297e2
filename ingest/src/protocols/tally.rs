//! Counts the outcomes of a message's items, for protocols without a per-item response.

use vigil_model::Timestamp;

use crate::writer::{WriteOutcome, Writer};
use crate::{Batch, Refusal};

/// The number of items with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Items whose content was added to the batch.
    pub kept: u64,
    /// Events that a stage dropped.
    pub dropped: u64,
    /// Items that were rejected. The batch lists them.
    pub rejected: u64,
}

impl Tally {
    /// Returns the number of items so far.
    pub fn items(&self) -> u64 {
        self.kept + self.dropped + self.rejected
    }

    /// Records the outcome of one item. A reject has already been counted for the source.
    pub(crate) fn note(&mut self, outcome: Result<WriteOutcome, Refusal>, out: &mut Batch) {
        match outcome {
            Ok(WriteOutcome::Kept | WriteOutcome::Waiting | WriteOutcome::Joined(_)) => self.kept += 1,
            Ok(WriteOutcome::Dropped) => self.dropped += 1,
            Err(refusal) => {
                self.rejected += 1;
                out.reject(self.items(), &refusal);
            }
        }
    }

    /// Ends the request, and corrects the count for the items that had to wait.
    pub(crate) fn finish(mut self, writer: &mut Writer, now: Timestamp, out: &mut Batch) -> Tally {
        let outcomes = writer.finish(now, out);
        let dropped = outcomes.iter().filter(|outcome| **outcome == Ok(WriteOutcome::Dropped)).count() as u64;
        let rejected = outcomes.iter().filter(|outcome| outcome.is_err()).count() as u64;
        self.kept -= dropped + rejected;
        self.dropped += dropped;
        self.rejected += rejected;
        self
    }

    /// Rejects an item that violates its protocol.
    pub(crate) fn reject(&mut self, refusal: Refusal, writer: &Writer, item: &[u8], now: Timestamp, out: &mut Batch) {
        self.rejected += 1;
        writer.reject(self.items(), refusal, item, now, out);
    }
}
