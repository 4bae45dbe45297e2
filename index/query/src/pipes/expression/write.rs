//! Prints an expression so that it parses back to the same tree.

use std::fmt;

use super::operator::{ATOM, NEGATE, POWER, level, sign};
use super::{call, is_plain};
use crate::{Expression, MathOperator};

impl fmt::Display for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Expression::Number(number) => write_number(*number, f),
            Expression::Integer(number) => write!(f, "{number}"),
            Expression::Field(name) if is_plain(name) => f.write_str(name),
            Expression::Field(name) => crate::print::quoted(name, f),
            // Without parentheses, `-5` would parse as a literal.
            Expression::Negate(inner) if is_plain_number(inner) => write!(f, "-({inner})"),
            Expression::Negate(inner) => write!(f, "-{}", Operand { expression: inner, least: NEGATE }),
            Expression::Binary(left, operator, right) => {
                let (least_left, least_right) = sides(*operator);
                let left = Operand { expression: left, least: least_left };
                let right = Operand { expression: right, least: least_right };
                write!(f, "{left} {} {right}", sign(*operator))
            }
            Expression::Call(function, arguments) => {
                write!(f, "{}(", call::name(*function))?;
                for (n, argument) in arguments.iter().enumerate() {
                    let comma = if n > 0 { ", " } else { "" };
                    write!(f, "{comma}{argument}")?;
                }
                f.write_str(")")
            }
        }
    }
}

fn is_plain_number(expression: &Expression) -> bool {
    match expression {
        Expression::Number(number) => *number >= 0.0,
        Expression::Integer(number) => *number >= 0,
        _ => false,
    }
}

/// Returns the precedence that each operand needs to go without parentheses.
fn sides(operator: MathOperator) -> (u8, u8) {
    match operator {
        MathOperator::Power => (ATOM, NEGATE),
        operator => (level(operator), level(operator) + 1),
    }
}

/// Prints an operand, in parentheses if precedence requires them.
struct Operand<'a> {
    expression: &'a Expression,
    least: u8,
}

impl fmt::Display for Operand<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let own = match self.expression {
            Expression::Number(number) if *number < 0.0 => NEGATE,
            Expression::Integer(number) if *number < 0 => NEGATE,
            Expression::Number(_) | Expression::Integer(_) | Expression::Field(_) | Expression::Call(..) => ATOM,
            Expression::Negate(_) => NEGATE,
            Expression::Binary(_, MathOperator::Power, _) => POWER,
            Expression::Binary(_, operator, _) => level(*operator),
        };
        if own < self.least { write!(f, "({})", self.expression) } else { write!(f, "{}", self.expression) }
    }
}

/// Writes a number. NaN and infinities have no literal, so they are written as divisions.
fn write_number(number: f64, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    if number.is_nan() {
        f.write_str("(0 / 0)")
    } else if number.is_infinite() {
        f.write_str(if number > 0.0 { "(1 / 0)" } else { "(-1 / 0)" })
    } else if number.fract() == 0.0 && number.abs() < i64::MAX as f64 {
        // The shortest representation of a large float would parse as a different integer.
        write!(f, "{}", number as i64)
    } else {
        write!(f, "{number}")
    }
}
