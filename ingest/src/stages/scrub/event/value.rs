//! Finds secrets in one field's value, based on its name, its parents and its content.

use std::collections::BTreeMap;

use vigil_model::limits::NESTING_MAX;
use vigil_model::{List, Value};

use super::edit::{Edit, text};
use super::name::Field;
use crate::stages::scrub::bytes::is_one_of;
use crate::stages::scrub::commands::Command;
use crate::stages::scrub::finding::{Cut, Kind, merged};
use crate::stages::scrub::heuristics::is_random;
use crate::stages::scrub::judge::{
    ValueContext, is_directory, is_environment_key, is_evident, is_secret, is_secret_member,
};
use crate::stages::scrub::names::{NAME_BYTES_MAX, NameClass, last_word};
use crate::stages::scrub::scrubber::Scrubber;
use crate::stages::scrub::values::is_name_byte;
use crate::stages::scrub::{card, ssn};

/// Context from the earlier items of a list.
#[derive(Default)]
pub(super) struct Sequence<'t> {
    command: Command,
    previous: &'t [u8],
}

impl Scrubber {
    #[inline]
    pub(super) fn value(&self, field: &Field<'_>, value: &Value<'_>, depth: usize) -> Option<Edit> {
        if field.is_sensitive() {
            if field.name_class == NameClass::KeyId && value.as_str().is_some_and(is_key_id) {
                return None;
            }
            if let Some(edit) = self.by_name(field, value) {
                return Some(edit);
            }
        }
        match value {
            Value::Str(text) => Edit::of_cuts(self.cuts(field.name, text.as_bytes())),
            Value::Bytes(bytes) => Edit::of_cuts(self.cuts(field.name, bytes)),
            Value::List(list) => self.list(field, list, depth),
            Value::Int(_) if self.personal => {
                let digits = text(value);
                let mut cuts = Vec::new();
                self.personal_data(field.name, &digits, &mut cuts);
                Edit::of_cuts(merged(&digits, cuts))
            }
            Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) | Value::Time(_) => None,
        }
    }

    fn by_name(&self, field: &Field<'_>, value: &Value<'_>) -> Option<Edit> {
        let Field { name, name_class, parent } = *field;
        match value {
            Value::Null | Value::Bool(_) => return None,
            Value::List(_) => {
                return name_class.is_certain().then(|| Edit::whole(&text(value), Kind::Named, "field"))?;
            }
            // Avoids formatting every `status_code`.
            Value::Int(_) if name_class == NameClass::Parameter && parent == NameClass::Nothing => return None,
            _ => {}
        }
        let text = text(value);
        if self.names.adds(name)
            || is_environment_key(name_class, name, &text)
            || (is_secret(name_class, &text, ValueContext::Field) && !is_directory(name, &text))
        {
            Edit::whole(&text, Kind::Named, "field")
        } else if is_secret_member(parent, name, &text) {
            Edit::whole(&text, Kind::Named, "member")
        } else if (name_class == NameClass::Card || parent == NameClass::Card && !is_one_of(last_word(name), &["id"]))
            && self.switches.wants(&Kind::Card)
        {
            Edit::of_cuts(card::whole(&text).into_iter().collect())
        } else if name_class == NameClass::Ssn && self.switches.wants(&Kind::Ssn) {
            Edit::of_cuts(ssn::labelled(&text, 0).filter(|cut| cut.end == text.len()).into_iter().collect())
        } else {
            None
        }
    }

    fn list(&self, field: &Field<'_>, list: &List<'_>, depth: usize) -> Option<Edit> {
        if depth >= NESTING_MAX {
            return Edit::whole(&text(&Value::List(*list)), Kind::Named, "nested too deeply");
        }
        let mut edits = BTreeMap::new();
        let mut sequence = Sequence::default();
        for (n, item) in list.iter().enumerate() {
            let edit = self.value(field, &item, depth + 1);
            edits.extend(self.next_item(&mut sequence, &item, edit).map(|edit| (n, edit)));
        }
        Edit::of_items(edits)
    }

    /// Extends an item's edit with secrets implied by the preceding items: `["--password", "…"]`, `["mysql", "-p…"]`.
    pub(super) fn next_item<'t>(
        &self,
        sequence: &mut Sequence<'t>,
        item: &Value<'t>,
        edit: Option<Edit>,
    ) -> Option<Edit> {
        let word = item.as_str().unwrap_or_default().as_bytes();
        let name = std::mem::replace(&mut sequence.previous, word);
        let argument =
            if self.switches.wants(&Kind::Command) && !word.is_empty() { sequence.command.read(word) } else { None };
        if name == b"-p" && argument.is_none() && is_random(word) && self.switches.wants(&Kind::Command) {
            return Edit::whole(word, Kind::Command, "-p");
        }
        let name_class = self.classify_as_name(name);
        if name_class.may_be_secret() {
            let value = text(item);
            let header = matches!(name_class, NameClass::Authorization | NameClass::Cookie)
                && value.iter().any(|byte| b" =".contains(byte));
            let certain = header || (name.starts_with(b"-") && !value.starts_with(b"-"));
            if (certain && is_secret(name_class, &value, ValueContext::Assignment)) || is_evident(name_class, &value) {
                return Edit::whole(&value, Kind::Named, "list");
            }
        }
        let Some(argument) = argument else { return edit };
        let mut cuts: Vec<Cut> = if let Some(Edit::Cuts(cuts)) = edit { cuts } else { Vec::new() };
        cuts.push(argument);
        Edit::of_cuts(merged(word, cuts))
    }

    /// Classifies a value that is itself a name.
    #[inline]
    pub(super) fn classify_as_name(&self, value: &[u8]) -> NameClass {
        let name_class = if value.len() <= NAME_BYTES_MAX { self.names.classify(value) } else { NameClass::Nothing };
        let is_name = || value.iter().all(|byte| is_name_byte(*byte) || b"/ []".contains(byte) || !byte.is_ascii());
        if name_class != NameClass::Nothing && is_name() && self.switches.wants(&Kind::Named) {
            name_class
        } else {
            NameClass::Nothing
        }
    }
}

fn is_key_id(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}
