//! Finds the bodies that a query reads, in the index and in the in-memory buffer.

use vigil_model::{Class, Timestamp};
use vigil_query::{RowSet, TimeRange};

use crate::evaluate::Evaluator;
use crate::execute::Select;
use crate::overlap::read_once;
use crate::{Posting, Prune, SourceError, Sources};

/// Bodies that are ruled out are listed only if there are at most this many for each that may match, and at least this
/// many of those.
const RULED_OUT_RATIO: usize = 32;
/// Nor are they listed if only one block in this many is ruled out. Most packs then have none.
const RULED_OUT_RARELY: usize = 512;

/// The postings that a query admits. Both lists are sorted by body, and no body is in both.
pub(crate) struct Candidates {
    /// Those that may have a matching row.
    pub(crate) postings: Vec<Posting>,
    /// Some of the others. A pack's summary can stand for its rows only if the query is known to admit all of them.
    pub(crate) ruled_out: Vec<Posting>,
}

impl Candidates {
    pub(crate) fn find(
        evaluator: &Evaluator,
        sources: Sources<'_>,
        select: Select<'_>,
    ) -> Result<Candidates, SourceError> {
        let Evaluator { plan, class, .. } = evaluator;
        let indexed = sources.index.local_seq();
        let prune = Prune::of(&plan.filter);
        let mut postings = sources.index.postings(&prune, *class, &plan.time)?;
        let tail = || sources.tail.iter().filter(|posting| posting.local_seq > indexed);
        postings.extend(tail());

        let mut matching = None;
        let may_use_summaries = *class == Class::Logs && prune != Prune::All && evaluator.may_need_only_labels();
        if may_use_summaries && let Some(time) = span_with_gaps(&postings) {
            let bodies = matching.insert(Vec::from_iter(postings.iter().map(|posting| posting.at)));
            bodies.sort();
            postings = sources.index.postings(&Prune::All, *class, &plan.time.intersect(&time))?;
            postings.extend(tail());
        }

        postings.retain(|posting| posting.at.class == *class && plan.time.overlaps(posting.first, posting.last));
        select(&mut postings, &plan.time);
        if let Some(event) = plan.only_event() {
            let log = sources.bodies.log_number(event.log);
            postings.retain(|posting| Some(posting.at.block.log) == log && posting.at.block.seq == event.seq);
        }
        read_once(&mut postings);

        let Some(matching) = matching else { return Ok(Candidates { postings, ruled_out: Vec::new() }) };
        let mut matching = matching.into_iter().peekable();
        let is_ruled_out = |posting: &mut Posting| {
            while matching.next_if(|body| *body < posting.at).is_some() {}
            matching.peek() != Some(&posting.at)
        };
        let ruled_out = postings.extract_if(.., is_ruled_out).collect();
        Ok(Candidates { postings, ruled_out })
    }
}

/// Returns the time around the postings, or `None` if they are a small part of the blocks in it, or nearly all.
fn span_with_gaps(postings: &[Posting]) -> Option<TimeRange> {
    let local_seqs = || postings.iter().map(|posting| posting.local_seq);
    let start = local_seqs().min()?;
    let blocks = (local_seqs().max()? - start) as usize + 1;
    if postings.len() < RULED_OUT_RATIO || blocks > RULED_OUT_RATIO * postings.len() {
        return None;
    }
    let mut listed = RowSet::none(blocks);
    local_seqs().for_each(|local_seq| listed.insert_if((local_seq - start) as usize, true));
    if (blocks - listed.len()) * RULED_OUT_RARELY < blocks {
        return None;
    }
    let first = postings.iter().map(|posting| posting.first.0).min()?;
    let last = postings.iter().map(|posting| posting.last.0).max()?;
    // The packs at both ends reach further.
    let margin = last.abs_diff(first) / 4 + 1;
    let from = Timestamp(first.saturating_sub_unsigned(margin));
    Some(TimeRange { from, to: Timestamp(last.saturating_add_unsigned(margin)) })
}
