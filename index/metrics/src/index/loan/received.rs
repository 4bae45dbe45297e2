//! Checks what lenders send, and turns it into segments in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{LogNumber, Reader};
use vigil_promql::StorageError;

use super::request::{Definitions, Item, LentItem};
use crate::format::chunk::Chunk;
use crate::format::history::NumberedChunk;
use crate::format::{Batch, Definition, Entry, Row};
use crate::index::head::Head;
use crate::index::reader::Meter;
use crate::index::summary::TimeSpan;
use crate::index::{NumberingId, Segment, TooLarge, descriptions, row_list};
use crate::limits::{BORROWED_SERIES_BYTES, SELECTION_BYTES_MAX, TIMES};
use crate::{Metadata, SeriesKey};

/// Why a request or an answer is not understood.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoanError {
    #[error("a regular expression of the selector means something else on this node")]
    Matcher,
    #[error("the labels of a series are malformed")]
    Labels,
    #[error("the samples of a series are malformed")]
    Rows,
}

/// What lenders have sent for one selector so far.
pub struct Loan {
    pub(super) numberings: BTreeMap<NumberingId, LentNumbering>,
    borrowed: Borrowed,
    meter: Meter,
}

#[derive(Default)]
pub(super) struct LentNumbering {
    head: Head,
    sample_times: TimeSpan,
    pub(super) seqs_end: u64,
    /// The numbers of the matching series.
    pub(super) numbers: BTreeSet<u32>,
    /// Whether a lender has rows of it without their definitions.
    pub(super) is_split: bool,
}

/// What a reader sees besides its index.
#[derive(Default)]
pub(in crate::index) struct Borrowed {
    pub(in crate::index) segments: BTreeMap<NumberingId, Arc<Segment>>,
    pub(in crate::index) listed: BTreeSet<Vec<u8>>,
    pub(in crate::index) descriptions: BTreeSet<Metadata>,
    /// The blocks whose matching definitions were lent.
    pub(in crate::index) defining: BTreeMap<LogNumber, Ranges>,
    pub(super) warnings: BTreeSet<String>,
    pub(super) bytes: usize,
}

impl Loan {
    pub(super) fn new(meter: Meter) -> Loan {
        Loan { numberings: BTreeMap::new(), borrowed: Borrowed::default(), meter }
    }

    /// Adds an item. The same one may come again, as when a lender fails half-way and the next one takes over.
    pub fn add(&mut self, item: LentItem) -> Result<(), LoanError> {
        self.borrowed.bytes += item.bytes();
        match item.0 {
            Item::Part { id, seqs_end, sample_times, definitions } => {
                let numbering = self.numberings.entry(id).or_default();
                numbering.seqs_end = numbering.seqs_end.max(seqs_end);
                numbering.sample_times = numbering.sample_times.union(sample_times);
                numbering.is_split |= definitions == Definitions::Lacking;
                if definitions == Definitions::All {
                    self.note_defining(id.log(), std::slice::from_ref(&(id.first_seq..seqs_end)));
                }
            }
            Item::Definition { id, number, key, origin } => {
                let mut labels: Vec<_> = SeriesKey(&key).labels().collect();
                let definition = Definition::new(id.first_seq, number, &origin, &mut labels);
                let definition = definition.map_err(|_| LoanError::Labels)?;
                let numbering = self.numberings.entry(id).or_default();
                numbering.head.add(&Entry::Definition(definition));
                numbering.numbers.insert(number);
                self.borrowed.bytes += BORROWED_SERIES_BYTES;
            }
            Item::Rows { id, number, rows: bytes } => {
                let mut rows = Vec::new();
                row_list::read(&bytes, |row| rows.push(Row { number, ..row })).ok_or(LoanError::Rows)?;
                if !rows.iter().all(|row| TIMES.contains(&row.time) && row.is_valid()) {
                    return Err(LoanError::Rows);
                }
                let batch = Batch { numbering: id.first_seq, rows };
                self.numberings.entry(id).or_default().head.add(&Entry::Batch(batch));
            }
            Item::Chunk { id, number, times, values } => {
                let chunk = Chunk { times: &times, values: &values };
                let outline = chunk.check().ok_or(LoanError::Rows)?;
                self.numberings.entry(id).or_default().head.add_chunk(NumberedChunk { number, outline, chunk });
            }
            Item::Listed(key) => self.borrowed.listed.extend([key]),
            Item::Description(bytes) => self.borrowed.descriptions.extend(descriptions::read(&mut Reader(&bytes))),
            Item::Warning(warning) => self.warn(warning),
        }
        Ok(())
    }

    /// Adds a warning to the answer.
    pub fn warn(&mut self, warning: String) {
        self.borrowed.warnings.insert(warning);
    }

    /// Notes that the matching definitions of these blocks have been lent.
    pub fn note_defining(&mut self, log: LogNumber, seqs: &[std::ops::Range<u64>]) {
        let known = self.borrowed.defining.entry(log).or_default();
        *known = ranges::union(known, seqs);
    }

    /// Fails if the loan is too large, or the query is over.
    pub fn check(&self) -> Result<(), StorageError> {
        if self.borrowed.bytes > SELECTION_BYTES_MAX { Err(TooLarge.into()) } else { (self.meter)(self.borrowed.bytes) }
    }

    /// Whether the definitions of a numbering are known up to this seq.
    pub(super) fn defines(&self, id: NumberingId, seqs_end: u64) -> bool {
        self.borrowed.undefined(id, seqs_end).is_empty()
    }

    pub(super) fn finish(self) -> Borrowed {
        let mut borrowed = self.borrowed;
        for (id, LentNumbering { mut head, sample_times, seqs_end, .. }) in self.numberings {
            // It stands for all that the lenders have of the numbering, though it holds only the selected part.
            head.summary.seqs = id.first_seq..seqs_end;
            head.summary.sample_times = head.summary.sample_times.union(sample_times);
            head.summary.numbers_end = u64::MAX;
            borrowed.segments.insert(id, Arc::new(head.to_memory_segment()));
        }
        borrowed
    }
}

impl Borrowed {
    /// Returns the blocks of a numbering before this seq whose definitions were not lent.
    pub(in crate::index) fn undefined(&self, id: NumberingId, seqs_end: u64) -> Ranges {
        let defining = self.defining.get(&id.log()).map_or(&[][..], Vec::as_slice);
        ranges::subtract(std::slice::from_ref(&(id.first_seq..seqs_end)), defining)
    }
}
