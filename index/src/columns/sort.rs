//! Rules out rows of a sort by the column of its first key.

use vigil_columns::ColumnError;
use vigil_model::Value;
use vigil_query::RowSet;
use vigil_query::common::{Reference, SITE};

use super::ColumnBatch;
use super::field::Field;
use crate::order::SortValue;
use crate::value::{Cell, Rank};

/// Whether the minima and maxima show that the field of every row sorts after `bound`.
pub(crate) fn all_sort_after(name: &str, bound: &SortValue, batch: &ColumnBatch<'_>) -> Result<bool, ColumnError> {
    if name == SITE || Reference::of(name) != Reference::Stored(name) || bound.rank == Rank::Missing {
        return Ok(false);
    }
    for column in batch.columns.named(name) {
        let Some((min, max)) = column.bounds()? else { return Ok(false) };
        if reaches(Some(min), bound) || reaches(Some(max), bound) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns at least those `rows` whose field does not sort after `bound`. Each distinct value is compared once.
pub(crate) fn rows_up_to(
    name: &str,
    bound: &SortValue,
    batch: &ColumnBatch<'_>,
    rows: &RowSet,
) -> Result<RowSet, ColumnError> {
    let field = Field::read(name, batch, rows)?;
    let values = RowSet::all(field.values.len()).filtered(|n| reaches(field.values[n], bound));
    Ok(values.look_up(&field.codes))
}

fn reaches(value: Option<Value<'_>>, bound: &SortValue) -> bool {
    SortValue::of(value.map(Cell::Model), bound.descending) <= *bound
}
