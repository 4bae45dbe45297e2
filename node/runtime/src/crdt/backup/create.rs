//! Online backup: takes an instant checkpoint of the log, then copies it while the node keeps running.
//!
//! Every backup verifies the checksums of the store's files, compares them with the previous backup if it is reachable,
//! and records damage that queries found. If the log may be damaged, the backup is still made, with a warning.

use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use vigil_backend::{BackupDone, BackupProgress, BackupRequest, ClusterFailure, FailureKind, KnownErasure, fail};
use vigil_backup::{BackupError, Extent, Job, LogEnd, Manifest, Progress, Written, is_in_bucket, stage_state};
use vigil_crdt::control::Request;
use vigil_crdt::{CommitError, LogHead};
use vigil_data_dir::{CHECKPOINT_DIR, LOG_DIR};
use vigil_model::RequestId;

use super::lacks::Holdings;
use super::prune::{Pruned, prune};
use super::service::BackupService;
use super::{erased, redundancy};
use crate::base::clock;

/// Removes the staged backup, including one that an interrupted process has left.
pub(crate) fn clean(data_dir: &Path) {
    if let Err(error) = std::fs::remove_dir_all(data_dir.join(CHECKPOINT_DIR))
        && error.kind() != ErrorKind::NotFound
    {
        tracing::warn!(%error, "cannot remove the leftovers of an interrupted backup from the data directory");
    }
}

/// Returns the progress of the running backup.
pub(crate) fn progress(service: &BackupService) -> BackupProgress {
    let erasures = erasures(service);
    let Some(progress) = service.running.lock().clone() else {
        return BackupProgress { erasures, ..BackupProgress::default() };
    };
    let read = |number: &std::sync::atomic::AtomicU64| number.load(Ordering::Relaxed);
    BackupProgress {
        running: true,
        files: read(&progress.files),
        files_done: read(&progress.files_done),
        bytes: read(&progress.bytes),
        bytes_done: read(&progress.bytes_done),
        erasures,
    }
}

/// Returns all erasure requests known to this node.
fn erasures(service: &BackupService) -> Vec<KnownErasure> {
    let snapshot = service.members.snapshot();
    let me = service.identity.log.node;
    let erasures = snapshot.erasures();
    let known = |(id, request): (&RequestId, &Request)| {
        let done = erasures.receipts(id).get(&me).is_some_and(|it| it.held == 0 && it.covers(request));
        KnownErasure { request: id.to_string(), at: request.at.to_string(), events: request.events(), done }
    };
    erasures.requests().map(known).collect()
}

/// A backup in progress. Its methods block.
pub(crate) struct BackupRun<'a> {
    pub(crate) service: &'a BackupService,
}

/// Guard that allows only one backup at a time.
struct BackupGuard<'a> {
    service: &'a BackupService,
    progress: Arc<Progress>,
}

impl<'a> BackupGuard<'a> {
    fn take(service: &'a BackupService) -> Result<BackupGuard<'a>, ClusterFailure> {
        let mut slot = service.running.lock();
        if slot.is_some() {
            return Err(fail(
                FailureKind::Conflict,
                "backup_running",
                "a backup is already running",
                "wait until it is done",
            ));
        }
        let progress = Arc::<Progress>::default();
        *slot = Some(progress.clone());
        Ok(BackupGuard { service, progress })
    }
}

impl Drop for BackupGuard<'_> {
    fn drop(&mut self) {
        *self.service.running.lock() = None;
        self.service.backed_up.notify_one();
    }
}

