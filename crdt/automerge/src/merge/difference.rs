//! Recovers the operations of an edit from the value before it and the value after it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde_json::{Map, Value};
use similar::DiffTag;
use similar::algorithms::{Capture, myers};

/// A longer list counts as one value, because aligning two lists can take quadratic time.
const ALIGNED_ITEMS_MAX: usize = 5_000;
/// The fields that identify an item of a list, best first.
const IDENTIFYING_FIELDS: [&str; 3] = ["id", "name", "title"];

/// One step of a path into the value before the edit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    Key(String),
    Item(usize),
    /// The place before this item of a list.
    Gap(usize),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect<'v> {
    Put(&'v Value),
    Remove,
    Insert(&'v [Value]),
    /// Replaces `count` items with a different number of items. Nothing tells which became which, so it is one unit.
    Replace {
        count: usize,
        items: &'v [Value],
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Operation<'v> {
    pub(super) path: Vec<Step>,
    pub(super) effect: Effect<'v>,
}

impl Operation<'_> {
    /// Returns the path at which two concurrent operations contradict each other, if they do.
    pub(super) fn contradiction<'o>(&'o self, other: &'o Operation<'_>) -> Option<&'o [Step]> {
        match (&self.effect, &other.effect) {
            (Effect::Remove, Effect::Remove) => None,
            _ if self == other => None,
            _ if self.replaces_place_of(other) => Some(&self.path),
            _ if other.replaces_place_of(self) => Some(&other.path),
            _ if self.adds_same_item_as(other) => Some(&self.path),
            (Effect::Insert(_), Effect::Insert(_)) => None,
            _ if other.path.starts_with(&self.path) => Some(&self.path),
            _ if self.path.starts_with(&other.path) => Some(&other.path),
            _ => None,
        }
    }

    /// Returns whether this replaces a range of items, and `other` edits one of them or inserts after one.
    fn replaces_place_of(&self, other: &Operation<'_>) -> bool {
        let (Effect::Replace { .. }, Some(new)) = (&self.effect, self.new_items()) else { return false };
        match other.path.strip_prefix(new.list) {
            Some([Step::Item(index), ..]) => new.place.contains(index),
            Some([Step::Gap(index)]) => new.place.start < *index && *index <= new.place.end,
            _ => false,
        }
    }

    /// Returns whether applying both operations would put one item into a list twice.
    fn adds_same_item_as(&self, other: &Operation<'_>) -> bool {
        let (Some(ours), Some(theirs)) = (self.new_items(), other.new_items()) else { return false };
        // A plain value, such as an empty line, may well be added at two separate places.
        let are_adjacent = ours.place.start <= theirs.place.end && theirs.place.start <= ours.place.end;
        let mut candidates = ours.items.iter().filter(|item| are_adjacent || item.is_object());
        ours.list == theirs.list && candidates.any(|own| theirs.items.iter().any(|item| is_same_item(own, item)))
    }

    fn new_items(&self) -> Option<NewItems<'_>> {
        let (Step::Item(index) | Step::Gap(index), list) = self.path.split_last()? else { return None };
        let (replaced, items) = match self.effect {
            Effect::Put(item) => (1, std::slice::from_ref(item)),
            Effect::Insert(items) => (0, items),
            Effect::Replace { count, items } => (count, items),
            Effect::Remove => return None,
        };
        Some(NewItems { list, place: *index..index + replaced, items })
    }
}

/// The items that an operation puts into a list.
struct NewItems<'o> {
    list: &'o [Step],
    /// The old items that they replace; empty for an insertion.
    place: Range<usize>,
    items: &'o [Value],
}

/// Compares two items by the best identifying field that both have, or else by content.
fn is_same_item(one: &Value, other: &Value) -> bool {
    let by_field = IDENTIFYING_FIELDS.into_iter().find_map(|field| Some(one.get(field)? == other.get(field)?));
    by_field.unwrap_or_else(|| one == other)
}

/// Returns the operations that turn `before` into `after`. Those on a list run from its end to its start, so that each
/// finds its item at the old index.
pub(super) fn operations<'v>(before: &Value, after: &'v Value) -> Vec<Operation<'v>> {
    let mut found = Operations(Vec::new());
    found.compare(&[], before, after);
    found.0
}

struct Operations<'v>(Vec<Operation<'v>>);

