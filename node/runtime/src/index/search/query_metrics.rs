//! Records query durations for `/metrics` and logs slow queries.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{DurationHistogram, Metrics, SLOW_QUERY_TARGET};
use vigil_index::{QueryMemory, QueryStats};
use vigil_model::Class;
use vigil_query::PermittedQuery;

/// Upper bounds of the histogram buckets, in seconds.
const BOUNDS: [f64; 11] = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 30.0];
/// Maximum number of characters logged of a slow query.
const TEXT_MAX: usize = 2_000;

/// The time that a query took.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QueryTime {
    /// Wall-clock time.
    pub(crate) wall: Duration,
    /// CPU time across all threads.
    pub(crate) cpu: Duration,
}

/// Query counters and duration histogram of this process.
pub(crate) struct Tally {
    answered: AtomicU64,
    failed: AtomicU64,
    slow: AtomicU64,
    durations: Mutex<DurationHistogram>,
    cpu_us: AtomicU64,
}

impl Default for Tally {
    fn default() -> Tally {
        Tally {
            answered: AtomicU64::new(0),
            failed: AtomicU64::new(0),
            slow: AtomicU64::new(0),
            durations: Mutex::new(DurationHistogram::new(&BOUNDS)),
            cpu_us: AtomicU64::new(0),
        }
    }
}

impl Tally {
    /// Counts a successful or failed query.
    pub(crate) fn count(&self, answered: bool) {
        let counter = if answered { &self.answered } else { &self.failed };
        counter.fetch_add(1, Ordering::Relaxed);
    }

    /// Records a query's duration, and logs the query if it took `slow_ms` or more; 0 disables logging. `question` is
    /// `None` if its text must not be logged.
    pub(crate) fn note(
        &self,
        took: &QueryTime,
        slow_ms: u64,
        question: Option<&PermittedQuery>,
        limit: usize,
        stats: &QueryStats,
    ) {
        self.observe(took, slow_ms);
        if !took.is_slow(slow_ms) {
            return;
        }
        let text = |question: &PermittedQuery| question.query().to_string().chars().take(TEXT_MAX).collect();
        let text: String = question.map_or_else(|| "(about a person)".to_owned(), text);
        tracing::warn!(
            target: SLOW_QUERY_TARGET,
            query = text,
            class = question.map_or("-", |question| question.class().name()),
            limit,
            wall_ms = took.wall.as_millis() as u64,
            cpu_ms = took.cpu.as_millis() as u64,
            rows = stats.rows_read,
            bytes = stats.bytes_read,
            bodies = stats.bodies_read,
            "slow query"
        );
    }

    /// Like [`Tally::note`], for a read of series.
    pub(crate) fn note_promql(&self, took: &QueryTime, slow_ms: u64, text: &str) {
        self.observe(took, slow_ms);
        if took.is_slow(slow_ms) {
            tracing::warn!(
                target: SLOW_QUERY_TARGET,
                query = text.chars().take(TEXT_MAX).collect::<String>(),
                class = Class::Metrics.name(),
                wall_ms = took.wall.as_millis() as u64,
                cpu_ms = took.cpu.as_millis() as u64,
                "slow query"
            );
        }
    }

    fn observe(&self, took: &QueryTime, slow_ms: u64) {
        self.durations.lock().observe(took.wall);
        self.cpu_us.fetch_add(took.cpu.as_micros() as u64, Ordering::Relaxed);
        self.slow.fetch_add(u64::from(took.is_slow(slow_ms)), Ordering::Relaxed);
    }

    /// Adds the metrics of queries and of their memory.
    pub(crate) fn collect_metrics(&self, memory: &QueryMemory, metrics: &mut Metrics) {
        let failed = get(&self.failed);
        metrics.counter("vigil_queries_total", "Queries answered or failed.", get(&self.answered) + failed);
        metrics.counter("vigil_queries_failed_total", "Queries that failed.", failed);
        metrics.counter("vigil_slow_queries_total", "Queries that took query.slow or longer.", get(&self.slow));
        let cpu = Duration::from_micros(get(&self.cpu_us));
        metrics.counter("vigil_query_cpu_seconds_total", "Processor time of queries.", cpu);
        metrics.histogram("vigil_query_seconds", "How long queries take, in seconds.", &[], &self.durations.lock());

        let usage = memory.usage();
        metrics.gauge("vigil_query_memory_bytes", "Memory that running queries hold.", usage.held);
        metrics.gauge("vigil_query_memory_peak_bytes", "The most memory that queries have held.", usage.peak);
        metrics.gauge("vigil_query_memory_limit_bytes", "The value of query.memory.", memory.limit());
        metrics.counter("vigil_query_memory_exceeded_total", "Queries stopped by query.memory.", usage.stopped);
    }
}

impl QueryTime {
    fn is_slow(&self, slow_ms: u64) -> bool {
        slow_ms > 0 && self.wall.max(self.cpu) >= Duration::from_millis(slow_ms)
    }
}

fn get(counter: &AtomicU64) -> u64 {
    counter.load(Ordering::Relaxed)
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;
    use vigil_query::{Permission, parse};

    use super::*;

    fn took(wall_ms: u64, cpu_ms: u64) -> QueryTime {
        QueryTime { wall: Duration::from_millis(wall_ms), cpu: Duration::from_millis(cpu_ms) }
    }

    #[test]
    fn a_query_is_slow_by_wall_time_or_cpu_time() {
        assert!(!took(999, 0).is_slow(1_000));
        assert!(took(1_000, 0).is_slow(1_000));
        assert!(took(10, 1_500).is_slow(1_000));
        assert!(!took(100_000, 100_000).is_slow(0), "0 is never");
    }

    #[test]
    fn queries_are_counted_by_how_long_they_took() {
        let query = parse("refused", Timestamp(0)).expect("a query");
        let question = Permission::everything().allow(query, Class::Logs).expect("permitted");
        let tally = Tally::default();
        for wall_ms in [0, 1, 7, 99_000] {
            tally.note(&took(wall_ms, 1), 1_000, Some(&question), 100, &QueryStats::default());
            tally.count(wall_ms != 7);
        }
        let mut metrics = Metrics::default();
        tally.collect_metrics(&QueryMemory::new(1), &mut metrics);
        let text = metrics.into_text();
        for line in [
            "vigil_queries_total 4",
            "vigil_queries_failed_total 1",
            "vigil_slow_queries_total 1",
            "vigil_query_cpu_seconds_total 0.004",
            "vigil_query_seconds_bucket{le=\"0.001\"} 2",
            "vigil_query_seconds_bucket{le=\"0.01\"} 3",
            "vigil_query_seconds_bucket{le=\"30\"} 3",
            "vigil_query_seconds_bucket{le=\"+Inf\"} 4",
            "vigil_query_seconds_sum 99.008",
            "vigil_query_seconds_count 4",
        ] {
            assert!(text.lines().any(|found| found == line), "{line} in\n{text}");
        }
    }
}
