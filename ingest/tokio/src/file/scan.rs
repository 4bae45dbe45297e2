//! Scans for files to open, and links each to the predecessor whose event it may continue.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::Path;
use std::time::{Duration, Instant};

use super::find::{self, FoundFile, Matches};
use super::follow::{Follow, Predecessor};
use super::mark::{FileId, Mark, SECOND};
use super::open::{self, OpenContext, Start};
use super::{SCAN, Watcher, input};

/// How long a file that grows with another's content is treated as a possible copy in progress.
const COPIED_WITHIN: Duration = Duration::from_secs(300);

/// Maximum time a file waits for its predecessor to be read to its end.
const BEFORE_WITHIN: Duration = Duration::from_secs(5);

/// How many unreadable paths the status names.
const PROBLEMS_NAMED: usize = 5;

/// State of a file at the last scan.
pub(super) struct Seen {
    /// Size in bytes. A compressed file is not read while it grows.
    size: u64,
    /// When it was first found, and when its size last changed.
    since: Instant,
    changed: Instant,
    /// Modification time in nanoseconds since 1970.
    written: i64,
    /// It could not be read in its current state.
    pub(super) failed: bool,
}

type Files = BTreeMap<FileId, FoundFile>;

impl Watcher {
    /// Scans for files and opens those with new data.
    pub(super) fn scan(&mut self) {
        let globs = self.job.source().spec.paths.clone();
        self.arrivals.watch(&globs);
        let Matches { mut found, problems, unmatched } = find::files(&globs);
        problems.iter().for_each(|problem| self.job.note(problem));
        self.problems = [problems, unmatched].concat();
        self.open.values_mut().for_each(|follow| follow.found = found.contains_key(&follow.id));
        let from_end = std::mem::take(&mut self.from_end);
        if from_end {
            self.skip_old(&found);
        }
        self.positions.read_by(&globs);
        self.note_logs(&found, from_end);
        self.notice_truncated(&found);
        self.assign(&mut found);
        let beside = self.beside(&found);
        beside.iter().for_each(|(id, file)| self.close_if_replaced(*id, file));
        found.extend(beside);
        // The share of descriptors shrinks when a source is added.
        self.make_place(0);
        // Open copies first: a truncated file's incomplete event continues there.
        self.open_new(&found);
        self.resolve_truncated();
        self.open_new(&found);
        self.chain();
        let now = self.seconds();
        found.iter().filter(|(_, file)| !file.outside).for_each(|(id, _)| self.positions.seen(*id, now));
        self.remember(found);
        self.report_problems();
        self.first = false;
    }

    fn handle_of(&self, file: &FoundFile) -> std::io::Result<File> {
        open::open(&file.path, self.job.source().spec.confinement.as_ref())
    }

    fn report_problems(&mut self) {
        let problems: BTreeSet<String> = self.problems.drain(..).collect();
        let mut named: Vec<String> = problems.iter().take(PROBLEMS_NAMED).cloned().collect();
        if problems.len() > named.len() {
            named.push(format!("and {} more", problems.len() - named.len()));
        }
        let description = (!named.is_empty()).then(|| named.join(", "));
        if let Some(paths) = &description
            && self.job.counts().unread_paths().is_none()
        {
            tracing::warn!(source = self.job.source().spec.name, paths, "some paths cannot be read");
        }
        self.job.counts().set_unread_paths(description);
    }

    /// Skips the existing content of files that were never read, however late they are opened.
    fn skip_old(&mut self, found: &Files) {
        let now = self.seconds();
        for (id, file) in found {
            if self.positions.get(*id).is_some() {
                continue;
            }
            let packed = input::is_packed(&file.path);
            match self.handle_of(file).and_then(|open| Mark::at_end(&open, &file.path, packed, now)) {
                Ok(mark) => self.positions.put(mark),
                Err(error) => self.job.note(&format!("{}: {error}", file.path)),
            }
        }
    }

    /// Records when following each log started.
    fn note_logs(&mut self, found: &Files, from_end: bool) {
        // A container may have started and rotated its log while this node was down.
        let reads_earlier_rotations = self.job.source().spec.kubernetes.is_some() && !from_end;
        let since = if reads_earlier_rotations { 0 } else { self.job.now().0 };
        for (_, file) in found.iter().filter(|(id, _)| !self.seen.contains_key(id)) {
            self.positions.found_log(&file.path, since);
        }
    }

    /// Records files that lost the content that was read, since copies of them may appear.
    fn notice_truncated(&mut self, found: &Files) {
        for follow in self.open.values().filter(|follow| follow.is_truncated()) {
            follow.note_truncated(&mut self.positions);
        }
        for (id, file) in found {
            match self.open.get(id) {
                None => drop(self.is_replaced(*id, file)),
                Some(rotated) if rotated.log() != file.path => self.close_if_replaced(*id, file),
                Some(_) => {}
            }
        }
    }

