//! Evaluates a metric query from the series of its leaves.

use super::plan::Node;
use super::{MetricError, MetricPlan};
use crate::logql::ast::VectorFunction;
use crate::series::{self, DenseSeries, Direction, Grouping, Matrix, Operand, Reduction, Series, Steps};

type Stop<'a> = &'a dyn Fn() -> bool;

/// Computes the result. `leaves` holds the series of each leaf, in plan order, as returned by
/// [`Gather::finish`](super::Gather::finish).
pub fn evaluate(plan: &MetricPlan, leaves: &[Vec<Series>]) -> Result<Matrix, MetricError> {
    evaluate_until(plan, leaves, &|| false)
}

/// Like [`evaluate`], but fails once `stop` returns true. It is polled before and after every function and operator.
pub fn evaluate_until(plan: &MetricPlan, leaves: &[Vec<Series>], stop: Stop<'_>) -> Result<Matrix, MetricError> {
    assert_eq!(leaves.len(), plan.leaves.len(), "every leaf has its series");
    let evaluation = Evaluation { leaves, steps: &plan.steps, stop };
    Ok(evaluation.operand(&plan.root)?.into_matrix(&plan.steps))
}

struct Evaluation<'a> {
    leaves: &'a [Vec<Series>],
    steps: &'a Steps,
    stop: Stop<'a>,
}

impl Evaluation<'_> {
    fn operand(&self, node: &Node) -> Result<Operand, MetricError> {
        self.check_stop()?;
        let operand = self.compute(node)?;
        self.check_stop()?;
        Ok(operand)
    }

    fn check_stop(&self) -> Result<(), MetricError> {
        if (self.stop)() { Err(MetricError::Stopped) } else { Ok(()) }
    }

    fn compute(&self, node: &Node) -> Result<Operand, MetricError> {
        let steps = self.steps;
        Ok(match node {
            Node::Literal(number) => Operand::number(*number, steps),
            Node::Constant(number) => Operand::constant_series(*number, steps),
            Node::Leaf(leaf) => Operand::from_series(&self.leaves[*leaf], steps)?,
            Node::Absent(leaf, labels) => {
                Operand::Vector(vec![series::absent(&self.leaves[*leaf], labels.clone(), steps)])
            }
            Node::Aggregate { function, count, grouping, inner } => {
                let vector = self.operand(inner)?.into_vector(function.name())?;
                Operand::Vector(aggregate(vector, *function, *count, grouping.as_ref(), steps))
            }
            Node::Replace { inner, to, replacement, from, regex } => {
                let vector = self.operand(inner)?.into_vector("label_replace")?;
                Operand::Vector(series::replace_label(vector, to, replacement, from, regex.pattern().regex())?)
            }
            Node::Binary { left, operation, right } => {
                operation.apply(self.operand(left)?, self.operand(right)?, steps)?
            }
        })
    }
}

/// Applies a vector function. `count` is the number of series that `topk` and similar functions keep.
fn aggregate(
    vector: Vec<DenseSeries>,
    function: VectorFunction,
    count: u64,
    grouping: Option<&Grouping>,
    steps: &Steps,
) -> Vec<DenseSeries> {
    let reduce = |reduction| series::reduce(&vector, reduction, grouping, steps);
    let select = |vector, direction| series::select(vector, |_| count, f64::clone, direction, grouping, steps);
    match function {
        VectorFunction::Sum => reduce(Reduction::Sum),
        VectorFunction::Avg => reduce(Reduction::Avg),
        VectorFunction::Min => reduce(Reduction::Min),
        VectorFunction::Max => reduce(Reduction::Max),
        VectorFunction::Count => reduce(Reduction::Count),
        VectorFunction::Stddev => reduce(Reduction::Stddev),
        VectorFunction::Stdvar => reduce(Reduction::Stdvar),
        VectorFunction::Topk | VectorFunction::ApproxTopk => select(vector, Direction::Descending),
        VectorFunction::Bottomk => select(vector, Direction::Ascending),
        VectorFunction::Sort => series::sort(vector, f64::clone, Direction::Ascending),
        VectorFunction::SortDesc => series::sort(vector, f64::clone, Direction::Descending),
    }
}
