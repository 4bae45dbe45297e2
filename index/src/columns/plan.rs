//! Decides which aggregations can be computed from columns without rebuilding rows.

use vigil_query::common::message_names;
use vigil_query::{Field, Filter, Function, GroupKey, Matcher, Pipe, Stat, StatFunction, Stats, TIME_FIELD};

use super::field::is_as_stored;
use super::group::TimeBuckets;
use crate::plan::{self, Plan};
use crate::row::is_reserved;

/// An aggregation that depends only on the frequencies of values.
#[derive(Clone, Debug)]
pub(crate) struct ColumnPlan {
    /// The grouping keys.
    pub(super) by: Vec<GroupKey>,
    pub(super) tasks: Vec<ColumnTask>,
}

/// What one function reads of the rows of a group.
#[derive(Clone, Debug)]
pub(super) struct ColumnTask {
    pub(super) operand: Operand,
    /// The filter that a row must pass; `None` if all rows are included.
    pub(super) only_if: Option<Matcher>,
}

/// The input of a function.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Operand {
    /// Only the number of rows.
    Rows,
    /// Only the earliest and the latest event time.
    TimeSpan,
    /// Only the length of the first of these fields that is not empty.
    Lengths(Vec<String>),
    /// Only the sum and the count of the numbers in a field.
    Sum(String),
    Field(String),
}

impl ColumnPlan {
    /// Returns `None` for a query that needs rows.
    pub(crate) fn of(plan: &Plan) -> Option<ColumnPlan> {
        let plan::Head::Gather(pipe) = &plan.head else { return None };
        let stats = as_stats(pipe)?;
        if !plan.steps.is_empty() {
            return None;
        }
        let is_by_value = |key: &GroupKey| TimeBuckets::of(key).is_some() || !is_reserved(&key.field);
        let tasks = stats.functions.iter().map(task).collect::<Option<Vec<_>>>()?;
        stats.by.iter().all(is_by_value).then_some(ColumnPlan { by: stats.by, tasks })
    }

    /// Whether the query only counts the rows of each group.
    pub(super) fn only_counts(&self) -> bool {
        self.tasks.iter().all(|task| task.operand == Operand::Rows && task.only_if.is_none())
    }

    /// Whether the functions need no more than the number and the time span of the rows.
    pub(super) fn reads_no_field(&self) -> bool {
        self.tasks
            .iter()
            .all(|task| matches!(task.operand, Operand::Rows | Operand::TimeSpan) && task.only_if.is_none())
    }

    /// Whether all rows form one group, of which no field is read.
    pub(crate) fn is_total(&self) -> bool {
        self.by.is_empty() && self.reads_no_field()
    }
}

/// Returns the equivalent `stats` of a pipe, or `None` if it does not group.
fn as_stats(pipe: &Pipe) -> Option<Stats> {
    let counted = |by: &[String]| {
        let count = Stat { function: StatFunction::of(Function::Count, []), only_if: None, name: String::new() };
        Some(Stats { functions: vec![count], by: by.iter().map(GroupKey::plain).collect() })
    };
    match pipe {
        Pipe::Stats(stats) => Some(stats.clone()),
        Pipe::Top(top) => counted(&top.by),
        Pipe::Uniq(uniq) if uniq.hits.is_none() => Some(Stats { functions: Vec::new(), ..counted(&uniq.by)? }),
        Pipe::Uniq(uniq) => counted(&uniq.by),
        Pipe::FieldValues(values) => counted(std::slice::from_ref(&values.field)),
        _ => None,
    }
}

/// Returns `None` for a function that depends on more than the value frequencies of one field.
fn task(stat: &Stat) -> Option<ColumnTask> {
    let fields = &stat.function.fields;
    let counts = matches!(stat.function.function, Function::Count | Function::Rate);
    let by_place = matches!(stat.function.function, Function::First | Function::Last | Function::Values);
    let is_extreme = matches!(stat.function.function, Function::Min | Function::Max);
    let measures = stat.function.function == Function::SumLen;
    let sums = matches!(stat.function.function, Function::Sum | Function::Avg | Function::RateSum);
    let operand = match &fields[..] {
        [] if counts => Operand::Rows,
        [field] if is_extreme && field == TIME_FIELD => Operand::TimeSpan,
        [] if measures => Operand::Lengths(message_names().map(str::to_owned).collect()),
        [field] if by_place || is_reserved(field) || field.contains('*') => return None,
        [field] if measures && is_as_stored(field) => Operand::Lengths(vec![field.clone()]),
        [field] if sums && is_as_stored(field) => Operand::Sum(field.clone()),
        [field] => Operand::Field(field.clone()),
        _ => return None,
    };
    let is_on_columns = stat.only_if.as_ref().is_none_or(reads_named_fields);
    is_on_columns.then(|| ColumnTask { operand, only_if: stat.only_if.as_ref().map(Matcher::new) })
}

/// Whether the filter reads only the time and fields that are the same in a row and in its record.
fn reads_named_fields(filter: &Filter) -> bool {
    match filter {
        Filter::All => true,
        Filter::Not(inner) => reads_named_fields(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().all(reads_named_fields),
        Filter::Field { field: Field::Named(name), .. } => name == TIME_FIELD || !is_reserved(name),
        Filter::Field { field: Field::Any, .. } | Filter::Fields { .. } => false,
    }
}
