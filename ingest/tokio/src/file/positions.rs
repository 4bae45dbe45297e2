//! Persists the read position of every file of a source across restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use vigil_ingest::{DateOrder, Dates};
use vigil_os::Durability;

use super::find::{self, FoundFile};
use super::logs::Logs;
use super::mark::{FileId, Mark, Print, SECOND};
use super::{input, names};
use crate::error::SourceError;
use crate::limits::FILES_KNOWN_MAX;

/// Maximum number of truncated files remembered for matching copies. The latest are kept.
const TRUNCATED_MAX: usize = 1024;

/// The read state of one source's files.
pub(super) struct Positions {
    path: PathBuf,
    known: BTreeMap<FileId, Mark>,
    truncated: Vec<Mark>,
    logs: Logs,
    /// Fully read files with an event that continues in another file: the mark to save until that event is stored, and
    /// the other file.
    held_back: BTreeMap<FileId, (Mark, FileId)>,
    /// The globs that found the files.
    globs: Vec<String>,
    /// Whether the files have last shown the day before the month.
    day_first: Option<bool>,
    dirty: bool,
}

#[derive(Default, Serialize, Deserialize)]
struct Saved {
    globs: Vec<String>,
    files: Vec<Mark>,
    truncated: Vec<Mark>,
    /// Absent in state written by version 0.1.
    #[serde(default)]
    logs: Option<Logs>,
    day_first: Option<bool>,
}

impl Saved {
    /// Derives the logs from the file positions. Files rotated before a log was last seen are not read.
    fn logs(&self) -> Logs {
        let mut logs = Logs::default();
        for mark in self.files.iter().chain(&self.truncated) {
            let seen = (mark.seen + 1) * SECOND;
            logs.found(&mark.path, seen);
            logs.skip_until(&mark.path, seen);
        }
        logs
    }
}

impl Positions {
    /// Loads the positions. A missing state file gives an empty set.
    pub(super) fn load(state: &Path, source: &str) -> Result<Positions, SourceError> {
        let path = state.join(format!("{source}.json"));
        let mut saved = match fs::read(&path) {
            Ok(bytes) => serde_json::from_slice(&bytes)
                .map_err(|source| SourceError::DamagedState { path: path.clone(), source })?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Saved::default(),
            Err(source) => return Err(SourceError::State { path, source }),
        };
        let logs = saved.logs.take().unwrap_or_else(|| saved.logs());
        let known = saved.files.into_iter().map(|mark| (mark.id, mark)).collect();
        let truncated = saved.truncated;
        let held_back = BTreeMap::new();
        Ok(Positions {
            path,
            known,
            truncated,
            logs,
            held_back,
            globs: saved.globs,
            day_first: saved.day_first,
            dirty: false,
        })
    }

    /// Returns whether the source last ran with these globs.
    pub(super) fn knows(&self, globs: &[String]) -> bool {
        self.globs == globs
    }

    /// Sets the globs and forgets logs that they do not match.
    pub(super) fn read_by(&mut self, globs: &[String]) {
        if self.globs != globs {
            self.dirty = true;
            self.globs = globs.to_vec();
            self.logs.retain(|path| find::names(globs, path));
        }
    }

    /// Records the order of day and month that the source has learned, or restores it after a restart or a reload.
    pub(super) fn sync_date_order(&mut self, dates: &Dates) {
        let Dates::Remembered(shared) = dates else { return };
        match (shared.get(), self.day_first) {
            (Some(learned), saved) => {
                self.day_first = Some(learned == DateOrder::Day);
                self.dirty |= self.day_first != saved;
            }
            (None, Some(day_first)) => shared.set(if day_first { DateOrder::Day } else { DateOrder::Month }),
            (None, None) => {}
        }
    }

    pub(super) fn logs(&self) -> &Logs {
        &self.logs
    }

    /// Records that a log was found, or that another file now has its name.
    pub(super) fn found_log(&mut self, path: &str, now: i64) {
        self.dirty |= self.logs.found(path, now);
    }

    /// Returns the inodes of all known files.
    pub(super) fn inodes(&self) -> BTreeSet<u64> {
        self.known.keys().map(|id| id.inode()).collect()
    }

    /// Returns whether a file that no glob matches was read under a log's name, or may be a copy of a truncated file.
    pub(super) fn concerns(&self, id: FileId, file: &FoundFile) -> bool {
        let is_renamed =
            |mark: &Mark| mark.path != file.path && mark.may_be_called(&file.path) && self.logs.has(&mark.path);
        let may_be_copy = |mark: &Mark| file.written >= mark.seen * SECOND && names::is_rotated(&file.path, &mark.path);
        self.get(id).is_some_and(is_renamed) || self.truncated.iter().any(may_be_copy)
    }

    pub(super) fn get(&self, id: FileId) -> Option<&Mark> {
        self.known.get(&id)
    }

    /// Returns whether the file with this id still has the content that was read. If not, records it as truncated,
    /// since a copy may appear.
    pub(super) fn check(&mut self, id: FileId, file: &File) -> io::Result<Option<bool>> {
        let same = self.get(id).map(|mark| mark.is_of(file)).transpose()?;
        if same == Some(false) {
            self.truncated(id);
        }
        Ok(same)
    }

    pub(super) fn put(&mut self, mark: Mark) {
        self.dirty |= self.known.get(&mark.id) != Some(&mark);
        self.known.insert(mark.id, mark);
    }

    /// Records that a file still exists.
    pub(super) fn seen(&mut self, id: FileId, now: i64) {
        if let Some(mark) = self.known.get_mut(&id) {
            mark.seen = now;
        }
    }

