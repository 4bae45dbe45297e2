//! Retry scheduling for erasure requests that could not be finished.
//!
//! A damaged block may prevent a request from ever finishing. It must not block the others, so each has its own
//! backoff. If the purge of a whole round fails, the culprit is unknown, so its requests are retried in rounds of half
//! the size until the failing ones are isolated.

use std::collections::BTreeMap;

use vigil_model::{Backoff, RequestId};

use crate::clock::Elapsed;

/// The pauses before retries, of up to about ten minutes.
const RETRY: Backoff = Backoff::doubling_ms(10_000, 640_000);

/// Waiting requests, and the failure history of those being retried.
#[derive(Debug, Default)]
pub(super) struct Postponed {
    waiting: BTreeMap<RequestId, Elapsed>,
    /// The earliest time in `waiting`.
    due_at: Option<Elapsed>,
    /// Failure history, including of requests that are being retried.
    past: BTreeMap<RequestId, Past>,
    /// The last round was part of a split round whose purge had failed.
    was_split: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct Past {
    failures: u32,
    /// Maximum size of a round that includes this request; `None` for unlimited.
    together: Option<usize>,
}

impl Postponed {
    /// Returns the waiting requests.
    pub(super) fn requests(&self) -> impl Iterator<Item = &RequestId> {
        self.waiting.keys()
    }

    /// Returns when the next retry is due.
    pub(super) fn due_at(&self) -> Option<Elapsed> {
        self.due_at
    }

    /// Postpones a request that failed on its own.
    pub(super) fn insert(&mut self, request: RequestId, now: Elapsed) {
        let past = self.past.entry(request).or_default();
        let until = now.plus_millis(RETRY.pause_ms(past.failures));
        past.failures = past.failures.saturating_add(1);
        self.waiting.insert(request, until);
        self.due_at = Some(self.due_at.map_or(until, |due| due.min(until)));
    }

    /// Postpones requests that failed together, and halves their round size.
    pub(super) fn insert_round(&mut self, requests: Vec<RequestId>, now: Elapsed) {
        let together = Some(requests.len().div_ceil(2));
        for request in requests {
            self.insert(request, now);
            self.past.entry(request).or_default().together = together;
        }
    }

    /// Forgets a request that is done or should be treated as new.
    pub(super) fn forget(&mut self, request: &RequestId) {
        self.waiting.remove(request);
        self.past.remove(request);
    }

    /// Chooses the next round from the `ready` requests and the due retries. The rest keep waiting.
    pub(super) fn choose(&mut self, ready: Vec<RequestId>, now: Elapsed) -> Vec<RequestId> {
        let round_size_max = |id: &RequestId| self.past.get(id).and_then(|past| past.together);
        let (mut split, mut others): (Vec<_>, Vec<_>) =
            self.due(now).into_iter().partition(|id| round_size_max(id).is_some());
        // A failed request may have been scheduled again in the meantime.
        others.extend(&ready);
        others.sort_unstable();
        others.dedup();

        // Alternate between split and other requests, so that neither starves.
        let is_turn_of_split = !split.is_empty() && (others.is_empty() || !self.was_split);
        let chosen = if is_turn_of_split {
            let size = split.iter().filter_map(round_size_max).min().unwrap_or(1);
            split.truncate(size);
            split
        } else {
            others
        };
        self.was_split = is_turn_of_split;

        for request in &chosen {
            self.waiting.remove(request);
        }
        if is_turn_of_split {
            // The caller has handed the ready requests over, so they wait here for the next round.
            self.waiting.extend(ready.into_iter().map(|request| (request, now)));
        }
        self.due_at = self.waiting.values().min().copied();
        chosen
    }

    /// Returns the requests whose delay is over.
    fn due(&self, now: Elapsed) -> Vec<RequestId> {
        // This runs after every input, so it avoids the scan.
        if self.due_at.is_none_or(|due_at| due_at > now) {
            return Vec::new();
        }
        self.waiting.iter().filter(|(_, until)| **until <= now).map(|(id, _)| *id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(n: u8) -> RequestId {
        RequestId([n; 16])
    }

    fn at(seconds: u64) -> Elapsed {
        Elapsed::default().plus_millis(seconds * 1_000)
    }

    #[test]
    fn each_request_has_its_own_growing_delay() {
        let mut postponed = Postponed::default();
        postponed.insert(id(1), at(0));
        assert_eq!((postponed.due_at(), postponed.choose(Vec::new(), at(9))), (Some(at(10)), Vec::new()));
        assert_eq!(postponed.choose(vec![id(2)], at(9)), [id(2)], "a new one does not wait");
        assert_eq!(postponed.choose(Vec::new(), at(10)), [id(1)]);
        assert_eq!(postponed.due_at(), None);
        postponed.insert(id(1), at(10));
        assert_eq!(postponed.due_at(), Some(at(30)));
        postponed.forget(&id(1));
        postponed.insert(id(1), at(40));
        assert!(postponed.choose(Vec::new(), at(49)).is_empty() && postponed.requests().count() == 1);
        assert_eq!(postponed.choose(Vec::new(), at(50)), [id(1)], "as if it were new");
    }

    #[test]
    fn halving_failed_rounds_isolates_the_failing_request() {
        let mut postponed = Postponed::default();
        let bad = id(5);
        let mut now = at(0);
        let mut done = Vec::new();
        let mut rounds = 0;
        let mut round = postponed.choose((0..16).map(id).collect(), now);
        while done.len() < 15 {
            rounds += 1;
            assert!(rounds < 20, "{done:?}");
            match round.contains(&bad) {
                true => postponed.insert_round(round, now),
                false => done.extend(round.iter().inspect(|id| postponed.forget(id))),
            }
            now = now.max(postponed.due_at().expect("the bad one waits, at least"));
            round = postponed.choose(Vec::new(), now);
        }
        assert!(!done.contains(&bad));
    }

    #[test]
    fn new_and_split_requests_alternate() {
        let mut postponed = Postponed::default();
        postponed.insert_round(vec![id(1)], at(0));
        assert_eq!(postponed.choose(vec![id(2)], at(10)), [id(1)]);
        assert_eq!(postponed.choose(Vec::new(), at(10)), [id(2)], "it waited for one round");
        postponed.insert_round(vec![id(1)], at(10));
        assert_eq!(postponed.choose(vec![id(3)], at(10)), [id(3)]);
        assert_eq!(postponed.choose(vec![id(4)], at(30)), [id(1)]);
    }
}
