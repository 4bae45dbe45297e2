//! Tells all members which of this node's backups may have erased events, so that receipts name them.
//!
//! A report names the newest such backup of each directory, which stands for the earlier ones too. So it changes when
//! the last of them is gone, and not at every rotation: each report is a permanent record. The files in which a rebuild
//! has saved events are reported in the same way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;
use vigil_backup::{Backup, Manifest, Stamp, Stores, is_in_bucket};
use vigil_crdt::control::{Control, Erasures, Op, RemainsReport};
use vigil_data_dir::{BACKUP_PLACES_FILE, RESCUED_PREFIX, write_private};
use vigil_model::{NodeId, RequestId, Timestamp};

use super::redundancy::noted_backup;
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};
use crate::base::writing::admin::Admin;

/// How often to look whether somebody has deleted what a receipt names.
const LOOK_EVERY: Duration = Duration::from_secs(60);

/// Remembers the directory of a new backup.
pub(super) fn note_place(data_dir: &Path, backup: &Path) {
    let mut places = places(data_dir);
    places.retain(|known| known.parent() != backup.parent());
    // The most recent come first, because a report is cut at its end.
    places.insert(0, backup.to_owned());
    let lines: Vec<String> = places.iter().map(|path| format!("{}\n", path.display())).collect();
    if let Err(error) = write_private(&data_dir.join(BACKUP_PLACES_FILE), &lines.concat()) {
        tracing::warn!(%error, "cannot record the location of the backup: the receipts of erasures may not name it");
    }
}

fn places(data_dir: &Path) -> Vec<PathBuf> {
    match std::fs::read_to_string(data_dir.join(BACKUP_PLACES_FILE)) {
        Ok(text) => text.lines().filter(|line| !line.is_empty()).map(PathBuf::from).collect(),
        // A restore and earlier releases record only one backup.
        Err(_) => noted_backup(data_dir).into_iter().collect(),
    }
}

/// A directory that erasures do not reach.
enum Place {
    /// Its backups, oldest first, each with the number of events of the requests that were finished before it.
    Backups(Vec<(PathBuf, BTreeMap<String, u64>)>),
    /// Its content is unknown, as that of a disk which is not mounted.
    Unread(PathBuf),
}

impl Place {
    fn of_backup(stores: &Stores, newest: PathBuf, control: &Control, me: NodeId) -> Place {
        let mut backups = newest.parent().and_then(|dir| stores.list(dir).ok()).unwrap_or_default();
        let is_foreign = |it: &Manifest| it.node != me.to_string() && it.cluster != control.cluster().to_string();
        backups.retain(|backup| backup.path == newest || !backup.manifest.as_ref().is_ok_and(is_foreign));
        if backups.is_empty() {
            return Place::Unread(newest);
        }
        let with_finished = |Backup { path, manifest, .. }| {
            let known = manifest.map(|manifest| manifest.erasures).unwrap_or_default();
            (path, known.into_iter().filter(|it| it.done).map(|it| (it.request, it.events)).collect())
        };
        Place::Backups(backups.into_iter().map(with_finished).collect())
    }

    /// Returns the path that a request's receipt must name, if any.
    fn path_for(&self, id: &RequestId, control: &Control, me: NodeId) -> Option<String> {
        match self {
            // The logs of a backup do not rule it out: it may have matching events that retention has deleted since.
            Place::Backups(backups) => {
                let events = control.erasures().request(id)?.events();
                let id = id.to_string();
                let newest = backups.iter().rfind(|(_, finished)| finished.get(&id).is_none_or(|it| *it < events));
                newest.map(|(path, _)| path.display().to_string())
            }
            // Earlier backups may lie beside it, so what was reported stands.
            Place::Unread(path) if finished_at(control, id, me).is_some_and(|at| is_made_after(path, at)) => {
                let reported = reported(control, id, me);
                let same = reported.iter().find(|known| Path::new(known) == path);
                same.or_else(|| reported.iter().find(|known| Path::new(known).parent() == path.parent())).cloned()
            }
            Place::Unread(path) => Some(path.display().to_string()),
        }
    }
}

/// Returns when this node destroyed the last event of a request.
fn finished_at(control: &Control, id: &RequestId, me: NodeId) -> Option<Timestamp> {
    let request = control.erasures().request(id)?;
    let receipt = control.erasures().receipts(id).get(&me)?;
    (receipt.held == 0 && receipt.covers(request)).then_some(receipt.at)
}

/// Judges by the time in the name of a backup, or of a directory of rescued events.
fn is_made_after(path: &Path, time: Timestamp) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    match name.strip_prefix(RESCUED_PREFIX) {
        Some(millis) => millis.parse::<i64>().is_ok_and(|millis| millis > time.millis()),
        None => Stamp::parse(&name).is_some_and(|stamp| stamp > Stamp::of(time)),
    }
}

