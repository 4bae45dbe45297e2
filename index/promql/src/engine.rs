//! Runs instant and range queries.

use vigil_query::limits::STEPS_MAX;
use vigil_query::series::{SeriesError, Steps};

use crate::duration::QueryTimes;
use crate::eval::Evaluator;
use crate::limits::{DURATION_MS_MAX, SAMPLES_DEFAULT_MAX, TIME_MS_MAX};
use crate::{Annotation, DurationError, EvalError, EvalErrorKind, Query, Series, Storage, Value, ValueType};

/// Evaluates queries on a storage.
#[derive(Clone, Copy)]
pub struct Engine<'a> {
    pub storage: &'a dyn Storage,
    pub options: Options,
    /// Polled at short intervals of work. Once it returns true, the query fails with [`EvalErrorKind::Cancelled`].
    pub is_cancelled: &'a dyn Fn() -> bool,
}

/// The settings of a query. The defaults are those of Prometheus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// An instant selector finds samples that are less than this many milliseconds old.
    pub lookback: i64,
    /// Milliseconds between the steps of a subquery that does not name them.
    pub subquery_step: i64,
    /// Samples that the query may hold at once. A series that is kept counts one for each step, and more for its
    /// labels and histograms. Series that only pass through functions into an aggregation are not kept. A range query
    /// that exceeds this is evaluated again in shorter parts, so that series count only around their samples.
    pub samples_max: usize,
    pub name_removal: NameRemoval,
}

/// When functions and operators remove the name of a metric.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NameRemoval {
    /// At once.
    #[default]
    Immediate,
    /// From the final result, as with Prometheus's feature `promql-delayed-name-removal`. Until then `label_replace`
    /// and groupings can read it.
    Delayed,
}

/// The times at which a query is evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Times {
    At(i64),
    /// At `start`, and then every `step` milliseconds up to `end`.
    Range {
        start: i64,
        end: i64,
        step: i64,
    },
}

impl Default for Options {
    fn default() -> Options {
        Options {
            lookback: 300_000,
            subquery_step: 60_000,
            samples_max: SAMPLES_DEFAULT_MAX,
            name_removal: NameRemoval::default(),
        }
    }
}

/// The result of a query, and what the user should know about it.
#[derive(Clone, Debug, PartialEq)]
pub struct Answer {
    pub result: QueryResult,
    /// In the order of their positions. Each notice is given once for an expression.
    pub annotations: Vec<Annotation>,
    /// What the storage said about missing data.
    pub storage_warnings: Vec<String>,
}

/// The value of a query.
#[derive(Clone, Debug, PartialEq)]
pub enum QueryResult {
    Scalar(f64),
    String(String),
    /// Series with one sample each, at the time of the query.
    Vector(Vec<Series<Value>>),
    /// Series sorted by labels: the result of every range query, and of an instant query for a range vector.
    Matrix(Vec<Series<Value>>),
}

impl Engine<'_> {
    /// Evaluates a query at one time.
    pub fn instant(&self, query: &Query, time: i64) -> Result<Answer, EvalError> {
        self.evaluate(query, Times::At(time), &|_| ())
    }

    /// Evaluates a query at `start`, and then every `step` milliseconds up to `end`.
    pub fn range(&self, query: &Query, start: i64, end: i64, step: i64) -> Result<Answer, EvalError> {
        self.evaluate(query, Times::Range { start, end, step }, &|_| ())
    }

    /// Evaluates a query. Before each check for cancellation, `report_memory` learns how many bytes it holds.
    pub fn evaluate(&self, query: &Query, times: Times, report_memory: &dyn Fn(usize)) -> Result<Answer, EvalError> {
        match times {
            Times::At(time) => {
                let evaluator = self.evaluator(query, QueryTimes { start: time, end: time, step: 0 }, report_memory)?;
                let result = instant_result(&evaluator, query, &Steps::instant(time))?;
                Ok(evaluator.into_answer(result))
            }
            Times::Range { start, end, step } => {
                if !matches!(query.value_type(), ValueType::Scalar | ValueType::InstantVector) {
                    return Err(EvalErrorKind::NotSteppable(query.value_type()).into());
                }
                let evaluator = self.evaluator(query, QueryTimes { start, end, step }, report_memory)?;
                let series = evaluator.final_matrix(&query.root, range_steps(start, end, step)?)?;
                Ok(evaluator.into_answer(QueryResult::Matrix(series)))
            }
        }
    }

    fn evaluator<'a>(
        &'a self,
        query: &'a Query,
        times: QueryTimes,
        report_memory: &'a dyn Fn(usize),
    ) -> Result<Evaluator<'a>, EvalError> {
        if [times.start, times.end].iter().any(|time| !(-TIME_MS_MAX..=TIME_MS_MAX).contains(time)) {
            return Err(EvalErrorKind::TimeOutOfRange.into());
        }
        for length in [self.options.lookback, self.options.subquery_step] {
            match length {
                ..=0 => return Err(DurationError::NotPositive.into()),
                1..=DURATION_MS_MAX => {}
                _ => return Err(DurationError::OutOfRange.into()),
            }
        }
        Ok(Evaluator::new(self, &query.text, times, report_memory))
    }
}

fn instant_result(evaluator: &Evaluator<'_>, query: &Query, steps: &Steps) -> Result<QueryResult, EvalError> {
    Ok(match query.value_type() {
        ValueType::Scalar => QueryResult::Scalar(evaluator.scalar(&query.root, steps)?[0]),
        ValueType::String => QueryResult::String(query.root.text().to_owned()),
        ValueType::InstantVector => QueryResult::Vector(evaluator.final_vector(&query.root, steps)?),
        ValueType::RangeVector => QueryResult::Matrix(evaluator.final_samples(&query.root, steps)?),
    })
}

/// Like [`Steps::range`], but does not count the first step. Prometheus limits the intervals between steps, and Grafana
/// asks for exactly that many.
fn range_steps(start: i64, end: i64, step: i64) -> Result<Steps, SeriesError> {
    match Steps::range(start, end, step) {
        Err(SeriesError::TooManySteps { steps }) if steps == STEPS_MAX as u64 + 1 => Ok(Steps { start, end, step }),
        other => other,
    }
}
