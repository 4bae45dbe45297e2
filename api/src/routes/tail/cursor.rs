//! The position of a tail, as text that a client sends back to resume: `node.local_seq`, or `node.local_seq.seen`
//! within a block.

use std::fmt;

use vigil_backend::QueryFailure;
use vigil_index::QueryError;
use vigil_index::limits::CURSOR_BYTES_MAX;

use crate::http::failure::Failure;

/// The position of a tail in one node's local sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TailCursor {
    /// A local sequence number; everything before it was seen.
    pub(crate) local_seq: u64,
    /// Number of records seen at that sequence number; `None` means all.
    pub(crate) seen: Option<u32>,
}

impl TailCursor {
    /// Returns the cursor just after all records of `local_seq`.
    pub(crate) fn behind(local_seq: u64) -> TailCursor {
        TailCursor { local_seq, seen: None }
    }

    /// Returns the local sequence number to resume after. Reading from there yields all unseen records and possibly
    /// some seen ones.
    pub(crate) fn floor(self) -> u64 {
        match self.seen {
            None => self.local_seq,
            Some(_) => self.local_seq.saturating_sub(1),
        }
    }

    /// Returns how many records at `local_seq` were seen; `None` means all.
    pub(crate) fn seen_of(self, local_seq: u64) -> Option<u32> {
        match local_seq.cmp(&self.local_seq) {
            std::cmp::Ordering::Less => None,
            std::cmp::Ordering::Equal => self.seen,
            std::cmp::Ordering::Greater => Some(0),
        }
    }

    /// Parses a cursor. `node` is the id of this node.
    pub(crate) fn parse(text: &str, node: &str) -> Result<TailCursor, Failure> {
        let (of, cursor) = read(text).ok_or_else(|| failed(QueryError::CursorMalformed))?;
        match of == node {
            true => Ok(cursor),
            false => Err(failed(QueryError::CursorOtherNode(of.to_owned()))),
        }
    }

    /// Formats the cursor for the node with this id.
    pub(crate) fn to_text(self, node: &str) -> String {
        match self.seen {
            None => format!("{node}.{}", self.local_seq),
            Some(seen) => format!("{node}.{}.{seen}", self.local_seq),
        }
    }
}

impl fmt::Display for TailCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text("…"))
    }
}

fn read(text: &str) -> Option<(&str, TailCursor)> {
    let mut parts = text.split('.');
    let node = parts.next()?;
    let local_seq = parts.next()?;
    let seen = parts.next();
    let seen = seen.map(str::parse).transpose().ok()?;
    let fits = text.len() <= CURSOR_BYTES_MAX && parts.next().is_none();
    fits.then_some((node, TailCursor { local_seq: local_seq.parse().ok()?, seen }))
}

fn failed(error: QueryError) -> Failure {
    QueryFailure::from(error).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_are_read_as_written() {
        for cursor in [TailCursor::behind(7), TailCursor { local_seq: 0, seen: Some(3) }] {
            assert_eq!(TailCursor::parse(&cursor.to_text("n"), "n"), Ok(cursor));
        }
        for wrong in ["", "n", "n.", "n.x", "n.1.", "n.1.2.3", "n.-1", &format!("n.{}", "1".repeat(600))] {
            assert!(TailCursor::parse(wrong, "n").is_err_and(|failure| failure.code() == "query"), "{wrong}");
        }
        assert!(TailCursor::parse("m.1", "n").is_err_and(|failure| failure.code() == "cursor_gone"));
    }

    #[test]
    fn what_was_seen_is_not_shown_again() {
        let half = TailCursor { local_seq: 5, seen: Some(2) };
        assert_eq!(half.floor(), 4);
        assert_eq!((half.seen_of(4), half.seen_of(5), half.seen_of(6)), (None, Some(2), Some(0)));
        let whole = TailCursor::behind(5);
        assert_eq!((whole.floor(), whole.seen_of(5), whole.seen_of(6)), (5, None, Some(0)));
    }
}
