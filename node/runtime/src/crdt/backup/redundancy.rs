//! Reports which of this node's events would survive the loss of its disk (on members, in a backup or in cold storage)
//! and which have no other copy.
//!
//! Three kinds of copy count: members other than edge nodes, as far as they have reported their holdings since this
//! node started; the newest backup of an undamaged log, if its files exist and `vigil backup verify` found no damage; and objects that are not known to be
//! damaged. A backup or cold storage on the file system of the data is reported and not counted. Neither is read.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use vigil_backend::{ClusterFailure, Redundancy};
use vigil_backup::{Backup, BackupError, Manifest, Stores};
use vigil_crdt::control::{ColdObject, Profile};
use vigil_crdt::{LogHead, LogStore};
use vigil_data_dir::{LAST_BACKUP_FILE, write_private};
use vigil_fate::{floor, listed};
use vigil_model::{Class, ClassSet, LogId, Timestamp};
use vigil_node::Node;

use super::service::BackupService;
use crate::base::task::{blocking, flat};
use crate::base::writing::message::ask_core;

/// Why a copy would be lost together with the data.
const SAME_DISK: &str = "it is on the file system of the data";

/// The blocks whose bodies a copy has, by log and class.
type Copies = BTreeMap<(LogId, Class), Vec<Range<u64>>>;

/// Counts the events by where they have copies.
pub(crate) async fn report(service: BackupService) -> Result<Redundancy, ClusterFailure> {
    // A stopping node reports no members.
    let members = ask_core(&service.core, held_by_members).await.unwrap_or_default();
    flat(blocking(move || Ok(count(&service, &members))).await)
}

/// Returns the bodies that full members report holding. A new member has headers long before it has the bodies.
fn held_by_members(node: &Node) -> Copies {
    let control = node.control();
    let gossip = node.gossip();
    let me = node.log().node;
    let full = |of: &&vigil_model::NodeId| control.member(of).is_some_and(|member| member.profile == Profile::Full);
    let mut copies = Copies::new();
    for peer in control.full_members().filter(|of| **of != me).filter(full) {
        for log in gossip.heads_of(peer).into_keys() {
            for class in data_classes().iter() {
                copies.entry((log, class)).or_default().extend(gossip.bodies_with(peer, &log, class));
            }
        }
    }
    copies
}

/// Returns the classes that are counted; every member has the others.
fn data_classes() -> ClassSet {
    ClassSet::ALL.without(ClassSet::ALWAYS)
}

fn count(service: &BackupService, members: &Copies) -> Redundancy {
    let store = &*service.store;
    let (objects, broken) = service.cold_storage.reachable_objects();
    let (mut report, backup) = last_backup(&service.data_dir, &service.stores);
    let cold_dir = service.cold_storage.location().strip_prefix("file://").map(Path::new);
    if cold_dir.is_some_and(|cold_dir| is_same_disk(&service.data_dir, cold_dir)) {
        SAME_DISK.clone_into(&mut report.archive_problem);
    }
    if !objects.is_empty()
        && let Some(why) = service.cold_storage.unreachable()
    {
        report.archive_problem = why;
    }
    let survives = [true, report.backup_problem.is_empty(), report.archive_problem.is_empty()];
    let mut archived: BTreeMap<(LogId, Class), BTreeMap<u64, u64>> = BTreeMap::new();
    for object in &objects {
        archived.entry((object.log, object.class)).or_default().insert(object.from, object.until);
    }
    let mut oldest = Timestamp::MAX;
    let held = store.record_counts();
    for head in store.log_heads() {
        for class in data_classes().iter().filter(|class| held[usize::from(class.number())] > 0) {
            let of = (head.log, class);
            let has =
                |copies: &Copies, seq| copies.get(&of).is_some_and(|it| it.iter().any(|range| range.contains(&seq)));
            let object = |seq: u64| archived.get(&of)?.range(..=seq).next_back();
            let kept = vigil_model::ranges::subtract(std::slice::from_ref(&(0..u64::MAX)), &head.dropped_seqs(class));
            for body in kept.into_iter().flat_map(|seqs| listed(store, &head, class, seqs)) {
                let is_archived = object(body.seq).is_some_and(|(_, until)| body.seq < *until);
                let is_kept = [has(members, body.seq), has(&backup, body.seq), is_archived];
                if !tally(&mut report, body.records, is_kept, survives) {
                    report.only_here += body.records;
                    oldest = oldest.min(body.first);
                }
            }
        }
    }
    let mut heads = BTreeMap::new();
    for (object, is_sound) in objects.iter().map(|it| (it, true)).chain(broken.iter().map(|it| (it, false))) {
        let dropped = dropped_of(store, &mut heads, object);
        let is_kept = [covers(members, object), covers(&backup, object), is_sound];
        if tally(&mut report, dropped, is_kept, survives) || dropped == 0 {
            continue;
        }
        if is_kept.contains(&true) {
            report.only_here += dropped;
            oldest = oldest.min(object.first);
        } else {
            report.damaged += dropped;
        }
    }
    report.oldest_only_here = (report.only_here > 0).then(|| oldest.to_string());
    report
}

