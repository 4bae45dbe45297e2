//! Scans for files to open, and links each to the predecessor whose event it may continue.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::find::{self, Files, FoundFile, Matches};
use super::follow::{Follow, Predecessor};
use super::input::{self, Content};
use super::logs::real_directory;
use super::mark::{FileId, Mark, SECOND, Stage};
use super::open::{Activity, Relation, Start, Unknown};
use super::reading::split_spans;
use super::{SCAN, Watcher, names};

/// How long a file that grows with another's content is treated as a possible copy in progress.
pub(super) const COPIED_WITHIN: Duration = Duration::from_secs(300);

/// A file that was watched, and did not grow for this long before it was truncated, counts as read to its end.
pub(super) const QUIET_FOR: Duration = Duration::from_secs(1);
/// The same for a file at which only scans have looked.
const UNWATCHED_QUIET_FOR: Duration = Duration::from_secs(300);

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
    /// It was found under a path, and not only caught.
    pub(super) has_name: bool,
    /// Why there is no point in opening it again before it changes.
    pub(super) obstacle: Option<Obstacle>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Obstacle {
    /// It cannot be decompressed.
    Damaged,
    /// It is a copy of this file, which still exists.
    Twin(FileId),
}

/// What came of the attempt to open a file.
enum Outcome {
    Decided,
    /// The next scan looks at it again.
    Undecided,
    Held(Obstacle),
}

impl Watcher {
    /// Scans for files and opens those with new data.
    pub(super) fn scan(&mut self) {
        self.wants_scan = false;
        let Matches { mut found, exhausted, problems, unmatched } = self.arrivals.find_and_watch(&self.globs);
        problems.iter().for_each(|problem| self.job.note(problem));
        self.problems = [problems, unmatched].concat();
        self.note_matches(&mut found);
        let truncated = self.open.values().filter(|follow| follow.is_truncated());
        let before_truncation =
            truncated.filter_map(|follow| Some((follow.id, self.positions.get(follow.id)?.clone()))).collect();
        self.notice_truncated(&found);
        self.assign(&mut found);
        self.add_rotated(&mut found, &exhausted);
        self.add_caught(&mut found);
        if self.first {
            self.report_doubtful_copies(&found);
        }
        self.update_stages(&found);
        self.mark_empty_logs(&found);
        // The share of descriptors shrinks when a source is added.
        self.make_place(0);
        // Open copies first: a truncated file's incomplete event continues there.
        let mut undecided = self.open_new(&found);
        if self.positions.learn_names(&found) {
            self.add_rotated(&mut found, &exhausted);
            undecided = self.open_new(&found);
        }
        if self.resolve_truncated(before_truncation) {
            undecided = self.open_new(&found);
        }
        self.chain();
        self.close_accounts(&found, &undecided);
        self.remember(&found);
        self.release_caught(&found);
        self.watch_closed_files(&found);
        self.report_problems();
        self.has_open_questions = !undecided.is_empty() || !self.missing.is_empty() || !self.caught.is_empty();
        self.first = false;
    }

    /// Takes note of the files that the globs match.
    fn note_matches(&mut self, found: &mut Files) {
        for follow in self.open.values_mut() {
            if follow.found {
                follow.found_until = self.gather.clock();
            }
            follow.found = found.contains_key(&follow.id);
        }
        self.positions.read_by(&self.globs);
        let from_end = std::mem::take(&mut self.from_end);
        if from_end {
            self.assign(found);
            // The existing content of logs that were never followed is skipped, however late they are opened.
            for (id, file) in found.iter().filter(|(_, file)| file.log.is_none()) {
                if self.positions.get(*id).is_none() && !self.positions.logs().has(&file.path) {
                    self.mark_end(*id, file, |_| true);
                }
            }
        }
        self.note_logs(found, from_end);
    }

