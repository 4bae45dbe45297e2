//! Finds the message and level fields of JSON objects and rows that use unusual names, such as `fields.message` and `@l`.
//! The names are learned from a source's first events; after that only they are checked.

use vigil_model::{Value, roles};

use super::MESSAGE;
use crate::draft::Draft;
use crate::formats::log::level_among_first_words;
use crate::json::fields_of_json;
use crate::{DecoderConfig, Format, Refusal, Severity};

/// Number of events from which names are learned.
const EVENTS_LEARNED_FROM: u8 = 16;
/// Queries and Sigma rules use these names of the message, so the field is not renamed.
const KEPT_MESSAGES: [&str; 5] = ["MESSAGE", "@message", "Msg", "formattedMessage", "displayMessage"];
/// Names of the level beside [`roles::LEVEL`].
pub(crate) const RARER_LEVELS: [&str; 19] = [
    "Level",
    "Ebene",
    "Niveau",
    "_source.level",
    "LEVEL",
    "@l",
    "LogLevel",
    "logLevel",
    "log_level",
    "level_name",
    "levelName",
    "LevelDisplayName",
    "Severity",
    "SEVERITY",
    "severityText",
    "record.level.name",
    "priority",
    "pri",
    "s",
];
/// The parts of other names for a level, as in `error_severity`, `PRIORITY` or `logLevelName`. The subjects rule out
/// such fields as `battery_level`.
const LEVEL_SUBJECTS: [&str; 8] = ["", "log", "syslog", "error", "event", "message", "msg", "record"];
const LEVEL_WORDS: [&str; 5] = ["level", "severity", "priority", "sev", "l"];
const LEVEL_ENDINGS: [&str; 5] = ["", "name", "text", "label", "string"];
/// Nextcloud numbers its levels from 0. This field identifies its events.
const COUNTED_BY: &str = "reqId";
const COUNTED: [Severity; 5] = [Severity::Debug, Severity::Info, Severity::Warn, Severity::Error, Severity::Fatal];

/// The field names learned so far.
#[derive(Default)]
pub(super) struct Roles {
    /// Whether the config names the message field. No other is looked for then.
    has_message_field: bool,
    /// Whether every field stays as it was sent, so that `level` is only added.
    keeps_fields: bool,
    events: u8,
    /// Events of one source may have their message under different names.
    messages: Vec<&'static str>,
    level: Option<String>,
    counted: bool,
    is_table: bool,
}

impl Roles {
    /// Creates roles that never rename, change or remove a field.
    pub(super) fn keeping_fields(decoder_config: &DecoderConfig) -> Roles {
        Roles { keeps_fields: true, ..Roles::new(decoder_config) }
    }

    fn new(decoder_config: &DecoderConfig) -> Roles {
        let has_message_field = decoder_config.message_field.is_some();
        Roles { has_message_field, is_table: decoder_config.format == Format::Csv, ..Roles::default() }
    }

    /// Returns `Some` for formats with sender-defined field names. A request in the manner of VictoriaLogs gets its
    /// fields stored as they are.
    pub(super) fn of(decoder_config: &DecoderConfig) -> Option<Roles> {
        let named = matches!(
            decoder_config.format,
            Format::Ndjson | Format::JsonArray | Format::JsonObjects | Format::Csv | Format::Logfmt | Format::Mixed
        );
        (named && decoder_config.request_options.is_none()).then(|| Roles::new(decoder_config))
    }

