//! Answers queries from the index.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use vigil_model::{LogNumber, ranges};
use vigil_promql::{Column, Histogram, Label, LabelSet, METRIC_NAME, Run, Selection, Storage, StorageError};

use super::budget::ListingBudget;
use super::buffer::SeriesBuffer;
use super::cardinality::LabelCounts;
use super::head::Head;
use super::join::{Sample, SampleValue, join};
use super::loan::Borrowed;
use super::search::{Candidate, Search};
use super::selected::{Reference, Selected, Sources, TooLarge, by_origin};
use super::summary::{Summary, TimeSpan};
use super::{Index, NumberingId, Segment, definitions, descriptions, origins};
use crate::format::histogram;
use crate::limits::HOUR_MS;
use crate::{Cardinality, Exemplar, Listing, Metadata, SeriesExemplars, SeriesKey, SeriesReader};

/// How far outside the selected times a listed series may have its samples: the length of a numbering, and some delay.
pub(super) const LISTING_MARGIN_MS: i64 = HOUR_MS + 300_000;
/// What the series of a family add to its name.
const FAMILY_SUFFIXES: [&str; 9] = ["", "_total", "_bucket", "_sum", "_count", "_created", "_info", "_gsum", "_gcount"];

/// An index that one thread changes while others query it.
#[derive(Clone, Default)]
pub struct SharedIndex(Arc<RwLock<Index>>);

impl SharedIndex {
    pub fn read(&self) -> RwLockReadGuard<'_, Index> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// After a panic with this guard, the caller must replace the index.
    pub fn write(&self) -> RwLockWriteGuard<'_, Index> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Names the author of a log if this node lacks a body of class `metrics` among these of its blocks.
type AuthorIfAbsent = Arc<dyn Fn(LogNumber, Range<u64>) -> Option<String> + Send + Sync>;

/// Learns how many bytes the current selector holds. It ends the search with an error, such as that the query is over.
pub(super) type Meter = Arc<dyn Fn(usize) -> Result<(), StorageError> + Send + Sync>;

/// Reads an index. Series come in the order of their labels.
#[derive(Clone)]
pub struct IndexReader {
    pub(super) index: SharedIndex,
    pub(super) author_if_absent: AuthorIfAbsent,
    pub(super) meter: Meter,
    /// Set when the query is over, after which the meter fails.
    pub(super) stop: Arc<AtomicBool>,
    pub(super) warnings: Vec<String>,
    /// If set, it sees only the samples in these logs.
    pub(super) logs: Option<BTreeSet<LogNumber>>,
    /// If set, it sees only these numberings.
    pub(super) only: Option<BTreeSet<NumberingId>>,
    pub(super) borrowed: Arc<Borrowed>,
}

impl IndexReader {
    /// Every answer will carry the `warnings`.
    pub fn new(index: SharedIndex, author_if_absent: AuthorIfAbsent, warnings: Vec<String>) -> IndexReader {
        let meter: Meter = Arc::new(|_| Ok(()));
        IndexReader {
            index,
            author_if_absent,
            meter,
            stop: Arc::default(),
            warnings,
            logs: None,
            only: None,
            borrowed: Arc::default(),
        }
    }

    /// Reads only the samples that were written into these logs.
    pub fn of_logs(self, logs: BTreeSet<LogNumber>) -> IndexReader {
        IndexReader { logs: Some(logs), ..self }
    }

    /// Returns the time of the latest sample.
    pub fn latest_time(&self) -> Option<i64> {
        let search = Search::new(self, &[], TimeSpan::default());
        let candidates = search.with_samples(TimeSpan { first: i64::MIN, last: i64::MAX });
        candidates.iter().map(|candidate| candidate.sample_times.last).max()
    }

    /// Accounts for the memory of selectors. Such a reader must serve one selector at a time.
    pub fn with_meter(self, stop: Arc<AtomicBool>, meter: Meter) -> IndexReader {
        IndexReader { meter, stop, ..self }
    }

    /// Lets `visit` read the head of a numbering, and returns the segments of the same moment. Nothing can be added
    /// meanwhile, so no body is seen in part.
    pub(super) fn parts(&self, id: NumberingId, visit: impl FnOnce(&Head)) -> Vec<Arc<Segment>> {
        let index = self.index.read();
        let borrowed = self.borrowed.segments.get(&id).cloned();
        let Some(numbering) = index.numberings.get(&id) else { return Vec::from_iter(borrowed) };
        if let Some(head) = &numbering.head {
            visit(head);
        }
        numbering.segments.iter().cloned().chain(borrowed).collect()
    }

