//! Reads the directory, and rebuilds records from columns.

use std::borrow::Cow;
use std::cell::OnceCell;

use vigil_model::limits::{PACK_RECORDS_MAX, RECORD_FIELDS_MAX};
use vigil_model::{Record, Records, Timestamp, Value, tag};

use crate::blocks::{Blocks, Parser};
use crate::column::StoredColumn;
use crate::numbers::Numbers;
use crate::summary::{self, Facts};
use crate::{BlockSource, Column, ColumnError, HexTexts, List, Result, TextBuilder, Texts, cached, put_count};

/// The room that is reserved for the name of a column.
const USUAL_NAME_BYTES: usize = 16;
/// With more columns times rows than this, one pass finds the rows of all columns, instead of one pass for each.
const SEPARATE_PASSES_CELLS_MAX: usize = 1 << 20;
/// If at most one row in this many is rebuilt, only the texts of those rows are.
const FEW_ROWS_RATIO: usize = 8;
/// Likewise for their codes.
const SPARSE_ROWS_RATIO: usize = 16;
/// Up to this many shapes, a vectorised count of the rows of each is faster than listing the rows of a column.
const COUNTED_SHAPES_MAX: usize = 8;

/// Encoded records. Blocks are loaded and decoded on first use.
///
/// The blocks need not be trusted: every method checks what it reads.
pub struct Columns {
    pub(crate) blocks: Blocks,
    /// The names of all columns, joined.
    pub(crate) names: String,
    directory: Directory,
    /// Size of the original records.
    bytes_max: usize,
    times: OnceCell<Vec<i64>>,
    shape_of_row: OnceCell<Vec<u16>>,
    rows_of_column: OnceCell<Vec<Vec<u16>>>,
}

struct Directory {
    rows: usize,
    times: Numbers,
    /// The earliest and the latest time, if there is a summary.
    time_span: Option<(i64, i64)>,
    time_assumed: Numbers,
    shape_of_row: Numbers,
    /// The ascending column numbers of each shape.
    shapes: Vec<Vec<u32>>,
    columns: Vec<StoredColumn>,
}

impl Directory {
    fn parse(parser: &mut Parser<'_>, names: &mut String) -> Option<Directory> {
        let rows = parser.count().filter(|rows| *rows <= PACK_RECORDS_MAX)?;
        let times = Numbers::parse(parser)?;
        let time_assumed = Numbers::parse(parser)?;
        let shape_of_row = Numbers::parse(parser)?;
        let shapes = parser.count().filter(|shapes| *shapes <= rows)?;
        let shapes: Vec<_> = (0..shapes).map(|_| parse_shape(parser)).collect::<Option<_>>()?;
        let count = parser.count()?;
        let mut columns = Vec::with_capacity(count.min(RECORD_FIELDS_MAX));
        names.reserve(columns.capacity() * USUAL_NAME_BYTES);
        for _ in 0..count {
            columns.push(StoredColumn::parse(parser, rows, names)?);
        }
        let mut time_span = None;
        if !parser.reader.is_empty() {
            time_span = Some(summary::parse_start(parser)?);
            for column in &mut columns {
                column.facts = Facts::parse(parser, column.values)?;
            }
        }
        let is_known = |shape: &Vec<u32>| shape.last().is_none_or(|last| (*last as usize) < count);
        let is_sound = parser.reader.is_empty() && shapes.iter().all(is_known);
        is_sound.then_some(Directory { rows, times, time_span, time_assumed, shape_of_row, shapes, columns })
    }
}

fn parse_shape(parser: &mut Parser<'_>) -> Option<Vec<u32>> {
    let count = parser.count().filter(|count| *count <= parser.reader.0.len())?;
    let mut shape = Vec::with_capacity(count);
    let mut next = 0_u32;
    for _ in 0..count {
        let column = next.checked_add(parser.count()? as u32)?;
        shape.push(column);
        next = column.checked_add(1)?;
    }
    Some(shape)
}