impl BackupRun<'_> {
    /// Creates the backup and prunes surplus older ones.
    pub(crate) fn run(&self, request: &BackupRequest) -> Result<BackupDone, ClusterFailure> {
        let began = Instant::now();
        let dest = self.dest(&request.path, request.with_identity)?;
        if request.keep == Some(0) {
            return Err(fail(FailureKind::Invalid, "bad_keep", "at least one backup is kept", "use --keep 1 or more"));
        }
        let is_new = !dest.is_dir();
        let guard = BackupGuard::take(self.service)?;
        let written = self.write(&dest, request.with_identity, &guard.progress);
        clean(&self.service.data_dir);
        let Written { path, manifest, new_bytes, changed } = written?;
        erased::note_place(&self.service.data_dir, &path);
        let warning = damage_warning(&manifest, &changed);
        // With a warning, the newest usable backup may be an earlier one.
        if warning.is_none() {
            redundancy::note_backup(&self.service.data_dir, &path);
        }
        // With a warning, an earlier backup may be the only intact copy.
        let Pruned { removed, kept_for_identity, warning } = match request.keep {
            Some(keep) if warning.is_none() => {
                prune(self.service, &dest, (&path, &manifest), keep).map_err(|error| failed(&error))?
            }
            _ => Pruned { warning, ..Pruned::default() },
        };
        tracing::info!(path = %path.display(), bytes = manifest.bytes(), new_bytes, "a backup was made");
        if let Some(warning) = &warning {
            tracing::warn!(path = %path.display(), "{warning}");
        }
        Ok(BackupDone {
            path: path.display().to_string(),
            files: manifest.files.len() as u64,
            bytes: manifest.bytes(),
            new_bytes,
            events: manifest.events,
            identity: manifest.identity,
            removed: removed.iter().map(|path| path.display().to_string()).collect(),
            kept_for_identity: kept_for_identity.map(|path| path.display().to_string()),
            took_ms: began.elapsed().as_millis() as u64,
            warning,
            archived: manifest.extent.as_ref().map_or(0, |extent| extent.archived),
            lacking: manifest.extent.as_ref().map_or(0, Extent::lacking_events),
            remark: remark(&self.service.data_dir, &dest, is_new),
        })
    }

    fn write(&self, dest: &Path, identity: bool, progress: &Progress) -> Result<Written, ClusterFailure> {
        let began = clock::now();
        // Built before the checkpoint, so the checkpoint contains at least what the manifest lists.
        let mut holdings = Holdings::before_checkpoint(self.service);
        let mut manifest = self.manifest(identity, &holdings.before);
        let BackupService { data_dir, stores, .. } = self.service;
        let key = &self.service.identity.key;
        let stage = &data_dir.join(CHECKPOINT_DIR);
        clean(data_dir);
        stage_state(data_dir, stage, key, identity, clock::now()).map_err(|error| failed(&error))?;
        let checkpoint = stage.join(LOG_DIR);
        self.service.store.checkpoint(&checkpoint).map_err(|error| match error {
            CommitError::Full(_) => {
                fail(FailureKind::NoSpace, "no_space", &error.to_string(), "free some space, then try again")
            }
            CommitError::Io(_) | CommitError::Damaged(_) => fail(
                FailureKind::Internal,
                "no_checkpoint",
                &error.to_string(),
                "the node keeps running; see: vigil doctor",
            ),
        })?;
        holdings.after_checkpoint(self.service);
        manifest.extent = Some(holdings.extent(self.service));
        let reported = Some(self.service.shared.damage.lock().clone()).filter(|damage| !damage.is_empty());
        let in_files = vigil_crdt_rocksdb::verify_checksums(&checkpoint).err();
        let in_files = in_files.map(|error| error.to_string().replace(&format!("{CHECKPOINT_DIR}/"), ""));
        in_files.iter().for_each(|why| self.service.store.note_file_damage(why));
        manifest.damage = in_files.or(reported);
        let previous = redundancy::noted_backup(data_dir);
        let job = Job { stage, stores, dest, previous, began, manifest, key };
        job.write(progress).map_err(|error| failed(&error))
    }

    fn manifest(&self, identity: bool, heads: &[LogHead]) -> Manifest {
        let node_identity = &self.service.identity;
        let store = &self.service.store;
        Manifest {
            node: node_identity.log.node.to_string(),
            name: node_identity.name.clone(),
            cluster: node_identity.home.cluster.to_string(),
            identity,
            local_seq: self.service.shared.durable.load(Ordering::Acquire),
            events: store.stats().records,
            logs: heads.iter().map(LogEnd::of).collect(),
            erasures: erasures(self.service),
            ..Manifest::new(clock::now().to_string())
        }
    }

    /// Validates the destination and returns its path.
    fn dest(&self, text: &str, with_identity: bool) -> Result<PathBuf, ClusterFailure> {
        let wrong = |message: String| {
            fail(FailureKind::Invalid, "bad_path", &message, "name a directory of the node's machine, or a bucket")
        };
        let path = Path::new(text);
        let bucket = path.components().as_path();
        if is_in_bucket(bucket) {
            // A request must not send the key to a place that the node's own file does not name.
            if with_identity && self.service.schedule.as_ref().is_none_or(|schedule| !bucket.starts_with(&schedule.to))
            {
                let message = "the node's key goes only to the bucket that backup.to names";
                return Err(fail(
                    FailureKind::Invalid,
                    "bad_path",
                    message,
                    "leave out --with-identity, and copy node.key",
                ));
            }
            return Ok(bucket.to_owned());
        }
        if !path.is_absolute() || path.components().any(|part| part == Component::ParentDir) {
            return Err(wrong(format!("`{text}` is not an absolute path without `..`")));
        }
        let data_dir = self.service.data_dir.canonicalize().map_err(|error| wrong(error.to_string()))?;
        if real(path).starts_with(&data_dir) {
            return Err(wrong(format!("{text} lies inside the data directory {}", data_dir.display())));
        }
        Ok(path.to_owned())
    }
}

