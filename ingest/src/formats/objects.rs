//! Framing for JSON objects in an array or simply concatenated, over any number of lines.
//!
//! Elements are delimited by their braces and parsed one by one, so memory is bounded by one element. After unexpected
//! bytes between elements, boundaries cannot be trusted: earlier elements are kept, and the rest is rejected with the
//! offset of the error. In a stream, where errors cannot be reported to the sender, malformed input is stored as text,
//! line by line, up to the next object.
//!
//! In a document too large to buffer, the list of events is parsed element by element. The members after it come too late
//! for those events, and become one of their own.

use super::{Framing, Sink};
use crate::limits::LINE_BYTES_MAX;
use crate::partial_input::{Carry, KEPT_BYTES};
use crate::scan::Scanner;
use crate::{Refusal, list_start, wrapped};

pub(super) struct Objects {
    /// Whether the objects are in an array.
    array: bool,
    /// Whether malformed input is stored as text.
    lenient: bool,
    place: Place,
    /// Elements started so far.
    count: u64,
    /// Offset of the next byte in the body.
    offset: u64,
    /// The unfinished element.
    carry: Carry,
    /// Parses the event list of the current document.
    list: Option<Box<Objects>>,
    /// Whether this parses such a list, whose elements are not unwrapped further.
    nested: bool,
    /// Whether the unfinished element is too large and has no event list.
    listless: bool,
}

#[derive(Clone, Copy)]
enum Place {
    /// Before the `[`.
    Open,
    /// Before the first element, or the end.
    First,
    /// After a comma: an element must follow.
    Element,
    /// Inside an object, list or string.
    Value(Scanner),
    /// Inside a document, after its event list.
    Tail(Scanner),
    /// Inside a number or word.
    Bare,
    /// After an element: a comma or the end.
    Comma,
    /// After the `]`.
    Closed,
    /// After a syntax error.
    Broken,
}

impl Objects {
    pub(super) fn array(lenient: bool) -> Objects {
        Objects {
            array: true,
            lenient,
            place: Place::Open,
            count: 0,
            offset: 0,
            carry: Carry::default(),
            list: None,
            nested: false,
            listless: false,
        }
    }

    pub(super) fn bare(lenient: bool) -> Objects {
        Objects { array: false, place: Place::First, ..Objects::array(lenient) }
    }

    /// Advances the parser on non-empty `bytes`, and returns how many it consumed.
    fn step(&mut self, bytes: &[u8], sink: &mut Sink<'_>) -> usize {
        if let Some(list) = &mut self.list {
            let used = list.step(bytes, sink);
            list.offset += used as u64;
            if matches!(list.place, Place::Closed) {
                self.count = list.count;
                self.list = None;
                sink.leave_envelope();
            }
            return used;
        }
        match self.place {
            Place::Tail(mut scanner) => {
                let end = scanner.advance(bytes);
                self.place = Place::Tail(scanner);
                match end {
                    Some(end) => self.end_tail(&bytes[..end], sink),
                    None => self.carry.keep(bytes),
                }
                end.unwrap_or(bytes.len())
            }
            Place::Broken if self.lenient => self.text(bytes, sink),
            Place::Broken => bytes.len(),
            Place::Value(scanner) if self.lenient => self.line(scanner, bytes, sink),
            Place::Value(mut scanner) => {
                let end = scanner.advance(bytes);
                self.place = Place::Value(scanner);
                self.take(bytes, end, sink)
            }
            Place::Bare => self.take(bytes, bytes.iter().position(|byte| ends_bare(*byte)), sink),
            Place::Open | Place::First | Place::Element | Place::Comma | Place::Closed => self.between(bytes[0], sink),
        }
    }

    /// Consumes one line of an element. JSON strings cannot span lines, so an open one means that the element is
    /// malformed.
    fn line(&mut self, mut scanner: Scanner, bytes: &[u8], sink: &mut Sink<'_>) -> usize {
        let line = memchr::memchr(b'\n', bytes).map_or(bytes, |end| &bytes[..=end]);
        let end = scanner.advance(line);
        self.place = Place::Value(scanner);
        if end.is_none() && scanner.is_in_string() && line.ends_with(b"\n") {
            self.end_element(line, sink);
            self.place = Place::Broken;
            return line.len();
        }
        self.take(line, end, sink)
    }

    /// Consumes text that is not an element, up to the end of its line.
    fn text(&mut self, bytes: &[u8], sink: &mut Sink<'_>) -> usize {
        match bytes[0] {
            b'{' if self.carry.is_empty() => return self.begin(Place::Value(Scanner::default())),
            b',' | b']' | b' ' | b'\t' | b'\r' | b'\n' if self.carry.is_empty() => return 1,
            _ => {}
        }
        let end = memchr::memchr(b'\n', bytes);
        self.take(bytes, end, sink);
        self.place = Place::Broken;
        end.unwrap_or(bytes.len())
    }

