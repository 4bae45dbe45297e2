//! Scrubs each event and link of a span by itself.
//!
//! A span stores their attributes as parallel lists, in which `name: PASSWORD` and its `value` are not siblings.

use std::collections::BTreeMap;

use vigil_model::{List, RecordBuilder, Value};
use vigil_traces::fields::{EVENT_PREFIX, LINK_PREFIX};

use super::scrubber::Scrubber;

pub(super) fn scrub(scrubber: &Scrubber, span: &mut RecordBuilder) {
    for prefix in [EVENT_PREFIX, LINK_PREFIX] {
        let mut items = split(span, prefix);
        let mut has_secrets = false;
        for item in items.values_mut().filter(|item| item.len() > 1) {
            has_secrets |= !scrubber.explain_event(item).is_empty();
        }
        if has_secrets {
            write_back(span, prefix, &items);
        }
    }
}

/// Returns the lists whose names begin with `prefix`.
fn lists<'a>(span: &'a RecordBuilder, prefix: &'a str) -> impl Iterator<Item = (&'a str, List<'a>)> {
    span.iter().filter_map(move |(name, value)| match value {
        Value::List(list) if name.starts_with(prefix) => Some((name, list)),
        _ => None,
    })
}

/// Returns the attributes of each event or link, by its position.
fn split(span: &RecordBuilder, prefix: &str) -> BTreeMap<usize, RecordBuilder> {
    let mut items: BTreeMap<usize, RecordBuilder> = BTreeMap::new();
    for (name, list) in lists(span, prefix) {
        for (position, value) in list.iter().enumerate().filter(|(_, value)| *value != Value::Null) {
            items.entry(position).or_default().push(name, value);
        }
    }
    items
}

fn write_back(span: &mut RecordBuilder, prefix: &str, items: &BTreeMap<usize, RecordBuilder>) {
    let mut values = BTreeMap::new();
    for (position, item) in items {
        values.extend(item.iter().map(|(name, value)| ((*position, name), value)));
    }
    let mut rewritten = RecordBuilder::new();
    for (name, list) in lists(span, prefix) {
        let mut encoded = Vec::new();
        for position in 0..list.iter().count() {
            values.get(&(position, name)).unwrap_or(&Value::Null).encode(&mut encoded);
        }
        rewritten.push(name, Value::List(List::from_encoded(&encoded)));
    }
    rewritten.iter().for_each(|(name, list)| span.set(name, list));
}
