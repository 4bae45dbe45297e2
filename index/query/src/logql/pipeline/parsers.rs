//! The stages that extract labels from a line: `json`, `logfmt`, `regexp`, `pattern` and `unpack`.

use std::borrow::Cow;
use std::ops::ControlFlow;

use super::entry::{Category, ERROR, EXTRACTED};
use super::stages::Run;
use super::{json, logfmt};
use crate::logql::ast::{Assignment, PathPart, PatternPart};
use crate::logql::translate::{is_label, label_of};

const JSON_ERROR: &str = "JSONParserErr";
const LOGFMT_ERROR: &str = "LogfmtParserErr";
/// The key that holds the original line in the input of `unpack`.
const PACKED_LINE: &str = "_entry";

impl<'a> Run<'a, '_> {
    /// Adds a parsed label unless one with this name was parsed earlier. Breaks once the query has all labels it needs.
    fn extract(&mut self, name: Cow<'a, str>, value: impl FnOnce() -> Cow<'a, str>) -> ControlFlow<()> {
        let Some(name) = self.free_name(name).filter(|name| self.pipeline.reads(name)) else {
            return ControlFlow::Continue(());
        };
        if self.entry.category(&name) != Some(Category::Parsed) {
            self.set_parsed(name, value());
        }
        if self.is_complete() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Skips a value that merely repeats the field which ingest has parsed from the same line.
    fn set_parsed(&mut self, name: Cow<'a, str>, value: Cow<'a, str>) {
        let field = name.strip_suffix(EXTRACTED).filter(|_| !self.entry.has_raw_line && !self.pipeline.names(&name));
        if field.is_none_or(|field| self.entry.get(field) != Some(&value)) {
            self.entry.set(self.kept(name), self.kept(value), Category::Parsed);
        }
    }

    /// Returns the name to use for a parsed value. Fields of the event are never overwritten.
    fn free_name(&self, name: Cow<'a, str>) -> Option<Cow<'a, str>> {
        match self.entry.category(&name) {
            _ if name.is_empty() => None,
            Some(Category::Stream | Category::Metadata) => Some(format!("{name}{EXTRACTED}").into()),
            Some(Category::Parsed | Category::Alias) | None => Some(name),
        }
    }

    /// Sets a label that the query names explicitly. It is empty if the line has no value for it.
    fn assign(&mut self, label: &'a str, value: Option<Cow<'a, str>>) {
        let name = match value {
            None if self.entry.get(label).is_some() => None,
            _ => self.free_name(label.into()),
        };
        if let Some(name) = name {
            self.set_parsed(name, value.unwrap_or_default());
        }
    }

    fn parser_failed(&mut self, kind: &'static str, details: Cow<'a, str>) {
        let is_broken_json = || kind == JSON_ERROR && self.entry.line.starts_with("{\"") && self.pipeline.names(ERROR);
        if self.entry.has_raw_line || is_broken_json() {
            self.entry.parser_failed = true;
            self.entry.set_error(kind, self.kept(details));
        }
    }

    pub(super) fn json(&mut self) {
        let line = self.entry.line;
        let mut each = |path: &[Cow<'a, str>], value| self.extract(name_of(path), || json::text_of(value));
        if let Err(why) = json::leaves(line, &mut Vec::new(), &mut each) {
            self.parser_failed(JSON_ERROR, why);
        }
    }

    pub(super) fn json_paths(&mut self, assignments: &'a [Assignment]) {
        let line = self.entry.line;
        if line.is_empty() {
            return;
        }
        if !line.starts_with(['{', '[', '"']) {
            return self.parser_failed(JSON_ERROR, "the line is not valid JSON".into());
        }
        for assignment in assignments {
            self.assign(&assignment.label, json::at(line, &assignment.path).map(json::text_of));
        }
    }

    pub(super) fn logfmt(&mut self, strict: bool, keep_empty: bool, assignments: &'a [Assignment]) {
        assignments.iter().for_each(|assignment| self.assign(&assignment.label, None));
        for pair in logfmt::pairs(self.entry.line) {
            match pair {
                Err(at) if strict => {
                    return self.parser_failed(LOGFMT_ERROR, format!("invalid logfmt at byte {at}").into());
                }
                Err(_) => {}
                Ok((key, value)) if !assignments.is_empty() => self.assign_key(key, &value, assignments),
                Ok((_, value)) if value.is_empty() && !keep_empty => {}
                Ok((key, value)) => {
                    if self.extract(name_of(&[key.into()]), || value).is_break() {
                        return;
                    }
                }
            }
        }
    }

    #[expect(clippy::ptr_arg, reason = "a borrowed value stays borrowed")]
    fn assign_key(&mut self, key: &str, value: &Cow<'a, str>, assignments: &'a [Assignment]) {
        let name = name_of(&[key.into()]);
        for Assignment { label, path } in assignments {
            if matches!(&path[..], [PathPart::Key(wanted)] if wanted == key || *wanted == name) {
                self.assign(label, Some(value.clone()));
            }
        }
    }

    pub(super) fn regexp(&mut self, regex: &'a regex::Regex) {
        let Some(groups) = regex.captures(self.entry.line) else { return };
        for (name, found) in regex.capture_names().zip(groups.iter()) {
            if let Some(name) = name {
                let _ = self.extract(name_of(&[name.into()]), || found.map_or("", |found| found.as_str()).into());
            }
        }
    }

    /// A capture ends at the first occurrence of the following literal; if there is none, it takes the rest of the
    /// line.
    pub(super) fn pattern(&mut self, parts: &'a [PatternPart]) {
        let mut rest = Some(self.entry.line).filter(|line| !line.is_empty());
        for (n, part) in parts.iter().enumerate() {
            let Some(text) = rest else { return };
            rest = match (part, parts.get(n + 1)) {
                (PatternPart::Literal(literal), _) => text.strip_prefix(literal.as_str()),
                (PatternPart::Capture(name), next) => {
                    let end =
                        if let Some(PatternPart::Literal(literal)) = next { text.find(literal.as_str()) } else { None };
                    if let Some(name) = name {
                        let _ = self.extract(name.into(), || text[..end.unwrap_or(text.len())].into());
                    }
                    end.map(|end| &text[end..])
                }
            };
        }
    }

    /// Reverses Promtail's `pack` stage: `_entry` becomes the line, and the other strings become labels.
    pub(super) fn unpack(&mut self) {
        let mut texts = Vec::new();
        let mut each = |key, value: &'a str| {
            texts.extend(value.starts_with('"').then(|| (key, json::text_of(value))));
            ControlFlow::Continue(())
        };
        match json::members(self.entry.line, &mut each) {
            Err(why) if !self.entry.line.is_empty() => self.parser_failed(JSON_ERROR, why),
            _ if !texts.iter().any(|(key, _)| key == PACKED_LINE) => {}
            _ => {
                for (key, value) in texts {
                    if key == PACKED_LINE {
                        self.entry.line = self.kept(value);
                    } else {
                        let _ = self.extract(name_of(&[key]), || value);
                    }
                }
            }
        }
    }
}

/// Returns the label name for a key or a path of nested keys.
fn name_of<'a>(path: &[Cow<'a, str>]) -> Cow<'a, str> {
    match path {
        [key] if is_label(key) => key.clone(),
        _ => label_of(&path.iter().map(|key| key.trim()).filter(|key| !key.is_empty()).collect::<Vec<_>>().join("_"))
            .into(),
    }
}

/// A label that `| json` or `| logfmt` would extract from a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Detected {
    /// The label's name, unless the line was pushed with a label of that name.
    pub label: String,
    /// Its value in this line.
    pub value: String,
    /// Its keys, outermost first; empty for logfmt.
    pub json_path: Vec<String>,
}

/// Returns the labels in a line, parsed as JSON if it is an object and as logfmt otherwise.
pub fn detect(line: &str) -> Vec<Detected> {
    let mut found = Vec::new();
    let mut each = |path: &[Cow<'_, str>], value: &str| {
        let json_path = path.iter().map(|key| key.to_string()).collect();
        found.push(Detected { label: name_of(path).into(), value: json::text_of(value).into(), json_path });
        ControlFlow::Continue(())
    };
    if json::leaves(line, &mut Vec::new(), &mut each).is_ok() {
        return found;
    }
    let pairs = logfmt::pairs(line).flatten().filter(|(_, value)| !value.is_empty());
    pairs
        .map(|(key, value)| Detected {
            label: name_of(&[key.into()]).into(),
            value: value.into(),
            json_path: Vec::new(),
        })
        .collect()
}
