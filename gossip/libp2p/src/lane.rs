//! Chooses the path for the next range pull: libp2p streams or the bulk lane.
//!
//! libp2p's QUIC uses Cubic, which performs badly on links with a long round trip and slight loss. The bulk lane uses
//! BBR, which copes with such links but is less fair to other traffic. So streams are used until they measure slow, and
//! then whichever lane is faster. The caller supplies the time.
//!
//! Throughput on two loaded cores, through the tests' user-space proxy, with sequential 8 MB pulls
//! (`examples/lossy.rs`):
//!
//! - 50 ms round trip, 0.1% loss, two runs: streams 1.4 and 1.5 MB/s, bulk lane 28 and 40 MB/s, automatic 24 and 28
//!   MB/s
//! - no delay or loss: streams 138 MB/s, bulk lane 156 MB/s

use futures::future::BoxFuture;
use vigil_model::Backoff;

use crate::frames::{ReadHalf, WriteHalf};
use crate::registry::OpenLink;
use crate::types::{LaneChoice, StreamError};

/// Both halves of a stream of bytes to a peer.
pub(crate) type Halves = (ReadHalf, WriteHalf);

/// Opens streams of bytes to the peer of a link.
pub(crate) trait Lane: Send + Sync {
    /// Opens one.
    fn open<'a>(&'a self, link: &'a OpenLink) -> BoxFuture<'a, Result<Halves, StreamError>>;
}

/// The lane that a pull takes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LaneKind {
    Streams,
    Bulk,
}

/// Smaller pulls are not measured, because one round trip dominates their duration.
const MEASURED_BYTES_MIN: u64 = 512 * 1024;
/// At this throughput or more, streams are good enough.
const FAST_BYTES_PER_SECOND: u64 = 24_000_000;
/// Throughput that the bulk lane must exceed, as a percentage of that of streams.
const BETTER_PERCENT: u64 = 125;
/// Age after which the unused lane is measured again.
const STALE_MS: u64 = 300_000;
/// Backoff after the bulk lane fails; doubles with each failure.
const REST_MS_MIN: u64 = 30_000;
const REST_MS_MAX: u64 = 1_800_000;

#[derive(Clone, Copy, Debug)]
struct Rate {
    bytes_per_second: u64,
    at: u64,
}

/// Throughput measurements of one link.
#[derive(Default, Debug)]
pub(crate) struct Meter {
    streams: Option<Rate>,
    bulk: Option<Rate>,
    failures: u32,
    backoff_until: u64,
}

impl Meter {
    /// Chooses the path for the next pull. `possible` is true if the peer has a bulk lane.
    pub(crate) fn choose(&self, choice: LaneChoice, possible: bool, now: u64) -> LaneKind {
        if !possible || now < self.backoff_until || choice == LaneChoice::Streams {
            return LaneKind::Streams;
        }
        if choice == LaneChoice::Bulk {
            return LaneKind::Bulk;
        }
        let Some(streams) = self.streams.filter(|rate| rate.bytes_per_second < FAST_BYTES_PER_SECOND) else {
            return LaneKind::Streams;
        };
        let Some(bulk) = self.bulk else { return LaneKind::Bulk };
        let (best, other) = if bulk.bytes_per_second * 100 > streams.bytes_per_second * BETTER_PERCENT {
            (LaneKind::Bulk, (LaneKind::Streams, streams))
        } else {
            (LaneKind::Streams, (LaneKind::Bulk, bulk))
        };
        if now.saturating_sub(other.1.at) > STALE_MS { other.0 } else { best }
    }

    /// Records a pull that received `bytes` while waiting `micros` microseconds.
    pub(crate) fn measured(&mut self, lane: LaneKind, bytes: u64, micros: u64, now: u64) {
        if bytes < MEASURED_BYTES_MIN {
            return;
        }
        let new = bytes.saturating_mul(1_000_000) / micros.max(1);
        let rate = match lane {
            LaneKind::Streams => &mut self.streams,
            LaneKind::Bulk => &mut self.bulk,
        };
        // Average with the previous measurement, unless that is stale.
        let old = rate.filter(|rate| now.saturating_sub(rate.at) <= STALE_MS).map_or(new, |rate| rate.bytes_per_second);
        *rate = Some(Rate { bytes_per_second: old / 2 + new / 2, at: now });
        if lane == LaneKind::Bulk {
            self.failures = 0;
        }
    }

    /// Records that the bulk lane failed to open.
    pub(crate) fn bulk_failed(&mut self, now: u64) {
        self.backoff_until = now + Backoff::doubling_ms(REST_MS_MIN, REST_MS_MAX).pause_ms(self.failures);
        self.failures += 1;
    }

    /// Returns the bytes per second over streams and over the bulk lane; 0 if not measured.
    pub(crate) fn rates(&self) -> (u64, u64) {
        let figure = |rate: &Option<Rate>| rate.map_or(0, |rate| rate.bytes_per_second);
        (figure(&self.streams), figure(&self.bulk))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MB: u64 = 1_000_000;

    fn meter(streams: u64, bulk: u64) -> Meter {
        let mut meter = Meter::default();
        meter.measured(LaneKind::Streams, streams * MB, MB, 0);
        meter.measured(LaneKind::Bulk, bulk * MB, MB, 0);
        meter
    }

    #[test]
    fn a_fast_link_never_leaves_the_streams() {
        assert_eq!(Meter::default().choose(LaneChoice::Auto, true, 0), LaneKind::Streams);
        assert_eq!(meter(300, 0).choose(LaneChoice::Auto, true, 0), LaneKind::Streams);
    }

    #[test]
    fn a_starved_link_tries_the_bulk_lane_and_keeps_what_is_better() {
        assert_eq!(meter(1, 0).choose(LaneChoice::Auto, true, 0), LaneKind::Bulk);
        assert_eq!(meter(1, 40).choose(LaneChoice::Auto, true, 0), LaneKind::Bulk);
        assert_eq!(meter(10, 11).choose(LaneChoice::Auto, true, 0), LaneKind::Streams);
        assert_eq!(meter(1, 40).choose(LaneChoice::Auto, false, 0), LaneKind::Streams, "the peer has none");
    }

    #[test]
    fn the_other_lane_is_measured_again_now_and_then() {
        assert_eq!(meter(1, 40).choose(LaneChoice::Auto, true, STALE_MS + 1), LaneKind::Streams);
        assert_eq!(meter(10, 11).choose(LaneChoice::Auto, true, STALE_MS + 1), LaneKind::Bulk);
    }

    #[test]
    fn small_pulls_are_not_measured() {
        let mut meter = Meter::default();
        meter.measured(LaneKind::Streams, MEASURED_BYTES_MIN - 1, MB, 0);
        assert_eq!(meter.rates(), (0, 0));
    }

    #[test]
    fn a_lane_that_fails_to_open_backs_off() {
        let mut meter = meter(1, 40);
        let mut now = 0;
        let mut rests = Vec::new();
        for _ in 0..12 {
            meter.bulk_failed(now);
            assert_eq!(meter.choose(LaneChoice::Bulk, true, now), LaneKind::Streams);
            rests.push(meter.backoff_until - now);
            now = meter.backoff_until;
            assert_eq!(meter.choose(LaneChoice::Bulk, true, now), LaneKind::Bulk);
        }
        assert!(rests.is_sorted() && rests[0] == REST_MS_MIN && rests[11] == REST_MS_MAX);
    }
}