impl<'v> Operations<'v> {
    fn push(&mut self, path: Vec<Step>, effect: Effect<'v>) {
        self.0.push(Operation { path, effect });
    }

    fn remove(&mut self, list: &[Step], items: Range<usize>) {
        items.rev().for_each(|index| self.push(child(list, Step::Item(index)), Effect::Remove));
    }

    fn compare(&mut self, path: &[Step], before: &Value, after: &'v Value) {
        match (before, after) {
            _ if before == after => {}
            (Value::Object(old), Value::Object(new)) => self.compare_objects(path, old, new),
            (Value::Array(old), Value::Array(new)) => match align(old, new) {
                Some(alignment) => self.compare_lists(path, old, new, &alignment),
                None => self.push(path.to_vec(), Effect::Put(after)),
            },
            _ => self.push(path.to_vec(), Effect::Put(after)),
        }
    }

    fn compare_objects(&mut self, path: &[Step], old: &Map<String, Value>, new: &'v Map<String, Value>) {
        for key in old.keys().filter(|key| !new.contains_key(*key)) {
            self.push(child(path, Step::Key(key.clone())), Effect::Remove);
        }
        for (key, value) in new {
            let path = child(path, Step::Key(key.clone()));
            match old.get(key) {
                Some(before) => self.compare(&path, before, value),
                None => self.push(path, Effect::Put(value)),
            }
        }
    }

    fn compare_lists(&mut self, path: &[Step], old: &[Value], new: &'v [Value], alignment: &[Stretch]) {
        let old_ids: BTreeSet<&str> = old.iter().filter_map(|item| item["id"].as_str()).collect();
        for Stretch { is_common, old: old_range, new: new_range } in alignment.iter().rev() {
            let count = old_range.len();
            let items = &new[new_range.clone()];
            if !is_common && have_new_ids(items, &old_ids) {
                // These are no edits of the items that were here, so they do not contradict another insertion.
                self.push(child(path, Step::Gap(old_range.end)), Effect::Insert(items));
                self.remove(path, old_range.clone());
            } else if count == items.len() {
                for (index, after) in old_range.clone().zip(items).rev() {
                    let item = child(path, Step::Item(index));
                    if *is_common || differ_in_one_field(&old[index], after) {
                        self.compare(&item, &old[index], after);
                    } else {
                        // It may be another item altogether, into which nobody's edit of the old one may be merged.
                        self.push(item, Effect::Put(after));
                    }
                }
            } else if count == 0 {
                self.push(child(path, Step::Gap(old_range.start)), Effect::Insert(items));
            } else if items.is_empty() {
                self.remove(path, old_range.clone());
            } else {
                self.push(child(path, Step::Item(old_range.start)), Effect::Replace { count, items });
            }
        }
    }
}

/// Returns whether there are items, and each has an `id` that is not among the old ones.
fn have_new_ids(items: &[Value], old_ids: &BTreeSet<&str>) -> bool {
    !items.is_empty() && items.iter().all(|item| item["id"].as_str().is_some_and(|id| !old_ids.contains(id)))
}

/// Returns `base` with an empty list in each field in which both sides have begun a list of items with ids. Their
/// items are then insertions into one list, and not two values that contradict each other.
pub(super) fn with_begun_lists(base: &Value, sides: [&Value; 2]) -> Value {
    let mut base = base.clone();
    let (Value::Object(fields), Value::Object(ours)) = (&mut base, sides[0]) else { return base };
    let has_ids = |list: &Value| list.as_array().is_some_and(|items| identifies("id", items));
    for key in ours.keys().filter(|key| sides.iter().all(|side| has_ids(&side[*key]))) {
        if fields.get(key).is_none_or(Value::is_null) {
            fields.insert(key.clone(), Value::Array(Vec::new()));
        }
    }
    base
}

fn child(path: &[Step], step: Step) -> Vec<Step> {
    [path, &[step]].concat()
}

