//! Answers structural questions about a trace without walking it.
//!
//! Spans are in depth-first order, so the descendants of one are a range of indexes. A set of spans is a sorted list of
//! indexes, and an operator costs one binary search for each span of its operands, however deep or wide the trace is.

use vigil_traces::{Parent, SpanId, Trace};

use crate::Subject;
use crate::ast::Relation;

/// A trace, prepared for queries.
#[derive(Debug)]
pub struct Tree {
    trace: Trace,
    pub(crate) duration_ns: i64,
    /// For each span, the index after its last descendant.
    ends: Vec<usize>,
    pub(crate) child_counts: Vec<usize>,
}

/// What siblings have in common, even if their parent has not arrived.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Family {
    Parent(usize),
    MissingParent(SpanId),
}

impl Tree {
    /// Indexes a trace in one pass.
    pub fn new(trace: Trace) -> Tree {
        let mut ends: Vec<usize> = (1..=trace.spans().len()).collect();
        let mut child_counts = vec![0; ends.len()];
        for (index, place) in trace.places().iter().enumerate().rev() {
            if let Parent::At(parent) = place.parent {
                ends[parent] = ends[parent].max(ends[index]);
                child_counts[parent] += 1;
            }
        }
        Tree { duration_ns: trace.duration_ns(), trace, ends, child_counts }
    }

    /// Returns the trace.
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Gives the trace back.
    pub fn into_trace(self) -> Trace {
        self.trace
    }

    /// Returns the span with this index.
    pub fn subject(&self, index: usize) -> Subject<'_> {
        Subject { span: &self.trace.spans()[index], place: Some((self, index)) }
    }

    pub(crate) fn parent(&self, index: usize) -> Option<usize> {
        if let Parent::At(parent) = self.trace.places()[index].parent { Some(parent) } else { None }
    }

    /// Returns the step at which a walk enters the span. It has entered all earlier ones, and left all but the ancestors.
    pub(crate) fn nested_set_left(&self, index: usize) -> usize {
        2 * index - self.trace.places()[index].depth + 1
    }

    /// Returns the step at which that walk leaves the span.
    pub(crate) fn nested_set_right(&self, index: usize) -> usize {
        self.nested_set_left(index) + 2 * (self.ends[index] - index) - 1
    }

    /// Splits `spans` into those that are a `relation` of any of `others`, and the rest.
    pub(crate) fn partition(&self, spans: &[usize], relation: Relation, others: &[usize]) -> (Vec<usize>, Vec<usize>) {
        let spans = spans.iter().copied();
        match relation {
            Relation::Child => {
                spans.partition(|span| self.parent(*span).is_some_and(|parent| others.binary_search(&parent).is_ok()))
            }
            Relation::Parent => {
                let parents = sorted(others.iter().filter_map(|other| self.parent(*other)));
                spans.partition(|span| parents.binary_search(span).is_ok())
            }
            Relation::Descendant => {
                let mut others = others.iter().peekable();
                let mut covered_until = 0;
                spans.partition(|span| {
                    while let Some(earlier) = others.next_if(|other| *other < span) {
                        covered_until = covered_until.max(self.ends[*earlier]);
                    }
                    *span < covered_until
                })
            }
            Relation::Ancestor => spans.partition(|span| {
                let next = others.get(others.partition_point(|other| other <= span));
                next.is_some_and(|next| *next < self.ends[*span])
            }),
            Relation::Sibling => {
                let members = sorted(others.iter().filter_map(|other| Some((self.family(*other)?, *other))));
                spans.partition(|span| self.has_sibling(*span, &members))
            }
        }
    }

    fn family(&self, index: usize) -> Option<Family> {
        let parent_id = self.trace.spans()[index].parent_span_id;
        self.parent(index).map(Family::Parent).or(parent_id.map(Family::MissingParent))
    }

    fn has_sibling(&self, span: usize, members: &[(Family, usize)]) -> bool {
        let Some(own) = self.family(span) else { return false };
        let first = members.partition_point(|(family, _)| *family < own);
        members[first..].iter().take_while(|(family, _)| *family == own).any(|(_, member)| *member != span)
    }
}

impl Relation {
    pub(crate) fn inverse(self) -> Relation {
        match self {
            Relation::Child => Relation::Parent,
            Relation::Parent => Relation::Child,
            Relation::Descendant => Relation::Ancestor,
            Relation::Ancestor => Relation::Descendant,
            Relation::Sibling => Relation::Sibling,
        }
    }
}

/// Collects distinct items in their order.
pub(crate) fn sorted<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    items.sort();
    items.dedup();
    items
}
