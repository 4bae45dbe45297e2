//! Writes lines of CSV and TSV with RFC 4180 quoting.
//!
//! The `csv` crate does not fit: it cannot force quotes on a single cell, which keeps the text `"1"` apart from the
//! number, and it quotes a line that consists of one empty cell.

/// Appends one line to `out`. A cell is quoted if its flag is set or its text requires it.
pub fn write_line(
    cells: impl IntoIterator<Item = (impl AsRef<str>, bool)>,
    separator: u8,
    line_end: &str,
    out: &mut Vec<u8>,
) {
    for (index, (cell, force_quotes)) in cells.into_iter().enumerate() {
        let cell = cell.as_ref();
        if index > 0 {
            out.push(separator);
        }
        if force_quotes || cell.contains(['"', '\n', '\r', char::from(separator)]) {
            out.push(b'"');
            out.extend_from_slice(cell.replace('"', "\"\"").as_bytes());
            out.push(b'"');
        } else {
            out.extend_from_slice(cell.as_bytes());
        }
    }
    out.extend_from_slice(line_end.as_bytes());
}
