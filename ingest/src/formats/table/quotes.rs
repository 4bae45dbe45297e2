//! Tells the line breaks in quoted cells from those that end a row.
//!
//! Only a quote at the start of a cell opens it. The one in `5" disk` is text.

use super::layout::SEPARATORS;

/// The bytes that may precede an opening quote in its cell: spaces and a byte order mark.
const PADDING: &[u8] = " \u{feff}".as_bytes();

/// A position in a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Place {
    #[default]
    CellStart,
    Unquoted,
    Quoted,
    /// After a quote that closes its cell, unless another follows.
    AfterQuote,
}

impl Place {
    /// Returns the place after these bytes. If the separator is unknown, all usual ones count.
    pub(super) fn after(mut self, bytes: &[u8], separator: Option<u8>) -> Place {
        let mut start = 0;
        for at in memchr::memchr_iter(b'"', bytes) {
            self = match self.after_text(&bytes[start..at], separator) {
                Place::CellStart | Place::AfterQuote => Place::Quoted,
                Place::Quoted => Place::AfterQuote,
                Place::Unquoted => Place::Unquoted,
            };
            start = at + 1;
        }
        self.after_text(&bytes[start..], separator)
    }

    fn after_text(self, text: &[u8], separator: Option<u8>) -> Place {
        if self == Place::Quoted || text.is_empty() {
            return self;
        }
        let is_separator = |byte: u8| separator.map_or_else(|| SEPARATORS.contains(&byte), |known| known == byte);
        match text.iter().copied().rfind(|byte| is_separator(*byte) || !PADDING.contains(byte)) {
            Some(last) if is_separator(last) || matches!(last, b'\n' | b'\r') => Place::CellStart,
            None if self == Place::CellStart => Place::CellStart,
            _ => Place::Unquoted,
        }
    }
}

/// Cuts the text after its last line feed that is outside quotes.
pub(crate) fn whole_rows(text: &[u8]) -> &[u8] {
    let mut place = Place::CellStart;
    let mut start = 0;
    let mut end = 0;
    for at in memchr::memchr_iter(b'\n', text) {
        place = place.after(&text[start..=at], None);
        start = at + 1;
        if place != Place::Quoted {
            end = start;
        }
    }
    &text[..end]
}
