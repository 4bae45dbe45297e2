//! File identity and read positions.
//!
//! A copy is recognised by its [prefix](super::prefix) and the 4 KiB before the read position; for very short logs the
//! names must match too. A shorter rotated file that starts like a truncated log counts as an incomplete copy of it.

use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};

use serde::{Deserialize, Serialize};

use super::input::Content;
use super::logs::Logs;
use super::names;
use super::reading::Span;

/// Number of leading bytes used to identify a file.
pub(super) const HEAD_BYTES: usize = 256;
/// Number of bytes before the read position used to identify a file. Rewritten reports often have the same ending.
pub(super) const TAIL_BYTES: usize = 4 * 1024;
/// Content of at least this length does not occur in another file by chance.
const DISTINCTIVE_BYTES: u64 = 320;

/// One second in nanoseconds.
pub(super) const SECOND: i64 = 1_000_000_000;

/// Device and inode, which identify a file while it exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct FileId {
    device: u64,
    inode: u64,
}

impl FileId {
    pub(super) fn of(metadata: &Metadata) -> FileId {
        FileId { device: metadata.dev(), inode: metadata.ino() }
    }

    pub(super) fn inode(self) -> u64 {
        self.inode
    }
}

/// Returns a file's modification time in nanoseconds since 1970.
pub(super) fn written(metadata: &Metadata) -> i64 {
    metadata.mtime() * SECOND + metadata.mtime_nsec()
}

/// A file's read position, with fingerprints to identify it, because inodes are reused and files are copied and
/// truncated. Only hashes of the content are stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Mark {
    pub(super) id: FileId,
    /// The path under which it was read.
    pub(super) path: String,
    /// All bytes before this offset are stored as events, except those in `waiting`. For a compressed file, an offset
    /// in the decompressed data.
    pub(super) at: u64,
    /// Whether the file is compressed.
    pub(super) packed: bool,
    /// Whether a compressed file was read to its end.
    pub(super) done: bool,
    /// Length and hash of its first bytes.
    pub(super) head: Print,
    /// Length and hash of the bytes before `at`; empty for a compressed file.
    pub(super) tail: Print,
    /// Length and hash of what was read of an uncompressed text. Releases up to `375b0c6` did not record it.
    pub(super) prefix: Option<Print>,
    /// When the file was last found, in seconds since 1970.
    pub(super) seen: i64,
    /// Lines before `at` that belong to incomplete events.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) waiting: Vec<Span>,
    /// Length and hash of its first line, as far as that is in `head`, and decompressed. Version 0.2 recorded neither
    /// this nor the following fields.
    #[serde(default)]
    pub(super) opening: Print,
    /// How long its text is known to be.
    #[serde(default)]
    pub(super) size: u64,
    /// Its modification time, in nanoseconds since 1970.
    #[serde(default)]
    pub(super) written: i64,
    #[serde(default)]
    pub(super) stage: Stage,
}

/// How far the account of a file has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    /// An earlier release has read it, and it may be long gone.
    #[default]
    Unrecorded,
    /// It may have lines that the source has not seen.
    Live,
    /// Its writer has left it, so its size is final.
    Rotated,
    /// It is gone, and was read to its end, continued in a copy, or reported as a gap.
    Closed,
}

/// Length and hash of a byte range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Print {
    pub(super) length: usize,
    hash: String,
}

impl Print {
    pub(super) fn of(bytes: &[u8]) -> Print {
        Print::of_hashed(blake3::Hasher::new().update(bytes))
    }

    pub(super) fn of_hashed(hasher: &blake3::Hasher) -> Print {
        Print { length: hasher.count() as usize, hash: hasher.finalize().to_hex()[..32].to_owned() }
    }

    /// Returns the fingerprint of the first line in `head`.
    pub(super) fn of_first_line(head: &[u8]) -> Print {
        Print::of(head.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default())
    }

    /// Returns whether it covers any bytes, and `head` starts with them.
    fn is_start_of(&self, head: &[u8]) -> bool {
        self.length > 0 && head.get(..self.length).is_some_and(|start| self.is_of(start))
    }

    /// Returns whether the file starts with these bytes.
    pub(super) fn begins(&self, file: &File) -> io::Result<bool> {
        Ok(self.is_of(&bytes(file, 0, self.length)?))
    }

    pub(super) fn is_of(&self, bytes: &[u8]) -> bool {
        *self == Print::of(bytes)
    }
}

