//! The syntax tree of a query.

use std::fmt;
use std::ops::Range;

use vigil_query::logql::Whole;
use vigil_query::series::{BinaryOperator, Fill, Grouping, Matching};

use crate::duration::Duration;
use crate::function::{Function, Signature};
use crate::window::WindowFunction;
use crate::{LabelMatcher, METRIC_NAME, TextTest};

/// A query whose syntax and types are valid. Its `Display` output is a query with the same meaning.
#[derive(Clone, Debug)]
pub struct Query {
    /// The text as written, to which positions refer.
    pub(crate) text: String,
    pub(crate) root: Expr,
}

impl Query {
    /// Returns the type of the result.
    pub fn value_type(&self) -> ValueType {
        self.root.value_type
    }

    /// Returns the text as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the argument of the first `anomaly_score`, as text.
    pub fn anomaly_range(&self) -> Option<String> {
        let mut pending = vec![&self.root];
        while let Some(expr) = pending.pop() {
            if let ExprKind::Call(call) = &*expr.kind
                && matches!(call.signature.function, Function::OfWindow(WindowFunction::AnomalyScore))
            {
                return call.arguments.first().map(ToString::to_string);
            }
            pending.extend(expr.kind.children().into_iter().rev());
        }
        None
    }

    /// Returns the matchers of each selector, from left to right.
    pub fn selectors(&self) -> Vec<&[LabelMatcher]> {
        let mut found = Vec::new();
        let mut pending = vec![&self.root];
        while let Some(expr) = pending.pop() {
            found.extend(expr.selector().map(|selector| &selector.matchers[..]));
            pending.extend(expr.kind.children().into_iter().rev());
        }
        found
    }
}

/// The type of an expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueType {
    Scalar,
    String,
    InstantVector,
    RangeVector,
}

impl fmt::Display for ValueType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ValueType::Scalar => "a scalar",
            ValueType::String => "a string",
            ValueType::InstantVector => "an instant vector",
            ValueType::RangeVector => "a range vector",
        })
    }
}

/// An expression. Parentheses leave no trace in the tree.
#[derive(Clone, Debug)]
pub(crate) struct Expr {
    pub(crate) kind: Box<ExprKind>,
    /// Its bytes in the query.
    pub(crate) span: Range<usize>,
    pub(crate) value_type: ValueType,
    /// Levels of the tree, including this one.
    pub(crate) height: usize,
}

#[derive(Clone, Debug)]
pub(crate) enum ExprKind {
    /// Never negative: a sign is a [`ExprKind::Negation`].
    Number(f64),
    String(String),
    /// A string that a function takes as a regular expression.
    Regex(Whole),
    Selector(Selector),
    Subquery(Subquery),
    Call(Call),
    Aggregation(Aggregation),
    Binary(Binary),
    Negation(Expr),
}

/// An instant or range selector.
#[derive(Clone, Debug)]
pub(crate) struct Selector {
    /// All tests, including that of the metric's name.
    pub(crate) matchers: Vec<LabelMatcher>,
    pub(crate) range: Option<Duration>,
    pub(crate) edges: Edges,
    pub(crate) shift: Shift,
}

impl Selector {
    /// Whether it consists of matchers alone.
    pub(crate) fn is_plain(&self) -> bool {
        self.range.is_none() && self.edges == Edges::Plain && self.shift.at.is_none() && self.shift.offset.is_none()
    }

    fn has_one_name(&self) -> bool {
        self.matchers.iter().any(|matcher| matcher.label == METRIC_NAME && matches!(matcher.test, TextTest::Equal(_)))
    }
}

/// How samples beyond the ends of a range are used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Edges {
    /// Not at all.
    Plain,
    /// `anchored`: the last sample before the range gives the value at its start.
    Anchored,
    /// `smoothed`: the values at both ends are interpolated.
    Smoothed,
}

/// The modifiers `@` and `offset`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shift {
    pub(crate) at: Option<At>,
    pub(crate) offset: Option<Duration>,
}

/// The time of an `@` modifier.
#[derive(Clone, Copy, Debug)]
pub(crate) enum At {
    Milliseconds(i64),
    Start,
    End,
}

