//! The table of Go, Sprig and Loki template functions that `line_format` supports.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::ops::RangeInclusive;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::value::Value;
use super::{Result, Run, TemplateError, number, printf, text, time};
use crate::Pattern;
use crate::limits::REGEX_BYTES_MAX;
use crate::logql::ast::Conversion;

/// A template function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Function {
    name: &'static str,
    /// Index in the table.
    row: usize,
}

impl Serialize for Function {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name)
    }
}

impl<'de> Deserialize<'de> for Function {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Function, D::Error> {
        Function::named(&String::deserialize(deserializer)?).ok_or_else(|| de::Error::custom("unknown function"))
    }
}

type Body = for<'a> fn(&[Value<'a>], &mut Run<'a>) -> Result<Value<'a>>;
/// Names, accepted argument counts and implementation.
type Row = (&'static [&'static str], RangeInclusive<usize>, Body);

const MANY: usize = usize::MAX;

static FUNCTIONS: &[Row] = &[
    (&["__line__"], 0..=0, |_, run| Ok(run.entry.line.into())),
    (&["__timestamp__"], 0..=0, |_, run| time::of_nanos(run.entry.time)),
    (&["now"], 0..=0, |_, run| time::of_nanos(run.now)),
    // Logic. `and` and `or` get here only if no argument before the last short-circuited.
    (&["and", "or"], 1..=MANY, |a, _| Ok(a[a.len() - 1].clone())),
    (&["not"], 1..=1, |a, _| Ok(Value::Bool(!a[0].is_true()))),
    (&["eq"], 2..=MANY, |a, _| equal(a).map(Value::Bool)),
    (&["ne"], 2..=2, |a, _| equal(a).map(|equal| Value::Bool(!equal))),
    (&["lt"], 2..=2, |a, _| ordered(a, Ordering::is_lt)),
    (&["le"], 2..=2, |a, _| ordered(a, Ordering::is_le)),
    (&["gt"], 2..=2, |a, _| ordered(a, Ordering::is_gt)),
    (&["ge"], 2..=2, |a, _| ordered(a, Ordering::is_ge)),
    (&["default"], 1..=2, |a, _| Ok(a.get(1).filter(|given| given.is_true()).unwrap_or(&a[0]).clone())),
    // Lists and maps.
    (&["len"], 1..=1, |a, _| a[0].len().map(|len| Value::Int(len as i64))),
    (&["index"], 1..=MANY, |a, _| a[1..].iter().try_fold(a[0].clone(), |value, key| value.index(key))),
    (&["slice"], 1..=3, |a, _| text::slice(a)),
    (&["fromJson"], 1..=1, |a, _| {
        Ok(serde_json::from_str::<serde_json::Value>(&a[0].text()).map_or(Value::Nil, Value::from))
    }),
    // Texts.
    (&["print"], 0..=MANY, |a, _| printf::print(a, false).map(Value::from)),
    (&["println"], 0..=MANY, |a, _| printf::print(a, true).map(|text| (text + "\n").into())),
    (&["printf"], 1..=MANY, |a, _| printf::printf(&a[0].text(), &a[1..]).map(Value::from)),
    (&["lower", "ToLower"], 1..=1, |a, _| Ok(a[0].text().to_lowercase().into())),
    (&["upper", "ToUpper"], 1..=1, |a, _| Ok(a[0].text().to_uppercase().into())),
    (&["title", "Title"], 1..=1, |a, _| Ok(text::title(&a[0].text()).into())),
    (&["contains"], 2..=2, |a, _| Ok(Value::Bool(a[1].text().contains(&*a[0].text())))),
    (&["hasPrefix"], 2..=2, |a, _| Ok(Value::Bool(a[1].text().starts_with(&*a[0].text())))),
    (&["hasSuffix"], 2..=2, |a, _| Ok(Value::Bool(a[1].text().ends_with(&*a[0].text())))),
    (&["trim", "TrimSpace"], 1..=1, |a, _| Ok(a[0].text().trim().to_owned().into())),
    (&["trimAll"], 2..=2, |a, _| Ok(text::trim(&a[1].text(), &a[0].text(), true, true).into())),
    (&["Trim"], 2..=2, |a, _| Ok(text::trim(&a[0].text(), &a[1].text(), true, true).into())),
    (&["TrimLeft"], 2..=2, |a, _| Ok(text::trim(&a[0].text(), &a[1].text(), true, false).into())),
    (&["TrimRight"], 2..=2, |a, _| Ok(text::trim(&a[0].text(), &a[1].text(), false, true).into())),
    (&["trimPrefix"], 2..=2, |a, _| Ok(text::without_prefix(&a[1].text(), &a[0].text()).into())),
    (&["TrimPrefix"], 2..=2, |a, _| Ok(text::without_prefix(&a[0].text(), &a[1].text()).into())),
    (&["trimSuffix"], 2..=2, |a, _| Ok(text::without_suffix(&a[1].text(), &a[0].text()).into())),
    (&["TrimSuffix"], 2..=2, |a, _| Ok(text::without_suffix(&a[0].text(), &a[1].text()).into())),
    (&["trunc"], 2..=2, |a, _| Ok(text::truncate(&a[1].text(), a[0].int()).into())),
    (&["substr"], 3..=3, |a, _| Ok(text::substring(&a[2].text(), a[0].int(), a[1].int()).into())),
    (&["replace"], 3..=3, |a, _| text::replace(&a[2].text(), &a[0].text(), &a[1].text(), -1).map(Value::from)),
    (&["Replace"], 4..=4, |a, _| text::replace(&a[0].text(), &a[1].text(), &a[2].text(), a[3].int()).map(Value::from)),
    (&["repeat"], 2..=2, |a, _| text::repeat(&a[1].text(), a[0].int()).map(Value::from)),
    (&["indent"], 2..=2, |a, _| text::indent(&a[1].text(), a[0].int()).map(Value::from)),
    (&["nindent"], 2..=2, |a, _| text::indent(&a[1].text(), a[0].int()).map(|text| format!("\n{text}").into())),
    (&["alignLeft"], 2..=2, |a, _| text::align(&a[1].text(), a[0].int(), true).map(Value::from)),
    (&["alignRight"], 2..=2, |a, _| text::align(&a[1].text(), a[0].int(), false).map(Value::from)),
    (&["b64enc"], 1..=1, |a, _| Ok(data_encoding::BASE64.encode(a[0].text().as_bytes()).into())),
    (&["b64dec"], 1..=1, |a, _| text::base64_decode(&a[0].text()).map(Value::from)),
    (&["urlencode", "urlquery"], 1..=1, |a, _| Ok(text::url_encode(&a[0].text()).into())),
    (&["urldecode"], 1..=1, |a, _| text::url_decode(&a[0].text()).map(Value::from)),
    (&["count"], 2..=2, |a, run| Ok(Value::Int(regex(&a[0], run)?.regex().find_iter(&a[1].text()).count() as i64))),
    (&["regexReplaceAll"], 3..=3, |a, run| {
        text::replace_regex(&a[1].text(), regex(&a[0], run)?.regex(), &a[2].text(), true).map(Value::from)
    }),
    (&["regexReplaceAllLiteral"], 3..=3, |a, run| {
        text::replace_regex(&a[1].text(), regex(&a[0], run)?.regex(), &a[2].text(), false).map(Value::from)
    }),
    // Numbers.
    (&["int"], 1..=1, |a, _| Ok(Value::Int(a[0].int()))),
    (&["float64"], 1..=1, |a, _| Ok(Value::Float(a[0].float()))),
    (&["bytes"], 1..=1, |a, _| Ok(Value::Float(Conversion::Bytes.read(&a[0].text())?))),
    (&["duration", "duration_seconds"], 1..=1, |a, _| Ok(Value::Float(Conversion::Duration.read(&a[0].text())?))),
    (&["add"], 1..=MANY, |a, _| number::whole(a, |a, b| Some(a.wrapping_add(b)))),
    (&["sub"], 2..=2, |a, _| number::whole(a, |a, b| Some(a.wrapping_sub(b)))),
    (&["mul"], 1..=MANY, |a, _| number::whole(a, |a, b| Some(a.wrapping_mul(b)))),
    (&["div"], 2..=2, |a, _| number::whole(a, i64::checked_div)),
    (&["mod"], 2..=2, |a, _| number::whole(a, i64::checked_rem)),
    (&["max"], 1..=MANY, |a, _| number::whole(a, |a, b| Some(a.max(b)))),
    (&["min"], 1..=MANY, |a, _| number::whole(a, |a, b| Some(a.min(b)))),
    (&["addf"], 1..=MANY, |a, _| number::decimal(a, number::add)),
    (&["subf"], 1..=MANY, |a, _| number::decimal(a, |a, b| number::add(a, -b))),
    (&["mulf"], 1..=MANY, |a, _| number::decimal(a, number::multiply)),
    (&["divf"], 1..=MANY, |a, _| number::decimal(a, number::divide)),
    (&["maxf"], 1..=MANY, |a, _| number::decimal(a, |a, b| Some(a.max(b)))),
    (&["minf"], 1..=MANY, |a, _| number::decimal(a, |a, b| Some(a.min(b)))),
    (&["ceil"], 1..=1, |a, _| Ok(Value::Float(a[0].float().ceil()))),
    (&["floor"], 1..=1, |a, _| Ok(Value::Float(a[0].float().floor()))),
    (&["round"], 2..=3, |a, _| {
        Ok(Value::Float(number::round(a[0].float(), a[1].int(), a.get(2).map_or(0.5, Value::float))))
    }),
    // Times.
    (&["date"], 2..=2, |a, _| time::format(time::of(&a[1])?, &a[0].text()).map(Value::from)),
    (&["toDate"], 2..=2, |a, _| Ok(time::parse(&a[1].text(), &a[0].text(), "UTC"))),
    (&["toDateInZone"], 3..=3, |a, _| Ok(time::parse(&a[2].text(), &a[0].text(), &a[1].text()))),
    (&["unixToTime"], 1..=1, |a, _| time::of_epoch(&a[0].text())),
    (&["unixEpoch"], 1..=1, |a, _| Ok(time::of(&a[0])?.as_second().to_string().into())),
    (&["unixEpochMillis"], 1..=1, |a, _| Ok(time::of(&a[0])?.as_millisecond().to_string().into())),
    (&["unixEpochNanos"], 1..=1, |a, _| Ok(time::of(&a[0])?.as_nanosecond().to_string().into())),
];

