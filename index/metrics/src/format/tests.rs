//! Round trips of the format, its exact bytes, and damaged records.

use proptest::prelude::*;
use vigil_model::{Reader, Records, Timestamp};
use vigil_promql::{Bucket, Histogram, Layout, STALE};

use super::*;

fn batch_record(rows: &[Row<'_>]) -> Records {
    let mut fields = RecordBuilder::new();
    assert_eq!(batch::put(&mut fields, 7, rows), rows.len());
    let mut records = Records::new();
    records.push(&mut fields, Timestamp::from_millis(rows[0].time), false).unwrap();
    records
}

fn row(number: u32, time: i64, value: RowValue<'_>) -> Row<'_> {
    Row { number, time, start_time: 0, value }
}

fn histogram_bytes(layout: Layout, index: i32) -> Vec<u8> {
    let positive = vec![Bucket { index, count: 2.0 }];
    let mut bytes = Vec::new();
    histogram::put(&mut bytes, &Histogram { layout, count: 2.0, sum: 0.25, positive, ..Histogram::default() });
    bytes
}

#[test]
fn a_batch_has_the_bytes_of_the_documented_example() {
    let float = RowValue::Float;
    let records = batch_record(&[row(4, 1000, float(0.0)), row(5, 1000, float(-2.5)), row(4, 1015, float(STALE))]);
    let record = records.get(0).unwrap();
    assert_eq!(record.get("__times__"), Some(Value::Bytes(&[0x00, 0x02, 0x0f, 0x01])));
    assert_eq!(record.get("__numbers__"), Some(Value::Bytes(&[0x11, 0x02, 0x02])));
    assert_eq!(record.get("__values__"), Some(Value::Bytes(&[0x00, 0x19, 0x19, 0xf1])));
    assert_eq!(record.get("__starts__"), None);
}

#[test]
fn a_histogram_with_an_impossible_layout_is_not_decoded() {
    let exponential = |schema| Layout::Exponential { schema, zero_threshold: 0.0 };
    assert!(histogram::decode(&histogram_bytes(exponential(8), -3)).is_some());
    assert!(histogram::decode(&histogram_bytes(exponential(9), -3)).is_none());
    assert!(histogram::decode(&histogram_bytes(exponential(0), i32::MAX)).is_none());
    assert!(histogram::decode(&histogram_bytes(Layout::Custom([1.0, 2.0].into()), 2)).is_some());
    assert!(histogram::decode(&histogram_bytes(Layout::Custom([1.0, 2.0].into()), 3)).is_none());
    assert!(histogram::decode(&histogram_bytes(Layout::Custom([2.0, 1.0].into()), 0)).is_none());
}

#[test]
fn a_run_that_claims_more_rows_than_there_are_values_is_refused() {
    let mut fields = RecordBuilder::new();
    batch::put(&mut fields, 7, &[row(0, 0, RowValue::Float(1.0))]);
    fields.push("__numbers__", Value::Bytes(&[0x01, 0xff, 0xff, 0xff, 0xff, 0x0f]));
    let mut records = Records::new();
    records.push(&mut fields, Timestamp(0), false).unwrap();
    assert_eq!(decode(&records.get(0).unwrap()), Err(FormatError::Field("__numbers__")));
}

proptest! {
    #[test]
    fn every_float_keeps_its_bits(bits: u64, digits: i64, shift in 0..64_u32, places in 0..15_usize) {
        let decimal = float::from_digits(digits >> shift, places);
        for value in [f64::from_bits(bits), decimal, -0.0, STALE, f64::NAN, f64::INFINITY] {
            let mut bytes = Vec::new();
            float::put(&mut bytes, value);
            let mut reader = Reader(&bytes);
            prop_assert_eq!(float::read(&mut reader).map(f64::to_bits), Some(value.to_bits()));
            prop_assert!(reader.is_empty());
        }
    }

    #[test]
    fn a_batch_is_read_back_and_no_damage_makes_decoding_panic(
        cells in prop::collection::vec((prop_oneof![0..4_u32, any::<u32>()], -3..3_i64, any::<i64>(), 0..3_u8), 1..20),
        damage in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 1..4),
    ) {
        let histogram = histogram_bytes(Layout::Custom([0.5].into()), 1);
        let mut exemplar = Vec::new();
        exemplar::put(&mut exemplar, 0.5, [("trace_id", "ab")].into_iter());
        let mut rows = Vec::new();
        for (number, time, start_time, kind) in cells {
            let value = match kind {
                0 => RowValue::Float(start_time as f64 / 100.0),
                1 => RowValue::Histogram(&histogram),
                _ => RowValue::Exemplar(&exemplar),
            };
            rows.push(Row { number, time, start_time, value });
        }
        rows.sort_by_key(|row| row.time);
        let records = batch_record(&rows);
        prop_assert_eq!(decode(&records.get(0).unwrap()), Ok(Entry::Batch(Batch { numbering: 7, rows })));

        let mut bytes = records.bytes().to_vec();
        for (position, byte) in damage {
            *position.get_mut(&mut bytes) = byte;
        }
        if let Some(record) = Record::view(&bytes) {
            let _ = decode(&record);
        }
    }
}
