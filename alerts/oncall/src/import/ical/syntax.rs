//! Splits iCalendar text into components and properties.

use std::collections::BTreeMap;

use crate::Invalid;
use crate::import::ImportError;

const DEPTH_MAX: usize = 8;

/// What stands between `BEGIN` and `END`. Names are in upper case.
#[derive(Default)]
pub(super) struct Component {
    pub(super) name: String,
    pub(super) line: usize,
    properties: Vec<Property>,
    pub(super) children: Vec<Component>,
}

pub(super) struct Property {
    name: String,
    line: usize,
    parameters: BTreeMap<String, String>,
    pub(super) value: String,
}

impl Component {
    pub(super) fn all(&self, name: &'static str) -> impl Iterator<Item = &Property> {
        self.properties.iter().filter(move |property| property.name == name && !property.value.is_empty())
    }

    pub(super) fn get(&self, name: &'static str) -> Option<&Property> {
        self.all(name).next()
    }

    pub(super) fn value(&self, name: &'static str) -> Option<&str> {
        self.get(name).map(|property| property.value.as_str())
    }

    /// Returns a value without its escapes, on one line.
    pub(super) fn text(&self, name: &'static str) -> Option<String> {
        self.value(name).map(unescape)
    }

    pub(super) fn named(&self, name: &'static str) -> impl Iterator<Item = &Component> {
        self.children.iter().filter(move |child| child.name == name)
    }

    pub(super) fn invalid(&self, reason: Invalid) -> ImportError {
        reason.at(format_args!("line {}", self.line))
    }
}

impl Property {
    fn parse(line: usize, text: &str) -> Option<Property> {
        let head = split_unquoted(text, ':').next()?;
        let value = text.get(head.len() + 1..)?.trim().to_owned();
        let mut parts = split_unquoted(head, ';');
        let name = parts.next()?.trim().to_ascii_uppercase();
        let pairs = parts.filter_map(|part| part.split_once('='));
        let parameters = pairs.map(|(key, value)| (key.to_ascii_uppercase(), unescape(value.trim_matches('"'))));
        Some(Property { name, line, parameters: parameters.collect(), value })
    }

    pub(super) fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.get(name).map(String::as_str)
    }

    /// Returns the items of a list of dates.
    pub(super) fn items(&self) -> impl Iterator<Item = &str> {
        self.value.split(',').map(str::trim).filter(|item| !item.is_empty())
    }

    pub(super) fn invalid(&self, reason: Invalid) -> ImportError {
        reason.at(format_args!("line {}", self.line))
    }
}

/// Returns the outermost components.
pub(super) fn parse(text: &str) -> Result<Vec<Component>, ImportError> {
    let mut parents: Vec<Component> = Vec::new();
    let mut current = Component::default();
    for (line, text) in unfold(text) {
        let error = |problem| ImportError::Calendar { line, problem };
        let property = Property::parse(line, &text).ok_or_else(|| error("expected NAME:VALUE"))?;
        match property.name.as_str() {
            "BEGIN" if parents.len() == DEPTH_MAX => return Err(error("components are nested too deeply")),
            "BEGIN" => {
                parents.push(current);
                current = Component { name: property.value.to_ascii_uppercase(), line, ..Component::default() };
            }
            "END" => match parents.pop() {
                Some(mut parent) if property.value.eq_ignore_ascii_case(&current.name) => {
                    parent.children.push(current);
                    current = parent;
                }
                _ => return Err(error("this END does not match the last BEGIN")),
            },
            _ => current.properties.push(property),
        }
    }
    if !parents.is_empty() {
        return Err(ImportError::Calendar {
            line: current.line,
            problem: "this BEGIN has no END; the file is cut off",
        });
    }
    Ok(current.children)
}

/// Joins continuation lines, and returns each line with its number.
fn unfold(text: &str) -> Vec<(usize, String)> {
    let mut lines: Vec<(usize, String)> = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        match (line.strip_prefix([' ', '\t']), lines.last_mut()) {
            (Some(rest), Some((_, previous))) => previous.push_str(rest),
            _ if line.trim().is_empty() => {}
            _ => lines.push((number, line.to_owned())),
        }
    }
    lines
}

fn split_unquoted(text: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    text.split(move |character| {
        is_quoted ^= character == '"';
        character == separator && !is_quoted
    })
}

fn unescape(text: &str) -> String {
    let mut plain = String::new();
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        plain.push(match character {
            '\\' => match characters.next() {
                Some('n' | 'N') => ' ',
                escaped => escaped.unwrap_or('\\'),
            },
            other => other,
        });
    }
    plain
}
