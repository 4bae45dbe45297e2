//! Says which results of a query can be trusted although series are missing, without evaluating it.
//!
//! Missing series lower a sum, so they cannot be why it is above a threshold, but may be why it is below one. Averages,
//! quantiles and ratios are true of the series at hand.

use std::cmp::Ordering;

use vigil_query::series::BinaryOperator;

use crate::ast::{Aggregator, Binary, Call, Expr, ExprKind, Operator, Shift};
use crate::duration::{Duration, QueryTimes};
use crate::function::Function;
use crate::{LabelMatcher, Options, Query, ValueType};

/// Functions whose result falls when a series stops within their range.
const FALLING: [&str; 7] = ["rate", "increase", "changes", "resets", "count_over_time", "sum_over_time", "timestamp"];
/// Functions whose result may rise when their argument falls.
const NOT_MONOTONIC: [&str; 6] = ["abs", "anomaly_score", "changes", "resets", "stddev_over_time", "stdvar_over_time"];

/// Series that are missing.
pub struct Absence<'a> {
    /// For how long they have been.
    pub lasted_ms: i64,
    /// Returns how the series of a selector are affected; `None` if it lacks nothing.
    pub of_selector: &'a dyn Fn(&[LabelMatcher]) -> Option<Distortion>,
}

/// How missing series affect the results of an expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Distortion {
    bias: Bias,
    /// Whether a result may exist only because series are missing.
    invents: bool,
    /// Whether an affected result also rests on series that are at hand.
    is_pooled: bool,
    /// How far back it reads, if that is before the absence began; otherwise 0.
    reach_ms: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bias {
    Neutral,
    Low,
    High,
    Either,
}

impl Bias {
    fn reversed(self) -> Bias {
        match self {
            Bias::Low => Bias::High,
            Bias::High => Bias::Low,
            other => other,
        }
    }

    fn and(self, other: Bias) -> Bias {
        match (self, other) {
            (Bias::Neutral, only) | (only, Bias::Neutral) => only,
            _ if self == other => self,
            _ => Bias::Either,
        }
    }
}

impl Distortion {
    /// Known series have stopped.
    pub const STOPPED: Distortion = Distortion { bias: Bias::Neutral, invents: false, is_pooled: false, reach_ms: 0 };
    /// There may be further series.
    pub const INCOMPLETE: Distortion = Distortion { is_pooled: true, ..Distortion::STOPPED };
    /// Each series is a total that may lack a part.
    pub const UNDERCOUNTED: Distortion = Distortion { bias: Bias::Low, ..Distortion::INCOMPLETE };

    /// Returns the effect of both together.
    pub fn and(self, other: Distortion) -> Distortion {
        Distortion {
            bias: self.bias.and(other.bias),
            invents: self.invents || other.invents,
            is_pooled: self.is_pooled || other.is_pooled,
            reach_ms: self.reach_ms.max(other.reach_ms),
        }
    }

    /// Whether samples from before the absence still have a part in the results.
    pub fn is_fading(self) -> bool {
        self.reach_ms > 0
    }

    fn biased(self, bias: Bias) -> Distortion {
        Distortion { bias: self.bias.and(bias), ..self }
    }
}

impl Query {
    /// Returns how far before its time it reads.
    pub fn reach_ms(&self) -> i64 {
        let of_everything = Absence { lasted_ms: 0, of_selector: &|_| Some(Distortion::STOPPED) };
        of_everything.distortion(self).map_or(0, |distortion| distortion.reach_ms)
    }
}

