//! Detects the fields relevant to `normalise` in a single pass over an event's field names.

use vigil_model::{RecordBuilder, Value};

/// JSON prefixes of Windows events from Alloy and Promtail, OpenTelemetry, NXLog and Fluent Bit.
const WINDOWS_LINES: [&str; 4] = ["{\"source\":", "{\"channel\":", "{\"EventTime\":", "{\"ProviderName\":"];

/// A record that may be embedded as text in the field at this index.
pub(super) enum Inner {
    WindowsXml(usize),
    WindowsLine(usize),
    Audit(usize),
}

/// Which relevant fields an event has, and their indices in the builder.
#[derive(Default)]
pub(super) struct FieldMarkers {
    /// The event has a textual level.
    pub(super) level_word: bool,
    /// `level`, if numeric.
    pub(super) level: Option<usize>,
    /// `severity`, if numeric.
    pub(super) severity: Option<usize>,
    /// The journal's `PRIORITY`.
    pub(super) priority: Option<usize>,
    /// OpenTelemetry's severity number.
    pub(super) severity_number: Option<usize>,
    /// The `Level` of a Windows event.
    pub(super) windows_level: Option<usize>,
    /// The event came through syslog.
    pub(super) syslog: bool,
    /// The event may be a Windows event in an agent's format.
    pub(super) windows_agent: bool,
    /// The event is an audit record parsed by a Beat.
    pub(super) audit_beat: bool,
    /// The event has a product-specific timestamp field.
    pub(super) product_time: bool,
    message: Option<usize>,
    xml: Option<usize>,
    program: Option<usize>,
    channel: bool,
    event_id: bool,
    provider: bool,
}

impl FieldMarkers {
    pub(super) fn of(fields: &RecordBuilder) -> FieldMarkers {
        let mut markers = FieldMarkers::default();
        for (place, name) in fields.names().enumerate() {
            if let Some(mark) = mark_of(name) {
                markers.see(place, mark, fields);
            }
        }
        markers
    }

    /// Returns whether this is a Windows event. Requires two markers, because each name alone is too common.
    pub(super) fn is_windows(&self) -> bool {
        u8::from(self.channel) + u8::from(self.event_id) + u8::from(self.provider) >= 2
    }

    /// Detects an embedded record, looking only at its first bytes.
    #[inline]
    pub(super) fn inner(&self, fields: &RecordBuilder) -> Option<Inner> {
        let text = |place: Option<usize>| Some((place?, fields.nth_text(place?)?));
        if let Some((place, _)) = text(self.xml).filter(|(_, xml)| xml.starts_with(b"<Event")) {
            return Some(Inner::WindowsXml(place));
        }
        let (place, message) = text(self.message)?;
        let begins = |starts: &[&str]| starts.iter().any(|start| message.starts_with(start.as_bytes()));
        let program = || text(self.program).map(|(_, program)| program);
        match message.first()? {
            b'<' if begins(&["<Event>", "<Event "]) => Some(Inner::WindowsXml(place)),
            b'{' if begins(&WINDOWS_LINES) => Some(Inner::WindowsLine(place)),
            b't' | b'n' | b'a' if begins(&["type=", "node=", "audit: type="]) => Some(Inner::Audit(place)),
            b'[' if program() == Some(b"kernel") => Some(Inner::Audit(place)),
            b'A'..=b'Z' if program() == Some(b"audit") => Some(Inner::Audit(place)),
            _ => None,
        }
    }

    fn see(&mut self, place: usize, mark: Mark, fields: &RecordBuilder) {
        match mark {
            Mark::Level => self.worded(place, fields, |markers| &mut markers.level),
            Mark::Severity => self.worded(place, fields, |markers| &mut markers.severity),
            Mark::LevelWord => self.level_word = true,
            Mark::Priority => self.priority = Some(place),
            Mark::SeverityNumber => self.severity_number = Some(place),
            Mark::WindowsLevel => self.windows_level = Some(place),
            Mark::Channel => self.channel = true,
            Mark::EventId => self.event_id = true,
            Mark::Provider => self.provider = true,
            Mark::Syslog => self.syslog = true,
            Mark::Message => self.message = Some(place),
            Mark::Xml => self.xml = Some(place),
            Mark::Program => self.program = Some(place),
            Mark::Identifier => {
                self.syslog = true;
                self.program = Some(place);
            }
            Mark::WindowsAgent => self.windows_agent = true,
            Mark::AuditBeat => self.audit_beat = true,
            Mark::ProductTime => self.product_time = true,
        }
    }

