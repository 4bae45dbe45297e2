//! Copies what is readable into a new store, and swaps it for the damaged one.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use vigil_backend::{RebuildStage, RebuildStatus};
use vigil_crdt::engine::Table;
use vigil_crdt::salvage::{Remains, Salvaged};
use vigil_crdt_rocksdb::{Options, RocksEngine, RocksStore, Wreck, ZstdCodec};
use vigil_data_dir::{
    DAMAGED_LOG_DIR, INDEX_DIR, LAST_BACKUP_FILE, LOG_DIR, NEW_LOG_DIR, OLD_LOG_DIR, RESCUE_DRAFT_DIR, SCRATCH_LOG_DIR,
    SCRUB_FILE, SILENCES_FILE, incarnations,
};
use vigil_encryption::unlock;
use vigil_settings::Settings;

use super::error::RebuildError;
use super::journal::Journal;
use crate::base::clock;
use crate::base::error::RunError;
use crate::base::os::files::sync_dir;
use crate::crdt::open::store_options;

/// The outcome of the copy.
struct Copied {
    salvaged: Salvaged,
    ends_unknown: bool,
}

/// Rebuilds the store of a node that is not running. `on_progress` receives the blocks done and their total.
pub fn rebuild_store(settings: &Settings, on_progress: impl FnMut(u64, u64)) -> Result<RebuildStatus, RunError> {
    let dir = &settings.data_dir;
    crate::crdt::open::ownership::check(dir)?;
    finish_swap(dir)?;
    let log = dir.join(LOG_DIR);
    let new = dir.join(NEW_LOG_DIR);
    if !log.is_dir() {
        return Err(RebuildError::NoStore(dir.clone()).into());
    }
    let cipher = unlock(dir, &settings.storage.keys)?.map(|unlocked| unlocked.cipher);
    let _lock = Wreck::lock(&log)?;
    if has_remains(dir) {
        return Err(RebuildError::Unfinished.into());
    }
    let options = Options { cipher, max_disk: None, ..store_options(settings) };
    remove_dir(&new)?;
    let copied = copy(dir, &options, on_progress).and_then(|copied| {
        // Proves that a node can start on it.
        let store = RocksStore::open(&new, &options)?;
        Ok((copied, store))
    });
    let (copied, store) = copied.or_else(|why| remove_dir(&new).and(Err(RunError::from(why))))?;
    // Written before the swap: a node that waits without need is harmless, one that serves too early is not.
    let status = Journal::change(dir, |journal| record(journal, &copied, &store))?;
    drop(store);
    swap(dir, !copied.salvaged.cut_logs.is_empty())?;
    tracing::warn!(kept = status.kept, unreadable = status.unreadable, "the store was rebuilt");
    Ok(status)
}

fn copy(dir: &Path, options: &Options, on_progress: impl FnMut(u64, u64)) -> Result<Copied, RebuildError> {
    let wreck = Wreck::open(&dir.join(LOG_DIR), &dir.join(SCRATCH_LOG_DIR), options)?;
    let ends_unknown =
        wreck.has_write_ahead_damage() || wreck.is_damaged(Table::Headers) && wreck.is_damaged(Table::Frontier);
    let engine = RocksEngine::open(&dir.join(NEW_LOG_DIR), options)?;
    let salvaged = Remains::new(wreck, &ZstdCodec).copy_to(&engine, on_progress)?;
    engine.flush()?;
    Ok(Copied { salvaged, ends_unknown })
}

fn record(journal: &mut Journal, Copied { salvaged, ends_unknown }: &Copied, store: &RocksStore) {
    let was_recovering = journal.status.stage == RebuildStage::Recovering;
    journal.add(salvaged);
    journal.status = RebuildStatus { kept: salvaged.records, ends_unknown: *ends_unknown, ..RebuildStatus::default() };
    journal.compare(store);
    journal.status.unreadable = journal.status.missing;
    journal.status.stage = if was_recovering || *ends_unknown || journal.lacks_control() {
        RebuildStage::Recovering
    } else if journal.is_complete() {
        RebuildStage::Done
    } else {
        RebuildStage::Refilling
    };
}

fn swap(dir: &Path, keeps_remains: bool) -> Result<(), RunError> {
    // These refer to the old local sequence, or to the old files by name.
    remove_dir(&dir.join(INDEX_DIR))?;
    for name in [SCRUB_FILE, SILENCES_FILE, LAST_BACKUP_FILE] {
        ignore_absent(fs::remove_file(dir.join(name)))
            .map_err(|error| RunError::file("remove", &dir.join(name), error))?;
    }
    incarnations::renumber(dir, clock::now())?;
    rename(&dir.join(LOG_DIR), &dir.join(if keeps_remains { DAMAGED_LOG_DIR } else { OLD_LOG_DIR }))?;
    finish_swap(dir)
}

/// Completes a swap that has begun, and removes the leftovers of an interrupted rebuild: erasures do not reach them.
pub(crate) fn finish_swap(dir: &Path) -> Result<(), RunError> {
    let log = dir.join(LOG_DIR);
    let new = dir.join(NEW_LOG_DIR);
    let leftovers = [NEW_LOG_DIR, OLD_LOG_DIR, SCRATCH_LOG_DIR, RESCUE_DRAFT_DIR].map(|name| dir.join(name));
    if !leftovers.iter().any(|path| path.is_dir()) {
        return Ok(());
    }
    if !log.is_dir() && new.is_dir() {
        rename(&new, &log)?;
    }
    // They may belong to a rebuild that is still running.
    let _lock = Wreck::lock(&log)?;
    leftovers.iter().try_for_each(|path| remove_dir(path))
}

/// Whether a rebuild has kept the damaged store.
pub(crate) fn has_remains(dir: &Path) -> bool {
    dir.join(DAMAGED_LOG_DIR).is_dir()
}

/// Opens the damaged store, if a rebuild has kept it.
pub(super) fn open_remains(dir: &Path, options: &Options) -> Result<Option<Remains<Wreck>>, RunError> {
    if !has_remains(dir) {
        return Ok(None);
    }
    let wreck = Wreck::open(&dir.join(DAMAGED_LOG_DIR), &dir.join(SCRATCH_LOG_DIR), options)?;
    Ok(Some(Remains::new(wreck, &ZstdCodec)))
}

pub(super) fn remove_remains(dir: &Path) -> Result<(), RunError> {
    if !has_remains(dir) {
        return Ok(());
    }
    // An erasure is confirmed after this, so the directory must not come back after a power cut.
    remove_dir(&dir.join(DAMAGED_LOG_DIR))?;
    sync_dir(&dir.join(DAMAGED_LOG_DIR))
}

pub(super) fn rename(from: &Path, to: &Path) -> Result<(), RunError> {
    fs::rename(from, to).map_err(|error| RunError::file("rename", from, error))?;
    sync_dir(to)
}

pub(super) fn remove_dir(path: &Path) -> Result<(), RunError> {
    ignore_absent(fs::remove_dir_all(path)).map_err(|error| RunError::file("remove", path, error))
}

fn ignore_absent(removed: std::io::Result<()>) -> std::io::Result<()> {
    removed.or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
