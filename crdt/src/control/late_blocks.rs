//! Decides what becomes of a removed member's *late blocks*: those that other members had stored, and its remover had
//! not.
//!
//! Each member states which of them it holds. They count as far as a current full member has done so, and the outcome is
//! as if the remover had first caught up with that member. Their control records stay void ([`super::resolve`]). If the
//! key is marked as stolen, no late block counts, and the statements only tell erasures where to look.

use vigil_model::{LogId, NodeId};

use super::Op;
use super::fold::{Control, Key, StoredRecord};
use super::validate::ends;
use crate::shared_map::SharedMap;

/// The joined statements about late blocks, and the marks of stolen keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LateBlocks {
    /// The highest number of blocks that each member has stated for each log.
    stored: SharedMap<(LogId, NodeId), u64>,
    stolen: SharedMap<NodeId, ()>,
}

impl LateBlocks {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        match &*record.op {
            Op::Stored { positions, .. } => {
                for (log, blocks) in positions {
                    let known = self.stored.get_or_insert_with((*log, key.0.log.node), || 0);
                    *known = (*known).max(*blocks);
                }
            }
            Op::Stolen { node } => self.stolen.insert(*node, ()),
            _ => {}
        }
    }

    /// Returns the members that have stated blocks of a log, each with its number of blocks.
    fn statements(&self, log: &LogId) -> impl Iterator<Item = (&NodeId, u64)> {
        let of_log = (*log, NodeId([0; 32]))..=(*log, NodeId([u8::MAX; 32]));
        self.stored.range(of_log).map(|((_, member), blocks)| (member, *blocks))
    }
}

impl Op {
    /// Builds the statement that the author holds these numbers of blocks of `node`, which are as for [`Op::remove`].
    pub fn stored(node: NodeId, logs: impl IntoIterator<Item = (LogId, u64)>) -> Op {
        Op::Stored { node, positions: ends(node, logs) }
    }
}

impl Control {
    /// Returns how many blocks of a removed member's log count because a full member holds them.
    pub(super) fn kept_blocks(&self, log: &LogId) -> u64 {
        if self.is_stolen(&log.node) {
            return 0;
        }
        let statements = self.evidence().late_blocks.statements(log);
        let of_full_members = statements.filter(|(member, _)| self.is_full(member));
        of_full_members.map(|(_, blocks)| blocks).max().unwrap_or(0)
    }

    /// Whether the node was removed because its key was stolen.
    pub fn is_stolen(&self, node: &NodeId) -> bool {
        self.is_removed(node) && self.evidence().late_blocks.stolen.contains_key(node)
    }

    /// Returns the number of blocks that `me` has to state for a log of which it stores `held`. That is `None` if all
    /// of them count, or if it has stated them.
    pub fn unstated_blocks(&self, me: &NodeId, log: &LogId, held: u64) -> Option<u64> {
        if !self.is_removed(&log.node) || !self.active(me) {
            return None;
        }
        // No statement moves these two ends.
        let adopted_end = self.adopted(log).map_or(u64::MAX, |adopted| adopted.seq.saturating_add(1));
        let forked_end = self.fork(log).map_or(u64::MAX, |fork| fork.seq());
        let blocks = held.min(adopted_end).min(forked_end);
        let stated = self.evidence().late_blocks.stored.get(&(*log, *me)).copied().unwrap_or(0);
        (blocks > stated && blocks > self.bound(log)?).then_some(blocks)
    }

    /// Returns what [`Control::bound`] will be once `me`, which stores `held` blocks of the log, has stated them.
    pub fn expected_bound(&self, me: &NodeId, log: &LogId, held: u64) -> Option<u64> {
        self.hidden_from(me, log).or_else(|| self.unstated_blocks(me, log, held)).or_else(|| self.bound(log))
    }

    /// Returns the seq from which `me` must neither show nor act on the events of a log, if there is one. A removed node
    /// still shows its own events, so that they can be exported.
    pub fn hidden_from(&self, me: &NodeId, log: &LogId) -> Option<u64> {
        if log.node == *me || !self.is_removed(&log.node) {
            return None;
        }
        // The late blocks of a full member are about to count. Those of a restricted one never reach the others.
        if self.is_stolen(&log.node) || self.is_restricted(me) { self.bound(log) } else { None }
    }

    /// Whether a current member stores late blocks that do not count. Only its own search finds their events.
    pub fn has_uncounted_blocks(&self) -> bool {
        let mut statements = self.evidence().late_blocks.stored.iter();
        statements.any(|((log, member), blocks)| {
            self.active(member) && self.is_removed(&log.node) && self.bound(log).is_some_and(|end| *blocks > end)
        })
    }

    fn is_removed(&self, node: &NodeId) -> bool {
        self.rights().removals.contains_key(node) && self.rights().members.contains_key(node)
    }
}
