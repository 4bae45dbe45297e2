//! Bounded scanning helpers. The bounds keep the work per trigger constant, so scrubbing takes linear time.

/// Longest gap between a name, its separator and its value.
const SPACES_MAX: usize = 32;
const WORD_MAX: usize = 32;

/// Returns at most `max` bytes starting at `from`; empty past the end.
#[inline]
pub(crate) fn ahead(text: &[u8], from: usize, max: usize) -> &[u8] {
    let rest = text.get(from..).unwrap_or_default();
    &rest[..rest.len().min(max)]
}

/// The end of the run of at most `max` matching bytes that starts at `from`.
#[inline]
pub(crate) fn run_end(text: &[u8], from: usize, max: usize, matches: impl Fn(u8) -> bool) -> usize {
    let rest = ahead(text, from, max);
    from + rest.iter().position(|byte| !matches(*byte)).unwrap_or(rest.len())
}

/// The start of the run of at most `max` matching bytes that ends at `end`.
#[inline]
pub(crate) fn run_start(text: &[u8], end: usize, max: usize, matches: impl Fn(u8) -> bool) -> usize {
    let from = end.saturating_sub(max);
    text[from..end].iter().rposition(|byte| !matches(*byte)).map_or(from, |at| from + at + 1)
}

/// Returns the byte at `at`, or `\n` past the end.
#[inline]
pub(crate) fn byte_at(text: &[u8], at: usize) -> u8 {
    text.get(at).copied().unwrap_or(b'\n')
}

/// Returns the byte before `at`, or `\n` at the start.
#[inline]
pub(crate) fn byte_before(text: &[u8], at: usize) -> u8 {
    byte_at(text, at.wrapping_sub(1))
}

/// Skips spaces and tabs, escaped tabs included.
#[inline]
pub(crate) fn spaces(text: &[u8], from: usize) -> usize {
    let end = run_end(text, from, SPACES_MAX, |byte| matches!(byte, b' ' | b'\t'));
    end + 2 * ahead(text, end, SPACES_MAX).as_chunks::<2>().0.iter().take_while(|pair| *pair == b"\\t").count()
}

/// Skips whitespace, line breaks included.
pub(crate) fn whitespace(text: &[u8], from: usize) -> usize {
    run_end(text, from, SPACES_MAX, |byte| byte.is_ascii_whitespace())
}

/// The letters that start at `from`.
pub(crate) fn word_at(text: &[u8], from: usize) -> &[u8] {
    ahead(text, from, run_end(text, from, WORD_MAX, |byte| byte.is_ascii_alphabetic()) - from)
}

/// The letters that end at `end`.
pub(crate) fn word_before(text: &[u8], end: usize) -> &[u8] {
    &text[run_start(text, end, WORD_MAX, |byte| byte.is_ascii_alphabetic())..end]
}

/// Whether `word` is at `at`, ignoring case.
#[inline]
pub(crate) fn has_at(text: &[u8], at: usize, word: &str) -> bool {
    ahead(text, at, word.len()).eq_ignore_ascii_case(word.as_bytes())
}

/// Whether `text` contains `word`, ignoring case.
pub(crate) fn contains(text: &[u8], word: &str) -> bool {
    text.windows(word.len()).any(|part| part.eq_ignore_ascii_case(word.as_bytes()))
}

/// Whether `word` is in the list, ignoring case.
#[inline]
pub(crate) fn is_one_of(word: &[u8], list: &[&str]) -> bool {
    list.iter().any(|entry| word.eq_ignore_ascii_case(entry.as_bytes()))
}

/// A set of bytes that is tested with one load.
pub(crate) struct ByteSet([bool; 256]);

impl ByteSet {
    pub(crate) const fn of(bytes: &[u8]) -> ByteSet {
        let mut set = [false; 256];
        let mut n = 0;
        while n < bytes.len() {
            set[bytes[n] as usize] = true;
            n += 1;
        }
        ByteSet(set)
    }

    /// Letters, digits and `others`.
    pub(crate) const fn alphanumeric(others: &[u8]) -> ByteSet {
        ByteSet::of(others).with(b'a', b'z').with(b'A', b'Z').with(b'0', b'9')
    }

    /// Adds an inclusive range.
    pub(crate) const fn with(mut self, first: u8, last: u8) -> ByteSet {
        let mut byte = first as usize;
        while byte <= last as usize {
            self.0[byte] = true;
            byte += 1;
        }
        self
    }

    #[inline]
    pub(crate) fn has(&self, byte: u8) -> bool {
        self.0[usize::from(byte)]
    }
}
