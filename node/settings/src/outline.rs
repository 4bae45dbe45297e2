//! Shows the structure of sections such as `alerts` and `sources` without their values, for a support bundle.
//!
//! Any value may be a secret: a webhook's URL is one, and a filter may name a person. So only the values of a few keys
//! are shown, and a key that a later release adds is hidden until it is listed here.

use serde_json::Value;
use vigil_model::tree::{Content, Node};
use vigil_net::names_a_secret;

use crate::Sections;

/// The keys whose values are shown.
const SHOWN_KEYS: [&str; 10] =
    ["input", "listen", "format", "enabled", "scrub", "connections", "age", "size", "free_disk", "kubernetes"];
/// Below these keys, users name keys freely, so that a key proves nothing about its value.
const FREE_FORM_KEYS: [&str; 8] = ["fleet", "alerts", "sso", "scrape", "pipeline", "plugins", "labels", "headers"];
/// A value whose key names no secret may be one from this length on. Shorter ones are mostly ordinary words.
const SECRET_CHARS_MIN: usize = 16;
/// Masking a text shorter than this everywhere would only garble the output.
const MASKED_CHARS_MIN: usize = 4;

/// The sections with their values hidden.
#[derive(Debug)]
pub struct Outline {
    /// The sections by name, with `***` in place of each hidden value.
    pub sections: Value,
    /// The hidden values that may be secrets, longest first, to be masked wherever else they are quoted.
    pub secrets: Vec<String>,
}

/// How the values below a key are treated.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Treatment {
    Shown,
    Hidden,
    /// Hidden, whatever keys follow.
    AlwaysHidden,
    Secret,
}

impl Treatment {
    fn below(self, key: &str) -> Treatment {
        if self == Treatment::Secret || names_a_secret(key) {
            Treatment::Secret
        } else if self == Treatment::AlwaysHidden || FREE_FORM_KEYS.contains(&key) {
            Treatment::AlwaysHidden
        } else if SHOWN_KEYS.contains(&key) {
            Treatment::Shown
        } else {
            Treatment::Hidden
        }
    }
}

/// Returns the outline of the sections, after variables were substituted in them.
pub fn outline(sections: &Sections) -> Outline {
    let mut secrets = Vec::new();
    let mut shown = serde_json::Map::new();
    for (name, section) in sections {
        shown.insert((*name).to_owned(), outline_of(&section.node, Treatment::Hidden.below(name), &mut secrets));
    }
    // Masking a short secret first would break up a longer one that contains it.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    Outline { sections: Value::Object(shown), secrets }
}

fn outline_of(node: &Node, treatment: Treatment, secrets: &mut Vec<String>) -> Value {
    match &node.content {
        Content::Nothing => Value::Null,
        Content::Scalar(text) if treatment == Treatment::Shown => Value::from(text.as_str()),
        Content::Scalar(text) => {
            let chars_min = if treatment == Treatment::Secret { MASKED_CHARS_MIN } else { SECRET_CHARS_MIN };
            if text.len() >= chars_min {
                secrets.push(text.clone());
            }
            Value::from("***")
        }
        Content::List(items) => items.iter().map(|item| outline_of(item, treatment, secrets)).collect(),
        Content::Map(entries) => {
            let mut shown = serde_json::Map::new();
            for entry in entries {
                let value = outline_of(&entry.value, treatment.below(&entry.key), secrets);
                // A typing error makes a value part of a key, as in `{password:tulip}` or `{password, tulip}`.
                let may_hold_value = value.is_null() || entry.key.contains([':', '=', ' ']);
                let key = if may_hold_value { "***" } else { &entry.key };
                shown.insert(key.to_owned(), value);
            }
            Value::Object(shown)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_that_was_mistyped_as_a_key_is_hidden() {
        let stream = vigil_yaml::read_stream("{issuer: x, client_secret:tulip, password, rose}");
        let shown = outline_of(&stream.documents[0], Treatment::AlwaysHidden, &mut Vec::new());
        assert_eq!(shown, serde_json::json!({"issuer": "***", "***": null}));
    }
}
