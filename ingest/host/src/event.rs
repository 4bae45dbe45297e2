//! An event of the host, as the JSON object that the node's decoder takes.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use vigil_model::Timestamp;

use crate::{Subject, User};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Event {
    pub subject: Subject,
    pub fields: Map<String, Value>,
}

/// The classification of ECS, from which Sigma's log source is derived.
#[derive(Clone, Copy)]
pub(crate) struct Kind {
    pub(crate) category: &'static str,
    pub(crate) event_type: &'static str,
    pub(crate) action: &'static str,
}

impl Event {
    pub(crate) fn new(subject: Subject, kind: Kind, time: Timestamp, message: String) -> Event {
        Event { subject, fields: Map::new() }
            .with("_time", time.to_string())
            .with("message", message)
            .with("event.category", kind.category)
            .with("event.type", kind.event_type)
            .with("event.action", kind.action)
    }

    /// Adds a field, unless its value is unknown.
    #[must_use]
    pub(crate) fn with(mut self, name: &str, value: impl Into<Value>) -> Event {
        let value = value.into();
        if !value.is_null() {
            self.fields.insert(name.to_owned(), value);
        }
        self
    }

    /// `user.name` repeats Sigma's field, since assets and risk scores know users by that name.
    pub(crate) fn by(self, user: Option<&User>) -> Event {
        let name = user.map(|user| user.name.as_str());
        self.with("User", name).with("user.name", name).with("user.id", user.map(|user| user.id))
    }

    pub(crate) fn with_hash(self, sha256: Option<&str>) -> Event {
        self.with("Hashes", sha256.map(|hash| format!("SHA256={hash}")))
    }

    /// Returns the path that an event about a file names.
    pub fn path(&self) -> Option<&str> {
        self.fields.get("TargetFilename")?.as_str()
    }

    /// Joins the arguments of its command lines by spaces. Up to here they are separated by NUL, as in the kernel.
    ///
    /// A scrubber would misread joined arguments that contain spaces or signs of the shell, so `mask` first gets those
    /// as a list, with the name of their field.
    pub fn join_arguments(&mut self, mask: impl Fn(&str, Vec<String>) -> Vec<String>) {
        for (name, value) in &mut self.fields {
            let Some(text) = value.as_str().filter(|text| text.contains('\0')) else { continue };
            let is_plain = text.chars().all(|sign| sign.is_ascii_alphanumeric() || "\0-_./:=,@+".contains(sign));
            let arguments: Vec<String> = text.split('\0').map(str::to_owned).collect();
            *value = if is_plain { arguments } else { mask(name, arguments) }.join(" ").into();
        }
    }

    /// Appends it as a line of JSON, with the fields that all events of a host share.
    pub fn write_line(self, host_name: &str, out: &mut Vec<u8>) {
        let event = self.with("host.name", host_name).with("host.os.type", "linux").with("event.module", "host");
        out.extend_from_slice(Value::Object(event.fields).to_string().as_bytes());
        out.push(b'\n');
    }
}

/// Returns the messages of events, which is what most tests compare.
#[cfg(test)]
pub(crate) fn messages(events: &[Event]) -> Vec<String> {
    events.iter().filter_map(|event| Some(event.fields["message"].as_str()?.replace('\0', " "))).collect()
}
