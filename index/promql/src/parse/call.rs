//! Parses function calls and aggregations.

use std::ops::Range;

use vigil_query::ParseError;

use super::{Parser, QUOTE_CHARS_MAX, Result, check};
use crate::ast::{Aggregation, Aggregator, Call, Expr, ExprKind};
use crate::function::{Parameter, Signature};

impl Parser<'_> {
    pub(super) fn call(&mut self) -> Result<Expr> {
        let start = self.offset();
        let name = self.peek().text;
        let Some(signature) = Signature::named(name) else {
            return Err(self.error_at_next(format!("unknown function `{name:.QUOTE_CHARS_MAX$}`")));
        };
        self.advance();
        let arguments = self.arguments(name, signature.parameters, signature.arguments_max)?;
        check_count(name, arguments.len(), signature.arguments_min, signature.arguments_max, self.since(start))?;
        let call = Call { signature, arguments };
        check::edges(&call)?;
        self.finish(ExprKind::Call(call), start)
    }

    pub(super) fn aggregation(&mut self, aggregator: Aggregator) -> Result<Expr> {
        let start = self.offset();
        self.advance();
        let mut grouping = self.grouping()?;
        let parameters = parameters_of(aggregator);
        let mut arguments = self.arguments(aggregator.name(), parameters, parameters.len())?;
        check_count(aggregator.name(), arguments.len(), parameters.len(), parameters.len(), self.since(start))?;
        if grouping.is_none() {
            grouping = self.grouping()?;
        }
        let inner = arguments.pop().expect("every aggregator takes a vector");
        let parameter = arguments.pop();
        self.finish(ExprKind::Aggregation(Aggregation { aggregator, grouping, parameter, inner }), start)
    }

    /// Parses arguments in parentheses, and checks the first `count_max` against their parameters.
    fn arguments(&mut self, name: &str, parameters: &[Parameter], count_max: usize) -> Result<Vec<Expr>> {
        let repeated = parameters.last().into_iter().cycle();
        let mut remaining = parameters.iter().chain(repeated).take(count_max);
        self.require("(")?;
        self.list(")", |parser| match remaining.next() {
            Some(Parameter::Matchers) => parser.bare_matchers(),
            Some(parameter) => {
                let argument = parser.expression(0)?;
                parser.checked_argument(argument, *parameter, name)
            }
            None => parser.expression(0),
        })
    }

    fn checked_argument(&mut self, argument: Expr, parameter: Parameter, name: &str) -> Result<Expr> {
        check::has_type(&argument, parameter.value_type(), &format!("`{name}`"))?;
        match parameter {
            Parameter::LabelName if argument.text().is_empty() => {
                Err(ParseError::new(argument.span, "a label needs a name"))
            }
            Parameter::Regex => {
                let regex = self.compile_regex(argument.text(), argument.span.clone())?;
                Ok(Expr::new(ExprKind::Regex(regex), argument.span))
            }
            _ => Ok(argument),
        }
    }
}

fn parameters_of(aggregator: Aggregator) -> &'static [Parameter] {
    match aggregator {
        Aggregator::CountValues => &[Parameter::LabelName, Parameter::Vector],
        Aggregator::Quantile | Aggregator::Topk | Aggregator::Bottomk | Aggregator::Limitk | Aggregator::LimitRatio => {
            &[Parameter::Scalar, Parameter::Vector]
        }
        _ => &[Parameter::Vector],
    }
}

fn check_count(name: &str, count: usize, min: usize, max: usize, span: Range<usize>) -> Result<()> {
    let allowed = count.clamp(min, max);
    if allowed == count {
        return Ok(());
    }
    let bound = match min == max {
        true => "",
        false if count < min => "at least ",
        false => "at most ",
    };
    let noun = if allowed == 1 { "argument" } else { "arguments" };
    Err(ParseError::new(span, format!("`{name}` takes {bound}{allowed} {noun}, and has {count}")))
}
