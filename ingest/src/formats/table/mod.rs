//! Parses delimited tables as exported by spreadsheets and databases. Each row is an event and each cell a field.
//!
//! - The separator, header row, time columns and decimal mark are inferred from the first rows ([`Layout`]). Rows above
//!   the header are not events; the first event keeps their text in `log.preamble`.
//! - Quoted cells are strings and may span lines; the type of other cells is inferred. Empty cells are omitted.
//! - A cell without a column name becomes `message`, or `column N`.
//! - The columns that `vigil export` adds (`_id`, `_time_assumed`) are dropped: the event gets new ones.

mod cells;
mod layout;
mod quotes;
mod returns;
mod serial;

use vigil_model::{EventId, Timestamp, Value};

use crate::limits::{DETECT_BYTES_MAX, LINE_BYTES_MAX};

pub use self::cells::typed;
use self::cells::{Cell, cells};
pub(crate) use self::layout::{Layout, declared_separator};
use self::quotes::Place;
pub(crate) use self::quotes::whole_rows;
pub(crate) use self::returns::Returns;
use super::cut::Cutter;
use super::mixed::is_object;
use super::{Framing, Sink};
use crate::draft::Draft;
use crate::event::{MESSAGE, PARSE_ERROR};
use crate::text::text_of;
use crate::time::order::{Evidence, LOOKAHEAD_BYTES_MAX, is_overdue};
use crate::time::prefix::Clock;
use crate::{DecoderConfig, Refusal, Severity, json, time};

/// Number of rows sampled before the first becomes an event.
const ROWS_LEARNED_FROM: usize = 64;
const PREAMBLE: &str = "log.preamble";
const NO_SEPARATOR: &str = "the line has no separator, and may be no row of the table";
const UNCLOSED_QUOTE: &str = "a quoted cell is not closed, and may contain later rows";

/// The framing that joins lines into rows and parses them.
pub(super) struct Table {
    lines: Cutter,
    returns: Returns,
    row: Row,
    /// Whether a quote is open at the end of the row so far.
    open: bool,
    /// The separator by which the quotes of the current row are read, if it is known.
    separator: Option<u8>,
    /// Rows buffered until the layout is known.
    waiting: Vec<Row>,
    layout: Option<Layout>,
    /// While rows wait for the order of day and month: since when, and how many bytes have arrived since.
    lookahead: Option<(Timestamp, usize)>,
    time_field: Option<String>,
    /// Whether a time format is configured, so that the time is parsed from the named field instead.
    formed: bool,
}

/// A row, with the numbers of its first and last line.
#[derive(Clone, Debug, Default)]
pub(crate) struct Row {
    first: u64,
    last: u64,
    pub(crate) text: String,
    /// Its error of encoding or quoting, if any.
    problem: Option<&'static str>,
}

impl Table {
    pub(super) fn new(decoder_config: &DecoderConfig) -> Table {
        Table {
            lines: Cutter::new(decoder_config),
            row: Row::default(),
            open: false,
            separator: None,
            waiting: Vec::new(),
            layout: None,
            lookahead: None,
            returns: Returns::default(),
            time_field: decoder_config.time_field.clone(),
            formed: decoder_config.time_form.is_some(),
        }
    }

    fn line(&mut self, number: u64, line: &[u8], sink: &mut Sink<'_>) {
        let (line, problem) = text_of(line);
        if self.row.text.len() + line.len() > LINE_BYTES_MAX {
            self.end_row(sink);
        }
        if self.open {
            self.row.text.extend(std::iter::repeat_n('\n', (number - self.row.last) as usize));
        } else {
            self.row.first = number;
            self.separator = self.separator_for(&line);
        }
        self.row.last = number;
        self.row.problem = self.row.problem.or(problem);
        self.row.text.push_str(&line);
        let start = if self.open { Place::Quoted } else { Place::CellStart };
        self.open = start.after(line.as_bytes(), self.separator) == Place::Quoted;
        if !self.open {
            self.end_row(sink);
        }
    }

    /// Returns the separator for the row that starts with this line. Until the layout is known, it is inferred only for
    /// a line that may end in a quoted cell.
    fn separator_for(&self, line: &str) -> Option<u8> {
        if let Some(layout) = &self.layout {
            return Some(layout.separator);
        }
        let has_unpaired_quote = line.matches('"').count() % 2 == 1;
        let may_be_open = has_unpaired_quote || Place::CellStart.after(line.as_bytes(), None) == Place::Quoted;
        if !may_be_open || self.waiting.is_empty() {
            return None;
        }
        let rows: Vec<&str> = self.waiting.iter().map(|row| row.text.as_str()).chain([line]).collect();
        Some(layout::separator(&rows))
    }

