//! Lowers a LogsQL query so that it has the same semantics as in VictoriaLogs.
//!
//! The VQL parser also parses LogsQL ([`ParseOptions::LOGSQL`](crate::ParseOptions::LOGSQL)). The rows differ: in
//! VictoriaLogs an event has `_msg`, `_stream` and `_stream_id`, and all values are text. [`lower`] inserts a
//! conversion step as late as possible, and only if the difference is observable, so that the index and the columns
//! work as they do for VQL.

use std::fmt;

use serde::{Deserialize, Serialize};
use vigil_model::common::CommonField;

use crate::common::common_name;
use crate::subqueries::{filters, filters_mut};
use crate::template::{ExtractPattern, FormatPart, FormatTemplate};
use crate::{
    Collapse, Field, FieldTest, Filter, Format, Function, Pack, Pipe, Query, Replace, ReplaceRegex, Set, Stats,
    TIME_FIELD,
};

/// The column of an event's message.
pub const MESSAGE: &str = "_msg";
/// The column of an event's stream, such as `{app="shop"}`.
pub const STREAM: &str = "_stream";
/// The column of the stream's hash.
pub const STREAM_ID: &str = "_stream_id";
/// A copy of `_time`, which `field_names` would leave out.
pub const TIME_COPY: &str = "__time";

/// A pipe that only LogsQL has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogsqlPipe {
    /// Converts an event to a VictoriaLogs row.
    Row,
    /// Like `Row`, for a pipe that only needs to know which fields have a value.
    RowShape,
    /// Numbers the rows from 1 in their order, separately for each combination of values.
    Rank {
        /// Fields to partition by.
        by: Vec<String>,
        /// Output column.
        into: String,
    },
    /// `json_array_len(from) as into`
    ArrayLen {
        /// The field with the list.
        from: String,
        /// Output column.
        into: String,
    },
    /// `unpack_words from as into drop_duplicates`
    Words {
        /// The field with the text.
        from: String,
        /// Output column.
        into: String,
        /// Whether to drop duplicate words.
        unique: bool,
    },
}

impl fmt::Display for LogsqlPipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogsqlPipe::Row => f.write_str("logsql_row"),
            LogsqlPipe::RowShape => f.write_str("logsql_row_shape"),
            LogsqlPipe::Rank { by, into } => write!(f, "rank by ({}) as {into}", by.join(", ")),
            LogsqlPipe::ArrayLen { from, into } => write!(f, "json_array_len({from}) as {into}"),
            LogsqlPipe::Words { from, into, unique } => {
                write!(f, "unpack_words {from} as {into}{}", if *unique { " drop_duplicates" } else { "" })
            }
        }
    }
}

/// The fields that a row has and a stored event lacks.
const ROW_FIELDS: [&str; 3] = [MESSAGE, STREAM, STREAM_ID];

/// Converts a query parsed as LogsQL into the query that the engine runs.
pub fn lower(mut query: Query) -> Query {
    let (of_row, of_event) = query.filter.into_and_parts().into_iter().partition::<Vec<_>, _>(reads_stream);
    query.filter = of_event.into_iter().fold(Filter::All, Filter::and);
    let first = of_row.into_iter().reduce(Filter::and).map(Pipe::Where);
    let mut pipes: Vec<Pipe> = first.into_iter().chain(query.pipes).flat_map(expanded).collect();
    let row_at = needs_rows(&pipes).then(|| pipes.iter().take_while(|pipe| only_selects(pipe)).count());
    lower_filter(&mut query.filter, true);
    for (n, pipe) in pipes.iter_mut().enumerate() {
        filters_mut(pipe).into_iter().for_each(|filter| lower_filter(filter, row_at.is_none_or(|at| n < at)));
        match pipe {
            Pipe::Join(join) => *join.query = lower((*join.query).clone()),
            Pipe::Union(inner) => **inner = lower((**inner).clone()),
            _ => {}
        }
    }
    if let Some(at) = row_at {
        // `context` adds events in their stored form, so convert again after it.
        let after_context = (at..pipes.len()).rev().filter(|n| matches!(pipes[*n], Pipe::Context(_))).map(|n| n + 1);
        for at in after_context.chain([at]).collect::<Vec<_>>() {
            let only_names = matches!(&pipes[at..], [copy, Pipe::FieldNames, ..] if *copy == time_copy());
            pipes.insert(at, Pipe::Logsql(if only_names { LogsqlPipe::RowShape } else { LogsqlPipe::Row }));
        }
    }
    Query { pipes, ..query }
}

