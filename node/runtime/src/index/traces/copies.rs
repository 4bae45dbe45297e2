//! Hides the copies of spans from VQL. A client that repeats a request may reach another node, so only a reader can tell
//! that a span is stored twice. The node that runs a query finds them, and tells the holders which of theirs to hide.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_crdt::LogStore;
use vigil_index::QueryError;
use vigil_model::{BlockRef, BodyRef, Class, LogId, Timestamp};
use vigil_query::Query;
use vigil_traces::statistics::{RecordPlace, STEPS_PER_MINUTE, minute_of, start_of_step};

use super::reader::Reader;
use super::{Spans, holders};
use crate::base::limits::SPANS_CHECKED_FOR_COPIES_MAX;
use crate::index::remote::Share;
use crate::index::search::source::Source;

/// The copies among the spans that a query can match.
#[derive(Default)]
pub(crate) struct Copies {
    offsets: BTreeMap<BodyRef, Vec<u32>>,
    unchecked: Option<Unchecked>,
}

/// The spans that were not checked for copies.
#[derive(Clone, Copy)]
enum Unchecked {
    /// There are too many for one query.
    Before(Timestamp),
    /// A holder has failed. It or another may still answer the query itself, with copies of any time.
    OfHolder,
}

/// The offsets of copies by log and seq, as a holder is told them.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SentCopies(BTreeMap<LogId, BTreeMap<u64, Vec<u32>>>);

impl Spans<'_> {
    /// Finds the copies, from the latest minute backwards.
    pub(crate) fn copies(&self, query: &Query) -> Result<Copies, QueryError> {
        let mut copies = Copies::default();
        let (postings, _) = self.postings(&query.filter, &query.time, None)?;
        let (mut matches, is_answered) = self.matches_elsewhere(&query.filter, &query.time)?;
        postings.iter().for_each(|it| matches.add_times((it.first.max(query.time.from), it.last.min(query.time.to))));
        copies.unchecked = (!is_answered).then_some(Unchecked::OfHolder);
        let Some((first, last)) = matches.times else { return Ok(copies) };
        let candidates: BTreeMap<u64, BodyRef> = postings.iter().map(|it| (it.local_seq, it.at)).collect();
        let mut add = |places: &[RecordPlace]| {
            for place in places {
                if let Some(at) = candidates.get(&place.local_seq).copied().or(holders::body_of(place.local_seq)) {
                    copies.offsets.entry(at).or_default().push(place.offset);
                }
            }
        };

        let catalog = self.catalog(&(minute_of(first)..minute_of(last) + 1))?;
        let mut unchecked = Vec::new();
        for (&minute, listed) in &catalog.minutes {
            let may_match_here = listed.bodies.iter().any(|(_, local_seq)| candidates.contains_key(local_seq));
            if may_match_here || !listed.elsewhere.common(&matches.blocks).is_empty() {
                match self.queries.span_cache.copies.get(&catalog.key(minute..minute + 1)) {
                    Some(known) => add(&known),
                    None => unchecked.push(minute),
                }
            }
        }
        let is_listed = is_answered && catalog.missing.is_empty();
        let asks_members = catalog.minutes.values().any(|listed| !listed.elsewhere.is_empty());
        let mut reader = Reader::new(self, catalog);
        while !unchecked.is_empty() && reader.spans_read < SPANS_CHECKED_FOR_COPIES_MAX {
            let batch = reader.batch(unchecked.iter().rev().copied());
            for (_, minute) in reader.load(batch)? {
                add(minute.copies());
                unchecked.pop();
            }
        }
        copies.unchecked = match is_listed && !(asks_members && reader.has_problems()) {
            true => unchecked.last().map(|minute| Unchecked::Before(start_of_step((minute + 1) * STEPS_PER_MINUTE))),
            false => Some(Unchecked::OfHolder),
        };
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
        Some(match self.unchecked? {
            Unchecked::Before(time) => {
                format!(
                    "a span before {time} counts twice if it was sent twice; repeat the query to check further back"
                )
            }
            Unchecked::OfHolder => "a member did not answer, so a span may count twice if it was sent twice".to_owned(),
        })
    }

    /// Returns those in the blocks that members are asked for.
    pub(crate) fn within(&self, asked: &Share, store: &dyn LogStore) -> SentCopies {
        let mut sent = SentCopies::default();
        for (BodyRef { block, .. }, offsets) in &self.offsets {
            if let Some(log) = store.log_id(block.log).filter(|log| asked.contains(log, block.seq)) {
                sent.0.entry(log).or_default().insert(block.seq, offsets.clone());
            }
        }
        sent
    }

    /// Returns those that a member has found in this node's bodies.
    pub(crate) fn received(sent: SentCopies, store: &dyn LogStore) -> Copies {
        let mut copies = Copies::default();
        for (log, bodies) in sent.0 {
            let Some(log) = store.log_number(&log) else { continue };
            let body = |(seq, offsets)| (BodyRef { block: BlockRef { log, seq }, class: Class::Traces }, offsets);
            copies.offsets.extend(bodies.into_iter().map(body));
        }
        copies
    }
}
