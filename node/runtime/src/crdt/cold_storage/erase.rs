//! Erases events from cold storage: rewrites each affected object without them and removes the old one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use vigil_cold::index;
use vigil_cold::object::{self, ObjectName, Opened, name};
use vigil_cold::pack::{Bodies, ErasureFilter, Packer, erase_all};
use vigil_crdt::control::{ColdObject, Control, Request};
use vigil_model::{Class, ClassSet, LogId, NodeId, RequestId};

use super::ColdStorage;
use super::error::ColdStorageError;
use super::repair::is_here;
use crate::crdt::retention::hold_filter;

impl ColdStorage {
    /// Destroys the events of these requests in the objects of this node's logs; other nodes clean their own. Returns,
    /// per request, how many events a legal hold preserves there that are not on this disk.
    pub(crate) fn erase(&self, ids: &[RequestId]) -> Result<BTreeMap<RequestId, u64>, ColdStorageError> {
        self.erase_from(&self.members.me(), ids)
    }

    /// Like [`ColdStorage::erase`], for the objects of `owner`: this node or a removed member.
    pub(super) fn erase_from(
        &self,
        owner: &NodeId,
        ids: &[RequestId],
    ) -> Result<BTreeMap<RequestId, u64>, ColdStorageError> {
        self.clear_caches();
        let mut packer = self.busy.lock();
        let snapshot = self.members.snapshot();
        let requests: Vec<_> = ids.iter().filter_map(|id| Some((*id, snapshot.erasures().request(id)?))).collect();
        let bodies = requests.iter().flat_map(|(_, request)| request.bodies()).filter(|(log, ..)| log.node == *owner);
        let logs: BTreeSet<(LogId, Class)> = bodies.map(|(log, _, class, _)| (*log, class)).collect();
        // Neither the list nor the settings tell what was ever uploaded: objects expire, and classes change.
        let may_be_uploaded = self.is_on() && logs.iter().any(|(_, class)| !ClassSet::ALWAYS.has(*class));
        let mut frozen = None;
        for (log, class) in logs {
            let named = |from, until| {
                requests.iter().any(|(_, request)| request.touches(&log, from..until, ClassSet::one(class)))
            };
            defer_frozen(self.clean_log(&mut packer, (&log, class), &named), &mut frozen)?;
        }
        // Queries may have fetched the old objects again meanwhile.
        self.clear_caches();
        frozen.map_or(Ok(()), Err)?;
        if may_be_uploaded && !self.settings.old_versions_expire && self.look_for_versions()? {
            return Err(ColdStorageError::KeepsVersions);
        }
        let held = |(id, request): &(RequestId, &Request)| {
            Ok((*id, self.held(request.bodies().filter(|(log, ..)| log.node == *owner))?))
        };
        requests.iter().map(held).collect()
    }

    /// Returns whether the bucket keeps old versions, and remembers that for the status.
    pub(super) fn look_for_versions(&self) -> Result<bool, ColdStorageError> {
        let keeps_versions = self.wait(self.objects()?.keeps_versions())?;
        self.tracker.keeps_versions.store(keeps_versions, Ordering::Relaxed);
        Ok(keeps_versions)
    }

    /// Applies all erasure requests to an object.
    pub(super) fn clean(&self, object: &ColdObject) -> Result<(), ColdStorageError> {
        let snapshot = self.members.snapshot();
        let named = |from: u64, until: u64| {
            let mut seqs = from.max(object.from)..until.min(object.until);
            seqs.any(|seq| !snapshot.erasures().offsets(&object.log, seq, object.class).is_empty())
        };
        if !named(object.from, object.until) {
            return Ok(());
        }
        self.clear_caches();
        self.clean_log(&mut self.busy.lock(), (&object.log, object.class), &named)
    }

    /// Cleans the objects of one class of a log whose blocks are `named`.
    fn clean_log(
        &self,
        packer: &mut Packer,
        (log, class): (&LogId, Class),
        named: &dyn Fn(u64, u64) -> bool,
    ) -> Result<(), ColdStorageError> {
        let is_own = log.node == self.members.me();
        if ClassSet::ALWAYS.has(class) {
            return Ok(());
        }
        if self.is_on() {
            self.wait(self.objects()?.remove_unfinished(&object::directory(log, class)))?;
        }
        // Objects left by a crash, or uploaded by a restored node after its backup was made, are not listed.
        let unlisted = if is_own { self.unlisted_with((log, class), named)? } else { Vec::new() };
        if let Some(found) = unlisted.iter().find(|found| index::object_of(found).is_none())
            && !self.knows_list.load(Ordering::Acquire)
        {
            return Err(ColdStorageError::ListUnknown { name: found.clone() });
        }
        self.list_sound(&unlisted)?;
        let control = self.members.snapshot();
        let mut frozen = None;
        for object in control.cold_objects_of(log, class).filter(|object| named(object.from, object.until)) {
            let rewritten = self.rewrite(packer, &control, object);
            if rewritten.as_ref().is_err_and(ColdStorageError::is_frozen) {
                self.tracker.awaited.lock().by_erasures.insert(name(object));
            }
            defer_frozen(rewritten, &mut frozen)?;
        }
        for found in self.unlisted_with((log, class), named)? {
            defer_frozen(self.remove_unlisted(&found), &mut frozen)?;
        }
        frozen.map_or(Ok(()), Err)
    }

