//! Parses a Sigma `correlation` section.

use std::collections::BTreeMap;

use vigil_model::tree::{Content, Entry, Node, Place};

use super::tree::{Result, fail, flag, get, map, need, text, texts};
use crate::correlate::{CorrelateError, bounded};
use crate::{Comparison, Condition, Correlate};

/// A parsed correlation whose rule references are not resolved yet.
pub(super) struct Correlated {
    /// Ids or names, with their positions.
    pub(super) rules: Vec<(String, Place)>,
    pub(super) test: Correlate,
    pub(super) group_by: Vec<String>,
    pub(super) aliases: BTreeMap<String, BTreeMap<String, String>>,
    pub(super) span: i64,
    /// Whether the referenced rules also open incidents on their own.
    pub(super) generate: bool,
}

impl Correlated {
    pub(super) fn of(section: &Node, document: &[Entry]) -> Result<Correlated> {
        let entries = map(section, "`correlation`")?;
        let rules = need(entries, "rules", section.at)?;
        let span = need(entries, "timespan", section.at)?;
        let generate = get(entries, "generate").or_else(|| get(document, "generate"));
        let named = named(rules)?;
        let test = test_of(section, entries)?;
        let nanos = timespan(span)?;
        // A correlation that cannot be evaluated must not silence its rules.
        bounded(named.len(), nanos, &test).or_else(|error| {
            let at = if error == CorrelateError::Span { span.at } else { section.at };
            fail(at, format!("this correlation cannot be evaluated: {error}"))
        })?;
        Ok(Correlated {
            rules: named,
            test,
            group_by: match get(entries, "group-by") {
                Some(node) => texts(node, "`group-by`")?.into_iter().map(str::to_owned).collect(),
                None => Vec::new(),
            },
            aliases: get(entries, "aliases").map_or(Ok(BTreeMap::new()), aliases)?,
            span: nanos,
            generate: generate.map_or(Ok(false), |node| flag(node, "`generate`"))?,
        })
    }
}

/// Parses a list of rule ids or names, with their positions.
pub(super) fn named(node: &Node) -> Result<Vec<(String, Place)>> {
    let places = match &node.content {
        Content::List(items) => items.iter().map(|item| item.at).collect(),
        _ => vec![node.at],
    };
    let names: Vec<(String, Place)> = texts(node, "`rules`")?.into_iter().map(str::to_owned).zip(places).collect();
    if names.is_empty() { fail(node.at, "`rules` is empty: name one") } else { Ok(names) }
}

fn aliases(node: &Node) -> Result<BTreeMap<String, BTreeMap<String, String>>> {
    let of_rule = |entry: &Entry| Ok((entry.key.clone(), text(&entry.value, "the field of an alias")?.to_owned()));
    let alias = |entry: &Entry| {
        let rules = map(&entry.value, "an alias")?.iter().map(of_rule).collect::<Result<_>>()?;
        Ok((entry.key.clone(), rules))
    };
    map(node, "`aliases`")?.iter().map(alias).collect()
}

/// Parses a timespan such as `5m` into nanoseconds.
fn timespan(node: &Node) -> Result<i64> {
    let text = text(node, "`timespan`")?;
    let seconds = match text.chars().next_back() {
        Some('s') => 1,
        Some('m') => 60,
        Some('h') => 3_600,
        Some('d') => 86_400,
        _ => 0,
    };
    let count = text.get(..text.len().saturating_sub(1)).and_then(|digits| digits.parse::<i64>().ok());
    let nanos = count.and_then(|count| count.checked_mul(seconds * 1_000_000_000)).filter(|nanos| *nanos > 0);
    nanos.map_or_else(|| fail(node.at, format!("`{text}` is not a valid timespan: write 30s, 5m, 2h or 1d")), Ok)
}

fn test_of(section: &Node, entries: &[Entry]) -> Result<Correlate> {
    let kind = need(entries, "type", section.at)?;
    let parsed = get(entries, "condition").map(ParsedCondition::of).transpose()?;
    let needed = || match &parsed {
        Some(parsed) if !parsed.condition.0.is_empty() => Ok(parsed),
        _ => fail(section.at, "`condition` is missing: write `gte: 10` under it"),
    };
    let field = || needed()?.field(section.at);
    Ok(match text(kind, "`type`")? {
        "event_count" => Correlate::EventCount(needed()?.condition.clone()),
        "value_count" => match needed()?.fields.clone() {
            fields if fields.is_empty() => return fail(section.at, "`condition` must name a `field`"),
            fields => Correlate::ValueCount(fields, needed()?.condition.clone()),
        },
        "value_sum" => Correlate::ValueSum(field()?, needed()?.condition.clone()),
        "value_avg" => Correlate::ValueAverage(field()?, needed()?.condition.clone()),
        "value_percentile" => match needed()?.percentile {
            Some(percentile) => Correlate::ValuePercentile(field()?, percentile, needed()?.condition.clone()),
            None => return fail(section.at, "`condition` must name a `percentile`, from 0 to 100"),
        },
        "temporal" => {
            Correlate::Temporal(parsed.map(|parsed| parsed.condition).filter(|condition| !condition.0.is_empty()))
        }
        "temporal_ordered" => {
            Correlate::Ordered(parsed.map(|parsed| parsed.condition).filter(|condition| !condition.0.is_empty()))
        }
        other => return fail(kind.at, format!("`{other}` is not a correlation type; expected one of {TYPES}")),
    })
}

const TYPES: &str = "event_count, value_count, value_sum, value_avg, value_percentile, temporal and temporal_ordered";

/// The parsed `condition` of a correlation.
#[derive(Default)]
struct ParsedCondition {
    condition: Condition,
    fields: Vec<String>,
    percentile: Option<f64>,
}

impl ParsedCondition {
    fn of(node: &Node) -> Result<ParsedCondition> {
        let mut parsed = ParsedCondition::default();
        for entry in map(node, "the `condition` of a correlation")? {
            let value = &entry.value;
            let comparison = match entry.key.as_str() {
                "field" => {
                    parsed.fields = texts(value, "`field`")?.into_iter().map(str::to_owned).collect();
                    continue;
                }
                "percentile" => {
                    parsed.percentile = Some(number(value)?).filter(|number| (0.0..=100.0).contains(number));
                    continue;
                }
                "eq" => Comparison::Equal,
                "neq" => Comparison::NotEqual,
                "lt" => Comparison::Less,
                "lte" => Comparison::LessOrEqual,
                "gt" => Comparison::Greater,
                "gte" => Comparison::GreaterOrEqual,
                other => {
                    return fail(
                        entry.at,
                        format!("`{other}` is not a comparison; expected one of eq, neq, lt, lte, gt, gte"),
                    );
                }
            };
            parsed.condition.0.push((comparison, number(value)?));
        }
        Ok(parsed)
    }

    fn field(&self, at: Place) -> Result<String> {
        match self.fields.as_slice() {
            [field] => Ok(field.clone()),
            _ => fail(at, "`condition` must name one `field`"),
        }
    }
}

fn number(node: &Node) -> Result<f64> {
    let text = text(node, "a number")?;
    let number = text.parse().ok().filter(|number: &f64| number.is_finite());
    number.map_or_else(|| fail(node.at, format!("`{text}` is not a number")), Ok)
}
