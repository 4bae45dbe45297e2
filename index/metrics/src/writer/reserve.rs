//! Decides which new series a node still takes once it has `metrics.max_series`.
//!
//! One metric or sender may use the whole limit. Reserves beyond it keep that from switching off alerts, and admit
//! those who come later.

use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashMap}; // lookup only: see the fields
use vigil_promql::METRIC_NAME;

use crate::SeriesKey;
use crate::limits::{ALERT_SERIES_RESERVE, RECORDED_SERIES_RESERVE, SHARED_RESERVE_DIVISOR, TARGET_SERIES_RESERVE};
use crate::rules::{self, ALERTS, ALERTS_FOR_STATE, RECEIPT};
use crate::scrape::turns::LEASE_METRIC;

/// The reserve that a series draws on. They are separate, so that none can be filled by the series of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Pool {
    Alerts,
    Recorded,
    /// Without the `up` and the lease of a scraped target, nobody would learn that it is down.
    Targets,
    Shared,
}

/// What series are counted by. Names are hashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Account {
    Pool(Pool),
    Metric(u64),
    Sender(u64),
}

/// The accounts of one series.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claim {
    pool: Pool,
    metric: Account,
    sender: Account,
}

impl Claim {
    pub(super) fn of(key: SeriesKey<'_>, origin: &[u8]) -> Claim {
        let name = key.value(METRIC_NAME);
        let is_among = |names: &[&str]| names.iter().any(|known| known.as_bytes() == name);
        let pool = match origin == rules::ORIGIN.as_bytes() {
            true if is_among(&[ALERTS, ALERTS_FOR_STATE, RECEIPT]) => Pool::Alerts,
            true => Pool::Recorded,
            false if !origin.is_empty() && is_among(&["up", LEASE_METRIC]) => Pool::Targets,
            false => Pool::Shared,
        };
        let hash = |text: &[u8]| FxBuildHasher.hash_one(text);
        Claim { pool, metric: Account::Metric(hash(name)), sender: Account::Sender(hash(key.value("job"))) }
    }
}

/// Counts the active series of each metric, and those that each pool and sender has beyond the limit.
#[derive(Default)]
pub(super) struct Reserves {
    // lookup only: by account
    this_hour: FxHashMap<Account, usize>,
    // lookup only: those of the last hour that have not come again yet
    last_hour: FxHashMap<Account, usize>,
}

impl Reserves {
    /// Whether there is room for a new series. A metric or a sender gets at most half of a reserve.
    pub(super) fn admit(&self, claim: Claim, series_max: usize) -> bool {
        let size = match claim.pool {
            Pool::Alerts => ALERT_SERIES_RESERVE,
            Pool::Recorded => RECORDED_SERIES_RESERVE,
            Pool::Targets => TARGET_SERIES_RESERVE,
            Pool::Shared => series_max / SHARED_RESERVE_DIVISOR,
        };
        let is_modest = match claim.pool {
            Pool::Alerts | Pool::Targets => true,
            Pool::Recorded => self.count(claim.metric) < size / 2,
            Pool::Shared => self.count(claim.metric).max(self.count(claim.sender)) < size / 2,
        };
        is_modest && self.count(Account::Pool(claim.pool)) < size
    }

    fn count(&self, account: Account) -> usize {
        [&self.this_hour, &self.last_hour].iter().filter_map(|counts| counts.get(&account)).sum()
    }

    /// Counts a series at its first write in this hour.
    pub(super) fn add(&mut self, claim: Claim, is_in_reserve: bool, was_active: bool) {
        let pool = is_in_reserve.then_some(Account::Pool(claim.pool));
        let sender = (is_in_reserve && claim.pool == Pool::Shared).then_some(claim.sender);
        for account in [Some(claim.metric), pool, sender].into_iter().flatten() {
            *self.this_hour.entry(account).or_default() += 1;
            if let Some(count) = self.last_hour.get_mut(&account).filter(|_| was_active) {
                *count = count.saturating_sub(1);
            }
        }
    }

    pub(super) fn begin_hour(&mut self) {
        self.last_hour = std::mem::take(&mut self.this_hour);
    }
}
