//! Parses streams that mix formats, such as a container's access log, errors and JSON objects.
//!
//! Each line is parsed by the first of a few formats that clearly recognizes it. Otherwise the line is the message.

use super::LineParser;
use super::access::Access;
use super::error_log::ErrorLog;
use super::log::{Layout, Log};
use super::logfmt::{self, Logfmt, is_certain};
use crate::draft::{Draft, Mismatch};
use crate::event::MESSAGE;
use crate::json;

/// The field for the lines below a JSON object or a line of pairs.
pub(crate) const STACK_TRACE: &str = "error.stack_trace";

/// Parser for mixed lines.
pub(crate) struct Mixed {
    access: Access,
    errors: ErrorLog,
    logfmt: Logfmt,
    log: Log,
}

impl Default for Mixed {
    fn default() -> Mixed {
        Mixed { access: Access, errors: ErrorLog, logfmt: Logfmt::default(), log: Log::new(Layout::default()) }
    }
}

impl Mixed {
    /// Parses a line in a clearly recognizable format. Otherwise returns `false` and leaves the draft empty.
    pub(crate) fn certain(&mut self, line: &str, draft: &mut Draft<'_>) -> bool {
        // Pairs and objects have no room for the lines that were joined to them.
        if let Some((first, below)) = line.split_once('\n')
            && (is_object(first.trim()) && json::is_valid(first) || logfmt::is_event(first))
        {
            let read = self.certain(first, draft) && !draft.has(STACK_TRACE) && draft.text(STACK_TRACE, below).is_ok();
            return read || !cleared(draft);
        }
        let text = line.trim();
        let read = if is_object(text) {
            draft.object(text).is_ok()
        } else {
            line.contains("] \"") && self.access.parse(line, draft).is_ok()
                || line.contains(" [") && cleared(draft) && self.errors.parse(line, draft).is_ok()
                || is_certain(line) && cleared(draft) && self.logfmt.parse(line, draft).is_ok()
        };
        read || !cleared(draft)
    }

    /// Like [`Mixed::certain`], but also accepts lines with a timestamp.
    pub(crate) fn any(&mut self, line: &str, draft: &mut Draft<'_>) -> bool {
        let read = self.certain(line, draft) || self.log.parse(line, draft).is_ok() && (draft.time.is_some());
        read || !cleared(draft)
    }
}

/// Whether a line starts and ends like a JSON object.
pub(crate) fn is_object(text: &str) -> bool {
    text.starts_with("{\"") && text.ends_with('}')
}

/// Whether a line is a JSON event, with two of time, level and message. An object that is printed below a message is not.
pub(crate) fn is_event(line: &str) -> bool {
    let has = |names: &[&str]| names.iter().any(|name| line.contains(name));
    let has_time = || has(&["\"time\"", "\"ts\"", "\"timestamp\"", "\"@timestamp\"", "\"t\""]);
    let has_level = || has(&["\"level\"", "\"lvl\"", "\"severity\""]);
    let has_message = || has(&["\"msg\"", "\"message\""]);
    is_object(line.trim_end()) && if has_level() { has_time() || has_message() } else { has_time() && has_message() }
}

/// Discards the fields of a parser that failed.
fn cleared(draft: &mut Draft<'_>) -> bool {
    draft.fields.clear();
    draft.time = None;
    true
}

impl LineParser for Mixed {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        if self.certain(line, draft) {
            return Ok(());
        }
        let read = self.log.parse(line, draft);
        if read.is_err() {
            cleared(draft);
            draft.text(MESSAGE, line)?;
        }
        Ok(())
    }
}
