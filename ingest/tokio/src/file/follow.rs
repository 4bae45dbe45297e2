//! Follows one open file.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::time::{Duration, Instant};

use vigil_ingest::{Format, Utf16};

use super::input::{Content, Input, Next};
use super::mark::{FileId, HEAD_BYTES, Mark, Print, Stage, written};
use super::open::Start;
use super::origin::Origin;
use super::positions::Positions;
use super::prefix::Prefix;
use super::reading::{Reading, Span};
use crate::batcher::Batcher;
use crate::control::Job;
use crate::kubernetes::{Lookup, Pods};
use crate::limits::CONTINUATION_MILLISECONDS;

/// Number of bytes at the start of a file that are searched for header lines.
const PREAMBLE_BYTES: usize = 8 * 1024;
/// Number of bytes at the start of a table from which its columns are learned again.
const TABLE_HEAD_BYTES: u64 = 32 * 1024;
/// How long pending lines wait for more of their event.
const CONTINUATION: Duration = Duration::from_millis(CONTINUATION_MILLISECONDS);
/// Idle time after which a file in a whole-file format counts as complete.
const WHOLE_AFTER: Duration = Duration::from_secs(5);
/// Idle time after which a line without a line feed counts as complete, as the last one of a crashed program is.
const LINE_ENDS_AFTER: Duration = Duration::from_secs(20);
/// A program that buffers its output writes multiples of this size, and rests in the middle of a line.
const BUFFER_BYTES: u64 = 4096;
/// Idle time after which a line that such a program has begun is reported, since the program may have crashed.
const LINE_REPORTED_AFTER: Duration = Duration::from_secs(5 * 60);
/// How long an incomplete event in a renamed file waits for the next file.
const ROTATED_WITHIN: Duration = Duration::from_secs(5);

/// How long a file with an incomplete event stays open while others wait for a descriptor.
const TURN: Duration = Duration::from_secs(3);

/// The file that holds the start of an event that continues in another.
#[derive(Clone, Copy)]
pub(super) struct Predecessor {
    pub(super) id: FileId,
    /// It is a copy of the other file's earlier content, so any line may be cut: the writer was unaware of the
    /// rotation.
    pub(super) is_copy: bool,
}

/// An open file that is being read.
pub(super) struct Follow {
    pub(super) id: FileId,
    path: String,
    /// The path under which reading started. After rotation, the log's next file has it.
    log: String,
    origin: Origin,
    file: File,
    input: Input,
    /// The start of its text. It is kept here because it must be known after a truncation.
    head: Vec<u8>,
    prefix: Prefix,
    reading: Reading,
    /// Lines of incomplete events from an earlier read that have yet to be read again.
    again: Vec<Span>,
    /// The offset and pending lines last recorded in the positions.
    kept: Option<(u64, Vec<Span>)>,
    opened: Instant,
    last_read: Instant,
    /// The modification time at that read, in nanoseconds since 1970.
    written_at_read: i64,
    /// The last two lengths at which the file has rested.
    rests: [u64; 2],
    /// The length at which an unfinished line was last reported.
    noted_rest: Option<u64>,
    /// When to check whether pending lines form a complete event.
    ask: Option<Instant>,
    /// The globs match it.
    pub(super) found: bool,
    /// When a scan first missed it, or else the time of the last scan.
    pub(super) found_until: Instant,
    /// It was opened by the current scan and may continue an event from an earlier file.
    pub(super) is_new: bool,
    /// All of its content has been read.
    at_end: bool,
    /// Another file is waiting to take over its incomplete event.
    is_awaited: bool,
    /// The content that was read is gone.
    truncated: bool,
    /// Its predecessor, until that has been read to its end.
    pub(super) before: Option<Predecessor>,
    /// The start of the event that it continues is no longer in any file.
    orphan: bool,
    /// It is compressed and has been read to its end.
    done: bool,
    /// Reading failed.
    failed: bool,
}

