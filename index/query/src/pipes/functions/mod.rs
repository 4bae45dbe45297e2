//! Parses and prints calls of aggregate functions. By default, a column is named after its call as written.

mod table;

use std::fmt;
use std::ops::Range;

use super::{clauses, names};
use crate::ParseError;
use crate::error::shown;
use crate::other_languages::{Place, written_here};
use crate::parse::{Parser, Result, ends_name};
use serde::{Deserialize, Serialize};
use vigil_model::{Timestamp, nearest};

pub use table::Function;
use table::{FUNCTIONS, LOGSQL_FUNCTIONS, share_named};

/// An aggregate function with its arguments.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StatFunction {
    pub function: Function,
    /// Argument fields. The meaning of an empty list depends on the function.
    pub fields: Vec<String>,
    /// The quantile to compute, from 0 to 1.
    pub share: Option<f64>,
    /// Maximum number of values: `uniq_values(host) limit 10`.
    pub limit: Option<u64>,
}

impl StatFunction {
    /// Creates a function of these fields, without further arguments.
    pub fn of(function: Function, fields: impl IntoIterator<Item = String>) -> StatFunction {
        StatFunction { function, fields: fields.into_iter().collect(), share: None, limit: None }
    }
}

/// The syntax of an aggregate function.
pub(crate) struct Syntax {
    /// The canonical name, followed by aliases.
    pub(crate) names: &'static [&'static str],
    pub(crate) function: Function,
    pub(crate) fields: Fields,
    /// Whether it takes `limit 10`.
    pub(crate) limit: bool,
}

/// The number of fields that a function takes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fields {
    /// No fields.
    Zero,
    /// Exactly one.
    One,
    /// Exactly two.
    Two,
    /// One or more.
    Some,
    /// Any number.
    Any,
}

/// Returns all function names and aliases, except the named percentiles such as `p95`.
pub(crate) fn known() -> impl Iterator<Item = &'static str> {
    FUNCTIONS.iter().flat_map(|syntax| syntax.names).copied()
}

/// Looks up a function by name. Also returns the quantile if the name implies one.
pub(crate) fn find(name: &str) -> Option<(&'static Syntax, Option<f64>)> {
    let named = |syntax: &&Syntax| syntax.names.iter().any(|known| known.eq_ignore_ascii_case(name));
    match share_named(name) {
        Some(share) => Some((of(Function::Quantile), Some(share))),
        None => FUNCTIONS.iter().find(named).map(|syntax| (syntax, None)),
    }
}

/// Returns the syntax of a function.
pub(crate) fn of(function: Function) -> &'static Syntax {
    FUNCTIONS.iter().find(|syntax| syntax.function == function).expect("every function is in the table, see the test")
}

/// Returns the canonical name of a function.
pub(crate) fn name_of(function: Function) -> &'static str {
    of(function).name()
}

impl Syntax {
    const fn new(names: &'static [&'static str], function: Function, fields: Fields) -> Syntax {
        Syntax { names, function, fields, limit: false }
    }

    const fn with_limit(self) -> Syntax {
        Syntax { limit: true, ..self }
    }

    /// Returns the canonical name.
    pub(crate) fn name(&self) -> &'static str {
        self.names[0]
    }

    /// Returns a usage example.
    pub(crate) fn example(&self) -> String {
        let share = if self.takes_share() { "0.95, " } else { "" };
        match self.fields {
            Fields::Zero | Fields::Any => format!("{}({share})", self.name()),
            Fields::Two => format!("{}(key, field)", self.name()),
            Fields::One | Fields::Some => format!("{}({share}field)", self.name()),
        }
    }

    /// Whether a quantile argument precedes the fields.
    pub(crate) fn takes_share(&self) -> bool {
        matches!(self.function, Function::Quantile | Function::QuantileCont | Function::QuantileHigh)
    }

    /// Returns an error message if the number of fields is wrong.
    pub(crate) fn wrong_fields(&self, count: usize) -> Option<String> {
        match (self.fields, count) {
            (Fields::One | Fields::Some, 0) => Some(format!("`{}` needs a field", self.name())),
            (Fields::Zero, 1..) => Some(format!("`{}` takes no field", self.name())),
            (Fields::One, 2..) => Some(format!("`{}` takes one field", self.name())),
            (Fields::Two, 0 | 1 | 3..) => Some(format!("`{}` takes two fields", self.name())),
            _ => None,
        }
    }
}

