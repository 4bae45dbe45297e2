//! Parses and prints the optional clauses of pipes, in any order: `if (…)`, `from a`, `keep_original_fields`.

use std::fmt;

use super::Name;
use crate::parse::{Parser, Result};
use crate::{Filter, Pattern};

/// A clause that can follow the name of a pipe.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Clause {
    /// `if (level:error)`
    If,
    /// `from message`
    From,
    /// `at message`
    At,
    /// `as line`
    As,
    /// `fields (a, b)`
    Fields,
    /// `result_prefix "x."`
    Prefix,
    /// `keep_original_fields`
    Keep,
    /// `limit 3`
    Limit,
}

/// The clauses parsed so far.
#[derive(Default)]
pub(super) struct Clauses {
    pub(super) only_if: Option<Filter>,
    pub(super) from: Option<String>,
    pub(super) at: Option<String>,
    pub(super) into: Option<String>,
    pub(super) fields: Vec<String>,
    pub(super) prefix: String,
    pub(super) keep_original: bool,
    pub(super) limit: Option<u64>,
    seen: Vec<Clause>,
}

impl Clause {
    /// Returns the clause's keyword.
    fn word(self) -> &'static str {
        match self {
            Clause::If => "if",
            Clause::From => "from",
            Clause::At => "at",
            Clause::As => "as",
            Clause::Fields => "fields",
            Clause::Prefix => "result_prefix",
            Clause::Keep => "keep_original_fields",
            Clause::Limit => "limit",
        }
    }
}

impl Parser<'_> {
    /// Parses any of the `known` clauses. Each may occur only once, including those already in `parsed`.
    pub(super) fn clauses(&mut self, known: &[Clause], parsed: &mut Clauses) -> Result<()> {
        while let Some(clause) = known.iter().find(|clause| self.at_word(clause.word())) {
            let start = self.at;
            self.at += clause.word().len();
            if parsed.seen.contains(clause) {
                let message = format!("`{}` is given twice", clause.word());
                return self.fail(self.since(start), message, "remove one of them");
            }
            parsed.seen.push(*clause);
            self.clause(*clause, parsed)?;
        }
        Ok(())
    }

    fn clause(&mut self, clause: Clause, parsed: &mut Clauses) -> Result<()> {
        match clause {
            Clause::If => parsed.only_if = Some(self.condition()?),
            Clause::From => parsed.from = Some(self.name("the name of a field")?),
            Clause::At => parsed.at = Some(self.name("the name of a field")?),
            Clause::As => parsed.into = Some(self.name("the name of a column")?),
            Clause::Fields => parsed.fields = self.names("the name of a field")?,
            Clause::Prefix => parsed.prefix = self.name("a prefix for the field names")?,
            Clause::Keep => parsed.keep_original = true,
            Clause::Limit => parsed.limit = Some(self.count("limit")?),
        }
        Ok(())
    }

    /// Parses the parenthesized filter after `if`.
    pub(super) fn condition(&mut self) -> Result<Filter> {
        self.skip_space();
        if self.peek() == Some('(') {
            return self.group(None);
        }
        self.fail(self.here(), "`if` takes a filter between parentheses", "write if (level:error)")
    }

    /// Parses an optional `if (filter)`. `if` on its own is a name.
    pub(super) fn eat_condition(&mut self) -> Result<Option<Filter>> {
        let start = self.at;
        if self.eat_word("if") {
            self.skip_space();
            if self.peek() == Some('(') {
                return self.group(None).map(Some);
            }
        }
        self.at = start;
        Ok(None)
    }

    /// Parses a quoted string, keeping its position.
    pub(super) fn literal(&mut self, what: &str, example: &str) -> Result<Literal> {
        self.skip_space();
        let start = self.at;
        match self.quoted()? {
            Some(text) => {
                Ok(Literal { verbatim: self.text[start + 1..self.at - 1] == text, text, start, end: self.at })
            }
            None => self.unquoted(what, example),
        }
    }

    /// Parses a quoted regular expression.
    pub(super) fn regex_literal(&mut self, what: &str, example: &str) -> Result<Pattern> {
        self.skip_space();
        match self.quoted_regex()? {
            Some(pattern) => Ok(pattern),
            None => self.unquoted(what, example),
        }
    }

    fn unquoted<T>(&self, what: &str, example: &str) -> Result<T> {
        self.fail(self.here(), format!("{what} between quotes is missing here"), &format!("write {example}"))
    }
}

/// A quoted string and its position in the query.
pub(super) struct Literal {
    pub(super) text: String,
    /// Whether the string has no escapes.
    verbatim: bool,
    start: usize,
    end: usize,
}

impl Literal {
    /// Returns its span, including the quotes.
    pub(super) fn span(&self) -> std::ops::Range<usize> {
        self.start..self.end
    }

    /// Maps a byte range of the text to a span in the query. Returns the whole span if there are escapes.
    pub(super) fn span_of(&self, part: std::ops::Range<usize>) -> std::ops::Range<usize> {
        if !self.verbatim {
            return self.span();
        }
        let inside = |at: usize| (self.start + 1 + at).min(self.end - 1);
        inside(part.start)..inside(part.end)
    }
}

/// Writes ` if (filter)`.
pub(super) fn write_if(only_if: Option<&Filter>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    only_if.map_or(Ok(()), |filter| write!(f, " if ({filter})"))
}

/// Writes a keyword and a name, such as ` from a`.
pub(super) fn write_named(word: &str, name: Option<&String>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    name.map_or(Ok(()), |name| write!(f, " {word} {}", Name(name)))
}

/// Writes ` limit 3`.
pub(super) fn write_limit(limit: Option<u64>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    limit.map_or(Ok(()), |limit| write!(f, " limit {limit}"))
}

/// Writes ` keep_original_fields`.
pub(super) fn write_keep(keep_original: bool, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    if keep_original { f.write_str(" keep_original_fields") } else { Ok(()) }
}
