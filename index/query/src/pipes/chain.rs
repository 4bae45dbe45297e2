//! Parses the chain of pipes that follows the filter, with hints for unknown pipes.

use std::ops::Range;

use vigil_model::nearest;

use super::{PIPES, Read, functions, stats};
use crate::error::shown;
use crate::limits::PIPES_MAX;
use crate::other_languages::{Place, written_here};
use crate::parse::{Parser, Result, ends_name, is_quote};
use crate::{Case, FieldTest, Filter, ParseError, Pattern, Pipe, columns};

/// Pipes that LogsQL does not have. There, such a word after `|` is a filter.
const VQL_ONLY: [&str; 2] = ["patterns", "anomaly"];

impl Parser<'_> {
    /// Parses all pipes, up to the end of the query or its closing `)`.
    pub(crate) fn pipes(&mut self) -> Result<Vec<Pipe>> {
        let mut pipes = Vec::new();
        loop {
            self.skip_space();
            let bar = self.here();
            if self.eat("|") {
                self.pipe(bar.clone(), &mut pipes)?;
                if pipes.len() > PIPES_MAX {
                    return self.fail(bar, format!("more than {PIPES_MAX} pipes"), "join some of them");
                }
            } else if matches!(self.peek(), None | Some(')')) {
                columns::resolve(&mut pipes);
                return Ok(pipes);
            } else {
                let message = format!("`{}` is not allowed here", &self.text[bar.clone()]);
                return self.fail(
                    bar,
                    message,
                    "the next pipe begins with `|`; names with special characters need quotes",
                );
            }
        }
    }

    /// Parses the pipe after a `|` and appends it to `pipes`.
    fn pipe(&mut self, bar: Range<usize>, pipes: &mut Vec<Pipe>) -> Result<()> {
        self.skip_space();
        let start = self.at;
        let name = self.run(ends_name);
        let is_grouped = self.logsql && (name == "by" || name.is_empty() && self.at_grouped_stats());
        if is_grouped || self.peek() == Some('(') && self.find_function(name).is_some() {
            // `stats` may be omitted before a function.
            self.at = start;
            pipes.push(stats::parse(self)?);
            return Ok(());
        }
        let is_search_word = self.logsql && VQL_ONLY.iter().any(|pipe| pipe.eq_ignore_ascii_case(name));
        match PIPES.iter().find(|syntax| syntax.is_named(name) && !is_search_word).map(|syntax| &syntax.read) {
            Some(Read::One(read)) => pipes.push(read(self)?),
            Some(Read::Several(read)) => pipes.extend(read(self)?),
            None if self.logsql => match self.logsql_pipe(name)? {
                Some(pipe) => pipes.push(pipe),
                None => pipes.push(self.bare_filter(name, start)?),
            },
            None if name.is_empty() && self.peek() == Some('|') => {
                return self.fail(bar.start..self.at + 1, "`||` is not a pipe", "write OR between filters");
            }
            None if name == "~" || name.is_empty() && self.peek() == Some('=') => {
                let hint = self.line_filter_hint(name == "~");
                return self.fail(bar, "expected the name of a pipe", &hint);
            }
            None if name.is_empty() && self.peek().is_some_and(is_quote) => {
                let hint = "write | where \"timeout\" for a text, or | where NOT \"debug\" to leave one out";
                return self.fail(bar, "expected the name of a pipe", hint);
            }
            None if name.is_empty() && self.peek() == Some('>') => {
                let hint = "write | where message:like(\"* failed\"), or | extract \"<user> failed\" for its parts";
                return self.fail(bar, "expected the name of a pipe", hint);
            }
            None if name.is_empty() => return self.fail(bar, "a pipe is missing after `|`", PIPES_HINT),
            None => {
                let error = unknown_pipe(name, self.since(start));
                return Err(match self.filter_hint(start) {
                    Some(hint) => error.hint(hint),
                    None => error,
                });
            }
        }
        Ok(())
    }

    /// Whether a grouped function such as `(host) count()` is next.
    fn at_grouped_stats(&mut self) -> bool {
        let start = self.at;
        // Look ahead only as far as the function name: parsing the whole pipe twice would double the time for each
        // level of nested queries.
        let found = stats::groups(self).is_ok() && {
            self.skip_space();
            let name = self.run(ends_name);
            self.peek() == Some('(') && self.find_function(name).is_some()
        };
        self.at = start;
        found
    }

    /// LogsQL allows omitting `filter`. A single word is more likely a misspelt pipe.
    fn bare_filter(&mut self, name: &str, start: usize) -> Result<Pipe> {
        if !name.is_empty() && !self.rest().trim_start().starts_with(':') && !name.starts_with('-') {
            return Err(unknown_pipe(name, self.since(start)));
        }
        self.at = start;
        self.or_chain(None).map(Pipe::Where)
    }

    /// Returns the hint for Loki's line filters, `|= "text"` and `|~ "expression"`.
    fn line_filter_hint(&mut self, is_regex: bool) -> String {
        self.eat("=");
        self.skip_space();
        let text = self.quoted().ok().flatten().unwrap_or_default();
        let test = match (text.is_empty(), is_regex) {
            (true, true) => return "write | where ~\"time.?out\"".to_owned(),
            (true, false) => return "write | where *timeout*".to_owned(),
            (false, true) => Pattern::new(&text).ok().map(FieldTest::Regex),
            (false, false) => Some(FieldTest::Substring(text, Case::Folded)),
        };
        test.map_or_else(|| PIPES_HINT.to_owned(), |test| format!("write | where {}", Filter::any(test)))
    }

    /// Returns the hint for a filter used as a pipe, such as `| status > 499`. The filter starts at `start`, and the
    /// parser is at its operator.
    fn filter_hint(&mut self, start: usize) -> Option<String> {
        self.skip_space();
        let has_sign = [":", "=", "<", ">", "!", "in ", "IN "].iter().any(|sign| self.rest().starts_with(sign));
        if !has_sign {
            return None;
        }
        self.at = start;
        match self.or_chain(None) {
            Ok(_) => Some(format!("write | where {}", shown(self.text[start..self.at].trim_end()))),
            Err(error) => error.hint?.strip_prefix("write ").map(|meant| format!("write | where {meant}")),
        }
    }
}

/// The fallback hint for an unknown pipe.
const PIPES_HINT: &str = "write where, stats, sort, limit, fields, extract, math or another pipe of the guide to VQL";

fn unknown_pipe(name: &str, span: Range<usize>) -> ParseError {
    let known = PIPES.iter().flat_map(|syntax| syntax.names).copied();
    let hint = match (written_here(Place::Pipe, name), nearest(name, known)) {
        (Some(here), _) => format!("write | {here}"),
        _ if functions::find(name).is_some() => format!("write {name}(…) to compute it"),
        (None, Some(known)) => format!("did you mean `{known}`?"),
        (None, None) => PIPES_HINT.to_owned(),
    };
    ParseError::new(span, format!("unknown pipe `{}`", shown(name))).hint(hint)
}