/// Whether a filter reads a column that no stored event has.
fn reads_stream(filter: &Filter) -> bool {
    match filter {
        Filter::Not(inner) => reads_stream(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(reads_stream),
        // A subquery must run once, not once for each field that may hold the message.
        Filter::Field { field: Field::Named(name), .. } => {
            name == STREAM || name == STREAM_ID || name == MESSAGE && filter.has_subqueries()
        }
        Filter::Fields { left, right, .. } => [left, right].iter().any(|name| ROW_FIELDS.contains(&name.as_str())),
        Filter::All | Filter::Field { .. } => false,
    }
}

/// Whether a pipe can distinguish a stored event from a VictoriaLogs row.
fn sees_difference(pipe: &Pipe) -> bool {
    let differs = |name: &String| ROW_FIELDS.contains(&name.as_str()) || name.ends_with('*');
    match pipe {
        Pipe::Where(filter) => reads_stream(filter),
        Pipe::PackJson(_) | Pipe::PackLogfmt(_) | Pipe::FieldNames | Pipe::Facets(_) => true,
        // The events are combined with subquery rows, in which lists are text.
        Pipe::Join(_) | Pipe::Union(_) => true,
        pipe => pipe.reads().iter().chain(&other_names(pipe)).any(differs) || filters(pipe).any(reads_stream),
    }
}

/// Returns the fields that a pipe refers to, besides those of [`Pipe::reads`].
fn other_names(pipe: &Pipe) -> Vec<String> {
    match pipe {
        Pipe::Rename(pairs) | Pipe::Copy(pairs) => pairs.iter().map(|(_, into)| into.clone()).collect(),
        Pipe::Math(steps) => steps.iter().map(|step| step.into.clone()).collect(),
        Pipe::Len { into, .. } | Pipe::Decolorize(into) => vec![into.clone()],
        Pipe::Replace(Replace { at, .. })
        | Pipe::ReplaceRegex(ReplaceRegex { at, .. })
        | Pipe::Collapse(Collapse { at, .. }) => at.iter().cloned().collect(),
        Pipe::Format(Format { template, into, .. }) => {
            let template = FormatTemplate::parse(template);
            let named = template.iter().flat_map(FormatTemplate::parts).filter_map(|part| match part {
                FormatPart::Field { name, .. } => Some(name),
                FormatPart::Literal(_) => None,
            });
            named.chain(into).cloned().collect()
        }
        Pipe::Logsql(LogsqlPipe::ArrayLen { from, into } | LogsqlPipe::Words { from, into, .. }) => {
            vec![from.clone(), into.clone()]
        }
        Pipe::Extract(extract) => {
            let pattern = ExtractPattern::parse(&extract.pattern);
            pattern.iter().flat_map(ExtractPattern::names).map(str::to_owned).collect()
        }
        Pipe::ExtractRegex(extract) => extract.pattern.regex().capture_names().flatten().map(str::to_owned).collect(),
        Pipe::UnpackJson(unpack) | Pipe::UnpackLogfmt(unpack) | Pipe::UnpackSyslog(unpack) => unpack.fields.clone(),
        Pipe::Logsql(LogsqlPipe::Rank { by, into }) => by.iter().chain([into]).cloned().collect(),
        _ => Vec::new(),
    }
}

/// Whether a pipe only selects events, without modifying them.
fn only_selects(pipe: &Pipe) -> bool {
    matches!(
        pipe,
        Pipe::Where(_) | Pipe::Sort(_) | Pipe::Limit(_) | Pipe::Offset(_) | Pipe::Sample(_) | Pipe::Context(_)
    ) && !sees_difference(pipe)
}

/// Whether the conversion is needed. It is not if events are reduced to a few named fields before any pipe can observe
/// the difference.
fn needs_rows(pipes: &[Pipe]) -> bool {
    let reduces = |pipe: &Pipe| {
        matches!(pipe, Pipe::Stats(_) | Pipe::Top(_) | Pipe::Uniq(_) | Pipe::FieldValues(_) | Pipe::Fields(_))
    };
    pipes.iter().find(|pipe| sees_difference(pipe) || reduces(pipe)).is_none_or(sees_difference)
}

/// Lowers the subqueries in a filter. If `stored`, the filter runs on stored events, whose message may have one of
/// several names.
fn lower_filter(filter: &mut Filter, stored: bool) {
    match filter {
        Filter::Not(inner) => lower_filter(inner, stored),
        Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(|part| lower_filter(part, stored)),
        Filter::Field { field, test } => {
            if let FieldTest::In(Set::Query(inner))
            | FieldTest::ContainsAll(Set::Query(inner))
            | FieldTest::ContainsAny(Set::Query(inner)) = test
            {
                **inner = lower((**inner).clone());
            }
            let mut of_own_name = None;
            if stored && matches!(field, Field::Named(name) if name == MESSAGE) {
                of_own_name = Some(Filter::field(MESSAGE, test.clone()));
                *field = Field::Named(common_name(CommonField::Message));
            }
            // In VictoriaLogs, a missing field is the empty text.
            if let (Field::Named(name), FieldTest::Regex(pattern)) = (&*field, &*test)
                && pattern.regex().is_match("")
            {
                let is_empty = Filter::field(name, FieldTest::Empty);
                *filter = filter.clone().or(is_empty);
            }
            // A row shows a stored `_msg`, although the common field prefers `message`.
            if let Some(of_own_name) = of_own_name {
                let has_own = Filter::field(MESSAGE, FieldTest::Exists);
                *filter = has_own.clone().and(of_own_name).or(has_own.negated().and(filter.clone()));
            }
        }
        Filter::All | Filter::Fields { .. } => {}
    }
}

/// Expands a pipe into pipes that produce the same result as in VictoriaLogs.
fn expanded(pipe: Pipe) -> Vec<Pipe> {
    match pipe {
        Pipe::Stats(stats) => expanded_stats(stats),
        // In VictoriaLogs, a copy can be the source of the next one.
        Pipe::Copy(pairs) => pairs.into_iter().map(|pair| Pipe::Copy(vec![pair])).collect(),
        Pipe::FieldNames => vec![time_copy(), Pipe::FieldNames, replace(TIME_COPY, TIME_FIELD, "name")],
        mut pipe => {
            if let Pipe::Format(Format { into, .. })
            | Pipe::PackJson(Pack { into, .. })
            | Pipe::PackLogfmt(Pack { into, .. }) = &mut pipe
            {
                into.get_or_insert_with(|| MESSAGE.to_owned());
            }
            vec![pipe]
        }
    }
}

fn expanded_stats(mut stats: Stats) -> Vec<Pipe> {
    let mut packs = Vec::new();
    let mut renames = Vec::new();
    for stat in &mut stats.functions {
        let function = &mut stat.function;
        match function.function {
            Function::Median | Function::Quantile => {
                function.function = Function::QuantileHigh;
                function.share = function.share.or(Some(0.5));
            }
            Function::Histogram => renames.push(replace("\"range\"", "\"vmrange\"", &stat.name)),
            Function::MinBy | Function::MaxBy => {
                let packed = format!("__row{}", packs.len());
                packs.push(Pipe::PackJson(Pack { fields: function.fields.split_off(1), into: Some(packed.clone()) }));
                function.fields.push(packed);
            }
            _ => {}
        }
    }
    // Pack all fields first, so that those packs do not include the other packs.
    packs.sort_by_key(|pack| !matches!(pack, Pipe::PackJson(pack) if pack.fields.is_empty()));
    packs.into_iter().chain([Pipe::Stats(stats)]).chain(renames).collect()
}

/// Returns the step that precedes `field_names`.
pub fn time_copy() -> Pipe {
    Pipe::Copy(vec![(TIME_FIELD.to_owned(), TIME_COPY.to_owned())])
}

fn replace(old: &str, new: &str, at: &str) -> Pipe {
    Pipe::Replace(Replace {
        old: old.to_owned(),
        new: new.to_owned(),
        at: Some(at.to_owned()),
        limit: None,
        only_if: None,
    })
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;

    use super::*;
    use crate::{ParseOptions, parse_with};

    #[test]
    fn rows_are_made_only_where_a_pipe_sees_them() {
        let row = Some(LogsqlPipe::Row);
        let shape = Some(LogsqlPipe::RowShape);
        for (pipes, step) in [
            ("stats by (host) count(*)", None),
            ("math a * 2 as b | stats sum(b)", None),
            ("top 5 by (error_msg, live_stream)", None),
            ("stats count() if (path:api*) n", None),
            ("stats by (_stream) count()", row.clone()),
            ("stats count() if (_stream_id:a) n", row.clone()),
            ("format \"<uc:_msg>\" as a | top 5 by (a)", row.clone()),
            ("fields host*", row.clone()),
            ("facets", row.clone()),
            ("stats count() if (a:eq_field(_msg)) n", row.clone()),
            ("union (*) | stats by (list) count()", row.clone()),
            ("join by (list) (*) | stats count()", row.clone()),
            ("where _stream_id:a | field_names", row),
            ("limit 5 | field_names", shape),
        ] {
            let query = parse_with(&format!("* | {pipes}"), Timestamp(0), &ParseOptions::LOGSQL).expect(pipes);
            let made = lower(query).pipes.into_iter().find_map(|pipe| match pipe {
                Pipe::Logsql(step) => Some(step),
                _ => None,
            });
            assert_eq!(made, step, "{pipes}");
        }
    }
}
