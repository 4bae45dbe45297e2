//! Follows the directory `_delta_log`, and keeps it short with checkpoints.

use std::collections::BTreeSet;

use serde_json::json;
use vigil_lake::{Action, Snapshot, parse_commit};

use crate::{Store, TableError, checkpoint};

const DIRECTORY: &str = "_delta_log";
/// Every version that is a multiple of this gets a checkpoint.
pub(crate) const CHECKPOINT_EVERY: u64 = 50;
/// The number of versions that stay before a new checkpoint.
pub(crate) const VERSIONS_KEPT: u64 = 500;

pub(crate) fn commit_name(version: u64) -> String {
    format!("{DIRECTORY}/{version:020}.json")
}

fn checkpoint_name(version: u64) -> String {
    format!("{DIRECTORY}/{version:020}.checkpoint.parquet")
}

/// The versions for which the directory has files.
#[derive(Default)]
struct Listing {
    commits: BTreeSet<u64>,
    checkpoints: BTreeSet<u64>,
}

impl Listing {
    fn read(store: &dyn Store) -> Result<Listing, TableError> {
        let mut listing = Listing::default();
        for name in store.list(DIRECTORY)? {
            let stem = name.rsplit('/').next().and_then(|file| file.split('.').next());
            let Some(version) = stem.and_then(|stem| stem.parse().ok()) else { continue };
            if name == commit_name(version) {
                listing.commits.insert(version);
            } else if name == checkpoint_name(version) {
                listing.checkpoints.insert(version);
            }
        }
        Ok(listing)
    }
}

/// A table's log as of its newest known commit.
#[derive(Default)]
pub(crate) struct Log {
    pub(crate) snapshot: Snapshot,
    pub(crate) version: u64,
    /// The file of that version. If the store no longer has it, the log was cleaned up, replaced or unmounted.
    pub(crate) last_commit: Vec<u8>,
}

impl Log {
    /// Returns `None` if there is no table.
    pub(crate) fn load(store: &dyn Store) -> Result<Option<Log>, TableError> {
        let listing = Listing::read(store)?;
        let Some(&latest) = listing.commits.last().max(listing.checkpoints.last()) else { return Ok(None) };
        let mut log = Log::default();
        let mut next = 0;
        for &version in listing.checkpoints.iter().rev() {
            match Log::at_checkpoint(store, version) {
                Ok(found) => {
                    log = found;
                    next = version + 1;
                    break;
                }
                Err(error @ (TableError::Store(_) | TableError::Log(_))) => return Err(error),
                Err(error) => tracing::warn!(version, %error, "skipping a checkpoint of the lake"),
            }
        }
        (next..=latest).try_for_each(|version| log.apply_commit(store, version))?;
        if log.snapshot.metadata().is_none() {
            return Err(TableError::Damaged(DIRECTORY.to_owned()));
        }
        Ok(Some(log))
    }

    fn at_checkpoint(store: &dyn Store, version: u64) -> Result<Log, TableError> {
        let name = checkpoint_name(version);
        let mut snapshot = Snapshot::default();
        checkpoint::read(&name, get(store, &name)?)?.into_iter().try_for_each(|action| snapshot.apply(action))?;
        Ok(Log { snapshot, version, last_commit: get(store, &commit_name(version))? })
    }

    /// Reads the commits that are new.
    pub(crate) fn refresh(&mut self, store: &dyn Store) -> Result<(), TableError> {
        let listing = Listing::read(store)?;
        let latest = listing.commits.last().copied().unwrap_or(0);
        let is_near = latest.saturating_sub(self.version) < VERSIONS_KEPT / 2;
        if is_near && store.get(&commit_name(self.version))?.as_ref() == Some(&self.last_commit) {
            return (self.version + 1..=latest).try_for_each(|version| self.apply_commit(store, version));
        }
        *self = Log::load(store)?.ok_or_else(|| TableError::Missing(DIRECTORY.to_owned()))?;
        Ok(())
    }

    fn apply_commit(&mut self, store: &dyn Store, version: u64) -> Result<(), TableError> {
        let name = commit_name(version);
        let bytes = get(store, &name)?;
        let actions = parse_commit(&bytes).map_err(|source| TableError::Malformed { name: name.clone(), source })?;
        if actions.is_empty() {
            return Err(TableError::Damaged(name));
        }
        actions.into_iter().try_for_each(|action| self.snapshot.apply(action))?;
        self.version = version;
        self.last_commit = bytes;
        Ok(())
    }

    /// Writes a checkpoint of this version, and deletes the files of much older ones.
    pub(crate) fn checkpoint(&self, store: &dyn Store) -> Result<(), TableError> {
        let actions: Vec<Action> = self.snapshot.actions().collect();
        store.put_if_absent(&checkpoint_name(self.version), checkpoint::write(&actions)?)?;
        let pointer = json!({"version": self.version, "size": actions.len()});
        store.put(&format!("{DIRECTORY}/_last_checkpoint"), pointer.to_string().into_bytes())?;

        // The oldest version that stays must have a checkpoint.
        let listing = Listing::read(store)?;
        let old_enough = listing.checkpoints.range(..=self.version.saturating_sub(VERSIONS_KEPT)).next_back();
        let Some(&oldest) = old_enough else { return Ok(()) };
        let checkpoints = listing.checkpoints.range(..oldest).map(|version| checkpoint_name(*version));
        let commits = listing.commits.range(..oldest).map(|version| commit_name(*version));
        Ok(checkpoints.chain(commits).try_for_each(|name| store.remove(&name))?)
    }
}

fn get(store: &dyn Store, name: &str) -> Result<Vec<u8>, TableError> {
    store.get(name)?.ok_or_else(|| TableError::Missing(name.to_owned()))
}
