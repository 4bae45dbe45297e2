//! Borrowed labels, and the labels that name a metric.
//!
//! Most functions and operators remove the metric's name. They only mark the series, and [`crate::NameRemoval`]
//! decides when the name goes.

use crate::LabelSet;

/// The name and the value of a label.
pub type Label<'a> = (&'a str, &'a str);

/// The label that holds the name of a metric.
pub const METRIC_NAME: &str = "__name__";
/// The label that holds the type of a metric, such as `counter`.
pub(crate) const METRIC_TYPE: &str = "__type__";
/// The labels that describe a metric, and are removed together.
pub(crate) const METADATA: [&str; 3] = [METRIC_NAME, METRIC_TYPE, "__unit__"];
/// In a [`LabelSet`], an entry of this name marks a series that loses its [`METADATA`]. No label has this name, and
/// the entry's value is empty, so it reads as a missing label.
pub(crate) const DROPS_NAME: &str = "";

/// Returns the value of a label.
pub(crate) fn find<'a>(labels: &[Label<'a>], name: &str) -> Option<&'a str> {
    labels.iter().find(|(own, _)| *own == name).map(|(_, value)| *value)
}

/// Returns the value of a label; empty if it is missing.
pub(crate) fn value_of<'a>(labels: &'a LabelSet, name: &str) -> &'a str {
    labels.get(name).map_or("", String::as_str)
}

/// Copies borrowed labels.
pub(crate) fn to_set<'a>(labels: impl IntoIterator<Item = &'a Label<'a>>) -> LabelSet {
    labels.into_iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

/// Borrows the labels of a set, without its mark.
pub(crate) fn borrow(labels: &LabelSet) -> Vec<Label<'_>> {
    let all = labels.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    all.filter(|(name, _)| *name != DROPS_NAME).collect()
}

/// Returns the labels that remain when the name is removed.
pub(crate) fn without_name<'a>(labels: &[Label<'a>]) -> Vec<Label<'a>> {
    labels.iter().copied().filter(|(name, _)| !METADATA.contains(name)).collect()
}

/// Marks a series as one that loses its name, if it has one.
pub(crate) fn mark_name_dropped(labels: &mut LabelSet) {
    if METADATA.iter().any(|name| labels.contains_key(*name)) {
        labels.insert(DROPS_NAME.to_owned(), String::new());
    }
}

pub(crate) fn is_name_dropped(labels: &LabelSet) -> bool {
    labels.contains_key(DROPS_NAME)
}

/// Removes the name of a series at once.
pub(crate) fn drop_name(labels: &mut LabelSet) {
    labels.remove(DROPS_NAME);
    for name in METADATA {
        labels.remove(name);
    }
}
