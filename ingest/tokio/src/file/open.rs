//! Recognises a file by its content, and decides where to start reading it.

use std::fs::File;
use std::io;

use super::Watcher;
use super::find::{Files, FoundFile};
use super::input::{Content, Likeness};
use super::mark::{FileId, HEAD_BYTES, Mark, SECOND, Stage, written};
use super::names;
use super::reading::Span;

/// A copy is dated when it ends, which may be a little after the last write to its original.
const COPY_LAG: i64 = 2 * SECOND;

/// How a file has changed of late.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Activity {
    /// It is new and still grows, so it may be a copy in progress.
    Growing,
    /// It is new, and has stopped growing.
    Resting,
    Old,
}

/// A file that has no position yet.
pub(super) struct Unknown<'f> {
    pub(super) id: FileId,
    pub(super) found: &'f FoundFile,
    pub(super) content: Content<'f>,
    pub(super) activity: Activity,
    pub(super) watcher: &'f Watcher,
    /// The files that this scan has found.
    pub(super) others: &'f Files,
}

/// How an unknown file relates to the known ones.
pub(super) enum Relation {
    /// It has everything that was read from a vanished or truncated file, and maybe more.
    Continues(Mark),
    /// It is an earlier copy of such a file, and ends before that one's position.
    Precedes(Mark),
    /// All of its content is in this file. It waits, because rotation copies first and truncates or removes afterwards.
    Twin(FileId),
    /// The next scan has to decide.
    Unclear,
    Unrelated,
}

/// An open file and the offset to read from.
pub(super) struct Start {
    pub(super) file: File,
    pub(super) id: FileId,
    pub(super) packed: bool,
    pub(super) at: u64,
    /// Earlier lines that must be read first.
    pub(super) again: Vec<Span>,
    /// The path under which reading started.
    pub(super) log: String,
}

impl Start {
    /// Resumes at `mark` in a file that still has the content that was read.
    pub(super) fn after(mark: &Mark, file: File) -> Start {
        let again = mark.waiting.clone();
        Start { file, id: mark.id, packed: mark.packed, at: mark.at, again, log: mark.path.clone() }
    }
}

