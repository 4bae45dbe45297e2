//! Translates OpenTelemetry's metrics into samples, as Prometheus does by default.
//!
//! Deltas are stored as they come. Only a query sees all of them, so it adds them up.

mod names;
mod point;
mod target;

#[cfg(test)]
mod tests;

use vigil_ingest::protocols::otlp::Encoding;
use vigil_ingest::protocols::otlp::metrics::{
    DataPoint, Item, Metric, MetricKind, MetricsExport, PointError, Temporality,
};

use self::names::NamelessAttribute;
use self::target::Target;
use crate::push::{Collector, HistogramError, PushError, Pushed, Reserve, shortened};
use crate::samples::Sender;
use crate::{Metadata, MetricType};

/// A decoded request.
#[derive(Clone, Debug)]
pub struct Request {
    /// Its refusal counts one sample for each refused data point.
    pub pushed: Pushed,
    /// The number of data points, including the refused ones.
    pub points: usize,
}

/// Why a data point is not added.
#[derive(Clone, Debug, thiserror::Error)]
enum Failure {
    /// Unlike the others, this ends the request.
    #[error(transparent)]
    Request(#[from] PushError),
    #[error(transparent)]
    Unreadable(#[from] vigil_ingest::Refusal),
    #[error(transparent)]
    Attribute(#[from] NamelessAttribute),
    #[error(transparent)]
    Histogram(#[from] HistogramError),
    #[error("its name has no letter or digit")]
    NoName,
    #[error("a data point has no time")]
    NoTime,
    #[error("a data point has no value")]
    NoValue,
    #[error("it has no aggregation temporality")]
    NoTemporality,
}

/// Decodes a decompressed request. The attributes of resources that are `promoted` become labels.
pub fn decode(
    encoding: Encoding,
    body: &[u8],
    promoted: &[String],
    reserve: Reserve<'_>,
) -> Result<Request, PushError> {
    let mut export = MetricsExport::open(encoding, body)?;
    let mut translator = Translator { collector: Collector::new(reserve), target: Ok(Target::default()), points: 0 };
    while let Some(item) = export.next_item()? {
        match item {
            Item::Resource(attributes) => {
                let next =
                    attributes.map_err(Failure::from).and_then(|attributes| Ok(Target::of(attributes, promoted)?));
                if let Ok(previous) = std::mem::replace(&mut translator.target, next) {
                    previous.add_info(&mut translator.collector)?;
                }
            }
            Item::Metric(metric) => translator.metric(metric)?,
        }
    }
    if let Ok(last) = translator.target {
        last.add_info(&mut translator.collector)?;
    }
    Ok(Request { pushed: translator.collector.pushed, points: translator.points })
}

struct Translator<'c> {
    collector: Collector<'c>,
    /// The current resource, or why its points are refused.
    target: Result<Target, Failure>,
    points: usize,
}

impl Translator<'_> {
    fn metric(&mut self, mut metric: Metric<'_>) -> Result<(), PushError> {
        let name = family_name(&metric);
        let first_series = self.collector.pushed.samples.series().len();
        let mut has_samples = false;
        while let Some(point) = metric.next_point() {
            self.points += 1;
            match self.point(&name, point) {
                Ok(()) => has_samples = true,
                Err(Failure::Request(error)) => return Err(error),
                Err(failure) => self
                    .collector
                    .pushed
                    .refuse(1, || format!("metric {:?}: {}", shortened(&metric.name), shortened(&failure.to_string()))),
            }
        }
        if has_samples && let Ok(target) = &mut self.target {
            let is_delta = has_temporality(&metric) && matches!(metric.temporality, Temporality::Delta);
            let sender = Sender { resource: target.resource(&mut self.collector)?, is_delta };
            self.collector.set_sender(first_series, sender)?;
        }
        match name {
            Ok(family) if has_samples => self.collector.add_metadata(metadata(family, metric)),
            _ => Ok(()),
        }
    }

    fn point(&mut self, name: &Result<String, Failure>, point: Result<DataPoint, PointError>) -> Result<(), Failure> {
        let point = point.map_err(|error| match error {
            PointError::Request(malformed) => Failure::Request(malformed.into()),
            PointError::Point(refusal) => Failure::Unreadable(refusal),
        })?;
        let name = name.as_ref().map_err(Failure::clone)?;
        let target = self.target.as_mut().map_err(|failure| failure.clone())?;
        let time = point::add(&mut self.collector, name, target, point)?;
        target.observe(time);
        Ok(())
    }
}

/// Returns the translated name, or why all points of the metric are refused.
fn family_name(metric: &Metric<'_>) -> Result<String, Failure> {
    if has_temporality(metric) && matches!(metric.temporality, Temporality::Unspecified) {
        return Err(Failure::NoTemporality);
    }
    names::metric_name(&metric.name, &metric.unit, metric.kind).ok_or(Failure::NoName)
}

fn has_temporality(metric: &Metric<'_>) -> bool {
    !matches!(metric.kind, MetricKind::Gauge | MetricKind::Summary)
}

fn metadata(family: String, metric: Metric<'_>) -> Metadata {
    let metric_type = match metric.kind {
        MetricKind::Gauge | MetricKind::Sum => MetricType::Gauge,
        MetricKind::MonotonicSum => MetricType::Counter,
        MetricKind::Histogram | MetricKind::ExponentialHistogram => MetricType::Histogram,
        MetricKind::Summary => MetricType::Summary,
    };
    Metadata { family, metric_type, unit: names::unit_name(&metric.unit), help: metric.description }
}
