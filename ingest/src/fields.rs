//! The fields of the event being parsed, and the errors that reject it.

use serde::de;
use vigil_model::limits::{FIELD_NAME_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::{RecordBuilder, RecordError, Value};

use crate::Refusal;
use crate::partial_input::KEPT_BYTES;
use crate::request_options::StreamNames;
use crate::watch::Watch;

/// Names of the columns that Vigil adds to every row.
pub(crate) const OWN_NAMES: [&str; 5] = ["_time", "_id", "_log", "_class", "_time_assumed"];

/// What a sender has only assumed about an event. Its line may know better.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Assumed {
    pub(crate) time: bool,
    pub(crate) level: bool,
}

/// Collects the fields of one event. Reused between events.
#[derive(Default)]
pub(crate) struct Fields {
    pub(crate) builder: RecordBuilder,
    pub(crate) watch: Watch,
    /// Dotted name of the field being read.
    pub(crate) path: String,
    /// Why parsing stopped, if not because of a JSON syntax error.
    pub(crate) refusal: Option<Refusal>,
    /// Whether a number was so large that it may have lost precision.
    pub(crate) huge_number: bool,
    /// Bytes discarded because the event was too long.
    pub(crate) left_out: u64,
    pub(crate) assumed: Assumed,
    /// Outlives the event, because the next one usually has the same labels.
    pub(crate) stream_names: StreamNames,
    /// Each repeated key, with the name that an earlier value of it has got. `None` if only the last value is wanted.
    pub(crate) duplicates: Option<Vec<(String, String)>>,
    /// Spare buffers for lists and for the JSON text of objects in lists.
    spare: Vec<Vec<u8>>,
}

impl Fields {
    /// Resets for the next event.
    pub(crate) fn clear(&mut self) {
        self.builder.clear();
        self.watch.clear();
        self.path.clear();
        self.refusal = None;
        self.huge_number = false;
        self.left_out = 0;
        self.assumed = Assumed::default();
        self.duplicates.iter_mut().for_each(Vec::clear);
    }

    /// Resets for a part of an event that is parsed apart, and treats repeated keys as that event does.
    pub(crate) fn begin_part_of(&mut self, event: &Fields) {
        self.clear();
        self.duplicates = event.duplicates.is_some().then(Vec::new);
    }

    /// Takes over which keys such a part has repeated.
    pub(crate) fn adopt_duplicates(&mut self, part: &mut Fields) {
        if let (Some(all), Some(of_part)) = (&mut self.duplicates, &mut part.duplicates) {
            all.append(of_part);
        }
    }

    /// Releases the memory of a large event after it was written, since the next may not come soon.
    pub(crate) fn release_memory(&mut self) {
        if self.builder.bytes_bound() > KEPT_BYTES {
            self.builder = RecordBuilder::new();
            self.spare.clear();
            self.watch.clear();
        }
    }

    /// Adds a value under the current path.
    #[inline]
    pub(crate) fn put<E: de::Error>(&mut self, value: Value<'_>) -> Result<(), E> {
        let Fields { path, watch, builder, .. } = self;
        store(path, value, watch, builder).map_err(|error| self.refuse(error.into()))
    }

    /// Adds a value under a name.
    #[inline]
    pub(crate) fn add(&mut self, name: &str, value: Value<'_>) -> Result<(), Refusal> {
        Ok(store(name, value, &mut self.watch, &mut self.builder)?)
    }

    /// Whether there is a field of this name.
    #[inline]
    pub(crate) fn has(&self, name: &str) -> bool {
        let held = self.watch.slot(name).is_some_and(|slot| self.watch.value(slot).is_some());
        held || self.builder.contains(name)
    }

    /// Returns the value of a field.
    pub(crate) fn value(&self, name: &str) -> Option<Value<'_>> {
        let held = self.watch.slot(name).and_then(|slot| self.watch.value(slot));
        held.or_else(|| self.builder.get(name))
    }

    /// Removes a field.
    pub(crate) fn forget(&mut self, name: &str) {
        if let Some(slot) = self.watch.slot(name) {
            self.watch.release(slot);
        }
        self.builder.remove(name);
    }

    /// Keeps only the fields whose names satisfy `keeps`.
    pub(crate) fn retain(&mut self, mut keeps: impl FnMut(&str) -> bool) {
        self.watch.retain(&mut keeps);
        self.builder.retain(keeps);
    }

    /// Replaces each string value for which `change` returns a new one.
    pub(crate) fn change_texts(&mut self, mut change: impl FnMut(&str, &str) -> Option<String>) {
        self.builder.settle();
        let mut changed = |(n, (name, value)): (usize, (&str, Value<'_>))| match value {
            Value::Str(text) => Some((n, change(name, text)?)),
            _ => None,
        };
        let texts: Vec<(usize, String)> = self.builder.iter().enumerate().filter_map(&mut changed).collect();
        let slots: Vec<(usize, String)> = self.watch.slots().filter_map(&mut changed).collect();
        texts.into_iter().for_each(|(n, text)| self.builder.replace(n, Value::Str(&text)));
        slots.into_iter().for_each(|(slot, text)| self.watch.hold(slot, Value::Str(&text)));
    }

    /// Adds all held-back values that were not consumed.
    pub(crate) fn put_held(&mut self) {
        for (name, value) in self.watch.held() {
            push(&mut self.builder, name, value);
        }
    }

    /// Aborts parsing. The reason is stored here; the returned parser error is empty.
    #[cold]
    pub(crate) fn refuse<E: de::Error>(&mut self, refusal: Refusal) -> E {
        self.refusal = Some(refusal);
        E::custom("")
    }

    /// Notes a double that may represent an integer of more than 64 bits.
    pub(crate) fn note_float(&mut self, value: f64) {
        self.huge_number |= value.abs() >= i64::MAX as f64;
    }

    /// Returns an empty buffer from the pool. Return it with [`Fields::give_back`].
    pub(crate) fn buffer(&mut self) -> Vec<u8> {
        self.spare.pop().unwrap_or_default()
    }

    /// Returns a buffer to the pool.
    pub(crate) fn give_back(&mut self, mut buffer: Vec<u8>) {
        buffer.clear();
        self.spare.push(buffer);
    }
}

/// Holds back a watched field's value, or adds it.
#[inline(always)]
fn store(name: &str, value: Value<'_>, watch: &mut Watch, builder: &mut RecordBuilder) -> Result<(), RecordError> {
    if name.len() > FIELD_NAME_BYTES_MAX {
        return Err(RecordError::NameTooLong(name.len()));
    }
    match watch.slot(name) {
        Some(slot) => watch.hold(slot, value),
        None => push(builder, name, value),
    }
    // Duplicates count too, which bounds memory before they are dropped.
    let count = builder.len();
    if count > RECORD_FIELDS_MAX { Err(RecordError::TooManyFields(count)) } else { Ok(()) }
}

/// Adds a field, appending an underscore to a reserved name.
#[inline(always)]
fn push(builder: &mut RecordBuilder, name: &str, value: Value<'_>) {
    if name.starts_with('_') && OWN_NAMES.contains(&name) {
        builder.push(&format!("{name}_"), value);
    } else {
        builder.push(name, value);
    }
}
