//! Parses TraceQL by recursive descent, and checks types on the way.

mod expression;
mod lexer;
mod metrics;
mod pipeline;

use std::ops::Range;

use vigil_query::ParseError;
use vigil_query::limits::{QUERY_BYTES_MAX, QUERY_DEPTH_MAX};

use self::lexer::{Token, TokenKind};
use crate::limits::PARTS_MAX;
use crate::{Attribute, Measurement, Query};

type Result<T> = std::result::Result<T, ParseError>;

/// Parses a query.
pub fn parse(text: &str) -> Result<Query> {
    let mut parser = Parser::new(text)?;
    let query = match parser.has_metrics_function() {
        true => Query::Metrics(parser.metrics_query()?),
        false => Query::Search(parser.pipeline()?),
    };
    parser.skip_hints()?;
    parser.end()?;
    Ok(query)
}

/// Parses the name of an attribute or intrinsic, such as `span.http.method`.
pub fn parse_attribute(text: &str) -> Result<Attribute> {
    let mut parser = Parser::new(text)?;
    let attribute = parser.attribute()?;
    parser.end()?;
    Ok(attribute)
}

struct Parser<'a> {
    text: &'a str,
    tokens: Vec<Token>,
    /// The index of the next token.
    at: usize,
    depth: usize,
    parts: usize,
    patterns: usize,
    measurements: Vec<Measurement>,
}

impl<'a> Parser<'a> {
    fn new(text: &'a str) -> Result<Parser<'a>> {
        if text.len() > QUERY_BYTES_MAX {
            return Err(ParseError::new(0..0, format!("the query is longer than {QUERY_BYTES_MAX} bytes")));
        }
        let tokens = lexer::tokens(text)?;
        Ok(Parser { text, tokens, at: 0, depth: 0, parts: 0, patterns: 0, measurements: Vec::new() })
    }

    fn token(&self) -> &Token {
        &self.tokens[self.at]
    }

    /// Returns the remaining tokens as they were written.
    fn ahead(&self) -> impl Iterator<Item = &'a str> {
        self.tokens[self.at..].iter().map(|token| &self.text[token.span.clone()])
    }

    fn peek(&self) -> &'a str {
        &self.text[self.token().span.clone()]
    }

    fn position(&self) -> usize {
        self.token().span.start
    }

    /// Returns the range from `start` to the end of the last token that was read.
    fn since(&self, start: usize) -> Range<usize> {
        start..self.tokens[self.at - 1].span.end
    }

    fn eat(&mut self, wanted: &str) -> bool {
        let is_found = self.peek() == wanted;
        self.at += usize::from(is_found);
        is_found
    }

    /// Reads one of the table's tokens, and returns its meaning.
    fn eat_any<T: Copy>(&mut self, table: &[(&str, T)]) -> Option<T> {
        table.iter().find(|(written, _)| self.eat(written)).map(|(_, meaning)| *meaning)
    }

    fn expect(&mut self, wanted: &str) -> Result<()> {
        if self.eat(wanted) { Ok(()) } else { Err(self.expected(&format!("`{wanted}`"))) }
    }

    fn expected(&self, what: &str) -> ParseError {
        self.error(format!("expected {what}"))
    }

    fn error(&self, message: String) -> ParseError {
        ParseError::new(self.token().span.clone(), message)
    }

    fn end(&self) -> Result<()> {
        match self.token().kind {
            TokenKind::End => Ok(()),
            _ => Err(self.expected("the end of the query")),
        }
    }

    /// Reads one part of the tree. All recursion and repetition passes through here, which bounds the tree.
    fn part<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.parts += 1;
        self.depth += 1;
        if self.parts > PARTS_MAX {
            return Err(self.error(format!("the query has more than {PARTS_MAX} parts")));
        }
        if self.depth > QUERY_DEPTH_MAX {
            return Err(self.error(format!("the query is nested more than {QUERY_DEPTH_MAX} levels deep")));
        }
        let part = read(self)?;
        self.depth -= 1;
        Ok(part)
    }

    fn parenthesized<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.expect("(")?;
        let inner = self.part(read)?;
        self.expect(")")?;
        Ok(inner)
    }

    /// Reads one or more items with commas between them.
    fn list<T>(&mut self, read: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![read(self)?];
        while self.eat(",") {
            items.push(self.part(&read)?);
        }
        Ok(items)
    }

    fn attribute(&mut self) -> Result<Attribute> {
        let TokenKind::Attribute(attribute) = self.token().kind.clone() else {
            return Err(self.expected("an attribute, such as `name` or `span.http.method`"));
        };
        self.at += 1;
        Ok(attribute)
    }

    fn attributes(&mut self) -> Result<Vec<Attribute>> {
        self.parenthesized(|parser| parser.list(Self::attribute))
    }

    /// Skips `with (sample=true, most_recent=true)`: results are always exact and the most recent.
    fn skip_hints(&mut self) -> Result<()> {
        if self.eat("with") {
            self.parenthesized(|parser| parser.list(Self::skip_hint))?;
        }
        Ok(())
    }

    fn skip_hint(&mut self) -> Result<()> {
        if !matches!(self.token().kind, TokenKind::Word) {
            return Err(self.expected("the name of a hint"));
        }
        self.at += 1;
        self.expect("=")?;
        self.expression().map(drop)
    }
}
