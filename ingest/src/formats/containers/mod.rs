//! Parses container logs in Docker's `json-file` and Kubernetes' CRI formats.
//!
//! Both split a long line into parts. These are rejoined per stream, up to [`JOINED_BYTES_MAX`]; a line ends if its
//! next part does not arrive within [`PART_SECONDS`]. Lines are then joined according to the source's `multiline`, or
//! else if they are indented or belong to a stack trace. The event has the time and members of its first part.
//!
//! `stream` is `stdout` or `stderr`, and the event time is the container runtime's. The text is then
//! [read like any pushed line](crate::pushed). A source that does not do that takes the fields of a JSON object or of a
//! few well-known formats, and stores any other text as the `message`; if an object has its own `stream`, the
//! container's becomes `stream_`.

mod cri;
mod docker;

use std::borrow::Cow;
use std::time::Duration;

use vigil_model::Timestamp;

use super::cut::Cutter;
use super::mixed::Mixed;
use super::{Framing, LineParser, Sink};
use crate::draft::{Draft, Mismatch};
use crate::event::{MESSAGE, PARSE_ERROR};
use crate::join::Joiner;
use crate::limits::{CONTAINER_STREAMS_MAX, JOINED_BYTES_MAX, MULTILINE_LINES_MAX, PART_SECONDS};
use crate::multiline::{Multiline, Rule};
use crate::split::Line;
use crate::text::INVALID_UTF8;
use crate::{DecoderConfig, Format, Refusal};

/// A program writes the lines of one event at once.
pub(crate) const CONTINUED_WITHIN: Duration = Duration::from_secs(1);

/// The metadata of a line part.
#[derive(Clone, Debug, Default)]
struct Head {
    time: Option<Timestamp>,
    /// Other members as a JSON object; empty if there are none.
    members: String,
    /// Whether it contained invalid UTF-8.
    damaged: bool,
}

/// One line of the file: a line that the program wrote, or a part of one.
struct Part<'a> {
    /// Empty if not given.
    stream: Cow<'a, str>,
    head: Head,
    text: Cow<'a, str>,
    /// Whether the line continues in the next part.
    goes_on: bool,
}

/// Parses one line of the file.
type Read = for<'a> fn(&'a str) -> Result<Part<'a>, Mismatch>;

fn reader(format: Format) -> Read {
    if format == Format::Docker { docker::read } else { cri::read }
}

/// Parses lines individually, for callers that cannot join parts.
pub(super) struct ContainerLine {
    read: Read,
}

impl ContainerLine {
    pub(super) fn new(format: Format) -> ContainerLine {
        ContainerLine { read: reader(format) }
    }
}

impl LineParser for ContainerLine {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        let part = (self.read)(line)?;
        put_text(draft, &part.text)?;
        Ok(put_envelope(draft, &part.stream, &part.head)?)
    }
}

/// The framing that joins parts and lines.
pub(super) struct Containers {
    cutter: Cutter,
    streams: Streams,
}

struct Streams {
    read: Read,
    multiline: Option<Multiline>,
    /// At most [`CONTAINER_STREAMS_MAX`], in the order of their first lines.
    open: Vec<Stream>,
}

/// A line that is waiting for more parts.
struct PartialLine {
    /// The line numbers of its parts.
    numbers: Vec<u64>,
    /// The metadata of its first part.
    head: Head,
    /// All parts so far.
    text: String,
    /// When the last part arrived.
    received_at: Timestamp,
}

/// The pending state of one stream.
struct Stream {
    name: String,
    begun: Option<PartialLine>,
    joiner: Joiner,
    /// Whether the rule for joining comes from the settings.
    is_configured: bool,
    /// Lines of this stream so far, used as the joiner's line numbers.
    lines: u64,
    /// The metadata of the first line in the joiner, and the line numbers of all joined parts.
    first: Head,
    joined: Vec<u64>,
    /// When its last part was written.
    last_written: Option<Timestamp>,
}

impl Containers {
    pub(super) fn new(decoder_config: &DecoderConfig) -> Containers {
        let multiline = decoder_config.multiline.clone();
        let streams = Streams { read: reader(decoder_config.format), multiline, open: Vec::new() };
        Containers { cutter: Cutter::new(decoder_config), streams }
    }
}

