//! Explains a rule that uses `anomaly_score`: what it saw and expected, or that it is still learning.

use std::collections::BTreeMap;

use vigil_anomaly::limits::LEARNING;
use vigil_anomaly::rounded;
use vigil_promql::{LabelSet, METRIC_NAME, Query, QueryResult, Value};

/// The annotation that says what was seen and expected.
pub(super) const ANNOTATION: &str = "anomaly";
/// The annotation is repeated when the alert resolves, which must not be taken for proof of a recovery.
const OUTLOOK: &str = "The alert also ends if the new level lasts for a day or fills the rule's range.";

/// Queries about the range that a rule passes to `anomaly_score`.
pub struct AnomalyQueries {
    pub samples: Query,
    pub seen: Query,
    pub expected: Query,
}

impl AnomalyQueries {
    pub fn of(expr: &Query) -> Option<AnomalyQueries> {
        let range = expr.anomaly_range()?;
        let call = |function: &str| Query::parse(&format!("{function}({range})")).ok();
        Some(AnomalyQueries {
            samples: call("count_over_time")?,
            seen: call("last_over_time")?,
            expected: call("anomaly_expected")?,
        })
    }

    /// Returns the progress if even the longest series is too short to be judged.
    pub fn learning(samples: QueryResult) -> Option<String> {
        let longest = numbers(samples).into_values().fold(0.0, f64::max) as usize;
        (longest <= LEARNING).then(|| format!("{longest} of {} samples", LEARNING + 1))
    }

    /// Returns a sentence for each series.
    pub fn observations(seen: QueryResult, expected: QueryResult) -> BTreeMap<LabelSet, String> {
        let seen = numbers(seen);
        let sentences = numbers(expected).into_iter().filter_map(|(labels, expected)| {
            let seen = rounded(*seen.get(&labels)?);
            Some((labels, format!("The value was {seen}; about {} was expected. {OUTLOOK}", rounded(expected))))
        });
        sentences.collect()
    }
}

fn numbers(result: QueryResult) -> BTreeMap<LabelSet, f64> {
    let QueryResult::Vector(all) = result else { return BTreeMap::new() };
    let numbers = all.into_iter().filter_map(|mut series| {
        series.labels.remove(METRIC_NAME);
        let Value::Float(number) = series.samples.pop()?.1 else { return None };
        Some((series.labels, number))
    });
    numbers.collect()
}
