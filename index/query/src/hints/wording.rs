//! Hints that need the query's source text, because the tree does not distinguish `not` from `-`, or `1s` from
//! 1000000000.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Timestamp, roles};

use super::each_test;
use crate::error::shown;
use crate::parse::{Parser, ends_value, is_keyword, is_name};
use crate::{Bound, Field, FieldTest, Filter, Number, Pipe, Query};

/// The placeholder token for any quoted text.
const QUOTED: &str = "\"\"";
/// Minimum number of words for an `or` between them to be taken as part of a sentence.
const SENTENCE_WORDS_MIN: usize = 4;

/// Returns hints for `filters`, which were parsed from the query `text`.
pub(super) fn hints(text: &str, filters: &[&Filter], found: bool) -> Vec<String> {
    let tokens = tokens(text);
    let mut hints: Vec<String> =
        [of_sentence(&tokens, filters), of_capitalised_operator(&tokens, found), of_arithmetic(&tokens)]
            .into_iter()
            .flatten()
            .collect();
    let units = with_units(&tokens);
    if units.is_empty() {
        return hints;
    }
    for filter in filters {
        each_test(filter, &mut |field, test| hints.extend(of_unit(field, test, &units, found)));
    }
    hints
}

impl Query {
    /// Returns the fields that its filters compare with a number other than zero.
    pub fn compared_fields(&self) -> Vec<String> {
        let mut names = BTreeSet::new();
        self.each_comparison(&mut |name, _| _ = names.insert(name.to_owned()));
        names.into_iter().collect()
    }

    /// Returns a hint wherever a number with a unit is compared with a plain one. `samples` has a value of each field.
    pub fn unit_hints(&self, text: &str, samples: &BTreeMap<String, String>) -> Vec<String> {
        let units = with_units(&text.split(ends_value).collect::<Vec<_>>());
        let mut hints = Vec::new();
        self.each_comparison(&mut |name, test| match samples.get(name).filter(|_| !text.is_empty()) {
            Some(sample) if sample.parse::<f64>().is_ok() => {
                hints.extend(of_unit(&Field::Named(name.to_owned()), test, &units, false))
            }
            Some(sample) => hints.extend(of_missing_unit(name, test, &units, sample)),
            None => {}
        });
        hints
    }

    fn each_comparison(&self, each: &mut dyn FnMut(&str, &FieldTest)) {
        let stats = self.pipes.iter().filter_map(|pipe| if let Pipe::Stats(stats) = pipe { Some(stats) } else { None });
        let conditions = stats.flat_map(|stats| &stats.functions).filter_map(|stat| stat.only_if.as_ref());
        for filter in self.filters().chain(conditions) {
            each_test(filter, &mut |field, test| {
                if let (Field::Named(name), FieldTest::Compare(..) | FieldTest::Range { .. }) = (field, test)
                    && numbers(&mut test.clone()).iter().any(|number| **number != 0.0)
                {
                    each(name, test);
                }
            });
        }
    }
}

/// `latency:>100` on values such as `20ms`.
fn of_missing_unit(name: &str, test: &FieldTest, units: &BTreeMap<u64, &str>, sample: &str) -> Option<String> {
    Number::read(sample)?;
    let is_plain = |number: &f64| *number != 0.0 && !units.contains_key(&number.to_bits());
    let plain = numbers(&mut test.clone()).into_iter().map(|number| *number).find(is_plain)?;
    let unit = &sample[sample.trim_end_matches(char::is_alphabetic).len()..];
    let base = if Number::duration(sample).is_some() { "nanoseconds" } else { "bytes" };
    Some(format!(
        "`{name}` has values such as {}, with which {plain} is compared as {base}; write a unit, as in {plain}{unit}",
        shown(sample)
    ))
}

/// Splits the first filter and each `where` into words and punctuation.
fn tokens(text: &str) -> Vec<&str> {
    let mut parser = Parser::new(text, Timestamp(0));
    let mut tokens = Vec::new();
    let mut in_filter = true;
    loop {
        parser.skip_space();
        let start = parser.at;
        let Ok(quoted) = parser.quoted() else { return tokens };
        if quoted.is_none() && parser.run(ends_value).is_empty() {
            parser.at = parser.here().end;
        }
        let token = if quoted.is_some() { QUOTED } else { &text[start..parser.at] };
        match token {
            "" => return tokens,
            "|" => {
                tokens.push(token);
                parser.skip_space();
                let pipe = parser.run(ends_value);
                in_filter = ["where", "filter"].iter().any(|name| name.eq_ignore_ascii_case(pipe));
            }
            _ if in_filter => tokens.push(token),
            _ => {}
        }
    }
}

/// The word that a token searches for in any field, or in the message.
fn word(token: &str) -> Option<&str> {
    let text = token.split_once(':').filter(|(name, _)| roles::MESSAGE.contains(name)).map_or(token, |(_, text)| text);
    let is_plain = text.chars().all(|c| c.is_alphanumeric() || "_'.-".contains(c));
    (is_plain && text.starts_with(char::is_alphanumeric) && !["AND", "OR"].contains(&text)).then_some(text)
}