impl Absence<'_> {
    /// Returns `None` if the query lacks nothing.
    pub fn distortion(&self, query: &Query) -> Option<Distortion> {
        self.of(&query.root, 0)
    }

    /// Returns the query without those alternatives of `or` whose results the absence itself may cause.
    pub fn trusted_part(&self, query: &Query) -> Option<Query> {
        Some(Query { text: query.text.clone(), root: self.trusted(&query.root)? })
    }

    fn trusted(&self, expr: &Expr) -> Option<Expr> {
        match &*expr.kind {
            ExprKind::Binary(binary) if binary.operator == Operator::OR => {
                match (self.trusted(&binary.left), self.trusted(&binary.right)) {
                    (Some(left), Some(right)) => {
                        let both = Binary { left, operator: Operator::OR, modifiers: binary.modifiers.clone(), right };
                        Some(Expr::new(ExprKind::Binary(both), expr.span.clone()))
                    }
                    (left, right) => left.or(right),
                }
            }
            _ => self.of(expr, 0).is_none_or(|it| it.is_pooled && !it.invents).then(|| expr.clone()),
        }
    }

    /// `outer_ms` is how far the subqueries around the expression go back.
    fn of(&self, expr: &Expr, outer_ms: i64) -> Option<Distortion> {
        match &*expr.kind {
            ExprKind::Number(_) | ExprKind::String(_) | ExprKind::Regex(_) => None,
            ExprKind::Selector(selector) => {
                let own = (self.of_selector)(&selector.matchers)?;
                let reach_ms = outer_ms.saturating_add(reach_ms(selector.range.as_ref(), &selector.shift));
                let reach_ms = if reach_ms > self.lasted_ms { reach_ms } else { 0 };
                Some(Distortion { reach_ms: own.reach_ms.saturating_add(reach_ms), ..own })
            }
            ExprKind::Subquery(subquery) => {
                self.of(&subquery.inner, outer_ms.saturating_add(reach_ms(Some(&subquery.range), &subquery.shift)))
            }
            ExprKind::Negation(inner) => {
                self.of(inner, outer_ms).map(|it| Distortion { bias: it.bias.reversed(), ..it })
            }
            ExprKind::Call(call) => self.of_call(call, outer_ms),
            ExprKind::Aggregation(aggregation) => {
                let inner = Distortion { is_pooled: true, ..self.of(&aggregation.inner, outer_ms)? };
                Some(match aggregation.aggregator {
                    Aggregator::Count | Aggregator::CountValues => Distortion { bias: Bias::Low, ..inner },
                    Aggregator::Sum | Aggregator::Max => inner.biased(Bias::Low),
                    Aggregator::Min => inner.biased(Bias::High),
                    Aggregator::Stddev | Aggregator::Stdvar => inner.biased(inner.bias.reversed()),
                    _ => inner,
                })
            }
            ExprKind::Binary(binary) => self.of_binary(binary, outer_ms),
        }
    }

    fn of_call(&self, call: &Call, outer_ms: i64) -> Option<Distortion> {
        let inner = call.arguments.iter().filter_map(|argument| self.of(argument, outer_ms)).reduce(Distortion::and)?;
        let name = call.signature.name;
        Some(match call.signature.function {
            Function::Absent => Distortion { invents: true, ..inner },
            Function::HistogramQuantile | Function::HistogramQuantiles | Function::HistogramFraction => {
                Distortion { bias: Bias::Neutral, ..inner }
            }
            _ if NOT_MONOTONIC.contains(&name) && inner.bias != Bias::Neutral => inner.biased(Bias::Either),
            _ if FALLING.contains(&name) && inner.is_fading() => inner.biased(Bias::Low),
            _ => inner,
        })
    }

    /// Whether this is a comparison that the absence can only make more likely to hold.
    fn favours(&self, expr: &Expr, outer_ms: i64) -> bool {
        let ExprKind::Binary(binary) = &*expr.kind else { return false };
        let Operator::Common(operator) = binary.operator else { return false };
        let [left, right] =
            [&binary.left, &binary.right].map(|side| self.of(side, outer_ms).unwrap_or(Distortion::STOPPED));
        truth_bias(operator, relative_bias(left, right), binary) == Bias::High
    }

    fn of_binary(&self, binary: &Binary, outer_ms: i64) -> Option<Distortion> {
        use BinaryOperator::{Add, And, Divide, Multiply, Or, Subtract, Unless};
        let sides = [&binary.left, &binary.right].map(|side| (side, self.of(side, outer_ms)));
        let [is_left_affected, is_right_affected] = sides.map(|(_, distortion)| distortion.is_some());
        if !is_left_affected && !is_right_affected {
            return None;
        }
        let [left, right] = sides.map(|(side, distortion)| {
            distortion.unwrap_or(Distortion { is_pooled: side.value_type != ValueType::Scalar, ..Distortion::STOPPED })
        });
        let both = left.and(right);
        let with = |bias| Distortion { bias, ..both };
        let Operator::Common(operator) = binary.operator else { return Some(both) };
        Some(match operator {
            And => with(left.bias),
            // As in `up == 0 unless on (job) sum by (job) (up) == 0`: the absence can only exclude more.
            Unless if is_left_affected && right.is_pooled && self.favours(&binary.right, outer_ms) => {
                Distortion { invents: left.invents, ..with(left.bias) }
            }
            Unless => Distortion { invents: both.invents || is_right_affected, ..with(left.bias) },
            // The right side stands in for missing results, usually as `vector(0)`.
            Or if is_left_affected && !is_right_affected => both.biased(Bias::Low),
            Multiply if sides.iter().any(|(side, _)| is_negative(side)) => with(both.bias.reversed()),
            Or | Add | Multiply => both,
            // A member without errors may have no series of them, but it has one of requests.
            Divide if !is_left_affected && binary.left.value_type != ValueType::Scalar && !is_count(&binary.right) => {
                with(Bias::Neutral)
            }
            // A time that is no longer updated seems ever longer ago.
            Subtract if is_time(&binary.left) && right.is_fading() => with(right.bias.reversed().and(Bias::High)),
            // What both sides have lost cancels out in a ratio, but not in a difference.
            Subtract if relative_bias(left, right) == Bias::Neutral => with(left.bias),
            Subtract | Divide => with(relative_bias(left, right)),
            _ if operator.is_comparison() => {
                let truth = truth_bias(operator, relative_bias(left, right), binary);
                if binary.modifiers.returns_bool {
                    return Some(with(truth));
                }
                let kept = if binary.left.value_type == ValueType::Scalar { right } else { left };
                Distortion { invents: both.invents || matches!(truth, Bias::High | Bias::Either), ..with(kept.bias) }
            }
            _ => both.biased(both.bias.reversed()),
        })
    }
}

