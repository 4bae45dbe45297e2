//! Maps every pipe to the code that executes it. Its syntax is in `index/query/src/pipes`.

use vigil_query::logsql::LogsqlPipe;
use vigil_query::{Filter, Matcher, Pipe, SortKey, TIME_FIELD, TimeRange};

use crate::gather::{Facets, FieldNames, FieldValues, Gatherer, Ranked};
use crate::groups::Groups;
use crate::steps::{
    Step, collapse, conditional, decolorize, delete, drop_empty, extract, extract_regexp, fields, filter, format, len,
    logql, logsql, math, pack, patterns, rename_copy, replace, sample, unpack_json, unpack_logfmt, unpack_syslog,
    unroll, windows,
};
use crate::table::{self, Output, PipeContext};
use crate::{Row, anomaly, context, join};

/// How a pipe is executed. Nothing is compiled until the function is called, so planning is cheap.
pub(crate) enum Operator<'p> {
    /// Processes one row at a time.
    Step(Box<dyn FnOnce() -> Box<dyn Step> + 'p>),
    /// Aggregates all rows into new ones, given the query's time range.
    Gather(Box<dyn FnOnce(&TimeRange) -> Gatherer + 'p>),
    /// Orders all rows, or as many as the following pipes need.
    Sort(&'p [SortKey]),
    /// Needs all rows in memory.
    Table(TableFn<'p>),
}

type TableFn<'p> = Box<dyn FnOnce(Vec<Row>, &mut PipeContext<'_>) -> Output + 'p>;

impl<'p> Operator<'p> {
    pub(crate) fn of(pipe: &'p Pipe) -> Operator<'p> {
        match pipe {
            Pipe::Where(condition) => step(move || filter::Where(Matcher::new(condition))),
            Pipe::Sample(share) => step(move || sample::Sample(*share)),
            Pipe::Fields(names) => step(move || fields::Select::new(names)),
            Pipe::Delete(names) => step(move || delete::Delete(names.clone())),
            Pipe::Rename(pairs) => step(move || rename_copy::Rename(pairs.clone())),
            Pipe::Copy(pairs) => step(move || rename_copy::Copy(pairs.clone())),
            Pipe::DropEmpty => step(|| drop_empty::DropEmpty),
            Pipe::Extract(args) => step_if(args.only_if.as_ref(), move || extract::Extract::new(args)),
            Pipe::Format(args) => step_if(args.only_if.as_ref(), move || format::Format::new(args)),
            Pipe::ExtractRegex(args) => step_if(args.only_if.as_ref(), move || extract_regexp::ExtractRegex::new(args)),
            Pipe::UnpackJson(args) => step_if(args.only_if.as_ref(), move || unpack_json::UnpackJson(args.clone())),
            Pipe::UnpackLogfmt(args) => {
                step_if(args.only_if.as_ref(), move || unpack_logfmt::UnpackLogfmt(args.clone()))
            }
            Pipe::UnpackSyslog(args) => {
                step_if(args.only_if.as_ref(), move || unpack_syslog::UnpackSyslog(args.clone()))
            }
            Pipe::Unroll(args) => step_if(args.only_if.as_ref(), move || unroll::Unroll(args.by.clone())),
            Pipe::Replace(args) => step_if(args.only_if.as_ref(), move || replace::Replace(args.clone())),
            Pipe::ReplaceRegex(args) => step_if(args.only_if.as_ref(), move || replace::ReplaceRegex(args.clone())),
            Pipe::Math(steps) => step(move || math::Math(steps.clone())),
            Pipe::Len { field, into } => step(move || len::Len { field: field.clone(), into: into.clone() }),
            Pipe::Decolorize(field) => step(move || decolorize::Decolorize(field.clone())),
            Pipe::Collapse(args) => step_if(args.only_if.as_ref(), move || collapse::Collapse(args.at.clone())),
            Pipe::Patterns(args) => step(move || patterns::Patterns(args.clone())),
            Pipe::PackJson(pack) => step(move || pack::PackJson(pack.clone())),
            Pipe::PackLogfmt(pack) => step(move || pack::PackLogfmt(pack.clone())),
            Pipe::Windows(windows) => step(move || windows::Windows(*windows)),
            Pipe::Logsql(LogsqlPipe::Rank { by, into }) => on_table(move |mut rows, cx| {
                logsql::rank(&mut rows, by, into, cx.supervisor);
                (rows, None)
            }),
            Pipe::Logsql(pipe) => step(move || logsql::Logsql(pipe.clone())),
            Pipe::Logql(pipeline) => step(move || logql::Logql(pipeline.clone())),
            Pipe::Stats(stats) => gather(move |time| Gatherer::Groups(Groups::new(stats, time))),
            Pipe::Top(top) => gather(move |time| Gatherer::Ranked(Ranked::top(top, time))),
            Pipe::Uniq(uniq) => gather(move |time| Gatherer::Ranked(Ranked::uniq(uniq, time))),
            Pipe::FieldNames => gather(|_| Gatherer::FieldNames(FieldNames::default())),
            Pipe::FieldValues(args) => gather(move |_| Gatherer::FieldValues(FieldValues::new(args))),
            Pipe::Facets(args) => gather(move |_| Gatherer::Facets(Facets::new(args))),
            Pipe::Sort(keys) => Operator::Sort(keys),
            Pipe::Limit(count) => in_place(move |rows| table::limit(rows, *count)),
            Pipe::Offset(count) => in_place(move |rows| table::offset(rows, *count)),
            Pipe::Anomaly(args) => on_table(move |rows, cx| anomaly::run(rows, args, cx)),
            Pipe::Context(args) => on_table(move |rows, cx| context::run(rows, *args, cx)),
            Pipe::Join(args) => {
                on_table(move |rows, cx| join::run(rows, args, cx.next_table(), cx.sites, cx.supervisor))
            }
            Pipe::Union(_) => on_table(|rows, cx| table::union(rows, cx.next_table(), cx.supervisor)),
        }
    }
}

fn step<'p, S: Step + 'static>(compile: impl FnOnce() -> S + 'p) -> Operator<'p> {
    step_if(None, compile)
}

fn step_if<'p, S: Step + 'static>(only_if: Option<&'p Filter>, compile: impl FnOnce() -> S + 'p) -> Operator<'p> {
    Operator::Step(Box::new(move || conditional(only_if, compile())))
}

fn gather<'p>(create: impl FnOnce(&TimeRange) -> Gatherer + 'p) -> Operator<'p> {
    Operator::Gather(Box::new(create))
}

fn on_table<'p>(run: impl FnOnce(Vec<Row>, &mut PipeContext<'_>) -> Output + 'p) -> Operator<'p> {
    Operator::Table(Box::new(run))
}

