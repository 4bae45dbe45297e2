//! Splits arbitrarily chunked input into lines.

use crate::partial_input::{Carry, Overlong};

/// Splits a stream into lines, buffering at most one unfinished line.
#[derive(Default)]
pub(crate) struct Lines {
    /// Lines completed so far.
    count: u64,
    carry: Carry,
}

/// A line without its terminator, or the start of one that is too long.
pub(crate) type Line<'a> = Result<&'a [u8], Overlong<'a>>;

impl Lines {
    /// Calls `each` with the number and content of every non-empty line that ends in `bytes`.
    pub(crate) fn feed(&mut self, bytes: &[u8], mut each: impl FnMut(u64, Line<'_>)) {
        let mut start = 0;
        for end in memchr::memchr_iter(b'\n', bytes) {
            self.end_line(self.text(&bytes[start..end]), &mut each);
            start = end + 1;
        }
        self.carry.keep(self.text(&bytes[start..]));
    }

    /// Emits the last line if it is unterminated.
    pub(crate) fn finish(&mut self, mut each: impl FnMut(u64, Line<'_>)) {
        if !self.carry.is_empty() {
            self.end_line(&[], &mut each);
        }
    }

    /// Strips NULs if these bytes start a line.
    fn text<'a>(&self, bytes: &'a [u8]) -> &'a [u8] {
        if self.carry.is_empty() { without_leading_nuls(bytes) } else { bytes }
    }

    fn end_line(&mut self, tail: &[u8], each: &mut impl FnMut(u64, Line<'_>)) {
        self.count += 1;
        match self.carry.complete(tail).map(|line| trim(line, self.count)) {
            Ok([]) => {}
            line => each(self.count, line),
        }
        self.carry.clear();
    }
}

/// Strips leading NULs. A log that is truncated while its writer keeps its offset starts with as many NULs as it had
/// bytes, possibly gigabytes.
pub fn without_leading_nuls(bytes: &[u8]) -> &[u8] {
    const BLOCK: [u8; 1024] = [0; 1024];
    // Comparing blocks is much faster than comparing single bytes.
    let blocks = bytes.as_chunks().0.iter().take_while(|block| **block == BLOCK).count();
    let rest = &bytes[blocks * BLOCK.len()..];
    &rest[rest.iter().position(|byte| *byte != 0).unwrap_or(rest.len())..]
}

/// Strips a trailing carriage return, and the byte order mark of the first line.
pub(crate) fn trim(line: &[u8], number: u64) -> &[u8] {
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    if number == 1 { line.strip_prefix(b"\xef\xbb\xbf").unwrap_or(line) } else { line }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::limits::LINE_BYTES_MAX;

    fn lines(chunks: &[&[u8]]) -> Vec<(u64, Option<String>)> {
        let mut lines = Lines::default();
        let mut out = Vec::new();
        let mut each = |number, line: Line<'_>| {
            out.push((number, line.ok().map(|line| String::from_utf8_lossy(line).into_owned())));
        };
        chunks.iter().for_each(|chunk| lines.feed(chunk, &mut each));
        lines.finish(&mut each);
        out
    }

    fn line(number: u64, text: &str) -> (u64, Option<String>) {
        (number, Some(text.to_owned()))
    }

    #[test]
    fn empty_lines_count_and_are_skipped() {
        assert_eq!(lines(&[b"\xef\xbb", b"\xbfa\r\n\r", b"\n\nb"]), [line(1, "a"), line(4, "b")]);
    }

    #[test]
    fn nuls_in_front_of_a_line_are_skipped_and_do_not_count_against_its_limit() {
        let fits = "x".repeat(LINE_BYTES_MAX);
        let body = [&vec![0; LINE_BYTES_MAX + 5][..], fits.as_bytes(), b"\n\0\0a\0b\n\0\0\n\0"].concat();
        let expected = vec![line(1, &fits), line(2, "a\0b")];
        assert_eq!(lines(&[&body]), expected);
        let chunks: Vec<_> = body.chunks(4_099).collect();
        assert_eq!(lines(&chunks), expected);
    }

    #[test]
    fn a_line_at_the_limit_passes_and_a_longer_one_keeps_its_start() {
        let fits = "x".repeat(LINE_BYTES_MAX);
        let long = "x".repeat(LINE_BYTES_MAX + 1);
        let body = format!("{fits}\n{long}\nshort\n{long}");
        let expected = vec![line(1, &fits), (2, None), line(3, "short"), (4, None)];
        assert_eq!(lines(&[body.as_bytes()]), expected);
        let chunks: Vec<_> = body.as_bytes().chunks(4_099).collect();
        assert_eq!(lines(&chunks), expected);
    }
}