    /// Opens a found file. It counts as not found if another one has got its path since.
    pub(super) fn handle_of(&self, id: FileId, found: &FoundFile) -> io::Result<File> {
        // A caught file may have lost its name, and must still be opened before its copy.
        if let Some(caught) = self.caught.get(&id) {
            return caught.file.try_clone();
        }
        let file = FoundFile::open_at(&found.path, self.job.source().spec.confinement.as_ref())?;
        if FileId::of(&file.metadata()?) == id { Ok(file) } else { Err(io::ErrorKind::NotFound.into()) }
    }

    fn report_problems(&mut self) {
        let problems: BTreeSet<String> = self.problems.drain(..).collect();
        let mut named: Vec<String> = problems.iter().take(PROBLEMS_NAMED).cloned().collect();
        if problems.len() > named.len() {
            named.push(format!("and {} more", problems.len() - named.len()));
        }
        if !named.is_empty() && self.job.counts().unread_paths().is_none() {
            tracing::warn!(source = self.job.source().spec.name, paths = named.join(", "), "some paths cannot be read");
        }
        named.extend(self.gap_warning());
        self.job.counts().set_unread_paths((!named.is_empty()).then(|| named.join(", ")));
    }

    /// Opens an account for each log that is still empty, so that it is missed if it goes away.
    fn mark_empty_logs(&mut self, found: &Files) {
        for (id, file) in found.iter().filter(|(_, file)| file.size == 0 && file.has_name) {
            if self.positions.get(*id).is_none() && self.positions.logs().has(&file.path) {
                self.mark_end(*id, file, Mark::is_empty);
            }
        }
    }

    /// Puts the position at the end of a file, if that mark is wanted.
    fn mark_end(&mut self, id: FileId, found: &FoundFile, is_wanted: impl Fn(&Mark) -> bool) {
        let mark = self.handle_of(id, found).and_then(|file| {
            Mark::at_end(Content { file: &file, packed: input::is_packed(&file)? }, &found.path, self.seconds())
        });
        match mark {
            Ok(mark) if is_wanted(&mark) => self.positions.put(mark),
            Ok(_) => {}
            Err(error) => self.job.note(&format!("{}: {error}", found.path)),
        }
    }

    /// Records when following each log started.
    fn note_logs(&mut self, found: &Files, from_end: bool) {
        // A container may have started and rotated its log while this node was down.
        let reads_earlier_rotations = self.job.source().spec.kubernetes.is_some() && !from_end;
        let since = if reads_earlier_rotations { 0 } else { self.job.now().0 };
        let is_new = |id: &FileId, path: &str| !self.seen.contains_key(id) || !self.positions.logs().has(path);
        let new = found.iter().filter(|(id, file)| is_new(id, &file.path));
        let mut paths: Vec<&str> = new.map(|(_, file)| file.path.as_str()).collect();
        // A log comes before its rotated files, which are no logs themselves.
        paths.sort_by_key(|path| path.len());
        for path in paths {
            let logs = self.positions.logs();
            let is_of_log = logs.has_rotated(path) || logs.renamed_for_copying(path).is_some();
            if !is_of_log && self.positions.found_log(path, since) {
                // After a crash, only this record would lead to its rotated files.
                self.next_save = self.now();
            }
        }
    }

    /// Records files that lost the content that was read, since copies of them may appear.
    fn notice_truncated(&mut self, found: &Files) {
        for follow in self.open.values().filter(|follow| follow.is_truncated()) {
            if self.is_attentive() && self.gather.clock() - follow.last_read() >= QUIET_FOR {
                self.positions.set_stage(follow.id, Stage::Rotated);
            }
            follow.note_truncated(&mut self.positions);
        }
        for (id, file) in found {
            match self.open.get(id) {
                None => drop(self.is_replaced(*id, file, UNWATCHED_QUIET_FOR)),
                Some(rotated) if rotated.log() != file.path => self.close_if_replaced(*id, file),
                Some(_) => {}
            }
        }
    }

