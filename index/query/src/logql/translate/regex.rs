//! Simplifies regular expressions into text tests that the index can prune by.

use super::test::{Fields, first_of};
use crate::logql::ast::{NameList, Whole};
use crate::{Case, FieldTest, Filter, Pattern, Set};

/// Returns a filter for events whose whole label matches. A missing label counts as empty.
pub(super) fn whole(whole: &Whole, fields: &Fields<'_>) -> Filter {
    let missing = whole.pattern().regex().is_match("").then_some(Filter::All);
    let test = whole_test(whole);
    first_of(
        fields,
        &|field| test.clone().map_or_else(|| super::test::exists(field), |test| Filter::field(field, test)),
        missing,
    )
}

/// Like [`whole`], for a list of names.
pub(super) fn listed(list: &NameList, fields: &Fields<'_>) -> Filter {
    first_of(fields, &|field| list.filter(field), list.matches("").then_some(Filter::All))
}

/// Returns a test equivalent to the regex, or `None` if any value matches.
fn whole_test(whole: &Whole) -> Option<FieldTest> {
    let text = without_group(whole.text());
    if matches!(text, ".*" | ".+") {
        return None;
    }
    let (open_start, middle) = text.strip_prefix(".*").map_or((false, text), |rest| (true, rest));
    let (open_end, middle) = middle.strip_suffix(".*").map_or((false, middle), |rest| (true, rest));
    let literals = literals(middle).filter(|literals| literals.iter().all(|literal| !literal.is_empty()));
    Some(match (open_start, open_end, literals) {
        (false, false, Some(mut literals)) if literals.len() == 1 => FieldTest::Exact(literals.remove(0)),
        (false, false, Some(literals)) => FieldTest::In(Set::Values(literals)),
        (false, true, Some(mut literals)) if literals.len() == 1 => FieldTest::ExactPrefix(literals.remove(0)),
        (true, true, Some(mut literals)) if literals.len() == 1 => {
            FieldTest::Substring(literals.remove(0), Case::Exact)
        }
        _ => FieldTest::Regex(whole.pattern().clone()),
    })
}

/// Returns tests of which at least one matches wherever the regex does.
pub(super) fn anywhere(pattern: &Pattern) -> Vec<FieldTest> {
    let text = pattern.text();
    let (case, plain) = text.strip_prefix("(?i)").map_or((Case::Exact, text), |rest| (Case::Folded, rest));
    match literals(without_group(plain)) {
        Some(literals) if literals.iter().all(|literal| !literal.is_empty()) => {
            literals.into_iter().map(|literal| FieldTest::Substring(literal, case)).collect()
        }
        _ => vec![FieldTest::Regex(pattern.clone())],
    }
}

/// Strips the group around `(a|b)` or `(?:a|b)`.
fn without_group(text: &str) -> &str {
    let inner = text.strip_prefix('(').and_then(|text| text.strip_suffix(')'));
    let inner = inner.map(|text| text.strip_prefix("?:").unwrap_or(text));
    inner.filter(|inner| !inner.contains(['(', ')', '\\', '?'])).unwrap_or(text)
}

/// Returns the alternatives of a regex such as `a|b\.c`, if it consists only of literals.
fn literals(text: &str) -> Option<Vec<String>> {
    let mut out = vec![String::new()];
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let literal = match c {
            '|' => {
                out.push(String::new());
                continue;
            }
            '\\' => chars.next().filter(char::is_ascii_punctuation)?,
            '.' | '+' | '*' | '?' | '(' | ')' | '[' | ']' | '{' | '}' | '^' | '$' => return None,
            c => c,
        };
        out.last_mut().expect("there is a text").push(literal);
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_texts_are_found_in_expressions() {
        let of = |text: &str| whole_test(&Whole::new(text).expect("good"));
        assert_eq!(of("a|b\\.c"), Some(FieldTest::In(Set::Values(vec!["a".to_owned(), "b.c".to_owned()]))));
        assert_eq!(of("(a)"), Some(FieldTest::Exact("a".to_owned())));
        assert_eq!(of("api-.*"), Some(FieldTest::ExactPrefix("api-".to_owned())));
        assert_eq!(of(".*x.*"), Some(FieldTest::Substring("x".to_owned(), Case::Exact)));
        assert_eq!(of(".+"), None);
        for other in ["a.", "a|", "[ab]", "(?i)a", "a|b.*", "\\d", "(a|b)c|(d)", "a\\.*"] {
            assert!(matches!(of(other), Some(FieldTest::Regex(_))), "{other}");
        }
        let found = anywhere(&Pattern::new("(?i)time|out").expect("good"));
        assert_eq!(found, ["time", "out"].map(|text| FieldTest::Substring(text.to_owned(), Case::Folded)));
    }
}
