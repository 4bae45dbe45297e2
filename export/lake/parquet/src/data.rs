//! Writes and reads Parquet files with the fixed schema.

use std::io::Write;
use std::sync::Arc;

use bytes::Bytes;
use parquet::basic::Compression;
use parquet::data_type::{ByteArray, ByteArrayType, DataType, Int64Type};
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedFileWriter, SerializedRowGroupWriter};
use parquet::record::Field;
use parquet::record::reader::RowIter;
use parquet::schema::parser::parse_message_type;
use vigil_lake::limits::{GROUP_BYTES_MAX, SCHEMA_BYTES_MAX};
use vigil_lake::{Contents, Row};
use vigil_model::common::CommonField;

const SCHEMA: &str = "message event {
    required int64 _time (TIMESTAMP(MICROS, true));
    required binary _id (STRING);
    optional binary level (STRING);
    optional binary host (STRING);
    optional binary service (STRING);
    optional binary message (STRING);
    optional binary trace_id (STRING);
    required binary fields (STRING);
}";

/// The number of columns in a file.
pub const COLUMNS: usize = 3 + CommonField::ALL.len();

/// Writes rows to one file, a row group at a time.
pub struct FileWriter<W: Write + Send> {
    writer: SerializedFileWriter<W>,
    group: Vec<Row>,
    group_bytes: usize,
    contents: Contents,
}

impl<W: Write + Send> FileWriter<W> {
    /// Begins a file.
    pub fn new(out: W) -> Result<FileWriter<W>, ParquetError> {
        let writer = open(out, SCHEMA)?;
        Ok(FileWriter { writer, group: Vec::new(), group_bytes: 0, contents: Contents::default() })
    }

    /// Appends a row.
    pub fn push(&mut self, row: Row) -> Result<(), ParquetError> {
        self.contents.add(&row);
        self.group_bytes += row.bytes();
        self.group.push(row);
        if self.group_bytes >= GROUP_BYTES_MAX { self.write_group() } else { Ok(()) }
    }

    /// Describes the rows so far.
    pub fn contents(&self) -> &Contents {
        &self.contents
    }

    /// Completes the file.
    pub fn finish(mut self) -> Result<(W, Contents), ParquetError> {
        if !self.group.is_empty() {
            self.write_group()?;
        }
        Ok((self.writer.into_inner()?, self.contents))
    }

    fn write_group(&mut self) -> Result<(), ParquetError> {
        let mut rows = std::mem::take(&mut self.group);
        self.group_bytes = 0;
        let text = |text: String| ByteArray::from(text.into_bytes());
        let mut group = self.writer.next_row_group()?;

        let times: Vec<i64> = rows.iter().map(|row| row.micros).collect();
        write_column::<Int64Type, W>(&mut group, &times, None)?;
        let ids: Vec<ByteArray> = rows.iter().map(|row| text(row.id.to_string())).collect();
        write_column::<ByteArrayType, W>(&mut group, &ids, None)?;
        for n in 0..CommonField::ALL.len() {
            let is_present: Vec<i16> = rows.iter().map(|row| i16::from(row.common[n].is_some())).collect();
            let values: Vec<ByteArray> = rows.iter_mut().filter_map(|row| row.common[n].take()).map(text).collect();
            write_column::<ByteArrayType, W>(&mut group, &values, Some(&is_present))?;
        }
        let fields: Vec<ByteArray> = rows.into_iter().map(|row| text(row.fields)).collect();
        write_column::<ByteArrayType, W>(&mut group, &fields, None)?;
        group.close().map(drop)
    }
}

/// Begins a Parquet file with the one compression that all engines read.
pub(crate) fn open<W: Write + Send>(out: W, schema: &str) -> Result<SerializedFileWriter<W>, ParquetError> {
    let properties = WriterProperties::builder().set_compression(Compression::SNAPPY).build();
    SerializedFileWriter::new(out, Arc::new(parse_message_type(schema)?), Arc::new(properties))
}

fn write_column<T: DataType, W: Write + Send>(
    group: &mut SerializedRowGroupWriter<'_, W>,
    values: &[T::T],
    is_present: Option<&[i16]>,
) -> Result<(), ParquetError> {
    let mut column = group.next_column()?.expect("there is one for each field of the schema");
    column.typed::<T>().write_batch(values, is_present, None)?;
    column.close()
}

/// Iterates over the records of any Parquet file.
pub(crate) fn records(bytes: Vec<u8>) -> Result<RowIter<'static>, ParquetError> {
    Ok(RowIter::from_file_into(Box::new(crate::open_reader(Bytes::from(bytes), SCHEMA_BYTES_MAX)?)))
}

/// Returns `None` unless the record has the fixed schema.
pub(crate) fn row(record: parquet::record::Row) -> Option<Row> {
    let mut values = record.into_columns().into_iter().map(|(_, value)| value);
    let Field::TimestampMicros(micros) = values.next()? else { return None };
    let mut text = || if let Field::Str(text) = values.next()? { Some(text) } else { None };
    let id = text()?.parse().ok()?;
    let common = std::array::from_fn(|_| text());
    Some(Row { micros, id, common, fields: text()? })
}