#[derive(Clone, Debug)]
pub(crate) struct Subquery {
    pub(crate) inner: Expr,
    pub(crate) range: Duration,
    pub(crate) step: Option<Duration>,
    pub(crate) shift: Shift,
}

#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) signature: &'static Signature,
    pub(crate) arguments: Vec<Expr>,
}

#[derive(Clone, Debug)]
pub(crate) struct Aggregation {
    pub(crate) aggregator: Aggregator,
    pub(crate) grouping: Option<Grouping>,
    /// Present exactly if the aggregator takes one.
    pub(crate) parameter: Option<Expr>,
    pub(crate) inner: Expr,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Aggregator {
    Sum,
    Avg,
    Min,
    Max,
    Count,
    Group,
    Stddev,
    Stdvar,
    Quantile,
    CountValues,
    Topk,
    Bottomk,
    Limitk,
    LimitRatio,
}

#[derive(Clone, Debug)]
pub(crate) struct Binary {
    pub(crate) left: Expr,
    pub(crate) operator: Operator,
    pub(crate) modifiers: Modifiers,
    pub(crate) right: Expr,
}

/// What may follow a binary operator.
#[derive(Clone, Debug, Default)]
pub(crate) struct Modifiers {
    /// `bool`: a comparison gives 0 or 1 instead of dropping samples.
    pub(crate) returns_bool: bool,
    pub(crate) matching: Matching,
    pub(crate) fill: Fill<f64>,
}

/// A binary operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operator {
    /// One that LogQL has too.
    Common(BinaryOperator),
    Atan2,
    /// `</`: keeps the observations of a histogram up to a threshold.
    TrimUpper,
    /// `>/`: keeps those above it.
    TrimLower,
}

impl Expr {
    pub(crate) fn new(kind: ExprKind, span: Range<usize>) -> Expr {
        let height = 1 + kind.children().iter().map(|child| child.height).max().unwrap_or(0);
        Expr { value_type: kind.value_type(), kind: Box::new(kind), span, height }
    }

    /// Returns the text of an expression whose type is string.
    pub(crate) fn text(&self) -> &str {
        match &*self.kind {
            ExprKind::String(text) => text,
            ExprKind::Regex(regex) => regex.text(),
            _ => unreachable!("only literals are strings"),
        }
    }

    pub(crate) fn selector(&self) -> Option<&Selector> {
        match &*self.kind {
            ExprKind::Selector(selector) => Some(selector),
            _ => None,
        }
    }

    /// Whether its series may come from several metrics, so that two of them may differ only by name.
    pub(crate) fn may_mix_metrics(&self) -> bool {
        let mixes_here = match &*self.kind {
            ExprKind::Selector(selector) => !selector.has_one_name(),
            ExprKind::Binary(binary) => binary.operator == Operator::OR,
            // Functions such as `label_replace` can give each series another name.
            ExprKind::String(text) => text == METRIC_NAME,
            _ => false,
        };
        mixes_here || self.kind.children().into_iter().any(Expr::may_mix_metrics)
    }

    /// Whether the operator `or` occurs in it.
    pub(crate) fn has_union(&self) -> bool {
        let is_union = matches!(&*self.kind, ExprKind::Binary(binary) if binary.operator == Operator::OR);
        is_union || self.kind.children().into_iter().any(Expr::has_union)
    }
}

impl ExprKind {
    fn value_type(&self) -> ValueType {
        match self {
            ExprKind::Number(_) => ValueType::Scalar,
            ExprKind::String(_) | ExprKind::Regex(_) => ValueType::String,
            ExprKind::Selector(Selector { range: None, .. }) | ExprKind::Aggregation(_) => ValueType::InstantVector,
            ExprKind::Selector(_) | ExprKind::Subquery(_) => ValueType::RangeVector,
            ExprKind::Call(call) => call.signature.function.result(),
            ExprKind::Binary(binary) if binary.left.value_type == ValueType::Scalar => binary.right.value_type,
            ExprKind::Binary(binary) => binary.left.value_type,
            ExprKind::Negation(inner) => inner.value_type,
        }
    }

