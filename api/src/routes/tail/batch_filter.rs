//! Filters the events of a batch and writes each with its cursor.

use std::sync::{Mutex, PoisonError};

use vigil_backend::TailBatch;
use vigil_model::{Class, EventId};

use super::cursor::TailCursor;
use super::format::Writer;
use super::recent_spans::RecentSpans;
use crate::limits::TAIL_OUTPUT_BYTES;

/// The filter, pipes and class of a tail.
pub(super) struct BatchFilter {
    /// The query includes the caller's scope, so every match may be shown.
    pub(super) rows: vigil_index::Lens,
    pub(super) class: Class,
    pub(super) spans: Mutex<RecentSpans>,
}

/// How far some batches were written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    All,
    /// The output is large enough, or nobody waits for it any more.
    Part,
}

impl BatchFilter {
    /// Whether a batch is of the followed class.
    pub(super) fn is_of(&self, batch: &TailBatch) -> bool {
        batch.class == self.class
    }

    /// Writes the matching events after `passed`, and advances it. Bodies of other classes are ignored.
    pub(super) fn show(
        &self,
        batches: &[TailBatch],
        passed: &mut TailCursor,
        writer: &Writer,
        is_wanted: impl Fn() -> bool,
        out: &mut Vec<u8>,
    ) -> Shown {
        let mut spans = self.spans.lock().unwrap_or_else(PoisonError::into_inner);
        for batch in batches.iter().filter(|batch| self.is_of(batch)) {
            let Some(seen) = passed.seen_of(batch.local_seq) else { continue };
            let began = out.len();
            for offset in seen..u32::try_from(batch.records.len()).expect("a body holds fewer records than u32::MAX") {
                if out.len() > TAIL_OUTPUT_BYTES || !is_wanted() {
                    writer.batch_end(*passed, out);
                    return Shown::Part;
                }
                *passed = TailCursor { local_seq: batch.local_seq, seen: Some(offset + 1) };
                if let Some(record) = batch.records.get(offset as usize) {
                    let id = EventId { log: batch.log, seq: batch.seq, class: batch.class, offset };
                    let rows = self.rows.rows(id, &record);
                    let is_copy = self.class == Class::Traces && !rows.is_empty() && !spans.insert(&record);
                    if !is_copy {
                        writer.rows(&rows, Some(*passed), out);
                    }
                }
            }
            *passed = TailCursor::behind(batch.local_seq);
            if out.len() > began {
                writer.batch_end(*passed, out);
            }
        }
        Shown::All
    }
}
