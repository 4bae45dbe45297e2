//! Encodes a message with a plain and an HTML part as ASCII-only MIME.
//!
//! The message builder of `lettre` is not used: it would link that crate's SMTP and TLS stack into this pure crate.

use std::fmt::Write;

use data_encoding::BASE64;
use jiff::fmt::rfc2822;
use vigil_model::Timestamp;

/// Maximum line length.
const LINE_MAX: usize = 76;
/// Maximum bytes of text per encoded word, so that a header's name fits on its first line too.
const WORD_BYTES: usize = 39;

/// An encoded header. Every line break inside it is followed by a space.
pub(super) struct Header(String);

pub(super) struct Message {
    pub(super) headers: Vec<Header>,
    /// The part separator: letters, digits and `-`. No line of an encoded part starts with `--`.
    pub(super) boundary: String,
    /// Plain text.
    pub(super) text: String,
    /// The same content as HTML.
    pub(super) html: String,
}

impl Header {
    /// Creates a header from a trusted value: from the settings, or generated.
    pub(super) fn new(name: &str, value: String) -> Header {
        assert!(value.replace("\r\n ", "").bytes().all(|byte| (b' '..=b'~').contains(&byte)), "settings are checked");
        Header(format!("{name}: {value}\r\n"))
    }

    /// Creates a header from arbitrary text, encoding it if needed.
    pub(super) fn text(name: &str, text: &str) -> Header {
        let printable = text.bytes().all(|byte| (b' '..=b'~').contains(&byte));
        if printable && !text.contains("=?") && !text.starts_with(' ') && name.len() + 2 + text.len() <= LINE_MAX {
            return Header::new(name, text.to_owned());
        }
        Header::new(name, words(text).join("\r\n "))
    }

    /// Creates a date header, in UTC.
    pub(super) fn date(name: &str, time: Timestamp) -> Header {
        let time = jiff::Timestamp::from_nanosecond(i128::from(time.0)).expect("every time has a year");
        let date =
            rfc2822::to_string(&time.to_zoned_datetime(jiff::tz::TimeZone::UTC)).expect("years have four digits");
        Header::new(name, date)
    }
}

/// Splits the text into RFC 2047 encoded words at character boundaries.
pub(super) fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let ends = (0..=rest.len().min(WORD_BYTES)).rev().find(|at| rest.is_char_boundary(*at));
        let (word, after) = rest.split_at(ends.expect("no character is longer than a word"));
        words.push(format!("=?UTF-8?B?{}?=", BASE64.encode(word.as_bytes())));
        rest = after;
    }
    words
}

impl Message {
    /// Serializes the message for a mail server.
    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut out: String = self.headers.iter().map(|header| header.0.as_str()).collect();
        let Message { boundary, .. } = self;
        out +=
            &format!("MIME-Version: 1.0\r\nContent-Type: multipart/alternative;\r\n boundary=\"{boundary}\"\r\n\r\n");
        for (kind, text) in [("plain", &self.text), ("html", &self.html)] {
            out += &format!("--{boundary}\r\nContent-Type: text/{kind}; charset=utf-8\r\n");
            out += "Content-Transfer-Encoding: quoted-printable\r\n\r\n";
            text.lines().for_each(|line| quoted(line, &mut out));
        }
        out += &format!("--{boundary}--\r\n");
        out.into_bytes()
    }
}

/// Encodes one line as quoted-printable. A leading `-` or `.` is encoded too, since it could end a part or the message.
fn quoted(line: &str, out: &mut String) {
    let mut length = 0;
    let last = line.len().wrapping_sub(1);
    for (at, byte) in line.bytes().enumerate() {
        let ends = at == last;
        let plain = match byte {
            b'=' => false,
            b' ' => !ends,
            b'-' | b'.' => length > 0,
            _ => byte.is_ascii_graphic(),
        };
        // Leave space for the `=` of a soft line break.
        if length + if plain { 1 } else { 3 } > LINE_MAX - 1 {
            out.push_str("=\r\n");
            length = 0;
        }
        let plain = plain && (length > 0 || !matches!(byte, b'-' | b'.'));
        length += if plain { 1 } else { 3 };
        if plain { out.push(char::from(byte)) } else { write!(out, "={byte:02X}").expect("a text takes everything") }
    }
    out.push_str("\r\n");
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Decodes quoted-printable.
    fn unquoted(text: &str) -> Vec<u8> {
        let text = text.replace("=\r\n", "");
        let mut bytes = text.bytes();
        let mut out = Vec::new();
        while let Some(byte) = bytes.next() {
            let mut digit = || char::from(bytes.next().expect("two digits")).to_digit(16).expect("a digit") as u8;
            out.push(if byte == b'=' { digit() * 16 + digit() } else { byte });
        }
        out
    }

    proptest! {
        #[test]
        fn any_line_round_trips(line in "[ -~=.é語\t-]{0,300}") {
            let mut out = String::new();
            quoted(&line, &mut out);
            prop_assert!(out.split("\r\n").all(|part| part.len() <= LINE_MAX && !part.starts_with(['-', '.'])));
            prop_assert!(out.split("\r\n").all(|part| !part.ends_with(' ')));
            prop_assert_eq!(unquoted(&out), format!("{line}\r\n").into_bytes());
        }

        #[test]
        fn any_title_round_trips(title in "\\PC{0,200}") {
            let header = Header::text("Subject", &title).0;
            prop_assert!(header.split("\r\n").all(|line| line.len() <= LINE_MAX));
            let value = header.strip_prefix("Subject: ").and_then(|rest| rest.strip_suffix("\r\n")).expect("a header");
            let words = value.split("\r\n ").map(|word| {
                let encoded = word.strip_prefix("=?UTF-8?B?").and_then(|word| word.strip_suffix("?="));
                encoded.map_or(word.to_owned(), |word| {
                    String::from_utf8(BASE64.decode(word.as_bytes()).expect("base64")).expect("whole characters")
                })
            });
            prop_assert_eq!(words.collect::<String>(), title);
        }
    }
}
