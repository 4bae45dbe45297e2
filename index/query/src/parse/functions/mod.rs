//! The table of function-style filters such as `in(a, b)`, and the parsing of their arguments.

mod case;
mod days;
mod fields;
mod ip;
mod ranges;
mod sets;
mod texts;
mod types;

use std::ops::Range;

use super::cursor::{ends_value, is_quote};
use super::{Parser, Result};
use crate::error::shown;
use crate::other_languages::{Place, written_here};
use crate::pipes::find_function;
use crate::{Field, Filter, ParseError};
use vigil_model::nearest;

pub(crate) use days::WEEK;

/// The syntax of a filter function.
struct Syntax {
    /// The canonical name, followed by aliases.
    names: &'static [&'static str],
    /// Characters that may open the argument list.
    opens: &'static str,
    /// Usage example for hints.
    example: &'static str,
    /// Parses the call, starting at the opening bracket.
    read: fn(&mut Parser<'_>, &Call<'_>) -> Result<Filter>,
}

/// A function call that is being parsed.
struct Call<'c> {
    /// The field before it, if there is one.
    scope: Option<&'c Field>,
    /// Offset of the function name.
    start: usize,
    syntax: &'static Syntax,
}

/// An argument and its span.
type Argument = (String, Range<usize>);

static FUNCTIONS: [Syntax; 22] = [
    case::FOLDED,
    case::EXACT,
    sets::IN,
    sets::ALL,
    sets::ANY,
    texts::EXACT,
    texts::PREFIX,
    texts::REGEX,
    texts::SEQUENCE,
    texts::LIKE,
    texts::CASED_LIKE,
    ranges::RANGE,
    ranges::TEXTS,
    ranges::LENGTHS,
    ip::V4,
    ip::ALL,
    fields::EQUAL,
    fields::LESS,
    fields::LESS_OR_EQUAL,
    types::TYPE,
    days::OF_DAY,
    days::OF_WEEK,
];

impl Call<'_> {
    fn field(&self) -> &Field {
        self.scope.unwrap_or(&Field::Any)
    }

    fn name(&self) -> &'static str {
        self.syntax.names[0]
    }

    /// Fails with the example as the hint.
    fn fail<T>(&self, span: Range<usize>, message: impl Into<String>) -> Result<T> {
        Err(ParseError::new(span, message).hint(format!("write {}", self.syntax.example)))
    }
}

impl Parser<'_> {
    /// Parses a function call, if one is next.
    pub(super) fn filter_function(&mut self, scope: Option<&Field>) -> Result<Option<Filter>> {
        let start = self.at;
        let rest = self.rest();
        let len = rest.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count();
        let (name, after) = rest.split_at(len);
        let Some(open) = after.chars().next() else { return Ok(None) };
        let known = FUNCTIONS.iter().find(|syntax| syntax.names.contains(&name));
        match known {
            Some(syntax) if syntax.opens.contains(open) => self.at += len,
            Some(syntax)
                if syntax.names[0] == "in"
                    && (opens_later(name, after, scope) || (scope.is_some() && self.lists_values())) =>
            {
                self.at += len;
                self.skip_space();
            }
            None if open == '(' && name.starts_with(|c: char| c.is_ascii_alphabetic()) => {
                return Err(unknown(name, start..start + len + 1));
            }
            _ => return Ok(None),
        }
        let syntax = known.expect("the other arms returned");
        let filter = (syntax.read)(self, &Call { scope, start, syntax })?;
        match self.peek() {
            Some(c) if c == '*' || c == '(' || is_quote(c) || !ends_value(c) => {
                let span = start..self.at + c.len_utf8();
                self.fail(span, format!("missing space after `{}`", syntax.names[0]), "put a space between them")
            }
            _ => Ok(Some(filter)),
        }
    }

    /// Whether `in (a, b)` is next. Without a comma, these are the words `in` and `a`.
    pub(super) fn lists_values(&mut self) -> bool {
        let start = self.at;
        let found = (self.eat("in ") || self.eat("IN ")) && {
            self.skip_space();
            self.peek() == Some('(') && matches!(self.range_ahead(), Ok(true))
        };
        self.at = start;
        found
    }

    /// Parses a parenthesized, comma-separated argument list.
    fn filter_arguments(&mut self, call: &Call<'_>) -> Result<Vec<Argument>> {
        let open = self.here();
        self.at = open.end;
        let mut arguments = Vec::new();
        self.skip_space();
        if self.eat(")") {
            return Ok(arguments);
        }
        loop {
            arguments.push(self.filter_argument(call, &open)?);
            self.skip_space();
            if self.eat(")") {
                return Ok(arguments);
            }
            if !self.eat(",") {
                return self.stray(call, open);
            }
            if self.logsql && self.eat_after_space(")") {
                return Ok(arguments);
            }
        }
    }

    /// Parses exactly one argument.
    fn one_argument(&mut self, call: &Call<'_>) -> Result<Argument> {
        match <[Argument; 1]>::try_from(self.filter_arguments(call)?) {
            Ok([argument]) => Ok(argument),
            Err(_) => call.fail(self.since(call.start), format!("`{}` takes one argument", call.name())),
        }
    }

    fn two_arguments(&mut self, call: &Call<'_>) -> Result<[Argument; 2]> {
        match self.filter_arguments(call)?.try_into() {
            Ok(arguments) => Ok(arguments),
            Err(_) => call.fail(self.since(call.start), format!("`{}` takes two arguments", call.name())),
        }
    }

    fn filter_argument(&mut self, call: &Call<'_>, open: &Range<usize>) -> Result<Argument> {
        self.skip_space();
        let start = self.at;
        if let Some(text) = self.quoted()? {
            return Ok((text, self.since(start)));
        }
        let text = self.run(ends_value);
        if !text.is_empty() {
            return Ok((text.to_owned(), self.since(start)));
        }
        match self.peek() {
            Some(',' | ')') => call.fail(self.here(), "an argument is missing here"),
            _ => self.stray(call, open.clone()),
        }
    }

    /// Fails because the next character neither ends nor continues the argument list.
    fn stray<T>(&self, call: &Call<'_>, open: Range<usize>) -> Result<T> {
        match self.peek() {
            None | Some('|') => self.fail(open, "this parenthesis is never closed", "add the missing `)`"),
            Some(c) => call.fail(self.here(), format!("`{c}` is not allowed here: separate arguments with commas")),
        }
    }
}

/// Whether a filter of this name takes arguments.
pub(crate) fn is_function(name: &str) -> bool {
    FUNCTIONS.iter().any(|syntax| syntax.names.contains(&name))
}

/// Whether a set follows `in` after a space. A parenthesis is unambiguous only after an uppercase `IN` that follows a
/// field.
fn opens_later(name: &str, after: &str, scope: Option<&Field>) -> bool {
    let after = after.trim_start();
    after.starts_with('[') || (name == "IN" && scope.is_some() && after.starts_with('('))
}

fn unknown(name: &str, span: Range<usize>) -> ParseError {
    let known = FUNCTIONS.iter().flat_map(|syntax| syntax.names).copied().filter(|known| known.len() > 1);
    let hint = match (written_here(Place::Filter, name), nearest(name, known)) {
        (Some(here), _) => format!("write {here}"),
        _ if find_function(name).is_some() => format!("write | stats {name}(…) to compute it"),
        (None, Some(known)) => format!("did you mean `{known}`?"),
        (None, None) => {
            "put a space between them, quote the text, or write field:(a OR b) for one of several".to_owned()
        }
    };
    ParseError::new(span, format!("`{}(` is not a filter function", shown(name))).hint(hint)
}