    /// Returns whether a file differs from the one that was read. If so, the old one is remembered only for matching
    /// copies.
    fn is_replaced(&mut self, id: FileId, file: &FoundFile) -> bool {
        self.positions.get(id).is_some()
            && self.is_changed(id, file)
            // Errors are reported when the file is opened again.
            && matches!(self.handle_of(file).and_then(|open| self.positions.check(id, &open)), Ok(Some(false)))
    }

    /// Assigns files that were rotated before being read to their logs.
    fn assign(&self, found: &mut Files) {
        let directories = self.positions.logs().by_directory();
        for (_, file) in found.iter_mut().filter(|(id, _)| self.positions.get(**id).is_none()) {
            let directory = Path::new(&file.path).parent().and_then(Path::to_str).unwrap_or_default();
            file.log = directories.get(directory).and_then(|logs| logs.log_of(file));
        }
    }

    /// Returns files that no glob matches but that rotation may have left unread.
    fn beside(&self, found: &Files) -> Files {
        let mut beside = Files::new();
        let inodes = self.positions.inodes();
        for (directory, logs) in self.positions.logs().by_directory() {
            let is_wanted = |name: &str, inode| inodes.contains(&inode) || logs.may_have(name);
            let others = find::within(directory, is_wanted).into_iter().filter(|(id, _)| !found.contains_key(id));
            for (id, file) in others {
                let log = logs.log_of(&file);
                if log.is_some() || self.positions.concerns(id, &file) {
                    beside.insert(id, FoundFile { log, outside: true, ..file });
                }
            }
        }
        beside
    }

    /// Closes the old handle of a replaced file so that the new one is read. Rotation overwrites older copies, and file
    /// systems reuse inodes.
    fn close_if_replaced(&mut self, id: FileId, file: &FoundFile) {
        let is_truncated = self.open.get(&id).is_some_and(Follow::is_truncated);
        if (is_truncated || self.is_replaced(id, file))
            && let Some(mut follow) = self.open.remove(&id)
        {
            follow.finish(&self.job, &mut self.gather);
        }
    }

    fn open_new(&mut self, files: &Files) {
        let Some(first) = self.next_to_open.take().or_else(|| files.keys().next().copied()) else { return };
        for (id, file) in files.range(first..).chain(files.range(..first)) {
            if self.open.contains_key(id) || !self.has_news(*id, file) {
                continue;
            }
            if !self.make_place(1) {
                self.next_to_open = Some(*id);
                return;
            }
            self.open_file(*id, file, files);
        }
    }

    fn has_news(&self, id: FileId, file: &FoundFile) -> bool {
        (!input::is_packed(&file.path) || self.is_settled(id, file)) && self.is_changed(id, file)
    }

    /// Returns whether the file may have unread data.
    fn is_changed(&self, id: FileId, file: &FoundFile) -> bool {
        let Some(mark) = self.positions.get(id) else { return file.size > 0 };
        // A file modified since it was last seen may have been replaced or rewritten.
        let is_written =
            || self.seen.get(&id).map_or(file.written >= mark.seen * SECOND, |seen| seen.written != file.written);
        let is_left = if mark.packed { !mark.done } else { file.size != mark.at || !mark.waiting.is_empty() };
        is_left || is_written()
    }

    /// Returns whether a compressed file is complete and not known to be unreadable.
    fn is_settled(&self, id: FileId, file: &FoundFile) -> bool {
        match self.seen.get(&id) {
            Some(seen) => !seen.failed && !self.grows(id, file),
            // Compression finishes by setting the original's modification time.
            None => self.job.now().0 - file.written > SCAN.as_nanos() as i64,
        }
    }

    /// Returns whether the file's size changed recently.
    fn grows(&self, id: FileId, file: &FoundFile) -> bool {
        self.seen.get(&id).is_none_or(|seen| seen.size != file.size || self.now() - seen.changed < SCAN)
    }

    fn open_file(&mut self, id: FileId, file: &FoundFile, files: &Files) {
        let young = self.seen.get(&id).is_none_or(|seen| self.now() - seen.since < COPIED_WITHIN);
        let grows = young && self.grows(id, file);
        let name_of = |id: FileId| files.get(&id).map(|file| file.path.clone());
        let confinement = self.job.source().spec.confinement.clone();
        let now = self.seconds();
        let finding = OpenContext { file, confinement: confinement.as_ref(), now, grows, name_of: &name_of };
        let opened = match Start::find(&finding, &mut self.positions) {
            Ok(Some(start)) if start.id == id => self.follow(start, file).map(|()| true),
            // The next scan decides: another file now has the name, or this one may be a copy in progress.
            Ok(_) => Ok(false),
            Err(error) => Err(error),
        };
        if let Err(error) = &opened {
            let problem = format!("{}: {error}", file.path);
            self.job.note(&problem);
            self.problems.push(problem);
        }
        if !matches!(opened, Ok(true)) {
            // Do not decompress the file again until it changes.
            self.seen.entry(id).and_modify(|seen| seen.failed = true);
        }
    }

