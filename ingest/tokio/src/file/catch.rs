//! Holds files open from the first notice of them until a scan has dealt with them, which may be after their deletion.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::sync::atomic::Ordering;
use std::time::Instant;

use super::find::{Files, FoundFile};
use super::gap::Gap;
use super::mark::{FileId, Stage};
use super::scan::{Obstacle, QUIET_FOR};
use super::{GONE_AFTER, Watcher};

/// Caught files take at most one descriptor for this many that the source may read at once.
const CAUGHT_SHARE: usize = 4;

/// A file that is open, but not yet being read.
pub(super) struct Caught {
    path: String,
    pub(super) file: File,
    since: Instant,
}

impl Watcher {
    /// Acts on the notices of the file system.
    pub(super) fn take_news(&mut self) {
        let news = self.arrivals.take_news(&self.globs);
        self.wants_scan |= news.calls_for_scan;
        for id in news.deleted_untouched {
            self.positions.set_stage(id, Stage::Rotated);
        }
        for path in news.missed {
            // Rotation makes and removes files whose lines are elsewhere.
            if !self.positions.logs().has_rotated(&path) && !is_of_editor(&path) {
                self.report(Gap { path, offset: 0, bytes: 0, found: self.seconds() });
            }
        }
        for (id, path) in &news.woken {
            // This is as prompt as a look at an open file. The scan deals with any error.
            if let Ok(metadata) = fs::metadata(path) {
                self.is_replaced(*id, &FoundFile::new(path, &metadata), QUIET_FOR);
            }
        }
        let room = self.open_max.load(Ordering::Relaxed).div_ceil(CAUGHT_SHARE);
        let since = self.now();
        let confinement = self.job.source().spec.confinement.as_ref();
        let mut catch = |path: &str, first_path: &str| {
            if self.caught.len() >= room {
                return false;
            }
            match FoundFile::open_at(path, confinement).and_then(|file| Ok((FileId::of(&file.metadata()?), file))) {
                Ok((id, file)) => {
                    let caught = Caught { path: first_path.to_owned(), file, since };
                    self.caught.entry(id).or_insert(caught);
                    true
                }
                // The notice of its removal follows. A scan reports any other error.
                Err(error) => error.kind() != ErrorKind::NotFound,
            }
        };
        for (_, path) in &news.woken {
            catch(path, path);
        }
        // What rotation makes is a copy, or was open under its earlier name.
        let logs = self.positions.logs();
        self.arrivals.offer_new_files(|path, first_path| logs.has_rotated(first_path) || catch(path, first_path));
    }

    /// Returns whether the notices show that the log has got exactly one new file of late.
    pub(super) fn has_one_new_file(&self, log: &str) -> bool {
        self.is_attentive() && self.caught.values().filter(|caught| caught.path == log).count() == 1
    }

    /// Adds the caught files that the scan has not found under any name.
    pub(super) fn add_caught(&mut self, found: &mut Files) {
        self.caught.retain(|id, _| !self.open.contains_key(id));
        for (id, Caught { path, file, .. }) in &self.caught {
            match file.metadata() {
                Ok(metadata) => {
                    found
                        .entry(*id)
                        .or_insert_with(|| FoundFile { has_name: false, ..FoundFile::new(path, &metadata) });
                }
                Err(error) => self.job.note(&format!("{path}: {error}")),
            }
        }
    }

    /// Lets go of the files that are being read or have a name. Reports those that got no turn in time.
    pub(super) fn release_caught(&mut self, found: &Files) {
        let now = self.now();
        for (id, caught) in std::mem::take(&mut self.caught) {
            let Some(file) = found.get(&id).filter(|_| !self.open.contains_key(&id)) else { continue };
            let is_marked = self.positions.get(id).is_some();
            if file.has_name && is_marked && !self.is_changed(id, file) {
                continue;
            }
            let is_twin = self.seen.get(&id).is_some_and(|seen| matches!(seen.obstacle, Some(Obstacle::Twin(_))));
            let is_too_late = self.job.is_stopping() && self.next_to_open.is_some();
            // After a break, a scan cannot tell a copy from a new file until the open files have been looked at.
            if !is_too_late && (now - caught.since < GONE_AFTER || !file.has_name && !self.is_attentive()) {
                self.caught.insert(id, caught);
            } else if !file.has_name && !is_marked && !is_twin && file.size > 0 {
                self.report(Gap { path: caught.path, offset: 0, bytes: file.size, found: self.seconds() });
            }
        }
    }
}

/// Whether an editor makes such a file for a moment while it saves another. Vim tries whether it may write `4913`.
fn is_of_editor(path: &str) -> bool {
    ["~", ".swp", ".swx", "/4913"].iter().any(|ending| path.ends_with(ending))
}
