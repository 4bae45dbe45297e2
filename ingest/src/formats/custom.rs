//! Parses lines with an operator-defined pattern.
//!
//! - Every named capture of the first matching pattern is a field; captures that did not participate are omitted.
//! - `message` is the capture of that name, or else the whole line. If there is such a capture and the pattern does not
//!   cover the whole line, `event.original` is the whole line.
//! - The capture named by `time_field` is parsed with `time_format`, or in any known format. Without `time_field`,
//!   captures with time names (`timestamp`, `ts`, …) are tried. A value that does not parse stays a field.
//! - `:int` and `:float` convert to numbers; a value that does not parse stays text.

use std::sync::Arc;

use regex::CaptureLocations;
use vigil_model::{Timestamp, Value};

use super::names::Names;
use super::{LineParser, check_length};
use crate::draft::{Draft, Mismatch};
use crate::event::MESSAGE;
use crate::pattern::{Group, Kind};
use crate::{Pattern, Refusal, TIME_NAMES, time};

/// Parser for lines that match a pattern.
struct Custom {
    pattern: Arc<Pattern>,
    room: Vec<CaptureLocations>,
    time_field: Option<String>,
    names: Names,
}

/// Creates a line parser for a pattern.
pub(crate) fn parser(pattern: &Arc<Pattern>, time_field: Option<&str>) -> Box<dyn LineParser> {
    let room = pattern.room();
    let time_field = time_field.map(str::to_owned);
    Box::new(Custom { pattern: Arc::clone(pattern), room, time_field, names: Names::default() })
}

impl LineParser for Custom {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        let Custom { pattern, room, time_field, names } = self;
        let (groups, places) = pattern.find(line, room).ok_or("no pattern fits")?;
        // Captures may be nested.
        let length = |group: &Group| places.get(group.place).map_or(0, |(start, end)| end - start);
        check_length(line.len().max(groups.iter().map(length).sum::<usize>() / 2))?;
        names.clear();
        let parts = groups.iter().filter_map(|group| {
            let (start, end) = places.get(group.place)?;
            Some((group, &line[start..end]))
        });
        for (group, text) in parts {
            let time = time_of(group, text, time_field.as_deref(), pattern.time_form(), draft);
            let put = match time {
                Some(time) => {
                    draft.time = Some(time);
                    Ok(())
                }
                None => names.put(draft, &group.name, value(group.kind, text)).map(|_| ()),
            };
            // If the fields do not fit in a record, fall back to the plain line.
            put.map_err(|refusal| Mismatch::Form(refusal.to_string()))?;
        }
        let whole = places.get(0) == Some((0, line.len()));
        keep_rest(whole, line, draft).map_err(|refusal| Mismatch::Form(refusal.to_string()))
    }
}

/// Returns the event time if this capture is the first to provide it.
fn time_of(
    group: &Group,
    text: &str,
    time_field: Option<&str>,
    form: Option<&str>,
    draft: &Draft<'_>,
) -> Option<Timestamp> {
    let meant = time_field.map_or_else(|| TIME_NAMES.contains(&group.name.as_str()), |name| name == group.name);
    if !meant || draft.time.is_some() {
        return None;
    }
    match form {
        Some(form) => time::strftime::read(form, text, draft.now, draft.zone),
        None => time::any(text, draft.now, draft.zone),
    }
}

fn value(kind: Kind, text: &str) -> Value<'_> {
    let number = match kind {
        Kind::Text => None,
        Kind::Int => text.parse().ok().map(Value::Int),
        Kind::Float => text.parse().ok().map(Value::Float),
    };
    number.unwrap_or(Value::Str(text))
}

fn keep_rest(whole: bool, line: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if !draft.has(MESSAGE) {
        return draft.text(MESSAGE, line);
    }
    if whole { Ok(()) } else { draft.text("event.original", line) }
}