/// Returns how far before the time of the query a selector or subquery begins.
fn reach_ms(range: Option<&Duration>, shift: &Shift) -> i64 {
    let times = QueryTimes::default();
    let range = range.and_then(|range| range.as_length(&times).ok()).unwrap_or(Options::default().lookback);
    range.saturating_add(shift.offset.as_ref().and_then(|offset| offset.as_offset(&times).ok()).unwrap_or(0))
}

/// Returns the bias of the left side against the right one.
fn relative_bias(left: Distortion, right: Distortion) -> Bias {
    if (left.bias, right.bias) != (Bias::Low, Bias::Low) {
        return left.bias.and(right.bias.reversed());
    }
    // The side that reads further back has lost less.
    match left.reach_ms.cmp(&right.reach_ms) {
        Ordering::Less => Bias::Low,
        Ordering::Equal => Bias::Neutral,
        Ordering::Greater => Bias::High,
    }
}

/// Returns whether the absence makes a comparison more or less likely to hold.
fn truth_bias(operator: BinaryOperator, relative: Bias, binary: &Binary) -> Bias {
    use BinaryOperator::{Equal, Greater, GreaterOrEqual, Less, LessOrEqual, NotEqual};
    // Tests for equality are about counts and flags, which are not negative.
    let is_with = |number: f64| matches!(*binary.right.kind, ExprKind::Number(right) if right == number);
    let is_of_max = matches!(&*binary.left.kind, ExprKind::Aggregation(it) if it.aggregator == Aggregator::Max);
    match operator {
        Greater | GreaterOrEqual => relative,
        Less | LessOrEqual => relative.reversed(),
        Equal if is_with(0.0) => relative.reversed(),
        NotEqual if is_with(0.0) => relative,
        Equal if is_with(1.0) && is_of_max => relative,
        _ => relative.and(relative.reversed()),
    }
}

fn is_negative(expr: &Expr) -> bool {
    matches!(&*expr.kind, ExprKind::Negation(inner) if matches!(*inner.kind, ExprKind::Number(_)))
}

fn is_count(expr: &Expr) -> bool {
    matches!(&*expr.kind, ExprKind::Aggregation(it) if it.aggregator == Aggregator::Count)
}

fn is_time(expr: &Expr) -> bool {
    matches!(&*expr.kind, ExprKind::Call(call) if call.signature.name == "time")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every metric but `whole` has series that have stopped.
    fn trusted(text: &str, minutes: i64) -> Option<String> {
        let of_selector = |matchers: &[LabelMatcher]| (!matchers[0].test.holds("whole")).then_some(Distortion::STOPPED);
        let absence = Absence { lasted_ms: minutes * 60_000, of_selector: &of_selector };
        absence.trusted_part(&Query::parse(text).unwrap()).map(|query| query.to_string())
    }

    #[test]
    fn only_what_the_absence_cannot_cause_is_trusted() {
        // After one minute, and after an hour.
        let cases = [
            ("sum by (job) (rate(x[5m])) > 5", [true, true]),
            ("5 < sum(x)", [true, true]),
            ("sum(rate(x[5m])) / sum(rate(y[5m])) * 100 > 5", [true, true]),
            ("sum(rate(whole[5m])) / sum(rate(y[5m])) > 0.05", [true, true]),
            ("histogram_quantile(0.9, sum by (le) (rate(x[5m]))) > 1", [true, true]),
            ("avg(up) < 0.9", [true, true]),
            ("min(up) == 0", [true, true]),
            ("count(up == 0) > 2", [true, true]),
            ("(sum(x) or vector(0)) > 1 unless whole", [true, true]),
            ("sum(x) > 2 * sum(x offset 1d)", [true, true]),
            ("up == 0 unless on (job) (sum by (job) (up) == 0)", [true, true]),
            ("100 - avg(rate(idle[5m])) > 80", [false, true]),
            ("sum(x) / sum(x offset 1d) < 0.5", [false, false]),
            ("sum(whole) - sum(x) > 100", [false, false]),
            ("sum(x) - sum(y) < 100", [false, false]),
            ("sum(whole) / count(up) > 100", [false, false]),
            ("x unless on (job) sum by (job) (y) > 0", [false, false]),
            ("sum(x) < 5", [false, false]),
            ("-1 * sum(x) > -5", [false, false]),
            ("count(x) != 3", [false, false]),
            ("max(leader) == 0", [false, false]),
            ("time() - max(last_run) > 60", [false, false]),
            ("absent_over_time(x[1m])", [false, false]),
            ("whole unless x", [false, false]),
            ("up == 0", [false, false]),
        ];
        for (text, expected) in cases {
            assert_eq!([1, 60].map(|minutes| trusted(text, minutes).is_some()), expected, "{text}");
        }
        assert_eq!(trusted("absent(x) or sum(x) > 5", 1), trusted("sum(x) > 5", 1));
    }
}
