//! The definitions of a head or segment, grouped by metric.
//!
//! ```text
//! page:      for each series: sized key │ sized origin │ number │ sized members
//! directory: for each page: extent │ filter │ sized list of its sized metric names
//! ```
//! A page's filter is a Bloom filter of its labels. With the names, it lets a selector skip most pages.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::{Reader, put_varint};
use vigil_promql::METRIC_NAME;

use super::matching::Matching;
use super::pages::{Extent, PageError, PageSink, PageSource};
use crate::SeriesKey;
use crate::format::{Definition, put_sized};

const PAGE_SERIES: usize = 128;
const PAGE_BYTES: usize = 64 * 1024;
/// Two bytes for each series. About one page in twenty is then read in vain.
const FILTER_BYTES: usize = 256;
/// The memory of a metric's entry in the map, besides its name and definitions.
const METRIC_OVERHEAD_BYTES: usize = 96;

/// One definition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DefinedSeries<'a> {
    pub(super) key: &'a [u8],
    pub(super) origin: &'a [u8],
    pub(super) number: u32,
    /// In a merged segment: the encoded positions of the numberings that define it.
    pub(super) members: &'a [u8],
}

impl<'a> DefinedSeries<'a> {
    fn put(self, out: &mut Vec<u8>) {
        put_sized(out, self.key);
        put_sized(out, self.origin);
        put_varint(out, self.number.into());
        put_sized(out, self.members);
    }

    fn read_all(bytes: &'a [u8]) -> impl Iterator<Item = DefinedSeries<'a>> {
        let mut reader = Reader(bytes);
        std::iter::from_fn(move || DefinedSeries::read(&mut reader))
    }

    fn read(reader: &mut Reader<'a>) -> Option<DefinedSeries<'a>> {
        Some(DefinedSeries {
            key: reader.sized()?,
            origin: reader.sized()?,
            number: reader.varint()? as u32,
            members: reader.sized()?,
        })
    }
}

/// It is copied if it grows while a search reads it.
type HeadPage = Arc<Vec<u8>>;

/// Definitions in memory: for each metric, one page of any size.
#[derive(Default)]
pub(super) struct HeadDefinitions {
    metrics: BTreeMap<Arc<[u8]>, HeadPage>,
    memory: usize,
}

impl HeadDefinitions {
    pub(super) fn memory(&self) -> usize {
        self.memory
    }

    pub(super) fn add(&mut self, definition: &Definition<'_>) {
        let key = definition.key();
        let metric = key.value(METRIC_NAME);
        let page = self.metrics.entry(metric.into()).or_default();
        if page.is_empty() {
            self.memory += metric.len() + METRIC_OVERHEAD_BYTES;
        }
        self.memory -= page.capacity();
        let origin = definition.origin.as_bytes();
        DefinedSeries { key: key.as_bytes(), origin, number: definition.number, members: &[] }.put(Arc::make_mut(page));
        self.memory += page.capacity();
    }

    /// Returns the pages that may match, without running a regular expression.
    pub(super) fn pages_for(&self, matching: &Matching<'_>) -> HeadPages {
        let share = |(metric, page): (&Arc<[u8]>, &HeadPage)| (Arc::clone(metric), Arc::clone(page));
        HeadPages(match matching.required_labels().find(|(name, _)| *name == METRIC_NAME.as_bytes()) {
            Some((_, metric)) => self.metrics.get_key_value(metric).map(share).into_iter().collect(),
            None => self.metrics.iter().map(share).collect(),
        })
    }

    pub(super) fn metrics(&self) -> impl Iterator<Item = &[u8]> {
        self.metrics.keys().map(|metric| &**metric)
    }

    /// Writes the pages, and returns the place of their directory.
    pub(super) fn write<S: PageSink>(&self, sink: &mut S) -> Result<Extent, S::Error> {
        let mut writer = DefinitionWriter::default();
        for (metric, unsorted) in &self.metrics {
            let mut all: Vec<DefinedSeries<'_>> = DefinedSeries::read_all(unsorted).collect();
            all.sort_unstable();
            all.dedup();
            all.into_iter().try_for_each(|series| writer.add(metric, series, sink))?;
        }
        writer.finish(sink)
    }
}

/// Writes definitions in the order of their metric, key and origin.
#[derive(Default)]
pub(super) struct DefinitionWriter {
    directory: Vec<u8>,
    page: OpenPage,
}

impl DefinitionWriter {
    pub(super) fn add<S: PageSink>(
        &mut self,
        metric: &[u8],
        series: DefinedSeries<'_>,
        sink: &mut S,
    ) -> Result<(), S::Error> {
        self.page.add(metric, series);
        if self.page.series == PAGE_SERIES || self.page.bytes.len() >= PAGE_BYTES {
            std::mem::take(&mut self.page).close(sink, &mut self.directory)?;
        }
        Ok(())
    }

    /// Returns the place of the directory.
    pub(super) fn finish<S: PageSink>(mut self, sink: &mut S) -> Result<Extent, S::Error> {
        self.page.close(sink, &mut self.directory)?;
        sink.write(&self.directory)
    }
}

/// Reads the definitions of a segment in their order.
pub(super) struct DefinitionCursor<'a> {
    pages: &'a dyn PageSource,
    later_pages: std::vec::IntoIter<Extent>,
    page: Arc<[u8]>,
    position: usize,
}

impl<'a> DefinitionCursor<'a> {
    pub(super) fn open(pages: &'a dyn PageSource, directory: Extent) -> Result<DefinitionCursor<'a>, PageError> {
        let extents: Vec<Extent> = ListedPage::read_all(&pages.page(directory)?).map(|page| page.extent).collect();
        Ok(DefinitionCursor { pages, later_pages: extents.into_iter(), page: Arc::default(), position: 0 })
    }

    pub(super) fn advance(&mut self) -> Result<Option<DefinedSeries<'_>>, PageError> {
        if self.position == self.page.len() {
            let Some(extent) = self.later_pages.next() else { return Ok(None) };
            self.page = self.pages.page(extent)?;
            self.position = 0;
        }
        let mut reader = Reader(&self.page[self.position..]);
        let series = DefinedSeries::read(&mut reader).ok_or(PageError::Malformed)?;
        self.position = self.page.len() - reader.0.len();
        Ok(Some(series))
    }
}

/// Pages of a head, each with its metric. They are searched without the index's lock: a slow selector would hold up the
/// writer, and all other queries behind it.
#[derive(Default)]
pub(super) struct HeadPages(Vec<(Arc<[u8]>, HeadPage)>);

impl HeadPages {
    pub(super) fn search(self, matching: &mut Matching<'_>, visit: &mut dyn FnMut(DefinedSeries<'_>)) {
        for (metric, page) in self.0 {
            if matching.admits_metric(&metric) {
                search_page(&page, matching, visit);
            }
        }
    }
}

