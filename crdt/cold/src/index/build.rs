//! Builds the index of an object from its events, with the same terms as the index on a node's disk.

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use vigil_crdt::control::ColdObject;
use vigil_crdt::{BlockError, LogStore};
use vigil_index::TermCollector;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Hash, Records};

use super::filter::Filter;
use super::format::{Contents, minute_of};
use crate::limits::{COLD_DICTIONARY_BYTES_MAX, COLD_FILTER_BYTES_MAX, COLD_TIME_SPANS_MAX};
use crate::object::Opened;

/// Returns the signed index of an object. The same object and key give the same bytes.
/// Builds and signs the index of an object.
pub fn index_of(
    store: &dyn LogStore,
    listed: &ColdObject,
    opened: &Opened,
    key: &SigningKey,
) -> Result<Vec<u8>, BlockError> {
    let raw_bytes = opened.bodies(listed.class).map(|(_, digest, _)| digest.raw_len as usize).sum();
    let mut builder = Builder::new(raw_bytes);
    for (_, _, packed) in opened.bodies(listed.class) {
        let (_, records) = store.decode(listed.class, packed)?;
        builder.add(&records);
    }
    Ok(builder.finish(listed.hash).write(key))
}

pub(super) struct Builder {
    collector: TermCollector,
    minutes: Ranges,
    /// No more are added once `dictionary_bytes` exceeds its limit.
    listed: BTreeSet<Vec<u8>>,
    dictionary_bytes: usize,
    filter: Filter,
}

impl Builder {
    /// `raw_bytes` is the size of the records that will be added.
    pub(super) fn new(raw_bytes: usize) -> Builder {
        Builder {
            collector: TermCollector::default(),
            minutes: Ranges::new(),
            listed: BTreeSet::new(),
            dictionary_bytes: 0,
            filter: Filter::with_room(raw_bytes.min(COLD_FILTER_BYTES_MAX)),
        }
    }

    /// Adds the records of one body.
    pub(super) fn add(&mut self, records: &Records) {
        let minutes = records.iter().flatten().map(|record| minute_of(record.time()));
        let minutes = ranges::normalise(minutes.map(|minute| minute..minute + 1).collect());
        self.minutes = ranges::bridge(ranges::union(&self.minutes, &minutes), COLD_TIME_SPANS_MAX);

        self.collector.add(records.iter().flatten());
        let (listed, hashed) = self.collector.take_apart();
        hashed.into_iter().for_each(|hash| self.filter.insert(hash));
        for term in listed.iter() {
            if self.dictionary_bytes <= COLD_DICTIONARY_BYTES_MAX && !self.listed.contains(term) {
                self.dictionary_bytes += 1 + term.len();
                self.listed.insert(term.to_vec());
            }
        }
    }

    pub(super) fn finish(self, object: Hash) -> Contents {
        let mut dictionary = Vec::new();
        if self.dictionary_bytes <= COLD_DICTIONARY_BYTES_MAX {
            for term in &self.listed {
                dictionary.push(u8::try_from(term.len()).expect("terms are cut at 64 bytes"));
                dictionary.extend_from_slice(term);
            }
        }
        Contents { object, minutes: self.minutes, dictionary, filter: self.filter.finish() }
    }
}
