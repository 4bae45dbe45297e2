//! Parses metrics functions and the arithmetic between their series.

use vigil_model::Timestamp;
use vigil_query::{ParseError, TimeRange};

use super::expression::{COMPARISONS, SUMS};
use super::lexer::TokenKind;
use super::{Parser, Result};
use crate::ast::{Aggregate, Formula, Function, Selection};
use crate::value::Type;
use crate::{Arithmetic, Attribute, Expression, Measurement, MetricsQuery, Value};

const PRODUCTS: [(&str, Arithmetic); 2] = [("*", Arithmetic::Multiply), ("/", Arithmetic::Divide)];
/// The number of values for each attribute that `compare()` returns by default.
const COMPARED_VALUES: usize = 10;

pub(super) fn is_metrics_function(name: &str) -> bool {
    function_named(name).is_some()
}

/// Returns a function with its default arguments.
fn function_named(name: &str) -> Option<Function> {
    Some(match name {
        "rate" => Function::Rate,
        "count_over_time" => Function::OverTime(Aggregate::Count),
        "sum_over_time" => Function::OverTime(Aggregate::Sum),
        "avg_over_time" => Function::OverTime(Aggregate::Average),
        "min_over_time" => Function::OverTime(Aggregate::Min),
        "max_over_time" => Function::OverTime(Aggregate::Max),
        "quantile_over_time" => Function::Quantiles(Vec::new()),
        "histogram_over_time" => Function::Histogram,
        "compare" => {
            let condition = Expression::And(Vec::new());
            Function::Compare(Selection { condition, top: COMPARED_VALUES, time: TimeRange::ALL })
        }
        _ => return None,
    })
}

