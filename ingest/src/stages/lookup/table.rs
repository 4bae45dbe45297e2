//! In-memory CSV lookup table: the selected cells stored contiguously, plus an index by key.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{Read, Take};

use vigil_model::limits::RECORD_BYTES_MAX;
use vigil_model::tree::Place;

use crate::formats::table::{Returns, declared_separator};
use crate::limits::{LINE_BYTES_MAX, TABLE_KEYS_MAX, TABLE_ROWS_MAX, TITLE_LINES_MAX};
use crate::networks::{Network, Networks, address, range};
use crate::option_error::OptionError;

/// How a field value is matched against the table's keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Match {
    /// Exact string match.
    Exact,
    /// Case-insensitive match.
    Folded,
    /// The network contains the address.
    Cidr,
}

impl Match {
    pub(super) fn read(text: &str) -> Result<Match, OptionError> {
        match text {
            "exact" => Ok(Match::Exact),
            "ignore-case" => Ok(Match::Folded),
            "cidr" => Ok(Match::Cidr),
            _ => Err(OptionError::unknown_choice(text, &["exact", "ignore-case", "cidr"])),
        }
    }
}

/// Row index.
pub(super) type Row = u32;

pub(super) struct Table {
    keys: Keys,
    /// Number of selected cells per row.
    width: usize,
    cells: String,
    /// End offset of each cell in `cells`.
    ends: Vec<u32>,
}

enum Keys {
    Texts { rows: BTreeMap<Box<str>, Row>, folded: bool },
    Networks(Networks<Row>),
}

/// Why a row cannot be added to a table.
#[derive(Debug, thiserror::Error)]
enum RowError {
    #[error("a table has at most {TABLE_ROWS_MAX} rows")]
    TooManyRows,
    #[error("a table has at most {TABLE_KEYS_MAX} keys, and a range counts as the networks that cover it")]
    TooManyKeys,
    #[error("`{0}` is not a network such as 10.0.0.0/8 or 10.0.0.0-10.0.0.9")]
    NotANetwork(String),
    #[error("a cell of {0} bytes is too large for an event")]
    CellTooLarge(usize),
    #[error("the table is too large")]
    TableTooLarge,
}

/// An error message, with its position if it concerns the settings rather than the file.
type TableFault = (Option<Place>, String);

impl Table {
    /// Parses a table whose column names are in the first line, below titles, or in a comment above the rows.
    pub(super) fn read(
        bytes: &[u8],
        delimiter: Option<u8>,
        matched: Match,
        key: (Place, &str),
        columns: &[(Place, &str)],
    ) -> Result<Table, TableFault> {
        let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
        let bytes = Returns::default().feed(bytes);
        let declared = declared_separator(&[&String::from_utf8_lossy(&bytes[..bytes.len().min("sep=;".len())])]);
        let delimiter = delimiter.or(declared);
        let names: Vec<&str> = columns.iter().map(|(_, name)| *name).collect();
        let (skipped, bytes) = from_header(&bytes, delimiter, key.1, &names);
        let first =
            bytes.split(|byte| *byte == b'\n').find(|line| !line.starts_with(b"#") && !line.trim_ascii().is_empty());
        let usual = DELIMITERS.into_iter().find(|mark| first.is_some_and(|first| first.contains(mark)));
        let delimiter = delimiter.or(usual).unwrap_or(b',');
        let mut builder = csv::ReaderBuilder::new();
        builder.delimiter(delimiter).flexible(true).trim(csv::Trim::All).comment(Some(b'#'));
        let mut reader = builder.from_reader(bytes.take(0));
        let header = one_row(&mut reader, |reader| reader.headers().cloned())?;
        let key = column(&header, key)?;
        let wanted =
            columns.iter().map(|wanted| column(&header, *wanted)).collect::<Result<Vec<usize>, TableFault>>()?;
        let mut table = Table::empty(matched, wanted.len());
        let mut record = csv::StringRecord::new();
        while one_row(&mut reader, |reader| reader.read_record(&mut record))? {
            let line = skipped + record.position().map_or(0, csv::Position::line);
            let read = table.add(record.get(key).unwrap_or_default(), wanted.iter().map(|at| record.get(*at)));
            read.map_err(|why| (None, format!("line {line}: {why}")))?;
        }
        Ok(table)
    }

    fn empty(matched: Match, width: usize) -> Table {
        let keys = match matched {
            Match::Cidr => Keys::Networks(Networks::default()),
            Match::Exact | Match::Folded => Keys::Texts { rows: BTreeMap::new(), folded: matched == Match::Folded },
        };
        Table { keys, width, cells: String::new(), ends: Vec::new() }
    }

