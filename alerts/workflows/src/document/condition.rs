//! Conditions: VQL filters on an incident, and thresholds on a metric.

use std::time::Duration;

use vigil_model::Timestamp;
use vigil_model::tree::{Fault, Node, Options};
use vigil_promql::{Absence, Distortion};
use vigil_query::Matcher;

use super::{choice, millis, required, spelled_out};
use crate::limits::WAIT_MAX;
use crate::subject::Facts;

const DEFAULT_WINDOW: Duration = Duration::from_secs(300);
/// Each name of `aggregate`, with its function in PromQL.
const AGGREGATES: [(&str, &str); 7] = [
    ("avg", "avg_over_time"),
    ("min", "min_over_time"),
    ("max", "max_over_time"),
    ("sum", "sum_over_time"),
    ("last", "last_over_time"),
    ("increase", "increase"),
    ("rate", "rate"),
];

/// A filter in VQL.
#[derive(Clone, Debug)]
pub(crate) struct Test {
    pub(crate) text: String,
    matcher: Matcher,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum TestError {
    #[error("{}", .0.message)]
    Syntax(#[from] vigil_query::ParseError),
    #[error("a condition is a filter, without pipes, subqueries and relative times; a `query` step can have those")]
    NotAFilter,
    #[error("severities cannot be compared; list them, as in `severity:in(high, critical)`")]
    OrderedSeverity,
}

impl Test {
    pub(super) fn parse(text: &str) -> Result<Test, TestError> {
        let query = vigil_query::parse(text, Timestamp(0))?;
        let depends_on_now = vigil_query::parse(text, Timestamp::from_millis(millis(WAIT_MAX)))? != query;
        if !query.pipes.is_empty() || query.has_subqueries() || depends_on_now {
            return Err(TestError::NotAFilter);
        }
        // By their letters, `low` would be above `high`.
        let canonical = query.to_string();
        if canonical.contains("severity:>") || canonical.contains("severity:<") {
            return Err(TestError::OrderedSeverity);
        }
        Ok(Test { text: text.to_owned(), matcher: Matcher::new(&query.filter) })
    }

    pub(crate) fn holds(&self, facts: &Facts<'_>) -> bool {
        self.matcher.matches(facts)
    }
}

#[derive(Clone, Copy, Debug)]
enum Operator {
    Above,
    AtLeast,
    Below,
    AtMost,
}

/// A comparison of a number over a window of time.
#[derive(Clone, Debug)]
pub struct Threshold {
    /// A saved search, a metric or a PromQL expression.
    pub metric: String,
    pub window: Duration,
    limit: f64,
    operator: Operator,
    function: Option<&'static str>,
}

impl Threshold {
    fn read(options: &mut Options<'_, '_>) -> Option<Threshold> {
        let metric = required(options, "metric", |text| match vigil_promql::Query::parse(text) {
            // Anything else may be the name of a saved search.
            Err(error) if text.contains(['(', '{', '[']) => Err(error),
            _ => Ok(text.to_owned()),
        });
        let limit = required(options, "threshold", |text| {
            text.parse().ok().filter(|limit: &f64| limit.is_finite()).ok_or(format!("`{text}` is not a number"))
        });
        let window = options.duration("window", WAIT_MAX).unwrap_or(DEFAULT_WINDOW);
        if window < Duration::from_secs(1) {
            options.fault(options.at(), "the shortest `window` is 1s");
        }
        let operators =
            [(">", Operator::Above), (">=", Operator::AtLeast), ("<", Operator::Below), ("<=", Operator::AtMost)];
        let operator = choice(options, "operator", &operators).unwrap_or(Operator::Above);
        let function = choice(options, "aggregate", &AGGREGATES);
        Some(Threshold { metric: metric?, window, limit: limit?, operator, function })
    }

    pub fn is_crossed_by(&self, value: f64) -> bool {
        match self.operator {
            Operator::Above => value > self.limit,
            Operator::AtLeast => value >= self.limit,
            Operator::Below => value < self.limit,
            Operator::AtMost => value <= self.limit,
        }
    }

    /// Whether high values cross it.
    pub fn is_upper(&self) -> bool {
        matches!(self.operator, Operator::Above | Operator::AtLeast)
    }

    /// Whether the absence of other members' data, which has lasted for so long, can be why the threshold is crossed. A
    /// saved search is taken to count.
    pub fn may_be_misled(&self, is_search: bool, lasted_ms: i64) -> bool {
        if is_search {
            return !self.is_upper();
        }
        let absence = Absence { lasted_ms, of_selector: &|_| Some(Distortion::INCOMPLETE) };
        let comparison = format!("{} {} 0", self.promql(), if self.is_upper() { '>' } else { '<' });
        vigil_promql::Query::parse(&comparison).ok().and_then(|query| absence.trusted_part(&query)).is_none()
    }

    /// Returns the query for its number, if `metric` is no saved search.
    pub fn promql(&self) -> String {
        let metric = self.metric.trim();
        let window = self.window.as_secs();
        let (name, labels) = metric.split_once('{').unwrap_or((metric, "}"));
        let is_name = name.chars().all(|letter| letter.is_alphanumeric() || "_:".contains(letter));
        if is_name && labels.ends_with('}') && !labels.contains('{') {
            // The level of a counter only tells how long its process has run.
            let usual = if name.ends_with("_total") { "increase" } else { "avg_over_time" };
            return format!("{}({metric}[{window}s])", self.function.unwrap_or(usual));
        }
        format!("{}(({metric})[{window}s:{}s])", self.function.unwrap_or("avg_over_time"), (window / 60).max(1))
    }

    /// Returns how far back it reads: the window, and the ranges of its expression.
    pub fn reach(&self) -> Duration {
        let query = vigil_promql::Query::parse(&self.promql());
        query.map_or(self.window, |query| Duration::from_millis(query.reach_ms().unsigned_abs()))
    }

    /// Returns the milliseconds between two evaluations.
    pub fn interval(&self) -> i64 {
        (millis(self.window) / 60).clamp(1_000, 60_000)
    }
}

impl std::fmt::Display for Threshold {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let relation = match self.operator {
            Operator::Above => "above",
            Operator::AtLeast => "at least",
            Operator::Below => "below",
            Operator::AtMost => "at most",
        };
        write!(
            f,
            "{} is {relation} {} over {}",
            self.metric,
            self.limit,
            vigil_model::units::duration_text(self.window)
        )
    }
}

pub(super) enum Condition {
    Test(Test),
    Threshold(Threshold),
}

impl Condition {
    pub(super) fn read(node: &Node, faults: &mut Vec<Fault>) -> Option<Condition> {
        let node = spelled_out(node, "query");
        let mut options = Options::of(&node, "condition", faults);
        let condition = match options.text("type") {
            Some((_, "metric_threshold")) => Threshold::read(&mut options).map(Condition::Threshold),
            Some((_, "vql")) | None => required(&mut options, "query", Test::parse).map(Condition::Test),
            Some((at, other)) => {
                options.fault(at, format_args!("there is no type `{other}`; there are: metric_threshold, vql"));
                return None;
            }
        };
        options.finish();
        condition
    }
}
