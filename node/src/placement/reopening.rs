//! Fetches bodies again that this node has dropped and now has to keep.
//!
//! The store turns them into missing bodies, which replication then backfills like any others. That never overlaps with
//! a retirement, so that the replies describe the store in the order in which it changed.

use vigil_crdt::LogHead;
use vigil_model::{Class, LogId, ranges};

use super::BodyRanges;
use crate::effect::{Effect, Effects};
use crate::node::Node;

/// The state of reopening.
#[derive(Debug, Default)]
pub(crate) struct Reopening {
    under_way: Option<BodyRanges>,
    /// A step that the store did not confirm. It may have been applied, so the shell might not propose it again.
    failed: Option<BodyRanges>,
    /// The durable local sequence number when bodies were last deleted.
    pub(crate) deleted_at: u64,
}

impl Reopening {
    pub(crate) fn is_under_way(&self) -> bool {
        self.under_way.is_some()
    }
}

impl Node {
    /// Whether this node would fetch other members' bodies again if it had dropped them early.
    pub fn wants_back(&self, log: &LogId, class: Class) -> bool {
        let me = self.log().node;
        let keeps_copies = self.control.storage_policy(&me).is_none_or(|policy| policy.keeps_copies(class));
        let is_unlimited = keeps_copies && !self.config.limits_peers() && !self.control.prunes_headers(&me);
        // A node that has left keeps the logs of its former cluster, which nobody sends it any more.
        let is_of_member = self.control.member(&log.node).is_some();
        is_unlimited && is_of_member && log.node != me && self.gossip.fetches(&log.node).has(class)
    }

    /// Reopens the first of these dropped bodies that are wanted. The shell proposes the others again.
    pub(crate) fn reopen(&mut self, dropped: Vec<BodyRanges>, effects: &mut Effects) {
        // Until they are indexed, queries read deleted bodies from memory, and would find them twice.
        let is_indexed = self.lag.local_seq() >= self.reopening.deleted_at;
        if !is_indexed || self.reopening.is_under_way() || self.retiring.is_busy() {
            return;
        }
        let mut needed = dropped.into_iter().map(|BodyRanges { log, class, seqs }| {
            let needless = ranges::union(&self.control.expired(&log, class), &self.control.archived(&log, class));
            BodyRanges { log, class, seqs: ranges::subtract(&seqs, &needless) }
        });
        let is_due = |BodyRanges { log, class, seqs }: &BodyRanges| {
            !seqs.is_empty() && self.wants_back(log, *class) && self.handovers.leaving(log, *class).is_empty()
        };
        let next = match self.reopening.failed.clone() {
            // What a reopening leaves out counts as deleted by a rule, so a retry must include what was dropped since.
            Some(mut retry) => {
                if let Some(current) = needed.find(|it| (it.log, it.class) == (retry.log, retry.class)) {
                    retry.seqs = ranges::union(&retry.seqs, &current.seqs);
                }
                Some(retry)
            }
            None => needed.find(is_due),
        };
        effects.extend(next.clone().map(Effect::Reopen));
        self.reopening.under_way = next;
    }

    /// Handles the outcome: the log as it is now, or `None` if the store failed.
    pub(crate) fn reopened(&mut self, head: Option<&LogHead>, effects: &mut Effects) {
        let bodies = self.reopening.under_way.take().expect("only what was asked for is reopened");
        self.reopening.failed = head.is_none().then(|| bodies.clone());
        if let Some(head) = head {
            self.holdings.reopened(head, bodies.class);
            self.choose_reported(&head.log, bodies.class);
            self.show(head.log, 0, None);
        }
        self.retire_next(effects);
    }
}
