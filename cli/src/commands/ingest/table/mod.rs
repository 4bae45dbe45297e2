//! Converts tables to events: each row of a Parquet file or of a `vigil export` file becomes one JSON line.

mod parquet;
mod rows;
mod sheet;

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use vigil_index::OwnedValue;
use vigil_model::EventId;

use self::sheet::Sheet;
use super::local_decoding::member;

/// Bytes of output produced at a time.
const PIECE_BYTES: usize = 128 * 1024;
/// Number of leading bytes used to detect the file type.
const HEAD_BYTES: u64 = 512;

/// Returns a sheet of a workbook as CSV, or `None` if the file is not a workbook.
pub(super) fn sheet(file: &mut File, name: Option<&str>) -> io::Result<Option<Sheet>> {
    let mut head = Vec::new();
    file.by_ref().take(4).read_to_end(&mut head)?;
    file.seek(SeekFrom::Start(0))?;
    let sheet = if head == b"PK\x03\x04" { sheet::read(io::BufReader::new(file.try_clone()?), name)? } else { None };
    // The clone shares the file offset and has advanced it.
    file.seek(SeekFrom::Start(0))?;
    Ok(sheet)
}

/// Type of a table file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Apache Parquet.
    Parquet,
    /// Exported query rows, one JSON object per line.
    Rows,
}

/// A row as a newline-terminated JSON line, or an error.
type Line = io::Result<Vec<u8>>;

impl Kind {
    /// Detects the type from the first bytes. Returns `None` if the file is not such a table.
    pub(super) fn of(file: &mut File) -> io::Result<Option<Kind>> {
        let mut head = Vec::new();
        file.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        file.seek(SeekFrom::Start(0))?;
        if head.starts_with(b"PAR1") {
            return Ok(Some(Kind::Parquet));
        }
        Ok(rows::are_ours(&head).then_some(Kind::Rows))
    }

    /// Returns a reader of the file's rows. `unpacked` provides its decompressed bytes.
    pub(super) fn open(
        self,
        file: &File,
        position: &Arc<AtomicU64>,
        unpacked: impl Read + Send + 'static,
    ) -> io::Result<Box<dyn Read + Send>> {
        Ok(match self {
            Kind::Parquet => Box::new(Lines::of(parquet::rows(file.try_clone()?, position.clone())?)),
            Kind::Rows => Box::new(Lines::of(rows::lines(unpacked))),
        })
    }
}

/// Adapts an iterator of lines to `Read`.
struct Lines<I> {
    lines: I,
    bytes: Vec<u8>,
    read: usize,
    /// An error that is returned once the preceding bytes have been read.
    failed: Option<io::Error>,
}

impl<I: Iterator<Item = Line>> Lines<I> {
    fn of(lines: I) -> Lines<I> {
        Lines { lines, bytes: Vec::new(), read: 0, failed: None }
    }

    fn fill(&mut self) {
        self.read = 0;
        self.bytes = Vec::with_capacity(PIECE_BYTES);
        while self.bytes.len() < PIECE_BYTES && self.failed.is_none() {
            match self.lines.next() {
                Some(Ok(line)) => self.bytes.extend_from_slice(&line),
                Some(Err(error)) => self.failed = Some(error),
                None => break,
            }
        }
    }
}

impl<I: Iterator<Item = Line>> Read for Lines<I> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.read == self.bytes.len() && self.failed.is_none() {
            self.fill();
        }
        let left = &self.bytes[self.read..];
        if let Some(error) = self.failed.take_if(|_| left.is_empty()) {
            return Err(error);
        }
        let count = left.len().min(buffer.len());
        buffer[..count].copy_from_slice(&left[..count]);
        self.read += count;
        Ok(count)
    }
}

/// Serializes a row as a JSON line. Omits the columns that Vigil added, since the new event gets its own.
fn line(cells: impl Iterator<Item = (String, OwnedValue)>) -> Vec<u8> {
    let mut out = vec![b'{'];
    for (name, value) in cells.filter(|(name, value)| !is_added(name, &value.to_string())) {
        member(&name, &value, &mut out);
    }
    out.extend_from_slice(b"}\n");
    out
}

/// Returns the text, or the list that it encodes: `vigil export` writes lists as text because cells cannot hold them.
fn text_or_list(text: String) -> OwnedValue {
    let list = if text.starts_with('[') { serde_json::from_str(&text).ok().and_then(owned) } else { None };
    let written = |list: &OwnedValue| {
        let mut out = Vec::with_capacity(text.len());
        list.write_json(&mut out);
        out
    };
    // Only the exact serialization counts as a list: `[12] started` and `[1, 2]` are text.
    list.filter(|list| written(list) == text.as_bytes()).unwrap_or(OwnedValue::Str(text))
}

/// Converts a JSON value. Returns `None` if it contains an object.
fn owned(value: serde_json::Value) -> Option<OwnedValue> {
    use serde_json::Value;
    Some(match value {
        Value::Null => OwnedValue::Null,
        Value::Bool(flag) => OwnedValue::Bool(flag),
        Value::Number(number) => match number.as_i64() {
            Some(whole) => OwnedValue::Int(whole),
            None => OwnedValue::Float(number.as_f64()?),
        },
        Value::String(text) => OwnedValue::Str(text),
        Value::Array(items) => OwnedValue::List(items.into_iter().map(owned).collect::<Option<_>>()?),
        Value::Object(_) => return None,
    })
}

/// Returns whether Vigil added this column, as opposed to it being a field of the event. Other products also have an
/// `_id` column.
fn is_added(name: &str, value: &str) -> bool {
    name == "_time_assumed" || name == "_id" && value.parse::<EventId>().is_ok()
}

fn wrong(row: u64, why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("row {row}: {why}"))
}