impl Follow {
    /// Starts reading a file at the position given by `start`.
    pub(super) fn new(start: Start, path: &str, job: &Job, gather: &mut Batcher) -> io::Result<Follow> {
        let Start { file, id, packed, at, again, log } = start;
        let content = Content { file: &file, packed };
        let input = Input::open(content, at)?;
        let head = content.first_bytes(HEAD_BYTES)?;
        let origin = Origin::new(path, &log, job);
        let mut reading = Reading::new(origin.decoder_config(job), at);
        if at > 0 && !reading.continue_table(origin.decoder_config(job), &table_head(content, at)?, gather) {
            if at % 2 == 0
                && let Some(utf16) = Utf16::of(&head[..head.len().min(4)])
            {
                // The encoding may be undetectable mid-file. Two byte order marks are enough to detect it and produce
                // no text.
                reading.prepare(&utf16.bytes(0xfeff).repeat(2), gather);
            }
            reading.prepare(&preamble(content, job.source().decoder_config.format)?, gather);
        }
        let last_read = gather.clock();
        Ok(Follow {
            id,
            path: path.to_owned(),
            log,
            origin,
            file,
            input,
            head,
            prefix: Prefix::default(),
            reading,
            kept: None,
            again,
            opened: last_read,
            last_read,
            written_at_read: 0,
            rests: [at; 2],
            noted_rest: None,
            ask: Some(last_read + CONTINUATION),
            found: true,
            found_until: last_read,
            is_new: true,
            at_end: false,
            is_awaited: false,
            truncated: false,
            before: None,
            orphan: false,
            done: false,
            failed: false,
        })
    }

    /// Rewinds to the last position whose events are stored. Returns `None` if the file no longer has the content that
    /// was read.
    pub(super) fn go_back(self, positions: &Positions, job: &Job, gather: &mut Batcher) -> io::Result<Option<Follow>> {
        let Some(mark) = positions.get(self.id) else { return Ok(None) };
        if !mark.is_of(&self.file)? {
            return Ok(None);
        }
        let follow = Follow::new(Start::after(mark, self.file), &self.path, job, gather)?;
        let kept = Some((mark.at, mark.waiting.clone()));
        Ok(Some(Follow { kept, found: self.found, is_new: false, before: self.before, ..follow }))
    }

    /// Applies the latest details of the file's pod. Returns `false` while the file should wait for them.
    pub(super) fn describe_pod(&mut self, pods: &mut Pods, job: &Job, gather: &mut Batcher) -> bool {
        let Some(pod) = self.origin.pod() else { return true };
        let Lookup::Known(details) = pods.look_up(pod, job) else { return false };
        if details != self.origin.pod_details {
            self.origin.pod_details = details;
            self.follow(job, gather);
        }
        true
    }

    /// Reads one chunk. Returns whether there was one.
    pub(super) fn step(&mut self, job: &Job, gather: &mut Batcher) -> io::Result<bool> {
        if self.is_over() || self.truncated || self.before.is_some() {
            return Ok(false);
        }
        self.at_end = false;
        if self.has_prefix() {
            // A file that was opened again has yet to be hashed.
            self.prefix.up_to(&self.file, self.kept.as_ref().map_or(0, |(at, _)| *at))?;
            self.truncated =
                self.prefix.is_overwritten(&self.file, self.input.is_changed(&self.file), gather.clock())?;
            if self.truncated {
                if self.input.is_there(&self.file, self.reading.fed())? {
                    job.note(&format!("{} was rewritten, and is read again from its start", self.path));
                }
                return Ok(false);
            }
        }
        if self.has_lost_head()? || !self.again.is_empty() && !self.read_again(gather)? {
            self.truncated = true;
            return Ok(false);
        }
        match self.input.next(&self.file, self.reading.fed(), self.reading.is_text(), self.reading.is_utf16())? {
            Next::Bytes(bytes) => {
                self.last_read = gather.clock();
                self.ask = Some(self.last_read + CONTINUATION);
                self.written_at_read = self.written();
                self.extend_head(&bytes);
                self.reading.feed(&bytes, gather, job.counts());
                return Ok(true);
            }
            Next::Gap(to) => {
                self.reading.skip(to, gather, job.counts());
                return Ok(true);
            }
            Next::Nothing => {
                self.at_end = true;
                self.silent(job, gather);
            }
            Next::End => {
                self.finish(job, gather);
                self.done = true;
            }
            Next::Truncated => self.truncated = true,
        }
        Ok(false)
    }

