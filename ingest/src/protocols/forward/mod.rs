//! Decodes messages of Fluentd's forward protocol into events.
//!
//! A message is `[tag, time, record, options]`, `[tag, [[time, record], …], options]`, or `[tag, bytes, options]`,
//! where the bytes are concatenated entries, optionally compressed with gzip or zstd. An entry may start with `[time,
//! {metadata}]` instead of a time. `nil` is a heartbeat. The tag becomes the field `tag` (`forward.tag` if the record
//! has its own). The record's `message`, or else `log`, is read as a [pushed line](crate::pushed). An unreadable entry is
//! stored as text with a `parse_error`.
//!
//! The socket's owner splits the bytes with [`Messages`], opens each with [`Message::read`], takes its events in steps,
//! and sends [`Message::ack`] only once all of them are durable.

mod handshake;
mod record;

use std::borrow::Cow;

use vigil_model::Cause;
use vigil_model::Timestamp;

use super::msgpack::{Head, Reader, Span, put_text};
use super::unread;
use crate::limits::FORWARD_MESSAGE_BYTES_MAX;
use crate::pushed::Sender;
use crate::{Batch, Writer};

pub use handshake::{Ping, digest, helo, pong};

/// Approximate bytes of records produced per step.
const STEP_BYTES: usize = 512 * 1024;

/// An error that rejects a whole message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ForwardError {
    /// The input is not MessagePack. Nothing after it can be read: close the connection.
    #[error("the input is not MessagePack; check that the client uses the forward protocol, and TLS if required")]
    NotMsgpack,
    /// The message exceeds the size limit. Close the connection.
    #[error("a message is longer than {FORWARD_MESSAGE_BYTES_MAX} bytes; let the client send smaller chunks")]
    TooLong,
    /// The message is malformed. The next one may be valid.
    #[error("not a message of the forward protocol: {0}")]
    Form(&'static str),
    /// Decompression failed. The next message may be valid.
    #[error("cannot decompress the entries: {0}")]
    Packed(#[source] Cause),
}

/// The compression of the entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Packing {
    /// Any number of concatenated gzip members.
    Gzip,
    /// Any number of zstd frames.
    Zstd,
}

/// Decompresses to at most [`FORWARD_MESSAGE_BYTES_MAX`] bytes, or returns the reason why it cannot.
pub type Unpack<'u> = &'u dyn Fn(Packing, &[u8]) -> Result<Vec<u8>, Cause>;

/// Finds message boundaries as bytes arrive.
#[derive(Debug, Default)]
pub struct Messages {
    span: Span,
}

impl Messages {
    /// Returns the length of the first message in `bytes` once it is complete. `bytes` is everything received after the
    /// previous message. Errors are not recoverable.
    pub fn next(&mut self, bytes: &[u8]) -> Result<Option<usize>, ForwardError> {
        let end = self.span.advance(bytes).map_err(|_| ForwardError::NotMsgpack)?;
        if self.span.least() > FORWARD_MESSAGE_BYTES_MAX {
            return Err(ForwardError::TooLong);
        }
        if end.is_some() {
            self.span = Span::default();
        }
        Ok(end)
    }
}

/// A message that is being decoded.
#[derive(Debug)]
pub struct Message<'a> {
    tag: String,
    /// The concatenated entries.
    entries: Cow<'a, [u8]>,
    at: usize,
    /// Entries started so far.
    number: u64,
    /// Whether the message has a single event, which is not wrapped in a list.
    bare: bool,
    /// Whether an entry was truncated, so that no later boundary can be found.
    cut_off: bool,
    chunk: Option<&'a [u8]>,
}