impl Columns {
    /// Reads the directory. The records must not be longer than `bytes_max` in all, which bounds time and memory.
    pub fn open(source: Box<dyn BlockSource>, bytes_max: usize) -> Result<Columns> {
        let mut blocks = Blocks::new(source, bytes_max);
        let mut names = String::new();
        let mut parser = Parser::new(blocks.block(0)?, blocks.count(), bytes_max);
        let directory = Directory::parse(&mut parser, &mut names);
        blocks.planes = parser.planes;
        // Every value takes bytes in its record.
        let fits =
            |directory: &Directory| directory.columns.iter().map(|column| column.values).sum::<usize>() <= bytes_max;
        let directory = directory.filter(fits).ok_or(ColumnError::Malformed("the directory is not valid"))?;
        let (times, shape_of_row, rows_of_column) = Default::default();
        Ok(Columns { blocks, names, directory, bytes_max, times, shape_of_row, rows_of_column })
    }

    /// Returns the number of records.
    pub fn rows(&self) -> usize {
        self.directory.rows
    }

    /// Returns the uncompressed size of the blocks loaded so far.
    pub fn bytes_loaded(&self) -> usize {
        self.blocks.bytes_loaded()
    }

    /// Returns each row's event time in nanoseconds.
    pub fn times(&self) -> Result<&[i64]> {
        Ok(cached(&self.times, || self.directory.times.read(&self.blocks, self.rows()))?)
    }

    /// Returns the earliest and the latest event time, or `None` if there are no rows.
    pub fn time_span(&self) -> Result<Option<(i64, i64)>> {
        match self.directory.time_span {
            Some(span) if self.rows() > 0 => Ok(Some(span)),
            _ => Ok(summary::extremes(self.times()?.iter().copied())),
        }
    }

