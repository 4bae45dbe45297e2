//! Evaluates expressions one series at a time, for all steps at once.
//!
//! An instant vector is a stream of [`Row`]s. A selector fills one buffer for each series, functions and operators
//! with a scalar change it in place, and an aggregation adds it to its group. Only operations that relate series to
//! each other, such as matching and `topk`, collect their input.

mod absent;
mod aggregate;
mod binary;
mod budget;
mod buffer;
mod call;
mod demand;
mod groups;
mod histograms;
mod info;
mod operator;
mod range;
mod rank;
mod relabel;
mod result;
mod row;
mod scalar;
mod select;
mod sort;
mod subquery;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use vigil_query::series::Steps;

use self::budget::Budget;
use self::row::{Row, Sink, Vector};
use self::select::Reading;
use crate::annotation::{Notice, Notices};
use crate::ast::{Expr, ExprKind};
use crate::duration::QueryTimes;
use crate::{
    Annotation, Answer, Engine, EvalError, NameRemoval, Options, Position, QueryResult, Storage, Value, labels,
};

type Result<T> = std::result::Result<T, EvalError>;

/// The state of one query.
pub(crate) struct Evaluator<'a> {
    storage: &'a dyn Storage,
    options: Options,
    text: &'a str,
    times: QueryTimes,
    budget: Budget<'a>,
    /// For the offset of an expression and a notice, the first metric to which it applied.
    annotations: RefCell<BTreeMap<(usize, Notice), Option<String>>>,
    storage_warnings: RefCell<BTreeSet<String>>,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn new(
        engine: &Engine<'a>,
        text: &'a str,
        times: QueryTimes,
        report_memory: &'a dyn Fn(usize),
    ) -> Evaluator<'a> {
        Evaluator {
            storage: engine.storage,
            options: engine.options,
            text,
            times,
            budget: Budget::new(engine.options.samples_max, engine.is_cancelled, report_memory),
            annotations: RefCell::default(),
            storage_warnings: RefCell::default(),
        }
    }

    pub(crate) fn into_answer(self, result: QueryResult) -> Answer {
        let annotation =
            |((offset, notice), metric)| Annotation { notice, position: Position::of(self.text, offset), metric };
        Answer {
            result,
            annotations: self.annotations.take().into_iter().map(annotation).collect(),
            storage_warnings: self.storage_warnings.take().into_iter().collect(),
        }
    }

    /// Passes each series of an instant vector to `sink`.
    fn stream(&self, expr: &Expr, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        self.budget.check_cancelled()?;
        let result = match self.options.name_removal {
            NameRemoval::Immediate => self.stream_removing_names(expr, steps, sink),
            NameRemoval::Delayed => self.stream_marking_names(expr, steps, sink),
        };
        result.map_err(|error| self.located(error, expr))
    }

    /// Streams `expr` without the names that it drops.
    fn stream_removing_names(&self, expr: &Expr, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        // Series that differ only by name must become one, or fail the query. Only then must they be collected.
        let may_collide = expr.may_mix_metrics();
        let mut collected = Vector::new(&self.budget);
        self.stream_marking_names(expr, steps, &mut |row| {
            if !row.drops_name {
                return sink(row);
            }
            if may_collide {
                return collected.push_row(row);
            }
            sink(Row { labels: &labels::without_name(row.labels), drops_name: false, values: row.values })
        })?;
        collected.without_dropped_names()?.emit(sink)
    }

    /// Streams `expr`. A series keeps a name that is dropped, and is marked with [`Row::drops_name`].
    fn stream_marking_names(&self, expr: &Expr, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        match &*expr.kind {
            ExprKind::Selector(selector) => self.instant_selector(expr, selector, Reading::Value, steps, sink),
            ExprKind::Call(call) => self.call(expr, call, steps, sink),
            ExprKind::Aggregation(aggregation) => self.aggregation(aggregation, steps, sink),
            ExprKind::Binary(binary) => self.binary(expr, binary, steps, sink),
            ExprKind::Negation(inner) => self.map_samples(inner, steps, sink, |_, value| Some(negated(value))),
            ExprKind::Number(_) | ExprKind::String(_) | ExprKind::Regex(_) | ExprKind::Subquery(_) => {
                unreachable!("the parser has checked that this is an instant vector")
            }
        }
    }

    /// Returns all series of an instant vector.
    fn vector(&self, expr: &Expr, steps: &Steps) -> Result<Vector<'_>> {
        let mut vector = Vector::new(&self.budget);
        self.stream(expr, steps, &mut |row| vector.push_row(row))?;
        Ok(vector)
    }

    /// Streams `expr` with each sample replaced by `compute(step, sample)`, and without the metric's name.
    fn map_samples(
        &self,
        expr: &Expr,
        steps: &Steps,
        sink: Sink<'_>,
        compute: impl Fn(usize, &Value) -> Option<Value>,
    ) -> Result<()> {
        self.stream(expr, steps, &mut |mut row| {
            self.budget.spend(row.values.len())?;
            row.replace_samples(&compute);
            sink(Row { drops_name: true, ..row })
        })
    }

    /// Gives an error the position of `expr`, unless it has that of an inner expression.
    fn located(&self, error: EvalError, expr: &Expr) -> EvalError {
        let position = error.position.unwrap_or_else(|| Position::of(self.text, expr.span.start));
        EvalError { position: Some(position), ..error }
    }

    fn annotate(&self, notice: Notice, expr: &Expr, metric: Option<&str>) {
        self.annotations.borrow_mut().entry((expr.span.start, notice)).or_insert_with(|| metric.map(str::to_owned));
    }

    /// Turns all `notices` into annotations.
    fn annotate_all(&self, notices: &mut Notices, expr: &Expr, metric: Option<&str>) {
        notices.take().for_each(|notice| self.annotate(notice, expr, metric));
    }
}

fn negated(value: &Value) -> Value {
    match value {
        Value::Float(float) => Value::Float(-float),
        Value::Histogram(histogram) => histogram.times(-1.0).into(),
    }
}
