//! Splits an input into batches of whole lines, a few megabytes each, without needless delay.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crossbeam_channel::Sender;
use vigil_client::{Exit, Failure};
use vigil_ingest::limits::LINE_BYTES_MAX;
use vigil_ingest::{Decision, Format};

use super::input::{Chunk, Chunks, Input};
use super::json_objects::{Element, Elements};
use super::local_decoding::{Decoded, Decoding, is_decoded};
use super::{ReadOptions, Reject};

/// How long a partial batch from a live input waits for more lines.
const LINGER: Duration = Duration::from_millis(200);
/// Number of leading bytes used to detect the format of an input.
const HEAD_BYTES: usize = 64 * 1024;

/// The payload of one request.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    /// Name of the input.
    pub(crate) file: String,
    /// Events, one per line.
    pub(crate) bytes: Vec<u8>,
    /// `Content-Type` of the request.
    pub(crate) content_type: &'static str,
    /// Maps lines of the batch to lines of the input.
    pub(crate) lines: Lines,
    /// On-disk bytes read from all inputs up to the end of this batch.
    pub(crate) read: u64,
    /// Lines that are not sent because the node could not accept them.
    pub(crate) rejects: Vec<Reject>,
    /// Whether the events were decoded locally, so that their time and message are already extracted.
    pub(crate) decoded: bool,
    /// Result of format detection; set on the first batch of an input.
    pub(crate) decision: Option<Decision>,
    /// Assumptions made while parsing; set on one batch of an input.
    pub(crate) notes: Vec<String>,
}

impl Batch {
    /// Splits the events into two batches of about equal size. Returns `None` if there is only one line.
    pub(super) fn halves(&self) -> Option<[Batch; 2]> {
        let inner = self.bytes.strip_suffix(b"\n").unwrap_or(&self.bytes);
        let middle = inner.len() / 2;
        let end = memchr::memrchr(b'\n', &inner[..middle]).or_else(|| memchr::memchr(b'\n', inner))?;
        let (first, second) = self.bytes.split_at(end + 1);
        let part = |bytes: &[u8], skipped_lines: usize| Batch {
            file: self.file.clone(),
            bytes: bytes.to_vec(),
            content_type: self.content_type,
            lines: self.lines.after(skipped_lines),
            decoded: self.decoded,
            ..Batch::default()
        };
        Some([part(first, 0), part(second, memchr::memchr_iter(b'\n', first).count())])
    }
}

/// Maps the lines of a batch to line numbers of the input.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Lines {
    /// Consecutive lines, starting at this one.
    From(u64),
    /// The input line number of each line.
    Each(Vec<u64>),
}

impl Default for Lines {
    fn default() -> Lines {
        Lines::From(1)
    }
}

impl Lines {
    fn after(&self, skipped: usize) -> Lines {
        match self {
            Lines::From(first) => Lines::From(first + skipped as u64),
            Lines::Each(lines) => Lines::Each(lines.iter().skip(skipped).copied().collect()),
        }
    }

    /// Returns the input line number for line `line` of the batch. Both start at 1.
    pub(crate) fn of(&self, line: u64) -> u64 {
        match self {
            Lines::From(first) => first + line.saturating_sub(1),
            Lines::Each(lines) => {
                let at = usize::try_from(line.saturating_sub(1)).unwrap_or(usize::MAX);
                lines.get(at).copied().unwrap_or(line)
            }
        }
    }
}

/// Channel to the thread that sends the batches. Sending fails once that thread is gone.
type BatchSender<'a> = &'a Sender<Result<Batch, Failure>>;

/// Splits an input into batches. An error is sent in place of a batch.
pub(super) fn make_all(input: Input, reading: &ReadOptions, give: BatchSender<'_>) {
    let name = input.name.clone();
    let failed = |error: std::io::Error| Failure::new(Exit::No, format!("cannot read {name}: {error}"));
    let mut maker = Batcher {
        before: input.before,
        position: Arc::clone(&input.position),
        ..Batcher::new(&name, reading.size, give)
    };
    let mut chunks = input.into_chunks();
    if let Err(error) = maker.all(&mut chunks, reading) {
        let _ = give.send(Err(failed(error)));
    }
}

