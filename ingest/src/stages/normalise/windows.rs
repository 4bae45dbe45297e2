//! Gives a Windows event the fields that it has when parsed from XML, whichever agent delivered it.
//!
//! | agent | how it sends the event |
//! |---|---|
//! | Winlogbeat | `winlog.event_id`, `winlog.event_data.NAME`; before version 7 without `winlog.` |
//! | OpenTelemetry, Vector | `event_id.id` or `event_id`; `event_data.NAME`, or a list of objects in `event_data.data` |
//! | Alloy, Promtail | `event_id`, and the XML of the data in `event_data`; through Loki's push all of it as one line of JSON |
//! | Fluent Bit | the XML in `System`, or flat fields with `EventData.NAME` or the bare values in `StringInserts` |
//! | NXLog, Fluentd | flat fields |
//! | Sysmon for Linux, OpenTelemetry's `raw` | the XML as the message |
//! | Wazuh; converters of EVTX | `win.system.eventID`; `Event.System.EventID` |

use vigil_model::{RecordBuilder, Timestamp, Value};

use super::{add_all, take_time};
use crate::event::{SOURCE, SOURCE_EXTRACTED};
use crate::formats::windows::xml::fields_of_xml;
use crate::json::fields_of_json;
use crate::stage::Event;
use crate::time::SourceZone;
use crate::{Severity, time};

/// Prefixes that all field names of an event may share.
const ROOTS: [&str; 4] = ["", "body.", "Event.", "data."];

const EVENT_ID: &[&str] = &[
    "EventID",
    "winlog.event_id",
    "event_id.id",
    "event_id",
    "System.EventID",
    "System.EventID.#text",
    "System.EventID.value",
    "win.system.eventID",
];
const CHANNEL: &[&str] = &["Channel", "winlog.channel", "channel", "log_name", "System.Channel", "win.system.channel"];
const PROVIDER: &[&str] = &[
    "Provider_Name",
    "ProviderName",
    "SourceName",
    "winlog.provider_name",
    "provider.name",
    "provider_name",
    "source_name",
    "System.Provider.Name",
    "System.Provider.@Name",
    "System.Provider.#attributes.Name",
    "System.Provider_attributes.Name",
    "win.system.providerName",
];
const COMPUTER: &[&str] = &[
    "Computer",
    "winlog.computer_name",
    "computer",
    "computer_name",
    "System.Computer",
    "win.system.computer",
    "Hostname",
];
const RECORD: &[&str] = &[
    "EventRecordID",
    "winlog.record_id",
    "record_id",
    "eventRecordID",
    "record_number",
    "System.EventRecordID",
    "win.system.eventRecordID",
];
const LEVEL: &[&str] = &["System.Level", "win.system.level", "levelText", "winlog.level", "log.level", "level"];
const KEYWORDS: &[&str] = &["System.Keywords", "win.system.keywords", "winlog.keywords", "keywords"];
const TIME: &[&str] = &[
    "system_time",
    "timeCreated",
    "System.TimeCreated.SystemTime",
    "System.TimeCreated.@SystemTime",
    "System.TimeCreated.#attributes.SystemTime",
    "System.TimeCreated_attributes.SystemTime",
    "win.system.systemTime",
];
/// Fields that hold the event data, or are the prefix of such fields.
const DATA: [&str; 9] = [
    "winlog.event_data",
    "winlog.user_data",
    "event_data.data",
    "event_data",
    "user_data.data",
    "user_data",
    "EventData",
    "UserData",
    "win.eventdata",
];
/// Names of the values in `StringInserts`, for the events that most rules target.
const INSERTS: [(&str, i64, &str); 4] = [
    (
        "Security",
        4688,
        "SubjectUserSid SubjectUserName SubjectDomainName SubjectLogonId NewProcessId NewProcessName TokenElevationType \
         ProcessId CommandLine TargetUserSid TargetUserName TargetDomainName TargetLogonId ParentProcessName MandatoryLabel",
    ),
    ("System", 7045, "ServiceName ImagePath ServiceType StartType AccountName"),
    ("Microsoft-Windows-PowerShell/Operational", 4103, "ContextInfo UserData Payload"),
    ("Microsoft-Windows-PowerShell/Operational", 4104, "MessageNumber MessageTotal ScriptBlockText ScriptBlockId Path"),
];
/// Maximum size of a value that gets an alias without spaces. Copying longer ones would cost too much.
const ALIAS_BYTES_MAX: usize = 1_024;
/// Maximum number of such aliases per event.
const ALIASES_MAX: usize = 64;