    /// Returns whether a file differs from the one that was read. If so, the old one is remembered only for
    /// matching copies. It counts as read to its end if it had not been written to for the time `quiet`.
    pub(super) fn is_replaced(&mut self, id: FileId, file: &FoundFile, quiet: Duration) -> bool {
        let Some(mark) = self.positions.get(id).filter(|_| self.is_changed(id, file)) else { return false };
        let was_quiet = |seen: &Seen| self.job.now().0 - seen.written >= quiet.as_nanos() as i64;
        let was_read = self.seen.get(&id).is_some_and(|seen| seen.size == mark.at && was_quiet(seen));
        // A caught file has been written to since that scan.
        let is_over = mark.stage == Stage::Live && was_read && !self.caught.contains_key(&id) && self.is_attentive();
        // Errors are reported when the file is opened again.
        let replaced = self.handle_of(id, file).and_then(|open| self.positions.is_replaced(id, &open, &file.path));
        let Ok(true) = replaced else { return false };
        if is_over {
            self.positions.set_stage(id, Stage::Rotated);
        }
        self.positions.truncated(id);
        true
    }

    /// Assigns files that were rotated before being read to their logs.
    fn assign(&self, found: &mut Files) {
        let directories = self.positions.logs().by_directory();
        let is_unread = |id| self.positions.get(id).is_none_or(Mark::is_empty);
        for (_, file) in found.iter_mut().filter(|(id, file)| file.size > 0 && is_unread(**id)) {
            let directory = real_directory(&file.path);
            file.log = directories.get(directory.as_str()).and_then(|logs| logs.log_of(file));
        }
    }

    /// Adds files that no glob matches but that rotation may have left unread.
    fn add_rotated(&mut self, found: &mut Files, exhausted: &BTreeSet<PathBuf>) {
        self.add_beside(found, &[], exhausted);
        // Only now is it clear which files are missing. Their copies are wanted however old they are.
        let missing = self.missing_marks(found);
        if missing.is_empty() {
            return;
        }
        let missing_ids: BTreeSet<FileId> = missing.iter().map(|mark| mark.id).collect();
        for seen in self.seen.values_mut() {
            seen.obstacle.take_if(|obstacle| matches!(obstacle, Obstacle::Twin(id) if missing_ids.contains(id)));
        }
        // The copy may have been made since its directory was listed.
        self.add_beside(found, &missing, &BTreeSet::new());
    }

    fn add_beside(&mut self, found: &mut Files, missing: &[Mark], exhausted: &BTreeSet<PathBuf>) {
        let mut beside = Files::new();
        let inodes = self.positions.inodes();
        for (directory, logs) in self.positions.logs().by_directory() {
            if exhausted.contains(Path::new(directory)) {
                continue;
            }
            let is_wanted = |name: &str, inode| inodes.contains(&inode) || logs.may_have(name);
            let others = find::within(directory, is_wanted).into_iter().filter(|(id, _)| !found.contains_key(id));
            for (id, file) in others {
                let log = logs.log_of(&file);
                let may_be_copy =
                    || missing.iter().any(|mark| self.positions.logs().may_be_rotated(&file.path, &mark.path));
                if log.is_some() || self.positions.is_renamed(id, &file) || may_be_copy() {
                    beside.insert(id, FoundFile { log, outside: true, ..file });
                }
            }
        }
        beside.iter().for_each(|(id, file)| self.close_if_replaced(*id, file));
        found.extend(beside);
    }

    /// Closes the old handle of a replaced file so that the new one is read. Rotation overwrites older copies, and file
    /// systems reuse inodes.
    fn close_if_replaced(&mut self, id: FileId, file: &FoundFile) {
        let is_truncated = self.open.get(&id).is_some_and(Follow::is_truncated);
        if (is_truncated || self.is_replaced(id, file, UNWATCHED_QUIET_FOR))
            && let Some(mut follow) = self.open.remove(&id)
        {
            follow.finish(&self.job, &mut self.gather);
        }
    }

