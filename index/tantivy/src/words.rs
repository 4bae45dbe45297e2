//! The dictionary words of a segment as one text. A substring is found in it far faster than by walking the dictionary.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};

use memchr::memmem::Finder;
use tantivy::InvertedIndexReader;
use vigil_index::WORDS_END;

/// Ends each word. UTF-8 never has this byte.
const END: u8 = 0xff;
/// Memory for the lists of all open segments. Beyond it, a list is read again for each search.
const KEPT_BYTES_MAX: usize = 16 << 20;

/// The size of all lists that exist.
static TOTAL_BYTES: AtomicUsize = AtomicUsize::new(0);

pub(crate) struct WordList(Box<[u8]>);

impl WordList {
    pub(crate) fn read(terms: &InvertedIndexReader) -> io::Result<WordList> {
        let mut joined = Vec::new();
        let mut words = terms.terms().range().lt(WORDS_END).into_stream()?;
        while words.advance() {
            joined.extend_from_slice(words.key());
            joined.push(END);
        }
        TOTAL_BYTES.fetch_add(joined.len(), Ordering::Relaxed);
        Ok(WordList(joined.into()))
    }

    /// Whether all lists that exist may stay in memory.
    pub(crate) fn all_fit() -> bool {
        TOTAL_BYTES.load(Ordering::Relaxed) <= KEPT_BYTES_MAX
    }

    /// Returns the words that contain the non-empty `piece`, or end with it if `at_end`.
    pub(crate) fn containing(&self, piece: &[u8], at_end: bool) -> Vec<&[u8]> {
        let mut needle = piece.to_vec();
        if at_end {
            needle.push(END);
        }
        let finder = Finder::new(&needle);
        let mut words = Vec::new();
        let mut rest = &self.0[..];
        while let Some(at) = finder.find(rest)
            && let Some(to_end) = memchr::memchr(END, &rest[at..])
        {
            let start = memchr::memrchr(END, &rest[..at]).map_or(0, |end| end + 1);
            words.push(&rest[start..at + to_end]);
            rest = &rest[at + to_end + 1..];
        }
        words
    }
}

impl Drop for WordList {
    fn drop(&mut self) {
        TOTAL_BYTES.fetch_sub(self.0.len(), Ordering::Relaxed);
    }
}
