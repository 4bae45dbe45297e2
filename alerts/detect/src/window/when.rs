//! Parses the `when` condition of a window rule, such as `count > 50` or `share of 'level:error' > 5%`.
//!
//! ```text
//! when    = figure test | "deviation of" figure test | "new" values | "rarest" values test
//!         | ["high" | "low"] "anomaly of" figure [test] | "outlier by mix of" values
//! figure  = "count" | "rate" | ("sum" | "avg" | "min" | "max" | "median" | "p99") "of" field
//!         | "different" values | "share of" 'filter'
//! values  = ["template of" | "pattern of"] field { "," field }
//! test    = (">" | ">=" | "<" | "<=" | "=" | "!=") number { "and" … }
//! ```

use std::cmp::Ordering;

use vigil_query::{Filter, Number};

use super::SECOND;
use super::key_error::KeyError;
use crate::rule::{Comparison, Condition, Figure, ValueForm, Values};

/// A parsed `when`, before `baseline` and `remember` are applied.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum When {
    Figure(Figure, Condition),
    Deviation(Figure, Condition),
    New(Values),
    Rarest(Values, Condition),
    Anomaly(Figure, Option<Ordering>, Condition),
    Outlier(Values),
}

const ANOMALIES: [(&str, Option<Ordering>); 3] =
    [("anomaly of", None), ("high anomaly of", Some(Ordering::Greater)), ("low anomaly of", Some(Ordering::Less))];

/// Comparison operators, longest first.
const COMPARISONS: [(&str, Comparison); 7] = [
    (">=", Comparison::GreaterOrEqual),
    ("<=", Comparison::LessOrEqual),
    ("!=", Comparison::NotEqual),
    ("==", Comparison::Equal),
    (">", Comparison::Greater),
    ("<", Comparison::Less),
    ("=", Comparison::Equal),
];

/// The unit of a threshold.
#[derive(Clone, Copy, PartialEq)]
enum Unit {
    Plain,
    /// A fraction: `5%`.
    Share,
    /// A rate such as `10/s`, converted to a count per window.
    Rate(i64),
}

/// Parses `text` for windows of `span` nanoseconds. `filter` parses the filter of a share.
pub(super) fn read(text: &str, span: i64, filter: &dyn Fn(&str) -> Result<Filter, KeyError>) -> Result<When, KeyError> {
    let text = text.trim();
    let (subject, tests) = text.split_at(test_start(text));
    let subject = subject.trim();
    if let Some(operand) = after_words(subject, "new") {
        let compared = || KeyError::NewWithThreshold { operand: operand.to_owned() };
        return if tests.is_empty() { Ok(When::New(values(operand)?)) } else { Err(compared()) };
    }
    if let Some(operand) = after_words(subject, "outlier by mix of") {
        return if tests.is_empty() {
            Ok(When::Outlier(values(operand)?))
        } else {
            Err(KeyError::OutlierWithThreshold)
        };
    }
    for (words, direction) in ANOMALIES {
        if let Some(operand) = after_words(subject, words) {
            return Ok(When::Anomaly(figure(operand, span, filter)?.0, direction, score(tests)?));
        }
    }
    if tests.is_empty() {
        figure(subject.strip_prefix("deviation of ").unwrap_or(subject), span, filter)?;
        return Err(KeyError::NoThreshold { text: text.to_owned(), subject: subject.to_owned() });
    }
    if let Some(operand) = after_words(subject, "rarest") {
        return Ok(When::Rarest(values(operand)?, condition(tests, Unit::Plain)?));
    }
    if let Some(operand) = after_words(subject, "deviation of") {
        return Ok(When::Deviation(figure(operand, span, filter)?.0, condition(tests, Unit::Plain)?));
    }
    let (figure, unit) = figure(subject, span, filter)?;
    Ok(When::Figure(figure, condition(tests, unit)?))
}

/// Parses the optional test of an anomaly's score.
fn score(tests: &str) -> Result<Condition, KeyError> {
    if tests.is_empty() {
        return Ok(Condition::default());
    }
    let condition = condition(tests, Unit::Plain)?;
    let is_score = condition.0.iter().all(|(_, number)| (0.5..1.0).contains(number));
    if is_score { Ok(condition) } else { Err(KeyError::NotAScore) }
}

/// Returns the offset of the first comparison outside quotes, or the length if there is none.
fn test_start(text: &str) -> usize {
    let mut quote = None;
    let found = text.char_indices().find(|(_, c)| {
        match quote {
            Some(open) if open == *c => quote = None,
            None if matches!(c, '\'' | '"' | '`') => quote = Some(*c),
            _ => {}
        }
        quote.is_none() && matches!(c, '<' | '>' | '=' | '!')
    });
    found.map_or(text.len(), |(at, _)| at)
}

/// Returns the rest of the text if it starts with `words`.
fn after_words<'t>(text: &'t str, words: &str) -> Option<&'t str> {
    let rest = text.strip_prefix(words)?;
    rest.starts_with(char::is_whitespace).then(|| rest.trim())
}

