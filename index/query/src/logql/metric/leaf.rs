//! Plans one range aggregation as queries for the engine.

use vigil_model::roles;

use super::window::{Cut, times};
use super::{Gather, MetricError};
use crate::logql::ast::{LabelFormat, RangeAggregation, RangeFunction, StageKind};
use crate::logql::pipeline::{Output, Pipeline, SERIES, Sample, Series, VALUE, stage_reads};
use crate::logql::translate::{Labels, Lookup, SERVICE_NAME, label_of, split};
use crate::series::{Fold, Steps};
use crate::stream::{STREAM_FIELDS, not_pushed, shows};
use crate::{Field, FieldTest, Filter, Function, GroupKey, Pipe, Query, Stat, StatFunction, Stats};

/// The queries of one range aggregation, and how their rows are read; see [`Gather`].
///
/// If no stage needs the lines, `query` groups by stored fields and can be served from columns. Otherwise it runs the
/// pipeline on every event.
#[derive(Clone, Debug, PartialEq)]
pub struct Leaf {
    /// Ends in `stats` and covers the time range of all windows.
    pub query: Query,
    /// Runs the pipeline on pushed events, whose labels `query` cannot know. Needed only if `query` encountered any.
    pub(super) pushed: Option<Query>,
    /// The labels that are read from the fields of a group.
    pub(super) keys: Vec<Lookup>,
    pub(super) cut: Cut,
    pub(super) merge: Merge,
    /// Divisor for the values: the range in seconds, for a rate.
    pub(super) per: f64,
    /// Divisor that converts values of stored fields to the query's unit.
    pub(super) unit: f64,
    pub(super) steps: Steps,
}

/// How two rows of the same window and series are combined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Merge {
    Sum,
    /// A sum of something that every line has, so 0 means that there was no line.
    Lines,
    Min,
    Max,
    /// There is only ever one row.
    Only,
    /// The value of the earliest bucket; a bucket has one row.
    Earliest,
    /// The value of the latest bucket; a bucket has one row.
    Latest,
    /// The increase of a counter. Every event is a row.
    Counter,
}

impl Merge {
    pub(super) fn fold(self) -> Fold {
        match self {
            Merge::Sum | Merge::Lines => Fold::Sum,
            Merge::Min => Fold::Min,
            Merge::Max => Fold::Max,
            Merge::Earliest => Fold::Earliest,
            Merge::Only | Merge::Latest => Fold::Latest,
            Merge::Counter => Fold::Increase,
        }
    }
}

/// Parameters shared by the leaves of one query.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) steps: Steps,
    pub(super) labels: &'a Labels,
    pub(super) now: i64,
}

impl Leaf {
    pub(super) fn new(range: &RangeAggregation, series: Series, context: Context<'_>) -> Result<Leaf, MetricError> {
        let log = &range.range;
        let steps = &context.steps;
        let merge = merge_of(range);
        let cut = match merge {
            Merge::Counter => Cut::by_event(steps, log.length, log.offset),
            merge => Cut::new(steps, log.length, log.offset, merge != Merge::Only)?,
        };
        let (filter, mut stages) = split(&log.query, context.labels);
        remove_unseen(&mut stages, range, &series);
        let grouped = |filter: Filter, step: Option<Pipe>, mut by: Vec<GroupKey>, value: Option<&str>| {
            let (windows, time) = cut.pipes(steps, log.length);
            by.splice(0..0, time.into_iter().chain((merge == Merge::Counter).then(|| GroupKey::plain("_id"))));
            let stats = Pipe::Stats(Stats { functions: vec![stat(range, value)], by });
            let pipes = step.into_iter().chain(windows).chain([stats]).collect();
            Query { time: times(steps, log.length, log.offset), filter, pipes }
        };
        let stored = stages.is_empty().then(|| Stored::of(range, &series, &filter, merge, context.labels)).flatten();
        let is_all = matches!(series, Series::All { .. });
        let output = Output::Sample(Sample { unwrap: log.unwrap.clone(), series });
        let step = Pipe::Logql(Box::new(Pipeline::new(stages, output, context.labels, context.now)));
        let piped = |filter| grouped(filter, Some(step), vec![GroupKey::plain(SERIES)], Some(VALUE));
        let (query, pushed, keys) = match stored {
            None => (piped(filter), None, Vec::new()),
            Some(Stored { keys, by, value }) => {
                let has = |field| Filter::field(field, FieldTest::Exists).and(shows(field));
                let has_value = value.as_deref().map_or(Filter::All, has);
                let query = grouped(filter.clone().and(has_value), None, by, value.as_deref());
                (query, is_all.then(|| piped(filter.and(not_pushed().negated()))), keys)
            }
        };
        Ok(Leaf { query, pushed, keys, cut, merge, per: per(range), unit: unit(range), steps: *steps })
    }

    /// Returns a collector for the result rows.
    pub fn gather(&self) -> Gather<'_> {
        Gather::new(self)
    }
}

/// A leaf that needs nothing but stored fields.
struct Stored {
    keys: Vec<Lookup>,
    /// The columns from which the keys are read.
    by: Vec<GroupKey>,
    /// The field that is unwrapped.
    value: Option<String>,
}

