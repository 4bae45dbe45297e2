//! Infers the layout of a table from its first rows.
//!
//! Cells are separated by commas, semicolons, tabs or bars, or by spaces if the first row names a time column. Titles
//! above the header row, `sep=;` and `#TYPE` are no rows, and PostgreSQL's `csvlog` is recognised without a header. The
//! time comes from `_time`, else the configured field, else the first timestamp column, or a date column with a
//! time-of-day column. A totals row gets the arrival time.

use std::borrow::Cow;
use std::collections::BTreeSet;

use vigil_model::{Timestamp, Value, roles};

use super::cells::{Cell, cells, grouped_with_point, local_number, number_with_comma, scientific, typed};
use super::serial;
use crate::time::SourceZone;
use crate::time::order::Evidence;
use crate::time::prefix::{Clock, DateOrder, time_of_day};

/// Cell separators, in order of preference.
pub(super) const SEPARATORS: [u8; 4] = *b"\t;|,";
/// Known tables without a header: minimum column count, the identifying column, its possible values, and the column
/// names.
const UNNAMED: [(usize, usize, &[&str], &[&str]); 1] = [(
    23,
    11,
    &["LOG", "ERROR", "FATAL", "PANIC", "WARNING", "NOTICE", "INFO", "DEBUG"],
    &[
        "timestamp",
        "user.name",
        "postgresql.database",
        "process.pid",
        "source.address",
        "postgresql.session_id",
        "postgresql.session_line",
        "postgresql.command_tag",
        "postgresql.session_start",
        "postgresql.virtual_transaction_id",
        "postgresql.transaction_id",
        "log.level",
        "event.code",
        "message",
        "postgresql.detail",
        "postgresql.hint",
        "postgresql.internal_query",
        "postgresql.internal_query_position",
        "postgresql.context",
        "postgresql.query",
        "postgresql.query_position",
        "postgresql.location",
        "postgresql.application_name",
        "postgresql.backend_type",
        "postgresql.leader_pid",
        "postgresql.query_id",
    ],
)];

/// The layout of a table.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    /// The text above the header row, until an event has taken it.
    pub(super) preamble: Option<String>,
    pub(super) separator: u8,
    pub(super) columns: Vec<String>,
    /// The time column, or the date and time-of-day columns.
    pub(super) time: Vec<usize>,
    /// Whether the date is a spreadsheet's count of days.
    pub(super) serial_dates: bool,
    pub(super) order: DateOrder,
    pub(super) decimal_comma: bool,
    /// The decimal mark of each column, if its cells prove it. The other mark then separates thousands.
    marks: Vec<Option<char>>,
    /// Whether Vigil wrote the table.
    own: bool,
    /// Whether every cell is quoted, so that quotes do not indicate strings.
    pub(super) quoted: bool,
    /// Whether the table has a header row.
    pub(super) named: bool,
}

/// The kind of a column's cells.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Timestamp,
    Date,
    TimeOfDay,
    Other,
}

impl Layout {
    /// Returns the layout of a table and the index of its first event row.
    pub(crate) fn of(rows: &[&str], time_field: Option<&str>, now: Timestamp) -> (Layout, usize) {
        let declared = declared_separator(rows);
        let skipped = rows.iter().take_while(|row| row.starts_with("#TYPE ")).count() + usize::from(declared.is_some());
        let separator = separator(rows);
        let split: Vec<Vec<Cell<'_>>> = rows.iter().map(|row| cells(row, separator)).collect();
        let width = width(&split);
        let is_timed =
            |row: &[Cell<'_>]| row.iter().any(|cell| kind(std::iter::once(cell.text.as_ref()), now) == Kind::Timestamp);
        // Title rows above the header may have as many cells, but most are empty.
        let is_head = |row: &Vec<Cell<'_>>| {
            let full = row.iter().filter(|cell| !cell.text.is_empty()).count();
            (width - 1..=width).contains(&row.len()) && (2 * full >= row.len() || is_timed(row))
        };
        let head = split.iter().skip(skipped).position(is_head).map_or(skipped.min(rows.len() - 1), |n| n + skipped);
        let preamble = (skipped < head).then(|| rows[skipped..head].join("\n"));
        let named = !is_timed(&split[head]);
        let columns = if named { names(&split[head]) } else { usual_names(&split[head]) };
        let first = if named { head + 1 } else { head };
        let events = &split[first..];
        let time = time_columns(&columns, events, time_field, now);
        let may_be_serial = time_field.is_some() || time.is_empty() && columns.iter().all(|name| name != "_time");
        let serial = if may_be_serial { serial_columns(&columns, events, time_field) } else { None };
        let serial_dates = serial.is_some();
        let time = serial.unwrap_or(time);
        let order = match time.first() {
            Some(n) => DateOrder::of(column(events, *n), now).0,
            None => DateOrder::default(),
        };
        // In Vigil's own tables, quotes distinguish strings from numbers.
        let mut full = events.iter().flatten().filter(|cell| cell.quoted || !cell.text.is_empty());
        let own = columns.iter().any(|name| name == "_time");
        let quoted = full.all(|cell| cell.quoted) && !own;
        let decimal_comma = separator != b','
            && events.iter().flatten().any(|cell| (quoted || !cell.quoted) && number_with_comma(&cell.text).is_some());
        let marks = (0..columns.len()).map(|n| decimal_mark(column(events, n), decimal_comma)).collect();
        (
            Layout {
                preamble,
                separator,
                columns,
                time,
                serial_dates,
                order,
                decimal_comma,
                marks,
                own,
                quoted,
                named,
            },
            first,
        )
    }

