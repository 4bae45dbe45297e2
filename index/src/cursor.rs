//! The pagination cursor: a token that a client sends back to get the next page.
//!
//! ```text
//! version u8 │ node 32 │ requested at i64 │ local_seq u64 │ plan 8 │ rows passed u64 │ position │ as of │ check 4
//! version: 1 │ or 2 if other members were asked
//! position: 1 │ time i64 │ or 3 │ time i64 │ log 48 │ seq u64 │ offset u32 │ or 4 │ digest u64
//!           of earlier releases also: 0 │ or 2 │ time i64 │ number of the log u32 │ seq u64 │ offset u32
//! as of: nothing │ or time i64
//! ```

use data_encoding::BASE64URL_NOPAD;
use vigil_model::{Epoch, Hash, LogId, LogNumber, NodeId, Reader, Timestamp};

use crate::{QueryError, Row, limits};

const VERSION: u8 = 1;
const VERSION_WITH_MEMBERS: u8 = 2;
const CHECK_DOMAIN: &str = "vigil cursor v1";
const ROW_DOMAIN: &str = "vigil passed row v1";
const CHECK_BYTES: usize = 4;

/// The position at which a page ended. Valid only for the same query, and on another node only after
/// [`Cursor::move_to`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cursor {
    /// The issuing node.
    pub node: NodeId,
    /// Time of the request for the first page, so that relative times mean the same on every page.
    pub requested_at: Timestamp,
    /// The last local sequence number included. Rows that arrived later are not part of this result.
    pub local_seq: u64,
    /// The time up to which the first page lacked no member's events. `None` if it lacked some, or if that is unknown.
    pub complete_as_of: Option<Timestamp>,
    /// Whether other members were asked for an earlier page. Bodies that were only there are part of the result, even if
    /// they have arrived here since.
    pub has_asked_members: bool,
    /// Whether it was issued by another node, whose data may have differed. It is not part of the text.
    pub is_moved: bool,
    /// Hash of the query, class and time range that it continues.
    pub(crate) plan: [u8; 8],
    /// Number of rows on the previous pages.
    pub(crate) passed: u64,
    /// Where the next page starts.
    pub(crate) position: Position,
}

/// The start of the next page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    /// After the first `passed` rows of a recomputed result.
    Counted {
        /// See [`digest_of`]. Earlier releases have none.
        digest: Option<u64>,
    },
    /// Events of this time or earlier.
    Upto(Timestamp),
    /// Events after this one in row order.
    After {
        /// Event time.
        time: Timestamp,
        log: LogName,
        /// Seq of the block.
        seq: u64,
        /// Offset of the record within the body.
        offset: u32,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogName {
    Id(LogId),
    /// As earlier releases name a log. It has a meaning only on the issuing node.
    Number(LogNumber),
}

/// Returns a digest of rows. That of several pages is the wrapping sum of theirs.
pub(crate) fn digest_of(rows: &[Row]) -> u64 {
    let mut json = Vec::new();
    let digest_of_row = |row: &Row| {
        json.clear();
        row.write_json(&mut json);
        u64::from_le_bytes(*Hash::of(ROW_DOMAIN, &json).0.first_chunk().expect("a hash is longer than a digest"))
    };
    rows.iter().map(digest_of_row).fold(0, u64::wrapping_add)
}

impl Cursor {
    /// Makes it a cursor of another node, into what that node has at `local_seq`. Those of earlier releases stay as
    /// they are, unless their position means the same everywhere.
    pub fn move_to(&mut self, node: NodeId, local_seq: u64) {
        if !matches!(
            self.position,
            Position::Counted { digest: None } | Position::After { log: LogName::Number(_), .. }
        ) {
            *self = Cursor { node, local_seq, has_asked_members: false, is_moved: true, ..self.clone() };
        }
    }

    /// Parses the output of [`Cursor::to_text`].
    pub fn parse(text: &str) -> Result<Cursor, QueryError> {
        if text.len() > limits::CURSOR_BYTES_MAX {
            return Err(QueryError::CursorMalformed);
        }
        let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).map_err(|_| QueryError::CursorMalformed)?;
        decode(&bytes).ok_or(QueryError::CursorMalformed)
    }

    /// Encodes the cursor as a URL-safe token.
    pub fn to_text(&self) -> String {
        let mut bytes = vec![if self.has_asked_members { VERSION_WITH_MEMBERS } else { VERSION }];
        bytes.extend_from_slice(&self.node.0);
        bytes.extend_from_slice(&self.requested_at.0.to_le_bytes());
        bytes.extend_from_slice(&self.local_seq.to_le_bytes());
        bytes.extend_from_slice(&self.plan);
        bytes.extend_from_slice(&self.passed.to_le_bytes());
        encode_position(self.position, &mut bytes);
        if let Some(as_of) = self.complete_as_of {
            bytes.extend_from_slice(&as_of.0.to_le_bytes());
        }
        bytes.extend_from_slice(&check(&bytes));
        BASE64URL_NOPAD.encode(&bytes)
    }
}

