//! Encodes the list of values of a column, according to its kind.
//!
//! ```text
//! integer, time: numbers
//! float:         decimal places, or 255 for IEEE 754 bits │ numbers
//! text:          0 │ strings, or 1 or 5 │ hexadecimal texts (`hex.rs`), or 2, 3, 4 or 7 │ templates (`templates.rs`),
//!                or 6 │ IPv4 addresses: numbers
//! other:         strings, each a tag and a value as in a record
//! ```

use vigil_model::{Reader, Timestamp, Value, unzigzag};

use crate::blocks::{Blocks, Parser, Part, Writer};
use crate::hex::{self, StoredHex};
use crate::numbers::{self, Numbers};
use crate::strings::{self, StoredStrings, Strings, Texts};
use crate::templates::ids::StoredIds;
use crate::templates::{self, StoredTemplates, Templates};
use crate::variables::Layout;
use crate::{ColumnError, Kind, Result, addresses};

const PLAIN: u8 = 0;
const HEX: u8 = 1;
const TEMPLATES: u8 = 2;
/// This and the following occur only in columns with a summary.
const TEMPLATES_BY_PLACEHOLDER: u8 = 3;
const TEMPLATES_WITH_FILTER: u8 = 4;
const HEX_IN_PAGES: u8 = 5;
const ADDRESSES: u8 = 6;
const TEMPLATES_WITH_IDS: u8 = 7;
const FLOAT_BITS: u8 = 255;
const POWERS_OF_TEN: [f64; 10] = [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];

/// Writes values as [`Kind::split`] returns them. Returns `None` if one is not valid.
pub(crate) fn put(writer: &mut Writer, kind: Kind, values: &[&[u8]]) -> Option<()> {
    let each = |read: fn(Reader<'_>) -> Option<i64>| {
        values.iter().map(|value| read(Reader(value))).collect::<Option<Vec<_>>>()
    };
    match kind {
        Kind::Integer => numbers::put(writer, &each(|mut value| value.varint().map(unzigzag))?),
        Kind::Time => numbers::put(writer, &each(|mut value| value.i64())?),
        Kind::Float => put_floats(writer, &each(|mut value| value.i64())?),
        Kind::Text if values.iter().all(|text| text.is_ascii() || simdutf8::basic::from_utf8(text).is_ok()) => {
            put_texts(writer, values)
        }
        Kind::Text => return None,
        Kind::Other => strings::put(writer, values),
    }
    Some(())
}

/// Writes floats as scaled integers if that reproduces all their bits.
fn put_floats(writer: &mut Writer, bits: &[i64]) {
    let scaled = |power: f64| {
        let scale = |bits: &i64| {
            let scaled = (f64::from_bits(*bits as u64) * power).round() as i64;
            ((scaled as f64 / power).to_bits() == *bits as u64).then_some(scaled)
        };
        bits.iter().map(scale).collect::<Option<Vec<_>>>()
    };
    let decimals = POWERS_OF_TEN.into_iter().zip(0..).find_map(|(power, places)| Some((places, scaled(power)?)));
    writer.directory.push(decimals.as_ref().map_or(FLOAT_BITS, |(places, _)| *places));
    numbers::put(writer, decimals.as_ref().map_or(bits, |(_, scaled)| scaled));
}

fn put_texts(writer: &mut Writer, texts: &[&[u8]]) {
    let has_summary = writer.summary.is_some();
    if has_summary && let Some(addresses) = addresses::numbers_of(texts) {
        writer.directory.push(ADDRESSES);
        numbers::put(writer, &addresses);
    } else if let Some(encoded) = hex::Encoded::of(texts) {
        writer.directory.push(if has_summary { HEX_IN_PAGES } else { HEX });
        encoded.put(writer, if has_summary { hex::PAGE_TEXTS } else { texts.len() });
    } else if templates::suits(texts) {
        let layout = if has_summary { Layout::ByPlaceholder } else { Layout::ByText };
        writer.directory.push(if has_summary { TEMPLATES_WITH_IDS } else { TEMPLATES });
        templates::put(writer, texts, layout);
    } else {
        writer.directory.push(PLAIN);
        strings::put(writer, texts);
    }
}

/// The description of an encoded list.
pub(crate) enum StoredList {
    Integers(Numbers),
    Times(Numbers),
    /// With the divisor, or `None` for bits.
    Floats(Option<f64>, Numbers),
    Texts(StoredStrings),
    Hex(StoredHex),
    Addresses(Numbers),
    Templates(Box<StoredTemplates>),
    Others(StoredStrings),
}

