//! The position of a tail, as text that a client sends back to resume: `node.local_seq`, or `node.local_seq.seen`
//! within a block. After the node come `~`, a mark for the other members and the incarnation of the store. Release 0.2
//! reads the incarnation as one more author of the mark, and earlier ones take the cursor for one of another node.

use std::fmt;

use data_encoding::BASE64URL_NOPAD;
use vigil_backend::{QueryFailure, TailMark};
use vigil_index::QueryError;
use vigil_index::limits::CURSOR_BYTES_MAX;
use vigil_model::{NodeId, Timestamp};

use crate::http::failure::Failure;

/// Stands before the incarnation, where the mark would have the start of an author's id.
const INCARNATION_TAG: [u8; 4] = [0; 4];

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

    /// Formats the cursor. `node` comes from [`issuer_text`].
    pub(crate) fn to_text(self, node: &str) -> String {
        match self.seen {
            None => format!("{node}.{}", self.local_seq),
            Some(seen) => format!("{node}.{}.{seen}", self.local_seq),
        }
    }
}

/// What a cursor says to the node that gets it.
#[derive(Debug, PartialEq)]
pub(crate) enum Resumption {
    /// It has issued the cursor itself. Release 0.2 named no incarnation.
    Own {
        cursor: TailCursor,
        mark: Option<TailMark>,
        incarnation: Option<Timestamp>,
    },
    OfMember(NodeId, TailMark),
}

impl Resumption {
    /// Parses a cursor. `node` is the id of this node.
    pub(crate) fn parse(text: &str, node: &str) -> Result<Resumption, Failure> {
        let malformed = || failed(QueryError::CursorMalformed);
        let (issuer, cursor) = read(text).ok_or_else(malformed)?;
        let (issuer, (mark, incarnation)) = match issuer.split_once('~') {
            Some((issuer, suffix)) => (issuer, read_suffix(suffix).ok_or_else(malformed)?),
            None => (issuer, (None, None)),
        };
        if issuer == node {
            return Ok(Resumption::Own { cursor, mark, incarnation });
        }
        let (member, mark) =
            NodeId::parse(issuer).zip(mark).ok_or_else(|| failed(QueryError::CursorOtherNode(issuer.to_owned())))?;
        Ok(Resumption::OfMember(member, mark))
    }
}

/// Returns the start of the cursors that a node issues.
pub(super) fn issuer_text(node: &str, incarnation: Option<Timestamp>, mark: Option<&TailMark>) -> String {
    if incarnation.is_none() && mark.is_none() {
        return node.to_owned();
    }
    let mut bytes = mark.unwrap_or(&TailMark::default()).to_bytes();
    if let Some(incarnation) = incarnation {
        bytes.extend(INCARNATION_TAG);
        bytes.extend(incarnation.0.to_le_bytes());
    }
    format!("{node}~{}", BASE64URL_NOPAD.encode(&bytes))
}

/// Returns the mark and the incarnation. A node without other members issues the empty mark.
fn read_suffix(text: &str) -> Option<(Option<TailMark>, Option<Timestamp>)> {
    let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
    let tagged = bytes.split_last_chunk().and_then(|(start, time)| {
        Some((start.strip_suffix(&INCARNATION_TAG)?, Some(Timestamp(i64::from_le_bytes(*time)))))
    });
    let (mark, incarnation) = tagged.unwrap_or((&bytes, None));
    let mark = TailMark::from_bytes(mark)?;
    Some(((mark != TailMark::default()).then_some(mark), incarnation))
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

pub(super) fn failed(error: QueryError) -> Failure {
    QueryFailure::from(error).into()
}

#[cfg(test)]
mod tests {
    use vigil_model::Hlc;

    use super::*;

    #[test]
    fn cursors_are_read_as_written() {
        for cursor in [TailCursor::behind(7), TailCursor { local_seq: 0, seen: Some(3) }] {
            assert_eq!(
                Resumption::parse(&cursor.to_text("n"), "n"),
                Ok(Resumption::Own { cursor, mark: None, incarnation: None })
            );
        }
        for wrong in ["", "n", "n.", "n.x", "n.1.", "n.1.2.3", "n.-1", &format!("n.{}", "1".repeat(600))] {
            assert!(Resumption::parse(wrong, "n").is_err_and(|failure| failure.code() == "query"), "{wrong}");
        }
        assert!(Resumption::parse("m.1", "n").is_err_and(|failure| failure.code() == "cursor_gone"));
    }

    #[test]
    fn the_longest_mark_fits_into_a_cursor_and_reaches_another_member() {
        let authors: Vec<_> = (0..).map(|n| (NodeId([n; 32]), Hlc(u64::from(n)))).take(TailMark::AUTHORS_MAX).collect();
        let mark = TailMark::new(&authors, Hlc(99));
        let (issuer, cursor) = (NodeId([1; 32]), TailCursor { local_seq: u64::MAX, seen: Some(u32::MAX) });
        let incarnation = Some(Timestamp(5));
        let text = cursor.to_text(&issuer_text(&issuer.to_string(), incarnation, Some(&mark)));
        assert_eq!(Resumption::parse(&text, "n"), Ok(Resumption::OfMember(issuer, mark.clone())));
        assert_eq!(
            Resumption::parse(&text, &issuer.to_string()),
            Ok(Resumption::Own { cursor, mark: Some(mark.clone()), incarnation })
        );
        assert_eq!([3, 77].map(|n| mark.passed_until(&NodeId([n; 32]))), [Hlc(3), Hlc(99)]);
        assert!(Resumption::parse("n~AAA.1", "n").is_err_and(|failure| failure.code() == "query"));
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
