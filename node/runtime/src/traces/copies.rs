//! Hides the copies of spans from VQL. A client that repeats a request may reach another node, so only a reader can tell
//! that a span is stored twice.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_index::QueryError;
use vigil_model::{BodyRef, Timestamp};
use vigil_query::Query;
use vigil_traces::statistics::{RecordPlace, STEPS_PER_MINUTE, minute_of, start_of_step};

use super::Spans;
use super::reader::Reader;
use crate::limits::SPANS_CHECKED_FOR_COPIES_MAX;
use crate::search::source::Source;

/// The copies among the spans that a query can match.
#[derive(Default)]
pub(crate) struct Copies {
    offsets: BTreeMap<BodyRef, Vec<u32>>,
    /// Spans before this time were not checked.
    unchecked_before: Option<Timestamp>,
}

impl Spans<'_> {
    /// Finds the copies, from the latest minute backwards.
    pub(crate) fn copies(&self, query: &Query) -> Result<Copies, QueryError> {
        let mut copies = Copies::default();
        let (postings, _) = self.postings(&query.filter, &query.time)?;
        let first = postings.iter().map(|posting| minute_of(posting.first.max(query.time.from))).min();
        let last = postings.iter().map(|posting| minute_of(posting.last.min(query.time.to))).max();
        let (Some(first), Some(last)) = (first, last) else { return Ok(copies) };
        let candidates: BTreeMap<u64, BodyRef> = postings.iter().map(|it| (it.local_seq, it.at)).collect();
        let mut add = |places: &[RecordPlace]| {
            for place in places {
                if let Some(at) = candidates.get(&place.local_seq) {
                    copies.offsets.entry(*at).or_default().push(place.offset);
                }
            }
        };

        let catalog = self.catalog(&(first..last + 1))?;
        let mut unchecked = Vec::new();
        for (&minute, listed) in &catalog.minutes {
            if listed.bodies.iter().any(|(_, local_seq)| candidates.contains_key(local_seq)) {
                match self.queries.span_cache.copies.get(&catalog.key(minute..minute + 1)) {
                    Some(known) => add(&known),
                    None => unchecked.push(minute),
                }
            }
        }
        let mut reader = Reader::new(self, catalog);
        while !unchecked.is_empty() && reader.spans_read < SPANS_CHECKED_FOR_COPIES_MAX {
            let batch = reader.batch(unchecked.iter().rev().copied());
            for (_, minute) in reader.load(batch)? {
                add(minute.copies());
                unchecked.pop();
            }
        }
        copies.unchecked_before = unchecked.last().map(|minute| start_of_step((minute + 1) * STEPS_PER_MINUTE));
        Ok(copies)
    }
}

impl Copies {
    /// Hides them from one query, in the way that erased events are hidden.
    pub(crate) fn hidden_in(&self, mut source: Source) -> Source {
        for (at, offsets) in &self.offsets {
            Arc::make_mut(&mut source.hidden).hide((at.block, at.class), (Timestamp::MIN, Timestamp::MAX), offsets);
        }
        source
    }

    pub(crate) fn hint(&self) -> Option<String> {
        let time = self.unchecked_before?;
        Some(format!("a span before {time} counts twice if it was sent twice; repeat the query to check further back"))
    }
}
