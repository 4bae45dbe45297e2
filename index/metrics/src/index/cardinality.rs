//! Counts series by their labels.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashSet}; // lookup only: see the field
use vigil_promql::StorageError;

use super::budget::ListingBudget;
use crate::{Cardinality, NameCount, SeriesKey};

#[derive(Default)]
pub(super) struct LabelCounts {
    // lookup only: hashes of the series that are counted
    series: FxHashSet<u64>,
    /// The number of series by name and value.
    labels: BTreeMap<String, BTreeMap<String, u64>>,
    budget: ListingBudget,
}

impl LabelCounts {
    /// Counts a series, unless it is counted already.
    pub(super) fn add(&mut self, key: SeriesKey<'_>) {
        let hash = FxBuildHasher.hash_one(key);
        if self.series.contains(&hash) || !self.budget.admits(0) {
            return;
        }
        self.series.insert(hash);
        for (name, value) in key.labels() {
            match self.labels.get_mut(name).and_then(|values| values.get_mut(value)) {
                Some(count) => *count += 1,
                None if !self.budget.admits(value.len()) => return,
                None => drop(self.labels.entry(name.to_owned()).or_default().insert(value.to_owned(), 1)),
            }
        }
    }

    pub(super) fn report(&self, top: usize, warnings: Vec<String>) -> Result<Cardinality, StorageError> {
        self.budget.check()?;
        let metrics = self.labels.get(vigil_promql::METRIC_NAME).into_iter().flatten();
        let pairs = self.labels.iter().flat_map(|(name, values)| {
            values.iter().map(move |(value, count)| ((name.as_str(), value.as_str()), *count))
        });
        let by_name = |measure: fn(&BTreeMap<String, u64>) -> usize| {
            largest(self.labels.iter().map(|(name, values)| (name, measure(values) as u64)), top, String::clone)
        };
        Ok(Cardinality {
            series: self.series.len() as u64,
            label_pairs: self.labels.values().map(|values| values.len() as u64).sum(),
            series_by_metric_name: largest(metrics.map(|(name, count)| (name, *count)), top, String::clone),
            series_by_label_pair: largest(pairs, top, |(name, value)| format!("{name}={value}")),
            values_by_label_name: by_name(BTreeMap::len),
            bytes_by_label_name: by_name(|values| values.keys().map(String::len).sum()),
            warnings,
        })
    }
}

/// Equal counts keep their order.
fn largest<T>(counts: impl Iterator<Item = (T, u64)>, top: usize, name: impl Fn(T) -> String) -> Vec<NameCount> {
    let mut counts: Vec<(T, u64)> = counts.collect();
    counts.sort_by_key(|(_, count)| Reverse(*count));
    counts.into_iter().take(top).map(|(item, count)| NameCount { name: name(item), count }).collect()
}
