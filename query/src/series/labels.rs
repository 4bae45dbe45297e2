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
    /// Returns the labels of the group to which a series with these labels belongs.
    pub(super) fn group_of(&self, labels: &LabelSet) -> LabelSet {
        subset(labels, |name| self.labels.contains(name) != self.without)
    }
}

/// Returns the labels whose names pass `keep`.
pub(super) fn subset(labels: &LabelSet, keep: impl Fn(&String) -> bool) -> LabelSet {
    labels.iter().filter(|(name, _)| keep(name)).map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Sets the label `to` on each series whose label `from` matches `regex`. In `replacement`, `$1` and `${name}` are the
/// groups of the match. An empty value removes the label.
pub fn replace_label(
    mut vector: Vec<DenseSeries>,
    to: &str,
    replacement: &str,
    from: &str,
    regex: &Regex,
) -> Result<Vec<DenseSeries>, SeriesError> {
    let mut seen = BTreeSet::new();
    for series in &mut vector {
        let source = series.labels.get(from).map_or("", String::as_str);
        if let Some(captures) = regex.captures(source) {
            let mut value = String::new();
            captures.expand(replacement, &mut value);
            if value.is_empty() {
                series.labels.remove(to);
            } else {
                series.labels.insert(to.to_owned(), value);
            }
        }
        if !seen.insert(series.labels.clone()) {
            return Err(SeriesError::DuplicateLabels { labels: shown(&series.labels) });
        }
    }
    Ok(vector)
}

/// Formats labels as `{a="b"}` for messages.
pub(super) fn shown(labels: &LabelSet) -> String {
    let pairs: Vec<String> = labels.iter().map(|(name, value)| format!("{name}={value:?}")).collect();
    crate::error::shown(&format!("{{{}}}", pairs.join(", ")))
}