    /// Gives an event's message and level their standard names.
    pub(super) fn find(&mut self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        if self.events < EVENTS_LEARNED_FROM {
            self.events += 1;
            self.learn(draft);
        }
        if !self.messages.is_empty()
            && !draft.has(MESSAGE)
            && let Some(name) = self.messages.iter().find(|name| draft.has(name))
        {
            draft.rename(name, MESSAGE)?;
        }
        if let Some(name) = &self.level
            && !draft.has("level")
        {
            let level = draft.fields.value(name).and_then(severity);
            level.map_or(Ok(()), |level| draft.text("level", level.name()))?;
        }
        if self.counted
            && !self.keeps_fields
            && let Some(Value::Int(number)) = draft.fields.value("level")
            && let Some(level) = usize::try_from(number).ok().and_then(|number| COUNTED.get(number))
        {
            draft.fields.forget("level");
            draft.number("log.level", number)?;
            draft.text("level", level.name())?;
        }
        if self.is_table { read_exported_line(draft) } else { Ok(()) }
    }

    #[cold]
    fn learn(&mut self, draft: &Draft<'_>) {
        let has = |names: &[&str]| names.iter().any(|name| draft.has(name));
        if !self.keeps_fields && !self.has_message_field && !has(&roles::MESSAGE) {
            let is_text = |name: &&str| matches!(draft.fields.value(name), Some(Value::Str(_)));
            let mut names = roles::RARER_MESSAGES.into_iter().filter(|name| !KEPT_MESSAGES.contains(name));
            if let Some(name) = names.find(is_text)
                && !self.messages.contains(&name)
            {
                self.messages.push(name);
            }
        }
        if self.level.is_none() && !has(&roles::LEVEL) {
            self.level = level_name(draft).map(str::to_owned);
        }
        self.counted |= draft.has(COUNTED_BY) && matches!(draft.fields.value("level"), Some(Value::Int(0..=4)));
    }
}

/// Adds the trace id, message and level of a row that has the columns `TraceID` and `Log`. The columns stay.
fn read_exported_line(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let has = |draft: &Draft<'_>, names: &[&str]| names.iter().any(|name| draft.has(name));
    if let Some(id) = draft.fields.value("TraceID").map(|id| id.to_string())
        && !has(draft, &roles::TRACE_ID)
    {
        draft.text("trace_id", &id)?;
    }
    let Some(Value::Str(cell)) = draft.fields.value("Log") else { return Ok(()) };
    if has(draft, &roles::MESSAGE) || has(draft, &roles::RARER_MESSAGES) {
        return Ok(());
    }
    // The line of a container may still be in Docker's envelope.
    let envelope = cell.starts_with("{\"log\":").then(|| fields_of_json(cell));
    let line = match &envelope {
        Some(Ok(fields)) => fields.get("log").and_then(|line| line.as_str()).unwrap_or(cell),
        Some(Err(_)) | None => cell,
    };
    let line = line.trim_ascii_end().to_owned();
    if let Some(level) = level_among_first_words(&line)
        && !has(draft, &roles::LEVEL)
    {
        draft.text("level", level.name())?;
    }
    draft.text(MESSAGE, &line)
}

fn severity(value: Value<'_>) -> Option<Severity> {
    match value {
        Value::Str(word) => Severity::of_word(word),
        _ => None,
    }
}

/// Returns a name in lower case and without punctuation.
pub(super) fn plain_name(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Returns the field that holds a level and is named like one.
fn level_name<'d>(draft: &'d Draft<'_>) -> Option<&'d str> {
    let known = RARER_LEVELS.into_iter().find(|name| draft.fields.value(name).and_then(severity).is_some());
    known.or_else(|| {
        // A single letter may mean anything.
        let is_level = |value| matches!(value, Value::Str(word) if word.len() > 1) && severity(value).is_some();
        let (name, _) = draft.fields.builder.iter().find(|(name, value)| is_level(*value) && is_level_name(name))?;
        Some(name)
    })
}

fn is_level_name(name: &str) -> bool {
    let name = plain_name(name);
    let after_subject = LEVEL_SUBJECTS.iter().filter_map(|subject| name.strip_prefix(subject));
    let mut endings = after_subject.flat_map(|rest| LEVEL_WORDS.iter().filter_map(move |word| rest.strip_prefix(word)));
    endings.any(|ending| LEVEL_ENDINGS.contains(&ending))
}
