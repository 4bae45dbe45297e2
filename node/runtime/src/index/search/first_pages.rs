//! Remembers what the first page of a result covered. Later pages read the same blocks, however many have arrived
//! since, so they are exactly as complete. A cursor says so itself if nothing was missing; what was missing is kept here.

use std::collections::VecDeque;

use parking_lot::Mutex;
use vigil_backend::{Coverage, Missing, QueryRequest};
use vigil_index::Answer;
use vigil_model::{Class, Timestamp};
use vigil_node::LAG_MAX_MS;

/// Number of results that are remembered.
const RESULTS_MAX: usize = 1_024;
/// Why a page is partial if nothing is known about the first one.
const FORGOTTEN: &str =
    "the first page may have lacked events that later pages lack too; repeat the query without the cursor";

/// The coverage of the latest incomplete results that have more pages, oldest first.
#[derive(Default)]
pub(crate) struct FirstPages(Mutex<VecDeque<(ResultKey, Coverage)>>);

/// What the pages of one result have in common.
#[derive(PartialEq)]
struct ResultKey {
    class: Class,
    requested_at: Timestamp,
    local_seq: u64,
}

/// Every page finds the accepted losses by itself.
fn is_complete(coverage: &Coverage) -> bool {
    coverage.missing.iter().all(Missing::is_accepted_loss)
}

impl FirstPages {
    /// Returns the coverage of a page, given the `current` one of this node, and notes it in the page's cursor. Marks
    /// the page as partial if its coverage is unknown.
    pub(crate) fn coverage(&self, request: &QueryRequest, page: &mut Answer, current: Coverage) -> Coverage {
        let key = ResultKey {
            class: request.permitted.class(),
            requested_at: request.reference_time,
            local_seq: page.local_seq,
        };
        let coverage = match request.cursor.as_ref().filter(|cursor| !cursor.is_moved).map(|it| it.complete_as_of) {
            // A cursor from another member starts on this node's blocks, as a first page does.
            None => {
                let earlier = request.cursor.as_ref().and_then(|cursor| cursor.complete_as_of);
                let current = Coverage { as_of: earlier.map_or(current.as_of, |it| it.min(current.as_of)), ..current };
                if page.cursor.is_some() && !is_complete(&current) {
                    self.remember(key, current.clone());
                }
                current
            }
            Some(Some(as_of)) => Coverage { as_of, missing: Vec::new() },
            Some(None) => match self.recall(&key) {
                Some(first) => first,
                None => {
                    page.mark_partial(FORGOTTEN.to_owned());
                    return Coverage { as_of: current.as_of.min(key.requested_at.plus_millis(-LAG_MAX_MS)), ..current };
                }
            },
        };
        if let Some(next) = &mut page.cursor {
            next.complete_as_of = is_complete(&coverage).then_some(coverage.as_of);
        }
        coverage
    }

    fn remember(&self, key: ResultKey, coverage: Coverage) {
        let mut results = self.0.lock();
        if results.len() == RESULTS_MAX {
            results.pop_front();
        }
        results.push_back((key, coverage));
    }

    /// Returns the coverage of a first page, and keeps it for longer.
    fn recall(&self, key: &ResultKey) -> Option<Coverage> {
        let mut results = self.0.lock();
        let at = results.iter().position(|(other, _)| other == key)?;
        let (key, first) = results.remove(at)?;
        results.push_back((key, first.clone()));
        Some(first)
    }
}
