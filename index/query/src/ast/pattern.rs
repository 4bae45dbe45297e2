//! Compiles and validates the regular expressions of queries.

use std::ops::Range;

use regex_syntax::hir::{Class, Hir, HirKind};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::limits::{QUERY_DEPTH_MAX, REGEX_BYTES_MAX};
use crate::regex_budget::validate_alone;
use crate::{RegexBudget, charge_regex};

/// A compiled regular expression. Matching takes linear time for any pattern.
#[derive(Clone, Debug)]
pub struct Pattern {
    text: String,
    regex: regex::Regex,
}

/// An invalid regular expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct BadPattern {
    /// A one-line, lowercase description of the error.
    pub message: String,
    /// Byte range of the error in the pattern; the whole pattern if no single part is at fault.
    pub span: Range<usize>,
    /// Whether the pattern is valid, but compiles to too much.
    pub is_too_large: bool,
}

impl Pattern {
    /// Compiles a pattern. [`REGEX_BYTES_MAX`] limits the compiled size.
    pub fn new(text: &str) -> Result<Pattern, BadPattern> {
        let cache_bytes = charge_regex(text)?;
        let nest = QUERY_DEPTH_MAX as u32;
        let mut builder = regex::RegexBuilder::new(text);
        builder.size_limit(REGEX_BYTES_MAX).dfa_size_limit(cache_bytes).nest_limit(nest);
        match builder.build() {
            Ok(regex) => Ok(Pattern { text: text.to_owned(), regex }),
            Err(_) => Err(BadPattern {
                message: format!("a regular expression that needs more than {} KiB", REGEX_BYTES_MAX / 1024),
                span: 0..text.len(),
                is_too_large: true,
            }),
        }
    }

    /// Compiles one of Vigil's own patterns, which must not fail because a user has spent the [`RegexBudget`].
    pub fn built_in(text: &str) -> Result<Pattern, BadPattern> {
        RegexBudget::of_rules().cover(|| Pattern::new(text))
    }

    /// Compiles a pattern that is anchored at both ends.
    pub fn whole(text: &str) -> Result<Pattern, BadPattern> {
        validate_alone(|| Pattern::new(text))?;
        // The pattern is valid on its own, so it cannot close the enclosing group. Only a `(?x)` comment can swallow
        // the closing parenthesis, and a line feed ends it.
        Pattern::new(&format!("^(?:{text})$"))
            .or_else(|_| Pattern::new(&format!("^(?:{text}\n)$")))
            .map_err(|bad| BadPattern { span: 0..text.len(), ..bad })
    }

    /// Returns the source text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the compiled regex.
    pub fn regex(&self) -> &regex::Regex {
        &self.regex
    }

    /// Estimates the number of compiled states. Each takes a few hundred bytes.
    pub fn states(&self) -> usize {
        states(&self.tree())
    }

    /// Returns the high-level intermediate representation (HIR).
    pub(crate) fn tree(&self) -> Hir {
        parsed(&self.text).expect("a pattern was parsed before it was compiled")
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Pattern) -> bool {
        self.text == other.text
    }
}

impl Serialize for Pattern {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for Pattern {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Pattern, D::Error> {
        Pattern::new(&String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

pub(crate) fn parsed(text: &str) -> Result<Hir, BadPattern> {
    let mut parser = regex_syntax::ParserBuilder::new().nest_limit(QUERY_DEPTH_MAX as u32).build();
    parser.parse(text).map_err(|error| match error {
        regex_syntax::Error::Parse(error) => bad(error.kind(), error.span()),
        regex_syntax::Error::Translate(error) => bad(error.kind(), error.span()),
        other => BadPattern { message: one_line(&other.to_string()), span: 0..text.len(), is_too_large: false },
    })
}

pub(crate) fn states(tree: &Hir) -> usize {
    match tree.kind() {
        HirKind::Empty | HirKind::Look(_) | HirKind::Class(Class::Bytes(_)) => 1,
        HirKind::Literal(literal) => literal.0.len(),
        HirKind::Class(Class::Unicode(class)) => 1 + class.ranges().len() / 2,
        HirKind::Repetition(again) => states(&again.sub).saturating_mul(again.max.unwrap_or(again.min).max(1) as usize),
        HirKind::Capture(capture) => states(&capture.sub),
        HirKind::Concat(parts) | HirKind::Alternation(parts) => {
            parts.iter().fold(0, |sum, part| sum.saturating_add(states(part)))
        }
    }
}

fn bad(what: &impl ToString, span: &regex_syntax::ast::Span) -> BadPattern {
    BadPattern { message: one_line(&what.to_string()), span: span.start.offset..span.end.offset, is_too_large: false }
}

fn one_line(message: &str) -> String {
    message.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_their_place_in_one_line() {
        let bad = |text: &str| {
            let error = Pattern::new(text).expect_err("bad");
            assert!(!error.message.contains('\n'), "{error}");
            (error.message, error.span)
        };
        assert_eq!(bad("a(b"), ("unclosed group".to_owned(), 1..2));
        assert_eq!(bad("é[z-a]"), ("invalid character class range, the start must be <= the end".to_owned(), 3..6));
        assert_eq!(bad("*"), ("repetition operator missing expression".to_owned(), 0..0));
        assert!(bad(r"(\w{1000}){1000}").0.contains("1024 KiB"));
        assert!(bad(&"(".repeat(100)).0.contains("nest") || bad(&"(".repeat(100)).0.contains("unclosed"));
    }

    #[test]
    fn repetitions_multiply_the_states() {
        let states = |text: &str| Pattern::new(text).expect("good").states();
        assert_eq!((states("abc"), states("(a|b)c{5,9}"), states("[ab]*")), (3, 10, 1));
        assert!(states(r"\w{9}") == 9 * states(r"\w") && states(r"\w") > 100);
    }

    #[test]
    fn a_whole_pattern_finds_whole_texts_only() {
        let whole = |pattern: &str, text: &str| Pattern::whole(pattern).expect("good").regex().is_match(text);
        assert!(whole("a|bc", "bc") && !whole("a|bc", "abc") && !whole("(?m)a", "x\na"));
        assert!(whole("(?x) a # comment", "a") && !whole("(?x) a # comment", "a "));
        assert!(whole("(?i)a#b", "A#B") && Pattern::whole("a)|(b").is_err());
    }
}
