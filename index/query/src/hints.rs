//! Hints about likely mistakes in queries that parse successfully.
//!
//! Hints cover unknown fields and columns, empty time ranges, quoted numbers and dates, units that do not fit a field's
//! name, sentences that contain an operator, levels that are ordered or spelt differently, values that exist in another
//! case or as a substring, and the syntax of other languages.
//!
//! Checks of fields stop at the first pipe that creates columns, except that a `where` right after a leading
//! `unpack_json` or `unpack_logfmt` is checked against the newest 200 events. If events were found, the check of level
//! spellings reads at most 128 KiB.

mod accents;
#[cfg(test)]
mod tests;
mod values;
mod wording;

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use crate::common::levels_in_range;
use crate::error::shown;
use crate::filter::TIME_FIELD;
use crate::other_languages::{Place, wildcard_test, written_here};
use crate::parse::{is_name, parse};
use crate::pipes::{Name, is_pipe};
use crate::{
    Bound, Case, Comparison, Expression, Field, FieldTest, Filter, IpRange, MathFunction, Number, Pipe, Query, Set,
    columns, list_paths, period,
};

/// Lucene's pseudo-field for testing whether a field exists.
const LUCENE_EXISTS: &str = "_exists_";
/// Second arguments of `round` that probably mean a number of decimals.
const DECIMALS: std::ops::RangeInclusive<f64> = 1.0..=4.0;
/// Pipes whose names rarely occur as words in events.
const PLAIN_PIPES: [&str; 3] = ["fields", "sort", "where"];
/// Numbers that probably mean a year.
const YEARS: std::ops::RangeInclusive<f64> = 1970.0..=2100.0;

impl Query {
    /// Returns human-readable hints about parts of the query that probably do not do what the author intends. `text` is
    /// the query's source, or empty. More checks apply if no event was `found`. Most queries get no hints.
    pub fn hints(&self, text: &str, found: bool) -> Vec<String> {
        let mut hints = columns::missing(&self.pipes);
        hints.extend(self.pipes.iter().filter_map(of_round));
        let filters: Vec<&Filter> = self.filters().collect();
        hints.extend(wording::hints(text, &filters, found));
        for filter in filters {
            hints.extend(of_left_out(filter));
            hints.extend(if found {
                None
            } else {
                values::of_operator_word(filter)
                    .or_else(|| values::of_detached_time(filter))
                    .or_else(|| values::of_two_values(filter))
            });
            hints.extend(of_detached_unit(filter));
            hints.extend(if found { None } else { values::of_date_as_text(filter) });
            hints.extend(if found { of_negated_pattern(filter) } else { None });
            each_test(filter, &mut |field, test| {
                hints.extend(if found { None } else { self.of_member(field) });
                let of_bound = values::of_level_order(field, test).or_else(|| values::of_text_bound(field, test));
                let compares_levels = levels_in_range(test).is_some_and(|levels| !levels.is_empty());
                hints.extend(if compares_levels { of_bound } else { of_bound.or_else(|| of_test(field, test)) });
                hints.extend(if found { None } else { of_text(field, test) });
            });
        }
        if !found && let Filter::And(parts) = &self.filter {
            hints.extend(of_times(parts).or_else(|| of_missing_bar(parts)));
        }
        hints
    }

    /// Returns, for each path that is aggregated, a filter for the events that have several values there, and the hint
    /// to give if there are any.
    pub fn list_probes(&self) -> Vec<(Filter, String)> {
        let first = self.pipes.iter().find(|pipe| !matches!(pipe, Pipe::Where(_)));
        let aggregation =
            first.filter(|pipe| matches!(pipe, Pipe::Stats(_) | Pipe::Top(_) | Pipe::Uniq(_) | Pipe::FieldValues(_)));
        let names: BTreeSet<String> = aggregation.into_iter().flat_map(Pipe::reads).collect();
        let probe = |path: String| {
            let has_several = list_paths::may_have(&path)?.and(list_paths::is_list(&path));
            let unroll = format!("| unroll by ({})", Name(&path));
            Some((
                has_several,
                format!(
                    "some events have several `{path}`, which count as one list; for each value, first write {unroll}"
                ),
            ))
        };
        names.into_iter().filter_map(probe).collect()
    }

    /// Returns the first filter and that of each `where`.
    fn filters(&self) -> impl Iterator<Item = &Filter> {
        let later =
            self.pipes.iter().filter_map(|pipe| if let Pipe::Where(filter) = pipe { Some(filter) } else { None });
        [&self.filter].into_iter().chain(later)
    }

