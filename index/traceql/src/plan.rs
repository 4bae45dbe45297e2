//! Derives filters for the query engine from a pipeline.
//!
//! The engine compares without regard to type, and takes empty text for a missing field. A filter may therefore admit
//! more spans than its condition does, but never fewer. For the same reason, only exact filters are negated.

use std::collections::BTreeSet;

use vigil_query::{Bound, FieldTest, Filter, TIME_FIELD};
use vigil_traces::fields::{self, Owner};

use crate::ast::{Combination, Stage};
use crate::{Attribute, Comparison, Expression, Intrinsic, Pipeline, Scope, Value};

/// The fields that identify a span, choose among its copies, and summarize its trace.
const BASIC_FIELDS: [&str; 9] = [
    TIME_FIELD,
    fields::TRACE_ID,
    fields::SPAN_ID,
    fields::PARENT_SPAN_ID,
    fields::KIND,
    fields::STATUS,
    fields::DURATION,
    fields::NAME,
    fields::SERVICE,
];

/// What has to be read for a pipeline.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Admits every span of the result.
    pub candidates: Filter,
    /// Whether `candidates` admits no others.
    pub is_exact: bool,
    /// Each of these admits some span of every matching trace.
    pub required: Vec<Filter>,
    /// Whether spans must be evaluated with the rest of their trace.
    pub needs_traces: bool,
    /// The fields to read; `None` for all.
    pub fields: Option<BTreeSet<String>>,
}

impl Plan {
    /// Also provides for reading this attribute of the matching spans.
    pub fn include(&mut self, attribute: &Attribute) {
        self.needs_traces |= attribute.needs_trace();
        if let Some(fields) = &mut self.fields {
            fields.extend(attribute.fields());
        }
    }
}

impl Pipeline {
    /// Returns what has to be read.
    pub fn plan(&self) -> Plan {
        let candidates = self.candidates();
        let mut required = self.required();
        required.retain(|filter| *filter != Filter::All && *filter != candidates);
        let named = self.attributes().into_iter().flat_map(Attribute::fields);
        Plan {
            candidates,
            is_exact: self.has_only_filters(Expression::has_exact_filter),
            required,
            needs_traces: !self.has_only_filters(|condition| !condition.needs_trace()),
            fields: Some(named.chain(BASIC_FIELDS.map(str::to_owned)).collect()),
        }
    }

    fn has_only_filters(&self, is_fit: fn(&Expression) -> bool) -> bool {
        self.0.iter().all(|stage| match stage {
            Stage::Filter(condition) => is_fit(condition),
            Stage::Select(_) | Stage::By { .. } | Stage::Coalesce => true,
            Stage::Combine(..) | Stage::Aggregate { .. } => false,
        })
    }

    fn candidates(&self) -> Filter {
        let of_stage = |stage: &Stage| match stage {
            Stage::Filter(condition) => condition.filter(),
            Stage::Combine(_, Combination::Related(_) | Combination::Unrelated(_), right) => right.candidates(),
            Stage::Combine(left, _, right) => left.candidates().or(right.candidates()),
            _ => Filter::All,
        };
        self.0.iter().map(of_stage).fold(Filter::All, Filter::and)
    }

    fn required(&self) -> Vec<Filter> {
        let mut required = Vec::new();
        for stage in &self.0 {
            match stage {
                Stage::Filter(condition) => required.extend([condition.filter(), condition.root_filter()]),
                Stage::Combine(_, Combination::Unrelated(_), right) => required.extend(right.required()),
                Stage::Combine(left, combination, right) if *combination != Combination::Or => {
                    required.extend(left.required());
                    required.extend(right.required());
                }
                _ => {}
            }
        }
        required
    }
}

impl Expression {
    /// Returns the parts of `attribute = literal` and the like.
    fn as_test(&self) -> Option<(&Attribute, Comparison, &Value<'static>)> {
        let Expression::Compare(left, comparison, right) = self else { return None };
        match (&**left, &**right) {
            (Expression::Attribute(attribute), Expression::Literal(value)) => Some((attribute, *comparison, value)),
            _ => None,
        }
    }