    fn end_row(&mut self, sink: &mut Sink<'_>) {
        if std::mem::take(&mut self.open) {
            self.row.problem = Some(UNCLOSED_QUOTE);
        }
        let row = std::mem::take(&mut self.row);
        if row.text.is_empty() {
            return;
        }
        match (&mut self.layout, &mut self.lookahead) {
            (Some(layout), None) => put(layout, &row, sink),
            (Some(layout), Some((since, bytes))) => {
                let evidence = layout.evidence(&cells(&row.text, layout.separator));
                *bytes += row.text.len();
                self.waiting.push(row);
                if matches!(evidence, Some(Evidence::Proves(_))) {
                    layout.order = layout.order.after(evidence);
                    sink.writer.zone.prove_order(layout.order);
                    self.lookahead = None;
                    self.release(sink);
                } else if *bytes >= LOOKAHEAD_BYTES_MAX || is_overdue(*since, sink.now) {
                    self.release(sink);
                }
            }
            (None, _) => {
                self.waiting.push(row);
                let bytes: usize = self.waiting.iter().map(|row| row.text.len()).sum();
                if self.waiting.len() >= ROWS_LEARNED_FROM || bytes >= DETECT_BYTES_MAX {
                    self.learn(sink);
                    if self.lookahead.is_none() {
                        self.release(sink);
                    }
                }
            }
        }
    }

    /// Infers the layout from the rows so far, and writes them.
    fn settle(&mut self, sink: &mut Sink<'_>) {
        if self.layout.is_none() && !self.waiting.is_empty() {
            self.learn(sink);
        }
        self.release(sink);
    }

    /// Infers the layout, and whether more rows are needed for the order of day and month.
    fn learn(&mut self, sink: &mut Sink<'_>) {
        let texts: Vec<&str> = self.waiting.iter().map(|row| row.text.as_str()).collect();
        let (mut layout, first) = Layout::of(&texts, self.time_field.as_deref(), sink.now);
        if self.formed {
            layout.time.clear();
        }
        self.waiting.drain(..first);
        let rows: Vec<_> = self.waiting.iter().map(|row| cells(&row.text, layout.separator)).collect();
        sink.writer.guesses.numbers = rows.iter().any(|row| layout.has_doubtful_number(row));
        let dates: Vec<Evidence> = rows.iter().filter_map(|row| layout.evidence(row)).collect();
        let ambiguous = !dates.is_empty() && dates.iter().all(|date| *date == Evidence::Ambiguous);
        if dates.contains(&Evidence::Proves(layout.order)) {
            sink.writer.zone.prove_order(layout.order);
        }
        self.lookahead = ambiguous.then_some((sink.now, 0));
        self.layout = Some(layout);
    }

    /// Writes the buffered rows.
    fn release(&mut self, sink: &mut Sink<'_>) {
        sink.writer.guesses.date_order |= self.lookahead.take().is_some();
        if let Some(layout) = &mut self.layout {
            std::mem::take(&mut self.waiting).iter().for_each(|row| put(layout, row, sink));
        }
    }
}

impl Framing for Table {
    fn feed(&mut self, bytes: &[u8], sink: &mut Sink<'_>) {
        let mut cutter = std::mem::replace(&mut self.lines, Cutter::none());
        let bytes = self.returns.feed(bytes);
        cutter.feed(&bytes, |number, line| match line {
            Ok(line) => self.line(number, line, sink),
            Err(overlong) => sink.overlong(number, &overlong),
        });
        self.lines = cutter;
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        let mut cutter = std::mem::replace(&mut self.lines, Cutter::none());
        cutter.finish(|number, line| match line {
            Ok(line) => self.line(number, line, sink),
            Err(overlong) => sink.overlong(number, &overlong),
        });
        self.end_row(sink);
        self.settle(sink);
    }

    fn idle(&mut self, sink: &mut Sink<'_>) {
        // The header row alone is not enough to infer the layout.
        if self.waiting.len() > 1 || self.lookahead.is_some() {
            self.settle(sink);
        }
    }

    fn held(&self, lines: &mut Vec<u64>) {
        let rows = self.waiting.iter().chain((!self.row.text.is_empty()).then_some(&self.row));
        lines.extend(rows.flat_map(|row| row.first..=row.last));
    }
}

