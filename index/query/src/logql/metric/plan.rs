//! Plans a metric query as leaf queries and a tree of operations on their series.

use std::collections::BTreeSet;

use super::leaf::Context;
use super::{Leaf, MetricError};
use crate::logql::ast::{
    Binary, LabelReplace, Metric, RangeAggregation, RangeFunction, StageKind, TextTest, VectorAggregation,
    VectorFunction, Whole,
};
use crate::logql::pipeline::Series;
use crate::logql::translate::Labels;
use crate::series::{Cardinality, Grouping, LabelSet, Operation, Steps};

/// A metric query, ready to run.
#[derive(Clone, Debug, PartialEq)]
pub struct MetricPlan {
    /// The queries whose results are needed, in order.
    pub leaves: Vec<Leaf>,
    /// The evaluation times.
    pub steps: Steps,
    pub(super) root: Node,
}

/// An operation in the plan.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Node {
    /// The series of a leaf.
    Leaf(usize),
    /// The value 1, with these labels, at each step where the leaf has no sample.
    Absent(usize, LabelSet),
    Literal(f64),
    Constant(f64),
    Aggregate {
        function: VectorFunction,
        count: u64,
        grouping: Option<Grouping>,
        inner: Box<Node>,
    },
    Binary {
        left: Box<Node>,
        operation: Operation,
        right: Box<Node>,
    },
    Replace {
        inner: Box<Node>,
        to: String,
        replacement: String,
        from: String,
        regex: Whole,
    },
}

/// Plans a metric query. A grouping is pushed down into its leaf if that gives the same series. `now` is the current
/// time for templates, in nanoseconds since 1970.
pub fn plan(metric: &Metric, steps: Steps, labels: &Labels, now: i64) -> Result<MetricPlan, MetricError> {
    let mut planner = Planner { leaves: Vec::new(), context: Context { steps, labels, now } };
    let root = planner.node(metric, &BTreeSet::new())?;
    Ok(MetricPlan { leaves: planner.leaves, steps, root })
}

struct Planner<'a> {
    leaves: Vec<Leaf>,
    context: Context<'a>,
}

impl Planner<'_> {
    /// `named` holds the labels that enclosing expressions read.
    fn node(&mut self, metric: &Metric, named: &BTreeSet<String>) -> Result<Node, MetricError> {
        match metric {
            Metric::Range(range) => self.range(range, named),
            Metric::Vector(vector) => self.vector(vector, named),
            Metric::Binary(binary) => self.binary(binary, named),
            Metric::LabelReplace(replace) => self.replace(replace, named),
            Metric::Constant(number) => Ok(Node::Constant(*number)),
            Metric::Literal(number) => Ok(Node::Literal(*number)),
        }
    }

    fn range(&mut self, range: &RangeAggregation, named: &BTreeSet<String>) -> Result<Node, MetricError> {
        if range.function == RangeFunction::Absent {
            let leaf = self.leaf(range, Series::By(Vec::new()))?;
            return Ok(Node::Absent(leaf, fixed_labels(range)));
        }
        let series = series(range, range.grouping.as_ref(), named);
        self.leaf(range, series).map(Node::Leaf)
    }

    fn vector(&mut self, vector: &VectorAggregation, named: &BTreeSet<String>) -> Result<Node, MetricError> {
        if let Metric::Range(range) = &vector.inner
            && joins(vector.function, range)
        {
            let one_group = Grouping { without: false, labels: Vec::new() };
            let series = series(range, Some(vector.grouping.as_ref().unwrap_or(&one_group)), named);
            return self.leaf(range, series).map(Node::Leaf);
        }
        let mut named = named.clone();
        named.extend(vector.grouping.iter().flat_map(|grouping| grouping.labels.iter().cloned()));
        let inner = Box::new(self.node(&vector.inner, &named)?);
        let function = vector.function;
        let grouping = vector.grouping.clone();
        Ok(Node::Aggregate { function, count: vector.count.unwrap_or(0), grouping, inner })
    }

    fn binary(&mut self, binary: &Binary, named: &BTreeSet<String>) -> Result<Node, MetricError> {
        let mut named = named.clone();
        if let Some(matching) = &binary.matching {
            named.extend(matching.labels.iter().cloned());
            if let Cardinality::Left(labels) | Cardinality::Right(labels) = &matching.cardinality {
                named.extend(labels.iter().cloned());
            }
        }
        let left = Box::new(self.node(&binary.left, &named)?);
        let right = Box::new(self.node(&binary.right, &named)?);
        let operation = Operation {
            operator: binary.operator,
            bool_modifier: binary.bool_modifier,
            matching: binary.matching.clone(),
        };
        Ok(Node::Binary { left, operation, right })
    }

    fn replace(&mut self, replace: &LabelReplace, named: &BTreeSet<String>) -> Result<Node, MetricError> {
        let mut named = named.clone();
        named.insert(replace.from.clone());
        let inner = Box::new(self.node(&replace.inner, &named)?);
        let LabelReplace { to, replacement, from, regex, .. } = replace.clone();
        Ok(Node::Replace { inner, to, replacement, from, regex })
    }

    fn leaf(&mut self, range: &RangeAggregation, series: Series) -> Result<usize, MetricError> {
        self.leaves.push(Leaf::new(range, series, self.context)?);
        Ok(self.leaves.len() - 1)
    }
}

/// Returns the labels that distinguish the series of a leaf.
fn series(range: &RangeAggregation, grouping: Option<&Grouping>, named: &BTreeSet<String>) -> Series {
    let mut without = match grouping {
        Some(Grouping { without: false, labels }) => return Series::By(labels.clone()),
        Some(Grouping { without: true, labels }) => labels.clone(),
        None => Vec::new(),
    };
    without.extend(range.range.unwrap.iter().map(|unwrap| unwrap.label.clone()));
    let mut named = named.clone();
    for stage in &range.range.query.stages {
        match &stage.kind {
            StageKind::Keep(picks) => named.extend(picks.iter().map(|pick| pick.label.clone())),
            StageKind::Json(fields) | StageKind::Logfmt { fields, .. } => {
                named.extend(fields.iter().map(|field| field.label.clone()));
            }
            _ => {}
        }
    }
    Series::All { without, named: named.into_iter().collect() }
}

/// Whether the outer aggregation can be computed directly from the lines, as with a sum of sums.
fn joins(outer: VectorFunction, range: &RangeAggregation) -> bool {
    use RangeFunction::{Bytes, BytesRate, Count, Max, Min, Rate, Sum};
    range.grouping.is_none()
        && match outer {
            VectorFunction::Sum => matches!(range.function, Count | Rate | Bytes | BytesRate | Sum),
            VectorFunction::Min => range.function == Min,
            VectorFunction::Max => range.function == Max,
            _ => false,
        }
}

/// Returns the labels of the `absent_over_time` series: those that the selector fixes with `=`.
fn fixed_labels(range: &RangeAggregation) -> LabelSet {
    let fixed_value = |test: &TextTest| match test {
        TextTest::Equal(text) if !text.is_empty() => Some(text.clone()),
        _ => None,
    };
    let matchers = &range.range.query.matchers;
    matchers.iter().filter_map(|matcher| Some((matcher.label.clone(), fixed_value(&matcher.test)?))).collect()
}
