//! Parses Windows events as concatenated `<Event …>…</Event>` XML, as written by `wevtutil`, Windows Event Forwarding
//! and forwarders.
//!
//! An event ends at `</Event>`, regardless of line breaks. Declarations, comments and an enclosing `<Events>` are
//! skipped. Other text before an event, and invalid XML, is stored as plain text with a `parse_error`.

use quick_xml::Reader;
use quick_xml::escape::{resolve_predefined_entity, unescape};
use quick_xml::events::{BytesRef, BytesStart, Event};
use vigil_model::{RecordBuilder, Timestamp};

use super::Flattener;
use crate::draft::{Draft, Mismatch};
use crate::fields::Fields;
use crate::formats::{Framing, LineParser, Sink, check_length};
use crate::partial_input::Carry;
use crate::time::SourceZone;

const END: &[u8] = b"</Event>";

/// Splits a stream into events, buffering at most one unfinished event.
#[derive(Default)]
pub(in crate::formats) struct Events {
    carry: Carry,
    /// The last bytes received, to detect an [`END`] that is split across chunks.
    tail: Vec<u8>,
    /// Line breaks before the buffered bytes, and within them.
    lines_before: u64,
    lines_held: u64,
}

impl Events {
    fn end(&mut self, tail: &[u8], sink: &mut Sink<'_>) {
        match self.carry.complete(tail) {
            Ok(piece) => {
                let start = begin(piece);
                let number = self.lines_before + count(&piece[..start]) + 1;
                let event = piece[start..].trim_ascii_end();
                if !event.is_empty() {
                    sink.line(number, event);
                }
            }
            Err(overlong) => sink.overlong(self.lines_before + 1, &overlong),
        }
        self.lines_before += self.lines_held + count(tail);
        self.lines_held = 0;
        self.carry.clear();
        self.tail.clear();
    }

    /// Whether the event ends with the byte before `end`.
    fn ends(&self, bytes: &[u8], end: usize) -> bool {
        let here = &bytes[end.saturating_sub(END.len())..end];
        here == END
            || (here.len() < END.len() && END.ends_with(here) && self.tail.ends_with(&END[..END.len() - here.len()]))
    }

    fn keep(&mut self, bytes: &[u8]) {
        self.lines_held += count(bytes);
        self.carry.keep(bytes);
        self.tail.extend_from_slice(&bytes[bytes.len().saturating_sub(END.len())..]);
        let spare = self.tail.len().saturating_sub(END.len());
        self.tail.drain(..spare);
    }
}

impl Framing for Events {
    fn feed(&mut self, bytes: &[u8], sink: &mut Sink<'_>) {
        let mut rest = bytes;
        let mut from = 0;
        while let Some(at) = memchr::memchr(b'>', &rest[from..]) {
            let end = from + at + 1;
            if self.ends(rest, end) {
                self.end(&rest[..end], sink);
                rest = &rest[end..];
                from = 0;
            } else {
                from = end;
            }
        }
        self.keep(rest);
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        if !self.carry.is_empty() {
            self.end(&[], sink);
        }
    }
}

fn count(bytes: &[u8]) -> u64 {
    memchr::memchr_iter(b'\n', bytes).count() as u64
}

/// Returns the start of the event, after any prologue.
fn begin(piece: &[u8]) -> usize {
    let mut rest = piece;
    loop {
        rest = rest.strip_prefix(b"\xef\xbb\xbf").unwrap_or(rest).trim_ascii_start();
        let end: &[u8] = match rest {
            [b'<', b'?', ..] => b"?>",
            [b'<', b'!', b'-', b'-', ..] => b"-->",
            _ if rest.starts_with(b"<Events") || rest.starts_with(b"</Events") => b">",
            _ => return piece.len() - rest.len(),
        };
        match memchr::memmem::find(rest, end) {
            Some(at) => rest = &rest[at + end.len()..],
            None => return piece.len() - rest.len(),
        }
    }
}

/// Parser for one XML event.
#[derive(Default)]
pub(in crate::formats) struct WindowsXml {
    flattener: Flattener,
}

impl LineParser for WindowsXml {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        check_length(line.len())?;
        self.read(line, draft)
    }
}

/// Returns the fields and time of an XML event embedded in another event. For malformed XML, returns what was parsed
/// before the error.
pub(crate) fn fields_of_xml(xml: &str) -> (RecordBuilder, Option<Timestamp>) {
    let mut fields = Fields::default();
    let zone = SourceZone::utc();
    let mut draft = Draft::new(&mut fields, Timestamp(0), &zone);
    let _partly = read_event(xml, &mut draft);
    let time = draft.time;
    (fields.builder, time)
}

/// Adds the fields of an event of any length. After an error, the draft has those that came before it.
pub(crate) fn read_event(xml: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    WindowsXml::default().read(xml, draft)
}

impl WindowsXml {
    fn read(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        if !line.trim_ascii_start().starts_with("<Event") {
            return Err("no `<Event`".into());
        }
        self.flattener.clear();
        let mut reader = Reader::from_str(line);
        loop {
            let event = reader.read_event().map_err(form)?;
            if matches!(event, Event::Eof) {
                break;
            }
            take(&mut self.flattener, event, draft)?;
        }
        if self.flattener.is_closed() { Ok(()) } else { Err("the event does not end".into()) }
    }
}

fn take(flattener: &mut Flattener, event: Event<'_>, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    match event {
        Event::Start(start) => open(flattener, &start, draft),
        Event::Empty(start) => {
            open(flattener, &start, draft)?;
            flattener.close(draft).map_err(unfit)
        }
        Event::End(_) => flattener.close(draft).map_err(unfit),
        Event::Text(text) => {
            let text = text.xml10_content();
            if flattener.is_closed() && !text.trim_ascii().is_empty() {
                return Err("text outside of the event".into());
            }
            flattener.text(&text);
            Ok(())
        }
        Event::CData(text) => {
            flattener.text(&text.xml10_content());
            Ok(())
        }
        Event::GeneralRef(reference) => {
            refer(flattener, &reference);
            Ok(())
        }
        Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::Eof => Ok(()),
        Event::DocType(_) => Err("a document type has no place in an event".into()),
    }
}

fn open(flattener: &mut Flattener, start: &BytesStart<'_>, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    flattener.open(start.local_name().into_inner()).map_err(unfit)?;
    for attribute in start.attributes() {
        let attribute = attribute.map_err(form)?;
        let value = unescape(&attribute.value).map_err(form)?;
        flattener.attribute(attribute.key.into_inner(), &value, draft).map_err(unfit)?;
    }
    Ok(())
}

/// Resolves `&lt;` or `&#10;`. An unknown reference is kept as is.
fn refer(flattener: &mut Flattener, reference: &BytesRef<'_>) {
    let name: &str = reference;
    match (reference.resolve_char_ref(), resolve_predefined_entity(name)) {
        (Ok(Some(letter)), _) => flattener.text(letter.encode_utf8(&mut [0; 4])),
        (_, Some(text)) => flattener.text(text),
        _ => ["&", name, ";"].iter().for_each(|part| flattener.text(part)),
    }
}

fn form(error: impl std::error::Error) -> Mismatch {
    Mismatch::Form(error.source().map_or_else(|| error.to_string(), |detail| format!("{error}: {detail}")))
}

/// If the fields do not fit in a record, fall back to plain text.
fn unfit(refusal: crate::Refusal) -> Mismatch {
    Mismatch::Form(refusal.to_string())
}
