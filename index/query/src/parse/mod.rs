//! The VQL parser. It reads the filter and then the pipes, in one pass from left to right.
//!
//! The grammar, lowest precedence first. `scope` is the field that a value applies to, if any:
//!
//! ```text
//! query  = [or] { "|" pipe }
//! or     = and { OR and }                  and   = unary { [AND] unary }
//! unary  = { NOT | "-" | "!" } primary
//! primary (no scope) = ["search"] "(" or ")" | "*" | text | function | regex | selector | name ":" value | name sign
//! value  (a scope)   = "(" or ")" | "*" | text | function | regex | "=" text | "!=" text | comparison | range
//! text   = run ["*"] | ["c" | "i"] quoted ["*"] | "*" run "*" | ["c" | "i"] "*" quoted "*"
//! regex  = ("~" | "=~" | "!~") (quoted | run) | "/" run "/" ["i"]
//! ```
//!
//! The remaining rules, and those of the pipes:
//!
//! ```text
//! comparison = ("<" | "<=" | ">" | ">=") bound
//! range      = ("[" | "{" | "(") bound ("," | TO) bound ("]" | "}" | ")")      "(" only before a ","
//! bound      = run | quoted | "*"                                               "*" only in ranges
//! function   = word "(" arguments ")"                                           no space before the "("
//! selector   = "{" [ label ("=" | "!=" | "=~" | "!~") text { ("," | or) … } ] "}"
//! subquery   = "(" query ")"
//! expression = operand { ("default" | "+" | "-" | "*" | "/" | "%" | "^") operand }
//! operand    = "-" operand | "(" expression ")" | number | name | name "(" [expression { "," expression }] ")"
//! ```
//!
//! Keywords ignore case. Spaces around a field's colon are ignored. Inside a value a colon is text, and so is a `-`
//! directly after the colon. In a selector, `or` has the lowest precedence and a missing label is the empty string. In
//! an expression, the precedence rises from `default` through `+ -`, `* / %` and unary `-` to the right-associative
//! `^`.

mod bound;
mod cursor;
mod filter;
mod functions;
mod logsql;
mod quoted;
mod regex;
mod selector;
mod text;
mod time;
mod value;

use vigil_model::Timestamp;

use crate::limits::{QUERY_BYTES_MAX, QUERY_DEPTH_MAX};

pub(crate) use cursor::{ends_name, ends_value, is_keyword, is_name, is_quote};
pub(crate) use functions::{WEEK, is_function};

use crate::common::Meaning;
use crate::other_languages::{LOKI_HINT, Place, is_metric_of_loki, written_here};
use crate::{Case, ParseError, Query};

pub(crate) type Result<T> = std::result::Result<T, ParseError>;

/// Parses a query. Relative times such as `_time:5m` are resolved against `now`.
///
/// Runs in linear time. The text may have at most [`QUERY_BYTES_MAX`] bytes.
pub fn parse(text: &str, now: Timestamp) -> Result<Query> {
    parse_with(text, now, &ParseOptions::default())
}

/// Like [`parse`], for a stored filter of a token, hold, rule or setting. Earlier releases compared any bound that is
/// neither a number nor a time as text, and filters accepted then must still parse.
pub fn parse_stored(text: &str, now: Timestamp) -> Result<Query> {
    parse_with(text, now, &ParseOptions { stored: true, ..ParseOptions::default() })
}

/// Options that adapt the parser to the client's query language.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ParseOptions {
    /// Default case sensitivity of words, phrases, prefixes and substrings that do not use `i(…)` or `c(…)`. VQL is
    /// case-insensitive, LogsQL case-sensitive.
    pub case: Case,
    /// Whether to accept LogsQL-only syntax, and to match words without a field against `_msg`. Such a query must go
    /// through [`logsql::lower`](crate::logsql::lower).
    pub logsql: bool,
    /// See [`parse_stored`].
    pub stored: bool,
}

impl ParseOptions {
    /// The options that match VictoriaLogs.
    pub const LOGSQL: ParseOptions = ParseOptions { case: Case::Exact, logsql: true, stored: false };
}

/// Like [`parse`], with the given options.
pub fn parse_with(text: &str, now: Timestamp, options: &ParseOptions) -> Result<Query> {
    run(Parser { case: options.case, logsql: options.logsql, stored: options.stored, ..Parser::new(text, now) })
}

/// Like [`parse_stored`], and gives the tests outside `search(…)` this meaning.
pub(crate) fn parse_tests_as(meaning: Meaning, text: &str, now: Timestamp) -> Result<Query> {
    run(Parser { stored: true, meaning, ..Parser::new(text, now) })
}

fn run(parser: Parser<'_>) -> Result<Query> {
    let text = parser.text;
    if text.len() > QUERY_BYTES_MAX {
        let message = format!("query of {} bytes; the limit is {QUERY_BYTES_MAX}", text.len());
        return Err(ParseError::new(0..0, message));
    }
    read(parser).map_err(|error| match written_here(Place::Word, first_word(text)) {
        _ if is_metric_of_loki(text) => error.hint(LOKI_HINT),
        Some(here) => error.hint(format!("write {here}")),
        None => error,
    })
}

fn first_word(text: &str) -> &str {
    text.split_whitespace().next().unwrap_or_default()
}

fn read(mut parser: Parser<'_>) -> Result<Query> {
    parser.skip_options();
    let filter = parser.whole_filter()?;
    let pipes = parser.pipes()?;
    if parser.peek().is_some() {
        return parser.fail(parser.here(), "unmatched closing parenthesis", "remove it, or quote it");
    }
    assert!(parser.at == parser.text.len(), "a query is read to its end or refused");
    Ok(Query { time: filter.time_range(), filter, pipes })
}

/// The parser's position and state.
pub(crate) struct Parser<'a> {
    pub(crate) text: &'a str,
    /// Bytes read so far; always at the start of a character.
    pub(crate) at: usize,
    /// Number of open parentheses and negations.
    depth: usize,
    /// Number of regular expressions parsed so far.
    patterns: usize,
    pub(crate) now: Timestamp,
    /// Default case sensitivity.
    case: Case,
    /// See [`ParseOptions::logsql`].
    pub(crate) logsql: bool,
    /// See [`parse_stored`].
    stored: bool,
    meaning: Meaning,
}

impl<'a> Parser<'a> {
    /// Creates a parser at the start of `text`.
    pub(crate) fn new(text: &'a str, now: Timestamp) -> Parser<'a> {
        Parser {
            text,
            at: 0,
            depth: 0,
            patterns: 0,
            now,
            case: Case::Folded,
            logsql: false,
            stored: false,
            meaning: Meaning::Search,
        }
    }

    /// Runs `inner` one level deeper; `from` is where the level was opened.
    pub(crate) fn nested<T>(&mut self, from: usize, inner: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth >= QUERY_DEPTH_MAX {
            let message = format!("nested more than {QUERY_DEPTH_MAX} levels deep");
            return Err(ParseError::new(from..self.at, message).hint("remove some parentheses or NOTs"));
        }
        self.depth += 1;
        let result = inner(self);
        self.depth -= 1;
        result
    }
}
