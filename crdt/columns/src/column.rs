//! Reads one column.

use std::cell::OnceCell;
use std::ops::Range;

use vigil_model::{Reader, tag};

use crate::blocks::Parser;
use crate::list::StoredList;
use crate::numbers::{Numbers, WRONG_CODE};
use crate::summary::Facts;
use crate::{ColumnError, Columns, HexTexts, List, Result, Templates, addresses, cached};

/// The type of a column's values. The numbers are part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Text = 0,
    Integer = 1,
    Float = 2,
    Time = 3,
    /// Nulls, booleans, byte strings and lists.
    Other = 4,
}

impl Kind {
    const ALL: [Kind; 5] = [Kind::Text, Kind::Integer, Kind::Float, Kind::Time, Kind::Other];

    /// Returns the kind of a record's tagged value, and the bytes that a column of that kind needs.
    #[inline]
    pub(crate) fn split(tagged: &[u8]) -> Option<(Kind, &[u8])> {
        let (tag, value) = tagged.split_first()?;
        Some(match *tag {
            tag::STR => (Kind::Text, Reader(value).sized()?),
            tag::INT => (Kind::Integer, value),
            tag::FLOAT => (Kind::Float, value),
            tag::TIME => (Kind::Time, value),
            _ => (Kind::Other, tagged),
        })
    }
}

/// A column's entry in the directory, and what has been decoded of it.
pub(crate) struct StoredColumn {
    /// Position in the joined names of all columns.
    pub(crate) name: Range<usize>,
    kind: Kind,
    /// Number of rows that have the column.
    pub(crate) values: usize,
    /// Length of the list.
    entries: usize,
    stored_codes: Option<Numbers>,
    pub(crate) stored_list: StoredList,
    pub(crate) facts: Facts,
    pub(crate) counts: OnceCell<Vec<u16>>,
    rows: OnceCell<Vec<u16>>,
    codes: OnceCell<Vec<u16>>,
    list: OnceCell<List>,
}

impl StoredColumn {
    /// Parses the next column of a table of `rows` rows, and appends its name to `names`.
    pub(crate) fn parse(parser: &mut Parser<'_>, rows: usize, names: &mut String) -> Option<StoredColumn> {
        let start = names.len();
        names.push_str(str::from_utf8(parser.reader.sized()?).ok()?);
        let kind = *Kind::ALL.get(usize::from(parser.reader.u8()?))?;
        let values = parser.count().filter(|values| (1..=rows).contains(values))?;
        let (entries, stored_codes) = match parser.count().filter(|entries| *entries <= values)? {
            0 => (values, None),
            entries => (entries, Some(Numbers::parse(parser)?)),
        };
        let stored_list = StoredList::parse(parser, kind, entries)?;
        let (rows, codes, list) = Default::default();
        Some(StoredColumn {
            name: start..names.len(),
            kind,
            values,
            entries,
            stored_codes,
            stored_list,
            facts: Facts::default(),
            counts: OnceCell::new(),
            rows,
            codes,
            list,
        })
    }
}

/// The values of one field name and one kind. Each part is decoded on first use.
///
/// The `n`th of [`Column::rows`] has the entry of [`Column::list`] that the `n`th of [`Column::codes`] names.
#[derive(Clone, Copy)]
pub struct Column<'a> {
    pub(crate) table: &'a Columns,
    pub(crate) stored: &'a StoredColumn,
    pub(crate) number: usize,
}

