//! Gathers the results of probes as samples, and writes them every few seconds.

use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_metrics::Samples;
use vigil_model::Timestamp;
use vigil_node::Refusal;
use vigil_promql::METRIC_NAME;
use vigil_uptime::Check;
use vigil_uptime::limits::SAMPLES_WAITING_MAX;

use super::Uptime;
use crate::base::clock::Instant;

/// Each write is a block, whose header every member keeps.
const WRITE_EVERY: Duration = Duration::from_secs(5);

pub(super) struct SampleBuffer {
    uptime: Uptime,
    samples: Samples,
    written: Instant,
}

impl SampleBuffer {
    pub(super) fn new(uptime: Uptime) -> SampleBuffer {
        SampleBuffer { uptime, samples: Samples::default(), written: Instant::now() }
    }

    pub(super) fn add(&mut self, id: &str, check: &Check, at: Timestamp, values: &[(&'static str, f64)]) {
        let node = self.uptime.members.my_name();
        let site = self.uptime.site_name();
        let target = check.target();
        for (name, value) in values {
            let mut labels = [
                (METRIC_NAME, *name),
                ("job", "checks"),
                ("check", id),
                ("type", check.type_name()),
                ("instance", vigil_respond::alerts::truncated(&target, vigil_uptime::limits::TEXT_BYTES_MAX)),
                ("site", &site),
                ("node", &node),
            ];
            let series = self.samples.add_series(&mut labels).expect("the names are valid and differ");
            self.samples.add_float(series, at.millis(), *value);
        }
    }

    pub(super) async fn write_if_due(&mut self) {
        if self.samples.floats.is_empty() || self.written.elapsed() < WRITE_EVERY {
            return;
        }
        self.written = Instant::now();
        let count = self.samples.floats.len();
        let lost = match self.uptime.uses.series.write(self.samples.clone()).await {
            Err(Refusal::Busy { .. }) if count < SAMPLES_WAITING_MAX => return,
            Err(refusal) => {
                tracing::debug!(%refusal, "cannot store the samples of checks");
                count as u64
            }
            // The store itself counts and reports the series that exceed its limits.
            Ok(_) => 0,
        };
        self.uptime.lost_samples.fetch_add(lost, Ordering::Relaxed);
        self.samples = Samples::default();
    }
}
