//! Compiles a filter for fast evaluation on many events.

use std::collections::BTreeMap;

use vigil_model::Value;
use vigil_model::colours::may_be_coloured;

use super::fields::{relate, with_field};
use super::predicate::Test;
use super::prefilters::Prefilters;
use super::{Batch, RowSet, ValueTest};
use crate::escapes::may_have_object;
use crate::filter::TIME_FIELD;
use crate::{Field, FieldTest, Fields, Filter, Query, Relation, Set, TimeRange};

/// With more alternatives, one prefilter pass over each record is faster than a pass over the columns for each.
const COLUMN_PASSES_MAX: usize = 24;

/// A compiled filter. Agrees with [`Filter::matches`] on every record.
#[derive(Clone, Debug)]
pub struct Matcher {
    time: TimeRange,
    root: Node,
}

#[derive(Clone, Debug)]
enum Node {
    All,
    Not(Box<Node>),
    And(Vec<Node>),
    /// Alternatives, with a prefilter if there are many.
    Or(Vec<Node>, Option<Prefilters>),
    Any(Test),
    Time(Test),
    Named(String, Test),
    /// A name that may lead into a list.
    Path(String, Test),
    Fields(String, Relation, String),
}

impl Matcher {
    /// Compiles a filter.
    pub fn new(filter: &Filter) -> Matcher {
        Matcher { time: TimeRange::ALL, root: Node::new(filter) }
    }

    /// Compiles the filter and the time range of a query.
    pub fn for_query(query: &Query) -> Matcher {
        Matcher { time: query.time, root: Node::new(&query.filter) }
    }

    /// Whether `event` matches.
    #[inline]
    pub fn matches<F: Fields>(&self, event: &F) -> bool {
        let in_time = |time| self.time.contains(time);
        event.event_time().map_or(self.time == TimeRange::ALL, in_time) && self.root.matches(event)
    }

    /// Returns those of the rows `within` for which [`Matcher::matches`] holds. The matcher must have no time range.
    pub fn select<B: Batch>(&self, batch: &B, within: &RowSet) -> Result<RowSet, B::Error> {
        assert_eq!(self.time, TimeRange::ALL, "the caller selects by time");
        self.root.select(batch, within)
    }

    /// Like [`Matcher::select`], but passes over the conditions on which the batch fails. Returns whether there was none.
    pub fn narrow<B: Batch>(&self, batch: &B, rows: &mut RowSet) -> bool {
        let conditions = if let Node::And(parts) = &self.root { parts } else { std::slice::from_ref(&self.root) };
        let mut is_exact = self.time == TimeRange::ALL;
        for condition in conditions {
            match condition.select(batch, rows) {
                Ok(selected) => *rows = selected,
                Err(_) => is_exact = false,
            }
        }
        is_exact
    }
}

impl Node {
    fn new(filter: &Filter) -> Node {
        match filter {
            Filter::All => Node::All,
            Filter::Not(inner) => Node::Not(Box::new(Node::new(inner))),
            Filter::And(parts) => Node::And(cheapest_first(parts)),
            Filter::Or(parts) => {
                let parts = cheapest_first(&join_phrases(parts));
                let prefilters = Prefilters::new(parts.iter().map(Node::prefilters));
                Node::Or(parts, prefilters)
            }
            Filter::Field { field: Field::Any, test } => Node::Any(Test::new(test)),
            Filter::Field { field: Field::Named(name), test } if name == TIME_FIELD => Node::Time(Test::new(test)),
            Filter::Field { field: Field::Named(name), test } if name.contains('.') && !test.is_verbatim() => {
                Node::Path(name.clone(), Test::new(test))
            }
            Filter::Field { field: Field::Named(name), test } => Node::Named(name.clone(), Test::new(test)),
            Filter::Fields { left, relation, right } => Node::Fields(left.clone(), *relation, right.clone()),
        }
    }

