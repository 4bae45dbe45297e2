//! The rule model, independent of the language that a rule was written in.

use std::collections::BTreeMap;

use vigil_lifecycle::Timing;
use vigil_model::{GroupKey, Hash, Severity};
/// A numeric comparison operator.
pub use vigil_query::logql::NumberOperator as Comparison;
use vigil_query::{Fields, Filter};

use crate::Confidence;

/// A parsed and validated rule.
#[derive(Clone, Debug, PartialEq)]
pub struct Rule {
    /// Stable id that survives edits: the UUID of a Sigma rule, or a word.
    pub id: String,
    /// A name by which other rules can reference it.
    pub name: Option<String>,
    /// One-line summary.
    pub title: String,
    /// What the rule detects, and how to respond.
    pub description: String,
    /// The address of the instructions for whoever is notified.
    pub runbook: Option<String>,
    pub severity: Severity,
    pub confidence: Option<Confidence>,
    /// Such as `attack.t1059`.
    pub tags: Vec<String>,
    /// Hash of everything that affects what the rule matches.
    pub version: [u8; 8],
    pub kind: RuleKind,
}

/// What a rule detects.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "the detection of a rule is far larger than this")]
pub enum RuleKind {
    /// A test of single events.
    Match(Match),
    /// Findings of other rules that are close in time.
    Correlation(Correlation),
    /// An aggregate over an aligned time window.
    Window(Window),
}

/// The origin of events, as Sigma's three `logsource` keys. In a rule, `None` matches anything.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogSource {
    /// Such as `windows`.
    pub product: Option<String>,
    /// Such as `process_creation`.
    pub category: Option<String>,
    /// Such as `sshd`.
    pub service: Option<String>,
}

/// A test of single events.
#[derive(Clone, Debug, PartialEq)]
pub struct Match {
    /// The required source. An event of unknown source matches no rule that requires one.
    pub source: LogSource,
    /// The filter that events must match, with the rule's field names.
    pub filter: Filter,
    /// Whether it opens incidents by itself, or only feeds correlations.
    pub alone: bool,
}

/// A test of other rules' findings within a sliding window of event time.
#[derive(Clone, Debug, PartialEq)]
pub struct Correlation {
    /// Ids of the referenced rules.
    pub rules: Vec<String>,
    /// What must hold among their findings.
    pub test: Correlate,
    /// Fields whose values must be equal.
    pub group_by: Vec<String>,
    /// A field of `group_by` → rule id → the field's name in that rule's events.
    pub aliases: BTreeMap<String, BTreeMap<String, String>>,
    /// Window length in nanoseconds.
    pub span: i64,
}

/// The test that a correlation applies to the findings of one group within its window.
#[derive(Clone, Debug, PartialEq)]
pub enum Correlate {
    /// The number of findings.
    EventCount(Condition),
    /// The number of distinct values of these fields.
    ValueCount(Vec<String>, Condition),
    /// The sum of a field.
    ValueSum(String, Condition),
    /// The mean of a field.
    ValueAverage(String, Condition),
    /// A percentile, 0 to 100, of a field.
    ValuePercentile(String, f64, Condition),
    /// Every rule matched or, with a condition, the number of rules that matched satisfies it.
    Temporal(Option<Condition>),
    /// Like `Temporal`, but in the order in which the rules are listed.
    Ordered(Option<Condition>),
}

/// Comparisons of one number, all of which must hold.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Condition(pub Vec<(Comparison, f64)>);

/// A per-group test of the events in each aligned window of event time.
#[derive(Clone, Debug, PartialEq)]
pub struct Window {
    /// Only events of this source.
    pub source: LogSource,
    /// Selects the events.
    pub filter: Filter,
    /// Fields to group by.
    pub group_by: Vec<String>,
    /// Window length in nanoseconds. Windows start at multiples of it since the Unix epoch.
    pub span: i64,
    /// Whether the test also applies to the stretches of that length that lie across two windows.
    pub sliding: bool,
    pub test: WindowTest,
    /// How long to wait for late events after a window ends, in nanoseconds, if the test needs a complete window.
    pub grace: i64,
    /// How long a group, or a value of a field, is remembered after its last event, in nanoseconds.
    pub remember: i64,
    /// `None` if the rule has none of its keys. Its incidents are then about what has happened, and wait for a person.
    pub timing: Option<Timing>,
}

/// The test applied to the events of a window.
#[derive(Clone, Debug, PartialEq)]
pub enum WindowTest {
    /// An aggregate of the events.
    Figure(Figure, Condition),
    /// The deviation of an aggregate from its baseline, in units of the typical deviation. Negative below the baseline.
    Deviation(Figure, Baseline, Condition),
    /// A value that did not occur in the preceding `remember` period. Nothing is new until the group has been known for
    /// the given nanoseconds.
    New(Values, i64),
    /// The count of the window's rarest value, over the window and the preceding `remember` period. Nothing is rare
    /// until the group has been known for the given nanoseconds.
    Rarest(Values, i64, Condition),
    /// An aggregate that the anomaly detector finds unusual after the earlier windows.
    Anomaly(Figure, AnomalyTest),
    /// A group whose mix of values differs from that of its peers: the groups that were like it in the given number of
    /// preceding nanoseconds.
    Outlier(Values, i64),
}

