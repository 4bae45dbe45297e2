//! The chunks of a segment, by the number of their series.
//!
//! ```text
//! page:      for each chunk: distance from the previous number │ sized header │ sized values
//! header:    member │ first time │ length of time │ times
//! directory: for each page: first and last number u32 │ first and last time i64 │ extent
//! ```
//! An empty header means that of the previous chunk in the page. A long series fills many pages, of which a query
//! reads only those of its times.

use std::cell::OnceCell;
use std::ops::ControlFlow;
use std::sync::Arc;

use vigil_model::{Reader, put_varint, unzigzag, zigzag};

use super::pages::{Extent, PageError, PageSink, PageSource};
use super::summary::TimeSpan;
use crate::format::chunk::Chunk;
use crate::format::put_sized;

/// A selector often needs one series of each target, and so one of each page.
const PAGE_BYTES: usize = 4 * 1024;
/// A page grows to this size while one series goes on.
const LONG_PAGE_BYTES: usize = 16 * 1024;
const DIRECTORY_ENTRY_BYTES: usize = 24 + Extent::BYTES;

#[derive(Clone, Copy)]
pub(super) struct StoredChunk<'a> {
    /// In a merged segment: the position of the numbering that it comes from.
    pub(super) member: u64,
    pub(super) span: TimeSpan,
    pub(super) chunk: Chunk<'a>,
}

/// Writes chunks by ascending number.
#[derive(Default)]
pub(super) struct SamplePageWriter {
    directory: Vec<u8>,
    page: Vec<u8>,
    first_number: u32,
    last_number: u32,
    span: TimeSpan,
    previous_header: Vec<u8>,
}

impl SamplePageWriter {
    pub(super) fn add<S: PageSink>(
        &mut self,
        number: u32,
        stored: StoredChunk<'_>,
        sink: &mut S,
    ) -> Result<(), S::Error> {
        let page_bytes = if number == self.last_number { LONG_PAGE_BYTES } else { PAGE_BYTES };
        if self.page.len() >= page_bytes {
            self.close_page(sink)?;
        }
        if self.page.is_empty() {
            self.first_number = number;
            self.last_number = number;
        }
        let StoredChunk { member, span, chunk } = stored;
        let mut header = Vec::with_capacity(self.previous_header.capacity());
        put_varint(&mut header, member);
        put_varint(&mut header, zigzag(span.first));
        put_varint(&mut header, span.last.abs_diff(span.first));
        header.extend_from_slice(chunk.times);

        put_varint(&mut self.page, u64::from(number - self.last_number));
        put_sized(&mut self.page, if header == self.previous_header { &[] } else { &header });
        put_sized(&mut self.page, chunk.values);
        self.last_number = number;
        self.span = self.span.union(span);
        self.previous_header = header;
        Ok(())
    }

    fn close_page<S: PageSink>(&mut self, sink: &mut S) -> Result<(), S::Error> {
        let span = std::mem::take(&mut self.span);
        self.directory.extend([self.first_number, self.last_number].into_iter().flat_map(u32::to_le_bytes));
        self.directory.extend([span.first, span.last].into_iter().flat_map(i64::to_le_bytes));
        sink.write(&self.page)?.put(&mut self.directory);
        self.page.clear();
        self.previous_header.clear();
        Ok(())
    }

    /// Returns the place of the directory.
    pub(super) fn finish<S: PageSink>(mut self, sink: &mut S) -> Result<Extent, S::Error> {
        if !self.page.is_empty() {
            self.close_page(sink)?;
        }
        sink.write(&self.directory)
    }
}

struct ListedPage {
    first_number: u32,
    last_number: u32,
    span: TimeSpan,
    extent: Extent,
}

impl ListedPage {
    fn read(entry: &[u8; DIRECTORY_ENTRY_BYTES]) -> Option<ListedPage> {
        let reader = &mut Reader(entry);
        Some(ListedPage {
            first_number: reader.u32()?,
            last_number: reader.u32()?,
            span: TimeSpan { first: reader.u64()?.cast_signed(), last: reader.u64()?.cast_signed() },
            extent: Extent::read(reader)?,
        })
    }
}

/// Takes a chunk, and says whether it wants more; `None` if the chunk is malformed.
pub(super) type ChunkVisitor<'v> = &'v mut dyn FnMut(StoredChunk<'_>) -> Option<ControlFlow<()>>;

pub(super) struct SamplePageReader {
    pages: Arc<dyn PageSource>,
    place: Extent,
    /// Every series needs it, and it may be too large for the cache.
    directory: OnceCell<Arc<[u8]>>,
}

impl SamplePageReader {
    pub(super) fn new(pages: &Arc<dyn PageSource>, directory: Extent) -> SamplePageReader {
        SamplePageReader { pages: pages.clone(), place: directory, directory: OnceCell::new() }
    }

    fn directory(&self) -> Result<&[u8], PageError> {
        if let Some(directory) = self.directory.get() {
            return Ok(directory);
        }
        let directory = self.pages.page(self.place)?;
        Ok(self.directory.get_or_init(|| directory))
    }

    /// Visits the chunks that a series has within `times`.
    pub(super) fn each_chunk(&self, number: u32, times: TimeSpan, visit: ChunkVisitor<'_>) -> Result<(), PageError> {
        let (entries, _) = self.directory()?.as_chunks();
        let before = entries.partition_point(|entry| ListedPage::read(entry).is_some_and(|it| it.last_number < number));
        let listed = entries[before..].iter().map_while(ListedPage::read).take_while(|it| it.first_number <= number);
        for listed in listed.filter(|listed| listed.span.overlaps(times)) {
            let page = self.pages.page(listed.extent)?;
            let wanted = u64::from(number - listed.first_number);
            if each_in_page(&page, wanted, times, visit).ok_or(PageError::Malformed)?.is_break() {
                break;
            }
        }
        Ok(())
    }
}

/// `wanted` counts from the first number of the page.
fn each_in_page(page: &[u8], wanted: u64, times: TimeSpan, visit: ChunkVisitor<'_>) -> Option<ControlFlow<()>> {
    let mut reader = Reader(page);
    let mut number = 0_u64;
    let mut header: &[u8] = &[];
    while !reader.is_empty() && number <= wanted {
        number = number.checked_add(reader.varint()?)?;
        let own_header = reader.sized()?;
        if !own_header.is_empty() {
            header = own_header;
        }
        let values = reader.sized()?;
        if number != wanted {
            continue;
        }
        let mut header = Reader(header);
        let member = header.varint()?;
        let first = unzigzag(header.varint()?);
        let span = TimeSpan { first, last: first.checked_add_unsigned(header.varint()?)? };
        let stored = StoredChunk { member, span, chunk: Chunk { times: header.0, values } };
        if span.overlaps(times) && visit(stored)?.is_break() {
            return Some(ControlFlow::Break(()));
        }
    }
    Some(ControlFlow::Continue(()))
}
