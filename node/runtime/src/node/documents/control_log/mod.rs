//! Reads and writes the documents that are stored in control records.

mod cache;
mod loader;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Choice, DocumentHistory, Op, PARTS_KIND};
use vigil_documents::Kind;

use self::cache::Cache;
use self::loader::{Loader, unreadable};
use super::{History, Listing, Revision};
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::subsystem::Foundation;
use crate::base::writing::admin::Admin;

/// How long a durable record may take to show in the control state.
const SHOW_TIMEOUT: Duration = Duration::from_secs(30);

/// The documents in the control log.
pub(crate) struct ControlLog {
    pub(crate) members: Arc<Members>,
    admin: Admin,
    store: Arc<dyn LogStore>,
    /// By kind.
    cache: Mutex<BTreeMap<&'static str, Arc<Mutex<Cache>>>>,
}

impl ControlLog {
    pub(crate) fn new(foundation: &Foundation) -> Arc<ControlLog> {
        Arc::new(ControlLog {
            members: foundation.members.clone(),
            admin: foundation.admin.clone(),
            store: foundation.store.clone(),
            cache: Mutex::default(),
        })
    }

    /// Returns the current state of all documents; the same `Arc` as long as none changes. It may block.
    pub(crate) fn listing(&self, kind: &'static Kind) -> Listing {
        self.with_cache(kind, Cache::listing)
    }

    /// Returns whether the listing lacks a change because it is unreadable. It may block.
    pub(crate) fn is_outdated(&self, kind: &'static Kind) -> bool {
        self.with_cache(kind, |cache| !cache.outdated().is_empty())
    }

    /// Returns what is needed to edit each of these documents, given with the versions that the edit is based on if
    /// those may be superseded. Only such an edit reads from the log. It may block.
    pub(crate) fn to_edit(
        &self,
        kind: &'static Kind,
        edits: &[(&str, Option<&[String]>)],
    ) -> Result<Vec<History>, ClusterFailure> {
        let listing = self.with_cache(kind, |cache| {
            let is_outdated = edits.iter().any(|(id, _)| cache.outdated().contains(*id));
            if is_outdated { Err(unreadable()) } else { Ok(cache.listing()) }
        })?;
        let mut histories = Vec::new();
        for (id, base) in edits {
            let excerpt = listing.get(*id).map(|latest| latest.excerpt()).unwrap_or_default();
            let is_head = |version: &String| excerpt.document.heads().iter().any(|head| head.to_hex() == *version);
            let edits_heads = base.is_none_or(|base| base.iter().all(is_head));
            histories.push(if edits_heads { excerpt } else { self.history(kind, id)? });
        }
        Ok(histories)
    }

    /// Reads all versions of a document; there are none for an unknown id. It may block.
    pub(crate) fn history(&self, kind: &Kind, id: &str) -> Result<History, ClusterFailure> {
        let control = self.members.snapshot();
        match control.documents().of_kind(kind.singular).get(id) {
            Some(written) => Loader::new(&*self.store, &control).history(written),
            None => Ok(History::default()),
        }
    }

    fn with_cache<T>(&self, kind: &'static Kind, read: impl FnOnce(&Cache) -> T) -> T {
        let cache = self.cache.lock().entry(kind.name).or_default().clone();
        let mut cache = cache.lock();
        cache.update(kind, &*self.store, &self.members.snapshot());
        read(&cache)
    }

    /// Writes versions. Resolves once they are durable and show on this node.
    pub(crate) async fn write(&self, kind: &Kind, revisions: Vec<Revision>) -> Result<(), ClusterFailure> {
        let Some(last) = revisions.last().map(|revision| revision.change.clone()) else { return Ok(()) };
        let parts = revisions.iter().flat_map(|revision| revision.parts.clone());
        let mut records = Op::change(PARTS_KIND, parts);
        records.extend(Op::change(kind.singular, revisions.into_iter().map(|revision| revision.change)));
        self.append(kind.singular, records, &last.document, |written| written.contains(&last)).await
    }

    /// Activates or deactivates versions, ordered after every locally known choice for the same documents.
    pub(crate) async fn choose(&self, kind: &Kind, mut choices: Vec<Choice>) -> Result<(), ClusterFailure> {
        let now = clock::now();
        let documents = self.members.snapshot().documents().of_kind(kind.singular);
        choices.retain(|choice| {
            let last = documents.get(&choice.document).and_then(|written| written.choices().next_back());
            last.and_then(|(_, version)| version) != choice.version
        });
        // Each document keeps its own order, so that a date in the future does not spread to the others.
        let mut by_order: BTreeMap<_, Vec<Choice>> = BTreeMap::new();
        for choice in choices {
            let document = &choice.document;
            let written = documents.get(document);
            if let Some(member) = written.and_then(|written| written.pinned_by()) {
                let name = self.members.name(&member);
                let message = format!("{name} has dated the state of `{document}` so late that nothing can follow it");
                let hint =
                    "treat that member as compromised; a copy under another id can be activated, and a rule silenced";
                return Err(fail(FailureKind::Conflict, "pinned", &message, hint));
            }
            by_order.entry(written.map_or(now, |written| written.next_order(now))).or_default().push(choice);
        }
        let Some(last) = by_order.values().flatten().next_back() else { return Ok(()) };
        let before = documents.get(&last.document).map_or(0, |written| written.choices().count());
        let records =
            by_order.iter().flat_map(|(order, choices)| Op::activate(kind.singular, *order, choices)).collect();
        self.append(kind.singular, records, &last.document, |written| written.choices().count() > before).await
    }

    /// Writes records, and waits until the document `id` satisfies `shows`.
    pub(crate) async fn append(
        &self,
        kind: &str,
        records: Vec<Op>,
        id: &str,
        shows: impl Fn(&DocumentHistory) -> bool,
    ) -> Result<(), ClusterFailure> {
        let mut changes = self.members.changes();
        for record in records {
            self.admin.change(record).await?;
        }
        let is_shown = || self.members.snapshot().documents().of_kind(kind).get(id).is_some_and(|it| shows(it));
        let waiting = async { while !is_shown() && changes.changed().await.is_ok() {} };
        tokio::time::timeout(SHOW_TIMEOUT, waiting).await.map_err(|_| {
            fail(FailureKind::Timeout, "slow", "the change is written but not yet in effect", "check again in a moment")
        })
    }
}