/// Normalises an event whose header and data are already separate fields.
pub(super) fn flat(event: &mut Event<'_>) {
    take_time(event, created(event.fields, event.time));
    if let Some(computer) = event.text("Computer")
        && !event.fields.contains("host.name")
    {
        let computer = computer.to_owned();
        event.add("host.name", Value::Str(&computer));
    }
    for (name, others) in
        [("Provider_Name", &PROVIDER[1..3]), ("Computer", &["Hostname"]), ("RecordNumber", &RECORD[..1])]
    {
        others.iter().for_each(|other| alias(event, other, name));
    }
    let spaced = event.fields.names().filter(|name| name.contains(&b' '));
    let spaced = spaced.filter_map(|name| std::str::from_utf8(name).ok()).take(ALIASES_MAX);
    for name in spaced.map(str::to_owned).collect::<Vec<_>>() {
        alias(event, &name, &name.replace(' ', ""));
    }
}

/// Returns the time in `TimeCreated`, beside which Fluent Bit sends the time of reading under a more usual name. It
/// counts only with an offset, since a stage does not know the zone of its source.
fn created(fields: &RecordBuilder, read_at: Timestamp) -> Option<Timestamp> {
    let value = fields.get("TimeCreated")?;
    let text = value.as_str()?;
    let (_, time_of_day) = text.split_once(':')?;
    let has_offset = time_of_day.contains(['+', '-', 'Z']);
    let created = time::read(value, false, &SourceZone::utc()).filter(|_| has_offset)?;
    // Many releases of Fluent Bit get daylight saving wrong in that offset. A live event is dated better by its reading.
    let minutes_apart = read_at.millis().abs_diff(created.millis()) / 60_000;
    let is_live = matches!(minutes_apart, 0 | 59 | 60);
    (!is_live).then_some(created)
}

/// Copies a short value to `alias`, unless that name is taken.
fn alias(event: &mut Event<'_>, name: &str, alias: &str) {
    let is_short = |value: &Value<'_>| match value {
        Value::Str(text) => text.len() <= ALIAS_BYTES_MAX,
        Value::Bytes(_) | Value::List(_) => false,
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) | Value::Time(_) => true,
    };
    let fits = event.fields.get(name).is_some_and(|value| is_short(&value) && event.has_room(alias, &value));
    if fits && !alias.is_empty() && !event.fields.contains(alias) {
        event.fields.copy(name, alias);
    }
}

/// Unpacks an event from the XML in the `n`th field.
#[cold]
pub(super) fn from_xml(event: &mut Event<'_>, n: usize) {
    let Some(Value::Str(xml)) = event.fields.nth(n) else { return };
    let (mut found, time) = fields_of_xml(xml);
    if !found.contains("EventID") {
        return;
    }
    if event.text("message").is_some_and(|message| message.starts_with('<')) {
        found.copy("message", "Message");
    }
    take_time(event, time);
    add_all(event, &found);
}

/// Unpacks an event from the JSON line in the `n`th field.
#[cold]
pub(super) fn from_line(event: &mut Event<'_>, n: usize) {
    let has_id = |line: &&str| line.contains("\"event_id\"") || line.contains("\"EventID\"");
    let Some(Ok(sent)) = event.fields.nth(n).and_then(|line| line.as_str()).filter(has_id).map(fields_of_json) else {
        return;
    };
    let Some(mut found) = AgentFields::of(&sent).map(|sent| sent.fields()) else { return };
    let is_flat = sent.contains("EventID");
    for (name, value) in sent.iter().filter(|(name, _)| is_flat && name.starts_with(char::is_uppercase)) {
        put(&mut found, name, value);
    }
    sent.get("message").into_iter().for_each(|message| put(&mut found, "Message", message));
    take_time(event, created(&sent, event.time));
    add_all(event, &found);
}

