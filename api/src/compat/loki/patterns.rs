//! `patterns`: groups similar lines and counts them over time.
//!
//! Loki keeps lines apart that differ in a word with few values, such as the name of a disk. A template of the
//! `patterns` pipe is therefore listed as its variants, unless one of its words has many values.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use serde::Serialize;
use serde_json::Number;
use vigil_index::Row;
use vigil_model::common::CommonField;
use vigil_query::common::common_name;
use vigil_query::logql::{DETECTED_LEVEL, Lookup, level_of};
use vigil_query::{Bucket, Collapse, GroupKey, Patterns, Pipe, TIME_FIELD};

use super::args::Args;
use super::cells::{self, key};
use super::groups::{Size, counted};
use super::refused::Refused;
use super::{envelope, optional_query, range_parameters, step_parameter, time};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::{HISTOGRAM_BUCKETS_MAX, LOKI_PATTERNS_MAX};
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

/// Placeholders that the collapse pipe writes; Loki clients expect `ANY` for all of them.
const SIGNS: [&str; 4] = ["<TIME>", "<IP>", "<ID>", "<N>"];
const ANY: &str = "<_>";
/// The values of one word up to which the variants of a template are listed.
const WORD_VALUES_MAX: usize = 15;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/patterns", Need::Read, patterns, |op| {
        op.id("lokiPatterns").summary("Loki: list log patterns");
        op.with(optional_query).with(range_parameters).with(step_parameter);
        op.response(200)
            .json::<AnyObject>()
            .about("Patterns, most frequent first; each sample is a time in seconds and a line count")
            .example(json_text!({
                "status": "success",
                "data": [{ "pattern": "took <_> ms", "level": "info", "samples": [[1769860800, 12]] }]
            }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

#[derive(Serialize)]
struct Pattern {
    pattern: String,
    level: &'static str,
    /// Pairs of time in seconds and line count.
    samples: Vec<(Number, u64)>,
}

/// Line counts by bucket start.
type Counts = BTreeMap<i64, u64>;

/// Returns the most frequent patterns, with each level counted separately.
async fn patterns(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    let width = time::step(&mut args.params, &range)?;
    if range.to.0.saturating_sub(range.from.0) / width > HISTOGRAM_BUCKETS_MAX as i64 {
        let why = format!("makes more than {HISTOGRAM_BUCKETS_MAX} buckets; use a longer step");
        return Err(Failure::parameter("step", why).into());
    }
    let selection = args.selection(range).await?;
    let level = selection.labels.lookup(DETECTED_LEVEL);
    let rows = args.whole(selection.query(pipes(width, &level))).await?.rows;
    Ok(envelope::plain(most_frequent(&rows, &level)))
}

/// Returns the pipes that count lines by time, level, template and collapsed message.
fn pipes(width: i64, level: &Lookup) -> [Pipe; 3] {
    let bucket = Bucket::Time { width, offset: 0 };
    let mut by = vec![GroupKey { field: TIME_FIELD.to_owned(), bucket: Some(bucket) }];
    by.extend(level.columns().map(GroupKey::plain));
    by.push(GroupKey::plain(common_name(CommonField::Message)));
    by.push(GroupKey::plain(Patterns::COLUMN));
    [Pipe::Patterns(Patterns::new(None, None)), Pipe::Collapse(Collapse { at: None, only_if: None }), counted(by, [])]
}

fn most_frequent(rows: &[Row], level: &Lookup) -> Vec<Pattern> {
    let merged = templates_with_many_values(rows);
    let mut found: BTreeMap<(String, &'static str), Counts> = BTreeMap::new();
    for row in rows {
        let message = key(row, CommonField::Message.name());
        let (Some(message), Some(at)) = (message, cells::time(row)) else { continue };
        let level = level_of(level.value(&|field| key(row, field)).unwrap_or_default());
        let template = key(row, Patterns::COLUMN).filter(|template| merged.contains(template));
        let pattern = template.map_or_else(|| pattern(message), str::to_owned);
        *found.entry((pattern, level)).or_default().entry(at).or_default() += Size::of(row).events;
    }
    let mut found: Vec<((String, &'static str), Counts)> = found.into_iter().collect();
    found.sort_by_key(|(_, counts)| std::cmp::Reverse(counts.values().sum::<u64>()));
    found.truncate(LOKI_PATTERNS_MAX);
    let samples = |counts: Counts| counts.into_iter().map(|(at, count)| (time::seconds(at), count)).collect();
    let shown = |((pattern, level), counts): ((String, &'static str), Counts)| Pattern {
        pattern,
        level,
        samples: samples(counts),
    };
    found.into_iter().map(shown).collect()
}

fn templates_with_many_values(rows: &[Row]) -> BTreeSet<&str> {
    let variant = |row| Some((key(row, Patterns::COLUMN)?, key(row, CommonField::Message.name())?));
    let variants: BTreeSet<(&str, &str)> = rows.iter().filter_map(variant).collect();
    let mut words: BTreeMap<(&str, usize), BTreeSet<&str>> = BTreeMap::new();
    let mut found = BTreeSet::new();
    for (template, message) in variants {
        for (position, word) in message.split_whitespace().enumerate() {
            if found.contains(template) {
                break;
            }
            let values = words.entry((template, position)).or_default();
            values.insert(word);
            if values.len() > WORD_VALUES_MAX {
                found.insert(template);
            }
        }
    }
    found
}

/// Replaces placeholders with Loki's and merges consecutive ones.
fn pattern(message: &str) -> String {
    let mut pattern = SIGNS.iter().fold(message.to_owned(), |text, sign| text.replace(sign, ANY));
    let twice = [ANY, ANY].concat();
    while pattern.contains(&twice) {
        pattern = pattern.replace(&twice, ANY);
    }
    pattern.split(' ').map(whole_value).collect::<Vec<_>>().join(" ")
}

/// Treats a logfmt value as varying as a whole: `took=<_>ms` and `took=<_>s` are one pattern.
fn whole_value(word: &str) -> String {
    match word.split_once('=') {
        Some((key, value)) if value.contains(ANY) && !value.contains(['"', '=', ',']) => format!("{key}={ANY}"),
        _ => word.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_have_one_sign() {
        assert_eq!(pattern("GET /<ID>/<N> <N>ms from <IP>:<N><N><N>"), "GET /<_>/<_> <_>ms from <_>:<_>");
        assert_eq!(pattern("took=<N>ms at=a.rs:<N> msg=\"<N> rows\""), "took=<_> at=<_> msg=\"<_> rows\"");
        assert_eq!(pattern("<b>bold</b>"), "<b>bold</b>");
    }
}
