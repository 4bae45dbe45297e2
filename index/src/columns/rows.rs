//! Translates between the entries of a column's list and the rows that have them, decoding as little as possible.

use std::borrow::Cow;

use vigil_columns::{Column, ColumnError};
use vigil_model::Value;
use vigil_model::common::Reading;
use vigil_query::RowSet;

/// Returns the rows `within` that have the column.
pub(super) fn present(column: Column<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
    if column.is_in_every_row() || within.is_empty() {
        return Ok(within.clone());
    }
    let table = column.table();
    let shapes = RowSet::all(table.shapes()).filtered(|shape| column.is_in_shape(shape));
    let mut rows = shapes.look_up(table.shape_of_row()?);
    rows.intersect(within);
    Ok(rows)
}

/// Returns the rows `within` whose value in the column is not empty.
pub(super) fn filled(column: Column<'_>, within: &RowSet) -> Result<RowSet, ColumnError> {
    let mut rows = present(column, within)?;
    if !rows.is_empty() {
        let mut empty = RowSet::none(column.entries());
        column.empty_entries()?.into_iter().for_each(|entry| empty.insert_if(entry, true));
        rows.subtract(&with_entries(column, &empty, within)?);
    }
    Ok(rows)
}

/// Returns the rows `within` in which the column yields a value when it is read in this way.
pub(super) fn yielding(column: Column<'_>, reading: Reading, within: &RowSet) -> Result<RowSet, ColumnError> {
    match reading {
        Reading::Any => present(column, within),
        Reading::NotEmpty => filled(column, within),
        _ => {
            let list = column.list()?;
            let entries = RowSet::all(column.entries()).filtered(|n| reading.read(list.get(n)).is_some());
            with_entries(column, &entries, within)
        }
    }
}

/// Returns the number of the rows that [`filled`] returns.
pub(super) fn count_filled(column: Column<'_>, within: &RowSet) -> Result<usize, ColumnError> {
    if within.is_all(column.table().rows()) { column.filled() } else { Ok(filled(column, within)?.len()) }
}

/// Returns the rows `within` that have one of these entries.
pub(super) fn with_entries(column: Column<'_>, entries: &RowSet, within: &RowSet) -> Result<RowSet, ColumnError> {
    if entries.is_empty() {
        return Ok(within.cleared());
    }
    if entries.is_all(column.entries()) {
        return present(column, within);
    }
    let mut found = if column.has_dictionary() { entries.look_up(column.codes()?) } else { entries.clone() };
    if !column.is_in_every_row() {
        let rows = column.rows()?;
        let values = std::mem::replace(&mut found, within.cleared());
        values.iter().for_each(|n| found.insert_if(usize::from(rows[n]), true));
    }
    found.intersect(within);
    Ok(found)
}

/// Returns the values that rows `within` have in the column, each with its number of rows. A value may repeat.
pub(super) fn count_values<'a>(column: Column<'a>, within: &RowSet) -> Result<Vec<(Value<'a>, u64)>, ColumnError> {
    let counts = count_entries(column, within)?;
    if counts.iter().all(|count| *count == 0) {
        return Ok(Vec::new());
    }
    let list = column.list()?;
    let used = counts.iter().enumerate().filter(|(_, count)| **count > 0);
    let mut values = Vec::with_capacity(counts.len());
    values.extend(used.map(|(entry, count)| (list.get(entry), u64::from(*count))));
    Ok(values)
}

/// Returns, for each entry, the number of rows `within` that have it.
pub(super) fn count_entries<'a>(column: Column<'a>, within: &RowSet) -> Result<Cow<'a, [u16]>, ColumnError> {
    if within.is_all(column.table().rows()) {
        return Ok(column.counts()?.into());
    }
    let mut counts = vec![0; column.entries()];
    if let [only] = &mut counts[..] {
        *only = present(column, within)?.len() as u16;
    } else {
        each_entry(column, within, |_, entry| counts[entry] += 1)?;
    }
    Ok(counts.into())
}

/// Calls `visit` with each row `within` that has the column, and its entry.
#[inline]
pub(super) fn each_entry(
    column: Column<'_>,
    within: &RowSet,
    mut visit: impl FnMut(usize, usize),
) -> Result<(), ColumnError> {
    let codes = column.codes()?;
    if column.is_in_every_row() {
        within.iter().for_each(|row| visit(row, usize::from(codes[row])));
    } else {
        let rows = column.rows()?;
        positions_within(rows, within).iter().for_each(|n| visit(usize::from(rows[n]), usize::from(codes[n])));
    }
    Ok(())
}

/// Returns the positions of those ascending `rows` that are `within`.
pub(super) fn positions_within(rows: &[u16], within: &RowSet) -> RowSet {
    /// A binary search costs about as much as testing this many rows.
    const SEARCH_COST: usize = 16;
    if within.len() * SEARCH_COST > rows.len() {
        return RowSet::passing(rows.iter(), |row| within.contains(usize::from(*row)));
    }
    let mut positions = RowSet::none(rows.len());
    within.iter().filter_map(|row| rows.binary_search(&(row as u16)).ok()).for_each(|n| positions.insert_if(n, true));
    positions
}
