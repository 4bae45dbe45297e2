//! The file format of import and export: a YAML stream with one `id` and its `content` per document.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::{Problem, yaml};

/// One document of an exported file.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    pub id: String,
    pub content: Value,
}

impl Entry {
    /// Parses an exported file.
    pub fn read_all(text: &str) -> Result<Vec<Entry>, Problem> {
        let entry = |(at, value)| {
            let message = |error| format!("each document needs an `id` and a `content`: {error}");
            serde_json::from_value(value).map_err(|error| Problem::Syntax { at, message: message(error) })
        };
        yaml::read_all(text)?.into_iter().map(entry).collect()
    }

    /// Returns this document's part of an exported file.
    pub fn to_yaml(&self) -> String {
        let id = yaml::to_yaml(&json!({ "id": self.id }));
        let content = yaml::to_yaml(&json!({ "content": self.content }));
        format!("---\n{id}{content}")
    }
}
