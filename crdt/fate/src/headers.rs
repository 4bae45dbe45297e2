//! Decides which headers may go once their events are deleted: by compaction on all members, or by pruning on one.
//!
//! A new or rebuilt member needs every header that is not waived, and gets them from the *keepers*: the members that
//! prune no others.

use std::collections::BTreeMap;

use vigil_crdt::control::Control;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId};

use crate::fates::{Fate, Replica};

/// Returns the bodies that have expired on all members, and whose headers nobody needs for their sake.
pub fn waivable(replica: &Replica<'_>) -> BTreeMap<(LogId, Class), Ranges> {
    let Replica { control, memory, me, .. } = *replica;
    let mut expired: BTreeMap<(LogId, Class), Ranges> = BTreeMap::new();
    for (class, portion) in
        replica.deleted(|_, _, _| true).into_iter().filter(|(_, portion)| portion.fate == Fate::Expired)
    {
        let seqs = expired.entry((portion.log, class)).or_default();
        *seqs = ranges::union(seqs, &portion.seqs);
    }
    // A waiver cannot be taken back, and a member that is restored may bring events that a hold covers.
    expired.retain(|(_, class), _| !control.holds().active().any(|hold| hold.classes.has(*class)));
    for ((log, class), seqs) in &mut expired {
        // An object is checked against the headers until all of it has expired.
        *seqs = ranges::subtract(seqs, &control.archived(log, *class));
        // An author needs the headers until it has marked them, since the lake goes by the marks. And only the records of
        // its former cluster tell what an adopted log has in cold storage.
        let awaits_mark = log.node == me && memory.policy.max_age_ms.contains_key(class);
        if awaits_mark || control.adopted(log).is_some() {
            *seqs = ranges::common(seqs, &control.expired(log, *class));
        }
    }
    expired
}

/// Returns the other full members that have never declared that they prune.
pub fn keepers(control: &Control, me: NodeId) -> impl Iterator<Item = &NodeId> {
    control.full_members().filter(move |member| **member != me && !control.prunes_headers(member))
}

/// Returns the blocks whose headers have a use even after their bodies have left this disk.
pub fn needed(control: &Control, log: &LogId) -> Ranges {
    // Objects in cold storage are checked against the headers.
    let archived = |class| ranges::subtract(&control.archived(log, class), &control.expired(log, class));
    let mut needed: Ranges = Class::ALL.into_iter().flat_map(archived).collect();
    // The root that a checkpoint states can be computed only if no summary spans its end.
    let positions = control.checkpoints().into_iter().flat_map(|checkpoint| checkpoint.positions);
    let ends = positions.filter(|(of, _, _)| of == log).map(|(_, blocks, _)| blocks.saturating_sub(1)..*blocks);
    needed.extend(ends);
    ranges::normalise(needed)
}