    /// Handles a field that is textual for some senders and numeric for others.
    fn worded(&mut self, place: usize, fields: &RecordBuilder, number: fn(&mut FieldMarkers) -> &mut Option<usize>) {
        match fields.nth(place) {
            Some(Value::Str(text)) if text.bytes().all(|byte| byte.is_ascii_digit()) => {
                *number(self) = Some(place);
            }
            Some(Value::Int(_) | Value::Float(_)) => *number(self) = Some(place),
            _ => self.level_word = true,
        }
    }
}

/// Maps field names to markers: a `match`, preceded by a filter that rejects most names by first letter and length.
macro_rules! marks {
    ($($mark:ident: $($name:literal)|+ $(or $prefix:literal)?,)+) => {
        #[derive(Clone, Copy)]
        enum Mark {
            $($mark,)+
        }

        #[inline]
        fn mark_of(name: &[u8]) -> Option<Mark> {
            /// For each first letter, one bit per name length. The last bit covers lengths of 31 and more.
            static LENGTHS: [u32; 256] = {
                let mut lengths = [0; 256];
                $($(lengths[$name[0] as usize] |= 1 << $name.len();)+)+
                $($(lengths[$prefix[0] as usize] |= u32::MAX << $prefix.len();)?)+
                lengths
            };
            if LENGTHS[usize::from(*name.first()?)] >> name.len().min(31) & 1 == 0 {
                return None;
            }
            match name {
                $($($name)|+ => Some(Mark::$mark),)+
                $($(_ if name.starts_with($prefix) => Some(Mark::$mark),)?)+
                _ => None,
            }
        }
    };
}

marks! {
    Level: b"level",
    Severity: b"severity",
    LevelWord: b"severity_text" | b"log.level" | b"lvl" | b"levelname" | b"loglevel" | b"SeverityText",
    Priority: b"PRIORITY",
    SeverityNumber: b"severityNumber" | b"severity_number" | b"SeverityNumber",
    WindowsLevel: b"Level",
    Channel: b"Channel",
    EventId: b"EventID",
    Provider: b"Provider_Name" | b"ProviderName" | b"SourceName",
    Syslog: b"facility" | b"facility_code" | b"SYSLOG_FACILITY" | b"procid" | b"msgid" or b"log.syslog.",
    Message: b"message" | b"log",
    Xml: b"System" | b"xml",
    Program: b"process.name",
    Identifier: b"SYSLOG_IDENTIFIER",
    WindowsAgent: b"winlog.event_id" | b"event_id" | b"event_id.id" | b"body.event_id.id" |
        b"Event.System.Channel" | b"System.Channel" | b"win.system.eventID" | b"data.win.system.eventID" |
        b"StringInserts" | b"EventData" | b"UserData" or b"EventData.",
    AuditBeat: b"auditd.message_type" | b"auditd.data.syscall" | b"auditd.log.sequence",
    ProductTime: b"published" | b"CreationTime" | b"requestReceivedTimestamp" | b"eventtime" |
        b"timestamp.epochSecond" | b"TimeGenerated" | b"utc_time",
}

#[cfg(test)]
mod tests {
    use vigil_model::roles;

    use super::FieldMarkers;
    use crate::stages::testing::fields;

    #[test]
    fn every_common_severity_field_counts() {
        for name in roles::LEVEL {
            assert!(FieldMarkers::of(&fields(&format!(r#"{{"{name}":"x","message":"y"}}"#))).level_word, "{name}");
        }
    }
}