    /// Records that a file was truncated or replaced; a copy of it may appear.
    pub(super) fn truncated(&mut self, id: FileId) {
        if let Some(mark) = self.known.remove(&id) {
            self.dirty = true;
            self.truncated.push(mark);
            let over = self.truncated.len().saturating_sub(TRUNCATED_MAX);
            self.truncated.drain(..over);
        }
    }

    /// Updates a truncated file's mark to offset `at`, preceded by `tail`, so that a copy is read from there.
    pub(super) fn truncated_after(&mut self, id: FileId, at: u64, tail: Print) {
        if let Some(mark) = self.truncated.iter_mut().rfind(|mark| mark.id == id) {
            mark.at = at;
            mark.tail = tail;
            self.dirty = true;
            // The pending lines move with the decoder state.
            mark.waiting.clear();
        }
    }

    /// Returns whether this file was truncated and `copy` is a plausible name for its copy.
    pub(super) fn was_truncated(&self, mark: &Mark, copy: &str) -> bool {
        names::is_rotated(copy, &mark.path) && self.truncated.contains(mark)
    }

    /// Returns the vanished or truncated files that a new file may be a copy of, longest first.
    pub(super) fn originals(&self, head: &[u8], file: &FoundFile, there: impl Fn(FileId) -> bool) -> Vec<Mark> {
        let path = &file.path;
        // A new file with the same content as a short vanished one is certainly a copy only if it is compressed, or
        // if it took that file's place and continues it, as after rsync or an editor.
        let is_copied = |mark: &Mark| (mark.is_distinctive() || input::is_packed(path)) && mark.may_be_of(head, path);
        let is_continued =
            |mark: &Mark| mark.path == *path && (1..file.size).contains(&mark.at) && mark.begins_like(head);
        let gone = self.known.values().filter(|mark| !there(mark.id) && (is_copied(mark) || is_continued(mark)));
        let truncated = self.truncated.iter().rev().filter(|mark| mark.may_be_of(head, path));
        let mut found: Vec<Mark> = gone.chain(truncated).cloned().collect();
        found.sort_by_key(|mark| std::cmp::Reverse(mark.at));
        found
    }

    /// Returns the known files that start with these bytes.
    pub(super) fn resembling(&self, head: &[u8], path: &str) -> Vec<Mark> {
        self.known.values().filter(|mark| mark.may_be_of(head, path)).cloned().collect()
    }

    /// Records that a file's copy was found and is now tracked itself. Forgets a short original, since its content may
    /// be written again and the next copy would belong to another file.
    pub(super) fn found_copy(&mut self, original: &Mark) {
        match self.truncated.iter().rposition(|mark| mark == original) {
            Some(at) => drop(self.truncated.remove(at)),
            None if original.is_distinctive() => return,
            None => drop(self.known.remove(&original.id)),
        }
        self.dirty = true;
    }

    /// Freezes the saved position of file `id` until [`Positions::release`], because one of its events continues in
    /// file `next`. A restart then reads the whole event.
    pub(super) fn hold_back(&mut self, id: FileId, next: FileId) {
        self.held_back.values_mut().filter(|(_, held_for)| *held_for == id).for_each(|held| held.1 = next);
        if let Some(mark) = self.known.get(&id) {
            self.held_back.entry(id).or_insert_with(|| (mark.clone(), next));
        }
    }

    /// Releases the positions held back for file `next`, whose continued event is now stored.
    pub(super) fn release(&mut self, next: FileId) {
        let before = self.held_back.len();
        self.held_back.retain(|_, (_, held_for)| *held_for != next);
        self.dirty |= self.held_back.len() != before;
    }

    /// Reverts to the state that a restart would load. Returns pairs of a file and the predecessor whose event it
    /// continues.
    pub(super) fn go_back(&mut self) -> Vec<(FileId, FileId)> {
        let held_back = std::mem::take(&mut self.held_back);
        let begun = held_back.iter().map(|(id, (_, next))| (*next, *id)).collect();
        self.known.extend(held_back.into_iter().map(|(id, (mark, _))| (id, mark)));
        begun
    }

    /// Saves the positions if they changed, replacing the old file atomically.
    pub(super) fn save(&mut self) -> io::Result<()> {
        if !self.dirty {
            return Ok(());
        }
        self.forget();
        let saved = Saved {
            globs: self.globs.clone(),
            files: self.known.values().map(|mark| self.written(mark)).cloned().collect(),
            truncated: self.truncated.clone(),
            logs: Some(self.logs.clone()),
            day_first: self.day_first,
        };
        vigil_os::replace(&self.path, &serde_json::to_vec(&saved)?, vigil_os::ORDINARY, Durability::Durable)?;
        self.dirty = false;
        Ok(())
    }

    fn written<'m>(&'m self, mark: &'m Mark) -> &'m Mark {
        self.held_back.get(&mark.id).map_or(mark, |(held, _)| held)
    }

    /// Forgets the least recently seen files if there are too many.
    fn forget(&mut self) {
        let over = self.known.len().saturating_sub(FILES_KNOWN_MAX);
        if over > 0 {
            let mut oldest: Vec<(i64, FileId)> = self.known.values().map(|mark| (mark.seen, mark.id)).collect();
            oldest.sort_unstable();
            oldest.truncate(over);
            for (seen, id) in oldest {
                if let Some(mark) = self.known.remove(&id) {
                    // The file may still exist and has already been read.
                    self.logs.skip_until(&mark.path, (seen + 1) * SECOND);
                }
            }
        }
        if self.logs.len() > FILES_KNOWN_MAX {
            let read: BTreeSet<&str> = self.known.values().map(|mark| mark.path.as_str()).collect();
            self.logs.retain(|path| read.contains(path));
        }
    }
}
