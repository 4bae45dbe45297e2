//! Formats an event as one human-readable line: time, severity, host, message, other fields.

use std::borrow::Cow;

use vigil_client::row::{Row, plain};
use vigil_model::Level;

use super::{OutputStyle, Paint, cut, one_line, width_of};

/// Columns of an event that are not printed as fields.
const HIDDEN: [&str; 3] = ["_time", "_id", "_here"];

/// An event's severity, shown as a letter and a colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Severity {
    letter: char,
    paint: Paint,
}

/// Formats the line, without a newline. It is truncated to the terminal width, but not in a pipe.
pub(crate) fn log_line(row: &Row, with_id: bool, style: &OutputStyle) -> String {
    let mut line = Line { out: String::new(), left: style.width.unwrap_or(usize::MAX), style };
    if with_id {
        line.add(Paint::Dim, &row.text("_id").unwrap_or_default());
    }
    line.add(Paint::Dim, &short_time(&row.text("_time").unwrap_or_default()));
    let severity = row.level().map(severity);
    line.add(severity.map_or(Paint::Plain, |is| is.paint), &severity.map_or('-', |is| is.letter).to_string());
    if let Some(host) = row.host_field() {
        line.add(Paint::Cyan, &row.text(host).unwrap_or_default());
    }
    if let Some(message) = row.message_field() {
        line.add(message_paint(severity), &row.text(message).unwrap_or_default());
    }
    add_fields(&mut line, row, severity.is_some());
    line.out
}

fn message_paint(severity: Option<Severity>) -> Paint {
    match severity {
        Some(Severity { letter: 'E' | 'F', .. }) => Paint::Bold,
        _ => Paint::Plain,
    }
}

fn add_fields(line: &mut Line<'_>, row: &Row, level_is_shown: bool) {
    let level = if level_is_shown { row.level_field() } else { None };
    let shown = [row.message_field(), row.host_field(), level];
    for (name, value) in row.columns() {
        if HIDDEN.contains(&name) || shown.contains(&Some(name)) {
            continue;
        }
        if line.left == 0 {
            return;
        }
        line.add(Paint::Dim, &format!("{name}={}", quoted(&plain(value))));
    }
}

/// A line builder that tracks the remaining width.
struct Line<'a> {
    out: String,
    left: usize,
    style: &'a OutputStyle,
}

impl Line<'_> {
    fn add(&mut self, paint: Paint, text: &str) {
        let gap = usize::from(!self.out.is_empty());
        if text.is_empty() || self.left <= gap {
            self.left = self.left.saturating_sub(gap);
            return;
        }
        let text = one_line(text);
        let shown = cut(&text, self.left - gap);
        let whole = shown.len() == text.len();
        self.left = if whole { self.left - gap - width_of(&shown) } else { 0 };
        self.out.push_str(&" ".repeat(gap));
        self.out.push_str(&self.style.paint(paint, &shown));
    }
}

fn severity(level: Level) -> Severity {
    let (letter, paint) = match level {
        Level::Fatal => ('F', Paint::Red),
        Level::Error => ('E', Paint::Red),
        Level::Warn => ('W', Paint::Yellow),
        Level::Info => ('I', Paint::Green),
        Level::Debug => ('D', Paint::Dim),
        Level::Trace => ('T', Paint::Dim),
    };
    Severity { letter, paint }
}

/// Pads a time to at least three decimals, so that lines align.
fn short_time(time: &str) -> Cow<'_, str> {
    let Some(whole) = time.strip_suffix('Z') else { return Cow::Borrowed(time) };
    let (seconds, decimals) = whole.split_once('.').unwrap_or((whole, ""));
    match decimals.len() {
        0..3 => Cow::Owned(format!("{seconds}.{decimals:0<3}Z")),
        _ => Cow::Borrowed(time),
    }
}

/// Quotes the value of a `key=value` pair if its end would be ambiguous.
fn quoted(text: &str) -> Cow<'_, str> {
    let plain = !text.is_empty() && !text.contains([' ', '"', '=']);
    if plain { Cow::Borrowed(text) } else { Cow::Owned(format!("\"{}\"", text.replace('"', "\\\""))) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    fn row(text: &str) -> Row {
        Row::parse(text.as_bytes()).expect("a row")
    }

    const EVENT: &str = r#"{"_time":"2026-01-31T12:00:00.5Z","_id":"n.1.2.logs.3","level":"WARN","host":"web-1",
        "message":"slow\nrequest","ms":1200,"path":"/a b","ok":true,"none":null,"_time_assumed":true}"#;

    #[test]
    fn piped_lines_are_not_truncated() {
        expect![[
            r#"2026-01-31T12:00:00.500Z W web-1 slow\nrequest ms=1200 path="/a b" ok=true none=null _time_assumed=true"#
        ]]
        .assert_eq(&log_line(&row(EVENT), false, &OutputStyle::default()));
        expect!["2026-01-31T12:00:00.000Z - n=1"].assert_eq(&log_line(
            &row(r#"{"_time":"2026-01-31T12:00:00Z","n":1}"#),
            false,
            &OutputStyle::default(),
        ));
    }

    #[test]
    fn a_line_on_a_terminal_fits_it_and_begins_alike() {
        let whole = log_line(&row(EVENT), false, &OutputStyle::default());
        for width in 0..140 {
            let line = log_line(&row(EVENT), false, &OutputStyle { width: Some(width), ..OutputStyle::default() });
            assert!(width_of(&line) <= width, "{width}: {line}");
            assert!(whole.starts_with(line.trim_end_matches('…')), "{width}: {line}");
        }
    }

    #[test]
    fn level_and_host_are_the_common_fields() {
        let line = |json| log_line(&row(json), false, &OutputStyle::default());
        assert_eq!(line(r#"{"level":50,"hostname":"a","msg":"m"}"#), "E a m");
        assert_eq!(line(r#"{"PRIORITY":"4","source":"http","message":"m"}"#), "W m source=http");
        assert_eq!(line(r#"{"level":"purple"}"#), "- level=purple");
    }
}