/// Bytes decoded per call.
const PIECE_BYTES: usize = 64 * 1024;

/// Reads until the format is detected. Returns the bytes read.
fn sample(chunks: &mut Chunks, decoding: &mut Decoding) -> std::io::Result<Vec<u8>> {
    let mut head = Vec::new();
    while decoding.decision().is_none() {
        match chunks.next(Some(LINGER))? {
            Chunk::Bytes(bytes) => {
                bytes.chunks(PIECE_BYTES).for_each(|piece| decoding.feed(piece));
                head.extend_from_slice(&bytes);
            }
            Chunk::Idle => decoding.idle(),
            Chunk::End => decoding.settle(),
        }
    }
    Ok(head)
}

/// Reads enough leading bytes to detect the format, or as many as there are.
fn head(chunks: &mut Chunks) -> std::io::Result<Vec<u8>> {
    let mut head = Vec::new();
    while let Chunk::Bytes(bytes) = chunks.next(None)? {
        head.extend_from_slice(&bytes);
        if head.len() >= HEAD_BYTES || reveals_format(head.trim_ascii_start()) {
            break;
        }
    }
    Ok(head)
}

/// Returns whether these bytes suffice to detect the format. JSON needs a full line; other text does not.
fn reveals_format(begun: &[u8]) -> bool {
    match begun.split_first() {
        None => false,
        Some((b'{', rest)) => rest.contains(&b'\n'),
        Some((b'[', rest)) => !rest.trim_ascii_start().is_empty(),
        Some(_) => true,
    }
}

/// Detects, unless given, how to split input that is sent undecoded: NDJSON, other JSON, or plain lines. A line such as
/// `[12:00] started` is plain text, because an array starts with an object.
fn detected(format: Format, head: &[u8]) -> Format {
    match format {
        Format::Detect => {}
        Format::JsonArray | Format::JsonObjects => return Format::Json,
        format => return format,
    }
    let begun = head.strip_prefix(b"\xef\xbb\xbf").unwrap_or(head).trim_ascii_start();
    let first_line = begun.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii();
    match begun.first() {
        Some(b'[') if matches!(begun[1..].trim_ascii_start().first(), Some(b'{' | b']')) => Format::Json,
        // The object continues on the next line.
        Some(b'{') if first_line.len() == 1 || first_line.ends_with(b",") => Format::Json,
        Some(b'{') => Format::Ndjson,
        _ => Format::Lines,
    }
}

struct Batcher<'a> {
    size: usize,
    give: BatchSender<'a>,
    batch: Batch,
    /// On-disk bytes of the preceding inputs.
    before: u64,
    /// Bytes read from this input.
    position: Arc<AtomicU64>,
    next_line: u64,
    gone: bool,
}

