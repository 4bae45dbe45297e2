//! Arithmetic, thresholds and ranking on finished series.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::{Intervals, Labels, NAME_LABEL, Series};
use crate::ast::Formula;
use crate::{Arithmetic, MetricsQuery, Value};

impl MetricsQuery {
    /// Computes the result from the series of each measurement.
    pub fn combine(&self, mut measured: Vec<Vec<Series>>, intervals: Intervals) -> Vec<Series> {
        self.formula.evaluate(&mut measured, intervals)
    }
}

impl Formula {
    fn evaluate(&self, measured: &mut [Vec<Series>], intervals: Intervals) -> Vec<Series> {
        let mut of = |formula: &Formula| formula.evaluate(measured, intervals);
        let mut result = match self {
            Formula::Measurement(index) => return std::mem::take(&mut measured[*index]),
            Formula::Number(number) => {
                vec![Series { values: vec![Some(*number); intervals.count], ..Series::default() }]
            }
            Formula::Arithmetic(left, operator, right) => calculated(&of(left), *operator, &of(right)),
            Formula::Top(inner, count) => ranked(of(inner), *count, |a, b| b.total_cmp(a)),
            Formula::Bottom(inner, count) => ranked(of(inner), *count, f64::total_cmp),
            Formula::Filter(inner, comparison, bound) => {
                let mut all = of(inner);
                for value in all.iter_mut().flat_map(|series| &mut series.values) {
                    *value = value.filter(|value| comparison.holds(&Value::Float(*value), &Value::float(*bound)));
                }
                all
            }
        };
        result.retain(|series| series.values.iter().any(Option::is_some));
        for Series { values, exemplars, .. } in &mut result {
            exemplars.retain(|exemplar| intervals.index(exemplar.time).is_some_and(|index| values[index].is_some()));
        }
        result
    }
}

/// Pairs series with equal labels. One that is not grouped pairs with every series of the other side.
fn calculated(left: &[Series], operator: Arithmetic, right: &[Series]) -> Vec<Series> {
    let pair = |left: &Series, right: &Series, labels: &Labels| {
        let results = left.values.iter().zip(&right.values).map(|(a, b)| Some(operator.on_floats((*a)?, (*b)?)));
        let values = results.map(|result| result.filter(|result| result.is_finite())).collect();
        Series { labels: labels.clone(), values, exemplars: Vec::new() }
    };
    match (left, right) {
        (_, [only]) if identity(only).is_empty() => left.iter().map(|left| pair(left, only, &left.labels)).collect(),
        ([only], _) if identity(only).is_empty() => {
            right.iter().map(|right| pair(only, right, &right.labels)).collect()
        }
        _ => {
            let partners: BTreeMap<Labels, &Series> = right.iter().map(|right| (identity(right), right)).collect();
            left.iter().filter_map(|left| Some(pair(left, partners.get(&identity(left))?, &left.labels))).collect()
        }
    }
}

fn identity(series: &Series) -> Labels {
    let mut labels: Labels = series.labels.iter().filter(|(name, _)| name != NAME_LABEL).cloned().collect();
    labels.sort();
    labels
}

/// Keeps the first `count` values of each interval. Of equal values, the earlier series wins.
fn ranked(mut all: Vec<Series>, count: usize, order: fn(&f64, &f64) -> Ordering) -> Vec<Series> {
    for interval in 0..all.first().map_or(0, |series| series.values.len()) {
        let present = all.iter().enumerate().filter_map(|(index, series)| Some((index, series.values[interval]?)));
        let mut ranking: Vec<(usize, f64)> = present.collect();
        ranking.sort_by(|(_, a), (_, b)| order(a, b));
        for (index, _) in ranking.into_iter().skip(count) {
            all[index].values[interval] = None;
        }
    }
    all
}
