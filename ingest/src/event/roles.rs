//! Finds the time, message and level fields of JSON objects and rows that use unusual names. The names are learned from
//! a source's first events; after that only they are checked.
//!
//! Examples are `requestReceivedTimestamp`, `t.$date`, `Date (UTC)`, `fields.message` and `@l`. A `date` and a `time`
//! of day are combined. As a last resort, a timestamp such as `createdAt` gives the time and also stays a field.

use vigil_model::{Timestamp, Value, roles};

use super::{MESSAGE, is_date};
use crate::draft::Draft;
use crate::time::order::Evidence;
use crate::time::prefix::{Clock, DateOrder};
use crate::{DecoderConfig, Format, Refusal, Severity, time};

/// Number of events from which names are learned.
const EVENTS_LEARNED_FROM: u8 = 16;
/// Time field names in order of preference, lowercased and without punctuation: `Date (UTC)` is `dateutc`.
const TIMES: [&str; 39] = [
    "time",
    "timestamp",
    "datetime",
    "dateandtime",
    "eventtimestamp",
    "eventtime",
    KEPT_TIME,
    "timegenerated",
    "timecreated",
    "requestreceivedtimestamp",
    "generatedtime",
    "receivetime",
    "starttime",
    "startutc",
    "logtime",
    "logdate",
    "timelocal",
    "timeiso8601",
    "asctime",
    "timestamputc",
    "timeutc",
    "utctime",
    "dateutc",
    "date",
    "t",
    "tdate",
    "ts",
    "instantepochsecond",
    "timemillis",
    "timestampms",
    "timestampmillis",
    "timeunixnano",
    "timestampns",
    "edgestarttimestamp",
    "utctimestamp",
    "recordtimetimestamp",
    "loggedat",
    "occurredat",
    "creationtime",
];
/// Fallback time field names if none of [`TIMES`] is present. They may mean something else, so the field is kept.
const LIKELY_TIMES: [&str; 23] = [
    "when",
    "startedat",
    "eventdate",
    "eventdatetime",
    "eventcreationtime",
    "activitydatetime",
    "detectedat",
    "detecteddatetime",
    "detectiontimestamp",
    "createdat",
    "created",
    "createdtime",
    "createdtimeutc",
    "createddatetime",
    "creationdate",
    "timereceived",
    "receivedat",
    "servertimestamp",
    "logtimestamp",
    "requesttimestamp",
    "lasttimestamp",
    "firsttimestamp",
    "isodate",
];
/// Objects that describe the event itself, so a time in one is likely the event time.
const ENVELOPES: [&str; 10] =
    ["_source", "event", "metadata", "meta", "id", "header", "record", "data", "fields", "attributes"];
/// Names of a time-of-day field that goes with a date.
const TIMES_OF_DAY: [&str; 3] = ["time", "Time", "TIME"];
/// rsyslog's time, which stays a field although its name is conclusive.
const KEPT_TIME: &str = "timereported";
/// Queries and Sigma rules use these names of the message, so the field is not renamed.
const KEPT_MESSAGES: [&str; 5] = ["MESSAGE", "@message", "Msg", "formattedMessage", "displayMessage"];
const LEVELS: [&str; 19] = [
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
    /// Whether the config names the time field, and the message field. No other is looked for then.
    has_time_field: bool,
    has_message_field: bool,
    /// Whether every field stays as it was sent, so that `level` is only added.
    keeps_fields: bool,
    events: u8,
    time: Option<String>,
    /// Whether the time field's name is conclusive.
    sure: bool,
    /// Events of one source may have their message under different names.
    messages: Vec<&'static str>,
    level: Option<String>,
    counted: bool,
    /// The order of all-numeric dates, once one was seen.
    order: Option<DateOrder>,
    /// Whether the first such date was ambiguous.
    pub(super) guessed_order: bool,
}

impl Roles {
    /// Creates roles that never rename, change or remove a field.
    pub(super) fn keeping_fields(decoder_config: &DecoderConfig) -> Roles {
        Roles { keeps_fields: true, ..Roles::new(decoder_config) }
    }