impl<'a> Column<'a> {
    #[inline]
    pub fn name(&self) -> &'a str {
        &self.table.names[self.stored.name.clone()]
    }

    /// Returns the columns that this is one of.
    pub fn table(&self) -> &'a Columns {
        self.table
    }

    pub fn kind(&self) -> Kind {
        self.stored.kind
    }

    /// Returns the length of the list.
    pub fn entries(&self) -> usize {
        self.stored.entries
    }

    /// Whether rows share entries of the list. If not, each has its own, in order.
    pub fn has_dictionary(&self) -> bool {
        self.stored.stored_codes.is_some()
    }

    pub fn is_in_every_row(&self) -> bool {
        self.stored.values == self.table.rows()
    }

    /// Whether the rows of this shape have the column; see [`Columns::shape_of_row`].
    pub fn is_in_shape(&self, shape: usize) -> bool {
        self.table.shape_has(shape, self.number)
    }

    /// Returns the rows that have the column, in ascending order.
    pub fn rows(&self) -> Result<&'a [u16]> {
        Ok(cached(&self.stored.rows, || self.table.rows_with(self.number))?)
    }

    /// Returns an index into the list for each row that has the column.
    pub fn codes(&self) -> Result<&'a [u16]> {
        let StoredColumn { values, entries, stored_codes, codes, .. } = self.stored;
        let read = || match stored_codes {
            Some(stored) => stored.read_codes(&self.table.blocks, *values, *entries),
            None => Ok((0..*values as u16).collect()),
        };
        Ok(self.locate(cached(codes, read))?)
    }

    /// Returns those of [`Column::codes`] that have these ascending indexes.
    pub(crate) fn codes_at(&self, indexes: &[usize]) -> Result<Vec<u16>> {
        let Some(stored) = &self.stored.stored_codes else {
            return Ok(indexes.iter().map(|index| *index as u16).collect());
        };
        let codes = self.locate(stored.read_at(&self.table.blocks, self.stored.values, indexes))?;
        let checked = |code: i64| if (code as usize) < self.entries() { Ok(code as u16) } else { Err(WRONG_CODE) };
        self.locate(codes.into_iter().map(checked).collect())
    }

    /// Returns the list of values.
    pub fn list(&self) -> Result<&'a List> {
        self.locate(cached(&self.stored.list, || self.stored.stored_list.read(&self.table.blocks, self.entries())))
    }

    /// Returns the list as templates and variables, if it is stored that way.
    pub fn templates(&self) -> Option<Templates<'a>> {
        let StoredList::Templates(stored) = &self.stored.stored_list else { return None };
        Some(Templates { stored, blocks: &self.table.blocks, texts: self.entries() })
    }

    /// Whether the list is stored as hexadecimal texts.
    pub fn is_hex(&self) -> bool {
        matches!(self.stored.stored_list, StoredList::Hex(_))
    }

    /// Returns the `wanted` entries as hexadecimal texts, if they are stored that way. No others may be read from them.
    pub fn hex_texts(&self, wanted: impl Iterator<Item = usize>) -> Result<Option<HexTexts<'a>>> {
        let StoredList::Hex(hex) = &self.stored.stored_list else { return Ok(None) };
        self.locate(hex.open(&self.table.blocks, self.entries(), wanted)).map(Some)
    }

    /// Returns the list as the numbers of IPv4 addresses, if it is stored that way.
    pub fn addresses(&self) -> Result<Option<Vec<i64>>> {
        let StoredList::Addresses(numbers) = &self.stored.stored_list else { return Ok(None) };
        self.locate(numbers.read(&self.table.blocks, self.entries())).map(Some)
    }

    /// Whether `text` may occur in one of the column's texts, ignoring case. Decodes nothing.
    pub fn may_contain(&self, text: &str) -> bool {
        match &self.stored.stored_list {
            StoredList::Hex(hex) => !text.is_ascii() || hex.may_contain(text.as_bytes()),
            StoredList::Addresses(_) => addresses::may_contain(text),
            StoredList::Texts(_) => self.stored.facts.letters.is_none_or(|letters| letters.spell(text.as_bytes())),
            _ => true,
        }
    }

    /// Whether `run` may occur in a variable or an id of the column's templates, ignoring case. Decodes nothing.
    pub fn variables_may_contain(&self, run: &[u8]) -> bool {
        let may_be_in_id = self.templates().is_some_and(|it| it.has_ids()) && run.iter().all(u8::is_ascii_hexdigit);
        may_be_in_id || self.stored.facts.letters.is_none_or(|letters| letters.spell(run))
    }

    /// Adds the column's name to an error.
    pub(crate) fn locate<T>(&self, result: Result<T>) -> Result<T> {
        result.map_err(|error| ColumnError::InColumn { name: self.name().to_owned(), source: Box::new(error) })
    }
}