    /// `| unpack_json | where request_host:x`: Loki joins the names of nested objects with `_`.
    fn of_member(&self, field: &Field) -> Option<String> {
        let Field::Named(name) = field else { return None };
        let unpacks = self.pipes.iter().any(|pipe| matches!(pipe, Pipe::UnpackJson(_)));
        let is_meant = unpacks && name.trim_matches('_').contains('_') && !name.contains('.');
        is_meant.then(|| format!("nested fields are written with a dot: `{}` for `{name}`", name.replace('_', ".")))
    }
}

/// `!= "health"` without a field, Loki's way to leave out lines that contain a text.
fn of_left_out(filter: &Filter) -> Option<String> {
    match filter {
        Filter::And(parts) => parts.iter().find_map(of_left_out),
        Filter::Not(inner) => match &**inner {
            Filter::Field { field: Field::Any, test: FieldTest::Exact(text) } => {
                let part = Filter::any(FieldTest::Substring(text.clone(), Case::Folded));
                Some(format!(
                    "this excludes events where an entire field equals `{}`; to match part of a field, write NOT {part}",
                    shown(text)
                ))
            }
            _ => None,
        },
        _ => None,
    }
}

/// `size:>1 MB`: the unit is parsed as a separate word.
fn of_detached_unit(filter: &Filter) -> Option<String> {
    match filter {
        Filter::Not(inner) => of_detached_unit(inner),
        Filter::Or(parts) => parts.iter().find_map(of_detached_unit),
        Filter::And(parts) => {
            let here = words(parts).find_map(|(n, unit)| {
                let before = parts[..n].last()?;
                if !unit.chars().all(char::is_alphabetic) {
                    return None;
                }
                let Filter::Field { test: FieldTest::Compare(_, Bound::Number(_)), .. } = before else { return None };
                let one = format!("1{unit}");
                Number::read(&one).or_else(|| Number::duration(&one))?;
                Some(format!("`{unit}` is searched for as a word; for the unit write {before}{unit}"))
            });
            here.or_else(|| parts.iter().find_map(of_detached_unit))
        }
        _ => None,
    }
}

/// `NOT path:"/api/*"` excludes nothing, so having matches does not show that it is right.
fn of_negated_pattern(filter: &Filter) -> Option<String> {
    match filter {
        Filter::And(parts) | Filter::Or(parts) => parts.iter().find_map(of_negated_pattern),
        Filter::Not(inner) => {
            let mut hint = None;
            each_test(inner, &mut |field, test| {
                if let FieldTest::Phrase(text) | FieldTest::CasedPhrase(text) | FieldTest::Exact(text) = test
                    && (text.contains('*')
                        || status_class(text).is_some()
                        || block_function(text).is_some()
                        || values::span(text).is_some())
                {
                    hint = hint.take().or_else(|| of_text(field, test));
                }
            });
            hint
        }
        _ => None,
    }
}

/// Returns the digit of `5xx`.
fn status_class(text: &str) -> Option<char> {
    match text.as_bytes() {
        [digit @ b'1'..=b'5', b'x' | b'X', b'x' | b'X'] => Some(char::from(*digit)),
        _ => None,
    }
}

fn each_test(filter: &Filter, each: &mut dyn FnMut(&Field, &FieldTest)) {
    match filter {
        Filter::Not(inner) => each_test(inner, each),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().for_each(|part| each_test(part, each)),
        Filter::Field { field, test } => each(field, test),
        Filter::All | Filter::Fields { .. } => {}
    }
}

/// Returns a hint for a test that is almost never intended.
fn of_test(field: &Field, test: &FieldTest) -> Option<String> {
    let Field::Named(name) = field else { return None };
    let written = |test| Filter::field(name, test).to_string();
    match test {
        FieldTest::Phrase(word) if word == "in" => {
            Some(format!("`{name}:in` searches for the word `in`; for one of several values write {name}:in(a, b)"))
        }
        FieldTest::Phrase(field) if name == LUCENE_EXISTS => Some(format!(
            "`{name}` is the name of a field here; for events that have `{field}` write {}:*",
            Name(field)
        )),
        FieldTest::In(Set::Values(values)) => {
            let [value] = &values[..] else { return None };
            value.split_once(':').filter(|(field, _)| is_name(field))?;
            Some(format!(
                "`{value}` is read as plain text; for the values that a query finds write {name}:in({value} | fields {name})"
            ))
        }
        FieldTest::Range { low: Some((Bound::Text(low), _)), high: Some((Bound::Text(high), _)) } => {
            if let Some((first, last)) = address(low).zip(address(high)) {
                let range = written(FieldTest::IpRange(IpRange { first, last }));
                return Some(format!("this compares addresses as texts; write {range}"));
            }
            let one_of = written(FieldTest::In(Set::Values(vec![low.clone(), high.clone()])));
            (is_plain_word(low) && is_plain_word(high)).then(|| {
                format!("this matches every string from `{low}` to `{high}`; for one of several values write {one_of}")
            })
        }
        FieldTest::Compare(comparison, Bound::Text(text)) if is_name(text) => {
            let (left, relation, right) = match comparison {
                Comparison::Less => (name, "lt_field", text),
                Comparison::LessOrEqual => (name, "le_field", text),
                Comparison::Greater => (text, "lt_field", name),
                Comparison::GreaterOrEqual => (text, "le_field", name),
            };
            let fields = format!("{}:{relation}({})", Name(left), Name(right));
            Some(format!("`{text}` is read as plain text; to compare two fields write {fields}"))
        }
        FieldTest::Compare(comparison, Bound::Text(text)) => {
            let address = address(text)?;
            let (first, last) = match comparison {
                Comparison::Greater | Comparison::GreaterOrEqual => (address, Ipv4Addr::BROADCAST.to_ipv6_mapped()),
                Comparison::Less | Comparison::LessOrEqual => (Ipv4Addr::UNSPECIFIED.to_ipv6_mapped(), address),
            };
            let range = written(FieldTest::IpRange(IpRange { first, last }));
            Some(format!("this compares addresses as texts; write {range}"))
        }
        _ => None,
    }
}

