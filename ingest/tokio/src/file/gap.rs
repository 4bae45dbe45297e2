//! A part of a log that left the source's reach before it was read.

use std::fmt;

use serde::{Deserialize, Serialize};
use vigil_model::Value;

use super::mark::{Mark, Stage};
use super::origin::PATH;

/// What is missing of a log: everything from an offset in one of its files up to the next file that was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Gap {
    pub(super) path: String,
    pub(super) offset: u64,
    /// How many bytes were seen there and not stored. Whether more were written afterwards is unknown.
    pub(super) bytes: u64,
    /// When it was found, in seconds since 1970.
    pub(super) found: i64,
}

impl Gap {
    /// Returns the gap that a file leaves when it is gone for good, unless it was read to its end.
    pub(super) fn left_by(mark: &Mark, now: i64) -> Option<Gap> {
        let bytes = mark.unread_bytes();
        let has_more = match mark.stage {
            Stage::Unrecorded | Stage::Closed => false,
            _ if mark.packed => !mark.done,
            Stage::Live => true,
            Stage::Rotated => bytes > 0,
        };
        let offset = mark.waiting.first().map_or(mark.at, |(from, _)| *from);
        has_more.then(|| Gap { path: mark.path.clone(), offset, bytes, found: now })
    }

    /// Returns the fields of the event that records the gap.
    pub(super) fn fields<'g>(&'g self, message: &'g str) -> [(&'static str, Value<'g>); 7] {
        let number = |bytes: u64| Value::Int(bytes.try_into().unwrap_or(i64::MAX));
        [
            ("event.action", Value::Str(if self.bytes > 0 { "gap" } else { "possible_gap" })),
            ("event.dataset", Value::Str("file.problem")),
            ("file.lost", number(self.bytes)),
            ("level", Value::Str("warn")),
            (PATH, Value::Str(&self.path)),
            ("log.offset", number(self.offset)),
            ("message", Value::Str(message)),
        ]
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
