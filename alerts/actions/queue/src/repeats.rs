//! Relates the blocks that one policy requests for one target, over time and across hosts.

use std::collections::BTreeMap;

use vigil_actions::{Request, Verb};

use crate::{Entry, Queue, State};

/// Milliseconds after the end of a block until the next one has its initial duration again.
const FORGET_AFTER: i64 = 24 * 3_600_000;

impl Queue<'_> {
    /// Lets a block last twice as long as the last one that has run out, as far as the host allows.
    pub fn lengthen(&self, request: &mut Request, max_seconds: &BTreeMap<Verb, u64>) {
        let (Some(entry), Some(most)) = (self.book.get(&request.id), max_seconds.get(&request.action.verb())) else {
            return;
        };
        // A member that is down does not report the expiry.
        let has_run_out = |other: &&Entry| {
            other.progress().is_some_and(|progress| match progress.state {
                State::Active => progress.ends_ms.is_some_and(|ends_ms| ends_ms <= self.now_ms),
                state => state == State::Expired,
            })
        };
        // A member that returns late must not count the same block on other hosts.
        let precedes = |other: &&Entry| {
            let millis = other.request().seconds.unwrap_or(0).saturating_mul(1_000);
            let ended_ms = other.order.by.at_ms.saturating_add_unsigned(millis);
            (0..FORGET_AFTER).contains(&entry.order.by.at_ms.saturating_sub(ended_ms))
        };
        let earlier = self.like(entry).filter(has_run_out).filter(precedes);
        let longest = earlier.filter_map(|other| other.request().seconds).max();
        request.seconds = request.seconds.max(longest.map(|seconds| seconds.saturating_mul(2).min(*most)));
    }

    /// Whether another host still keeps the same attacker out, so that a member that returns should too.
    pub(crate) fn is_blocked_elsewhere(&self, entry: &Entry) -> bool {
        let mut reports = self.like(entry).filter_map(Entry::progress);
        reports.any(|progress| progress.state == State::Active && progress.ends_ms > Some(self.now_ms))
    }

    fn like(&self, entry: &Entry) -> impl Iterator<Item = &Entry> {
        let own = entry.request();
        let others = self.book.with_target_of(entry).filter(|other| other.is_block_of_policy());
        others.filter(|other| other.request().policy == own.policy && other.request().action == own.action)
    }
}
