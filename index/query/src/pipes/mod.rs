//! The list of pipes: [`Pipe`] is their syntax tree, [`PIPES`] their names and parsers, and `Display` prints them.
//!
//! Each pipe's argument type, parser and printer are in the file named after it. `index/src/pipes.rs` executes it.

mod anomaly;
mod chain;
mod clauses;
mod collapse;
mod context;
mod copy;
mod decolorize;
mod delete;
mod drop_empty;
mod duplicates;
mod expression;
mod extract;
mod extract_regexp;
mod facets;
mod field_names;
mod field_values;
mod fields;
mod filter;
mod first;
mod format;
mod functions;
mod group_key;
mod join;
mod last;
mod len;
mod limit;
mod logsql;
mod math;
mod names;
mod numbers;
mod offset;
mod pack;
mod pack_json;
mod pack_logfmt;
mod patterns;
mod rename;
mod replace;
mod replace_regexp;
mod sample;
mod sort;
mod stats;
mod subquery;
mod top;
mod union;
mod uniq;
mod unpack;
mod unpack_json;
mod unpack_logfmt;
mod unpack_syslog;
mod unroll;
mod windows;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::logql::Pipeline;
use crate::logsql::LogsqlPipe;
use crate::parse::{Parser, Result};
use crate::template::TemplateError;
use crate::{Filter, ParseError, Query};

pub(crate) use facets::DEFAULT as FACETS_DEFAULT;
pub(crate) use functions::{
    column_name, default_name, find as find_function, name_of as name_of_function, of_column as function_of_column,
};
pub(crate) use group_key::time_bucket;
pub(crate) use names::Name;

pub use anomaly::Anomaly;
pub use collapse::Collapse;
pub use context::Context;
pub use extract::Extract;
pub use extract_regexp::ExtractRegex;
pub use facets::Facets;
pub use field_values::FieldValues;
pub use format::Format;
pub use functions::{Function, StatFunction, function_names};
pub use group_key::{Bucket, GroupKey};
pub use join::Join;
pub use math::MathStep;
pub use pack::Pack;
pub use patterns::Patterns;
pub use replace::Replace;
pub use replace_regexp::ReplaceRegex;
pub use sort::SortKey;
pub use stats::{Stat, Stats};
pub use top::Top;
pub use uniq::Uniq;
pub use unpack::Unpack;
pub use unroll::Unroll;
pub use windows::Windows;

