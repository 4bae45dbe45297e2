//! Output formats of a tail: NDJSON, server-sent events, and the VictoriaLogs and Loki formats.

use axum::body::Bytes;
use vigil_index::Row;

use super::cursor::TailCursor;
use crate::compat::loki;

/// The output format of a tail.
#[derive(Clone, Debug)]
pub(crate) enum Format {
    /// One row per line, with cursor lines if requested.
    Ndjson {
        /// Whether to write cursor lines.
        cursors: bool,
    },
    /// Server-sent events; the cursor is their id.
    Sse,
    /// VictoriaLogs format: rows only.
    Victoria,
    /// Single-line Loki messages, optionally with categorized labels.
    Loki { categorize: bool },
}

impl Format {
    /// Whether a client can be told that events were skipped.
    pub(super) fn reports_gaps(&self) -> bool {
        !matches!(self, Format::Victoria)
    }

    pub(super) fn has_cursors(&self) -> bool {
        matches!(self, Format::Ndjson { cursors: true } | Format::Sse)
    }

    pub(super) fn content_type(&self) -> &'static str {
        match self {
            Format::Ndjson { .. } | Format::Victoria | Format::Loki { .. } => "application/x-ndjson",
            Format::Sse => "text/event-stream",
        }
    }
}

/// Serializes the output of one tail.
pub(super) struct Writer {
    pub(super) format: Format,
    /// The id of this node and its mark, for cursors.
    pub(super) node: String,
}

impl Writer {
    /// Writes the rows produced by one event. `cursor` is the position after that event, if there is one.
    pub(super) fn rows(&self, rows: &[Row], cursor: Option<TailCursor>, out: &mut Vec<u8>) {
        for (n, row) in rows.iter().enumerate() {
            match &self.format {
                Format::Ndjson { .. } => {
                    row.write_json(out);
                    out.push(b'\n');
                }
                Format::Sse => {
                    // Only the last row of an event marks it as seen.
                    if n + 1 == rows.len()
                        && let Some(cursor) = cursor
                    {
                        out.extend_from_slice(format!("id: {}\n", cursor.to_text(&self.node)).as_bytes());
                    }
                    out.extend_from_slice(b"data: ");
                    row.write_json(out);
                    out.extend_from_slice(b"\n\n");
                }
                Format::Victoria => row.write_flat_line(out),
                Format::Loki { categorize } => loki::write_frame(row, *categorize, out),
            }
        }
    }

    /// Writes a notice that `count` events after `cursor` were skipped.
    pub(super) fn skipped(&self, count: u64, cursor: TailCursor, out: &mut Vec<u8>) {
        let cursor = cursor.to_text(&self.node);
        let line = match &self.format {
            Format::Ndjson { cursors: false } => format!("{{\"_skipped\":{count}}}\n"),
            Format::Ndjson { cursors: true } => format!("{{\"_skipped\":{count},\"_cursor\":\"{cursor}\"}}\n"),
            Format::Sse => format!("event: skipped\ndata: {{\"_skipped\":{count},\"_cursor\":\"{cursor}\"}}\n\n"),
            Format::Victoria => String::new(),
            Format::Loki { .. } => loki::dropped(count),
        };
        out.extend_from_slice(line.as_bytes());
    }

    /// Writes the trailer after the rows of a batch.
    pub(super) fn batch_end(&self, cursor: TailCursor, out: &mut Vec<u8>) {
        if matches!(self.format, Format::Ndjson { cursors: true }) {
            out.extend_from_slice(self.cursor_line(cursor).as_bytes());
        }
    }

    /// Returns the heartbeat; empty for clients that expect none.
    pub(super) fn heartbeat(&self, cursor: TailCursor) -> Bytes {
        let text = match &self.format {
            Format::Ndjson { cursors: true } => self.cursor_line(cursor),
            Format::Ndjson { cursors: false } => "\n".to_owned(),
            // An event without data is not shown, but its id is kept.
            Format::Sse => format!(": nothing new\nid: {}\n\n", cursor.to_text(&self.node)),
            Format::Victoria | Format::Loki { .. } => String::new(),
        };
        Bytes::from(text)
    }

    fn cursor_line(&self, cursor: TailCursor) -> String {
        format!("{{\"_cursor\":\"{}\"}}\n", cursor.to_text(&self.node))
    }
}
