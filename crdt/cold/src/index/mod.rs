//! The index of an object: a signed file beside it with the object's times and terms
//! (`docs/internals/formats/archive.md`).
//!
//! It only ever rules an object out. Without a usable index the object is fetched, so losing one costs only time.
//!
//! It holds words of events, so it must go when they are erased. Its name is that of a leftover copy of its object, and
//! so the releases that do not know indexes delete it too, before they report an erasure.

mod build;
mod filter;
mod format;
mod lookup;
#[cfg(test)]
mod tests;

use vigil_model::Class;

pub use self::build::index_of;
pub use self::format::UnusableIndex;
pub use self::lookup::{IndexCache, LookupError, StoredIndex};

const OBJECT_ENDING: &str = ".vigil";
const INDEX_ENDING: &str = "-index.vigil";

/// Returns the name of an object's index.
pub fn name_for(object: &str) -> String {
    format!("{}{INDEX_ENDING}", object.strip_suffix(OBJECT_ENDING).unwrap_or(object))
}

/// Returns the name of the object to which an index belongs; `None` if `found` is no index.
pub fn object_of(found: &str) -> Option<String> {
    found.strip_suffix(INDEX_ENDING).map(|stem| format!("{stem}{OBJECT_ENDING}"))
}

/// Samples have no terms of their own, and are read together with the definitions before them.
pub fn is_indexed(class: Class) -> bool {
    class != Class::Metrics
}
