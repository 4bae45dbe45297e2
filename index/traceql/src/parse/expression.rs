//! Parses the expressions between braces, checks their types and folds constants.

use std::ops::Range;

use vigil_query::limits::QUERY_REGEXES_MAX;
use vigil_query::{ParseError, Pattern};

use super::lexer::TokenKind;
use super::{Parser, Result};
use crate::value::Type;
use crate::{Arithmetic, Attribute, Comparison, Expression, Value};

pub(super) const COMPARISONS: [(&str, Comparison); 6] = [
    ("=", Comparison::Equal),
    ("!=", Comparison::NotEqual),
    ("<", Comparison::Less),
    ("<=", Comparison::LessOrEqual),
    (">", Comparison::Greater),
    (">=", Comparison::GreaterOrEqual),
];
pub(super) const SUMS: [(&str, Arithmetic); 2] = [("+", Arithmetic::Add), ("-", Arithmetic::Subtract)];
const PRODUCTS: [(&str, Arithmetic); 3] =
    [("*", Arithmetic::Multiply), ("/", Arithmetic::Divide), ("%", Arithmetic::Remainder)];

/// An expression with its place in the query.
pub(super) struct Located {
    pub(super) expression: Expression,
    pub(super) span: Range<usize>,
}

impl Located {
    /// Returns the expression, if its values can have this type.
    pub(super) fn of_type(self, wanted: Type) -> Result<Expression> {
        match self.value_type() {
            Some(found) if found != wanted => {
                Err(ParseError::new(self.span, format!("expected {wanted}, but this is {found}")))
            }
            _ => Ok(self.expression),
        }
    }

    /// Returns the type, unless it depends on the span.
    fn value_type(&self) -> Option<Type> {
        match &self.expression {
            Expression::Literal(value) => Some(value.value_type()),
            Expression::Attribute(Attribute::Intrinsic(intrinsic)) => Some(intrinsic.value_type()),
            Expression::Attribute(Attribute::Named(..)) => None,
            Expression::Arithmetic(..) => Some(Type::Number),
            _ => Some(Type::Bool),
        }
    }

    fn is_literal(&self) -> bool {
        matches!(self.expression, Expression::Literal(_))
    }
}

impl Parser<'_> {
    /// Reads `{ … }`.
    pub(super) fn condition(&mut self) -> Result<Expression> {
        self.expect("{")?;
        if self.eat("}") {
            return Ok(Expression::And(Vec::new()));
        }
        let condition = self.expression()?;
        if !self.eat("}") {
            return Err(self.expected("`&&`, `||` or `}`"));
        }
        condition.of_type(Type::Bool)
    }

    /// As in Tempo, `&&` and `||` bind equally, from left to right.
    pub(super) fn expression(&mut self) -> Result<Located> {
        let start = self.position();
        let mut left = self.comparison()?;
        while let operator @ ("&&" | "||") = self.peek() {
            let mut parts = vec![left.of_type(Type::Bool)?];
            while self.eat(operator) {
                parts.push(self.part(Self::comparison)?.of_type(Type::Bool)?);
            }
            left = self.located(start, if operator == "&&" { Expression::And(parts) } else { Expression::Or(parts) });
        }
        Ok(left)
    }

    /// Reads a number or duration that does not depend on a span.
    pub(super) fn constant(&mut self) -> Result<Value<'static>> {
        let start = self.position();
        match self.sum()?.of_type(Type::Number)? {
            Expression::Literal(value) => Ok(value),
            _ => Err(ParseError::new(self.since(start), "expected a constant")),
        }
    }

    pub(super) fn located(&self, start: usize, expression: Expression) -> Located {
        Located { expression, span: self.since(start) }
    }

    fn comparison(&mut self) -> Result<Located> {
        let start = self.position();
        let left = self.sum()?;
        let expression = if let Some(comparison) = self.eat_any(&COMPARISONS) {
            compared(left, comparison, self.sum()?)?
        } else if let Some(is_negated) = self.eat_any(&[("=~", false), ("!~", true)]) {
            Expression::Matches { value: Box::new(left.of_type(Type::Text)?), pattern: self.pattern()?, is_negated }
        } else {
            return Ok(left);
        };
        Ok(self.located(start, expression))
    }

    fn pattern(&mut self) -> Result<Pattern> {
        self.patterns += 1;
        if self.patterns > QUERY_REGEXES_MAX {
            return Err(self.error(format!("the query has more than {QUERY_REGEXES_MAX} regular expressions")));
        }
        let TokenKind::Literal(Value::Text(text)) = &self.token().kind else {
            return Err(self.expected("a regular expression in quotes"));
        };
        // A dot also matches a line feed, so that `.*timeout.*` finds stack traces.
        let pattern = Pattern::whole(&format!("(?s){text}"));
        let pattern = pattern.map_err(|error| self.error(format!("invalid regular expression: {error}")))?;
        self.at += 1;
        Ok(pattern)
    }

    fn sum(&mut self) -> Result<Located> {
        let mut left = self.product()?;
        while let Some(operator) = self.eat_any(&SUMS) {
            left = calculated(left, operator, self.part(Self::product)?)?;
        }
        Ok(left)
    }

    fn product(&mut self) -> Result<Located> {
        let mut left = self.unary()?;
        while let Some(operator) = self.eat_any(&PRODUCTS) {
            left = calculated(left, operator, self.part(Self::unary)?)?;
        }
        Ok(left)
    }

    fn unary(&mut self) -> Result<Located> {
        let start = self.position();
        if self.eat("!") {
            let operand = self.part(Self::unary)?.of_type(Type::Bool)?;
            return Ok(self.located(start, Expression::Not(Box::new(operand))));
        }
        if self.eat("-") {
            let zero = self.located(start, Expression::Literal(Value::Int(0)));
            return calculated(zero, Arithmetic::Subtract, self.part(Self::unary)?);
        }
        let base = self.operand()?;
        if self.eat("^") { calculated(base, Arithmetic::Power, self.part(Self::unary)?) } else { Ok(base) }
    }

    fn operand(&mut self) -> Result<Located> {
        let start = self.position();
        let expression = match self.token().kind.clone() {
            TokenKind::Literal(value) => Expression::Literal(value),
            TokenKind::Attribute(attribute) => Expression::Attribute(attribute),
            TokenKind::Symbol if self.peek() == "(" => return self.parenthesized(Self::expression),
            TokenKind::Word => {
                let hint = "attributes start with `span.`, `resource.` or a dot, and text needs double quotes";
                return Err(self.error("unknown name".to_owned()).hint(hint));
            }
            _ => return Err(self.expected("an attribute or a value")),
        };
        self.at += 1;
        Ok(self.located(start, expression))
    }
}

