//! A sort that can be stopped.

use std::cmp::Ordering;

use crate::Supervisor;

/// Number of items that are sorted without asking the supervisor.
const RUN_ITEMS: usize = 4_096;

/// Sorts stably, unless the query is stopped. Runs of doubling length are sorted in turn; the standard sort finds the
/// two sorted halves of each and merges them in linear time.
pub(crate) fn sort_by<T>(items: &mut [T], supervisor: &Supervisor, mut compare: impl FnMut(&T, &T) -> Ordering) {
    let mut width = RUN_ITEMS;
    loop {
        for run in items.chunks_mut(width) {
            if supervisor.is_stopped() {
                return;
            }
            run.sort_by(&mut compare);
        }
        if width >= items.len() {
            return;
        }
        width *= 2;
    }
}

/// Keeps the first `most` items, in order. No two items may compare equal.
pub(crate) fn keep_first<T>(
    items: &mut Vec<T>,
    most: usize,
    supervisor: &Supervisor,
    compare: impl Fn(&T, &T) -> Ordering,
) {
    if most < items.len() {
        items.select_nth_unstable_by(most, &compare);
        items.truncate(most);
    }
    sort_by(items, supervisor, compare);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::QueryMemory;

    fn shuffled() -> Vec<(u32, u32)> {
        (0..5 * RUN_ITEMS as u32 + 7).map(|n| (n.wrapping_mul(2_654_435_761) % 1_000, n)).collect()
    }

    #[test]
    fn equal_items_keep_their_order() {
        let mut items = shuffled();
        let mut expected = shuffled();
        sort_by(&mut items, &Supervisor::default(), |a, b| a.0.cmp(&b.0));
        expected.sort_by_key(|item| item.0);
        assert_eq!(items, expected);
    }

    #[test]
    fn a_stopped_sort_ends_with_its_run() {
        let supervisor = QueryMemory::new(u64::MAX).supervise(crate::Requester::Node);
        let mut last_seen = 0;
        sort_by(&mut shuffled(), &supervisor, |a, b| {
            supervisor.stop();
            last_seen = last_seen.max(a.1);
            a.0.cmp(&b.0)
        });
        assert!((last_seen as usize) < RUN_ITEMS);
    }
}