    fn rewrite(&self, packer: &mut Packer, control: &Control, listed: &ColdObject) -> Result<(), ColdStorageError> {
        self.objects()?;
        let Opened { manifest, mut frames } = match self.fetch(listed) {
            Ok(opened) => opened,
            Err(error) => return self.replace_unreadable(packer, listed, error),
        };
        let legal_holds = hold_filter::legal_holds(control.holds(), &*self.store);
        let erasure_filter = ErasureFilter { erasures: control.erasures(), legal_holds: &legal_holds };
        let erased = erase_all(&*self.store, &listed.log, &mut frames, &erasure_filter)?;
        // Of two objects with the same blocks, the list prefers the one with more erased events; the other is removed.
        let Some(erased) = erased.filter(|erased| *erased > listed.erased) else { return Ok(()) };
        let bytes = object::write(&manifest, &frames);
        let records = (listed.records + listed.erased).saturating_sub(erased);
        let length = bytes.len() as u64;
        let hash = object::hash(&bytes);
        self.upload(ColdObject { records, erased, bytes: length, hash, ..*listed }, bytes)?;
        self.remove(&name(listed))
    }

    /// Rewrites an unreadable object from the local disk. An empty object marks it as destroyed.
    fn replace_unreadable(
        &self,
        packer: &mut Packer,
        listed: &ColdObject,
        mut error: ColdStorageError,
    ) -> Result<(), ColdStorageError> {
        let name = name(listed);
        let size = self.wait(self.objects()?.size(&name))?;
        // Another node's object that is not in this store may well be in another, which a new copy would not reach.
        let is_reached = listed.log.node == self.members.me() || size.is_some();
        if is_reached && is_here(&*self.store, &ObjectName::of(listed)) {
            match self.write_again(packer, listed, &Bodies::new()) {
                Ok(()) => return Ok(()),
                Err(repair_error) => error = repair_error,
            }
        }
        match size {
            // It may have been moved; only the operator can tell.
            None => Err(ColdStorageError::MissingForErasure { name }),
            Some(0) => {
                tracing::warn!(name, "an object is empty, so the events to erase in it are gone too");
                self.remove(&index::name_for(&name))
            }
            Some(_) => Err(error),
        }
    }

    /// Returns the names of the unlisted objects of a class of a log that contain events to erase, and of their indexes.
    fn unlisted_with(
        &self,
        (log, class): (&LogId, Class),
        is_named: &dyn Fn(u64, u64) -> bool,
    ) -> Result<Vec<String>, ColdStorageError> {
        if !self.is_on() {
            return Ok(Vec::new());
        }
        let mut found = self.wait(self.objects()?.list(&object::directory(log, class)))?;
        let listed: BTreeSet<String> = self.members.snapshot().cold_objects_of(log, class).map(name).collect();
        found.retain(|found| {
            let object = index::object_of(found).unwrap_or_else(|| found.clone());
            !listed.contains(&object) && ObjectName::parse(found).is_some_and(|it| is_named(it.from, it.until))
        });
        Ok(found)
    }

    /// Removes a replaced or damaged object. Intact ones that are needed have been listed by now.
    fn remove_unlisted(&self, found: &str) -> Result<(), ColdStorageError> {
        let Some(named) = ObjectName::parse(found) else { return Ok(()) };
        let is_index = index::object_of(found).is_some();
        if is_index || self.is_over(&self.members.snapshot(), found, &named)? || is_here(&*self.store, &named) {
            return self.remove(found);
        }
        let name = found.to_owned();
        let is_frozen = self.tracker.awaited.lock().unlisted.contains(found);
        Err(if is_frozen { ColdStorageError::Frozen { name } } else { ColdStorageError::DamagedOnlyCopy { name } })
    }
}

/// Keeps the first error about a frozen object for later, so that the other objects are still cleaned.
fn defer_frozen(
    outcome: Result<(), ColdStorageError>,
    frozen: &mut Option<ColdStorageError>,
) -> Result<(), ColdStorageError> {
    match outcome {
        Err(error) if error.is_frozen() => {
            frozen.get_or_insert(error);
            Ok(())
        }
        other => other,
    }
}
