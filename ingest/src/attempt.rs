//! Lets the retry of a request with an idempotency key keep and drop the same events as its first attempt.
//!
//! A retry skips as many events as are stored, so both attempts must keep the same ones. But `dedupe` would take the
//! whole retry for repeats, and `limit` would count it again. A pipeline with such a stage therefore remembers what it
//! has decided for each event, until the request is stored.
//!
//! If the decisions behind a half-stored request are unknown, these stages keep all its events. The retry then skips no
//! further than the first attempt came: nothing is lost, and at most as many events are stored twice as were dropped.

use std::collections::{BTreeSet, VecDeque};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use vigil_model::Hash;

use crate::StageOutcome;
use crate::limits::{EVICTED_REQUESTS_MAX, UNFINISHED_EVENTS_MAX, UNFINISHED_REQUESTS_MAX};
use crate::stages::key::locked;

/// The outcomes of the first events of a request, or `None` if they are unknown. Concurrent attempts share them.
type Decisions = Arc<Mutex<Option<Vec<StageOutcome>>>>;

/// The hashes of a request's key and of its content.
type Request = [Hash; 2];

/// The requests of a pipeline that may be retried, the oldest first.
#[derive(Default)]
pub(crate) struct Unfinished {
    decided: VecDeque<(Request, Decisions)>,
    /// Those whose decisions had to make room. Their events have been counted, whether or not they were stored.
    evicted: BTreeSet<Request>,
    eviction_order: VecDeque<Request>,
}

/// One attempt at storing a request with an idempotency key.
#[derive(Debug)]
pub struct Attempt {
    decisions: Decisions,
    next_event: AtomicUsize,
}

/// What the stages may do with an event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pass {
    /// All stages decide.
    First,
    /// An earlier attempt may have brought the event, so the stages that count events leave it alone.
    Uncounted,
    /// An earlier attempt has kept the event, so no stage drops it.
    Kept,
}

impl Unfinished {
    pub(crate) fn attempt(&mut self, request: Request) -> Attempt {
        if self.evicted.contains(&request) {
            return Attempt { decisions: Decisions::default(), next_event: AtomicUsize::new(0) };
        }
        let place = self.decided.iter().position(|(known, _)| *known == request);
        let earlier = place.and_then(|place| self.decided.remove(place));
        let decisions = earlier.map(|(_, decisions)| decisions).filter(|decisions| locked(decisions).is_some());
        let decisions = decisions.unwrap_or_else(|| Arc::new(Mutex::new(Some(Vec::new()))));
        self.make_room();
        self.decided.push_back((request, Arc::clone(&decisions)));
        Attempt { decisions, next_event: AtomicUsize::new(0) }
    }

    fn make_room(&mut self) {
        self.decided.retain(|(_, decisions)| Arc::strong_count(decisions) > 1 || count(decisions) > 0);
        let mut events: usize = self.decided.iter().map(|(_, decisions)| count(decisions)).sum();
        while (self.decided.len() >= UNFINISHED_REQUESTS_MAX || events > UNFINISHED_EVENTS_MAX)
            && let Some((oldest, decisions)) = self.decided.pop_front()
        {
            if self.evicted.len() == EVICTED_REQUESTS_MAX
                && let Some(forgotten) = self.eviction_order.pop_front()
            {
                self.evicted.remove(&forgotten);
            }
            self.evicted.insert(oldest);
            self.eviction_order.push_back(oldest);
            events = events.saturating_sub(count(&decisions));
        }
    }
}

fn count(decisions: &Decisions) -> usize {
    locked(decisions).as_ref().map_or(0, Vec::len)
}

impl Attempt {
    /// Whether the pipeline remembers an earlier attempt.
    pub fn has_decisions(&self) -> bool {
        count(&self.decisions) > 0
    }

    /// Gives up the decisions, because the request is stored or its start was stored by other ones.
    pub fn forget(&self) {
        *locked(&self.decisions) = None;
    }

    /// Returns the outcome of the request's next event. `run` passes it through the stages.
    pub(crate) fn decide(&self, run: impl FnOnce(Pass) -> StageOutcome) -> StageOutcome {
        let event = self.next_event.fetch_add(1, Ordering::Relaxed);
        let mut decisions = locked(&self.decisions);
        let Some(outcomes) = decisions.as_mut() else { return run(Pass::Uncounted) };
        match outcomes.get(event) {
            Some(StageOutcome::Keep) => run(Pass::Kept),
            Some(StageOutcome::Drop) => StageOutcome::Drop,
            None => *outcomes.push_mut(run(Pass::First)),
        }
    }
}
