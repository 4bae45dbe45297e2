//! Collects what a search of this disk finds for an erasure, and decides whether it has seen everything.

use std::collections::BTreeSet;

use vigil_index::{Answer, Cursor, OwnedValue};
use vigil_model::{Class, EventId};

/// The number of events after which a search reads no further page.
const BATCH_MAX: usize = 100_000;

/// The result of a search.
#[derive(Debug, Default)]
pub(super) struct Matches {
    pub(super) ids: Vec<EventId>,
    /// Whether the search ended at [`BATCH_MAX`] events.
    pub(super) has_more: bool,
    pub(super) problems: BTreeSet<Unsearched>,
}

/// Why some events could not be searched. It holds no text, so it cannot quote the filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(super) enum Unsearched {
    #[error("stored {0} are damaged; run: vigil audit verify")]
    Damaged(Class),
    #[error("some metrics could not be searched; run: vigil audit verify")]
    Metrics,
    #[error("the search of {0} exceeded a query limit")]
    OverLimit(Class),
}

impl Matches {
    pub(super) fn is_complete(&self) -> bool {
        !self.has_more && self.problems.is_empty()
    }

    /// Takes the `wanted` events of a page, and returns the cursor of the next page to read, if any.
    pub(super) fn add_page(
        &mut self,
        class: Class,
        page: &Answer,
        wanted: impl Fn(&EventId) -> bool,
    ) -> Option<Cursor> {
        let ids = page.rows.iter().filter_map(|row| match row.get("_id") {
            Some(OwnedValue::Id(id)) => Some(*id),
            _ => None,
        });
        self.ids.extend(ids.filter(wanted));
        self.problems.extend(Unsearched::of_page(class, page));
        self.has_more = self.ids.len() >= BATCH_MAX;
        if self.has_more { None } else { page.cursor.clone() }
    }
}

impl Unsearched {
    fn of_page(class: Class, page: &Answer) -> Option<Unsearched> {
        if page.problem_count > 0 {
            return Some(Unsearched::Damaged(class));
        }
        // With a cursor, the next page goes on where this one was cut short.
        if page.partial_reason.is_some() && page.cursor.is_none() {
            return Some(Unsearched::OverLimit(class));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{Epoch, LogId, NodeId};

    use super::*;

    #[test]
    fn no_later_page_hides_a_problem() {
        let damaged = Answer { problem_count: 1, ..Answer::default() };
        let cut_short = Answer { partial_reason: Some("too slow".to_owned()), ..Answer::default() };
        let mut matches = Matches::default();
        for page in [&damaged, &damaged, &cut_short, &Answer::default()] {
            matches.add_page(Class::Logs, page, |_| true);
            assert!(!matches.is_complete());
        }
        assert_eq!(matches.problems, [Unsearched::Damaged(Class::Logs), Unsearched::OverLimit(Class::Logs)].into());
    }

    #[test]
    fn a_full_batch_is_not_complete_because_other_classes_may_follow() {
        let log = LogId { node: NodeId([1; 32]), epoch: Epoch([1; 16]) };
        let id = EventId { log, seq: 0, class: Class::Logs, offset: 0 };
        for (found, is_complete) in [(BATCH_MAX - 1, true), (BATCH_MAX, false)] {
            let mut matches = Matches { ids: vec![id; found], ..Matches::default() };
            matches.add_page(Class::Logs, &Answer::default(), |_| true);
            assert_eq!(matches.is_complete(), is_complete);
        }
    }
}
