//! Assigns each posting to the first worker that reads it.
//!
//! Which bodies share a pack becomes known only when one of them is read. Its reader then claims the others, so that
//! the pack is decoded once, and whoever reaches their postings later skips them.

use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use vigil_columns::{BodyColumns, Member};
use vigil_model::LogNumber;

use crate::Posting;
use crate::plan::ReadingOrder;

/// The postings of a query, and which of them have been claimed.
pub(crate) struct Claims {
    /// Sorted by body.
    postings: Vec<Posting>,
    claimed: Vec<AtomicBool>,
    /// Held while the members of a pack are claimed. Two workers that shared them would both decode it.
    claiming: Mutex<()>,
    /// Indexes of the postings in reading order.
    order: Vec<u32>,
    /// Postings that the query admits although none of their rows matches, sorted by body.
    ruled_out: Vec<Posting>,
}

impl Claims {
    /// Both lists must be sorted by body.
    pub(crate) fn new(postings: Vec<Posting>, ruled_out: Vec<Posting>, reading: ReadingOrder) -> Claims {
        let mut order: Vec<_> =
            postings.iter().zip(0..).map(|(posting, n)| (reading.urgency(posting.first, posting.last), n)).collect();
        order.sort_unstable();
        let claimed = postings.iter().map(|_| AtomicBool::new(false)).collect();
        Claims {
            postings,
            ruled_out,
            claimed,
            claiming: Mutex::default(),
            order: order.into_iter().rev().map(|(_, n)| n).collect(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.order.len()
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of_val(&self.postings[..]) + size_of_val(&self.ruled_out[..])
    }

    /// Returns the `n`th posting in reading order.
    pub(crate) fn get(&self, n: usize) -> &Posting {
        &self.postings[self.order[n] as usize]
    }

    /// Returns the first position from `from` on whose posting satisfies `holds`. All later ones must satisfy it too.
    pub(crate) fn first_from(&self, from: usize, holds: impl Fn(&Posting) -> bool) -> usize {
        from + self.order[from..].partition_point(|n| !holds(&self.postings[*n as usize]))
    }

    pub(crate) fn is_claimed(&self, n: usize) -> bool {
        self.claimed[self.order[n] as usize].load(Ordering::Relaxed)
    }

    /// Claims the `n`th posting. Returns false if another worker has.
    pub(crate) fn claim(&self, n: usize) -> bool {
        !self.claimed[self.order[n] as usize].swap(true, Ordering::Relaxed)
    }

    /// Gives up the claim on the `n`th posting.
    pub(crate) fn release(&self, n: usize) {
        self.claimed[self.order[n] as usize].store(false, Ordering::Relaxed);
    }

    /// Claims the postings that `body`, which holds the `n`th one, can answer. They are in the order of their bodies.
    pub(crate) fn claim_members<'a>(&'a self, n: usize, body: &'a BodyColumns) -> Vec<(&'a Posting, &'a Member)> {
        let _alone = self.claiming.lock();
        let claim = |index: usize| {
            let posting = &self.postings[index];
            let member = body.member(posting.at.block.seq)?;
            (!self.claimed[index].swap(true, Ordering::Relaxed)).then_some((posting, member))
        };
        let indexes = within(&self.postings, self.get(n).at.block.log, body);
        let mut claimed = Vec::with_capacity(indexes.len());
        claimed.extend(indexes.filter_map(claim));
        claimed
    }

    /// Returns how many postings [`Claims::claim_members`] could claim at most.
    pub(crate) fn count_within(&self, n: usize, body: &BodyColumns) -> usize {
        within(&self.postings, self.get(n).at.block.log, body).len()
    }

    /// Like [`Claims::claim_members`] for the postings that are ruled out. They add nothing, so they need no claim.
    pub(crate) fn ruled_out<'a>(&'a self, n: usize, body: &'a BodyColumns) -> Vec<(&'a Posting, &'a Member)> {
        let postings = &self.ruled_out[within(&self.ruled_out, self.get(n).at.block.log, body)];
        postings.iter().filter_map(|posting| Some((posting, body.member(posting.at.block.seq)?))).collect()
    }
}

/// Returns the indexes of the sorted postings from the first member of `body` to its last.
fn within(postings: &[Posting], log: LogNumber, body: &BodyColumns) -> Range<usize> {
    let (Some(first), Some(last)) = (body.members.first(), body.members.last()) else { return 0..0 };
    let position = |seq| postings.partition_point(|posting| (posting.at.block.log, posting.at.block.seq) < (log, seq));
    position(first.seq)..position(last.seq + 1)
}
