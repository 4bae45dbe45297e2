//! Handles tables whose rows end with a lone carriage return, while quoted cells may contain line feeds.

use std::borrow::Cow;

use super::quotes::Place;

/// Inserts the missing line feeds. The end of the first row shows whether they are missing.
#[derive(Default)]
pub(crate) struct Returns {
    missing: Option<bool>,
    place: Place,
    after_return: bool,
}

impl Returns {
    /// Returns the bytes with a line feed after every row.
    pub(crate) fn feed<'b>(&mut self, bytes: &'b [u8]) -> Cow<'b, [u8]> {
        if self.missing == Some(false) {
            return Cow::Borrowed(bytes);
        }
        let mut out = Vec::new();
        for &byte in bytes {
            if byte == b'\n' && self.place != Place::Quoted && self.missing.is_none() {
                self.missing = Some(false);
                return Cow::Borrowed(bytes);
            }
            if self.after_return && !matches!(byte, b'\n' | b'\r') {
                self.missing = Some(true);
                out.push(b'\n');
            }
            self.place = self.place.after(&[byte], None);
            self.after_return = byte == b'\r' && self.place != Place::Quoted;
            out.push(byte);
        }
        Cow::Owned(out)
    }
}