/// One processing stage after the filter. Rows that do not match its `only_if` filter pass through unchanged.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Pipe {
    // Selecting rows.
    /// `where level:error`, `filter …`
    Where(Filter),
    /// `sort by (n desc, host)`
    Sort(Vec<SortKey>),
    /// `limit 10`, `head 10`
    Limit(u64),
    /// `offset 10`, `skip 10`
    Offset(u64),
    /// `sample 100`: about one in 100 rows, chosen by event id so that all nodes pick the same ones.
    Sample(u64),
    /// `top 10 by (host)`
    Top(Top),
    /// `uniq by (host) with hits`
    Uniq(Uniq),
    // Selecting columns.
    /// `fields host, level`, `keep …`: keeps these columns, in this order. A trailing `*` matches by prefix.
    Fields(Vec<String>),
    /// `delete a, b*`, `drop`, `rm`
    Delete(Vec<String>),
    /// `rename a as b, c as d`, `mv`
    Rename(Vec<(String, String)>),
    /// `copy a as b`, `cp`
    Copy(Vec<(String, String)>),
    /// `drop_empty_fields`
    DropEmpty,
    // Parsing text.
    /// `extract "ip=<ip> " from message`
    Extract(Extract),
    /// `extract_regexp "(?P<ip>…)" from message`
    ExtractRegex(ExtractRegex),
    /// `unpack_json from message fields (a, b) result_prefix "x."`
    UnpackJson(Unpack),
    /// `unpack_logfmt from message`
    UnpackLogfmt(Unpack),
    /// `unpack_syslog from message`
    UnpackSyslog(Unpack),
    /// `unroll by (tags)`: a row for each item of a list, or of a JSON array in a text.
    Unroll(Unroll),
    // Transforming values.
    /// `format "<host>: <message>" as line`
    Format(Format),
    /// `replace ("old", "new") at message limit 1`
    Replace(Replace),
    /// `replace_regexp ("o(l)d", "$1") at message`
    ReplaceRegex(ReplaceRegex),
    /// `math a / b as share, round(a) as b`, `eval`
    Math(Vec<MathStep>),
    /// `len(message) as bytes`
    Len {
        /// The field to measure.
        field: String,
        /// Output column, which gets the length of the text in bytes.
        into: String,
    },
    /// `decolorize message`: strips terminal colours.
    Decolorize(String),
    /// `collapse message`: replaces numbers and ids with `<N>`, `<ID>`, …, so that similar lines become equal.
    Collapse(Collapse),
    /// `patterns at message as pattern`: adds the template that a message shares with similar ones.
    Patterns(Patterns),
    /// `pack_json fields (a, b) as all`
    PackJson(Pack),
    /// `pack_logfmt fields (a, b) as all`
    PackLogfmt(Pack),
    // Exploring the data.
    /// `field_names`: columns `name`, `hits`.
    FieldNames,
    /// `field_values host limit 10`: columns `host`, `hits`.
    FieldValues(FieldValues),
    /// `facets 10`: the most frequent values of every field; columns `field_name`, `field_value`, `hits`.
    Facets(Facets),
    /// `context before 2 after 2`, `stream_context`: the neighbours of each row in its log.
    Context(Context),
    /// `anomaly hits by (host)`: marks the rows whose number is unusual after the earlier ones.
    Anomaly(Anomaly),
    // Combining queries.
    /// `join by (user) (level:error | stats by (user) count() errors)`
    Join(Join),
    /// `union (level:error)`: appends the rows of another query.
    Union(#[serde(skip, default = "crate::wire::omitted_subquery")] Box<Query>),
    // Grouping.
    /// `stats by (host) count() as n`
    Stats(Stats),
    /// Emits a row for each time window that contains it, with `_time` set to the window's end. Used by LogQL; in VQL,
    /// `windows range 5m step 1m from <time> count 60`.
    Windows(Windows),
    /// The stages of a LogQL query. Not available in other languages.
    Logql(Box<Pipeline>),
    /// A pipe that only LogsQL has.
    Logsql(LogsqlPipe),
}

/// The pipes that VQL text can name.
const PIPES: &[Syntax] = &[
    filter::SYNTAX,
    sort::SYNTAX,
    first::SYNTAX,
    last::SYNTAX,
    limit::SYNTAX,
    offset::SYNTAX,
    sample::SYNTAX,
    top::SYNTAX,
    uniq::SYNTAX,
    fields::SYNTAX,
    delete::SYNTAX,
    rename::SYNTAX,
    copy::SYNTAX,
    drop_empty::SYNTAX,
    extract::SYNTAX,
    extract_regexp::SYNTAX,
    unpack_json::SYNTAX,
    unpack_logfmt::SYNTAX,
    unpack_syslog::SYNTAX,
    unroll::SYNTAX,
    format::SYNTAX,
    replace::SYNTAX,
    replace_regexp::SYNTAX,
    math::SYNTAX,
    len::SYNTAX,
    decolorize::SYNTAX,
    collapse::SYNTAX,
    patterns::SYNTAX,
    pack_json::SYNTAX,
    pack_logfmt::SYNTAX,
    field_names::SYNTAX,
    field_values::SYNTAX,
    facets::SYNTAX,
    context::SYNTAX,
    anomaly::SYNTAX,
    join::SYNTAX,
    union::SYNTAX,
    stats::SYNTAX,
    windows::SYNTAX,
];