impl Stored {
    fn of(range: &RangeAggregation, series: &Series, filter: &Filter, merge: Merge, labels: &Labels) -> Option<Stored> {
        let value = match &range.range.unwrap {
            Some(unwrap) if !unwrap.filters.is_empty() => return None,
            Some(unwrap) => Some(labels.lookup(&unwrap.label).only_field()?.to_owned()),
            None => None,
        };
        let names = match series {
            Series::By(names) => names.clone(),
            // The filter reads lines anyway, and would read them twice for pushed events.
            Series::All { .. } if reads_lines(filter) => return None,
            Series::All { without, named } => {
                let usual = roles::LABELS.into_iter().chain([SERVICE_NAME]).map(label_of);
                usual.chain(named.iter().cloned()).filter(|name| !without.contains(name)).collect()
            }
        };
        let is_named = |name: &String| !matches!(series, Series::All { named, .. } if !named.contains(name));
        let lookup = |name: &String| if is_named(name) { labels.lookup(name) } else { labels.usual_lookup(name) };
        let keys: Vec<Lookup> = names.iter().map(lookup).collect();
        // Several groups may form one series, so their values must be mergeable.
        let adds_up = matches!(merge, Merge::Sum | Merge::Lines | Merge::Min | Merge::Max);
        let by_stream = matches!(series, Series::All { .. }).then_some(STREAM_FIELDS);
        let by = if adds_up {
            columns(keys.iter().flat_map(Lookup::columns).chain(by_stream))
        } else {
            // A field that was gained from the line counts as a label here. Hiding it would split each series.
            columns(keys.iter().map(Lookup::only_field).collect::<Option<Vec<_>>>()?.into_iter().chain(by_stream))
        };
        Some(Stored { keys, by, value })
    }
}

fn reads_lines(filter: &Filter) -> bool {
    match filter {
        Filter::Not(inner) => reads_lines(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(reads_lines),
        Filter::Field { field, .. } => *field == Field::Any,
        Filter::All | Filter::Fields { .. } => false,
    }
}

/// Returns the deduplicated columns to group by. The time is excluded: it distinguishes windows, never series.
fn columns<'f>(fields: impl IntoIterator<Item = &'f str>) -> Vec<GroupKey> {
    let mut columns: Vec<&str> = Vec::new();
    for column in fields {
        if !columns.contains(&column) && column != crate::TIME_FIELD {
            columns.push(column);
        }
    }
    columns.into_iter().map(GroupKey::plain).collect()
}

/// Removes stages that cannot affect the result: line formatting that nothing reads, and parsers whose labels are
/// unused.
fn remove_unseen(stages: &mut Vec<StageKind>, range: &RangeAggregation, series: &Series) {
    let mut line_is_read = matches!(range.function, RangeFunction::Bytes | RangeFunction::BytesRate);
    for n in (0..stages.len()).rev() {
        match &stages[n] {
            StageKind::LineFormat(_) | StageKind::Decolorize if !line_is_read => drop(stages.remove(n)),
            StageKind::Label(_) | StageKind::Drop(_) | StageKind::Keep(_) => {}
            StageKind::LabelFormat(formats) => {
                let reads = |format: &LabelFormat| matches!(format, LabelFormat::Template { template, .. } if template.reads_line());
                line_is_read |= formats.iter().any(reads);
            }
            _ => line_is_read = true,
        }
    }
    let mut names = Vec::new();
    let reads_labels = !stages.iter().all(|stage| stage_reads(stage, &mut names)) || !names.is_empty();
    if !reads_labels && range.range.unwrap.is_none() && *series == Series::By(Vec::new()) {
        stages.retain(|stage| stage.changes_line() || matches!(stage, StageKind::Line(_)));
    }
}

fn merge_of(range: &RangeAggregation) -> Merge {
    match range.function {
        RangeFunction::Rate if range.range.unwrap.is_some() => Merge::Sum,
        RangeFunction::Count
        | RangeFunction::Rate
        | RangeFunction::Bytes
        | RangeFunction::BytesRate
        | RangeFunction::Absent => Merge::Lines,
        RangeFunction::Sum => Merge::Sum,
        RangeFunction::Min => Merge::Min,
        RangeFunction::Max => Merge::Max,
        RangeFunction::First => Merge::Earliest,
        RangeFunction::Last => Merge::Latest,
        RangeFunction::RateCounter => Merge::Counter,
        _ => Merge::Only,
    }
}

/// Returns the aggregate over the column `value`, which is `None` if stored events are only counted or measured.
fn stat(range: &RangeAggregation, value: Option<&str>) -> Stat {
    let function = match range.function {
        RangeFunction::Count | RangeFunction::Absent => Function::Count,
        RangeFunction::Rate if range.range.unwrap.is_none() => Function::Count,
        RangeFunction::Bytes | RangeFunction::BytesRate if value.is_none() => Function::SumLen,
        RangeFunction::Bytes | RangeFunction::BytesRate | RangeFunction::Rate | RangeFunction::Sum => Function::Sum,
        RangeFunction::Avg => Function::Avg,
        RangeFunction::Min => Function::Min,
        RangeFunction::Max => Function::Max,
        RangeFunction::Stdvar => Function::Variance,
        RangeFunction::Stddev => Function::Stddev,
        RangeFunction::Quantile => Function::QuantileCont,
        RangeFunction::First => Function::First,
        RangeFunction::Last | RangeFunction::RateCounter => Function::Last,
    };
    let fields = if function == Function::Count { None } else { value.map(str::to_owned) };
    let function = StatFunction { share: range.share, ..StatFunction::of(function, fields) };
    Stat { function, only_if: None, name: VALUE.to_owned() }
}

fn per(range: &RangeAggregation) -> f64 {
    match range.function {
        RangeFunction::Rate | RangeFunction::BytesRate | RangeFunction::RateCounter => range.range.length as f64 / 1e9,
        _ => 1.0,
    }
}

fn unit(range: &RangeAggregation) -> f64 {
    let unit = range.range.unwrap.as_ref().map_or(1.0, |unwrap| unwrap.conversion.divisor());
    if range.function == RangeFunction::Stdvar { unit * unit } else { unit }
}
