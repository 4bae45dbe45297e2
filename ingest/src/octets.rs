//! Splits a stream into messages that may be length-prefixed (octet counting, RFC 6587).
//!
//! A message has a length prefix (`LEN SP MSG`) if digits and a space are followed by a priority or an object. Any other
//! ends at the next LF or NUL, so both framings can be mixed on one connection. Before other text, as in `12 apples`, a
//! number is a length only if such messages follow each other without a line end. A number above [`LINE_BYTES_MAX`] is
//! always text. LF, CR and NUL between messages are skipped, because many senders append them to a counted message.
//!
//! Python's `SysLogHandler` ends messages with NUL, and their line breaks end nothing. So with [`Frames::of_syslog`], the
//! first message is held until a NUL, the next message or a pause shows which terminator the sender uses.

use crate::datagram::has_priority;
use crate::limits::{JOINED_BYTES_MAX, LINE_BYTES_MAX};
use crate::partial_input::Carry;
use crate::split::{Line, trim};

/// Maximum digits of a length prefix. More are the start of a line.
const DIGITS_MAX: usize = 20;

/// So many counted messages in a row, without a line end, are no coincidence.
const CHAIN_MIN: usize = 3;

/// Splits a stream into messages, buffering at most one unfinished message.
pub(crate) struct Frames {
    /// Whether length prefixes are recognized.
    octets: bool,
    /// Whether the sender has shown that it counts messages of any text.
    counts_text: bool,
    terminator: Terminator,
    /// Messages started so far.
    count: u64,
    place: Place,
    carry: Carry,
}

/// What ends a message that starts with a priority.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Terminator {
    /// Always LF or NUL.
    Either,
    /// NUL, until the sender shows otherwise.
    Nul,
    /// LF, until the sender shows otherwise.
    LineFeed,
}

#[derive(Clone, Copy)]
enum Place {
    /// Before a message.
    Start,
    /// Within digits that may be a length. They are buffered in the carry.
    Length,
    /// After such digits and a space, until the text shows whether they are its length.
    AfterLength(usize),
    /// Within a line that may instead be several counted messages.
    Doubtful,
    /// Within a message that should end with NUL, with the offset of its current line in the carry.
    UntilNul(usize),
    /// Within a counted message, with the number of bytes remaining.
    Counted(usize),
    /// Within a message that ends with LF or NUL.
    Line,
}

impl Frames {
    /// Creates a splitter for messages that end with LF or NUL or, with `octets`, have a length prefix.
    pub(crate) fn new(octets: bool) -> Frames {
        Frames {
            octets,
            counts_text: false,
            terminator: Terminator::Either,
            count: 0,
            place: Place::Start,
            carry: Carry::default(),
        }
    }

    /// Creates a splitter for a syslog connection. The caller must call [`Frames::release`] after a pause.
    pub(crate) fn of_syslog() -> Frames {
        Frames { terminator: Terminator::Nul, ..Frames::new(true) }
    }

    /// Returns the number of a message that has whole lines and waits for its NUL.
    pub(crate) fn awaiting_nul(&self) -> Option<u64> {
        matches!(self.place, Place::UntilNul(1..)).then_some(self.count)
    }