impl<'a> Batcher<'a> {
    fn new(file: &str, size: usize, give: BatchSender<'a>) -> Batcher<'a> {
        let batch = Batch { file: file.to_owned(), ..Batch::default() };
        Batcher { size, give, batch, before: 0, position: Arc::default(), next_line: 1, gone: false }
    }

    /// Batches the whole input.
    fn all(&mut self, chunks: &mut Chunks, reading: &ReadOptions) -> std::io::Result<()> {
        if is_decoded(reading.format) || reading.is_local() && reading.format != Format::Detect {
            return self.decode(Decoding::new(reading), chunks);
        }
        if reading.format != Format::Detect {
            let head = head(chunks)?;
            if reading.time_field.is_some() {
                let mut decoding = Decoding::new(reading);
                decoding.feed(&head);
                decoding.check_time_field()?;
            }
            return self.as_it_is(reading.format, head, chunks);
        }
        let mut decoding = Decoding::new(reading);
        let head = sample(chunks, &mut decoding)?;
        decoding.check_time_field()?;
        let decision = decoding.decision().cloned();
        if decision.as_ref().is_some_and(|decision| decision.binary) {
            let message = "it holds binary data, not lines of text; --format text sends it anyway";
            return Err(std::io::Error::new(std::io::ErrorKind::InvalidData, message));
        }
        let is_read_here = decision.as_ref().is_some_and(|decision| is_decoded(decision.format));
        let spread = decision.as_ref().is_some_and(|decision| decision.format == Format::JsonObjects);
        // A document with a list of events may be larger than a request.
        let listed = spread && vigil_ingest::list_start(&head).is_some();
        // The node may have a format for the plain lines of a source.
        let is_undecided = decoding.may_be_banner() && !reading.names_source;
        if is_read_here || listed || is_undecided || decoding.recodes() || reading.is_local() {
            self.batch.decision = decision;
            return self.decode(decoding, chunks);
        }
        self.batch.notes = decoding.assumptions();
        let format = if spread { Format::Json } else { detected(reading.format, &head) };
        self.batch.decision = decision.map(|decision| Decision { format, ..decision });
        self.as_it_is(format, head, chunks)
    }

    fn as_it_is(&mut self, format: Format, head: Vec<u8>, chunks: &mut Chunks) -> std::io::Result<()> {
        match detected(format, &head) {
            Format::Json => self.elements(head, chunks),
            format => self.lines(format, head, chunks),
        }
    }

    /// Sends the current batch and starts a new one.
    fn give(&mut self) {
        let next = Batch {
            decoded: self.batch.decoded,
            file: self.batch.file.clone(),
            content_type: self.batch.content_type,
            lines: match self.batch.lines {
                Lines::From(_) => Lines::From(self.next_line),
                Lines::Each(_) => Lines::Each(Vec::new()),
            },
            ..Batch::default()
        };
        let mut batch = std::mem::replace(&mut self.batch, next);
        batch.read = self.before + self.position.load(Ordering::Relaxed);
        if !batch.bytes.is_empty() || !batch.rejects.is_empty() || batch.decision.is_some() || !batch.notes.is_empty() {
            self.gone = self.give.send(Ok(batch)).is_err();
        }
    }

    fn reject(&mut self, line: u64) {
        let reason = format!("longer than {LINE_BYTES_MAX} bytes");
        let file = self.batch.file.clone();
        self.batch.rejects.push(Reject { file, line, reason });
    }

    /// Batches lines unchanged.
    fn lines(&mut self, format: Format, head: Vec<u8>, chunks: &mut Chunks) -> std::io::Result<()> {
        self.batch.content_type =
            if format == Format::Ndjson { "application/x-ndjson" } else { "text/plain; charset=utf-8" };
        let mut rest = Rest::default();
        self.take_lines(&head, &mut rest);
        while !self.gone {
            match chunks.next(Some(LINGER))? {
                Chunk::Bytes(bytes) => self.take_lines(&bytes, &mut rest),
                Chunk::Idle => self.give(),
                Chunk::End => break,
            }
        }
        if !rest.is_empty() {
            self.take_lines(b"\n", &mut rest);
        }
        self.give();
        Ok(())
    }

    /// Adds complete lines to the batch and buffers an unterminated one in `rest`.
    fn take_lines(&mut self, bytes: &[u8], rest: &mut Rest) {
        let Some(end) = memchr::memrchr(b'\n', bytes) else { return rest.add(bytes) };
        let (whole, open) = bytes.split_at(end + 1);
        let first = memchr::memchr(b'\n', whole).expect("a line ends here") + 1;
        let (first, others) = whole.split_at(first);
        rest.add(first);
        self.take_first(rest);
        self.take_whole(others);
        rest.add(open);
        if self.batch.bytes.len() >= self.size {
            self.give();
        }
    }

    fn take_first(&mut self, rest: &mut Rest) {
        if rest.too_long {
            // The lines of a batch must be consecutive, so the batch ends here.
            self.reject(self.next_line);
            self.next_line += 1;
            self.give();
        } else {
            self.batch.bytes.extend_from_slice(&rest.bytes);
            self.next_line += 1;
        }
        *rest = Rest::default();
    }

    /// Lines within one chunk are always below the maximum line length.
    fn take_whole(&mut self, lines: &[u8]) {
        let mut lines = lines;
        while !lines.is_empty() {
            let room = self.size.saturating_sub(self.batch.bytes.len()).clamp(1, lines.len());
            let end = memchr::memchr(b'\n', &lines[room - 1..]).expect("a line ends here") + room;
            self.batch.bytes.extend_from_slice(&lines[..end]);
            self.next_line += memchr::memchr_iter(b'\n', &lines[..end]).count() as u64;
            lines = &lines[end..];
            if self.batch.bytes.len() >= self.size {
                self.give();
            }
        }
    }

    /// Splits JSON into its elements, one per line.
    fn elements(&mut self, head: Vec<u8>, chunks: &mut Chunks) -> std::io::Result<()> {
        self.batch.content_type = "application/x-ndjson";
        self.batch.lines = Lines::Each(Vec::new());
        let mut elements = Elements::new();
        let begun = head.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&head);
        elements.feed(begun, &mut |element| self.take_element(element));
        while !self.gone {
            match chunks.next(Some(LINGER))? {
                Chunk::Bytes(bytes) => elements.feed(&bytes, &mut |element| self.take_element(element)),
                Chunk::Idle => self.give(),
                Chunk::End => break,
            }
        }
        elements.finish(&mut |element| self.take_element(element));
        self.give();
        Ok(())
    }

