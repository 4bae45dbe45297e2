//! The rows of one series in the order of their arrival, encoded so that one can be appended at any time.
//!
//! Each row is a varint with the change of the step between times and two flags, then the start time if it has changed,
//! then the value as in a batch, unless it is the previous float again.

use vigil_model::{Reader, put_varint, unzigzag, zigzag};

use crate::format::{Row, RowValue};

const SAME_FLOAT: u64 = 1;
const NEW_START: u64 = 2;
const FLAG_BITS: u32 = 2;
/// The most bytes that a row with a float takes.
const FLOAT_ROW_BYTES: usize = 28;

#[derive(Default)]
pub(super) struct RowList {
    bytes: Vec<u8>,
    previous: Previous,
}

/// What the next row is relative to.
#[derive(Default)]
struct Previous {
    time: i64,
    step: i64,
    start_time: i64,
    float_bits: u64,
}

impl RowList {
    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn capacity(&self) -> usize {
        self.bytes.capacity()
    }

    /// Appends a row, whose time must be that of a record, so that steps are far from overflowing.
    #[inline]
    pub(super) fn push(&mut self, row: &Row<'_>) {
        let RowList { bytes, previous } = self;
        // There is a list for every active series, and doubling would leave a third of their memory unused.
        if bytes.capacity() - bytes.len() < FLOAT_ROW_BYTES {
            bytes.reserve_exact(FLOAT_ROW_BYTES + 20 + bytes.len() / 4);
        }
        let step = row.time - previous.time;
        let mut head = zigzag(step - previous.step) << FLAG_BITS;
        if let RowValue::Float(value) = row.value {
            if value.to_bits() == previous.float_bits {
                head |= SAME_FLOAT;
            }
            previous.float_bits = value.to_bits();
        }
        if row.start_time != previous.start_time {
            head |= NEW_START;
        }
        previous.step = if bytes.is_empty() { 0 } else { step };
        put_varint(bytes, head);
        if head & NEW_START != 0 {
            put_varint(bytes, zigzag(row.start_time.wrapping_sub(previous.start_time)));
        }
        if head & SAME_FLOAT == 0 {
            row.value.put(bytes);
        }
        previous.time = row.time;
        previous.start_time = row.start_time;
    }
}

/// Calls `visit` for each row of a list. The rows have the number 0.
#[inline]
pub(super) fn read<'a>(bytes: &'a [u8], mut visit: impl FnMut(Row<'a>)) -> Option<()> {
    let mut reader = Reader(bytes);
    let mut previous = Previous::default();
    while !reader.is_empty() {
        let is_first = reader.0.len() == bytes.len();
        let head = reader.varint()?;
        let step = previous.step.wrapping_add(unzigzag(head >> FLAG_BITS));
        previous.time = previous.time.wrapping_add(step);
        previous.step = if is_first { 0 } else { step };
        if head & NEW_START != 0 {
            previous.start_time = previous.start_time.wrapping_add(unzigzag(reader.varint()?));
        }
        let value = match head & SAME_FLOAT {
            0 => RowValue::read(&mut reader)?,
            _ => RowValue::Float(f64::from_bits(previous.float_bits)),
        };
        if let RowValue::Float(value) = value {
            previous.float_bits = value.to_bits();
        }
        visit(Row { number: 0, time: previous.time, start_time: previous.start_time, value });
    }
    Some(())
}
