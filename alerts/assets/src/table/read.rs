//! Reads the rows of a table as edits, and reports each problem with its line.

use std::collections::BTreeMap;

use csv::StringRecord;
use encoding_rs::{Encoding, WINDOWS_1252};

use super::header::{Header, reader};
use super::unescaped;
use crate::asset::{LIST_SEPARATORS, network, quoted};
use crate::entry::Digest;
use crate::limits::{ASSETS_MAX, FILE_ERRORS_MAX, ROW_BYTES_MAX};
use crate::{AssetError, Edit, Kind};

/// The content of a file. It must not be imported if it has errors.
#[derive(Debug, Default)]
pub struct Table {
    pub edits: Vec<Edit>,
    /// The first problems, each with its line.
    pub errors: Vec<(usize, Problem)>,
    pub error_count: usize,
    /// What was assumed or left out.
    pub warnings: Vec<String>,
}

/// What is wrong with a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    #[error("this is not a text file; save the sheet as CSV")]
    NotText,
    #[error("the text is damaged or mixes encodings; save the file as UTF-8")]
    Encoding,
    #[error("no header row has a column `name`; the other columns are kind, aliases, owner, criticality and tags")]
    NoHeader,
    #[error("there are no assets below the header")]
    NoRows,
    #[error("a file has at most {ASSETS_MAX} assets")]
    TooManyRows,
    #[error("a row has at most {ROW_BYTES_MAX} bytes")]
    RowTooLong,
    #[error("a cell begins with a quote, but does not end with one")]
    UnclosedQuote,
    #[error("the row has more cells than the header; put quotes around a cell that contains {0:?}")]
    TooManyCells(char),
    #[error("{kind} `{name}` is also on line {line}, with other values")]
    Duplicate { kind: Kind, name: String, line: usize },
    #[error(transparent)]
    Value(#[from] AssetError),
}

/// Reads a file. With `kind`, all assets are of that kind, whatever a column says.
pub fn read(bytes: &[u8], kind: Option<Kind>) -> Table {
    let mut table = Table::default();
    let Some(text) = table.decode(bytes) else { return table };
    if let Some(lines_above) = text.lines().position(|line| line.len() > ROW_BYTES_MAX) {
        table.refuse(lines_above + 1, Problem::RowTooLong);
        return table;
    }
    let Some(mut header) = Header::find(&text) else {
        table.refuse(1, Problem::NoHeader);
        return table;
    };
    if kind.is_some() {
        header.kind = None;
    } else if header.kind.is_none() {
        table.warnings.push(format!("there is no column `kind`, so each row is taken as a {}", header.usual_kind()));
    }
    table.read_rows(&text, &header, kind.unwrap_or(header.usual_kind()));
    let ignored = header.ignored(&table.edits.iter().map(Edit::kind).collect());
    if !ignored.is_empty() && !table.edits.is_empty() {
        table.warnings.push(format!("these columns are ignored: {}", ignored.join(", ")));
    }
    if table.edits.is_empty() && table.errors.is_empty() {
        table.refuse(header.lines_above + 1, Problem::NoRows);
    }
    table
}

impl Table {
    fn refuse(&mut self, line: usize, problem: Problem) {
        self.error_count += 1;
        if self.errors.len() < FILE_ERRORS_MAX {
            self.errors.push((line, problem));
        }
    }

    /// Returns the text with `\n` as the only line ending.
    fn decode(&mut self, bytes: &[u8]) -> Option<String> {
        let (encoding, mark_bytes) = Encoding::for_bom(bytes).unwrap_or((encoding_rs::UTF_8, 0));
        let (mut text, mut is_damaged) = encoding.decode_without_bom_handling(&bytes[mark_bytes..]);
        let is_plain_or_lost = |letter: char| letter.is_ascii() || letter == char::REPLACEMENT_CHARACTER;
        if is_damaged && mark_bytes == 0 && text.chars().all(is_plain_or_lost) {
            (text, is_damaged) = WINDOWS_1252.decode_without_bom_handling(bytes);
            self.warnings.push("the file is not UTF-8, and was read as Windows-1252".to_owned());
        }
        if text.contains('\0') {
            self.refuse(1, Problem::NotText);
            return None;
        }
        let text = text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace('\r', "\n");
        if is_damaged {
            let lines_above = text.lines().take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count();
            self.refuse(lines_above + 1, Problem::Encoding);
            return None;
        }
        Some(text)
    }

