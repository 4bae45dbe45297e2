//! Parses a query by recursive descent, and checks the types of each expression as it is built.

mod call;
mod check;
mod duration;
mod expression;
mod lexer;
mod modifiers;
mod number;
mod selector;
mod string;

use std::ops::Range;

use vigil_query::ParseError;
use vigil_query::limits::{PROMQL_BYTES_MAX, QUERY_BYTES_MAX, QUERY_REGEXES_MAX};
use vigil_query::logql::Whole;

use self::lexer::{Token, TokenKind};
use crate::ast::{Expr, ExprKind};
use crate::limits::DEPTH_MAX;
use crate::{LabelMatcher, Position, Query, SyntaxError};

type Result<T> = std::result::Result<T, ParseError>;

/// Characters of a token that a message quotes.
const QUOTE_CHARS_MAX: usize = 40;

impl Query {
    /// Parses a query and checks its types.
    pub fn parse(text: &str) -> std::result::Result<Query, SyntaxError> {
        match root(text) {
            Ok(root) => Ok(Query { text: text.to_owned(), root }),
            Err(detail) => Err(SyntaxError { position: Position::of(text, detail.span.start), detail }),
        }
    }

    /// Parses a series selector without a range or modifiers, such as `up{job="api"}`, and returns its matchers.
    pub fn parse_selector(text: &str) -> std::result::Result<Vec<LabelMatcher>, SyntaxError> {
        let root = Query::parse(text)?.root;
        match *root.kind {
            ExprKind::Selector(selector) if selector.is_plain() => Ok(selector.matchers),
            _ => Err(SyntaxError {
                position: Position::of(text, root.span.start),
                detail: ParseError::new(root.span, r#"expected a series selector, such as up{job="api"}"#),
            }),
        }
    }
}

/// Reads a duration such as `1h30m` outside of a query, and returns its seconds.
pub fn parse_seconds(text: &str) -> Option<f64> {
    number::parse(text)
}

fn root(text: &str) -> Result<Expr> {
    if text.len() > PROMQL_BYTES_MAX || bytes_outside_of_matchers(text) > QUERY_BYTES_MAX {
        let why =
            format!("the query is longer than {QUERY_BYTES_MAX} bytes, or {PROMQL_BYTES_MAX} with its lists of names");
        return Err(ParseError::new(0..0, why));
    }
    let mut parser = Parser { tokens: lexer::tokens(text)?, next: 0, depth: 0, regex_count: 0, duration_terms: 0 };
    let root = parser.expression(0)?;
    if parser.peek().kind != TokenKind::End {
        return Err(parser.unexpected("an operator or the end of the query"));
    }
    Ok(root)
}

struct Parser<'a> {
    tokens: Vec<Token<'a>>,
    /// The index of the next token.
    next: usize,
    /// Expressions that have begun and not ended.
    depth: usize,
    regex_count: usize,
    /// Terms of the current duration expression.
    duration_terms: usize,
}

impl<'a> Parser<'a> {
    fn peek(&self) -> &Token<'a> {
        &self.tokens[self.next]
    }

    /// Whether the token after the next is this symbol or keyword.
    fn second_is(&self, text: &str) -> bool {
        self.tokens.get(self.next + 1).is_some_and(|token| token.text.eq_ignore_ascii_case(text))
    }

    /// Whether the next token is this symbol or keyword. Keywords may have any case.
    fn next_is(&self, text: &str) -> bool {
        self.peek().text.eq_ignore_ascii_case(text)
    }

    /// Consumes the next token, unless it is the end.
    fn advance(&mut self) {
        self.next = (self.next + 1).min(self.tokens.len() - 1);
    }

    /// Consumes this symbol or keyword if it is next.
    fn eat(&mut self, text: &str) -> bool {
        let is_next = self.next_is(text);
        if is_next {
            self.advance();
        }
        is_next
    }

    /// Consumes `name(` if it is next.
    fn eat_call(&mut self, name: &str) -> bool {
        self.second_is("(") && self.eat(name) && self.eat("(")
    }

    fn require(&mut self, symbol: &str) -> Result<()> {
        if self.eat(symbol) { Ok(()) } else { Err(self.unexpected(&format!("`{symbol}`"))) }
    }

    /// Returns the offset of the next token.
    fn offset(&self) -> usize {
        self.peek().span.start
    }

    /// Returns the span from `start` to the end of the last consumed token.
    fn since(&self, start: usize) -> Range<usize> {
        start..self.tokens[self.next.saturating_sub(1)].span.end
    }

    fn unexpected(&self, expected: &str) -> ParseError {
        let found = match self.peek().kind {
            TokenKind::End => "the end of the query".to_owned(),
            TokenKind::String(_) => "a string".to_owned(),
            _ => format!("`{:.QUOTE_CHARS_MAX$}`", self.peek().text),
        };
        self.error_at_next(format!("expected {expected}, found {found}"))
    }

    fn error_at_next(&self, message: impl Into<String>) -> ParseError {
        ParseError::new(self.peek().span.clone(), message)
    }

    /// Parses items up to and including `close`. They are separated by commas, and one may follow the last.
    fn list<T>(&mut self, close: &str, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = Vec::new();
        while !self.eat(close) {
            items.push(item(self)?);
            if !self.eat(",") && !self.next_is(close) {
                return Err(self.unexpected(&format!("`,` or `{close}`")));
            }
        }
        Ok(items)
    }

    /// Builds the expression that began at `start` and has just ended.
    fn finish(&self, kind: ExprKind, start: usize) -> Result<Expr> {
        let expr = Expr::new(kind, self.since(start));
        if expr.height > DEPTH_MAX { Err(too_deep(expr.span)) } else { Ok(expr) }
    }

    fn compile_regex(&mut self, text: &str, span: Range<usize>) -> Result<Whole> {
        self.regex_count += 1;
        if self.regex_count > QUERY_REGEXES_MAX {
            return Err(ParseError::new(span, format!("more than {QUERY_REGEXES_MAX} regular expressions")));
        }
        Whole::with_ascii_classes(text)
            .map_err(|reason| ParseError::new(span, format!("bad regular expression: {reason}")))
    }
}

/// Returns the length of a query without the quoted texts after `=~` and `!~`.
fn bytes_outside_of_matchers(text: &str) -> usize {
    let of_matcher = |after: &str| {
        let mut letters = after.trim_start().chars();
        let quote = letters.next().filter(|quote| "\"'`".contains(*quote))?;
        letters.as_str().find(quote)
    };
    text.len() - text.split('~').skip(1).filter_map(of_matcher).sum::<usize>()
}

fn too_deep(span: Range<usize>) -> ParseError {
    ParseError::new(span, format!("more than {DEPTH_MAX} levels of nested expressions"))
}
