//! The `math` pipe: computes columns from the numeric values of a row.
//!
//! If a result is not a number, its column is removed. Integer arithmetic is exact if the result fits in 64 bits. Other
//! results have `f64` precision, and are written as integers if they are whole and within the range that an `f64`
//! represents exactly.

use vigil_model::Value;
use vigil_query::{Expression, MathFunction, MathOperator, MathStep};

use super::Step;
use crate::value::{Cell, Number, multiple};
use crate::view::View;

/// An `f64` represents every integer up to this value exactly.
const WHOLE_MAX: f64 = 9_007_199_254_740_992.0;

pub(crate) struct Math(pub(crate) Vec<MathStep>);

impl Step for Math {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        for step in &self.0 {
            match evaluate(&step.expression, view) {
                Some(Number::Int(number)) => view.set(&step.into, Cell::Model(Value::Int(number))),
                Some(Number::Float(number)) => view.set(&step.into, Cell::Model(Value::Float(number))),
                None => view.remove(&step.into),
            }
        }
        true
    }
}

/// Evaluates an expression. Returns `None` for missing or non-numeric values.
fn evaluate(expression: &Expression, view: &View<'_>) -> Option<Number> {
    match expression {
        Expression::Number(number) => number_from(*number),
        Expression::Integer(number) => Some(Number::Int(*number)),
        Expression::Field(name) => view.get(name).and_then(number_of),
        Expression::Negate(inner) => binary(Number::Int(0), MathOperator::Subtract, evaluate(inner, view)?),
        Expression::Binary(left, MathOperator::Default, right) => {
            evaluate(left, view).or_else(|| evaluate(right, view))
        }
        Expression::Binary(left, operator, right) => binary(evaluate(left, view)?, *operator, evaluate(right, view)?),
        Expression::Call(function, arguments) => {
            call(*function, arguments.iter().map(|argument| evaluate(argument, view)))
        }
    }
}

/// Converts to an integer if that is lossless. Returns `None` for NaN.
fn number_from(number: f64) -> Option<Number> {
    let whole = number.fract() == 0.0 && number.abs() <= WHOLE_MAX;
    (!number.is_nan()).then_some(if whole { Number::Int(number as i64) } else { Number::Float(number) })
}

fn number_of(cell: Cell<'_>) -> Option<Number> {
    match cell.number() {
        Some(Number::Float(number)) => number_from(number),
        Some(whole) => Some(whole),
        None => cell.time().map(|time| Number::Int(time.0)),
    }
}

fn binary(left: Number, operator: MathOperator, right: Number) -> Option<Number> {
    if let (Number::Int(left), Number::Int(right)) = (left, right)
        && let Some(whole) = exact(left, operator, right)
    {
        return Some(Number::Int(whole));
    }
    let left = left.to_f64();
    let right = right.to_f64();
    number_from(match operator {
        MathOperator::Default => left,
        MathOperator::Add => left + right,
        MathOperator::Subtract => left - right,
        MathOperator::Multiply => left * right,
        // Division by zero yields a missing value, not infinity.
        MathOperator::Divide if right == 0.0 => f64::NAN,
        MathOperator::Divide => left / right,
        MathOperator::Remainder => left % right,
        MathOperator::Power => left.powf(right),
    })
}

/// Returns the result if it is an integer that fits in an `i64`.
fn exact(left: i64, operator: MathOperator, right: i64) -> Option<i64> {
    match operator {
        MathOperator::Default => Some(left),
        MathOperator::Add => left.checked_add(right),
        MathOperator::Subtract => left.checked_sub(right),
        MathOperator::Multiply => left.checked_mul(right),
        MathOperator::Divide => left.checked_rem(right).filter(|rest| *rest == 0).and_then(|_| left.checked_div(right)),
        MathOperator::Remainder => left.checked_rem(right),
        MathOperator::Power => left.checked_pow(u32::try_from(right).ok()?),
    }
}

fn call(function: MathFunction, mut arguments: impl Iterator<Item = Option<Number>>) -> Option<Number> {
    let first = arguments.next()??;
    let float = |compute: fn(f64) -> f64| number_from(compute(first.to_f64()));
    match (function, first) {
        (MathFunction::Abs, Number::Int(whole)) if whole > i64::MIN => Some(Number::Int(whole.abs())),
        (MathFunction::Abs, _) => float(f64::abs),
        (MathFunction::Ceil | MathFunction::Floor, Number::Int(_)) => Some(first),
        (MathFunction::Ceil, _) => float(f64::ceil),
        (MathFunction::Floor, _) => float(f64::floor),
        (MathFunction::Exp, _) => float(f64::exp),
        (MathFunction::Ln, _) => float(f64::ln),
        (MathFunction::Max, _) => arguments.try_fold(first, |most, next| Some(most.max(next?))),
        (MathFunction::Min, _) => arguments.try_fold(first, |least, next| Some(least.min(next?))),
        // The parser has already replaced it with a number.
        (MathFunction::Now, _) => None,
        (MathFunction::Round, _) => round(first, arguments.next().unwrap_or(Some(Number::Int(1)))?),
    }
}