/// Finds out which items of two lists are the same. Returns `None` if the lists are too long, or an item has moved:
/// Automerge can only remove and insert it, so that two concurrent moves would double it.
fn align(old: &[Value], new: &[Value]) -> Option<Vec<Stretch>> {
    if old.len().max(new.len()) > ALIGNED_ITEMS_MAX {
        return None;
    }
    let field = IDENTIFYING_FIELDS.into_iter().find(|field| identifies(field, old) && identifies(field, new));
    let identity = |item: &Value| field.map_or(item, |field| &item[field]).to_string();
    let old_ids: Vec<String> = old.iter().map(identity).collect();
    let new_ids: Vec<String> = new.iter().map(identity).collect();
    let alignment = stretches(&old_ids, &new_ids);

    let changed = || alignment.iter().filter(|stretch| !stretch.is_common);
    let removed: BTreeSet<&String> = changed().flat_map(|stretch| &old_ids[stretch.old.clone()]).collect();
    let has_moved = changed().flat_map(|stretch| &new_ids[stretch.new.clone()]).any(|id| removed.contains(id));
    match field {
        _ if has_moved => None,
        None | Some("id") => Some(alignment),
        Some(name) => Some(alignment.into_iter().flat_map(|stretch| find_renamed(stretch, name, old, new)).collect()),
    }
}

/// Divides a changed stretch at the items that differ only in the field `name`, so that an item that was renamed next
/// to an insertion or removal is still recognised.
fn find_renamed(stretch: Stretch, name: &str, old: &[Value], new: &[Value]) -> Vec<Stretch> {
    if stretch.is_common {
        return vec![stretch];
    }
    let old_contents = unnamed_contents(&old[stretch.old.clone()], name, "old");
    let new_contents = unnamed_contents(&new[stretch.new.clone()], name, "new");
    let shift = |range: Range<usize>, start: usize| range.start + start..range.end + start;
    let in_whole_list = |part: Stretch| Stretch {
        is_common: part.is_common,
        old: shift(part.old, stretch.old.start),
        new: shift(part.new, stretch.new.start),
    };
    stretches(&old_contents, &new_contents).into_iter().map(in_whole_list).collect()
}

/// Returns each item without its name. Where that does not tell it from the others, it returns `side`, which matches
/// nothing on the other side.
fn unnamed_contents(items: &[Value], name: &str, side: &str) -> Vec<String> {
    let without_name = |item: &Value| {
        let mut fields = item.as_object().cloned().unwrap_or_default();
        fields.remove(name);
        Value::Object(fields).to_string()
    };
    let contents: Vec<String> = items.iter().map(without_name).collect();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for content in &contents {
        *counts.entry(content).or_default() += 1;
    }
    let is_telling = |content: &str| content != "{}" && counts[content] == 1;
    contents.iter().map(|content| if is_telling(content) { content.clone() } else { side.to_owned() }).collect()
}

/// Items of the old list, and those that are in their place in the new one.
struct Stretch {
    /// Both lists have these items.
    is_common: bool,
    old: Range<usize>,
    new: Range<usize>,
}

/// Divides two lists into common stretches and the gaps around them. Only the common ones are taken from the library,
/// whose insertions do not always carry their index in the old list.
fn stretches(old: &[String], new: &[String]) -> Vec<Stretch> {
    let mut capture = Capture::new();
    // Without heuristics, because members of all releases must arrive at the same merge.
    let Ok(()) = myers::diff_deadline_raw(&mut capture, old, 0..old.len(), new, 0..new.len(), None);
    let mut stretches = Vec::new();
    let mut old_end = 0;
    let mut new_end = 0;
    for common in capture.ops().iter().filter(|found| found.tag() == DiffTag::Equal) {
        let (_, old, new) = common.as_tag_tuple();
        stretches.push(Stretch { is_common: false, old: old_end..old.start, new: new_end..new.start });
        old_end = old.end;
        new_end = new.end;
        stretches.push(Stretch { is_common: true, old, new });
    }
    stretches.push(Stretch { is_common: false, old: old_end..old.len(), new: new_end..new.len() });
    stretches
}

/// Returns whether every item has its own value in this field.
fn identifies(field: &str, items: &[Value]) -> bool {
    let values: BTreeSet<String> = items.iter().filter_map(|item| item.get(field)).map(Value::to_string).collect();
    values.len() == items.len()
}

/// Recognises an item that was renamed, or that has no name.
fn differ_in_one_field(before: &Value, after: &Value) -> bool {
    let (Value::Object(old), Value::Object(new)) = (before, after) else { return false };
    let keys: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let different = keys.iter().filter(|key| old.get(**key) != new.get(**key)).count();
    different == 1 && keys.len() > 1 && old.get("id") == new.get("id")
}
