//! Functions of several series, which combine, select or order them.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::{DenseSeries, Grouping, LabelSet, Series, Steps};

/// How the values of a group at one step become one value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reduction {
    /// Their sum.
    Sum,
    /// Their arithmetic mean.
    Avg,
    /// The least that is not NaN.
    Min,
    /// The greatest that is not NaN.
    Max,
    /// How many there are.
    Count,
    /// The standard deviation of the population.
    Stddev,
    /// The variance of the population.
    Stdvar,
}

/// An order of values. NaN comes last in both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// The least value first.
    Ascending,
    /// The greatest value first.
    Descending,
}

/// Combines the series of each group into one. Without a grouping, all series form one group.
pub fn reduce(
    vector: &[DenseSeries],
    reduction: Reduction,
    grouping: Option<&Grouping>,
    steps: &Steps,
) -> Vec<DenseSeries> {
    let reduce_group = |(labels, members): (LabelSet, Vec<usize>)| {
        let at_step = |step: usize| {
            let values: Vec<f64> = members.iter().filter_map(|member| vector[*member].values[step]).collect();
            reduction.apply(&values)
        };
        DenseSeries { labels, values: (0..steps.count()).map(at_step).collect() }
    };
    groups(vector, grouping).into_iter().map(reduce_group).collect()
}

/// Keeps the first `count(step)` samples of each group at every step, in the order of their `rank`. A series may thus
/// be selected at some steps only.
pub fn select<V>(
    mut vector: Vec<DenseSeries<V>>,
    count: impl Fn(usize) -> u64,
    rank: impl Fn(&V) -> f64,
    direction: Direction,
    grouping: Option<&Grouping>,
    steps: &Steps,
) -> Vec<DenseSeries<V>> {
    let mut ranking: Vec<(f64, usize)> = Vec::new();
    for members in groups(&vector, grouping).into_values() {
        for step in 0..steps.count() {
            let ranked = |member: &usize| Some((rank(vector[*member].values[step].as_ref()?), *member));
            ranking.clear();
            ranking.extend(members.iter().filter_map(ranked));
            let count = usize::try_from(count(step)).unwrap_or(usize::MAX);
            if count >= ranking.len() {
                continue;
            }
            // Of equal values, the earlier series wins at every step.
            ranking.select_nth_unstable_by(count, |a, b| direction.compare(a.0, b.0).then(a.1.cmp(&b.1)));
            for (_, member) in &ranking[count..] {
                vector[*member].values[step] = None;
            }
        }
    }
    vector.retain(|series| !series.is_empty());
    vector
}

/// Sorts by the `rank` of the value at the last step, which is the only step of an instant query.
pub fn sort<V>(mut vector: Vec<DenseSeries<V>>, rank: impl Fn(&V) -> f64, direction: Direction) -> Vec<DenseSeries<V>> {
    let last = |series: &DenseSeries<V>| series.values.last().and_then(Option::as_ref).map_or(f64::NAN, &rank);
    vector.sort_by(|a, b| direction.compare(last(a), last(b)).then_with(|| a.labels.cmp(&b.labels)));
    vector
}

/// Returns a series with these labels and the value 1 at each step where none of `counts` is above 0.
pub fn absent(counts: &[Series], labels: LabelSet, steps: &Steps) -> DenseSeries {
    let mut values = vec![Some(1.0); steps.count()];
    for (time, count) in counts.iter().flat_map(|series| &series.samples) {
        if *count > 0.0
            && let Some(step) = steps.index(*time)
        {
            values[step] = None;
        }
    }
    DenseSeries { labels, values }
}

/// Returns the positions in `vector` of the members of each group, in ascending order.
fn groups<V>(vector: &[DenseSeries<V>], grouping: Option<&Grouping>) -> BTreeMap<LabelSet, Vec<usize>> {
    let mut groups: BTreeMap<LabelSet, Vec<usize>> = BTreeMap::new();
    for (position, series) in vector.iter().enumerate() {
        let labels = grouping.map(|grouping| grouping.group_of(&series.labels)).unwrap_or_default();
        groups.entry(labels).or_default().push(position);
    }
    groups
}

impl Reduction {
    /// Returns `None` for no values: a group without samples has no sample itself, not even a count of 0.
    fn apply(self, values: &[f64]) -> Option<f64> {
        if values.is_empty() {
            return None;
        }
        let count = values.len() as f64;
        let sum: f64 = values.iter().sum();
        let mean = sum / count;
        let variance = || values.iter().map(|value| (value - mean) * (value - mean)).sum::<f64>() / count;
        Some(match self {
            Reduction::Sum => sum,
            Reduction::Avg => mean,
            Reduction::Min => values.iter().copied().fold(f64::NAN, f64::min),
            Reduction::Max => values.iter().copied().fold(f64::NAN, f64::max),
            Reduction::Count => count,
            Reduction::Stddev => variance().sqrt(),
            Reduction::Stdvar => variance(),
        })
    }
}

impl Direction {
    fn compare(self, a: f64, b: f64) -> Ordering {
        if a.is_nan() || b.is_nan() {
            return a.is_nan().cmp(&b.is_nan());
        }
        match self {
            Direction::Ascending => a.total_cmp(&b),
            Direction::Descending => b.total_cmp(&a),
        }
    }
}
