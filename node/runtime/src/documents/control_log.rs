//! Reads and writes the documents that are stored in control records.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Choice, DocumentHistory, DocumentsOfKind, Op, PARTS_KIND};
use vigil_documents::Kind;

use super::loader::Loader;
use super::{History, Latest, Listing, Revision};
use crate::membership::changes::Admin;
use crate::membership::members::Members;
use crate::os::clock;
use crate::subsystem::Foundation;

/// How long a durable record may take to show in the control state.
const SHOW_TIMEOUT: Duration = Duration::from_secs(30);

/// The documents in the control log.
pub(crate) struct ControlLog {
    pub(crate) members: Arc<Members>,
    admin: Admin,
    store: Arc<dyn LogStore>,
    /// By kind.
    cache: Mutex<BTreeMap<&'static str, Arc<Mutex<Cached>>>>,
}

/// The documents of a kind, and the records that they were computed from.
#[derive(Default)]
struct Cached {
    records: Arc<DocumentsOfKind>,
    listing: Listing,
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
        let cache = self.cache.lock().entry(kind.name).or_default().clone();
        let mut cached = cache.lock();
        let control = self.members.snapshot();
        let mut records = control.documents().of_kind(kind.singular);
        if Arc::ptr_eq(&records, &cached.records) || (records.is_empty() && cached.records.is_empty()) {
            return cached.listing.clone();
        }
        let mut loader = Loader::new(&*self.store, &control);
        let mut listing = BTreeMap::new();
        for (id, written) in records.clone().iter() {
            let mut latest = cached.listing.get(id).cloned();
            if cached.records.get(id) != Some(written) {
                match loader.history(written) {
                    Ok(history) => latest = latest_of(kind, &history),
                    Err(failure) => {
                        // A damaged disk must neither switch off a rule nor keep it on. The next call tries again.
                        tracing::error!(kind = kind.name, id, why = failure.message, "a document is not up to date");
                        Arc::make_mut(&mut records).remove(id);
                        latest = latest.map(|known| known.with_choices(written.choices().map(|(_, version)| version)));
                    }
                }
            }
            listing.extend(latest.map(|latest| (id.clone(), latest)));
        }
        *cached = Cached { records, listing: Arc::new(listing) };
        cached.listing.clone()
    }

    /// Reads the versions of these documents; there are none for an unknown id. It may block.
    pub(crate) fn histories(&self, kind: &Kind, ids: &[&str]) -> Result<Vec<History>, ClusterFailure> {
        let control = self.members.snapshot();
        let records = control.documents().of_kind(kind.singular);
        let mut loader = Loader::new(&*self.store, &control);
        ids.iter().map(|id| records.get(*id).map_or_else(|| Ok(History::default()), |it| loader.history(it))).collect()
    }

    /// Writes versions. Resolves once they are durable and show on this node.
    pub(crate) async fn write(&self, kind: &Kind, revisions: Vec<Revision>) -> Result<(), ClusterFailure> {
        let Some(last) = revisions.last().map(|revision| revision.change.clone()) else { return Ok(()) };
        let parts = revisions.iter().flat_map(|revision| revision.parts.clone());
        let mut records = Op::change(PARTS_KIND, parts);
        records.extend(Op::change(kind.singular, revisions.into_iter().map(|revision| revision.change)));
        self.append(kind, records, &last.document, |written| written.contains(&last)).await
    }

    /// Activates or deactivates versions, ordered after every locally known choice for the same documents.
    pub(crate) async fn choose(&self, kind: &Kind, mut choices: Vec<Choice>) -> Result<(), ClusterFailure> {
        let now = clock::now();
        let documents = self.members.snapshot().documents().of_kind(kind.singular);
        let known = choices.iter().filter_map(|choice| documents.get(&choice.document));
        let order = known.map(|written| written.next_order(now)).max().unwrap_or(now);
        choices.retain(|choice| {
            let last = documents.get(&choice.document).and_then(|written| written.choices().next_back());
            last.and_then(|(_, version)| version) != choice.version
        });
        let Some(last) = choices.last() else { return Ok(()) };
        let before = documents.get(&last.document).map_or(0, |written| written.choices().count());
        let records = Op::activate(kind.singular, order, &choices);
        self.append(kind, records, &last.document, |written| written.choices().count() > before).await
    }

    /// Writes records, and waits until the document `id` satisfies `shows`.
    async fn append(
        &self,
        kind: &Kind,
        records: Vec<Op>,
        id: &str,
        shows: impl Fn(&DocumentHistory) -> bool,
    ) -> Result<(), ClusterFailure> {
        let mut changes = self.members.changes();
        for record in records {
            self.admin.change(record).await?;
        }
        let is_shown =
            || self.members.snapshot().documents().of_kind(kind.singular).get(id).is_some_and(|it| shows(it));
        let waiting = async { while !is_shown() && changes.changed().await.is_ok() {} };
        tokio::time::timeout(SHOW_TIMEOUT, waiting).await.map_err(|_| {
            fail(FailureKind::Timeout, "slow", "the change is written but not yet in effect", "check again in a moment")
        })
    }
}

/// Any member may have written the texts, and a panic while merging one document must not hide the others.
fn latest_of(kind: &Kind, history: &History) -> Option<Arc<Latest>> {
    let latest = catch_unwind(AssertUnwindSafe(|| Latest::of(kind, history)));
    latest.inspect_err(|_| tracing::error!(kind = kind.name, "a malformed document is left out")).ok()?.map(Arc::new)
}
