//! Counts calls and their bytes, by kind.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use vigil_backend::Metrics;

use super::Kind;

#[derive(Default)]
pub(super) struct Counter(AtomicU64);

impl Counter {
    pub(super) fn add(&self, count: usize) {
        self.0.fetch_add(count as u64, Ordering::Relaxed);
    }
}

/// The counters of one kind. Bytes are those of requests and replies, before compression.
#[derive(Default)]
pub(super) struct KindCounters {
    pub(super) made: Counter,
    pub(super) failed: Counter,
    pub(super) served: Counter,
    pub(super) sent_bytes: Counter,
    pub(super) received_bytes: Counter,
}

/// The counters of the kinds that this program knows. A name that a peer sends never adds one.
#[derive(Default)]
pub(super) struct Counters(Mutex<BTreeMap<Kind, Arc<KindCounters>>>);

impl Counters {
    pub(super) fn of(&self, kind: Kind) -> Arc<KindCounters> {
        self.0.lock().entry(kind).or_default().clone()
    }

    pub(super) fn collect(&self, metrics: &mut Metrics) {
        for (kind, counters) in self.0.lock().iter() {
            let KindCounters { made, failed, served, sent_bytes, received_bytes } = &**counters;
            let families = [
                ("vigil_calls_made_total", "Calls to other members.", made),
                ("vigil_calls_failed_total", "Calls to other members that failed.", failed),
                ("vigil_calls_served_total", "Calls from other members.", served),
                ("vigil_call_sent_bytes_total", "Bytes of requests and replies sent to members.", sent_bytes),
                ("vigil_call_received_bytes_total", "Bytes of requests and replies from members.", received_bytes),
            ];
            for (name, help, counter) in families {
                metrics.labelled_counter(name, help, &[("kind", *kind)], counter.0.load(Ordering::Relaxed));
            }
        }
    }
}
