//! Vector matching: pairs the series of the two sides of a binary operator.

use std::collections::BTreeMap;

use super::labels::{shown, subset};
use super::operand::check_size;
use super::{BinaryOperator, DenseSeries, LabelSet, SeriesError, Side, Steps};

/// Vector matching: how series of the two sides are paired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Matching {
    /// True for `on`, false for `ignoring`.
    pub on: bool,
    pub labels: Vec<String>,
    /// Which side may have several series per match.
    pub cardinality: Cardinality,
}

/// Which side may have several series for one series of the other side.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cardinality {
    /// One-to-one matching.
    One,
    /// `group_left (labels)`: many-to-one. These labels are copied from the right side.
    Left(Vec<String>),
    /// `group_right (labels)`
    Right(Vec<String>),
}

/// Computes a sample from those of the left and the right side; `None` drops it.
pub(super) type Compute<'a> = &'a dyn Fn(f64, f64) -> Option<f64>;

/// Returns the labels on which series are matched; all of them by default.
fn signature(labels: &LabelSet, matching: Option<&Matching>) -> LabelSet {
    let Some(matching) = matching else { return labels.clone() };
    subset(labels, |name| matching.labels.contains(name) == matching.on)
}

/// Applies `and`, `or` or `unless` at each step.
pub(super) fn set_operation(
    mut left: Vec<DenseSeries>,
    mut right: Vec<DenseSeries>,
    operator: BinaryOperator,
    matching: Option<&Matching>,
    steps: &Steps,
) -> Result<Vec<DenseSeries>, SeriesError> {
    if operator == BinaryOperator::Or {
        let on_left = presence(&left, matching, steps);
        retain_samples(&mut right, matching, &on_left, |is_on_left| !is_on_left);
        return union(left, right, steps);
    }
    let on_right = presence(&right, matching, steps);
    retain_samples(&mut left, matching, &on_right, |is_on_right| is_on_right == (operator == BinaryOperator::And));
    left.retain(|series| !series.is_empty());
    Ok(left)
}

/// Returns, for each signature and step, whether any series has a value.
fn presence(vector: &[DenseSeries], matching: Option<&Matching>, steps: &Steps) -> BTreeMap<LabelSet, Vec<bool>> {
    let mut present: BTreeMap<LabelSet, Vec<bool>> = BTreeMap::new();
    for series in vector {
        let by_step = present.entry(signature(&series.labels, matching)).or_insert_with(|| vec![false; steps.count()]);
        for (is_present, value) in by_step.iter_mut().zip(&series.values) {
            *is_present |= value.is_some();
        }
    }
    present
}

/// Removes the samples that fail `keep`, which receives whether the other side has a sample.
fn retain_samples(
    vector: &mut [DenseSeries],
    matching: Option<&Matching>,
    other_side: &BTreeMap<LabelSet, Vec<bool>>,
    keep: impl Fn(bool) -> bool,
) {
    for series in vector {
        let other = other_side.get(&signature(&series.labels, matching));
        for (step, value) in series.values.iter_mut().enumerate() {
            if !keep(other.is_some_and(|other| other[step])) {
                *value = None;
            }
        }
    }
}

/// Merges both sides. Series with equal labels are combined, and left samples take precedence.
fn union(left: Vec<DenseSeries>, right: Vec<DenseSeries>, steps: &Steps) -> Result<Vec<DenseSeries>, SeriesError> {
    let mut by_labels: BTreeMap<LabelSet, Vec<Option<f64>>> = BTreeMap::new();
    for series in left.into_iter().chain(right).filter(|series| !series.is_empty()) {
        let values = by_labels.entry(series.labels).or_insert_with(|| vec![None; steps.count()]);
        for (own, other) in values.iter_mut().zip(series.values) {
            *own = own.or(other);
        }
    }
    check_size(by_labels.len(), steps)?;
    Ok(by_labels.into_iter().map(|(labels, values)| DenseSeries { labels, values }).collect())
}

/// Applies `compute` to matching series, one-to-one or many-to-one.
pub(super) fn pair(
    left: Vec<DenseSeries>,
    right: Vec<DenseSeries>,
    matching: Option<&Matching>,
    compute: Compute<'_>,
    steps: &Steps,
) -> Result<Vec<DenseSeries>, SeriesError> {
    match matching.map_or(&Cardinality::One, |matching| &matching.cardinality) {
        Cardinality::One => one_to_one(left, right, matching, compute),
        Cardinality::Left(included) => many_to_one(left, right, matching, included, Side::Right, compute, steps),
        Cardinality::Right(included) => {
            let swapped = |many: f64, one: f64| compute(one, many);
            many_to_one(right, left, matching, included, Side::Left, &swapped, steps)
        }
    }
}

