//! Applies the filter of a token to the samples that it pushes.

use std::collections::BTreeSet;

use vigil_ingest::WriteFilter;
use vigil_model::Timestamp;
use vigil_promql::{Label, METRIC_NAME};

use super::{Pushed, about_series};
use crate::row::SampleRow;
use crate::{Point, Samples, SeriesIndex};

impl Pushed {
    /// Refuses the samples that do not match the filter. Nothing of a series is left unless one of its samples is.
    ///
    /// Descriptions have no labels to test, so only those of the families of accepted series are left.
    #[must_use]
    pub fn restricted(self, filter: &WriteFilter, now: Timestamp) -> Pushed {
        let mut given = self.samples;
        let floats = std::mem::take(&mut given.floats);
        let histograms = std::mem::take(&mut given.histograms);
        let exemplars = std::mem::take(&mut given.exemplars);
        let mut metadata = std::mem::take(&mut given.metadata);
        let accepted = Samples { resources: std::mem::take(&mut given.resources), ..Samples::default() };
        let mut gate = Gate {
            filter,
            now,
            given: &given,
            new_indexes: vec![None; given.series().len()],
            labels: Vec::new(),
            names: BTreeSet::new(),
            accepted: Pushed { samples: accepted, refusal: self.refusal },
        };
        for point in floats {
            if let Some(series) = gate.admit(point.series, point.time, Some(point.value), 1) {
                gate.accepted.samples.floats.push(Point { series, ..point });
            }
        }
        for point in histograms {
            if let Some(series) = gate.admit(point.series, point.time, None, 1) {
                gate.accepted.samples.histograms.push(Point { series, ..point });
            }
        }
        for (series, exemplar) in exemplars {
            if let Some(series) = gate.admit(series, exemplar.time, Some(exemplar.value), 0) {
                gate.accepted.samples.exemplars.push((series, exemplar));
            }
        }
        metadata.retain(|metadata| gate.has_family(&metadata.family));
        gate.accepted.samples.metadata = metadata;
        gate.accepted
    }
}

/// Copies the series of admitted samples.
struct Gate<'a> {
    filter: &'a WriteFilter,
    now: Timestamp,
    given: &'a Samples,
    /// For each given series, its index among the accepted ones.
    new_indexes: Vec<Option<SeriesIndex>>,
    /// A buffer for the labels of one series.
    labels: Vec<Label<'a>>,
    /// The metric names of the accepted series.
    names: BTreeSet<&'a str>,
    accepted: Pushed,
}

impl Gate<'_> {
    /// Returns the new index of the series if the filter matches. Otherwise, counts `samples` as refused.
    fn admit(&mut self, series: SeriesIndex, time: i64, value: Option<f64>, samples: usize) -> Option<SeriesIndex> {
        self.labels.clear();
        self.labels.extend(self.given.key(series).labels());
        if !self.filter.admits(&SampleRow { labels: &self.labels, time, value }, self.now) {
            let reason = || format!("the token may only write what matches `{}`", self.filter.text());
            self.accepted.refuse(samples, || about_series(&self.labels, reason()));
            return None;
        }
        if self.new_indexes[series.0].is_none() {
            self.names.extend(self.labels.iter().find(|(name, _)| *name == METRIC_NAME).map(|(_, value)| *value));
            self.new_indexes[series.0] = self.accepted.samples.add_series(&mut self.labels).ok();
            let sender = self.given.senders.get(series.0).copied().unwrap_or_default();
            self.accepted.samples.senders.extend(self.new_indexes[series.0].map(|_| sender));
        }
        self.new_indexes[series.0]
    }

    fn has_family(&self, family: &str) -> bool {
        ["", "_count", "_total"].iter().any(|suffix| self.names.contains(format!("{family}{suffix}").as_str()))
    }
}
