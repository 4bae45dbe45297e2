//! Tracks the position of a tail: which rows may be shown, and where the next connection resumes.
//!
//! The node sends a cursor after the rows of each block. Rows are buffered until it arrives, so those of an interrupted
//! block are not shown and are sent again in full. No row is lost or duplicated.

use serde::Deserialize;

/// Maximum bytes of rows buffered while waiting for a cursor. A block is far smaller. Beyond this, rows are shown at
/// once and would be duplicated if the connection ended just then.
const HELD_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Buffered rows of a tail, and its resume position.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Position after the last row that may be shown.
    cursor: Option<String>,
    /// Start time, used while there is no cursor. `None` starts with new events.
    since: Option<String>,
    /// Newline-terminated rows received since the cursor.
    held: Vec<u8>,
}

/// Output that is ready to be shown.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ReadyRows {
    /// Newline-terminated rows.
    pub(super) rows: Vec<u8>,
    /// Number of events after these rows that were skipped.
    pub(super) skipped: u64,
}

impl Progress {
    /// Creates the initial state, starting at `since` if given.
    pub(super) fn since(since: Option<String>) -> Progress {
        Progress { since, ..Progress::default() }
    }

    /// Returns the request parameter that says where the next connection starts.
    pub(super) fn parameter(&self) -> Option<(&'static str, String)> {
        let since = || self.since.clone().map(|since| ("since", since));
        self.cursor.clone().map(|cursor| ("cursor", cursor)).or_else(since)
    }

    /// Processes a line without its newline. Returns what may be shown now.
    pub(super) fn read(&mut self, line: &[u8]) -> ReadyRows {
        let Some(note) = note(line) else { return ReadyRows { rows: self.hold(line), skipped: 0 } };
        self.cursor = note.cursor.or(self.cursor.take());
        ReadyRows { rows: std::mem::take(&mut self.held), skipped: note.skipped }
    }

    fn hold(&mut self, line: &[u8]) -> Vec<u8> {
        if !line.is_empty() {
            self.held.extend_from_slice(line);
            self.held.push(b'\n');
        }
        if self.held.len() > HELD_BYTES_MAX { std::mem::take(&mut self.held) } else { Vec::new() }
    }

    /// Discards the buffered rows after a disconnect. They will be sent again.
    pub(super) fn cut(&mut self) {
        self.held.clear();
    }

    /// Resets the position when the node cannot resume from the cursor. The next connection starts with new events.
    pub(super) fn forget(&mut self) {
        *self = Progress::default();
    }
}

/// A control line in the tail stream.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Note {
    #[serde(rename = "_skipped", default)]
    skipped: u64,
    #[serde(rename = "_cursor", default)]
    cursor: Option<String>,
}

fn note(line: &[u8]) -> Option<Note> {
    let begins = line.starts_with(b"{\"_skipped\":") || line.starts_with(b"{\"_cursor\":");
    begins.then(|| serde_json::from_slice(line).ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ready_rows(rows: &str, skipped: u64) -> ReadyRows {
        ReadyRows { rows: rows.as_bytes().to_vec(), skipped }
    }

    #[test]
    fn rows_are_held_until_a_cursor_arrives() {
        let mut progress = Progress::since(Some("5m".to_owned()));
        assert_eq!(progress.parameter(), Some(("since", "5m".to_owned())));
        assert_eq!(progress.read(b"{\"n\":1}"), ReadyRows::default());
        assert_eq!(progress.read(b""), ReadyRows::default());
        assert_eq!(progress.read(b"{\"n\":2}"), ReadyRows::default());
        assert_eq!(progress.read(br#"{"_cursor":"x.1"}"#), ready_rows("{\"n\":1}\n{\"n\":2}\n", 0));
        assert_eq!(progress.parameter(), Some(("cursor", "x.1".to_owned())));
        progress.read(b"{\"n\":3}");
        progress.cut();
        assert_eq!(progress.read(br#"{"_cursor":"x.2"}"#), ready_rows("", 0), "what was cut comes again");
        assert_eq!(progress.read(br#"{"_skipped":12,"_cursor":"x.2"}"#), ready_rows("", 12));
        progress.forget();
        assert_eq!(progress.parameter(), None);
    }

    #[test]
    fn only_the_nodes_own_status_lines_are_not_rows() {
        for row in [r#"{"_skipped":12,"_id":"x"}"#, r#"{"message":"_skipped"}"#, r#"{"_cursor":1}"#] {
            let mut progress = Progress::default();
            assert_eq!(progress.read(row.as_bytes()), ReadyRows::default());
            assert_eq!(progress.read(br#"{"_cursor":"x"}"#), ready_rows(&format!("{row}\n"), 0));
        }
    }

    #[test]
    fn held_rows_are_bounded() {
        let mut progress = Progress::default();
        let row = vec![b' '; HELD_BYTES_MAX / 2];
        assert_eq!(progress.read(&row).rows.len(), 0);
        assert_eq!(progress.read(&row).rows.len(), 2 * (row.len() + 1));
        assert_eq!(progress.read(&row).rows.len(), 0);
    }
}
