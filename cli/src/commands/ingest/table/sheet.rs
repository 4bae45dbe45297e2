//! Converts one sheet of a workbook to CSV. Header rows and time columns are then detected as for any other table.

use std::io::{self, Read, Seek};

use calamine::{Cell, Data, DataRef, ExcelDateTime, Range, Reader, SheetVisible, Xlsx};
use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, Pipeline};
use vigil_model::Class;

/// Bytes of a sheet that show whether its rows have times.
const SAMPLE_BYTES: usize = 64 * 1024;

/// Empty cells in the rectangle around the content of a sheet. They take memory, but no room in the file.
const EMPTY_CELLS_MAX: u64 = 30_000_000;
/// Bytes of text in the cells of a sheet. The file stores a repeated text only once.
const TEXT_BYTES_MAX: usize = 512 * 1024 * 1024;

/// The sheet that is read.
#[derive(Default)]
pub(crate) struct Sheet {
    pub(crate) csv: Vec<u8>,
    /// Tells the user which other sheets are left out.
    pub(crate) note: Option<String>,
}

/// How likely a sheet holds the events, rather than a cover, a summary or a legend. Earlier fields count first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_visible: bool,
    has_times: bool,
    cells: usize,
}

/// Returns the sheet named `wanted`, or else the one that ranks best. Returns `None` if the file is not a workbook.
pub(super) fn read(file: impl Read + Seek, wanted: Option<&str>) -> io::Result<Option<Sheet>> {
    let Ok(mut book) = Xlsx::new(file) else { return Ok(None) };
    let mut candidates = book.sheets_metadata().to_vec();
    if let Some(wanted) = wanted {
        candidates.retain(|sheet| sheet.name == wanted);
        if candidates.is_empty() {
            return Err(io::Error::other(format!("it has no sheet {wanted:?}, only {:?}", book.sheet_names())));
        }
    }
    let mut filled = Vec::new();
    let mut best: Option<(Rank, &str, Vec<u8>)> = None;
    for sheet in candidates.iter().filter(|sheet| sheet.typ == calamine::SheetType::WorkSheet) {
        let cells = read_cells(&mut book, &sheet.name)?;
        if cells.is_empty() {
            continue;
        }
        filled.push(sheet.name.as_str());
        let csv = text(&cells);
        let rank = Rank {
            is_visible: sheet.visible == SheetVisible::Visible,
            has_times: has_times(&csv),
            cells: cells.used_cells().count(),
        };
        if best.as_ref().is_none_or(|(best, ..)| rank > *best) {
            best = Some((rank, &sheet.name, csv));
        }
    }
    let Some((_, name, csv)) = best else { return Ok(Some(Sheet::default())) };
    filled.retain(|other| *other != name);
    let note = format!("reading the sheet {name:?}, not {filled:?}; `vigil ingest --sheet` names another");
    Ok(Some(Sheet { csv, note: (!filled.is_empty()).then_some(note) }))
}

fn read_cells(book: &mut Xlsx<impl Read + Seek>, sheet: &str) -> io::Result<Range<Data>> {
    let mut reader = book.worksheet_cells_reader(sheet).map_err(io::Error::other)?;
    let mut cells = Vec::new();
    let mut text_bytes = 0;
    while let Some(cell) = reader.next_cell().map_err(io::Error::other)? {
        text_bytes += match cell.get_value() {
            DataRef::SharedString(text) => text.len(),
            DataRef::String(text) => text.len(),
            _ => 0,
        };
        if text_bytes > TEXT_BYTES_MAX {
            let why = format!("the sheet {sheet:?} has over {TEXT_BYTES_MAX} bytes of text; save it as CSV");
            return Err(io::Error::other(why));
        }
        if *cell.get_value() != DataRef::Empty {
            cells.push(Cell::new(cell.get_position(), Data::from(cell.get_value().clone())));
        }
    }
    let extent = |axis: fn((u32, u32)) -> u32| {
        let positions = || cells.iter().map(|cell| u64::from(axis(cell.get_position())));
        positions().max().zip(positions().min()).map_or(0, |(last, first)| last - first + 1)
    };
    let area = extent(|(row, _)| row).saturating_mul(extent(|(_, column)| column));
    if area > cells.len() as u64 + EMPTY_CELLS_MAX {
        let why = format!("the sheet {sheet:?} spans over {EMPTY_CELLS_MAX} empty cells; save it as CSV");
        return Err(io::Error::other(why));
    }
    Range::from_sparse(cells).map_err(io::Error::other)
}

