//! Compiles the active rules into plans: which rule feeds which, and what is evaluated for each group.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::Severity;

use crate::finding::{Aspect, AspectKey, Aspects, Facts, underlying_matches};
use crate::limits::{
    CORRELATED_STRETCH_MAX, CORRELATION_RULES_MAX, CORRELATION_SPAN_MAX_MS, EPISODE_LASTS_MS, MATCH_STRETCH_MAX,
    MATCH_STRETCH_MS,
};
use crate::{Comparison, Correlate, Correlation, Finding, Rule, RuleKind};

const MILLISECOND: i64 = 1_000_000;

/// Reason why a correlation cannot be evaluated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CorrelateError {
    /// It refers to a rule that is not active.
    #[error("it refers to the rule `{0}`, which is not active: activate that rule, or remove it from `rules`")]
    Unknown(String),
    /// It refers to a rule that produces no findings.
    #[error("it refers to `{0}`, which counts in windows: name rules for single events, or correlations")]
    Window(String),
    /// It refers to itself, directly or indirectly.
    #[error("it refers to itself through `{0}`: remove one of the two from the other's `rules`")]
    Circle(String),
    /// It refers to no rule, or to too many.
    #[error("it refers to {0} rules: name 1 to {CORRELATION_RULES_MAX}")]
    Rules(usize),
    /// The span is zero or too long.
    #[error("its timespan must be greater than 0 and at most {} days", CORRELATION_SPAN_MAX_MS / 86_400_000)]
    Span,
    /// It requires more events than are stored.
    #[error("it requires more than {CORRELATED_STRETCH_MAX} events in its span: use a rule that counts in windows")]
    Count,
    /// Too many correlations read different fields from the events of one rule.
    #[error("too many correlations look at `{0}` in different ways: group some of them by the same fields")]
    Aspects(String),
}

/// What is evaluated on the findings of a group.
#[derive(Debug)]
pub(super) struct Plan {
    pub(super) rule: String,
    pub(super) title: String,
    pub(super) severity: Severity,
    pub(super) kind: Kind,
}

/// How the findings of a group form episodes.
#[derive(Debug)]
pub(super) enum Kind {
    /// One episode per aligned interval of this many nanoseconds.
    Aligned(i64),
    /// Episodes consist of the sliding windows that satisfy a test.
    Sliding(Sliding),
}

/// A compiled correlation.
#[derive(Debug)]
pub(super) struct Sliding {
    pub(super) test: Correlate,
    /// Number of rules that it refers to.
    pub(super) rules: usize,
    pub(super) span: i64,
    /// Whether other correlations refer to it.
    pub(super) watched: bool,
    /// Whether it refers to other correlations.
    pub(super) outer: bool,
}

/// A destination of a finding.
#[derive(Debug, Clone, Copy)]
pub(super) struct Feed {
    pub(super) plan: usize,
    /// Index of the finding's rule among the plan's rules.
    pub(super) place: usize,
    /// The aspect that the plan compares; `None` means the host.
    pub(super) aspect: Option<AspectKey>,
}

/// An event's facts for an outer correlation, carried along until the inner one holds.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
pub(super) struct Onward {
    /// The inner correlation.
    pub(super) from: usize,
    /// The outer one.
    pub(super) plan: usize,
    pub(super) place: usize,
    pub(super) facts: Facts,
}

/// All plans, inner correlations before outer ones, and the links between them.
#[derive(Debug, Default)]
pub(super) struct Plans {
    pub(super) plans: Vec<Plan>,
    /// The position of each plan, by its rule.
    positions: BTreeMap<String, usize>,
    feeds: BTreeMap<String, Vec<Feed>>,
    /// Rule that finds events → (inner correlation, feed of the outer one).
    onward: BTreeMap<String, Vec<(usize, Feed)>>,
}

