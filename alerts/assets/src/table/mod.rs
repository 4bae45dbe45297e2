//! Reads and writes the inventory as CSV.

mod header;
mod read;
#[cfg(test)]
mod tests;

pub use read::{Problem, Table, read};

use crate::Asset;

/// A spreadsheet runs a cell that begins with one of these, except for the apostrophe, which prevents that.
const FORMULA_STARTS: [char; 5] = ['=', '+', '-', '@', '\''];

/// Writes assets as [`read`] reads them. Excel needs the byte order mark to take the file as UTF-8.
pub fn write(assets: impl Iterator<Item = Asset>) -> Vec<u8> {
    let mut out = "\u{feff}kind,name,aliases,owner,criticality,tags\r\n".as_bytes().to_vec();
    for asset in assets {
        let criticality = asset.criticality.map_or("", |criticality| criticality.name());
        let aliases = asset.aliases.join(", ");
        let tags = asset.tags.join(", ");
        let cells = [asset.kind.name(), &asset.name, &aliases, &asset.owner, criticality, &tags];
        vigil_model::csv::write_line(cells.map(|cell| (escaped(cell), false)), b',', "\r\n", &mut out);
    }
    out
}

fn escaped(cell: &str) -> String {
    if cell.starts_with(FORMULA_STARTS) { format!("'{cell}") } else { cell.to_owned() }
}

fn unescaped(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|rest| rest.starts_with(FORMULA_STARTS)).unwrap_or(cell)
}
