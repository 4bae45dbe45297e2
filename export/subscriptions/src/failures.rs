//! Finds the event that readers keep failing on.
//!
//! A batch that is not acknowledged does not say which of its events is to blame. So that many events are then lent one
//! at a time, and only the failures of single events count.

use std::collections::BTreeMap;

use crate::Claim;
use crate::limits::SET_ASIDE_MAX;

#[derive(Default)]
pub(crate) struct Failures {
    /// After this many failures an event is set aside; `None` if never.
    limit: Option<u32>,
    /// How many of the next events are lent one at a time.
    singles_left: usize,
    /// By the id of the event.
    counts: BTreeMap<String, u32>,
}

impl Failures {
    pub(crate) fn set_limit(&mut self, limit: Option<u32>) {
        if limit != self.limit {
            *self = Failures { limit, ..Failures::default() };
        }
    }

    pub(crate) fn lends_singly(&self) -> bool {
        self.singles_left > 0
    }

    /// Notes a batch that was not acknowledged. Returns the id of its event, if that has now failed too often.
    pub(crate) fn note_failure(&mut self, claim: &Claim) -> Option<String> {
        let limit = self.limit?;
        self.singles_left = self.singles_left.max(claim.events());
        let id = claim.only_event()?;
        // An event that is acknowledged on another member would stay here for ever.
        if self.counts.len() >= SET_ASIDE_MAX && !self.counts.contains_key(&id) {
            self.counts.pop_first();
        }
        let count = self.counts.entry(id.clone()).or_default();
        *count = count.saturating_add(1);
        (*count >= limit).then_some(id)
    }

    /// Notes that the first events of a batch were acknowledged or set aside.
    pub(crate) fn note_passed(&mut self, claim: &Claim, events: usize) {
        self.singles_left = self.singles_left.saturating_sub(events);
        if let Some(id) = claim.only_event() {
            self.counts.remove(&id);
        }
    }
}
