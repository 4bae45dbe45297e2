//! Reads the name and type of a `Metric`, and finds its data points without decoding them.

use serde::Deserialize;
use serde_json::value::RawValue;

use super::{Metric, MetricKind, Temporality};
use crate::protocols::otlp::items::{Items, array, not_json, not_protobuf};
use crate::protocols::otlp::{Encoding, Malformed};
use crate::protocols::wire::{Message, Wire};

/// Field number of `data_points` in the message of every type.
const DATA_POINTS: u32 = 1;

/// Returns `None` for a metric without data.
pub(super) fn read(encoding: Encoding, bytes: &[u8]) -> Result<Option<Metric<'_>>, Malformed> {
    match encoding {
        Encoding::Protobuf => of_protobuf(bytes),
        Encoding::Json => of_json(bytes),
    }
}

fn of_protobuf(bytes: &[u8]) -> Result<Option<Metric<'_>>, Malformed> {
    let mut name: &[u8] = &[];
    let mut description: &[u8] = &[];
    let mut unit: &[u8] = &[];
    let mut typed = None;
    for field in Message(bytes) {
        match field.map_err(not_protobuf)? {
            (1, Wire::Bytes(text)) => name = text,
            (2, Wire::Bytes(text)) => description = text,
            (3, Wire::Bytes(text)) => unit = text,
            (5, Wire::Bytes(data)) => typed = Some((MetricKind::Gauge, data)),
            (7, Wire::Bytes(data)) => typed = Some((MetricKind::Sum, data)),
            (9, Wire::Bytes(data)) => typed = Some((MetricKind::Histogram, data)),
            (10, Wire::Bytes(data)) => typed = Some((MetricKind::ExponentialHistogram, data)),
            (11, Wire::Bytes(data)) => typed = Some((MetricKind::Summary, data)),
            _ => {}
        }
    }
    let Some((kind, data)) = typed else { return Ok(None) };
    let mut temporality = Temporality::Unspecified;
    let mut is_monotonic = false;
    for field in Message(data) {
        match field.map_err(not_protobuf)? {
            (2, Wire::Varint(number)) => temporality = temporality_of(number),
            (3, Wire::Varint(flag)) => is_monotonic = flag != 0,
            _ => {}
        }
    }
    Ok(Some(Metric {
        name: String::from_utf8_lossy(name).into_owned(),
        description: String::from_utf8_lossy(description).into_owned(),
        unit: String::from_utf8_lossy(unit).into_owned(),
        kind: refined(kind, is_monotonic),
        temporality,
        encoding: Encoding::Protobuf,
        points: Items::Protobuf { rest: data, number: DATA_POINTS },
    }))
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct JsonMetric<'b> {
    name: Option<String>,
    description: Option<String>,
    unit: Option<String>,
    #[serde(borrow)]
    gauge: Option<&'b RawValue>,
    #[serde(borrow)]
    sum: Option<&'b RawValue>,
    #[serde(borrow)]
    histogram: Option<&'b RawValue>,
    #[serde(borrow)]
    exponential_histogram: Option<&'b RawValue>,
    #[serde(borrow)]
    summary: Option<&'b RawValue>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct JsonData<'b> {
    #[serde(borrow)]
    data_points: Option<&'b RawValue>,
    #[serde(borrow)]
    aggregation_temporality: Option<&'b RawValue>,
    is_monotonic: Option<bool>,
}

fn of_json(bytes: &[u8]) -> Result<Option<Metric<'_>>, Malformed> {
    let metric: JsonMetric<'_> = serde_json::from_slice(bytes).map_err(not_json)?;
    let candidates = [
        (MetricKind::Gauge, metric.gauge),
        (MetricKind::Sum, metric.sum),
        (MetricKind::Histogram, metric.histogram),
        (MetricKind::ExponentialHistogram, metric.exponential_histogram),
        (MetricKind::Summary, metric.summary),
    ];
    let Some((kind, raw)) = candidates.into_iter().find_map(|(kind, raw)| Some((kind, raw?.get().as_bytes()))) else {
        // This is the only type whose name can be misspelt in snake case.
        array(None, "exponentialHistogram", bytes)?;
        return Ok(None);
    };
    let data: JsonData<'_> = serde_json::from_slice(raw).map_err(not_json)?;
    // OTLP requires the number, but general encoders of protobuf write the name.
    let temporality = match data.aggregation_temporality.map(|raw| raw.get().trim_matches('"')) {
        Some("1" | "AGGREGATION_TEMPORALITY_DELTA") => Temporality::Delta,
        Some("2" | "AGGREGATION_TEMPORALITY_CUMULATIVE") => Temporality::Cumulative,
        _ => Temporality::Unspecified,
    };
    Ok(Some(Metric {
        name: metric.name.unwrap_or_default(),
        description: metric.description.unwrap_or_default(),
        unit: metric.unit.unwrap_or_default(),
        kind: refined(kind, data.is_monotonic.unwrap_or_default()),
        temporality,
        encoding: Encoding::Json,
        points: array(data.data_points, "dataPoints", raw)?,
    }))
}

fn temporality_of(number: u64) -> Temporality {
    match number {
        1 => Temporality::Delta,
        2 => Temporality::Cumulative,
        _ => Temporality::Unspecified,
    }
}

fn refined(kind: MetricKind, is_monotonic: bool) -> MetricKind {
    if kind == MetricKind::Sum && is_monotonic { MetricKind::MonotonicSum } else { kind }
}
