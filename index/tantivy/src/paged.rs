//! The storage format of encrypted index files: pages that can be read individually.
//!
//! ```text
//! note 28 │ pages: 16 KiB each, the last of 0 to 16 KiB; encrypted, with a tag of 16 bytes each
//! ```
//! A page's number is used as the cipher's piece number. Its context is the file name plus a last-page flag, so a
//! truncated file fails to decrypt.

use std::io::{self, Write};
use std::ops::{Deref, Range};
use std::sync::Arc;

use quick_cache::Weighter;
use quick_cache::sync::Cache;
use tantivy::directory::OwnedBytes;
use vigil_model::cipher::{Cipher, EncryptionDomain, Key, NOTE_BYTES, Note, TAG_BYTES};

use crate::limits::INDEX_PAGES_BYTES;

const PAGE: usize = 16 << 10;
const RESTING_PAGE: usize = PAGE + TAG_BYTES;

/// Cache key: a file's note and a byte range.
type Part = (Note, usize, usize);

/// The cipher of an index, with a cache of recently decrypted data.
pub(crate) struct Pager {
    cipher: Arc<dyn Cipher>,
    /// Queries and merges read the same pages repeatedly.
    read: Cache<Part, OwnedBytes, Bytes>,
}

#[derive(Clone)]
struct Bytes;

impl Weighter<Part, OwnedBytes> for Bytes {
    fn weight(&self, _: &Part, bytes: &OwnedBytes) -> u64 {
        bytes.len() as u64 + 128
    }
}

impl std::fmt::Debug for Pager {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.cipher.fmt(f)
    }
}

impl Pager {
    pub(crate) fn new(cipher: Arc<dyn Cipher>) -> Arc<Pager> {
        const PARTS: usize = 4_096;
        Arc::new(Pager { cipher, read: Cache::with_weighter(PARTS, INDEX_PAGES_BYTES as u64, Bytes) })
    }

    /// Returns a writer that encrypts into `out`.
    pub(crate) fn writer<W: Write>(&self, name: &str, out: W) -> PageWriter<W> {
        let (note, key) = self.cipher.fresh(EncryptionDomain::Index);
        PageWriter { key, name: name.to_owned(), number: 0, page: Vec::new(), resting: note.to_vec(), out }
    }

    /// Returns the encrypted form of `plain`.
    #[cfg(test)]
    fn resting(&self, name: &str, plain: &[u8]) -> Vec<u8> {
        let mut out = Vec::with_capacity(plain.len() + plain.len() / 512 + 64);
        let mut writer = self.writer(name, &mut out);
        writer.write_all(plain).and_then(|()| writer.finish()).expect("memory takes every write");
        out
    }

    /// Opens an encrypted file of `length` stored bytes that starts with `note`.
    pub(crate) fn open(&self, name: &str, note: &Note, length: usize) -> io::Result<Pages> {
        let key = self
            .cipher
            .known(EncryptionDomain::Index, note)
            .ok_or_else(|| damaged(name, "its key is not available"))?;
        let length = plain_length(length).ok_or_else(|| damaged(name, "it is truncated"))?;
        Ok(Pages { key, name: name.to_owned(), note: *note, length })
    }

    /// Like [`Pages::read`], but cached.
    pub(crate) fn part<B: Deref<Target = [u8]>>(
        &self,
        pages: &Pages,
        range: Range<usize>,
        rests: impl FnOnce(Range<usize>) -> io::Result<B>,
    ) -> io::Result<OwnedBytes> {
        // Cache whole pages: a merge reads a few bytes per term, and an entry's weight must reflect the memory it
        // occupies.
        let start = range.start / PAGE * PAGE;
        let end = range.end.next_multiple_of(PAGE).min(pages.length);
        let decrypt = || pages.read(start..end, rests).map(|plain| OwnedBytes::new(plain.into_boxed_slice()));
        let whole = self.read.get_or_insert_with(&(pages.note, start, end), decrypt)?;
        Ok(whole.slice(range.start - start..range.end - start))
    }
}

/// Converts a stored length to the plaintext length.
pub(crate) fn plain_length(resting: usize) -> Option<usize> {
    let pages = resting.checked_sub(NOTE_BYTES + TAG_BYTES)?;
    Some(pages - pages / RESTING_PAGE * TAG_BYTES)
}

fn damaged(name: &str, why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("{name} cannot be decrypted: {why}"))
}

fn context(name: &str, is_last: bool) -> Vec<u8> {
    [name.as_bytes(), &[u8::from(is_last)]].concat()
}

/// An open encrypted file.
pub(crate) struct Pages {
    key: Arc<dyn Key>,
    name: String,
    note: Note,
    /// Plaintext length in bytes.
    pub(crate) length: usize,
}