/// Normalises an event that uses an agent's field names.
#[cold]
pub(super) fn from_agent(event: &mut Event<'_>) {
    let Some(sent) = AgentFields::of(event.fields) else { return };
    let time = if event.time_assumed { sent.first(TIME) } else { None };
    let found = sent.fields();
    let time = time.and_then(|time| time::read(time, false, &SourceZone::utc()));
    take_time(event, time);
    add_all(event, &found);
}

/// The fields as an agent sent them.
struct AgentFields<'f> {
    fields: &'f RecordBuilder,
    root: &'static str,
}

impl<'f> AgentFields<'f> {
    /// Returns `None` unless the fields are a Windows event. Many programs have an `event_id` and a `channel`.
    fn of(fields: &'f RecordBuilder) -> Option<AgentFields<'f>> {
        ROOTS.into_iter().map(|root| AgentFields { fields, root }).find(|sent| {
            let has = |names: &[&str]| sent.first(names).is_some();
            let is_plain = has(&["event_id"]) && !has(&["log_name"]);
            let has_origin = || has(&COMPUTER[..COMPUTER.len() - 1]);
            sent.number(EVENT_ID).is_some() && has(CHANNEL) && (!is_plain || has_origin())
        })
    }

    fn first(&self, names: &[&str]) -> Option<Value<'f>> {
        names.iter().find_map(|name| match self.root {
            "" => self.fields.get(name),
            root => self.fields.get(&format!("{root}{name}")),
        })
    }

    fn number(&self, names: &[&str]) -> Option<i64> {
        match self.first(names)? {
            Value::Int(number) => Some(number),
            other => other.as_str()?.parse().ok(),
        }
    }