    /// Feeds the lines that were pending when an earlier reader stopped. Returns `false` if they are gone.
    fn read_again(&mut self, gather: &mut Batcher) -> io::Result<bool> {
        let read = |(from, to): &Span| self.content().bytes(*from, (to - from) as usize);
        let spans = self.again.iter().map(read).collect::<io::Result<Vec<_>>>()?;
        if !self.input.is_there(&self.file, self.reading.fed())? {
            return Ok(false);
        }
        for ((from, _), lines) in self.again.drain(..).zip(spans) {
            self.reading.read_again(from, &lines, gather);
        }
        Ok(true)
    }

    /// Puts `bytes`, which follow those read so far, into the head as far as they belong there.
    fn extend_head(&mut self, bytes: &[u8]) {
        if self.reading.fed() <= self.head.len() as u64 {
            self.head.truncate(self.reading.fed() as usize);
            self.head.extend(bytes.iter().take(HEAD_BYTES - self.head.len()));
        }
    }

    /// Returns whether the file got other text between its opening and its first read.
    fn has_lost_head(&self) -> io::Result<bool> {
        let is_unread = self.reading.fed() == 0 && !self.head.is_empty() && self.has_prefix();
        Ok(is_unread && self.content().first_bytes(self.head.len())? != self.head)
    }