fn address(text: &str) -> Option<Ipv6Addr> {
    text.parse().ok().map(|address: Ipv4Addr| address.to_ipv6_mapped())
}

/// Whether a text is more likely a value than the end of a range.
fn is_plain_word(text: &str) -> bool {
    text.len() > 2 && text.starts_with(char::is_alphabetic) && text.chars().all(|c| c.is_alphanumeric() || c == '-')
}

/// Returns a hint for an unmatched text whose special characters have a meaning in another language.
fn of_text(field: &Field, test: &FieldTest) -> Option<String> {
    if let Field::Named(name) = field
        && let Some(here) = written_here(Place::Field, name)
    {
        let here = time_compared(test).unwrap_or_else(|| here.to_owned());
        return Some(format!("`{name}` is the name of a field here; write {here}"));
    }
    if let Some(hint) = values::of_signs(field, test) {
        return Some(hint);
    }
    let (text, meant) = match (field, test) {
        (_, FieldTest::Phrase(text) | FieldTest::CasedPhrase(text) | FieldTest::Exact(text)) => match field {
            Field::Named(name) => (text.clone(), value_meant(name, text)?),
            Field::Any => (text.clone(), word_meant(text)?),
        },
        (Field::Named(name), FieldTest::Compare(comparison, Bound::Number(year))) if YEARS.contains(year) => {
            let (sign, month) = match comparison {
                Comparison::Greater => (">", 12),
                Comparison::GreaterOrEqual => (">=", 1),
                Comparison::Less => ("<", 1),
                Comparison::LessOrEqual => ("<=", 12),
            };
            return Some(format!("{year} is a number here; for the year write {}:{sign}{year}-{month:02}", Name(name)));
        }
        _ => return None,
    };
    Some(format!("`{}` is searched for as it is written; write {meant}", shown(&text)))
}

/// Returns the same comparison applied to the event time.
fn time_compared(test: &FieldTest) -> Option<String> {
    let FieldTest::Compare(comparison, bound) = test else { return None };
    let time = match bound {
        Bound::Time(time) => *time,
        Bound::Text(text) => period::read(text)?.start,
        _ => return None,
    };
    Some(Filter::field(TIME_FIELD, FieldTest::Compare(*comparison, Bound::Time(time))).to_string())
}

fn value_meant(name: &str, text: &str) -> Option<String> {
    let written = |test| Some(Filter::field(name, test).to_string());
    if let Some(class) = status_class(text) {
        return Some(format!("{}:[{class}00 TO {class}99]", Name(name)));
    }
    if let Some(function) = block_function(text) {
        return Some(format!("{}:{function}({text})", Name(name)));
    }
    if let Some(plain) = unescaped(text) {
        return written(FieldTest::Phrase(plain));
    }
    // A question mark also occurs in URLs.
    let has_wildcard = text.contains('*') || (text.contains('?') && !text.contains('='));
    match text {
        "null" => written(FieldTest::Empty),
        _ if has_wildcard && text.contains(' ') => written(wildcard_test(&format!("*{text}*"))),
        _ if has_wildcard => written(wildcard_test(text)),
        _ => None,
    }
}