    /// Handles one byte between elements. Returns 1 if it was consumed, else 0.
    fn between(&mut self, byte: u8, sink: &mut Sink<'_>) -> usize {
        let next = match (self.place, byte) {
            (_, b' ' | b'\t' | b'\r' | b'\n') => return 1,
            (Place::Open | Place::First, 0xef | 0xbb | 0xbf) if self.offset < 3 => return 1,
            (Place::Open, b'[') => Place::First,
            (Place::First | Place::Comma, b']') if self.array => Place::Closed,
            (Place::Comma, b',') if self.array => Place::Element,
            (Place::First | Place::Element, b'{' | b'[' | b'"') => return self.begin(Place::Value(Scanner::default())),
            // Outside an array there are no commas, so lenient mode treats bare words as one text.
            (Place::First | Place::Element, b'-' | b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z')
                if self.array || !self.lenient =>
            {
                return self.begin(Place::Bare);
            }
            _ => return self.fail(sink),
        };
        self.place = next;
        1
    }

    fn begin(&mut self, place: Place) -> usize {
        self.count += 1;
        self.place = place;
        0
    }

    fn fail(&mut self, sink: &mut Sink<'_>) -> usize {
        let expected = match self.place {
            Place::Open => "`[`",
            Place::First | Place::Element => "a JSON object",
            Place::Comma => "`,` or `]`",
            Place::Closed => "nothing after the array",
            Place::Value(_) | Place::Tail(_) | Place::Bare | Place::Broken => {
                unreachable!("these places take any byte")
            }
        };
        if !self.lenient {
            sink.reject(self.count + 1, &Refusal::Broken { expected, at: self.offset });
        }
        self.place = Place::Broken;
        0
    }

    /// Consumes the element's bytes up to `end`, or all if it continues. Returns how many.
    fn take(&mut self, bytes: &[u8], end: Option<usize>, sink: &mut Sink<'_>) -> usize {
        let piece = &bytes[..end.unwrap_or(bytes.len())];
        if self.carry.bytes().len() + piece.len() > LINE_BYTES_MAX && self.open_list(piece, sink) {
            return piece.len();
        }
        match end {
            Some(end) => self.end_element(&bytes[..end], sink),
            None => self.carry.keep(bytes),
        }
        end.unwrap_or(bytes.len())
    }

    /// Switches to streaming the event list of an element that `piece` makes too large. Returns `false` if it has none.
    fn open_list(&mut self, piece: &[u8], sink: &mut Sink<'_>) -> bool {
        if self.nested || self.listless || !matches!(self.place, Place::Value(_)) {
            return false;
        }
        let document = [self.carry.bytes(), piece].concat();
        let Some(start) = list_start(&document) else {
            self.listless = true;
            return false;
        };
        let mut scanner = Scanner::default();
        scanner.advance(&document[..start]);
        sink.enter_envelope(self.count, &wrapped::before_list(&document[..start]), 0);
        let count = self.count - 1;
        let offset = self.offset - self.carry.bytes().len() as u64 + start as u64;
        self.list = Some(Box::new(Objects { nested: true, count, offset, ..Objects::array(self.lenient) }));
        self.place = Place::Tail(scanner);
        self.carry.clear();
        // The caller counts these bytes. Feed small chunks, because each step may scan for the end of the line.
        let offset = self.offset;
        document[start..].chunks(KEPT_BYTES).for_each(|part| self.feed(part, sink));
        self.offset = offset;
        true
    }

    fn after_element(&self) -> Place {
        if self.array { Place::Comma } else { Place::Element }
    }

    fn end_element(&mut self, tail: &[u8], sink: &mut Sink<'_>) {
        self.place = self.after_element();
        self.listless = false;
        match self.carry.complete(tail) {
            Ok(element) => sink.json(self.count, element.trim_ascii_end()),
            Err(overlong) => sink.overlong(self.count, &overlong),
        }
        self.carry.clear();
    }

    fn end_tail(&mut self, end: &[u8], sink: &mut Sink<'_>) {
        self.place = self.after_element();
        match self.carry.complete(end).map(|tail| tail.trim_ascii_start().strip_prefix(b",")) {
            Ok(Some(members)) => sink.json(self.count, &[b"{", members].concat()),
            Ok(None) => {}
            Err(overlong) => sink.overlong(self.count, &overlong),
        }
        self.carry.clear();
    }

    fn unclosed(&self) -> Option<(u64, &'static str)> {
        match self.place {
            Place::Value(_) | Place::Tail(_) => Some((self.count, "the element is closed")),
            Place::First | Place::Element | Place::Comma if self.array => Some((self.count + 1, "`]`")),
            _ => None,
        }
    }
}

fn ends_bare(byte: u8) -> bool {
    matches!(byte, b',' | b']' | b'}' | b'{' | b'[' | b'"') || byte.is_ascii_whitespace()
}

impl Framing for Objects {
    fn feed(&mut self, mut bytes: &[u8], sink: &mut Sink<'_>) {
        while !bytes.is_empty() {
            let used = self.step(bytes, sink);
            self.offset += used as u64;
            bytes = &bytes[used..];
        }
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        if let Some(list) = &mut self.list {
            return list.finish(sink);
        }
        if matches!(self.place, Place::Bare) || self.lenient && !self.carry.is_empty() {
            self.end_element(&[], sink);
        }
        if self.lenient {
            return;
        }
        if let Some((element, missing)) = self.unclosed() {
            sink.reject(element, &Refusal::Unclosed { missing, at: self.offset });
        }
    }
}
