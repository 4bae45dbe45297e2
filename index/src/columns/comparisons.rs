//! Compares numbers, times and addresses in their binary form, and not at all where their extremes decide.

use std::convert::identity;
use std::ops::RangeInclusive;

use vigil_columns::{Column, ColumnError, Columns, List};
use vigil_model::{Timestamp, Value};
use vigil_query::{RowSet, ValueTest};

/// Returns the matching entries of the column's list, or `None` if each must be tested as a value.
pub(super) fn entries(column: Column<'_>, test: ValueTest<'_>) -> Result<Option<RowSet>, ColumnError> {
    if let Some(wanted) = test.addresses().filter(|wanted| !wanted.is_empty())
        && let Some(addresses) = column.addresses()?
    {
        return Ok(Some(within(&wanted, &addresses, identity)));
    }
    if !test.is_comparison() {
        return Ok(None);
    }
    let (keys, value): (_, fn(i64) -> Value<'static>) = match column.bounds()? {
        Some((Value::Int(least), Value::Int(most))) => (least..=most, Value::Int),
        Some((Value::Time(least), Value::Time(most))) => (least.0..=most.0, time),
        Some((Value::Float(least), Value::Float(most))) => (key_of(least)..=key_of(most), float),
        _ => return Ok(None),
    };
    let Some(wanted) = test.interval(keys.clone(), value) else { return Ok(None) };
    if let Some(decided) = all_or_none(&wanted, &keys, column.entries()) {
        return Ok(Some(decided));
    }
    Ok(match column.list()? {
        List::Integers(numbers) | List::Times(numbers) => Some(within(&wanted, numbers, identity)),
        List::Floats(numbers) => Some(within(&wanted, numbers, key_of)),
        List::Texts(_) | List::Others(_) => None,
    })
}

/// Like [`entries`], for the rows and their event times.
pub(super) fn rows_by_time(columns: &Columns, test: ValueTest<'_>) -> Result<Option<RowSet>, ColumnError> {
    let Some((first, last)) = columns.time_span()? else { return Ok(None) };
    let Some(wanted) = test.interval(first..=last, time) else { return Ok(None) };
    match all_or_none(&wanted, &(first..=last), columns.rows()) {
        None => Ok(Some(within(&wanted, columns.times()?, identity))),
        decided => Ok(decided),
    }
}

fn all_or_none(wanted: &RangeInclusive<i64>, keys: &RangeInclusive<i64>, count: usize) -> Option<RowSet> {
    if wanted.is_empty() { Some(RowSet::none(count)) } else { (wanted == keys).then(|| RowSet::all(count)) }
}

/// `wanted` is not empty.
fn within<T: Copy>(wanted: &RangeInclusive<i64>, numbers: &[T], key: impl Fn(T) -> i64) -> RowSet {
    let start = *wanted.start();
    let width = wanted.end().abs_diff(start);
    RowSet::passing_numbers(numbers, |number| key(number).wrapping_sub(start) as u64 <= width)
}

pub(super) fn time(nanos: i64) -> Value<'static> {
    Value::Time(Timestamp(nanos))
}

/// Returns an integer that sorts like the float.
fn key_of(float: f64) -> i64 {
    reverse_negatives(float.to_bits() as i64)
}

fn float(key: i64) -> Value<'static> {
    Value::Float(f64::from_bits(reverse_negatives(key) as u64))
}

fn reverse_negatives(bits: i64) -> i64 {
    if bits < 0 { bits ^ i64::MAX } else { bits }
}
