//! Parses generic application logs: lines with a timestamp or level near the start, and common elements around them.
//!
//! | field | from |
//! |---|---|
//! | time of the event | the timestamp; a bare time of day is its last occurrence before arrival |
//! | `level`, `log.level` | the level, normalized and as written |
//! | `process.name`, `process.pid`, `process.thread.name`, `log.logger`, `log.origin.file.name`, `log.origin.file.line`, `log.origin.function` | header elements, if their form identifies them |
//! | `log.timestamp` | a second timestamp, as written |
//! | `request_id` | the context of [OpenStack](openstack), which stays in the message |
//! | `tags` | header elements of unknown meaning |
//! | `message` | the rest, with its continuation lines |
//!
//! Trailing `key=value` pairs or a JSON object on the first line also become fields. Anything not recognized with
//! certainty stays in the message.

mod head;
mod layout;
mod marked;
pub(crate) mod openstack;
mod words;

use std::borrow::Cow;

use vigil_model::Value;

use self::head::Head;
pub use self::layout::Layout;
pub(crate) use self::layout::Learned;
use self::marked::Marked;
pub(crate) use self::marked::is_usual_level;
use super::defined::Details;
use super::mixed::{is_event, is_object};
use super::names::Names;
use super::{LineParser, check_length, delimited, logfmt};
use crate::draft::{Draft, Mismatch};
use crate::event::MESSAGE;
use crate::time::prefix::{Clock, DateOrder};
use crate::{Refusal, Severity, json};

const REQUEST_ID: &str = "request_id";

/// Parses one event, which may span several lines.
pub(super) struct Log {
    layout: Layout,
    names: Names,
    details: Option<Box<Details>>,
}

impl Log {
    /// Creates a parser for events in this layout.
    pub(super) fn new(layout: Layout) -> Log {
        Log { layout, names: Names::default(), details: layout.messages.map(|format| Box::new(Details::new(format))) }
    }
}

impl LineParser for Log {
    fn parse(&mut self, text: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        let clock = Clock { now: draft.now, zone: draft.zone, order: self.layout.order };
        let mut head = self.layout.head(text, &clock);
        if head.as_ref().is_none_or(|head| head.time.is_none()) {
            let swapped = self.layout.swapped();
            let other = swapped.head(text, &Clock { order: swapped.order, ..clock });
            if other.as_ref().is_some_and(|head| head.time.is_some()) {
                // This line proves the other order of day and month, which also applies to later lines.
                self.layout = swapped;
                head = other;
            }
        }
        let Some(mut head) = head else {
            let first = text.lines().next().unwrap_or_default();
            if is_event(first) || is_object(text) && json::is_valid(text) {
                return Err("an object of JSON".into());
            }
            if logfmt::is_event(first) {
                return Err("a line of logfmt".into());
            }
            // A line before the first event, or a foreign line.
            return Ok(draft.text(MESSAGE, text)?);
        };
        if head.level.is_empty() {
            head.level = head.level_in_message;
        }
        let message = take_last_columns(&mut head);
        let message = openstack::without_headers(text, &message).map_or(message, Cow::Owned);
        let head = Head { message: &message, ..head };
        // Continuation lines are stored only in the message.
        check_length(text.lines().next().unwrap_or_default().len())?;
        self.names.clear();
        // If the fields do not fit in a record, fall back to the plain line.
        self.put(&head, draft).map_err(|refusal| Mismatch::Form(refusal.to_string()))?;
        let line = || head.message.lines().next().unwrap_or_default();
        self.details.as_mut().map_or(Ok(()), |details| details.put(line(), draft))
    }
}

