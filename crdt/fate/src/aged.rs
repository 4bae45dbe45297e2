//! Finds, by their headers, the deleted bodies that are past their age.
//!
//! The store keeps one span of times for all that it has deleted of a log. Once cold storage or a handover has taken
//! young bodies, that span no longer shows that the old ones among them have expired.

use std::collections::BTreeMap;
use std::ops::Range;

use parking_lot::Mutex;
use vigil_crdt::LogStore;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogNumber, Timestamp};

use crate::bodies::BodyInfo;

/// Headers of one log that one call reads. The next call goes on from there.
const HEADERS_MAX: usize = 4_096;

/// Blocks whose bodies were past their age, if they had any.
#[derive(Clone)]
pub(crate) struct Aged {
    pub(crate) seqs: Ranges,
    /// None of them ages from a later time.
    pub(crate) aged_from: Timestamp,
    /// None of their events is later.
    pub(crate) last: Timestamp,
}

/// What the headers have shown so far.
#[derive(Default)]
pub(crate) struct AgedBodies(Mutex<BTreeMap<(LogNumber, Class), Aged>>);

impl AgedBodies {
    /// Returns the aged blocks at the end of each of the ascending `deleted` ranges, so a long range of young ones costs one
    /// header.
    pub(crate) fn among(
        &self,
        store: &dyn LogStore,
        (log, class): (LogNumber, Class),
        deleted: &[Range<u64>],
        has_expired: impl Fn(Timestamp) -> bool,
    ) -> Aged {
        let nothing = Aged { seqs: Ranges::new(), aged_from: Timestamp::MIN, last: Timestamp::MIN };
        let known = self.0.lock().get(&(log, class)).cloned();
        // A rule may have been lengthened since.
        let mut aged = known.filter(|known| has_expired(known.aged_from)).unwrap_or(nothing);
        let unknown = |seqs| ranges::subtract(std::slice::from_ref(seqs), &aged.seqs);
        let mut young: Ranges = deleted.iter().flat_map(unknown).collect();
        let mut headers_left = HEADERS_MAX;
        for seqs in &mut young {
            for seq in seqs.clone().rev().take(headers_left) {
                headers_left -= 1;
                let Ok(Some(signed)) = store.header(BlockRef { log, seq }) else { break };
                if let Some(body) = BodyInfo::of(&signed.header, class) {
                    if !has_expired(body.aged_from()) {
                        break;
                    }
                    aged.aged_from = aged.aged_from.max(body.aged_from());
                    aged.last = aged.last.max(body.last);
                }
                seqs.end = seq;
            }
        }
        aged.seqs = ranges::subtract(&ranges::normalise(deleted.to_vec()), &ranges::normalise(young));
        self.0.lock().insert((log, class), aged.clone());
        aged
    }
}