    /// Whether a numbering has samples within `times` whose definitions are in blocks that are not here.
    pub(super) fn lacks_definitions(&self, id: NumberingId, times: TimeSpan) -> bool {
        let index = self.index.read();
        let summaries = index.numberings.get(&id).into_iter().flat_map(|numbering| numbering.summaries());
        let summaries: Vec<Summary> = summaries.cloned().collect();
        drop(index);
        self.author_of_undefined(id, &summaries.iter().collect::<Vec<_>>(), times).is_some()
    }

    /// Names the author of such samples. Erased definitions do not count.
    pub(super) fn author_of_undefined(&self, id: NumberingId, parts: &[&Summary], times: TimeSpan) -> Option<String> {
        let selected = || parts.iter().filter(|summary| summary.sample_times.overlaps(times));
        let numbers_end = selected().map(|summary| summary.numbers_end).max()?;
        let defined = ranges::normalise(parts.iter().flat_map(|summary| summary.defined.clone()).collect());
        if ranges::count(&ranges::clip(&defined, 0..numbers_end)) == numbers_end {
            return None;
        }
        let seqs_end = selected().map(|summary| summary.seqs.end).max()?;
        self.borrowed.undefined(id, seqs_end).into_iter().find_map(|seqs| (self.author_if_absent)(id.log(), seqs))
    }

