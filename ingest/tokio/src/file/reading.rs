//! Decodes one file's bytes into events, and tracks the offset from which reading can resume without losing any.

use vigil_ingest::{Counts, Decoder, DecoderConfig, Format};

use crate::batcher::Batcher;

/// A decoder and its position in a file.
pub(super) struct Reading {
    decoder: Decoder,
    cut: ResumePoint,
    /// Multiline joining is configured, or may come with a detected format.
    multiline: bool,
    /// File offset up to which bytes were fed to the decoder.
    fed: u64,
    /// Offset of the unterminated line.
    line: u64,
    /// All bytes before this offset are submitted events or pending lines.
    safe: u64,
    /// Number of complete lines fed to the decoder. Counted only if events may span lines.
    lines: u64,
    /// The lines before `safe` that belong to incomplete events.
    waiting: Vec<PendingLine>,
    /// The first line started in an earlier file.
    begun_before: bool,
    /// The last byte read, if an odd number was read: in UTF-16, the first half of a code unit.
    half: Option<u8>,
}

/// A line that is not yet part of a complete event.
struct PendingLine {
    /// The decoder's line number.
    number: u64,
    /// Its byte range, or `None` if it is in an earlier file.
    at: Option<Span>,
}

/// Start and end offset of one or more lines in a file.
pub(super) type Span = (u64, u64);

/// Returns the parts of the spans before an offset, and those after it.
pub(super) fn split_spans(spans: &[Span], at: u64) -> (Vec<Span>, Vec<Span>) {
    let before = spans.iter().filter(|(from, _)| *from < at).map(|&(from, to)| (from, to.min(at)));
    let after = spans.iter().filter(|(_, to)| *to > at).map(|&(from, to)| (from.max(at), to));
    (before.collect(), after.collect())
}

/// Where reading can resume in a file of a given format.
#[derive(Clone, Copy, PartialEq)]
enum ResumePoint {
    /// After any line.
    Lines,
    /// After any line, but pending lines are read again: they may belong together, or the format is still unknown.
    Events,
    /// After a complete entry.
    Entries,
    /// Only at the start or end of the file.
    Whole,
}

impl ResumePoint {
    fn of(format: Format, multiline: bool) -> ResumePoint {
        match format {
            Format::Csv | Format::JsonArray | Format::JsonObjects | Format::WindowsXml | Format::Evtx => {
                ResumePoint::Whole
            }
            Format::Journal => ResumePoint::Entries,
            Format::Detect | Format::Json | Format::Docker | Format::Cri | Format::Log | Format::Defined(_) => {
                ResumePoint::Events
            }
            _ if multiline => ResumePoint::Events,
            _ => ResumePoint::Lines,
        }
    }
}

impl Reading {
    /// Starts at offset `at`.
    pub(super) fn new(decoder_config: DecoderConfig, at: u64) -> Reading {
        let multiline = decoder_config.multiline.is_some() || decoder_config.format == Format::Detect;
        let cut = ResumePoint::of(decoder_config.format, multiline);
        let mut decoder = Decoder::new(decoder_config);
        decoder.keep_detecting();
        let waiting = Vec::new();
        let begun_before = false;
        Reading { decoder, cut, multiline, fed: at, line: at, safe: at, lines: 0, waiting, begun_before, half: None }
    }

    /// Continues the incomplete event at offset `at` of another file.
    pub(super) fn into_next_file(mut self, decoder_config: DecoderConfig, at: u64) -> Reading {
        let begun_before = self.is_within_line();
        self.waiting.iter_mut().for_each(|held| held.at = None);
        Reading { fed: at, line: at, safe: at, begun_before, ..self.at_same_place(decoder_config) }
    }

    /// Continues at the same offset in a copy of the file.
    pub(super) fn at_same_place(mut self, decoder_config: DecoderConfig) -> Reading {
        let same = self.decoder.follow(decoder_config);
        assert!(same, "files of one source have one format, and are finished when it changes");
        self
    }

    /// Returns the offset of the next byte to feed.
    pub(super) fn fed(&self) -> u64 {
        self.fed
    }

    /// Returns the offset to resume from, and the earlier lines that would have to be read first.
    pub(super) fn place(&self) -> (u64, Vec<Span>) {
        let mut spans: Vec<Span> = Vec::new();
        for (from, to) in self.waiting.iter().filter_map(|held| held.at) {
            match spans.last_mut() {
                Some(last) if last.1 == from => last.1 = to,
                _ => spans.push((from, to)),
            }
        }
        (self.safe, spans)
    }

