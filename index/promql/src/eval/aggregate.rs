//! Aggregations that reduce each group to new series while their input streams by.

use std::collections::BTreeMap;
use std::fmt::Write;

use vigil_query::series::{DenseSeries, Direction, Steps};

use super::groups::{self, Groups};
use super::row::{emit, histogram_bytes};
use super::{Evaluator, Result, Sink, Vector};
use crate::annotation::{Notice, Notices};
use crate::ast::{Aggregation, Aggregator, Expr};
use crate::statistics::{self, Spread, Total};
use crate::{Histogram, Value};

/// What an aggregation knows about one group at one step.
trait Accumulator: Clone + Default {
    /// The bytes by which it grows with each sample.
    const BYTES_PER_SAMPLE: usize = 0;

    fn add_float(&mut self, value: f64);

    fn add_histogram(&mut self, _: &Histogram, notices: &mut Notices) {
        notices.add(Notice::HistogramsIgnored);
    }
}

impl Accumulator for Total {
    #[inline]
    fn add_float(&mut self, value: f64) {
        Total::add_float(self, value);
    }

    fn add_histogram(&mut self, histogram: &Histogram, notices: &mut Notices) {
        Total::add_histogram(self, histogram, notices);
    }
}

impl Accumulator for Spread {
    fn add_float(&mut self, value: f64) {
        self.add(value);
    }
}

/// All floats.
impl Accumulator for Vec<f64> {
    const BYTES_PER_SAMPLE: usize = size_of::<f64>();

    fn add_float(&mut self, value: f64) {
        self.push(value);
    }
}

#[derive(Clone, Default)]
struct Count(usize);

impl Accumulator for Count {
    fn add_float(&mut self, _: f64) {
        self.0 += 1;
    }

    fn add_histogram(&mut self, _: &Histogram, _: &mut Notices) {
        self.0 += 1;
    }
}

impl Count {
    /// Returns `None` for 0, since a group without samples has none itself.
    fn get(&self) -> Option<f64> {
        (self.0 > 0).then_some(self.0 as f64)
    }
}

/// The least and the greatest float. They are NaN only if all floats are.
#[derive(Clone, Default)]
struct Extremes {
    min: Option<f64>,
    max: Option<f64>,
}

impl Accumulator for Extremes {
    fn add_float(&mut self, value: f64) {
        self.min = Some(self.min.map_or(value, |min| min.min(value)));
        self.max = Some(self.max.map_or(value, |max| max.max(value)));
    }
}

impl Aggregation {
    /// Returns the parameter of an aggregator that takes one.
    pub(super) fn required_parameter(&self) -> &Expr {
        self.parameter.as_ref().expect("the parser has counted the arguments")
    }
}

