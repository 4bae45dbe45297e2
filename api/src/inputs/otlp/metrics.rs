//! Stores an OTLP request with metrics, from either transport.

use vigil_ingest::protocols::otlp::Encoding;
use vigil_metrics::otlp;
use vigil_metrics::push::Reserve;

use super::PartialSuccess;
use crate::http::failure::Failure;
use crate::inputs::samples::{SampleIntake, Stored};

/// Fails if the request has data points and none of them is stored.
pub(super) async fn export(intake: SampleIntake, encoding: Encoding, body: Vec<u8>) -> Result<PartialSuccess, Failure> {
    let promoted = intake.resource_labels();
    let decode = move |body: &[u8], reserve: Reserve<'_>| {
        otlp::decode(encoding, body, &promoted, reserve).map(|request| (request.pushed, request.points))
    };
    let Stored { report, details: points } = intake.store(body, decode).await?;
    let Some(refusal) = report.refusal else { return Ok(PartialSuccess::default()) };
    if refusal.samples > 0 && report.written.samples() == 0 {
        return Err(Failure::SamplesRefused { written: report.written, refusal });
    }
    // Limits and filters refuse samples, and one data point of a histogram becomes many.
    Ok(PartialSuccess { rejected: refusal.samples.min(points) as u64, why: refusal.message })
}