    /// Recognizes `nestedSetParent < 0`, with which Grafana asks for root spans.
    fn is_root_test(&self) -> bool {
        self.as_test() == Some((&Intrinsic::NestedSetParent.into(), Comparison::Less, &Value::Int(0)))
    }

    fn needs_trace(&self) -> bool {
        match self {
            Expression::Attribute(attribute) => attribute.needs_trace(),
            _ => !self.is_root_test() && self.operands().into_iter().any(Expression::needs_trace),
        }
    }

    fn has_exact_filter(&self) -> bool {
        match self {
            Expression::Literal(value) => *value == Value::Bool(true),
            Expression::And(parts) | Expression::Or(parts) => parts.iter().all(Expression::has_exact_filter),
            Expression::Not(inner) => inner.has_exact_filter(),
            _ => self.exact_test().is_some(),
        }
    }

    /// Translates a test of a field that always has the type of the literal.
    fn exact_test(&self) -> Option<Filter> {
        if self.is_root_test() {
            return Some(Filter::field(fields::PARENT_SPAN_ID, FieldTest::Empty));
        }
        let (attribute, comparison, value) = self.as_test()?;
        let field = match (attribute, value) {
            (Attribute::Intrinsic(Intrinsic::Name), Value::Text(_)) => fields::NAME,
            (Attribute::Intrinsic(Intrinsic::Status), Value::Status(_)) => fields::STATUS,
            (Attribute::Intrinsic(Intrinsic::Kind), Value::Kind(_)) => fields::KIND,
            (_, Value::Text(_)) if *attribute == Attribute::service() => fields::SERVICE,
            _ => return None,
        };
        let equal = Filter::field(field, FieldTest::Exact(value.to_string()));
        match comparison {
            Comparison::Equal => Some(equal),
            Comparison::NotEqual => Some(equal.negated()),
            _ => None,
        }
    }

    fn filter(&self) -> Filter {
        if let Some((attribute, comparison, value)) = self.as_test() {
            return self.exact_test().unwrap_or_else(|| attribute.filter(field_test(comparison, value)));
        }
        match (self, self.operands().as_slice()) {
            (Expression::And(parts), _) => parts.iter().map(Expression::filter).fold(Filter::All, Filter::and),
            (Expression::Or(parts), _) => any_of(parts.iter().map(Expression::filter)),
            (Expression::Not(inner), _) if inner.has_exact_filter() => inner.filter().negated(),
            (Expression::Attribute(attribute), _) | (Expression::Exists(_), [Expression::Attribute(attribute)]) => {
                attribute.filter(None)
            }
            (Expression::Matches { pattern, is_negated, .. }, [Expression::Attribute(attribute)]) => {
                let needs_text = !is_negated && !pattern.regex().is_match("");
                attribute.filter(needs_text.then(|| FieldTest::Regex(pattern.clone())))
            }
            _ => Filter::All,
        }
    }

    /// Returns a filter that admits the root of every trace with a matching span.
    fn root_filter(&self) -> Filter {
        if let Expression::And(parts) = self {
            return parts.iter().map(Expression::root_filter).fold(Filter::All, Filter::and);
        }
        let Some((Attribute::Intrinsic(intrinsic), comparison, value)) = self.as_test() else { return Filter::All };
        let attribute = match intrinsic {
            Intrinsic::RootName => Intrinsic::Name.into(),
            Intrinsic::RootService => Attribute::service(),
            _ => return Filter::All,
        };
        attribute.filter(field_test(comparison, value)).and(Filter::field(fields::PARENT_SPAN_ID, FieldTest::Empty))
    }
}

fn any_of(filters: impl Iterator<Item = Filter>) -> Filter {
    filters.reduce(Filter::or).unwrap_or(Filter::All)
}

