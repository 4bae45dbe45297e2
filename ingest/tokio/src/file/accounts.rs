//! Brings every file to one of two ends: it is read to its end, or its gap is reported.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::time::{Duration, Instant};

use vigil_ingest::Writer;

use super::Watcher;
use super::find::{self, Files, FoundFile};
use super::follow::Follow;
use super::gap::Gap;
use super::input::{self, Content, Likeness};
use super::mark::{FileId, HEAD_BYTES, Mark, Stage};
use super::scan::COPIED_WITHIN;

/// How long a file must be missing before it counts as gone. A scan can overlook one that is being renamed.
const MISSING_FOR: Duration = Duration::from_secs(5);
/// How long a gap stays a warning of the node.
const WARN_SECONDS: i64 = 60 * 60;

/// Since when each file is missing. Truncated files share their id with their successors, but not their mark's time.
pub(super) type Missing = BTreeMap<(FileId, i64), Instant>;

impl Watcher {
    /// Returns the files whose account is open, although they are neither found nor being read.
    pub(super) fn missing_marks(&self, found: &Files) -> Vec<Mark> {
        let is_gone = |mark: &&Mark| !found.contains_key(&mark.id) && !self.open.contains_key(&mark.id);
        let marks = self.positions.known().filter(is_gone).chain(self.positions.displaced());
        marks.filter(|mark| mark.stage != Stage::Closed).cloned().collect()
    }

    /// Notes which files may still get lines.
    pub(super) fn update_stages(&mut self, found: &Files) {
        let filled = found.iter().filter(|(_, file)| file.size > 0 && file.has_name);
        let holders: BTreeMap<&str, FileId> = filled.map(|(id, file)| (file.path.as_str(), *id)).collect();
        for (id, file) in found {
            let Some(mark) = self.positions.get(*id) else { continue };
            let is_replaced = holders.get(mark.path.as_str()).is_some_and(|holder| holder != id);
            let stage = match mark.stage {
                _ if is_replaced && file.size == mark.at => Stage::Rotated,
                Stage::Rotated if file.path != mark.path && file.size <= mark.size => Stage::Rotated,
                _ => Stage::Live,
            };
            self.positions.set_stage(*id, stage);
        }
        self.retire_open_files(|id| found.contains_key(&id));
    }

    /// Notes which of the open files that scans no longer find have been read to their end.
    pub(super) fn retire_open_files(&mut self, is_found: impl Fn(FileId) -> bool) {
        for follow in self.open.values().filter(|follow| !is_found(follow.id) && follow.is_complete()) {
            self.positions.set_stage(follow.id, Stage::Rotated);
        }
    }

    /// Gives up a file that is idle at its end. If it can be found again, it is watched from now on.
    pub(super) fn leave_idle(&mut self, follow: &Follow) {
        if follow.is_complete() || !self.is_in_reach(follow.id) {
            return self.positions.set_stage(follow.id, Stage::Rotated);
        }
        // Otherwise the next scan watches it.
        if let Ok(metadata) = follow.content().file.metadata()
            && metadata.len() == follow.read_to()
        {
            self.arrivals.watch_file(follow.id, &FoundFile::new(follow.path(), &metadata));
        }
    }

    /// Closes the accounts of files that stay missing. `undecided` are the paths that may yet turn out to be copies.
    pub(super) fn close_accounts(&mut self, found: &Files, undecided: &BTreeSet<String>) {
        let now = self.now();
        let earlier = std::mem::take(&mut self.missing);
        for mark in self.missing_marks(found) {
            let key = (mark.id, mark.written);
            let since = earlier.get(&key).copied().unwrap_or(now);
            let patience = if self.may_turn_up(&mark, undecided) { COPIED_WITHIN } else { MISSING_FOR };
            if now - since < patience {
                self.missing.insert(key, since);
                // An empty file has no content that could show, even after a restart, that another has got its inode.
                let is_left = !self.arrivals.is_untouched(mark.id) && !is_inaccessible(&mark.path);
                if mark.is_empty() && is_left && self.positions.get(mark.id) == Some(&mark) {
                    self.positions.truncated(mark.id);
                }
            } else {
                self.close_account(&mark, found);
            }
        }
    }

    fn may_turn_up(&self, mark: &Mark, undecided: &BTreeSet<String>) -> bool {
        let may_be_copy = |path: &String| *path == mark.path || self.positions.logs().may_be_rotated(path, &mark.path);
        self.next_to_open.is_some() || undecided.iter().any(may_be_copy) || is_inaccessible(&mark.path)
    }