fn word_meant(text: &str) -> Option<String> {
    let fuzzy = text.trim_end_matches(|c: char| c.is_ascii_digit()).strip_suffix('~');
    let written = |test| Some(Filter::any(test).to_string());
    if let Some(here) = written_here(Place::Word, text) {
        return Some(here.to_owned());
    }
    if let Some(plain) = unescaped(text) {
        return written(FieldTest::Phrase(plain));
    }
    match (text.strip_prefix('~'), text.strip_prefix('+'), fuzzy, text.strip_suffix('*')) {
        (Some(pattern), ..) if !pattern.is_empty() => Some(format!("~\"{pattern}\" for a regular expression")),
        (_, Some(word), ..) if !word.is_empty() => Some(format!("{word}, since all words must match anyway")),
        (_, _, Some(word), _) if !word.is_empty() => Some(format!("{word}*, or ~\"…\" for a regular expression")),
        (.., Some(start)) if !start.is_empty() => written(FieldTest::Prefix(start.to_owned())),
        _ => None,
    }
}

/// Returns the function that matches the CIDR block `text`, such as `10.0.0.0/8`, if it is one.
fn block_function(text: &str) -> Option<&'static str> {
    let (base, bits) = text.split_once('/')?;
    bits.parse::<u8>().ok()?;
    Some(if base.parse::<IpAddr>().ok()?.is_ipv4() { "ipv4_range" } else { "ip_range" })
}

/// Removes Lucene-style backslash escapes before punctuation. Returns `None` if there are none.
fn unescaped(text: &str) -> Option<String> {
    let mut plain = String::new();
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        let escapes = c == '\\' && chars.peek().is_some_and(|next| next.is_ascii_punctuation());
        plain.extend(if escapes { chars.next() } else { Some(c) });
    }
    (plain.len() < text.len()).then_some(plain)
}

/// Returns the bare search words of a filter, each with its index.
fn words(parts: &[Filter]) -> impl Iterator<Item = (usize, &str)> {
    parts.iter().enumerate().filter_map(|(n, part)| match part {
        Filter::Field { field: Field::Any, test: FieldTest::Phrase(word) | FieldTest::CasedPhrase(word) } => {
            Some((n, word.as_str()))
        }
        _ => None,
    })
}

/// `error limit 5`, `where status > 499`: a pipe without its `|`.
fn of_missing_bar(parts: &[Filter]) -> Option<String> {
    let is_search = |word: &str| word.eq_ignore_ascii_case("search");
    let (n, pipe) = words(parts).find(|(_, word)| is_pipe(word) || is_search(word))?;
    if n == 0 && (is_search(pipe) || ["where", "filter"].iter().any(|name| name.eq_ignore_ascii_case(pipe))) {
        return Some(format!("`{pipe}` is searched for as a word; a query begins with its filter: leave `{pipe}` out"));
    }
    let rest: Vec<String> = parts[n + 1..].iter().map(ToString::to_string).collect();
    let goes_on = |word: &String| word == "by" || word.parse::<u64>().is_ok();
    if !PLAIN_PIPES.contains(&pipe) && !rest.first().is_some_and(goes_on) {
        return None;
    }
    let piped = format!("| {pipe} {}", rest.join(" "));
    parse(&piped, vigil_model::Timestamp(0)).ok()?;
    Some(format!("`{pipe}` is searched for as a word; a pipe starts with `|`: write {piped}"))
}

/// `last 1h`, or a time of day after a date: words that were meant as part of the time filter.
fn of_times(parts: &[Filter]) -> Option<String> {
    words(parts).find_map(|(n, word)| {
        let next = |after: usize| words(&parts[n..]).find(|(place, _)| *place == after).map_or("", |(_, word)| word);
        if word.eq_ignore_ascii_case("last") {
            let spans = [next(1).to_owned(), format!("{}{}", next(1), next(2))];
            let span = spans.into_iter().find(|span| Number::duration(span).is_some())?;
            return Some(format!("`last` is searched for as a word; write _time:{span}"));
        }
        if !word.contains(':') {
            return None;
        }
        let before = parts[..n].last();
        let day = before.map(Filter::time_range).filter(|range| range.from > crate::TimeRange::ALL.from)?;
        let moment = format!("{}T{word}", day.from.to_string().get(..10)?);
        period::read(&moment)?;
        Some(format!("`{word}` is searched for as a word; write _time:{moment}"))
    })
}

/// `round(x, 2)`, which means two decimals in other languages.
fn of_round(pipe: &Pipe) -> Option<String> {
    let Pipe::Math(steps) = pipe else { return None };
    steps.iter().find_map(|step| {
        let Expression::Call(MathFunction::Round, arguments) = &step.expression else { return None };
        let Some(Expression::Number(decimals)) = arguments.get(1) else { return None };
        (DECIMALS.contains(decimals) && decimals.fract() == 0.0).then(|| {
            let step = format!("{:.*}", *decimals as usize, 0.1_f64.powf(*decimals));
            format!("`round(x, {decimals})` rounds to multiples of {decimals}; for that many decimals, write round(x, {step})")
        })
    })
}