/// Rounds to the nearest multiple of `step`, with ties away from zero.
fn round(number: Number, step: Number) -> Option<Number> {
    if let (Number::Int(number), Number::Int(step)) = (number, step) {
        let number = i128::from(number);
        let step = i128::from(step).abs();
        let down = number - number.checked_rem_euclid(step)?;
        let above = 2 * (number - down);
        let up = above > step || (above == step && number > 0);
        let rounded = down + if up { step } else { 0 };
        return Some(i64::try_from(rounded).map_or(Number::Float(rounded as f64), Number::Int));
    }
    let step = step.to_f64();
    number_from(multiple((number.to_f64() / step).round(), step))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_query::Pipe;

    use super::*;
    use crate::steps::testing::rows;

    fn field(name: &str) -> Box<Expression> {
        Box::new(Expression::Field(name.into()))
    }

    fn compute(expression: Expression) -> String {
        let row = r#"{"a":7,"b":"2","c":"text","t":"1.5s","r":0}"#;
        let steps = vec![MathStep { expression, into: "r".into() }];
        rows(&[Pipe::Math(steps), Pipe::Fields(vec!["r".into()])], row).join("")
    }

    #[test]
    fn numbers_are_computed() {
        let binary = |a: &str, operator, b: &str| compute(Expression::Binary(field(a), operator, field(b)));
        let call = |function, names: &[&str]| {
            compute(Expression::Call(function, names.iter().map(|name| *field(name)).collect()))
        };
        let all = [
            binary("a", MathOperator::Add, "b"),
            binary("a", MathOperator::Divide, "b"),
            binary("a", MathOperator::Remainder, "b"),
            binary("a", MathOperator::Power, "b"),
            binary("a", MathOperator::Divide, "r"),
            binary("c", MathOperator::Add, "b"),
            binary("c", MathOperator::Default, "b"),
            binary("a", MathOperator::Default, "b"),
            binary("t", MathOperator::Subtract, "a"),
            call(MathFunction::Max, &["c", "a", "b"]),
            call(MathFunction::Min, &["a", "none", "b"]),
            call(MathFunction::Max, &["b", "a", "t"]),
            call(MathFunction::Round, &["a", "b"]),
            call(MathFunction::Ln, &["r"]),
            compute(Expression::Negate(field("none"))),
        ];
        expect![[r#"
            {"r":9}
            {"r":3.5}
            {"r":1}
            {"r":49}
            {}
            {}
            {"r":2}
            {"r":7}
            {"r":1499999993}
            {}
            {}
            {"r":1500000000}
            {"r":8}
            {"r":"-inf"}
            {}"#]]
        .assert_eq(&all.join("\n"));
    }

    #[test]
    fn whole_numbers_are_exact() {
        let compute = |text: &str, row: &str| {
            let query =
                vigil_query::parse(&format!("* | math {text} as r | fields r"), vigil_model::Timestamp(i64::MAX));
            rows(&query.expect("a query").pipes, row).join("")
        };
        let row = r#"{"id":9007199254740993,"b":"9007199254740995","x":0.7,"y":-15}"#;
        for (text, result) in [
            ("id + 2", "9007199254740995"),
            ("b - id", "2"),
            ("id * 3 / 3", "9007199254740993"),
            ("-id", "-9007199254740993"),
            ("9007199254740993 - id", "0"),
            ("max(id, 5)", "9007199254740993"),
            ("id % 10", "3"),
            ("3 ^ 39", "4052555153018976267"),
            ("now()", "9223372036854775807"),
            ("now() + 1", "9.223372036854776e18"),
            ("round(x, 0.1)", "0.7"),
            ("round(y, 10)", "-20"),
            ("round(id)", "9007199254740993"),
            ("id / 2", "4503599627370496"),
        ] {
            assert_eq!(compute(text, row), format!("{{\"r\":{result}}}"), "{text}");
        }
        assert_eq!((compute("min(id, none)", row), compute("y % 0", row)), ("{}".into(), "{}".into()));
    }
}
