//! Owned columns of samples.

use crate::{Column, is_stale};

/// Owned samples, whose memory is used again for each series.
pub(super) struct ColumnBuffer<T> {
    times: Vec<i64>,
    values: Vec<T>,
    start_times: Vec<i64>,
}

impl<T> ColumnBuffer<T> {
    pub(super) fn new() -> ColumnBuffer<T> {
        ColumnBuffer { times: Vec::new(), values: Vec::new(), start_times: Vec::new() }
    }

    pub(super) fn clear(&mut self) {
        self.times.clear();
        self.values.clear();
        self.start_times.clear();
    }

    pub(super) fn push(&mut self, time: i64, value: T) {
        self.times.push(time);
        self.values.push(value);
    }

    pub(super) fn column(&self) -> Column<'_, T> {
        Column { times: &self.times, values: &self.values, start_times: &self.start_times }
    }
}

impl ColumnBuffer<f64> {
    /// Returns `floats` without stale markers. They are copied only if there is one.
    pub(super) fn without_stale<'a>(&'a mut self, floats: Column<'a, f64>) -> Column<'a, f64> {
        if !floats.values.iter().copied().any(is_stale) {
            return floats;
        }
        self.clear();
        for index in (0..floats.len()).filter(|index| !is_stale(floats.values[*index])) {
            self.push(floats.times[index], floats.values[index]);
            self.start_times.extend(floats.start_times.get(index));
        }
        self.column()
    }
}
