//! The data sources of a query: bodies from the log, and postings that select the bodies to read.

use std::sync::Arc;

use vigil_columns::BodyData;
use vigil_model::{BodyRef, Class, LogId, LogNumber, Record, Records, Timestamp};
use vigil_query::TimeRange;

/// An error reading rows. The result is then reported as partial.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SourceError {
    /// Checksum mismatch. The message names the log and seq.
    #[error("{0}")]
    Corrupt(String),
    /// The store or the index failed.
    #[error("{0}")]
    Failed(String),
}

/// Read access to the bodies of the log.
pub trait BodySource: Send + Sync {
    /// Returns the records of a body, or `None` if it is not stored here.
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError>;
    /// Like [`BodySource::records`], but returns columns where they exist. If those turn out to be damaged, the caller
    /// asks for the records, whose error then locates the damage.
    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        Ok(self.records(at)?.map(BodyData::Rows))
    }
    /// Returns the id of the log with this local number.
    fn log_id(&self, number: LogNumber) -> Option<LogId>;
    /// Returns the local number of a log, if this node stores it.
    fn log_number(&self, log: LogId) -> Option<LogNumber>;
    /// Returns the source of the rows, if they are not the records themselves.
    fn unfolding(&self) -> Option<&dyn Unfolding> {
        None
    }
}

/// Makes the rows of bodies whose records stand for many rows each, such as batches of samples. The rows of one body
/// may be too large to hold at once.
pub trait Unfolding {
    /// Calls `visit` for the rows of a body within `times`, each with the offset for its id. It may leave out rows that
    /// cannot match. Returns the bytes of the body.
    fn each_row(
        &self,
        at: BodyRef,
        times: &TimeRange,
        visit: &mut dyn FnMut(u32, &Record<'_>),
    ) -> Result<usize, SourceError>;
}

/// A body that may contain matching rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Posting {
    pub at: BodyRef,
    /// Only rows in this time range count. A body that spans two index partitions has a posting in each.
    pub clip: TimeRange,
    /// Earliest and latest event time among the rows that count.
    pub first: Timestamp,
    /// See `first`.
    pub last: Timestamp,
    /// Number of rows that count, or 0 if unknown; see [`Posting::opaque`].
    pub rows: u32,
    /// The block's local sequence number.
    pub local_seq: u64,
}

impl Posting {
    /// Creates a posting for a body that was unreadable during indexing. Every query must read the body, and reports it
    /// if it is still unreadable. The posting covers all rows of the body and replaces any other posting for it.
    pub fn opaque(at: BodyRef, local_seq: u64) -> Posting {
        Posting::unindexed(at, local_seq, TimeRange::ALL, (Timestamp::MIN, Timestamp::MAX))
    }

    /// Creates a posting for a body of which only the times are known: its rows lie within `first..=last`. Only those
    /// within `clip` count.
    pub fn unindexed(at: BodyRef, local_seq: u64, clip: TimeRange, (first, last): (Timestamp, Timestamp)) -> Posting {
        let end = if clip.to == Timestamp::MAX { clip.to } else { Timestamp(clip.to.0.saturating_sub(1)) };
        Posting { at, clip, first: first.max(clip.from), last: last.min(end), rows: 0, local_seq }
    }

    /// Creates the posting for all records of a body. Returns `None` if it has no readable record.
    pub fn of_records(at: BodyRef, local_seq: u64, records: &Records) -> Option<Posting> {
        let (first, last) = records.time_span()?;
        Some(Posting {
            at,
            clip: TimeRange::ALL,
            first,
            last,
            rows: records.iter().flatten().count() as u32,
            local_seq,
        })
    }

    /// Whether the number of rows is unknown.
    pub fn is_opaque(&self) -> bool {
        self.rows == 0
    }
}

/// A snapshot of the index that provides the postings for one query.
pub trait Postings {
    /// Returns, in any order, every body that may contain a row within `time` that matches the filter behind `prune`.
    /// False positives are allowed, false negatives are not.
    fn postings(&self, prune: &crate::Prune, class: Class, time: &TimeRange) -> Result<Vec<Posting>, SourceError>;
    /// Returns the local sequence number up to which all blocks are indexed.
    fn local_seq(&self) -> u64;
    /// Returns the number of index partitions, and how many of them cannot contain a row within `time`.
    fn partitions(&self, _time: &TimeRange) -> (u64, u64) {
        (0, 0)
    }
}
