//! Parses duration expressions.

use vigil_query::ParseError;

use super::lexer::TokenKind;
use super::{Parser, Result};
use crate::ast::Operator;
use crate::duration::{Duration, DurationError, QueryTimes};
use crate::limits::DURATION_TERMS_MAX;

/// Computes the milliseconds of a duration.
type Resolve = fn(&Duration, &QueryTimes) -> std::result::Result<i64, DurationError>;

impl Parser<'_> {
    /// Parses a range, or the step of a subquery.
    pub(super) fn length(&mut self) -> Result<Duration> {
        self.checked_duration(|parser| parser.duration(0), Duration::as_length)
    }

    /// Parses what follows `offset`. Outside of parentheses, an operator ends it.
    pub(super) fn offset_duration(&mut self) -> Result<Duration> {
        self.checked_duration(|parser| parser.duration_term(u8::MAX), Duration::as_offset)
    }

    fn checked_duration(&mut self, parse: fn(&mut Self) -> Result<Duration>, resolve: Resolve) -> Result<Duration> {
        let start = self.offset();
        self.duration_terms = 0;
        let duration = parse(self)?;
        if duration.is_constant()
            && let Err(reason) = resolve(&duration, &QueryTimes::default())
        {
            return Err(ParseError::new(self.since(start), reason.to_string()));
        }
        Ok(duration)
    }

    /// Parses a duration whose operators have at least this precedence.
    fn duration(&mut self, precedence_min: u8) -> Result<Duration> {
        let mut left = self.duration_term(precedence_min.max(Operator::POWER.precedence()))?;
        while let Some(operator @ Operator::Common(arithmetic)) = self.operator(precedence_min)
            && !operator.is_comparison()
            && !operator.is_set()
        {
            self.advance();
            let right = self.duration(operator.right_precedence())?;
            left = Duration::Arithmetic(arithmetic, Box::new([left, right]));
        }
        Ok(left)
    }

    /// Parses one operand. A sign also covers the following operators of at least `sign_precedence`.
    fn duration_term(&mut self, sign_precedence: u8) -> Result<Duration> {
        self.duration_terms += 1;
        if self.duration_terms > DURATION_TERMS_MAX {
            return Err(self.error_at_next(format!("more than {DURATION_TERMS_MAX} terms in one duration")));
        }
        if let TokenKind::Number(seconds) = self.peek().kind {
            self.advance();
            return Ok(Duration::Seconds(seconds));
        }
        if self.eat("+") {
            return self.duration(sign_precedence);
        }
        if self.eat("-") {
            return Ok(Duration::Negation(Box::new(self.duration(sign_precedence)?)));
        }
        let duration = if self.eat("(") {
            self.duration(0)?
        } else if self.eat_call("step") {
            Duration::Step
        } else if self.eat_call("range") {
            Duration::Range
        } else if self.eat_call("min_of") {
            Duration::Min(self.two_durations()?)
        } else if self.eat_call("max_of") {
            Duration::Max(self.two_durations()?)
        } else {
            return Err(self.unexpected("a duration such as 5m"));
        };
        self.require(")")?;
        Ok(duration)
    }

    fn two_durations(&mut self) -> Result<Box<[Duration; 2]>> {
        let first = self.duration(0)?;
        self.require(",")?;
        Ok(Box::new([first, self.duration(0)?]))
    }
}
