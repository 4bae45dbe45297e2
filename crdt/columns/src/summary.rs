//! Facts about all rows, which answer many queries from the directory alone.
//!
//! The summary is optional and ends the directory, so it is erased, encrypted and expired with the rows:
//!
//! ```text
//! version │ earliest time │ latest time │ columns × { flags │ the facts that the flags name, in their order }
//! ```
//! A fact that is not stored is computed from the column, so callers need not know whether there is a summary.

use vigil_model::common::Reading;
use vigil_model::{Reader, Timestamp, Value, put_varint, unzigzag, zigzag};

use crate::blocks::{Parser, Part};
use crate::list::StoredList;
use crate::{Column, ColumnError, Kind, List, Result, cached, put_count, read_count};

const VERSION: u8 = 1;

/// The number of empty values. Without this flag there are none.
const EMPTY: u8 = 1;
/// The least and the greatest number.
const BOUNDS: u8 = 2;
/// The [`Letters`] of plain texts, or of the mixed variables of templates.
const LETTERS: u8 = 4;
/// A length, then the number of rows of each dictionary entry.
const COUNTS: u8 = 8;

/// A column that fewer rows than one in this many have is quick to decode, and there may be hundreds of them.
const RARE_FROM: usize = 8;
/// The most entries of a dictionary whose counts are stored.
const LABEL_ENTRIES_MAX: usize = 256;
/// The most bytes of a dictionary that is stored inside the directory.
const INLINE_BYTES_MAX: usize = 1024;
/// Fewer bytes of text are quick to search.
const LETTERS_BYTES_MIN: usize = 512;

/// The letters from a to z, in either case, that some text may contain.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Letters(u32);

impl Letters {
    pub(crate) const ALL: Letters = Letters((1 << 26) - 1);

    fn of(bytes: &[u8]) -> Letters {
        let mut seen = [false; 256];
        bytes.iter().for_each(|byte| seen[usize::from(*byte)] = true);
        // Some other letters fold to these.
        if seen[128..].contains(&true) {
            return Letters::ALL;
        }
        let has = |letter: &u8| seen[usize::from(b'a' + letter)] || seen[usize::from(b'A' + letter)];
        Letters((0..26).filter(has).fold(0, |bits, letter| bits | 1 << letter))
    }

    /// Whether all letters of `text` are among them.
    pub(crate) fn spell(self, text: &[u8]) -> bool {
        let mut letters = text.iter().filter(|byte| byte.is_ascii_alphabetic());
        letters.all(|letter| self.0 >> (letter.to_ascii_lowercase() - b'a') & 1 == 1)
    }
}

/// Starts a summary of rows with these event times.
pub(crate) fn start(times: &[i64]) -> Vec<u8> {
    let mut out = vec![VERSION];
    put_pair(&mut out, extremes(times.iter().copied()).unwrap_or_default());
    out
}

/// Parses what [`start`] wrote, and returns the earliest and the latest time.
pub(crate) fn parse_start(parser: &mut Parser<'_>) -> Option<(i64, i64)> {
    if parser.reader.u8()? == VERSION { read_pair(&mut parser.reader) } else { None }
}

/// A column that is being written.
pub(crate) struct Written<'a> {
    pub(crate) kind: Kind,
    /// Number of rows of the table.
    pub(crate) rows: usize,
    /// The list, as [`Kind::split`] returns values.
    pub(crate) entries: &'a [&'a [u8]],
    /// The entry of each value, if there is a dictionary.
    pub(crate) codes: Option<&'a [i64]>,
}

