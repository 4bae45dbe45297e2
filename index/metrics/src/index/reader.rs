//! Answers queries from the index.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use vigil_model::LogNumber;
use vigil_model::ranges::{self, Ranges};
use vigil_promql::{LabelSet, METRIC_NAME, Selection, StorageError};

use super::budget::ListingBudget;
use super::buffer::SeriesBuffer;
use super::cardinality::LabelCounts;
use super::head::Head;
use super::loan::Borrowed;
use super::merge::Generation;
use super::search::Search;
use super::selected::{Selected, TooLarge};
use super::summary::{Summary, TimeSpan};
use super::{Index, NumberingId, Segment};
use crate::{Cardinality, Exemplar, Listing, Metadata, SeriesExemplars, SeriesKey, SeriesReader};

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
    /// If set, it sees only the numberings that have some of these blocks.
    pub(super) only: Option<BTreeMap<LogNumber, Ranges>>,
    /// Numberings that it does not see.
    pub(super) except: BTreeSet<NumberingId>,
    /// Whether long queries may read samples by the hour.
    pub(super) offers_hours: bool,
    pub(super) generation: Arc<Generation>,
    pub(super) borrowed: Arc<Borrowed>,
}

impl IndexReader {
    /// Every answer will carry the `warnings`.
    pub fn new(index: SharedIndex, author_if_absent: AuthorIfAbsent, warnings: Vec<String>) -> IndexReader {
        let meter: Meter = Arc::new(|_| Ok(()));
        let generation = index.read().generation.clone();
        IndexReader {
            index,
            author_if_absent,
            meter,
            stop: Arc::default(),
            warnings,
            logs: None,
            only: None,
            except: BTreeSet::new(),
            offers_hours: false,
            generation,
            borrowed: Arc::default(),
        }
    }

    /// Reads only the samples that were written into these logs.
    pub fn of_logs(self, logs: BTreeSet<LogNumber>) -> IndexReader {
        IndexReader { logs: Some(logs), ..self }
    }

    /// Sets whether long queries may read samples by the hour.
    pub fn offering_hours(self, offers_hours: bool) -> IndexReader {
        IndexReader { offers_hours, ..self }
    }

    /// Returns the time of the latest sample.
    pub fn latest_time(&self) -> Option<i64> {
        let search = Search::new(self, &[], TimeSpan::default());
        let candidates = search.with_samples(TimeSpan::ALL);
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
        let Some(numbering) = index.numberings.get(&id) else {
            return self.generation.replaced(id).iter().cloned().chain(borrowed).collect();
        };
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
        let mut search =
            Search::new(self, selection.matchers, TimeSpan { first: selection.start, last: selection.end });
        search.accepts_hours = self.offers_hours && selection.demand.accepts_hours;
        search
    }
}

fn label_set(key: SeriesKey<'_>) -> LabelSet {
    key.labels().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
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
        self.texts(None, selection)
    }

    fn label_values(&self, name: &str, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        self.texts(Some(name), selection)
    }

    fn metadata(&self, selection: &Selection<'_>) -> Result<Listing<Metadata>, StorageError> {
        let names = self.label_values(METRIC_NAME, selection)?.items;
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
