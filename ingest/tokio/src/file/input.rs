//! Reads a file's bytes, either as it grows or by decompressing it.

use std::fs::File;
use std::io::{self, Read};
use std::time::SystemTime;

use rustix::fs::SeekFrom;
use vigil_ingest::{Utf16, without_leading_nuls};

use super::mark::{Mark, TAIL_BYTES, bytes, tail};
use super::prefix::Prefix;
use crate::compression::{decompressed, is_compressed};
use crate::limits::FILE_CHUNK_BYTES;

/// How a file is read.
pub(super) enum Input {
    /// Uncompressed; the file may grow.
    Plain {
        /// The last bytes read, used to detect truncation.
        recent: Vec<u8>,
        /// Modification time at the last check.
        written: Option<SystemTime>,
        /// Only NULs were found between the read position and this offset.
        blank: u64,
    },
    /// Decompressed once, from start to end.
    Packed(Box<dyn Read + Send>),
}

/// What follows the bytes read so far.
pub(super) enum Next {
    /// More data.
    Bytes(Vec<u8>),
    /// NUL padding up to this offset.
    Gap(u64),
    /// No new data yet.
    Nothing,
    /// The final end of the file.
    End,
    /// The content that was read is gone.
    Truncated,
}

/// Returns whether the file is compressed.
pub(super) fn is_packed(file: &File) -> io::Result<bool> {
    is_compressed(FromStart { file: file.try_clone()?, at: 0 })
}

impl Input {
    /// Opens a file at `at`.
    pub(super) fn open(content: Content<'_>, at: u64) -> io::Result<Input> {
        if !content.packed {
            return Ok(Input::Plain { recent: tail(content.file, at)?, written: None, blank: 0 });
        }
        let mut reader = content.unpacked()?;
        let skipped = io::copy(&mut reader.by_ref().take(at), &mut io::sink())?;
        if skipped < at {
            return Err(io::Error::other("it is shorter than what was read of it"));
        }
        Ok(Input::Packed(reader))
    }

    /// Returns the last bytes read; empty for a compressed file.
    pub(super) fn recent(&self) -> &[u8] {
        if let Input::Plain { recent, .. } = self { recent } else { &[] }
    }

    /// Returns whether the file still has the bytes last read, which end at `at`.
    pub(super) fn is_there(&self, file: &File, at: u64) -> io::Result<bool> {
        let recent = self.recent();
        Ok(bytes(file, at - recent.len() as u64, recent.len())? == recent)
    }

    /// Returns whether the file is compressed.
    pub(super) fn is_packed(&self) -> bool {
        matches!(self, Input::Packed(_))
    }

    /// Returns whether the file was modified since the last check.
    pub(super) fn is_changed(&self, file: &File) -> bool {
        match self {
            Input::Plain { written, .. } => file.metadata().and_then(|now| now.modified()).ok() != *written,
            Input::Packed(_) => false,
        }
    }

    /// Returns what follows the `at` bytes already read. If `text` is set, runs of NULs are skipped.
    pub(super) fn next(&mut self, file: &File, at: u64, text: bool, utf16: bool) -> io::Result<Next> {
        match self {
            Input::Plain { recent, written, blank } => {
                let metadata = file.metadata()?;
                let size = metadata.len();
                let now = metadata.modified().ok();
                if size == at && *written == now {
                    return Ok(Next::Nothing);
                }
                *written = now;
                let next = if size < at { Next::Truncated } else { grown(file, at, recent, text, utf16)? };
                if matches!(next, Next::Gap(_)) { gap(file, at, size, recent, blank) } else { Ok(next) }
            }
            Input::Packed(reader) => {
                let mut more = Vec::with_capacity(FILE_CHUNK_BYTES);
                reader.take(FILE_CHUNK_BYTES as u64).read_to_end(&mut more)?;
                Ok(if more.is_empty() { Next::End } else { Next::Bytes(more) })
            }
        }
    }
}

/// Reads the data at `at`, provided that `recent` still precedes it. Does not determine where a gap ends.
fn grown(file: &File, at: u64, recent: &mut Vec<u8>, text: bool, utf16: bool) -> io::Result<Next> {
    let before = recent.len();
    let mut more = bytes(file, at - before as u64, before + FILE_CHUNK_BYTES)?;
    if !more.starts_with(recent) {
        return Ok(Next::Truncated);
    }
    let length = if text { text_length(&more[before..], at) } else { more.len() - before };
    // In UTF-16 a NUL at an odd position is the second half of a character, such as the last line feed.
    let is_half = utf16 && (at + length as u64) % 2 == 1 && before + length < more.len();
    let length = length + usize::from(is_half);
    if length == 0 {
        return Ok(if more.len() == before { Next::Nothing } else { Next::Gap(at) });
    }
    more.truncate(before + length);
    *recent = more[more.len().saturating_sub(TAIL_BYTES)..].to_vec();
    more.drain(..before);
    Ok(Next::Bytes(more))
}

