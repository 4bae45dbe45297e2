//! Reads the tokens of one line. The text format allows blanks between any two; OpenMetrics has single spaces.

use std::borrow::Cow;

use super::{Format, SyntaxError};

/// The part of a line that has not been read.
pub(super) struct Cursor<'t> {
    rest: &'t str,
    format: Format,
}

/// A carriage return counts, for files that were written on Windows.
fn is_blank(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\r')
}

fn is_label_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

impl<'t> Cursor<'t> {
    pub(super) fn new(line: &'t str, format: Format) -> Cursor<'t> {
        Cursor { rest: line, format }
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.rest.is_empty()
    }

    pub(super) fn starts_with(&self, wanted: char) -> bool {
        self.rest.starts_with(wanted)
    }

    /// Takes the character if it is next.
    pub(super) fn take(&mut self, wanted: char) -> bool {
        let Some(rest) = self.rest.strip_prefix(wanted) else { return false };
        self.rest = rest;
        true
    }

    /// Takes the text if it is next.
    pub(super) fn take_text(&mut self, wanted: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(wanted) else { return false };
        self.rest = rest;
        true
    }

    /// `accepts` must treat all bytes outside ASCII alike, so that no character is split.
    fn take_while(&mut self, accepts: impl Fn(u8) -> bool) -> &'t str {
        let end = self.rest.bytes().position(|byte| !accepts(byte)).unwrap_or(self.rest.len());
        let (taken, rest) = self.rest.split_at(end);
        self.rest = rest;
        taken
    }

    /// Skips optional blanks, and returns whether there were any.
    pub(super) fn skip_blanks(&mut self) -> bool {
        self.format == Format::Text && !self.take_while(is_blank).is_empty()
    }

    /// Takes what separates two words, and returns whether it was there.
    pub(super) fn separator(&mut self) -> bool {
        match self.format {
            Format::Text => self.skip_blanks(),
            Format::OpenMetrics => self.take(' '),
        }
    }

    pub(super) fn word(&mut self) -> &'t str {
        self.take_while(|byte| !is_blank(byte))
    }

    /// Checks that nothing else is on the line.
    pub(super) fn finish(&mut self) -> Result<(), SyntaxError> {
        self.skip_blanks();
        if self.is_at_end() { Ok(()) } else { Err(SyntaxError::Expected("the end of the line")) }
    }

    fn plain_name(&mut self, accepts: impl Fn(u8) -> bool) -> Option<&'t str> {
        let first = self.rest.bytes().next()?;
        if first.is_ascii_digit() || !accepts(first) {
            return None;
        }
        Some(self.take_while(accepts))
    }

    pub(super) fn plain_metric_name(&mut self) -> Option<&'t str> {
        self.plain_name(|byte| is_label_byte(byte) || byte == b':')
    }

    pub(super) fn family_name(&mut self) -> Result<Cow<'t, str>, SyntaxError> {
        match self.plain_metric_name() {
            Some(name) => Ok(Cow::Borrowed(name)),
            None => self.quoted_name("a metric name"),
        }
    }

    pub(super) fn label_name(&mut self) -> Result<Cow<'t, str>, SyntaxError> {
        match self.plain_name(is_label_byte) {
            Some(name) => Ok(Cow::Borrowed(name)),
            None => self.quoted_name("a label name"),
        }
    }

    fn quoted_name(&mut self, expected: &'static str) -> Result<Cow<'t, str>, SyntaxError> {
        if !self.starts_with('"') || self.rest.starts_with("\"\"") {
            return Err(SyntaxError::Expected(expected));
        }
        self.quoted()
    }

    pub(super) fn quoted(&mut self) -> Result<Cow<'t, str>, SyntaxError> {
        if !self.take('"') {
            return Err(SyntaxError::Expected("a value in double quotes"));
        }
        let bytes = self.rest.as_bytes();
        let mut at = 0;
        let mut has_escape = false;
        while let Some(found) = bytes.get(at..).and_then(|rest| memchr::memchr2(b'"', b'\\', rest)) {
            at += found;
            if bytes[at] == b'"' {
                let text = &self.rest[..at];
                self.rest = &self.rest[at + 1..];
                return Ok(if has_escape { Cow::Owned(unescape(text, true)) } else { Cow::Borrowed(text) });
            }
            has_escape = true;
            at += 2;
        }
        Err(SyntaxError::Expected("a closing quote"))
    }

    /// Takes the comma or the brace after a label, and returns whether the list has ended.
    pub(super) fn ends_label_list(&mut self) -> Result<bool, SyntaxError> {
        self.skip_blanks();
        if self.take('}') {
            return Ok(true);
        }
        if !self.take(',') {
            return Err(SyntaxError::Expected("`,` or `}` after a label"));
        }
        // Only the text format allows a comma after the last label.
        self.skip_blanks();
        Ok(self.format == Format::Text && self.take('}'))
    }

    /// Takes the rest of the line as the text of `HELP`.
    pub(super) fn help(&mut self) -> Cow<'t, str> {
        let text = std::mem::take(&mut self.rest).trim_end_matches('\r');
        if !text.contains('\\') {
            return Cow::Borrowed(text);
        }
        Cow::Owned(unescape(text, self.format == Format::OpenMetrics))
    }

    pub(super) fn number(&mut self) -> Result<f64, SyntaxError> {
        self.word().parse().map_err(|_| SyntaxError::Expected("a number as the value"))
    }

    /// Takes a timestamp with the separator before it, and returns it in milliseconds.
    pub(super) fn optional_time(&mut self) -> Result<Option<i64>, SyntaxError> {
        if self.format == Format::Text {
            self.skip_blanks();
            if self.is_at_end() {
                return Ok(None);
            }
            return self.word().parse().map(Some).map_err(|_| SyntaxError::Expected("a timestamp in milliseconds"));
        }
        if self.rest.starts_with(" #") || !self.separator() {
            return Ok(None);
        }
        match self.word().parse::<f64>() {
            Ok(seconds) if seconds.is_finite() => Ok(Some((seconds * 1000.0) as i64)),
            _ => Err(SyntaxError::Expected("a timestamp in seconds")),
        }
    }
}

/// Resolves `\\`, `\n` and, if `has_quotes`, `\"`. Any other backslash stays.
fn unescape(text: &str, has_quotes: bool) -> String {
    let mut out = String::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(next) = chars.next() {
        if next != '\\' {
            out.push(next);
            continue;
        }
        match chars.next() {
            Some('n') => out.push('\n'),
            Some('"') if has_quotes => out.push('"'),
            Some('\\') | None => out.push('\\'),
            Some(other) => out.extend(['\\', other]),
        }
    }
    out
}
