//! Tracks up to which block each log has been matched against the rules.

use std::collections::BTreeMap;

use vigil_model::LogId;

use super::Cursor;

/// The merged state of all cursors. Depends only on their set, not their order.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Coverage(BTreeMap<LogId, u64>);

impl Coverage {
    /// Adds a cursor. The caller must only pass cursors written by the log's own author.
    pub fn add(&mut self, cursor: &Cursor) {
        let next = self.0.entry(cursor.log).or_default();
        *next = cursor.to.max(*next);
    }

    /// Returns the first block after all that were matched, by any rule set. A node resumes there after a restart.
    pub fn next(&self, log: &LogId) -> u64 {
        self.0.get(log).copied().unwrap_or(0)
    }
}
