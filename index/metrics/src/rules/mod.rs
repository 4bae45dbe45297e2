//! Recording and alerting rules in Prometheus's format: reading them, and what follows from each evaluation.
//!
//! Every node evaluates every rule at the multiples of its interval, so all nodes mean the same instants. Which alerts
//! fire is the shared state of [`vigil_respond::alerts`]. A node adds to it only what it lacks, and nothing that the
//! absence of a member's series may have caused ([`Doubts`], [`AtHand`]).

mod absences;
mod alerting;
mod anomaly;
mod doubt;
mod output;
mod read;
mod sweep;
mod template;
pub mod test_case;
#[cfg(test)]
mod tests;
mod unstored;

use std::collections::{BTreeMap, BTreeSet};

use vigil_lifecycle::Timing;
use vigil_model::{GroupKey, nearest};
use vigil_promql::{LabelNames, LabelSet, METRIC_NAME, Query, QueryResult, Series, Value};
use vigil_respond::alerts::ALERT_NAME;

pub use self::absences::{Absences, AbsentMember, SamplesAtHand};
pub use self::alerting::{ActiveAlert, AlertTracker, AtHand, Evaluation};
pub use self::anomaly::AnomalyQueries;
pub use self::doubt::{Doubt, Doubts};
pub use self::output::{Output, add_series};
pub use self::read::{ReadFile, read_file};
pub use self::sweep::{FormerIdentities, Standings, Sweeper, Swept};
use self::template::Template;
pub use self::unstored::{Overlay, UnstoredSeries};

/// The origin of all samples that rules write. Nodes that record the same instant thus record one sample.
pub const ORIGIN: &str = "rules";
/// Says that a node has stored the series of a group for one time, which is its value in seconds.
pub const RECEIPT: &str = "vigil_rule_group_recorded_timestamp_seconds";
/// Has a series for each pending or firing alert.
pub const ALERTS: &str = "ALERTS";
/// Has a series for each pending or firing alert, whose value is the second at which it began.
pub const ALERTS_FOR_STATE: &str = "ALERTS_FOR_STATE";

/// Rules that are evaluated one after another, for the same instant.
#[derive(Debug)]
pub struct Group {
    /// The name of its text; for a stored one, its id.
    pub file: String,
    pub name: String,
    pub interval_ms: i64,
    /// How long before the instant its queries are evaluated.
    pub offset_ms: i64,
    /// A rule with more results fails.
    pub limit: Option<usize>,
    pub rules: Vec<Rule>,
}

#[derive(Debug)]
pub struct Rule {
    /// The same on all nodes, and after an edit of anything but its name and labels.
    pub identity: GroupKey,
    /// The name of the alert, or of the recorded metric.
    pub name: String,
    pub expr: Query,
    /// As they were written, including those of the group.
    pub labels: LabelSet,
    /// `None` for a recording rule.
    pub alerting: Option<Alerting>,
}

/// What only an alerting rule has.
#[derive(Debug)]
pub struct Alerting {
    pub timing: Timing,
    /// As they were written.
    pub annotations: LabelSet,
    label_templates: BTreeMap<String, Template>,
    annotation_templates: BTreeMap<String, Template>,
}

/// Why the result of a rule's expression cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResultError {
    #[error("several results have the same labels once the rule's labels are applied")]
    Duplicate,
    #[error("the expression has {found} results, and the limit is {limit}")]
    TooMany { found: usize, limit: usize },
}

impl Group {
    /// Returns the metrics that its rules write.
    pub fn outputs(&self) -> impl Iterator<Item = &str> {
        self.rules.iter().flat_map(Rule::outputs)
    }

    /// Returns its first instant after `time`.
    pub fn next_instant(&self, time: i64) -> i64 {
        (time.div_euclid(self.interval_ms) + 1) * self.interval_ms
    }

