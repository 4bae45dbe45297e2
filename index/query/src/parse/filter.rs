//! Parses boolean combinations of filters, and field names.

use super::cursor::{ends_name, ends_value, is_name, is_quote};
use super::{Parser, Result};
use crate::common::{Meaning, is_qualified, with_level_names};
use crate::error::shown;
use crate::other_languages::{Place, wildcard_test, written_here};
use crate::{Field, Filter, ParseError};

impl Parser<'_> {
    /// Parses the query's filter, up to the first pipe. An empty filter matches every event.
    pub(crate) fn whole_filter(&mut self) -> Result<Filter> {
        self.skip_space();
        if matches!(self.peek(), None | Some('|')) {
            return Ok(Filter::All);
        }
        let filter = self.or_chain(None)?;
        match self.peek() {
            Some(')') => self.fail(self.here(), "unmatched closing parenthesis", "remove it, or quote it"),
            _ => Ok(filter),
        }
    }

    /// Parses filters separated by `OR`, up to a `|`, a `)` or the end.
    pub(crate) fn or_chain(&mut self, scope: Option<&Field>) -> Result<Filter> {
        let mut filter = self.and_chain(scope)?;
        while let Some(span) = self.keyword("OR") {
            self.expect_operand(span)?;
            filter = filter.or(self.and_chain(scope)?);
        }
        Ok(filter)
    }

    fn and_chain(&mut self, scope: Option<&Field>) -> Result<Filter> {
        let mut filter = self.unary(scope)?;
        loop {
            if let Some(span) = self.keyword("AND") {
                self.expect_operand(span)?;
            } else if self.at_filter_end() || self.at_keyword("OR") {
                return Ok(filter);
            }
            filter = filter.and(self.unary(scope)?);
        }
    }

    fn unary(&mut self, scope: Option<&Field>) -> Result<Filter> {
        self.skip_space();
        let start = self.at;
        if let Some(span) = self.keyword("NOT") {
            self.expect_operand(span)?;
        } else if !(self.eat("-") || (!["!=", "!~"].iter().any(|sign| self.rest().starts_with(sign)) && self.eat("!")))
        {
            return self.primary(scope);
        } else {
            self.expect_operand(self.since(start))?;
        }
        Ok(self.nested(start, |parser| parser.unary(scope))?.negated())
    }

    fn primary(&mut self, scope: Option<&Field>) -> Result<Filter> {
        if let Some(keyword) = ["AND", "OR"].into_iter().find(|keyword| self.at_keyword(keyword)) {
            let span = self.at..self.at + keyword.len();
            let message = format!("a filter is missing before `{}`", &self.text[span.clone()]);
            return self.fail(span, message, "quote it to search for the word");
        }
        match (self.peek(), scope) {
            (Some('('), _) => self.group(scope),
            (_, Some(field)) => self.atom(field),
            _ if !self.logsql && self.rest().starts_with("search(") => self.search(),
            _ => self.term().map(|filter| self.meaning.apply(filter)),
        }
    }

    /// Parses a test together with its field, if it has one.
    fn term(&mut self) -> Result<Filter> {
        match self.peek() {
            Some('{') => self.selector(),
            Some(quote) if is_quote(quote) => self.of_message(Parser::quoted_term),
            Some('*') => self.of_message(Parser::star_term),
            _ => self.of_message(Parser::plain_term),
        }
    }

    /// Parses `search(…)`, whose filter means everywhere what it means in a search.
    fn search(&mut self) -> Result<Filter> {
        self.eat("search");
        let outer = std::mem::replace(&mut self.meaning, Meaning::Search);
        let filter = self.group(None);
        self.meaning = outer;
        filter.map(Filter::with_common_fields_of_records)
    }

    /// Parses a parenthesized filter.
    pub(crate) fn group(&mut self, scope: Option<&Field>) -> Result<Filter> {
        let open = self.here();
        self.at = open.end;
        self.skip_space();
        if self.logsql && self.eat(")") {
            return Ok(Filter::All);
        }
        if self.peek() == Some(')') {
            return self.fail(open.start..self.at + 1, "empty parentheses", "remove them");
        }
        let filter = self.nested(open.start, |parser| parser.or_chain(scope))?;
        if self.eat(")") {
            return Ok(filter);
        }
        self.fail(open, "this parenthesis is never closed", "add the missing `)`")
    }

    fn keyword(&mut self, upper: &str) -> Option<std::ops::Range<usize>> {
        self.skip_space();
        let start = self.at;
        self.eat_keyword(upper).then(|| self.since(start))
    }

    /// Fails if nothing follows the operator at the span `operator`.
    fn expect_operand(&mut self, operator: std::ops::Range<usize>) -> Result<()> {
        self.skip_space();
        if self.at_filter_end() {
            let message = format!("a filter is missing after `{}`", &self.text[operator.clone()]);
            return self.fail(operator, message, "quote it to search for the word");
        }
        Ok(())
    }

    /// `"a phrase"`, or `"a name":value`.
    fn quoted_term(&mut self) -> Result<Filter> {
        let start = self.at;
        let text = self.quoted()?.expect("the caller saw the quote");
        let field = Field::Named(text);
        if let Some(filter) = self.test_of(&field, start)? {
            return Ok(filter);
        }
        let Field::Named(text) = field else { unreachable!("built three lines above") };
        if text.is_empty() {
            return self.fail(self.since(start), "an empty phrase", "write field:\"\" for events without the field");
        }
        let prefix = self.text_end(&text, start)?;
        Ok(Filter::any(self.text_test(text, prefix)))
    }

    /// Parses `*` (every event), `*text*`, or `*:value` (a test on any field).
    fn star_term(&mut self) -> Result<Filter> {
        if let Some(test) = self.substring(self.case)? {
            return Ok(Filter::any(test));
        }
        let start = self.at;
        self.at += 1;
        let alone = |next: char| ends_value(next) && next != '*' && !is_quote(next);
        if self.rest().starts_with(":*") && self.text[self.at + 2..].chars().next().is_none_or(alone) {
            // Lucene's syntax for matching everything.
            self.at += 2;
            return Ok(Filter::All);
        }
        match self.test_of(&Field::Any, start)? {
            Some(filter) => Ok(filter),
            None => self.lone_star(start).map(|()| Filter::All),
        }
    }

    /// `word`, `name:value`, `name>value`, `/re/`, `=exact` or a function of any field.
    fn plain_term(&mut self) -> Result<Filter> {
        let start = self.at;
        if let Some(name) = self.qualified_name() {
            return self.qualified_term(name, start);
        }
        if let Some(filter) = self.special(None)? {
            return Ok(filter);
        }
        let name = self.run(ends_name);
        if is_name(name) && !self.colons_are_text(name) {
            if let Some(filter) = self.test_of(&Field::Named(name.to_owned()), start)? {
                return Ok(filter);
            }
            self.refuse_single_equals(name, start)?;
        }
        if name.is_empty() && !self.rest().starts_with("::") {
            return self.misplaced();
        }
        self.run(ends_value);
        let text = self.text[start..self.at].to_owned();
        let prefix = self.text_end(&text, start)?;
        Ok(Filter::any(self.text_test(text, prefix)))
    }

    /// Consumes `literal(name)` or `common(name)`, and returns the field name that it stands for.
    pub(crate) fn qualified_name(&mut self) -> Option<String> {
        let rest = self.rest();
        let inside = rest.strip_prefix("literal(").or_else(|| rest.strip_prefix("common("))?;
        let (inner, after) = inside.split_at(inside.find(ends_name)?);
        let whole = &rest[..rest.len() - after.strip_prefix(')')?.len()];
        let name = match whole {
            _ if is_qualified(whole) => whole,
            _ if whole.starts_with("literal(") && is_name(inner) => inner,
            _ => return None,
        };
        self.at += whole.len();
        Some(name.to_owned())
    }

    /// Parses the test after a [qualified name](Parser::qualified_name).
    fn qualified_term(&mut self, name: String, start: usize) -> Result<Filter> {
        let Some(filter) = self.test_of(&Field::Named(name), start)? else {
            return self.fail(self.since(start), "a test is missing after this field", "write literal(level):ERROR");
        };
        Ok(with_level_names(filter))
    }

    /// Whether the colon after `name` is part of the text rather than the end of a field name: `std::io`,
    /// `http://host`, `C:\Windows`.
    fn colons_are_text(&self, name: &str) -> bool {
        let drive = name.len() == 1 && self.rest().starts_with(":\\");
        drive || self.rest().starts_with("::") || self.rest().starts_with("://")
    }

    /// Parses the test after a field name, if there is one.
    fn test_of(&mut self, field: &Field, start: usize) -> Result<Option<Filter>> {
        if self.eat(":") {
            self.skip_space();
            if self.at_filter_end() {
                let message = format!("a value is missing after `{}`", shown(self.text[start..self.at].trim_end()));
                return self.fail(self.since(start), message, "write field:* for events that have the field");
            }
            return self.value(field).map(Some);
        }
        let name_end = self.at;
        self.skip_space();
        // `user : alice`, as in Kibana.
        if self.at > name_end && self.peek() == Some(':') && !self.colons_are_text("") {
            return self.test_of(field, start);
        }
        let is_sign = ["<", ">", "!=", "!~", "=~"].iter().any(|sign| self.rest().starts_with(sign));
        let in_capitals = self.rest().strip_prefix("IN").is_some_and(|rest| rest.trim_start().starts_with(['(', '[']));
        if is_sign || in_capitals || self.lists_values() {
            return self.atom(field).map(Some);
        }
        if self.eat_keyword("NOT") {
            self.skip_space();
            if self.lists_values() {
                return self.atom(field).map(|filter| Some(filter.negated()));
            }
        }
        self.at = name_end;
        Ok(None)
    }

    /// Rejects a `=` after the name, which would otherwise be parsed as a separate filter and match something else.
    fn refuse_single_equals(&mut self, name: &str, start: usize) -> Result<()> {
        let name_end = self.at;
        self.skip_space();
        if self.peek() != Some('=') {
            self.at = name_end;
            return Ok(());
        }
        let sign = if self.rest().starts_with("==") { "==" } else { "=" };
        let span = start..self.at + sign.len();
        self.at = span.end;
        let hint = match (written_here(Place::Field, name), self.equated()) {
            (Some(here), _) => format!("write {here}"),
            (None, Some(value)) if value.starts_with(['<', '>']) => {
                format!("write {}:{}={}", shown(name), &value[..1], shown(&value[1..]))
            }
            (None, Some(value)) => {
                let meant = Filter::field(name, wildcard_test(&value));
                format!("write {meant} for the whole value of a field, or quote the text")
            }
            (None, None) => format!("write {}:=value for the whole value of a field, or quote the text", shown(name)),
        };
        self.fail(span, format!("`{sign}` needs a field before it"), &hint)
    }

    /// Parses the text after a `=`, including stars, if there is one.
    fn equated(&mut self) -> Option<String> {
        self.skip_space();
        let quoted = self.quoted().ok()?;
        quoted.or_else(|| Some(self.run(|c| c != '*' && ends_value(c)).to_owned()).filter(|text| !text.is_empty()))
    }

    /// Returns the error for a character that cannot start a filter.
    fn misplaced(&self) -> Result<Filter> {
        let hint = match self.peek() {
            None => return Err(ParseError::new(self.here(), "a filter is missing here")),
            Some(':' | '=' | '<' | '>' | '!') => "write the name of a field before it, or * for any field",
            Some('[') if self.rest()[1..].trim_start().starts_with("search ") => {
                "a subquery belongs inside in(…): write host:in(level:error | fields host)"
            }
            Some('[') => "a range must follow a field, as in status:[400 TO 499]; quote it to search for it",
            Some(',') => "write AND or OR between filters; quote it to search for it",
            Some(_) => "quote it to search for it",
        };
        self.fail(self.here(), format!("`{}` is not allowed here", &self.text[self.here()]), hint)
    }
}
