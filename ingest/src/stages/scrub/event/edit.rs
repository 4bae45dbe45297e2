//! The cuts in one value, which may be a nested list, and the value that results from them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use vigil_model::limits::NESTING_MAX;
use vigil_model::{List, Value};

use crate::stages::scrub::finding::{Cut, Kind, replaced, replaced_bytes};
use crate::stages::scrub::repeats::{Reach, Repeats};

pub(super) enum Edit {
    /// Cuts in the value's [`text`].
    Cuts(Vec<Cut>),
    /// Edits of list items, by index.
    Items(BTreeMap<usize, Edit>),
}

/// An edited value.
pub(super) enum Masked {
    Text(String),
    Bytes(Vec<u8>),
    /// Encoded items.
    List(Vec<u8>),
}

/// Returns the bytes that cut offsets refer to.
pub(super) fn text<'v>(value: &Value<'v>) -> Cow<'v, [u8]> {
    match value {
        Value::Str(text) => Cow::Borrowed(text.as_bytes()),
        Value::Bytes(bytes) => Cow::Borrowed(bytes),
        other => Cow::Owned(other.to_string().into_bytes()),
    }
}

impl Edit {
    #[inline]
    pub(super) fn of_cuts(cuts: Vec<Cut>) -> Option<Edit> {
        (!cuts.is_empty()).then_some(Edit::Cuts(cuts))
    }

    pub(super) fn of_items(items: BTreeMap<usize, Edit>) -> Option<Edit> {
        (!items.is_empty()).then_some(Edit::Items(items))
    }

    /// Masks the whole value, unless it is empty or already masked.
    pub(super) fn whole(text: &[u8], kind: Kind, rule: &'static str) -> Option<Edit> {
        let cut = Cut::new(0..text.len(), kind, rule);
        cut.changes(text).then(|| Edit::Cuts(vec![cut]))
    }

    /// Calls `visit` with each text and its cuts.
    pub(super) fn each(&self, value: &Value<'_>, visit: &mut dyn FnMut(&[u8], &[Cut])) {
        match (self, value) {
            (Edit::Cuts(cuts), _) => visit(&text(value), cuts),
            (Edit::Items(edits), Value::List(list)) => {
                let edited = list.iter().enumerate().filter_map(|(n, item)| Some((edits.get(&n)?, item)));
                edited.for_each(|(edit, item)| edit.each(&item, visit));
            }
            (Edit::Items(_), _) => {}
        }
    }

    pub(super) fn with_repeats(edit: Option<Edit>, value: &Value<'_>, repeats: &Repeats, depth: usize) -> Option<Edit> {
        let (mut cuts, mut items) = match edit {
            Some(Edit::Cuts(cuts)) => (cuts, BTreeMap::new()),
            Some(Edit::Items(items)) => (Vec::new(), items),
            None => Default::default(),
        };
        match value {
            Value::List(list) if cuts.is_empty() && depth < NESTING_MAX => {
                let item = |(n, item)| Some((n, Edit::with_repeats(items.remove(&n), &item, repeats, depth + 1)?));
                return Edit::of_items(list.iter().enumerate().filter_map(item).collect());
            }
            Value::Str(_) | Value::Bytes(_) | Value::Int(100_000..) => {
                repeats.find(&text(value), Reach::Everywhere, &mut cuts)
            }
            _ => {}
        }
        Edit::of_cuts(cuts)
    }

    pub(super) fn apply(&self, value: &Value<'_>) -> Masked {
        match (self, value) {
            (Edit::Cuts(cuts), Value::Str(text)) => Masked::Text(replaced(text, cuts)),
            (Edit::Cuts(cuts), Value::Bytes(bytes)) => match cuts.as_slice() {
                [whole] if whole.span().len() == bytes.len() => Masked::Text(whole.with.to_string()),
                cuts => Masked::Bytes(replaced_bytes(bytes, cuts)),
            },
            (Edit::Cuts(cuts), other) => Masked::Text(replaced(&other.to_string(), cuts)),
            (Edit::Items(edits), Value::List(list)) => {
                let mut encoded = Vec::new();
                for (n, item) in list.iter().enumerate() {
                    let masked = edits.get(&n).map(|edit| edit.apply(&item));
                    masked.as_ref().map_or(item, Masked::value).encode(&mut encoded);
                }
                Masked::List(encoded)
            }
            (Edit::Items(_), _) => unreachable!("only lists have items"),
        }
    }
}

impl Masked {
    pub(super) fn value(&self) -> Value<'_> {
        match self {
            Masked::Text(text) => Value::Str(text),
            Masked::Bytes(bytes) => Value::Bytes(bytes),
            Masked::List(items) => Value::List(List::from_encoded(items)),
        }
    }
}
