//! Keeps all values of a key that an object repeats, as loggers do when a call adds a field of the context again.
//!
//! The last value has the name, as in other JSON parsers. Earlier ones that differ become `NAME_2`, `NAME_3` and so on.

use std::collections::BTreeMap;

use vigil_model::{RecordBuilder, Value};

use crate::Refusal;
use crate::fields::Fields;
use crate::stages::scrub::REDACTED;

/// Handles the object that was just parsed, whose fields begin at index `first`.
#[inline]
pub(super) fn keep(fields: &mut Fields, first: usize) -> Result<(), Refusal> {
    if fields.duplicates.is_none() || fields.watch.replaced.is_empty() && !fields.builder.may_have_duplicates() {
        return Ok(());
    }
    renumber(fields, first)
}

#[cold]
fn renumber(fields: &mut Fields, first: usize) -> Result<(), Refusal> {
    let parsed = || fields.watch.replaced.iter().chain(fields.watch.held()).chain(fields.builder.iter().skip(first));
    let last_values: BTreeMap<_, _> = parsed().collect();
    let mut numbers = BTreeMap::new();
    let mut earlier = RecordBuilder::new();
    for (name, value) in parsed().filter(|(name, value)| last_values[name] != *value) {
        let mut candidates = numbers.entry(name).or_insert(2_usize..).map(|number| format!("{name}_{number}"));
        let free = candidates.find(|candidate| !last_values.contains_key(candidate.as_str()));
        let free = free.expect("the numbers do not end");
        earlier.push(&free, value);
        fields.duplicates.get_or_insert_default().push((name.to_owned(), free));
    }
    earlier.iter().try_for_each(|(name, value)| fields.add(name, value))
}

/// The last values of an event's repeated keys, before its stages have run.
pub(crate) struct Originals(RecordBuilder);

impl Originals {
    pub(crate) fn of(fields: &Fields) -> Option<Originals> {
        let duplicates = fields.duplicates.as_ref().filter(|duplicates| !duplicates.is_empty())?;
        let mut originals = RecordBuilder::new();
        for (name, value) in fields.builder.iter().filter(|(name, _)| duplicates.iter().any(|(key, _)| key == name)) {
            originals.push(name, value);
        }
        Some(Originals(originals))
    }

    /// Masks the earlier values of each field that a stage has removed or replaced, since it did not know their names.
    pub(crate) fn follow_stages(&self, fields: &mut Fields) {
        for (name, copy) in fields.duplicates.iter().flatten() {
            let is_changed = self.0.get(name).is_some_and(|original| fields.builder.get(name) != Some(original));
            if is_changed && fields.builder.contains(copy) {
                fields.builder.set(copy, Value::Str(REDACTED));
            }
        }
    }
}
