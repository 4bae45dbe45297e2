//! Operator-defined patterns: grok, or a regular expression with named groups.
//!
//! `%{NAME}` refers to a pattern of the [`library`] or of the source. `%{NAME:field}` captures the match into a field,
//! and `%{NAME:field:int}` or `:float` converts it to a number. A name such as `[client][ip]` means `client.ip`.
//! Everything else is in the syntax of the `regex` crate, whose named groups are fields too. Matching takes linear
//! time, so there is no look-around and there are no backreferences.

mod error;
mod expand;
mod library;
mod read;

use std::sync::Arc;

use regex::{CaptureLocations, Regex, RegexBuilder};

use crate::limits::PATTERN_COMPILED_BYTES_MAX;
use crate::regex_error::RegexError;

pub use error::InvalidPattern;
use error::PatternError;
pub(crate) use read::read;

/// A custom format: patterns that are tried in order.
#[derive(Clone, Debug)]
pub struct Pattern {
    /// The source text of the patterns.
    text: String,
    alternatives: Vec<Alternative>,
    /// The strftime format of the time.
    time_form: Option<Arc<str>>,
}

/// One pattern.
#[derive(Clone, Debug)]
struct Alternative {
    regex: Regex,
    groups: Vec<Group>,
}

/// A capture group that becomes a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Group {
    /// Its index in the regular expression.
    pub(crate) place: usize,
    /// The field name.
    pub(crate) name: String,
    pub(crate) kind: Kind,
}

/// The type of a capture. A value that does not parse as a number stays text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    Int,
    Float,
}

impl Pattern {
    /// Compiles patterns, with named definitions to use in them and an optional time format.
    pub fn new(
        patterns: &[&str],
        definitions: &[(&str, &str)],
        time_form: Option<&str>,
    ) -> Result<Pattern, InvalidPattern> {
        let alternative = |(index, text): (usize, &&str)| {
            Alternative::new(text, definitions).map_err(|source| InvalidPattern { index, source })
        };
        let alternatives = patterns.iter().enumerate().map(alternative).collect::<Result<_, _>>()?;
        Ok(Pattern { text: patterns.join("\n"), alternatives, time_form: time_form.map(Arc::from) })
    }

    /// Returns the source text, one pattern per line.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the strftime format of the time.
    pub(crate) fn time_form(&self) -> Option<&str> {
        self.time_form.as_deref()
    }

    /// Allocates the capture buffers for [`Pattern::find`], once per parser.
    pub(crate) fn room(&self) -> Vec<CaptureLocations> {
        self.alternatives.iter().map(|alternative| alternative.regex.capture_locations()).collect()
    }

    /// Returns the groups and capture locations of the first pattern that matches the line.
    pub(crate) fn find<'p>(
        &'p self,
        line: &str,
        room: &'p mut [CaptureLocations],
    ) -> Option<(&'p [Group], &'p CaptureLocations)> {
        assert_eq!(room.len(), self.alternatives.len(), "the room was made for this pattern");
        let mut pairs = self.alternatives.iter().zip(&mut *room);
        let n = pairs.position(|(alternative, places)| alternative.regex.captures_read(places, line).is_some())?;
        Some((&self.alternatives[n].groups, &room[n]))
    }
}

impl Alternative {
    fn new(text: &str, definitions: &[(&str, &str)]) -> Result<Alternative, PatternError> {
        let expanded = expand::expand(text, definitions)?;
        let regex = RegexBuilder::new(&expanded.regex)
            .size_limit(PATTERN_COMPILED_BYTES_MAX)
            .dfa_size_limit(PATTERN_COMPILED_BYTES_MAX)
            .build()
            .map_err(RegexError::from)?;
        let named = regex.capture_names().enumerate().filter_map(|(place, name)| Some((place, name?)));
        let groups = named.map(|(place, name)| match expand::number(name).and_then(|n| expanded.names.get(n)) {
            Some((name, kind)) => Group { place, name: name.clone(), kind: *kind },
            None => Group { place, name: name.to_owned(), kind: Kind::Text },
        });
        let groups = groups.collect();
        Ok(Alternative { regex, groups })
    }
}