    /// Iterates over all columns, sorted by name.
    pub fn all(&self) -> impl Iterator<Item = Column<'_>> {
        (0..self.directory.columns.len()).map(|number| self.column(number))
    }

    /// Iterates over the columns of a field: one for each kind of value that it has.
    pub fn named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = Column<'a>> {
        let columns = &self.directory.columns;
        let first = columns.partition_point(|column| &self.names[column.name.clone()] < name);
        (first..columns.len()).map(|number| self.column(number)).take_while(move |column| column.name() == name)
    }

    fn column(&self, number: usize) -> Column<'_> {
        Column { table: self, stored: &self.directory.columns[number], number }
    }

    /// Returns the number of shapes.
    pub fn shapes(&self) -> usize {
        self.directory.shapes.len()
    }

    pub(crate) fn shape_has(&self, shape: usize, column: usize) -> bool {
        self.directory.shapes[shape].binary_search(&(column as u32)).is_ok()
    }

    /// Returns the number of each row's shape.
    pub fn shape_of_row(&self) -> Result<&[u16]> {
        let Directory { rows, shape_of_row, shapes, .. } = &self.directory;
        Ok(cached(&self.shape_of_row, || shape_of_row.read_codes(&self.blocks, *rows, shapes.len()))?)
    }

    /// Returns the rows whose shape has a column.
    pub(crate) fn rows_with(&self, column: usize) -> Result<Vec<u16>> {
        let all = 0..self.rows() as u16;
        let count = self.directory.columns[column].values;
        if count == self.rows() {
            return Ok(all.collect());
        }
        let Directory { rows, shapes, columns, .. } = &self.directory;
        let rows: Vec<u16> = if columns.len() * rows > SEPARATE_PASSES_CELLS_MAX {
            cached(&self.rows_of_column, || self.rows_of_all_columns())?[column].clone()
        } else {
            let has: Vec<bool> = (0..shapes.len()).map(|shape| self.shape_has(shape, column)).collect();
            // Shapes alternate unpredictably, so every row is written and only the right ones are kept.
            let mut found = vec![0; *rows];
            let mut len = 0;
            for (row, shape) in all.zip(self.shape_of_row()?) {
                found[len] = row;
                len += usize::from(has[usize::from(*shape)]);
            }
            found.truncate(len);
            found
        };
        if rows.len() == count { Ok(rows) } else { Err(WRONG_COUNT) }
    }

    fn rows_of_all_columns(&self) -> Result<Vec<Vec<u16>>> {
        let Directory { shapes, columns, .. } = &self.directory;
        let mut rows: Vec<Vec<u16>> = columns.iter().map(|column| Vec::with_capacity(column.values)).collect();
        for (row, shape) in self.shape_of_row()?.iter().enumerate() {
            for column in shapes[usize::from(*shape)].iter().map(|column| *column as usize) {
                if rows[column].len() == columns[column].values {
                    return Err(WRONG_COUNT);
                }
                rows[column].push(row as u16);
            }
        }
        Ok(rows)
    }

    /// Rebuilds the records of these rows, which must ascend. Columns that none of them has are not decoded.
    pub fn records(&self, rows: impl IntoIterator<Item = usize>) -> Result<Records> {
        self.records_in_shapes(&self.directory.shapes, &Vec::from_iter(rows))
    }

    /// Like [`Columns::records`], with only the fields whose names are `wanted`.
    pub fn partial_records(&self, rows: &[usize], wanted: impl Fn(&str) -> bool) -> Result<Records> {
        let is_wanted: Vec<bool> = self.all().map(|column| wanted(column.name())).collect();
        let narrow = |shape: &Vec<u32>| shape.iter().copied().filter(|column| is_wanted[*column as usize]).collect();
        self.records_in_shapes(&self.directory.shapes.iter().map(narrow).collect::<Vec<_>>(), rows)
    }

    fn records_in_shapes(&self, shapes: &[Vec<u32>], rows: &[usize]) -> Result<Records> {
        let times = self.times()?;
        let shape_of_row = self.shape_of_row()?;
        let mut cursors: Vec<Option<Cursor<'_>>> = self.all().map(|_| None).collect();
        let time_assumed = self.directory.time_assumed.read_at(&self.blocks, self.rows(), rows)?;
        let count = rows.len();
        let mut ends = Vec::new();
        let mut bytes = Vec::with_capacity(self.bytes_max * count / self.rows().max(1));
        for (&row, assumed) in rows.iter().zip(time_assumed) {
            let shape = &shapes[usize::from(shape_of_row[row])];
            Record::put_prefix(&mut bytes, Timestamp(times[row]), assumed != 0, shape.len());
            for column in shape.iter().map(|column| *column as usize) {
                let cursor = match &mut cursors[column] {
                    Some(cursor) => cursor,
                    unused => unused.insert(Cursor::new(self.column(column), rows)?),
                };
                cursor.put_field(row as u16, &mut bytes)?;
                if bytes.len() > self.bytes_max {
                    return Err(ColumnError::Malformed("the records are too long"));
                }
            }
            ends.push(bytes.len() as u32);
        }
        Ok(Records::from_parts(bytes, ends).expect("no record is empty"))
    }
}

const WRONG_COUNT: ColumnError = ColumnError::Malformed("the shapes do not match the count of values");

/// Returns those of a few ascending rows that have the column, and their codes. The other rows are not decoded.
fn sparse_codes(column: Column<'_>, wanted: &[usize]) -> Result<(Vec<u16>, Vec<u16>)> {
    let shape_of_row = column.table.shape_of_row()?;
    let has_column = |row: &usize| column.is_in_shape(usize::from(shape_of_row[*row]));
    let rows: Vec<usize> = wanted.iter().copied().filter(has_column).collect();
    let indexes = values_before(column, &rows)?;
    if indexes.last().is_some_and(|last| *last >= column.stored.values) {
        return Err(WRONG_COUNT);
    }
    Ok((rows.into_iter().map(|row| row as u16).collect(), column.codes_at(&indexes)?))
}

/// Returns, for each of these ascending rows, how many earlier rows have the column.
fn values_before(column: Column<'_>, rows: &[usize]) -> Result<Vec<usize>> {
    if column.is_in_every_row() {
        return Ok(rows.to_vec());
    }
    let shapes = (0..column.table.shapes()).filter(|shape| column.is_in_shape(*shape));
    let shapes: Vec<u16> = shapes.take(COUNTED_SHAPES_MAX + 1).map(|shape| shape as u16).collect();
    if shapes.len() > COUNTED_SHAPES_MAX {
        let all = column.rows()?;
        return Ok(rows.iter().map(|row| all.partition_point(|other| usize::from(*other) < *row)).collect());
    }
    let shape_of_row = column.table.shape_of_row()?;
    let mut counts = Vec::with_capacity(rows.len());
    let mut from = 0;
    let mut count = 0;
    for &row in rows {
        for shape in &shapes {
            let is_same = shape_of_row[from..row].iter().map(|other| u16::from(other == shape));
            count += usize::from(is_same.fold(0, u16::wrapping_add));
        }
        counts.push(count);
        from = row;
    }
    Ok(counts)
}