impl Plans {
    pub(super) fn new(rules: &[Rule]) -> (Plans, Vec<(String, CorrelateError)>) {
        let by_id: BTreeMap<&str, &Rule> = rules.iter().map(|rule| (rule.id.as_str(), rule)).collect();
        let aspects = Aspects::new(rules);
        let mut plans = Plans::default();
        let mut refused = Vec::new();
        let mut placed: BTreeMap<&str, usize> = BTreeMap::new();
        for rule in by_id.values().filter(|rule| matches!(&rule.kind, RuleKind::Match(found) if found.alone)) {
            plans.add_alone(rule);
        }
        let mut open: Vec<(&Rule, &Correlation)> = Vec::new();
        for rule in by_id.values() {
            let RuleKind::Correlation(correlation) = &rule.kind else { continue };
            match sound(rule, correlation, &by_id, &aspects) {
                Ok(()) => open.push((rule, correlation)),
                Err(error) => refused.push((rule.id.clone(), error)),
            }
        }
        // Outer correlations wait until their inner ones are placed. Any that remain depend on a rejected one.
        while let Some(next) = open.iter().position(|(_, correlation)| ready(correlation, &by_id, &placed)) {
            let (rule, correlation) = open.remove(next);
            placed.insert(&rule.id, plans.add_correlation(rule, correlation, &by_id, &placed));
        }
        for (rule, correlation) in open {
            let missing = correlation.rules.iter().find(|id| !placed.contains_key(id.as_str()) && !finds(id, &by_id));
            refused.push((rule.id.clone(), CorrelateError::Unknown(missing.unwrap_or(&rule.id).clone())));
        }
        (plans, refused)
    }

    fn add_alone(&mut self, rule: &Rule) {
        let feed = Feed { plan: self.plans.len(), place: 0, aspect: None };
        self.feeds.entry(rule.id.clone()).or_default().push(feed);
        self.add(rule, Kind::Aligned(MATCH_STRETCH_MS * MILLISECOND));
    }

    fn add_correlation(
        &mut self,
        rule: &Rule,
        correlation: &Correlation,
        by_id: &BTreeMap<&str, &Rule>,
        placed: &BTreeMap<&str, usize>,
    ) -> usize {
        let plan = self.plans.len();
        for (place, through) in correlation.rules.iter().enumerate() {
            for found in underlying_matches(through, by_id) {
                let feed = Feed { plan, place, aspect: Some(Aspect::new(correlation, found, through).key) };
                match placed.get(through.as_str()) {
                    Some(inner) => self.onward.entry(found.to_owned()).or_default().push((*inner, feed)),
                    None => self.feeds.entry(found.to_owned()).or_default().push(feed),
                }
            }
        }
        for through in correlation.rules.iter().filter_map(|through| placed.get(through.as_str())) {
            if let Kind::Sliding(inner) = &mut self.plans[*through].kind {
                inner.watched = true;
            }
        }
        let outer = correlation.rules.iter().any(|through| placed.contains_key(through.as_str()));
        let test = correlation.test.clone();
        let rules = correlation.rules.len();
        self.add(rule, Kind::Sliding(Sliding { test, rules, span: correlation.span, watched: false, outer }));
        plan
    }

    fn add(&mut self, rule: &Rule, kind: Kind) {
        let id = rule.id.clone();
        let title = rule.title.clone();
        self.positions.insert(id.clone(), self.plans.len());
        self.plans.push(Plan { rule: id, title, severity: rule.severity, kind });
    }

    pub(super) fn position(&self, rule: &str) -> Option<usize> {
        self.positions.get(rule).copied()
    }

    /// Returns the destinations of a finding, each with its facts.
    pub(super) fn feeds<'a>(&'a self, finding: &'a Finding) -> impl Iterator<Item = (Feed, Facts)> + 'a {
        let feeds = self.feeds.get(&finding.rule).into_iter().flatten();
        feeds.filter_map(|feed| Some((*feed, facts(finding, feed)?)))
    }

    /// Returns the finding's facts for outer correlations.
    pub(super) fn onward(&self, finding: &Finding) -> Vec<Onward> {
        let onward = self.onward.get(&finding.rule).into_iter().flatten();
        let carried = onward.filter_map(|(from, feed)| {
            Some(Onward { from: *from, plan: feed.plan, place: feed.place, facts: facts(finding, feed)? })
        });
        carried.collect()
    }
}

impl Plan {
    /// Length of the aligned intervals to which the cap on stored findings applies.
    pub(super) fn stretch(&self) -> i64 {
        match &self.kind {
            Kind::Aligned(stretch) => *stretch,
            Kind::Sliding(sliding) => sliding.span,
        }
    }