fn field_test(comparison: Comparison, value: &Value<'_>) -> Option<FieldTest> {
    let bound = match value {
        Value::Int(number) | Value::Duration(number) if number.unsigned_abs() > 1 << f64::MANTISSA_DIGITS => {
            Bound::Integer(*number)
        }
        Value::Int(_) | Value::Duration(_) | Value::Float(_) => Bound::Number(value.number()?),
        Value::Text(text) if text.is_empty() => return None,
        _ => return (comparison == Comparison::Equal).then(|| FieldTest::Exact(value.to_string())),
    };
    let is_inclusive = !matches!(comparison, Comparison::Less | Comparison::Greater);
    let end = Some((bound, is_inclusive));
    match comparison {
        Comparison::NotEqual => Some(FieldTest::Exists),
        Comparison::Equal => Some(FieldTest::Range { low: end.clone(), high: end }),
        Comparison::Less | Comparison::LessOrEqual => Some(FieldTest::Range { low: None, high: end }),
        Comparison::Greater | Comparison::GreaterOrEqual => Some(FieldTest::Range { low: end, high: None }),
    }
}

impl Attribute {
    /// Returns the attribute that a field of a span's record stores.
    pub fn of_field(field: &str) -> Option<Attribute> {
        let (owner, name) = fields::attribute(field)?;
        let scope = Scope::STORED.into_iter().find(|scope| owners(*scope) == [owner])?;
        Some(Attribute::Named(scope, name.to_owned()))
    }

    /// Returns the fields from which the value is read. There are none if it comes from other spans.
    pub fn fields(&self) -> Vec<String> {
        match self {
            Attribute::Intrinsic(intrinsic) => field_of(*intrinsic).map(str::to_owned).into_iter().collect(),
            Attribute::Named(scope, name) => {
                owners(*scope).iter().map(|owner| owner.field(name).into_owned()).collect()
            }
        }
    }

    /// Admits the spans whose value passes a test or, without one, all that have a value.
    fn filter(&self, test: Option<FieldTest>) -> Filter {
        let of_type = |name: &str| FieldTest::ValueType(name.to_owned());
        let tests = match (self, test) {
            // The field holds times, not their distance from the start.
            (Attribute::Intrinsic(Intrinsic::EventTime), _) => vec![FieldTest::Exists],
            (_, Some(test)) => vec![test],
            (Attribute::Intrinsic(_), None) => return Filter::All,
            (Attribute::Named(..), None) => {
                vec![FieldTest::Exists, of_type("string"), of_type("bytes"), of_type("list")]
            }
        };
        any_of(self.fields().iter().flat_map(|field| tests.iter().map(|test| Filter::field(field, test.clone()))))
    }
}

fn owners(scope: Scope) -> &'static [Owner] {
    match scope {
        Scope::Unscoped => &[Owner::Span, Owner::Resource],
        Scope::Resource => &[Owner::Resource],
        Scope::Span => &[Owner::Span],
        Scope::Event => &[Owner::Event],
        Scope::Link => &[Owner::Link],
        Scope::Instrumentation => &[Owner::Scope],
    }
}

fn field_of(intrinsic: Intrinsic) -> Option<&'static str> {
    Some(match intrinsic {
        Intrinsic::Name => fields::NAME,
        Intrinsic::Duration => fields::DURATION,
        Intrinsic::Status => fields::STATUS,
        Intrinsic::StatusMessage => fields::STATUS_MESSAGE,
        Intrinsic::Kind => fields::KIND,
        Intrinsic::SpanId => fields::SPAN_ID,
        Intrinsic::ParentId => fields::PARENT_SPAN_ID,
        Intrinsic::TraceId => fields::TRACE_ID,
        Intrinsic::EventName => fields::EVENT_NAMES,
        Intrinsic::EventTime => fields::EVENT_TIMES,
        Intrinsic::LinkTraceId => fields::LINK_TRACE_IDS,
        Intrinsic::LinkSpanId => fields::LINK_SPAN_IDS,
        Intrinsic::LibraryName => fields::SCOPE_NAME,
        Intrinsic::LibraryVersion => fields::SCOPE_VERSION,
        _ => return None,
    })
}
