//! Duration expressions, such as `5m` or `max_of(step(), 1m) * 4`.

use vigil_query::series::BinaryOperator;

use crate::limits::DURATION_MS_MAX;
use crate::value::seconds;

/// A range, an offset or the step of a subquery.
#[derive(Clone, Debug)]
pub(crate) enum Duration {
    /// Never negative: a sign is a [`Duration::Negation`].
    Seconds(f64),
    /// `step()`
    Step,
    /// `range()`
    Range,
    Negation(Box<Duration>),
    Arithmetic(BinaryOperator, Box<[Duration; 2]>),
    /// `min_of(a, b)`
    Min(Box<[Duration; 2]>),
    /// `max_of(a, b)`
    Max(Box<[Duration; 2]>),
}

/// The times of a whole query, which stay the same inside subqueries.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct QueryTimes {
    pub(crate) start: i64,
    pub(crate) end: i64,
    /// 0 for an instant query.
    pub(crate) step: i64,
}

/// Reason why a duration cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DurationError {
    #[error("this duration divides by zero")]
    DivisionByZero,
    #[error("a duration must be a number of at most 1,000 years")]
    OutOfRange,
    #[error("a range or a step must be at least 1ms")]
    NotPositive,
}

impl Duration {
    /// Whether it is the same in every query.
    pub(crate) fn is_constant(&self) -> bool {
        match self {
            Duration::Seconds(_) => true,
            Duration::Step | Duration::Range => false,
            Duration::Negation(inner) => inner.is_constant(),
            Duration::Arithmetic(_, operands) | Duration::Min(operands) | Duration::Max(operands) => {
                operands.iter().all(Duration::is_constant)
            }
        }
    }

    /// Returns its milliseconds as an offset, which may have any sign.
    pub(crate) fn as_offset(&self, query: &QueryTimes) -> Result<i64, DurationError> {
        let milliseconds = (self.seconds(query)? * 1000.0).round();
        if milliseconds.abs() <= DURATION_MS_MAX as f64 {
            Ok(milliseconds as i64)
        } else {
            Err(DurationError::OutOfRange)
        }
    }

    /// Returns its milliseconds as a range or a step, which must be positive.
    pub(crate) fn as_length(&self, query: &QueryTimes) -> Result<i64, DurationError> {
        let milliseconds = self.as_offset(query)?;
        if milliseconds > 0 { Ok(milliseconds) } else { Err(DurationError::NotPositive) }
    }

    fn seconds(&self, query: &QueryTimes) -> Result<f64, DurationError> {
        Ok(match self {
            Duration::Seconds(number) => *number,
            Duration::Step => seconds(query.step),
            Duration::Range => seconds(query.end - query.start),
            Duration::Negation(inner) => -inner.seconds(query)?,
            Duration::Min(operands) => operands[0].seconds(query)?.min(operands[1].seconds(query)?),
            Duration::Max(operands) => operands[0].seconds(query)?.max(operands[1].seconds(query)?),
            Duration::Arithmetic(operator, operands) => {
                let left = operands[0].seconds(query)?;
                let right = operands[1].seconds(query)?;
                if right == 0.0 && matches!(operator, BinaryOperator::Divide | BinaryOperator::Remainder) {
                    return Err(DurationError::DivisionByZero);
                }
                operator.apply(left, right).filter(|result| !result.is_nan()).ok_or(DurationError::OutOfRange)?
            }
        })
    }
}