    /// Returns the series in the result of a rule.
    pub fn results(&self, result: QueryResult, time: i64) -> Result<Vec<Series<Value>>, ResultError> {
        let series = series_of(result, time);
        match self.limit {
            Some(limit) if series.len() > limit => Err(ResultError::TooMany { found: series.len(), limit }),
            _ => Ok(series),
        }
    }
}

/// A scalar is a series without labels.
fn series_of(result: QueryResult, time: i64) -> Vec<Series<Value>> {
    match result {
        QueryResult::Vector(series) | QueryResult::Matrix(series) => series,
        QueryResult::Scalar(value) => vec![Series { labels: LabelSet::new(), samples: vec![(time, value.into())] }],
        QueryResult::String(_) => Vec::new(),
    }
}

impl Rule {
    /// Returns its identity under a name. `twins` is the number of earlier rules with that name and its labels.
    fn identity_as(&self, group: &Group, name: &str, twins: usize) -> GroupKey {
        let position = twins.to_string();
        let kind = if self.alerting.is_some() { "alert" } else { "record" };
        let labels = self.labels.iter().flat_map(|(name, value)| [name.as_str(), value.as_str()]);
        GroupKey::of([group.file.as_str(), &group.name, kind, name, &position].into_iter().chain(labels))
    }

    /// Returns the metrics that it writes.
    pub fn outputs(&self) -> Vec<&str> {
        if self.alerting.is_some() { vec![ALERTS, ALERTS_FOR_STATE] } else { vec![&self.name] }
    }

    /// Whether it may read the metric of this name.
    pub fn reads(&self, metric: &str) -> bool {
        self.expr.selectors().iter().any(|matchers| doubt::admits_metric(matchers, metric))
    }

    /// Says which metric it cannot do without, and which of the `known` ones was probably meant.
    pub fn missing_metric(&self, known: &BTreeSet<String>) -> Option<String> {
        let name =
            self.expr.missing_metric(&|name| known.contains(name) || [ALERTS, ALERTS_FOR_STATE].contains(&name))?;
        let with_suffix = known.get(&format!("{name}_total")).map(String::as_str);
        let guess = with_suffix.or_else(|| nearest(name, known.iter().map(String::as_str)));
        let guess = guess.map(|guess| format!("; did you mean `{guess}`?")).unwrap_or_default();
        Some(format!("there is no metric `{name}`{guess}"))
    }

    /// Whether each of its results is about one target, so that a member's other series cannot matter.
    pub fn is_per_target(&self) -> bool {
        self.expr.dependencies().iter().all(|dependency| dependency.shared.contains(doubt::TARGET_LABEL))
    }

    /// Returns the labels that its alerts or series take over from the results of its expression.
    pub fn inherited_labels(&self) -> LabelNames {
        let of_alerts = self.alerting.iter().flat_map(|_| [ALERT_NAME, alerting::STATE_LABEL]);
        LabelNames::all_but(self.labels.keys().map(String::as_str).chain([METRIC_NAME]).chain(of_alerts))
    }

    /// Returns the series that a recording rule makes of its results, except those in doubt.
    pub fn recorded(&self, mut series: Vec<Series<Value>>, doubts: &Doubts) -> Result<Vec<Series<Value>>, ResultError> {
        series.retain(|series| !doubts.cover(&series.labels));
        for series in &mut series {
            series.labels.extend(self.labels.clone());
            series.labels.insert(METRIC_NAME.to_owned(), self.name.clone());
            series.labels.retain(|_, value| !value.is_empty());
        }
        series.sort_by(|one, other| one.labels.cmp(&other.labels));
        if series.windows(2).any(|pair| pair[0].labels == pair[1].labels) {
            return Err(ResultError::Duplicate);
        }
        Ok(series)
    }
}

/// Returns the expression in the `generatorURL` of an alert, which is the address of its graph in Prometheus.
pub fn expr_of_url(url: &str) -> Option<String> {
    let (_, parameters) = url.split_once('?')?;
    let (_, expr) = form_urlencoded::parse(parameters.as_bytes()).find(|(name, _)| name == "g0.expr")?;
    Some(expr.into_owned())
}
