//! Runs one case and compares its answer with the expected one.

use vigil_promql::{
    Bucket, Engine, Histogram, LabelSet, Options, Query, QueryResult, ResetHint, Series, Value, ValueType,
};

use super::script::{Case, Expected, Grid, Times};
use super::{MemoryStore, Mismatch, Result, annotations};

/// Floats may differ by this share of their magnitudes.
const TOLERANCE: f64 = 1e-6;
/// An instant query is repeated as the middle step of a range query with this step.
const MINUTE: i64 = 60_000;

/// Checks the query as written, as printed, and if it is an instant query, also as a step of a range query.
pub(super) fn case(case: &Case, store: &MemoryStore, options: Options) -> Result<()> {
    let engine = Engine { storage: store, options, is_cancelled: &|| false };
    let query = match Query::parse(&case.query) {
        Ok(query) => query,
        Err(_) if case.expected.fails => return Ok(()),
        Err(error) => return Err(Mismatch(error.to_string())),
    };
    check_query(&engine, &query, case)?;
    let printed = query.to_string();
    let reparsed = Query::parse(&printed).map_err(|error| Mismatch(format!("printed as {printed}: {error}")))?;
    check_query(&engine, &reparsed, case).map_err(|mismatch| Mismatch(format!("printed as {printed}: {mismatch}")))?;

    let depends_on_range = ["start()", "end()", "step()", "range()"].iter().any(|call| printed.contains(call));
    let is_steppable = matches!(query.value_type(), ValueType::Scalar | ValueType::InstantVector);
    match case.times {
        Times::At(time) if is_steppable && !depends_on_range && !case.expected.fails => {
            check_as_step(&engine, &query, time, &case.expected)
                .map_err(|mismatch| Mismatch(format!("in a range query: {mismatch}")))
        }
        _ => Ok(()),
    }
}

fn check_query(engine: &Engine<'_>, query: &Query, case: &Case) -> Result<()> {
    let expected = &case.expected;
    let outcome = match case.times {
        Times::At(time) => engine.instant(query, time),
        Times::Range(grid) => engine.range(query, grid.start, grid.end, grid.step),
    };
    let answer = match outcome {
        Ok(answer) if expected.fails => return Err(Mismatch(format!("expected an error, got {:?}", answer.result))),
        Ok(answer) => answer,
        Err(_) if expected.fails => return Ok(()),
        Err(error) => return Err(Mismatch(error.to_string())),
    };
    let grid = match case.times {
        Times::At(time) => expected.range_vector.unwrap_or(Grid { start: time, end: time, step: 1 }),
        Times::Range(grid) => grid,
    };
    match &answer.result {
        QueryResult::String(text) if expected.string.as_ref() == Some(text) => {}
        QueryResult::String(text) => return Err(Mismatch(format!("got the string {text:?}"))),
        QueryResult::Scalar(number) => {
            let series = Series { labels: LabelSet::new(), samples: vec![(grid.start, Value::Float(*number))] };
            check_series(vec![series], expected, grid, false)?;
        }
        QueryResult::Vector(series) | QueryResult::Matrix(series) => {
            check_series(series.clone(), expected, grid, expected.is_ordered)?;
        }
    }
    annotations::check(&answer.annotations, expected)
}

fn check_as_step(engine: &Engine<'_>, query: &Query, time: i64, expected: &Expected) -> Result<()> {
    let answer =
        engine.range(query, time - MINUTE, time + MINUTE, MINUTE).map_err(|error| Mismatch(error.to_string()))?;
    let QueryResult::Matrix(mut series) = answer.result else { return Err(Mismatch("not a matrix".to_owned())) };
    series.iter_mut().for_each(|series| series.samples.retain(|(own, _)| *own == time));
    series.retain(|series| !series.samples.is_empty());
    check_series(series, expected, Grid { start: time, end: time, step: 1 }, false)
}

fn check_series(mut actual: Vec<Series<Value>>, expected: &Expected, grid: Grid, is_ordered: bool) -> Result<()> {
    let mut wanted = Vec::new();
    let mut hints = Vec::new();
    for line in &expected.series {
        let times = (0..).map(|index| grid.start + index * grid.step);
        let mut samples = Vec::new();
        for (time, point) in times.zip(&line.points) {
            let Some(point) = point else { continue };
            if point.has_hint {
                hints.push((&line.labels, time, hint_of(&point.value)));
            }
            samples.push((time, point.value.clone()));
        }
        if !samples.is_empty() {
            wanted.push(Series { labels: line.labels.clone(), samples });
        }
    }
    if !is_ordered {
        actual.sort_by(|a, b| a.labels.cmp(&b.labels));
        wanted.sort_by(|a, b| a.labels.cmp(&b.labels));
    }
    if !same_series(&actual, &wanted) {
        return Err(Mismatch(format!("expected{}\n    got{}", shown(&wanted), shown(&actual))));
    }
    for (labels, time, hint) in hints {
        let samples = actual.iter().filter(|series| series.labels == *labels).flat_map(|series| &series.samples);
        let found = samples.filter(|(own, _)| *own == time).find_map(|(_, value)| hint_of(value));
        if found != hint {
            return Err(Mismatch(format!("expected the hint {hint:?} at {time}, got {found:?}")));
        }
    }
    Ok(())
}

fn hint_of(value: &Value) -> Option<ResetHint> {
    match value {
        Value::Float(_) => None,
        Value::Histogram(histogram) => Some(histogram.hint),
    }
}

/// Whether both have the same labels and times in the same order, and values that differ only by rounding.
pub(crate) fn same_series(a: &[Series<Value>], b: &[Series<Value>]) -> bool {
    let same_sample = |a: &(i64, Value), b: &(i64, Value)| a.0 == b.0 && same_value(&a.1, &b.1);
    all_pairs(a, b, |a, b| a.labels == b.labels && all_pairs(&a.samples, &b.samples, same_sample))
}

fn all_pairs<T>(a: &[T], b: &[T], same: impl Fn(&T, &T) -> bool) -> bool {
    a.len() == b.len() && a.iter().zip(b).all(|(a, b)| same(a, b))
}

fn same_value(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Float(a), Value::Float(b)) => same_float(*a, *b),
        (Value::Histogram(a), Value::Histogram(b)) => same_histogram(a, b),
        _ => false,
    }
}

fn same_histogram(a: &Histogram, b: &Histogram) -> bool {
    let populated =
        |buckets: &[Bucket]| buckets.iter().copied().filter(|bucket| bucket.count != 0.0).collect::<Vec<_>>();
    let same_buckets = |a: &[Bucket], b: &[Bucket]| {
        all_pairs(&populated(a), &populated(b), |a, b| a.index == b.index && same_float(a.count, b.count))
    };
    a.layout == b.layout
        && same_float(a.count, b.count)
        && same_float(a.sum, b.sum)
        && same_float(a.zero_count, b.zero_count)
        && same_buckets(&a.positive, &b.positive)
        && same_buckets(&a.negative, &b.negative)
}

fn same_float(a: f64, b: f64) -> bool {
    a == b || (a.is_nan() && b.is_nan()) || (a - b).abs() < TOLERANCE * (a.abs() + b.abs()).min(f64::MAX)
}

fn shown(all: &[Series<Value>]) -> String {
    let line = |series: &Series<Value>| {
        let samples: Vec<String> = series.samples.iter().map(|(time, value)| format!("{value} @{time}")).collect();
        format!("\n      {:?} {}", series.labels, samples.join(", "))
    };
    all.iter().map(line).collect()
}
