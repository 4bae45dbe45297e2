//! File identity and read positions.
//!
//! A copy is recognised by its [prefix](super::prefix) and the 4 KiB before the read position; for very short logs the
//! names must match too. A shorter rotated file that starts like a truncated log counts as an incomplete copy of it.

use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};

use serde::{Deserialize, Serialize};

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

    /// Returns whether the file starts with these bytes.
    pub(super) fn begins(&self, file: &File) -> io::Result<bool> {
        Ok(self.is_of(&bytes(file, 0, self.length)?))
    }

    pub(super) fn is_of(&self, bytes: &[u8]) -> bool {
        *self == Print::of(bytes)
    }
}

impl Mark {
    /// Creates a mark for a file whose content before `at` is stored.
    pub(super) fn of(file: &File, id: FileId, path: String, at: u64, packed: bool, now: i64) -> io::Result<Mark> {
        let head = Print::of(&bytes(file, 0, HEAD_BYTES)?);
        let tail = Print::of(&if packed { Vec::new() } else { tail(file, at)? });
        Ok(Mark { id, path, at, packed, done: false, head, tail, prefix: None, seen: now, waiting: Vec::new() })
    }

    /// Creates a mark that skips the file's existing content.
    pub(super) fn at_end(file: &File, path: &str, packed: bool, now: i64) -> io::Result<Mark> {
        let metadata = file.metadata()?;
        // Positions in a compressed file refer to the decompressed data.
        let at = if packed { 0 } else { metadata.len() };
        Ok(Mark { done: packed, ..Mark::of(file, FileId::of(&metadata), path.to_owned(), at, packed, now)? })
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

    /// Returns whether a file with these first bytes and this path may be a rotation copy.
    pub(super) fn may_be_of(&self, head: &[u8], path: &str) -> bool {
        self.begins_like(head) && self.may_be_called(path)
    }

    /// Returns whether the marked file is uncompressed and began like one with these first bytes.
    pub(super) fn begins_like(&self, head: &[u8]) -> bool {
        !self.packed && head.get(..self.head.length).is_some_and(|head| self.head.is_of(head))
    }

    /// Returns whether the content may appear under this path after a rotation. Short content can occur in several
    /// files, so then the names must match.
    pub(super) fn may_be_called(&self, path: &str) -> bool {
        self.head.length > 0 && (self.is_distinctive() || names::is_rotated(path, &self.path))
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