impl fmt::Display for Pipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Pipe::Where(condition) => filter::write(condition, f),
            Pipe::Sort(keys) => sort::write(keys, f),
            Pipe::Limit(count) => limit::write(*count, f),
            Pipe::Offset(count) => offset::write(*count, f),
            Pipe::Sample(count) => sample::write(*count, f),
            Pipe::Top(top) => top::write(top, f),
            Pipe::Uniq(uniq) => uniq::write(uniq, f),
            Pipe::Fields(names) => fields::write(names, f),
            Pipe::Delete(names) => delete::write(names, f),
            Pipe::Rename(pairs) => rename::write(pairs, f),
            Pipe::Copy(pairs) => copy::write(pairs, f),
            Pipe::DropEmpty => drop_empty::write(f),
            Pipe::Extract(extract) => extract::write(extract, f),
            Pipe::ExtractRegex(extract) => extract_regexp::write(extract, f),
            Pipe::UnpackJson(unpack) => unpack_json::write(unpack, f),
            Pipe::UnpackLogfmt(unpack) => unpack_logfmt::write(unpack, f),
            Pipe::UnpackSyslog(unpack) => unpack_syslog::write(unpack, f),
            Pipe::Unroll(unroll) => unroll::write(unroll, f),
            Pipe::Format(format) => format::write(format, f),
            Pipe::Replace(replace) => replace::write(replace, f),
            Pipe::ReplaceRegex(replace) => replace_regexp::write(replace, f),
            Pipe::Math(steps) => math::write(steps, f),
            Pipe::Len { field, into } => len::write(field, into, f),
            Pipe::Decolorize(field) => decolorize::write(field, f),
            Pipe::Collapse(collapse) => collapse::write(collapse, f),
            Pipe::Patterns(patterns) => patterns::write(patterns, f),
            Pipe::PackJson(pack) => pack_json::write(pack, f),
            Pipe::PackLogfmt(pack) => pack_logfmt::write(pack, f),
            Pipe::FieldNames => field_names::write(f),
            Pipe::FieldValues(values) => field_values::write(values, f),
            Pipe::Facets(facets) => facets::write(facets, f),
            Pipe::Context(context) => context::write(*context, f),
            Pipe::Anomaly(anomaly) => anomaly::write(anomaly, f),
            Pipe::Join(join) => join::write(join, f),
            Pipe::Union(query) => union::write(query, f),
            Pipe::Stats(stats) => stats::write(stats, f),
            Pipe::Windows(windows) => windows::write(*windows, f),
            Pipe::Logsql(pipe) => write!(f, "{pipe}"),
            Pipe::Logql(pipeline) => write!(f, "{pipeline}"),
        }
    }
}

/// Default name of the count column.
pub(crate) const HITS: &str = "hits";

/// The syntax of a pipe.
struct Syntax {
    /// The canonical name, followed by aliases.
    names: &'static [&'static str],
    read: Read,
}

/// The parser for the text after a pipe's name.
enum Read {
    One(fn(&mut Parser<'_>) -> Result<Pipe>),
    /// For a shorthand that expands to several pipes.
    Several(fn(&mut Parser<'_>) -> Result<Vec<Pipe>>),
}

impl Syntax {
    const fn one(names: &'static [&'static str], read: fn(&mut Parser<'_>) -> Result<Pipe>) -> Syntax {
        Syntax { names, read: Read::One(read) }
    }

    const fn several(names: &'static [&'static str], read: fn(&mut Parser<'_>) -> Result<Vec<Pipe>>) -> Syntax {
        Syntax { names, read: Read::Several(read) }
    }

    fn is_named(&self, name: &str) -> bool {
        self.names.iter().any(|known| known.eq_ignore_ascii_case(name))
    }
}

/// Whether `name` names a pipe.
pub(crate) fn is_pipe(name: &str) -> bool {
    PIPES.iter().any(|syntax| syntax.is_named(name))
}

/// Returns the canonical names of all pipes.
pub fn pipe_names() -> impl Iterator<Item = &'static str> + Clone {
    PIPES.iter().map(|syntax| syntax.names[0])
}

/// Converts an error in a pattern or template to an error in the enclosing query.
fn template_error(error: &TemplateError, literal: &clauses::Literal) -> ParseError {
    ParseError::new(literal.span_of(error.at.clone()), error.message.clone()).hint(error.hint.clone())
}