    fn read_rows(&mut self, text: &str, header: &Header, usual_kind: Kind) {
        let below: String = text.split_inclusive('\n').skip(header.lines_above + 1).collect();
        let malformed = first_malformed_row(below.as_bytes(), header.separator);
        // From there on, nobody can tell where the rows are.
        let sound = &below[..malformed.as_ref().map_or(below.len(), |row| row.start)];
        let mut comments = 0;
        // The line and the position among the edits of each asset.
        let mut seen: BTreeMap<Digest, (usize, usize)> = BTreeMap::new();
        for record in reader(sound, header.separator).into_records().flatten() {
            let line = header.lines_above + 1 + line_of(&record, &below);
            let is_comment = record.get(0).is_some_and(|cell| cell.starts_with("# "));
            comments += usize::from(is_comment);
            if is_comment || is_filler(&record, header) {
                continue;
            }
            if self.edits.len() == ASSETS_MAX {
                return self.refuse(line, Problem::TooManyRows);
            }
            let edit = match edit_of(&record, header, usual_kind) {
                Ok(edit) => edit,
                Err(problem) => {
                    self.refuse(line, problem);
                    continue;
                }
            };
            let id = Digest::of_asset(edit.kind, &edit.name);
            let (first_line, position) = *seen.entry(id).or_insert((line, self.edits.len()));
            match self.edits.get(position) {
                None => self.edits.push(edit),
                Some(first) if *first == Edit { name: first.name.clone(), ..edit.clone() } => {}
                Some(_) => {
                    let name = quoted(&edit.name);
                    self.refuse(line, Problem::Duplicate { kind: edit.kind, name, line: first_line });
                }
            }
        }
        if let Some(MalformedRow { at, problem, .. }) = malformed {
            self.refuse(header.lines_above + 1 + below[..at].split('\n').count(), problem);
        }
        if comments > 0 {
            self.warnings.push(format!("rows that begin with `# ` are skipped as comments: {comments}"));
        }
    }
}

/// A row that the parser must not see.
struct MalformedRow {
    /// The offsets of the row and of its problem.
    start: usize,
    at: usize,
    problem: Problem,
}

/// Finds the first row that is too long, or has a cell that begins with a quote and does not end with one. The parser
/// would take all rows up to the next quote as a part of that cell.
fn first_malformed_row(text: &[u8], separator: u8) -> Option<MalformedRow> {
    let ends_cell = |byte: &u8| *byte == separator || *byte == b'\n';
    let offset = |rest: &[u8]| text.len() - rest.len();
    let mut start = 0;
    let mut rest = text;
    while !rest.is_empty() {
        if let Some(quoted) = rest.strip_prefix(b"\"") {
            let is_at_end = |after: &&[u8]| after.iter().find(|byte| **byte != b' ').is_none_or(ends_cell);
            let Some(after) = after_closing_quote(quoted).filter(is_at_end) else {
                return Some(MalformedRow { start, at: offset(rest), problem: Problem::UnclosedQuote });
            };
            rest = after;
        }
        if offset(rest) - start > ROW_BYTES_MAX {
            return Some(MalformedRow { start, at: start, problem: Problem::RowTooLong });
        }
        let cell;
        (cell, rest) = rest.split_at(rest.iter().position(ends_cell)? + 1);
        if cell.ends_with(b"\n") {
            start = offset(rest);
        }
    }
    None
}

fn after_closing_quote(mut text: &[u8]) -> Option<&[u8]> {
    loop {
        text = &text[text.iter().position(|byte| *byte == b'"')? + 1..];
        let Some(after_doubled) = text.strip_prefix(b"\"") else { return Some(text) };
        text = after_doubled;
    }
}

/// The parser counts the empty lines above a record as a part of it.
fn line_of(record: &StringRecord, text: &str) -> usize {
    let Some(position) = record.position() else { return 0 };
    let empty_lines = text.as_bytes()[position.byte() as usize..].iter().take_while(|byte| **byte == b'\n').count();
    position.line() as usize + empty_lines
}

/// Whether a row is empty, or the header once more.
fn is_filler(record: &StringRecord, header: &Header) -> bool {
    record.iter().all(str::is_empty) || record.iter().eq(header.titles.iter().map(String::as_str))
}

/// An empty cell removes a value, and one that a short row lacks leaves it.
fn edit_of(record: &StringRecord, header: &Header, usual_kind: Kind) -> Result<Edit, Problem> {
    if record.iter().skip(header.titles.len()).any(|cell| !cell.is_empty()) {
        return Err(Problem::TooManyCells(char::from(header.separator)));
    }
    let cell = |column: usize| record.get(column).map(unescaped);
    let list = |columns: &[usize]| {
        let cells: Vec<&str> = columns.iter().filter_map(|column| cell(*column)).collect();
        (!cells.is_empty()).then(|| cells.into_iter().flat_map(|cell| cell.split(LIST_SEPARATORS)))
    };
    let kind = match header.kind {
        Some(column) => cell(column).unwrap_or_default().parse()?,
        None => usual_kind,
    };
    let mut edit = Edit::new(kind, cell(header.name).unwrap_or_default())?;
    if let Some(owner) = header.owner.and_then(cell) {
        edit.set_owner(owner)?;
    }
    if let Some(criticality) = header.criticality.and_then(cell) {
        edit.set_criticality(criticality)?;
    }
    let mut columns = header.aliases_of(kind);
    let has_address = list(&columns).into_iter().flatten().flat_map(split_addresses).any(|it| network(it).is_some());
    if !has_address {
        columns.extend(&header.networks);
    }
    if let Some(aliases) = list(&columns) {
        edit.set_aliases(aliases.flat_map(split_addresses))?;
    }
    if let Some(tags) = list(&header.tags) {
        edit.set_tags(tags)?;
    }
    Ok(edit)
}

/// A space separates addresses, but is a part of a name.
fn split_addresses(text: &str) -> Vec<&str> {
    let words: Vec<&str> = text.split_whitespace().collect();
    if words.iter().all(|word| network(word).is_some()) { words } else { vec![text] }
}
