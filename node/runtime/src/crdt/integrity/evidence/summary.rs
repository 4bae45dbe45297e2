//! Summarizes the checkpoints once per control state, so that polling does not get slower as they accumulate.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use vigil_crdt::control::{Checkpoint, Control, LogPrefix, RecordPosition};
use vigil_model::{LogId, NodeId, Timestamp};

/// What this node needs to know in order to write and compare checkpoints.
#[derive(Default)]
pub(super) struct Summary {
    /// The dates of this node's checkpoints, oldest first.
    pub(super) written: Vec<Timestamp>,
    /// For each log, how many blocks this node's checkpoints cover.
    pub(super) covered: BTreeMap<LogId, u64>,
    /// The latest checkpoint of each log of other nodes, unless this node has witnessed it.
    pub(super) unwitnessed: Vec<Unwitnessed>,
}

/// Another node's checkpoint that this node has not witnessed.
pub(super) struct Unwitnessed {
    pub(super) by: NodeId,
    pub(super) place: RecordPosition,
    pub(super) at: Timestamp,
    pub(super) positions: Vec<LogPrefix>,
}

impl Summary {
    fn of(checkpoints: &[Checkpoint<'_>], me: &NodeId) -> Summary {
        let mut newest: BTreeMap<(NodeId, LogId), (u64, RecordPosition)> = BTreeMap::new();
        for checkpoint in checkpoints {
            for (log, blocks, _) in checkpoint.positions {
                let last = newest.entry((checkpoint.by, *log)).or_insert((*blocks, checkpoint.place));
                *last = (*last).max((*blocks, checkpoint.place));
            }
        }
        let places: BTreeSet<RecordPosition> = newest.values().map(|(_, place)| *place).collect();
        let own = newest.into_iter().filter(|((by, _), _)| by == me);
        let covered = own.map(|((_, log), (blocks, _))| (log, blocks)).collect();
        let mut summary = Summary { covered, ..Summary::default() };
        for &Checkpoint { by, place, at, positions, witnesses } in checkpoints {
            if by == *me {
                summary.written.push(at);
            } else if places.contains(&place) && !witnesses.contains_key(me) {
                summary.unwitnessed.push(Unwitnessed { by, place, at, positions: positions.to_vec() });
            }
        }
        summary
    }
}

/// The summary of the control state that was last asked for.
#[derive(Default)]
pub(super) struct SummaryCache {
    control: Weak<Control>,
    summary: Arc<Summary>,
}

impl SummaryCache {
    /// Returns the summary of a snapshot of the control state. `me` must be the same in every call.
    pub(super) fn get(&mut self, control: &Arc<Control>, me: &NodeId) -> Arc<Summary> {
        let control_now = Arc::downgrade(control);
        if !self.control.ptr_eq(&control_now) {
            self.summary = Arc::new(Summary::of(&control.checkpoints(), me));
            self.control = control_now;
        }
        self.summary.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_control_state_is_summarized_once() {
        let me = NodeId([1; 32]);
        let snapshot = || Arc::new(Control::new(Control::cluster_of(&me)));
        let mut cache = SummaryCache::default();
        let control = snapshot();
        let first = cache.get(&control, &me);
        assert!(Arc::ptr_eq(&first, &cache.get(&control, &me)));
        drop(control);
        assert!(!Arc::ptr_eq(&first, &cache.get(&snapshot(), &me)));
    }
}
