//! Extracts the literals that every match of a regular expression must contain.
//!
//! The regex tree is walked from left to right. While the possible matches are a small set of strings, they are tracked
//! exactly. When that is no longer possible, the set becomes a condition and a new one starts.

use regex_syntax::hir::{Class, ClassUnicode, Hir, HirKind, Repetition};

use crate::Pattern;
use crate::words::fold;

/// Maximum alternatives per condition. Larger conditions are dropped.
const ALTERNATIVES_MAX: usize = 64;
/// Maximum number of strings tracked during concatenation.
const KEPT_MAX: usize = 32;
/// Maximum bytes of a tracked string, after which it becomes a condition.
const TEXT_BYTES_MAX: usize = 64;
/// Maximum size of a character class that is expanded.
const CLASS_CHARS_MAX: usize = 64;
/// Maximum conditions per regex. Further ones are dropped.
const CONDITIONS_MAX: usize = 32;
/// Maximum conditions that are used for scanning, and alternatives of each.
const SCANNED_MAX: usize = 4;

/// Returns conditions that every match satisfies. Each is a list of non-empty strings, one of which must occur in the
/// case-folded text (see [`fold`]). Returns no conditions if nothing is known.
pub fn required_literals(pattern: &Pattern) -> Vec<Vec<String>> {
    let mut found = Found::of(&pattern.tree());
    if let Some(texts) = found.exact.take() {
        found.require(texts);
    }
    found.required
}

/// Returns the best conditions for scanning, with few and long strings. The best comes first.
pub(super) fn best_literals(pattern: &Pattern) -> Vec<Vec<String>> {
    let few = |texts: Vec<String>| if texts.len() <= SCANNED_MAX { texts } else { vec![common_part(&texts)] };
    let mut usable: Vec<_> =
        required_literals(pattern).into_iter().map(few).filter(|texts| shortest(texts) > 1).collect();
    usable.sort_by_key(|texts| (shortest(texts), std::cmp::Reverse(texts.len())));
    usable.into_iter().rev().take(SCANNED_MAX).collect()
}

/// Returns the text of a regex that is nothing but a text.
pub(super) fn plain_text(pattern: &Pattern) -> Option<String> {
    let HirKind::Literal(literal) = pattern.tree().into_kind() else { return None };
    String::from_utf8(literal.0.into()).ok()
}

/// Returns the longest string that all texts contain. Every `s` of a case-insensitive regex doubles its alternatives,
/// because it also matches `ſ`.
fn common_part(texts: &[String]) -> String {
    let first = texts[0].as_str();
    let mut start = 0;
    let mut longest = "";
    for end in first.char_indices().map(|(at, last)| at + last.len_utf8()) {
        while !texts.iter().all(|text| text.contains(&first[start..end])) {
            start += first[start..].chars().next().map_or(0, char::len_utf8);
        }
        if end - start > longest.len() {
            longest = &first[start..end];
        }
    }
    longest.to_owned()
}

/// Literal information about a part of a regex.
#[derive(Default)]
struct Found {
    /// All strings that the part can match in full, case-folded, if there are few.
    exact: Option<Vec<String>>,
    /// Additional conditions that the part imposes.
    required: Vec<Vec<String>>,
}

impl Found {
    /// The parser's nesting limit bounds the recursion.
    fn of(tree: &Hir) -> Found {
        match tree.kind() {
            HirKind::Empty | HirKind::Look(_) => Found::exactly(vec![String::new()]),
            HirKind::Literal(literal) => match std::str::from_utf8(&literal.0) {
                Ok(text) if text.len() <= TEXT_BYTES_MAX => Found::exactly(vec![folded(text)]),
                Ok(text) => Found { exact: None, required: vec![vec![folded(text)]] },
                Err(_) => Found::default(),
            },
            HirKind::Class(Class::Unicode(class)) => class_texts(class).map_or_else(Found::default, Found::exactly),
            HirKind::Class(Class::Bytes(_)) => Found::default(),
            HirKind::Repetition(repetition) => repeated(repetition),
            HirKind::Capture(capture) => Found::of(&capture.sub),
            HirKind::Concat(parts) => {
                let mut chain = Chain::new();
                parts.iter().for_each(|part| chain.add(Found::of(part)));
                chain.end()
            }
            HirKind::Alternation(parts) => alternated(parts),
        }
    }

    fn exactly(texts: Vec<String>) -> Found {
        Found { exact: Some(texts), required: Vec::new() }
    }

    /// Requires one of `texts` to occur. Ignored if one is empty, since that occurs everywhere.
    fn require(&mut self, mut texts: Vec<String>) {
        texts.sort();
        texts.dedup();
        let is_selective =
            !texts.is_empty() && texts.len() <= ALTERNATIVES_MAX && texts.iter().all(|text| !text.is_empty());
        if is_selective && self.required.len() < CONDITIONS_MAX && !self.required.contains(&texts) {
            self.required.push(texts);
        }
    }
}

/// A concatenation of parts.
struct Chain {
    /// All strings that the most recent parts can match together.
    kept: Vec<String>,
    /// Whether `kept` covers all parts from the start.
    whole: bool,
    found: Found,
}

impl Chain {
    fn new() -> Chain {
        Chain { kept: vec![String::new()], whole: true, found: Found::default() }
    }

    fn add(&mut self, part: Found) {
        for texts in part.required {
            self.found.require(texts);
        }
        let Some(texts) = part.exact else { return self.cut(vec![String::new()]) };
        match product(&self.kept, &texts) {
            Some(kept) => self.kept = kept,
            None => self.cut(texts),
        }
    }