fn check(bytes: &[u8]) -> [u8; CHECK_BYTES] {
    *Hash::of(CHECK_DOMAIN, bytes).0.first_chunk().expect("a hash is longer than a check")
}

fn encode_position(position: Position, out: &mut Vec<u8>) {
    match position {
        Position::Counted { digest: None } => out.push(0),
        Position::Counted { digest: Some(digest) } => {
            out.push(4);
            out.extend_from_slice(&digest.to_le_bytes());
        }
        Position::Upto(time) => {
            out.push(1);
            out.extend_from_slice(&time.0.to_le_bytes());
        }
        Position::After { time, log, seq, offset } => {
            out.push(if matches!(log, LogName::Id(_)) { 3 } else { 2 });
            out.extend_from_slice(&time.0.to_le_bytes());
            match log {
                LogName::Id(log) => out.extend(log.node.0.iter().chain(&log.epoch.0)),
                LogName::Number(number) => out.extend_from_slice(&number.0.to_le_bytes()),
            }
            out.extend_from_slice(&seq.to_le_bytes());
            out.extend_from_slice(&offset.to_le_bytes());
        }
    }
}

fn decode(bytes: &[u8]) -> Option<Cursor> {
    let (body, sum) = bytes.split_at_checked(bytes.len().checked_sub(CHECK_BYTES)?)?;
    if check(body) != sum {
        return None;
    }
    let mut reader = Reader(body);
    let has_asked_members = match reader.u8()? {
        VERSION => false,
        VERSION_WITH_MEMBERS => true,
        _ => return None,
    };
    let cursor = Cursor {
        has_asked_members,
        is_moved: false,
        node: NodeId(reader.array()?),
        requested_at: Timestamp(reader.i64()?),
        local_seq: reader.u64()?,
        plan: reader.array()?,
        passed: reader.u64()?,
        position: decode_position(&mut reader)?,
        complete_as_of: if reader.is_empty() { None } else { Some(Timestamp(reader.i64()?)) },
    };
    reader.is_empty().then_some(cursor)
}

fn decode_position(reader: &mut Reader<'_>) -> Option<Position> {
    Some(match reader.u8()? {
        0 => Position::Counted { digest: None },
        4 => Position::Counted { digest: Some(reader.u64()?) },
        1 => Position::Upto(Timestamp(reader.i64()?)),
        kind @ (2 | 3) => Position::After {
            time: Timestamp(reader.i64()?),
            log: match kind {
                2 => LogName::Number(LogNumber(reader.u32()?)),
                _ => LogName::Id(LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) }),
            },
            seq: reader.u64()?,
            offset: reader.u32()?,
        },
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_round_trip_and_changed_ones_are_refused() {
        let after_in = |log| Position::After { time: Timestamp(-5), log, seq: 4, offset: 5 };
        let after = after_in(LogName::Id(LogId { node: NodeId([8; 32]), ..LogId::default() }));
        let counted = Position::Counted { digest: Some(6) };
        let released = [Position::Counted { digest: None }, after_in(LogName::Number(LogNumber(3)))];
        for position in [counted, Position::Upto(Timestamp(9)), after].into_iter().chain(released) {
            let cursor = Cursor {
                node: NodeId([7; 32]),
                requested_at: Timestamp(1),
                local_seq: 2,
                complete_as_of: (position != counted).then_some(Timestamp(9)),
                has_asked_members: position == after,
                is_moved: false,
                plan: [3; 8],
                passed: 4,
                position,
            };
            let text = cursor.to_text();
            assert!(text.len() <= limits::CURSOR_BYTES_MAX);
            let mut moved = cursor.clone();
            moved.move_to(NodeId([9; 32]), 1);
            assert_eq!(moved == cursor, released.contains(&position));
            assert_eq!(Cursor::parse(&text), Ok(cursor));
            for at in 0..text.len() {
                let mut damaged = text.clone().into_bytes();
                damaged[at] = if damaged[at] == b'A' { b'B' } else { b'A' };
                let damaged = String::from_utf8(damaged).expect("letters");
                assert_eq!(Cursor::parse(&damaged), Err(QueryError::CursorMalformed), "at {at}");
                assert!(Cursor::parse(&text[..at]).is_err());
            }
        }
    }
}
