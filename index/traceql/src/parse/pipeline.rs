//! Parses pipelines: sets of spans, the operators between them, and stages.

use vigil_query::ParseError;

use super::expression::{COMPARISONS, Located};
use super::metrics::is_metrics_function;
use super::{Parser, Result};
use crate::ast::Relation::{Ancestor, Child, Descendant, Parent, Sibling};
use crate::ast::{Aggregate, Combination, Stage};
use crate::value::Type;
use crate::{Expression, Pipeline, Value};

const LOGICAL: [(&str, Combination); 2] = [("&&", Combination::And), ("||", Combination::Or)];
const STRUCTURAL: [(&str, Combination); 15] = [
    (">", Combination::Related(Child)),
    ("<", Combination::Related(Parent)),
    (">>", Combination::Related(Descendant)),
    ("<<", Combination::Related(Ancestor)),
    ("~", Combination::Related(Sibling)),
    ("!>", Combination::Unrelated(Child)),
    ("!<", Combination::Unrelated(Parent)),
    ("!>>", Combination::Unrelated(Descendant)),
    ("!<<", Combination::Unrelated(Ancestor)),
    ("!~", Combination::Unrelated(Sibling)),
    ("&>", Combination::Both(Child)),
    ("&<", Combination::Both(Parent)),
    ("&>>", Combination::Both(Descendant)),
    ("&<<", Combination::Both(Ancestor)),
    ("&~", Combination::Both(Sibling)),
];
const AGGREGATES: [(&str, Aggregate); 5] = [
    ("count", Aggregate::Count),
    ("sum", Aggregate::Sum),
    ("avg", Aggregate::Average),
    ("min", Aggregate::Min),
    ("max", Aggregate::Max),
];

impl Parser<'_> {
    /// Reads stages, up to the bar before a metrics function.
    pub(super) fn pipeline(&mut self) -> Result<Pipeline> {
        let mut stages = self.stages()?;
        while !self.ahead().nth(1).is_some_and(is_metrics_function) && self.eat("|") {
            if self.eat("coalesce") {
                self.parenthesized(|_| Ok(()))?;
                stages.push(Stage::Coalesce);
            } else {
                stages.extend(self.part(Self::stages)?);
            }
        }
        Ok(Pipeline(stages))
    }

    /// Reads what stands between two bars. Parentheses can hold several stages.
    fn stages(&mut self) -> Result<Vec<Stage>> {
        let start = self.position();
        let stage = if matches!(self.peek(), "{" | "(") {
            return Ok(self.combined(&LOGICAL, |parser| parser.combined(&STRUCTURAL, Self::spanset))?.0);
        } else if let Some(function) = self.eat_any(&AGGREGATES) {
            self.aggregate(function, start)?
        } else if self.eat("by") {
            let key = self.argument()?.expression;
            Stage::By { label: self.text[self.since(start)].to_owned(), key }
        } else if self.eat("select") {
            Stage::Select(self.attributes()?)
        } else {
            let hint = "a query looks like { status = error } | count() > 2; `{}` finds every trace";
            return Err(self.expected("conditions in braces, an aggregate, `by` or `select`").hint(hint));
        };
        Ok(vec![stage])
    }

    fn combined(
        &mut self,
        operators: &[(&str, Combination)],
        operand: fn(&mut Self) -> Result<Pipeline>,
    ) -> Result<Pipeline> {
        let mut left = operand(self)?;
        while let Some(combination) = self.eat_any(operators) {
            left = Pipeline(vec![Stage::Combine(left, combination, self.part(operand)?)]);
        }
        Ok(left)
    }

    fn spanset(&mut self) -> Result<Pipeline> {
        match self.peek() {
            "(" => self.parenthesized(Self::pipeline),
            _ => Ok(Pipeline(vec![Stage::Filter(self.condition()?)])),
        }
    }

    fn aggregate(&mut self, function: Aggregate, start: usize) -> Result<Stage> {
        let value = match function {
            Aggregate::Count => self.parenthesized(|_| Ok(Expression::Literal(Value::Int(1))))?,
            _ => self.argument()?.of_type(Type::Number)?,
        };
        let label = self.text[self.since(start)].to_owned();
        let comparison = self.eat_any(&COMPARISONS).ok_or_else(|| self.expected("a comparison, such as `> 2`"))?;
        Ok(Stage::Aggregate { label, function, value, comparison, bound: self.constant()? })
    }

    fn argument(&mut self) -> Result<Located> {
        let argument = self.parenthesized(Self::expression)?;
        if argument.expression.attributes().is_empty() {
            return Err(ParseError::new(argument.span, "this is the same for every span").hint("name an attribute"));
        }
        Ok(argument)
    }
}
