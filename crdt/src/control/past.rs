//! Tells whether a node that has joined holds the records that preceded its admission.
//!
//! Logs arrive side by side, so the admission can come before the tokens that another log has held for years.

use std::collections::BTreeMap;

use vigil_model::{Hash, LogId, NodeId};

use super::fold::last_of;
use super::{Control, RecordPosition};

impl Control {
    /// Whether the node's admission is here, with every record that its author had seen. The founder needs none.
    pub fn has_past_of_admission(&self, node: &NodeId) -> bool {
        let Some(membership) = self.rights().members.get(node) else { return false };
        self.founder == Some(*node) || membership.admissions.iter().any(|(place, _)| self.has_past_of(place))
    }

    fn has_past_of(&self, place: &RecordPosition) -> bool {
        // For each log, the number of blocks whose references were followed.
        let mut followed: BTreeMap<LogId, u64> = BTreeMap::new();
        let mut heads = vec![(place.log, place.seq.saturating_add(1))];
        while let Some((log, blocks)) = heads.pop() {
            let from = followed.get(&log).copied().unwrap_or(0);
            if blocks <= from {
                continue;
            }
            if self.awaits(&log, blocks - 1) {
                return false;
            }
            followed.insert(log, blocks);
            let start_of = |seq| (RecordPosition { log, seq, offset: 0 }, Hash::ZERO);
            for (_, record) in self.records.range(start_of(from)..start_of(blocks)) {
                heads.extend(record.seen.iter().copied());
            }
        }
        true
    }

    /// Whether the control block at `seq` has yet to arrive. One that a removal or a fork has cut off never will.
    pub(super) fn awaits(&self, log: &LogId, seq: u64) -> bool {
        let last = self.records.last_below(&last_of(log));
        let has_arrived = last.is_some_and(|((place, _), _)| place.log == *log && place.seq >= seq);
        let rights = self.rights();
        let is_cut_off = rights.members.contains_key(&log.node) && super::resolve::end(self, rights, log) <= seq;
        !has_arrived && !is_cut_off
    }
}
