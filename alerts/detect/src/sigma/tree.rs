//! Typed accessors for YAML nodes that report a positioned error on a mismatch.

use vigil_model::tree::{Content, Entry, Fault, Node, Place};

pub(super) type Result<T> = std::result::Result<T, Fault>;

pub(super) fn fail<T>(at: Place, message: impl Into<String>) -> Result<T> {
    Err(Fault { at, message: message.into() })
}

/// Returns the entries of a map. `what` names the node in the error.
pub(super) fn map<'n>(node: &'n Node, what: &str) -> Result<&'n [Entry]> {
    match &node.content {
        Content::Map(entries) => Ok(entries),
        _ => fail(node.at, format!("{what} must be a map of names and values")),
    }
}

/// Returns the value of `key`, unless it is missing or null.
pub(super) fn get<'n>(entries: &'n [Entry], key: &str) -> Option<&'n Node> {
    let found = entries.iter().find(|entry| entry.key == key).map(|entry| &entry.value);
    found.filter(|node| node.content != Content::Nothing)
}

/// Like [`get`], for a required key. `at` is the position of the error.
pub(super) fn need<'n>(entries: &'n [Entry], key: &str, at: Place) -> Result<&'n Node> {
    get(entries, key).map_or_else(|| fail(at, format!("`{key}` is missing")), Ok)
}

pub(super) fn text<'n>(node: &'n Node, what: &str) -> Result<&'n str> {
    match &node.content {
        Content::Scalar(text) => Ok(text),
        _ => fail(node.at, format!("{what} must be a single string")),
    }
}

/// Accepts a string or a list of strings.
pub(super) fn texts<'n>(node: &'n Node, what: &str) -> Result<Vec<&'n str>> {
    match &node.content {
        Content::List(items) => items.iter().map(|item| text(item, what)).collect(),
        _ => text(node, what).map(|text| vec![text]),
    }
}

/// Returns the string of an optional entry.
pub(super) fn maybe_text(entries: &[Entry], key: &str) -> Result<Option<String>> {
    get(entries, key).map(|node| text(node, &format!("`{key}`")).map(str::to_owned)).transpose()
}

/// Parses a YAML boolean.
pub(crate) fn flag(node: &Node, what: &str) -> Result<bool> {
    match text(node, what)?.to_ascii_lowercase().as_str() {
        "true" | "yes" => Ok(true),
        "false" | "no" => Ok(false),
        other => fail(node.at, format!("{what} must be true or false, not `{other}`")),
    }
}
