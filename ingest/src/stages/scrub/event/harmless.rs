//! Remembers harmless fields, so that the names and values that the events of an input repeat are searched once.
//!
//! Only fields of events without any finding are kept, so no secret is. A hash only chooses the slot; the bytes decide.

use vigil_model::{RawField, RecordBuilder, bytes};

const SLOTS: usize = 256;
/// Longer fields rarely repeat. With [`SLOTS`], this bounds the memory of an input.
const FIELD_BYTES_MAX: usize = 128;
/// An input with fewer events would gain nothing.
const EVENTS_MIN: usize = 16;

/// The fields that one scrubber has found harmless in one input.
#[derive(Default)]
pub(crate) struct Harmless {
    /// The last field with each name. Empty during the first events.
    slots: Vec<Slot>,
    events: usize,
    /// The fields of the current event that were searched: their indexes, and whether their names are plain.
    searched: Vec<(usize, bool)>,
}

#[derive(Clone, Default)]
struct Slot {
    /// The encoded field, or only the name of a long one.
    bytes: Vec<u8>,
    name_len: usize,
    has_plain_name: bool,
}

/// What is known about a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Known {
    Nothing,
    /// Its name neither marks nor contains a secret.
    PlainName,
    /// It has no secret, unless another field shows otherwise.
    Field,
}

impl Harmless {
    pub(super) fn begin_event(&mut self) {
        self.searched.clear();
        self.events += 1;
        if self.events == EVENTS_MIN {
            self.slots = vec![Slot::default(); SLOTS];
        }
    }

    #[inline(always)]
    pub(super) fn recall(&self, field: &RawField<'_>) -> Known {
        let slot = self.slots.get(slot_of(field.name())).filter(|slot| slot.name_len == field.name_len);
        match slot {
            Some(slot) if bytes::equal(&slot.bytes, field.bytes) => Known::Field,
            Some(slot) if slot.has_plain_name && bytes::equal(&slot.bytes[..slot.name_len], field.name()) => {
                Known::PlainName
            }
            _ => Known::Nothing,
        }
    }

    #[inline]
    pub(super) fn note_searched(&mut self, n: usize, has_plain_name: bool) {
        if !self.slots.is_empty() {
            self.searched.push((n, has_plain_name));
        }
    }

    /// Keeps the fields that were searched. Nothing may have been found in the event.
    pub(super) fn remember(&mut self, fields: &RecordBuilder) {
        for &(n, has_plain_name) in &self.searched {
            let Some(field) = fields.nth_raw(n).filter(|field| field.name_len <= FIELD_BYTES_MAX) else { continue };
            let slot = &mut self.slots[slot_of(field.name())];
            slot.bytes.clear();
            slot.bytes.extend_from_slice(if field.bytes.len() <= FIELD_BYTES_MAX { field.bytes } else { field.name() });
            slot.name_len = field.name_len;
            slot.has_plain_name = has_plain_name;
        }
    }
}

#[inline(always)]
fn slot_of(name: &[u8]) -> usize {
    let [first, .., last] = *name else { return 0 };
    let sample = u32::from_le_bytes([first, name[name.len() / 2], last, name.len() as u8]);
    (sample.wrapping_mul(0x9e37_79b1) >> (u32::BITS - SLOTS.ilog2())) as usize
}

#[cfg(test)]
mod tests {
    use vigil_model::Value;

    use super::*;
    use crate::scrub::Scrubber;

    const SECRET: &str = "hunter2-Zq81xw";

    fn scrubbed(scrubber: &Scrubber, harmless: &mut Harmless, event: &[(&str, &str)]) -> String {
        let mut fields = RecordBuilder::new();
        event.iter().for_each(|(name, text)| fields.push(name, Value::Str(text)));
        scrubber.next_event(&mut fields, harmless);
        format!("{:?}", fields.iter().collect::<Vec<_>>())
    }

    #[test]
    fn harmless_fields_hide_no_later_secret_and_no_secret_is_kept() {
        assert_eq!(slot_of(b"packward"), slot_of(b"password"));
        let assignment = format!("password={SECRET}");
        let cases: [[&[(&str, &str)]; 2]; 5] = [
            [&[("packward", SECRET)], &[("password", SECRET)]],
            [&[("password", "")], &[("password", SECRET)]],
            [&[("note", "fine")], &[("note", &assignment)]],
            [&[("name", "colour"), ("value", SECRET)], &[("name", "DB_PASSWORD"), ("value", SECRET)]],
            [&[("note", SECRET)], &[("note", SECRET), ("password", SECRET)]],
        ];
        let scrubber = Scrubber::usual();
        for [earlier, secret] in cases {
            let [mut of_earlier, mut of_secret] = <[Harmless; 2]>::default();
            for _ in 0..2 * EVENTS_MIN {
                scrubbed(&scrubber, &mut of_earlier, earlier);
                scrubbed(&scrubber, &mut of_secret, secret);
            }
            assert!(of_earlier.searched.is_empty(), "{earlier:?} is remembered");
            assert!(!scrubbed(&scrubber, &mut of_earlier, secret).contains(SECRET), "{secret:?}");
            assert!(of_secret.slots.iter().all(|slot| slot.bytes.is_empty()), "{secret:?}");
        }
    }
}
