//! Makes sure that a rebuild of the index ends.
//!
//! A rebuild goes over the log in passes, each over the blocks that arrived during the one before. Ingest is left alone
//! while the passes get shorter. Otherwise new blocks stay in the in-memory buffer, whose limit then slows the senders.

/// How a rebuild is doing against ingest.
#[derive(Default)]
pub(super) struct Pace {
    blocks_of_last_pass: Option<u64>,
    is_outpaced: bool,
}

impl Pace {
    pub(super) fn begin_pass(&mut self, blocks: u64) {
        self.is_outpaced |= self.blocks_of_last_pass.is_some_and(|before| blocks >= before);
        self.blocks_of_last_pass = Some(blocks);
    }

    /// Returns how many new blocks may be left to the next pass, when this one has indexed so many.
    pub(super) fn may_put_off(&self, indexed: u64) -> u64 {
        if self.is_outpaced { indexed / 2 } else { u64::MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Rebuilds 1,000 blocks while senders offer so many for every ten that are indexed. Returns how many were refused.
    fn refused_during_rebuild(offered_per_ten: u64) -> u64 {
        let mut pace = Pace::default();
        let mut backlog = 1_000;
        let mut refused = 0;
        for _ in 0..100 {
            pace.begin_pass(backlog);
            let offered = backlog * offered_per_ten / 10;
            let put_off = offered.min(pace.may_put_off(backlog));
            refused += offered - put_off;
            if put_off == 0 {
                return refused;
            }
            backlog = put_off;
        }
        panic!("the rebuild does not end");
    }

    #[test]
    fn a_rebuild_ends_and_slows_only_senders_that_outpace_it() {
        assert_eq!([1, 9].map(refused_during_rebuild), [0, 0]);
        assert!([10, 30].map(refused_during_rebuild).iter().all(|refused| *refused > 0));
    }
}
