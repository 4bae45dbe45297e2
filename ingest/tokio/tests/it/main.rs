//! Tests that all data from sockets and files arrives exactly once, and that dropped data is counted.

#[cfg(test)]
mod accounts;
mod busy;
mod file;
mod forward;
mod paths;
mod reports;
mod rotation;
mod senders;
mod tcp;
mod tls;
mod udp;
mod unseen;
mod wef;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::sync::watch;
use vigil_ingest::{
    Counts, CountsSnapshot, DecoderConfig, Format, InputKind, Listen, Source, Sources, Spec, Transport,
};
use vigil_ingest_tokio::{Intake, NotStored, Running, Submitted, start};
use vigil_model::{Record, Records, Timestamp, Value};

/// Number of events sent through each input.
pub(crate) const EVENTS: usize = 10_000;

/// A test intake that stores events unless it is paused or set to refuse. Its clock can be advanced.
pub(crate) struct RecordingIntake {
    records: Arc<Mutex<Vec<Records>>>,
    lines: Arc<AtomicUsize>,
    held: watch::Sender<bool>,
    refuses: Arc<AtomicBool>,
    pub(crate) fails_to_sync: AtomicBool,
    waiting: Arc<AtomicUsize>,
    since: Instant,
    /// Milliseconds by which the clock was advanced.
    ahead: AtomicU64,
    pub(crate) affordable_files: AtomicUsize,
}

impl RecordingIntake {
    pub(crate) fn new() -> Arc<RecordingIntake> {
        let (held, _) = watch::channel(false);
        Arc::new(RecordingIntake {
            records: Arc::default(),
            lines: Arc::default(),
            held,
            refuses: Arc::default(),
            fails_to_sync: AtomicBool::new(false),
            waiting: Arc::default(),
            since: Instant::now(),
            ahead: AtomicU64::new(0),
            affordable_files: AtomicUsize::new(usize::MAX),
        })
    }

    /// Sets whether all submissions are refused.
    pub(crate) fn refuse(&self, refuses: bool) {
        self.refuses.store(refuses, Ordering::Relaxed);
    }

    /// Advances the clock.
    pub(crate) fn skip(&self, time: Duration) {
        self.ahead.fetch_add(time.as_millis() as u64, Ordering::Relaxed);
    }

