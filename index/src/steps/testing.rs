//! Helpers for step tests: run pipes on rows given as JSON.

use expect_test::Expect;
use vigil_query::Pipe;

use super::Steps;
use super::unpack_json::{parse, value_of};
use crate::Row;
use crate::row::Names;
use crate::scratch::Scratch;
use crate::view::View;

/// Builds a row from the members of a JSON object.
pub(crate) fn row(text: &str) -> Row {
    let scratch = Scratch::default();
    let Some(serde_json::Value::Object(members)) = parse(text) else { panic!("{text} is not an object") };
    // The map may or may not be sorted, so take the column order from the text.
    let at = |name: &str| text.find(&format!("{}:", serde_json::Value::from(name))).expect("it stands there");
    let mut members: Vec<_> = members.iter().collect();
    members.sort_by_key(|(name, _)| at(name));
    Row::new(members.into_iter().map(|(name, value)| (name.as_str().into(), value_of(&scratch, value).into())))
}

/// Formats a row as a JSON object.
pub(crate) fn json(row: &Row) -> String {
    let mut out = Vec::new();
    row.write_json(&mut out);
    String::from_utf8(out).expect("JSON is text")
}

/// Runs the pipes over one row that is given as a JSON object.
pub(crate) fn rows(pipes: &[Pipe], text: &str) -> Vec<String> {
    let scratch = Scratch::default();
    let steps = Steps::of(pipes);
    let row = row(text);
    let mut names = Names::default();
    let mut rows = Vec::new();
    steps.run(View::row(&scratch, &row), &mut |view| rows.push(json(&view.to_row(&mut names))));
    rows
}

/// Checks the rows that the pipes produce from `row`.
pub(crate) fn check(pipes: &[Pipe], row: &str, expected: Expect) {
    expected.assert_eq(&rows(pipes, row).join("\n"));
}

pub(crate) fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

pub(crate) fn pairs(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(a, b)| ((*a).to_owned(), (*b).to_owned())).collect()
}
