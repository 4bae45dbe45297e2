//! Asks for the fate of absent bodies, and tells a query which deleted events it is missing.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};
use vigil_backend::{Missing, MissingKind};
use vigil_crdt::control::StoragePolicy;
use vigil_crdt::{Dropped, LogStore};
use vigil_fate::{Deleted, Fate, Fates, Memory, Portion, Replica, Unchecked};
use vigil_model::{Class, LogId, NodeId, ranges};
use vigil_os::{Durability, ORDINARY, replace};
use vigil_query::TimeRange;

use crate::base::clock;
use crate::base::cluster::members::Members;

/// Maximum number of members named in a reason.
const NAMED_MAX: usize = 3;

/// What this node knows about its deleted bodies.
#[derive(Default)]
pub(crate) struct Gaps {
    /// Readers take a snapshot, so that a slow one holds up nobody.
    memory: RwLock<Arc<Memory>>,
    /// Keeps [`Memory::unchecked`] across restarts.
    file: PathBuf,
    /// What that file has.
    saved: Mutex<Unchecked>,
}

impl Gaps {
    /// Without a readable file, all deleted bodies count as unchecked until the members have been asked again.
    pub(super) fn open(file: PathBuf) -> Gaps {
        let bytes = std::fs::read(&file).unwrap_or_default();
        let unchecked: Unchecked = postcard::from_bytes(&bytes).unwrap_or_default();
        Gaps { memory: RwLock::new(Arc::new(Memory::new(unchecked.clone()))), file, saved: Mutex::new(unchecked) }
    }

    /// Changes what this node knows, and saves what must outlast the process. It may block.
    pub(crate) fn remember<T>(&self, change: impl FnOnce(&mut Memory) -> T) -> T {
        let mut saved = self.saved.lock();
        let result = change(Arc::make_mut(&mut self.memory.write()));
        let memory = self.memory.read().clone();
        if *memory.unchecked() != *saved {
            let bytes = postcard::to_vec(memory.unchecked()).expect("a vector takes everything");
            match replace(&self.file, &bytes, ORDINARY, Durability::Durable) {
                Ok(()) => saved.clone_from(memory.unchecked()),
                // Deleting must go on, since the disk may be full. The next change tries again.
                Err(error) => tracing::warn!(%error, "cannot record which deletions predate a hold or a keep rule"),
            }
        }
        result
    }

    /// Returns this node's own policy.
    pub(super) fn policy(&self) -> StoragePolicy {
        self.memory.read().policy.clone()
    }

    /// Asks a question about what this node knows now.
    pub(crate) fn ask<T>(
        &self,
        store: &dyn LogStore,
        members: &Members,
        question: impl FnOnce(&Replica<'_>) -> T,
    ) -> T {
        let control = members.snapshot();
        let memory = self.memory.read().clone();
        question(&Replica { store, control: &control, memory: &memory, me: members.me(), now: clock::now() })
    }

    /// See [`Replica::fates`].
    pub(crate) fn fates(&self, store: &dyn LogStore, members: &Members, class: Class, time: &TimeRange) -> Fates {
        self.ask(store, members, |replica| replica.fates(class, time))
    }

    /// Returns what a query of `class` and `time` is missing because this node has deleted it.
    pub(crate) fn missing(
        &self,
        store: &dyn LogStore,
        members: &Members,
        class: Class,
        time: &TimeRange,
    ) -> Option<Missing> {
        describe(members, &self.deleted_at(store, members, class, time), |_, _| true)
    }

    /// Like [`Gaps::missing`], for a query that has asked the members that may hold the events. It names the accepted
    /// losses itself.
    pub(crate) fn lost(
        &self,
        store: &dyn LogStore,
        members: &Members,
        class: Class,
        time: &TimeRange,
    ) -> Option<Missing> {
        describe(members, &self.deleted_at(store, members, class, time), |portion, _| portion.fate == Fate::Lost)
    }

    /// Like [`Gaps::missing`] or, if the members were asked, [`Gaps::lost`], for some blocks of one log.
    pub(crate) fn missing_blocks(
        &self,
        store: &dyn LogStore,
        members: &Members,
        log: &LogId,
        class: Class,
        seqs: Range<u64>,
        has_asked_members: bool,
    ) -> Option<Missing> {
        let of_log = self.ask(store, members, |replica| replica.deleted(|other, of, _| (other, of) == (*log, class)));
        describe(members, &of_log, |portion, deleted| {
            ranges::touches(&portion.seqs, &seqs) && (!has_asked_members || deleted.holders.is_empty())
        })
    }

    /// Returns the fate of the deleted bodies of a class that may have events of these times.
    fn deleted_at(
        &self,
        store: &dyn LogStore,
        members: &Members,
        class: Class,
        time: &TimeRange,
    ) -> Vec<(Class, Portion)> {
        let is_of_time = |dropped: &Dropped| dropped.time_spans().any(|(first, last)| time.overlaps(first, last));
        self.ask(store, members, |replica| replica.deleted(|_, of, dropped| of == class && is_of_time(dropped)))
    }
}

/// Describes those of the wanted bodies that this node has deleted, and that are neither expired nor in cold storage.
fn describe(
    members: &Members,
    portions: &[(Class, Portion)],
    is_wanted: impl Fn(&Portion, &Deleted) -> bool,
) -> Option<Missing> {
    let mut holders = Vec::new();
    let mut lacking = BTreeMap::new();
    for (_, portion) in portions.iter().filter(|(_, portion)| !matches!(portion.fate, Fate::Expired | Fate::Cold)) {
        if let Some(deleted) = portion.deleted.as_ref().filter(|deleted| is_wanted(portion, deleted)) {
            holders.extend(&deleted.holders);
            lacking.insert(portion.log, &deleted.dropped);
        }
    }
    let oldest = lacking.values().map(|dropped| dropped.first).min()?;
    let cause = match lacking.values().all(|dropped| dropped.is_retired()) {
        true => "this node's retention deleted events in this time range",
        false => "this node freed disk space (placement, storage.when_full, storage.peer_age, retention.free_disk)",
    };
    Some(Missing {
        node: members.my_name(),
        behind_events: Some(lacking.values().map(|dropped| dropped.records).sum()),
        oldest_missing: Some(oldest.to_string()),
        reason: format!("dropped_here: {cause}; {}", where_to_ask(members, holders)),
        kind: MissingKind::Deleted,
        ..Missing::default()
    })
}

fn where_to_ask(members: &Members, mut holders: Vec<NodeId>) -> String {
    holders.sort_unstable();
    holders.dedup();
    let mut names: Vec<String> = holders.iter().take(NAMED_MAX).map(|holder| members.name(holder)).collect();
    if holders.len() > NAMED_MAX {
        names.push("another peer".to_owned());
    }
    if names.is_empty() {
        "no other member is known to have them".to_owned()
    } else {
        format!("ask {}", names.join(" or "))
    }
}
