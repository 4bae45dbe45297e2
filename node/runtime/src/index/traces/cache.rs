//! Keeps what was computed from spans, within a share of `query.memory`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use quick_cache::sync::{Cache, DefaultLifecycle};
use quick_cache::{DefaultHashBuilder, OptionsBuilder, Weighter};
use vigil_model::Hash;
use vigil_traces::statistics::{Minute, RecordPlace, Steps};

/// Each of the four shelves may hold `query.memory` divided by this.
const MINUTES_SHARE: u64 = 8;
const STEPS_SHARE: u64 = 16;
const HOURS_SHARE: u64 = 32;
const COPIES_SHARE: u64 = 32;
/// The memory of an entry without its content.
const ENTRY_BYTES: u64 = 256;
const ENTRIES_EXPECTED: usize = 1_024;

pub(crate) struct SpanCache {
    pub(super) minutes: Shelf<Minute>,
    pub(super) steps: Shelf<Steps>,
    pub(super) hours: Shelf<Steps>,
    pub(super) copies: Shelf<Vec<RecordPlace>>,
    erasures: AtomicU64,
    spans_read: AtomicU64,
    /// The memory of the minutes that were last needed together.
    window_bytes: AtomicU64,
}

/// The hash of a scope, and the first minute of a period.
type Period = (Hash, i64);

pub(super) struct Key {
    pub(super) period: Period,
    /// The hash of all that the value depends on. A new version replaces the old one.
    pub(super) version: Hash,
}

/// Values of one type.
pub(super) struct Shelf<T>(Cache<Period, Entry<Arc<T>>, ByBytes>);

#[derive(Clone)]
struct Entry<T> {
    version: Hash,
    value: T,
    bytes: usize,
}

#[derive(Clone)]
struct ByBytes;

impl<T> Weighter<Period, Entry<T>> for ByBytes {
    fn weight(&self, _: &Period, entry: &Entry<T>) -> u64 {
        ENTRY_BYTES + entry.bytes as u64
    }
}

impl<T> Shelf<T> {
    fn new(bytes: u64) -> Shelf<T> {
        // One shard, because no entry may be larger than its shard.
        let options =
            OptionsBuilder::new().shards(1).estimated_items_capacity(ENTRIES_EXPECTED).weight_capacity(bytes).build();
        let options = options.expect("both capacities are set");
        Shelf(Cache::with_options(options, ByBytes, DefaultHashBuilder::default(), DefaultLifecycle::default()))
    }

    pub(super) fn get(&self, key: &Key) -> Option<Arc<T>> {
        self.0.get(&key.period).filter(|entry| entry.version == key.version).map(|entry| entry.value)
    }

    pub(super) fn insert(&self, key: &Key, value: Arc<T>, bytes: usize) {
        self.0.insert(key.period, Entry { version: key.version, value, bytes });
    }
}

impl SpanCache {
    pub(crate) fn new(query_memory: u64) -> SpanCache {
        SpanCache {
            minutes: Shelf::new(query_memory / MINUTES_SHARE),
            steps: Shelf::new(query_memory / STEPS_SHARE),
            hours: Shelf::new(query_memory / HOURS_SHARE),
            copies: Shelf::new(query_memory / COPIES_SHARE),
            erasures: AtomicU64::new(0),
            spans_read: AtomicU64::new(0),
            window_bytes: AtomicU64::new(0),
        }
    }

    /// Drops everything if spans were erased since the last call. No key leads to those entries any more, but they hold
    /// the names of spans.
    pub(super) fn note_erasures(&self, erasures: u64) {
        if self.erasures.fetch_max(erasures, Ordering::Relaxed) < erasures {
            self.minutes.0.clear();
            self.steps.0.clear();
            self.hours.0.clear();
            self.copies.0.clear();
        }
    }

    pub(super) fn note_read(&self, spans: usize) {
        self.spans_read.fetch_add(spans as u64, Ordering::Relaxed);
    }

    /// Notes the memory of the minutes within reach of one.
    pub(super) fn note_window(&self, bytes: usize) {
        self.window_bytes.store(bytes as u64, Ordering::Relaxed);
    }

    pub(super) fn spans_read(&self) -> u64 {
        self.spans_read.load(Ordering::Relaxed)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.minutes.0.weight() + self.steps.0.weight() + self.hours.0.weight() + self.copies.0.weight()
    }

    pub(super) fn limit_bytes(&self) -> u64 {
        self.minutes.0.capacity() + self.steps.0.capacity() + self.hours.0.capacity() + self.copies.0.capacity()
    }

    /// Estimates the limit at which a rule reads only new spans. A new span changes the minutes within its reach, which
    /// need theirs, and minutes get half of the cache.
    pub(super) fn needed_bytes(&self) -> u64 {
        4 * self.window_bytes.load(Ordering::Relaxed)
    }
}
