//! Finds the records that the erasure of series must destroy.
//!
//! A signed record can only be destroyed as a whole. So an erasure takes the definitions of a series, which have its
//! labels, and the batches that hold nothing else. Its values in a batch that it shares with other series stay, as
//! numbers that belong to no series.
//!
//! A definition serves all samples of its numbering, so one matching sample erases the series for that hour.

mod archive;
mod orphans;
mod selector;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Class, EventId, LogId, Record, Records, Timestamp};
use vigil_promql::{Label, METRIC_NAME};
use vigil_query::{FieldTest, Filter, Matcher, Query, TimeRange};

pub use self::archive::{ArchiveMatches, ArchiveSweep, LocalBodies, LocalBody, Orphan};
pub use self::orphans::OrphanSweep;
pub use self::selector::filter_of_selector;
use crate::SeriesKey;
use crate::format::{self, Batch, Definition, Description, Entry, RowValue};
use crate::row::SampleRow;
use crate::rows::{LabelFilter, numbering_of_body};

/// What a [`SeriesSweep`] has found.
#[derive(Debug, Default)]
pub struct Swept {
    /// The records to destroy.
    pub ids: Vec<EventId>,
    /// How many of them are exemplars or descriptions that match by their own texts.
    pub texts: u64,
    pub series: u64,
    /// The samples that queries no longer find afterwards.
    pub samples: u64,
    /// Those of them that the filter's times do not select.
    pub samples_of_other_times: u64,
    /// Those of them whose values stay, without labels.
    pub unlabelled_values: u64,
    /// The times of the first and last of them.
    pub times: Option<(Timestamp, Timestamp)>,
}

/// Reads the bodies of each log in ascending order.
///
/// It needs every body that [`SeriesSweep::for_index`] may match, and the following ones while it
/// [wants them](SeriesSweep::wants_next).
pub struct SeriesSweep {
    labels: LabelFilter,
    times: TimeRange,
    /// The whole filter, if it tests more than labels.
    with_times: Option<Matcher>,
    /// Whether the filter matches by what is there, and not only by what is absent.
    is_positive: bool,
    open: OpenNumbering,
    keys: BTreeSet<Vec<u8>>,
    swept: Swept,
}

#[derive(Default)]
struct OpenNumbering {
    id: Option<(LogId, u64)>,
    /// The series whose labels match, by number.
    series: BTreeMap<u32, Candidate>,
    /// The batches that hold only these series.
    batches: Vec<OwnBatch>,
}

struct Candidate {
    key: Vec<u8>,
    origin: String,
    definitions: Vec<EventId>,
    defined_at: i64,
    samples: u64,
    matching_samples: u64,
    times: Option<(Timestamp, Timestamp)>,
}

struct OwnBatch {
    id: EventId,
    samples: u64,
    /// Its series that had no matching sample yet.
    undecided: BTreeSet<u32>,
}

impl SeriesSweep {
    /// The pipes of the query are ignored.
    pub fn new(query: &Query) -> SeriesSweep {
        let labels = LabelFilter::of_erasure(&query.filter);
        SeriesSweep {
            times: query.time,
            with_times: (*labels.filter() != query.filter).then(|| Matcher::new(&query.filter)),
            is_positive: !labels.admits(&[]),
            labels,
            open: OpenNumbering::default(),
            keys: BTreeSet::new(),
            swept: Swept::default(),
        }
    }

    /// Returns a filter that matches a record of every body in which the sweep can begin to find something.
    pub fn for_index(&self) -> Filter {
        // A description has the name of its metric in another field.
        let descriptions = Filter::field(format::FAMILY, FieldTest::Exists);
        self.labels.for_definitions().or(self.labels.filter().clone()).or(descriptions)
    }

    /// Returns a filter that matches the definition of every series that the sweep may erase.
    pub fn for_definitions(&self) -> Filter {
        self.labels.for_definitions()
    }

    /// Whether the next body of the same log may have samples to erase.
    pub fn wants_next(&self) -> bool {
        !self.open.series.is_empty()
    }

    pub fn add(&mut self, log: LogId, seq: u64, records: &Records) {
        let Some(numbering) = numbering_of_body(records) else { return };
        if self.open.id != Some((log, numbering)) {
            self.close_numbering();
            self.open.id = Some((log, numbering));
        }
        for (offset, record) in (0..).zip(records.iter()) {
            let Some(record) = record else { continue };
            let id = EventId { log, seq, class: Class::Metrics, offset };
            match format::decode(&record) {
                Ok(Entry::Definition(definition)) => self.add_definition(id, &record, &definition),
                Ok(Entry::Batch(batch)) => self.add_batch(id, &batch),
                Ok(Entry::Description(description)) => self.add_description(id, &description),
                Ok(Entry::Bound) | Err(_) => {}
            }
        }
    }

