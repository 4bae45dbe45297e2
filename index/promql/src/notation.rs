//! Reads series as Prometheus's tests write them: `up{job="a"}` with the points `1+2x3 _ stale {{count:1 buckets:[1]}}`.

use std::collections::BTreeMap;

use vigil_query::template::unquote_start;

use crate::{Bucket, Histogram, LabelSet, Layout, METRIC_NAME, ResetHint, STALE, Value};

/// The schema that stands for custom buckets.
const CUSTOM_SCHEMA: i8 = -53;
/// Points of one series.
const POINTS_MAX: usize = 1_000_000;

#[derive(Debug, thiserror::Error)]
pub enum NotationError {
    #[error("invalid {what}: `{text}`")]
    Invalid { what: &'static str, text: String },
    #[error("a series has at most {POINTS_MAX} points")]
    TooLong,
}

type Result<T> = std::result::Result<T, NotationError>;

fn invalid(what: &'static str, text: &str) -> NotationError {
    NotationError::Invalid { what, text: text.to_owned() }
}

#[derive(Clone)]
pub struct Point {
    pub value: Value,
    /// Whether a histogram names its hint, which is compared only then.
    pub has_hint: bool,
}

/// Returns one entry for each interval; `None` for `_`.
pub fn points(mut text: &str) -> Result<Vec<Option<Point>>> {
    let mut points = Vec::new();
    while let Some(item) = next_item(&mut text) {
        if points.len().saturating_add(split_count(item).1.unwrap_or(1)) > POINTS_MAX {
            return Err(NotationError::TooLong);
        }
        points.extend(expand(item)?);
    }
    Ok(points)
}

/// Reads a text that has only the name and labels of a series.
pub fn label_set(text: &str) -> Result<LabelSet> {
    let mut rest = text.trim();
    let labels = labels(&mut rest)?;
    if rest.is_empty() { Ok(labels) } else { Err(invalid("series", text)) }
}

/// Removes and returns a string in quotes.
pub fn quoted(rest: &mut &str) -> Result<String> {
    let single_quoted = || rest.strip_prefix('\'')?.split_once('\'').map(|(text, after)| (text.into(), after));
    let (text, after) = unquote_start(rest).or_else(single_quoted).ok_or_else(|| invalid("string", rest))?;
    *rest = after;
    Ok(text.into_owned())
}

/// Removes and returns the name and labels of a series.
pub fn labels(rest: &mut &str) -> Result<LabelSet> {
    let mut labels = LabelSet::new();
    labels.insert(METRIC_NAME.to_owned(), plain_name(rest));
    if !rest.trim_start().starts_with("{{") && eat(rest, "{") {
        while !eat(rest, "}") {
            let name = if rest.starts_with('"') { quoted(rest)? } else { plain_name(rest) };
            match eat(rest, "=") {
                _ if name.is_empty() => return Err(invalid("label", rest)),
                true => labels.insert(name, quoted(rest)?),
                false => labels.insert(METRIC_NAME.to_owned(), name),
            };
            eat(rest, ",");
        }
    }
    labels.retain(|_, value| !value.is_empty());
    Ok(labels)
}

fn plain_name(rest: &mut &str) -> String {
    let (name, after) =
        rest.split_at(rest.find(|c: char| !c.is_alphanumeric() && !"_:".contains(c)).unwrap_or(rest.len()));
    *rest = after;
    name.to_owned()
}

/// Removes `symbol` and the spaces around it, and returns whether it was there.
fn eat(rest: &mut &str, symbol: &str) -> bool {
    *rest = rest.trim_start();
    let after = rest.strip_prefix(symbol);
    *rest = after.unwrap_or(rest).trim_start();
    after.is_some()
}

/// Removes and returns the text up to the next space outside of braces and brackets.
fn next_item<'a>(rest: &mut &'a str) -> Option<&'a str> {
    let text = rest.trim_start();
    let mut depth = 0;
    let is_end = |c: char| {
        depth += i32::from("{[".contains(c)) - i32::from("}]".contains(c));
        depth == 0 && c.is_whitespace()
    };
    let (item, after) = text.split_at(text.find(is_end).unwrap_or(text.len()));
    *rest = after;
    (!item.is_empty() && !item.starts_with('#')).then_some(item)
}

/// Expands `a`, `axN`, `a+bxN` or `a-bxN`.
fn expand(item: &str) -> Result<Vec<Option<Point>>> {
    let (terms, count) = split_count(item);
    if terms == "_" {
        return Ok(vec![None; count.unwrap_or(1)]);
    }
    let (first, increment) = split_terms(terms);
    let mut point = Point { value: value(first)?, has_hint: first.contains("counter_reset_hint") };
    let mut points = vec![Some(point.clone())];
    for _ in 0..count.unwrap_or(0) {
        if let Some((sign, increment)) = increment.split_at_checked(1) {
            point.value = add(&point.value, &value(increment)?, if sign == "-" { -1.0 } else { 1.0 })?;
        }
        points.push(Some(point.clone()));
    }
    Ok(points)
}

