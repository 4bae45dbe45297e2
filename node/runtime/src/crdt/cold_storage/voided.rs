//! Lists objects again whose listing the removal of their author has voided.
//!
//! The remover may not have seen a listing on the strength of which this node has already dropped bodies. Without it,
//! those would pass for deleted by retention, and no erasure would reach the object.

use std::collections::BTreeMap;

use vigil_crdt::control::{ColdObject, Control, Op};
use vigil_model::{NodeId, ranges};

use super::ColdStorage;
use super::error::ColdStorageError;

/// The voided listings of each removed member. Finding them reads all control records, so it is done once.
#[derive(Default)]
pub(super) struct VoidedObjects(BTreeMap<NodeId, Vec<ColdObject>>);

impl VoidedObjects {
    /// Lists the objects that this node relies on, and adds them to `adopted`.
    pub(super) fn list_again(
        &mut self,
        cold_storage: &ColdStorage,
        adopted: &mut Vec<ColdObject>,
    ) -> Result<(), ColdStorageError> {
        let control = cold_storage.members.snapshot();
        if !control.is_full(&cold_storage.members.me()) {
            return Ok(());
        }
        for owner in control.members().keys().filter(|node| !control.active(node)) {
            let voided = self.0.entry(*owner).or_insert_with(|| voided_listings(&control, owner));
            for object in voided.iter().filter(|object| is_needed(cold_storage, &control, object)) {
                cold_storage.change(Op::ReplaceObjects { objects: vec![*object] })?;
                adopted.push(*object);
            }
        }
        Ok(())
    }
}

fn voided_listings(control: &Control, owner: &NodeId) -> Vec<ColdObject> {
    let listed = control.voided_changes(owner).flat_map(|op| match op {
        Op::ColdObjects { objects } => objects.as_slice(),
        _ => &[],
    });
    // An end mark would delete events, which a removed member may not do.
    listed.filter(|object| !object.is_end_mark()).copied().collect()
}

/// Whether an object is unlisted, has only blocks that count, and this node has dropped some of them.
fn is_needed(cold_storage: &ColdStorage, control: &Control, object: &ColdObject) -> bool {
    let ColdObject { log, class, from, until, .. } = *object;
    let dropped = cold_storage.store.log_head(&log).map(|head| head.dropped_seqs(class)).unwrap_or_default();
    control.cold_storage_until(&log, class, from) < until
        && control.bound(&log).is_none_or(|end| until <= end)
        && ranges::touches(&dropped, &(from..until))
}