impl Parser<'_> {
    pub(super) fn has_metrics_function(&self) -> bool {
        self.ahead().any(is_metrics_function)
    }

    pub(super) fn metrics_query(&mut self) -> Result<MetricsQuery> {
        let formula = self.formula()?;
        let measurements = std::mem::take(&mut self.measurements);
        let compares = measurements.iter().any(|measurement| matches!(measurement.function, Function::Compare(_)));
        if compares && !matches!(formula, Formula::Measurement(_)) {
            return Err(ParseError::new(self.since(0), "the result of `compare()` cannot be processed further"));
        }
        Ok(MetricsQuery { measurements, formula })
    }

    fn formula(&mut self) -> Result<Formula> {
        let mut formula = if self.is_at_measurement() { self.measurement()? } else { self.series_sum()? };
        while !matches!(formula, Formula::Number(_)) {
            if let Some(comparison) = self.eat_any(&COMPARISONS) {
                formula = Formula::Filter(Box::new(formula), comparison, self.part(Self::threshold)?);
            } else if self.eat("|") {
                formula = self.ranked(formula)?;
            } else {
                break;
            }
        }
        Ok(formula)
    }

    /// Whether a pipeline starts here. A parenthesis may also open arithmetic, so this looks for a metrics function at
    /// the present depth.
    fn is_at_measurement(&self) -> bool {
        let mut depth = 0;
        for token in self.ahead() {
            match token {
                "(" => depth += 1,
                ")" if depth == 0 => break,
                ")" => depth -= 1,
                _ if depth == 0 && is_metrics_function(token) => return true,
                _ => {}
            }
        }
        false
    }

    fn ranked(&mut self, formula: Formula) -> Result<Formula> {
        let rank = match self.peek() {
            "topk" => Formula::Top,
            "bottomk" => Formula::Bottom,
            _ => return Err(self.expected("`topk` or `bottomk`")),
        };
        self.at += 1;
        Ok(rank(Box::new(formula), self.parenthesized(Self::count)?))
    }

    /// Reads what series are compared with. Series hold durations in seconds.
    fn threshold(&mut self) -> Result<f64> {
        let start = self.position();
        if let TokenKind::Literal(duration @ Value::Duration(_)) = &self.token().kind
            && let Some(seconds) = duration.measured()
        {
            self.at += 1;
            return Ok(seconds);
        }
        match self.series_sum()? {
            Formula::Number(number) => Ok(number),
            _ => Err(ParseError::new(self.since(start), "series can only be compared with a number")),
        }
    }

    fn series_sum(&mut self) -> Result<Formula> {
        let mut left = self.series_product()?;
        while let Some(operator) = self.eat_any(&SUMS) {
            left = calculated(left, operator, self.part(Self::series_product)?);
        }
        Ok(left)
    }

    fn series_product(&mut self) -> Result<Formula> {
        let mut left = self.series_operand()?;
        while let Some(operator) = self.eat_any(&PRODUCTS) {
            left = calculated(left, operator, self.part(Self::series_operand)?);
        }
        Ok(left)
    }

    fn series_operand(&mut self) -> Result<Formula> {
        if self.eat("-") {
            return Ok(calculated(Formula::Number(0.0), Arithmetic::Subtract, self.part(Self::series_operand)?));
        }
        let number = match self.token().kind {
            TokenKind::Literal(Value::Int(number)) => number as f64,
            TokenKind::Literal(Value::Float(number)) => number,
            _ if self.peek() == "(" => return self.parenthesized(Self::formula),
            _ => return Err(self.expected("a number, or a metrics query in parentheses")),
        };
        self.at += 1;
        Ok(Formula::Number(number))
    }

    fn measurement(&mut self) -> Result<Formula> {
        let pipeline = self.pipeline()?;
        self.expect("|")?;
        let name = self.peek().to_owned();
        let mut function = function_named(&name).ok_or_else(|| self.expected("a metrics function"))?;
        self.at += 1;
        let value = self.parenthesized(|parser| parser.arguments(&mut function))?;
        let is_grouped = !matches!(function, Function::Compare(_)) && self.eat("by");
        let by = if is_grouped { self.attributes()? } else { Vec::new() };
        self.measurements.push(Measurement { pipeline, name, function, value, by });
        Ok(Formula::Measurement(self.measurements.len() - 1))
    }

    /// Fills in the arguments of a function, and returns the attribute that it measures.
    fn arguments(&mut self, function: &mut Function) -> Result<Option<Attribute>> {
        if let Function::Compare(selection) = function {
            self.selection(selection)?;
        }
        if matches!(function, Function::Rate | Function::OverTime(Aggregate::Count) | Function::Compare(_)) {
            return Ok(None);
        }
        let start = self.position();
        let attribute = self.attribute()?;
        self.located(start, Expression::Attribute(attribute.clone())).of_type(Type::Number)?;
        if let Function::Quantiles(quantiles) = function {
            self.expect(",")?;
            *quantiles = self.list(Self::quantile)?;
        }
        Ok(Some(attribute))
    }

    fn selection(&mut self, selection: &mut Selection) -> Result<()> {
        selection.condition = self.condition()?;
        if self.eat(",") {
            selection.top = self.count()?;
        }
        if self.eat(",") {
            selection.time.from = Timestamp(self.positive_integer()?);
            self.expect(",")?;
            selection.time.to = Timestamp(self.positive_integer()?);
        }
        Ok(())
    }

    fn quantile(&mut self) -> Result<f64> {
        let start = self.position();
        let quantile = self.constant()?.number().filter(|quantile| (0.0..=1.0).contains(quantile));
        quantile.ok_or_else(|| ParseError::new(self.since(start), "a quantile is between 0 and 1"))
    }

    fn count(&mut self) -> Result<usize> {
        Ok(usize::try_from(self.positive_integer()?).unwrap_or(usize::MAX))
    }

    fn positive_integer(&mut self) -> Result<i64> {
        let TokenKind::Literal(Value::Int(number @ 1..)) = self.token().kind else {
            return Err(self.expected("a positive integer"));
        };
        self.at += 1;
        Ok(number)
    }
}

fn calculated(left: Formula, operator: Arithmetic, right: Formula) -> Formula {
    match (left, right) {
        (Formula::Number(left), Formula::Number(right)) => Formula::Number(operator.on_floats(left, right)),
        (left, right) => Formula::Arithmetic(Box::new(left), operator, Box::new(right)),
    }
}