/// Splits `axN` into `a` and `N`.
pub fn split_count(item: &str) -> (&str, Option<usize>) {
    let repeated = item.rsplit_once('x').and_then(|(terms, count)| Some((terms, Some(count.parse().ok()?))));
    repeated.unwrap_or((item, None))
}

/// Splits `a+b` into `a` and `+b`, which may be empty.
pub fn split_terms(terms: &str) -> (&str, &str) {
    let is_operator = |at: &usize| *at > 0 && !terms[..*at].ends_with(['e', 'E']);
    let end = match terms.find("}}") {
        Some(at) => Some(at + 2),
        None => terms.match_indices(['+', '-']).map(|(at, _)| at).find(is_operator),
    };
    terms.split_at(end.unwrap_or(terms.len()))
}

pub fn value(text: &str) -> Result<Value> {
    match text.strip_prefix("{{").and_then(|text| text.strip_suffix("}}")) {
        Some(fields) => histogram(fields).map(Value::from),
        None if text == "stale" => Ok(Value::Float(STALE)),
        None => number(text).map(Value::Float),
    }
}

fn number<T: std::str::FromStr>(text: &str) -> Result<T> {
    text.parse().map_err(|_| invalid("number", text))
}

fn histogram(text: &str) -> Result<Histogram> {
    let text = text.replace(": ", ":");
    let mut rest = text.as_str();
    let mut fields = BTreeMap::new();
    while let Some(field) = next_item(&mut rest) {
        let (name, value) = field.split_once(':').ok_or_else(|| invalid("field", field))?;
        fields.insert(name, value);
    }
    let mut field = |name: &str, default: &'static str| fields.remove(name).unwrap_or(default);
    let zero_threshold = number(field("z_bucket_w", "0"))?;
    let bounds = list(field("custom_values", ""))?;
    let histogram = Histogram {
        layout: match number(field("schema", "0"))? {
            CUSTOM_SCHEMA => Layout::Custom(bounds.into()),
            schema @ -4..=8 => Layout::Exponential { schema, zero_threshold },
            _ => return Err(invalid("schema", &text)),
        },
        count: number(field("count", "0"))?,
        sum: number(field("sum", "0"))?,
        zero_count: number(field("z_bucket", "0"))?,
        positive: buckets(field("buckets", ""), field("offset", "0"))?,
        negative: buckets(field("n_buckets", ""), field("n_offset", "0"))?,
        hint: match field("counter_reset_hint", "unknown") {
            "unknown" => ResetHint::Unknown,
            "reset" => ResetHint::Reset,
            "not_reset" => ResetHint::NotReset,
            "gauge" => ResetHint::Gauge,
            other => return Err(invalid("hint", other)),
        },
    };
    if fields.is_empty() { Ok(histogram) } else { Err(invalid("histogram", &text)) }
}

fn list(text: &str) -> Result<Vec<f64>> {
    text.trim_matches(['[', ']']).split_whitespace().map(number).collect()
}

fn buckets(counts: &str, offset: &str) -> Result<Vec<Bucket>> {
    Ok((number::<i32>(offset)?..i32::MAX).zip(list(counts)?).map(|(index, count)| Bucket { index, count }).collect())
}

/// Returns `value + sign * increment`.
fn add(value: &Value, increment: &Value, sign: f64) -> Result<Value> {
    match (value, increment) {
        (Value::Float(a), Value::Float(b)) => Ok(Value::Float(a + sign * b)),
        (Value::Histogram(a), Value::Histogram(b)) => {
            let add_buckets = |own: &[Bucket], added: &[Bucket]| {
                let mut counts: BTreeMap<i32, f64> = own.iter().map(|bucket| (bucket.index, bucket.count)).collect();
                for bucket in added {
                    *counts.entry(index_in(&a.layout, &b.layout, bucket.index)).or_default() += sign * bucket.count;
                }
                counts.into_iter().map(|(index, count)| Bucket { index, count }).collect()
            };
            Ok(Value::from(Histogram {
                layout: a.layout.clone(),
                count: a.count + sign * b.count,
                sum: a.sum + sign * b.sum,
                zero_count: a.zero_count + sign * b.zero_count,
                positive: add_buckets(&a.positive, &b.positive),
                negative: add_buckets(&a.negative, &b.negative),
                hint: a.hint,
            }))
        }
        _ => Err(invalid("increment", &increment.to_string())),
    }
}

/// Returns the index in `target` of the bucket `index` of `source`, whose resolution may be higher.
fn index_in(target: &Layout, source: &Layout, index: i32) -> i32 {
    match (target, source) {
        (Layout::Exponential { schema: low, .. }, Layout::Exponential { schema: high, .. }) => {
            (f64::from(index) / f64::from(high - low).exp2()).ceil() as i32
        }
        _ => index,
    }
}
