//! The samples of a head or segment, by the number of their series.
//!
//! ```text
//! page:      for each series: distance from the previous number │ sized times │ sized values
//! directory: for each page: its first number u32 │ extent
//! ```
//! Times and values are those of a [chunk](super::chunk). Empty times mean those of the previous series in the page.

use std::collections::BTreeMap;

use vigil_model::{Reader, put_varint};

use super::buffer::SeriesBuffer;
use super::chunk::{self, ChunkEncoder};
use super::pages::{Extent, PageError, PageSink, PageSource};
use super::row_list::RowList;
use crate::format::{Row, put_sized};

/// A selector often needs one series of each target, and so one of each page.
const PAGE_BYTES: usize = 4 * 1024;
const DIRECTORY_ENTRY_BYTES: usize = 4 + Extent::BYTES;
/// Series whose lists are allocated together. Numbers are dense, but those of a faulty peer need not be.
const GROUP: usize = 32;

/// Samples in memory.
#[derive(Default)]
pub(super) struct HeadSamples {
    groups: BTreeMap<usize, Box<[RowList; GROUP]>>,
    list_bytes: usize,
}

impl HeadSamples {
    pub(super) fn memory(&self) -> usize {
        self.groups.len() * size_of::<[RowList; GROUP]>() + self.list_bytes
    }

    pub(super) fn add(&mut self, rows: &[Row<'_>]) {
        let group_of = |row: &Row<'_>| row.number as usize / GROUP;
        for neighbours in rows.chunk_by(|a, b| group_of(a) == group_of(b)) {
            let group = self.groups.entry(group_of(&neighbours[0])).or_default();
            for row in neighbours {
                let list = &mut group[row.number as usize % GROUP];
                let capacity = list.capacity();
                list.push(row);
                self.list_bytes += list.capacity() - capacity;
            }
        }
    }

    /// Returns the encoded [`RowList`] of a series.
    pub(super) fn rows(&self, number: u32) -> &[u8] {
        let number = number as usize;
        self.groups.get(&(number / GROUP)).map_or(&[], |group| group[number % GROUP].bytes())
    }

    /// Writes the pages, and returns the place of their directory.
    pub(super) fn write<S: PageSink>(&self, sink: &mut S) -> Result<Extent, S::Error> {
        let mut directory = Vec::new();
        let mut page = Vec::new();
        let mut chunk = ChunkEncoder::default();
        let mut previous_times = Vec::new();
        let mut previous_number = 0;
        let lists = self.groups.iter().flat_map(|(group, lists)| (group * GROUP..).zip(lists.iter()));
        for (number, list) in lists.filter(|(_, list)| !list.bytes().is_empty()) {
            if page.is_empty() {
                directory.extend_from_slice(&(number as u32).to_le_bytes());
                previous_number = number;
                previous_times.clear();
            }
            chunk.encode(list);
            put_varint(&mut page, (number - previous_number) as u64);
            put_sized(&mut page, if chunk.times == previous_times { &[] } else { &chunk.times });
            put_sized(&mut page, &chunk.values);
            previous_number = number;
            previous_times.clone_from(&chunk.times);
            if page.len() >= PAGE_BYTES {
                sink.write(&page)?.put(&mut directory);
                page.clear();
            }
        }
        if !page.is_empty() {
            sink.write(&page)?.put(&mut directory);
        }
        sink.write(&directory)
    }
}

/// Appends the rows that a segment has of a series to `out`.
pub(super) fn read(
    pages: &dyn PageSource,
    directory: Extent,
    number: u32,
    out: &mut SeriesBuffer,
) -> Result<(), PageError> {
    let directory = pages.page(directory)?;
    let (entries, _) = directory.as_chunks::<DIRECTORY_ENTRY_BYTES>();
    let pages_before = entries.partition_point(|entry| Reader(entry).u32() <= Some(number));
    let Some(entry) = entries[..pages_before].last() else { return Ok(()) };
    let mut entry = Reader(entry);
    let first = entry.u32().ok_or(PageError::Malformed)?;
    let page = pages.page(Extent::read(&mut entry).ok_or(PageError::Malformed)?)?;
    read_in_page(&page, u64::from(number - first), out).ok_or(PageError::Malformed)
}

/// `wanted` counts from the first number of the page.
fn read_in_page(page: &[u8], wanted: u64, out: &mut SeriesBuffer) -> Option<()> {
    let mut reader = Reader(page);
    let mut number = 0_u64;
    let mut times: &[u8] = &[];
    while !reader.is_empty() && number <= wanted {
        number = number.checked_add(reader.varint()?)?;
        let own_times = reader.sized()?;
        if !own_times.is_empty() {
            times = own_times;
        }
        let values = reader.sized()?;
        if number == wanted {
            return chunk::read(times, values, out);
        }
    }
    Some(())
}
