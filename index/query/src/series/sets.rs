//! The set operators `and`, `or` and `unless`, and the merging of series with equal labels.

use std::collections::BTreeMap;

use super::{BinaryOperator, DenseSeries, LabelSet, Matching, SeriesError, Steps};

/// Applies `and`, `or` or `unless` at each step.
pub fn set_operation<V>(
    mut left: Vec<DenseSeries<V>>,
    mut right: Vec<DenseSeries<V>>,
    operator: BinaryOperator,
    matching: &Matching,
    steps: &Steps,
) -> Result<Vec<DenseSeries<V>>, SeriesError> {
    if operator == BinaryOperator::Or {
        let on_left = presence(&left, matching, steps);
        retain_samples(&mut right, matching, &on_left, |is_on_left| !is_on_left);
        left.append(&mut right);
        left.sort_by(|a, b| a.labels.cmp(&b.labels));
        return merge_equal(left);
    }
    let on_right = presence(&right, matching, steps);
    retain_samples(&mut left, matching, &on_right, |is_on_right| is_on_right == (operator == BinaryOperator::And));
    Ok(left)
}

/// Merges each series into the first one with the same labels, and keeps the order. Fails if two of them have a
/// sample at the same step.
pub fn merge_equal<V>(mut vector: Vec<DenseSeries<V>>) -> Result<Vec<DenseSeries<V>>, SeriesError> {
    let mut by_labels: Vec<&mut DenseSeries<V>> = vector.iter_mut().collect();
    by_labels.sort_by(|a, b| a.labels.cmp(&b.labels));
    for equal in by_labels.chunk_by_mut(|a, b| a.labels == b.labels) {
        let [first, others @ ..] = equal else { continue };
        for other in others {
            fill_gaps(&mut first.values, std::mem::take(&mut other.values), &other.labels)?;
        }
    }
    vector.retain(|series| !series.is_empty());
    Ok(vector)
}

/// Moves `others` into the gaps of `values`, both of the series `labels`. Fails if both have a sample at some step.
pub(super) fn fill_gaps<V>(
    values: &mut [Option<V>],
    others: Vec<Option<V>>,
    labels: &LabelSet,
) -> Result<(), SeriesError> {
    for (own, other) in values.iter_mut().zip(others) {
        if let Some(other) = other
            && own.replace(other).is_some()
        {
            return Err(SeriesError::duplicate(labels));
        }
    }
    Ok(())
}

/// Returns, for each signature and step, whether any series has a value.
fn presence<V>(vector: &[DenseSeries<V>], matching: &Matching, steps: &Steps) -> BTreeMap<LabelSet, Vec<bool>> {
    let mut present: BTreeMap<LabelSet, Vec<bool>> = BTreeMap::new();
    for series in vector {
        let by_step = present.entry(matching.signature(&series.labels)).or_insert_with(|| vec![false; steps.count()]);
        for (is_present, value) in by_step.iter_mut().zip(&series.values) {
            *is_present |= value.is_some();
        }
    }
    present
}

/// Removes the samples that fail `keep`, which receives whether the other side has a sample, and then empty series.
fn retain_samples<V>(
    vector: &mut Vec<DenseSeries<V>>,
    matching: &Matching,
    other_side: &BTreeMap<LabelSet, Vec<bool>>,
    keep: impl Fn(bool) -> bool,
) {
    for series in vector.iter_mut() {
        let other = other_side.get(&matching.signature(&series.labels));
        for (step, value) in series.values.iter_mut().enumerate() {
            if !keep(other.is_some_and(|other| other[step])) {
                *value = None;
            }
        }
    }
    vector.retain(|series| !series.is_empty());
}
