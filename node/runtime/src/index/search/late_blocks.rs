//! Keeps the stored blocks that do not count after their author's removal out of queries, so that all members answer
//! alike.

use std::collections::BTreeMap;

use vigil_crdt::LogStore;
use vigil_index::{Posting, Requester, Supervisor};
use vigil_model::{Class, LogNumber};

use crate::base::cluster::members::Members;

/// For each log that has such blocks on this disk, the seq of the first.
#[derive(Default)]
pub(crate) struct HiddenBlocks(BTreeMap<LogNumber, u64>);

impl HiddenBlocks {
    pub(crate) fn on_disk(members: &Members, store: &dyn LogStore) -> HiddenBlocks {
        let control = members.snapshot();
        let me = members.me();
        let mut hidden = BTreeMap::new();
        for extent in store.log_extents(Class::Control) {
            if let Some(from) = control.hidden_from(&me, &extent.log).filter(|from| *from < extent.blocks) {
                hidden.insert(extent.number, from);
            }
        }
        HiddenBlocks(hidden)
    }

    /// Returns the blocks that a query must skip. An erasure skips none, since it has to destroy their events too.
    pub(crate) fn for_query(members: &Members, store: &dyn LogStore, supervisor: &Supervisor) -> HiddenBlocks {
        match supervisor.requester() {
            Requester::Erasure => HiddenBlocks::default(),
            _ => HiddenBlocks::on_disk(members, store),
        }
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
