//! Maps a position in a rule text to its key path. Errors give a line, but users look for the field.

use vigil_model::tree::{Content, Node, Place};

use crate::read::documents;

/// A parsed text in which positions can be looked up.
pub struct Keys(Vec<Node>);

impl Keys {
    /// Parses the text.
    pub fn of(text: &str) -> Keys {
        Keys(documents(text).0)
    }

    /// Returns the dotted key path of a position, such as `detection.selection.Image|endswith`. Empty if there is none.
    pub fn at(&self, at: Place) -> String {
        let mut keys = Vec::new();
        if let Some(document) = self.0.iter().rev().find(|document| document.at <= at) {
            // An error about the whole document is positioned at its start.
            if document.at != at {
                walk(document, at, &mut keys);
            }
        }
        keys.join(".")
    }
}

fn walk<'n>(node: &'n Node, at: Place, keys: &mut Vec<&'n str>) {
    match &node.content {
        Content::Map(entries) => {
            if let Some(entry) = entries.iter().rev().find(|entry| entry.at <= at) {
                keys.push(&entry.key);
                walk(&entry.value, at, keys);
            }
        }
        Content::List(items) => {
            if let Some(item) = items.iter().rev().find(|item| item.at <= at) {
                walk(item, at, keys);
            }
        }
        Content::Nothing | Content::Scalar(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_place_is_found_by_its_keys() {
        let text = "title: t\ndetection:\n  selection:\n    - Image|ends: a\n      User: b\n  condition: selection\n";
        let keys = Keys::of(text);
        let field = |line, column| keys.at(Place { line, column });
        assert_eq!(field(1, 1), "");
        assert_eq!(field(5, 13), "detection.selection.User");
        assert_eq!(field(6, 14), "detection.condition");
    }
}