    pub(super) fn content(&self) -> Content<'_> {
        Content { file: &self.file, packed: self.input.is_packed() }
    }

    /// Binary formats update their headers in place.
    fn has_prefix(&self) -> bool {
        !self.input.is_packed() && self.reading.is_text() && self.reading.fed() <= super::prefix::BYTES_MAX
    }

    fn silent(&mut self, job: &Job, gather: &mut Batcher) {
        let now = gather.clock();
        if self.ask.is_some_and(|ask| ask <= now) && !self.is_awaited && !self.may_go_on_elsewhere(now) {
            self.reading.idle(gather);
            self.ask = self.reading.awaits_part().then(|| now + CONTINUATION);
        }
        let length = self.reading.fed();
        if self.rests[1] != length {
            self.rests = [self.rests[1], length];
        }
        let is_buffered =
            [length, length.abs_diff(self.rests[0])].iter().any(|bytes| bytes.is_multiple_of(BUFFER_BYTES));
        let rests_within_line = self.reading.is_within_line() && !self.reading.is_whole();
        if rests_within_line && now - self.last_read >= LINE_ENDS_AFTER {
            if !is_buffered {
                self.reading.end_line(gather, job.counts());
            } else if now - self.last_read >= LINE_REPORTED_AFTER && self.noted_rest.replace(length) != Some(length) {
                job.note(&format!("{} ends within a line, which is stored once its end is written", self.path));
            }
        }
        if self.reading.is_whole() && now - self.last_read >= WHOLE_AFTER {
            self.finish(job, gather);
            // If the file cannot be read, the next read reports it.
            if let Ok(head) = table_head(self.content(), self.reading.fed()) {
                self.reading.continue_table(self.origin.decoder_config(job), &head, gather);
            }
        }
    }

    /// Returns whether the incomplete event may continue in the file that now has this file's name.
    fn may_go_on_elsewhere(&self, now: Instant) -> bool {
        let recent = now - self.last_read < ROTATED_WITHIN;
        recent && self.reading.is_unfinished() && !self.has_its_name()
    }

    /// Returns whether another, non-empty file now has its name.
    pub(super) fn is_replaced(&self) -> bool {
        fs::metadata(&self.log).is_ok_and(|now| FileId::of(&now) != self.id && now.len() > 0)
    }

    /// Returns whether it has been read to its end, and its writer has left it.
    pub(super) fn is_complete(&self) -> bool {
        let is_deleted = || self.file.metadata().is_ok_and(|metadata| metadata.nlink() == 0);
        self.at_end && !self.input.is_changed(&self.file) && (is_deleted() || self.is_replaced())
    }

    /// Ends the input and emits any incomplete event.
    pub(super) fn finish(&mut self, job: &Job, gather: &mut Batcher) {
        self.reading.finish(self.origin.decoder_config(job), gather);
    }

    /// Applies new settings.
    pub(super) fn follow(&mut self, job: &Job, gather: &mut Batcher) {
        self.reading.follow(self.origin.decoder_config(job), gather);
    }

    /// Gives up the decoder state if another file may complete its event or, with `within_line`, its line. This file
    /// continues with a fresh decoder.
    pub(super) fn hand_over(&mut self, within_line: bool, job: &Job) -> Option<Reading> {
        self.is_awaited = false;
        let goes_on =
            self.is_at_end() && self.reading.is_unfinished() && (within_line || !self.reading.is_within_line());
        let fresh = || Reading::new(self.origin.decoder_config(job), self.reading.fed());
        goes_on.then(fresh).map(|fresh| std::mem::replace(&mut self.reading, fresh))
    }

    /// Continues with the decoder state of another file.
    pub(super) fn take_over(&mut self, reading: Reading, job: &Job, now: Instant) {
        assert!(!self.reading.is_unfinished(), "a file goes on with another one before it is read itself");
        self.reading = reading.into_next_file(self.origin.decoder_config(job), self.reading.fed());
        self.last_read = now;
        self.ask = Some(now + CONTINUATION);
    }

    /// Records how far the file was read before it was truncated, so that a copy is read from there.
    pub(super) fn note_truncated(&self, positions: &mut Positions) {
        if let Some(mark) = positions.get(self.id) {
            positions.put(Mark {
                at: self.reading.fed(),
                head: Print::of(&self.head),
                opening: Print::of_first_line(&self.head),
                tail: Print::of(self.input.recent()),
                written: mark.written.max(self.written_at_read),
                // The other pending lines move with the decoder state.
                waiting: self.again.clone(),
                ..mark.clone()
            });
        }
        positions.truncated(self.id);
    }

    /// Resumes where `truncated` was read to, since this file is its copy.
    pub(super) fn replace(&mut self, truncated: &mut Follow, job: &Job) {
        let fresh = Reading::new(self.origin.decoder_config(job), 0);
        self.reading = std::mem::replace(&mut truncated.reading, fresh).at_same_place(self.origin.decoder_config(job));
    }

    /// Restarts from offset 0 after truncation, keeping the incomplete event.
    pub(super) fn begin_again(&mut self, job: &Job, now: Instant) -> io::Result<()> {
        let fresh = Reading::new(self.origin.decoder_config(job), 0);
        let before = std::mem::replace(&mut self.reading, fresh);
        self.take_over(before, job, now);
        self.input = Input::open(self.content(), 0)?;
        self.head.clear();
        self.kept = None;
        self.truncated = false;
        self.orphan = true;
        Ok(())
    }

    /// Prepares for a shutdown: emits an incomplete event that could not be read again later.
    pub(super) fn rest(&mut self, job: &Job, gather: &mut Batcher) {
        if self.orphan && self.began_before() {
            self.finish(job, gather);
        }
    }

    /// Returns whether some data that was read is not yet an event.
    pub(super) fn has_rest(&self) -> bool {
        self.reading.has_rest() || !self.again.is_empty()
    }

    /// Returns whether an incomplete event started in an earlier file.
    pub(super) fn began_before(&self) -> bool {
        self.reading.began_before()
    }

    /// Returns whether an incomplete event may continue in the next file.
    pub(super) fn is_unfinished(&self) -> bool {
        self.reading.is_unfinished()
    }

    /// Marks the file as unreadable until a scan finds it again.
    pub(super) fn give_up(&mut self) {
        self.failed = true;
    }

    /// Returns when data last arrived, or else when the file was opened.
    pub(super) fn last_read(&self) -> Instant {
        self.last_read
    }

    /// Returns whether the file has been idle for `time`. A file with unread data is never idle.
    pub(super) fn is_silent(&self, time: Duration, now: Instant) -> bool {
        self.is_at_end() && now - self.last_read >= time && !self.input.is_changed(&self.file)
    }

    /// Returns whether its recorded position covers all pending lines, and no others.
    pub(super) fn is_resumable(&self) -> bool {
        !self.began_before() && self.kept.as_ref() == Some(&self.reading.place())
    }

    /// Returns whether the file can be closed for another, and later be resumed from its recorded position.
    pub(super) fn may_yield(&self) -> bool {
        // A file that no longer matches could not be reopened.
        let can_reopen = self.found && self.is_at_end() && !self.reading.is_whole();
        // Pending lines need a pause to become an event. A file that keeps growing completes them by itself.
        let has_grown = self.last_read.saturating_duration_since(self.opened) >= TURN;
        let had_its_turn = !self.has_rest() || self.ask.is_none() || has_grown;
        can_reopen && had_its_turn && self.is_resumable()
    }

    /// Returns the path under which the file was found.
    pub(super) fn path(&self) -> &str {
        &self.path
    }

    /// Returns the path under which reading started.
    pub(super) fn log(&self) -> &str {
        &self.log
    }

    /// Returns the modification time in nanoseconds since 1970.
    pub(super) fn written(&self) -> i64 {
        self.file.metadata().map_or(0, |metadata| written(&metadata))
    }

    /// Returns whether the file still has the path under which reading started.
    pub(super) fn has_its_name(&self) -> bool {
        fs::metadata(&self.log).is_ok_and(|now| FileId::of(&now) == self.id)
    }

    /// Returns whether the file is finished or unreadable.
    pub(super) fn is_over(&self) -> bool {
        self.done || self.failed
    }

    /// Returns whether all of its content has been read.
    pub(super) fn is_at_end(&self) -> bool {
        self.at_end || self.is_over()
    }

    /// Notes that another file will take over once this one is read to its end. It may have grown in the meantime.
    pub(super) fn expect_next(&mut self) {
        self.at_end = false;
        self.is_awaited = true;
    }

    /// Returns the offset read so far.
    pub(super) fn read_to(&self) -> u64 {
        self.reading.fed()
    }

    /// Returns whether the content that was read is gone.
    pub(super) fn is_truncated(&self) -> bool {
        self.truncated
    }

    /// Records the current position. Call this once all submitted events are stored.
    pub(super) fn keep(&mut self, now: i64, positions: &mut Positions) -> io::Result<()> {
        let (at, mut waiting) = self.reading.place();
        waiting.extend(&self.again);
        let earlier = positions.get(self.id);
        let is_same_place = self.kept.as_ref().is_some_and(|kept| kept.0 == at && kept.1 == waiting);
        // Reserved room at the end of a file is no text.
        let size = self.at_end.then(|| self.reading.fed());
        let is_same_end = |mark: &Mark| mark.done == self.done && size.is_none_or(|size| size == mark.size);
        if self.truncated || is_same_place && earlier.is_some_and(is_same_end) {
            return Ok(());
        }
        // The head is read anew, since binary formats update theirs in place.
        let head = if self.input.is_packed() { self.head.clone() } else { self.content().first_bytes(HEAD_BYTES)? };
        let mark = Mark::of(self.content(), &head, self.log.clone(), at, now)?;
        let stage = earlier.map_or(Stage::Live, |earlier| earlier.stage);
        let prefix = self.has_prefix().then(|| self.prefix.up_to(&self.file, at)).transpose()?;
        // If the file was truncated meanwhile, this mark is meaningless, and the previous one identifies its copy.
        if !self.input.is_there(&self.file, self.reading.fed())? {
            self.truncated = true;
            return Ok(());
        }
        self.head = head;
        self.kept = Some((at, waiting.clone()));
        positions.put(Mark { done: self.done, waiting, prefix, size: size.unwrap_or(mark.size), stage, ..mark });
        Ok(())
    }
}

/// Returns the first bytes before `at`, from which the columns of a table are learned again.
fn table_head(content: Content<'_>, at: u64) -> io::Result<Vec<u8>> {
    content.first_bytes(at.min(TABLE_HEAD_BYTES) as usize)
}

/// Returns the header lines that define how the other lines are parsed.
fn preamble(content: Content<'_>, format: Format) -> io::Result<Vec<u8>> {
    // With format detection, these lines identify the file as W3C again.
    if !matches!(format, Format::W3c | Format::Detect) {
        return Ok(Vec::new());
    }
    let head = content.first_bytes(PREAMBLE_BYTES)?;
    let lines = head.split_inclusive(|byte| *byte == b'\n');
    Ok(lines.take_while(|line| line.starts_with(b"#") && line.ends_with(b"\n")).flatten().copied().collect())
}
