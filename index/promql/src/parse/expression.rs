//! Parses operators, literals and subqueries.

use vigil_query::ParseError;

use super::lexer::TokenKind;
use super::{Parser, Result, check, too_deep};
use crate::ValueType;
use crate::ast::{Aggregator, Binary, Expr, ExprKind, Operator, Shift, Subquery};
use crate::limits::DEPTH_MAX;

impl Parser<'_> {
    /// Parses an expression whose operators have at least this precedence.
    pub(super) fn expression(&mut self, precedence_min: u8) -> Result<Expr> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(too_deep(self.peek().span.clone()));
        }
        let start = self.offset();
        let mut expr = if self.next_is("-") || self.next_is("+") { self.signed() } else { self.operand() }?;
        while let Some(operator) = self.operator(precedence_min) {
            expr = self.binary(expr, operator, start)?;
        }
        self.depth -= 1;
        Ok(expr)
    }

    /// Returns the next token as an operator, if it is one of at least this precedence.
    pub(super) fn operator(&self, precedence_min: u8) -> Option<Operator> {
        Operator::named(self.peek().text).filter(|operator| operator.precedence() >= precedence_min)
    }

    fn binary(&mut self, left: Expr, operator: Operator, start: usize) -> Result<Expr> {
        let operator_span = self.peek().span.clone();
        self.advance();
        let modifiers = self.operator_modifiers()?;
        let right = self.expression(operator.right_precedence())?;
        let binary = Binary { left, operator, modifiers, right };
        check::binary(&binary, operator_span)?;
        self.finish(ExprKind::Binary(binary), start)
    }

    /// Parses an operand with a sign. Only `^` binds more tightly than a sign.
    fn signed(&mut self) -> Result<Expr> {
        let start = self.offset();
        let sign = self.peek().text;
        self.advance();
        let inner = self.expression(Operator::POWER.precedence())?;
        check::operand(&inner, sign)?;
        if sign == "-" { self.finish(ExprKind::Negation(inner), start) } else { Ok(inner) }
    }

    fn operand(&mut self) -> Result<Expr> {
        let start = self.offset();
        let mut expr = self.primary()?;
        while self.next_is("[") {
            expr = self.subquery(expr, start)?;
        }
        if ["offset", "@", "anchored", "smoothed"].iter().any(|modifier| self.next_is(modifier)) {
            return Err(self.misplaced_modifier());
        }
        Ok(expr)
    }

    fn misplaced_modifier(&self) -> ParseError {
        let modifier = self.peek().text;
        let takes_subquery = self.next_is("offset") || self.next_is("@");
        let place = if takes_subquery { "a selector or a subquery" } else { "a selector" };
        self.error_at_next(format!("`{modifier}` must directly follow {place}, and only once"))
    }

    fn primary(&mut self) -> Result<Expr> {
        if self.eat("(") {
            let inner = self.expression(0)?;
            self.require(")")?;
            return Ok(inner);
        }
        let start = self.offset();
        if let Some(literal) = self.literal() {
            return self.finish(literal, start);
        }
        let is_word = self.peek().kind == TokenKind::Word;
        let has_arguments = self.second_is("(");
        match Aggregator::named(self.peek().text) {
            Some(aggregator) if has_arguments || self.second_is("by") || self.second_is("without") => {
                self.aggregation(aggregator)
            }
            _ if is_word && has_arguments => self.call(),
            _ if is_word || self.next_is("{") => self.selector(),
            _ => Err(self.unexpected("an expression")),
        }
    }

    fn literal(&mut self) -> Option<ExprKind> {
        self.unsigned_number().map(ExprKind::Number).or_else(|| self.string().map(ExprKind::String))
    }

    /// Consumes a string if it is next.
    pub(super) fn string(&mut self) -> Option<String> {
        let TokenKind::String(text) = self.peek().kind.clone() else { return None };
        self.advance();
        Some(text)
    }

    fn unsigned_number(&mut self) -> Option<f64> {
        let number = match self.peek().kind {
            TokenKind::Number(number) => number,
            _ if self.next_is("inf") => f64::INFINITY,
            _ if self.next_is("nan") => f64::NAN,
            _ => return None,
        };
        self.advance();
        Some(number)
    }

    /// Parses a number with an optional sign.
    pub(super) fn signed_number(&mut self, expected: &str) -> Result<f64> {
        let is_negative = !self.eat("+") && self.eat("-");
        let number = self.unsigned_number().ok_or_else(|| self.unexpected(expected))?;
        Ok(if is_negative { -number } else { number })
    }

    fn subquery(&mut self, inner: Expr, start: usize) -> Result<Expr> {
        let bracket = self.offset();
        self.require("[")?;
        let range = self.length()?;
        if self.next_is("]") {
            return Err(ParseError::new(self.since(bracket), "a range must directly follow a metric's name or labels")
                .hint("put it before `offset` and `@`, or add a colon for a subquery, as in [5m:]"));
        }
        self.require(":")?;
        let step = if self.next_is("]") { None } else { Some(self.length()?) };
        self.require("]")?;
        check::has_type(&inner, ValueType::InstantVector, "a subquery")?;
        let mut shift = Shift::default();
        while self.shift_modifier(&mut shift)? {}
        self.finish(ExprKind::Subquery(Subquery { inner, range, step, shift }), start)
    }
}