/// Writes the fields of one column for ascending rows.
struct Cursor<'a> {
    name: &'a str,
    rows: Cow<'a, [u16]>,
    codes: Cow<'a, [u16]>,
    /// Index of the first row that has not been passed.
    next: usize,
    /// The code of the last field, and where that was written. Most fields repeat it.
    last: Option<(usize, std::ops::Range<usize>)>,
    values: Values<'a>,
}

enum Values<'a> {
    List(&'a List),
    Hex(HexTexts<'a>),
    /// Builds only the texts that are needed, in a reused buffer.
    Templates(Box<TextBuilder<'a>>, Vec<u8>),
    /// The ascending codes that are needed, and their texts.
    Chosen(Vec<u16>, Texts),
}

impl<'a> Cursor<'a> {
    fn new(column: Column<'a>, wanted: &[usize]) -> Result<Cursor<'a>> {
        let (rows, codes): (Cow<'a, [u16]>, Cow<'a, [u16]>) = if wanted.len() * SPARSE_ROWS_RATIO <= column.table.rows()
        {
            let (rows, codes) = sparse_codes(column, wanted)?;
            (Cow::Owned(rows), Cow::Owned(codes))
        } else {
            (Cow::Borrowed(column.rows()?), Cow::Borrowed(column.codes()?))
        };
        let values = match column.templates() {
            Some(templates) if wanted.len() * FEW_ROWS_RATIO <= column.table.rows() => {
                let found = wanted.iter().filter_map(|row| rows.binary_search(&(*row as u16)).ok());
                let mut codes: Vec<u16> = found.map(|n| codes[n]).collect();
                codes.sort_unstable();
                codes.dedup();
                let texts = column.locate(templates.chosen_texts(&codes, column.table.bytes_max))?;
                Values::Chosen(codes, texts)
            }
            Some(templates) if !column.has_dictionary() => {
                Values::Templates(Box::new(column.locate(templates.builder())?), Vec::new())
            }
            _ => match column.hex_texts(codes.iter().map(|code| usize::from(*code)))? {
                Some(texts) => Values::Hex(texts),
                None => Values::List(column.list()?),
            },
        };
        Ok(Cursor { name: column.name(), rows, codes, next: 0, last: None, values })
    }

    #[inline]
    fn put_field(&mut self, row: u16, out: &mut Vec<u8>) -> Result<()> {
        if self.rows.get(self.next) != Some(&row) {
            self.next += self.rows[self.next..].binary_search(&row).map_err(|_| WRONG_COUNT)?;
        }
        let code = usize::from(self.codes[self.next]);
        self.next += 1;
        let start = out.len();
        match &self.last {
            Some((last, written)) if *last == code => out.extend_from_within(written.clone()),
            _ => {
                self.put_entry(code, out);
                self.last = Some((code, start..out.len()));
            }
        }
        Ok(())
    }

    fn put_entry(&mut self, code: usize, out: &mut Vec<u8>) {
        put_count(out, self.name.len());
        out.extend_from_slice(self.name.as_bytes());
        match &mut self.values {
            Values::List(list) => list.get(code).encode(out),
            Values::Chosen(codes, texts) => {
                let chosen = codes.partition_point(|other| usize::from(*other) < code);
                Value::Str(texts.get(chosen)).encode(out);
            }
            Values::Hex(texts) => {
                out.push(tag::STR);
                put_count(out, texts.text_len());
                texts.append(code, out);
            }
            Values::Templates(builder, text) => {
                text.clear();
                builder.append(code, text);
                out.push(tag::STR);
                put_count(out, text.len());
                out.extend_from_slice(text);
            }
        }
    }
}
