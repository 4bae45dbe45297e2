//! Reads series on behalf of a caller: within the caller's scope, and for several selectors at once.

mod scope;
mod scoped_reader;

pub use scope::{ScopeError, SeriesScope};
pub use scoped_reader::{ScopedReader, SeriesSearch, TimeSpan};
