//! Reads one section of the settings, taking each key once and reporting every error with its position.

use std::time::Duration;

use super::{Content, Entry, Fault, Node, Place};
use crate::nearest;
use crate::units::parse_duration;

/// The keys of one section. Reading a key takes it; [`Options::finish`] rejects the keys that remain.
pub struct Options<'t, 'f> {
    at: Place,
    /// The section's name in messages, such as ``source `firewall` ``.
    what: String,
    entries: Vec<&'t Entry>,
    /// The keys that were looked up.
    known: Vec<&'static str>,
    faults: &'f mut Vec<Fault>,
}

impl<'t, 'f> Options<'t, 'f> {
    /// Starts reading a section. An empty value is an empty section.
    pub fn of(node: &'t Node, what: impl Into<String>, faults: &'f mut Vec<Fault>) -> Options<'t, 'f> {
        let what = what.into();
        let entries = match &node.content {
            Content::Map(entries) => entries.iter().collect(),
            Content::Nothing => Vec::new(),
            Content::Scalar(_) | Content::List(_) => {
                faults.push(Fault { at: node.at, message: format!("{what}: expected keys and values beneath it") });
                Vec::new()
            }
        };
        Options { at: node.at, what, entries, known: Vec::new(), faults }
    }

    /// Returns where the section starts.
    pub fn at(&self) -> Place {
        self.at
    }

    /// Records an error.
    pub fn fault(&mut self, at: Place, message: impl std::fmt::Display) {
        self.faults.push(Fault { at, message: format!("{}: {message}", self.what) });
    }

    /// Returns the error list, for reading a subsection.
    pub fn faults(&mut self) -> &mut Vec<Fault> {
        self.faults
    }

    /// Takes the value of a key, of any type. Returns `None` if it is absent or empty.
    pub fn node(&mut self, key: &'static str) -> Option<&'t Node> {
        self.known.push(key);
        let at = self.entries.iter().position(|entry| entry.key == key)?;
        let entry = self.entries.remove(at);
        (entry.value.content != Content::Nothing).then_some(&entry.value)
    }

    /// Like [`Options::text`], for the former name of a key, which hints do not suggest.
    pub fn former_text(&mut self, key: &'static str) -> Option<(Place, &'t str)> {
        let text = self.text(key);
        self.known.retain(|known| *known != key);
        text
    }

    /// Returns the name under which a renamed key is to be read: its former one if the section has only that.
    pub fn spelling(&mut self, key: &'static str, former: &'static str) -> &'static str {
        let position = |name: &str| self.entries.iter().position(|entry| entry.key == name);
        match (position(key), position(former)) {
            (_, None) => key,
            (None, Some(_)) => former,
            (Some(_), Some(duplicate)) => {
                let at = self.entries.remove(duplicate).at;
                self.fault(at, format_args!("`{former}` is the former name of `{key}`; set only one"));
                key
            }
        }
    }

    /// Takes all remaining entries. For sections whose keys are user-defined names.
    pub fn rest(&mut self) -> Vec<&'t Entry> {
        std::mem::take(&mut self.entries)
    }

    /// Takes a string with its position.
    pub fn text(&mut self, key: &'static str) -> Option<(Place, &'t str)> {
        let node = self.node(key)?;
        match &node.content {
            Content::Scalar(text) => Some((node.at, text)),
            _ => {
                self.fault(node.at, format_args!("`{key}` must be a single value"));
                None
            }
        }
    }

    /// Takes a string and parses it with `read`, whose error becomes the message.
    pub fn read<T, E: std::fmt::Display>(
        &mut self,
        key: &'static str,
        read: impl FnOnce(&str) -> Result<T, E>,
    ) -> Option<T> {
        let (at, text) = self.text(key)?;
        match read(text) {
            Ok(value) => Some(value),
            Err(why) => {
                self.fault(at, format_args!("`{key}`: {why}"));
                None
            }
        }
    }

    /// Like [`Options::text`], for a key that must be present and not empty.
    pub fn required(&mut self, key: &'static str) -> Option<(Place, &'t str)> {
        match self.entries.iter().find(|entry| entry.key == key).map(|entry| (entry.at, &entry.value.content)) {
            None => self.fault(self.at, format_args!("`{key}` is missing")),
            Some((at, Content::Nothing)) => {
                self.fault(at, format_args!("`{key}` is empty; a value that begins with `#` needs quotes"));
            }
            Some(_) => {}
        }
        self.text(key)
    }

    /// Takes `true` or `false`, defaulting to `usual`.
    pub fn flag(&mut self, key: &'static str, usual: bool) -> bool {
        self.read(key, |text| super::parse_flag(text).ok_or_else(|| format!("`{text}` is not true or false")))
            .unwrap_or(usual)
    }

    /// Takes an integer within bounds.
    pub fn number(&mut self, key: &'static str, least: u64, most: u64) -> Option<u64> {
        self.read(key, |text| {
            let number = text.replace('_', "").parse().ok().filter(|number| (least..=most).contains(number));
            number.ok_or_else(|| format!("`{text}` is not a whole number from {least} to {most}"))
        })
    }

    /// Takes a duration such as `5s`.
    pub fn duration(&mut self, key: &'static str, most: Duration) -> Option<Duration> {
        self.read(key, |text| {
            let span = parse_duration(text).map_err(|error| error.to_string())?;
            (span <= most).then_some(span).ok_or_else(|| format!("`{text}` is longer than {} s", most.as_secs()))
        })
    }

    /// Takes a list of strings, or a single one.
    pub fn texts(&mut self, key: &'static str) -> Vec<(Place, &'t str)> {
        let Some(node) = self.node(key) else { return Vec::new() };
        let items = match &node.content {
            Content::List(items) => items.iter().collect(),
            _ => vec![node],
        };
        let mut texts = Vec::with_capacity(items.len());
        for item in items {
            match &item.content {
                Content::Scalar(text) => texts.push((item.at, text.as_str())),
                _ => self.fault(item.at, format_args!("`{key}` must be a list of strings")),
            }
        }
        texts
    }

    /// Takes a map of names to strings.
    pub fn pairs(&mut self, key: &'static str) -> Vec<(&'t str, &'t str)> {
        let Some(node) = self.node(key) else { return Vec::new() };
        let Content::Map(entries) = &node.content else {
            self.fault(node.at, format_args!("`{key}` must be a map of names to values"));
            return Vec::new();
        };
        let mut pairs = Vec::with_capacity(entries.len());
        for entry in entries {
            match &entry.value.content {
                Content::Scalar(text) => pairs.push((entry.key.as_str(), text.as_str())),
                _ => self.fault(entry.value.at, format_args!("`{key}.{}` must be a single value", entry.key)),
            }
        }
        pairs
    }

    /// Reports every remaining key as unknown.
    pub fn finish(mut self) {
        for entry in std::mem::take(&mut self.entries) {
            let near = nearest(&entry.key, self.known.iter().copied());
            let hint = match near {
                Some(near) => format!("did you mean `{near}`?"),
                None if self.known.is_empty() => "nothing can be set here".to_owned(),
                None => format!("there are: {}", self.known.join(", ")),
            };
            self.fault(entry.at, format_args!("unknown key `{}`; {hint}", entry.key));
        }
    }
}