impl Function {
    pub(crate) fn named(name: &str) -> Option<Function> {
        let named =
            |(row, (names, ..)): (usize, &Row)| Some(Function { name: names.iter().find(|own| **own == name)?, row });
        FUNCTIONS.iter().enumerate().find_map(named)
    }

    pub(crate) fn names() -> impl Iterator<Item = &'static str> + Clone {
        FUNCTIONS.iter().flat_map(|(names, ..)| names.iter().copied())
    }

    /// Whether its first argument is a regular expression.
    pub(crate) fn takes_regex(self) -> bool {
        matches!(self.name, "count" | "regexReplaceAll" | "regexReplaceAllLiteral")
    }

    /// Returns the truth value on which the function short-circuits, if any.
    pub(super) fn decided_by(self) -> Option<bool> {
        match self.name {
            "and" => Some(false),
            "or" => Some(true),
            _ => None,
        }
    }

    pub(super) fn call<'a>(self, arguments: &[Value<'a>], run: &mut Run<'a>) -> Result<Value<'a>> {
        let name = self.name;
        let (_, counts, body) = &FUNCTIONS[self.row];
        if !counts.contains(&arguments.len()) {
            return Err(TemplateError::ArgumentCount { function: name, count: arguments.len() });
        }
        body(arguments, run).map_err(|error| TemplateError::InFunction { function: name, source: Box::new(error) })
    }
}

/// Whether the first value equals any of the others.
fn equal(values: &[Value<'_>]) -> Result<bool> {
    values[1..].iter().try_fold(false, |found, other| Ok(found || values[0].compare(other)? == Some(Ordering::Equal)))
}

fn ordered<'a>(values: &[Value<'_>], holds: fn(Ordering) -> bool) -> Result<Value<'a>> {
    Ok(Value::Bool(values[0].compare(&values[1])?.is_some_and(holds)))
}

fn regex<'a>(value: &Value<'a>, run: &mut Run<'_>) -> Result<Cow<'a, Pattern>> {
    if let Value::Regex(pattern) = value {
        return Ok(Cow::Borrowed(pattern));
    }
    run.spend(REGEX_BYTES_MAX)?;
    Ok(Cow::Owned(crate::logql::re2::compile(&value.text())?))
}
