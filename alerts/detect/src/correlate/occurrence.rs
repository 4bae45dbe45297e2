//! One event as a correlation sees it.

use std::cmp::Ordering;
use std::sync::Arc;

use vigil_lifecycle::Arrival;
use vigil_model::{EventId, GroupKey, Timestamp};

use super::plan::Onward;
use crate::finding::Measure;

/// An event matched by rules of a correlation. Merging two occurrences of one event gives the same result in either
/// order.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Occurrence {
    pub(super) time: Timestamp,
    pub(super) event: EventId,
    pub(super) host: GroupKey,
    /// See [`Finding::delay_s`](crate::Finding::delay_s).
    pub(super) delay_s: Option<u32>,
    /// 0 if matched by single-event rules; otherwise identifies the inner correlation and group that it triggered.
    pub(super) origin: u64,
    /// Bitmask of the rules that matched it.
    pub(super) rules: u64,
    /// Whether it is counted and summed. For an inner episode, only one event is.
    pub(super) counts: bool,
    pub(super) measure: Measure,
    /// Facts for outer correlations, passed on once this one holds.
    pub(super) onward: Option<Arc<[Onward]>>,
}

impl Occurrence {
    /// Sort key: event time, then event id. The same on every node.
    pub(super) fn key(&self) -> (Timestamp, &EventId, u64) {
        (self.time, &self.event, self.origin)
    }

    pub(super) fn arrival(&self) -> Option<Arrival> {
        let delay_s = self.delay_s?;
        Some(Arrival { by: self.time.plus_millis(i64::from(delay_s) * 1_000), delay_s })
    }

    /// Merges another occurrence of the same event. They differ only if aliases name different fields; then the rule that
    /// the correlation lists first wins.
    pub(super) fn join(&mut self, other: &Occurrence) {
        if other.precedes(self) {
            self.measure = other.measure;
            self.onward.clone_from(&other.onward);
        }
        self.rules |= other.rules;
        self.counts |= other.counts;
    }

    fn precedes(&self, other: &Occurrence) -> bool {
        let place = |occurrence: &Occurrence| occurrence.rules.trailing_zeros();
        let measures = || self.measure.partial_cmp(&other.measure).unwrap_or(Ordering::Equal);
        let onward = || self.onward().partial_cmp(other.onward()).unwrap_or(Ordering::Equal);
        place(self).cmp(&place(other)).then_with(measures).then_with(onward).is_lt()
    }

    pub(super) fn onward(&self) -> &[Onward] {
        self.onward.as_deref().unwrap_or_default()
    }
}

/// Sorts and deduplicates occurrences, of which the first `settled` already are.
pub(super) fn settle(seen: &mut Vec<Occurrence>, settled: usize) {
    let Some(first) = seen[settled..].iter().map(Occurrence::key).min() else { return };
    let from = seen[..settled].partition_point(|occurrence| occurrence.key() < first);
    let mut moved = seen.split_off(from);
    // The old occurrences and the new ones form two runs, which the stable sort exploits.
    moved.sort_by(|a, b| a.key().cmp(&b.key()));
    moved.dedup_by(|next, kept| {
        let same = next.key() == kept.key();
        if same {
            kept.join(next);
        }
        same
    });
    seen.append(&mut moved);
}