impl Unknown<'_> {
    pub(super) fn relation(&self) -> io::Result<Relation> {
        let head = self.content.first_bytes(HEAD_BYTES)?;
        let earlier = self.among_departed(&head)?;
        // A closed file may live on in a copy, which has been read further.
        if matches!(&earlier, Relation::Continues(mark) if mark.stage != Stage::Closed) {
            return Ok(earlier);
        }
        Ok(match self.among_present(&head)? {
            Relation::Unrelated => earlier,
            relation => relation,
        })
    }

    fn is_rotated_from(&self, mark: &Mark) -> bool {
        self.watcher.positions.logs().may_be_rotated(&self.found.path, &mark.path)
    }

    /// Compares the file with those that are gone or were truncated, the longest first.
    fn among_departed(&self, head: &[u8]) -> io::Result<Relation> {
        let Watcher { positions, open, .. } = self.watcher;
        // A removed file that is still open may have more than its compressed copy, so it is read to its end first.
        let is_present = |id| self.others.contains_key(&id) || self.content.packed && open.contains_key(&id);
        let gone = positions.known().filter(|mark| !is_present(mark.id));
        // A truncated file that has the same content again was rewritten.
        let truncated = positions.displaced().rev().filter(|mark| mark.id != self.id || self.content.packed);
        let mut originals: Vec<&Mark> = gone.chain(truncated).filter(|mark| self.may_be_copy(head, mark)).collect();
        originals.sort_by_key(|mark| (std::cmp::Reverse(mark.at), mark.stage == Stage::Closed));
        let mut relation = Relation::Unrelated;
        for mark in originals {
            let likeness = if !mark.packed {
                self.content.compare(mark)?
            } else if mark.head.begins(self.content.file)? {
                Likeness::Copy
            } else {
                // Tables that were compressed in one second have the same time and the same first line.
                Likeness::Different
            };
            match likeness {
                Likeness::Copy => return Ok(Relation::Continues(mark.clone())),
                Likeness::Shorter if self.may_be_earlier_copy(head, mark) => {
                    relation = Relation::Precedes(mark.clone());
                }
                Likeness::Shorter | Likeness::Different => {}
            }
        }
        Ok(relation)
    }

    /// Equal content makes a copy only if its name or its time agrees, since two files can have equal lines.
    fn may_be_copy(&self, head: &[u8], mark: &Mark) -> bool {
        if mark.packed {
            return self.content.packed && self.found.written == mark.written && mark.opens_like(head);
        }
        let is_alike = mark.begins_like(head) || head.len() < mark.head.length && mark.opens_like(head);
        if !is_alike || self.is_rotated_from(mark) {
            return is_alike;
        }
        let takes_its_place = self.found.path == mark.path;
        // As after rsync or an editor.
        let is_longer_version = takes_its_place && (1..self.found.size).contains(&mark.at);
        // As after a move to another disk. Only lines without a time can be written anew with the same text.
        let is_same_version =
            self.found.size == mark.size && (self.found.written == mark.written || takes_its_place && is_dated(head));
        let is_timely = match mark.stage {
            Stage::Unrecorded | Stage::Live => true,
            Stage::Rotated if takes_its_place || self.content.packed => true,
            Stage::Rotated | Stage::Closed => self.found.written <= mark.written,
        };
        (is_longer_version || is_same_version || mark.is_distinctive() && is_timely) && mark.begins_like(head)
    }

    /// The file is too short for a proof, so it must be no newer than the original, or that was truncated just now.
    fn may_be_earlier_copy(&self, head: &[u8], mark: &Mark) -> bool {
        let is_older = self.found.written <= mark.written + COPY_LAG;
        let is_just_truncated =
            mark.stage != Stage::Closed && self.watcher.positions.displaced().any(|other| other == mark);
        self.is_rotated_from(mark) && (is_older || is_just_truncated && mark.begins_like(head))
    }

    /// Compares the file with those that still exist. One with a rotated name is compared even if it does not grow,
    /// because the original may be truncated much later, or never if the copy was made by hand.
    fn among_present(&self, head: &[u8]) -> io::Result<Relation> {
        let Watcher { positions, open, .. } = self.watcher;
        let logs = match &self.found.log {
            Some(log) => vec![log.as_str()],
            None => positions.logs().rotated_to(&self.found.path).collect(),
        };
        let is_suspect = self.found.outside || self.found.log.is_some() || self.activity == Activity::Growing;
        let may_be_derived = |mark: &&Mark| {
            is_suspect
                || logs.contains(&mark.path.as_str())
                || self.content.packed && (self.is_rotated_from(mark) || !self.others.contains_key(&mark.id))
        };
        let resembles = |mark: &&Mark| {
            let is_cut_short = head.len() < mark.head.length && self.is_rotated_from(mark);
            !mark.packed
                && (is_cut_short || mark.begins_like(head) && mark.may_be_called(&self.found.path, positions.logs()))
        };
        let resembling = positions.known().filter(may_be_derived).filter(resembles).map(|mark| mark.id);
        // Nothing may have been read yet of the log's current file.
        let holders = |log| {
            let has_path = move |path| path == log || names::before_renamecopy(path) == Some(log);
            self.others.iter().filter(move |(_, file)| file.has_name && has_path(&file.path)).map(|(id, _)| *id)
        };
        let current = logs.iter().copied().flat_map(holders);
        for id in resembling.chain(current).filter(|id| *id != self.id) {
            let original = match (open.get(&id), self.others.get(&id)) {
                (Some(follow), _) => follow.content().file.try_clone(),
                (None, Some(found)) => self.watcher.handle_of(id, found),
                (None, None) => continue,
            };
            let original = match original {
                Ok(original) => original,
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Relation::Unclear),
                // The error is reported for that file, and the copy may be all that can be read.
                Err(_) => continue,
            };
            let is_copy = self.content.is_start_of(&original)?;
            let mark = positions.get(id);
            // Checked last, since the original may have been truncated during the comparison.
            if !mark.map_or(Ok(true), |mark| mark.fits_ends_of(&original))? {
                return Ok(Relation::Unclear);
            }
            if !is_copy || self.is_written_again(head, id, &original)? {
                continue;
            }
            let is_certain = self.content.packed || mark.is_some_and(Mark::is_distinctive);
            let is_being_copied = self.others.get(&id).is_some_and(|it| names::before_renamecopy(&it.path).is_some());
            match self.activity {
                Activity::Resting | Activity::Old if is_certain => return Ok(Relation::Twin(id)),
                // Short content can occur in two unrelated files.
                Activity::Old if head.len() < HEAD_BYTES && !is_being_copied => {}
                _ => return Ok(Relation::Unclear),
            }
        }
        Ok(Relation::Unrelated)
    }

    /// Returns whether this rotated file only happens to have the few lines of the file `other`, because the program has
    /// written them again. Reading both then stores each line as often as it was written.
    fn is_written_again(&self, head: &[u8], id: FileId, other: &File) -> io::Result<bool> {
        let metadata = other.metadata()?;
        let may_repeat = self.found.log.is_some() && head.len() < HEAD_BYTES && !is_dated(head);
        // A copy is never older than its original, unless its time was cut to whole seconds or milliseconds.
        let lag = if self.found.written % SECOND == 0 { COPY_LAG } else { SECOND / 1_000 };
        let is_newer = written(&metadata) > self.found.written + lag;
        // Rotation compresses the files that it has rotated, but does not copy them.
        let is_rotated = |file: &FoundFile| self.watcher.positions.logs().has_rotated(&file.path);
        let is_sibling = !self.content.packed && self.others.get(&id).is_some_and(is_rotated);
        Ok(may_repeat && metadata.len() == head.len() as u64 && (is_newer || is_sibling))
    }
}

/// Returns whether a text has a year and a time of day.
fn is_dated(text: &[u8]) -> bool {
    let has_time = text.windows(8).any(|time| matches!(time, [b'0'..=b'2', _, b':', _, _, b':', _, b'0'..=b'9']));
    has_time && text.windows(4).any(|year| matches!(year, [b'2', b'0', b'0'..=b'9', b'0'..=b'9']))
}
