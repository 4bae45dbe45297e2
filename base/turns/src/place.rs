//! Where a member stands among those that could do a piece of work.

use vigil_model::NodeId;

/// Everything that a member's wait depends on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Place {
    /// The reachable members before it.
    pub ahead: usize,
    /// The unreachable members before it. They may still be running.
    pub unheard_ahead: usize,
    /// The other reachable members, before or after it.
    pub others: usize,
    /// Whether any member is missing from those.
    pub is_anyone_missing: bool,
    /// Whether it lacks records, and so may not know what has been done.
    pub is_behind: bool,
    /// How many things it lacks that the work needs and others may have, such as a secret.
    pub lacks: usize,
    /// See [`Roster::spacing`](crate::Roster::spacing).
    pub spacing_ms: i64,
}

impl Place {
    /// Returns the place after `ahead` members, for a policy that depends on nothing else.
    pub fn after(ahead: usize) -> Place {
        Place { ahead, ..Place::default() }
    }

    /// Counts the members around `me`, given each with whether it is reachable. A node that is not listed goes last.
    pub fn in_order(me: &NodeId, order: impl IntoIterator<Item = (NodeId, bool)>) -> Place {
        let mut place = Place::default();
        let mut is_ahead = true;
        for (id, is_reachable) in order {
            if id == *me {
                is_ahead = false;
            } else if is_reachable {
                place.others += 1;
                place.ahead += usize::from(is_ahead);
            } else {
                place.is_anyone_missing = true;
                place.unheard_ahead += usize::from(is_ahead);
            }
        }
        place
    }

    pub(crate) fn is_alone(&self) -> bool {
        self.others == 0
    }
}
