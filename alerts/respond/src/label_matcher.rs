//! Label matchers for silences, routes and inhibitions, in Alertmanager's syntax.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use regex::{Regex, RegexBuilder};

use crate::limits::LABEL_TEST_BYTES_MAX;

/// The labels of an incident. A missing label counts as the empty string.
pub type Labels = BTreeMap<String, String>;

/// Maximum memory for one compiled regular expression.
const REGEX_BYTES_MAX: usize = 1 << 20;

/// A matcher for one label: `severity="critical"`, `host!="db1"`, `host=~"web.*"`, `host!~"web.*"`.
#[derive(Clone, Debug)]
pub struct LabelMatcher {
    /// The label's name.
    pub label: String,
    /// The string or regular expression to compare with.
    pub value: String,
    relation: Relation,
}

#[derive(Clone, Debug)]
enum Relation {
    Is,
    IsNot,
    Like(Regex),
    Unlike(Regex),
}

/// An error parsing a label matcher.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LabelMatcherError {
    /// The syntax is invalid.
    #[error("`{0}` is not a label matcher; write host=\"web1\", host!=\"web1\", host=~\"web.*\" or host!~\"web.*\"")]
    Form(String),
    /// The regular expression is invalid.
    #[error("`{0}` is not a regular expression: {1}")]
    Expression(String, String),
    /// The matcher is too long.
    #[error("a label matcher has at most {LABEL_TEST_BYTES_MAX} bytes, this one has {0}; use a shorter expression")]
    TooLong(usize),
}

impl LabelMatcher {
    /// Whether the label matches. A regular expression must match the whole value.
    pub fn passes(&self, labels: &Labels) -> bool {
        self.passes_value(labels.get(&self.label).map_or("", String::as_str))
    }

    /// Like [`LabelMatcher::passes`], for a label that may have a second value in `others`. Naming either value
    /// selects the incident, or excludes it if the matcher is negative.
    pub(crate) fn passes_either(&self, labels: &Labels, others: &Labels) -> bool {
        let Some(other) = others.get(&self.label) else { return self.passes(labels) };
        match self.relation {
            Relation::Is | Relation::Like(_) => self.passes(labels) || self.passes_value(other),
            Relation::IsNot | Relation::Unlike(_) => self.passes(labels) && self.passes_value(other),
        }
    }

    /// The same for a label with any number of values.
    pub(crate) fn passes_any(&self, values: &[&str]) -> bool {
        match self.relation {
            _ if values.is_empty() => self.passes_value(""),
            Relation::Is | Relation::Like(_) => values.iter().any(|value| self.passes_value(value)),
            Relation::IsNot | Relation::Unlike(_) => values.iter().all(|value| self.passes_value(value)),
        }
    }

    pub(crate) fn is_negative(&self) -> bool {
        matches!(self.relation, Relation::IsNot | Relation::Unlike(_))
    }

    /// Whether the matcher rejects incidents that lack the label.
    pub fn needs_label(&self) -> bool {
        !self.passes_value("")
    }

    fn passes_value(&self, value: &str) -> bool {
        match &self.relation {
            Relation::Is => value == self.value,
            Relation::IsNot => value != self.value,
            Relation::Like(regex) => regex.is_match(value),
            Relation::Unlike(regex) => !regex.is_match(value),
        }
    }

    fn operator(&self) -> &'static str {
        match self.relation {
            Relation::Is => "=",
            Relation::IsNot => "!=",
            Relation::Like(_) => "=~",
            Relation::Unlike(_) => "!~",
        }
    }
}

/// Two matchers are equal if their label, operator and value are.
impl PartialEq for LabelMatcher {
    fn eq(&self, other: &LabelMatcher) -> bool {
        (&self.label, self.operator(), &self.value) == (&other.label, other.operator(), &other.value)
    }
}

impl Eq for LabelMatcher {}

impl fmt::Display for LabelMatcher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        write!(f, "{}{}\"{value}\"", self.label, self.operator())
    }
}

impl FromStr for LabelMatcher {
    type Err = LabelMatcherError;