    /// Returns whether some data that was read is not yet an event.
    pub(super) fn has_rest(&self) -> bool {
        self.safe < self.fed || self.begun_before || !self.waiting.is_empty()
    }

    /// Returns whether the format is text, in which NULs are padding.
    pub(super) fn is_text(&self) -> bool {
        !matches!(self.decoder.format(), Format::Evtx | Format::Gelf | Format::Journal)
    }

    /// Returns whether the file is UTF-16.
    pub(super) fn is_utf16(&self) -> bool {
        self.decoder.utf16().is_some()
    }

    /// Returns whether an incomplete event may continue in the next file.
    pub(super) fn is_unfinished(&self) -> bool {
        matches!(self.cut, ResumePoint::Lines | ResumePoint::Events)
            && (self.is_within_line() || !self.waiting.is_empty())
    }

    /// Returns whether the last line is unterminated.
    pub(super) fn is_within_line(&self) -> bool {
        self.line < self.fed || self.begun_before
    }

    /// Returns whether an incomplete event started in an earlier file.
    pub(super) fn began_before(&self) -> bool {
        self.begun_before || self.waiting.iter().any(|held| held.at.is_none())
    }

    /// Returns whether a part of a line is still missing.
    pub(super) fn awaits_part(&self) -> bool {
        self.decoder.awaits_part()
    }

    /// Feeds header lines that define how the others are parsed, without advancing the position.
    pub(super) fn prepare(&mut self, head: &[u8], gather: &mut Batcher) {
        let now = gather.now();
        self.decoder.feed(head, now, &mut gather.batch);
        self.lines += memchr::memchr_iter(b'\n', head).count() as u64;
    }

    /// Makes a fresh decoder continue with the columns that `head`, the start of the file, defines. Returns whether the
    /// file is a table.
    pub(super) fn continue_table(&mut self, decoder_config: DecoderConfig, head: &[u8], gather: &Batcher) -> bool {
        let Some(decoder) = Decoder::for_rest_of_table(decoder_config, head, gather.now()) else { return false };
        self.decoder = decoder;
        self.cut = ResumePoint::Whole;
        true
    }

    /// Applies new settings, restarting the decoder if it cannot continue.
    pub(super) fn follow(&mut self, decoder_config: DecoderConfig, gather: &mut Batcher) {
        // The old multiline rule applies until the decoder restarts.
        if !self.decoder.follow(decoder_config.clone()) {
            self.finish(decoder_config, gather);
        }
    }

    /// Feeds the next bytes to the decoder.
    pub(super) fn feed(&mut self, bytes: &[u8], gather: &mut Batcher, counts: &Counts) {
        // Feed line by line to see which line completed the preceding event.
        let mut rest = bytes;
        while (self.cut == ResumePoint::Entries || matches!(self.decoder.format(), Format::Detect | Format::Json))
            && let Some(end) = memchr::memchr(b'\n', rest)
        {
            self.take(&rest[..=end], gather, counts);
            rest = &rest[end + 1..];
        }
        if !rest.is_empty() {
            self.take(rest, gather, counts);
        }
        gather.took();
    }

    fn take(&mut self, bytes: &[u8], gather: &mut Batcher, counts: &Counts) {
        let line = self.line;
        let before = progress(gather, counts);
        let now = gather.now();
        self.decoder.feed(bytes, now, &mut gather.batch);
        let ends = self.line_ends(self.fed, bytes);
        if self.cut == ResumePoint::Events {
            self.hold(line, &ends);
        }
        if let Some(last) = ends.last() {
            self.line = *last;
            self.begun_before = false;
        }
        self.fed += bytes.len() as u64;
        self.settle();
        // The lines held before this one are now an event; this line may still be held.
        if self.cut == ResumePoint::Entries && progress(gather, counts) != before {
            self.safe = line;
        }
    }

