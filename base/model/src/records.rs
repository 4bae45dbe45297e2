//! A contiguous batch of records, as produced by ingest or held in a body.

use std::ops::Range;

use crate::record::{Record, RecordBuilder, RecordError};
use crate::time::Timestamp;

/// The error for record boundaries that do not match the bytes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("record boundaries do not fit {bytes} bytes")]
pub struct RecordsError {
    /// Length of the buffer.
    pub bytes: usize,
}

/// A placeholder for an erased record. It keeps the offset, so that other records keep theirs, and the length, which the
/// header's total includes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Hole {
    /// Index of the record in the batch.
    pub offset: u32,
    /// Its former size in bytes, at least 1.
    pub length: u32,
}

/// Concatenated records and their end offsets. An erased record is empty; any other is not.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Records {
    bytes: Vec<u8>,
    ends: Vec<u32>,
    /// In ascending offset order; almost always empty.
    holes: Vec<Hole>,
}

impl Records {
    /// Creates an empty batch.
    pub fn new() -> Records {
        Records::default()
    }

    /// Builds a batch from stored parts. The ends must be strictly increasing, and the last must equal the length.
    pub fn from_parts(bytes: Vec<u8>, ends: Vec<u32>) -> Result<Records, RecordsError> {
        Records::with_holes(bytes, ends, Vec::new())
    }

    /// Builds a batch with erased records. The ends must be strictly increasing except at holes, the holes must be
    /// sorted by offset, and the last end must equal the length.
    pub fn with_holes(bytes: Vec<u8>, ends: Vec<u32>, holes: Vec<Hole>) -> Result<Records, RecordsError> {
        let error = RecordsError { bytes: bytes.len() };
        let mut next = holes.iter().peekable();
        let mut start = 0;
        for (n, end) in ends.iter().enumerate() {
            let hole = next.next_if(|hole| hole.offset as usize == n);
            let fits = if hole.is_some() { *end == start } else { *end > start };
            if !fits {
                return Err(error);
            }
            start = *end;
        }
        let complete = start as usize == bytes.len() && next.next().is_none();
        if complete && holes.iter().all(|hole| hole.length > 0) {
            Ok(Records { bytes, ends, holes })
        } else {
            Err(error)
        }
    }

    /// Returns a copy with the records at `offsets` erased. Offsets may be in any order; those already erased or out of
    /// range are ignored.
    pub fn erase(&self, offsets: &[u32]) -> Records {
        let mut gone = vec![false; self.len()];
        for offset in offsets {
            gone.get_mut(*offset as usize).into_iter().for_each(|gone| *gone = true);
        }
        let mut left = Records::new();
        let mut known = self.holes.iter().peekable();
        for (n, raw) in self.iter_raw().enumerate() {
            let offset = n as u32;
            if let Some(hole) = known.next_if(|hole| hole.offset == offset) {
                left.holes.push(*hole);
            } else if gone[n] {
                left.holes.push(Hole { offset, length: raw.len() as u32 });
            } else {
                left.bytes.extend_from_slice(raw);
            }
            left.ends.push(left.bytes.len() as u32);
        }
        left
    }

    /// Returns these records with holes between them. `self` must have none, and the offsets count the holes too.
    pub fn insert_holes(self, holes: Vec<Hole>) -> Result<Records, RecordsError> {
        if holes.is_empty() {
            return Ok(self);
        }
        let mut ends = self.ends;
        for hole in &holes {
            let at = hole.offset as usize;
            let before = ends.get(..at).ok_or(RecordsError { bytes: self.bytes.len() })?;
            ends.insert(at, before.last().copied().unwrap_or(0));
        }
        Records::with_holes(self.bytes, ends, holes)
    }

    /// Whether record `n` was erased.
    pub fn is_erased(&self, n: usize) -> bool {
        self.hole(n).is_some()
    }

    /// Returns the erased records in ascending offset order.
    pub fn holes(&self) -> &[Hole] {
        &self.holes
    }

    fn hole(&self, n: usize) -> Option<&Hole> {
        let at = self.holes.binary_search_by_key(&n, |hole| hole.offset as usize).ok()?;
        self.holes.get(at)
    }

    /// Returns the number of records that are not erased.
    pub fn live(&self) -> usize {
        self.len() - self.holes.len()
    }

    /// Returns the size of all records including erased ones, as stated in the header.
    pub fn raw_len(&self) -> u64 {
        self.bytes.len() as u64 + self.holes.iter().map(|hole| u64::from(hole.length)).sum::<u64>()
    }

    /// Returns the number of records, including erased ones.
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Returns the concatenated bytes of the remaining records.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Where each record ends in [`Records::bytes`].
    pub fn ends(&self) -> &[u32] {
        &self.ends
    }

    /// Returns the bytes of record `n`; empty if it was erased.
    #[inline]
    pub fn raw(&self, n: usize) -> Option<&[u8]> {
        let end = *self.ends.get(n)? as usize;
        let start = if n == 0 { 0 } else { self.ends[n - 1] as usize };
        Some(&self.bytes[start..end])
    }

