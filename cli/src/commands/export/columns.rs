//! Infers the columns of an export and their types from its rows.

use std::collections::HashMap;

use serde_json::value::RawValue;
use vigil_client::row::{Row, is_number, plain};
use vigil_model::Timestamp;

/// The type that fits all values of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// 64-bit integers.
    Int,
    /// Floating-point numbers.
    Float,
    Bool,
    /// Timestamps.
    Time,
    /// Anything, as text.
    Text,
}

/// Column names and types, in order of first appearance.
#[derive(Debug, Default)]
pub(super) struct Columns {
    names: Vec<String>,
    places: HashMap<String, usize>,
    /// `None` while only nulls have been seen.
    kinds: Vec<Option<Kind>>,
}

impl Columns {
    /// Updates the columns with a row.
    pub(super) fn add(&mut self, row: &Row) {
        for (name, value) in row.columns() {
            let place = self.place(name);
            if let Some(kind) = kind(name, value) {
                self.kinds[place] = Some(self.kinds[place].map_or(kind, |known| common(known, kind)));
            }
        }
    }

    pub(super) fn len(&self) -> usize {
        self.names.len()
    }

    /// Iterates over names and types.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, Kind)> {
        let kinds = self.kinds.iter().map(|kind| kind.unwrap_or(Kind::Text));
        self.names.iter().map(String::as_str).zip(kinds)
    }

    pub(super) fn names(&self) -> &[String] {
        &self.names
    }

    fn place(&mut self, name: &str) -> usize {
        if let Some(place) = self.places.get(name) {
            return *place;
        }
        let place = self.names.len();
        self.names.push(name.to_owned());
        self.places.insert(name.to_owned(), place);
        self.kinds.push(None);
        place
    }
}

fn kind(name: &str, value: &RawValue) -> Option<Kind> {
    let text = value.get();
    Some(match text.as_bytes().first()? {
        b'n' => return None,
        b't' | b'f' => Kind::Bool,
        _ if is_number(value) && text.parse::<i64>().is_ok() => Kind::Int,
        _ if is_number(value) => Kind::Float,
        b'"' if name == "_time" && plain(value).parse::<Timestamp>().is_ok() => Kind::Time,
        _ => Kind::Text,
    })
}

fn common(a: Kind, b: Kind) -> Kind {
    match (a, b) {
        _ if a == b => a,
        (Kind::Int, Kind::Float) | (Kind::Float, Kind::Int) => Kind::Float,
        _ => Kind::Text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_gets_the_type_that_holds_all_its_values() {
        let mut columns = Columns::default();
        for line in [
            r#"{"_time":"2026-01-31T12:00:00Z","n":1,"x":1,"b":true,"m":1,"z":null}"#,
            r#"{"_time":"2026-01-31T12:00:00Z","n":2,"x":1.5,"b":false,"m":"a"}"#,
        ] {
            columns.add(&Row::parse(line.as_bytes()).expect("a row"));
        }
        let kinds: Vec<_> = columns.iter().collect();
        let expected = [
            ("_time", Kind::Time),
            ("n", Kind::Int),
            ("x", Kind::Float),
            ("b", Kind::Bool),
            ("m", Kind::Text),
            ("z", Kind::Text),
        ];
        assert_eq!(kinds, expected);
    }
}
