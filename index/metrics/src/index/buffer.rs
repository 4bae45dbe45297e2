//! The rows of one series and origin as they are read: in any order, and possibly repeated.

use super::join::{Sample, SampleValue};
use super::summary::TimeSpan;
use crate::Exemplar;
use crate::format::{Row, RowValue};

#[derive(Default)]
pub(super) struct SeriesBuffer {
    /// Of the floats.
    pub(super) times: Vec<i64>,
    pub(super) values: Vec<f64>,
    /// Empty while all are 0.
    pub(super) start_times: Vec<i64>,
    pub(super) histograms: Vec<Sample>,
    /// `None` unless exemplars are wanted.
    pub(super) exemplars: Option<Vec<Exemplar>>,
    /// For decoders.
    pub(super) scratch: Vec<i64>,
}

impl SeriesBuffer {
    pub(super) fn clear(&mut self) {
        self.times.clear();
        self.values.clear();
        self.start_times.clear();
        self.histograms.clear();
        self.exemplars.iter_mut().for_each(Vec::clear);
    }

    #[inline]
    pub(super) fn push(&mut self, row: Row<'_>) {
        match row.value {
            RowValue::Float(value) => self.push_float(row.time, value, row.start_time),
            RowValue::Histogram(bytes) => {
                let value = SampleValue::Histogram(bytes.into());
                self.histograms.push(Sample { time: row.time, start_time: row.start_time, value });
            }
            RowValue::Exemplar(_) => self.exemplars.iter_mut().for_each(|all| all.extend(row.exemplar())),
        }
    }

    #[inline]
    pub(super) fn push_float(&mut self, time: i64, value: f64, start_time: i64) {
        self.times.push(time);
        self.values.push(value);
        self.set_start_times(self.times.len() - 1, start_time);
    }

    /// Gives a start time to the floats from `first` on, which have none yet.
    #[inline]
    pub(super) fn set_start_times(&mut self, first: usize, start_time: i64) {
        if start_time != 0 || !self.start_times.is_empty() {
            self.start_times.resize(first, 0);
            self.start_times.resize(self.times.len(), start_time);
        }
    }

    /// Whether the floats are all its samples, and need no joining.
    pub(super) fn is_joined(&self) -> bool {
        self.histograms.is_empty() && self.times.is_sorted_by(|a, b| a < b)
    }

    /// Returns the floats and histograms within `times`.
    pub(super) fn samples(&self, times: TimeSpan) -> Vec<Sample> {
        let floats = self.times.iter().zip(&self.values).enumerate().map(|(position, (time, value))| Sample {
            time: *time,
            start_time: self.start_times.get(position).copied().unwrap_or(0),
            value: SampleValue::Float(*value),
        });
        floats.chain(self.histograms.iter().cloned()).filter(|sample| times.contains(sample.time)).collect()
    }
}
