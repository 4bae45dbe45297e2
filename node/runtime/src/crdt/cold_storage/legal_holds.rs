//! Counts the events that legal holds preserve in cold storage, for receipts and dry runs of erasures.

use std::collections::BTreeMap;

use vigil_cold::object::name;
use vigil_crdt::control::ColdObject;
use vigil_crdt::transfer::WireBody;
use vigil_fate::LegalHolds;
use vigil_model::{BlockRef, Class, LogId};

use super::ColdStorage;
use super::error::ColdStorageError;
use crate::crdt::retention::hold_filter;

impl ColdStorage {
    /// Returns how many of these events, given as offsets by body, a legal hold preserves in cold storage. Those on
    /// this disk do not count.
    pub(crate) fn held<'a>(
        &self,
        bodies: impl Iterator<Item = (&'a LogId, u64, Class, &'a [u32])>,
    ) -> Result<u64, ColdStorageError> {
        let control = self.members.snapshot();
        let legal_holds = hold_filter::legal_holds(control.holds(), &*self.store);
        if legal_holds.is_empty() {
            return Ok(0);
        }
        let mut by_log: BTreeMap<(LogId, Class), BTreeMap<u64, &[u32]>> = BTreeMap::new();
        for (log, seq, class, offsets) in bodies.filter(|(log, seq, class, _)| !self.is_on_disk(log, *seq, *class)) {
            by_log.entry((*log, class)).or_default().insert(seq, offsets);
        }
        let mut held = 0;
        for ((log, class), mut wanted) in by_log {
            for object in control.cold_objects_of(&log, class) {
                let is_wanted = wanted.range(object.from..object.until).next().is_some();
                if is_wanted && legal_holds.may_keep(class, object.first, object.last) {
                    held += self.held_in(object, &mut wanted, &legal_holds)?;
                }
            }
        }
        Ok(held)
    }

    /// Returns how many of these events are still on this disk under a legal hold.
    #[expect(clippy::disallowed_methods, reason = "it counts what is on this disk")]
    pub(super) fn held_on_disk<'a>(
        &self,
        bodies: impl Iterator<Item = (&'a LogId, u64, Class, &'a [u32])>,
    ) -> Result<u64, ColdStorageError> {
        let legal_holds = hold_filter::legal_holds(self.members.snapshot().holds(), &*self.store);
        if legal_holds.is_empty() {
            return Ok(0);
        }
        let mut held = 0;
        for (log, seq, class, offsets) in bodies {
            let Some(log) = self.store.log_number(log) else { continue };
            let Some((_, records)) = self.store.body(BlockRef { log, seq }, class)? else { continue };
            held += (offsets.len() - legal_holds.free(class, offsets, &records).len()) as u64;
        }
        Ok(held)
    }

    /// A damaged body counts as missing here, so that its events are counted in cold storage.
    fn is_on_disk(&self, log: &LogId, seq: u64, class: Class) -> bool {
        let body = self.store.log_number(log).map(|log| self.store.erased(BlockRef { log, seq }, class));
        matches!(body, Some(Ok(Some(_))))
    }

    /// Removes the counted bodies from `wanted`, because objects may overlap.
    fn held_in(
        &self,
        object: &ColdObject,
        wanted: &mut BTreeMap<u64, &[u32]>,
        legal_holds: &LegalHolds,
    ) -> Result<u64, ColdStorageError> {
        if self.wait(self.opened()?.size(&name(object)))? == Some(0) {
            return Ok(0);
        }
        let mut held = 0;
        for frame in self.fetch(object)?.frames {
            let (Some(offsets), Some((class, WireBody::Encoded(packed)))) =
                (wanted.remove(&frame.seq), frame.bodies.first())
            else {
                continue;
            };
            let (_, records) = self.store.decode(*class, packed)?;
            held += (offsets.len() - legal_holds.free(*class, offsets, &records).len()) as u64;
        }
        Ok(held)
    }
}