fn reported<'a>(control: &'a Control, id: &RequestId, me: NodeId) -> &'a [String] {
    control.erasure_remains(id).map_or(&[], |remains| remains.files_of(&me))
}

/// Returns one backup of each known directory. A restored node has lost its list, but must not withdraw the reports of
/// backups that still exist.
fn known_backups(data_dir: &Path, control: &Control, me: NodeId) -> Vec<PathBuf> {
    let mut known = places(data_dir);
    let named: BTreeSet<&String> =
        control.erasures().requests().flat_map(|(id, _)| reported(control, id, me)).collect();
    for path in named.into_iter().map(Path::new).filter(|path| !path.starts_with(data_dir)) {
        if known.iter().all(|other| other.parent() != path.parent()) && (path.is_dir() || is_in_bucket(path)) {
            known.push(path.to_owned());
        }
    }
    known
}

fn rescued(data_dir: &Path) -> BTreeSet<PathBuf> {
    let entries = std::fs::read_dir(data_dir).into_iter().flatten().flatten();
    entries.filter(|it| it.file_name().to_string_lossy().starts_with(RESCUED_PREFIX)).map(|it| it.path()).collect()
}

/// Returns the reports that must precede the first receipts of these requests. It reads only the data directory, so that
/// a hanging disk of backups delays no erasure.
pub(crate) fn first_reports(data_dir: &Path, control: &Control, me: NodeId, requests: &[RequestId]) -> Vec<Op> {
    let paths = fitted(places(data_dir).iter().chain(&rescued(data_dir)).map(|path| path.display().to_string()));
    if paths.is_empty() {
        return Vec::new();
    }
    let closing = control.closing_requests();
    let is_due = |id: &&RequestId| {
        !closing.contains(*id) && finished_at(control, id, me).is_none() && reported(control, id, me).is_empty()
    };
    requests.iter().filter(is_due).map(|id| RemainsReport::Files(paths.clone()).about(*id)).collect()
}

/// Returns paths as a report has them.
fn fitted(paths: impl Iterator<Item = String>) -> Vec<String> {
    let mut paths = RemainsReport::fit(&paths.collect::<Vec<_>>());
    paths.sort();
    paths.dedup();
    paths
}

/// Returns the records that bring this node's reports up to date. This call blocks.
fn due_reports(data_dir: &Path, stores: &Stores, control: &Control, me: NodeId) -> Vec<Op> {
    if !control.active(&me) || control.erasures().requests().next().is_none() {
        return Vec::new();
    }
    let backups =
        known_backups(data_dir, control, me).into_iter().map(|newest| Place::of_backup(stores, newest, control, me));
    let all: Vec<Place> = backups.chain(rescued(data_dir).into_iter().map(Place::Unread)).collect();
    // These have no receipt of their own.
    let closing = control.closing_requests();
    let mut due = Vec::new();
    for (id, _) in control.erasures().requests().filter(|(id, _)| !closing.contains(id)) {
        let paths = fitted(all.iter().filter_map(|place| place.path_for(id, control, me)));
        if paths != reported(control, id, me) {
            due.push(RemainsReport::Files(paths).about(*id));
        }
    }
    due
}

/// Renews the reports when erasures or backups have changed.
pub(super) struct Reporter {
    pub(super) data_dir: PathBuf,
    pub(super) stores: Stores,
    pub(super) members: Arc<Members>,
    pub(super) admin: Admin,
    pub(super) backed_up: Arc<Notify>,
    /// The erasures at the last look, and its time.
    pub(super) looked: Option<(Erasures, Instant)>,
}

impl Worker for Reporter {
    async fn round(&mut self) -> Outcome {
        let control = self.members.snapshot();
        let me = self.members.me();
        let erasures = control.erasures().clone();
        // Listing a bucket costs money, so a change there is noticed only at the next backup.
        let is_directory = |path: &String| !is_in_bucket(Path::new(path));
        let names_any = erasures.requests().any(|(id, _)| reported(&control, id, me).iter().any(is_directory));
        let is_due = match &self.looked {
            Some((before, at)) => !before.is_same(&erasures) || (names_any && at.elapsed() >= LOOK_EVERY),
            None => true,
        };
        if is_due {
            let (data_dir, stores) = (self.data_dir.clone(), self.stores.clone());
            for op in blocking(move || due_reports(&data_dir, &stores, &control, me)).await? {
                tracing::debug!("reporting which backups may have erased events");
                self.admin.change(op).await?;
            }
            self.looked = Some((erasures, Instant::now()));
        }
        Ok(if names_any { Next::OnChangeOrAfter(LOOK_EVERY) } else { Next::OnChange })
    }

    async fn interruption(&mut self) {
        self.backed_up.notified().await;
        self.looked = None;
    }
}
