//! Events that queries must not show, although the index or a file may still hold them.
//!
//! An event is hidden as soon as its erasure is known here, then destroyed in the log, and unhidden once the index no
//! longer has it. Erasures overlap: events of one body may be hidden for several requests at different stages, so the
//! stage is tracked per event.

use std::collections::BTreeMap;

use vigil_model::{BlockRef, Class, Timestamp};

/// A body of a block.
type Body = (BlockRef, Class);

/// Hidden events, by body.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HiddenEvents(BTreeMap<Body, HiddenBody>);

/// The hidden events of one body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HiddenBody {
    /// The earliest event time of the body.
    pub first: Timestamp,
    /// The latest event time of the body.
    pub last: Timestamp,
    /// By offset: the batch in which the event was destroyed, or `None` if it is still waiting.
    events: BTreeMap<u32, Option<u64>>,
}

impl HiddenBody {
    /// Returns the offsets of the hidden events, ascending.
    pub fn offsets(&self) -> impl Iterator<Item = u32> + '_ {
        self.events.keys().copied()
    }
}

impl HiddenEvents {
    /// Hides events whose erasure is known. Events that are already destroyed keep that stage.
    pub fn hide(&mut self, body: Body, times: (Timestamp, Timestamp), offsets: &[u32]) {
        let hidden = self.entry(body, times, offsets);
        for offset in offsets {
            hidden.entry(*offset).or_default();
        }
    }

    /// Records that events are being destroyed in the log. Batch numbers must increase.
    pub fn destroy(&mut self, body: Body, times: (Timestamp, Timestamp), offsets: &[u32], batch: u64) {
        let hidden = self.entry(body, times, offsets);
        hidden.extend(offsets.iter().map(|offset| (*offset, Some(batch))));
    }

    /// Unhides events that were waiting to be destroyed, because a legal hold retains them.
    pub fn keep(&mut self, body: Body, offsets: &[u32]) {
        let Some(hidden) = self.0.get_mut(&body) else { return };
        let is_kept = |offset: &u32, destroyed: &Option<u64>| destroyed.is_none() && offsets.contains(offset);
        hidden.events.retain(|offset, destroyed| !is_kept(offset, destroyed));
        if hidden.events.is_empty() {
            self.0.remove(&body);
        }
    }

    /// Forgets events destroyed up to this batch, once nothing that a query reads contains them.
    pub fn forget(&mut self, batch: u64) {
        self.0.retain(|_, hidden| {
            hidden.events.retain(|_, destroyed| destroyed.is_none_or(|of| of > batch));
            !hidden.events.is_empty()
        });
    }

    /// Returns the hidden events of a body.
    pub fn of(&self, block: BlockRef, class: Class) -> Option<&HiddenBody> {
        self.0.get(&(block, class))
    }

    /// Returns the blocks whose body of this class has hidden events.
    pub fn blocks(&self, class: Class) -> impl Iterator<Item = BlockRef> + '_ {
        self.0.keys().filter(move |(_, own)| *own == class).map(|(block, _)| *block)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn entry(
        &mut self,
        body: Body,
        (first, last): (Timestamp, Timestamp),
        offsets: &[u32],
    ) -> &mut BTreeMap<u32, Option<u64>> {
        assert!(!offsets.is_empty(), "a body is listed only while something of it is hidden");
        &mut self.0.entry(body).or_insert(HiddenBody { first, last, events: BTreeMap::new() }).events
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::LogNumber;

    use super::*;

    const TIMES: (Timestamp, Timestamp) = (Timestamp(1), Timestamp(9));

    fn body(seq: u64) -> Body {
        (BlockRef { log: LogNumber(1), seq }, Class::Logs)
    }

    fn hidden(events: &HiddenEvents, seq: u64) -> Vec<u32> {
        let (block, class) = body(seq);
        events.of(block, class).into_iter().flat_map(HiddenBody::offsets).collect()
    }

    #[test]
    fn an_event_that_waits_stays_hidden_when_another_of_its_body_is_done() {
        let mut events = HiddenEvents::default();
        events.hide(body(1), TIMES, &[3]);
        events.hide(body(1), TIMES, &[1, 5]);
        events.destroy(body(1), TIMES, &[3], 7);
        events.hide(body(1), TIMES, &[3]);
        events.forget(7);
        assert_eq!(hidden(&events, 1), [1, 5]);
        events.hide(body(1), TIMES, &[6]);
        events.keep(body(1), &[6]);
        events.destroy(body(1), TIMES, &[1], 8);
        events.keep(body(1), &[1]);
        events.destroy(body(1), TIMES, &[5], 9);
        events.forget(8);
        assert_eq!(hidden(&events, 1), [5]);
        events.forget(9);
        assert!(events.is_empty());
    }
}