    /// Calls `visit` with the key and origin of each series that a numbering defines.
    pub fn each_definition(
        &self,
        id: NumberingId,
        visit: &mut dyn FnMut(SeriesKey<'_>, &[u8]),
    ) -> Result<(), StorageError> {
        let mut search = Search::new(self, &[], TimeSpan::default());
        search.definitions(id, &mut |defined| visit(SeriesKey(defined.key), defined.origin))
    }

    pub(super) fn search<'a>(&'a self, selection: &Selection<'a>) -> Search<'a> {
        Search::new(self, selection.matchers, TimeSpan { first: selection.start, last: selection.end })
    }

    /// Calls `visit` at least once for each series that a listing includes, and returns the warnings.
    pub(super) fn each_key(
        &self,
        selection: &Selection<'_>,
        mut visit: impl FnMut(SeriesKey<'_>),
    ) -> Result<Vec<String>, StorageError> {
        let mut search = self.search(selection);
        for candidate in search.with_samples(search.times) {
            // A listing holds little, but may be abandoned.
            (self.meter)(0)?;
            list_numbering(&mut search, candidate, &mut visit)?;
        }
        self.borrowed.listed.iter().for_each(|key| visit(SeriesKey(key)));
        Ok(search.finish())
    }

    /// Lists the names of metrics. Without other matchers, it reads only directories.
    fn metric_names(&self, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        let mut search = self.search(selection);
        let mut names = Texts::default();
        for candidate in search.with_samples(search.times) {
            if !search.matching.is_only_about_metrics() || !is_close(&search, candidate) {
                list_numbering(&mut search, candidate, &mut |key| names.add(key.value(METRIC_NAME)))?;
                continue;
            }
            let segments = self.parts(candidate.id, |head| head.definitions.metrics().for_each(|name| names.add(name)));
            for segment in segments {
                let mut add = |name: &[u8]| names.add(name);
                search.tolerate_removal(definitions::each_metric(
                    &*segment.pages,
                    segment.layout.definitions,
                    &mut add,
                ))?;
            }
        }
        names.texts.retain(|name| search.matching.admits_metric(name));
        self.borrowed.listed.iter().for_each(|key| names.add(SeriesKey(key).value(METRIC_NAME)));
        names.into_listing(search.finish())
    }

    /// Lists all descriptions of about the selected times.
    pub(super) fn descriptions(&self, selection: &Selection<'_>) -> Result<Listing<Metadata>, StorageError> {
        let mut search = self.search(selection);
        // Prometheus sends descriptions apart from samples, so they may have reached another node.
        let times = search.times.widened(LISTING_MARGIN_MS);
        let candidates = search.candidates(times, |summary| {
            summary.description_times.overlaps(times) || summary.sample_times.overlaps(times)
        });
        let mut all = self.borrowed.descriptions.clone();
        for candidate in candidates {
            for segment in self.parts(candidate.id, |head| all.extend(descriptions::read_all(&head.descriptions))) {
                let page = segment.pages.page(segment.layout.descriptions);
                search.tolerate_removal(page.map(|page| all.extend(descriptions::read_all(&page))))?;
            }
        }
        Ok(Listing { items: all.into_iter().collect(), warnings: search.finish() })
    }
}

/// Whether a listing may include all series of a numbering, without looking at their samples.
fn is_close(search: &Search<'_>, candidate: Candidate) -> bool {
    search.times.widened(LISTING_MARGIN_MS).covers(candidate.sample_times)
}

fn list_numbering(
    search: &mut Search<'_>,
    candidate: Candidate,
    visit: &mut dyn FnMut(SeriesKey<'_>),
) -> Result<(), StorageError> {
    if is_close(search, candidate) {
        return search.definitions(candidate.id, &mut |defined| visit(SeriesKey(defined.key)));
    }
    // It has old samples that were sent late.
    let times = search.times;
    let mut buffer = SeriesBuffer::default();
    Selected::find(search, &[candidate])?.each(|key, references, sources| {
        sources.read(search, references, times, &mut buffer)?;
        let histogram_times = buffer.histograms.iter().map(|sample| &sample.time);
        if buffer.times.iter().chain(histogram_times).any(|time| times.contains(*time)) {
            visit(key);
        }
        Ok(ControlFlow::Continue(()))
    })
}

/// Distinct names or values.
#[derive(Default)]
pub(super) struct Texts {
    texts: BTreeSet<Vec<u8>>,
    budget: ListingBudget,
}

impl Texts {
    pub(super) fn add(&mut self, text: &[u8]) {
        if !text.is_empty() && !self.texts.contains(text) && self.budget.admits(text.len()) {
            self.texts.insert(text.to_vec());
        }
    }

    pub(super) fn into_bytes(self) -> Result<BTreeSet<Vec<u8>>, StorageError> {
        self.budget.check()?;
        Ok(self.texts)
    }

    fn into_listing(self, warnings: Vec<String>) -> Result<Listing<String>, StorageError> {
        Ok(Listing {
            items: self.into_bytes()?.into_iter().filter_map(|text| String::from_utf8(text).ok()).collect(),
            warnings,
        })
    }
}

fn label_set(key: SeriesKey<'_>) -> LabelSet {
    key.labels().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// The samples of one series as the engine takes them.
#[derive(Default)]
struct RunBuffers {
    /// After [`RunBuffers::read`], it has the floats.
    floats: SeriesBuffer,
    histogram_times: Vec<i64>,
    histograms: Vec<Arc<Histogram>>,
    histogram_start_times: Vec<i64>,
}

impl RunBuffers {
    fn read(
        &mut self,
        search: &mut Search<'_>,
        references: &[Reference],
        sources: &Sources,
    ) -> Result<(), StorageError> {
        self.histogram_times.clear();
        self.histograms.clear();
        self.histogram_start_times.clear();
        let selected = search.times;
        if by_origin(references).count() == 1 {
            sources.read(search, references, selected, &mut self.floats)?;
            if !self.floats.is_joined() {
                self.fill(self.joined(selected), selected);
            }
            return Ok(());
        }
        let deciding = origins::deciding_times(selected);
        let mut streams = Vec::new();
        for of_origin in by_origin(references) {
            sources.read(search, of_origin, deciding, &mut self.floats)?;
            streams.push(self.joined(deciding));
        }
        self.fill(origins::merge(&streams), selected);
        Ok(())
    }

    fn joined(&self, times: TimeSpan) -> Vec<Sample> {
        let mut samples = self.floats.samples(times);
        join(&mut samples);
        samples
    }

    fn fill(&mut self, samples: Vec<Sample>, times: TimeSpan) {
        self.floats.clear();
        for sample in samples.into_iter().filter(|sample| times.contains(sample.time)) {
            match sample.value {
                SampleValue::Float(value) => self.floats.push_float(sample.time, value, sample.start_time),
                SampleValue::Histogram(bytes) => {
                    // Its batch was checked when it was indexed.
                    let Some(histogram) = histogram::decode(&bytes) else { continue };
                    self.histogram_times.push(sample.time);
                    self.histograms.push(Arc::new(histogram));
                    self.histogram_start_times.push(sample.start_time);
                }
            }
        }
    }

    fn floats(&self) -> Column<'_, f64> {
        Column { times: &self.floats.times, values: &self.floats.values, start_times: &self.floats.start_times }
    }

    fn histograms(&self) -> Column<'_, Arc<Histogram>> {
        Column { times: &self.histogram_times, values: &self.histograms, start_times: &self.histogram_start_times }
    }
}

impl Storage for IndexReader {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        let mut search = self.search(selection);
        let candidates = search.with_samples(origins::deciding_times(search.times));
        let mut buffers = RunBuffers::default();
        Selected::find(&mut search, &candidates)?.each(|key, references, sources| {
            buffers.read(&mut search, references, sources)?;
            let floats = buffers.floats().between(selection.start, selection.end);
            let histograms = buffers.histograms();
            if floats.times.is_empty() && histograms.times.is_empty() {
                return Ok(ControlFlow::Continue(()));
            }
            let labels: Vec<Label<'_>> = key.labels().collect();
            Ok(visit(Run { labels: &labels, floats, histograms }))
        })?;
        Ok(search.finish())
    }
}

impl SeriesReader for IndexReader {
    fn series(&self, selection: &Selection<'_>, limit: usize) -> Result<Listing<LabelSet>, StorageError> {
        let mut first = BTreeSet::new();
        let mut sortable = Vec::new();
        let warnings = self.each_key(selection, |key| {
            key.write_sortable(&mut sortable);
            if first.len() < limit || first.last().is_some_and(|last| sortable < *last) {
                first.insert(sortable.clone());
            }
            if first.len() > limit {
                first.pop_last();
            }
        })?;
        let items = first.into_iter().map(|mut key| label_set(SeriesKey::from_sortable(&mut key))).collect();
        Ok(Listing { items, warnings })
    }

