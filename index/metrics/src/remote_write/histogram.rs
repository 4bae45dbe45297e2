//! Decodes a native histogram. Both versions have the same message.

use vigil_ingest::protocols::wire::{Malformed, Message, Wire};
use vigil_promql::{Bucket, Histogram, Layout, ResetHint};

use super::series::each_varint;
use crate::push::{Collector, HistogramError, PushError, SCHEMAS, Wholeness, check_histogram, merge_buckets};

/// The schema of histograms with custom bounds.
const CUSTOM_SCHEMA: i64 = -53;
/// The finest resolution that the protocol reserves.
const RESERVED_SCHEMA_MAX: i64 = 52;

/// A histogram as it was sent.
#[derive(Default)]
pub(crate) struct HistogramMessage {
    pub(super) time: i64,
    pub(super) start_time: i64,
    pub(super) sum: f64,
    count: f64,
    has_float_counts: bool,
    schema: i64,
    zero_threshold: f64,
    zero_count: f64,
    negative: Side,
    positive: Side,
    hint: ResetHint,
    custom_bounds: Vec<f64>,
}

/// The buckets on one side of zero.
#[derive(Default)]
struct Side {
    spans: Vec<Span>,
    counts: Vec<f64>,
    /// The sum of the differences so far, in which integer counts are sent.
    running_count: i64,
}

/// Consecutive buckets.
#[derive(Default)]
struct Span {
    /// The index of the first bucket in the first span; in the others, the gap after the previous span.
    offset: i64,
    length: u64,
}

impl HistogramMessage {
    pub(super) fn read(bytes: &[u8], collector: &mut Collector<'_>) -> Result<HistogramMessage, PushError> {
        // A bucket may take only one byte in the message. What is kept is charged when the histogram is added.
        let bytes_max = bytes.len() * size_of::<Bucket>();
        collector.charge(bytes_max)?;
        let mut message = HistogramMessage::default();
        for field in Message(bytes) {
            let (number, value) = field?;
            message.read_field(number, value)?;
        }
        collector.refund(bytes_max);
        Ok(message)
    }

    pub(crate) fn read_field(&mut self, number: u32, value: Wire<'_>) -> Result<(), Malformed> {
        match (number, value) {
            (1, Wire::Varint(count)) => self.count = count as f64,
            (2, Wire::Fixed64(bits)) => {
                self.count = f64::from_bits(bits);
                self.has_float_counts = true;
            }
            (3, Wire::Fixed64(bits)) => self.sum = f64::from_bits(bits),
            (4, Wire::Varint(schema)) => self.schema = unzigzag(schema),
            (5, Wire::Fixed64(bits)) => self.zero_threshold = f64::from_bits(bits),
            (6, Wire::Varint(count)) => self.zero_count = count as f64,
            (7, Wire::Fixed64(bits)) => self.zero_count = f64::from_bits(bits),
            (8, Wire::Bytes(bytes)) => self.negative.spans.push(span(bytes)?),
            (9, differences) => self.negative.read_differences(differences)?,
            (10, counts) => read_doubles(counts, &mut self.negative.counts)?,
            (11, Wire::Bytes(bytes)) => self.positive.spans.push(span(bytes)?),
            (12, differences) => self.positive.read_differences(differences)?,
            (13, counts) => read_doubles(counts, &mut self.positive.counts)?,
            (14, Wire::Varint(1)) => self.hint = ResetHint::Reset,
            (14, Wire::Varint(2)) => self.hint = ResetHint::NotReset,
            (14, Wire::Varint(3)) => self.hint = ResetHint::Gauge,
            (15, Wire::Varint(millis)) => self.time = millis.cast_signed(),
            (16, bounds) => read_doubles(bounds, &mut self.custom_bounds)?,
            (17, Wire::Varint(millis)) => self.start_time = millis.cast_signed(),
            _ => {}
        }
        Ok(())
    }

    pub(crate) fn into_histogram(self) -> Result<Histogram, HistogramError> {
        let mut positive = self.positive.buckets()?;
        let mut negative = self.negative.buckets()?;
        let layout = if self.schema == CUSTOM_SCHEMA {
            Layout::Custom(self.custom_bounds.into())
        } else if (i64::from(*SCHEMAS.start())..=RESERVED_SCHEMA_MAX).contains(&self.schema) {
            let schema = self.schema.min(i64::from(*SCHEMAS.end()));
            let halvings = (self.schema - schema) as u32;
            merge_buckets(&mut positive, halvings);
            merge_buckets(&mut negative, halvings);
            Layout::Exponential { schema: schema as i8, zero_threshold: self.zero_threshold }
        } else {
            return Err(HistogramError::Schema(self.schema));
        };
        let HistogramMessage { count, sum, zero_count, hint, .. } = self;
        let histogram = Histogram { layout, count, sum, zero_count, positive, negative, hint };
        check_histogram(&histogram, if self.has_float_counts { Wholeness::Floats } else { Wholeness::Integers })?;
        Ok(histogram)
    }
}

impl Side {
    fn read_differences(&mut self, field: Wire<'_>) -> Result<(), Malformed> {
        each_varint(field, |difference| {
            // An overflow gives a negative count, which is refused.
            self.running_count = self.running_count.wrapping_add(unzigzag(difference));
            self.counts.push(self.running_count as f64);
        })
    }

    /// Returns the buckets that are not empty.
    fn buckets(&self) -> Result<Vec<Bucket>, HistogramError> {
        let mut buckets = Vec::with_capacity(self.counts.len());
        let mut counts = self.counts.iter().copied();
        let mut next_index: i64 = 0;
        for (position, span) in self.spans.iter().enumerate() {
            if position > 0 && span.offset < 0 {
                return Err(HistogramError::Spans);
            }
            next_index = next_index.saturating_add(span.offset);
            for _ in 0..span.length {
                let count = counts.next().ok_or(HistogramError::Spans)?;
                let index = i32::try_from(next_index).map_err(|_| HistogramError::Index)?;
                if count != 0.0 {
                    buckets.push(Bucket { index, count });
                }
                next_index += 1;
            }
        }
        if counts.next().is_some() { Err(HistogramError::Spans) } else { Ok(buckets) }
    }
}

fn span(bytes: &[u8]) -> Result<Span, Malformed> {
    let mut span = Span::default();
    for field in Message(bytes) {
        match field? {
            (1, Wire::Varint(offset)) => span.offset = unzigzag(offset),
            (2, Wire::Varint(length)) => span.length = length,
            _ => {}
        }
    }
    Ok(span)
}

/// Appends one occurrence of a repeated field, which may be packed or not.
fn read_doubles(field: Wire<'_>, out: &mut Vec<f64>) -> Result<(), Malformed> {
    match field {
        Wire::Fixed64(bits) => out.push(f64::from_bits(bits)),
        Wire::Bytes(packed) => {
            let (doubles, []) = packed.as_chunks() else { return Err(Malformed::Cut) };
            out.extend(doubles.iter().copied().map(f64::from_le_bytes));
        }
        Wire::Varint(_) | Wire::Fixed32(_) => return Err(Malformed::Kind),
    }
    Ok(())
}

/// Decodes protobuf's `sint64`.
fn unzigzag(number: u64) -> i64 {
    (number >> 1).cast_signed() ^ -(number & 1).cast_signed()
}
