//! Keeps the most recent log lines in memory for support bundles, without what users searched for or sent.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::Arc;

use parking_lot::Mutex;
use tracing::{Level, Metadata, Subscriber};
use tracing_subscriber::field::MakeExt;
use tracing_subscriber::fmt::format::debug_fn;
use tracing_subscriber::fmt::writer::MakeWriterExt;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::{Layer, fmt};
use vigil_backend::{DRY_RUN_TARGET, LogLines, mask_secrets};

/// Maximum size of all lines together.
const BYTES_MAX: usize = 2 << 20;
/// Maximum number of characters of one line.
const LINE_CHARS_MAX: usize = 4_000;

/// A ring of log lines. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentLines(Arc<Mutex<Ring>>);

#[derive(Debug, Default)]
struct Ring {
    lines: VecDeque<String>,
    bytes: usize,
    dropped: u64,
}

impl RecentLines {
    /// Returns the layer that fills the ring, as text whatever the format on stderr is.
    pub(super) fn layer<S: Subscriber + for<'a> LookupSpan<'a>>(&self) -> impl Layer<S> + use<S> {
        let fields = debug_fn(|out, field, value| match field.name() {
            "message" => write!(out, "{value:?}"),
            name @ ("query" | "settings_problem" | "plugin_output") => write!(out, "{name}=***"),
            name => write!(out, "{name}={value:?}"),
        });
        let ring = self.clone();
        let writer = (move || ring.clone()).with_filter(is_shareable);
        fmt::layer().with_ansi(false).fmt_fields(fields.delimited(" ")).with_writer(writer)
    }

    pub(super) fn lines(&self) -> LogLines {
        let ring = self.0.lock();
        LogLines { lines: ring.lines.iter().cloned().collect(), dropped: ring.dropped }
    }
}

/// Of other crates only warnings are kept, because their details may hold anything.
fn is_shareable(event: &Metadata<'_>) -> bool {
    if event.target().starts_with("vigil") {
        return event.target() != DRY_RUN_TARGET;
    }
    *event.level() <= Level::WARN
}

impl Write for RecentLines {
    /// The subscriber writes each event in a single call.
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(event);
        // Masked before it is cut, because the start of a secret would not be recognised.
        let line: String = mask_secrets(text.trim_end()).chars().take(LINE_CHARS_MAX).collect();
        self.0.lock().push(line);
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Ring {
    fn push(&mut self, line: String) {
        self.bytes += line.len();
        self.lines.push_back(line);
        while self.bytes > BYTES_MAX
            && let Some(oldest) = self.lines.pop_front()
        {
            self.bytes -= oldest.len();
            self.dropped += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_lines_are_dropped_and_counted() {
        let mut recent = RecentLines::default();
        for number in 0..3_000 {
            recent.write_all(format!("{number:01024}\n").as_bytes()).expect("memory takes everything");
        }
        let LogLines { lines, dropped } = recent.lines();
        assert_eq!(lines.len(), BYTES_MAX / 1024);
        assert_eq!(dropped, 3_000 - lines.len() as u64);
        assert!(lines.last().is_some_and(|line| line.ends_with("2999")));
    }
}
