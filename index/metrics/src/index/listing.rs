//! Lists series, labels and descriptions, reading as few samples and definitions as possible.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use vigil_promql::{METRIC_NAME, Selection, StorageError};

use super::budget::ListingBudget;
use super::buffer::SeriesBuffer;
use super::merge::each_label;
use super::search::{Candidate, Search};
use super::selected::Selected;
use super::{IndexReader, definitions, descriptions};
use crate::limits::{DAY_MS, HOUR_MS};
use crate::{Listing, Metadata, SeriesKey};

/// How far outside the selected times a listed series may have its samples: the length of a numbering, and some delay.
pub(super) const LISTING_MARGIN_MS: i64 = HOUR_MS + 300_000;
/// The same for downsampled numberings, which cover a day.
const DOWNSAMPLED_MARGIN_MS: i64 = DAY_MS + 6 * HOUR_MS;

/// Receives the series of a listing.
trait Collector {
    fn add(&mut self, key: SeriesKey<'_>);

    /// Whether a series would change the listing.
    fn lacks(&self, _: SeriesKey<'_>) -> bool {
        true
    }
}

impl<F: FnMut(SeriesKey<'_>)> Collector for F {
    fn add(&mut self, key: SeriesKey<'_>) {
        self(key);
    }
}

/// The values of one label, or without one the names of all.
struct LabelTexts<'a> {
    label: Option<&'a str>,
    found: Texts,
}

impl Collector for LabelTexts<'_> {
    fn add(&mut self, key: SeriesKey<'_>) {
        match self.label {
            Some(name) => self.found.add(key.value(name)),
            None => key.raw_labels().for_each(|(name, _)| self.found.add(name)),
        }
    }

    fn lacks(&self, key: SeriesKey<'_>) -> bool {
        match self.label {
            Some(name) => self.found.lacks(key.value(name)),
            None => key.raw_labels().any(|(name, _)| self.found.lacks(name)),
        }
    }
}

impl IndexReader {
    /// Calls `visit` at least once for each series that a listing includes, and returns the warnings.
    pub(super) fn each_key(
        &self,
        selection: &Selection<'_>,
        mut visit: impl FnMut(SeriesKey<'_>),
    ) -> Result<Vec<String>, StorageError> {
        let mut search = self.search(selection);
        for candidate in search.with_samples(search.times) {
            list_numbering(&mut search, candidate, &mut visit)?;
        }
        self.borrowed.listed.iter().for_each(|key| visit(SeriesKey(key)));
        Ok(search.finish())
    }

    /// Lists the values of a label, or without one the names of all.
    pub(super) fn texts(
        &self,
        label: Option<&str>,
        selection: &Selection<'_>,
    ) -> Result<Listing<String>, StorageError> {
        let mut search = self.search(selection);
        let mut texts = LabelTexts { label, found: Texts::default() };
        let is_of_metrics = label == Some(METRIC_NAME) && search.matching.is_only_about_metrics();
        for candidate in search.with_samples(search.times) {
            let is_merged = candidate.id.is_merged() && !self.borrowed.segments.contains_key(&candidate.id);
            let has_table = is_of_metrics || (is_merged && selection.matchers.is_empty());
            if has_table && is_close(&search, candidate) {
                self.read_tables(&mut search, candidate, &mut texts)?;
            } else {
                list_numbering(&mut search, candidate, &mut texts)?;
            }
        }
        if is_of_metrics {
            texts.found.texts.retain(|name| search.matching.admits_metric(name));
        }
        self.borrowed.listed.iter().for_each(|key| texts.add(SeriesKey(key)));
        texts.found.into_listing(search.finish())
    }

    /// Merged segments have a table of all labels, and other parts one of their metrics.
    fn read_tables(
        &self,
        search: &mut Search<'_>,
        candidate: Candidate,
        texts: &mut LabelTexts<'_>,
    ) -> Result<(), StorageError> {
        let mut add = |text: &[u8]| texts.found.add(text);
        for segment in self.parts(candidate.id, |head| head.definitions.metrics().for_each(&mut add)) {
            let pages = &*segment.pages;
            let outcome = match &segment.layout.merged {
                Some(it) => each_label(pages, it.labels, texts.label, &it.members_within(search.times), &mut add),
                None => definitions::each_metric(pages, segment.layout.definitions, &mut add),
            };
            search.tolerate_removal(outcome)?;
        }
        Ok(())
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
        let mut add = |page: &[u8], counts: &dyn Fn(&[u8]) -> bool| {
            all.extend(descriptions::read_page(page).filter(|(_, members)| counts(members)).map(|(found, _)| found));
        };
        for candidate in candidates {
            for segment in self.parts(candidate.id, |head| add(&head.descriptions, &|_| true)) {
                let live = segment.layout.merged.as_ref().map(|merged| merged.members_where(|_| true));
                let counts = |members: &[u8]| live.as_ref().is_none_or(|live| live.admits(members));
                let page = segment.pages.page(segment.layout.descriptions);
                search.tolerate_removal(page.map(|page| add(&page, &counts)))?;
            }
        }
        Ok(Listing { items: all.into_iter().collect(), warnings: search.finish() })
    }
}

/// Whether a listing may include the series of a numbering without looking at their samples.
fn is_close(search: &Search<'_>, candidate: Candidate) -> bool {
    let close_times = search.times.widened(LISTING_MARGIN_MS);
    if close_times.covers(candidate.sample_times) || !candidate.id.is_merged() {
        return close_times.covers(candidate.sample_times);
    }
    search.reader().parts(candidate.id, |_| ()).iter().all(|segment| {
        let Some(merged) = &segment.layout.merged else { return false };
        let is_downsampled = segment.layout.summary.is_downsampled;
        let close_times = if is_downsampled { search.times.widened(DOWNSAMPLED_MARGIN_MS) } else { close_times };
        let mut listed = merged.live_members().filter(|member| member.sample_times.overlaps(search.times));
        listed.all(|member| close_times.covers(member.sample_times))
    })
}

fn list_numbering(
    search: &mut Search<'_>,
    candidate: Candidate,
    collector: &mut dyn Collector,
) -> Result<(), StorageError> {
    // A listing holds little, but may be abandoned.
    (search.reader().meter)(0)?;
    if is_close(search, candidate) {
        return search.definitions(candidate.id, &mut |defined| collector.add(SeriesKey(defined.key)));
    }
    // It has old samples that were sent late.
    let times = search.times;
    let mut buffer = SeriesBuffer::default();
    Selected::find(search, &[candidate])?.each(|key, references, sources| {
        if collector.lacks(key) {
            sources.read_until(search, references, times, &mut buffer, |read| read.has_sample_within(times))?;
            if buffer.has_sample_within(times) {
                collector.add(key);
            }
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
    fn lacks(&self, text: &[u8]) -> bool {
        !text.is_empty() && !self.texts.contains(text)
    }

    pub(super) fn add(&mut self, text: &[u8]) {
        if self.lacks(text) && self.budget.admits(text.len()) {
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
