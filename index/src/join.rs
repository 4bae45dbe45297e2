//! The `join` pipe: adds columns from another query's rows whose key fields have the same text.
//!
//! A row with several matches yields several rows, in the order of the other query. A row's non-empty columns are not
//! overwritten; use a prefix to get both. A row with a missing or empty key field has no match.

use std::collections::BTreeMap;

use vigil_query::Join;
use vigil_query::common::{Sites, column_name};

use crate::row::Names;
use crate::scratch::Scratch;
use crate::table::BoundedRows;
use crate::value::Cell;
use crate::view::View;
use crate::{Row, Supervisor};

pub(crate) fn run(
    rows: Vec<Row>,
    join: &Join,
    others: &[Row],
    sites: &Sites,
    supervisor: &Supervisor,
) -> (Vec<Row>, Option<String>) {
    let mut scratch = Scratch::default().with_sites(sites);
    let mut partners: BTreeMap<Vec<String>, Vec<&Row>> = BTreeMap::new();
    for other in others.iter().take_while(|_| !supervisor.is_stopped()) {
        if let Some(key) = key(&View::row(&scratch, other), &join.by) {
            partners.entry(key).or_default().push(other);
        }
        scratch.reset();
    }
    let mut names = Names::default();
    let mut held = BoundedRows::new(supervisor).with_room_for(rows.len());
    for row in rows {
        match key(&View::row(&scratch, &row), &join.by).and_then(|key| partners.get(&key)) {
            None if join.inner => {}
            None => held.push(|| row),
            Some(others) => {
                others.iter().for_each(|other| held.push(|| joined(&scratch, &row, join, other).to_row(&mut names)));
            }
        }
        scratch.reset();
        if held.is_short() {
            break;
        }
    }
    held.into_rows()
}

fn key(row: &View<'_>, by: &[String]) -> Option<Vec<String>> {
    let text = |name: &String| row.text(name).map(str::to_owned).filter(|text| !text.is_empty());
    by.iter().map(text).collect()
}

fn joined<'a>(scratch: &'a Scratch, row: &'a Row, join: &Join, other: &'a Row) -> View<'a> {
    let mut view = View::row(scratch, row);
    for (name, value) in other.columns().filter(|(name, _)| !join.by.iter().any(|by| column_name(by) == *name)) {
        let name = if join.prefix.is_empty() { name } else { scratch.text(&format!("{}{name}", join.prefix)) };
        if !view.has(name) {
            view.set(name, Cell::Owned(value));
        }
    }
    view
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use vigil_query::{Filter, Query, TimeRange};

    use super::*;
    use crate::steps::testing::{json, row};

    fn check(inner: bool, prefix: &str, expected: Expect) {
        let query = Query { time: TimeRange::ALL, filter: Filter::All, pipes: Vec::new() };
        let join = Join { by: vec!["user".into()], query: Box::new(query), inner, prefix: prefix.into() };
        let rows = [r#"{"user":"ann","n":1}"#, r#"{"user":7,"n":null}"#, r#"{"user":"bob"}"#, r#"{"n":4}"#].map(row);
        let others =
            [r#"{"user":"7","n":2}"#, r#"{"user":"ann","n":3,"m":1}"#, r#"{"user":"ann","m":2}"#, r#"{"m":5}"#];
        let (rows, reason) = run(rows.to_vec(), &join, &others.map(row), &Sites::default(), &Supervisor::default());
        assert_eq!(reason, None);
        expected.assert_eq(&rows.iter().map(json).collect::<Vec<_>>().join("\n"));
    }

    #[test]
    fn rows_are_joined_by_key() {
        check(
            false,
            "",
            expect![[r#"
                {"user":"ann","n":1,"m":1}
                {"user":"ann","n":1,"m":2}
                {"user":7,"n":2}
                {"user":"bob"}
                {"n":4}"#]],
        );
        check(
            true,
            "o.",
            expect![[r#"
                {"user":"ann","n":1,"o.n":3,"o.m":1}
                {"user":"ann","n":1,"o.m":2}
                {"user":7,"n":null,"o.n":2}"#]],
        );
    }
}