fn calculated(left: Located, operator: Arithmetic, right: Located) -> Result<Located> {
    let span = left.span.start..right.span.end;
    let expression = match (left.of_type(Type::Number)?, right.of_type(Type::Number)?) {
        (Expression::Literal(left), Expression::Literal(right)) => match operator.apply(&left, &right) {
            Value::Nil => return Err(ParseError::new(span, "the result of this calculation is not a finite number")),
            value => Expression::Literal(value),
        },
        (left, right) => Expression::Arithmetic(Box::new(left), operator, Box::new(right)),
    };
    Ok(Located { expression, span })
}

/// Builds a comparison. A literal goes to the right side, where the planner looks for it.
fn compared(left: Located, comparison: Comparison, right: Located) -> Result<Expression> {
    if left.is_literal() && !right.is_literal() {
        return compared(right, comparison.mirrored(), left);
    }
    let is_ordering = !matches!(comparison, Comparison::Equal | Comparison::NotEqual);
    if is_ordering && !matches!(right.value_type(), None | Some(Type::Number | Type::Text)) {
        return Err(ParseError::new(right.span, "only numbers, durations and text have an order"));
    }
    if right.value_type() == Some(Type::Nil) {
        return compared_with_nil(left, comparison);
    }
    let mut right = match left.value_type() {
        Some(wanted) => right.of_type(wanted)?,
        None => right.expression,
    };
    // Tempo and Jaeger show ids without their leading zeros.
    if let Expression::Attribute(Attribute::Intrinsic(intrinsic)) = &left.expression
        && let Some(digits) = intrinsic.id_digits()
        && let Expression::Literal(Value::Text(id)) = &mut right
        && !id.is_empty()
    {
        *id = format!("{:0>digits$}", id.to_ascii_lowercase()).into();
    }
    Ok(Expression::Compare(Box::new(left.expression), comparison, Box::new(right)))
}

fn compared_with_nil(value: Located, comparison: Comparison) -> Result<Expression> {
    if comparison == Comparison::NotEqual {
        return Ok(Expression::Exists(Box::new(value.expression)));
    }
    if let Expression::Attribute(attribute) = &value.expression
        && (matches!(attribute, Attribute::Intrinsic(_)) || *attribute == Attribute::service())
    {
        return Err(ParseError::new(value.span, format!("`{attribute}` cannot be tested with `= nil`")));
    }
    Ok(Expression::Not(Box::new(Expression::Exists(Box::new(value.expression)))))
}