impl Log {
    fn put(&mut self, head: &Head<'_>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        draft.time = head.time;
        put_level(head.level, head.severity(), draft)?;
        let mut tags = Cow::Borrowed(head.tag);
        for tag in &head.more_tags {
            tags.to_mut().extend([" ", tag]);
        }
        let texts = [
            ("process.name", head.program),
            ("log.origin.function", head.function),
            ("log.timestamp", head.inner_time),
            ("process.thread.name", head.thread),
            ("log.logger", head.logger),
            ("log.origin.file.name", head.file),
            ("span", head.span),
            ("tags", &*tags),
        ];
        for (name, text) in texts.into_iter().filter(|(_, text)| !text.is_empty()) {
            draft.text(name, text)?;
        }
        for (name, number) in [("process.pid", head.pid), ("log.origin.file.line", head.line)] {
            number.map_or(Ok(()), |number| draft.number(name, number))?;
        }
        let message = self.put_tail(head.message, draft)?;
        if let Some(id) = openstack::request_id(message)
            && !draft.has(REQUEST_ID)
        {
            draft.text(REQUEST_ID, id)?;
        }
        draft.text(MESSAGE, message)
    }

    /// Extracts fields from the end of the message's first line: a JSON object after a tab, which is removed, or pairs,
    /// which stay. Returns the message.
    fn put_tail<'t>(&mut self, message: &'t str, draft: &mut Draft<'_>) -> Result<&'t str, Refusal> {
        let line = message.lines().next().unwrap_or_default();
        if let Some((text, object)) = line.split_once("\t{")
            && line.ends_with('}')
        {
            let object = &line[line.len() - object.len() - 1..];
            if json::is_valid(object) {
                draft.object(object)?;
                return Ok(if message.len() == line.len() { text } else { message });
            }
        }
        self.names.reserve(&OWN_NAMES);
        let mut put = |(key, value): (&str, &str)| self.names.put(draft, key, Value::Str(value)).map(|_| ());
        match delimited::pairs(line) {
            Some(pairs) => pairs.into_iter().try_for_each(&mut put)?,
            None => logfmt::trailing_pairs(line).try_for_each(&mut put)?,
        }
        Ok(message)
    }
}

/// Moves a class and a thread that follow the message as columns (`… | org.example.Broker | main`) into the header.
/// Returns the rest of the message.
fn take_last_columns<'t>(head: &mut Head<'t>) -> Cow<'t, str> {
    let whole = Cow::Borrowed(head.message);
    if !head.has_columns || !head.logger.is_empty() {
        return whole;
    }
    let (line, below) = head.message.split_at(head.message.find('\n').unwrap_or(head.message.len()));
    let Some((front, last)) = line.rsplit_once(" | ") else { return whole };
    // Other logs have the thread first and the message last.
    let is_message = |text: &str| match (words::is_thread(text), words::is_thread(last)) {
        (false, true) => true,
        _ => text.matches(' ').count() > last.matches(' ').count(),
    };
    let text = match front.rsplit_once(" | ") {
        Some((text, class)) if words::is_class(class) && head.thread.is_empty() && is_message(text) => {
            head.logger = class;
            head.thread = last;
            text
        }
        _ if words::is_class(last) => {
            head.logger = last;
            front
        }
        _ => return whole,
    };
    Cow::Borrowed(text) + below
}

/// Field names that may be set before the pairs are parsed.
const OWN_NAMES: [&str; 9] = [
    "level",
    "log.level",
    "process.thread.name",
    "log.logger",
    "log.origin.file.name",
    "log.origin.file.line",
    "span",
    "tags",
    "process.pid",
];

/// Adds the level as written, if any, and its normalized name.
pub(super) fn put_level(word: &str, severity: Option<Severity>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if word.is_empty() {
        return Ok(());
    }
    draft.text("log.level", word)?;
    severity.map_or(Ok(()), |level| draft.text("level", level.name()))
}

/// Returns the level of a text that starts with a level or a timestamp.
pub(super) fn level_near_start(text: &str, draft: &Draft<'_>) -> Option<Severity> {
    if let Some((word, _)) = words::level(text.trim_start(), false).filter(|(word, _)| word.len() > 2) {
        return Severity::of_word(word);
    }
    let clock = Clock { now: draft.now, zone: draft.zone, order: DateOrder::default() };
    Layout::stamps(text).then(|| Layout::default().head(text, &clock)).flatten()?.severity()
}

/// Returns a level that is set off among the first words of a text.
pub(crate) fn level_among_first_words(text: &str) -> Option<Severity> {
    Severity::of_word(Marked::find(text)?.level)
}
