//! `anomaly_score` and `anomaly_expected`, which Prometheus does not have.

use vigil_anomaly::limits::HISTORY;
use vigil_anomaly::{Monitor, Verdict};

use crate::Column;

/// Judges the last sample by those before it.
pub(super) fn verdict(floats: Column<'_, f64>) -> Option<Verdict> {
    let skipped = floats.times.len().saturating_sub(HISTORY);
    let times = &floats.times[skipped..];
    let interval = usual_interval(times)?;
    let mut monitor = Monitor::new(interval);
    let mut verdict = None;
    let mut previous = times[0];
    let mut gaps_left = HISTORY as i64;
    for (time, value) in times.iter().zip(&floats.values[skipped..]) {
        // The detector counts samples to find seasons, so it must learn of those that are missing.
        let missing = ((time - previous - interval / 2) / interval).clamp(0, gaps_left);
        for _ in 0..missing {
            monitor.judge(f64::NAN);
        }
        gaps_left -= missing;
        previous = *time;
        verdict = monitor.judge(*value);
    }
    verdict
}

fn usual_interval(times: &[i64]) -> Option<i64> {
    let mut intervals: Vec<i64> = times.windows(2).map(|pair| (pair[1] - pair[0]).max(1)).collect();
    intervals.sort_unstable();
    intervals.get(intervals.len() / 2).copied()
}