    pub(crate) fn children(&self) -> Vec<&Expr> {
        match self {
            ExprKind::Number(_) | ExprKind::String(_) | ExprKind::Regex(_) | ExprKind::Selector(_) => Vec::new(),
            ExprKind::Subquery(Subquery { inner, .. }) | ExprKind::Negation(inner) => vec![inner],
            ExprKind::Call(call) => call.arguments.iter().collect(),
            ExprKind::Aggregation(aggregation) => aggregation.parameter.iter().chain([&aggregation.inner]).collect(),
            ExprKind::Binary(binary) => vec![&binary.left, &binary.right],
        }
    }
}

impl Edges {
    pub(crate) fn keyword(self) -> &'static str {
        match self {
            Edges::Plain => "",
            Edges::Anchored => "anchored",
            Edges::Smoothed => "smoothed",
        }
    }
}

impl Aggregator {
    const ALL: [(&'static str, Aggregator); 14] = [
        ("sum", Aggregator::Sum),
        ("avg", Aggregator::Avg),
        ("min", Aggregator::Min),
        ("max", Aggregator::Max),
        ("count", Aggregator::Count),
        ("group", Aggregator::Group),
        ("stddev", Aggregator::Stddev),
        ("stdvar", Aggregator::Stdvar),
        ("quantile", Aggregator::Quantile),
        ("count_values", Aggregator::CountValues),
        ("topk", Aggregator::Topk),
        ("bottomk", Aggregator::Bottomk),
        ("limitk", Aggregator::Limitk),
        ("limit_ratio", Aggregator::LimitRatio),
    ];

    /// Looks up an aggregator, in any case.
    pub(crate) fn named(word: &str) -> Option<Aggregator> {
        let known = Aggregator::ALL.iter().find(|(name, _)| name.eq_ignore_ascii_case(word));
        known.map(|(_, aggregator)| *aggregator)
    }

    pub(crate) fn name(self) -> &'static str {
        let known = Aggregator::ALL.iter().find(|(_, aggregator)| *aggregator == self);
        known.expect("every aggregator is in the list").0
    }
}

impl Operator {
    pub(crate) const OR: Operator = Operator::Common(BinaryOperator::Or);
    pub(crate) const POWER: Operator = Operator::Common(BinaryOperator::Power);

    /// Looks up an operator by its symbol or word, in any case.
    pub(crate) fn named(text: &str) -> Option<Operator> {
        let common = BinaryOperator::ALL.into_iter().map(|(_, operator)| Operator::Common(operator));
        let mut all = common.chain([Operator::Atan2, Operator::TrimUpper, Operator::TrimLower]);
        all.find(|operator| operator.sign().eq_ignore_ascii_case(text))
    }

    pub(crate) fn sign(self) -> &'static str {
        match self {
            Operator::Common(operator) => operator.sign(),
            Operator::Atan2 => "atan2",
            Operator::TrimUpper => "</",
            Operator::TrimLower => ">/",
        }
    }

    /// Returns the precedence. Higher values bind more tightly.
    pub(crate) fn precedence(self) -> u8 {
        match self {
            Operator::Common(operator) => operator.precedence(),
            Operator::Atan2 => BinaryOperator::Multiply.precedence(),
            Operator::TrimUpper | Operator::TrimLower => BinaryOperator::Less.precedence(),
        }
    }

    /// Returns the lowest precedence that the left operand can have without parentheses.
    pub(crate) fn left_precedence(self) -> u8 {
        self.precedence() + u8::from(self == Operator::POWER)
    }

    /// Returns the lowest precedence that the right operand can have without parentheses.
    pub(crate) fn right_precedence(self) -> u8 {
        self.precedence() + u8::from(self != Operator::POWER)
    }

    pub(crate) fn is_comparison(self) -> bool {
        matches!(self, Operator::Common(operator) if operator.is_comparison())
    }

    pub(crate) fn is_set(self) -> bool {
        matches!(self, Operator::Common(operator) if operator.is_set())
    }

    pub(crate) fn is_trim(self) -> bool {
        matches!(self, Operator::TrimUpper | Operator::TrimLower)
    }
}