impl Pages {
    /// Decrypts a plaintext range. `rests` reads a range of stored bytes, counted from the start of the note.
    pub(crate) fn read<B: Deref<Target = [u8]>>(
        &self,
        range: Range<usize>,
        rests: impl FnOnce(Range<usize>) -> io::Result<B>,
    ) -> io::Result<Vec<u8>> {
        assert!(range.start <= range.end && range.end <= self.length, "nothing is read beyond the end");
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let first = range.start / PAGE;
        let last = (range.end - 1) / PAGE;
        let final_page = self.length.saturating_sub(1) / PAGE;
        let end = ((last + 1) * PAGE).min(self.length);
        let resting = rests(NOTE_BYTES + first * RESTING_PAGE..NOTE_BYTES + end + (last + 1) * TAG_BYTES)?;
        let mut plain = Vec::with_capacity(end - first * PAGE);
        for (number, page) in (first..).zip(resting.chunks(RESTING_PAGE)) {
            if !self.key.decrypt(number as u64, &context(&self.name, number == final_page), page, &mut plain) {
                return Err(damaged(&self.name, &format!("page {number} is not what was written")));
            }
        }
        plain.truncate(range.end - first * PAGE);
        plain.drain(..range.start - first * PAGE);
        Ok(plain)
    }
}

/// See [`Pager::writer`]. The output is unreadable until it is finished.
pub(crate) struct PageWriter<W> {
    key: Arc<dyn Key>,
    name: String,
    number: u64,
    /// Plaintext of the current page, which is written once more data follows.
    page: Vec<u8>,
    /// Output buffer: initially the note, then reused for each encrypted page.
    resting: Vec<u8>,
    pub(crate) out: W,
}

impl<W: Write> PageWriter<W> {
    fn put(&mut self, is_last: bool) -> io::Result<()> {
        self.key.encrypt(self.number, &context(&self.name, is_last), &self.page, &mut self.resting);
        self.out.write_all(&self.resting)?;
        self.number += 1;
        self.page.clear();
        self.resting.clear();
        Ok(())
    }

    /// Writes the last page.
    pub(crate) fn finish(&mut self) -> io::Result<()> {
        self.put(true)
    }
}

impl<W: Write> Write for PageWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.page.len() == PAGE {
            self.put(false)?;
        }
        let taken = bytes.len().min(PAGE - self.page.len());
        self.page.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    /// Does not write the current page, because it is not yet known whether it is the last.
    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::testing::ToyCipher;

    use super::*;

    #[test]
    fn every_part_reads_as_it_was_written() {
        let pager = Pager::new(Arc::new(ToyCipher::default()));
        for length in [0, 1, PAGE - 1, PAGE, PAGE + 1, 3 * PAGE, 3 * PAGE + 7] {
            let plain: Vec<u8> = (0..length).map(|n| (n / 7) as u8).collect();
            let resting = pager.resting("x", &plain);
            let note = resting.first_chunk().expect("a note");
            let pages = pager.open("x", note, resting.len()).expect("whole");
            assert_eq!(pages.length, length);
            let cuts = [0, 1, PAGE - 1, PAGE, PAGE + 1, 2 * PAGE, length].map(|at| at.min(length));
            for (from, to) in cuts.iter().flat_map(|from| cuts.iter().map(move |to| (*from, *to))) {
                if from <= to {
                    let read = pages.read(from..to, |range| Ok(&resting[range]));
                    assert_eq!(read.expect("sound"), plain[from..to], "{from}..{to} of {length}");
                }
            }
        }
    }

    #[test]
    fn small_reads_share_one_cached_page() {
        let pager = Pager::new(Arc::new(ToyCipher::default()));
        let plain: Vec<u8> = (0..2 * PAGE).map(|n| (n / 7) as u8).collect();
        let resting = pager.resting("x", &plain);
        let pages = pager.open("x", resting.first_chunk().expect("a note"), resting.len()).expect("whole");
        for at in (0..plain.len()).step_by(8) {
            let part = pager.part(&pages, at..at + 8, |range| Ok(&resting[range])).expect("sound");
            assert_eq!(part.as_slice(), &plain[at..at + 8]);
        }
        assert_eq!(pager.read.len(), 2);
    }

    #[test]
    fn file_truncated_between_pages_is_unreadable() {
        let pager = Pager::new(Arc::new(ToyCipher::default()));
        let resting = pager.resting("x", &[7; 2 * PAGE + 5]);
        let cut = &resting[..NOTE_BYTES + RESTING_PAGE];
        let pages = pager.open("x", cut.first_chunk().expect("a note"), cut.len()).expect("a length that can be");
        assert!(pages.read(0..PAGE, |range| Ok(&cut[range])).is_err());
        assert!(pager.open("x", cut.first_chunk().expect("a note"), NOTE_BYTES).is_err());
    }
}