fn put(layout: &mut Layout, row: &Row, sink: &mut Sink<'_>) {
    if layout.columns.len() > 1 && is_object(&row.text) && json::is_valid(&row.text) {
        return sink.json(row.last, row.text.as_bytes());
    }
    let cells = cells(&row.text, layout.separator);
    let is_foreign = cells.len() == 1 && layout.columns.len() > 2;
    layout.order = layout.order.after(layout.evidence(&cells));
    let is_event = cells.iter().any(|cell| !cell.text.is_empty());
    let preamble = if is_event { layout.preamble.take() } else { None };
    sink.event_or_text(row.last, |draft, refusal| match refusal {
        None => {
            put_cells(layout, &cells, draft)?;
            if let Some(preamble) = &preamble {
                draft.text(PREAMBLE, preamble)?;
            }
            match row.problem.or(is_foreign.then_some(NO_SEPARATOR)) {
                Some(problem) if !draft.skipped && !draft.has(PARSE_ERROR) => draft.text(PARSE_ERROR, problem),
                _ => Ok(()),
            }
        }
        Some(refusal) => {
            draft.text(PARSE_ERROR, &refusal.to_string())?;
            draft.text(MESSAGE, &row.text)
        }
    });
}

fn put_cells(layout: &Layout, cells: &[Cell<'_>], draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if cells.iter().all(|cell| cell.text.is_empty()) {
        draft.skip();
        return Ok(());
    }
    draft.time = event_time(layout, cells, draft);
    for (n, cell) in cells.iter().enumerate() {
        let is_time = draft.time.is_some() && layout.time.contains(&n);
        if is_time || cell.text.is_empty() && !cell.quoted {
            continue;
        }
        let unnamed;
        let name = match layout.columns.get(n) {
            Some(name) => name.as_str(),
            None if n == layout.columns.len() && !draft.has(MESSAGE) => MESSAGE,
            None => {
                unnamed = format!("column {}", n + 1);
                &unnamed
            }
        };
        if !is_added(name, &cell.text) {
            put_cell(name, &cell.text, layout.value(n, cell), draft)?;
        }
        if !layout.named && name == "log.level" {
            // PostgreSQL has the levels `DEBUG1` to `DEBUG5`.
            let level = Severity::of_word(cell.text.trim_end_matches(|last: char| last.is_ascii_digit()));
            level.map_or(Ok(()), |level| draft.text("level", level.name()))?;
        }
    }
    Ok(())
}

fn put_cell(name: &str, text: &str, value: Option<Value<'_>>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    match value {
        Some(value) => draft.put(name, value),
        None if text.starts_with('[') => put_list(name, text, draft),
        None => draft.text(name, text),
    }
}

/// Restores a list that is written in the form that `vigil export` uses, since cells have no list type.
fn put_list(name: &str, text: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let list = serde_json::from_str::<Vec<serde_json::Value>>(text).ok();
    let plain = |list: &Vec<serde_json::Value>| list.iter().all(|item| !item.is_object());
    let list = list
        .filter(plain)
        .map(serde_json::Value::Array)
        .filter(|list| serde_json::to_string(list).is_ok_and(|written| written == text));
    match list {
        Some(list) => draft.object(&serde_json::json!({ name: list }).to_string()),
        None => draft.text(name, text),
    }
}

/// Returns the event time from one column, or from a date and a time-of-day column.
fn event_time(layout: &Layout, cells: &[Cell<'_>], draft: &Draft<'_>) -> Option<Timestamp> {
    let clock = Clock { now: draft.now, zone: draft.zone, order: layout.order };
    let mut parts = layout.time.iter().filter_map(|n| Some(cells.get(*n)?.text.as_ref()));
    let first = parts.next()?;
    if layout.serial_dates {
        return serial::read(first, parts.next(), draft.zone);
    }
    match parts.next() {
        Some(second) => clock.read_whole(&format!("{first} {second}")),
        None => clock.read_whole(first).or_else(|| time::read(Value::Str(first), true, draft.zone)),
    }
}

/// Whether a column is one that Vigil adds to every row, rather than an event field. Other tools have an `_id` column
/// too.
fn is_added(name: &str, value: &str) -> bool {
    name == "_time_assumed" || name == "_id" && value.parse::<EventId>().is_ok()
}

#[cfg(test)]
mod tests;
