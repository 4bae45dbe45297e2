//! Decides where to start reading a newly found file.

use std::fs::File;
use std::io;
use std::path::Path;

use vigil_ingest::Confinement;

use super::find::FoundFile;
use super::input::{self, Likeness};
use super::mark::{FileId, Mark, TAIL_BYTES, bytes};
use super::positions::Positions;
use super::prefix::Prefix;
use super::reading::Span;
use crate::open_confined;

/// Context for deciding how to open a file.
pub(super) struct OpenContext<'f> {
    pub(super) file: &'f FoundFile,
    pub(super) confinement: Option<&'f Confinement>,
    /// Seconds since 1970.
    pub(super) now: i64,
    /// It grew since the previous scan and was first seen recently, so it may be a copy in progress.
    pub(super) grows: bool,
    /// Returns the current path of a file, if it exists.
    pub(super) name_of: &'f dyn Fn(FileId) -> Option<String>,
}

/// An open file and the offset to read from.
pub(super) struct Start {
    pub(super) file: File,
    pub(super) id: FileId,
    pub(super) at: u64,
    /// Earlier lines that must be read first.
    pub(super) again: Vec<Span>,
    /// The path under which reading started.
    pub(super) log: String,
    /// The positions have an entry for it.
    pub(super) known: bool,
    /// The file that it is a copy of.
    pub(super) original: Option<Mark>,
}

impl Start {
    /// Opens a file. Returns `None` if it must not be read or it is too early to decide: rotation copies a file first
    /// and truncates it afterwards.
    pub(super) fn find(finding: &OpenContext<'_>, positions: &mut Positions) -> io::Result<Option<Start>> {
        let path = &finding.file.path;
        let file = open(path, finding.confinement)?;
        let id = FileId::of(&file.metadata()?);
        positions.check(id, &file)?;
        if let Some(mark) = positions.get(id) {
            return Ok(Some(Start::after(mark, file)));
        }
        let log = finding.file.log.as_ref().unwrap_or(path).clone();
        let start = Start { file, id, at: 0, again: Vec::new(), log, known: false, original: None };
        let mut copied = copied(&start, finding, positions)?;
        if let Copied::From(mark) = copied {
            let log = if finding.file.outside { mark.path.clone() } else { start.log };
            return Ok(Some(Start { at: mark.at, again: mark.waiting.clone(), log, original: Some(mark), ..start }));
        }
        match copied_of_present(&start.file, finding, positions)? {
            Copied::Nothing => {}
            other => copied = other,
        }
        match copied {
            Copied::Read => positions.put(Mark::at_end(&start.file, &start.log, input::is_packed(path), finding.now)?),
            Copied::Nothing if !finding.file.outside || finding.file.log.is_some() => return Ok(Some(start)),
            _ => {}
        }
        Ok(None)
    }

    /// Resumes at `mark` in a file that still has the content that was read.
    pub(super) fn after(mark: &Mark, file: File) -> Start {
        let again = mark.waiting.clone();
        let log = mark.path.clone();
        Start { file, id: mark.id, at: mark.at, again, log, known: true, original: None }
    }
}

/// Opens a file that a source has found.
pub(super) fn open(path: &str, confinement: Option<&Confinement>) -> io::Result<File> {
    match confinement {
        Some(confinement) => open_confined(Path::new(path), confinement),
        None => File::open(path),
    }
}

/// How an unknown file relates to known ones.
enum Copied {
    /// It has everything read from a vanished or truncated file, and maybe more.
    From(Mark),
    /// It has only content that was already read.
    Read,
    /// All of its content is in a file that still exists and may be truncated soon.
    Present,
    Nothing,
}

/// Compares a file with those that are gone or were truncated.
fn copied(start: &Start, finding: &OpenContext<'_>, positions: &Positions) -> io::Result<Copied> {
    let path = &finding.file.path;
    let head = input::head(&start.file, path)?;
    let mut originals = positions.originals(&head, finding.file, |id| (finding.name_of)(id).is_some());
    // A truncated file that has the same content again was rewritten.
    originals.retain(|mark| mark.id != start.id);
    let mut copied = Copied::Nothing;
    for mark in originals {
        match input::compare(&start.file, path, &mark)? {
            Likeness::Copy => return Ok(Copied::From(mark)),
            // More of the original was read between the copy and the truncation.
            Likeness::Shorter if positions.was_truncated(&mark, path) => copied = Copied::Read,
            Likeness::Shorter | Likeness::Different => {}
        }
    }
    Ok(copied)
}

/// Compares a file with those that still exist: rotation may be making a copy, or may have just made one and truncated
/// the original. A file with a rotated name is compared even if it is not growing, because the original may be
/// truncated much later, or never if the copy was made by hand.
fn copied_of_present(file: &File, finding: &OpenContext<'_>, positions: &Positions) -> io::Result<Copied> {
    let FoundFile { path, outside, log, .. } = finding.file;
    if !finding.grows && !outside && log.is_none() {
        return Ok(Copied::Nothing);
    }
    let size = file.metadata()?.len();
    let from = size.saturating_sub(TAIL_BYTES as u64);
    let tail = bytes(file, from, TAIL_BYTES)?;
    for mark in positions.resembling(&input::head(file, path)?, path) {
        // Short content can occur in two unrelated files.
        if !finding.grows && !mark.is_distinctive() {
            continue;
        }
        let Some(Ok(original)) = (finding.name_of)(mark.id).map(|path| open(&path, finding.confinement)) else {
            continue;
        };
        let (is_copy, is_read) = if *outside && input::is_packed(path) {
            let likeness = input::compare(file, path, &mark)?;
            (!matches!(likeness, Likeness::Different), matches!(likeness, Likeness::Shorter))
        } else {
            let start = |file| Prefix::default().up_to(file, size);
            (bytes(&original, from, tail.len())? == tail && start(&original)? == start(file)?, size <= mark.at)
        };
        // Checked last, since the original may have been truncated during the comparison.
        if !mark.fits_ends_of(&original)? {
            return Ok(Copied::Present);
        }
        if is_copy {
            return Ok(if is_read && !finding.grows { Copied::Read } else { Copied::Present });
        }
    }
    Ok(Copied::Nothing)
}