impl Framing for Containers {
    fn feed(&mut self, bytes: &[u8], sink: &mut Sink<'_>) {
        let Containers { cutter, streams } = self;
        cutter.feed(bytes, |number, line| streams.line(number, line, sink));
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        let Containers { cutter, streams } = self;
        cutter.finish(|number, line| streams.line(number, line, sink));
        streams.flush(sink);
    }

    fn idle(&mut self, sink: &mut Sink<'_>) {
        let now = sink.now;
        for stream in &mut self.streams.open {
            if !stream.awaits_part(now) {
                stream.flush(sink);
            } else if !stream.may_be_continued() {
                stream.flush_joined(sink);
            }
        }
    }

    fn held(&self, lines: &mut Vec<u64>) {
        self.streams.open.iter().for_each(|stream| stream.held(lines));
    }

    fn awaits_part(&self) -> bool {
        self.streams.open.iter().any(|stream| stream.begun.is_some())
    }
}

impl Streams {
    fn line(&mut self, number: u64, line: Line<'_>, sink: &mut Sink<'_>) {
        let line = match line {
            Ok(line) => line,
            Err(overlong) => return sink.overlong(number, &overlong),
        };
        let text = String::from_utf8_lossy(line);
        match (self.read)(&text) {
            Ok(mut part) => {
                part.head.damaged = matches!(text, Cow::Owned(_));
                self.part(number, part, sink);
            }
            // The line parser reports the error.
            Err(_) => sink.line(number, line),
        }
    }

    fn part(&mut self, number: u64, part: Part<'_>, sink: &mut Sink<'_>) {
        // A busy stream keeps the file from ever being idle, and must not hold back the last event of a quiet one.
        for other in
            self.open.iter_mut().filter(|stream| stream.name != part.stream && stream.has_ended_by(part.head.time))
        {
            other.flush_joined(sink);
        }
        let at = self.open.iter().position(|stream| stream.name == part.stream);
        let at = at.unwrap_or_else(|| self.open(&part.stream, sink));
        self.open[at].part(number, part, sink);
    }

    /// Opens a stream. At the limit, which is rarely reached, flushes and evicts the oldest.
    fn open(&mut self, name: &str, sink: &mut Sink<'_>) -> usize {
        if self.open.len() == CONTAINER_STREAMS_MAX {
            self.open.remove(0).flush(sink);
        }
        let usual = || Multiline::usual(Rule::Indent, Format::Log);
        self.open.push(Stream {
            name: name.to_owned(),
            begun: None,
            joiner: Joiner::new(self.multiline.clone().unwrap_or_else(usual)),
            is_configured: self.multiline.is_some(),
            lines: 0,
            first: Head::default(),
            joined: Vec::new(),
            last_written: None,
        });
        self.open.len() - 1
    }

    fn flush(&mut self, sink: &mut Sink<'_>) {
        self.open.iter_mut().for_each(|stream| stream.flush(sink));
    }
}

impl Stream {
    /// Whether the next part of a line may still arrive.
    fn awaits_part(&self, now: Timestamp) -> bool {
        // If the clock was set back, treat the wait as over.
        let waited = |begun: &PartialLine| u64::try_from(now.0 - begun.received_at.0).unwrap_or(u64::MAX);
        self.begun.as_ref().is_some_and(|begun| waited(begun) < PART_SECONDS * 1_000_000_000)
    }

    /// Whether it has been quiet for too long at this time for its pending event to go on.
    fn has_ended_by(&self, time: Option<Timestamp>) -> bool {
        let is_quiet = self.last_written.zip(time).is_some_and(|(last, time)| last.plus(CONTINUED_WITHIN) < time);
        is_quiet && self.begun.is_none()
    }

    /// Whether the line that has begun may belong to the pending event.
    fn may_be_continued(&self) -> bool {
        self.is_configured || self.begun.as_ref().is_some_and(|begun| begun.text.starts_with([' ', '\t']))
    }

    fn held(&self, lines: &mut Vec<u64>) {
        lines.extend(self.begun.iter().flat_map(|begun| &begun.numbers));
        if !self.joiner.is_empty() {
            lines.extend(&self.joined);
        }
    }

