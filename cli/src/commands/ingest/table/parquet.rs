//! Converts Parquet rows to events: flattens groups to dotted names, keeps timestamps typed and omits nulls.

use std::fs::File;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parquet::basic::{LogicalType, TimeUnit};
use parquet::errors::ParquetError;
use parquet::file::reader::FileReader;
use parquet::record::{Field, Row};
use vigil_index::OwnedValue;
use vigil_model::Timestamp;

use super::{Line, line, text_or_list, wrong};
use crate::limits::PARQUET_SCHEMA_BYTES_MAX;

/// Nanoseconds per microsecond.
const MICRO: i64 = 1_000;

/// Iterates over the rows, advancing `position` through the file size in proportion to the rows read.
pub(super) fn rows(file: File, position: Arc<AtomicU64>) -> io::Result<impl Iterator<Item = Line> + Send> {
    let bytes = file.metadata()?.len();
    let refused = |error: ParquetError| io::Error::new(io::ErrorKind::InvalidData, error.to_string());
    let reader = vigil_lake_parquet::open_reader(file, PARQUET_SCHEMA_BYTES_MAX).map_err(refused)?;
    let metadata = reader.metadata().file_metadata();
    let all = u64::try_from(metadata.num_rows()).unwrap_or(0).max(1);
    // The row reader does not support nanosecond timestamps and returns them as integers.
    let nanos: Vec<bool> = metadata.schema().get_fields().iter().map(|field| is_nanos(field)).collect();
    let mut rows = reader.into_iter();
    let mut count = 0;
    let mut over = false;
    Ok(std::iter::from_fn(move || {
        if over {
            return None;
        }
        count += 1;
        position.store((u128::from(bytes) * u128::from(count) / u128::from(all)) as u64, Ordering::Relaxed);
        // A damaged file may make the library panic.
        let row = catch_unwind(AssertUnwindSafe(|| rows.next())).unwrap_or_else(|_| Some(Err(damaged())))?;
        over = row.is_err();
        Some(row.map(|row| written(row, &nanos)).map_err(|error| wrong(count, &error.to_string())))
    }))
}

fn damaged() -> ParquetError {
    ParquetError::General("the file is damaged".to_owned())
}

fn is_nanos(field: &parquet::schema::types::Type) -> bool {
    let logical = field.get_basic_info().logical_type_ref();
    matches!(logical, Some(LogicalType::Timestamp(time)) if matches!(time.unit, TimeUnit::NANOS))
}

fn written(row: Row, nanos: &[bool]) -> Vec<u8> {
    let mut cells = Vec::with_capacity(row.len());
    for ((name, field), nanos) in row.into_columns().into_iter().zip(nanos) {
        match field {
            Field::Long(at) if *nanos => cells.push((name, OwnedValue::Time(Timestamp(at)))),
            field => put(name, &field, &mut cells),
        }
    }
    line(cells.into_iter())
}

/// Appends a field to `cells`, flattening groups and maps.
fn put(name: String, field: &Field, cells: &mut Vec<(String, OwnedValue)>) {
    match field {
        Field::Null => {}
        Field::Group(row) => {
            row.get_column_iter().for_each(|(part, field)| put(format!("{name}.{part}"), field, cells));
        }
        Field::MapInternal(map) => {
            map.entries().iter().for_each(|(key, field)| put(format!("{name}.{}", value(key)), field, cells));
        }
        field => cells.push((name, value(field))),
    }
}

fn value(field: &Field) -> OwnedValue {
    let whole = |number: i64| OwnedValue::Int(number);
    match field {
        Field::Null => OwnedValue::Null,
        Field::Bool(flag) => OwnedValue::Bool(*flag),
        Field::Byte(number) => whole((*number).into()),
        Field::Short(number) => whole((*number).into()),
        Field::Int(number) => whole((*number).into()),
        Field::Long(number) => whole(*number),
        Field::UByte(number) => whole((*number).into()),
        Field::UShort(number) => whole((*number).into()),
        Field::UInt(number) => whole((*number).into()),
        Field::ULong(number) => i64::try_from(*number).map_or_else(|_| OwnedValue::Str(number.to_string()), whole),
        // Convert through the decimal form, so that 0.1 stays 0.1.
        Field::Float(number) => OwnedValue::Float(number.to_string().parse().unwrap_or(f64::NAN)),
        Field::Double(number) => OwnedValue::Float(*number),
        Field::Str(text) => text_or_list(text.clone()),
        Field::Bytes(bytes) => OwnedValue::Bytes(bytes.data().to_vec()),
        Field::TimestampMillis(at) => OwnedValue::Time(Timestamp::from_millis(*at)),
        Field::TimestampMicros(at) => OwnedValue::Time(Timestamp(at.saturating_mul(MICRO))),
        Field::ListInternal(list) => OwnedValue::List(list.elements().iter().map(value).collect()),
        // Dates, times of day, decimals, and structures nested in lists.
        other => OwnedValue::Str(other.to_string()),
    }
}