    /// Maximum number of findings stored per interval.
    pub(super) fn stretch_max(&self) -> usize {
        match &self.kind {
            Kind::Aligned(_) => MATCH_STRETCH_MAX,
            Kind::Sliding(_) => CORRELATED_STRETCH_MAX,
        }
    }
}

impl Sliding {
    /// Long-running episodes are split at multiples of this duration.
    pub(super) fn lasts(&self) -> i64 {
        self.span.max(EPISODE_LASTS_MS * MILLISECOND)
    }

    /// How far before the still changeable episodes findings are needed to compute them. An ongoing episode was split
    /// within this time, whenever it started.
    pub(super) fn held(&self) -> i64 {
        self.lasts().saturating_mul(3).saturating_add(self.span)
    }
}

fn facts(finding: &Finding, feed: &Feed) -> Option<Facts> {
    match feed.aspect {
        Some(key) => finding.facts.get(&key).copied(),
        None => Some(Facts { group: finding.host, measure: crate::finding::Measure::Nothing }),
    }
}

fn finds(id: &str, by_id: &BTreeMap<&str, &Rule>) -> bool {
    by_id.get(id).is_some_and(|rule| matches!(rule.kind, RuleKind::Match(_)))
}

fn ready(correlation: &Correlation, by_id: &BTreeMap<&str, &Rule>, placed: &BTreeMap<&str, usize>) -> bool {
    correlation.rules.iter().all(|id| placed.contains_key(id.as_str()) || finds(id, by_id))
}

fn sound(
    rule: &Rule,
    correlation: &Correlation,
    by_id: &BTreeMap<&str, &Rule>,
    aspects: &Aspects,
) -> Result<(), CorrelateError> {
    bounded(correlation.rules.len(), correlation.span, &correlation.test)?;
    for through in &correlation.rules {
        match by_id.get(through.as_str()).map(|rule| &rule.kind) {
            None => return Err(CorrelateError::Unknown(through.clone())),
            Some(RuleKind::Window(_)) => return Err(CorrelateError::Window(through.clone())),
            Some(RuleKind::Correlation(_)) if reaches(through, &rule.id, by_id) => {
                return Err(CorrelateError::Circle(through.clone()));
            }
            Some(_) => {}
        }
        for found in underlying_matches(through, by_id) {
            if !aspects.of_rule(found).contains(&Aspect::new(correlation, found, through)) {
                return Err(CorrelateError::Aspects(found.to_owned()));
            }
        }
    }
    Ok(())
}

/// Checks a correlation's own limits: its number of rules, span and count.
pub(crate) fn bounded(rules: usize, span: i64, test: &Correlate) -> Result<(), CorrelateError> {
    if !(1..=CORRELATION_RULES_MAX).contains(&rules) {
        return Err(CorrelateError::Rules(rules));
    }
    if !(1..=CORRELATION_SPAN_MAX_MS * MILLISECOND).contains(&span) {
        return Err(CorrelateError::Span);
    }
    if asks_for_more_than_is_held(test) { Err(CorrelateError::Count) } else { Ok(()) }
}

fn asks_for_more_than_is_held(test: &Correlate) -> bool {
    let (Correlate::EventCount(condition) | Correlate::ValueCount(_, condition)) = test else { return false };
    let held = CORRELATED_STRETCH_MAX as f64;
    let beyond = |(comparison, bound): &(Comparison, f64)| match comparison {
        Comparison::Equal | Comparison::GreaterOrEqual => *bound > held,
        Comparison::Greater => *bound >= held,
        Comparison::NotEqual | Comparison::Less | Comparison::LessOrEqual => false,
    };
    condition.0.iter().any(beyond)
}

/// Whether the correlation `from` depends on `to`, directly or indirectly.
fn reaches(from: &str, to: &str, by_id: &BTreeMap<&str, &Rule>) -> bool {
    let mut met = BTreeSet::new();
    let mut open = vec![from];
    while let Some(id) = open.pop() {
        if id == to {
            return true;
        }
        if let Some(RuleKind::Correlation(correlation)) = by_id.get(id).map(|rule| &rule.kind)
            && met.insert(id)
        {
            open.extend(correlation.rules.iter().map(String::as_str));
        }
    }
    false
}
