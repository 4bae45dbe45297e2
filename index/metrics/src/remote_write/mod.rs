//! Decodes the messages of Prometheus's remote write, versions 1.0 and 2.0.
//!
//! Labels stay borrowed from the request until their series is added, so that neither a label nor a float allocates.
//! A broken message refuses the request. An invalid series, histogram or exemplar refuses only itself.

mod histogram;
mod series;
mod v1;
mod v2;

#[cfg(test)]
mod tests;

pub(crate) use self::histogram::HistogramMessage;
use crate::push::{Collector, PushError, Pushed, Reserve};
use crate::{MetricType, SampleCounts};

/// The version of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    V1,
    V2,
}

impl Version {
    /// Returns the version that a `Content-Type` names, or `None` if it names another message.
    pub fn of_content_type(content_type: &str) -> Option<Version> {
        let mut parts = content_type.split(';').map(str::trim);
        if !parts.next()?.eq_ignore_ascii_case("application/x-protobuf") {
            return None;
        }
        let mut parameters = parts.filter_map(|part| part.split_once('='));
        let message = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("proto"));
        match message.map(|(_, value)| value.trim().trim_matches('"')) {
            None | Some("prometheus.WriteRequest") => Some(Version::V1),
            Some("io.prometheus.write.v2.Request") => Some(Version::V2),
            Some(_) => None,
        }
    }
}

/// A decoded request.
#[derive(Clone, Debug)]
pub struct Request {
    pub pushed: Pushed,
    pub stale_histograms: StaleHistograms,
}

/// How many stale markers were sent as histograms. They are stored as floats, like all stale markers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StaleHistograms(usize);

impl StaleHistograms {
    /// Converts the counts of the store to those that the sender expects.
    pub fn as_sent(self, written: SampleCounts) -> SampleCounts {
        let moved = self.0.min(written.floats);
        SampleCounts { floats: written.floats - moved, histograms: written.histograms + moved, ..written }
    }
}

/// Decodes a decompressed request.
pub fn decode(version: Version, body: &[u8], reserve: Reserve<'_>) -> Result<Request, PushError> {
    let mut decoder = series::SeriesDecoder::new(Collector::new(reserve));
    match version {
        Version::V1 => v1::decode(body, &mut decoder)?,
        Version::V2 => v2::decode(body, &mut decoder)?,
    }
    Ok(Request { pushed: decoder.collector.pushed, stale_histograms: StaleHistograms(decoder.stale_histograms) })
}

/// A type that a later version of the protocol adds counts as unknown.
fn metric_type(number: u64) -> MetricType {
    let known = usize::try_from(number).ok().and_then(|index| MetricType::ALL.get(index));
    known.copied().unwrap_or_default()
}