impl Written<'_> {
    fn values(&self) -> usize {
        self.codes.map_or(self.entries.len(), <[i64]>::len)
    }

    /// Whether most rows have the column, with few distinct values. Queries filter and group by such columns.
    fn is_label(&self) -> bool {
        let has_few_entries = self.entries.len() <= LABEL_ENTRIES_MAX.min(self.values() / 4);
        has_few_entries && 2 * self.values() >= self.rows
    }

    /// Whether the list belongs inside the directory.
    pub(crate) fn is_inline(&self) -> bool {
        self.is_label() && self.entries.iter().map(|entry| entry.len()).sum::<usize>() <= INLINE_BYTES_MAX
    }

    /// Appends the column's facts. `last_text` is the last part of its list, if that part is text.
    pub(crate) fn put_facts(&self, last_text: &[u8], out: &mut Vec<u8>) {
        let counts = match self.codes {
            Some(codes) => count_codes(codes.iter().map(|code| *code as usize), self.entries.len()),
            None => vec![1; self.entries.len()],
        };
        let counted = self.entries.iter().zip(counts.iter().map(|count| usize::from(*count)));
        let is_frequent = RARE_FROM * self.values() >= self.rows;
        let flags = out.len();
        out.push(0);
        let empty: usize = counted.filter(|(entry, _)| self.is_empty(entry)).map(|(_, count)| count).sum();
        if empty > 0 {
            out[flags] |= EMPTY;
            put_count(out, empty);
        }
        if is_frequent && let Some(bounds) = self.bounds() {
            out[flags] |= BOUNDS;
            put_pair(out, bounds);
        }
        if is_frequent && self.kind == Kind::Text && last_text.len() >= LETTERS_BYTES_MIN {
            out[flags] |= LETTERS;
            put_varint(out, u64::from(Letters::of(last_text).0));
        }
        if self.is_label() && counts.len() > 1 {
            out[flags] |= COUNTS;
            let mut encoded = Vec::new();
            counts.iter().for_each(|count| put_count(&mut encoded, usize::from(*count)));
            put_count(out, encoded.len());
            out.extend_from_slice(&encoded);
        }
    }

    fn is_empty(&self, entry: &[u8]) -> bool {
        match self.kind {
            Kind::Text => entry.is_empty(),
            Kind::Other => Value::decode(&mut Reader(entry)).is_none_or(is_empty),
            Kind::Integer | Kind::Float | Kind::Time => false,
        }
    }

    fn bounds(&self) -> Option<(i64, i64)> {
        let fixed = self.entries.iter().filter_map(|entry| Reader(entry).i64());
        match self.kind {
            Kind::Integer => extremes(self.entries.iter().filter_map(|entry| Reader(entry).varint().map(unzigzag))),
            Kind::Time => extremes(fixed),
            Kind::Float => float_extremes(fixed.map(|bits| f64::from_bits(bits as u64))),
            Kind::Text | Kind::Other => None,
        }
    }
}

/// The stored facts of one column.
#[derive(Default)]
pub(crate) struct Facts {
    empty: Option<u16>,
    /// Floats are given by their bits.
    bounds: Option<(i64, i64)>,
    pub(crate) letters: Option<Letters>,
    counts: Option<Part>,
}

impl Facts {
    /// Parses the facts of a column that `values` rows have.
    pub(crate) fn parse(parser: &mut Parser<'_>, values: usize) -> Option<Facts> {
        let flags = parser.reader.u8().filter(|flags| *flags < 2 * COUNTS)?;
        let mut facts = Facts { empty: Some(0), ..Facts::default() };
        if flags & EMPTY != 0 {
            facts.empty = Some(parser.count().filter(|empty| *empty <= values)? as u16);
        }
        if flags & BOUNDS != 0 {
            facts.bounds = Some(read_pair(&mut parser.reader)?);
        }
        if flags & LETTERS != 0 {
            facts.letters = Some(Letters(parser.count()? as u32));
        }
        if flags & COUNTS != 0 {
            let len = parser.count()?;
            facts.counts = Some(parser.inline_part(len)?);
        }
        Some(facts)
    }
}

impl<'a> Column<'a> {
    /// Returns the number of rows that have the column.
    pub fn values(&self) -> usize {
        self.stored.values
    }

    /// Returns the number of rows whose value is not empty.
    pub fn filled(&self) -> Result<usize> {
        if let Some(empty) = self.stored.facts.empty {
            return Ok(self.values() - usize::from(empty));
        }
        let mut filled = self.values();
        for entry in self.empty_entries()? {
            filled -= usize::from(self.counts()?[entry]);
        }
        Ok(filled)
    }