/// `user not found`, `no such file or directory`, `user is not null`: plain words of which one is an operator.
fn of_sentence(tokens: &[&str], filters: &[&Filter]) -> Option<String> {
    let mut left_out = BTreeSet::new();
    filters.iter().for_each(|filter| words_left_out(filter, &mut left_out));
    tokens.split(|token| word(token).is_none() || *token == "and").find_map(|run| {
        let words: Vec<&str> = run.iter().filter_map(|token| word(token)).collect();
        let is = |word: &str, wanted: &str| word.eq_ignore_ascii_case(wanted);
        let is_not_null = |four: &&[&str]| is(four[1], "is") && is(four[2], "not") && is(four[3], "null");
        if let Some(four) = words.windows(4).find(is_not_null) {
            return Some(format!("`is` and `null` are words here; for events that have the field write {}:*", four[0]));
        }
        let negated = (1..words.len())
            .find(|n| words[n - 1] == "not" && left_out.contains(words[*n]) && (*n == 1 || words[n - 2] != "or"));
        let effect = match (negated, &words.iter().filter(|word| is_keyword(word)).collect::<Vec<_>>()[..]) {
            (Some(n), _) => format!("`not` leaves out events with `{}`", shown(words[n])),
            (None, &[&"or"]) if words.len() >= SENTENCE_WORDS_MIN => "`or` is an operator here".to_owned(),
            _ => return None,
        };
        Some(format!("{effect}; to search for the whole text write \"{}\"", shown(&words.join(" "))))
    })
}

fn words_left_out<'f>(filter: &'f Filter, words: &mut BTreeSet<&'f str>) {
    match filter {
        Filter::And(parts) | Filter::Or(parts) => parts.iter().for_each(|part| words_left_out(part, words)),
        Filter::Not(inner) => {
            words.extend(super::words(std::slice::from_ref(inner)).map(|(_, word)| word));
        }
        Filter::All | Filter::Field { .. } | Filter::Fields { .. } => {}
    }
}

/// `error Or timeout`. If events were found, it is more likely text such as `404 Not Found`, unless a field test
/// follows.
fn of_capitalised_operator(tokens: &[&str], found: bool) -> Option<String> {
    tokens.windows(2).find_map(|pair| {
        let operator = ["AND", "OR", "NOT"].into_iter().find(|operator| operator.eq_ignore_ascii_case(pair[0]))?;
        let is_meant = !is_keyword(pair[0]) && pair[1] != "|" && (!found || pair[1].contains([':', '(']));
        is_meant.then(|| format!("`{}` is searched for as a word; for the operator write {operator}", pair[0]))
    })
}

/// `end - start > 5`, which is `end AND NOT start:>5`.
fn of_arithmetic(tokens: &[&str]) -> Option<String> {
    tokens.windows(4).enumerate().find_map(|(n, four)| {
        let &[left, sign @ ("+" | "-" | "*" | "/" | "%"), right, comparison] = four else { return None };
        if !(is_name(left) && !is_keyword(left) && comparison.starts_with(['<', '>'])) {
            return None;
        }
        let bound = if comparison.ends_with(['<', '>', '=']) { tokens.get(n + 4).unwrap_or(&"") } else { &"" };
        Some(format!(
            "a filter cannot do arithmetic; write | math {left} {sign} {right} as x | where x:{comparison}{bound}"
        ))
    })
}

/// Returns the numbers that are written with a unit, keyed by the bits of their value.
fn with_units<'t>(tokens: &[&'t str]) -> BTreeMap<u64, &'t str> {
    let values = tokens.iter().filter_map(|token| token.rsplit([':', '<', '>', '=']).next());
    let with_unit = values.filter(|text| text.ends_with(char::is_alphabetic));
    with_unit.filter_map(|text| Some((Number::read(text)?.to_f64().to_bits(), text))).collect()
}

/// `duration_ms:>1s`: plain numbers in a field are interpreted as nanoseconds or bytes.
fn of_unit(field: &Field, test: &FieldTest, units: &BTreeMap<u64, &str>, found: bool) -> Option<String> {
    let Field::Named(name) = field else { return None };
    let written = numbers(&mut test.clone()).into_iter().find_map(|number| units.get(&number.to_bits()))?;
    let is_duration = Number::duration(written).is_some();
    let scale = |unit: &str| {
        let one = format!("1{unit}");
        let number = if Number::duration(&one).is_some() == is_duration { Number::read(&one) } else { None };
        number.map(Number::to_f64)
    };
    let named = unit_in_name(name).filter(|unit| scale(unit).is_some());
    let unit = named.or_else(|| (is_duration && !found).then(|| "ms".to_owned()))?;
    let scale = scale(&unit).filter(|scale| *scale > 1.0)?;
    let mut meant = test.clone();
    numbers(&mut meant).into_iter().for_each(|number| *number /= scale);
    let base = if is_duration { "nanoseconds" } else { "bytes" };
    let meant = Filter::field(name, meant);
    Some(format!("`{written}` is compared with plain numbers as {base}; if `{name}` counts {unit}, write {meant}"))
}

/// Returns the numeric bounds of a test.
fn numbers(test: &mut FieldTest) -> Vec<&mut f64> {
    let bounds = match test {
        FieldTest::Compare(_, bound) => vec![bound],
        FieldTest::Range { low, high } => low.iter_mut().chain(high).map(|(bound, _)| bound).collect(),
        _ => Vec::new(),
    };
    bounds.into_iter().filter_map(|bound| if let Bound::Number(number) = bound { Some(number) } else { None }).collect()
}

/// Returns the last word of `took_ms` or `tookMs` in lower case, if it may be a unit.
fn unit_in_name(name: &str) -> Option<String> {
    let last = name.rsplit(['_', '.', '-']).next()?;
    let hump =
        last.char_indices().zip(last.chars().skip(1)).filter(|((_, c), next)| c.is_lowercase() && next.is_uppercase());
    let unit = hump.last().map_or(last, |((at, c), _)| &last[at + c.len_utf8()..]).to_lowercase();
    (unit.chars().all(char::is_alphabetic) && (unit.len() > 1 || unit == "s")).then_some(unit)
}