    fn label_names(&self, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        let mut names = Texts::default();
        let warnings = self.each_key(selection, |key| key.raw_labels().for_each(|(name, _)| names.add(name)))?;
        names.into_listing(warnings)
    }

    fn label_values(&self, name: &str, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        if name == METRIC_NAME {
            return self.metric_names(selection);
        }
        let mut values = Texts::default();
        let warnings = self.each_key(selection, |key| values.add(key.value(name)))?;
        values.into_listing(warnings)
    }

    fn metadata(&self, selection: &Selection<'_>) -> Result<Listing<Metadata>, StorageError> {
        let names = self.metric_names(selection)?.items;
        let is_selected = |metadata: &Metadata| {
            FAMILY_SUFFIXES.iter().any(|suffix| names.binary_search(&format!("{}{suffix}", metadata.family)).is_ok())
        };
        let mut listing = self.descriptions(selection)?;
        listing.items.retain(is_selected);
        Ok(listing)
    }

    fn exemplars(&self, selection: &Selection<'_>) -> Result<Listing<SeriesExemplars>, StorageError> {
        let mut search = self.search(selection);
        let times = search.times;
        let candidates = search.with_samples(times);
        let mut buffer = SeriesBuffer { exemplars: Some(Vec::new()), ..SeriesBuffer::default() };
        let mut items = Vec::new();
        let mut budget = ListingBudget::default();
        Selected::find(&mut search, &candidates)?.each(|key, references, sources| {
            sources.read(&mut search, references, times, &mut buffer)?;
            let all = buffer.exemplars.iter_mut().flat_map(|all| all.drain(..));
            let exemplars = distinct(all.filter(|exemplar| times.contains(exemplar.time)).collect());
            if !exemplars.iter().all(|exemplar| budget.admits(exemplar.memory_bytes())) {
                return Err(TooLarge.into());
            }
            if !exemplars.is_empty() {
                items.push(SeriesExemplars { series: label_set(key), exemplars });
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(Listing { items, warnings: search.finish() })
    }

    fn cardinality(&self, selection: &Selection<'_>, top: usize) -> Result<Cardinality, StorageError> {
        let mut counts = LabelCounts::default();
        let warnings = self.each_key(selection, |key| counts.add(key))?;
        counts.report(top, warnings)
    }
}

/// A target shows an exemplar at every scrape until it has a newer one.
fn distinct(mut exemplars: Vec<Exemplar>) -> Vec<Exemplar> {
    let order = |a: &Exemplar, b: &Exemplar| {
        a.time.cmp(&b.time).then_with(|| a.labels.cmp(&b.labels)).then_with(|| a.value.total_cmp(&b.value))
    };
    exemplars.sort_by(order);
    exemplars.dedup_by(|a, b| order(a, b).is_eq());
    exemplars
}
