//! HTTP request metrics: counts, status codes and latencies.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use vigil_backend::{DurationHistogram, Metrics};

/// Upper bounds of the histogram, in seconds.
const BOUNDS: [f64; 12] = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0];

/// Counters of one process. Only the router's routes occur, so cardinality is bounded.
#[derive(Debug, Default)]
pub(crate) struct Meter {
    routes: Mutex<BTreeMap<(String, u16), DurationHistogram>>,
    in_flight: AtomicI64,
    rejected: AtomicU64,
    unaudited: AtomicU64,
    unrecorded_refusals: AtomicU64,
}

/// Counts a request as in flight until it is dropped.
pub(crate) struct InFlight<'a>(&'a Meter);

impl Meter {
    /// Records the start of a request.
    pub(crate) fn begin(&self) -> InFlight<'_> {
        self.in_flight.fetch_add(1, Ordering::Relaxed);
        InFlight(self)
    }

    /// Records a response. For a stream, `took` is the time to the response headers.
    pub(crate) fn answered(&self, route: &str, status: u16, took: Duration) {
        let mut routes = self.lock();
        let durations = routes.entry((route.to_owned(), status)).or_insert_with(|| DurationHistogram::new(&BOUNDS));
        durations.observe(took);
    }

    /// Counts input that could not be parsed as events.
    pub(crate) fn rejected(&self, count: u64) {
        self.rejected.fetch_add(count, Ordering::Relaxed);
        if count > 0 {
            // The reasons quote the input, so they stay out of the log.
            tracing::debug!(target: "vigil_api::inputs", count, "rejected input; `vigil status` shows the last reason");
        }
    }

    /// Counts an audit event that could not be written.
    pub(crate) fn unaudited(&self) {
        self.unaudited.fetch_add(1, Ordering::Relaxed);
    }

    /// Counts a refusal that was not audited because its address exceeded the rate limit.
    pub(crate) fn unrecorded_refusal(&self) {
        self.unrecorded_refusals.fetch_add(1, Ordering::Relaxed);
    }

    /// Ignores poisoning: the counters stay usable after a panic.
    fn lock(&self) -> MutexGuard<'_, BTreeMap<(String, u16), DurationHistogram>> {
        self.routes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let in_flight = self.in_flight.load(Ordering::Relaxed);
        metrics.gauge("vigil_http_requests_in_flight", "Requests not answered yet.", in_flight);
        let help = "Input lines that could not be parsed as events.";
        metrics.counter("vigil_ingest_rejected_total", help, self.rejected.load(Ordering::Relaxed));
        let help = "Actions and refusals that could not be written to the audit log.";
        metrics.counter("vigil_audit_lost_total", help, self.unaudited.load(Ordering::Relaxed));
        let help = "Refused requests left out of the audit log: too many from one address.";
        metrics.counter("vigil_refusals_unrecorded_total", help, self.unrecorded_refusals.load(Ordering::Relaxed));

        // A copy, so that no request waits for the scrape.
        let routes = self.lock().clone();
        for ((route, status), durations) in &routes {
            let status = status.to_string();
            let labels = &[("route", route.as_str()), ("status", status.as_str())];
            metrics.histogram("vigil_http_request_seconds", "Time until the response headers.", labels, durations);
            metrics.labelled_counter("vigil_http_requests_total", "Requests answered.", labels, durations.count());
        }
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.0.in_flight.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text_of(meter: &Meter) -> String {
        let mut metrics = Metrics::default();
        meter.collect_metrics(&mut metrics);
        metrics.into_text()
    }

    #[test]
    fn buckets_add_up() {
        let meter = Meter::default();
        for millis in [0, 2, 60_000] {
            meter.answered("/v1/query", 200, Duration::from_millis(millis));
        }
        let in_flight = meter.begin();
        let text = text_of(&meter);
        let has = |line: &str| assert!(text.lines().any(|other| other == line), "{line} in\n{text}");
        has("vigil_http_request_seconds_bucket{route=\"/v1/query\",status=\"200\",le=\"0.001\"} 1");
        has("vigil_http_request_seconds_bucket{route=\"/v1/query\",status=\"200\",le=\"10\"} 2");
        has("vigil_http_request_seconds_bucket{route=\"/v1/query\",status=\"200\",le=\"+Inf\"} 3");
        has("vigil_http_requests_total{route=\"/v1/query\",status=\"200\"} 3");
        has("vigil_http_requests_in_flight 1");
        drop(in_flight);
        assert!(text_of(&meter).contains("vigil_http_requests_in_flight 0"));
    }
}
