//! Native histograms, and estimates from native and classic ones.

mod arithmetic;
mod classic;
mod estimate;
mod interval;
mod layout;
mod print;
mod trim;

pub(crate) use classic::{ClassicBucket, ClassicHistogram};
pub use layout::Layout;
pub use print::BucketRange;
pub(crate) use trim::Keep;

/// A native histogram. Counts are floats, because rates and averages of histograms are histograms too.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Histogram {
    pub layout: Layout,
    /// The number of observations, including those of NaN, which are in no bucket.
    pub count: f64,
    /// The sum of the observed values.
    pub sum: f64,
    /// The observations within the zero threshold.
    pub zero_count: f64,
    /// The buckets above the zero threshold, or all custom buckets, by ascending index. Empty ones may be missing.
    pub positive: Vec<Bucket>,
    /// The buckets below the zero threshold, by ascending index, which means descending values.
    pub negative: Vec<Bucket>,
    pub hint: ResetHint,
}

/// One bucket of a native histogram. The [`Layout`] gives the bounds of an index.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bucket {
    pub index: i32,
    /// The observations in this bucket alone.
    pub count: f64,
}

/// What is known about a histogram in relation to the previous sample of its series.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ResetHint {
    /// It is a counter. Its buckets tell whether it was reset.
    #[default]
    Unknown,
    /// It is a counter that was reset.
    Reset,
    /// It is a counter that was not reset.
    NotReset,
    /// It is not a counter.
    Gauge,
}

impl Histogram {
    pub(crate) fn is_gauge(&self) -> bool {
        self.hint == ResetHint::Gauge
    }

    /// Whether both have the same layout and observations. Hints and empty buckets do not matter, and NaN equals NaN.
    pub(crate) fn has_same_observations(&self, other: &Histogram) -> bool {
        let same = |a: f64, b: f64| a == b || (a.is_nan() && b.is_nan());
        let same_buckets = |a, b| arithmetic::aligned(a, b).all(|pair| same(pair.left, pair.right));
        self.layout == other.layout
            && same(self.count, other.count)
            && same(self.sum, other.sum)
            && same(self.zero_count, other.zero_count)
            && same_buckets(&self.positive, &other.positive)
            && same_buckets(&self.negative, &other.negative)
    }

    /// Returns its size in memory, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        size_of::<Histogram>() + (self.positive.len() + self.negative.len()) * size_of::<Bucket>()
    }
}

/// Returns the buckets that are not empty.
fn populated(buckets: &[Bucket]) -> impl DoubleEndedIterator<Item = &Bucket> + Clone {
    buckets.iter().filter(|bucket| bucket.count != 0.0)
}