    /// Returns record `n`, or `None` if it is out of range, erased or malformed.
    #[inline]
    pub fn get(&self, n: usize) -> Option<Record<'_>> {
        Record::view(self.raw(n)?)
    }

    /// Iterates over the bytes of each record; empty for erased ones.
    pub fn iter_raw(&self) -> impl ExactSizeIterator<Item = &[u8]> {
        (0..self.len()).map(|n| self.raw(n).expect("n is below len"))
    }

    /// Iterates over the records, yielding `None` for erased or malformed ones.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = Option<Record<'_>>> {
        (0..self.len()).map(|n| self.get(n))
    }

    /// Appends the builder's record; nothing is appended on error.
    pub fn push(&mut self, builder: &mut RecordBuilder, time: Timestamp, assumed: bool) -> Result<(), RecordError> {
        builder.finish(time, assumed, &mut self.bytes)?;
        self.ends.push(self.bytes.len() as u32);
        Ok(())
    }

    /// Appends all of `other`.
    pub fn append(&mut self, other: &Records) {
        let base = self.bytes.len() as u32;
        let before = self.len() as u32;
        self.holes.extend(other.holes.iter().map(|hole| Hole { offset: before + hole.offset, ..*hole }));
        self.bytes.extend_from_slice(&other.bytes);
        self.ends.extend(other.ends.iter().map(|end| base + end));
    }

    /// Returns a copy of the records in `range`.
    pub fn slice(&self, range: Range<usize>) -> Records {
        let start = if range.start == 0 { 0 } else { self.ends[range.start - 1] };
        let end = if range.end == 0 { 0 } else { self.ends[range.end - 1] };
        let within = self.holes.iter().filter(|hole| range.contains(&(hole.offset as usize)));
        let holes = within.map(|hole| Hole { offset: hole.offset - range.start as u32, ..*hole }).collect();
        let ends = self.ends[range].iter().map(|end| end - start).collect();
        Records { bytes: self.bytes[start as usize..end as usize].to_vec(), ends, holes }
    }

    /// Returns the earliest and latest event time of the remaining records, or `None` if there are none.
    pub fn time_span(&self) -> Option<(Timestamp, Timestamp)> {
        let mut times = self.iter().flatten().map(|record| record.time());
        let first = times.next()?;
        Some(times.fold((first, first), |(low, high), time| (low.min(time), high.max(time))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::Value;

    fn records(lengths: &[usize]) -> Records {
        let mut records = Records::new();
        let mut builder = RecordBuilder::new();
        for (n, length) in lengths.iter().enumerate() {
            builder.clear();
            builder.push("m", Value::Str(&"x".repeat(*length)));
            records.push(&mut builder, Timestamp(n as i64), false).expect("small");
        }
        records
    }

    #[test]
    fn slices_join_to_the_whole() {
        let whole = records(&[3, 1, 4, 1, 5]);
        let mut joined = whole.slice(0..2);
        joined.append(&whole.slice(2..5));
        assert_eq!(joined, whole);
        assert_eq!(whole.slice(0..0), Records::new());
        assert_eq!(whole.time_span(), Some((Timestamp(0), Timestamp(4))));
    }

    #[test]
    fn erased_records_keep_their_offsets() {
        let whole = records(&[30_000, 3, 30_000, 30_000, 9]);
        let left = whole.erase(&[2, 9, 0, 2]);
        assert_eq!(left.holes().iter().map(|hole| hole.offset).collect::<Vec<_>>(), [0, 2]);
        assert_eq!((left.len(), left.live(), left.raw_len()), (5, 3, whole.raw_len()));
        for n in 0..5 {
            let gone = n == 0 || n == 2;
            assert_eq!((left.is_erased(n), left.get(n).is_none()), (gone, gone));
            assert_eq!(left.raw(n), if gone { Some(&[][..]) } else { whole.raw(n) });
        }
        assert_eq!(left.erase(&[2]), left);
        assert_eq!(left.erase(&[3]), whole.erase(&[0, 2, 3]));
        assert_eq!(left.time_span(), Some((Timestamp(1), Timestamp(4))));
        let mut joined = left.slice(0..1);
        joined.append(&left.slice(1..3));
        joined.append(&left.slice(3..5));
        assert_eq!(joined, left);
        let parts = |holes| Records::with_holes(left.bytes().to_vec(), left.ends().to_vec(), holes);
        assert_eq!(parts(left.holes().to_vec()), Ok(left.clone()));
        let [first, second] = [left.holes()[0], left.holes()[1]];
        for holes in [vec![], vec![first], vec![second, first], vec![first, second, Hole { offset: 4, length: 1 }]] {
            assert!(parts(holes).is_err());
        }
        assert!(parts(vec![first, Hole { length: 0, ..second }]).is_err());
    }

    #[test]
    fn boundaries_that_do_not_fit_are_refused() {
        assert!(Records::from_parts(vec![1, 2, 3], vec![1, 3]).is_ok());
        for ends in [vec![], vec![1], vec![2, 1, 3], vec![0, 3], vec![4]] {
            assert!(Records::from_parts(vec![1, 2, 3], ends).is_err());
        }
    }
}