/// Pairs series with equal signatures. The result has the labels of the signature.
fn one_to_one(
    mut left: Vec<DenseSeries>,
    right: Vec<DenseSeries>,
    matching: Option<&Matching>,
    compute: Compute<'_>,
) -> Result<Vec<DenseSeries>, SeriesError> {
    let mut right = merge_by_signature(right, matching, Side::Right)?;
    // Left series may share a signature at steps where they have no match.
    for series in &mut left {
        let other = right.get(&signature(&series.labels, matching));
        for (step, value) in series.values.iter_mut().enumerate() {
            if other.is_none_or(|other| other[step].is_none()) {
                *value = None;
            }
        }
    }
    let left = merge_by_signature(left, matching, Side::Left)?;
    let mut result = Vec::new();
    for (labels, values) in left {
        let Some(other) = right.remove(&labels) else { continue };
        let each = values.iter().zip(&other).map(|(a, b)| compute((*a)?, (*b)?));
        let series = DenseSeries { values: each.collect(), labels };
        if !series.is_empty() {
            result.push(series);
        }
    }
    Ok(result)
}

/// Merges series by signature. Fails if two of them have a value at the same step.
fn merge_by_signature(
    vector: Vec<DenseSeries>,
    matching: Option<&Matching>,
    side: Side,
) -> Result<BTreeMap<LabelSet, Vec<Option<f64>>>, SeriesError> {
    let mut result: BTreeMap<LabelSet, Vec<Option<f64>>> = BTreeMap::new();
    for series in vector {
        let labels = signature(&series.labels, matching);
        match result.get_mut(&labels) {
            None => {
                result.insert(labels, series.values);
            }
            Some(values) => {
                if !fill_gaps(values, &series.values) {
                    return Err(SeriesError::AmbiguousMatch { side, labels: shown(&labels) });
                }
            }
        }
    }
    Ok(result)
}

/// Fills gaps in `values` from `others`. Returns `false` if both have a value at some step.
fn fill_gaps(values: &mut [Option<f64>], others: &[Option<f64>]) -> bool {
    values.iter_mut().zip(others).all(|(own, other)| {
        let free = own.is_none() || other.is_none();
        *own = own.or(*other);
        free
    })
}

/// Pairs each series of `many` with its match in `one`. The result has its labels, and those `included` from the match.
fn many_to_one(
    many: Vec<DenseSeries>,
    one: Vec<DenseSeries>,
    matching: Option<&Matching>,
    included: &[String],
    one_side: Side,
    compute: Compute<'_>,
    steps: &Steps,
) -> Result<Vec<DenseSeries>, SeriesError> {
    let mut by_signature: BTreeMap<LabelSet, Vec<DenseSeries>> = BTreeMap::new();
    for series in one {
        by_signature.entry(signature(&series.labels, matching)).or_default().push(series);
    }
    // The "one" side may have several series of a signature, such as after a restart, but never at the same step.
    for (labels, vector) in &by_signature {
        let mut all = vec![None; steps.count()];
        if !vector.iter().all(|series| fill_gaps(&mut all, &series.values)) {
            return Err(SeriesError::AmbiguousMatch { side: one_side, labels: shown(labels) });
        }
    }
    let mut result: BTreeMap<LabelSet, Vec<Option<f64>>> = BTreeMap::new();
    for series in &many {
        let others = by_signature.get(&signature(&series.labels, matching)).map_or(&[][..], Vec::as_slice);
        for other in others {
            let each = series.values.iter().zip(&other.values).map(|(a, b)| compute((*a)?, (*b)?));
            let values: Vec<Option<f64>> = each.collect();
            let labels = with_included(&series.labels, &other.labels, included);
            let own = result.entry(labels.clone()).or_insert_with(|| vec![None; steps.count()]);
            if !fill_gaps(own, &values) {
                return Err(SeriesError::DuplicateLabels { labels: shown(&labels) });
            }
            check_size(result.len(), steps)?;
        }
    }
    let vector = result.into_iter().map(|(labels, values)| DenseSeries { labels, values });
    Ok(vector.filter(|series| !series.is_empty()).collect())
}

fn with_included(many: &LabelSet, one: &LabelSet, included: &[String]) -> LabelSet {
    let mut labels = many.clone();
    for name in included {
        match one.get(name) {
            Some(value) => labels.insert(name.clone(), value.clone()),
            None => labels.remove(name),
        };
    }
    labels
}