impl Mark {
    /// Creates a mark for a file whose content before `at` is stored. `text` is the start of its text.
    pub(super) fn of(content: Content<'_>, text: &[u8], path: String, at: u64, now: i64) -> io::Result<Mark> {
        let Content { file, packed } = content;
        let metadata = file.metadata()?;
        Ok(Mark {
            id: FileId::of(&metadata),
            path,
            at,
            packed,
            done: false,
            head: Print::of(&if packed { bytes(file, 0, HEAD_BYTES)? } else { text.to_vec() }),
            tail: Print::of(&if packed { Vec::new() } else { tail(file, at)? }),
            prefix: None,
            seen: now,
            waiting: Vec::new(),
            opening: Print::of_first_line(text),
            size: if packed { at } else { metadata.len() },
            written: written(&metadata),
            stage: Stage::Live,
        })
    }

    /// Creates a mark that skips the file's existing content.
    pub(super) fn at_end(content: Content<'_>, path: &str, now: i64) -> io::Result<Mark> {
        // Positions in a compressed file refer to the decompressed data.
        let at = if content.packed { 0 } else { content.file.metadata()?.len() };
        let text = match content.first_bytes(HEAD_BYTES) {
            // A file that is still being compressed is skipped, too.
            Err(_) if content.packed => Vec::new(),
            text => text?,
        };
        Ok(Mark { done: content.packed, ..Mark::of(content, &text, path.to_owned(), at, now)? })
    }

    /// Returns whether the file was empty, so that only its inode identifies it.
    pub(super) fn is_empty(&self) -> bool {
        self.head.length == 0 && self.at == 0
    }

    /// Returns whether the file may have text that is not stored.
    pub(super) fn may_have_more(&self) -> bool {
        match self.stage {
            Stage::Unrecorded | Stage::Closed => false,
            _ if self.packed => !self.done,
            Stage::Live => true,
            Stage::Rotated => self.unread_bytes() > 0,
        }
    }

    /// Returns how many of the bytes that were seen are not stored.
    pub(super) fn unread_bytes(&self) -> u64 {
        self.size.saturating_sub(self.at) + self.waiting.iter().map(|(from, to)| to - from).sum::<u64>()
    }

    /// Returns whether `file` is the marked file and still has the content that was read.
    pub(super) fn is_of(&self, file: &File) -> io::Result<bool> {
        Ok(self.fits_ends_of(file)? && self.prefix.as_ref().map_or(Ok(true), |prefix| prefix.begins(file))?)
    }

    /// Like [`Mark::is_of`], but reads only a few bytes, which show a truncation.
    pub(super) fn fits_ends_of(&self, file: &File) -> io::Result<bool> {
        if !self.head.begins(file)? {
            return Ok(false);
        }
        Ok(self.packed || self.tail.is_of(&bytes(file, self.at - self.tail.length as u64, self.tail.length)?))
    }

    /// Returns whether the marked file is uncompressed and began like one with these first bytes.
    pub(super) fn begins_like(&self, head: &[u8]) -> bool {
        !self.packed && self.head.is_start_of(head)
    }

    /// Returns whether the marked file had the same first line as one with these first bytes.
    pub(super) fn opens_like(&self, head: &[u8]) -> bool {
        self.opening.is_start_of(head)
    }

    /// Returns whether the content may appear under this path after a rotation. Short content can occur in several
    /// files, so then the names must match.
    pub(super) fn may_be_called(&self, path: &str, logs: &Logs) -> bool {
        self.is_distinctive() || names::is_rotated(path, logs.real_name(&self.path))
    }

    /// Returns whether the content read is long enough to be unique. Head and tail together cover all of any shorter
    /// content.
    pub(super) fn is_distinctive(&self) -> bool {
        self.head.length == HEAD_BYTES && self.at >= DISTINCTIVE_BYTES
    }
}

/// Returns the bytes before `at` that identify a file.
pub(super) fn tail(file: &File, at: u64) -> io::Result<Vec<u8>> {
    let from = at.saturating_sub(TAIL_BYTES as u64);
    bytes(file, from, (at - from) as usize)
}

/// Reads `length` bytes at `at`, or fewer at the end of the file.
pub(super) fn bytes(file: &File, at: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    let mut read = 0;
    while read < length {
        match file.read_at(&mut bytes[read..], at + read as u64) {
            Ok(0) => break,
            Ok(more) => read += more,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    bytes.truncate(read);
    Ok(bytes)
}
