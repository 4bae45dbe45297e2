//! Field values and their binary encoding.

use std::fmt;

use crate::codec::{Reader, put_varint, unzigzag, zigzag};
use crate::limits::NESTING_MAX;
use crate::time::Timestamp;

/// A field's value, borrowed from its record.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Value<'a> {
    /// An explicit null.
    Null,
    Bool(bool),
    Int(i64),
    /// Never NaN in JSON, but any bit pattern is preserved.
    Float(f64),
    Str(&'a str),
    /// Raw bytes.
    Bytes(&'a [u8]),
    /// A point in time.
    Time(Timestamp),
    /// An ordered list of values.
    List(List<'a>),
}

/// A list of values in encoded form.
#[derive(Clone, Copy, PartialEq)]
pub struct List<'a> {
    /// The concatenated items, each a tag and its value.
    pub(crate) items: &'a [u8],
}

pub mod tag {
    //! The tag byte before each value. These numbers must never change.
    pub const NULL: u8 = 0;
    pub const FALSE: u8 = 1;
    pub const TRUE: u8 = 2;
    pub const INT: u8 = 3;
    pub const FLOAT: u8 = 4;
    pub const STR: u8 = 5;
    pub const BYTES: u8 = 6;
    pub const TIME: u8 = 7;
    pub const LIST: u8 = 8;
}

impl<'a> Value<'a> {
    /// Appends tag and value.
    #[inline]
    pub fn encode(&self, out: &mut Vec<u8>) {
        match *self {
            Value::Null => out.push(tag::NULL),
            Value::Bool(false) => out.push(tag::FALSE),
            Value::Bool(true) => out.push(tag::TRUE),
            Value::Int(value) => {
                out.push(tag::INT);
                put_varint(out, zigzag(value));
            }
            Value::Float(value) => {
                out.push(tag::FLOAT);
                out.extend_from_slice(&value.to_bits().to_le_bytes());
            }
            Value::Str(text) => put_sized(out, tag::STR, text.as_bytes()),
            Value::Bytes(bytes) => put_sized(out, tag::BYTES, bytes),
            Value::Time(time) => {
                out.push(tag::TIME);
                out.extend_from_slice(&time.0.to_le_bytes());
            }
            Value::List(list) => put_sized(out, tag::LIST, list.items),
        }
    }

    /// Decodes a tag and value. Returns `None` if the bytes are malformed.
    #[inline]
    pub fn decode(reader: &mut Reader<'a>) -> Option<Value<'a>> {
        Some(match reader.u8()? {
            tag::NULL => Value::Null,
            tag::FALSE => Value::Bool(false),
            tag::TRUE => Value::Bool(true),
            tag::INT => Value::Int(unzigzag(reader.varint()?)),
            tag::FLOAT => Value::Float(f64::from_bits(reader.u64()?)),
            tag::STR => Value::Str(std::str::from_utf8(reader.sized()?).ok()?),
            tag::BYTES => Value::Bytes(reader.sized()?),
            tag::TIME => Value::Time(Timestamp(reader.i64()?)),
            tag::LIST => Value::List(List { items: reader.sized()? }),
            _ => return None,
        })
    }

    /// Skips a tag and value without decoding it, as when searching for another field.
    #[inline]
    pub(crate) fn skip(reader: &mut Reader<'a>) -> Option<()> {
        match reader.u8()? {
            tag::NULL | tag::FALSE | tag::TRUE => {}
            tag::INT => {
                reader.varint()?;
            }
            tag::FLOAT | tag::TIME => {
                reader.take(8)?;
            }
            tag::STR | tag::BYTES | tag::LIST => {
                reader.sized()?;
            }
            _ => return None,
        }
        Some(())
    }

    /// Whether every nested item is well formed and not nested too deeply.
    pub(crate) fn is_sound(&self, depth: usize) -> bool {
        let Value::List(list) = self else { return true };
        if depth >= NESTING_MAX {
            return false;
        }
        let mut reader = Reader(list.items);
        while !reader.is_empty() {
            match Value::decode(&mut reader) {
                Some(item) if item.is_sound(depth + 1) => {}
                _ => return false,
            }
        }
        true
    }

    /// Returns the string if the value is one.
    pub fn as_str(&self) -> Option<&'a str> {
        match *self {
            Value::Str(text) => Some(text),
            _ => None,
        }
    }
}

#[inline]
fn put_sized(out: &mut Vec<u8>, tag: u8, bytes: &[u8]) {
    out.push(tag);
    put_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

/// The text that words are matched against and that tables show: strings as they are, lists joined by `, `, bytes in
/// hexadecimal, and null as empty.
impl fmt::Display for Value<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Null => Ok(()),
            Value::Bool(value) => write!(f, "{value}"),
            Value::Int(value) => write!(f, "{value}"),
            Value::Float(value) => write!(f, "{value}"),
            Value::Str(text) => f.write_str(text),
            Value::Bytes(bytes) => f.write_str(&data_encoding::HEXLOWER.encode(bytes)),
            Value::Time(time) => write!(f, "{time}"),
            Value::List(list) => {
                for (n, item) in list.iter().enumerate() {
                    if n > 0 {
                        f.write_str(", ")?;
                    }
                    write!(f, "{item}")?;
                }
                Ok(())
            }
        }
    }
}

impl<'a> List<'a> {
    /// Creates a list from concatenated outputs of [`Value::encode`].
    pub fn from_encoded(items: &'a [u8]) -> List<'a> {
        List { items }
    }

    /// Returns the concatenated encoded items.
    pub fn encoded(&self) -> &'a [u8] {
        self.items
    }

    /// Iterates over the items. Stops early at malformed bytes.
    pub fn iter(&self) -> impl Iterator<Item = Value<'a>> + use<'a> {
        let mut reader = Reader(self.items);
        std::iter::from_fn(move || if reader.is_empty() { None } else { Value::decode(&mut reader) })
    }
}

impl fmt::Debug for List<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}
