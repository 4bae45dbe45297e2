//! Configuration errors and warnings, with their locations.

use std::fmt;

use serde::Serialize;
use vigil_backend::mask_secrets;
pub(crate) use vigil_model::tree::Place;

use crate::AmbiguousAge;

/// Severity of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The node does not start.
    Error,
    /// The node starts, but the operator should check the setting.
    Warning,
}

/// Where a value came from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The default from the settings table.
    Default,
    /// The named profile, which overrides only the defaults.
    Profile(&'static str),
    /// A file, and the position of the value in it.
    File(String, Place),
    /// A whole file.
    WholeFile(String),
    /// An environment variable.
    Variable(String),
    /// A command-line flag.
    Flag(String),
}

/// A configuration error or warning.
#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    pub severity: Severity,
    pub origin: Origin,
    /// One sentence without a final full stop.
    pub message: String,
    /// Its cause, if that is an error only in new settings.
    pub(crate) ambiguous_age: Option<AmbiguousAge>,
}

#[derive(Serialize)]
struct ProblemJson<'a> {
    severity: Severity,
    origin: String,
    file: Option<&'a str>,
    line: Option<usize>,
    column: Option<usize>,
    message: &'a str,
}

impl Problem {
    pub(crate) fn error(origin: Origin, message: impl Into<String>) -> Problem {
        let message = mask_secrets(&message.into()).into_owned();
        Problem { severity: Severity::Error, origin, message, ambiguous_age: None }
    }

    pub(crate) fn warning(origin: Origin, message: impl Into<String>) -> Problem {
        Problem { severity: Severity::Warning, ..Problem::error(origin, message) }
    }

    pub(crate) fn ambiguous(origin: Origin, age: AmbiguousAge) -> Problem {
        let warning = Problem::warning(origin, age.warning());
        Problem { ambiguous_age: Some(age), ..warning }
    }

    /// As JSON: `{severity, origin, file, line, column, message}`.
    pub fn json(&self) -> serde_json::Value {
        let (file, place) = match &self.origin {
            Origin::File(file, place) => (Some(file.as_str()), Some(*place)),
            Origin::WholeFile(file) => (Some(file.as_str()), None),
            Origin::Default | Origin::Profile(_) | Origin::Variable(_) | Origin::Flag(_) => (None, None),
        };
        let origin = self.origin.to_string();
        let line = place.map(|at| at.line);
        let column = place.map(|at| at.column);
        let view = ProblemJson { severity: self.severity, origin, file, line, column, message: &self.message };
        serde_json::to_value(view).expect("plain fields have a JSON form")
    }
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Severity::Error { "error" } else { "warning" })
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Default => f.write_str("default"),
            Origin::Profile(name) => write!(f, "profile {name}"),
            Origin::File(file, at) => write!(f, "{file}:{}:{}", at.line, at.column),
            Origin::WholeFile(file) | Origin::Variable(file) | Origin::Flag(file) => f.write_str(file),
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}: {}", self.origin, self.severity, self.message)
    }
}

/// Returns the known name that `word` is a typo, an abbreviation or an extension of.
pub(crate) fn suggestion<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let word = word.to_ascii_lowercase().replace('-', "_");
    let shares_prefix = |name: &&str| word.len() >= 4 && (name.starts_with(&word) || word.starts_with(name));
    let known = known.iter().copied();
    // Two edits turn many short words into others, such as `home` into `name`.
    let is_close = |name: &&str| word.len() > 4 || strsim::damerau_levenshtein(&word, name) <= 1;
    vigil_model::nearest(&word, known.clone().filter(is_close))
        .or_else(|| known.filter(shares_prefix).min_by_key(|name| name.len().abs_diff(word.len())))
}

/// Appends the [`suggestion`] for `word` to `message`, if there is one.
pub(crate) fn with_hint(message: String, word: &str, known: &[&str]) -> String {
    match suggestion(word, known) {
        Some(name) => format!("{message}; did you mean `{name}`?"),
        None => message,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_similar_names_are_suggested() {
        let known = ["sync", "sync_interval", "max_disk", "data_dir", "name"];
        let table = [
            ("snyc", Some("sync")),
            ("data-dir", Some("data_dir")),
            ("MAX_DISC", Some("max_disk")),
            ("max_disk_size", Some("max_disk")),
            ("colour", None),
            ("home", None),
            ("x", None),
        ];
        for (word, wanted) in table {
            assert_eq!(suggestion(word, &known), wanted, "{word}");
        }
    }
}
