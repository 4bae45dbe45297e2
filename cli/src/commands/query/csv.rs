//! Writes rows as CSV or TSV, with the columns of the first page and RFC 4180 quoting.

use std::borrow::Cow;
use std::io::{self, Write};

use vigil_client::row::{Row, plain};
use vigil_ingest::typed;

/// The columns in the header row, and the cell style.
#[derive(Debug)]
pub(crate) struct Columns {
    names: Vec<String>,
    style: Style,
}

/// How cells are written.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Style {
    pub(crate) separator: u8,
    /// Whether to prefix an apostrophe to text that a spreadsheet would treat as a formula.
    pub(crate) no_formulas: bool,
}

impl Columns {
    /// Takes the columns from these rows, in order of first appearance, and writes the header.
    pub(super) fn begin(rows: &[Row], style: Style, out: &mut impl Write) -> io::Result<Columns> {
        let mut names: Vec<String> = Vec::new();
        let mut known = std::collections::HashSet::new();
        for (name, _) in rows.iter().flat_map(Row::columns) {
            if known.insert(name) {
                names.push(name.to_owned());
            }
        }
        Columns::of(names, style, out)
    }

    /// Uses the given columns and writes the header.
    pub(crate) fn of(names: Vec<String>, style: Style, out: &mut impl Write) -> io::Result<Columns> {
        if !names.is_empty() {
            write_line(names.iter().map(|name| (style.text(Cow::Borrowed(name)), false)), style.separator, out)?;
        }
        Ok(Columns { names, style })
    }

    /// Writes rows. Returns the names of columns that are not in the header.
    pub(crate) fn write(&self, rows: &[Row], out: &mut impl Write) -> io::Result<Vec<String>> {
        let mut extra_columns: Vec<String> = Vec::new();
        for row in rows {
            let cells = self
                .names
                .iter()
                .map(|name| row.get(name).map_or((Cow::Borrowed(""), false), |value| self.style.cell(value)));
            write_line(cells, self.style.separator, out)?;
            let unknown = row.columns().filter(|(name, _)| !self.names.iter().any(|known| known == name));
            for (name, _) in unknown {
                if !extra_columns.iter().any(|extra| extra == name) {
                    extra_columns.push(name.to_owned());
                }
            }
        }
        Ok(extra_columns)
    }
}

impl Style {
    /// Returns a cell's text and whether it must be quoted to avoid being read as another type. Null is an empty cell.
    fn cell(self, value: &serde_json::value::RawValue) -> (Cow<'_, str>, bool) {
        if value.get() == "null" {
            return (Cow::Borrowed(""), false);
        }
        let text = plain(value);
        if !value.get().starts_with('"') {
            return (text, false);
        }
        let misread = text.is_empty() || typed(&text).is_some();
        (self.text(text), misread)
    }

    fn text(self, text: Cow<'_, str>) -> Cow<'_, str> {
        match self.no_formulas && text.starts_with(['=', '+', '-', '@', '\t', '\r']) {
            true => Cow::Owned(format!("'{text}")),
            false => text,
        }
    }
}

fn write_line<'a>(
    cells: impl Iterator<Item = (Cow<'a, str>, bool)>,
    separator: u8,
    out: &mut impl Write,
) -> io::Result<()> {
    let mut line = Vec::new();
    vigil_model::csv::write_line(cells, separator, "\n", &mut line);
    out.write_all(&line)
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    #[test]
    fn cells_are_quoted_and_missing_ones_empty() {
        let rows: Vec<Row> =
            [r#"{"a":1,"b":"x, \"y\"\nz"}"#, r#"{"c":true,"a":null}"#, r#"{"a":"1","b":"","c":"truth"}"#]
                .iter()
                .map(|text| Row::parse(text.as_bytes()).expect("a row"))
                .collect();
        let mut out = Vec::new();
        let style = Style { separator: b',', no_formulas: false };
        let columns = Columns::begin(&rows, style, &mut out).expect("memory takes everything");
        assert_eq!(columns.write(&rows, &mut out).expect("memory takes everything"), Vec::<String>::new());
        let late = [Row::parse(br#"{"d":1}"#).expect("a row")];
        assert_eq!(columns.write(&late, &mut out).expect("memory takes everything"), ["d"]);
        expect![[r#"
            a,b,c
            1,"x, ""y""
            z",
            ,,true
            "1","",truth
            ,,
        "#]]
        .assert_eq(&String::from_utf8(out).expect("text"));
    }

    #[test]
    fn formulas_are_escaped_with_an_apostrophe_on_request() {
        let rows = [Row::parse(br#"{"a":"=cmd()","b":-1,"c":"@x","d":"-2"}"#).expect("a row")];
        let mut out = Vec::new();
        let style = Style { separator: b',', no_formulas: true };
        let columns = Columns::begin(&rows, style, &mut out).expect("memory takes everything");
        columns.write(&rows, &mut out).expect("memory takes everything");
        assert_eq!(String::from_utf8(out).expect("text"), "a,b,c,d\n'=cmd(),-1,'@x,\"'-2\"\n");
    }
}