impl Evaluator<'_> {
    pub(super) fn aggregation(&self, aggregation: &Aggregation, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        match aggregation.aggregator {
            Aggregator::Sum => self.reduce(aggregation, steps, sink, &|total: Total, _, notices| total.sum(notices)),
            Aggregator::Avg => self.reduce(aggregation, steps, sink, &|total: Total, _, notices| total.mean(notices)),
            Aggregator::Min => self.reduce_to_float(aggregation, steps, sink, |extremes: Extremes| extremes.min),
            Aggregator::Max => self.reduce_to_float(aggregation, steps, sink, |extremes: Extremes| extremes.max),
            Aggregator::Count => self.reduce_to_float(aggregation, steps, sink, |count: Count| count.get()),
            Aggregator::Group => {
                self.reduce_to_float(aggregation, steps, sink, |count: Count| count.get().and(Some(1.0)))
            }
            Aggregator::Stdvar => self.reduce_to_float(aggregation, steps, sink, |spread: Spread| spread.variance()),
            Aggregator::Stddev => {
                self.reduce_to_float(aggregation, steps, sink, |spread: Spread| spread.variance().map(f64::sqrt))
            }
            Aggregator::Quantile => self.quantile(aggregation, steps, sink),
            Aggregator::CountValues => self.count_values(aggregation, steps, sink),
            Aggregator::Topk => self.top(aggregation, Direction::Descending, steps, sink),
            Aggregator::Bottomk => self.top(aggregation, Direction::Ascending, steps, sink),
            Aggregator::Limitk => self.limit_count(aggregation, steps, sink),
            Aggregator::LimitRatio => self.limit_ratio(aggregation, steps, sink),
        }
    }

    fn quantile(&self, aggregation: &Aggregation, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let quantiles = self.quantile_parameter(aggregation.required_parameter(), steps)?;
        self.reduce(aggregation, steps, sink, &|mut floats: Vec<f64>, step, _| {
            statistics::quantile(quantiles[step], &mut floats).map(Value::Float)
        })
    }

    fn reduce_to_float<A: Accumulator>(
        &self,
        aggregation: &Aggregation,
        steps: &Steps,
        sink: Sink<'_>,
        finish: fn(A) -> Option<f64>,
    ) -> Result<()> {
        self.reduce(aggregation, steps, sink, &|accumulator, _, _| finish(accumulator).map(Value::Float))
    }

    /// Adds each sample to the accumulator of its group and step, then streams `finish(accumulator, step)`.
    fn reduce<A: Accumulator>(
        &self,
        aggregation: &Aggregation,
        steps: &Steps,
        sink: Sink<'_>,
        finish: &dyn Fn(A, usize, &mut Notices) -> Option<Value>,
    ) -> Result<()> {
        let mut groups = Groups::new(groups::effective(aggregation.grouping.as_ref()), &self.budget);
        let mut reservation = self.budget.empty_reservation();
        let mut notices = Notices::default();
        self.stream(&aggregation.inner, steps, &mut |row| {
            if row.is_empty() {
                return Ok(());
            }
            reservation.grow(row.values.len() * A::BYTES_PER_SAMPLE)?;
            let accumulators: &mut Vec<A> = groups.state_of(&row, || {
                // The histograms of the first series stand for the size of the group's sums.
                reservation.grow(row.values.len() * size_of::<A>() + histogram_bytes(row.values.iter().flatten()))?;
                Ok(vec![A::default(); row.values.len()])
            })?;
            for (accumulator, value) in accumulators.iter_mut().zip(row.values.iter()) {
                match value {
                    Some(Value::Float(float)) => accumulator.add_float(*float),
                    Some(Value::Histogram(histogram)) => accumulator.add_histogram(histogram, &mut notices),
                    None => {}
                }
            }
            self.annotate_all(&mut notices, &aggregation.inner, row.metric());
            Ok(())
        })?;
        let mut values = Vec::new();
        for group in groups.into_sorted() {
            self.budget.spend(group.state.len())?;
            let accumulators = group.state.into_iter().enumerate();
            values.clear();
            values.extend(accumulators.map(|(step, accumulator)| finish(accumulator, step, &mut notices)));
            emit(&group.labels, &mut values, sink)?;
        }
        self.annotate_all(&mut notices, &aggregation.inner, None);
        Ok(())
    }

    fn count_values(&self, aggregation: &Aggregation, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let label = aggregation.required_parameter().text();
        // The new label replaces one of the same name, so that one must not tell groups apart.
        let mut grouping = groups::effective(aggregation.grouping.as_ref());
        grouping.labels.retain(|name| name != label);
        if grouping.without {
            grouping.labels.push(label.to_owned());
        }
        let mut groups = Groups::new(grouping, &self.budget);
        let mut reservation = self.budget.empty_reservation();
        let mut text = String::new();
        self.stream(&aggregation.inner, steps, &mut |row| {
            let by_value: &mut BTreeMap<String, Vec<Count>> = groups.state_of(&row, || Ok(BTreeMap::new()))?;
            for (step, value) in row.values.iter().enumerate() {
                let Some(value) = value else { continue };
                text.clear();
                write!(text, "{value}").expect("writing to a string cannot fail");
                if !by_value.contains_key(&text) {
                    reservation.grow(text.len() + row.values.len() * size_of::<Count>())?;
                    by_value.insert(text.clone(), vec![Count(0); row.values.len()]);
                }
                by_value.get_mut(&text).expect("the value has been added")[step].0 += 1;
            }
            Ok(())
        })?;
        let mut vector = Vector::new(&self.budget);
        for group in groups.into_sorted() {
            for (value, counts) in group.state {
                let mut labels = group.labels.clone();
                labels.insert(label.to_owned(), value);
                let values = counts.iter().map(|count| count.get().map(Value::Float)).collect();
                vector.push(DenseSeries { labels, values })?;
            }
        }
        vector.emit(sink)
    }
}
