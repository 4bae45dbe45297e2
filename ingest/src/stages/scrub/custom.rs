//! User-defined secrets: patterns and field names from the settings.

use regex::bytes::{Regex, RegexBuilder};
use vigil_query::limits::REGEX_BYTES_MAX;

use crate::stages::scrub::finding::{Cut, Kind};
use crate::stages::scrub::names::Names;

/// Rule name of findings from custom patterns.
pub(crate) const RULE: &str = "pattern";

/// A pattern from the settings.
#[derive(Clone, Debug)]
pub(crate) struct Custom {
    name: String,
    regex: Regex,
    with: String,
}

/// Why a pattern cannot be used for scrubbing.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CustomError {
    #[error("`{regex}` is not a valid regular expression: {source}")]
    InvalidRegex { regex: String, source: regex::Error },
    #[error("it matches the empty string; make it match at least one character")]
    MatchesEmpty,
    #[error("it finds `{0}` too, which it puts in; write another `with`")]
    MatchesReplacement(String),
}

impl Custom {
    /// Compiles a pattern that replaces matches of `regex` with `with`. Fails if `regex` is invalid or matches the
    /// empty string or `with`.
    pub(crate) fn new(name: &str, regex: &str, with: &str) -> Result<Custom, CustomError> {
        let regex = compile(regex)?;
        if regex.is_match(b"") {
            return Err(CustomError::MatchesEmpty);
        }
        if regex.is_match(with.as_bytes()) {
            return Err(CustomError::MatchesReplacement(with.to_owned()));
        }
        Ok(Custom { name: name.to_owned(), regex, with: with.to_owned() })
    }

    /// Adds a cut for each match.
    pub(crate) fn find(&self, text: &[u8], cuts: &mut Vec<Cut>) {
        cuts.extend(self.regex.find_iter(text).filter(|found| !found.is_empty()).map(|found| Cut {
            start: found.start(),
            end: found.end(),
            kind: Kind::Custom(self.name.clone()),
            rule: RULE,
            with: self.with.clone().into(),
        }));
    }
}

fn compile(regex: &str) -> Result<Regex, CustomError> {
    let built = RegexBuilder::new(regex).size_limit(REGEX_BYTES_MAX).dfa_size_limit(REGEX_BYTES_MAX).build();
    built.map_err(|source| CustomError::InvalidRegex { regex: regex.to_owned(), source })
}

/// Builds a regex that finds the configured secret names in text. Returns `None` if there are none.
pub(crate) fn added(names: &Names) -> Option<Regex> {
    let one = |name: &String| {
        let letters: Vec<String> = name.chars().map(|letter| regex::escape(&letter.to_string())).collect();
        letters.join("[_ -]?")
    };
    let all: Vec<String> = names.added().iter().map(one).collect();
    if all.is_empty() { None } else { compile(&format!("(?i:{})", all.join("|"))).ok() }
}
