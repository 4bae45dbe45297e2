//! The syntax tree of TraceQL.

use vigil_query::{BadPattern, Pattern, TimeRange};

use crate::{Attribute, Value};

/// A parsed query.
#[derive(Clone, Debug)]
pub enum Query {
    /// Finds traces.
    Search(Pipeline),
    /// Computes series from spans.
    Metrics(MetricsQuery),
}

/// An expression about one span: the text between braces.
#[derive(Clone, Debug)]
pub enum Expression {
    Literal(Value<'static>),
    Attribute(Attribute),
    Not(Box<Expression>),
    /// True if all parts are, or if there are none.
    And(Vec<Expression>),
    Or(Vec<Expression>),
    /// `x != nil`
    Exists(Box<Expression>),
    Compare(Box<Expression>, Comparison, Box<Expression>),
    /// `=~` and `!~`. The pattern is anchored at both ends.
    Matches {
        value: Box<Expression>,
        pattern: Pattern,
        is_negated: bool,
    },
    Arithmetic(Box<Expression>, Arithmetic, Box<Expression>),
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

/// An arithmetic operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Power,
}

/// Stages that turn the spans of one trace into sets of matching spans.
#[derive(Clone, Debug, Default)]
pub struct Pipeline(pub(crate) Vec<Stage>);

#[derive(Clone, Debug)]
pub(crate) enum Stage {
    /// `{ … }`
    Filter(Expression),
    Combine(Pipeline, Combination, Pipeline),
    /// `avg(duration) > 1s`. The label is the text of the call.
    Aggregate {
        label: String,
        function: Aggregate,
        value: Expression,
        comparison: Comparison,
        bound: Value<'static>,
    },
    By {
        label: String,
        key: Expression,
    },
    Coalesce,
    Select(Vec<Attribute>),
}

/// An operator between two sets of spans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Combination {
    And,
    Or,
    /// `>>`: the spans on the right that are related to one on the left.
    Related(Relation),
    /// `!>>`: the spans on the right that are related to none on the left.
    Unrelated(Relation),
    /// `&>>`: the related spans of both sides.
    Both(Relation),
}

/// What a span on the right of a structural operator is to one on the left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    Child,
    Parent,
    Descendant,
    Ancestor,
    Sibling,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Aggregate {
    Count,
    Sum,
    Average,
    Min,
    Max,
}

/// A query that computes series.
#[derive(Clone, Debug)]
pub struct MetricsQuery {
    /// The calls of metrics functions, each of which reads spans.
    pub measurements: Vec<Measurement>,
    pub(crate) formula: Formula,
}

/// `PIPELINE | rate() by (…)`
#[derive(Clone, Debug)]
pub struct Measurement {
    /// Selects the spans.
    pub pipeline: Pipeline,
    pub(crate) name: String,
    pub(crate) function: Function,
    /// What is measured, unless the function counts spans.
    pub(crate) value: Option<Attribute>,
    pub(crate) by: Vec<Attribute>,
}

#[derive(Clone, Debug)]
pub(crate) enum Function {
    Rate,
    OverTime(Aggregate),
    Quantiles(Vec<f64>),
    Histogram,
    Compare(Selection),
}

/// The arguments of `compare()`.
#[derive(Clone, Debug)]
pub(crate) struct Selection {
    pub(crate) condition: Expression,
    /// The number of values to return for each attribute.
    pub(crate) top: usize,
    pub(crate) time: TimeRange,
}

/// Combines the series of measurements.
#[derive(Clone, Debug)]
pub(crate) enum Formula {
    /// An index into [`MetricsQuery::measurements`].
    Measurement(usize),
    Number(f64),
    Arithmetic(Box<Formula>, Arithmetic, Box<Formula>),
    Filter(Box<Formula>, Comparison, f64),
    Top(Box<Formula>, usize),
    Bottom(Box<Formula>, usize),
}

impl Expression {
    /// Compares an attribute with a value.
    pub fn compare(attribute: impl Into<Attribute>, comparison: Comparison, value: Value<'_>) -> Expression {
        let attribute = Expression::Attribute(attribute.into());
        Expression::Compare(Box::new(attribute), comparison, Box::new(Expression::Literal(value.into_owned())))
    }

    /// Tests an attribute against text from a protocol without types, where `200` also finds the number.
    pub fn reads_as(attribute: impl Into<Attribute>, text: &str) -> Expression {
        let attribute = attribute.into();
        let number = text.parse().map(Value::Int).or_else(|_| text.parse().map(Value::float));
        let readings = [Some(Value::from(text)), number.ok(), Value::keyword(text)];
        let equals = |value| Expression::compare(attribute.clone(), Comparison::Equal, value);
        Expression::Or(readings.into_iter().flatten().map(equals).collect())
    }

    /// Tests whether an attribute is a text that contains this one, in any case.
    pub fn contains(attribute: Attribute, text: &str) -> Result<Expression, BadPattern> {
        let escaped: String = text.escape_unicode().collect();
        let pattern = Pattern::whole(&format!("(?is).*{escaped}.*"))?;
        Ok(Expression::Matches { value: Box::new(Expression::Attribute(attribute)), pattern, is_negated: false })
    }

    pub(crate) fn operands(&self) -> Vec<&Expression> {
        match self {
            Expression::Literal(_) | Expression::Attribute(_) => Vec::new(),
            Expression::Not(value) | Expression::Exists(value) | Expression::Matches { value, .. } => vec![value],
            Expression::And(parts) | Expression::Or(parts) => parts.iter().collect(),
            Expression::Compare(left, _, right) | Expression::Arithmetic(left, _, right) => vec![left, right],
        }
    }

    pub(crate) fn attributes(&self) -> Vec<&Attribute> {
        let mut attributes = Vec::new();
        let mut pending = vec![self];
        while let Some(expression) = pending.pop() {
            if let Expression::Attribute(attribute) = expression {
                attributes.push(attribute);
            }
            pending.extend(expression.operands());
        }
        attributes
    }
}

impl MetricsQuery {
    /// Whether each series stands alone. Those of a histogram or a comparison are parts of one picture.
    pub fn is_drawn_as_lines(&self) -> bool {
        !self.measurements.iter().any(|it| matches!(it.function, Function::Histogram | Function::Compare(_)))
    }
}

impl Pipeline {
    /// Selects the spans that meet all of these conditions.
    pub fn of(conditions: Vec<Expression>) -> Pipeline {
        Pipeline(vec![Stage::Filter(Expression::And(conditions))])
    }

    /// Keeps only those of the resulting spans that meet a condition.
    pub fn narrow(&mut self, condition: Expression) {
        self.0.push(Stage::Filter(condition));
    }

    /// Returns the attributes that the pipeline names, sorted and without repetitions.
    pub fn attributes(&self) -> Vec<&Attribute> {
        let mut attributes = Vec::new();
        for stage in &self.0 {
            match stage {
                Stage::Filter(value) | Stage::Aggregate { value, .. } | Stage::By { key: value, .. } => {
                    attributes.extend(value.attributes());
                }
                Stage::Combine(left, _, right) => {
                    attributes.extend(left.attributes());
                    attributes.extend(right.attributes());
                }
                Stage::Select(selected) => attributes.extend(selected),
                Stage::Coalesce => {}
            }
        }
        attributes.sort();
        attributes.dedup();
        attributes
    }
}
