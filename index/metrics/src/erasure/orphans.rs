//! Finds the batches whose series are all erased.
//!
//! A node that learns of an erasure before it searches for it can no longer read the definitions that the request
//! names. It recognises the samples and exemplars that the requester lacked by their having no series.

use std::collections::BTreeSet;

use vigil_model::{Class, EventId, LogId, Records};

use crate::format::{self, Entry};

/// Reads the bodies of one numbering. It needs all of them from the first, in order: a definition that it does not see
/// counts as erased.
pub struct OrphanSweep<'a> {
    /// The sorted records that are about to be erased.
    doomed: &'a [EventId],
    /// The numbers of the series that stay.
    defined: BTreeSet<u32>,
    /// Whether a record was not understood, and may thus define anything.
    is_in_doubt: bool,
}

impl<'a> OrphanSweep<'a> {
    pub fn new(doomed: &'a [EventId]) -> OrphanSweep<'a> {
        OrphanSweep { doomed, defined: BTreeSet::new(), is_in_doubt: false }
    }

    /// Returns the batches of the next body that have no row of a series that stays.
    pub fn add(&mut self, log: LogId, seq: u64, records: &Records) -> Vec<EventId> {
        let mut batches = Vec::new();
        for (offset, record) in (0..).zip(records.iter()) {
            let Some(record) = record else { continue };
            let id = EventId { log, seq, class: Class::Metrics, offset };
            if self.doomed.binary_search(&id).is_ok() {
                continue;
            }
            match format::decode(&record) {
                Ok(Entry::Definition(definition)) => {
                    self.defined.insert(definition.number);
                }
                Ok(Entry::Batch(batch)) => {
                    batches.push((id, BTreeSet::from_iter(batch.rows.iter().map(|row| row.number))))
                }
                Ok(Entry::Description(_) | Entry::Bound) => {}
                Err(_) => self.is_in_doubt = true,
            }
        }
        if self.is_in_doubt {
            return Vec::new();
        }
        batches.retain(|(_, numbers)| numbers.is_disjoint(&self.defined));
        batches.into_iter().map(|(id, _)| id).collect()
    }
}
