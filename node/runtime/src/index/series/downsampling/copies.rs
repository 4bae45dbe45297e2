//! Keeps samples that have a copy elsewhere from being replaced by a result that only this node holds.

use vigil_crdt::control::Profile;
use vigil_fate::{BodyInfo, Unheld};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId};
use vigil_node::BodyRanges;

use super::Downsampling;
use super::ledger::{Blocks, Replacement};

impl Downsampling {
    /// Returns the other members that can keep this node's samples.
    pub(super) fn other_stores(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let is_store = |node: &NodeId| control.member(node).is_some_and(|member| member.profile != Profile::Edge);
        control.full_members().copied().filter(|node| *node != self.own_log.node).filter(is_store).collect()
    }

    /// Whether the result of a job has a copy elsewhere, or its raw samples have none either.
    pub(super) fn keeps_a_copy(&self, job: &Replacement) -> bool {
        self.other_stores().is_empty() || self.has_copy(&job.result) || self.is_only_here(&job.raw)
    }

    fn has_copy(&self, result: &Blocks) -> bool {
        let control = self.members.snapshot();
        let unarchived = ranges::subtract(&result.seqs, &control.archived(&result.log, Class::Metrics));
        let needed = ranges::subtract(&unarchived, &control.expired(&result.log, Class::Metrics));
        self.unheld(result.log, needed).is_some_and(|unheld| unheld.unexplained.is_empty())
    }

    /// Asks about one body, because members also claim the blocks that have none.
    fn is_only_here(&self, raw: &Blocks) -> bool {
        let Some(head) = self.store.log_head(&raw.log) else { return false };
        let mut seqs = raw.seqs.iter().cloned().flatten();
        let Some(body) = seqs.find_map(|seq| BodyInfo::read(&*self.store, &head, Class::Metrics, seq)) else {
            return true;
        };
        let asked = std::iter::once(body.seq..body.seq + 1).collect();
        self.unheld(raw.log, asked).is_some_and(|unheld| !unheld.seqs.is_empty())
    }

    /// Returns `None` if that depends on a member that does not answer.
    fn unheld(&self, log: LogId, seqs: Ranges) -> Option<Unheld> {
        let bodies = BodyRanges { log, class: Class::Metrics, seqs };
        let answer = self.runtime.block_on(self.placement.unheld(&bodies));
        answer.inspect_err(|why| tracing::debug!(%log, %why, "cannot tell who holds samples")).ok()
    }
}
