//! Detection cursors: how far a node has matched a log, and with which rules. Stored in its own log so that it can
//! resume.
//!
//! A cursor is a record of class `findings` with `event.action` = `detect.cursor`. It also states that the findings of
//! its range have been written.
//!
//! - `event.kind` (text): `state`
//! - `message` (text): a readable description
//! - `cursor.log` (text): the log, `node.epoch`
//! - `cursor.from` (integer): first block of the range, counted from 0
//! - `cursor.to` (integer): first block after the range; greater than `cursor.from`
//! - `cursor.rules` (32 bytes): hash of the ids and versions of the active rules
//!
//! A node resumes after the last block that a cursor covers. If it stopped between the findings and the cursor, it
//! produces the same findings again, which is harmless. Blocks that no cursor covers were never evaluated.

use vigil_model::{Hash, LogId, Record, RecordBuilder, Value};

use super::record::{ACTION, array, text};

const CURSOR: &str = "detect.cursor";

/// Records that all events in a range of blocks were matched against a rule set.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Cursor {
    /// The log that contains the blocks.
    pub log: LogId,
    /// The first block, counted from 0.
    pub from: u64,
    /// The end of the range, exclusive.
    pub to: u64,
    /// The hash of the active rules.
    pub rules: Hash,
}

impl Cursor {
    /// Writes the cursor's fields. The record's time is the time of writing.
    pub fn write(&self, builder: &mut RecordBuilder) {
        let message = format!("blocks {} to {} of {} are matched", self.from, self.to.saturating_sub(1), self.log);
        builder.push("event.kind", Value::Str("state"));
        builder.push(ACTION, Value::Str(CURSOR));
        builder.push("message", Value::Str(&message));
        builder.push("cursor.log", Value::Str(&self.log.to_string()));
        builder.push("cursor.from", Value::Int(i64::try_from(self.from).unwrap_or(i64::MAX)));
        builder.push("cursor.to", Value::Int(i64::try_from(self.to).unwrap_or(i64::MAX)));
        builder.push("cursor.rules", Value::Bytes(&self.rules.0));
    }

    /// Parses a cursor from a record of class findings. Returns `None` for other or malformed records.
    pub fn read(record: &Record<'_>) -> Option<Cursor> {
        if text(record, ACTION)? != CURSOR {
            return None;
        }
        let place = |name| match record.get(name)? {
            Value::Int(place) => u64::try_from(place).ok(),
            _ => None,
        };
        let cursor = Cursor {
            log: LogId::parse(text(record, "cursor.log")?)?,
            from: place("cursor.from")?,
            to: place("cursor.to")?,
            rules: Hash(array(record, "cursor.rules")?),
        };
        (cursor.from < cursor.to).then_some(cursor)
    }
}