    /// Turns the tracked strings into a condition and continues with `kept`.
    fn cut(&mut self, kept: Vec<String>) {
        let done = std::mem::replace(&mut self.kept, kept);
        self.found.require(done);
        self.whole = false;
    }

    fn end(mut self) -> Found {
        if self.whole {
            self.found.exact = Some(self.kept);
        } else {
            self.cut(Vec::new());
        }
        self.found
    }
}

/// Returns all concatenations of a string from `first` and one from `second`, if they are few and short.
fn product(first: &[String], second: &[String]) -> Option<Vec<String>> {
    let longest = |texts: &[String]| texts.iter().map(String::len).max().unwrap_or(0);
    let small = first.len() * second.len() <= KEPT_MAX && longest(first) + longest(second) <= TEXT_BYTES_MAX;
    let mut texts: Vec<String> =
        small.then(|| first.iter().flat_map(|a| second.iter().map(move |b| format!("{a}{b}"))).collect())?;
    texts.sort();
    texts.dedup();
    Some(texts)
}

/// Handles `x?`, `x{2}` and `x+`: a minimum number of copies, and possibly more.
fn repeated(repetition: &Repetition) -> Found {
    let one = Found::of(&repetition.sub);
    let Some(texts) = one.exact else {
        let required = if repetition.min > 0 { one.required } else { Vec::new() };
        return Found { exact: None, required };
    };
    if repetition.min == 0 {
        return match repetition.max {
            Some(1) => Found::exactly([texts, vec![String::new()]].concat()),
            Some(0) => Found::exactly(vec![String::new()]),
            _ => Found::default(),
        };
    }
    // Copies beyond the maximum length of a tracked string add no information.
    let copies = (repetition.min as usize).min(TEXT_BYTES_MAX);
    let mut chain = Chain::new();
    (0..copies).for_each(|_| chain.add(Found::exactly(texts.clone())));
    if repetition.max != Some(copies as u32) {
        // More copies may follow, so the next part is not necessarily adjacent.
        chain.cut(vec![String::new()]);
    }
    chain.end()
}

/// Handles an alternation: the union of the parts' exact strings, or of one condition from each.
fn alternated(parts: &[Hir]) -> Found {
    let mut exact: Option<Vec<String>> = Some(Vec::new());
    let mut best: Option<Vec<String>> = Some(Vec::new());
    for part in parts {
        let mut found = Found::of(part);
        let texts = found.exact.take();
        exact = joined(exact, texts.as_ref(), KEPT_MAX);
        if let Some(texts) = texts {
            found.require(texts);
        }
        let condition = found.required.into_iter().max_by_key(|texts| shortest(texts));
        best = joined(best, condition.as_ref(), ALTERNATIVES_MAX);
        if exact.is_none() && best.is_none() {
            return Found::default();
        }
    }
    match (exact, best) {
        (Some(texts), _) => Found::exactly(texts),
        (None, Some(texts)) => Found { exact: None, required: vec![texts] },
        (None, None) => Found::default(),
    }
}

fn joined(all: Option<Vec<String>>, more: Option<&Vec<String>>, max: usize) -> Option<Vec<String>> {
    let mut all = all?;
    let more = more?;
    all.extend(more.iter().cloned());
    all.sort();
    all.dedup();
    (all.len() <= max).then_some(all)
}

/// Returns the case-folded members of a small class.
fn class_texts(class: &ClassUnicode) -> Option<Vec<String>> {
    let members: usize = class.ranges().iter().map(regex_syntax::hir::ClassUnicodeRange::len).sum();
    if members > CLASS_CHARS_MAX {
        return None;
    }
    let chars = class.ranges().iter().flat_map(|range| range.start()..=range.end());
    let mut texts: Vec<String> = chars.map(|c| fold(c).to_string()).collect();
    texts.sort();
    texts.dedup();
    (!texts.is_empty() && texts.len() <= KEPT_MAX).then_some(texts)
}

fn shortest(texts: &[String]) -> usize {
    texts.iter().map(String::len).min().unwrap_or(0)
}

fn folded(text: &str) -> String {
    text.chars().map(fold).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(pattern: &str) -> String {
        let conditions = required_literals(&Pattern::new(pattern).expect("good"));
        conditions.iter().map(|texts| texts.join("|")).collect::<Vec<_>>().join(" & ")
    }

    #[test]
    fn required_literals_are_extracted() {
        for (pattern, expected) in [
            ("error", "error"),
            ("ERROR code=\\d+", "error code="),
            ("(?i)Timeout", "timeout"),
            ("time(d )?out", "timed out|timeout"),
            ("^(GET|POST) /api/.*\\.json$", "get /api/|post /api/ & .json"),
            ("a.*b", "a & b"),
            ("x{3,}y", "xxx & y"),
            ("(ab){2}", "abab"),
            ("(foo|bar.*baz)", "baz|foo"),
            ("[aA][bB]c", "abc"),
            ("(?i)yes", "yes|yeſ"),
            (".*", ""),
            ("a?", ""),
            ("a*|b", ""),
            ("\\w+", ""),
        ] {
            assert_eq!(described(pattern), expected, "{pattern}");
        }
    }

    #[test]
    fn many_alternatives_are_scanned_for_by_their_common_part() {
        let best = |pattern| {
            best_literals(&Pattern::new(pattern).expect("good")).first().map_or(String::new(), |best| best.join("|"))
        };
        assert_eq!(best("(?i)failed password for (root|admin)"), "failed pa");
        assert_eq!(best("(?i)sessions opened"), " opened");
        assert_eq!(best("(ab|cd|ef|gh|ij)"), "");
    }
}
