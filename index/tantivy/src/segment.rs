//! An open segment, with the parts that every search needs. They are opened once, on first use.

use std::ops::Range;
use std::sync::OnceLock;

use memchr::memmem;
use tantivy::directory::{FileSlice, OwnedBytes};
use tantivy::index::SegmentComponent;
use tantivy::store::StoreReader;
use tantivy::{HasLen, Segment, SegmentReader};
use vigil_query::RowSet as Documents;

use crate::schema::stored_filter;
use crate::snapshot::Columns;
use crate::words::WordList;

/// The filters are located once a search needs those of one document in this many, because that reads all of them.
const LOCATE_SHARE: usize = 4;
/// The most bytes that the store puts between two filters, and for each document between them.
const GAP_BYTES_MAX: usize = 2_048;
const DOCUMENT_BYTES_MAX: usize = 16;

/// A segment that is open for searches.
pub(crate) struct OpenSegment {
    pub(crate) reader: SegmentReader,
    /// Set by the first search for a substring, if there is room.
    pub(crate) words: OnceLock<WordList>,
    store_file: FileSlice,
    columns: OnceLock<Columns>,
    /// The place of filters in the store's file, by ascending document. Tantivy's reader would copy kilobytes for each
    /// filter, of which a search needs two words.
    places: OnceLock<Vec<Place>>,
}

type Place = (u32, Range<usize>);

/// Reads the filters of a segment.
pub(crate) struct FilterReader<'a> {
    store: StoreReader,
    file: &'a FileSlice,
    /// The places of the documents that have not been passed.
    places: &'a [Place],
}

impl OpenSegment {
    pub(crate) fn open(segment: &Segment) -> tantivy::Result<OpenSegment> {
        Ok(OpenSegment {
            reader: SegmentReader::open(segment)?,
            words: OnceLock::new(),
            store_file: segment.open_read(SegmentComponent::Store)?,
            columns: OnceLock::new(),
            places: OnceLock::new(),
        })
    }

    pub(crate) fn columns(&self) -> tantivy::Result<&Columns> {
        match self.columns.get() {
            Some(columns) => Ok(columns),
            None => Columns::open(&self.reader).map(|columns| self.columns.get_or_init(|| columns)),
        }
    }

    /// Prepares to read the filters of `wanted` documents. `with_filter` are all that have one.
    pub(crate) fn filters(&self, with_filter: &Documents, wanted: usize) -> tantivy::Result<FilterReader<'_>> {
        let mut reader = FilterReader { store: self.reader.get_store_reader(0)?, file: &self.store_file, places: &[] };
        if self.places.get().is_none() && wanted * LOCATE_SHARE >= with_filter.len() {
            let places = reader.locate(with_filter)?;
            self.places.get_or_init(|| places);
        }
        reader.places = self.places.get().map_or(&[], Vec::as_slice);
        Ok(reader)
    }
}

impl FilterReader<'_> {
    /// Returns the filter of a document. This is fastest for ascending documents.
    pub(crate) fn read(&mut self, document: u32) -> tantivy::Result<Option<OwnedBytes>> {
        let passed = self.places.iter().take_while(|(of, _)| *of < document).count();
        self.places = &self.places[passed..];
        match self.places.first() {
            Some((of, place)) if *of == document => Ok(Some(self.file.read_bytes_slice(place.clone())?)),
            _ => {
                let stored = self.store.get_document_bytes(document)?;
                Ok(stored_filter(&stored).map(|place| stored.slice(place)))
            }
        }
    }

    /// Searches the uncompressed file for the bytes of each filter, so no result depends on Tantivy's format. Stops at
    /// the first that it does not find.
    fn locate(&mut self, with_filter: &Documents) -> tantivy::Result<Vec<Place>> {
        let mut places: Vec<Place> = Vec::new();
        for document in with_filter.iter().map(|document| document as u32) {
            let Some(filter) = self.read(document)? else { break };
            let (before, from) = places.last().map_or((0, 0), |(before, place)| (*before, place.end));
            let gap = GAP_BYTES_MAX + DOCUMENT_BYTES_MAX * (document - before) as usize;
            let nearby = self.file.read_bytes_slice(from..self.file.len().min(from + gap + filter.len()))?;
            let mut starts = memmem::find_iter(&nearby, &filter[..filter.len().min(16)]);
            let Some(start) = starts.find(|start| nearby[*start..].starts_with(&filter)) else { break };
            places.push((document, from + start..from + start + filter.len()));
        }
        Ok(places)
    }
}

#[cfg(test)]
mod tests {
    use tantivy::{IndexWriter, TantivyDocument};

    use super::*;
    use crate::partition::{self, PartitionId};
    use crate::schema::FILTER;

    #[test]
    fn every_filter_is_located_once_a_search_needs_many() {
        let root = tempfile::tempdir().expect("a temporary directory");
        let index = partition::create(PartitionId::Odd, root.path(), None).expect("the disk is sound");
        let mut writer: IndexWriter = index.writer_with_num_threads(1, 15 << 20).expect("memory");
        let filter = |n: usize| format!("<{n}>").repeat(100 + n).into_bytes();
        let mut with_filter = Documents::none(2_000);
        for n in 0..2_000 {
            let mut document = TantivyDocument::new();
            if n % 900 < 3 {
                with_filter.insert_if(n, true);
                document.add_bytes(FILTER, &[&filter(n)[..], &(filter(n).len() as u32).to_le_bytes()].concat());
            }
            writer.add_document(document).expect("the writer runs");
        }
        writer.commit().expect("the disk is sound");
        let segment = OpenSegment::open(&index.searchable_segments().expect("readable")[0]).expect("readable");
        for (wanted, located) in [(1, 0), (9, 9), (1, 9)] {
            let mut reader = segment.filters(&with_filter, wanted).expect("readable");
            assert_eq!(reader.places.len(), located);
            for n in with_filter.iter() {
                assert_eq!(reader.read(n as u32).expect("readable").as_deref(), Some(&filter(n)[..]));
            }
        }
    }
}
