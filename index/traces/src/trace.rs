//! Arranges the spans of a trace as a tree, without recursion and whatever their parent ids say.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use vigil_model::Timestamp;

use crate::{Kind, Span, SpanId};

/// The distinct spans of one trace in depth-first order: each is followed by its descendants, and siblings are sorted
/// by their start.
#[derive(Clone, Debug, Default)]
pub struct Trace {
    spans: Vec<Span>,
    places: Vec<Place>,
}

/// Where a span is in its tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    pub parent: Parent,
    /// The number of ancestors.
    pub depth: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Parent {
    /// The span is a root.
    None,
    /// The index of the parent.
    At(usize),
    /// The parent is not among the spans.
    Missing,
    /// The span would be its own ancestor, so the cycle is cut here.
    Cycle,
}

impl Trace {
    /// Arranges spans that come in any order. Of the copies of a span it keeps the longest, and then a failed one.
    pub fn new(mut spans: Vec<Span>) -> Trace {
        spans.sort_by_cached_key(|span| (span.key(), Reverse((span.duration_ns, span.status))));
        spans.dedup_by_key(|span| span.key());
        let mut parents = find_parents(&spans);
        cut_cycles(&mut parents);
        let (order, places): (Vec<usize>, Vec<Place>) = depth_first(&parents).into_iter().unzip();
        let spans = order.into_iter().map(|index| std::mem::take(&mut spans[index])).collect();
        Trace { spans, places }
    }

    pub fn spans(&self) -> &[Span] {
        &self.spans
    }

    /// Returns the place of each of [`Trace::spans`].
    pub fn places(&self) -> &[Place] {
        &self.places
    }

    /// Returns the earliest span that names no parent.
    pub fn root(&self) -> Option<&Span> {
        self.spans.first().filter(|_| self.places[0].parent == Parent::None)
    }

    pub fn start(&self) -> Timestamp {
        self.spans.iter().map(|span| span.start).min().unwrap_or_default()
    }

    /// Returns the time from the earliest start to the latest end.
    pub fn duration_ns(&self) -> i64 {
        let end = self.spans.iter().map(Span::end).max().unwrap_or_default();
        end.0.saturating_sub(self.start().0)
    }
}

/// If a client and a server share an id, the server is the client's child, and the parent of spans that name the id.
fn find_parents(spans: &[Span]) -> Vec<Parent> {
    let mut clients: BTreeMap<SpanId, usize> = BTreeMap::new();
    let mut others: BTreeMap<SpanId, usize> = BTreeMap::new();
    for (index, span) in spans.iter().enumerate() {
        let by_id = if span.kind == Kind::Client { &mut clients } else { &mut others };
        by_id.entry(span.span_id).or_insert(index);
    }
    let parent = |span: &Span| {
        if span.kind == Kind::Server
            && let Some(client) = clients.get(&span.span_id)
        {
            return Parent::At(*client);
        }
        let Some(id) = span.parent_span_id else { return Parent::None };
        others.get(&id).or_else(|| clients.get(&id)).map_or(Parent::Missing, |index| Parent::At(*index))
    };
    spans.iter().map(parent).collect()
}

/// Walks up from every span until it meets a visited one. If the same walk visited that, it has gone round a cycle.
fn cut_cycles(parents: &mut [Parent]) {
    let mut visited_by = vec![None; parents.len()];
    for walk in 0..parents.len() {
        let mut next = Parent::At(walk);
        while let Parent::At(index) = next {
            if let Some(visitor) = visited_by[index] {
                if visitor == walk {
                    parents[index] = Parent::Cycle;
                }
                break;
            }
            visited_by[index] = Some(walk);
            next = parents[index];
        }
    }
}

/// Returns the indexes in depth-first order, each with its place in that order. Trees with a true root come first.
fn depth_first(parents: &[Parent]) -> Vec<(usize, Place)> {
    let mut children = vec![Vec::new(); parents.len()];
    let mut stack = Vec::new();
    for (index, parent) in parents.iter().copied().enumerate().rev() {
        match parent {
            Parent::At(parent) => children[parent].push(index),
            _ => stack.push((index, Place { parent, depth: 0 })),
        }
    }
    stack.sort_by_key(|(_, place)| place.parent == Parent::None);
    let mut order = Vec::with_capacity(parents.len());
    while let Some((index, place)) = stack.pop() {
        let below = Place { parent: Parent::At(order.len()), depth: place.depth + 1 };
        stack.extend(children[index].iter().map(|child| (*child, below)));
        order.push((index, place));
    }
    order
}

#[cfg(test)]
mod tests {
    use super::*;

    fn span(id: u64, parent: u64) -> Span {
        let parent_span_id = (parent != 0).then_some(SpanId(parent));
        Span { span_id: SpanId(id), parent_span_id, start: Timestamp(id as i64), ..Span::default() }
    }

    fn outline(spans: Vec<Span>) -> Vec<(u64, Parent)> {
        let trace = Trace::new(spans);
        trace.spans().iter().zip(trace.places()).map(|(span, place)| (span.span_id.0, place.parent)).collect()
    }

    #[test]
    fn copies_are_dropped_and_orphans_follow_the_root() {
        let spans = vec![span(5, 3), span(4, 2), span(1, 9), span(3, 2), span(2, 0), span(3, 2)];
        let expected =
            [(2, Parent::None), (3, Parent::At(0)), (5, Parent::At(1)), (4, Parent::At(0)), (1, Parent::Missing)];
        assert_eq!(outline(spans), expected);
    }

    #[test]
    fn cycles_lose_no_span() {
        let expected = [(2, Parent::Cycle), (1, Parent::At(0)), (3, Parent::At(0)), (4, Parent::Cycle)];
        assert_eq!(outline(vec![span(1, 2), span(2, 3), span(3, 2), span(4, 4)]), expected);
    }

    #[test]
    fn a_server_is_below_the_client_whose_id_it_shares() {
        let sides = [Kind::Server, Kind::Client].map(|kind| Span { kind, ..span(1, 0) });
        let spans = sides.into_iter().chain([span(2, 1)]).collect();
        assert_eq!(outline(spans), [(1, Parent::None), (1, Parent::At(0)), (2, Parent::At(1))]);
    }

    #[test]
    fn depth_needs_no_stack() {
        let trace = Trace::new((1..=100_000).map(|id| span(id, id - 1)).collect());
        assert_eq!(trace.places().last().unwrap().depth, 99_999);
    }
}
