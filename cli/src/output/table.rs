//! Renders tables with columns as wide as needed, within the terminal width.

use std::io::Write;

use vigil_client::Failure;

use super::{OutputStyle, Paint, cut, one_line, stdout, width_of};

/// Minimum width to which a column is truncated.
const COLUMN_LEAST: usize = 8;
/// Separator between columns.
const GAP: &str = "  ";

/// A table with an optional header row.
#[derive(Debug, Default)]
pub(crate) struct Table {
    head: Vec<String>,
    rows: Vec<Vec<Cell>>,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Cell {
    text: String,
    number: bool,
    paint: Option<Paint>,
}

impl Cell {
    /// Creates a left-aligned text cell.
    pub(crate) fn text(text: &str) -> Cell {
        Cell { text: one_line(text), number: false, paint: None }
    }

    /// Creates a right-aligned number cell.
    pub(crate) fn number(text: &str) -> Cell {
        Cell { text: one_line(text), number: true, paint: None }
    }

    /// Sets the colour.
    #[must_use]
    pub(crate) fn paint(mut self, paint: Paint) -> Cell {
        self.paint = Some(paint);
        self
    }
}

impl Table {
    /// Creates a table with these column headings, which may be empty.
    pub(crate) fn new(head: impl IntoIterator<Item = impl Into<String>>) -> Table {
        Table { head: head.into_iter().map(|name| one_line(&name.into())).collect(), rows: Vec::new() }
    }

    /// Adds a row. It must have one cell per heading, if there are headings.
    pub(crate) fn push(&mut self, row: Vec<Cell>) {
        assert!(self.head.is_empty() || row.len() == self.head.len(), "a row has a cell for each head");
        self.rows.push(row);
    }

    /// Returns the newline-terminated lines, and the number of columns that did not fit.
    pub(crate) fn render(&self, style: &OutputStyle) -> (String, usize) {
        let widths = fit(self.natural_widths(), style.width);
        let mut out = String::new();
        if !self.head.is_empty() {
            out.push_str(&self.head_line(&widths, style));
        }
        for row in &self.rows {
            out.push_str(&line(row, &widths, style));
        }
        (out, self.columns() - widths.len())
    }

    /// Writes the lines to stdout.
    pub(crate) fn print(&self, style: &OutputStyle) -> Result<(), Failure> {
        let mut out = stdout();
        out.write_all(self.render(style).0.as_bytes())?;
        Ok(out.flush()?)
    }

    fn columns(&self) -> usize {
        self.head.len().max(self.rows.first().map_or(0, Vec::len))
    }

    fn natural_widths(&self) -> Vec<usize> {
        let of_head = |column: usize| self.head.get(column).map_or(0, |name| width_of(name));
        let of_cell = |column: usize| self.rows.iter().map(move |row| width_of(&row[column].text)).max().unwrap_or(0);
        (0..self.columns()).map(|column| of_head(column).max(of_cell(column))).collect()
    }

    fn head_line(&self, widths: &[usize], style: &OutputStyle) -> String {
        let number = |column: usize| self.rows.first().is_some_and(|row| row[column].number);
        let cell = |(column, name): (usize, &String)| Cell {
            text: name.clone(),
            number: number(column),
            paint: Some(Paint::Bold),
        };
        let cells: Vec<Cell> = self.head.iter().enumerate().map(cell).collect();
        line(&cells, widths, style)
    }
}

fn line(row: &[Cell], widths: &[usize], style: &OutputStyle) -> String {
    let last = widths.len().saturating_sub(1);
    let cells = row.iter().zip(widths).enumerate();
    let parts: Vec<String> = cells.map(|(at, (cell, width))| padded(cell, *width, at == last, style)).collect();
    let line = parts.join(GAP);
    format!("{}\n", if style.color { &line } else { line.trim_end() })
}

fn padded(cell: &Cell, width: usize, last: bool, style: &OutputStyle) -> String {
    let text = cut(&cell.text, width);
    let gap = " ".repeat(width.saturating_sub(width_of(&text)));
    let painted = style.paint(cell.paint.unwrap_or(Paint::Plain), &text);
    match (cell.number, last) {
        (true, _) => gap + &painted,
        (false, true) => painted,
        (false, false) => painted + &gap,
    }
}

/// Fits the widths to the terminal by shrinking the widest columns, and dropping the last ones if that is not enough.
fn fit(mut widths: Vec<usize>, terminal: Option<usize>) -> Vec<usize> {
    let Some(terminal) = terminal else { return widths };
    while widths.len() > 1 && least(&widths) > terminal {
        widths.pop();
    }
    while total(&widths) > terminal {
        let over = total(&widths) - terminal;
        let widest = widths.iter().copied().max().unwrap_or(0);
        let second = widths.iter().copied().filter(|width| *width < widest).max().unwrap_or(0).max(COLUMN_LEAST);
        let Some(at) = widths.iter().rposition(|width| *width == widest) else { break };
        if widest <= COLUMN_LEAST {
            break;
        }
        widths[at] = second.min(widest - 1).max(widest.saturating_sub(over)).max(COLUMN_LEAST);
    }
    widths
}

fn total(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP.len() * widths.len().saturating_sub(1)
}

fn least(widths: &[usize]) -> usize {
    let narrow: Vec<usize> = widths.iter().map(|width| (*width).min(COLUMN_LEAST)).collect();
    total(&narrow)
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    fn sample() -> Table {
        let mut table = Table::new(["host", "n", "message"]);
        table.push(vec![Cell::text("web-1"), Cell::number("12"), Cell::text("connection refused by upstream server")]);
        table.push(vec![Cell::text("db-12345"), Cell::number("9"), Cell::text("ok\nsecond line")]);
        table
    }

    #[test]
    fn piped_tables_are_not_truncated() {
        expect![[r#"
            host       n  message
            web-1     12  connection refused by upstream server
            db-12345   9  ok\nsecond line
        "#]]
        .assert_eq(&sample().render(&OutputStyle::default()).0);
    }

    #[test]
    fn the_widest_column_shrinks_to_fit_a_terminal() {
        let (text, left_out) = sample().render(&OutputStyle { width: Some(34), ..OutputStyle::default() });
        expect![[r#"
            host       n  message
            web-1     12  connection refused …
            db-12345   9  ok\nsecond line
        "#]]
        .assert_eq(&text);
        assert_eq!(left_out, 0);
        assert!(text.lines().all(|line| width_of(line) <= 34));
    }

    #[test]
    fn on_a_narrow_terminal_columns_are_left_out() {
        let (text, left_out) = sample().render(&OutputStyle { width: Some(12), ..OutputStyle::default() });
        expect![[r#"
            host       n
            web-1     12
            db-12345   9
        "#]]
        .assert_eq(&text);
        assert_eq!(left_out, 1);
    }

    #[test]
    fn colour_does_not_count_as_width() {
        let mut table = Table::new(["state", "why"]);
        table.push(vec![Cell::text("ok").paint(Paint::Green), Cell::text("x")]);
        let (text, _) = table.render(&OutputStyle { color: true, ..OutputStyle::default() });
        assert_eq!(text.lines().last(), Some("\u{1b}[32mok\u{1b}[0m     x"));
    }

    #[test]
    fn fitting_ends_at_every_width() {
        for terminal in 0..200 {
            let widths = fit(vec![3, 90, 90, 14, 1], Some(terminal));
            assert!(widths.len() == 1 || total(&widths) <= terminal, "{terminal}: {widths:?}");
        }
    }
}
