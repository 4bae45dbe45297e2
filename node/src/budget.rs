//! Limits the blocks that are sealed early because a client waits. Every member keeps each block's header for ever.

use crate::clock::Elapsed;

const SECOND: u64 = 1_000_000_000;
/// A block with this many submissions is free: its header costs each of them little.
const SUBMISSIONS_PER_BLOCK: u64 = 32;
/// After a block with several submissions, the next one gathers for this long per submission, up to a maximum. That
/// many clients are then at work, and fewer blocks leave more CPU time for their requests.
const GATHER_NANOS: u64 = 150_000;
const GATHER_NANOS_MAX: u64 = 3_000_000;

/// A token bucket whose rate the members share. It holds time, with which a block is paid for.
#[derive(Clone, Debug)]
pub(crate) struct Budget {
    /// Blocks per second for the whole cluster.
    per_second: u64,
    members: u64,
    /// The most nanoseconds that can be saved up.
    capacity: u64,
    /// When the bucket is full again.
    full_at: Elapsed,
    gathers_until: Elapsed,
}

impl Budget {
    pub(crate) fn new(per_second: u32, saved_seconds: u32) -> Budget {
        Budget {
            per_second: per_second.into(),
            members: 1,
            capacity: u64::from(saved_seconds) * SECOND,
            full_at: Elapsed::default(),
            gathers_until: Elapsed::default(),
        }
    }

    /// Sets the number of members that share the rate.
    pub(crate) fn share(&mut self, members: usize) {
        self.members = (members as u64).max(1);
    }

    /// Returns the nanoseconds that a block costs; `None` if the rate is 0. Each member gets at least one per second.
    fn price(&self, submissions: usize) -> Option<u64> {
        let whole = (self.members * SECOND).checked_div(self.per_second)?.min(SECOND);
        let sharing = (submissions as u64).clamp(1, SUBMISSIONS_PER_BLOCK);
        Some(whole * (SUBMISSIONS_PER_BLOCK - sharing) / (SUBMISSIONS_PER_BLOCK - 1))
    }

    /// Returns the earliest time at which a block with this many submissions may be sealed early, if ever.
    pub(crate) fn allows_at(&self, submissions: usize) -> Option<Elapsed> {
        let affordable = (self.full_at.0 + self.price(submissions)?).saturating_sub(self.capacity);
        Some(Elapsed(affordable).max(self.gathers_until))
    }

    /// Pays for a block that was sealed early.
    pub(crate) fn sealed(&mut self, submissions: usize, now: Elapsed) {
        self.full_at = Elapsed(self.full_at.max(now).0 + self.price(submissions).unwrap_or(0));
        let gathering = (submissions as u64).saturating_sub(1) * GATHER_NANOS;
        self.gathers_until = Elapsed(now.0 + gathering.min(GATHER_NANOS_MAX));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of blocks that a member may seal early in its first ten seconds.
    fn blocks(members: usize, submissions: usize) -> usize {
        let mut budget = Budget::new(100, 5);
        budget.share(members);
        let seal = || budget.allows_at(submissions).inspect(|now| budget.sealed(submissions, *now));
        std::iter::from_fn(seal).take_while(|now| now.0 <= 10 * SECOND).count()
    }

    #[test]
    fn members_share_the_savings_and_the_rate() {
        assert_eq!([1, 5, 1_000].map(|members| blocks(members, 1)), [500 + 1_000, 100 + 200, 5 + 10]);
    }

    #[test]
    fn many_clients_only_wait_for_each_other() {
        assert_eq!([1, 1_000].map(|members| blocks(members, 32)), [3_334; 2]);
    }

    #[test]
    fn no_budget_allows_nothing() {
        assert_eq!(Budget::new(0, 5).allows_at(1), None);
    }
}
