//! Label sets, which identify series, and the operations that derive one from another.

use std::collections::{BTreeMap, BTreeSet};

use regex::Regex;

use super::{DenseSeries, SeriesError};

/// Label values by name.
pub type LabelSet = BTreeMap<String, String>;

/// A `by` or `without` clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grouping {
    /// Whether to group by all labels except these.
    pub without: bool,
    pub labels: Vec<String>,
}

impl Grouping {
    /// Whether the label of this name tells groups apart.
    pub fn keeps(&self, name: &str) -> bool {
        self.labels.iter().any(|listed| listed == name) != self.without
    }

    /// Returns the labels of the group to which a series with these labels belongs.
    pub fn group_of(&self, labels: &LabelSet) -> LabelSet {
        subset(labels, |name| self.keeps(name))
    }
}

/// Returns the labels whose names pass `keep`.
pub(super) fn subset(labels: &LabelSet, keep: impl Fn(&String) -> bool) -> LabelSet {
    labels.iter().filter(|(name, _)| keep(name)).map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Sets a label. An empty value removes it.
pub fn set_label(labels: &mut LabelSet, name: &str, value: String) {
    if value.is_empty() {
        labels.remove(name);
    } else {
        labels.insert(name.to_owned(), value);
    }
}

/// Sets the label `to` if the label `from` matches `regex`, and returns whether it did. In `replacement`, `$1` and
/// `${name}` are the groups of the match.
pub fn replace_in(labels: &mut LabelSet, to: &str, replacement: &str, from: &str, regex: &Regex) -> bool {
    let source = labels.get(from).map_or("", String::as_str);
    let Some(captures) = regex.captures(source) else { return false };
    let mut value = String::new();
    captures.expand(replacement, &mut value);
    set_label(labels, to, value);
    true
}

/// Applies [`replace_in`] to each series. Fails if two of them get the same labels.
pub fn replace_label(
    mut vector: Vec<DenseSeries>,
    to: &str,
    replacement: &str,
    from: &str,
    regex: &Regex,
) -> Result<Vec<DenseSeries>, SeriesError> {
    let mut seen = BTreeSet::new();
    for series in &mut vector {
        replace_in(&mut series.labels, to, replacement, from, regex);
        if !seen.insert(series.labels.clone()) {
            return Err(SeriesError::duplicate(&series.labels));
        }
    }
    Ok(vector)
}

/// Formats labels as `{a="b"}` for messages. An entry without a name is a front end's mark, and is left out.
pub(super) fn shown(labels: &LabelSet) -> String {
    let named = labels.iter().filter(|(name, _)| !name.is_empty());
    let pairs: Vec<String> = named.map(|(name, value)| format!("{name}={value:?}")).collect();
    crate::error::shown(&format!("{{{}}}", pairs.join(", ")))
}
