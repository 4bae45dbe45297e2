//! Hints about values and operators that are parsed as plain text but were probably meant differently.

use std::collections::BTreeMap;

use vigil_model::common::CommonField;
use vigil_model::{Timestamp, roles};

use super::{each_test, words};
use crate::common::levels_in_range;
use crate::error::shown;
use crate::other_languages::{Place, written_here};
use crate::parse::{Parser, is_function, is_name};
use crate::pipes::Name;
use crate::{Bound, Comparison, Field, FieldTest, Filter, GlobPart, Number, Set, read_time};

const CURLY_QUOTES: [char; 5] = ['“', '”', '„', '‘', '’'];

/// `severity:>=warn`: texts compare by their bytes, so `error` is less than `warn`.
pub(super) fn of_level_order(field: &Field, test: &FieldTest) -> Option<String> {
    let Field::Named(name) = field else { return None };
    levels_in_range(test)?;
    let level = CommonField::Level.name();
    let meant = Filter::field(level, test.clone());
    (name != level).then(|| format!("{} is compared alphabetically; to compare by severity, write {meant}", Name(name)))
}

/// `host:web1 host:web2`: both must match, but a field seldom has two values.
pub(super) fn of_two_values(filter: &Filter) -> Option<String> {
    let Filter::And(parts) = filter else { return None };
    let mut seen = BTreeMap::new();
    parts.iter().find_map(|part| {
        let Filter::Field { field: Field::Named(name), test: FieldTest::Phrase(value) | FieldTest::Exact(value) } =
            part
        else {
            return None;
        };
        let other =
            seen.insert(name, value).filter(|other| *other != value && !roles::MESSAGE.contains(&name.as_str()))?;
        let [first, second] = [other, value].map(|text| Filter::any(FieldTest::Phrase(text.clone())));
        Some(format!("`{name}` must have both values here; for one of them write {}:({first} OR {second})", Name(name)))
    })
}

/// Returns the bounds of `400..499` or `500-599`.
pub(super) fn span(text: &str) -> Option<(&str, &str)> {
    let (low, high) = text.split_once("..").or_else(|| text.split_once('-'))?;
    Number::read(low)?.compare(Number::read(high)?)?.is_lt().then_some((low, high))
}

/// `size:>"1mb"`, `sent:>"2026-12-20"`: quotes make a bound a text.
pub(super) fn of_text_bound(field: &Field, test: &FieldTest) -> Option<String> {
    let Field::Named(name) = field else { return None };
    // `@timestamp` and levels have hints of their own.
    if written_here(Place::Field, name).is_some() || levels_in_range(test).is_some() {
        return None;
    }
    let (text, sign) = match test {
        FieldTest::Compare(Comparison::Less, Bound::Text(text)) => (text, Some("<")),
        FieldTest::Compare(Comparison::LessOrEqual, Bound::Text(text)) => (text, Some("<=")),
        FieldTest::Compare(Comparison::Greater, Bound::Text(text)) => (text, Some(">")),
        FieldTest::Compare(Comparison::GreaterOrEqual, Bound::Text(text)) => (text, Some(">=")),
        FieldTest::Range { low: Some((Bound::Text(text), _)), .. }
        | FieldTest::Range { high: Some((Bound::Text(text), _)), .. } => (text, None),
        _ => return None,
    };
    let is_time = read_time(text).is_some() || Parser::new("", Timestamp(0)).relative(text).is_some();
    let plain = text.replace(' ', if is_time { "T" } else { "" });
    // A quoted `1.2` is the way to compare versions.
    let is_version = plain.contains('.') && plain.parse::<f64>().is_ok();
    if !is_time && (is_version || Number::read(&plain).is_none()) {
        return None;
    }
    let form = sign.map_or_else(|| format!("{plain} without quotes"), |sign| format!("{}:{sign}{plain}", Name(name)));
    let kind = if is_time { "times" } else { "numbers" };
    Some(format!("`{}` is compared as text here; to compare {kind} write {form}", shown(text)))
}

/// `sent:"2026-12-20"`, `sent:=2026-12-20`: only an unquoted date is also matched as a time.
pub(super) fn of_date_as_text(filter: &Filter) -> Option<String> {
    let mut hint = None;
    let mut has_times = false;
    each_test(filter, &mut |field, test| {
        let Field::Named(name) = field else { return };
        let text = match test {
            FieldTest::Phrase(text) | FieldTest::Exact(text) => Some(text),
            FieldTest::In(Set::Values(texts)) => texts.first(),
            FieldTest::Range { low: Some((Bound::Time(_), _)), .. } if name != crate::TIME_FIELD => {
                has_times = true;
                None
            }
            _ => None,
        };
        if hint.is_none()
            && let Some(text) = text
            && read_time(text).is_some()
        {
            let form = format!("{}:{}", Name(name), text.replace(' ', "T"));
            hint = Some(format!("`{text}` is searched for as text here; for the times within it write {form}"));
        }
    });
    if has_times { None } else { hint }
}

