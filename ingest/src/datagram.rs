//! Splits a datagram into events.
//!
//! A text datagram is one event regardless of line breaks (RFC 5426, section 3.1), so a stack trace stays with its
//! message. Some senders pack several messages into one; each then starts like the first, with a priority (`<13>`) or a
//! CEF or LEEF header. Formats with one record per line, such as JSON and logfmt, are split by line.

use vigil_model::Timestamp;

use crate::detect::Decision;
use crate::octets::trim_ends;
use crate::split::without_leading_nuls;
use crate::{Batch, Decoder, DecoderConfig, Format, Writer};

/// Decodes datagrams into events.
pub struct Datagrams {
    decoder_config: DecoderConfig,
    /// Set for a format whose lines or messages can be parsed independently.
    writer: Option<Writer>,
}

impl Datagrams {
    /// Creates a decoder with this config.
    pub fn new(decoder_config: DecoderConfig) -> Datagrams {
        let writer = decoder_config.format.is_of_lines().then(|| Writer::new(decoder_config.clone()));
        Datagrams { decoder_config, writer }
    }

    /// Sets a default field for all following events, such as the sender's address.
    pub fn stamp(&mut self, name: &str, text: &str) {
        if let Some(writer) = &mut self.writer {
            return writer.stamp(name, text);
        }
        self.decoder_config.labels.retain(|(label, _)| label != name);
        self.decoder_config.labels.push((name.to_owned(), text.to_owned()));
    }

    /// Writes the events of one datagram. Rejects are counted.
    pub fn take(&mut self, datagram: &[u8], now: Timestamp, out: &mut Batch) {
        if let Some(writer) = &mut self.writer {
            return write(writer, self.decoder_config.format, datagram, now, out);
        }
        let format = decide(datagram, &self.decoder_config, now);
        // A datagram alone is too little to detect the format of an enclosed line from.
        let decoder_config = DecoderConfig { format, detects_pushed_lines: false, ..self.decoder_config.clone() };
        if is_text(format) {
            return write(&mut Writer::new(decoder_config), format, datagram, now, out);
        }
        let mut decoder = Decoder::new(decoder_config);
        decoder.feed(datagram, now, out);
        decoder.finish(now, out);
    }
}

/// Whether a message of this format may have several lines.
fn is_text(format: Format) -> bool {
    matches!(format, Format::Lines | Format::Syslog | Format::Cef | Format::Leef | Format::Custom)
}

/// Returns the configured format, or detects it from the content.
fn decide(datagram: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Format {
    if !matches!(decoder_config.format, Format::Detect | Format::Json) {
        return decoder_config.format;
    }
    let datagram = without_leading_nuls(datagram);
    let whole = Decision::of(datagram, decoder_config, now).format;
    if whole != Format::Lines {
        return whole;
    }
    // The first line has the message header; the following lines may be anything.
    let first = datagram.split(|byte| *byte == b'\n').next().unwrap_or_default();
    Some(Decision::of(first, decoder_config, now).format).filter(|first| is_text(*first)).unwrap_or(whole)
}

fn write(writer: &mut Writer, format: Format, datagram: &[u8], now: Timestamp, out: &mut Batch) {
    writer.count_bytes(datagram.len());
    let pieces = if is_text(format) { messages(datagram) } else { datagram.split(|byte| *byte == b'\n').collect() };
    for piece in pieces.into_iter().map(trim).filter(|piece| !piece.is_empty()) {
        // Rejects are already counted.
        let _ = writer.line(piece, now, out);
    }
}

/// Splits a datagram into messages at each line that starts like the first.
fn messages(datagram: &[u8]) -> Vec<&[u8]> {
    let mut rest = trim(datagram);
    let Some(begins) = BEGINNINGS.into_iter().find(|begins| begins(rest)) else { return vec![rest] };
    let mut messages = Vec::new();
    let ends = |rest: &[u8]| memchr::memchr2_iter(b'\n', 0, rest).find(|end| begins(&rest[end + 1..]));
    while let Some(end) = ends(rest) {
        messages.push(&rest[..end]);
        rest = &rest[end + 1..];
    }
    messages.push(rest);
    messages
}

/// Tests for message prefixes that ordinary text does not have.
const BEGINNINGS: [fn(&[u8]) -> bool; 3] =
    [has_priority, |text| text.starts_with(b"CEF:"), |text| text.starts_with(b"LEEF:")];

/// Whether the text starts with `<0>` to `<191>`.
pub(crate) fn has_priority(text: &[u8]) -> bool {
    // This runs for every line, so look only as far as a priority can reach.
    let front = &text[..text.len().min("<191>".len())];
    let digits = front.strip_prefix(b"<").and_then(|rest| Some(&rest[..memchr::memchr(b'>', rest)?]));
    let digits = digits.filter(|digits| digits.iter().all(u8::is_ascii_digit));
    let number = digits.and_then(|digits| std::str::from_utf8(digits).ok()?.parse().ok());
    number.is_some_and(|number: u16| number <= 191)
}

/// Strips the line breaks and NULs that senders put around a message.
fn trim(mut message: &[u8]) -> &[u8] {
    while let [b'\n' | b'\r' | 0, rest @ ..] = message {
        message = rest;
    }
    trim_ends(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(datagram: &str) -> Vec<&str> {
        let pieces = messages(datagram.as_bytes()).into_iter().map(trim).filter(|piece| !piece.is_empty());
        pieces.map(|piece| std::str::from_utf8(piece).expect("cut between letters")).collect()
    }

    #[test]
    fn a_datagram_is_split_only_at_lines_with_the_same_prefix() {
        let table: [(&str, &[&str]); 12] = [
            ("<13>failed\n\tat a\n\n  <b>\n", &["<13>failed\n\tat a\n\n  <b>"]),
            ("<13>one\r\nmore\r\n<191>two\0<0>three\n\0", &["<13>one\r\nmore", "<191>two", "<0>three"]),
            ("<13>one\n<192>no priority\n<>\n<1234>\n<1", &["<13>one\n<192>no priority\n<>\n<1234>\n<1"]),
            ("<13>one<14>two", &["<13>one<14>two"]),
            ("plain\n<13>text", &["plain\n<13>text"]),
            ("CEF:0|a\nCEF:0|b\n<13>c", &["CEF:0|a", "CEF:0|b\n<13>c"]),
            ("LEEF:1.0|a\nb", &["LEEF:1.0|a\nb"]),
            ("\0\r\n<13>one\n<14>two", &["<13>one", "<14>two"]),
            ("<13>one\n\n\n<14>two", &["<13>one", "<14>two"]),
            ("text \n", &["text "]),
            ("\n\0", &[]),
            ("", &[]),
        ];
        for (datagram, messages) in table {
            assert_eq!(texts(datagram), messages, "{datagram:?}");
        }
    }
}