fn figure(
    text: &str,
    span: i64,
    filter: &dyn Fn(&str) -> Result<Filter, KeyError>,
) -> Result<(Figure, Unit), KeyError> {
    match text {
        "count" => return Ok((Figure::Count, Unit::Plain)),
        "rate" => return Ok((Figure::Count, Unit::Rate(span))),
        _ => {}
    }
    if let Some(operand) = after_words(text, "different") {
        return Ok((Figure::Different(values(operand)?), Unit::Plain));
    }
    let unknown = || unknown(text);
    let (name, operand) = text.split_once(" of ").ok_or_else(unknown)?;
    if name.trim() == "share" {
        return Ok((Figure::Share(filter(unquoted(operand))?), Unit::Share));
    }
    let field = field(operand)?;
    let figure = match name.trim() {
        "sum" => Figure::Sum(field),
        "avg" | "average" | "mean" => Figure::Average(field),
        "min" => Figure::Least(field),
        "max" => Figure::Greatest(field),
        "median" => Figure::Quantile(field, 0.5),
        name => Figure::Quantile(field, percentile(name).ok_or_else(unknown)?),
    };
    Ok((figure, Unit::Plain))
}

/// Builds the error for an unknown aggregate, with a hint if it uses VQL function syntax.
fn unknown(text: &str) -> KeyError {
    let call = text.strip_suffix(')').and_then(|text| text.split_once('('));
    match call.map(|(name, field)| (name.trim(), field.trim())) {
        Some((name, "")) => KeyError::EmptyCall { text: text.to_owned(), name: name.to_owned() },
        Some(("count_uniq", field)) => {
            KeyError::CallSyntax { text: text.to_owned(), instead: format!("different {field}") }
        }
        Some((name, field)) => KeyError::CallSyntax { text: text.to_owned(), instead: format!("{name} of {field}") },
        None => KeyError::UnknownAggregate(text.to_owned()),
    }
}

/// `p99` is 0.99, `p99.9` is 0.999.
fn percentile(name: &str) -> Option<f64> {
    let percent: f64 = name.strip_prefix('p')?.parse().ok()?;
    (0.0..=100.0).contains(&percent).then_some(percent / 100.0)
}

fn values(text: &str) -> Result<Values, KeyError> {
    let forms = [("template of", ValueForm::Template), ("pattern of", ValueForm::Pattern)];
    let named = forms.into_iter().find_map(|(words, form)| Some((after_words(text, words)?, form)));
    let (fields, form) = named.unwrap_or((text, ValueForm::Exact));
    Ok(Values { fields: fields.split(',').map(field).collect::<Result<_, _>>()?, form })
}

fn field(text: &str) -> Result<String, KeyError> {
    let name = unquoted(text);
    let is_quoted = name.len() < text.trim().len();
    if name.is_empty() || (!is_quoted && name.contains([' ', '(', ')'])) {
        return Err(KeyError::NotAField(name.to_owned()));
    }
    Ok(name.to_owned())
}

fn unquoted(text: &str) -> &str {
    let text = text.trim();
    let inner = ['\'', '"', '`'].into_iter().find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote));
    inner.unwrap_or(text)
}

fn condition(text: &str, unit: Unit) -> Result<Condition, KeyError> {
    text.split(" and ").map(|test| comparison(test.trim(), unit)).collect::<Result<_, _>>().map(Condition)
}

fn comparison(text: &str, unit: Unit) -> Result<(Comparison, f64), KeyError> {
    let found = COMPARISONS.iter().find_map(|(sign, comparison)| Some((*comparison, text.strip_prefix(sign)?.trim())));
    let (comparison, operand) = found.ok_or_else(|| KeyError::NotAComparison(text.to_owned()))?;
    let number = number(operand, unit).ok_or_else(|| {
        let example = match unit {
            Unit::Plain => "10, 1.5, 10KB or 500ms",
            Unit::Share => "5% or 0.05",
            Unit::Rate(_) => "10/s, 100/m or 5000/h",
        };
        KeyError::NotANumber { text: operand.to_owned(), example }
    })?;
    Ok((comparison, number))
}

fn number(text: &str, unit: Unit) -> Option<f64> {
    let plain = |text: &str| Number::read(text.trim()).map(Number::to_f64);
    match unit {
        Unit::Plain => plain(text),
        Unit::Share => match text.strip_suffix('%') {
            Some(percent) => plain(percent).map(|percent| percent / 100.0),
            None => plain(text),
        }
        .filter(|share| (0.0..=1.0).contains(share)),
        Unit::Rate(span) => {
            let (count, time) = text.split_once('/').unwrap_or((text, "s"));
            let time = match time.trim() {
                "s" => SECOND,
                "m" | "min" => 60 * SECOND,
                "h" => 3_600 * SECOND,
                _ => return None,
            };
            plain(count).map(|count| count * (span as f64 / time as f64))
        }
    }
}
