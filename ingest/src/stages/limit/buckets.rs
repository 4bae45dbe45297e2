//! Per-key token buckets, and the drop counts to report in summaries.

use std::collections::BTreeMap;

use vigil_model::units::count_text;
use vigil_model::{Hash, Timestamp};

use super::bucket::{Bucket, Rate};
use crate::event::MESSAGE;
use crate::limits::{STAGE_GROUPS_MAX, SUMMARIES_MAX};
use crate::stage::{Summary, SummaryValue};

/// Minimum interval between summaries.
const REPORT_INTERVAL_NANOS: i64 = 10 * 1_000_000_000;
/// Minimum interval between sweeps for unused buckets.
const SWEEP_NANOS: i64 = 1_000_000_000;

/// Values of the fields that form a key.
type Values = Vec<(String, SummaryValue)>;

pub(super) struct Buckets {
    rate: Rate,
    /// At most [`STAGE_GROUPS_MAX`].
    keyed: BTreeMap<Hash, Bucket>,
    /// Shared by all keys that do not fit in `keyed`.
    others: Option<Bucket>,
    /// Drop counts since the last summary, for at most [`SUMMARIES_MAX`] keys.
    dropped: BTreeMap<Hash, (i64, Values)>,
    /// Drop count of all other keys.
    dropped_others: i64,
    reported_at: Option<i64>,
    swept: Option<i64>,
}

impl Buckets {
    pub(super) fn new(rate: Rate) -> Buckets {
        let keyed = BTreeMap::new();
        let dropped = BTreeMap::new();
        Buckets { rate, keyed, others: None, dropped, dropped_others: 0, reported_at: None, swept: None }
    }

    /// Returns whether an event with this key may pass. `values` yields the key's field values.
    pub(super) fn take(&mut self, key: Hash, now: Timestamp, values: impl FnOnce() -> Values) -> bool {
        let rate = self.rate;
        let passes = self.bucket(key, now.0).take(&rate, now.0);
        if !passes {
            self.count(key, values);
        }
        passes
    }

    /// Returns the summaries that are due.
    pub(super) fn due_summaries(&mut self, now: Timestamp, last: bool, rate: &str) -> Vec<Summary> {
        let nothing = self.dropped.is_empty() && self.dropped_others == 0;
        let recent =
            self.reported_at.is_some_and(|reported_at| now.0.saturating_sub(reported_at) < REPORT_INTERVAL_NANOS);
        if nothing || (recent && !last) {
            return Vec::new();
        }
        self.reported_at = Some(now.0);
        let dropped = std::mem::take(&mut self.dropped).into_values();
        let others = std::mem::take(&mut self.dropped_others);
        let others = (others > 0).then(|| (others, Vec::new()));
        dropped.chain(others).map(|(count, values)| summary(count, values, rate)).collect()
    }

    fn bucket(&mut self, key: Hash, now: i64) -> &mut Bucket {
        if self.keyed.len() >= STAGE_GROUPS_MAX && !self.keyed.contains_key(&key) {
            self.sweep(now);
        }
        let fresh = Bucket::new(&self.rate, now);
        if self.keyed.len() < STAGE_GROUPS_MAX || self.keyed.contains_key(&key) {
            self.keyed.entry(key).or_insert(fresh)
        } else {
            self.others.get_or_insert(fresh)
        }
    }

    /// Removes full buckets, which are equivalent to new ones.
    fn sweep(&mut self, now: i64) {
        if self.swept.is_some_and(|swept| (0..SWEEP_NANOS).contains(&now.saturating_sub(swept))) {
            return;
        }
        self.swept = Some(now);
        let rate = self.rate;
        self.keyed.retain(|_, bucket| !bucket.is_full(&rate, now));
    }

    fn count(&mut self, key: Hash, values: impl FnOnce() -> Values) {
        let room = self.dropped.len() < SUMMARIES_MAX;
        match self.dropped.get_mut(&key) {
            Some((count, _)) => *count += 1,
            None if room => drop(self.dropped.insert(key, (1, values()))),
            None => self.dropped_others += 1,
        }
    }
}

fn summary(count: i64, values: Values, rate: &str) -> Summary {
    let events = if count == 1 { "event" } else { "events" };
    let message = format!("dropped {} {events}: more than {rate}", count_text(count.unsigned_abs()));
    let mut fields =
        vec![(MESSAGE.to_owned(), SummaryValue::Text(message)), ("dropped".to_owned(), SummaryValue::Number(count))];
    fields.extend(values.into_iter().filter(|(name, _)| name != MESSAGE));
    Summary { fields }
}