    /// Decodes the input locally into one event per line, for formats and options that are not passed to the node.
    fn decode(&mut self, mut decoding: Decoding, chunks: &mut Chunks) -> std::io::Result<()> {
        self.batch.content_type = "application/x-ndjson";
        self.batch.lines = Lines::Each(Vec::new());
        self.batch.decoded = true;
        decoding.check_time_field()?;
        self.take_decoded(decoding.take());
        while !self.gone {
            match chunks.next(Some(LINGER))? {
                Chunk::Bytes(bytes) => {
                    for piece in bytes.chunks(PIECE_BYTES) {
                        decoding.feed(piece);
                        decoding.check_time_field()?;
                        self.take_decoded(decoding.take());
                    }
                }
                Chunk::Idle => {
                    decoding.idle();
                    self.take_decoded(decoding.take());
                    self.give();
                }
                Chunk::End => break,
            }
        }
        self.batch.notes = decoding.assumptions();
        self.take_decoded(decoding.finish()?);
        self.give();
        Ok(())
    }

    fn take_decoded(&mut self, decoded: Decoded) {
        let file = self.batch.file.clone();
        for (line, reason) in decoded.rejects {
            self.batch.rejects.push(Reject { file: file.clone(), line, reason });
        }
        for (line, bytes) in decoded.events {
            self.take_element(Element { line, bytes: Some(bytes) });
        }
    }

    fn take_element(&mut self, element: Element) {
        let Element { line, bytes } = element;
        match (bytes, &mut self.batch.lines) {
            (Some(bytes), Lines::Each(lines)) => {
                lines.push(line);
                self.batch.bytes.extend_from_slice(&bytes);
                self.batch.bytes.push(b'\n');
            }
            _ => self.reject(line),
        }
        if self.batch.bytes.len() >= self.size {
            self.give();
        }
    }
}

/// An unterminated line.
#[derive(Default)]
struct Rest {
    bytes: Vec<u8>,
    too_long: bool,
}

impl Rest {
    fn add(&mut self, bytes: &[u8]) {
        if self.too_long || self.bytes.len() + bytes.len() > LINE_BYTES_MAX {
            self.too_long = true;
            self.bytes = Vec::new();
            return;
        }
        self.bytes.extend_from_slice(bytes);
    }

    fn is_empty(&self) -> bool {
        self.bytes.is_empty() && !self.too_long
    }
}

#[cfg(test)]
mod tests;
