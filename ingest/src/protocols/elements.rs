//! Reads a JSON body: validates all of it first, so that a malformed one yields no events, then iterates over its list
//! one element at a time.

use std::fmt;

use serde::Deserializer;
use serde::de::{SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::Batch;
use crate::limits::WHOLE_BATCH_BYTES_MAX;

/// Why no event of a body may be stored.
#[derive(Debug, thiserror::Error)]
pub enum Undecodable {
    /// It is not JSON, or not the expected list.
    #[error("the body is not valid JSON for this protocol: {0}")]
    Json(#[from] serde_json::Error),
    #[error("the events of the body take more than {WHOLE_BATCH_BYTES_MAX} bytes; send fewer at once")]
    TooLarge,
}

/// Validates a JSON body and returns it without surrounding whitespace.
pub(crate) fn whole(body: &str) -> Result<&str, Undecodable> {
    let whole: &RawValue = serde_json::from_str(body)?;
    Ok(whole.get())
}

/// Calls `element` with the raw text of each list element. Fails if the text is not a list, possibly after some calls.
pub(crate) fn each<'t>(text: &'t str, element: impl FnMut(&'t str)) -> Result<(), serde_json::Error> {
    let mut json = serde_json::Deserializer::from_str(text);
    json.deserialize_seq(List(element))?;
    json.end()
}

/// Like [`each`], for elements that become events. An event can be much larger than its element.
pub(crate) fn each_into(
    text: &str,
    out: &mut Batch,
    mut write: impl FnMut(&str, &mut Batch),
) -> Result<(), Undecodable> {
    let has_room = |out: &Batch| out.waiting_bytes() <= WHOLE_BATCH_BYTES_MAX;
    each(text, |element| {
        if has_room(out) {
            write(element, out);
        }
    })?;
    if has_room(out) { Ok(()) } else { Err(Undecodable::TooLarge) }
}

struct List<F>(F);

impl<'de, F: FnMut(&'de str)> Visitor<'de> for List<F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<(), A::Error> {
        while let Some(element) = list.next_element::<&'de RawValue>()? {
            (self.0)(element.get());
        }
        Ok(())
    }
}