    /// Opens the files with new data. Returns the paths of those about which the next scan has to decide.
    fn open_new(&mut self, files: &Files) -> BTreeSet<String> {
        let mut undecided = BTreeSet::new();
        let Some(first) = self.next_to_open.take().or_else(|| files.keys().next().copied()) else { return undecided };
        let turns = files.range(first..).chain(files.range(..first));
        let turns: Vec<_> = turns.filter(|(id, file)| self.has_news(**id, file)).collect();
        let missing = if turns.is_empty() { Vec::new() } else { self.missing_marks(files) };
        let logs = self.positions.logs();
        let may_be_copy = |file: &FoundFile| missing.iter().any(|mark| logs.may_be_rotated(&file.path, &mark.path));
        let mut turns: Vec<_> = turns.into_iter().map(|(id, file)| (id, file, may_be_copy(file))).collect();
        // A rotated file has the first claim to a position, and a plain one is the original of a compressed one.
        let unpacked = turns.iter().map(|(_, file, _)| names::unpacked(&file.path));
        let compressed: BTreeSet<&str> = unpacked.filter(|(_, is_packed)| *is_packed).map(|(path, _)| path).collect();
        turns.sort_by_key(|(_, file, is_awaited)| {
            let (path, is_packed) = names::unpacked(&file.path);
            let is_rotated = compressed.contains(path) || *is_awaited || file.outside || file.log.is_some();
            // Of rotated files with equal lines, a later one must not take the position that belongs to an earlier one.
            (file.has_name && !is_rotated, is_packed, is_rotated.then_some(file.written))
        });
        for (id, file, is_awaited) in turns {
            if !self.make_place(1) {
                self.next_to_open = Some(*id);
                break;
            }
            match self.open_file(*id, file, files, is_awaited) {
                Ok(Outcome::Decided) => {}
                Ok(Outcome::Undecided) => drop(undecided.insert(file.path.clone())),
                Ok(Outcome::Held(obstacle)) => {
                    self.seen.entry(*id).and_modify(|seen| seen.obstacle = Some(obstacle));
                }
                Err(error) => self.note_problem(file, &error),
            }
        }
        undecided
    }

    fn note_problem(&mut self, file: &FoundFile, error: &io::Error) {
        let problem = format!("{}: {error}", file.path);
        self.job.note(&problem);
        self.problems.push(problem);
    }

    fn has_news(&self, id: FileId, file: &FoundFile) -> bool {
        let is_held = self.seen.get(&id).is_some_and(|seen| seen.obstacle.is_some() && seen.written == file.written);
        file.size > 0 && !is_held && !self.open.contains_key(&id) && self.is_changed(id, file)
    }

    /// Returns whether the file may have unread data.
    pub(super) fn is_changed(&self, id: FileId, file: &FoundFile) -> bool {
        let Some(mark) = self.positions.get(id) else { return file.size > 0 };
        // A file modified since it was last seen may have been replaced or rewritten.
        let is_written = || match self.seen.get(&id) {
            Some(seen) => seen.written != file.written,
            // An earlier release recorded only when it had seen the file.
            None if mark.written == 0 => file.written >= mark.seen * SECOND,
            None => mark.written != file.written,
        };
        let is_left = if mark.packed { !mark.done } else { file.size != mark.at || !mark.waiting.is_empty() };
        is_left || is_written()
    }

    /// Returns whether a compressed file is complete.
    fn is_settled(&self, id: FileId, file: &FoundFile) -> bool {
        if self.seen.contains_key(&id) {
            return !self.grows(id, file);
        }
        // Compression finishes by setting the original's modification time.
        self.job.now().0 - file.written > SCAN.as_nanos() as i64
    }

    /// Returns whether the file's size changed recently.
    fn grows(&self, id: FileId, file: &FoundFile) -> bool {
        self.seen.get(&id).is_none_or(|seen| seen.size != file.size || self.now() - seen.changed < SCAN)
    }

    fn activity(&self, id: FileId, file: &FoundFile) -> Activity {
        match self.seen.get(&id) {
            Some(seen) if self.now() - seen.since >= COPIED_WITHIN => Activity::Old,
            _ if self.grows(id, file) => Activity::Growing,
            _ => Activity::Resting,
        }
    }

