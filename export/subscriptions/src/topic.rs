//! What a subscription follows.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use vigil_model::Class;

/// A class of events, or the changes of incidents. Users call both a class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Topic {
    Class(Class),
    Incidents,
}

/// A text that names no [`Topic`].
#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not logs, traces, metrics, incidents, findings, audit or control")]
pub struct UnknownTopic(String);

impl FromStr for Topic {
    type Err = UnknownTopic;

    fn from_str(text: &str) -> Result<Topic, UnknownTopic> {
        match text {
            "incidents" => Ok(Topic::Incidents),
            _ => text.parse().map(Topic::Class).map_err(|_| UnknownTopic(text.to_owned())),
        }
    }
}

impl fmt::Display for Topic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Topic::Class(class) => class.fmt(f),
            Topic::Incidents => f.write_str("incidents"),
        }
    }
}