    fn new(decoder_config: &DecoderConfig) -> Roles {
        Roles {
            has_time_field: decoder_config.time_field.is_some(),
            has_message_field: decoder_config.message_field.is_some(),
            ..Roles::default()
        }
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

    /// Gives an event's message and level their standard names, and sets its time if it has none.
    pub(super) fn find(&mut self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        if self.events < EVENTS_LEARNED_FROM {
            self.events += 1;
            self.learn(draft);
        }
        if draft.time.is_none() {
            draft.time = self.take_time(draft);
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
        Ok(())
    }

    /// Extracts the time from the fields: a timestamp, or a date and a time of day.
    fn take_time(&mut self, draft: &mut Draft<'_>) -> Option<Timestamp> {
        let name = self.time.as_deref()?;
        let value = draft.fields.value(name)?;
        let is_ambiguous = || matches!(value, Value::Str(text) if Evidence::of(text) == Some(Evidence::Ambiguous));
        self.guessed_order |= self.order.is_none() && is_ambiguous();
        self.order = order_of(value, self.order, draft.now);
        let clock_fields = if is_date(&value) { &TIMES_OF_DAY[..] } else { &[] };
        let joined = clock_fields.iter().copied().find_map(|other| {
            let (Value::Str(date), Value::Str(clock)) = (value, draft.fields.value(other)?) else { return None };
            Some((other, read_time(Value::Str(&format!("{date} {clock}")), self.order, draft)?))
        });
        let time = joined.map(|(_, time)| time).or_else(|| read_time(value, self.order, draft))?;
        if self.keeps_fields || name == KEPT_TIME {
            return Some(time);
        }
        if let Some((other, _)) = joined {
            draft.fields.forget(other);
        }
        if self.sure {
            draft.fields.forget(name);
        }
        Some(time)
    }

    #[cold]
    fn learn(&mut self, draft: &Draft<'_>) {
        let has = |names: &[&str]| names.iter().any(|name| draft.has(name));
        if !self.sure
            && !self.has_time_field
            && draft.time.is_none()
            && let Some((rank, name)) = time_name(draft)
        {
            self.time = Some(name);
            self.sure = rank < TIMES.len();
        }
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

fn severity(value: Value<'_>) -> Option<Severity> {
    match value {
        Value::Str(word) => Severity::of_word(word),
        _ => None,
    }
}

/// Returns a name in lower case and without punctuation.
fn plain_name(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Returns the field that holds a level and is named like one.
fn level_name<'d>(draft: &'d Draft<'_>) -> Option<&'d str> {
    let known = LEVELS.into_iter().find(|name| draft.fields.value(name).and_then(severity).is_some());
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

/// Ranks a name as a time field, 0 being best. Ranks from the length of [`TIMES`] on are only likely.
fn time_rank(name: &str) -> Option<usize> {
    let rank = |name: &str| {
        let plain = plain_name(name);
        TIMES.iter().chain(&LIKELY_TIMES).position(|known| *known == plain)
    };
    rank(name).or_else(|| {
        let (_, inner) = name.split_once('.').filter(|(outer, _)| ENVELOPES.contains(outer))?;
        Some(TIMES.len() + LIKELY_TIMES.len() + rank(inner)?)
    })
}

/// Returns the rank and name of the best-ranked field that parses as a time.
fn time_name(draft: &Draft<'_>) -> Option<(usize, String)> {
    let fields = draft.fields.builder.iter().chain(draft.fields.watch.held());
    let ranked = fields.filter_map(|(name, value)| {
        let rank = time_rank(name).filter(|rank| *rank < TIMES.len() || !is_date(&value))?;
        read_time(value, order_of(value, None, draft.now), draft).map(|_| (rank, name))
    });
    ranked.min_by_key(|(rank, _)| *rank).map(|(rank, name)| (rank, name.to_owned()))
}

/// Returns the order of day and month, updated with this value.
fn order_of(value: Value<'_>, before: Option<DateOrder>, now: Timestamp) -> Option<DateOrder> {
    let Value::Str(text) = value else { return before };
    let Some(evidence) = Evidence::of(text) else { return before };
    Some(before.unwrap_or_else(|| DateOrder::of(std::iter::once(text), now).0).after(Some(evidence)))
}

fn read_time(value: Value<'_>, order: Option<DateOrder>, draft: &Draft<'_>) -> Option<Timestamp> {
    match value {
        Value::Str(text) => order
            .and_then(|order| Clock { now: draft.now, zone: draft.zone, order }.read_whole(text))
            .or_else(|| time::any(text.trim_matches(['[', ']']), draft.now, draft.zone)),
        value => time::read(value, false, draft.zone),
    }
}
