//! Persists the read position of every file of a source across restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use vigil_ingest::{DateOrder, Dates};
use vigil_os::Durability;

use super::find::{Files, FoundFile, Globs};
use super::gap::Gap;
use super::logs::Logs;
use super::mark::{FileId, Mark, SECOND, Stage, written};
use super::reading::Span;
use crate::error::SourceError;
use crate::limits::FILES_KNOWN_MAX;

/// Maximum number of truncated files remembered for matching copies. The latest are kept.
const TRUNCATED_MAX: usize = 1024;
/// Maximum number of reported gaps that the warning counts.
const GAPS_MAX: usize = 1024;

/// The read state of one source's files.
pub(super) struct Positions {
    path: PathBuf,
    known: BTreeMap<FileId, Mark>,
    truncated: Vec<Mark>,
    logs: Logs,
    /// Fully read files with an event that continues in another file: the mark to save until that event is stored, and
    /// the other file.
    held_back: BTreeMap<FileId, (Mark, FileId)>,
    /// Copies of such files, each with the mark of its original. They are not saved meanwhile, so that a restart finds
    /// them again and reads the event from them.
    copies: BTreeMap<FileId, Mark>,
    /// The globs that found the files.
    globs: Vec<String>,
    /// Since this source last ran, another one has taken over files from it.
    passed_on: bool,
    /// Whether the files have last shown the day before the month.
    day_first: Option<bool>,
    gaps: Gaps,
    as_of: Option<i64>,
    dirty: bool,
}

#[derive(Default, Serialize, Deserialize)]
struct Saved {
    globs: Vec<String>,
    #[serde(default)]
    passed_on: bool,
    files: Vec<Mark>,
    truncated: Vec<Mark>,
    /// Absent in state written by version 0.1.
    #[serde(default)]
    logs: Option<Logs>,
    day_first: Option<bool>,
    #[serde(default)]
    gaps: Gaps,
    /// They cover the lines that were read by this time, in nanoseconds since 1970. Backups read it.
    as_of: Option<i64>,
}