    fn from_str(text: &str) -> Result<LabelMatcher, LabelMatcherError> {
        if text.len() > LABEL_TEST_BYTES_MAX {
            return Err(LabelMatcherError::TooLong(text.len()));
        }
        let form = || LabelMatcherError::Form(text.to_owned());
        let end = text.find(['=', '!']).ok_or_else(form)?;
        let label = text[..end].trim();
        let rest = &text[end..];
        if label.is_empty() || label.contains(|c: char| c.is_whitespace() || "\"'{},~".contains(c)) {
            return Err(form());
        }
        let operator = ["=~", "!~", "!=", "="].into_iter().find(|operator| rest.starts_with(operator));
        let operator = operator.ok_or_else(form)?;
        let value = unquote(rest[operator.len()..].trim()).ok_or_else(form)?;
        let relation = match operator {
            "=" => Relation::Is,
            "!=" => Relation::IsNot,
            "=~" => Relation::Like(compile(&value)?),
            _ => Relation::Unlike(compile(&value)?),
        };
        Ok(LabelMatcher { label: label.to_owned(), value, relation })
    }
}

fn compile(expression: &str) -> Result<Regex, LabelMatcherError> {
    vigil_query::charge_regex(expression)
        .map_err(|bad| LabelMatcherError::Expression(expression.to_owned(), bad.message))?;
    let build = |text: &str| RegexBuilder::new(text).size_limit(REGEX_BYTES_MAX).build();
    // Compile it alone first: unbalanced parentheses could escape the anchors.
    let compiled = build(expression).and_then(|_| build(&format!("^(?s:{expression})$")));
    compiled.map_err(|error| {
        let text = error.to_string();
        let why = text.lines().last().unwrap_or_default().trim_start_matches("error: ");
        LabelMatcherError::Expression(expression.to_owned(), why.to_owned())
    })
}

/// Unquotes a string. One without quotes is returned as is.
fn unquote(text: &str) -> Option<String> {
    let Some(inner) = text.strip_prefix('"') else {
        return (!text.contains('"')).then(|| text.to_owned());
    };
    let mut value = String::with_capacity(inner.len());
    let mut letters = inner.chars();
    loop {
        match letters.next()? {
            '"' => return letters.next().is_none().then_some(value),
            '\\' => match letters.next()? {
                'n' => value.push('\n'),
                quoted @ ('"' | '\\') => value.push(quoted),
                // Other escapes are left to the regular expression.
                other => value.extend(['\\', other]),
            },
            letter => value.push(letter),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test(text: &str) -> LabelMatcher {
        text.parse().expect(text)
    }

    #[test]
    fn all_four_relations_hold_as_written() {
        let labels = Labels::from([("host".to_owned(), "web1".to_owned())]);
        for passes in ["host=web1", "host=\"web1\"", "host != db1", "host=~\"web.\"", "host!~\"web\"", "user=\"\""] {
            assert!(test(passes).passes(&labels), "{passes}");
        }
        for fails in ["host=web", "host!=web1", "host=~eb", "user=~\".+\"", "host!~\"db|web1\""] {
            assert!(!test(fails).passes(&labels), "{fails}");
        }
    }

    #[test]
    fn matchers_are_parsed_as_printed() {
        for text in [r#"a="x\"y\\z""#, r#"a.b=~"\d+\.\d""#, "a!=\"two\\nlines\"", "a!~\"\""] {
            assert_eq!(test(&test(text).to_string()), test(text), "{text}");
        }
    }

    #[test]
    fn an_invalid_matcher_is_refused_with_a_hint() {
        for text in ["", "host", "=x", "a b=c", "host=\"x", "host=\"x\"y", "host=x\"", "host=~\"(\"", "host=~a)|(b"] {
            assert!(text.parse::<LabelMatcher>().is_err(), "{text}");
        }
        assert!("host".parse::<LabelMatcher>().expect_err("no relation").to_string().contains("host=~"));
        let long = format!("host={}", "x".repeat(LABEL_TEST_BYTES_MAX));
        assert!(matches!(long.parse::<LabelMatcher>(), Err(LabelMatcherError::TooLong(_))));
    }
}
