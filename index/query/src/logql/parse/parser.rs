//! Parses the stages that extract labels from a line: `json`, `logfmt`, `regexp`, `pattern`.

use super::reader::Reader;
use super::{Result, error};
use crate::logql::ast::{Assignment, PathPart, PatternPart, StageKind};

impl Reader<'_> {
    pub(super) fn json(&mut self) -> Result<StageKind> {
        self.assignments(true).map(StageKind::Json)
    }

    pub(super) fn logfmt(&mut self) -> Result<StageKind> {
        let mut strict = false;
        let mut keep_empty = false;
        while self.eat("--") {
            let start = self.at - 2;
            match self.eat_word("strict") {
                true => strict = true,
                false if self.eat("keep-empty") => keep_empty = true,
                false => {
                    return self.fail(start..self.here().end, "unknown flag", "flags are --strict and --keep-empty");
                }
            }
        }
        Ok(StageKind::Logfmt { strict, keep_empty, fields: self.assignments(false)? })
    }

    /// Parses `a="b.c", d`. Returns an empty list if no name follows.
    fn assignments(&mut self, nested: bool) -> Result<Vec<Assignment>> {
        let mut out = Vec::new();
        if self.peek_word().is_empty() {
            return Ok(out);
        }
        loop {
            self.part(self.at)?;
            out.push(self.assignment(nested)?);
            if !self.eat(",") {
                return Ok(out);
            }
        }
    }

    fn assignment(&mut self, nested: bool) -> Result<Assignment> {
        let label = self.label()?;
        if !self.eat("=") {
            return Ok(Assignment { path: vec![PathPart::Key(label.clone())], label });
        }
        let (text, span) = self.quoted("a quoted key")?;
        let path = if nested {
            json_path(&text)
                .map_err(|reason| error(span, reason, "write a=\"b.c\", a=\"b[0]\" or a=\"b[\\\"c\\\"]\""))?
        } else if text.is_empty() {
            return self.fail(span, "a key is missing here", "write a=\"key\"");
        } else {
            vec![PathPart::Key(text)]
        };
        Ok(Assignment { label, path })
    }

    pub(super) fn regexp(&mut self) -> Result<StageKind> {
        let start = self.at;
        let pattern = self.regex()?;
        if pattern.regex().capture_names().flatten().next().is_none() {
            return self.fail(self.since(start), "the regular expression has no named group", "write (?P<label>…)");
        }
        Ok(StageKind::Regexp(pattern))
    }

    pub(super) fn pattern(&mut self) -> Result<StageKind> {
        let (text, span) = self.quoted("a pattern")?;
        let parts =
            pattern_parts(&text).map_err(|reason| error(span, reason.to_string(), "write \"<ip> - <_> [<time>]\""))?;
        Ok(StageKind::Pattern(text, parts))
    }
}

/// Parses `a.b` or `a["b c"][0].d` into segments, outermost first.
fn json_path(text: &str) -> std::result::Result<Vec<PathPart>, &'static str> {
    let mut path = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        if let Some(inner) = rest.strip_prefix("[\"") {
            let (key, after) = inner.split_once("\"]").ok_or("a bracket is never closed")?;
            path.push(PathPart::Key(key.to_owned()));
            rest = after;
        } else if let Some(inner) = rest.strip_prefix('[') {
            let (number, after) = inner.split_once(']').ok_or("a bracket is never closed")?;
            path.push(PathPart::Index(
                number.parse().map_err(|_| "expected a number or a quoted key in the brackets")?,
            ));
            rest = after;
        } else {
            let plain = if path.is_empty() { rest } else { rest.strip_prefix('.').unwrap_or(rest) };
            let end = plain.find(['.', '[']).unwrap_or(plain.len());
            if end == 0 {
                return Err("a key is missing in this path");
            }
            path.push(PathPart::Key(plain[..end].to_owned()));
            rest = &plain[end..];
        }
    }
    if path.is_empty() { Err("a key is missing here") } else { Ok(path) }
}

/// Why the text of a `pattern` stage is invalid.
#[derive(Debug, thiserror::Error)]
enum PatternError {
    #[error("two captures must be separated by literal text")]
    AdjacentCaptures,
    #[error("two captures are named `{0}`")]
    DuplicateName(String),
    #[error("the pattern has no named capture")]
    NoNamedCapture,
}

/// Splits a pattern such as `<ip> - <_>` into parts.
fn pattern_parts(text: &str) -> std::result::Result<Vec<PatternPart>, PatternError> {
    let mut parts = Vec::new();
    let mut names = std::collections::BTreeSet::new();
    let mut rest = text;
    while !rest.is_empty() {
        if let Some((name, after)) = capture(rest) {
            if matches!(parts.last(), Some(PatternPart::Capture(_))) {
                return Err(PatternError::AdjacentCaptures);
            }
            let name = Some(name).filter(|name| !matches!(*name, "_" | ""));
            if let Some(name) = name.filter(|name| !names.insert(*name)) {
                return Err(PatternError::DuplicateName(name.to_owned()));
            }
            parts.push(PatternPart::Capture(name.map(str::to_owned)));
            rest = after;
        } else {
            let end = rest.char_indices().skip(1).find(|(at, _)| capture(&rest[*at..]).is_some());
            let (literal, after) = rest.split_at(end.map_or(rest.len(), |(at, _)| at));
            parts.push(PatternPart::Literal(literal.to_owned()));
            rest = after;
        }
    }
    if names.is_empty() { Err(PatternError::NoNamedCapture) } else { Ok(parts) }
}

/// Returns the `<name>` at the start of a text, and the remaining text.
fn capture(text: &str) -> Option<(&str, &str)> {
    let (name, after) = text.strip_prefix('<')?.split_once('>')?;
    let good = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    (good && !name.starts_with(|c: char| c.is_ascii_digit())).then_some((name, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_need_a_name_and_literals_between_captures() {
        assert_eq!(pattern_parts("<ip> - <_> <rest>").expect("good").len(), 5);
        for bad in ["<a><b>", "<_> x", "<a> <a>"] {
            assert!(pattern_parts(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn paths_are_keys_and_indexes() {
        let key = |key: &str| PathPart::Key(key.to_owned());
        assert_eq!(json_path("a.b").expect("good"), [key("a"), key("b")]);
        assert_eq!(json_path("a[\"b c\"][1].d").expect("good"), [key("a"), key("b c"), PathPart::Index(1), key("d")]);
        for bad in ["", "a.", "a..b", "a[x]", "a[0", ".a", "[\"x"] {
            assert!(json_path(bad).is_err(), "{bad}");
        }
    }
}
