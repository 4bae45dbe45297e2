//! Turns the series of a rule into samples, and ends those that it no longer has.

use std::collections::BTreeSet;

use vigil_promql::{Label, LabelSet, STALE, Series, Value};

use super::Doubts;
use crate::{Point, Samples};

/// The series that a rule has written and not yet ended.
#[derive(Debug, Default)]
pub struct Output {
    live: BTreeSet<LabelSet>,
}

impl Output {
    /// Adds the series of the evaluation at `time`, and a stale marker for each earlier one that is known to be gone.
    pub fn write(&mut self, series: Vec<Series<Value>>, doubts: &Doubts, time: i64, samples: &mut Samples) {
        series.iter().for_each(|series| add_series(series, samples));
        let before = std::mem::replace(&mut self.live, series.into_iter().map(|series| series.labels).collect());
        for labels in before {
            if doubts.cover(&labels) {
                self.live.insert(labels);
            } else if !self.live.contains(&labels) {
                add_stale_marker(labels, time, samples);
            }
        }
    }

    /// Ends all series, because the rule is gone.
    pub fn end(self, time: i64, samples: &mut Samples) {
        self.live.into_iter().for_each(|labels| add_stale_marker(labels, time, samples));
    }
}

fn add_stale_marker(labels: LabelSet, time: i64, samples: &mut Samples) {
    add_series(&Series { labels, samples: vec![(time, Value::Float(STALE))] }, samples);
}

/// Adds a series, which must have a metric name.
pub fn add_series(series: &Series<Value>, samples: &mut Samples) {
    let named = series.labels.iter().filter(|(name, _)| !name.is_empty());
    let mut labels: Vec<Label<'_>> = named.map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let index = samples.add_series(&mut labels).expect("a rule names its series, and a map has distinct keys");
    for (time, value) in &series.samples {
        match value {
            Value::Float(float) => samples.add_float(index, *time, *float),
            Value::Histogram(histogram) => {
                let value = (**histogram).clone();
                samples.histograms.push(Point { series: index, time: *time, value, start_time: 0 });
            }
        }
    }
}
