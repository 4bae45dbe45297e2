//! Sets up the diagnostic log of the process: its format, its filter, and a copy of the recent lines in memory.
//!
//! A disabled event or span costs one comparison, because `tracing` asks the filter only when the filter changes.
//! Debug events hold ids, counts, durations and reasons. They never hold the content of an event, the text of a query
//! or a secret, so that a log can be handed to a stranger.

mod levels;
mod modules;
mod recent;

use std::io::{self, Write};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tracing::{Level, Metadata};
use tracing_subscriber::filter::filter_fn;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Layer, fmt, reload};
use vigil_backend::{LogLevel, LogLevels, LogLines, LogModule, Logging, mask_secrets};

use levels::Levels;
use recent::RecentLines;

/// The filter without `RUST_LOG`.
const DEFAULT_FILTER: &str = "warn";

/// How the lines on stderr are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// Text for people.
    Text {
        /// Whether to use colours.
        color: bool,
    },
    /// One JSON object per line.
    Json,
}

/// `tracing` has one subscriber per process, so there is one of these too.
static PROCESS_LOG: OnceLock<Arc<ProcessLog>> = OnceLock::new();

/// Unless `directives` name it, the NATS client is silent. It would repeat every second what its callers report once.
fn filter_of(directives: &str) -> EnvFilter {
    EnvFilter::new(format!("async_nats=off,{directives}"))
}

/// Starts logging to stderr with the filter in `RUST_LOG`. Only the first call has an effect.
pub fn start_logging(format: LogFormat) {
    let configured = std::env::var(EnvFilter::DEFAULT_ENV).ok().filter(|text| EnvFilter::try_new(text).is_ok());
    let default = configured.unwrap_or_else(|| DEFAULT_FILTER.to_owned());
    let (filter, filter_handle) = reload::Layer::new(filter_of(&default));

    let stderr = fmt::layer().with_writer(|| MaskedStderr);
    let stderr = match format {
        LogFormat::Text { color } => stderr.with_ansi(color).boxed(),
        LogFormat::Json => stderr.json().with_current_span(false).boxed(),
    };
    let recent = RecentLines::default();
    let subscriber = tracing_subscriber::registry()
        .with(filter)
        .with(filter_fn(|event| !shows_credentials(event)))
        .with(stderr)
        .with(recent.layer());
    if subscriber.try_init().is_ok() {
        let levels = Arc::new(Levels::new(default, filter_handle));
        PROCESS_LOG.get_or_init(|| Arc::new(ProcessLog { levels, recent }));
    }
}

/// Returns the control of the log for the HTTP API, or `None` before [`start_logging`].
pub(crate) fn control() -> Option<Arc<dyn Logging>> {
    let log: Arc<ProcessLog> = PROCESS_LOG.get()?.clone();
    Some(log)
}

/// The mail client's debug events repeat the whole dialogue with the server, including the password and the mail.
fn shows_credentials(event: &Metadata<'_>) -> bool {
    event.target().starts_with("lettre") && *event.level() >= Level::DEBUG
}

#[derive(Debug)]
struct ProcessLog {
    levels: Arc<Levels>,
    recent: RecentLines,
}

impl Logging for ProcessLog {
    fn levels(&self) -> LogLevels {
        self.levels.status()
    }

    fn set_level(&self, modules: &[LogModule], level: LogLevel, duration: Option<Duration>) {
        self.levels.set(modules, level, duration);
    }

    fn reset_levels(&self) {
        self.levels.reset();
    }

    fn recent_lines(&self) -> LogLines {
        self.recent.lines()
    }
}

/// Writes to stderr with secrets masked: logs are often collected, and a query or an address may contain a secret.
struct MaskedStderr;

impl Write for MaskedStderr {
    /// The subscriber writes each event in a single call.
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(event);
        io::stderr().lock().write_all(mask_secrets(&text).as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}