/// Minimum length of a gap. Shorter runs of NULs within a line count as text.
const GAP_BYTES_MIN: usize = 512;

/// Returns how many of `bytes`, which start at offset `at`, precede a gap of NULs. A run that reaches the end may be
/// space that the writer preallocated and will fill later.
fn text_length(bytes: &[u8], at: u64) -> usize {
    let mut from = 0;
    while let Some(start) = memchr::memchr(0, &bytes[from..]).map(|nul| from + nul) {
        let end = bytes.len() - without_leading_nuls(&bytes[start..]).len();
        let leads = at == 0 && start == 0 && Utf16::of(bytes).is_none();
        if leads || end == bytes.len() || end - start >= GAP_BYTES_MIN {
            return start;
        }
        from = end;
    }
    bytes.len()
}

/// Finds the end of the gap at `from`. Skips file system holes and, if the file only grows, the part already examined.
fn gap(file: &File, from: u64, size: u64, recent: &mut Vec<u8>, blank: &mut u64) -> io::Result<Next> {
    let mut at = from;
    while at < size {
        at = match rustix::fs::seek(file, SeekFrom::Data(at)) {
            Ok(data) => data,
            Err(rustix::io::Errno::NXIO) => break,
            // This file system does not report holes.
            Err(_) => at,
        };
        let block = bytes(file, at, FILE_CHUNK_BYTES)?;
        let rest = without_leading_nuls(&block).len();
        at += (block.len() - rest) as u64;
        if rest > 0 {
            *recent = tail(file, at)?;
            return Ok(Next::Gap(at));
        }
        at = at.max(*blank);
        if block.is_empty() {
            break;
        }
    }
    *blank = at.min(size);
    Ok(Next::Nothing)
}

/// How a file compares with another one that has the same start.
#[derive(PartialEq)]
pub(super) enum Likeness {
    /// It contains everything that was read from the other file.
    Copy,
    /// It ends before the other file's read position.
    Shorter,
    Different,
}

/// The text of a file, whether or not it is compressed.
#[derive(Clone, Copy)]
pub(super) struct Content<'f> {
    pub(super) file: &'f File,
    pub(super) packed: bool,
}

impl Content<'_> {
    /// Returns `length` bytes at `at`, or fewer at the end.
    pub(super) fn bytes(self, at: u64, length: usize) -> io::Result<Vec<u8>> {
        if !self.packed {
            return bytes(self.file, at, length);
        }
        let mut reader = self.unpacked()?;
        io::copy(&mut reader.by_ref().take(at), &mut io::sink())?;
        let mut bytes = Vec::new();
        reader.take(length as u64).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    pub(super) fn first_bytes(self, length: usize) -> io::Result<Vec<u8>> {
        self.bytes(0, length)
    }

    pub(super) fn length(self) -> io::Result<u64> {
        if self.packed { io::copy(&mut self.unpacked()?, &mut io::sink()) } else { Ok(self.file.metadata()?.len()) }
    }

    /// Compares it with what was read from another file.
    pub(super) fn compare(self, mark: &Mark) -> io::Result<Likeness> {
        let tail = self.bytes(mark.at - mark.tail.length as u64, mark.tail.length)?;
        if tail.len() < mark.tail.length {
            return Ok(Likeness::Shorter);
        }
        let start = mark.prefix.as_ref().unwrap_or(&mark.head);
        let is_copy = mark.tail.is_of(&tail) && start.is_of(&self.first_bytes(start.length)?);
        Ok(if is_copy { Likeness::Copy } else { Likeness::Different })
    }

    /// Returns whether an uncompressed file begins with all of it.
    pub(super) fn is_start_of(self, other: &File) -> io::Result<bool> {
        if !self.packed {
            let size = self.file.metadata()?.len();
            let start = |file| Prefix::default().up_to(file, size);
            return Ok(tail(self.file, size)? == tail(other, size)? && start(self.file)? == start(other)?);
        }
        let mut input = Input::open(self, 0)?;
        let mut at = 0;
        while let Next::Bytes(chunk) = input.next(self.file, at, false, false)? {
            if bytes(other, at, chunk.len())? != chunk {
                return Ok(false);
            }
            at += chunk.len() as u64;
        }
        // An empty file is a copy of none.
        Ok(at > 0)
    }

    /// Returns a decompressing reader from the start of the file. Each reader has its own position.
    fn unpacked(self) -> io::Result<Box<dyn Read + Send>> {
        decompressed(FromStart { file: self.file.try_clone()?, at: 0 })
    }
}

/// Reads a file with its own offset.
struct FromStart {
    file: File,
    at: u64,
}

impl Read for FromStart {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = std::os::unix::fs::FileExt::read_at(&self.file, out, self.at)?;
        self.at += read as u64;
        Ok(read)
    }
}
