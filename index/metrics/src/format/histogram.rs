//! The bytes of a native histogram.

use vigil_model::{Reader, put_varint, unzigzag, zigzag};
use vigil_promql::{Bucket, Histogram, Layout, ResetHint};

use super::float;

/// The hints, in the order of their numbers.
const HINTS: [ResetHint; 4] = [ResetHint::Unknown, ResetHint::Reset, ResetHint::NotReset, ResetHint::Gauge];
/// The schema of custom buckets, as in remote write.
const CUSTOM_SCHEMA: i8 = -53;
/// The largest magnitude of a bucket's index. At the finest schema, floats end near 275,000.
const INDEX_MAX: i32 = 1 << 20;

/// Whether queries can rely on the histogram's layout.
pub(crate) fn is_valid(histogram: &Histogram) -> bool {
    let has_indexes = |buckets: &[Bucket], lowest: i32, highest: i32| {
        buckets.is_sorted_by(|a, b| a.index < b.index)
            && buckets.iter().all(|bucket| (lowest..=highest).contains(&bucket.index))
    };
    match &histogram.layout {
        Layout::Exponential { schema, zero_threshold } => {
            (-4..=8).contains(schema)
                && *zero_threshold >= 0.0
                && has_indexes(&histogram.positive, -INDEX_MAX, INDEX_MAX)
                && has_indexes(&histogram.negative, -INDEX_MAX, INDEX_MAX)
        }
        Layout::Custom(bounds) => {
            bounds.is_sorted_by(|a, b| a < b)
                && !bounds.iter().any(|bound| bound.is_nan())
                && histogram.negative.is_empty()
                && has_indexes(&histogram.positive, 0, i32::try_from(bounds.len()).unwrap_or(INDEX_MAX))
        }
    }
}

pub(crate) fn put(out: &mut Vec<u8>, histogram: &Histogram) {
    float::put(out, histogram.count);
    float::put(out, histogram.sum);
    float::put(out, histogram.zero_count);
    out.push(HINTS.iter().position(|hint| *hint == histogram.hint).unwrap_or(0) as u8);
    match &histogram.layout {
        Layout::Exponential { schema, zero_threshold } => {
            out.push(schema.cast_unsigned());
            float::put(out, *zero_threshold);
        }
        Layout::Custom(bounds) => {
            out.push(CUSTOM_SCHEMA.cast_unsigned());
            put_varint(out, bounds.len() as u64);
            bounds.iter().for_each(|bound| float::put(out, *bound));
        }
    }
    put_buckets(out, &histogram.positive);
    put_buckets(out, &histogram.negative);
}

fn put_buckets(out: &mut Vec<u8>, buckets: &[Bucket]) {
    put_varint(out, buckets.len() as u64);
    let mut previous = 0;
    for bucket in buckets {
        put_varint(out, zigzag(i64::from(bucket.index) - previous));
        float::put(out, bucket.count);
        previous = i64::from(bucket.index);
    }
}

/// Returns `None` unless the bytes are exactly one valid histogram.
pub(crate) fn decode(bytes: &[u8]) -> Option<Histogram> {
    let reader = &mut Reader(bytes);
    let histogram = Histogram {
        count: float::read(reader)?,
        sum: float::read(reader)?,
        zero_count: float::read(reader)?,
        hint: *HINTS.get(usize::from(reader.u8()?))?,
        layout: read_layout(reader)?,
        positive: read_buckets(reader)?,
        negative: read_buckets(reader)?,
    };
    (reader.is_empty() && is_valid(&histogram)).then_some(histogram)
}

fn read_layout(reader: &mut Reader<'_>) -> Option<Layout> {
    let schema = reader.u8()?.cast_signed();
    if schema != CUSTOM_SCHEMA {
        return Some(Layout::Exponential { schema, zero_threshold: float::read(reader)? });
    }
    let mut bounds = Vec::new();
    for _ in 0..reader.varint()? {
        bounds.push(float::read(reader)?);
    }
    Some(Layout::Custom(bounds.into()))
}

fn read_buckets(reader: &mut Reader<'_>) -> Option<Vec<Bucket>> {
    let mut buckets = Vec::new();
    let mut index = 0_i32;
    for _ in 0..reader.varint()? {
        index = index.checked_add(i32::try_from(unzigzag(reader.varint()?)).ok()?)?;
        buckets.push(Bucket { index, count: float::read(reader)? });
    }
    Some(buckets)
}