    fn follow(&mut self, start: Start, file: &FoundFile) -> std::io::Result<()> {
        let id = start.id;
        let original = start.original.clone();
        let begins = start.at == 0;
        tracing::debug!(source = self.job.source().spec.name, path = file.path, offset = start.at, "following a file");
        let mut follow = Follow::new(start, &file.path, &self.job, &mut self.gather)?;
        follow.found = !file.outside;
        // A copy continues its original, not a predecessor.
        follow.is_new = original.is_none() && (self.first || begins);
        if let Some(original) = original {
            match self.open.get_mut(&original.id) {
                Some(truncated) if truncated.is_truncated() && truncated.read_to() == original.at => {
                    follow.replace(truncated, &self.job);
                    self.copies.insert(original.id, id);
                }
                // The original is gone, and the copy has the unread data.
                Some(gone) if !gone.found && (gone.has_rest() || !gone.is_at_end()) => {
                    drop(self.open.remove(&original.id));
                }
                None if self.seen.contains_key(&original.id) => drop(self.copies.insert(original.id, id)),
                _ => {}
            }
            self.positions.found_copy(&original);
        }
        follow.keep(self.seconds(), &mut self.positions)?;
        self.open.insert(id, follow);
        Ok(())
    }

    /// Restarts truncated files: from scratch if a copy has their incomplete event, otherwise keeping that event.
    fn resolve_truncated(&mut self) {
        let truncated: Vec<FileId> =
            self.open.values().filter(|follow| follow.is_truncated()).map(|follow| follow.id).collect();
        let now = self.gather.clock();
        for id in truncated {
            let follow = self.open.get_mut(&id).expect("it was just seen");
            if !self.copies.contains_key(&id) && follow.is_unfinished() {
                if let Err(error) = follow.begin_again(&self.job, now) {
                    self.job.note(&format!("{}: {error}", follow.path()));
                    follow.give_up();
                }
                continue;
            }
            follow.finish(&self.job, &mut self.gather);
            self.open.remove(&id);
        }
    }

    /// Links each newly opened file to the predecessor whose last event it may continue.
    fn chain(&mut self) {
        let copies = self.copies.values().filter_map(|copy| self.open.get(copy));
        let copied: BTreeSet<String> = copies.map(|copy| copy.log().to_owned()).collect();
        let new = self.open.values_mut().filter_map(|follow| std::mem::take(&mut follow.is_new).then_some(follow.id));
        for id in new.collect::<Vec<FileId>>() {
            let copy = self.copies.remove(&id);
            if let Some(before) = self.earlier(&self.open[&id], copy) {
                let is_copy = copy.is_some() || copied.contains(self.open[&id].log());
                self.open.get_mut(&before).expect("it is open").expect_next();
                self.open.get_mut(&id).expect("it is open").before = Some(Predecessor { id: before, is_copy });
            }
        }
    }

    /// Returns the previous file of the same log, or the copy of this file, if it is still open.
    fn earlier(&self, new: &Follow, copy: Option<FileId>) -> Option<FileId> {
        let is_last = new.path() == new.log();
        let before = |other: &&Follow| is_last || other.written() < new.written() && !other.has_its_name();
        let others = self.open.values().filter(|other| other.id != new.id);
        let same_log = others.filter(|other| other.log() == new.log() || Some(other.id) == copy);
        same_log.filter(before).max_by_key(|other| other.written()).map(|other| other.id)
    }

    /// Passes each fully read predecessor's incomplete event to its successor.
    pub(super) fn hand_over(&mut self) {
        let waiting: Vec<(FileId, Predecessor)> =
            self.open.values().filter_map(|follow| Some((follow.id, follow.before?))).collect();
        let now = self.gather.clock();
        for (id, before) in waiting {
            let late = now - self.open[&id].last_read() >= BEFORE_WITHIN;
            let begun = match self.open.get_mut(&before.id) {
                Some(earlier) if !earlier.is_at_end() && !late => continue,
                Some(earlier) => earlier.hand_over(before.is_copy, &self.job),
                None => None,
            };
            let follow = self.open.get_mut(&id).expect("it waits");
            follow.before = None;
            if let Some(begun) = begun {
                self.positions.hold_back(before.id, id);
                follow.take_over(begun, &self.job, now);
            }
        }
    }

    fn remember(&mut self, found: Files) {
        let mut before = std::mem::take(&mut self.seen);
        let now = self.now();
        for (id, file) in found {
            let size = file.size;
            let written = file.written;
            let seen = match before.remove(&id) {
                Some(seen) if (seen.size, seen.written) == (size, written) => seen,
                Some(seen) if seen.size == size => Seen { written, failed: false, ..seen },
                Some(seen) => Seen { size, written, changed: now, failed: false, ..seen },
                None => Seen { size, written, since: now, changed: now, failed: false },
            };
            self.seen.insert(id, seen);
        }
    }
}
