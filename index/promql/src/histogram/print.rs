//! Lists the buckets of a histogram with their bounds, and prints it as `{count:3, sum:4.5, (1,2]:3}`, the label value
//! that Prometheus gives it in `count_values`.

use std::fmt;

use super::Histogram;
use crate::value::Short;

/// A bucket as users see it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BucketRange {
    pub lower: f64,
    pub upper: f64,
    pub includes_lower: bool,
    pub includes_upper: bool,
    pub count: f64,
}

impl Histogram {
    /// Returns the buckets that are not empty, by ascending values.
    pub fn bucket_ranges(&self) -> impl Iterator<Item = BucketRange> {
        let is_custom = self.layout.is_custom();
        self.intervals_around(self.zero_interval()).map(move |interval| BucketRange {
            lower: interval.lower,
            upper: interval.upper,
            // An exponential bucket includes the bound that is farther from zero.
            includes_lower: if is_custom { interval.lower.is_infinite() } else { interval.lower <= 0.0 },
            includes_upper: is_custom || interval.upper >= 0.0,
            count: interval.count,
        })
    }
}

impl fmt::Display for Histogram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{{count:{}, sum:{}", Short(self.count), Short(self.sum))?;
        for bucket in self.bucket_ranges() {
            let open = if bucket.includes_lower { '[' } else { '(' };
            let close = if bucket.includes_upper { ']' } else { ')' };
            write!(f, ", {open}{},{}{close}:{}", Short(bucket.lower), Short(bucket.upper), Short(bucket.count))?;
        }
        f.write_str("}")
    }
}
