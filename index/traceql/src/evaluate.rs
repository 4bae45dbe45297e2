//! Runs a pipeline on the spans of one trace.

use std::collections::BTreeMap;

use vigil_traces::Span;

use crate::ast::{Aggregate, Combination, Stage};
use crate::tree::sorted;
use crate::{Arithmetic, Expression, Pipeline, Subject, Tree, Value};

/// Spans of one trace that match together.
#[derive(Clone, Debug, Default)]
pub struct SpanSet {
    /// Sorted indexes of the trace's spans.
    pub spans: Vec<usize>,
    /// The results of `by` and of aggregates, under the text of their calls.
    pub attributes: Vec<(String, Value<'static>)>,
}

impl Pipeline {
    /// Returns the matching sets of spans. They are disjoint, and none is empty.
    pub fn evaluate(&self, tree: &Tree) -> Vec<SpanSet> {
        self.run(tree, (0..tree.trace().spans().len()).collect())
    }

    /// Whether a span passes the filters, which are all that counts unless [`crate::Plan::needs_traces`] is set.
    pub fn admits(&self, span: &Span) -> bool {
        self.0.iter().all(|stage| match stage {
            Stage::Filter(condition) => Subject::alone(span).meets(condition),
            _ => true,
        })
    }

    fn run(&self, tree: &Tree, spans: Vec<usize>) -> Vec<SpanSet> {
        let mut sets = vec![SpanSet { spans, attributes: Vec::new() }];
        for stage in &self.0 {
            stage.apply(tree, &mut sets);
            sets.retain(|set| !set.spans.is_empty());
        }
        sets
    }
}

impl Stage {
    fn apply(&self, tree: &Tree, sets: &mut Vec<SpanSet>) {
        match self {
            Stage::Filter(condition) => {
                for set in sets {
                    set.spans.retain(|span| tree.subject(*span).meets(condition));
                }
            }
            Stage::Combine(left, combination, right) => {
                for set in sets {
                    let left = union(&left.run(tree, set.spans.clone()));
                    let right = union(&right.run(tree, std::mem::take(&mut set.spans)));
                    set.spans = combination.apply(tree, &left, &right);
                }
            }
            Stage::Aggregate { label, function, value, comparison, bound } => sets.retain_mut(|set| {
                let result = function.apply(set.spans.iter().map(|span| tree.subject(*span).evaluate(value)));
                let is_kept = comparison.holds(&result, bound);
                set.attributes.push((label.clone(), result));
                is_kept
            }),
            Stage::By { label, key } => *sets = sets.iter().flat_map(|set| grouped(tree, set, label, key)).collect(),
            Stage::Coalesce => *sets = vec![SpanSet { spans: union(sets), attributes: Vec::new() }],
            Stage::Select(_) => {}
        }
    }
}

fn union(sets: &[SpanSet]) -> Vec<usize> {
    sorted(sets.iter().flat_map(|set| set.spans.iter().copied()))
}

fn grouped(tree: &Tree, set: &SpanSet, label: &str, key: &Expression) -> Vec<SpanSet> {
    let mut groups: BTreeMap<Value<'_>, Vec<usize>> = BTreeMap::new();
    for span in &set.spans {
        groups.entry(tree.subject(*span).evaluate(key)).or_default().push(*span);
    }
    let labelled = |(value, spans): (Value<'_>, Vec<usize>)| {
        let mut attributes = set.attributes.clone();
        attributes.push((label.to_owned(), value.into_owned()));
        SpanSet { spans, attributes }
    };
    groups.into_iter().map(labelled).collect()
}

impl Combination {
    fn apply(self, tree: &Tree, left: &[usize], right: &[usize]) -> Vec<usize> {
        match self {
            Combination::And if left.is_empty() || right.is_empty() => Vec::new(),
            Combination::And | Combination::Or => sorted([left, right].concat()),
            Combination::Related(relation) => tree.partition(right, relation, left).0,
            Combination::Unrelated(relation) => tree.partition(right, relation, left).1,
            Combination::Both(relation) => {
                let (of_right, _) = tree.partition(right, relation, left);
                let (of_left, _) = tree.partition(left, relation.inverse(), right);
                sorted([of_left, of_right].concat())
            }
        }
    }
}

impl Aggregate {
    /// Aggregates the numbers among the values. Without any, the result is nil.
    fn apply<'a>(self, values: impl Iterator<Item = Value<'a>>) -> Value<'static> {
        let numbers: Vec<_> = values.filter(|value| value.number().is_some()).map(Value::into_owned).collect();
        let count = numbers.len() as i64;
        let sum = || numbers.iter().cloned().reduce(|sum, number| Arithmetic::Add.apply(&sum, &number));
        let result = match self {
            Aggregate::Count => Some(Value::Int(count)),
            Aggregate::Sum => sum(),
            Aggregate::Min => numbers.iter().min().cloned(),
            Aggregate::Max => numbers.iter().max().cloned(),
            Aggregate::Average => sum().map(|sum| match sum {
                Value::Duration(nanos) => Value::Duration(nanos / count),
                sum => Arithmetic::Divide.apply(&sum, &Value::Float(count as f64)),
            }),
        };
        result.unwrap_or(Value::Nil)
    }
}
