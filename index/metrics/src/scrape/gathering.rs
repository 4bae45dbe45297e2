//! Collects several rounds of a target for one write, which stores them in fewer bytes.

use crate::{Point, Samples, SeriesIndex};

/// Maximum of the setting `rounds_per_batch`.
pub const ROUNDS_MAX: u32 = 4;
/// No sample waits longer than this for its write.
pub(super) const WAIT_MS_MAX: i64 = 60_000;

/// The rounds that have not been written yet.
#[derive(Debug, Default)]
pub struct Gathering {
    samples: Samples,
    rounds: u32,
}

impl Gathering {
    /// Returns how many rounds one write holds, if the settings ask for `wanted`.
    pub fn rounds_per_write(wanted: u32, interval_ms: i64) -> u32 {
        let fitting = (WAIT_MS_MAX / interval_ms).clamp(1, i64::from(ROUNDS_MAX));
        wanted.min(fitting as u32)
    }

    pub fn rounds(&self) -> u32 {
        self.rounds
    }

    pub fn samples(&self) -> usize {
        self.samples.counts().samples()
    }

    pub fn add(&mut self, round: Samples) {
        self.rounds += 1;
        if self.rounds == 1 {
            self.samples = round;
            return;
        }
        // Usually a round has the same series as the first, in the same order.
        let gathered = &mut self.samples;
        let known = gathered.series().len();
        let mut indexes = Vec::with_capacity(round.series().len());
        for (position, key) in round.series().enumerate() {
            let is_same = position < known && gathered.key(SeriesIndex(position)) == key;
            indexes.push(if is_same { SeriesIndex(position) } else { gathered.add_key(key) });
        }
        gathered.floats.extend(round.floats.iter().map(|point| Point { series: indexes[point.series.0], ..*point }));
        let histograms = round.histograms.into_iter();
        gathered.histograms.extend(histograms.map(|point| Point { series: indexes[point.series.0], ..point }));
        for (series, exemplar) in round.exemplars {
            gathered.exemplars.push((indexes[series.0], exemplar));
        }
        if gathered.metadata != round.metadata {
            gathered.metadata.extend(round.metadata);
        }
    }

    /// Returns the rounds, and starts anew.
    pub fn take(&mut self) -> Samples {
        std::mem::take(self).samples
    }
}
