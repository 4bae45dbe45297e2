//! Finds the events that have been erased since detection last asked.

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::control::Erasures;
use vigil_model::{Class, EventId, RequestId};

#[derive(Default)]
pub(super) struct Erased {
    /// The requests so far, with their numbers of events at that time.
    requests: BTreeMap<RequestId, u64>,
    last_seen: Erasures,
}

impl Erased {
    pub(super) fn take_new(&mut self, erasures: &Erasures) -> BTreeSet<EventId> {
        let mut events = BTreeSet::new();
        if self.last_seen.is_same(erasures) {
            return events;
        }
        self.last_seen = erasures.clone();
        for (id, request) in erasures.requests() {
            if self.requests.insert(*id, request.events()) == Some(request.events()) {
                continue;
            }
            for (log, seq, class, offsets) in request.bodies().filter(|(_, _, class, _)| *class == Class::Logs) {
                events.extend(offsets.iter().map(|offset| EventId { log: *log, seq, class, offset: *offset }));
            }
        }
        events
    }
}
