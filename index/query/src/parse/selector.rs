//! Parses stream selectors: `{app="x", env=~"a.*"}`.

use std::ops::Range;

use super::cursor::{ends_name, ends_value, is_name, is_quote};
use super::value::exact_test;
use super::{Parser, Result};
use crate::stream::may_be_label;
use crate::{FieldTest, Filter, Matcher, NoFields, Pattern};

impl Parser<'_> {
    /// Parses the matchers between braces. Commas and `and` bind more tightly than `or`. An empty selector matches
    /// every event.
    pub(crate) fn selector(&mut self) -> Result<Filter> {
        let open = self.here();
        self.at = open.end;
        self.skip_space();
        if self.eat("}") {
            return Ok(Filter::All);
        }
        let mut some: Option<Filter> = None;
        let mut all = Filter::All;
        loop {
            all = all.and(self.matcher(&open)?);
            self.skip_space();
            if self.eat(",") || self.eat_keyword("AND") {
                self.skip_space();
                if !(self.logsql && self.peek() == Some('}')) {
                    continue;
                }
            }
            let every = std::mem::replace(&mut all, Filter::All);
            some = Some(some.map_or_else(|| every.clone(), |some| some.or(every.clone())));
            if self.eat("}") {
                return Ok(some.unwrap_or(Filter::All));
            }
            if !self.eat_keyword("OR") {
                return self.unclosed_selector(open);
            }
        }
    }

    /// `label="value"`, `label!="value"`, `label=~"re"`, `label!~"re"`.
    fn matcher(&mut self, open: &Range<usize>) -> Result<Filter> {
        self.skip_space();
        let start = self.at;
        let label = self.label(open)?;
        self.skip_space();
        let signs = &["=~", "!~", "!=", "=", "in", "not_in"][..if self.logsql { 6 } else { 4 }];
        let sign = signs.iter().copied().find(|sign| self.eat(sign));
        let Some(sign) = sign else {
            let message = "a label is compared by `=`, `!=`, `=~` or `!~`";
            return self.fail(start..self.here().end, message, "write {app=\"x\", env=~\"a.*\"}");
        };
        let filter = match sign {
            "=~" | "!~" => self.label_regex(&label)?,
            "in" | "not_in" => self.label_set(&label)?,
            _ => self.label_text(&label)?,
        };
        // For pushed events, only stream labels count; any other field is treated as empty.
        let filter = match self.logsql {
            true if Matcher::new(&filter).matches(&NoFields) => filter.or(may_be_label(&label).negated()),
            true => filter.and(may_be_label(&label)),
            false => filter,
        };
        Ok(if sign.starts_with(['!', 'n']) { filter.negated() } else { filter })
    }

    fn label(&mut self, open: &Range<usize>) -> Result<String> {
        let start = self.at;
        if let Some(label) = self.quoted()? {
            return Ok(label);
        }
        let label = self.run(|c| ends_name(c) || c == '~');
        if is_name(label) {
            return Ok(label.to_owned());
        }
        match label.is_empty() && self.peek().is_none() {
            true => self.unclosed_selector(open.clone()),
            false => self.fail(start..self.here().end.max(self.at), "a label is missing here", "write {app=\"x\"}"),
        }
    }

    /// Parses an exact value. A missing label counts as empty.
    fn label_text(&mut self, label: &str) -> Result<Filter> {
        self.skip_space();
        let start = self.at;
        let text = self.text_or_quoted()?;
        self.untouched_label(start)?;
        Ok(Filter::field(label, exact_test(text, false)))
    }

    /// `(a, "b")`, or `(*)` for any value.
    fn label_set(&mut self, label: &str) -> Result<Filter> {
        if !self.eat_after_space("(") {
            return self.fail(self.here(), "the list must be in parentheses here", "write {app in (a, b)}");
        }
        if self.eat_after_space("*)") {
            return Ok(Filter::All);
        }
        let mut tests = Vec::new();
        while !self.eat_after_space(")") {
            tests.push(self.label_text(label)?);
            self.eat_after_space(",");
        }
        Ok(Filter::Or(tests))
    }

    /// Parses a regex that must match the whole value. A missing label counts as empty.
    fn label_regex(&mut self, label: &str) -> Result<Filter> {
        self.skip_space();
        if !self.peek().is_some_and(is_quote) {
            return self.fail(self.here(), "the regular expression must be quoted here", "write {app=~\"a.*\"}");
        }
        let written = self.written_pattern()?;
        let pattern = self.compiled(&written, Pattern::whole)?;
        let of_empty = pattern.regex().is_match("");
        let found = Filter::field(label, FieldTest::Regex(pattern));
        Ok(if of_empty { found.or(Filter::field(label, FieldTest::Empty)) } else { found })
    }

    fn untouched_label(&self, start: usize) -> Result<()> {
        match self.peek() {
            Some(c) if c == '*' || is_quote(c) || !ends_value(c) => {
                let hint = "write {app=~\"a.*\"} for a part of the value";
                self.fail(start..self.at + c.len_utf8(), "a label value must be a complete string", hint)
            }
            _ => Ok(()),
        }
    }

    fn unclosed_selector<T>(&self, open: Range<usize>) -> Result<T> {
        match self.peek() {
            None | Some('|') => self.fail(open, "this selector is never closed", "add the missing `}`"),
            _ => self.fail(self.here(), "a comma is missing between labels", "write {app=\"x\", env=\"y\"}"),
        }
    }
}
