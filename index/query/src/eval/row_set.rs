//! A set of row numbers, as a bitmap.

use std::ops::Range;

use vigil_model::bytes::mask;

/// Some of the rows of a batch. Sets can be combined only if they were created for the same number of rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowSet {
    words: Vec<u64>,
}

impl RowSet {
    /// Creates an empty set for a batch of `rows` rows.
    pub fn none(rows: usize) -> RowSet {
        RowSet { words: vec![0; rows.div_ceil(64)] }
    }

    /// Creates the set of all `rows` rows.
    pub fn all(rows: usize) -> RowSet {
        let mut all = RowSet::none(rows);
        all.insert_range(0..rows);
        all
    }

    /// Creates the set of the positions whose item passes a test, without a branch for each.
    #[inline]
    pub fn passing<T>(mut items: impl ExactSizeIterator<Item = T>, passes: impl Fn(T) -> bool) -> RowSet {
        let mut set = RowSet::none(items.len());
        for word in &mut set.words {
            *word = (0..64).zip(&mut items).fold(0, |word, (bit, item)| word | u64::from(passes(item)) << bit);
        }
        set
    }

    /// Like [`RowSet::passing`], in vector instructions if the test has no branches.
    #[inline]
    pub fn passing_numbers<T: Copy>(numbers: &[T], passes: impl Fn(T) -> bool) -> RowSet {
        let word = |numbers: &[T]| {
            let mut flags = [0; 64];
            flags.iter_mut().zip(numbers).for_each(|(flag, number)| *flag = u8::from(passes(*number)));
            mask(&flags, |flag| flag != 0)
        };
        RowSet { words: numbers.chunks(64).map(word).collect() }
    }

    /// Returns the positions of those `codes` that are in this set, as a set for a batch with one code per row.
    #[must_use]
    pub fn look_up(&self, codes: &[u16]) -> RowSet {
        if let Some(range) = self.as_range() {
            let (start, len) = (range.start as u16, range.len() as u16);
            return RowSet::passing_numbers(codes, |code| code.wrapping_sub(start) < len);
        }
        let mut table = vec![0_u8; 64 * self.words.len()];
        self.iter().for_each(|n| table[n] = 1);
        let bits =
            |codes: &[u16]| codes.iter().rev().fold(0, |word, code| word << 1 | u64::from(table[usize::from(*code)]));
        let word = |codes: &[u16; 64]| {
            // Rows that are clustered by stream have long runs of one code, and this test is vectorised.
            let is_run = codes.iter().fold(0, |differences, code| differences | (code ^ codes[0])) == 0;
            if is_run { bits(&codes[..1]).wrapping_neg() } else { bits(codes) }
        };
        let (whole, rest) = codes.as_chunks();
        RowSet { words: whole.iter().map(word).chain(rest.chunks(64).map(bits)).collect() }
    }

    /// Returns the rows if there are some and they are consecutive.
    fn as_range(&self) -> Option<Range<usize>> {
        let start = self.iter().next()?;
        let last_word = self.words.iter().rposition(|word| *word != 0)?;
        let end = 64 * last_word + self.words[last_word].ilog2() as usize + 1;
        (end - start == self.len()).then_some(start..end)
    }

    /// Returns an empty set for the same batch.
    #[must_use]
    pub fn cleared(&self) -> RowSet {
        RowSet { words: vec![0; self.words.len()] }
    }

    /// Adds `row` if `condition` holds, without a branch.
    #[inline]
    pub fn insert_if(&mut self, row: usize, condition: bool) {
        self.words[row / 64] |= u64::from(condition) << (row % 64);
    }

    pub fn insert_range(&mut self, rows: Range<usize>) {
        let mut row = rows.start;
        while row < rows.end {
            let count = (64 - row % 64).min(rows.end - row);
            self.words[row / 64] |= u64::MAX >> (64 - count) << (row % 64);
            row += count;
        }
    }

    #[inline]
    pub fn contains(&self, row: usize) -> bool {
        self.words[row / 64] >> (row % 64) & 1 == 1
    }

    pub fn len(&self) -> usize {
        self.words.iter().map(|word| word.count_ones() as usize).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.words.iter().all(|word| *word == 0)
    }

    /// Whether the set has all rows of its batch, which has `rows` rows.
    pub fn is_all(&self, rows: usize) -> bool {
        let (whole, rest) = self.words.split_at(rows / 64);
        let has_rest = rest.iter().all(|word| word.trailing_ones() as usize == rows % 64);
        has_rest && whole.iter().fold(u64::MAX, |common, word| common & word) == u64::MAX
    }

    /// Returns the rows that `other` lacks.
    #[must_use]
    pub fn without(&self, other: &RowSet) -> RowSet {
        let mut rest = self.clone();
        rest.subtract(other);
        rest
    }

    /// Adds the rows of `other`.
    pub fn unite(&mut self, other: &RowSet) {
        self.combine(other, |own, other| own | other);
    }

    /// Keeps only the rows that `other` has too.
    pub fn intersect(&mut self, other: &RowSet) {
        self.combine(other, |own, other| own & other);
    }

    /// Removes the rows of `other`.
    pub fn subtract(&mut self, other: &RowSet) {
        self.combine(other, |own, other| own & !other);
    }

    fn combine(&mut self, other: &RowSet, combine: impl Fn(u64, u64) -> u64) {
        assert_eq!(self.words.len(), other.words.len(), "sets of one batch are combined");
        self.words.iter_mut().zip(&other.words).for_each(|(own, other)| *own = combine(*own, *other));
    }

    /// Returns the rows for which `keeps` holds. It is called in ascending order.
    #[must_use]
    pub fn filtered(&self, mut keeps: impl FnMut(usize) -> bool) -> RowSet {
        let mut kept = self.cleared();
        self.iter().for_each(|row| kept.insert_if(row, keeps(row)));
        kept
    }

    /// Iterates over the rows in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = usize> + '_ {
        self.words.iter().enumerate().flat_map(|(n, word)| {
            let mut left = *word;
            std::iter::from_fn(move || {
                let bit = left.trailing_zeros() as usize;
                left &= left.wrapping_sub(1);
                (bit < 64).then_some(64 * n + bit)
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_holds_exactly_its_rows() {
        for rows in [0..0, 0..1, 0..64, 1..63, 63..65, 5..200, 128..200] {
            let mut set = RowSet::none(200);
            set.insert_range(rows.clone());
            assert!(set.iter().eq(rows.clone()), "{rows:?}");
            assert_eq!((set.len(), set.is_empty()), (rows.len(), rows.is_empty()));
            assert_eq!(RowSet::all(200).filtered(|row| set.contains(row)), set);
        }
    }
}
