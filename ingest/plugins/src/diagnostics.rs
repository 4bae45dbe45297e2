//! Scrubs and limits what a plugin says about itself: its stderr, and the errors that it reports.

use std::io::{BufRead, BufReader, Read};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::Value;
use vigil_ingest::Pipeline;
use vigil_ingest::scrub::REDACTED;
use vigil_model::Timestamp;
use vigil_net::names_a_secret;

use crate::Definition;
use crate::limits::{DIAGNOSTIC_BYTES_MAX, DIAGNOSTIC_LINES_MAX};

const WINDOW: Duration = Duration::from_secs(60);

/// Shared by all processes of a plugin, so that a crash loop cannot flood the log either.
pub(crate) struct Diagnostics {
    /// The secrets in the plugin's settings.
    secrets: Vec<String>,
    /// The pipelines of the sources that use the plugin. Their rules apply in addition to the default ones.
    pub(crate) pipelines: Mutex<Vec<Arc<Pipeline>>>,
    window: Mutex<Window>,
    show: Box<dyn Fn(&str) + Send + Sync>,
}

struct Window {
    start: Instant,
    lines: u32,
}

impl Diagnostics {
    pub(crate) fn new(definition: &Definition, show: impl Fn(&str) + Send + Sync + 'static) -> Arc<Diagnostics> {
        let mut secrets = Vec::new();
        collect_secrets(&definition.env.iter().cloned().collect(), false, &mut secrets);
        collect_secrets(&definition.config, false, &mut secrets);
        let window = Mutex::new(Window { start: Instant::now(), lines: 0 });
        Arc::new(Diagnostics { secrets, pipelines: Mutex::default(), window, show: Box::new(show) })
    }

    pub(crate) fn scrubbed(&self, text: &str) -> String {
        // Cutting it could leave a part of a secret that no rule recognises.
        if text.len() > DIAGNOSTIC_BYTES_MAX {
            return format!("(a text of more than {DIAGNOSTIC_BYTES_MAX} bytes)");
        }
        let mut text = self.secrets.iter().fold(text.to_owned(), |text, secret| text.replace(secret, REDACTED));
        for pipeline in self.pipelines.lock().iter().chain([&Pipeline::usual()]) {
            text = pipeline.scrubbed_text(&text, Timestamp::default());
        }
        text.trim_end().replace(char::is_control, " ")
    }

    /// Shows the lines of a process's stderr until it ends.
    pub(crate) fn follow(&self, stderr: impl Read) {
        let mut stderr = BufReader::new(stderr);
        let mut line = Vec::new();
        while let Ok(1..) = stderr.by_ref().take(DIAGNOSTIC_BYTES_MAX as u64 + 1).read_until(b'\n', &mut line) {
            match self.count_line().checked_sub(DIAGNOSTIC_LINES_MAX + 1) {
                None => (self.show)(&self.scrubbed(&String::from_utf8_lossy(&line))),
                Some(0) => (self.show)("(further lines are left out for up to a minute)"),
                Some(_) => {}
            }
            if !line.ends_with(b"\n") && stderr.skip_until(b'\n').is_err() {
                return;
            }
            line.clear();
        }
    }

    /// Returns the number of the line within its minute.
    fn count_line(&self) -> u32 {
        let mut window = self.window.lock();
        if window.start.elapsed() >= WINDOW {
            *window = Window { start: Instant::now(), lines: 0 };
        }
        window.lines = window.lines.saturating_add(1);
        window.lines
    }
}

fn collect_secrets(value: &Value, is_secret: bool, secrets: &mut Vec<String>) {
    match value {
        Value::String(text) if is_secret => {
            secrets.extend(text.lines().filter(|line| !line.is_empty()).map(str::to_owned));
        }
        Value::Array(items) => items.iter().for_each(|item| collect_secrets(item, is_secret, secrets)),
        Value::Object(entries) => {
            for (key, value) in entries {
                collect_secrets(value, is_secret || names_a_secret(&key.to_lowercase()), secrets);
            }
        }
        _ => {}
    }
}