/// `sent:>2026-12-20 09:15`: the time of day is parsed as a separate word.
pub(super) fn of_detached_time(filter: &Filter) -> Option<String> {
    let Filter::And(parts) = filter else { return None };
    words(parts).find_map(|(n, word)| {
        let Filter::Field { field: Field::Named(name), test: FieldTest::Compare(_, Bound::Time(_)) } =
            parts[..n].last()?
        else {
            return None;
        };
        let moment = format!("2026-08-01T{word}");
        (name != crate::TIME_FIELD && word.contains(':') && read_time(&moment).is_some())
            .then(|| format!("`{word}` is searched for as a word; write a T between date and time: {moment}"))
    })
}

/// Returns a hint for characters that are special in another language, or that a word processor or an escape sequence
/// has altered.
pub(super) fn of_signs(field: &Field, test: &FieldTest) -> Option<String> {
    let name = if let Field::Named(name) = field { Name(name).to_string() } else { "*".to_owned() };
    let text = match test {
        FieldTest::Like(glob, _) if matches!(glob.parts(), [GlobPart::Text(text)] if text.contains('%')) => {
            return Some(format!("`%` is not a wildcard; write {name}:like({:?})", glob.to_string().replace('%', "*")));
        }
        FieldTest::Regex(pattern) => {
            let start = pattern.text().strip_prefix("^(?:")?.strip_suffix("*)$")?;
            let is_plain = start.chars().all(|c| c.is_alphanumeric() || "_-/".contains(c));
            return is_plain.then(|| format!("`*` repeats the character before it; write .* for any text: {start}.*"));
        }
        FieldTest::Exact(text) if text.starts_with(['<', '>']) && Number::read(&text[1..]).is_some() => {
            return Some(format!("`{text}` is read as plain text; write {name}:{}={}", &text[..1], &text[1..]));
        }
        FieldTest::Phrase(text) | FieldTest::Exact(text) => text,
        _ => return None,
    };
    if text.starts_with(CURLY_QUOTES) {
        return Some(format!("curly quotes are not supported; write \"{}\"", shown(text.trim_matches(CURLY_QUOTES))));
    }
    if text.contains([':', '\\']) && text.contains(['\n', '\r', '\t']) {
        let raw = text.replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t");
        return Some(format!(
            "between quotes \\n, \\r and \\t are control characters; for a path write `{}`",
            shown(&raw)
        ));
    }
    let (low, high) = span(text)?;
    Some(format!("`{}` is not a range; write {name}:[{low} TO {high}]", shown(text)))
}

/// `host like "web%"`, `user is null`, `host:contains_any (a)`: an operator that is searched for as a word.
pub(super) fn of_operator_word(filter: &Filter) -> Option<String> {
    let Filter::And(parts) = filter else { return None };
    let all: Vec<(usize, &str)> = words(parts).collect();
    let at = |place: usize| all.binary_search_by_key(&place, |(n, _)| *n).ok().map(|found| all[found].1);
    parts.iter().enumerate().find_map(|(n, part)| {
        let Filter::Field { field, test: FieldTest::Phrase(word) } = part else { return None };
        let is_last = n + 1 == parts.len();
        let form = match field {
            // `in` has a hint of its own.
            Field::Named(name) if word.len() > 2 && is_function(word) && !is_last => {
                format!("{}:{word}(…) without a space", Name(name))
            }
            Field::Named(name) if word == "not" && at(n + 1) == Some("in") => format!("NOT {}:in(a, b)", Name(name)),
            Field::Named(name) if at(n + 1).is_some_and(|next| next.eq_ignore_ascii_case("to")) => {
                let high = at(n + 2).filter(|high| Number::read(word).and(Number::read(high)).is_some())?;
                return Some(format!("a range needs brackets; write {}:[{word} TO {high}]", Name(name)));
            }
            Field::Named(_) => return None,
            Field::Any => {
                let name = at(n.checked_sub(1)?).filter(|name| is_name(name))?;
                match (word.to_ascii_lowercase().as_str(), at(n + 1)) {
                    ("like", Some(value)) => format!("{name}:like({:?})", value.replace('%', "*")),
                    ("contains", Some(value)) => format!("{name}:*{value:?}*"),
                    ("between", Some(value)) => format!("{name}:[{value} TO {}]", at(n + 2)?),
                    ("is", Some(value)) if ["null", "empty"].contains(&value.to_ascii_lowercase().as_str()) => {
                        format!("{name}:\"\"")
                    }
                    ("exists", None) => format!("{name}:*"),
                    _ => return None,
                }
            }
        };
        Some(format!("`{word}` is searched for as a word; write {form}"))
    })
}
