//! Parses and prints the names of fields and columns in pipes.

use std::fmt;

use crate::common::is_qualified;
use crate::parse::{Parser, Result, ends_name, is_name, is_quote};

/// Keywords in name lists, which need quotes when used as names.
const RESERVED: [&str; 4] = ["as", "asc", "by", "desc"];

/// Prints a name, quoted if necessary.
pub(crate) struct Name<'a>(pub(crate) &'a str);

impl fmt::Display for Name<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plain = is_name(self.0) && !is_reserved(self.0) || is_qualified(self.0);
        if plain { f.write_str(self.0) } else { crate::print::quoted(self.0, f) }
    }
}

/// Prints a name that may be or end in `*`.
struct Wildcard<'a>(&'a str);

impl fmt::Display for Wildcard<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.strip_suffix('*') {
            Some(start) if start.is_empty() || (is_name(start) && !is_reserved(start)) => write!(f, "{start}*"),
            _ => Name(self.0).fmt(f),
        }
    }
}

/// Writes a comma-separated list of names.
pub(super) fn write_list(names: &[String], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write_separated(names.iter().map(|name| Name(name)), f)
}

/// Like [`write_list`], for names that may end in `*`.
pub(super) fn write_wildcards(names: &[String], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write_separated(names.iter().map(|name| Wildcard(name)), f)
}

/// Writes `a as b, c as d`.
pub(super) fn write_renamed(pairs: &[(String, String)], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for (n, (from, into)) in pairs.iter().enumerate() {
        let comma = if n > 0 { ", " } else { "" };
        write!(f, "{comma}{} as {}", Name(from), Name(into))?;
    }
    Ok(())
}

/// Writes `word` followed by ` (a, b)`.
pub(super) fn write_enclosed(word: &str, names: &[String], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, "{word} (")?;
    write_list(names, f)?;
    f.write_str(")")
}

fn write_separated<T: fmt::Display>(items: impl Iterator<Item = T>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for (n, item) in items.enumerate() {
        let comma = if n > 0 { ", " } else { "" };
        write!(f, "{comma}{item}")?;
    }
    Ok(())
}

fn is_reserved(name: &str) -> bool {
    RESERVED.iter().any(|word| word.eq_ignore_ascii_case(name))
}

impl Parser<'_> {
    /// Parses a name: plain, quoted, or a function's column such as `sum(bytes)`.
    pub(super) fn name(&mut self, what: &str) -> Result<String> {
        self.skip_space();
        let start = self.at;
        if let Some(name) = self.quoted()?.or_else(|| self.qualified_name()) {
            return Ok(name);
        }
        let name = self.run(ends_name);
        if name.is_empty() || is_reserved(name) {
            let span = if name.is_empty() { self.here() } else { self.since(start) };
            let hint = "write a name, and quote it if it has spaces or special characters";
            return self.fail(span, format!("{what} is missing here"), hint);
        }
        if self.peek() == Some('(') {
            self.at = start;
            return self.nested(start, Parser::function).map(|(_, column)| column);
        }
        Ok(name.to_owned())
    }

    /// Parses a name that may end in a star: `a*` matches by prefix, `*` matches every field.
    fn wildcard(&mut self, what: &str) -> Result<String> {
        self.skip_space();
        let lone = self.peek() == Some('*');
        let quoted = self.peek().is_some_and(is_quote);
        let mut name = if lone { String::new() } else { self.name(what)? };
        let star = self.at;
        if !quoted && self.eat("*") {
            name.push('*');
            if self.peek().is_some_and(|c| !ends_name(c) || c == '*') {
                let hint = "search for the start of a name, or quote it";
                return self.fail(star..star + 1, "`*` is only allowed at the end of a name", hint);
            }
        }
        Ok(name)
    }

    /// Parses a name, which in LogsQL may end in a star.
    pub(super) fn name_or_wildcard(&mut self, what: &str) -> Result<String> {
        if self.logsql { self.wildcard(what) } else { self.name(what) }
    }

    /// Parses comma-separated names, optionally in parentheses.
    pub(super) fn names(&mut self, what: &str) -> Result<Vec<String>> {
        self.listed(|parser| parser.name(what))
    }

    /// Like [`names`](Self::names), but each may end in a star.
    pub(super) fn wildcards(&mut self, what: &str) -> Result<Vec<String>> {
        self.listed(|parser| parser.wildcard(what))
    }

    /// Like [`wildcards`](Self::wildcards), where only another pipe may follow.
    pub(super) fn only_wildcards(&mut self, pipe: &str) -> Result<Vec<String>> {
        let names = self.wildcards("the name of a field")?;
        self.skip_space();
        match self.peek() {
            Some(c) if is_quote(c) || !ends_name(c) => {
                self.fail(self.here(), "a comma is missing between names", &format!("write {pipe} host, message"))
            }
            _ => Ok(names),
        }
    }

    /// Parses `by (a, b)`. `by` is optional.
    pub(super) fn by(&mut self, what: &str) -> Result<Vec<String>> {
        self.eat_word("by");
        self.names(what)
    }

    /// `a as b, c as d`.
    pub(super) fn renamed(&mut self) -> Result<Vec<(String, String)>> {
        self.listed(|parser| {
            let from = parser.name_or_wildcard("the name of a field")?;
            parser.eat_word("as");
            Ok((from, parser.name_or_wildcard("the new name")?))
        })
    }

    /// Parses comma-separated items, optionally in parentheses.
    pub(super) fn listed<T>(&mut self, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        self.skip_space();
        let open = self.here();
        let enclosed = self.eat("(");
        let mut items = vec![item(self)?];
        while self.eat_after_space(",") && !(self.logsql && enclosed && self.at_item_end()) {
            items.push(item(self)?);
        }
        if enclosed && !self.eat_after_space(")") {
            return self.fail(open, "this parenthesis is never closed", "add the missing `)`");
        }
        Ok(items)
    }

    pub(crate) fn eat_after_space(&mut self, wanted: &str) -> bool {
        self.skip_space();
        self.eat(wanted)
    }

    /// Consumes `word` if it is the next whole word, ignoring case.
    pub(super) fn eat_word(&mut self, word: &str) -> bool {
        let found = self.at_word(word);
        if found {
            self.at += word.len();
        }
        found
    }

    /// Whether `word` is the next whole word, ignoring case.
    pub(super) fn at_word(&mut self, word: &str) -> bool {
        self.skip_space();
        let start = self.at;
        let found = self.run(ends_name).eq_ignore_ascii_case(word);
        self.at = start;
        found
    }

    /// Whether the current item ends here: at a comma, a pipe, a parenthesis or the end of the query.
    pub(super) fn at_item_end(&mut self) -> bool {
        self.skip_space();
        matches!(self.peek(), None | Some(',' | '|' | ')'))
    }
}