/// Whether most rows have a time. A cover may have a single date.
fn has_times(csv: &[u8]) -> bool {
    let config = DecoderConfig { format: Format::Csv, pipeline: Pipeline::none(), ..DecoderConfig::default() };
    let mut decoder = Decoder::new(config);
    let mut batch = Batch::new(Class::Logs);
    let now = vigil_runtime::now();
    decoder.feed(&csv[..csv.len().min(SAMPLE_BYTES)], now, &mut batch);
    decoder.finish(now, &mut batch);
    let timed = batch.accepted() - batch.time_assumed();
    timed > batch.time_assumed().max(1)
}

fn text(sheet: &Range<Data>) -> Vec<u8> {
    // Midnight counts as a time, not a plain date, if other cells of its column have a time.
    let is_date = |n| sheet.rows().filter_map(|row| time(row.get(n)?)).all(|time| time.as_f64().fract() == 0.0);
    let dates: Vec<bool> = (0..sheet.width()).map(is_date).collect();
    let mut text = Vec::new();
    for row in sheet.rows() {
        let cells = row.iter().zip(&dates).map(|(cell, is_date)| csv_cell(cell, *is_date));
        vigil_model::csv::write_line(cells, b',', "\n", &mut text);
    }
    text
}

fn time(cell: &Data) -> Option<&ExcelDateTime> {
    match cell {
        Data::DateTime(time) if time.is_datetime() => Some(time),
        _ => None,
    }
}

/// Returns a cell's text and whether it must be quoted. `is_date` says that its column holds only dates.
fn csv_cell(cell: &Data, is_date: bool) -> (String, bool) {
    let text = match cell {
        Data::Empty => String::new(),
        Data::Int(number) => number.to_string(),
        Data::Float(number) => number.to_string(),
        Data::Bool(flag) => flag.to_string(),
        Data::DateTime(time) if time.is_datetime() => {
            let (year, month, day, hour, minute, second, milli) = time.to_ymd_hms_milli();
            let date = format!("{year:04}-{month:02}-{day:02}");
            let time_of_day = format!("{hour:02}:{minute:02}:{second:02}.{milli:03}");
            // Days are counted from 1, so a smaller value is a time of day.
            match (time.as_f64() < 1.0, is_date) {
                (true, _) => time_of_day,
                (false, true) => date,
                (false, false) => format!("{date} {time_of_day}"),
            }
        }
        other => return (other.to_string(), true),
    };
    (text, false)
}

#[cfg(test)]
mod tests {
    use calamine::{Cell, ExcelDateTimeType};

    use super::*;

    #[test]
    fn the_table_of_events_is_preferred_to_a_cover_and_a_longer_legend() {
        let mut book = rust_xlsxwriter::Workbook::new();
        let sheets = [
            ("Cover", vec![["Report", "Line 4"], ["Created", "2026-03-05"]]),
            ("Data", vec![["Date", "Code"], ["2026-03-03", "a"], ["2026-03-04", "b"]]),
            ("Legend", vec![["code", "meaning"]; 9]),
        ];
        for (name, rows) in sheets {
            book.add_worksheet().set_name(name).unwrap().write_row_matrix(0, 0, rows).unwrap();
        }
        let bytes = book.save_to_buffer().unwrap();
        let read = |wanted| read(io::Cursor::new(&bytes), wanted).map(Option::unwrap);

        let chosen = read(None).unwrap();
        assert!(chosen.csv.starts_with(b"\"Date\""));
        assert!(chosen.note.unwrap().contains(r#""Data", not ["Cover", "Legend"]"#));
        assert!(read(Some("Legend")).unwrap().csv.starts_with(b"\"code\""));
        assert!(read(Some("Daten")).is_err_and(|error| error.to_string().contains("\"Data\"")));
    }

    #[test]
    fn dates_and_times_of_day_may_have_columns_of_their_own() {
        let time = |serial| Data::DateTime(ExcelDateTime::new(serial, ExcelDateTimeType::DateTime, false));
        let rows = [[46_380.0, 0.75, 46_380.5], [46_381.0, 0.0, 46_381.0]];
        let cells =
            rows.iter().zip(0..).flat_map(|(row, y)| row.iter().zip(0..).map(move |(serial, x)| (y, x, *serial)));
        let sheet = Range::from_sparse(cells.map(|(y, x, serial)| Cell::new((y, x), time(serial))).collect())
            .expect("a small sheet");
        let text = String::from_utf8(text(&sheet)).expect("text");
        assert_eq!(
            text,
            "2026-12-24,18:00:00.000,2026-12-24 12:00:00.000\n2026-12-25,00:00:00.000,2026-12-25 00:00:00.000\n"
        );
    }
}
