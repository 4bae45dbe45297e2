//! Assigns each posting to the first worker that reads it.
//!
//! Which bodies share a pack becomes known only when one of them is read. Its reader then claims the others, so that
//! the pack is decoded once, and whoever reaches their postings later skips them.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use vigil_columns::{BodyColumns, Member};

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
}

impl Claims {
    /// `postings` must be sorted by body.
    pub(crate) fn new(postings: Vec<Posting>, reading: ReadingOrder) -> Claims {
        let mut order: Vec<_> =
            postings.iter().zip(0..).map(|(posting, n)| (reading.urgency(posting.first, posting.last), n)).collect();
        order.sort_unstable();
        let claimed = postings.iter().map(|_| AtomicBool::new(false)).collect();
        Claims {
            postings,
            claimed,
            claiming: Mutex::default(),
            order: order.into_iter().rev().map(|(_, n)| n).collect(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.order.len()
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
        let log = self.get(n).at.block.log;
        let (Some(first), Some(last)) = (body.members.first(), body.members.last()) else { return Vec::new() };
        let position =
            |seq| self.postings.partition_point(|posting| (posting.at.block.log, posting.at.block.seq) < (log, seq));
        let claim = |index: usize| {
            let posting = &self.postings[index];
            let member = body.member(posting.at.block.seq)?;
            (!self.claimed[index].swap(true, Ordering::Relaxed)).then_some((posting, member))
        };
        let indexes = position(first.seq)..position(last.seq + 1);
        let mut claimed = Vec::with_capacity(indexes.len());
        claimed.extend(indexes.filter_map(claim));
        claimed
    }
}
