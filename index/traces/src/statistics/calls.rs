//! Counts calls, with a logarithmic histogram of their durations.

use vigil_model::Timestamp;

use crate::TraceId;

/// The bounds of the buckets that PromQL sees, from 2 ms to 16.384 s. Each is also the upper edge of a bin.
pub const BUCKET_BOUNDS_NS: [i64; 14] = {
    let mut bounds = [2_000_000; 14];
    let mut index = 0;
    while index < bounds.len() {
        bounds[index] <<= index;
        index += 1;
    }
    bounds
};

/// With this many bins, the middle of a bin is within 1.1 % of all its durations.
const BINS_PER_DOUBLING: f64 = 32.0;

/// One call. The slower of two is the greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Call {
    pub duration_ns: i64,
    pub end: Timestamp,
    pub trace_id: TraceId,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Extremes {
    shortest_ns: i64,
    slowest: Call,
    first_end: Timestamp,
}

/// Counts are fractional, because a sampled span may stand for any number of spans.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Calls {
    pub count: f64,
    pub errors: f64,
    pub total_ns: f64,
    /// Whether [`super::NameLimit`] has moved some of them here from other names.
    pub is_merged: bool,
    extremes: Option<Extremes>,
    /// The bins that are not empty, ascending, with their counts.
    bins: Vec<(i16, f64)>,
}

fn bin_of(duration_ns: i64) -> i16 {
    let doublings = (duration_ns.max(1) as f64 / BUCKET_BOUNDS_NS[0] as f64).log2();
    (doublings * BINS_PER_DOUBLING).ceil() as i16
}

fn middle_of(bin: i16) -> i64 {
    let doublings = (f64::from(bin) - 0.5) / BINS_PER_DOUBLING;
    (BUCKET_BOUNDS_NS[0] as f64 * doublings.exp2()) as i64
}

impl Calls {
    pub(super) fn add(&mut self, call: Call, has_failed: bool, weight: f64) {
        let duration_ns = call.duration_ns;
        self.count += weight;
        if has_failed {
            self.errors += weight;
        }
        self.total_ns += duration_ns as f64 * weight;
        self.widen(Extremes { shortest_ns: duration_ns, slowest: call, first_end: call.end });
        self.add_to_bin(bin_of(duration_ns), weight);
    }

    pub fn merge(&mut self, other: &Calls) {
        let Some(extremes) = other.extremes else { return };
        self.count += other.count;
        self.errors += other.errors;
        self.total_ns += other.total_ns;
        self.is_merged |= other.is_merged;
        self.widen(extremes);
        for (bin, count) in &other.bins {
            self.add_to_bin(*bin, *count);
        }
    }

    /// Counts the calls that took at most `bound_ns`. It is exact for the [`BUCKET_BOUNDS_NS`].
    pub fn count_within(&self, bound_ns: i64) -> f64 {
        let last = bin_of(bound_ns);
        self.bins.iter().take_while(|(bin, _)| *bin <= last).map(|(_, count)| count).sum()
    }

    /// Estimates the duration that this share of the calls does not exceed. It is 0 without calls.
    pub fn quantile_ns(&self, share: f64) -> i64 {
        let Extremes { shortest_ns, slowest, .. } = self.extremes.unwrap_or_default();
        let mut passed = 0.0;
        for (bin, count) in &self.bins {
            passed += count;
            if passed >= share * self.count {
                return middle_of(*bin).clamp(shortest_ns, slowest.duration_ns);
            }
        }
        slowest.duration_ns
    }

    pub fn slowest(&self) -> Option<Call> {
        self.extremes.map(|extremes| extremes.slowest)
    }

    pub(super) fn first_end(&self) -> Option<Timestamp> {
        self.extremes.map(|extremes| extremes.first_end)
    }

    pub(super) fn memory_bytes(&self) -> usize {
        size_of::<Calls>() + size_of_val(self.bins.as_slice())
    }

    fn widen(&mut self, other: Extremes) {
        let known = self.extremes.get_or_insert(other);
        known.shortest_ns = known.shortest_ns.min(other.shortest_ns);
        known.slowest = known.slowest.max(other.slowest);
        known.first_end = known.first_end.min(other.first_end);
    }

    fn add_to_bin(&mut self, bin: i16, count: f64) {
        match self.bins.binary_search_by_key(&bin, |(bin, _)| *bin) {
            Ok(index) => self.bins[index].1 += count,
            Err(index) => self.bins.insert(index, (bin, count)),
        }
    }
}
