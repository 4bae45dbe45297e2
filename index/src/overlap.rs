//! Deduplicates postings that point at the same body, so that each row is read once.

use vigil_query::TimeRange;

use crate::Posting;

/// Reduces the postings so that no row is covered twice, and sorts them by body.
///
/// Postings of one body cover different days, except that an unclipped one covers all of its rows, and that a body can
/// have two entries in the local sequence.
pub(crate) fn read_once(postings: &mut Vec<Posting>) {
    let is_clipped = |posting: &Posting| posting.clip != TimeRange::ALL;
    // The stable sort merges the sorted runs that the segments of the index yield.
    postings.sort_by_key(|posting| (posting.at, is_clipped(posting), posting.clip.from, posting.local_seq));
    postings.dedup_by(|next, kept| next.at == kept.at && (!is_clipped(kept) || next.clip == kept.clip));
}

#[cfg(test)]
mod tests {
    use vigil_model::{BlockRef, BodyRef, Class, LogNumber, Timestamp};

    use super::*;

    const DAY: TimeRange = TimeRange { from: Timestamp(0), to: Timestamp(100) };
    const NEXT: TimeRange = TimeRange { from: Timestamp(100), to: Timestamp(200) };

    fn posting(seq: u64, clip: TimeRange) -> Posting {
        let at = BodyRef { block: BlockRef { log: LogNumber(1), seq }, class: Class::Logs };
        Posting { at, clip, first: Timestamp(1), last: Timestamp(150), rows: 3, local_seq: seq }
    }

    fn left(mut postings: Vec<Posting>) -> Vec<Posting> {
        read_once(&mut postings);
        postings
    }

    #[test]
    fn parts_that_do_not_overlap_stay() {
        let parts = vec![posting(1, DAY), posting(1, NEXT), posting(2, DAY), posting(3, TimeRange::ALL)];
        assert_eq!(left(parts.clone()), parts);
    }

    #[test]
    fn an_unclipped_posting_stands_for_the_whole_body() {
        let late = Posting { local_seq: 9, ..posting(1, TimeRange::ALL) };
        let all = vec![late, posting(1, DAY), posting(1, TimeRange::ALL), posting(2, NEXT), posting(2, NEXT)];
        assert_eq!(left(all), [posting(1, TimeRange::ALL), posting(2, NEXT)]);
    }
}