/// Which anomalies a rule reports.
#[derive(Clone, Debug, PartialEq)]
pub struct AnomalyTest {
    /// Only those above, or only those below, the expected number.
    pub direction: Option<std::cmp::Ordering>,
    /// A further test of the score.
    pub score: Condition,
    /// How much history the detector gets at least, in nanoseconds.
    pub history: i64,
}

/// An aggregate over the events of a window.
#[derive(Clone, Debug, PartialEq)]
pub enum Figure {
    /// The number of events.
    Count,
    /// The sum of a field.
    Sum(String),
    /// The mean of a field.
    Average(String),
    /// The minimum of a field.
    Least(String),
    /// The maximum of a field.
    Greatest(String),
    /// A quantile, 0 to 1, of a field.
    Quantile(String, f64),
    /// The number of distinct values.
    Different(Values),
    /// The fraction, 0 to 1, of events that also match another filter.
    Share(Filter),
}

/// The fields whose combined values are compared for distinctness.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Values {
    pub fields: Vec<String>,
    pub form: ValueForm,
}

/// The form in which texts are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueForm {
    Exact,
    /// `template of`: without numbers, times and ids.
    Template,
    /// `pattern of`: also without paths, hosts, names and the values of keys.
    Pattern,
}

/// The windows that a window is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Baseline {
    /// The median of the windows in the given number of preceding nanoseconds.
    Recent(i64),
    /// Like `Recent`, but later windows weigh more.
    Weighted(i64),
    /// The windows of the same hour on the previous seven days.
    Daily,
    /// The windows of the same hour and weekday in the previous four weeks.
    Weekly,
}

impl Rule {
    /// Returns the source and filter that the rule applies to single events, if any.
    pub fn source_and_filter(&self) -> Option<(&LogSource, &Filter)> {
        match &self.kind {
            RuleKind::Match(Match { source, filter, .. }) | RuleKind::Window(Window { source, filter, .. }) => {
                Some((source, filter))
            }
            RuleKind::Correlation(_) => None,
        }
    }

    /// Returns the fields whose values all events of one of its incidents have in common.
    pub fn group_by(&self) -> &[String] {
        match &self.kind {
            RuleKind::Match(_) => &[],
            RuleKind::Correlation(correlation) => &correlation.group_by,
            RuleKind::Window(window) => &window.group_by,
        }
    }

    /// Whether each of its incidents is about one host.
    pub fn is_per_host(&self) -> bool {
        matches!(self.kind, RuleKind::Match(_)) || self.group_by().iter().any(|field| field == "host")
    }

    /// Returns the group that an event which the rule matches belongs to; `None` for a correlation, which matches none.
    pub fn group_of(&self, event: &impl Fields) -> Option<GroupKey> {
        match &self.kind {
            RuleKind::Match(_) => Some(crate::finding::host(event)),
            RuleKind::Window(window) => Some(crate::window::group_of(&window.group_by, event)),
            RuleKind::Correlation(_) => None,
        }
    }

    /// Hashes all that decides when its incidents open and end, which is more than what it matches.
    pub fn definition(&self) -> [u8; 8] {
        let rest = match &self.kind {
            RuleKind::Match(Match { alone: false, .. }) => "only for correlations".to_owned(),
            RuleKind::Window(Window { timing: Some(Timing { pending, keep_firing, flap_window }), .. }) => {
                format!("{} {} {}", pending.as_millis(), keep_firing.as_millis(), flap_window.as_millis())
            }
            _ => return self.version,
        };
        let hash = Hash::of("vigil rule definition v1", &[&self.version, rest.as_bytes()].concat());
        std::array::from_fn(|at| hash.0[at])
    }
}

impl Condition {
    /// Whether all comparisons hold. A NaN passes none but `NotEqual`.
    pub fn holds(&self, number: f64) -> bool {
        self.0.iter().all(|(comparison, bound)| comparison.holds(number, *bound))
    }
}

impl LogSource {
    /// Whether the source `event` satisfies this one: every key that is set here has the same value there.
    pub fn takes(&self, event: &LogSource) -> bool {
        let fits = |required: &Option<String>, actual: &Option<String>| required.is_none() || required == actual;
        fits(&self.product, &event.product)
            && fits(&self.category, &event.category)
            && fits(&self.service, &event.service)
    }
}

/// Formats as `product linux, service sshd`; empty if no key is set.
impl std::fmt::Display for LogSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let parts = [("product", &self.product), ("category", &self.category), ("service", &self.service)];
        let named = parts.into_iter().filter_map(|(name, word)| Some(format!("{name} {}", word.as_deref()?)));
        f.write_str(&named.collect::<Vec<_>>().join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_without_a_source_passes_no_rule_that_asks_for_one() {
        let source = |product: Option<&str>, category: Option<&str>| LogSource {
            product: product.map(str::to_owned),
            category: category.map(str::to_owned),
            service: None,
        };
        let event = source(Some("windows"), Some("process_creation"));
        assert!(source(Some("windows"), None).takes(&event) && source(None, None).takes(&event));
        assert!(!source(Some("linux"), None).takes(&event));
        assert!(!source(Some("windows"), None).takes(&source(None, None)));
    }

    #[test]
    fn a_range_is_two_comparisons() {
        let range = Condition(vec![(Comparison::GreaterOrEqual, 2.0), (Comparison::Less, 5.0)]);
        assert_eq!([1.0, 2.0, 4.0, 5.0, f64::NAN].map(|number| range.holds(number)), [false, true, true, false, false]);
    }
}
