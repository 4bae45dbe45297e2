//! Decides how much a member vouches for after its search. What it vouches for is not searched again, so a verdict that
//! says too much would leave events unerased.

use std::collections::BTreeSet;

use vigil_crdt::control::Extent;
use vigil_model::NodeId;

/// What a search was meant to cover, and how far it got.
pub struct FinishedSearch {
    pub me: NodeId,
    /// The search of its own events that this member owed.
    pub due: Option<Extent>,
    /// The removed members whose objects it tried to search.
    pub removed: BTreeSet<NodeId>,
    /// Whether it held everything that any member holds, both before and after the search.
    pub has_kept_everything: bool,
    /// Whether nothing outside cold storage was left unsearched.
    pub is_disk_searched: bool,
    /// The owners of the objects in cold storage that could not be read.
    pub unreadable_owners: BTreeSet<NodeId>,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Verdict {
    pub extent: Option<Extent>,
    /// The removed members whose objects were all searched.
    pub removed: Vec<NodeId>,
}

impl FinishedSearch {
    /// Returns `None` if there is nothing to vouch for.
    pub fn verdict(&self) -> Option<Verdict> {
        if !self.is_disk_searched {
            return None;
        }
        let extent = self.extent();
        let removed: Vec<NodeId> = self.removed.difference(&self.unreadable_owners).copied().collect();
        if extent.is_none() && removed.is_empty() {
            return None;
        }
        Some(Verdict { extent, removed })
    }

    fn extent(&self) -> Option<Extent> {
        // A member's own events include those in its objects.
        if self.unreadable_owners.contains(&self.me) {
            return None;
        }
        // This one report ends the search for all members.
        if self.has_kept_everything && self.unreadable_owners.is_empty() {
            return Some(Extent::Cluster);
        }
        self.due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ME: NodeId = NodeId([1; 32]);
    const REMOVED: NodeId = NodeId([2; 32]);

    fn flawless() -> FinishedSearch {
        FinishedSearch {
            me: ME,
            due: Some(Extent::First),
            removed: [REMOVED].into(),
            has_kept_everything: true,
            is_disk_searched: true,
            unreadable_owners: BTreeSet::new(),
        }
    }

    #[test]
    fn only_a_member_that_has_searched_everything_vouches_for_the_cluster() {
        assert_eq!(flawless().verdict(), Some(Verdict { extent: Some(Extent::Cluster), removed: vec![REMOVED] }));
        let of_a_part = FinishedSearch { has_kept_everything: false, ..flawless() };
        assert_eq!(of_a_part.verdict(), Some(Verdict { extent: Some(Extent::First), removed: vec![REMOVED] }));
        assert_eq!(FinishedSearch { is_disk_searched: false, ..flawless() }.verdict(), None);
    }

    #[test]
    fn an_unreadable_object_leaves_its_owner_unsearched() {
        let verdict = |unreadable_owners| FinishedSearch { unreadable_owners, ..flawless() }.verdict();
        assert_eq!(verdict([ME].into()), Some(Verdict { extent: None, removed: vec![REMOVED] }));
        assert_eq!(verdict([REMOVED].into()), Some(Verdict { extent: Some(Extent::First), removed: Vec::new() }));
        assert_eq!(verdict([ME, REMOVED].into()), None);
    }
}
