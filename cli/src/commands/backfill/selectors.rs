//! Divides the series of a metric among selectors that each match few of them.

use std::collections::{BTreeMap, BTreeSet};

use vigil_promql::LabelSet;

/// A condition on a label. The empty value stands for a series without it.
pub(super) struct OneOf<'s> {
    pub(super) label: &'s str,
    pub(super) values: Vec<&'s str>,
}

impl OneOf<'_> {
    pub(super) fn regex(&self) -> String {
        let alternatives: Vec<String> = self.values.iter().map(|value| escape(value)).collect();
        alternatives.join("|")
    }
}

/// Escapes no more than it must, so that Prometheus recognises a list of values and looks them up in its index.
fn escape(value: &str) -> String {
    let mut escaped = String::new();
    for next in value.chars() {
        if r"\.+*?()|[]{}^$".contains(next) {
            escaped.push('\\');
        }
        escaped.push(next);
    }
    escaped
}

/// Returns selectors of at most `series_max` series, such that each series matches exactly one.
pub(super) fn divide(series: Vec<&LabelSet>, series_max: usize) -> Vec<Vec<OneOf<'_>>> {
    let label = if series.len() > series_max { most_varied_label(&series) } else { None };
    let Some(label) = label else { return vec![Vec::new()] };
    let mut selectors = Vec::new();
    let mut rare_values = Vec::new();
    let mut rare_series = 0;
    for (value, group) in group_by(label, &series) {
        if group.len() > series_max {
            for mut selector in divide(group, series_max) {
                selector.push(OneOf { label, values: vec![value] });
                selectors.push(selector);
            }
            continue;
        }
        if rare_series + group.len() > series_max {
            selectors.push(vec![OneOf { label, values: std::mem::take(&mut rare_values) }]);
            rare_series = 0;
        }
        rare_values.push(value);
        rare_series += group.len();
    }
    if !rare_values.is_empty() {
        selectors.push(vec![OneOf { label, values: rare_values }]);
    }
    selectors
}

/// Returns `None` if all series are equal.
fn most_varied_label<'s>(series: &[&'s LabelSet]) -> Option<&'s str> {
    let labels: BTreeSet<&str> = series.iter().flat_map(|labels| labels.keys()).map(String::as_str).collect();
    let (values, label) = labels.into_iter().map(|label| (group_by(label, series).len(), label)).max()?;
    if values > 1 { Some(label) } else { None }
}

fn group_by<'s>(label: &str, series: &[&'s LabelSet]) -> BTreeMap<&'s str, Vec<&'s LabelSet>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for &labels in series {
        groups.entry(value_of(label, labels)).or_default().push(labels);
    }
    groups
}

fn value_of<'s>(label: &str, labels: &'s LabelSet) -> &'s str {
    labels.get(label).map_or("", String::as_str)
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_map, btree_set};
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn each_series_matches_one_small_selector(
            series in btree_set(btree_map("[a-c]", "[1-4]", 0..3), 0..20),
            series_max in 1..6_usize,
        ) {
            let mut matched = Vec::new();
            for selector in divide(series.iter().collect(), series_max) {
                let matches = |labels: &&LabelSet| selector.iter().all(|one| one.values.contains(&value_of(one.label, labels)));
                prop_assert!(series.iter().filter(matches).count() <= series_max);
                matched.extend(series.iter().filter(matches));
            }
            matched.sort();
            prop_assert_eq!(matched, Vec::from_iter(&series));
        }
    }
}
