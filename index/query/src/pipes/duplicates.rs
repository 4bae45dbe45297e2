//! Rejects duplicate column names.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::ParseError;
use crate::error::shown;
use crate::parse::Result;

/// Fails with an error at `span` if `names` contains a duplicate.
pub(super) fn refuse<'a>(names: impl Iterator<Item = &'a String>, span: Range<usize>, hint: &str) -> Result<()> {
    let mut seen = BTreeSet::new();
    for name in names {
        if !seen.insert(name) {
            return Err(ParseError::new(span, format!("two columns are named `{}`", shown(name))).hint(hint));
        }
    }
    Ok(())
}
