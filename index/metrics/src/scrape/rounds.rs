//! Completes each scrape of a target with `up`, the `scrape_*` series, and stale markers for the series that have left.

// lookup only: which series are in a round
use std::collections::HashSet;
use std::time::Duration;

use vigil_promql::{METRIC_NAME, STALE};

use super::{Scraped, Target};
use crate::{Samples, SeriesIndex, SeriesKey};

/// The series that describe a scrape.
const REPORT_SERIES: [&str; 5] = [
    "up",
    "scrape_duration_seconds",
    "scrape_samples_scraped",
    "scrape_samples_post_metric_relabeling",
    "scrape_series_added",
];

/// Remembers the series of the last scrape that this node has recorded of a target.
#[derive(Debug, Default)]
pub struct Rounds {
    /// Only their keys are used.
    previous: Samples,
    /// For each of them, whether it gets a stale marker when it leaves.
    ends_with_marker: Vec<bool>,
    /// Whether they are distinct, and none has the name of one of the [`REPORT_SERIES`].
    is_plain: bool,
}

impl Rounds {
    /// Returns all samples of the scrape at `time`. `scraped` is `None` if it has failed.
    pub fn record(&mut self, target: &Target, scraped: Option<Scraped>, time: i64, duration: Duration) -> Samples {
        let is_up = scraped.is_some();
        let Scraped { samples: current, ends_with_marker, exposed } = scraped.unwrap_or_default();
        let relabelled = current.counts().samples();
        // Nearly every scrape has the series of the one before, in the same order.
        let is_unchanged =
            self.is_plain && current.keys == self.previous.keys && current.key_ends == self.previous.key_ends;
        let (mut round, added) = if is_unchanged { (current, 0) } else { self.compare(&current, time) };
        self.ends_with_marker = ends_with_marker;

        let report =
            [f64::from(u8::from(is_up)), duration.as_secs_f64(), exposed as f64, relabelled as f64, added as f64];
        for (name, value) in REPORT_SERIES.into_iter().zip(report) {
            let series = add_target_series(&mut round, target, name);
            // A target's own `up` counts, as in Prometheus.
            if self.is_plain || !self.previous.series().any(|key| key == round.key(series)) {
                round.add_float(series, time, value);
            }
        }
        round
    }

    /// Remembers the series of a scrape. Returns its distinct samples with stale markers, and the number of new series.
    fn compare(&mut self, current: &Samples, time: i64) -> (Samples, usize) {
        let mut round = without_duplicates(current);
        // lookup only: which series are in this round
        let present: HashSet<SeriesKey<'_>> = current.series().collect();
        // lookup only: which series were in the previous round
        let mut known: HashSet<SeriesKey<'_>> = HashSet::with_capacity(self.ends_with_marker.len());
        let mut added = present.len();
        for (key, ends_with_marker) in self.previous.series().zip(&self.ends_with_marker) {
            if !known.insert(key) {
                continue;
            }
            if present.contains(&key) {
                added -= 1;
            } else if *ends_with_marker {
                let series = round.add_key(key);
                round.add_float(series, time, STALE);
            }
        }
        let is_report = |key: SeriesKey<'_>| REPORT_SERIES.map(str::as_bytes).contains(&key.value(METRIC_NAME));
        self.is_plain = present.len() == current.series().len() && !current.series().any(is_report);
        self.previous = Samples::default();
        current.series().for_each(|key| _ = self.previous.add_key(key));
        (round, added)
    }

    /// Returns the number of series of the last scrape.
    pub fn series(&self) -> usize {
        self.ends_with_marker.len()
    }

    /// Returns the stale markers for a target that is no longer configured.
    pub fn end(self, target: &Target, time: i64) -> Samples {
        let mut round = Samples::default();
        for (key, ends_with_marker) in self.previous.series().zip(self.ends_with_marker) {
            if ends_with_marker {
                let series = round.add_key(key);
                round.add_float(series, time, STALE);
            }
        }
        for name in REPORT_SERIES {
            let series = add_target_series(&mut round, target, name);
            round.add_float(series, time, STALE);
        }
        round
    }
}

/// Of several samples with the same series and time, the first counts, as in Prometheus.
fn without_duplicates(samples: &Samples) -> Samples {
    let mut distinct = samples.clone();
    // lookup only: which samples have occurred
    let mut seen = HashSet::with_capacity(samples.floats.len());
    distinct.floats.retain(|point| seen.insert((samples.key(point.series), point.time)));
    distinct.histograms.retain(|point| seen.insert((samples.key(point.series), point.time)));
    distinct
}

fn add_target_series(round: &mut Samples, target: &Target, name: &str) -> SeriesIndex {
    let external = target.external_labels.iter().filter(|(name, _)| !target.labels.contains_key(*name));
    let labels = target.labels.iter().chain(external).filter(|(name, _)| *name != METRIC_NAME);
    let mut labels: Vec<_> = labels.map(|(name, value)| (name.as_str(), value.as_str())).collect();
    labels.push((METRIC_NAME, name));
    round.add_series(&mut labels).expect("the names are distinct and not empty")
}
