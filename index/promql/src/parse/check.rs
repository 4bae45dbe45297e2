//! Checks the types of operands, and which modifiers they allow.

use std::ops::Range;

use vigil_query::ParseError;
use vigil_query::series::{Cardinality, Matching};

use super::Result;
use crate::ValueType;
use crate::ast::{Binary, Call, Edges, Expr};
use crate::function::Function;

/// Checks that `expr` has the type that `consumer` needs.
pub(super) fn has_type(expr: &Expr, expected: ValueType, consumer: &str) -> Result<()> {
    let found = expr.value_type;
    if found == expected {
        return Ok(());
    }
    let error = ParseError::new(expr.span.clone(), format!("{consumer} needs {expected} here, and this is {found}"));
    Err(match (found, expected) {
        (ValueType::InstantVector, ValueType::RangeVector) if expr.selector().is_some() => {
            error.hint("add a range such as [5m]")
        }
        (ValueType::InstantVector, ValueType::RangeVector) => error.hint("make it a subquery with [5m:]"),
        (ValueType::RangeVector, ValueType::InstantVector) => error.hint("remove the range, or use rate(…)"),
        (ValueType::Scalar, ValueType::InstantVector) => error.hint("convert it with vector(…)"),
        (ValueType::InstantVector, ValueType::Scalar) => error.hint("convert it with scalar(…)"),
        _ => error,
    })
}

/// Checks that `expr` can be an operand of the operator with this `sign`.
pub(super) fn operand(expr: &Expr, sign: &str) -> Result<()> {
    if matches!(expr.value_type, ValueType::Scalar | ValueType::InstantVector) {
        return Ok(());
    }
    let message = format!("`{sign}` needs a scalar or an instant vector, and this is {}", expr.value_type);
    Err(ParseError::new(expr.span.clone(), message))
}

pub(super) fn binary(binary: &Binary, operator_span: Range<usize>) -> Result<()> {
    let sign = binary.operator.sign();
    for side in [&binary.left, &binary.right] {
        operand(side, sign)?;
        if binary.operator.is_set() {
            has_type(side, ValueType::InstantVector, &format!("`{sign}`"))?;
        }
    }
    match misuse(binary) {
        Some(message) => Err(ParseError::new(operator_span, message)),
        None => Ok(()),
    }
}

/// Describes a combination of operator, modifiers and operands that has no meaning.
fn misuse(binary: &Binary) -> Option<&'static str> {
    let Binary { left, operator, modifiers, right } = binary;
    let scalar_count = [left, right].iter().filter(|side| side.value_type == ValueType::Scalar).count();
    let has_fill = modifiers.fill.left.is_some() || modifiers.fill.right.is_some();
    if modifiers.returns_bool && !operator.is_comparison() {
        Some("only a comparison can have `bool`")
    } else if scalar_count == 2 && operator.is_comparison() && !modifiers.returns_bool {
        Some("a comparison of two scalars needs `bool`")
    } else if scalar_count == 2 && operator.is_trim() {
        Some("only histograms can be trimmed, and both operands are scalars")
    } else if scalar_count > 0 && (has_fill || !modifiers.matching.labels.is_empty()) {
        Some("`on`, `ignoring` and `fill` need an instant vector on both sides")
    } else if operator.is_set() && (has_fill || modifiers.matching.cardinality != Cardinality::One) {
        Some("`and`, `or` and `unless` cannot have `group_left`, `group_right` or `fill`")
    } else if copies_matched_label(&modifiers.matching) {
        Some("a label cannot be listed both after `on` and after `group_left` or `group_right`")
    } else {
        None
    }
}

fn copies_matched_label(matching: &Matching) -> bool {
    let (Cardinality::Left(included) | Cardinality::Right(included)) = &matching.cardinality else { return false };
    matching.on && included.iter().any(|label| matching.labels.contains(label))
}

/// Checks that the function is defined for ranges that are `anchored` or `smoothed`, if it is given one.
pub(super) fn edges(call: &Call) -> Result<()> {
    for argument in call.arguments.iter().filter(|argument| argument.value_type == ValueType::RangeVector) {
        let edges = argument.selector().map_or(Edges::Plain, |selector| selector.edges);
        let is_supported = matches!(call.signature.function, Function::OfWindow(function) if function.supports(edges));
        if edges != Edges::Plain && !is_supported {
            let message = format!("`{}` is not defined for a range that is `{}`", call.signature.name, edges.keyword());
            return Err(ParseError::new(argument.span.clone(), message));
        }
    }
    Ok(())
}
