//! Reads attributes and evaluates expressions on one span.

use vigil_traces::{Attributes, Span};

use crate::{Attribute, Expression, Intrinsic, Scope, Tree, Value};

/// A span that a query looks at.
#[derive(Clone, Copy, Debug)]
pub struct Subject<'a> {
    pub span: &'a Span,
    /// Its trace and its index there, if the query needs them.
    pub(crate) place: Option<(&'a Tree, usize)>,
}

impl<'a> Subject<'a> {
    /// Looks at a span without its trace, which suffices unless [`crate::Plan::needs_traces`] is set.
    pub fn alone(span: &'a Span) -> Subject<'a> {
        Subject { span, place: None }
    }

    /// Returns the value of an attribute, or nil.
    pub fn get(self, attribute: &Attribute) -> Value<'a> {
        match attribute {
            Attribute::Intrinsic(intrinsic) => self.intrinsic(*intrinsic).unwrap_or(Value::Nil),
            Attribute::Named(scope, name) => self.named(*scope, name),
        }
    }

    pub(crate) fn meets(self, condition: &'a Expression) -> bool {
        matches!(self.evaluate(condition), Value::Bool(true))
    }

    pub(crate) fn evaluate(self, expression: &'a Expression) -> Value<'a> {
        match expression {
            Expression::Literal(Value::Text(text)) => Value::from(&**text),
            Expression::Literal(value) => value.clone(),
            Expression::Attribute(attribute) => self.get(attribute),
            Expression::Not(inner) => Value::Bool(matches!(self.evaluate(inner), Value::Bool(false))),
            Expression::And(parts) => Value::Bool(parts.iter().all(|part| self.meets(part))),
            Expression::Or(parts) => Value::Bool(parts.iter().any(|part| self.meets(part))),
            Expression::Exists(inner) => Value::Bool(self.evaluate(inner) != Value::Nil),
            Expression::Compare(left, comparison, right) => {
                Value::Bool(comparison.holds(&self.evaluate(left), &self.evaluate(right)))
            }
            Expression::Matches { value, pattern, is_negated } => {
                let is_match = |item: &Value<'_>| match item {
                    Value::Text(text) => Some(pattern.regex().is_match(text)),
                    _ => None,
                };
                // Without any text, neither operator matches.
                let any_match = self.evaluate(value).items().iter().filter_map(is_match).max();
                Value::Bool(any_match == Some(!is_negated))
            }
            Expression::Arithmetic(left, operator, right) => {
                operator.apply(&self.evaluate(left), &self.evaluate(right))
            }
        }
    }

    fn named(self, scope: Scope, name: &str) -> Value<'a> {
        let span = self.span;
        let within = |attributes: &'a Attributes| attributes.get(name).map_or(Value::Nil, Value::from);
        match scope {
            Scope::Unscoped if span.attributes.contains_key(name) => within(&span.attributes),
            Scope::Unscoped | Scope::Resource => within(&span.resource),
            Scope::Span => within(&span.attributes),
            Scope::Instrumentation => within(&span.scope_attributes),
            Scope::Event => Value::joined(span.events.iter().map(|event| within(&event.attributes))),
            Scope::Link => Value::joined(span.links.iter().map(|link| within(&link.attributes))),
        }
    }

    fn intrinsic(self, intrinsic: Intrinsic) -> Option<Value<'a>> {
        let span = self.span;
        let events = span.events.iter();
        let links = span.links.iter();
        let tree = self.place.map(|(tree, _)| tree);
        let counted =
            |count: fn(&Tree, usize) -> usize| self.place.map(|(tree, index)| Value::Int(count(tree, index) as i64));
        Some(match intrinsic {
            Intrinsic::Name => span.name.as_str().into(),
            Intrinsic::Duration => Value::Duration(span.duration_ns),
            Intrinsic::Status => Value::Status(span.status),
            Intrinsic::StatusMessage => span.status_message.as_str().into(),
            Intrinsic::Kind => Value::Kind(span.kind),
            Intrinsic::SpanId => span.span_id.to_string().into(),
            Intrinsic::ParentId => span.parent_span_id.map(|id| id.to_string()).unwrap_or_default().into(),
            Intrinsic::TraceId => span.trace_id.to_string().into(),
            Intrinsic::LibraryName => span.scope_name.as_str().into(),
            Intrinsic::LibraryVersion => span.scope_version.as_str().into(),
            Intrinsic::EventName => Value::joined(events.map(|event| event.name.as_str().into())),
            Intrinsic::EventTime => {
                Value::joined(events.map(|event| Value::Duration(event.time.0.saturating_sub(span.start.0))))
            }
            Intrinsic::LinkTraceId => Value::joined(links.map(|link| link.trace_id.to_string().into())),
            Intrinsic::LinkSpanId => Value::joined(links.map(|link| link.span_id.to_string().into())),
            Intrinsic::TraceDuration => Value::Duration(tree?.duration_ns),
            Intrinsic::RootName => tree?.trace().root()?.name.as_str().into(),
            Intrinsic::RootService => tree?.trace().root()?.service().into(),
            Intrinsic::ChildCount => counted(|tree, index| tree.child_counts[index])?,
            Intrinsic::NestedSetLeft => counted(Tree::nested_set_left)?,
            Intrinsic::NestedSetRight => counted(Tree::nested_set_right)?,
            Intrinsic::NestedSetParent if span.parent_span_id.is_none() => Value::Int(-1),
            Intrinsic::NestedSetParent => {
                counted(|tree, index| tree.parent(index).map_or(0, |parent| tree.nested_set_left(parent)))?
            }
        })
    }
}
