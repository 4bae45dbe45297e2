//! What the start times of samples say about a counter. A start time of 0 is unknown.

use crate::Column;

/// The time from which a sample has counted, and its own time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Counted {
    pub(super) start_time: i64,
    pub(super) time: i64,
}

impl Counted {
    pub(super) fn at<T>(column: &Column<'_, T>, index: usize) -> Counted {
        Counted { start_time: column.start_time(index), time: column.times[index] }
    }

    /// Returns the start time, if it is known and before the sample.
    pub(super) fn valid_start(self) -> Option<i64> {
        (self.start_time != 0 && self.start_time < self.time).then_some(self.start_time)
    }

    /// Whether counting began anew after the `previous` sample.
    pub(super) fn restarted_after(self, previous: Counted) -> bool {
        // A counter whose start is unknown takes the time of its first sample as the start of the later ones. Only if
        // the previous sample has a start of its own does an equal time mean that both count separate intervals.
        self.valid_start()
            .is_some_and(|start| start > previous.time || (start == previous.time && previous.valid_start().is_some()))
    }

    /// Whether it has a new start, and yet claims to have counted before the `previous` sample.
    fn overlaps(self, previous: Counted) -> bool {
        self.valid_start().is_some_and(|start| start < previous.time && start != previous.start_time)
    }
}

pub(super) fn has_overlap<T>(column: &Column<'_, T>) -> bool {
    (1..column.start_times.len()).any(|index| Counted::at(column, index).overlaps(Counted::at(column, index - 1)))
}