impl StoredList {
    pub(crate) fn parse(parser: &mut Parser<'_>, kind: Kind, count: usize) -> Option<StoredList> {
        Some(match kind {
            Kind::Integer => StoredList::Integers(Numbers::parse(parser)?),
            Kind::Time => StoredList::Times(Numbers::parse(parser)?),
            Kind::Float => match parser.reader.u8()? {
                FLOAT_BITS => StoredList::Floats(None, Numbers::parse(parser)?),
                places => StoredList::Floats(Some(*POWERS_OF_TEN.get(usize::from(places))?), Numbers::parse(parser)?),
            },
            Kind::Text => match parser.reader.u8()? {
                PLAIN => StoredList::Texts(StoredStrings::parse(parser)?),
                HEX => StoredList::Hex(StoredHex::parse(parser, count, count.next_power_of_two())?),
                HEX_IN_PAGES => StoredList::Hex(StoredHex::parse(parser, count, hex::PAGE_TEXTS)?),
                ADDRESSES => StoredList::Addresses(Numbers::parse(parser)?),
                form @ (TEMPLATES | TEMPLATES_BY_PLACEHOLDER | TEMPLATES_WITH_FILTER | TEMPLATES_WITH_IDS) => {
                    let layout = if form == TEMPLATES { Layout::ByText } else { Layout::ByPlaceholder };
                    let filter = if form >= TEMPLATES_WITH_FILTER { parser.part()? } else { Part::default() };
                    let ids = if form == TEMPLATES_WITH_IDS { StoredIds::parse(parser)? } else { None };
                    StoredList::Templates(Box::new(StoredTemplates::parse(parser, count, layout, filter, ids)?))
                }
                _ => return None,
            },
            Kind::Other => StoredList::Others(StoredStrings::parse(parser)?),
        })
    }

    pub(crate) fn read(&self, blocks: &Blocks, count: usize) -> Result<List> {
        Ok(match self {
            StoredList::Integers(numbers) => List::Integers(numbers.read(blocks, count)?),
            StoredList::Times(numbers) => List::Times(numbers.read(blocks, count)?),
            StoredList::Floats(divisor, numbers) => {
                let float =
                    |number: i64| divisor.map_or(f64::from_bits(number as u64), |divisor| number as f64 / divisor);
                List::Floats(numbers.read(blocks, count)?.into_iter().map(float).collect())
            }
            StoredList::Texts(strings) => List::Texts(strings.read(blocks, count)?.into_texts()?),
            StoredList::Hex(hex) => List::Texts(hex.read(blocks, count)?.into_texts()?),
            StoredList::Addresses(numbers) => {
                List::Texts(addresses::texts_of(&numbers.read(blocks, count)?).into_texts()?)
            }
            StoredList::Templates(stored) => List::Texts(expand(Templates { stored, blocks, texts: count })?),
            StoredList::Others(strings) => List::Others(checked(strings.read(blocks, count)?)?),
        })
    }
}

fn expand(templates: Templates<'_>) -> Result<Texts> {
    let mut builder = templates.builder()?;
    let mut texts = Strings::default();
    for n in 0..templates.texts {
        let start = texts.bytes.len();
        builder.append(n, &mut texts.bytes);
        texts.end_string();
        templates.blocks.charge_text(texts.bytes.len() - start)?;
    }
    texts.into_texts()
}

/// Checks that each string is a value.
fn checked(values: Strings) -> Result<Strings> {
    let is_value = |n| Value::decode(&mut Reader(values.get(n))).is_some();
    if (0..values.len()).all(is_value) { Ok(values) } else { Err(ColumnError::Malformed("a value is cut off")) }
}

/// A decoded list of values.
pub enum List {
    Integers(Vec<i64>),
    Times(Vec<i64>),
    Floats(Vec<f64>),
    Texts(Texts),
    /// Nulls, booleans, byte strings and lists, as in a record.
    Others(Strings),
}

impl List {
    /// Returns value `n`.
    #[inline]
    pub fn get(&self, n: usize) -> Value<'_> {
        match self {
            List::Integers(values) => Value::Int(values[n]),
            List::Times(values) => Value::Time(Timestamp(values[n])),
            List::Floats(values) => Value::Float(values[n]),
            List::Texts(texts) => Value::Str(texts.get(n)),
            List::Others(values) => Value::decode(&mut Reader(values.get(n))).expect("it was checked when read"),
        }
    }
}
