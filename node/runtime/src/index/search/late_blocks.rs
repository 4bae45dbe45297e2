//! Keeps the stored blocks that do not count after their author's removal out of queries, so that all members answer
//! alike.

use std::collections::BTreeMap;

use vigil_crdt::LogStore;
use vigil_index::{Posting, Requester};
use vigil_model::{Class, LogId, LogNumber};

use crate::base::cluster::members::Members;

/// Returns the seq from which the blocks of a log do not count. An erasure skips none, since it has to destroy their events
/// too.
pub(crate) fn first_uncounted(members: &Members, log: &LogId, requester: Requester) -> Option<u64> {
    if requester == Requester::Erasure { None } else { members.snapshot().hidden_from(&members.me(), log) }
}

/// For each log that has such blocks on this disk, the seq of the first.
pub(crate) struct HiddenBlocks(BTreeMap<LogNumber, u64>);

impl HiddenBlocks {
    pub(crate) fn on_disk(members: &Members, store: &dyn LogStore) -> HiddenBlocks {
        HiddenBlocks::for_query(members, store, Requester::Node)
    }

    /// Returns the blocks that a query must skip.
    pub(crate) fn for_query(members: &Members, store: &dyn LogStore, requester: Requester) -> HiddenBlocks {
        let mut hidden = BTreeMap::new();
        for extent in store.log_extents(Class::Control) {
            if let Some(from) = first_uncounted(members, &extent.log, requester).filter(|from| *from < extent.blocks) {
                hidden.insert(extent.number, from);
            }
        }
        HiddenBlocks(hidden)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn remove_from(&self, postings: &mut Vec<Posting>) {
        if !self.is_empty() {
            postings
                .retain(|posting| self.0.get(&posting.at.block.log).is_none_or(|from| posting.at.block.seq < *from));
        }
    }
}
