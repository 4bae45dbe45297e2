//! Turns [`Samples`] into records: numbers their series, and defines those that the log does not know yet.
//!
//! A submission can fail after its series got their numbers, and other requests use these numbers meanwhile. So every
//! write repeats a definition until one write of it is [confirmed](Writer::confirm). No write depends on another that
//! may still fail, and a failed one needs no undoing.

mod definition;
mod draft;
mod numbering;
mod refusal;
mod reserve;
#[cfg(test)]
mod tests;

use vigil_model::{RecordBuilder, Records};

pub use self::definition::SCRUBBED_LABEL;
use self::draft::Draft;
use self::numbering::{Fingerprint, Numbering};
use crate::limits::HOUR_MS;
use crate::{Samples, SeriesKey, WriteReport, format};

/// What a node accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriterSettings {
    /// Series that were written in this hour or the last one.
    pub series_max: usize,
    /// Labels of one series, with its name.
    pub labels_max: usize,
    pub label_name_bytes_max: usize,
    pub label_value_bytes_max: usize,
    /// The labels that give a pushed series its origin, and are taken off it.
    pub replica_labels: Vec<String>,
    /// The attributes of OpenTelemetry's resources that become labels.
    pub resource_labels: Vec<String>,
}

impl Default for WriterSettings {
    fn default() -> WriterSettings {
        WriterSettings {
            series_max: 1_000_000,
            labels_max: 64,
            label_name_bytes_max: 256,
            label_value_bytes_max: 4_096,
            replica_labels: vec!["__replica__".to_owned(), "prometheus_replica".to_owned()],
            resource_labels: Vec::new(),
        }
    }
}

/// The state of the node at one write.
#[derive(Clone, Copy)]
pub struct WriteContext<'a> {
    pub now: i64,
    /// Masks secrets in fields.
    pub scrub: &'a dyn Fn(&mut RecordBuilder),
    /// Tells whether every member can read histories.
    pub allows_histories: &'a dyn Fn() -> bool,
}

/// The records of one [`Samples`].
#[derive(Debug)]
pub struct Write {
    /// Groups of submissions. A group may be submitted only after all earlier ones were accepted, so that no batch
    /// reaches the log without its definitions.
    pub stages: Vec<Vec<Records>>,
    /// The answer, once all stages were accepted.
    pub report: WriteReport,
    /// For [`Writer::confirm`].
    pub definitions: Unconfirmed,
}

/// The series and descriptions that a [`Write`] defines.
#[derive(Debug, Default)]
pub struct Unconfirmed {
    generation: u32,
    series: Vec<Fingerprint>,
    descriptions: Vec<Fingerprint>,
}

impl Unconfirmed {
    pub fn is_empty(&self) -> bool {
        self.series.is_empty() && self.descriptions.is_empty()
    }
}

/// The writer of one log.
pub struct Writer {
    settings: WriterSettings,
    /// Keys the hashes of raw labels, which must reveal nothing about secrets in them.
    secret: [u8; 32],
    numbering: Numbering,
    /// The buffer of [`Writer::fingerprint`].
    hashed: Vec<u8>,
}

impl Writer {
    /// `secret` must stay the same when the node restarts, because the value of [`SCRUBBED_LABEL`] depends on it.
    pub fn new(settings: WriterSettings, secret: [u8; 32]) -> Writer {
        Writer { settings, secret, numbering: Numbering::default(), hashed: Vec::new() }
    }

    /// Returns the records of the samples that are accepted.
    pub fn write(&mut self, samples: &Samples, context: WriteContext<'_>) -> Write {
        self.numbering.begin_write();
        Draft::new(self, samples, context).finish()
    }

    /// Notes a series that an earlier process of this node has defined in the given hour. It keeps its place within
    /// [`WriterSettings::series_max`], so that a restart does not give it to a series that was refused.
    pub fn inherit(&mut self, key: SeriesKey<'_>, origin: &[u8], hour: i64) {
        let stored = self.fingerprint(&[origin, key.as_bytes()]);
        self.numbering.inherit(stored, hour);
    }

    fn fingerprint(&mut self, parts: &[&[u8]]) -> Fingerprint {
        self.hashed.clear();
        parts.iter().for_each(|part| format::put_sized(&mut self.hashed, part));
        let hash = blake3::keyed_hash(&self.secret, &self.hashed);
        let (words, _) = hash.as_bytes().as_chunks();
        [u64::from_le_bytes(words[0]), u64::from_le_bytes(words[1])]
    }

    /// Notes that the log has all records of a write.
    pub fn confirm(&mut self, definitions: &Unconfirmed) {
        self.numbering.confirm(definitions);
    }

    /// Returns the hour of a time. Every hour needs a numbering of its own.
    pub fn hour_of(time: i64) -> i64 {
        time.div_euclid(HOUR_MS)
    }

    /// Begins a numbering at the next block of the log, so that every series is defined anew at its next write.
    pub fn renumber(&mut self, hour: i64, next_seq: u64) {
        self.numbering.begin_hour(hour);
        self.numbering.renumber(next_seq);
    }

    /// Returns the current numbering: the seq before which none of its records lies.
    pub fn numbering(&self) -> u64 {
        self.numbering.first_seq()
    }

    /// Returns the number of series that count against [`WriterSettings::series_max`].
    pub fn active_series(&self) -> usize {
        self.numbering.active_series()
    }
}
