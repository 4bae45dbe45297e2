//! The document service: one implementation of list, save, merge, activate and the rest, for every kind of document.
//!
//! A document is stored in the control log ([`control_log`]) or in the erasable store ([`erasable`]). What stays
//! in memory is [`Latest`], which is enough to show, save and delete it. Its [`History`] is read for one operation only.

pub(crate) mod control_log;
pub(crate) mod crash_guard;
mod erasable;
mod latest;
mod merging;
mod parts;
mod renamed_keys;
mod responses;
mod service;
mod switch;

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::{Boxed, ClusterFailure, Collection, DocumentValidation};
use vigil_documents::{Kind, Storage, kinds};

use self::control_log::ControlLog;
pub(crate) use self::erasable::{ErasableStore, topic_prefix};
pub(crate) use self::latest::{History, Latest, Revision};
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::task::{blocking, flat};

/// The code of the failure to read a version.
const UNREADABLE: &str = "document_unreadable";

/// The documents of a collection by id, including deleted ones.
pub(crate) type Listing = Arc<BTreeMap<String, Arc<Latest>>>;

/// The subsystem that runs the documents of one kind, as detection runs rules.
pub(crate) trait Runner: Send + Sync {
    /// Checks texts, given with their ids, against each other and against what is stored. It may block.
    fn check(&self, texts: &[(Option<&str>, &str)]) -> DocumentValidation;

    /// Awaits `activation`, which writes the records, and resolves once they have taken effect.
    fn apply(
        self: Arc<Self>,
        activation: Boxed<'static, Result<(), ClusterFailure>>,
    ) -> Boxed<'static, Result<(), ClusterFailure>>;
}

/// The document service. A clone is cheap.
#[derive(Clone)]
pub(crate) struct Documents {
    log: Arc<ControlLog>,
    erasable: Arc<ErasableStore>,
    rows: Arc<PeerRows>,
    runners: Arc<BTreeMap<&'static str, Arc<dyn Runner>>>,
    /// By kind. Held from the check of an edit until it is in effect, so that two edits cannot replace one version.
    editing: Arc<BTreeMap<&'static str, tokio::sync::Mutex<()>>>,
}

impl Subsystem for Arc<Documents> {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        merging::start(self.clone(), tasks);
        Ok(())
    }
}

impl Documents {
    pub(crate) fn new(
        log: Arc<ControlLog>,
        erasable: Arc<ErasableStore>,
        rows: Arc<PeerRows>,
        runners: Vec<(&'static Kind, Arc<dyn Runner>)>,
    ) -> Arc<Documents> {
        Arc::new(Documents {
            erasable,
            log,
            rows,
            runners: Arc::new(runners.into_iter().map(|(kind, runner)| (kind.name, runner)).collect()),
            editing: Arc::new(kinds::ALL.iter().map(|kind| (kind.name, tokio::sync::Mutex::default())).collect()),
        })
    }

    async fn lock(&self, kind: &Kind) -> tokio::sync::MutexGuard<'_, ()> {
        self.editing[kind.name].lock().await
    }

    /// Runs `work` off the async threads.
    async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Documents) -> Result<T, ClusterFailure> + Send + 'static,
    ) -> Result<T, ClusterFailure> {
        let documents = self.clone();
        flat(blocking(move || work(&documents)).await)
    }

    /// Returns the current state of all documents. It may block.
    fn listing(&self, collection: Collection) -> Listing {
        match collection.kind.storage {
            Storage::ControlLog => self.log.listing(collection.kind),
            Storage::Erasable | Storage::Personal => self.erasable.listing(collection),
        }
    }

    /// Returns the excerpts of these documents that an edit of their heads needs. An unknown id has no versions. It may
    /// block.
    fn excerpts(&self, collection: Collection, ids: &[&str]) -> Result<Vec<History>, ClusterFailure> {
        if collection.kind.storage == Storage::ControlLog {
            return self.log.to_edit(collection.kind, &ids.iter().map(|id| (*id, None)).collect::<Vec<_>>());
        }
        let listing = self.erasable.listing(collection);
        Ok(ids.iter().map(|id| listing.get(*id).map(|latest| latest.excerpt()).unwrap_or_default()).collect())
    }

    /// Reads all versions of a document; there are none for an unknown id. It may block.
    fn whole_history(&self, collection: Collection, id: &str) -> Result<History, ClusterFailure> {
        match collection.kind.storage {
            Storage::ControlLog => self.log.history(collection.kind, id),
            Storage::Erasable | Storage::Personal => Ok(self.erasable.history(collection, id)),
        }
    }

    async fn write(&self, collection: Collection, revisions: Vec<Revision>) -> Result<(), ClusterFailure> {
        if revisions.is_empty() {
            return Ok(());
        }
        if collection.kind.storage == Storage::ControlLog {
            return self.log.write(collection.kind, revisions).await;
        }
        let entries = self.read(move |service| service.erasable.to_save(collection, revisions)).await?;
        self.write_erasable(collection, entries).await
    }

    async fn write_erasable(
        &self,
        collection: Collection,
        entries: Vec<erasable::Entry>,
    ) -> Result<(), ClusterFailure> {
        let store = self.erasable.clone();
        self.put_in_force(collection.kind, Box::pin(async move { store.write(collection, entries).await })).await
    }

    /// Awaits `change`, and then waits until the subsystem that runs the documents has applied it.
    async fn put_in_force(
        &self,
        kind: &Kind,
        change: Boxed<'static, Result<(), ClusterFailure>>,
    ) -> Result<(), ClusterFailure> {
        match self.runners.get(kind.name) {
            Some(runner) => runner.clone().apply(change).await,
            None => change.await,
        }
    }
}