    /// Returns the entries of the list that are empty. No text is rebuilt for this.
    pub fn empty_entries(&self) -> Result<Vec<usize>> {
        let entries = 0..self.entries();
        if self.stored.facts.empty == Some(0) {
            return Ok(Vec::new());
        }
        if let Some(templates) = self.templates() {
            return self.locate(templates.empty_texts());
        }
        match &self.stored.stored_list {
            StoredList::Texts(strings) => {
                let lengths = self.locate(strings.lengths.read(&self.table.blocks, self.entries()))?;
                Ok(entries.filter(|n| lengths[*n] == 0).collect())
            }
            StoredList::Others(_) => {
                let list = self.list()?;
                Ok(entries.filter(|n| is_empty(list.get(*n))).collect())
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Returns the number of rows that have each entry of the list.
    pub fn counts(&self) -> Result<&'a [u16]> {
        let count = || match self.stored.facts.counts {
            Some(part) => self.locate(self.read_counts(part)),
            None if self.entries() == 1 => Ok(vec![self.values() as u16]),
            None => Ok(count_codes(self.codes()?.iter().map(|code| usize::from(*code)), self.entries())),
        };
        Ok(cached(&self.stored.counts, count)?)
    }

    fn read_counts(&self, part: Part) -> Result<Vec<u16>> {
        let mut reader = Reader(self.table.blocks.part(part)?);
        let counts: Option<Vec<u16>> = (0..self.entries()).map(|_| read_count(&mut reader)?.try_into().ok()).collect();
        let add_up = |counts: &Vec<u16>| counts.iter().map(|count| usize::from(*count)).sum::<usize>() == self.values();
        counts.filter(add_up).ok_or(ColumnError::Malformed("the counts of the entries do not add up"))
    }

    /// Returns the least and the greatest value, or `None` unless all values are numbers or times.
    pub fn bounds(&self) -> Result<Option<(Value<'static>, Value<'static>)>> {
        let value: fn(i64) -> Value<'static> = match self.kind() {
            Kind::Integer => Value::Int,
            Kind::Time => |nanos| Value::Time(Timestamp(nanos)),
            Kind::Float => |bits| Value::Float(f64::from_bits(bits as u64)),
            Kind::Text | Kind::Other => return Ok(None),
        };
        let bounds = match self.stored.facts.bounds {
            Some(stored) => Some(stored),
            None => match self.list()? {
                List::Integers(numbers) | List::Times(numbers) => extremes(numbers.iter().copied()),
                List::Floats(numbers) => float_extremes(numbers.iter().copied()),
                List::Texts(_) | List::Others(_) => None,
            },
        };
        Ok(bounds.map(|(least, most)| (value(least), value(most))))
    }

    /// Returns the length of each entry's text form. With a summary, no template's text is rebuilt for this.
    pub fn lengths(&self) -> Result<Vec<u32>> {
        if let Some(templates) = self.templates()
            && let Some(lengths) = self.locate(templates.lengths())?
        {
            return Ok(lengths);
        }
        let list = self.list()?;
        let length = |value: Value<'_>| value.as_str().map_or_else(|| value.to_string().len(), str::len);
        Ok((0..self.entries()).map(|n| length(list.get(n)) as u32).collect())
    }
}

fn is_empty(value: Value<'_>) -> bool {
    Reading::NotEmpty.read(value).is_none()
}

fn count_codes(codes: impl Iterator<Item = usize>, entries: usize) -> Vec<u16> {
    let mut counts = vec![0; entries];
    codes.for_each(|code| counts[code] += 1);
    counts
}

pub(crate) fn extremes(mut numbers: impl Iterator<Item = i64>) -> Option<(i64, i64)> {
    let first = numbers.next()?;
    Some(numbers.fold((first, first), |(least, most), number| (least.min(number), most.max(number))))
}

/// Returns the bits of the least and the greatest number, or `None` if there is a NaN.
fn float_extremes(numbers: impl Iterator<Item = f64> + Clone) -> Option<(i64, i64)> {
    // In the total order, a NaN is at one of the ends.
    let least = numbers.clone().min_by(f64::total_cmp).filter(|least| !least.is_nan())?;
    let most = numbers.max_by(f64::total_cmp).filter(|most| !most.is_nan())?;
    Some((least.to_bits() as i64, most.to_bits() as i64))
}

fn put_pair(out: &mut Vec<u8>, (least, most): (i64, i64)) {
    put_varint(out, zigzag(least));
    put_varint(out, most.wrapping_sub(least) as u64);
}

fn read_pair(reader: &mut Reader<'_>) -> Option<(i64, i64)> {
    let least = unzigzag(reader.varint()?);
    Some((least, least.wrapping_add(reader.varint()? as i64)))
}