/// Returns a remark if a backup in `dest` may be lost together with the data.
pub(super) fn remark(data_dir: &Path, dest: &Path, is_new: bool) -> Option<String> {
    let unmounted = if is_new { "; its directory was not there before: is the disk mounted?" } else { "" };
    let text = || format!("it is on the file system of the data; when that disk dies, both are lost{unmounted}");
    redundancy::is_same_disk(data_dir, dest).then(text)
}

/// Returns a warning if the copied log may be damaged.
fn damage_warning(manifest: &Manifest, changed: &[String]) -> Option<String> {
    let changed = changed.first().map(|first| format!("{first} differs from its copy in an earlier backup"));
    let why = manifest.damage.clone().or(changed)?;
    Some(format!("the log of this node may be damaged ({why}); no earlier backup was removed; see: vigil audit verify"))
}

/// Canonicalizes the existing part of a path, following symlinks.
fn real(path: &Path) -> PathBuf {
    let there = path.ancestors().find_map(|part| Some((part, part.canonicalize().ok()?)));
    let Some((part, real)) = there else { return path.to_owned() };
    path.strip_prefix(part).map_or(real.clone(), |rest| real.join(rest))
}

fn failed(error: &BackupError) -> ClusterFailure {
    let text = error.to_string();
    if let BackupError::File { source, .. } = error
        && matches!(source.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
    {
        return fail(FailureKind::NoSpace, "no_space", &text, "free some space there, or name another directory");
    }
    fail(FailureKind::Internal, "backup_failed", &text, "no existing file was changed")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn symlinks_are_resolved_as_far_as_the_path_exists() {
        let place = tempfile::tempdir().expect("a place for tests");
        let root = place.path().canonicalize().expect("it is there");
        std::fs::create_dir(root.join("data")).expect("writable");
        std::os::unix::fs::symlink(root.join("data"), root.join("link")).expect("writable");
        assert_eq!(real(&root.join("link/a/b")), root.join("data/a/b"));
        assert_eq!(real(&root.join("other/a")), root.join("other/a"));
    }
}
