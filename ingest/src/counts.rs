//! Per-source counters since the process started, and the last error.

use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use vigil_model::Timestamp;
use vigil_wef::Roster;

use crate::DecoderConfig;
use crate::front::front;
use crate::limits::SAMPLE_BYTES_MAX;

/// The counters of one source, shared by all of its readers.
#[derive(Debug, Default)]
pub struct Counts {
    /// It is kept with the counters, because they outlast a change of the settings.
    roster: Mutex<Roster>,
    events: AtomicU64,
    bytes: AtomicU64,
    rejected: AtomicU64,
    parse_errors: AtomicU64,
    dropped: AtomicU64,
    /// Datagrams or connections that the input itself rejected.
    turned_away: AtomicU64,
    /// Milliseconds between the time of the newest event and its arrival.
    lag_ms: AtomicI64,
    last: AtomicI64,
    problem: Mutex<Option<Problem>>,
    unread_paths: Mutex<Option<String>>,
}

/// The last error of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub at: Timestamp,
    pub reason: String,
    /// The start of the unparsable input, scrubbed.
    pub sample: String,
    /// Whether the sample or the reason may quote input.
    quotes_input: bool,
}

/// A snapshot of the counters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CountsSnapshot {
    /// Events accepted.
    pub events: u64,
    /// Bytes received, after decompression.
    pub bytes: u64,
    /// Pieces of input that did not become events.
    pub rejected: u64,
    /// Events stored as plain text because they did not match their format.
    pub parse_errors: u64,
    /// Events that stages dropped.
    pub dropped: u64,
    /// Datagrams and connections rejected because of a full queue or a limit.
    pub turned_away: u64,
    /// The last event's delay in milliseconds; negative if the sender's clock is ahead.
    pub lag_ms: i64,
    /// When the last event arrived; `None` before the first.
    pub last: Option<Timestamp>,
    /// The last error.
    pub problem: Option<Problem>,
}

impl Counts {
    /// Returns the machines that use a source of Windows Event Forwarding.
    pub fn roster(&self) -> MutexGuard<'_, Roster> {
        self.roster.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts received bytes.
    pub fn read(&self, bytes: usize) {
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Counts datagrams or connections that the input rejected.
    pub fn turn_away(&self, count: u64, why: &str, now: Timestamp) {
        self.turned_away.fetch_add(count, Ordering::Relaxed);
        self.note(why, "", now);
    }

    /// Records an error that is not about an event, such as an unreadable file or a failed handshake.
    pub fn note(&self, reason: &str, sample: &str, at: Timestamp) {
        self.set_problem(reason, sample, !sample.is_empty(), at);
    }

    /// Records which of the source's paths cannot be read at present, and why.
    pub fn set_unread_paths(&self, description: Option<String>) {
        *self.unread_paths.lock().unwrap_or_else(PoisonError::into_inner) = description;
    }

    /// Returns which paths cannot be read. Unlike the last error, this ends with its cause.
    pub fn unread_paths(&self) -> Option<String> {
        self.unread_paths.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn set_problem(&self, reason: &str, sample: &str, quotes_input: bool, at: Timestamp) {
        let [reason, sample] = [reason, sample].map(|text| front(text, SAMPLE_BYTES_MAX).to_owned());
        let problem = Problem { at, reason, sample, quotes_input };
        *self.problem.lock().unwrap_or_else(PoisonError::into_inner) = Some(problem);
    }

    /// Clears the last error if it quotes input, which may be that of an erased event or series.
    pub fn forget_sample(&self) {
        let mut problem = self.problem.lock().unwrap_or_else(PoisonError::into_inner);
        if problem.as_ref().is_some_and(|problem| problem.quotes_input) {
            *problem = None;
        }
    }

    pub(crate) fn event(&self, time: Timestamp, now: Timestamp) {
        self.events.fetch_add(1, Ordering::Relaxed);
        self.last.store(now.0, Ordering::Relaxed);
        self.lag_ms.store(now.0.saturating_sub(time.0) / 1_000_000, Ordering::Relaxed);
    }

    pub(crate) fn drop_event(&self) {
        self.dropped.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn reject(&self, reason: &str, sample: &str, now: Timestamp) {
        self.rejected.fetch_add(1, Ordering::Relaxed);
        self.note(reason, sample, now);
    }

    pub(crate) fn parse_error(&self, reason: &str, sample: &str, now: Timestamp) {
        self.parse_errors.fetch_add(1, Ordering::Relaxed);
        self.note(reason, sample, now);
    }

    /// Returns a snapshot of all counters.
    pub fn counted(&self) -> CountsSnapshot {
        let get = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let last = self.last.load(Ordering::Relaxed);
        CountsSnapshot {
            events: get(&self.events),
            bytes: get(&self.bytes),
            rejected: get(&self.rejected),
            parse_errors: get(&self.parse_errors),
            dropped: get(&self.dropped),
            turned_away: get(&self.turned_away),
            lag_ms: self.lag_ms.load(Ordering::Relaxed),
            last: (last != 0).then_some(Timestamp(last)),
            problem: self.problem.lock().unwrap_or_else(PoisonError::into_inner).clone(),
        }
    }
}

impl DecoderConfig {
    /// Adds received bytes, after decompression, to the source's counter.
    pub fn count_bytes(&self, bytes: usize) {
        self.counts.iter().for_each(|counts| counts.read(bytes));
    }

    /// Counts stored metric samples as events of the source.
    pub fn count_samples(&self, samples: usize, now: Timestamp) {
        if let Some(counts) = &self.counts
            && samples > 0
        {
            counts.events.fetch_add(samples as u64, Ordering::Relaxed);
            counts.last.store(now.0, Ordering::Relaxed);
        }
    }

    /// Counts refused metric samples as rejects of the source. The reason may quote labels, so it is scrubbed.
    pub fn count_refused_samples(&self, samples: usize, reason: &str, now: Timestamp) {
        if let Some(counts) = &self.counts {
            counts.rejected.fetch_add(samples as u64, Ordering::Relaxed);
            counts.set_problem(&self.pipeline.scrubbed_text(reason, now), "", true, now);
        }
    }
}
