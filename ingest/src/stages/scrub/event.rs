//! Scrubs a whole event: first each field's value and name, then secrets that depend on other fields.

mod audit;
mod edit;
mod harmless;
mod name;
mod siblings;
mod value;

use std::collections::BTreeMap;

use vigil_model::{RecordBuilder, Value};

pub(super) use self::audit::HEX_RULE;
use self::edit::Edit;
pub(crate) use self::harmless::Harmless;
use self::harmless::Known;
use self::name::Field;
use super::finding::{Cut, Finding, Kind};
use super::names::NameClass;
use super::repeats::{Reach, Repeats};
use super::scrubber::Scrubber;
use crate::event::SOURCE;

/// Edits by field index.
type Edits = BTreeMap<usize, Edit>;

/// A secret in an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldFinding {
    /// The field's name, after scrubbing.
    pub field: String,
    /// The finding. Its span is relative to the value, list item or field name that contains it.
    pub finding: Finding,
}

impl Scrubber {
    /// Masks the secrets in an event's fields and returns the findings.
    pub fn explain_event(&self, fields: &mut RecordBuilder) -> Vec<FieldFinding> {
        let mut found = Vec::new();
        self.event(fields, &mut Harmless::default(), |name, cuts| {
            let field = self.text(&String::from_utf8_lossy(name)).into_owned();
            found.extend(cuts.iter().map(|cut| FieldFinding { field: field.clone(), finding: cut.clone().into() }));
        });
        found
    }

    /// Test oracle: returns the scrubbed value of a field, or `None` if it is unchanged.
    pub fn explain_field(&self, name: &str, value: &str) -> Option<String> {
        let mut fields = RecordBuilder::new();
        fields.push(name, Value::Str(value));
        self.next_event(&mut fields, &mut Harmless::default());
        fields.nth(0)?.as_str().filter(|scrubbed| *scrubbed != value).map(str::to_owned)
    }

    /// Masks the secrets in the next event of an input. `harmless` must not be used with any other scrubber.
    pub(crate) fn next_event(&self, fields: &mut RecordBuilder, harmless: &mut Harmless) {
        self.event(fields, harmless, |_, _| {});
    }

    fn event(&self, fields: &mut RecordBuilder, harmless: &mut Harmless, mut report: impl FnMut(&[u8], &[Cut])) {
        harmless.begin_event();
        let mut edits = Edits::new();
        let mut clues = Vec::new();
        let mut renamed = Vec::new();
        let by_name = self.switches.wants(&Kind::Named);
        for (n, raw) in fields.raw_fields().enumerate() {
            let name = raw.name();
            let (field, suspect) = match harmless.recall(&raw) {
                Known::Field => continue,
                Known::PlainName => (Field { name, name_class: NameClass::Nothing, parent: NameClass::Nothing }, false),
                Known::Nothing if self.names.keeps(name) => continue,
                Known::Nothing => self.read_name(name, by_name),
            };
            harmless.note_searched(n, !field.is_sensitive());
            let text = fields.nth_text(n);
            let edit = match text {
                Some(text) if !field.is_sensitive() && self.rules_out(text) => None,
                Some(text) if !field.is_sensitive() => Edit::of_cuts(self.search(name, text)),
                _ => fields.nth(n).and_then(|value| self.value(&field, &value, 0)),
            };
            if let Some(edit) = edit {
                edits.insert(n, edit);
            }
            if let Some(clue) = text.and_then(|text| self.clue(name, text)) {
                clues.push((n, clue));
            }
            if suspect {
                renamed.extend(Some((n, self.in_name(&field))).filter(|(_, cuts)| !cuts.is_empty()));
            }
        }
        if edits.is_empty() && clues.is_empty() && renamed.is_empty() {
            return harmless.remember(fields);
        }
        self.spare_names_of_secrets(fields, &mut edits);
        siblings::spare_ids(fields, &mut edits);
        self.follow_clues(fields, &clues, &mut edits);
        if self.switches.wants(&Kind::Repeat) {
            self.find_repeats(fields, &mut edits, &mut renamed);
        }
        let names: Vec<&[u8]> = fields.names().collect();
        let mut values = Vec::with_capacity(edits.len());
        for (n, edit) in &edits {
            let Some(value) = fields.nth(*n) else { continue };
            edit.each(&value, &mut |_, cuts| report(names[*n], cuts));
            values.push((*n, edit.apply(&value)));
        }
        renamed.iter().for_each(|(n, cuts)| report(names[*n], cuts));
        values.iter().for_each(|(n, masked)| fields.replace(*n, masked.value()));
        if !renamed.is_empty() {
            name::rename(fields, renamed.into_iter().collect());
        }
    }

    fn find_repeats(&self, fields: &RecordBuilder, edits: &mut Edits, renamed: &mut Vec<(usize, Vec<Cut>)>) {
        let mut repeats = Repeats::default();
        for (edit, value) in edits.iter().filter_map(|(n, edit)| Some((edit, fields.nth(*n)?))) {
            edit.each(&value, &mut |text, cuts| repeats.remember(text, cuts));
        }
        if repeats.is_empty() {
            return;
        }
        let mut in_names: BTreeMap<usize, Vec<Cut>> = renamed.drain(..).collect();
        for (n, name) in fields.names().enumerate() {
            let mut cuts = in_names.remove(&n).unwrap_or_default();
            // Access scopes and retention select by source, so the content of an event must not change it.
            let exempt =
                name == SOURCE.as_bytes() || self.names.keeps(name) || self.names.classify(name) == NameClass::KeyId;
            if let Some(value) = fields.nth(n)
                && !exempt
            {
                if let Some(edit) = Edit::with_repeats(edits.remove(&n), &value, &repeats, 0) {
                    edits.insert(n, edit);
                }
                // logfmt turns every bare word, a password too, into a field that is true.
                let bare_word = matches!(value, Value::Bool(true));
                if bare_word && repeats.contains(name) {
                    cuts = vec![Cut::new(0..name.len(), Kind::Repeat, "")];
                } else if bare_word || name.iter().any(u8::is_ascii_digit) {
                    repeats.find(name, Reach::Names, &mut cuts);
                }
            }
            if !cuts.is_empty() {
                renamed.push((n, cuts));
            }
        }
    }
}
