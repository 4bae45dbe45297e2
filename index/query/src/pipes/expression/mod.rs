//! Parses `math` expressions such as `-a ^ 2 + round(b, 10) default 0`.
//!
//! ```text
//! loose   = tight { ("default" | "+" | "-" | "*" | "/" | "%") tight }      loosest first, from left to right
//! tight   = "-" tight | power                    power = operand [ "^" tight ]
//! operand = "(" loose ")" | number | field | function "(" loose { "," loose } ")"
//! ```

mod call;
mod operator;
mod write;

use super::functions;
use crate::error::shown;
use crate::limits::QUERY_DEPTH_MAX;
use crate::parse::{Parser, Result, is_quote};
use crate::{Expression, MathOperator, Number};

/// Keywords of expressions, which need quotes when used as names.
const RESERVED: [&str; 2] = ["as", "default"];

/// An expression and its depth, which is limited so that recursive walks cannot overflow the stack.
struct Built {
    expression: Expression,
    depth: usize,
}

impl Built {
    fn leaf(expression: Expression) -> Built {
        Built { expression, depth: 1 }
    }
}

/// Whether `text` is valid as an unquoted field name in an expression, where `-` and `/` are operators.
fn is_plain(text: &str) -> bool {
    text.starts_with(begins_name)
        && !text.contains(ends_plain)
        && !RESERVED.iter().any(|word| word.eq_ignore_ascii_case(text))
}

fn begins_name(c: char) -> bool {
    c.is_alphabetic() || matches!(c, '_' | '@' | '$')
}

fn ends_plain(c: char) -> bool {
    !(c.is_alphanumeric() || matches!(c, '_' | '@' | '$' | '.'))
}

impl Parser<'_> {
    /// Parses the longest possible expression.
    pub(crate) fn expression(&mut self) -> Result<Expression> {
        self.loose(0).map(|built| built.expression)
    }

    /// Parses operators with at least the precedence `level`.
    fn loose(&mut self, level: u8) -> Result<Built> {
        self.skip_space();
        let start = self.at;
        let mut left = self.tight()?;
        while let Some((operator, own)) = self.operator(level) {
            let right = self.loose(own + 1)?;
            left = self.joined(start, left, operator, right)?;
        }
        Ok(left)
    }

    fn tight(&mut self) -> Result<Built> {
        self.skip_space();
        let start = self.at;
        if !self.eat("-") {
            return self.power();
        }
        self.skip_space();
        let literal = self.at_number();
        let inner = self.nested(start, Parser::tight)?;
        match inner.expression {
            Expression::Number(number) if literal => Ok(Built::leaf(Expression::Number(-number))),
            Expression::Integer(number) if literal => Ok(Built::leaf(Expression::Integer(-number))),
            expression => self.deeper(start, inner.depth, Expression::Negate(Box::new(expression))),
        }
    }

    fn power(&mut self) -> Result<Built> {
        let start = self.at;
        let base = self.operand()?;
        if !self.eat_after_space("^") {
            return Ok(base);
        }
        let exponent = self.nested(start, Parser::tight)?;
        self.joined(start, base, MathOperator::Power, exponent)
    }

    fn operand(&mut self) -> Result<Built> {
        self.skip_space();
        let start = self.at;
        match self.peek() {
            Some('(') => self.enclosed(),
            Some(c) if is_quote(c) => {
                let name = self.quoted()?.expect("a quote stands here");
                Ok(Built::leaf(Expression::Field(name)))
            }
            _ if self.at_number() => self.literal_number(),
            Some(c) if begins_name(c) => self.named(start),
            _ => self.fail(self.here(), "a number or a field is missing here", "write math bytes / 1024 as kib"),
        }
    }

    fn enclosed(&mut self) -> Result<Built> {
        let open = self.here();
        self.at = open.end;
        let inner = self.nested(open.start, |parser| parser.loose(0))?;
        if self.eat_after_space(")") {
            return Ok(inner);
        }
        self.fail(open, "this parenthesis is never closed", "add the missing `)`")
    }

    /// Parses a field, a function call, or a column named after the `stats` function that created it.
    fn named(&mut self, start: usize) -> Result<Built> {
        let name = self.run(ends_plain);
        if RESERVED.iter().any(|word| word.eq_ignore_ascii_case(name)) {
            let hint = format!("quote it if it is a field name: \"{name}\"");
            return self.fail(self.since(start), format!("a number or a field is missing before `{name}`"), &hint);
        }
        if self.peek() != Some('(') {
            return Ok(Built::leaf(Expression::Field(name.to_owned())));
        }
        match call::find(name) {
            Some(function) => self.call(function, start),
            None if functions::find(name).is_some() => {
                self.at = start;
                let (_, column) = self.function()?;
                Ok(Built::leaf(Expression::Field(column)))
            }
            None => self.fail(self.since(start), format!("unknown function `{}`", shown(name)), &call::hint(name)),
        }
    }

    fn joined(&self, start: usize, left: Built, operator: MathOperator, right: Built) -> Result<Built> {
        let depth = left.depth.max(right.depth);
        let expression = Expression::Binary(Box::new(left.expression), operator, Box::new(right.expression));
        self.deeper(start, depth, expression)
    }

    /// Wraps `expression`, whose operands have the given depth, and enforces the depth limit. `start` is its offset.
    fn deeper(&self, start: usize, depth: usize, expression: Expression) -> Result<Built> {
        if depth < QUERY_DEPTH_MAX {
            return Ok(Built { expression, depth: depth + 1 });
        }
        let message = format!("the expression is nested more than {QUERY_DEPTH_MAX} levels deep");
        self.fail(self.since(start), message, "compute a part in a step of its own: math a + b as c, c + d as e")
    }

    /// Whether a number starts here.
    fn at_number(&self) -> bool {
        let rest = self.rest();
        rest.strip_prefix('.').unwrap_or(rest).starts_with(|c: char| c.is_ascii_digit())
    }

    /// Parses a number with an optional unit: `10KiB`, `1h30m`, `1e-3`.
    fn literal_number(&mut self) -> Result<Built> {
        let start = self.at;
        self.run(ends_plain);
        let exponent = self.text[start..self.at].ends_with(['e', 'E']);
        if exponent && self.rest().starts_with(['-', '+']) {
            self.at += 1;
            self.run(ends_plain);
        }
        let text = &self.text[start..self.at];
        match Number::read(text).filter(|number| number.to_f64().is_finite()) {
            Some(number) => Ok(Built::leaf(number.into())),
            None => {
                let message = format!("`{}` is not a number", shown(text));
                self.fail(self.since(start), message, "write a number, such as 10, 0.5, 10KiB or 5m")
            }
        }
    }
}
