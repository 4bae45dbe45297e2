//! Groups the selected rows of columns by dictionary codes and time buckets.

use std::collections::{BTreeMap, HashMap}; // lookup only: numbers of groups
use std::ops::RangeInclusive;

use vigil_model::Timestamp;
use vigil_query::{Bucket, GroupKey, RowSet, TIME_FIELD};

use super::field::Field;

/// Maximum number of slots per row for a direct lookup table. Beyond that, a map is used.
const SLOTS_PER_ROW: usize = 8;
/// Tables up to this many slots are always allowed.
const SLOTS_FREE: usize = 1 << 12;

/// Ranges of event times, each of which lies within one group.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimeBuckets {
    width: i64,
    offset: i64,
}

impl TimeBuckets {
    /// Returns `None` unless the key is a bucket of the event time.
    pub(super) fn of(key: &GroupKey) -> Option<TimeBuckets> {
        if key.field != TIME_FIELD {
            return None;
        }
        match key.bucket.as_ref()? {
            Bucket::Time { width, offset } if *width > 0 => Some(TimeBuckets { width: *width, offset: *offset }),
            // A day never spans two months, so group by day and let the sink merge the days of a month.
            Bucket::Months { offset, .. } => Some(TimeBuckets { width: Timestamp::DAY, offset: *offset }),
            _ => None,
        }
    }

    /// Returns the bucket of a time.
    pub(super) fn around(self, time: i64) -> RangeInclusive<i64> {
        let elapsed = (i128::from(time) - i128::from(self.offset)).rem_euclid(i128::from(self.width)) as i64;
        time.saturating_sub(elapsed)..=time.saturating_add(self.width - 1 - elapsed)
    }
}

/// Returns the rows of a set in ascending order.
pub(super) fn row_numbers(set: &RowSet) -> Vec<u16> {
    let count = set.len();
    if set.is_all(count) {
        return (0..count as u16).collect();
    }
    let mut rows = Vec::with_capacity(count);
    set.iter().for_each(|row| rows.push(row as u16));
    rows
}

/// Rows with their group numbers.
pub(super) struct Grouped<'a> {
    rows: &'a [u16],
    /// The group of each of the rows.
    numbers: Vec<u16>,
    /// The first row of each group.
    samples: Vec<u16>,
}

impl<'a> Grouped<'a> {
    /// Puts all rows into one group.
    pub(super) fn one(rows: &'a [u16]) -> Grouped<'a> {
        Grouped { rows, numbers: vec![0; rows.len()], samples: rows.first().copied().into_iter().collect() }
    }

    /// Splits the groups by the value of a field.
    pub(super) fn split_by(self, field: &Field<'_>) -> Grouped<'a> {
        self.split(field.values.len(), |row| u32::from(field.codes[row]))
    }

    /// Splits the groups by a code for each row, which must be below `codes`. It is asked for in ascending row order.
    pub(super) fn split(self, codes: usize, code: impl FnMut(usize) -> u32) -> Grouped<'a> {
        const UNASSIGNED: u16 = u16::MAX;
        let slots = self.samples.len() * codes;
        if slots > SLOTS_FREE.max(self.rows.len() * SLOTS_PER_ROW) {
            let mut numbers = HashMap::with_capacity(self.rows.len()); // lookup only: numbers of groups
            return self.renumber(codes, code, |slot, next| *numbers.entry(slot).or_insert(next));
        }
        let mut numbers = vec![UNASSIGNED; slots];
        self.renumber(codes, code, |slot, next| {
            if numbers[slot] == UNASSIGNED {
                numbers[slot] = next;
            }
            numbers[slot]
        })
    }

    /// `number` returns the new group for a pair of group and code; its second argument is the next unused one.
    fn renumber(
        mut self,
        codes: usize,
        mut code: impl FnMut(usize) -> u32,
        mut number: impl FnMut(usize, u16) -> u16,
    ) -> Grouped<'a> {
        self.samples.clear();
        for (group, row) in self.numbers.iter_mut().zip(self.rows) {
            let next = self.samples.len() as u16;
            *group = number(usize::from(*group) * codes + code(usize::from(*row)) as usize, next);
            if *group == next {
                self.samples.push(*row);
            }
        }
        self
    }

    /// Splits the groups by the bucket of each row's time.
    pub(super) fn split_by_time(self, times: &[i64], buckets: TimeBuckets) -> Grouped<'a> {
        let mut known = BTreeMap::new();
        // Adjacent rows are usually in the same bucket.
        let mut first = i64::MAX;
        let mut last = i64::MIN;
        let mut code = 0;
        let code_of = |row: &u16| {
            let time = times[usize::from(*row)];
            if time < first || time > last {
                (first, last) = buckets.around(time).into_inner();
                let next = known.len() as u32;
                code = *known.entry(last).or_insert(next);
            }
            code
        };
        let mut codes = self.rows.iter().map(code_of).collect::<Vec<_>>().into_iter();
        self.split(known.len(), |_| codes.next().expect("there is a code for each row"))
    }

    /// Returns one row of each group.
    pub(super) fn samples(&self) -> &[u16] {
        &self.samples
    }

    /// Returns the number of rows of each group.
    pub(super) fn sizes(&self) -> Vec<usize> {
        if self.samples.len() == 1 {
            return vec![self.rows.len()];
        }
        let mut sizes = vec![0; self.samples.len()];
        self.numbers.iter().for_each(|group| sizes[usize::from(*group)] += 1);
        sizes
    }

    /// Returns the rows, ordered by group.
    pub(super) fn rows_by_group(&self) -> Vec<u16> {
        if self.samples.len() == 1 {
            return self.rows.to_vec();
        }
        let mut next = self.sizes();
        next.iter_mut().fold(0, |start, size| start + std::mem::replace(size, start));
        let mut rows = vec![0; self.rows.len()];
        for (row, group) in self.rows.iter().zip(&self.numbers) {
            let at = &mut next[usize::from(*group)];
            rows[*at] = *row;
            *at += 1;
        }
        rows
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_with_equal_keys_share_a_group() {
        for codes in [3, 1 << 20] {
            let by = |of_row: [u32; 6]| move |row: usize| of_row[row];
            let grouped = Grouped::one(&[0, 1, 2, 3, 5]).split(codes, by([0, 1, 1, 0, 2, 0]));
            let grouped = grouped.split(codes, by([2, 2, 2, 2, 2, 0]));
            assert_eq!((grouped.samples(), grouped.sizes()), (&[0, 1, 5][..], vec![2, 2, 1]));
            assert_eq!(grouped.rows_by_group(), [0, 3, 1, 2, 5]);
        }
    }

    #[test]
    fn buckets_of_time_begin_at_the_offset() {
        let times = [-1, 0, 4, 5, 14, 15, i64::MAX, i64::MIN];
        let rows: Vec<u16> = (0..8).collect();
        let grouped = Grouped::one(&rows).split_by_time(&times, TimeBuckets { width: 10, offset: 5 });
        assert_eq!(grouped.numbers, [0, 0, 0, 1, 1, 2, 3, 4]);
    }
}
