//! The columnar encoding of records.
//!
//! [`encode`] turns records into uncompressed blocks; the log store compresses, checksums and stores them. [`Columns`]
//! reads them back and loads only the blocks that a caller asks about. Rebuilt records equal the originals byte for
//! byte, so their hashes do too.
//!
//! A *column* holds the values of one field name and one [`Kind`], for the rows that have it. A *shape* is the list of
//! columns of a record. Presence, types and order of fields thus cost one small number per row.
//!
//! Block 0 is the directory. All its numbers are varints, signed ones zigzag:
//!
//! ```text
//! rows │ event times: numbers │ "time assumed" flags: numbers │ shape of each row: numbers
//! shapes:  count × { count × gap to the previous column number }
//! columns: count × { name length │ name │ kind │ values │ dictionary entries, 0 for none
//!                    │ codes: numbers, with a dictionary │ list }
//! summary, if there is one (`summary.rs`)
//! ```
//! Columns are sorted by name, then kind. The list holds the dictionary's entries or, without one, the values. See
//! `list.rs` for lists, `numbers.rs` for numbers, and `blocks.rs` for how they refer to the other blocks.

mod addresses;
mod blocks;
mod body;
mod column;
mod division;
mod encode;
mod hex;
mod intern;
mod list;
mod numbers;
mod pack_summary;
mod read;
mod split;
mod strings;
mod summary;
mod templates;
mod variables;

pub use blocks::BlockSource;
pub use body::{BodyColumns, BodyData, Location, Member, Outline, Piece, PieceSource, RowIds};
pub use column::{Column, Kind};
pub use division::{Division, Size};
pub use encode::{encode, encode_summarized};
pub use hex::HexTexts;
pub use list::List;
pub use pack_summary::{FieldTotal, PackSummary};
pub use read::Columns;
pub use strings::Texts;
pub use templates::ids::may_be_word_of_id;
pub use templates::{Landmark, Templates, TextBuilder, folds_to_ascii};
pub use variables::Variables;
pub use vigil_model::bytes::is_word_byte;

/// An error in reading columns. The body must be fetched again from a peer or a backup.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ColumnError {
    /// A block cannot be loaded.
    #[error(transparent)]
    Block(vigil_model::Cause),
    /// The blocks are not an encoding of records.
    #[error("malformed columns: {0}")]
    Malformed(&'static str),
    /// The error occurred in the named column.
    #[error("column `{}`: {source}", name.escape_debug())]
    InColumn { name: String, source: Box<ColumnError> },
}

type Result<T> = std::result::Result<T, ColumnError>;

/// Returns the cell's value, computing it on first use. Errors are not cached.
fn cached<T>(cell: &std::cell::OnceCell<T>, compute: impl FnOnce() -> Result<T>) -> Result<&T> {
    match cell.get() {
        Some(value) => Ok(value),
        None => compute().map(|value| cell.get_or_init(|| value)),
    }
}

/// Reads a varint that is a length or a count.
fn read_count(reader: &mut vigil_model::Reader<'_>) -> Option<usize> {
    u32::try_from(reader.varint()?).ok().map(|count| count as usize)
}

#[inline]
fn put_count(out: &mut Vec<u8>, count: usize) {
    vigil_model::put_varint(out, count as u64);
}
