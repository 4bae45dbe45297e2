//! Removes this node's obsolete objects: those left by a crash, replaced, or expired.

use std::collections::BTreeSet;

use vigil_cold::index;
use vigil_cold::object::{ObjectName, name};
use vigil_crdt::control::Control;

use super::error::ColdStorageError;
use super::{ColdStorage, Condition};
use crate::base::clock;

impl ColdStorage {
    /// Removes obsolete objects. A possible only copy stays: an unlisted object is removed only if a listed one has all
    /// its blocks.
    pub(super) fn sweep(&self) -> Result<(), ColdStorageError> {
        let _alone = self.busy.lock();
        let objects = self.objects()?;
        let control = self.members.snapshot();
        let ours = self.members.me().to_string();
        self.wait(objects.remove_unfinished(&ours))?;
        // Nearly all objects are listed, and `is_over` would search the list for each.
        let listed: BTreeSet<String> = control.cold_objects().map(name).collect();
        let stored: BTreeSet<String> = self.wait(objects.list(&ours))?.into_iter().collect();
        let mut put_back = Vec::new();
        for found in stored.iter().filter(|found| !listed.contains(*found)) {
            let Some(named) = ObjectName::parse(found) else { continue };
            let is_over = match index::object_of(found) {
                // An index goes with its object, unless that is gone already.
                Some(object) => !stored.contains(&object),
                None if self.is_put_back(&control, &named) => {
                    put_back.push(found.clone());
                    false
                }
                None => self.is_over(&control, found, &named)?,
            };
            if is_over {
                self.remove(found)?;
                tracing::info!(name = found, "removed an obsolete object from cold storage");
            }
        }
        *self.tracker.put_back.lock() = put_back;
        Ok(())
    }

    fn is_put_back(&self, control: &Control, named: &ObjectName) -> bool {
        let age = self.retention.rules().classes.get(&named.class).and_then(|rule| rule.age);
        let ages = [age, self.settings.keep];
        self.view(control, clock::now()).is_put_back(&named.log, named.class, named.from..named.until, ages)
    }

    /// Returns whether an object is obsolete: it has expired, or another listed object has its blocks and reads back
    /// intact. The list alone is not enough: on a restored node it may still name the object that this one replaced.
    pub(super) fn is_over(&self, control: &Control, found: &str, named: &ObjectName) -> Result<bool, ColdStorageError> {
        if control.has_expired(&named.log, named.class, &(named.from..named.until)) {
            return Ok(true);
        }
        let listed = || control.cold_objects_of(&named.log, named.class);
        match listed().find(|object| object.from <= named.from && named.until <= object.until) {
            Some(other) if !listed().any(|object| name(object) == found) => {
                Ok(self.condition(other)? == Condition::Sound)
            }
            _ => Ok(false),
        }
    }
}
