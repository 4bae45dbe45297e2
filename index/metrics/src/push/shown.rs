//! Formats decoded requests for tests.

use std::fmt::Write;

use vigil_promql::{Label, is_stale};

use super::{Pushed, about_series};
use crate::SeriesIndex;

/// Returns one line for each sample, exemplar, description and refusal.
pub(crate) fn shown(pushed: &Pushed) -> String {
    let samples = &pushed.samples;
    let mut text = String::new();
    let mut add = |series: SeriesIndex, rest: String| {
        let labels: Vec<Label<'_>> = samples.key(series).labels().collect();
        writeln!(text, "{}{rest}", about_series(&labels, "")).unwrap();
    };
    for point in &samples.floats {
        let value = if is_stale(point.value) { "stale".to_owned() } else { point.value.to_string() };
        add(point.series, format!("{value} at {} since {}", point.time, point.start_time));
    }
    for point in &samples.histograms {
        add(point.series, format!("{:?} at {} since {}", point.value, point.time, point.start_time));
    }
    for (series, exemplar) in &samples.exemplars {
        add(*series, format!("exemplar {:?} {} at {}", exemplar.labels, exemplar.value, exemplar.time));
    }
    for metadata in &samples.metadata {
        let type_name = metadata.metric_type.name();
        writeln!(text, "# {} {type_name} {:?} {:?}", metadata.family, metadata.help, metadata.unit).unwrap();
    }
    if let Some(refusal) = &pushed.refusal {
        writeln!(text, "refused {}: {}", refusal.samples, refusal.message).unwrap();
    }
    text
}
