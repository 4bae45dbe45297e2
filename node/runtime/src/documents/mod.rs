//! The document service: one implementation of list, save, merge, activate and the rest, for every kind of document.
//!
//! A document is stored in the control log ([`control_log`]) or in the erasable store ([`personal`]). Both give a
//! [`History`], which holds every version and is read for one operation only. What stays in memory is [`Latest`].

pub(crate) mod control_log;
mod latest;
mod loader;
mod merging;
mod parts;
mod personal;
mod responses;
mod service;

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::{AccountStore, Boxed, ClusterFailure, Collection, DocumentValidation};
use vigil_documents::{Kind, kinds};

use self::control_log::ControlLog;
pub(crate) use self::latest::{History, Latest, Revision};
use self::personal::PersonalStore;
use crate::RunError;
use crate::backend::{blocking, flat};
use crate::subsystem::{Subsystem, Tasks};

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
    personal: Arc<PersonalStore>,
    runners: Arc<BTreeMap<&'static str, Arc<dyn Runner>>>,
    /// By kind. Held from the check of an edit until it is in effect, so that two edits cannot replace one version.
    editing: Arc<BTreeMap<&'static str, tokio::sync::Mutex<()>>>,
}

impl Subsystem for Arc<Documents> {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        tasks.task(merging::run(Arc::downgrade(self), self.log.members.changes()));
        Ok(())
    }
}

impl Documents {
    pub(crate) fn new(
        log: Arc<ControlLog>,
        accounts: Arc<dyn AccountStore>,
        runners: Vec<(&'static Kind, Arc<dyn Runner>)>,
    ) -> Arc<Documents> {
        Arc::new(Documents {
            personal: Arc::new(PersonalStore::new(accounts, log.members.clone())),
            log,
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
    fn listing(&self, collection: Collection) -> Result<Listing, ClusterFailure> {
        let Some(owner) = collection.owner else { return Ok(self.log.listing(collection.kind)) };
        let histories = self.personal.histories(collection.kind, owner).into_iter();
        let latest = histories.filter_map(|(id, history)| Some((id, Arc::new(Latest::of(collection.kind, &history)?))));
        Ok(Arc::new(latest.collect()))
    }

    /// Reads the versions of these documents; there are none for an unknown id. It may block.
    fn histories(&self, collection: Collection, ids: &[&str]) -> Result<Vec<History>, ClusterFailure> {
        let Some(owner) = collection.owner else { return self.log.histories(collection.kind, ids) };
        let mut all = self.personal.histories(collection.kind, owner);
        Ok(ids.iter().map(|id| all.remove(*id).unwrap_or_default()).collect())
    }

    async fn write(&self, collection: Collection, revisions: Vec<Revision>) -> Result<(), ClusterFailure> {
        match collection.owner {
            Some(owner) => self.personal.write(collection.kind, owner, revisions).await,
            None => self.log.write(collection.kind, revisions).await,
        }
    }
}