    /// Returns what a row's date shows about the order of day and month.
    pub(super) fn evidence(&self, row: &[Cell<'_>]) -> Option<Evidence> {
        Evidence::of(&row.get(*self.time.first()?)?.text)
    }

    /// Returns the typed value of a cell in column `n`, or `None` if it is a string.
    pub(super) fn value(&self, n: usize, cell: &Cell<'_>) -> Option<Value<'static>> {
        let text = cell.text.as_ref();
        let bare = !cell.quoted || self.quoted;
        let plain = || bare.then(|| typed(text)).flatten();
        // A cell that contains the separator must be quoted, so its quotes do not make it a string.
        if self.own && !self.decimal_comma || !bare && !text.as_bytes().contains(&self.separator) {
            return plain();
        }
        let local = self.marks.get(n).copied().flatten().and_then(|mark| local_number(text, mark));
        local
            .or_else(plain)
            .or_else(|| if self.decimal_comma { number_with_comma(text) } else { grouped_with_point(text) })
            .or_else(|| if self.own { None } else { scientific(text) })
    }

    /// Whether a cell of the row looks like a number but stays a string.
    pub(super) fn has_doubtful_number(&self, row: &[Cell<'_>]) -> bool {
        let is_number = |cell: &Cell<'_>| [',', '.'].into_iter().any(|mark| local_number(&cell.text, mark).is_some());
        let mut with_comma = row.iter().enumerate().filter(|(_, cell)| cell.text.contains(','));
        !self.own && with_comma.any(|(n, cell)| is_number(cell) && self.value(n, cell).is_none())
    }

    /// Whether a row on its own looks like the header of a table with a time column.
    pub(crate) fn is_header(row: &str) -> bool {
        // Other words between spaces are rather a sentence, which must not wait for a second line.
        let has_spaces = row.get(.."date time ".len()).is_some_and(|start| start.eq_ignore_ascii_case("date time "));
        let names = cells(row, if has_spaces { b' ' } else { separator(&[row]) });
        let is_name = |cell: &Cell<'_>| cell.text.starts_with(char::is_alphabetic) && !cell.text.contains(['=', ':']);
        let is_prose = row.contains(", ") || row.contains("; ");
        !is_prose
            && names.len() > 2
            && names.iter().all(is_name)
            && names.iter().any(|cell| serial::is_time_name(&cell.text))
    }

    /// Whether these rows are unmistakably a table: a header, then rows with as many cells, each with a time.
    pub(crate) fn is_certain(rows: &[&str], now: Timestamp) -> bool {
        if rows.len() < 2 {
            return false;
        }
        let (layout, first) = Layout::of(rows, None, now);
        let is_name =
            |name: &String| name.starts_with(|first: char| first.is_alphabetic() || first == '_') && name.len() < 64;
        let fits = |row: &&&str| cells(row, layout.separator).len() == layout.columns.len();
        let below = &rows[first.min(rows.len())..];
        let fitting = below.iter().filter(fits).count();
        layout.columns.len() > 2
            && layout.columns.iter().all(is_name)
            && !layout.columns.iter().any(|name| name.contains(['=', ':', '[']))
            && !layout.time.is_empty()
            && layout.named
            && 5 * fitting >= 4 * below.len().max(1)
            && (layout.separator != b' ' || fitting == below.len())
    }
}

/// Infers a column's decimal mark. `decimal_comma` is whether any cell of the table has one.
fn decimal_mark<'t>(mut texts: impl Iterator<Item = &'t str> + Clone, decimal_comma: bool) -> Option<char> {
    let has_point = |text: &str| text.contains('.') && text.parse::<f64>().is_ok() && local_number(text, ',').is_none();
    if texts.clone().any(|text| grouped_with_point(text).is_some()) {
        return Some('.');
    }
    (decimal_comma && !texts.any(has_point)).then_some(',')
}

/// Reads a first row such as `sep=;`, by which Excel states its separator.
pub(crate) fn declared_separator(rows: &[&str]) -> Option<u8> {
    rows.first()?.trim_start_matches('\u{feff}').strip_prefix("sep=")?.bytes().next().filter(u8::is_ascii)
}

/// Returns the declared separator, or the one that yields the most cells in rows of equal width.
pub(super) fn separator(rows: &[&str]) -> u8 {
    if let Some(declared) = declared_separator(rows) {
        return declared;
    }
    if let [header, first, ..] = rows
        && are_separated_by_spaces(header, first)
    {
        return b' ';
    }
    let cells_of = |separator: &u8| {
        let split: Vec<Vec<Cell<'_>>> = rows.iter().map(|row| cells(row, *separator)).collect();
        let width = width(&split);
        split.iter().filter(|row| row.len() == width).count() * (width - 1)
    };
    // On a tie, prefer the first.
    let best = SEPARATORS.iter().rev().max_by_key(|separator| cells_of(separator)).copied();
    best.filter(|best| cells_of(best) > 0).unwrap_or(b',')
}

/// Whether a line names the columns of the next one. Any sentence has spaces, so times must stand below their names.
/// Only these two lines count, so that detection and parsing agree although they sample different numbers of rows.
fn are_separated_by_spaces(header: &str, first: &str) -> bool {
    let (names, values) = (cells(header, b' '), cells(first, b' '));
    let is_name =
        |name: &Cell<'_>| name.text.chars().all(|letter| letter.is_alphanumeric() || "_-.()".contains(letter));
    // A message has spaces of its own.
    let is_message = |name: &Cell<'_>| roles::MESSAGE.iter().any(|known| name.text.eq_ignore_ascii_case(known));
    if names.len() < 3 || names.len() != values.len() || !names.iter().all(is_name) || names.iter().any(is_message) {
        return false;
    }
    let times = names.iter().zip(&values).filter(|(name, _)| serial::is_time_name(&name.text));
    let mut times = times.map(|(_, value)| &value.text);
    let has_time_of_day = times.clone().any(|time| time.contains(':'));
    let has_date = times.clone().any(|time| !time.contains(':') || time.contains('T'));
    has_time_of_day && has_date && times.all(|time| time.starts_with(|first: char| first.is_ascii_digit()))
}

/// Returns the typical number of cells per row.
fn width(rows: &[Vec<Cell<'_>>]) -> usize {
    let count = |width: usize| rows.iter().filter(|row| row.len() == width).count();
    rows.iter().map(Vec::len).max_by_key(|width| count(*width) * (width - 1)).unwrap_or(1)
}

/// Returns the column names of a header row, numbering empty and duplicate ones.
fn names(row: &[Cell<'_>]) -> Vec<String> {
    let mut names: Vec<String> = Vec::with_capacity(row.len());
    let mut known = BTreeSet::new();
    for (n, cell) in row.iter().enumerate() {
        let name = cell.text.trim_start_matches('\u{feff}').trim();
        let name = if name.is_empty() { Cow::Owned(format!("column {}", n + 1)) } else { name.into() };
        let name = if known.contains(&*name) { format!("{name} {}", n + 1) } else { name.into_owned() };
        known.insert(name.clone());
        names.push(name);
    }
    names
}

fn usual_names(row: &[Cell<'_>]) -> Vec<String> {
    let known = UNNAMED.iter().find(|(width, n, words, _)| {
        row.len() >= *width && row.get(*n).is_some_and(|cell| words.iter().any(|word| cell.text.starts_with(word)))
    });
    let name = |n: usize| known.and_then(|(_, _, _, names)| names.get(n)).map(|name| (*name).to_owned());
    (0..row.len()).map(|n| name(n).unwrap_or_else(|| format!("column {}", n + 1))).collect()
}

fn column<'t>(rows: &'t [Vec<Cell<'_>>], n: usize) -> impl Iterator<Item = &'t str> + Clone {
    rows.iter().filter_map(move |row| Some(row.get(n)?.text.as_ref())).filter(|text| !text.is_empty())
}

/// Returns the time columns: the configured one, else the first with timestamps, else date and time of day, else a date
/// alone.
fn time_columns(columns: &[String], rows: &[Vec<Cell<'_>>], time_field: Option<&str>, now: Timestamp) -> Vec<usize> {
    if let Some(named) = time_field {
        let named = columns.iter().position(|name| name == named);
        let is = |n: &usize, wanted: Kind| kind(column(rows, *n), now) == wanted;
        let other = |wanted: Kind| (0..columns.len()).find(|n| is(n, wanted));
        // Naming the date or the time-of-day column selects the other too.
        return match named {
            Some(date) if is(&date, Kind::Date) => named.into_iter().chain(other(Kind::TimeOfDay)).collect(),
            Some(time) if is(&time, Kind::TimeOfDay) => other(Kind::Date).into_iter().chain(named).collect(),
            _ => named.into_iter().collect(),
        };
    }
    if columns.iter().any(|name| name == "_time") {
        // In Vigil's own tables the event time is found by this name.
        return Vec::new();
    }
    let kinds: Vec<Kind> = (0..columns.len()).map(|n| kind(column(rows, n), now)).collect();
    let of = |wanted: Kind| kinds.iter().position(|kind| *kind == wanted);
    match (of(Kind::Timestamp), of(Kind::Date), of(Kind::TimeOfDay)) {
        (Some(timestamp), _, _) => vec![timestamp],
        (None, Some(date), Some(time)) => vec![date, time],
        (None, Some(date), None) => vec![date],
        (None, None, _) => Vec::new(),
    }
}

/// Returns a column of serial dates, and that with their times of day if there is one. Since any number might be such
/// a date, the column must be the configured one or be named like a time.
fn serial_columns(columns: &[String], rows: &[Vec<Cell<'_>>], time_field: Option<&str>) -> Option<Vec<usize>> {
    let holds = |n: usize, fits: fn(&str) -> bool| {
        are_most(column(rows, n).filter(|text| fits(text)).count(), column(rows, n).count())
    };
    let is_named = |n: usize| time_field.map_or_else(|| serial::is_time_name(&columns[n]), |name| name == columns[n]);
    let date = (0..columns.len()).find(|n| is_named(*n) && holds(*n, serial::is_date))?;
    let has_time_of_day = column(rows, date).any(|text| text.contains(['.', ',']));
    if has_time_of_day {
        return Some(vec![date]);
    }
    let is_clock =
        |n: &usize| serial::is_time_name(&columns[*n]) && holds(*n, |text| serial::day_fraction(text).is_some());
    Some(std::iter::once(date).chain((0..columns.len()).find(is_clock)).collect())
}

/// Whether `count` cells are all of a column but a few outliers.
fn are_most(count: usize, all: usize) -> bool {
    count > 0 && all - count <= (all / 5).max(1)
}

/// Classifies a column, tolerating a few outliers such as a totals row.
fn kind<'t>(texts: impl Iterator<Item = &'t str> + Clone, now: Timestamp) -> Kind {
    if texts.clone().next().is_none() {
        return Kind::Other;
    }
    let orders = [DateOrder::Month, DateOrder::Day, DateOrder::Year];
    let zone = SourceZone::utc();
    let clocks = orders.map(|order| Clock { now, zone: &zone, order });
    let is_date = |text: &str| text.contains(['-', '/', '.']) || text.contains(' ');
    let read = |text: &str| clocks.iter().any(|clock| clock.read_whole(text).is_some());
    let is_time_of_day = |text: &str| text.contains(':') && time_of_day(text).is_some_and(|(_, rest)| rest.is_empty());
    let all = texts.clone().count();
    let mut dates = texts.clone().filter(|text| is_date(text) && read(text));
    if are_most(texts.filter(|text| is_time_of_day(text)).count(), all) {
        Kind::TimeOfDay
    } else if !are_most(dates.clone().count(), all) {
        Kind::Other
    } else if dates.all(|text| text.contains(':')) {
        Kind::Timestamp
    } else {
        Kind::Date
    }
}
