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

/// Rows with the same keys.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Group {
    pub(super) slot: usize,
    /// Its first row.
    pub(super) sample: usize,
    pub(super) size: usize,
}

/// Ascending rows, each assigned to the slot of its group. Slots may be unused.
pub(super) struct Grouped<'a> {
    rows: &'a [u16],
    /// Meaningless for rows that are not among `rows`.
    slot_of_row: Vec<u16>,
    slots: usize,
}

impl<'a> Grouped<'a> {
    /// Puts all rows into one group.
    pub(super) fn one(rows: &'a [u16]) -> Grouped<'a> {
        Grouped { rows, slot_of_row: vec![0; rows.last().map_or(0, |last| usize::from(*last) + 1)], slots: 1 }
    }

    /// Splits the groups by the value of a field.
    pub(super) fn split_by(self, field: &Field<'_>) -> Grouped<'a> {
        self.split(field.values.len(), &field.codes)
    }

    /// Splits the groups by a code for each row, which must be below `count`.
    fn split(mut self, count: usize, codes: &[u16]) -> Grouped<'a> {
        const UNASSIGNED: u16 = u16::MAX;
        let pairs = self.slots * count;
        if pairs <= self.rows.len() {
            // With a slot for every pair, this is arithmetic in vector registers.
            for (slot, code) in self.slot_of_row.iter_mut().zip(codes) {
                *slot = slot.wrapping_mul(count as u16).wrapping_add(*code);
            }
            return Grouped { slots: pairs, ..self };
        }
        if pairs > SLOTS_FREE.max(self.rows.len() * SLOTS_PER_ROW) {
            let mut slots = HashMap::with_capacity(self.rows.len()); // lookup only: numbers of groups
            return self.renumber(count, codes, |pair, next| *slots.entry(pair).or_insert(next));
        }
        let mut slots = vec![UNASSIGNED; pairs];
        self.renumber(count, codes, |pair, next| {
            slots[pair] = slots[pair].min(next);
            slots[pair]
        })
    }

    /// `slot_of` returns the new slot for a pair of slot and code; its second argument is the next unused one.
    fn renumber(mut self, count: usize, codes: &[u16], mut slot_of: impl FnMut(usize, u16) -> u16) -> Grouped<'a> {
        let mut next = 0;
        for row in self.rows.iter().map(|row| usize::from(*row)) {
            let slot = slot_of(self.slot_of(row) * count + usize::from(codes[row]), next);
            self.slot_of_row[row] = slot;
            next += u16::from(slot == next);
        }
        Grouped { slots: usize::from(next), ..self }
    }

    /// Splits the groups by the bucket of each row's time.
    pub(super) fn split_by_time(self, times: &[i64], buckets: TimeBuckets) -> Grouped<'a> {
        let mut known = BTreeMap::new();
        let mut codes = vec![0; self.slot_of_row.len()];
        let mut rest = self.rows;
        // Adjacent rows are usually in the same bucket.
        while let Some(start) = rest.first().map(|row| usize::from(*row)) {
            let (first, last) = buckets.around(times[start]).into_inner();
            let width = last.abs_diff(first);
            let is_outside = |row: &u16| times[usize::from(*row)].wrapping_sub(first) as u64 > width;
            let len = rest.iter().position(is_outside).unwrap_or(rest.len());
            let next = known.len() as u16;
            codes[start..=usize::from(rest[len - 1])].fill(*known.entry(last).or_insert(next));
            rest = &rest[len..];
        }
        self.split(known.len(), &codes)
    }

    pub(super) fn slots(&self) -> usize {
        self.slots
    }

    #[inline]
    pub(super) fn slot_of(&self, row: usize) -> usize {
        usize::from(self.slot_of_row[row])
    }

    /// Returns the groups in the order of their first rows.
    pub(super) fn groups(&self) -> Vec<Group> {
        if self.slots == 1 {
            let only = |row: &u16| Group { slot: 0, sample: usize::from(*row), size: self.rows.len() };
            return self.rows.first().map(only).into_iter().collect();
        }
        // Neighbours use different counters, so that one addition need not wait for the previous one.
        const LANES: usize = 4;
        let mut sizes = vec![[0_u16; LANES]; self.slots];
        let mut first_rows = vec![0; self.slots];
        for row in self.rows.iter().rev() {
            let slot = self.slot_of(usize::from(*row));
            let size = &mut sizes[slot][usize::from(*row) % LANES];
            *size = size.wrapping_add(1);
            first_rows[slot] = *row;
        }
        let mut samples = RowSet::none(self.slot_of_row.len());
        for (row, size) in first_rows.iter().zip(&sizes) {
            samples.insert_if(usize::from(*row), *size != [0; LANES]);
        }
        let group = |sample| {
            let slot = self.slot_of(sample);
            Group { slot, sample, size: usize::from(sizes[slot].iter().sum::<u16>()) }
        };
        samples.iter().map(group).collect()
    }

    /// Returns the rows, ordered like their [`Grouped::groups`].
    pub(super) fn rows_by_group(&self, groups: &[Group]) -> Vec<u16> {
        if groups.len() == 1 {
            return self.rows.to_vec();
        }
        let mut next = vec![0; self.slots];
        let mut start = 0;
        for group in groups {
            next[group.slot] = start;
            start += group.size;
        }
        let mut rows = vec![0; self.rows.len()];
        for row in self.rows {
            let at = &mut next[self.slot_of(usize::from(*row))];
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
            let grouped =
                Grouped::one(&[0, 1, 2, 3, 5]).split(codes, &[0, 1, 1, 0, 2, 0]).split(codes, &[2, 2, 2, 2, 2, 0]);
            let groups = grouped.groups();
            assert_eq!(Vec::from_iter(groups.iter().map(|group| (group.sample, group.size))), [(0, 2), (1, 2), (5, 1)]);
            assert_eq!(grouped.rows_by_group(&groups), [0, 3, 1, 2, 5]);
        }
    }

    #[test]
    fn buckets_of_time_begin_at_the_offset() {
        let times = [-1, 0, 4, 5, 14, 15, i64::MAX, i64::MIN];
        let rows: Vec<u16> = (0..8).collect();
        let grouped = Grouped::one(&rows).split_by_time(&times, TimeBuckets { width: 10, offset: 5 });
        assert_eq!(grouped.slot_of_row, [0, 0, 0, 1, 1, 2, 3, 4]);
    }
}