/// Counts events held by members, the backup and cold storage. Returns whether a copy survives the loss of the disk.
fn tally(report: &mut Redundancy, events: u64, is_kept: [bool; 3], survives: [bool; 3]) -> bool {
    let counts = [&mut report.members, &mut report.backup, &mut report.archive];
    counts.into_iter().zip(is_kept).filter(|(_, kept)| *kept).for_each(|(count, _)| *count += events);
    report.events += events;
    is_kept.into_iter().zip(survives).any(|(kept, survives)| kept && survives)
}

/// Returns whether one copy has all bodies of an object.
fn covers(copies: &Copies, object: &ColdObject) -> bool {
    let mut ranges = copies.get(&(object.log, object.class)).into_iter().flatten();
    ranges.any(|range| range.start <= object.from && object.until <= range.end)
}

/// Counts the events that are in cold storage but not on this disk.
pub(crate) fn archived_alone(store: &dyn LogStore, objects: &[ColdObject]) -> u64 {
    let mut heads = BTreeMap::new();
    objects.iter().map(|object| dropped_of(store, &mut heads, object)).sum()
}

/// Returns how many events of an object are not on this disk. `heads` caches the heads of logs.
fn dropped_of(store: &dyn LogStore, heads: &mut BTreeMap<LogId, Option<LogHead>>, object: &ColdObject) -> u64 {
    let head = heads.entry(object.log).or_insert_with(|| store.log_head(&object.log));
    object.records.saturating_sub(head.as_ref().map_or(0, |head| held_of(store, head, object)))
}

/// Returns how many events of an object are also on this disk.
fn held_of(store: &dyn LogStore, head: &LogHead, object: &ColdObject) -> u64 {
    let from = object.from.max(floor(head, object.class));
    listed(store, head, object.class, from..object.until).map(|body| body.records).sum()
}

/// Records the path of the newest backup.
pub(crate) fn note_backup(data_dir: &Path, backup: &Path) {
    if let Err(error) = write_private(&data_dir.join(LAST_BACKUP_FILE), &format!("{}\n", backup.display())) {
        tracing::warn!(%error, "cannot record the location of the backup: `vigil doctor` will not count it");
    }
}

/// Returns the recorded path of the newest backup.
pub(crate) fn noted_backup(data_dir: &Path) -> Option<PathBuf> {
    std::fs::read_to_string(data_dir.join(LAST_BACKUP_FILE)).ok().map(|text| PathBuf::from(text.trim_end()))
}

/// Returns the status and contents of the newest backup, if it exists.
fn last_backup(data_dir: &Path, stores: &Stores) -> (Redundancy, Copies) {
    let summary = |backup: &Path, made: String, problem: &str| Redundancy {
        backup_path: backup.display().to_string(),
        backup_made: made,
        backup_problem: problem.to_owned(),
        ..Redundancy::default()
    };
    let Some(backup) = noted_backup(data_dir) else {
        return (Redundancy::default(), Copies::new());
    };
    let examined = stores.open(&backup).and_then(|found| {
        let lost = found.manifest.as_ref().map_or(Ok(None), |manifest| why_lost(&found, manifest))?;
        Ok((found.manifest?, lost))
    });
    let (manifest, lost) = match examined {
        Ok(examined) => examined,
        Err(error) => return (summary(&backup, String::new(), &error.to_string()), Copies::new()),
    };
    // A restored node relies on the backup that it came from, which may have been made from a damaged log.
    if let Some(why) = lost.or_else(|| manifest.damage.clone()) {
        return (summary(&backup, manifest.made, &why), Copies::new());
    }
    let problem = if is_same_disk(data_dir, &backup) { SAME_DISK } else { "" };
    let mut copies = Copies::new();
    for (end, log) in manifest.logs.iter().filter_map(|end| Some((end, LogId::parse(&end.log)?))) {
        for class in data_classes().iter() {
            copies.insert((log, class), end.bodies(class));
        }
    }
    (summary(&backup, manifest.made, problem), copies)
}

/// Says why a backup cannot be restored, as far as that is known without reading it.
fn why_lost(backup: &Backup, manifest: &Manifest) -> Result<Option<String>, BackupError> {
    if let Some(file) = backup.lost_file(manifest)? {
        return Ok(Some(format!("its file {file} is missing or cut short")));
    }
    Ok(backup.known_damage()?.map(|damage| format!("it is damaged, {damage}")))
}

/// Returns whether two directories are on the same file system, as far as can be determined.
pub(crate) fn is_same_disk(one: &Path, other: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    let device = |path: &Path| std::fs::metadata(path).map(|data| data.dev()).ok();
    device(one).is_some() && device(one) == device(other)
}
