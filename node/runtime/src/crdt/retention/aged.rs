//! Finds, by their headers, the deleted bodies that are past this node's age.
//!
//! The store keeps one span of times for all that it has deleted of a log. Once cold storage or a handover has taken
//! young bodies, that span no longer shows that the old ones among them have expired.

use std::collections::BTreeMap;
use std::ops::Range;

use parking_lot::Mutex;
use vigil_crdt::LogStore;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogNumber, Timestamp};

/// Headers of one log that one call reads. The next call goes on from there.
const HEADERS_MAX: usize = 4_096;

/// Blocks whose bodies were past their age, if they had any.
#[derive(Clone)]
pub(super) struct Aged {
    pub(super) seqs: Ranges,
    /// None of their events is later.
    pub(super) last: Timestamp,
}

/// What the headers have shown so far.
#[derive(Default)]
pub(super) struct AgedBodies(Mutex<BTreeMap<(LogNumber, Class), Aged>>);

impl AgedBodies {
    /// Returns the aged blocks at the end of each `deleted` range, so a long range of young ones costs one header.
    pub(super) fn among(
        &self,
        store: &dyn LogStore,
        (log, class): (LogNumber, Class),
        deleted: &[Range<u64>],
        has_expired: impl Fn(Timestamp) -> bool,
    ) -> Aged {
        let known = self.0.lock().get(&(log, class)).cloned();
        let Aged { seqs: known, mut last } = known.unwrap_or(Aged { seqs: Ranges::new(), last: Timestamp::MIN });
        let mut young = ranges::subtract(deleted, &known);
        let mut headers_left = HEADERS_MAX;
        for seqs in &mut young {
            for seq in seqs.clone().rev().take(headers_left) {
                headers_left -= 1;
                let Ok(Some(signed)) = store.header(BlockRef { log, seq }) else { break };
                match signed.header.body(class) {
                    Some(body) if has_expired(body.last) => last = last.max(body.last),
                    Some(_) => break,
                    None => {}
                }
                seqs.end = seq;
            }
        }
        let aged = Aged { seqs: ranges::subtract(deleted, &ranges::normalise(young)), last };
        self.0.lock().insert((log, class), aged.clone());
        aged
    }
}