    fn matches<F: Fields>(&self, event: &F) -> bool {
        match self {
            Node::All => true,
            Node::Not(inner) => !inner.matches(event),
            Node::And(parts) => parts.iter().all(|part| part.matches(event)),
            Node::Or(parts, prefilters) => match (prefilters, event.raw()) {
                (Some(prefilters), Some(bytes)) if !may_have_other_form(event, bytes) => {
                    prefilters.any(bytes, |part| parts[part].matches(event))
                }
                _ => parts.iter().any(|part| part.matches(event)),
            },
            Node::Any(test) => {
                let may_hold = |bytes| test.may_hold_among(bytes) || may_have_other_form(event, bytes);
                event.raw().is_none_or(may_hold) && event.some(&mut |value| test.holds(value))
            }
            Node::Time(test) => test.holds_of(event.event_time().map(Value::Time)),
            Node::Named(name, test) => test.holds_of(event.resolve(name)),
            Node::Path(name, test) => with_field(event, name, |value| test.holds_of(value)),
            Node::Fields(left, relation, right) => relate(event, left, *relation, right),
        }
    }

    /// Each part is evaluated only on the rows that the parts before it have not decided.
    fn select<B: Batch>(&self, batch: &B, within: &RowSet) -> Result<RowSet, B::Error> {
        let without = |rows: RowSet| within.without(&rows);
        match self {
            _ if within.is_empty() => Ok(within.clone()),
            Node::All => Ok(within.clone()),
            Node::Not(inner) => inner.select(batch, within).map(without),
            Node::And(parts) => parts.iter().try_fold(within.clone(), |rows, part| part.select(batch, &rows)),
            Node::Or(parts, Some(_)) if parts.len() > COLUMN_PASSES_MAX => {
                batch.records(&|record| self.matches(record), within)
            }
            Node::Or(parts, _) => {
                let mut undecided = within.clone();
                for part in parts {
                    let matched = part.select(batch, &undecided)?;
                    undecided.subtract(&matched);
                }
                Ok(without(undecided))
            }
            Node::Any(test) => batch.any(ValueTest(test), within),
            Node::Time(test) => batch.time(ValueTest(test), within),
            Node::Path(name, _) if batch.may_have_list_above(name) => {
                batch.records(&|record| self.matches(record), within)
            }
            Node::Named(name, test) | Node::Path(name, test) => batch.named(name, ValueTest(test), within),
            Node::Fields(left, relation, right) => {
                batch.records(&|record| relate(record, left, *relation, right), within)
            }
        }
    }

    /// See [`Test::prefilters`]. Named fields have no literals, because some fields are not in the record's bytes.
    fn prefilters(&self) -> Option<Vec<&str>> {
        if let Node::Any(test) = self { test.prefilters() } else { None }
    }

    /// Rough evaluation cost, used only for ordering.
    fn cost(&self) -> u32 {
        match self {
            Node::All | Node::Time(_) => 0,
            Node::Named(_, test) | Node::Path(_, test) => test.cost(),
            Node::Fields(..) => 2,
            Node::Any(test) => 3 * test.cost(),
            Node::Not(inner) => inner.cost(),
            Node::And(parts) | Node::Or(parts, _) => parts.iter().map(Node::cost).fold(0, u32::saturating_add),
        }
    }
}

/// Whether a test may match a text that is not among the event's `bytes`: one without colours, or a decoded object.
#[inline]
fn may_have_other_form<F: Fields>(event: &F, bytes: &[u8]) -> bool {
    // Most events have neither byte, and need only this one pass.
    let Some(first) = memchr::memchr2(b'\x1b', b'\\', bytes) else { return false };
    may_be_coloured(&bytes[first..])
        || may_have_object(bytes) && event.some(&mut |value| matches!(value, Value::List(_)))
}

/// Merges the phrases of an OR that test the same field into one test, which scans each value once.
fn join_phrases(parts: &[Filter]) -> Vec<Filter> {
    let mut phrases = BTreeMap::<&Field, Vec<String>>::new();
    let mut others = Vec::new();
    for part in parts {
        match part {
            Filter::Field { field, test: FieldTest::Phrase(text) } if !text.is_empty() => {
                phrases.entry(field).or_default().push(text.clone());
            }
            _ => others.push(part.clone()),
        }
    }
    let any = |(field, texts): (&Field, Vec<String>)| {
        let test = FieldTest::ContainsAny(Set::Values(texts));
        Filter::Field { field: field.clone(), test }
    };
    others.extend(phrases.into_iter().map(any));
    others
}

fn cheapest_first(parts: &[Filter]) -> Vec<Node> {
    let mut nodes: Vec<Node> = parts.iter().map(Node::new).collect();
    nodes.sort_by_cached_key(Node::cost);
    nodes
}
