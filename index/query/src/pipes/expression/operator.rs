//! The operators of `math` expressions and their precedence.

use crate::MathOperator;
use crate::parse::Parser;

/// Returns an operator's precedence. Higher values bind more tightly.
pub(super) fn level(operator: MathOperator) -> u8 {
    match operator {
        MathOperator::Default => 0,
        MathOperator::Add | MathOperator::Subtract => 1,
        MathOperator::Multiply | MathOperator::Divide | MathOperator::Remainder => 2,
        MathOperator::Power => POWER,
    }
}

/// Precedence of unary `-`.
pub(super) const NEGATE: u8 = 3;
/// Precedence of `^`.
pub(super) const POWER: u8 = 4;
/// Precedence of an operand without operators.
pub(super) const ATOM: u8 = 5;

/// Returns an operator's symbol.
pub(crate) fn sign(operator: MathOperator) -> &'static str {
    match operator {
        MathOperator::Default => "default",
        MathOperator::Add => "+",
        MathOperator::Subtract => "-",
        MathOperator::Multiply => "*",
        MathOperator::Divide => "/",
        MathOperator::Remainder => "%",
        MathOperator::Power => "^",
    }
}

impl Parser<'_> {
    /// Consumes a binary operator with at least the precedence `least`. Returns it with its precedence.
    pub(super) fn operator(&mut self, least: u8) -> Option<(MathOperator, u8)> {
        const SIGNS: [MathOperator; 5] = [
            MathOperator::Add,
            MathOperator::Subtract,
            MathOperator::Multiply,
            MathOperator::Divide,
            MathOperator::Remainder,
        ];
        self.skip_space();
        if least <= level(MathOperator::Default) && self.eat_word(sign(MathOperator::Default)) {
            return Some((MathOperator::Default, level(MathOperator::Default)));
        }
        let found = SIGNS.into_iter().find(|operator| level(*operator) >= least && self.eat(sign(*operator)))?;
        Some((found, level(found)))
    }
}
