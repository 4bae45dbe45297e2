//! The lines of the protocol: a greeting, and then numbered requests, each with one answer.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::{Definition, PluginError};

/// Changes only if existing plugins would break. Both sides ignore keys that they do not know.
pub(crate) const VERSION: u64 = 1;

#[derive(Serialize)]
struct Greeting<'a> {
    protocol: u64,
    kind: String,
    name: &'a str,
    config: &'a Value,
    provided: Option<&'a Value>,
}

/// Returns the first line that a process gets.
pub(crate) fn greeting(definition: &Definition, provided: Option<&Value>) -> String {
    let Definition { name, kind, config, .. } = definition;
    let greeting = Greeting { protocol: VERSION, kind: kind.to_string(), name, config, provided };
    serde_json::to_string(&greeting).expect("JSON values can be written") + "\n"
}

/// What is asked of a plugin.
#[derive(Clone, Copy)]
pub(crate) enum Request<'a> {
    /// To transform or deliver these JSON objects.
    Events(&'a [String]),
    /// To return the events after a cursor.
    After(&'a RawValue),
}

impl Request<'_> {
    pub(crate) fn line(self, id: u64) -> String {
        match self {
            Request::Events(events) => format!("{{\"id\":{id},\"events\":[{}]}}\n", events.join(",")),
            Request::After(cursor) => format!("{{\"id\":{id},\"cursor\":{cursor}}}\n"),
        }
    }
}

/// A line from a plugin.
#[derive(Deserialize)]
pub(crate) struct Answer<'a> {
    pub(crate) protocol: Option<u64>,
    pub(crate) id: Option<u64>,
    pub(crate) error: Option<String>,
    #[serde(borrow)]
    events: Option<Vec<&'a RawValue>>,
    #[serde(borrow)]
    pub(crate) cursor: Option<&'a RawValue>,
}

impl<'a> Answer<'a> {
    pub(crate) fn parse(line: &'a [u8]) -> Result<Answer<'a>, PluginError> {
        // The parser's message is left out, because it may quote an event.
        serde_json::from_slice(line).map_err(|error| PluginError::Malformed(error.column()))
    }

    pub(crate) fn events(&self) -> Result<&[&'a RawValue], PluginError> {
        self.events.as_deref().ok_or(PluginError::NoEvents)
    }
}