    /// Notes that the log has got an unknown rotated file. If an empty file has gone missing since the last scan, it
    /// has become that.
    pub(super) fn close_empty_accounts(&mut self, log: &str, found: &Files) {
        for mark in self.missing_marks(found).iter().filter(|mark| mark.is_empty() && mark.path == log) {
            if !self.missing.contains_key(&(mark.id, mark.written)) {
                self.positions.move_to_stage(mark, Stage::Closed);
            }
        }
    }

    /// Reports each log that was empty at the stop and may have been copied and truncated since. No content can show
    /// whether a file such as `app.1.log` is that copy.
    pub(super) fn report_doubtful_copies(&mut self, found: &Files) {
        let logs = self.positions.logs();
        let gap_of = |mark: &Mark| {
            let log = found.get(&mark.id).filter(|log| log.path == mark.path && log.written > mark.written)?;
            let others = find::within(logs.directory(&mark.path)?, |name, _| logs.is_in_doubt(name, &mark.path));
            let mut unknown = others.iter().filter(|(id, other)| !found.contains_key(id) && other.size > 0);
            let may_be_copied = unknown.any(|(_, other)| (mark.written + 1..=log.written).contains(&other.written));
            may_be_copied.then(|| Gap::left_by(mark, self.seconds()))
        };
        let gaps: Vec<Gap> = self.positions.known().filter(|mark| mark.is_empty()).filter_map(gap_of).collect();
        gaps.into_iter().for_each(|gap| self.report(gap));
    }

    fn close_account(&mut self, mark: &Mark, found: &Files) {
        let is_followed = self.positions.logs().has(&mark.path) || self.globs.match_file(&mark.path);
        let is_unchanged = self.positions.get(mark.id) == Some(mark) && self.arrivals.is_untouched(mark.id);
        if is_followed && !is_unchanged && mark.may_have_more() {
            let size = self.size_in_olddir(mark, found).unwrap_or(0).max(mark.size);
            self.report(Gap::left_by(&Mark { size, ..mark.clone() }, self.seconds()));
        }
        self.positions.move_to_stage(mark, Stage::Closed);
    }

    /// Measures a missing file that rotation has put into a directory in or beside its own. No glob names that, so its
    /// lines are not stored. An error only leaves the size unknown.
    fn size_in_olddir(&self, mark: &Mark, found: &Files) -> Option<u64> {
        let logs = self.positions.logs();
        let directories = find::directories_near(logs.directory(&mark.path)?);
        let files = directories.flat_map(|directory| {
            find::within(&directory, |name, _| logs.may_be_rotated(&format!("{directory}/{name}"), &mark.path))
        });
        let mut unknown = files.filter(|(id, other)| !found.contains_key(id) && other.written >= mark.written);
        unknown.find_map(|(id, other)| {
            let file = self.handle_of(id, &other).ok()?;
            let content = Content { file: &file, packed: input::is_packed(&file).ok()? };
            let is_same = if mark.is_empty() {
                self.positions.get(id) == Some(mark)
            } else {
                mark.begins_like(&content.first_bytes(HEAD_BYTES).ok()?)
                    && content.compare(mark).ok()? == Likeness::Copy
            };
            if is_same { content.length().ok() } else { None }
        })
    }

    pub(super) fn report(&mut self, gap: Gap) {
        tracing::warn!(source = self.job.source().spec.name, "{gap}");
        self.job.note(&gap.to_string());
        self.positions.add_gap(gap);
    }

    /// Adds an event for each gap that has none yet.
    pub(super) fn write_gaps(&mut self) {
        for gap in self.positions.unstored_gaps() {
            let message = gap.to_string();
            let mut writer = Writer::new(self.job.decoder_config(None));
            writer.report(&gap.fields(&message), self.job.now(), &mut self.gather.batch);
        }
    }

    /// Returns the warning about recent gaps.
    pub(super) fn gap_warning(&mut self) -> Option<String> {
        let (latest, count) = self.positions.gaps_since(self.seconds() - WARN_SECONDS)?;
        Some(if count == 1 {
            latest.to_string()
        } else {
            format!("{count} gaps in the last hour, the latest: {latest}")
        })
    }
}

fn is_inaccessible(path: &str) -> bool {
    fs::metadata(path).is_err_and(|error| error.kind() != ErrorKind::NotFound)
}