impl<'a> Message<'a> {
    /// Opens one complete message. Returns `None` for a heartbeat.
    pub fn read(bytes: &'a [u8], unpack: Unpack<'_>) -> Result<Option<Message<'a>>, ForwardError> {
        let mut reader = Reader(bytes);
        let parts = match reader.head() {
            Some(Head::Nil) => return Ok(None),
            Some(Head::List(parts @ 2..=4)) => parts,
            _ => return Err(ForwardError::Form("it is not a list of two to four parts")),
        };
        let tag = reader.text().ok_or(ForwardError::Form("its tag is not text"))?;
        let (entries, bare, left) = body(&mut reader, parts)?;
        let options = if left > 0 { Options::read(&mut reader)? } else { Options::default() };
        if options.signal != 0 {
            return Err(ForwardError::Form("it has metrics or traces; only logs are taken"));
        }
        let entries = match packing(entries) {
            Some(packing) if !bare => Cow::Owned(unpack(packing, entries).map_err(ForwardError::Packed)?),
            _ => Cow::Borrowed(entries),
        };
        let tag = String::from_utf8_lossy(tag).into_owned();
        Ok(Some(Message { tag, entries, at: 0, number: 0, bare, cut_off: false, chunk: options.chunk }))
    }

    /// Writes the next step's events, and returns whether there are more.
    pub fn events(&mut self, writer: &mut Writer, now: Timestamp, out: &mut Batch) -> bool {
        let before = out.waiting_bytes();
        let start = self.at;
        while self.at < self.entries.len() && out.waiting_bytes() - before < STEP_BYTES {
            self.number += 1;
            self.entry(writer, now, out);
        }
        writer.count_bytes(self.at - start);
        let has_more = self.at < self.entries.len();
        if !has_more {
            writer.finish(now, out);
        }
        has_more
    }

    /// Returns the acknowledgement if the client requested one. Send it once every event of the message is durable.
    pub fn ack(&self) -> Option<Vec<u8>> {
        self.chunk.map(|chunk| {
            let mut answer = vec![0x81];
            put_text(b"ack", &mut answer);
            answer.extend_from_slice(chunk);
            answer
        })
    }

    /// Writes one entry. The client discards acknowledged data, so an unreadable entry is stored as text.
    fn entry(&mut self, writer: &mut Writer, now: Timestamp, out: &mut Batch) {
        let rest = &self.entries[self.at..];
        let whole = match self.bare {
            true => Some(Reader(rest)),
            false if self.cut_off => None,
            false => Reader(rest).value(),
        };
        self.cut_off = whole.is_none();
        let entry = whole.unwrap_or_else(|| Reader(unread::first(rest)));
        self.at += entry.0.len();
        writer.begin_pushed(self.number, Sender::Shipper);
        let kept = match whole.and_then(|entry| record::parts(entry, self.bare)) {
            Some(entry) => writer.event_or_text(now, out, |draft, why| entry.fill(&self.tag, draft, why)),
            None => {
                let (text, why) = match whole {
                    Some(entry) => (record::json_of(entry), "an entry is not `[time, record]`"),
                    None => (String::from_utf8_lossy(entry.0).into_owned(), "the entries are cut off"),
                };
                writer.event(now, out, |draft| record::unread(&text, &self.tag, why, draft))
            }
        };
        if let Err(refusal) = kept {
            out.reject(self.number, &refusal);
        }
    }
}

/// Parses the part between tag and options. Returns the entries, whether they are one bare entry, and the number of
/// parts left.
fn body<'a>(reader: &mut Reader<'a>, parts: usize) -> Result<(&'a [u8], bool, usize), ForwardError> {
    let begin = reader.0;
    let second = reader.value().ok_or(ForwardError::Form("it has no entries"))?;
    let mut inner = second;
    let several = match inner.head() {
        Some(Head::Text(_) | Head::Bytes(_)) => true,
        // The `[time, {metadata}]` of a single event does not start with a list.
        Some(Head::List(count)) => count == 0 || matches!(Reader(inner.0).head(), Some(Head::List(_))),
        _ => false,
    };
    if several {
        return Ok((inner.0, false, parts - 2));
    }
    if reader.value().is_none() || parts <= 2 {
        return Err(ForwardError::Form("it has a time and no record"));
    }
    Ok((&begin[..begin.len() - reader.0.len()], true, parts - 3))
}

fn packing(entries: &[u8]) -> Option<Packing> {
    match entries {
        [0x1f, 0x8b, ..] => Some(Packing::Gzip),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => Some(Packing::Zstd),
        _ => None,
    }
}

/// The options of a message.
#[derive(Default)]
struct Options<'a> {
    /// The raw value of `chunk`.
    chunk: Option<&'a [u8]>,
    /// 0 for logs.
    signal: u64,
}

impl<'a> Options<'a> {
    fn read(reader: &mut Reader<'a>) -> Result<Options<'a>, ForwardError> {
        let form = ForwardError::Form("its options are not a map");
        let mut options = Options::default();
        let count = match reader.head() {
            Some(Head::Map(count)) => count,
            Some(Head::Nil) => 0,
            _ => return Err(form),
        };
        for _ in 0..count {
            let (Some(mut key), Some(value)) = (reader.value(), reader.value()) else { return Err(form) };
            match (key.text(), Reader(value.0).head()) {
                (Some(b"chunk"), Some(Head::Text(_) | Head::Bytes(_))) => options.chunk = Some(value.0),
                (Some(b"fluent_signal"), Some(Head::Int(signal))) => options.signal = signal.unsigned_abs(),
                (Some(b"fluent_signal"), Some(Head::Uint(signal))) => options.signal = signal,
                _ => {}
            }
        }
        Ok(options)
    }
}

#[cfg(test)]
mod tests;
