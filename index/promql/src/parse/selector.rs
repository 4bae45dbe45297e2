//! Parses selectors, and the modifiers `@` and `offset`.

use std::ops::Range;

use vigil_query::ParseError;
use vigil_query::limits::QUERY_REGEXES_MAX;
use vigil_query::logql::{NameList, Whole};

use super::lexer::TokenKind;
use super::{Parser, Result};
use crate::ast::{At, Edges, Expr, ExprKind, Selector, Shift};
use crate::limits::TIME_MS_MAX;
use crate::{LabelMatcher, METRIC_NAME, TextTest};

/// Keywords that cannot be the name of a metric, because they may follow an operator.
const RESERVED: [&str; 6] = ["atan2", "bool", "group_left", "group_right", "ignoring", "on"];

impl Parser<'_> {
    pub(super) fn selector(&mut self) -> Result<Expr> {
        let start = self.offset();
        let matchers = self.name_and_matchers()?;
        if matchers.iter().all(|matcher| matcher.test.holds("")) {
            return Err(ParseError::new(self.since(start), "this selector would match every series")
                .hint(r#"add a metric's name, or a matcher that requires a value, such as job=~".+""#));
        }
        let mut selector = Selector { matchers, range: None, edges: Edges::Plain, shift: Shift::default() };
        if self.next_is("[") && !self.is_subquery_next() {
            self.advance();
            selector.range = Some(self.length()?);
            self.require("]")?;
        }
        while self.shift_modifier(&mut selector.shift)? || self.edges_modifier(&mut selector)? {}
        self.finish(ExprKind::Selector(selector), start)
    }

    /// Parses matchers in braces that select nothing by themselves, so that they may all match the empty string.
    pub(super) fn bare_matchers(&mut self) -> Result<Expr> {
        let start = self.offset();
        if !self.eat("{") {
            return Err(self.unexpected("label matchers in braces"));
        }
        let matchers = self.list("}", Parser::matcher)?;
        let selector = Selector { matchers, range: None, edges: Edges::Plain, shift: Shift::default() };
        self.finish(ExprKind::Selector(selector), start)
    }

    fn name_and_matchers(&mut self) -> Result<Vec<LabelMatcher>> {
        if self.eat("{") {
            return self.list("}", Parser::matcher);
        }
        let start = self.offset();
        let name = self.peek().text;
        if RESERVED.iter().any(|keyword| self.next_is(keyword)) {
            return Err(self
                .unexpected("an expression")
                .hint(format!(r#"write {{"{name}"}} for a metric of this name"#)));
        }
        self.advance();
        let mut matchers = if self.eat("{") { self.list("}", Parser::matcher)? } else { Vec::new() };
        if matchers.iter().any(|matcher| matcher.label == METRIC_NAME) {
            return Err(ParseError::new(self.since(start), "the metric is named both before and inside the braces"));
        }
        matchers.insert(0, name_matcher(name.to_owned()));
        Ok(matchers)
    }

    fn matcher(&mut self) -> Result<LabelMatcher> {
        if (self.second_is(",") || self.second_is("}"))
            && let Some(name) = self.string()
        {
            return Ok(name_matcher(name));
        }
        let label = self.label_name()?;
        let operator = self.peek().text;
        if !["=", "!=", "=~", "!~"].contains(&operator) {
            return Err(self.unexpected("`=`, `!=`, `=~` or `!~`"));
        }
        self.advance();
        let span = self.peek().span.clone();
        let value = self.string().ok_or_else(|| self.unexpected("a quoted value"))?;
        let test = match operator {
            "=" => TextTest::Equal(value),
            "!=" => TextTest::NotEqual(value),
            "=~" => self.regex_test(&value, span, TextTest::Matches, TextTest::Listed)?,
            _ => self.regex_test(&value, span, TextTest::NotMatches, TextTest::NotListed)?,
        };
        Ok(LabelMatcher { label, test })
    }

    /// A list of names is compiled if it can be, since members of earlier releases know no other form.
    fn regex_test(
        &mut self,
        text: &str,
        span: Range<usize>,
        compiled: fn(Whole) -> TextTest,
        listed: fn(NameList) -> TextTest,
    ) -> Result<TextTest> {
        const COMPILED_LIST_BYTES_MAX: usize = 32 * 1024;
        match NameList::parse(text) {
            Some(list) if text.len() > COMPILED_LIST_BYTES_MAX => Ok(listed(list)),
            Some(list) if self.regex_count < QUERY_REGEXES_MAX => {
                Ok(self.compile_regex(text, span).map_or_else(|_| listed(list), compiled))
            }
            _ => self.compile_regex(text, span).map(compiled),
        }
    }

    /// Parses the name of a label, plain or quoted.
    pub(super) fn label_name(&mut self) -> Result<String> {
        let token = self.peek();
        let name = match &token.kind {
            TokenKind::Word if !token.text.contains(':') => token.text.to_owned(),
            TokenKind::String(name) if name.is_empty() => return Err(self.error_at_next("a label needs a name")),
            TokenKind::String(name) => name.clone(),
            _ => return Err(self.unexpected("the name of a label")),
        };
        self.advance();
        Ok(name)
    }

    /// Whether the brackets that open with the next token hold a colon.
    fn is_subquery_next(&self) -> bool {
        self.tokens[self.next..].iter().take_while(|token| token.text != "]").any(|token| token.text == ":")
    }

    /// Parses `anchored` or `smoothed`, if one is next and the selector has none. Returns whether it did.
    fn edges_modifier(&mut self, selector: &mut Selector) -> Result<bool> {
        if selector.edges != Edges::Plain {
            return Ok(false);
        }
        if self.next_is("anchored") && selector.range.is_none() {
            return Err(self.error_at_next("`anchored` must follow a range"));
        }
        let found = [Edges::Anchored, Edges::Smoothed].into_iter().find(|edges| self.eat(edges.keyword()));
        selector.edges = found.unwrap_or(Edges::Plain);
        Ok(found.is_some())
    }

    /// Parses `@` or `offset`, if one is next that `shift` lacks. Returns whether it did.
    pub(super) fn shift_modifier(&mut self, shift: &mut Shift) -> Result<bool> {
        if shift.offset.is_none() && self.eat("offset") {
            shift.offset = Some(self.offset_duration()?);
        } else if shift.at.is_none() && self.eat("@") {
            shift.at = Some(self.at()?);
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn at(&mut self) -> Result<At> {
        for (name, at) in [("start", At::Start), ("end", At::End)] {
            if self.eat_call(name) {
                self.require(")")?;
                return Ok(at);
            }
        }
        let start = self.offset();
        let milliseconds = (self.signed_number("seconds since 1970, `start()` or `end()`")? * 1000.0).round();
        if milliseconds.abs() <= TIME_MS_MAX as f64 {
            Ok(At::Milliseconds(milliseconds as i64))
        } else {
            Err(ParseError::new(self.since(start), "this time is out of range"))
        }
    }
}

fn name_matcher(name: String) -> LabelMatcher {
    LabelMatcher { label: METRIC_NAME.to_owned(), test: TextTest::Equal(name) }
}