    /// Returns the offsets after each line feed in `bytes`, which start at `at`.
    fn line_ends(&mut self, at: u64, bytes: &[u8]) -> Vec<u64> {
        let Some(utf16) = self.decoder.utf16() else {
            // The first bytes may be too few to detect the encoding.
            let odd = self.half.is_some() != (bytes.len() % 2 == 1);
            self.half = if odd { bytes.last().copied().or(self.half) } else { None };
            return memchr::memchr_iter(b'\n', bytes).map(|end| at + end as u64 + 1).collect();
        };
        let feed = utf16.bytes(u16::from(b'\n'));
        let mut ends = Vec::new();
        for (&byte, end) in bytes.iter().zip(at + 1..) {
            match self.half.take() {
                Some(first) => ends.extend(([first, byte] == feed).then_some(end)),
                None => self.half = Some(byte),
            }
        }
        ends
    }

    /// Records the lines that end at `ends` as pending. The first starts at `from`.
    fn hold(&mut self, mut from: u64, ends: &[u64]) {
        for &end in ends {
            self.lines += 1;
            self.waiting.push(PendingLine { number: self.lines, at: Some((from, end)) });
            from = end;
        }
    }

    /// Feeds lines that were pending when an earlier reader stopped.
    pub(super) fn read_again(&mut self, at: u64, lines: &[u8], gather: &mut Batcher) {
        let now = gather.now();
        self.decoder.feed(lines, now, &mut gather.batch);
        let ends = self.line_ends(at, lines);
        self.hold(at, &ends);
        self.settle();
        gather.took();
    }

    /// Skips NULs up to `to`, terminating any line that they interrupt.
    pub(super) fn skip(&mut self, to: u64, gather: &mut Batcher, counts: &Counts) {
        if self.line < self.fed {
            let wide = self.decoder.utf16().map(|utf16| utf16.bytes(u16::from(b'\n')));
            self.feed(wide.as_ref().map_or(&b"\n"[..], |wide| &wide[..]), gather, counts);
        }
        let all_safe = self.safe == self.fed;
        self.fed = to;
        self.line = to;
        if all_safe {
            self.safe = to;
        }
    }

    /// Makes an event of the unterminated line. Unlike [`Reading::finish`], it keeps what the decoder has learned.
    pub(super) fn end_line(&mut self, gather: &mut Batcher, counts: &Counts) {
        self.skip(self.fed, gather, counts);
        self.idle(gather);
    }

    /// Updates the resume point, since the format may have been detected and pending lines may have become events.
    fn settle(&mut self) {
        // Resumed in the middle, a binary file might pass for text.
        let refused = self.decoder.decision().is_some_and(|decision| decision.refused.is_some());
        self.cut = if refused { ResumePoint::Whole } else { ResumePoint::of(self.decoder.format(), self.multiline) };
        match self.cut {
            ResumePoint::Events => {
                if let Some(held) = self.decoder.held() {
                    self.waiting.retain(|line| held.binary_search(&line.number).is_ok());
                }
            }
            ResumePoint::Lines => self.waiting.clear(),
            // Lines were held until it was clear that they cannot be parsed on their own.
            ResumePoint::Entries | ResumePoint::Whole => {
                self.safe = self.waiting.first().and_then(|held| held.at).map_or(self.safe, |(from, _)| from);
                self.waiting.clear();
            }
        }
        if matches!(self.cut, ResumePoint::Lines | ResumePoint::Events) || self.is_between_rows() {
            self.safe = self.line;
        }
    }

    /// Returns whether every whole line of a table has become an event, so that [`Reading::continue_table`] can resume.
    fn is_between_rows(&self) -> bool {
        self.decoder.format() == Format::Csv && self.decoder.held().is_some_and(|lines| lines.is_empty())
    }

    /// Emits events that were waiting for a continuation, after an idle period.
    pub(super) fn idle(&mut self, gather: &mut Batcher) {
        let now = gather.now();
        self.decoder.idle(now, &mut gather.batch);
        gather.took();
        self.settle();
    }

    /// Finishes the decoder. Any further data is decoded by a fresh one.
    pub(super) fn finish(&mut self, decoder_config: DecoderConfig, gather: &mut Batcher) {
        let now = gather.now();
        let fresh = Reading::new(decoder_config, self.fed);
        std::mem::replace(self, fresh).decoder.finish(now, &mut gather.batch);
        gather.took();
    }

    /// Returns whether the decoder may be finished once the file stops growing.
    pub(super) fn is_whole(&self) -> bool {
        self.cut == ResumePoint::Whole && self.safe < self.fed
    }
}

/// Returns a counter that rises with every accepted, rejected or dropped event.
fn progress(gather: &Batcher, counts: &Counts) -> u64 {
    gather.batch.accepted() + gather.batch.rejects().count() + counts.counted().dropped
}
