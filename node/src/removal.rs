//! What a node does about removals: it states the late blocks that it holds of a removed member, and takes no more
//! events once it hears that it is removed itself.

use std::collections::BTreeMap;

use vigil_crdt::control::Op;
use vigil_model::{LogId, NodeId};

use crate::effect::Refusal;
use crate::node::Node;

impl Node {
    /// Returns the number of blocks of a log that this node has yet to state; see
    /// [`vigil_crdt::control::Control::unstated_blocks`].
    pub(crate) fn unstated_blocks(&self, log: &LogId) -> Option<u64> {
        let own = self.log();
        let blocks = self.control.unstated_blocks(&own.node, log, self.holdings.blocks(log))?;
        let belongs_to_cluster = self.holdings.cluster(log) == self.control.log_cluster(log);
        let can_state = self.fenced.is_none() && self.control.fork(&own).is_none();
        (belongs_to_cluster && can_state).then_some(blocks)
    }

    /// Returns the records that state this node's late blocks, one for each removed member.
    pub(crate) fn statements_of_late_blocks(&self) -> Vec<Op> {
        let mut by_author: BTreeMap<NodeId, Vec<(LogId, u64)>> = BTreeMap::new();
        for log in self.holdings.logs() {
            if let Some(blocks) = self.unstated_blocks(log) {
                by_author.entry(log.node).or_default().push((*log, blocks));
            }
        }
        by_author.into_iter().map(|(node, positions)| Op::stored(node, positions)).collect()
    }

    /// Handles a peer's report that this node was removed. Members no longer replicate with it, so it may never get the
    /// record.
    pub(crate) fn removal_reported(&mut self, by: NodeId) {
        if self.control.is_full(&by) {
            self.removal_reporters.insert(by);
        }
    }

    /// Returns the refusal of events that would reach no other member. A report is no proof, so it lapses when its
    /// sender connects again or is removed itself.
    pub(crate) fn refusal_after_removal(&self) -> Option<Refusal> {
        let reporter = self.removal_reporters.iter().find(|reporter| self.control.is_full(reporter))?;
        let name = &self.control.member(reporter)?.name;
        Some(Refusal::Fenced(format!("{name} reports that it was removed from the cluster; send events to a member")))
    }
}