    /// Emits messages that are held only because their framing is in doubt.
    pub(crate) fn release(&mut self, mut each: impl FnMut(u64, Line<'_>)) {
        if self.awaiting_nul().is_some() {
            self.terminator = Terminator::LineFeed;
            self.split_again(&mut each);
        }
        if matches!(self.place, Place::Doubtful) && chain(self.carry.bytes()).any(<[u8]>::is_empty) {
            self.counts_text = true;
            self.split_again(&mut each);
        }
    }

    /// Splits the buffered bytes again, after their framing has become clear.
    fn split_again(&mut self, each: &mut dyn FnMut(u64, Line<'_>)) {
        let held = std::mem::take(&mut self.carry);
        self.place = Place::Start;
        self.count -= 1;
        self.feed(held.bytes(), each);
    }

    /// Calls `each` with the number and content of every non-empty message that ends in `bytes`.
    pub(crate) fn feed(&mut self, mut bytes: &[u8], mut each: impl FnMut(u64, Line<'_>)) {
        while !bytes.is_empty() {
            let used = self.step(bytes, &mut each);
            bytes = &bytes[used..];
        }
    }

    /// Emits the last message if it is unterminated.
    pub(crate) fn finish(&mut self, mut each: impl FnMut(u64, Line<'_>)) {
        self.release(&mut each);
        if !self.carry.is_empty() {
            self.end(&[], &mut each);
        }
    }

    /// Advances the parser on non-empty `bytes`, and returns how many it consumed.
    fn step(&mut self, bytes: &[u8], each: &mut impl FnMut(u64, Line<'_>)) -> usize {
        match self.place {
            Place::Start => self.start(bytes[0]),
            Place::Length => self.length(bytes[0]),
            Place::AfterLength(length) => self.after_length(length, bytes, each),
            Place::Doubtful => self.doubtful(bytes, each),
            Place::UntilNul(line_start) => self.until_nul(bytes, line_start, each),
            Place::Counted(left) => self.counted(bytes, left, each),
            Place::Line => self.line(bytes, each),
        }
    }

    fn start(&mut self, byte: u8) -> usize {
        if matches!(byte, b'\n' | b'\r' | 0) {
            return 1;
        }
        self.count += 1;
        self.place = match byte {
            b'1'..=b'9' if self.octets => Place::Length,
            b'<' if self.terminator == Terminator::Nul => Place::UntilNul(0),
            _ => Place::Line,
        };
        0
    }

    fn length(&mut self, byte: u8) -> usize {
        let digits = self.carry.bytes().len();
        match byte {
            b'0'..=b'9' if digits < DIGITS_MAX => self.carry.keep(&[byte]),
            b' ' => {
                self.carry.keep(b" ");
                self.place =
                    split_length(self.carry.bytes()).map_or(Place::Line, |(length, _)| Place::AfterLength(length));
            }
            _ => {
                self.place = Place::Line;
                return 0;
            }
        }
        1
    }

    fn after_length(&mut self, length: usize, bytes: &[u8], each: &mut impl FnMut(u64, Line<'_>)) -> usize {
        let held = self.text_after_length().len();
        let rest = &bytes[..bytes.len().min(length - held)];
        if held == 0 && (self.counts_text || starts_like_priority(rest)) {
            self.carry.clear();
            self.place = Place::Counted(length);
            return 0;
        }
        let used = self.hold_line(rest);
        let text = self.text_after_length();
        let missing = length - text.len();
        let is_line_over = used < rest.len() || missing == 0;
        let is_full = self.carry.bytes().len() >= JOINED_BYTES_MAX;
        let is_counted = starts_like_priority(text)
            || is_full && matches!(text, [b'<' | b'{', ..])
            || is_line_over && begins_object(text, missing);
        if is_counted {
            let text = text.to_vec();
            self.carry.clear();
            self.counted(&text, length, each);
        } else if is_line_over {
            self.place = Place::Doubtful;
        }
        used
    }

    fn text_after_length(&self) -> &[u8] {
        split_length(self.carry.bytes()).map_or(&[], |(_, text)| text)
    }

    /// Buffers bytes up to the next LF or NUL, or until the carry has [`JOINED_BYTES_MAX`]. Returns their number.
    fn hold_line(&mut self, bytes: &[u8]) -> usize {
        let room = JOINED_BYTES_MAX.saturating_sub(self.carry.bytes().len()).min(bytes.len());
        let used = memchr::memchr2(b'\n', 0, &bytes[..room]).unwrap_or(room);
        self.carry.keep(&bytes[..used]);
        used
    }

    fn doubtful(&mut self, bytes: &[u8], each: &mut impl FnMut(u64, Line<'_>)) -> usize {
        let used = self.hold_line(bytes);
        if chain(self.carry.bytes()).take(CHAIN_MIN).count() == CHAIN_MIN {
            self.counts_text = true;
            self.split_again(each);
        } else if used < bytes.len() {
            self.place = Place::Line;
        }
        used
    }

    fn until_nul(&mut self, bytes: &[u8], line_start: usize, each: &mut impl FnMut(u64, Line<'_>)) -> usize {
        let used = self.hold_line(bytes);
        let held = self.carry.bytes();
        let line = &held[line_start..];
        let is_next_message = line_start > 0 && has_priority(split_length(line).map_or(line, |(_, rest)| rest));
        if is_next_message || held.len() >= JOINED_BYTES_MAX {
            self.terminator = Terminator::LineFeed;
            self.split_again(each);
            return used;
        }
        match bytes.get(used) {
            None => return used,
            Some(0) => self.end(&[], each),
            Some(_) => {
                self.carry.keep(b"\n");
                self.place = Place::UntilNul(self.carry.bytes().len());
            }
        }
        used + 1
    }

    fn counted(&mut self, bytes: &[u8], left: usize, each: &mut impl FnMut(u64, Line<'_>)) -> usize {
        assert!(left > 0, "a counted message that is whole has ended");
        if bytes.len() < left {
            self.carry.keep(bytes);
            self.place = Place::Counted(left - bytes.len());
            return bytes.len();
        }
        self.end(&bytes[..left], each);
        left
    }

    fn line(&mut self, bytes: &[u8], each: &mut impl FnMut(u64, Line<'_>)) -> usize {
        let Some(end) = memchr::memchr2(b'\n', 0, bytes) else {
            self.carry.keep(bytes);
            return bytes.len();
        };
        if bytes[end] == 0 && self.terminator == Terminator::LineFeed {
            self.terminator = Terminator::Nul;
        }
        self.end(&bytes[..end], each);
        end + 1
    }

    fn end(&mut self, tail: &[u8], each: &mut impl FnMut(u64, Line<'_>)) {
        self.place = Place::Start;
        match self.carry.complete(tail).map(|message| trim(trim_ends(message), self.count)) {
            Ok([]) => {}
            message => each(self.count, message),
        }
        self.carry.clear();
    }
}

/// Whether a text starts with a number in angle brackets. An invalid priority still shows the framing.
fn starts_like_priority(text: &[u8]) -> bool {
    let Some(rest) = text.strip_prefix(b"<") else { return false };
    let digits = rest.iter().take(DIGITS_MAX).take_while(|byte| byte.is_ascii_digit()).count();
    digits > 0 && rest.get(digits) == Some(&b'>')
}

/// Whether a line can be the first of an object that has `missing` more bytes.
fn begins_object(line: &[u8], missing: usize) -> bool {
    match line.trim_ascii_end() {
        // The count may include the line end.
        [b'{', members @ .., b'}'] => missing <= 1 && matches!(members.trim_ascii_start(), [] | [b'"', ..]),
        [b'{'] | [b'{', .., b'{' | b'[' | b','] => missing > 0,
        _ => false,
    }
}

/// Splits a length prefix and its space from the rest.
fn split_length(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let digits = bytes.iter().take(DIGITS_MAX).take_while(|byte| byte.is_ascii_digit()).count();
    let rest = bytes[digits..].strip_prefix(b" ")?;
    let length = std::str::from_utf8(&bytes[..digits]).ok()?.parse().ok()?;
    (1..=LINE_BYTES_MAX).contains(&length).then_some((length, rest))
}

/// Reads the bytes as counted messages, and yields what remains after each.
fn chain(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    fn after_message(bytes: &[u8]) -> Option<&[u8]> {
        let (length, rest) = split_length(bytes)?;
        rest.get(length..)
    }
    std::iter::successors(after_message(bytes), |rest| after_message(rest))
}

/// Strips trailing line breaks and NULs, which senders may include in the count.
pub(crate) fn trim_ends(mut message: &[u8]) -> &[u8] {
    while let [rest @ .., b'\n' | b'\r' | 0] = message {
        message = rest;
    }
    message
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn frames(octets: bool, chunks: &[&[u8]]) -> Vec<(u64, Option<String>)> {
        let mut frames = if octets { Frames::of_syslog() } else { Frames::new(false) };
        let mut out = Vec::new();
        let mut each = |number, message: Line<'_>| {
            out.push((number, message.ok().map(|message| String::from_utf8_lossy(message).into_owned())));
        };
        chunks.iter().for_each(|chunk| frames.feed(chunk, &mut each));
        frames.finish(&mut each);
        out
    }

    fn texts(octets: bool, body: &[u8]) -> Vec<String> {
        let shown = |(_, text): (_, Option<String>)| text.unwrap_or_else(|| "refused".to_owned());
        frames(octets, &[body]).into_iter().map(shown).collect()
    }

    #[test]
    fn both_framings_work_in_one_connection() {
        let body =
            b"5 <1>ab<2>line\n7 <3>a\nb\n\n8 <4>end\r\n2026-08-01T12:00:00Z iso\n<5>nul\x00<6>x\r\n\r\n10 <7>cut";
        let whole = ["<1>ab", "<2>line", "<3>a\nb", "<4>end", "2026-08-01T12:00:00Z iso", "<5>nul", "<6>x", "<7>cut"];
        assert_eq!(texts(true, body), whole);
    }

    #[test]
    fn a_number_before_text_is_a_length_only_in_a_chain_of_counted_messages() {
        let lines = ["12 apples sold today", "404 not found", "6 apples", "7 apples 5 pears", "<13>next"];
        assert_eq!(texts(true, lines.join("\n").as_bytes()), lines);
        assert_eq!(texts(true, b"3 one3 two5 three3 a\nb"), ["one", "two", "three", "a\nb"]);
        assert_eq!(texts(true, b"3 one"), ["one"]);
    }

    #[test]
    fn a_bracket_after_a_number_is_not_enough_for_a_length() {
        let lines =
            ["404 <not found>", "3 <5 ms", "200 {\"ok\":true}", "4 {id} missing", "500 {id} missing", "<13>next"];
        assert_eq!(texts(true, lines.join("\n").as_bytes()), lines);
        assert_eq!(texts(true, b"7 {\"a\":1}\n8 {\"a\":2}\n8 {\n\"a\":3}"), ["{\"a\":1}", "{\"a\":2}", "{\n\"a\":3}"]);
    }

    #[test]
    fn line_breaks_do_not_end_a_message_that_ends_with_nul() {
        let messages = ["<11>failed\nTraceback:\n  File\n\n12 apples\n<html>", "<14>ok", "<11>a\nb"];
        assert_eq!(texts(true, (messages.join("\0") + "\0").as_bytes()), messages);
        assert_eq!(texts(true, b"<11>a\nb\n<11>c\nd\n"), ["<11>a", "b", "<11>c", "d"]);
    }

    #[test]
    fn without_lengths_digits_are_text() {
        assert_eq!(texts(false, b"5 <1>ab\n{\"a\":1}\x00{}"), ["5 <1>ab", "{\"a\":1}", "{}"]);
    }

    #[test]
    fn an_implausible_length_is_text() {
        assert_eq!(texts(true, b"9999999 <1>one\n<2>two\n"), ["9999999 <1>one", "<2>two"]);
        assert_eq!(texts(true, b"99999999999999999999 x\n4 <3>a"), ["99999999999999999999 x", "<3>a"]);
        assert_eq!(texts(true, b"123456789012345678901 x\n"), ["123456789012345678901 x"]);
        let fits = format!("{LINE_BYTES_MAX} {}<2>x\n", "<".repeat(LINE_BYTES_MAX));
        assert_eq!(texts(true, fits.as_bytes()), ["<".repeat(LINE_BYTES_MAX), "<2>x".to_owned()]);
    }

    fn body() -> impl Strategy<Value = Vec<u8>> {
        let pieces: [&[u8]; 16] = [
            b"9 <no>",
            b"2 {}",
            b"4 {",
            b"5 <1>ab",
            b"<2>line\n",
            b"4 a\nb\n",
            b"12",
            b" ",
            b"\r\n",
            b"\0",
            b"\xef\xbb\xbf",
            b"99999999 x",
            b"\n",
            b"\xff",
            b"03 x",
            b"2026-08",
        ];
        prop::collection::vec(prop::sample::select(pieces.to_vec()), 0..12).prop_map(|pieces| pieces.concat())
    }

    proptest! {
        #[test]
        fn chunk_boundaries_do_not_matter(body in body(), octets: bool, size in 1..9usize) {
            let chunks: Vec<_> = body.chunks(size).collect();
            prop_assert_eq!(frames(octets, &chunks), frames(octets, &[&body]));
        }

        #[test]
        fn octet_counted_messages_round_trip(messages in prop::collection::vec("<[0-9]{1,3}>[a-z \n]{0,20}[a-z]", 0..6)) {
            let body: String = messages.iter().map(|message| format!("{} {message}", message.len())).collect();
            prop_assert_eq!(texts(true, body.as_bytes()), messages);
        }
    }
}
