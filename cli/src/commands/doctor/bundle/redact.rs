//! Removes secrets from everything that enters a support bundle.

use serde_json::Value;
use vigil_backend::scrub_secrets;
use vigil_client::Failure;

use super::Part;

/// Masks the secrets of the settings, Vigil's own tokens, and what the default scrubbing rules recognise.
pub(super) struct Redactor {
    /// Texts and what replaces them, in the order in which they are replaced.
    replacements: Vec<(String, &'static str)>,
}

impl Redactor {
    pub(super) fn new(secrets: Vec<String>) -> Redactor {
        Redactor { replacements: secrets.into_iter().map(|secret| (secret, "***")).collect() }
    }

    /// Also replaces this message. Messages go first: once a secret in one is masked, the message is not found.
    pub(super) fn replace(&mut self, message: &str, replacement: &'static str) {
        if !message.is_empty() {
            self.replacements.insert(0, (message.to_owned(), replacement));
        }
    }

    /// Builds a part from redacted content. The reason for a missing part is redacted here.
    pub(super) fn part(&self, name: &'static str, description: &'static str, content: Result<String, Failure>) -> Part {
        let content = content.map_err(|failure| Failure::new(failure.exit, self.text(&failure.message)));
        Part { name, description, content }
    }

    /// Redacts each string by itself, so that the result is still JSON.
    pub(super) fn json(&self, mut value: Value) -> String {
        self.strings(&mut value);
        format!("{value:#}\n")
    }

    /// Redacts text that has one record per line.
    pub(super) fn lines(&self, text: &str) -> String {
        // Known texts are replaced in the whole, because they may have several lines.
        self.known(text).lines().map(|line| scrub_secrets(line) + "\n").collect()
    }

    fn strings(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.text(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.strings(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.strings(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    fn text(&self, text: &str) -> String {
        scrub_secrets(&self.known(text))
    }

    fn known(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (known, replacement) in &self.replacements {
            text = text.replace(known, replacement);
        }
        text
    }
}
