//! The cursor between the pages of a trace.
//!
//! A trace is never closed, and a late span can change the order of all others. The cursor therefore says how far the
//! first page had read each log, and later pages leave out what came after that.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use vigil_model::{EventId, LogId};

/// The last record of a trace in each log.
#[derive(Default)]
pub(super) struct LastRecords(BTreeMap<LogId, EventId>);

impl LastRecords {
    pub(super) fn add(&mut self, id: EventId) {
        if !self.covers(&id) {
            self.0.insert(id.log, id);
        }
    }

    pub(super) fn covers(&self, id: &EventId) -> bool {
        self.0.get(&id.log).is_some_and(|last| id.seq <= last.seq)
    }
}

pub(super) struct TraceCursor {
    /// The number of spans on the earlier pages.
    pub(super) passed: usize,
    pub(super) span_count: usize,
    pub(super) last_records: LastRecords,
}

#[derive(Debug, thiserror::Error)]
#[error("this is not the cursor of a trace")]
pub(super) struct MalformedCursor;

impl fmt::Display for TraceCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}~{}", self.passed, self.span_count)?;
        self.last_records.0.values().try_for_each(|id| write!(f, "~{id}"))
    }
}

impl FromStr for TraceCursor {
    type Err = MalformedCursor;

    fn from_str(text: &str) -> Result<TraceCursor, MalformedCursor> {
        let mut parts = text.split('~');
        let mut number = || parts.next().and_then(|part| part.parse::<usize>().ok()).ok_or(MalformedCursor);
        let mut cursor = TraceCursor { passed: number()?, span_count: number()?, last_records: LastRecords::default() };
        for id in parts {
            cursor.last_records.add(id.parse().map_err(|_| MalformedCursor)?);
        }
        if cursor.passed < cursor.span_count { Ok(cursor) } else { Err(MalformedCursor) }
    }
}