impl Parser<'_> {
    /// Like [`find`], plus the functions that only LogsQL has.
    pub(super) fn find_function(&self, name: &str) -> Option<(&'static Syntax, Option<f64>)> {
        let row = LOGSQL_FUNCTIONS.iter().find(|syntax| self.logsql && syntax.name().eq_ignore_ascii_case(name));
        row.map(|syntax| (syntax, None)).or_else(|| find(name))
    }

    /// Parses a function call up to its closing parenthesis. Returns it with its default column name.
    pub(super) fn function(&mut self) -> Result<(StatFunction, String)> {
        self.skip_space();
        let start = self.at;
        let name = self.run(ends_name);
        let span = self.since(start);
        let Some((syntax, share)) = self.find_function(name) else {
            return Err(if name.is_empty() { missing(self.here()) } else { unknown(name, span) });
        };
        let hint = format!("write {}", syntax.example());
        let open = self.here();
        if !self.eat("(") {
            return self.fail(span, format!("`{}` needs parentheses", syntax.name()), &hint);
        }
        let share = if syntax.takes_share() && share.is_none() { Some(self.share(&hint)?) } else { share };
        let mut fields = self.arguments()?;
        if self.logsql && fields.is_empty() && syntax.function.takes_wildcards() && syntax.fields == Fields::Some {
            fields.push("*".to_owned());
        }
        if !self.eat_after_space(")") {
            if fields.last().is_some_and(|field| field.eq_ignore_ascii_case("distinct")) {
                return self.fail(self.since(start), "`distinct` is not supported here", "write count_uniq(host)");
            }
            return self.fail(open, "this parenthesis is never closed", &hint);
        }
        let packs = matches!(syntax.function, Function::MinBy | Function::MaxBy);
        if self.logsql && fields.iter().any(|name| name.ends_with('*')) && !(syntax.function.takes_wildcards() || packs)
        {
            return self.fail(self.since(start), format!("`{}` takes no wildcards", syntax.name()), &hint);
        }
        match syntax.wrong_fields(fields.len()) {
            Some(message) => self.fail(self.since(start), message, &hint),
            None => {
                let function = StatFunction { function: syntax.function, fields, share, limit: None };
                let column = column_name(name, &function);
                let of_all = self.logsql && syntax.fields == Fields::Any && syntax.function != Function::Rate;
                let column = if of_all { column.replace("()", "(*)") } else { column };
                Ok((function, column))
            }
        }
    }

    /// Parses fields up to the closing parenthesis. `*` means no specific field.
    fn arguments(&mut self) -> Result<Vec<String>> {
        self.skip_space();
        if self.eat("*") || matches!(self.peek(), None | Some(')')) {
            return Ok(Vec::new());
        }
        let mut fields = vec![self.name_or_wildcard("the name of a field")?];
        while self.eat_after_space(",") && !(self.logsql && self.at_item_end()) {
            fields.push(self.name_or_wildcard("the name of a field")?);
        }
        Ok(fields)
    }

    /// Parses the quantile argument and the following comma.
    fn share(&mut self, hint: &str) -> Result<f64> {
        self.skip_space();
        let start = self.at;
        let share = self.number("a quantile between 0 and 1")?;
        if !(0.0..=1.0).contains(&share) {
            return self.fail(self.since(start), "the quantile must be between 0 and 1", hint);
        }
        if !(self.eat_after_space(",") || self.logsql) {
            return self.fail(self.here(), "a comma is missing after the quantile", hint);
        }
        Ok(share)
    }
}

/// The names of all functions of `stats`.
pub fn function_names() -> impl Iterator<Item = &'static str> + Clone {
    FUNCTIONS.iter().map(Syntax::name)
}

fn missing(span: Range<usize>) -> ParseError {
    ParseError::new(span, "a function is missing here").hint("write count()")
}

fn unknown(name: &str, span: Range<usize>) -> ParseError {
    let hint = match written_here(Place::Stats, name).or_else(|| nearest(name, known())) {
        _ if name.eq_ignore_ascii_case("eval") => "write count() if (status:>=500) as errors".to_owned(),
        Some(known) => format!("did you mean `{known}`?"),
        None => format!("functions are {}", function_names().collect::<Vec<_>>().join(", ")),
    };
    ParseError::new(span, format!("unknown function `{}`", shown(name))).hint(hint)
}

/// Returns the default column name: the call, spelled with the name `written`, without its limit or condition.
pub(crate) fn column_name(written: &str, function: &StatFunction) -> String {
    let share = if share_named(written).is_some() { None } else { function.share.map(|share| share.to_string()) };
    let arguments: Vec<&str> = share.iter().chain(&function.fields).map(String::as_str).collect();
    format!("{}({})", written.to_ascii_lowercase(), arguments.join(", "))
}

/// Like [`column_name`], using the function's canonical name.
pub(crate) fn default_name(function: &StatFunction) -> String {
    column_name(of(function.function).name(), function)
}

/// Parses a column name as a function call: `quantile(0.5, took)`, or `count` for `count()`.
pub(crate) fn of_column(name: &str) -> Option<StatFunction> {
    let text = if name.ends_with(')') { name.to_owned() } else { format!("{name}()") };
    let mut parser = Parser::new(&text, Timestamp(0));
    let (function, _) = parser.function().ok()?;
    (parser.at == text.len()).then_some(function)
}

impl fmt::Display for StatFunction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}(", of(self.function).name())?;
        if let Some(share) = self.share {
            write!(f, "{share}, ")?;
        }
        names::write_list(&self.fields, f)?;
        f.write_str(")")?;
        clauses::write_limit(self.limit, f)
    }
}