    fn fields(&self) -> RecordBuilder {
        let mut found = self.header();
        let header = found.len();
        for (name, value) in self.fields.iter().filter_map(|(name, value)| Some((name.strip_prefix(self.root)?, value)))
        {
            let mut places = DATA.iter().filter_map(|data| Some((*data, name.strip_prefix(data)?)));
            match places.find(|(_, rest)| rest.is_empty() || rest.starts_with('.')) {
                Some((_, "")) => put_whole(&mut found, value),
                Some((_, ".Data")) if matches!(value, Value::List(_)) => put_whole(&mut found, value),
                // Wazuh lowercases the first letter and doubles each backslash.
                Some(("win.eventdata", name)) if name.is_char_boundary(2) => {
                    let name = name[1..2].to_uppercase() + &name[2..];
                    put(&mut found, &name, Value::Str(&value.to_string().replace(r"\\", r"\")));
                }
                Some((_, name)) if !name.contains("#attributes") => {
                    let name = name.trim_end_matches(".#text");
                    put(&mut found, name.rsplit('.').next().unwrap_or(name), value);
                }
                _ => {}
            }
        }
        if found.len() == header || found.contains("Data") {
            self.put_unnamed(&mut found);
        }
        found
    }

    fn header(&self) -> RecordBuilder {
        let mut found = RecordBuilder::new();
        // Alloy calls the provider `source`, which otherwise names a Vigil source.
        let of_alloy = || self.first(&["eventRecordID"]).and(self.first(&[SOURCE_EXTRACTED, SOURCE]));
        let provider = self.first(PROVIDER).or_else(of_alloy);
        let level = self.number(LEVEL).or_else(|| level_number(self.first(LEVEL)?.as_str()?));
        let word = level.and_then(Severity::of_windows).map(|level| Value::Str(level.name()));
        let header = [
            ("EventID", self.number(EVENT_ID).map(Value::Int)),
            ("Channel", self.first(CHANNEL)),
            ("Provider_Name", provider),
            ("SourceName", provider),
            ("Computer", self.first(COMPUTER)),
            ("host.name", self.first(COMPUTER)),
            ("RecordNumber", self.number(RECORD).map(Value::Int)),
            ("Level", level.map(Value::Int)),
            ("level", word),
            ("Keywords", self.first(KEYWORDS).and_then(keywords).map(Value::Str)),
        ];
        header.into_iter().for_each(|(name, value)| value.into_iter().for_each(|value| found.push(name, value)));
        found
    }

    /// Names event data that arrived without names. Sysmon repeats the data in its message, one pair per line.
    fn put_unnamed(&self, found: &mut RecordBuilder) {
        let channel = self.first(CHANNEL).and_then(|channel| channel.as_str()).unwrap_or_default();
        let inserts = match self.first(&["StringInserts", "string_inserts", "EventData", "event_data"]) {
            Some(Value::List(inserts)) => Some(inserts),
            _ => None,
        };
        let known = INSERTS.iter().find(|(of, id, _)| *of == channel && Some(*id) == self.number(EVENT_ID));
        if let (Some((_, _, names)), Some(inserts)) = (known, inserts) {
            names.split(' ').zip(inserts.iter()).for_each(|(name, value)| put(found, name, value));
        } else if channel.ends_with("Sysmon/Operational") {
            let message = self.first(&["message", "Message", "Description"]).and_then(|message| message.as_str());
            put_pairs(found, message.unwrap_or_default(), inserts.iter().flat_map(|inserts| inserts.iter()));
        }
    }
}

/// Adds the `Name: value` lines of a message. The `inserts` are the same values, and tell which lines continue one.
fn put_pairs<'v>(found: &mut RecordBuilder, message: &str, mut inserts: impl Iterator<Item = Value<'v>>) {
    let mut lines = message.lines();
    while let Some(line) = lines.next() {
        let Some((name, start)) = line.split_once(": ").filter(|(name, _)| !name.contains(' ')) else { continue };
        let insert = inserts.next().and_then(|insert| insert.as_str());
        let value = insert.filter(|insert| insert.lines().next() == Some(start)).unwrap_or(start);
        lines.by_ref().take(value.matches('\n').count()).for_each(drop);
        put(found, name, Value::Str(value));
    }
}

/// Adds event data held in a single value: XML, or a list of strings or objects.
fn put_whole(found: &mut RecordBuilder, data: Value<'_>) {
    match data {
        Value::Str(xml) if xml.trim_ascii_start().starts_with('<') => {
            let (fields, _) = fields_of_xml(&format!("<Event><EventData>{xml}</EventData></Event>"));
            fields.iter().for_each(|(name, value)| put(found, name, value));
        }
        Value::List(items) => {
            for item in items.iter().take(super::ADDED_MAX) {
                match item.as_str().map(fields_of_json) {
                    Some(Ok(members)) => put_object(found, &members),
                    _ => put(found, "", item),
                }
            }
        }
        _ => {}
    }
}

/// Adds `{"NAME": "VALUE"}`, or `{"@Name": "NAME", "#text": "VALUE"}` as XML converters write it.
fn put_object(found: &mut RecordBuilder, members: &RecordBuilder) {
    match members.get("@Name").and_then(|name| name.as_str()) {
        Some(name) => put(found, name, members.get("#text").unwrap_or(Value::Str(""))),
        None => members.iter().for_each(|(name, value)| put(found, name, value)),
    }
}

/// Adds a value, named as the XML parser would: without spaces, `Data` if unnamed, and with a numeric suffix if the
/// name is taken.
fn put(found: &mut RecordBuilder, name: &str, value: Value<'_>) {
    let name = if name.is_empty() { "Data".to_owned() } else { name.replace(' ', "") };
    if found.len() >= super::ADDED_MAX || (name != "Data" && found.get(&name) == Some(value)) {
        return;
    }
    let is_alike = |other: &&[u8]| {
        other.strip_prefix(name.as_bytes()).is_some_and(|rest| matches!(rest, [] | [b'_', b'0'..=b'9', ..]))
    };
    match found.names().filter(is_alike).count() {
        0 => found.push(&name, value),
        taken => found.push(&format!("{name}_{}", taken + 1), value),
    }
}

fn level_number(word: &str) -> Option<i64> {
    Some(match Severity::of_word(word)? {
        Severity::Fatal => 1,
        Severity::Error => 2,
        Severity::Warn => 3,
        Severity::Info => 4,
        Severity::Debug | Severity::Trace => 5,
    })
}

/// Returns the keyword bitmask, if the agent sends it or it follows from the keyword names.
fn keywords(sent: Value<'_>) -> Option<&str> {
    match sent {
        Value::List(words) => words.iter().find_map(keywords),
        Value::Str("Audit Failure") => Some("0x8010000000000000"),
        Value::Str("Audit Success") => Some("0x8020000000000000"),
        other => other.as_str().filter(|bits| bits.starts_with("0x")),
    }
}