    /// Opens a file. It `is_awaited` if it may be the copy of a missing one, and then has no time to settle.
    fn open_file(&mut self, id: FileId, found: &FoundFile, files: &Files, is_awaited: bool) -> io::Result<Outcome> {
        let file = match self.handle_of(id, found) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Outcome::Undecided),
            file => file?,
        };
        if self.positions.is_replaced(id, &file, &found.path)? {
            self.positions.truncated(id);
        }
        let mark = self.positions.get(id).filter(|mark| !mark.is_empty());
        let packed = mark.map_or_else(|| input::is_packed(&file), |mark| Ok(mark.packed))?;
        let is_incomplete = packed && !self.is_settled(id, found);
        // A rotated file is tried once when it is first found, since it may be complete and about to be deleted.
        // One that is deleted already would be lost at a stop.
        let is_urgent = is_awaited || !found.has_name || found.log.is_some() && !self.seen.contains_key(&id);
        let outcome = match mark {
            _ if is_incomplete && !is_urgent => Ok(Outcome::Undecided),
            Some(mark) => self.follow(Start::after(mark, file), found, None),
            None => self.open_unknown(id, Content { file: &file, packed }, found, files),
        };
        match outcome {
            Err(_) if is_incomplete => Ok(Outcome::Undecided),
            Err(error) if packed => {
                self.note_problem(found, &error);
                Ok(Outcome::Held(Obstacle::Damaged))
            }
            outcome => outcome,
        }
    }

    fn open_unknown(
        &mut self,
        id: FileId,
        content: Content<'_>,
        found: &FoundFile,
        files: &Files,
    ) -> io::Result<Outcome> {
        let activity = self.activity(id, found);
        let relation = Unknown { id, found, content, activity, watcher: self, others: files }.relation()?;
        // It may have been empty under its log's name.
        let log = found.log.clone().or_else(|| self.positions.get(id).map(|mark| mark.path.clone()));
        let is_wanted = log.is_some() || !found.outside;
        let renamed_from = self.positions.logs().renamed_for_copying(&found.path);
        let log = log.unwrap_or_else(|| renamed_from.unwrap_or(&found.path).to_owned());
        let start =
            Start { file: content.file.try_clone()?, id, packed: content.packed, at: 0, again: Vec::new(), log };
        match relation {
            Relation::Continues(original) if self.is_ahead_of(&original) => Ok(Outcome::Undecided),
            Relation::Continues(original) => {
                let keeps_name = found.outside || self.positions.logs().may_be_rotated(&found.path, &original.path);
                let log = if keeps_name { original.path.clone() } else { start.log };
                let start = Start { at: original.at, again: original.waiting.clone(), log, ..start };
                self.follow(start, found, Some(original))
            }
            Relation::Precedes(original) => {
                let at = content.length()?;
                let (again, lost) = split_spans(&original.waiting, at);
                self.follow(Start { at, again, log: original.path.clone(), ..start }, found, None)?;
                self.positions.set_stage(id, Stage::Rotated);
                self.positions.found_earlier_copy(id, &original, lost);
                Ok(Outcome::Decided)
            }
            Relation::Twin(original) => Ok(Outcome::Held(Obstacle::Twin(original))),
            Relation::Unclear => Ok(Outcome::Undecided),
            Relation::Unrelated if is_wanted => {
                let is_just_rotated =
                    found.log.is_some() && self.positions.get(id).is_none() && self.has_one_new_file(&start.log);
                if is_just_rotated || self.first && content.packed {
                    self.close_empty_accounts(&start.log, files);
                }
                self.follow(start, found, None)
            }
            Relation::Unrelated => Ok(Outcome::Decided),
        }
    }

    /// Returns whether the marked file is open, and a copy that took its place at the mark would lose or repeat lines.
    fn is_ahead_of(&self, mark: &Mark) -> bool {
        self.positions.get(mark.id) == Some(mark)
            && self.open.get(&mark.id).is_some_and(|follow| !follow.is_resumable())
    }

    /// Starts reading a file. `original` is the file that it is a copy of.
    fn follow(&mut self, start: Start, file: &FoundFile, original: Option<Mark>) -> io::Result<Outcome> {
        let id = start.id;
        let begins = start.at == 0;
        tracing::debug!(source = self.job.source().spec.name, path = file.path, offset = start.at, "following a file");
        let mut follow = Follow::new(start, &file.path, &self.job, &mut self.gather)?;
        follow.found = !file.outside && file.has_name;
        // A copy continues its original, not a predecessor.
        follow.is_new = original.is_none() && (self.first || begins);
        if let Some(original) = original {
            match self.open.get_mut(&original.id) {
                Some(truncated) if truncated.is_truncated() && truncated.read_to() == original.at => {
                    follow.replace(truncated, &self.job);
                    self.copies.insert(original.id, id);
                    self.positions.pass_held(original.id, id);
                }
                // The original is gone, and the copy has the unread data.
                Some(_) if self.positions.get(original.id) == Some(&original) => drop(self.open.remove(&original.id)),
                None if self.seen.contains_key(&original.id) => drop(self.copies.insert(original.id, id)),
                _ => {}
            }
            self.positions.found_copy(id, &original);
        }
        follow.keep(self.seconds(), &mut self.positions)?;
        self.open.insert(id, follow);
        Ok(Outcome::Decided)
    }

    /// Restarts truncated files: from scratch if a copy has their incomplete event, otherwise keeping that event.
    /// Returns whether there were any.
    fn resolve_truncated(&mut self, mut before_truncation: BTreeMap<FileId, Mark>) -> bool {
        let truncated: Vec<FileId> =
            self.open.values().filter(|follow| follow.is_truncated()).map(|follow| follow.id).collect();
        let now = self.gather.clock();
        let seconds = self.seconds();
        let has_any = !truncated.is_empty();
        for id in truncated {
            let follow = self.open.get_mut(&id).expect("it was just seen");
            if !self.copies.contains_key(&id) && follow.is_unfinished() {
                // The start of the event is now only in memory, so a crash must find it in a copy, or report it.
                if let Some(mark) = before_truncation.remove(&id) {
                    self.positions.hold(mark, id);
                }
                // Without a mark, a copy of the new content would not be recognised.
                let begun = follow.begin_again(&self.job, now).and_then(|()| follow.keep(seconds, &mut self.positions));
                if let Err(error) = begun {
                    self.job.note(&format!("{}: {error}", follow.path()));
                    follow.give_up();
                }
                continue;
            }
            follow.finish(&self.job, &mut self.gather);
            self.open.remove(&id);
        }
        has_any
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

    fn remember(&mut self, found: &Files) {
        let mut before = std::mem::take(&mut self.seen);
        let now = self.now();
        let seconds = self.seconds();
        for (id, file) in found {
            let FoundFile { size, written, has_name, .. } = *file;
            if !file.outside {
                self.positions.seen(*id, seconds);
            }
            let seen = match before.remove(id) {
                Some(seen) if (seen.size, seen.written) == (size, written) => seen,
                Some(seen) if seen.size == size => Seen { written, obstacle: None, ..seen },
                Some(seen) => Seen { size, written, changed: now, obstacle: None, ..seen },
                None => Seen { size, written, since: now, changed: now, has_name, obstacle: None },
            };
            self.seen.insert(*id, Seen { has_name, ..seen });
        }
    }

    /// Watches the logs that are read to their end and closed, for as long as their accounts are open.
    fn watch_closed_files(&mut self, found: &Files) {
        let missing: BTreeSet<FileId> = self.missing.keys().map(|(id, _)| *id).collect();
        let is_closed = |id: FileId| found.contains_key(&id) && !self.open.contains_key(&id);
        self.arrivals.retain_files(|id| is_closed(id) || missing.contains(&id));
        for (id, file) in found {
            let is_live = self.positions.get(*id).is_some_and(|mark| mark.stage == Stage::Live && !mark.packed);
            if is_live && is_closed(*id) && !self.is_changed(*id, file) {
                self.arrivals.watch_file(*id, file);
            }
        }
    }
}
