//! The binary operators, with their symbols, precedence and arithmetic.

/// A binary operator, listed from lowest to highest precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinaryOperator {
    /// `or`
    Or,
    /// `and`
    And,
    /// `unless`
    Unless,
    /// `==`
    Equal,
    /// `!=`
    NotEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `+`
    Add,
    /// `-`
    Subtract,
    /// `*`
    Multiply,
    /// `/`
    Divide,
    /// `%`
    Remainder,
    /// `^`
    Power,
}

impl BinaryOperator {
    /// All operators with their symbols. Longer symbols come before their prefixes.
    pub const ALL: [(&'static str, BinaryOperator); 15] = [
        ("or", BinaryOperator::Or),
        ("and", BinaryOperator::And),
        ("unless", BinaryOperator::Unless),
        ("==", BinaryOperator::Equal),
        ("!=", BinaryOperator::NotEqual),
        (">=", BinaryOperator::GreaterOrEqual),
        (">", BinaryOperator::Greater),
        ("<=", BinaryOperator::LessOrEqual),
        ("<", BinaryOperator::Less),
        ("+", BinaryOperator::Add),
        ("-", BinaryOperator::Subtract),
        ("*", BinaryOperator::Multiply),
        ("/", BinaryOperator::Divide),
        ("%", BinaryOperator::Remainder),
        ("^", BinaryOperator::Power),
    ];

    /// Returns the operator's symbol.
    pub fn sign(self) -> &'static str {
        let known = BinaryOperator::ALL.iter().find(|(_, operator)| *operator == self);
        known.expect("every operator is in the list").0
    }

    /// Returns the precedence. Higher values bind more tightly.
    pub fn precedence(self) -> u8 {
        match self {
            BinaryOperator::Or => 1,
            BinaryOperator::And | BinaryOperator::Unless => 2,
            operator if operator.is_comparison() => 3,
            BinaryOperator::Add | BinaryOperator::Subtract => 4,
            BinaryOperator::Power => 6,
            _ => 5,
        }
    }

    /// Whether this is a comparison operator.
    pub fn is_comparison(self) -> bool {
        matches!(
            self,
            BinaryOperator::Equal
                | BinaryOperator::NotEqual
                | BinaryOperator::Greater
                | BinaryOperator::GreaterOrEqual
                | BinaryOperator::Less
                | BinaryOperator::LessOrEqual
        )
    }

    /// Whether it combines sets of series.
    pub fn is_set(self) -> bool {
        matches!(self, BinaryOperator::Or | BinaryOperator::And | BinaryOperator::Unless)
    }

    /// Computes `a self b`, where a comparison gives 0 or 1. A set operator has no value for numbers.
    #[inline]
    pub fn apply(self, a: f64, b: f64) -> Option<f64> {
        Some(match self {
            BinaryOperator::Add => a + b,
            BinaryOperator::Subtract => a - b,
            BinaryOperator::Multiply => a * b,
            BinaryOperator::Divide => a / b,
            BinaryOperator::Remainder => a % b,
            BinaryOperator::Power => a.powf(b),
            BinaryOperator::Equal => f64::from(a == b),
            BinaryOperator::NotEqual => f64::from(a != b),
            BinaryOperator::Greater => f64::from(a > b),
            BinaryOperator::GreaterOrEqual => f64::from(a >= b),
            BinaryOperator::Less => f64::from(a < b),
            BinaryOperator::LessOrEqual => f64::from(a <= b),
            BinaryOperator::Or | BinaryOperator::And | BinaryOperator::Unless => return None,
        })
    }
}