    /// Lets fifteen seconds pass while files are polled: longer than a scan and than any wait for a continuation in
    /// another file.
    pub(crate) async fn all_quiet(&self) {
        for _ in 0..6 {
            self.skip(Duration::from_millis(2_500));
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Waits until `count` events have arrived, with time running ten times as fast.
    pub(crate) async fn soon(&self, count: usize) {
        let passes = || {
            self.skip(Duration::from_millis(90));
            self.count() >= count
        };
        until(passes, || format!("{} of {count} events", self.count())).await;
    }

    /// Pauses or resumes all submissions.
    pub(crate) fn hold(&self, held: bool) {
        self.held.send_replace(held);
    }

    /// Returns the number of waiting submissions.
    pub(crate) fn waiting(&self) -> usize {
        self.waiting.load(Ordering::Relaxed)
    }

    /// Counts how often each string value of a field arrived.
    pub(crate) fn texts(&self, name: &str) -> BTreeMap<String, usize> {
        let mut texts = BTreeMap::new();
        for records in self.records.lock().expect("no thread panicked").iter() {
            for record in records.iter().flatten().filter(is_line) {
                if let Some(Value::Str(text)) = record.get(name) {
                    *texts.entry(text.to_owned()).or_default() += 1;
                }
            }
        }
        texts
    }

    pub(crate) fn count(&self) -> usize {
        self.lines.load(Ordering::SeqCst)
    }

    /// Returns the number of reported gaps.
    pub(crate) fn gaps(&self) -> usize {
        let records = self.records.lock().expect("no thread panicked");
        records.iter().flat_map(|records| records.iter().flatten()).filter(|record| !is_line(record)).count()
    }

    /// Waits until `count` events have arrived.
    pub(crate) async fn until(&self, count: usize) {
        until(|| self.count() >= count, || format!("{} of {count} events", self.count())).await;
    }

    /// Asserts that every numbered event arrived exactly once.
    pub(crate) fn assert_all(&self, count: usize) {
        let texts = self.texts("message");
        for n in 0..count {
            assert_eq!(texts.get(&event(n)), Some(&1), "event {n} of {count}, {} different came", texts.len());
        }
        assert_eq!(texts.len(), count);
    }
}

impl Intake for RecordingIntake {
    fn submit(&self, class: vigil_model::Class, records: Records) -> Submitted {
        assert_eq!(class, vigil_model::Class::Logs, "sockets and files carry logs");
        let kept = Arc::clone(&self.records);
        let lines = Arc::clone(&self.lines);
        let waiting = Arc::clone(&self.waiting);
        let mut held = self.held.subscribe();
        let refuses = Arc::clone(&self.refuses);
        Box::pin(async move {
            waiting.fetch_add(1, Ordering::Relaxed);
            let _ = held.wait_for(|held| !held).await;
            waiting.fetch_sub(1, Ordering::Relaxed);
            if refuses.load(Ordering::Relaxed) {
                return Err(NotStored::Refused("the store is broken".into()));
            }
            let count = records.iter().flatten().filter(is_line).count();
            kept.lock().expect("no thread panicked").push(records);
            lines.fetch_add(count, Ordering::SeqCst);
            Ok(())
        })
    }

    fn sync(&self) -> Submitted {
        let fails = self.fails_to_sync.load(Ordering::Relaxed);
        Box::pin(async move { if fails { Err(NotStored::Refused("the sync failed".into())) } else { Ok(()) } })
    }

    fn now(&self) -> Timestamp {
        Timestamp(1_785_585_600_000_000_000 + (self.instant() - self.since).as_nanos() as i64)
    }

    fn affordable_files(&self) -> usize {
        self.affordable_files.load(Ordering::Relaxed)
    }

    fn instant(&self) -> Instant {
        Instant::now() + Duration::from_millis(self.ahead.load(Ordering::Relaxed))
    }
}

/// Tells what was read from the reports of gaps, which the tests in `accounts` check.
fn is_line(record: &Record<'_>) -> bool {
    record.get("event.dataset") != Some(Value::Str("file.problem"))
}

/// Waits for a condition, with a timeout generous enough for a busy machine.
pub(crate) async fn until(holds: impl Fn() -> bool, state: impl Fn() -> String) {
    for _ in 0..6_000 {
        if holds() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("it never came: {}", state());
}

/// Returns the text of event `n`.
pub(crate) fn event(n: usize) -> String {
    format!("event {n:06} says something that is as long as usual")
}

/// Returns the given events, one per line.
pub(crate) fn lines(range: std::ops::Range<usize>) -> String {
    range.map(|n| event(n) + "\n").collect()
}

pub(crate) fn spec(input_kind: InputKind, transport: Option<Transport>) -> Spec {
    let address = SocketAddr::from(([127, 0, 0, 1], 0));
    Spec {
        listen: transport.map(|transport| Listen { transport, address }).into_iter().collect(),
        ..Spec::of("it", input_kind)
    }
}

pub(crate) fn source(spec: Spec, format: Format) -> Source {
    let counts = Some(Arc::new(Counts::default()));
    Source { decoder_config: DecoderConfig { format, lenient: true, counts, ..DecoderConfig::default() }, spec }
}

/// A running source under test.
pub(crate) struct TestSource {
    pub(crate) kept: Arc<RecordingIntake>,
    pub(crate) running: Running,
    counts: Arc<Counts>,
}

impl TestSource {
    pub(crate) async fn start(source: Source, state: &Path) -> TestSource {
        TestSource::with(source, state, RecordingIntake::new()).await
    }

    pub(crate) async fn with(source: Source, state: &Path, kept: Arc<RecordingIntake>) -> TestSource {
        let counts = Arc::clone(source.counts());
        let intake: Arc<dyn Intake> = Arc::clone(&kept) as Arc<dyn Intake>;
        let running = start(&Sources::of(vec![source]), intake, state).await.expect("it starts");
        TestSource { kept, running, counts }
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.running.bound()[0].address
    }

    pub(crate) fn counted(&self) -> CountsSnapshot {
        self.counts.counted()
    }

    pub(crate) async fn stop(self) {
        self.running.stop(Duration::from_secs(60)).await;
    }
}
