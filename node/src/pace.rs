//! Adapts the seal interval to limit the cluster-wide rate of partly filled blocks.

use crate::clock::Elapsed;
use crate::limits::SEAL_INTERVAL_MAX_MS;

/// Number of partly filled blocks that a member may seal in a burst before its interval grows.
const SAVED: u64 = 10;
const SECOND: u64 = 1_000_000_000;

/// The seal interval of one member. It is the configured one while the member seals rarely or fills its blocks, and
/// grows to match its share of the cluster's rate if it keeps sealing partly filled ones.
#[derive(Clone, Debug)]
pub(crate) struct Pace {
    interval_ms: u64,
    per_second: u32,
    members: u64,
    /// When the rate will have paid for all partly filled blocks sealed so far.
    earned: Elapsed,
}

impl Pace {
    pub(crate) fn new(interval_ms: u64, per_second: u32) -> Pace {
        Pace { interval_ms, per_second, members: 1, earned: Elapsed::default() }
    }

    /// Sets the number of members that share the rate.
    pub(crate) fn share(&mut self, members: usize) {
        self.members = (members as u64).max(1);
    }

    /// Returns the nanoseconds in which this member earns one partly filled block.
    fn earns(&self) -> u64 {
        self.members * SECOND / u64::from(self.per_second.max(1))
    }

    /// Returns the deadline for sealing a block whose oldest record arrived at `oldest`.
    pub(crate) fn due_at(&self, oldest: Elapsed) -> Elapsed {
        let usual = oldest.plus_millis(self.interval_ms);
        let latest = oldest.plus_millis(self.interval_ms.max(SEAL_INTERVAL_MAX_MS));
        let earned = Elapsed(self.earned.0.saturating_sub((SAVED - 1) * self.earns()));
        usual.max(earned).min(latest)
    }

    /// Records that a partly filled block was sealed.
    pub(crate) fn sealed(&mut self, now: Elapsed) {
        // Cap the debt at twice the burst: the maximum interval lets a large cluster exceed its rate, and unbounded
        // debt would only delay recovery.
        let most = now.0.saturating_add(2 * SAVED * self.earns());
        self.earned = Elapsed((self.earned.max(now).0 + self.earns()).min(most));
    }

    /// Records a block that the budget for waiting clients has paid for. It uses up savings, so that the two rates do
    /// not add up, but leaves no debt that would delay other records.
    pub(crate) fn sealed_early(&mut self, now: Elapsed) {
        let most = Elapsed(now.0.saturating_add(SAVED * self.earns())).max(self.earned);
        self.sealed(now);
        self.earned = self.earned.min(most);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the milliseconds between seals of a member that always has another record waiting.
    fn intervals(members: usize, seals: usize) -> Vec<u64> {
        let mut pace = Pace::new(20, 100);
        pace.share(members);
        let mut now = Elapsed(5 * SECOND);
        let seal = |_| {
            let due = pace.due_at(now);
            pace.sealed(due);
            let waited = due.since(now) / 1_000_000;
            now = due;
            waited
        };
        (0..seals).map(seal).collect()
    }

    #[test]
    fn a_node_alone_keeps_its_interval() {
        assert!(intervals(1, 1_000).iter().all(|ms| *ms == 20));
    }

    #[test]
    fn a_trickle_grows_to_the_share_and_a_single_event_does_not_wait() {
        let ten = intervals(10, 200);
        assert!(ten[..10].iter().all(|ms| *ms == 20), "{ten:?}");
        assert!(ten[100..].iter().all(|ms| *ms == 100), "{ten:?}");
    }

    #[test]
    fn the_interval_has_a_maximum() {
        assert_eq!(intervals(1_000, 100).last(), Some(&SEAL_INTERVAL_MAX_MS));
    }

    #[test]
    fn early_seals_delay_no_other_record() {
        let mut pace = Pace::new(20, 100);
        let now = Elapsed(SECOND);
        (0..1_000).for_each(|_| pace.sealed_early(now));
        assert_eq!(pace.due_at(now), now.plus_millis(20));
    }

    #[test]
    fn idle_time_restores_the_rate() {
        let mut pace = Pace::new(20, 100);
        pace.share(50);
        (0..100).for_each(|n| pace.sealed(Elapsed(n * 20_000_000)));
        let later = Elapsed(20 * SECOND);
        assert_eq!(pace.due_at(later), later.plus_millis(20));
    }
}