fn in_place<'p>(edit: impl FnOnce(&mut Vec<Row>) + 'p) -> Operator<'p> {
    on_table(move |mut rows, _| {
        edit(&mut rows);
        (rows, None)
    })
}

/// Whether the pipe processes one row at a time.
pub(crate) fn is_step(pipe: &Pipe) -> bool {
    matches!(Operator::of(pipe), Operator::Step(_))
}

/// Whether the pipe aggregates all rows into new ones.
pub(crate) fn is_gathered(pipe: &Pipe) -> bool {
    matches!(Operator::of(pipe), Operator::Gather(_))
}

/// Whether the pipe may drop rows.
pub(crate) fn drops_rows(pipe: &Pipe) -> bool {
    match pipe {
        Pipe::Logql(pipeline) => !pipeline.makes_lines(),
        pipe => matches!(pipe, Pipe::Where(_) | Pipe::Sample(_) | Pipe::Unroll(_) | Pipe::Windows(_)),
    }
}

/// Whether a step is known to leave a column as it is.
pub(crate) fn keeps_column(pipe: &Pipe, column: &str) -> bool {
    // `common(…)` and `literal(…)` stand for stored fields of other names.
    let may_mean = |name: &String| fields::is_meant(column, name) || column != TIME_FIELD && name.ends_with(')');
    match pipe {
        Pipe::Where(_) | Pipe::Sample(_) => true,
        Pipe::DropEmpty | Pipe::Logsql(LogsqlPipe::Row) => column == TIME_FIELD,
        Pipe::Fields(names) => column == TIME_FIELD && names.iter().any(may_mean),
        Pipe::Delete(names) => !names.iter().any(may_mean),
        Pipe::Math(steps) => !steps.iter().any(|step| may_mean(&step.into)),
        Pipe::Logql(_) => column == TIME_FIELD,
        Pipe::Patterns(patterns) => !may_mean(&patterns.into),
        Pipe::Len { into, .. } => into != column,
        Pipe::Extract(extract) => !extract.pattern.contains(&format!("{column}>")),
        _ => false,
    }
}

/// Whether the pipe may produce more rows than it receives.
pub(crate) fn makes_rows(pipe: &Pipe) -> bool {
    matches!(pipe, Pipe::Unroll(_) | Pipe::Windows(_))
}