/// The latest gaps, each list with the oldest first.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Gaps {
    /// Those whose event is not stored yet.
    unstored: Vec<Gap>,
    stored: Vec<Gap>,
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
        Ok(Positions {
            path,
            known: saved.files.into_iter().map(|mark| (mark.id, mark)).collect(),
            truncated: saved.truncated,
            logs,
            held_back: BTreeMap::new(),
            copies: BTreeMap::new(),
            globs: saved.globs,
            passed_on: saved.passed_on,
            day_first: saved.day_first,
            gaps: saved.gaps,
            as_of: saved.as_of,
            dirty: false,
        })
    }

    /// Returns whether the source last ran with these globs.
    pub(super) fn knows(&self, globs: &Globs) -> bool {
        self.globs == globs.texts()
    }

    /// Sets the globs and forgets logs that they do not match. One that they match again goes on where it was.
    pub(super) fn read_by(&mut self, globs: &Globs) {
        if std::mem::take(&mut self.passed_on) || !self.knows(globs) {
            self.dirty = true;
            self.globs = globs.texts();
            self.logs.retain(|path| globs.match_file(path));
            // Release 0.2 recorded no times, and all its rotated files would count as unread.
            let mut read = self.progress();
            read.retain(|path, (written, _)| *written != 0 && globs.match_file(path));
            self.resume_logs(&read);
        }
    }

    /// Returns the globs whose files no other source has continued since.
    pub(super) fn followed(&self) -> &[String] {
        if self.passed_on { &[] } else { &self.globs }
    }

    /// Records that another source has taken over files, so that this one takes them back if it returns.
    pub(super) fn pass_on(&mut self) -> io::Result<()> {
        (self.passed_on, self.dirty) = (true, true);
        self.save()
    }

    /// Copies another source's positions for the paths that `globs` match and that are free, unless this source has got
    /// further there. Returns whether there were any.
    pub(super) fn take_over(&mut self, other: &Positions, globs: &Globs, is_free: impl Fn(&str) -> bool) -> bool {
        let own = self.progress();
        let mut taken = other.progress();
        taken.retain(|path, progress| globs.match_file(path) && is_free(path) && own.get(path) <= Some(progress));
        if taken.is_empty() {
            return false;
        }
        let is_taken = |mark: &Mark| taken.contains_key(&mark.path);
        self.known.retain(|_, mark| !is_taken(mark));
        self.truncated.retain(|mark| !is_taken(mark));
        self.truncated.extend(other.displaced().filter(|mark| is_taken(mark)).cloned());
        for mark in other.known().filter(|mark| is_taken(mark)) {
            // The two sources may know different files by one inode.
            if self.get(mark.id).is_some_and(|own| own.written > mark.written) {
                self.truncated.push(mark.clone());
            } else {
                self.truncated(mark.id);
                self.put(mark.clone());
            }
        }
        taken.keys().for_each(|path| self.logs.take_over(&other.logs, path));
        self.resume_logs(&taken);
        self.gaps.unstored.extend(other.unstored_gaps().iter().filter(|gap| taken.contains_key(&gap.path)).cloned());
        self.day_first = self.day_first.or(other.day_first);
        // After a mere renaming, `from_end` must not skip the files that have appeared since.
        if other.knows(globs) {
            self.read_by(globs);
        }
        self.dirty = true;
        true
    }

    /// Records the logs again that were forgotten when their paths were given up. Nothing has been read of them since.
    fn resume_logs(&mut self, progress: &BTreeMap<String, (i64, u64)>) {
        let mut paths = Vec::from_iter(progress);
        // A log comes before its rotated files, which are no logs themselves.
        paths.sort_by_key(|(path, _)| path.len());
        for (path, (written, _)) in paths {
            if !self.logs.has(path) && !self.logs.has_rotated(path) {
                self.logs.found(path, *written);
            }
        }
    }

    /// Returns how far each path has been read: the time of its latest file, and the bytes that are stored of that.
    fn progress(&self) -> BTreeMap<String, (i64, u64)> {
        let mut furthest = BTreeMap::new();
        for mark in self.known().chain(self.displaced()) {
            let progress = furthest.entry(mark.path.clone()).or_default();
            *progress = (mark.written, mark.size.saturating_sub(mark.unread_bytes())).max(*progress);
        }
        furthest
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

    /// Records that a log was found, or that another file now has its name. Returns whether it is new or has moved.
    pub(super) fn found_log(&mut self, path: &str, now: i64) -> bool {
        let is_new = self.logs.found(path, now);
        self.dirty |= is_new;
        is_new
    }

    /// Learns how rotation names files from those that are known by their content. Returns whether there is news.
    pub(super) fn learn_names(&mut self, found: &Files) -> bool {
        let mut has_news = false;
        for (id, file) in found {
            if let Some(mark) = self.known.get(id).filter(|mark| mark.path != file.path) {
                has_news |= self.logs.learn_name(&mark.path, &file.path);
            }
        }
        self.dirty |= has_news;
        has_news
    }

    /// Returns the inodes of all known files.
    pub(super) fn inodes(&self) -> BTreeSet<u64> {
        self.known.keys().map(|id| id.inode()).collect()
    }

    /// Returns whether a file that no glob matches was read under a log's name.
    pub(super) fn is_renamed(&self, id: FileId, file: &FoundFile) -> bool {
        self.get(id).is_some_and(|mark| {
            mark.path != file.path && mark.may_be_called(&file.path, &self.logs) && self.logs.has(&mark.path)
        })
    }

    pub(super) fn get(&self, id: FileId) -> Option<&Mark> {
        self.known.get(&id)
    }

    /// Yields the marks of the files that last had their id.
    pub(super) fn known(&self) -> impl Iterator<Item = &Mark> {
        self.known.values()
    }

    /// Yields the marks of files that were truncated, or whose inode another file has got. The oldest comes first.
    pub(super) fn displaced(&self) -> impl DoubleEndedIterator<Item = &Mark> {
        self.truncated.iter()
    }

    /// Returns whether another file, or other content, has taken the id of a known one.
    pub(super) fn is_replaced(&self, id: FileId, file: &File, path: &str) -> io::Result<bool> {
        let Some(mark) = self.get(id) else { return Ok(false) };
        let is_stranger = path != mark.path && !self.logs.may_be_rotated(path, &mark.path);
        // Equal content does not show that a reused inode is the same file.
        let is_in_doubt = mark.is_empty() || mark.stage == Stage::Closed && mark.written != 0;
        let is_other = is_stranger && is_in_doubt && written(&file.metadata()?) != mark.written;
        Ok(is_other || !mark.is_of(file)?)
    }

    pub(super) fn set_stage(&mut self, id: FileId, stage: Stage) {
        if let Some(mark) = self.known.get_mut(&id) {
            self.dirty |= std::mem::replace(&mut mark.stage, stage) != stage;
        }
    }

    /// Like [`Positions::set_stage`], for a mark that may have been displaced.
    pub(super) fn move_to_stage(&mut self, mark: &Mark, stage: Stage) {
        self.replace(mark, Mark { stage, ..mark.clone() });
    }

    fn replace(&mut self, old: &Mark, new: Mark) {
        let mut marks = self.known.get_mut(&old.id).into_iter().chain(&mut self.truncated);
        if let Some(mark) = marks.find(|mark| *mark == old) {
            *mark = new;
            self.dirty = true;
        }
    }

    pub(super) fn add_gap(&mut self, gap: Gap) {
        self.gaps.unstored.push(gap);
        keep_latest(&mut self.gaps.unstored, FILES_KNOWN_MAX);
        self.dirty = true;
    }

    pub(super) fn unstored_gaps(&self) -> &[Gap] {
        &self.gaps.unstored
    }

    /// Records that the events of all gaps are stored.
    pub(super) fn stored_gaps(&mut self) {
        self.dirty |= !self.gaps.unstored.is_empty();
        self.gaps.stored.append(&mut self.gaps.unstored);
        keep_latest(&mut self.gaps.stored, GAPS_MAX);
    }

    /// Forgets the gaps found before `time`. Returns the latest of the others, and their number.
    pub(super) fn gaps_since(&mut self, time: i64) -> Option<(&Gap, usize)> {
        let Gaps { unstored, stored } = &mut self.gaps;
        stored.retain(|gap| gap.found >= time);
        Some((unstored.last().or(stored.last())?, unstored.len() + stored.len()))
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
            keep_latest(&mut self.truncated, TRUNCATED_MAX);
        }
    }

    /// Records that a file's copy was found and is now tracked itself. Forgets a short original, since its content may
    /// be written again and the next copy would belong to another file.
    pub(super) fn found_copy(&mut self, copy: FileId, original: &Mark) {
        self.note_copy(copy, original);
        match self.truncated.iter().rposition(|mark| mark == original) {
            Some(at) => drop(self.truncated.remove(at)),
            // The copy has taken over the pending lines.
            None if original.is_distinctive() => {
                self.replace(original, Mark { stage: Stage::Closed, waiting: Vec::new(), ..original.clone() })
            }
            None => drop(self.known.remove(&original.id)),
        }
        self.dirty = true;
    }

    /// Records that a copy with only the start of a file was found. `waiting` are the pending lines that it lacks.
    pub(super) fn found_earlier_copy(&mut self, copy: FileId, original: &Mark, waiting: Vec<Span>) {
        self.note_copy(copy, original);
        // Whatever else was written between the copy and the truncation, rotation itself has destroyed.
        let is_over = original.stage == Stage::Live && self.truncated.contains(original);
        let stage = if is_over { Stage::Rotated } else { original.stage };
        self.replace(original, Mark { waiting, stage, ..original.clone() });
    }

    fn note_copy(&mut self, copy: FileId, original: &Mark) {
        let first = self.copies.get(&original.id).unwrap_or(original).clone();
        self.copies.insert(copy, first);
    }

    /// Returns whether an earlier position in the same text is held back. After a truncation, an id stands for another.
    fn is_held(&self, mark: &Mark) -> bool {
        self.held_back
            .get(&mark.id)
            .is_some_and(|(held, _)| held.opening == mark.opening && held.written <= mark.written)
    }

    /// Returns the known and the displaced marks as they were before the files that are held back got further.
    fn durable_marks(&self) -> (BTreeMap<FileId, Mark>, Vec<Mark>) {
        let mut known = self.known.clone();
        known.extend(self.held_back.iter().map(|(id, (held, _))| (*id, held.clone())));
        known.retain(|id, _| !self.copies.get(id).is_some_and(|original| self.is_held(original)));
        (known, self.truncated.iter().filter(|mark| !self.is_held(mark)).cloned().collect())
    }

    /// Freezes the saved position of file `id` until [`Positions::release`], because one of its events continues in
    /// file `next`. A restart then reads the whole event.
    pub(super) fn hold_back(&mut self, id: FileId, next: FileId) {
        self.pass_held(id, next);
        if let Some(mark) = self.known.get(&id) {
            self.hold(mark.clone(), next);
        }
    }

    /// Like [`Positions::hold_back`], for a position that the file has left already.
    pub(super) fn hold(&mut self, mark: Mark, next: FileId) {
        self.held_back.entry(mark.id).or_insert((mark, next));
    }

    /// Records that the event which continued in file `id` now continues in file `next`.
    pub(super) fn pass_held(&mut self, id: FileId, next: FileId) {
        self.held_back.values_mut().filter(|(_, held_for)| *held_for == id).for_each(|held| held.1 = next);
    }

    /// Releases the positions that are held back, except for the files whose continued event is not stored yet.
    pub(super) fn release(&mut self, is_pending: impl Fn(FileId) -> bool) {
        let before = self.held_back.len();
        self.held_back.retain(|_, (_, held_for)| is_pending(*held_for));
        self.dirty |= self.held_back.len() != before;
        self.copies = std::mem::take(&mut self.copies).into_iter().filter(|(_, mark)| self.is_held(mark)).collect();
    }

    /// Reverts to the state that a restart would load. Returns pairs of a file and the predecessor whose event it
    /// continues.
    pub(super) fn go_back(&mut self) -> Vec<(FileId, FileId)> {
        (self.known, self.truncated) = self.durable_marks();
        self.copies.clear();
        std::mem::take(&mut self.held_back).into_iter().map(|(id, (_, next))| (next, id)).collect()
    }

    /// Like [`Positions::save`], when all lines that were read by `now` are accounted for.
    pub(super) fn save_as_of(&mut self, now: i64) -> io::Result<()> {
        self.as_of = Some(now);
        self.save()
    }

    /// Saves the positions if they changed, replacing the old file atomically.
    pub(super) fn save(&mut self) -> io::Result<()> {
        if !self.dirty {
            return Ok(());
        }
        self.forget();
        let (known, truncated) = self.durable_marks();
        let saved = Saved {
            globs: self.globs.clone(),
            passed_on: self.passed_on,
            files: known.into_values().collect(),
            truncated,
            logs: Some(self.logs.clone()),
            day_first: self.day_first,
            gaps: self.gaps.clone(),
            as_of: self.as_of,
        };
        vigil_os::replace(&self.path, &serde_json::to_vec(&saved)?, vigil_os::ORDINARY, Durability::Durable)?;
        self.dirty = false;
        Ok(())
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

fn keep_latest<T>(items: &mut Vec<T>, most: usize) {
    items.drain(..items.len().saturating_sub(most));
}
