//! Computes how much of each log's front can be dropped: by age, and by size, oldest first across all logs. Does no IO.

use std::iter::Peekable;

use vigil_model::Timestamp;

/// Metadata of one body, from its block header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BodyInfo {
    pub(crate) seq: u64,
    /// The earliest event time in the body.
    pub(crate) first: Timestamp,
    /// The latest event time in the body.
    pub(crate) last: Timestamp,
    /// Number of records.
    pub(crate) records: u64,
    /// Uncompressed size of the records in bytes.
    pub(crate) bytes: u64,
}

impl BodyInfo {
    /// Stands for a body whose header is unreadable. It is never dropped for its age or size.
    pub(super) fn unknown(seq: u64) -> BodyInfo {
        BodyInfo { seq, first: Timestamp::MIN, last: Timestamp::MAX, records: 0, bytes: 0 }
    }

    pub(super) fn is_known(&self) -> bool {
        *self != BodyInfo::unknown(self.seq)
    }
}

/// The bodies to drop from the front of one class of a log. Grows while the next body may be dropped.
pub(super) struct Prefix<I: Iterator<Item = BodyInfo>> {
    rest: Peekable<I>,
    /// The first seq that stays, as decided so far.
    pub(super) until: u64,
    /// Records and bytes to drop.
    pub(super) gone: (u64, u64),
    /// Name of the guard that protects the next body, if it was checked and is protected.
    pub(super) protected: Option<String>,
}

/// Returns the name of the guard that protects a body, if any.
pub(super) type Protects<'a> = &'a mut dyn FnMut(&BodyInfo) -> Option<String>;

impl<I: Iterator<Item = BodyInfo>> Prefix<I> {
    /// Starts an empty prefix over the stored bodies, in ascending seq order.
    pub(super) fn new(bodies: I) -> Prefix<I> {
        Prefix { rest: bodies.peekable(), until: 0, gone: (0, 0), protected: None }
    }

    /// Takes bodies while they are wanted and unprotected.
    pub(super) fn take_while(&mut self, wanted: &dyn Fn(&BodyInfo) -> bool, protects: Protects<'_>) {
        while self.next().is_some_and(|front| wanted(&front)) && self.take(protects).is_some() {}
    }

    /// Returns the next body unless it is known to be protected.
    pub(super) fn next(&mut self) -> Option<BodyInfo> {
        self.rest.peek().copied().filter(|_| self.protected.is_none())
    }

    /// Takes the next body and returns its size; `None` if it is protected.
    fn take(&mut self, protects: Protects<'_>) -> Option<u64> {
        let front = self.next()?;
        self.protected = protects(&front);
        if self.protected.is_some() {
            return None;
        }
        self.rest.next();
        self.until = front.seq + 1;
        self.gone = (self.gone.0 + front.records, self.gone.1 + front.bytes);
        Some(front.bytes)
    }
}

/// Repeatedly takes the oldest first body of all logs, until `excess` bytes are freed or nothing more may be dropped.
/// `protects` receives the log's index in `prefixes`.
pub(super) fn oldest_first<I: Iterator<Item = BodyInfo>>(
    prefixes: &mut [&mut Prefix<I>],
    mut excess: u64,
    protects: &mut dyn FnMut(usize, &BodyInfo) -> Option<String>,
) {
    // An unknown body may be the oldest, and newer data of other logs must not go in its place.
    while excess > 0 && prefixes.iter_mut().all(|prefix| prefix.next().is_none_or(|body| body.is_known())) {
        let fronts = prefixes.iter_mut().enumerate().filter_map(|(n, prefix)| Some((prefix.next()?.last, n)));
        let Some((_, oldest)) = fronts.min() else { return };
        let taken = prefixes[oldest].take(&mut |front| protects(oldest, front));
        excess = excess.saturating_sub(taken.unwrap_or(0));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn fronts(times: &[(u64, i64, u64)]) -> Vec<BodyInfo> {
        let mut seq = 0;
        let front = |(gap, last, bytes): &(u64, i64, u64)| {
            seq += gap + 1;
            BodyInfo { seq, first: Timestamp(last - 3), last: Timestamp(*last), records: 1, bytes: *bytes }
        };
        times.iter().map(front).collect()
    }

    fn log() -> impl Strategy<Value = Vec<BodyInfo>> {
        prop::collection::vec((0u64..3, 0i64..50, 1u64..9), 0..20).prop_map(|times| fronts(&times))
    }

    #[test]
    fn by_size_nothing_goes_from_an_unreadable_header_on() {
        let known = fronts(&[(0, 5, 1), (2, 6, 1)]);
        let mut prefix = Prefix::new(vec![known[0], BodyInfo::unknown(2), known[1]].into_iter());
        let mut newer = Prefix::new(vec![BodyInfo { last: Timestamp(9), ..known[0] }].into_iter());
        oldest_first(&mut [&mut prefix, &mut newer], 2, &mut |_, _| None);
        assert_eq!((prefix.until, prefix.gone, newer.until), (2, (1, 1), 0));
    }

    proptest! {
        #[test]
        fn by_age_the_longest_prefix_goes_that_is_old_and_free(
            bodies in log(), before in 0i64..60, held in prop::collection::btree_set(0u64..60, 0..4),
        ) {
            let mut prefix = Prefix::new(bodies.iter().copied());
            prefix.take_while(&|front| front.last < Timestamp(before), &mut |front| {
                held.contains(&front.seq).then(|| "a hold".to_owned())
            });
            let may_go = |front: &&BodyInfo| front.last.0 < before && !held.contains(&front.seq);
            let gone: Vec<&BodyInfo> = bodies.iter().take_while(may_go).collect();
            prop_assert_eq!(prefix.until, gone.last().map_or(0, |front| front.seq + 1));
            prop_assert_eq!(prefix.gone.1, gone.iter().map(|front| front.bytes).sum::<u64>());
            let next = bodies.get(gone.len());
            let protected = next.is_some_and(|front| front.last.0 < before);
            prop_assert_eq!(prefix.protected.is_some(), protected);
        }

        #[test]
        fn by_size_the_oldest_front_goes_until_it_is_enough(
            logs in prop::collection::vec(log(), 0..5), excess in 0u64..200,
            held in prop::collection::btree_set((0usize..5, 0u64..60), 0..4),
        ) {
            let mut prefixes: Vec<_> = logs.iter().map(|log| Prefix::new(log.iter().copied())).collect();
            oldest_first(&mut prefixes.iter_mut().collect::<Vec<_>>(), excess, &mut |n, front| {
                held.contains(&(n, front.seq)).then(|| "a hold".to_owned())
            });
            // Reference implementation: take one body at a time, always the oldest unprotected first body.
            let mut rest: Vec<&[BodyInfo]> = logs.iter().map(Vec::as_slice).collect();
            let mut left = excess;
            while left > 0 {
                let free = |(n, log): (usize, &&[BodyInfo])| {
                    let front = log.first().filter(|front| !held.contains(&(n, front.seq)))?;
                    Some((front.last, n))
                };
                let Some((_, n)) = rest.iter().enumerate().filter_map(free).min() else { break };
                left = left.saturating_sub(rest[n][0].bytes);
                rest[n] = &rest[n][1..];
            }
            for ((prefix, log), rest) in prefixes.iter().zip(&logs).zip(rest) {
                let gone = log.len() - rest.len();
                prop_assert_eq!(prefix.until, gone.checked_sub(1).map_or(0, |last| log[last].seq + 1));
            }
        }
    }
}