    fn add<'c>(&mut self, key: &str, cells: impl Iterator<Item = Option<&'c str>>) -> Result<(), RowError> {
        if key.is_empty() {
            return Ok(());
        }
        if self.rows() >= TABLE_ROWS_MAX {
            return Err(RowError::TooManyRows);
        }
        let row = self.rows() as Row;
        let keys = match &mut self.keys {
            Keys::Texts { rows, folded } => {
                let key = if *folded { key.to_lowercase() } else { key.to_owned() };
                rows.insert(key.into(), row);
                rows.len()
            }
            Keys::Networks(networks) => {
                let read = Network::read(key).map(|network| vec![network]).or_else(|| range(key));
                let not_a_network = || RowError::NotANetwork(key.to_owned());
                read.ok_or_else(not_a_network)?.into_iter().for_each(|network| *networks.entry(network, row) = row);
                networks.len()
            }
        };
        if keys > TABLE_KEYS_MAX {
            return Err(RowError::TooManyKeys);
        }
        for cell in cells {
            let cell = cell.unwrap_or_default();
            if cell.len() > RECORD_BYTES_MAX {
                return Err(RowError::CellTooLarge(cell.len()));
            }
            self.cells.push_str(cell);
            let end = u32::try_from(self.cells.len()).map_err(|_| RowError::TableTooLarge)?;
            self.ends.push(end);
        }
        Ok(())
    }

    /// Returns the number of rows. If no column is selected, rows add nothing and are not counted.
    fn rows(&self) -> usize {
        self.ends.len() / self.width.max(1)
    }

    /// Returns the row that matches `key`.
    pub(super) fn find(&self, key: &str) -> Option<Row> {
        match &self.keys {
            Keys::Texts { rows, folded: false } => rows.get(key).copied(),
            Keys::Texts { rows, folded: true } => rows.get(key.to_lowercase().as_str()).copied(),
            Keys::Networks(networks) => networks.around(address(key)?).next().copied(),
        }
    }

    /// Returns the selected cells of a row in column order.
    pub(super) fn cells(&self, row: Row) -> impl Iterator<Item = &str> {
        let first = row as usize * self.width;
        let start = |cell: usize| cell.checked_sub(1).map_or(0, |before| self.ends[before] as usize);
        (first..first + self.width).map(move |cell| &self.cells[start(cell)..self.ends[cell] as usize])
    }
}

/// Delimiters that are auto-detected. The first of these that occurs in the header wins.
const DELIMITERS: [u8; 4] = *b",;\t|";

/// Returns the number of lines above the header, and the table from there on.
///
/// The header is the first line with the key and the most of the other columns. Titles may precede it, and it may be
/// commented out, as in abuse.ch feeds. Without one, the first line is taken for it.
fn from_header<'b>(bytes: &'b [u8], delimiter: Option<u8>, key: &str, columns: &[&str]) -> (u64, &'b [u8]) {
    let named_columns = |line: &[u8]| {
        let cells = || line.split(|byte| DELIMITERS.contains(byte) || Some(*byte) == delimiter);
        let has = |name: &str| cells().any(|cell| String::from_utf8_lossy(cell).trim().trim_matches('"') == name);
        has(key).then(|| columns.iter().filter(|name| has(name)).count())
    };
    let mut first = None;
    let mut commented = None;
    let mut plain = Vec::new();
    let mut titles = 0;
    let mut rest = bytes;
    for (line, above) in bytes.split_inclusive(|byte| *byte == b'\n').zip(0..) {
        if let Some(comment) = line.strip_prefix(b"#") {
            let found = named_columns(comment).map(|count| (count, (above, rest[1..].trim_ascii_start())));
            // Further down, a comment is between the rows.
            if titles == 0 && found.is_some() {
                commented = found;
            }
        } else if !line.trim_ascii().is_empty() && !(above == 0 && line.starts_with(b"sep=")) {
            first.get_or_insert((above, rest));
            plain.extend(named_columns(line).map(|count| (count, (above, rest))));
            titles += 1;
        }
        if titles > TITLE_LINES_MAX {
            break;
        }
        rest = &rest[line.len()..];
    }
    let best = plain.into_iter().chain(commented).min_by_key(|(count, _)| Reverse(*count));
    best.map(|(_, header)| header).or(first).unwrap_or((0, bytes))
}

/// Lets `read` see only as much input as one row may have. In memory, an empty cell takes many times its one byte.
fn one_row<R: Read, T>(
    reader: &mut csv::Reader<Take<R>>,
    read: impl FnOnce(&mut csv::Reader<Take<R>>) -> csv::Result<T>,
) -> Result<T, TableFault> {
    reader.get_mut().set_limit(LINE_BYTES_MAX as u64);
    let row = read(reader);
    if reader.get_ref().limit() == 0 {
        return Err((None, format!("a row has at most {LINE_BYTES_MAX} bytes")));
    }
    row.map_err(|error| (None, format!("not readable as CSV: {error}")))
}

/// Returns the index of the named column.
fn column(header: &csv::StringRecord, (at, name): (Place, &str)) -> Result<usize, TableFault> {
    let known = || header.iter().filter(|known| !known.is_empty());
    header.iter().position(|known| known == name).ok_or_else(|| {
        let near = vigil_model::nearest(name, known());
        let all = || format!("there are: {}", known().take(20).collect::<Vec<_>>().join(", "));
        let hint = near.map_or_else(all, |near| format!("did you mean `{near}`?"));
        (Some(at), format!("no column is named `{name}`; {hint}"))
    })
}
