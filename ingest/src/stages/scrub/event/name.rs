//! Classifies dotted field names, and finds secrets in the names themselves.

use std::collections::BTreeMap;

use vigil_model::RecordBuilder;
use vigil_model::limits::FIELD_NAME_BYTES_MAX;

use crate::front::front;
use crate::stages::scrub::finding::{Cut, Kind, merged, replaced};
use crate::stages::scrub::heuristics::is_opaque;
use crate::stages::scrub::names::{NameClass, qualified};
use crate::stages::scrub::scrubber::Scrubber;

/// In a name without digits or punctuation, only a part at least this long can be a secret.
const TOKEN_MIN: usize = 24;
/// Minimum length of a name that is searched for secrets.
const NAME_MIN: usize = 10;

pub(super) struct Field<'n> {
    pub(super) name: &'n [u8],
    pub(super) name_class: NameClass,
    /// Classification of the nearest parent name that indicates a secret.
    pub(super) parent: NameClass,
}

impl Field<'_> {
    #[inline]
    pub(super) fn is_sensitive(&self) -> bool {
        self.name_class != NameClass::Nothing || self.parent != NameClass::Nothing
    }
}

impl Scrubber {
    /// Classifies a name and its parents, and returns whether the name itself may contain a secret.
    #[inline]
    pub(super) fn read_name<'n>(&self, name: &'n [u8], by_name: bool) -> (Field<'n>, bool) {
        let mut parent = NameClass::Nothing;
        let mut part = 0;
        let mut stem = 0;
        let mut suspect = false;
        for (at, byte) in name.iter().enumerate() {
            match byte {
                _ if byte.is_ascii_alphabetic() => {}
                b'_' | b'-' => stem = at,
                b'.' => {
                    let above = self.names.classify(&name[part..at]);
                    if above.has_members() || above == NameClass::Card {
                        parent = above;
                    }
                    suspect |= at - part >= TOKEN_MIN;
                    part = at + 1;
                }
                _ => suspect |= at > 0,
            }
        }
        let (name_class, parent) = match self.names.classify(name) {
            _ if !by_name => (NameClass::Nothing, NameClass::Nothing),
            NameClass::Nothing if stem > part => (qualified(&name[..stem], name), parent),
            name_class => (name_class, parent),
        };
        (Field { name, name_class, parent }, (suspect && name.len() >= NAME_MIN) || name.len() - part >= TOKEN_MIN)
    }

    pub(super) fn in_name(&self, field: &Field<'_>) -> Vec<Cut> {
        let mut cuts = self.cuts(b"", field.name);
        if !field.parent.has_members() {
            return cuts;
        }
        // A map may have tokens as its keys.
        let mut start = 0;
        for part in field.name.split(|byte| *byte == b'.') {
            if part.len() >= 16 && is_opaque(part) {
                cuts.push(Cut::new(start..start + part.len(), Kind::Named, "member"));
            }
            start += part.len() + 1;
        }
        merged(field.name, cuts)
    }
}

/// Masks the names of fields. Names that become equal are numbered, so that no value is lost.
pub(super) fn rename(fields: &mut RecordBuilder, cuts: BTreeMap<usize, Vec<Cut>>) {
    const NUMBER_BYTES_MAX: usize = 8;
    let old = std::mem::take(fields);
    let mut uses: BTreeMap<String, usize> = old.iter().map(|(name, _)| (name.to_owned(), 1)).collect();
    for (n, (name, value)) in old.iter().enumerate() {
        let Some(cuts) = cuts.get(&n) else {
            fields.push(name, value);
            continue;
        };
        let masked = front(&replaced(name, cuts), FIELD_NAME_BYTES_MAX - NUMBER_BYTES_MAX).to_owned();
        let count = uses.entry(masked.clone()).or_default();
        *count += 1;
        fields.push(&if *count == 1 { masked } else { format!("{masked}_{count}") }, value);
    }
}