    fn part(&mut self, number: u64, part: Part<'_>, sink: &mut Sink<'_>) {
        self.last_written = part.head.time;
        let full = |begun: &mut PartialLine| begun.text.len() + part.text.len() > JOINED_BYTES_MAX;
        if let Some(begun) = self.begun.take_if(full) {
            self.line(begun.numbers, begun.head, &begun.text, sink);
        }
        let received_at = sink.now;
        let begun = match self.begun.take() {
            Some(mut begun) => {
                begun.numbers.push(number);
                begun.text.push_str(&part.text);
                begun.head.damaged |= part.head.damaged;
                PartialLine { received_at, ..begun }
            }
            None => PartialLine { numbers: vec![number], head: part.head, text: part.text.into_owned(), received_at },
        };
        if part.goes_on {
            self.begun = Some(begun);
        } else {
            self.line(begun.numbers, begun.head, &begun.text, sink);
        }
    }

    /// Handles a complete line made of the parts with these numbers.
    fn line(&mut self, numbers: Vec<u64>, head: Head, text: &str, sink: &mut Sink<'_>) {
        // Text below an object would keep it from being read as one, so only a setting joins them.
        if !self.is_configured && is_object(text) {
            self.flush_joined(sink);
            return write(&self.name, &numbers, &head, text.as_bytes(), sink);
        }
        let Stream { name, joiner, lines, first, joined, .. } = self;
        *lines += 1;
        // Empty lines count, as in any file. The joiner restores them between joined lines.
        if text.is_empty() {
            if joined.len() < MULTILINE_LINES_MAX {
                joined.extend(numbers);
            }
            return;
        }
        let mut begins = joiner.is_empty();
        joiner.line(*lines, text.as_bytes(), |_, text| {
            begins = true;
            write(name, joined, first, text, sink);
        });
        if begins {
            *first = head;
            *joined = numbers;
        } else {
            first.damaged |= head.damaged;
            joined.extend(numbers);
        }
    }

    fn flush(&mut self, sink: &mut Sink<'_>) {
        if let Some(begun) = self.begun.take() {
            self.line(begun.numbers, begun.head, &begun.text, sink);
        }
        self.flush_joined(sink);
    }

    fn flush_joined(&mut self, sink: &mut Sink<'_>) {
        let Stream { name, joiner, first, joined, .. } = self;
        joiner.flush(|_, text| write(name, joined, first, text, sink));
    }
}

/// Writes the text of the file's lines with these numbers.
fn write(stream: &str, numbers: &[u64], head: &Head, text: &[u8], sink: &mut Sink<'_>) {
    let text = std::str::from_utf8(text).expect("lines of text, and ends of line between them, are text");
    let is_read_later = sink.writer.reads_pushed_lines();
    if is_read_later {
        sink.writer.further_lines = numbers[1..].to_vec();
    }
    sink.event_or_text(numbers[0], |draft, why| {
        match why {
            None if !is_read_later => put_text(draft, text)?,
            _ => draft.text(MESSAGE, text)?,
        }
        if let Some(why) = why {
            draft.text(PARSE_ERROR, &why.to_string())?;
        }
        put_envelope(draft, stream, head)
    });
}

fn put_text(draft: &mut Draft<'_>, text: &str) -> Result<(), Refusal> {
    if is_object(text) {
        return draft.object(text);
    }
    if Mixed::default().any(text, draft) { Ok(()) } else { draft.text(MESSAGE, text) }
}

/// Adds what the container runtime says about a text.
fn put_envelope(draft: &mut Draft<'_>, stream: &str, head: &Head) -> Result<(), Refusal> {
    if !head.members.is_empty() {
        draft.outer_object(&head.members)?;
    }
    if head.damaged {
        draft.text(PARSE_ERROR, INVALID_UTF8)?;
    }
    draft.time = head.time.or(draft.time);
    match (stream, draft.has("stream")) {
        ("", _) => Ok(()),
        (_, true) => draft.text("stream_", stream),
        (_, false) => draft.text("stream", stream),
    }
}

/// Whether the text is exactly one JSON object.
fn is_object(text: &str) -> bool {
    let inner = text.trim_ascii();
    inner.starts_with('{') && inner.ends_with('}') && crate::json::is_valid(inner)
}
