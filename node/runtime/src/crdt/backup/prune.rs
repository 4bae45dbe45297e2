//! Removes the oldest backups for `backup --keep`, except those that may hold the last copy of events.
//!
//! A backup is spared if the remaining ones lack events that were not deleted on purpose, for example after a restore
//! from an older backup. For this node's events in cold storage the objects are read first, and a damaged or
//! unreachable one spares the backup too. The newest backup with the node's key stays unless a remaining one has the key.

use std::cell::LazyCell;
use std::ops::Range;
use std::path::{Path, PathBuf};

use vigil_backup::{Backup, BackupError, LogEnd, Manifest, Verifier};
use vigil_fate::floor;
use vigil_model::{Class, ClassSet, LogId};

use super::service::BackupService;
use crate::crdt::cold_storage::{ColdStorageError, name};

/// The result of pruning surplus backups.
#[derive(Default)]
pub(crate) struct Pruned {
    pub(crate) removed: Vec<PathBuf>,
    /// The one that was spared because it has the node's key.
    pub(crate) kept_for_identity: Option<PathBuf>,
    /// Why some of them were not removed.
    pub(crate) warning: Option<String>,
}

/// Why an old backup may hold the last copy of events.
#[derive(Debug, thiserror::Error)]
enum MayBeLastCopy {
    #[error("`{0}` is not a log")]
    InvalidLogId(String),
    #[error(transparent)]
    ColdStorage(#[from] ColdStorageError),
    #[error("object {0} of the archive is damaged or gone")]
    DamagedObject(String),
    #[error("this node lacks {class} of log {log} from block {seq} on")]
    NotHere { log: LogId, class: Class, seq: u64 },
}

/// Keeps the backup that was just `made`, regardless of the clock, and the newest others up to `keep` in total. Backups
/// of other nodes and those with an unreadable manifest are also kept.
pub(crate) fn prune(
    service: &BackupService,
    dir: &Path,
    (made, manifest): (&Path, &Manifest),
    keep: usize,
) -> Result<Pruned, BackupError> {
    let backups = service.stores.list(dir)?;
    let readable = backups.iter().filter_map(|backup| Some((backup, backup.manifest.as_ref().ok()?)));
    let others: Vec<_> =
        readable.filter(|(backup, other)| other.node == manifest.node && backup.path != made).collect();
    let (surplus, kept) = others.split_at((others.len() + 1).saturating_sub(keep).min(others.len()));
    let mut pruned = Pruned::default();
    let mut spared = Vec::new();
    // The new backup was just read back. The others are read only if it does not suffice.
    let all_sound = LazyCell::new(|| sound(kept).into_iter().chain([manifest]).collect::<Vec<_>>());
    let needs_identity = || !manifest.identity && !all_sound.iter().any(|kept| kept.identity);
    if let Some(newest) = newest_with_identity(surplus)
        && needs_identity()
    {
        pruned.kept_for_identity = Some(newest.path.clone());
    }
    for (backup, old) in surplus {
        let path = &backup.path;
        if pruned.kept_for_identity.as_ref() == Some(path) {
            continue;
        }
        match check_all(service, old, &[manifest]).or_else(|_| check_all(service, old, &all_sound)) {
            Ok(()) => {
                backup.delete()?;
                pruned.removed.push(path.clone());
            }
            Err(why) => spared.push((path, why)),
        }
    }
    pruned.warning = spared.last().map(|(path, why)| {
        let more = if spared.len() > 1 { format!(" (and {} more)", spared.len() - 1) } else { String::new() };
        let path = path.display();
        format!(
            "{path}{more} was not removed: it may hold the last copy of events ({why}); restore it, or remove it \
            by hand"
        )
    });
    if let Err(error) = service.stores.delete_unused_files(dir, &manifest.node) {
        pruned.warning.get_or_insert(format!("the files of removed backups are still in the bucket: {error}"));
    }
    Ok(pruned)
}

/// Returns the newest backup with the node's key, preferring those that are not known to be damaged.
fn newest_with_identity<'b>(backups: &[(&'b Backup, &Manifest)]) -> Option<&'b Backup> {
    let with_identity = backups.iter().filter(|(_, manifest)| manifest.identity).map(|(backup, _)| *backup);
    with_identity.max_by_key(|backup| matches!(backup.known_damage(), Ok(None)))
}

/// Returns the backups of an undamaged log whose files read back intact.
fn sound<'m>(backups: &[(&Backup, &'m Manifest)]) -> Vec<&'m Manifest> {
    let mut verifier = Verifier::default();
    let is_sound = |(backup, manifest): &&(&Backup, &Manifest)| {
        manifest.damage.is_none() && verifier.verify(backup, manifest, |_| ()).is_ok_and(|damaged| damaged.is_empty())
    };
    backups.iter().filter(is_sound).map(|(_, manifest)| *manifest).collect()
}

/// Like [`check_replaced`], for all logs and classes of an old backup.
fn check_all(service: &BackupService, old: &Manifest, kept: &[&Manifest]) -> Result<(), MayBeLastCopy> {
    let mut bodies = old.logs.iter().flat_map(|end| ClassSet::ALL.iter().map(move |class| (end, class)));
    bodies.try_for_each(|(end, class)| check_replaced(service, end, class, kept))
}

/// Succeeds if every body of this class and log in an old backup is in a kept backup, is in an object that reads back
/// intact, or was dropped on purpose.
fn check_replaced(
    service: &BackupService,
    old: &LogEnd,
    class: Class,
    kept: &[&Manifest],
) -> Result<(), MayBeLastCopy> {
    let log = LogId::parse(&old.log).ok_or_else(|| MayBeLastCopy::InvalidLogId(old.log.clone()))?;
    let ends = kept.iter().flat_map(|kept| &kept.logs).filter(|end| end.log == old.log);
    let here = service.store.log_head(&log).map_or(0, |head| floor(&head, class));
    // Earlier releases recorded no floors: such a backup may lack anything that has been dropped from disk by now.
    let held = |end: &LogEnd| without(end.bodies(class), 0..if end.floors.is_empty() { here } else { 0 });
    let mut left = ends.flat_map(held).fold(old.bodies(class), without);
    let control = service.members.snapshot();
    for object in control.cold_objects_of(&log, class) {
        if !left.iter().any(|range| range.start < object.until && object.from < range.end) {
            continue;
        }
        // Other nodes may use their own cold storage.
        if log.node == service.members.me() && !service.cold_storage.check(object)? {
            return Err(MayBeLastCopy::DamagedObject(name(object)));
        }
        left = without(left, object.from..object.until);
    }
    let dropped = service.store.log_head(&log).map(|head| head.dropped_seqs(class)).unwrap_or_default();
    let deleted = vigil_model::ranges::union(&dropped, &control.expired(&log, class));
    match deleted.into_iter().fold(left, without).first() {
        Some(range) => Err(MayBeLastCopy::NotHere { log, class, seq: range.start }),
        None => Ok(()),
    }
}

fn without(ranges: Vec<Range<u64>>, cut: Range<u64>) -> Vec<Range<u64>> {
    let sides = |range: Range<u64>| [range.start..range.end.min(cut.start), range.start.max(cut.end)..range.end];
    ranges.into_iter().flat_map(sides).filter(|range| !range.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_a_range_leaves_both_sides() {
        assert_eq!(without(vec![0..2, 3..9, 10..12], 4..6), [0..2, 3..4, 6..9, 10..12]);
        assert_eq!(without(vec![0..2, 3..9, 10..12], 1..11), [0..1, 11..12]);
        assert_eq!(without(vec![0..2, 3..9], 0..0), [0..2, 3..9]);
    }
}
