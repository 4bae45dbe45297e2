//! A part of a log that left the source's reach before it was read.

use std::fmt;

use serde::{Deserialize, Serialize};
use vigil_model::Value;

use super::mark::Mark;
use super::origin::PATH;

/// What is missing of a log: everything from an offset in one of its files up to the next file that was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Gap {
    pub(super) path: String,
    pub(super) offset: u64,
    /// How many bytes are known to have been there and are not stored. There may have been more.
    pub(super) bytes: u64,
    /// When it was found, in seconds since 1970.
    pub(super) found: i64,
}

impl Gap {
    /// Returns the gap that a file leaves when it is gone for good.
    pub(super) fn left_by(mark: &Mark, now: i64) -> Gap {
        let offset = mark.waiting.first().map_or(mark.at, |(from, _)| *from);
        Gap { path: mark.path.clone(), offset, bytes: mark.unread_bytes(), found: now }
    }

    /// Returns the fields of the event that records the gap. An unknown size is left out.
    pub(super) fn fields<'g>(&'g self, message: &'g str) -> Vec<(&'static str, Value<'g>)> {
        let number = |bytes: u64| Value::Int(bytes.try_into().unwrap_or(i64::MAX));
        let mut fields = vec![
            ("event.action", Value::Str(if self.bytes > 0 { "gap" } else { "possible_gap" })),
            ("event.dataset", Value::Str("file.problem")),
            ("file.lost", number(self.bytes)),
            ("level", Value::Str("warn")),
            (PATH, Value::Str(&self.path)),
            ("log.offset", number(self.offset)),
            ("message", Value::Str(message)),
        ];
        fields.retain(|(name, _)| *name != "file.lost" || self.bytes > 0);
        fields
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Gap { path, offset, bytes, .. } = self;
        match (offset, bytes) {
            (0, 0) => write!(f, "{path} was deleted or moved before anything was read from it"),
            (_, 0) => write!(
                f,
                "{path} was deleted, moved or truncated after {offset} bytes were read; any later lines are missing"
            ),
            _ => write!(
                f,
                "{path} was deleted, moved or truncated after {offset} bytes were read; at least {bytes} bytes are missing"
            ),
        }
    }
}