#[derive(Default)]
struct OpenPage {
    bytes: Vec<u8>,
    series: usize,
    metrics: Vec<Vec<u8>>,
    filter_bits: Vec<usize>,
}

impl OpenPage {
    fn add(&mut self, metric: &[u8], series: DefinedSeries<'_>) {
        series.put(&mut self.bytes);
        self.series += 1;
        if self.metrics.last().is_none_or(|last| last != metric) {
            self.metrics.push(metric.to_vec());
        }
        self.filter_bits.extend(SeriesKey(series.key).raw_labels().flat_map(filter_bits));
    }

    fn close<S: PageSink>(self, sink: &mut S, directory: &mut Vec<u8>) -> Result<(), S::Error> {
        if self.series == 0 {
            return Ok(());
        }
        sink.write(&self.bytes)?.put(directory);
        let mut filter = [0_u8; FILTER_BYTES];
        self.filter_bits.iter().for_each(|bit| filter[bit / 8] |= 1 << (bit % 8));
        directory.extend_from_slice(&filter);
        let mut metrics = Vec::new();
        self.metrics.iter().for_each(|metric| put_sized(&mut metrics, metric));
        put_sized(directory, &metrics);
        Ok(())
    }
}

/// Returns the two bits of a label. The hash is FNV-1a, because it is stored and must never change.
fn filter_bits((name, value): (&[u8], &[u8])) -> [usize; 2] {
    const PRIME: u64 = 0x0100_0000_01b3;
    let bytes = name.iter().chain(b"=").chain(value).chain(b"  ");
    let hash = bytes.fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(PRIME));
    [hash >> 16, hash >> 40].map(|part| part as usize % (FILTER_BYTES * 8))
}

/// An entry of a directory.
struct ListedPage<'a> {
    extent: Extent,
    filter: &'a [u8],
    metrics: &'a [u8],
}

impl<'a> ListedPage<'a> {
    fn read_all(directory: &'a [u8]) -> impl Iterator<Item = ListedPage<'a>> {
        let mut reader = Reader(directory);
        std::iter::from_fn(move || {
            let extent = Extent::read(&mut reader)?;
            Some(ListedPage { extent, filter: reader.take(FILTER_BYTES)?, metrics: reader.sized()? })
        })
    }

    fn metrics(&self) -> impl Iterator<Item = &'a [u8]> {
        let mut reader = Reader(self.metrics);
        std::iter::from_fn(move || reader.sized())
    }
}

/// Calls `visit` for each matching definition of a segment.
pub(super) fn search(
    pages: &dyn PageSource,
    directory: Extent,
    matching: &mut Matching<'_>,
    visit: &mut dyn FnMut(DefinedSeries<'_>),
) -> Result<(), PageError> {
    let required: Vec<usize> = matching.required_labels().flat_map(filter_bits).collect();
    for page in ListedPage::read_all(&pages.page(directory)?) {
        let may_have_labels = required.iter().all(|bit| page.filter[bit / 8] & 1 << (bit % 8) != 0);
        if may_have_labels && page.metrics().any(|metric| matching.admits_metric(metric)) {
            search_page(&pages.page(page.extent)?, matching, visit);
        }
    }
    Ok(())
}

/// Calls `visit` at least once for each metric of a segment, reading only its directory.
pub(super) fn each_metric(
    pages: &dyn PageSource,
    directory: Extent,
    visit: &mut dyn FnMut(&[u8]),
) -> Result<(), PageError> {
    ListedPage::read_all(&pages.page(directory)?).for_each(|page| page.metrics().for_each(&mut *visit));
    Ok(())
}

fn search_page(page: &[u8], matching: &mut Matching<'_>, visit: &mut dyn FnMut(DefinedSeries<'_>)) {
    DefinedSeries::read_all(page).filter(|series| matching.admits(SeriesKey(series.key))).for_each(visit);
}
