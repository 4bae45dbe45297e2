//! The values that a correlation reads from an event: its group, and what is counted or summed.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{GroupKey, Hash};
use vigil_query::common::numeric_name;
use vigil_query::{Fields, Number};

use crate::limits::FINDING_ASPECTS_MAX;
use crate::{Correlate, Correlation, Rule, RuleKind};

/// Identifies an [`Aspect`] by the fields it reads. Correlations that read the same fields share it, and earlier
/// findings stay usable after an edit that keeps the fields.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct AspectKey(pub [u8; 8]);

/// The fields that a correlation reads from the events of one rule.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Aspect {
    pub key: AspectKey,
    group: Vec<String>,
    measure: Option<Measured>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Measured {
    Values(Vec<String>),
    Number(String),
}

/// The values of one event for an [`Aspect`].
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
pub struct Facts {
    /// The event's group.
    pub group: GroupKey,
    /// The value to count or sum.
    pub measure: Measure,
}

/// A value that a correlation counts or sums.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
pub enum Measure {
    /// The event lacks the field, or none is needed.
    Nothing,
    /// Hash of the values, for distinct counts.
    Value([u8; 16]),
    /// A finite number.
    Number(f64),
}

impl Aspect {
    /// Returns the aspect that `correlation` reads from the events of the rule `found`. `through` is the rule it
    /// references: `found` itself, or a correlation over `found`.
    pub(crate) fn new(correlation: &Correlation, found: &str, through: &str) -> Aspect {
        let called = |field: &String| {
            let names = correlation.aliases.get(field);
            let name = names.and_then(|names| names.get(through).or_else(|| names.get(found)));
            name.unwrap_or(field).clone()
        };
        let group: Vec<String> = correlation.group_by.iter().map(called).collect();
        let measure = match &correlation.test {
            Correlate::ValueCount(fields, _) => Some(Measured::Values(fields.iter().map(called).collect())),
            Correlate::ValueSum(field, _)
            | Correlate::ValueAverage(field, _)
            | Correlate::ValuePercentile(field, _, _) => Some(Measured::Number(called(field))),
            Correlate::EventCount(_) | Correlate::Temporal(_) | Correlate::Ordered(_) => None,
        };
        Aspect { key: key(&group, measure.as_ref()), group, measure }
    }

    /// Returns `None` if the event has none of the grouping fields: such events have nothing in common.
    pub(crate) fn facts(&self, event: &dyn Fields) -> Option<Facts> {
        let values: Vec<Option<String>> = self.group.iter().map(|name| text(event, name)).collect();
        if !values.is_empty() && values.iter().all(Option::is_none) {
            return None;
        }
        let group = GroupKey::of(values.iter().map(|value| value.as_deref().unwrap_or_default()));
        Some(Facts { group, measure: self.measure.as_ref().map_or(Measure::Nothing, |measured| measured.of(event)) })
    }
}

impl Measured {
    fn of(&self, event: &dyn Fields) -> Measure {
        match self {
            Measured::Values(names) => {
                let values: Option<Vec<String>> = names.iter().map(|name| text(event, name)).collect();
                values.map_or(Measure::Nothing, |values| {
                    Measure::Value(GroupKey::of(values.iter().map(String::as_str)).0)
                })
            }
            Measured::Number(name) => {
                let number = event.resolve(numeric_name(name)).and_then(|value| Number::of(&value));
                number.and_then(|number| Measure::number(number.to_f64())).unwrap_or(Measure::Nothing)
            }
        }
    }
}

impl Measure {
    /// Returns `None` for a non-finite number. Normalizes negative zero.
    pub(crate) fn number(number: f64) -> Option<Measure> {
        number.is_finite().then_some(Measure::Number(number + 0.0))
    }
}

/// Returns the text of a field, or `None` if it is missing or empty.
fn text(event: &dyn Fields, name: &str) -> Option<String> {
    event.value(name).map(|value| value.to_string()).filter(|text| !text.is_empty())
}

fn key(group: &[String], measure: Option<&Measured>) -> AspectKey {
    let (kind, measured) = match measure {
        None => (0, &[][..]),
        Some(Measured::Values(names)) => (1, &names[..]),
        Some(Measured::Number(name)) => (2, std::slice::from_ref(name)),
    };
    let names = |names: &[String]| GroupKey::of(names.iter().map(String::as_str)).0;
    let hash = Hash::of("vigil aspect v1", &[&names(group)[..], &names(measured)[..], &[kind]].concat());
    AspectKey(std::array::from_fn(|place| hash.0[place]))
}

/// The aspects that the active correlations need, by rule.
#[derive(Clone, Default, Debug)]
pub struct Aspects {
    by_rule: BTreeMap<String, Vec<Aspect>>,
}

impl Aspects {
    /// Collects the aspects of all active rules, at most [`FINDING_ASPECTS_MAX`] per rule.
    pub fn new(rules: &[Rule]) -> Aspects {
        let by_id: BTreeMap<&str, &Rule> = rules.iter().map(|rule| (rule.id.as_str(), rule)).collect();
        let mut wanted: BTreeMap<String, BTreeSet<Aspect>> = BTreeMap::new();
        for rule in rules {
            let RuleKind::Correlation(correlation) = &rule.kind else { continue };
            for through in &correlation.rules {
                for found in underlying_matches(through, &by_id) {
                    wanted.entry(found.to_owned()).or_default().insert(Aspect::new(correlation, found, through));
                }
            }
        }
        let bounded = |aspects: BTreeSet<Aspect>| aspects.into_iter().take(FINDING_ASPECTS_MAX).collect();
        Aspects { by_rule: wanted.into_iter().map(|(rule, aspects)| (rule, bounded(aspects))).collect() }
    }

    /// Returns the aspects of one rule.
    pub fn of_rule(&self, rule: &str) -> &[Aspect] {
        self.by_rule.get(rule).map_or(&[], Vec::as_slice)
    }
}

/// Returns the single-event rules that feed `rule`: the rule itself, or those it references through any number of
/// correlations.
pub(crate) fn underlying_matches<'a>(rule: &'a str, by_id: &BTreeMap<&'a str, &'a Rule>) -> BTreeSet<&'a str> {
    let mut found = BTreeSet::new();
    let mut met = BTreeSet::new();
    let mut open = vec![rule];
    while let Some(id) = open.pop() {
        match by_id.get(id).map(|rule| &rule.kind) {
            Some(RuleKind::Match(_)) => {
                found.insert(id);
            }
            Some(RuleKind::Correlation(correlation)) if met.insert(id) => {
                open.extend(correlation.rules.iter().map(String::as_str));
            }
            _ => {}
        }
    }
    found
}