    pub fn finish(mut self) -> Swept {
        self.close_numbering();
        self.swept.ids.sort_unstable();
        Swept { series: self.keys.len() as u64, ..self.swept }
    }

    fn add_definition(&mut self, id: EventId, record: &Record<'_>, definition: &Definition<'_>) {
        if !self.labels.admits_series(definition.key(), definition.origin) {
            return;
        }
        let candidate = self.open.series.entry(definition.number).or_insert_with(|| Candidate {
            key: definition.key().as_bytes().to_vec(),
            origin: definition.origin.to_owned(),
            definitions: Vec::new(),
            defined_at: record.time().millis(),
            samples: 0,
            matching_samples: 0,
            times: None,
        });
        candidate.definitions.push(id);
    }

    fn add_batch(&mut self, id: EventId, batch: &Batch<'_>) {
        if self.is_matching_exemplar(batch) {
            self.swept.ids.push(id);
            self.swept.texts += 1;
            return;
        }
        if self.open.series.is_empty() {
            return;
        }
        let mut own = OwnBatch { id, samples: 0, undecided: BTreeSet::new() };
        let mut is_shared = false;
        for row in &batch.rows {
            let Some(series) = self.open.series.get_mut(&row.number) else {
                is_shared = true;
                continue;
            };
            if !matches!(row.value, RowValue::Exemplar(_)) {
                let time = Timestamp::from_millis(row.time);
                own.samples += 1;
                series.samples += 1;
                series.matching_samples +=
                    u64::from(series.matches_at(row.time, &self.times, self.with_times.as_ref()));
                series.times = spanning(series.times, Some((time, time)));
            }
            if series.matching_samples == 0 {
                own.undecided.insert(row.number);
            }
        }
        if !is_shared {
            self.open.batches.push(own);
        }
    }

    /// Whether a batch is an exemplar whose own labels match.
    fn is_matching_exemplar(&self, batch: &Batch<'_>) -> bool {
        let [row] = batch.rows[..] else { return false };
        let Some(exemplar) = row.exemplar() else { return false };
        let labels: Vec<Label<'_>> = exemplar.labels.iter().map(|(name, value)| (&name[..], &value[..])).collect();
        self.matches_texts(&labels, row.time)
    }

    fn add_description(&mut self, id: EventId, Description { metadata, time, .. }: &Description) {
        let texts = [(METRIC_NAME, &metadata.family[..]), ("_help", &metadata.help), ("_unit", &metadata.unit)];
        if self.matches_texts(&texts, *time) {
            self.swept.ids.push(id);
            self.swept.texts += 1;
        }
    }

    /// `NOT job:api` is meant for series, and must not take the exemplars and descriptions of those that it spares.
    fn matches_texts(&self, labels: &[Label<'_>], time: i64) -> bool {
        self.is_positive
            && self.labels.admits(labels)
            && self.times.contains(Timestamp::from_millis(time))
            && self.with_times.as_ref().is_none_or(|matcher| matcher.matches(&SampleRow { labels, time, value: None }))
    }

    fn close_numbering(&mut self) {
        let OpenNumbering { mut series, batches, .. } = std::mem::take(&mut self.open);
        series.retain(|_, series| match series.samples {
            0 => series.matches_at(series.defined_at, &self.times, self.with_times.as_ref()),
            _ => series.matching_samples > 0,
        });
        let swept = &mut self.swept;
        for series in series.values() {
            swept.ids.extend(&series.definitions);
            swept.samples += series.samples;
            swept.samples_of_other_times += series.samples - series.matching_samples;
            swept.unlabelled_values += series.samples;
            swept.times = spanning(swept.times, series.times);
            self.keys.insert(series.key.clone());
        }
        for batch in batches.iter().filter(|batch| batch.undecided.iter().all(|number| series.contains_key(number))) {
            swept.ids.push(batch.id);
            swept.unlabelled_values -= batch.samples;
        }
    }
}

impl Candidate {
    fn matches_at(&self, time: i64, times: &TimeRange, with_times: Option<&Matcher>) -> bool {
        let matches = |matcher: &Matcher| {
            let labels = LabelFilter::fields_of(SeriesKey(&self.key), &self.origin);
            matcher.matches(&SampleRow { labels: &labels, time, value: None })
        };
        times.contains(Timestamp::from_millis(time)) && with_times.is_none_or(matches)
    }
}

fn spanning(a: Option<(Timestamp, Timestamp)>, b: Option<(Timestamp, Timestamp)>) -> Option<(Timestamp, Timestamp)> {
    a.into_iter().chain(b).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}
