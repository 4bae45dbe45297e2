//! `vigil rebuild`: replaces a store that cannot be repaired in place, under the same identity.
//!
//! 1. While the store is closed, everything readable is copied into a new one, which takes its place ([`copy`]).
//! 2. If control records were lost, the node runs without serving until peers have returned them ([`closed`]). It would
//!    otherwise accept revoked tokens, show erased events and ignore legal holds.
//! 3. Replication fetches the rest, and [`refill`] reports what is not back.
//! 4. If the operator accepts the loss, readable events that the new store could not take are saved first ([`rescue`]).
//!
//! The stage is in a file of the data directory ([`journal`]), so every step survives a crash.

mod closed;
mod contacts;
mod copy;
mod error;
mod journal;
mod refill;
mod rescue;

use std::path::Path;
use std::sync::atomic::Ordering;

use vigil_backend::{ClusterFailure, FailureKind, RebuildRequest, RebuildStage, RebuildStatus, fail};
use vigil_crdt_rocksdb::{Options, RocksStore, Wreck};
use vigil_data_dir::LOG_DIR;
use vigil_encryption::unlock;
use vigil_settings::Settings;

pub(crate) use closed::{ClosedDoor, settings_while_recovering};
pub(crate) use contacts::contacts_while_recovering;
pub use copy::rebuild_store;
pub(crate) use copy::{finish_swap, has_remains};
pub use error::RebuildError;
use journal::Journal;
pub(crate) use refill::Refill;
use rescue::Rescued;

use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::crdt::open::store_options;

/// Returns the state of the last rebuild.
pub(crate) fn status(dir: &Path) -> RebuildStatus {
    Journal::load(dir).map(|journal| journal.status).unwrap_or_default()
}

/// Whether the node must not serve, because it may lack control records.
pub(crate) fn is_recovering(dir: &Path) -> Result<bool, RunError> {
    Ok(Journal::load(dir)?.status.stage == RebuildStage::Recovering)
}

/// Handles `POST /v1/rebuild` on a running node.
pub(crate) fn request(dir: &Path, shared: &Shared, request: &RebuildRequest) -> Result<RebuildStatus, ClusterFailure> {
    let failed = |error: RunError| fail(FailureKind::Conflict, "not_rebuilt", &error.to_string(), "see: vigil doctor");
    if request.accept_loss {
        return accept_loss(dir, None).map_err(failed);
    }
    let status = Journal::change(dir, |journal| journal.status.stage = RebuildStage::Requested).map_err(failed)?;
    shared.moved.store(true, Ordering::Release);
    shared.restart.notify_one();
    Ok(status)
}

/// Performs a rebuild that was requested before this start. If it fails, the node starts on its unchanged store.
pub(crate) fn perform_requested(settings: &Settings, door: &ClosedDoor) -> Result<(), RunError> {
    let dir = &settings.data_dir;
    if Journal::load(dir)?.status.stage != RebuildStage::Requested {
        return Ok(());
    }
    door.close("rebuilding", "the node is reading its store to rebuild it");
    crate::base::os::service_manager::status("rebuilding the store");
    let on_progress =
        |done, total| door.close("rebuilding", &format!("the node is rebuilding its store: {done} of {total} blocks"));
    match rebuild_store(settings, on_progress) {
        Err(RunError::Rebuild(why)) => {
            tracing::error!(%why, "the store was not rebuilt, and is unchanged");
            Journal::change(dir, |journal| {
                journal.status.stage = RebuildStage::Failed;
                journal.status.error = why.to_string();
            })
            .map(drop)
        }
        other => other.map(drop),
    }
}

/// Stops waiting for what the last rebuild has not got back, on a node that must not be running.
pub fn accept_loss_of_stopped(settings: &Settings) -> Result<RebuildStatus, RunError> {
    let dir = &settings.data_dir;
    finish_swap(dir)?;
    if !copy::has_remains(dir) {
        let _lock = Wreck::lock(&dir.join(LOG_DIR))?;
        return accept_loss(dir, None);
    }
    let cipher = unlock(dir, &settings.storage.keys)?.map(|unlocked| unlocked.cipher);
    let options = Options { cipher, max_disk: None, ..store_options(settings) };
    let store = RocksStore::open(dir.join(LOG_DIR), &options)?;
    Journal::change(dir, |journal| journal.compare(&store))?;
    let rescued = rescue::save(dir, &options, &store, &Journal::load(dir)?.ends)?;
    accept_loss(dir, Some(rescued))
}

/// Stops waiting for what the last rebuild has not got back, and deletes what is left of the damaged store.
fn accept_loss(dir: &Path, rescued: Option<Rescued>) -> Result<RebuildStatus, RunError> {
    if Journal::load(dir)?.status.stage == RebuildStage::None {
        return Err(RebuildError::NothingToAccept(dir.to_owned()).into());
    }
    if rescued.is_none() && copy::has_remains(dir) {
        return Err(RebuildError::UnsavedEvents.into());
    }
    let status = Journal::change(dir, |journal| {
        *journal = Journal { status: journal.status.clone(), ..Journal::default() };
        journal.status.stage = RebuildStage::Done;
        journal.status.set_aside = 0;
        if let Some(rescued) = rescued {
            rescued.add_to(&mut journal.status);
        }
    })?;
    copy::remove_remains(dir)?;
    Ok(status)
}
