//! Computes the numbers that a threshold compares: from a saved search, or with PromQL.

use serde_json::Value;
use vigil_backend::{PromqlBackend, PromqlFailure};
use vigil_documents::kinds::searches::SHARED;
use vigil_metrics::query::SeriesScope;
use vigil_model::Timestamp;
use vigil_promql::{METRIC_NAME, Options, QueryResult, Times};
use vigil_query::{Pipe, TimeRange};
use vigil_respond::Labels;
use vigil_workflows::Threshold;
use vigil_workflows::steps::StepError;

use super::Workflows;
use crate::alerts::metric_rules::doubting::QueryDoubts;
use crate::base::limits::RULE_QUERY_TIME_MAX;

#[derive(Debug, thiserror::Error)]
pub(super) enum MeasureError {
    #[error("`{0}` is neither a saved search nor a PromQL expression with one value per series")]
    Unknown(String),
    #[error("the saved search `{0}` must return one number from the logs, as `… | stats count()` does")]
    NoNumber(String),
    #[error(transparent)]
    Search(#[from] StepError),
    #[error(transparent)]
    Promql(#[from] PromqlFailure),
    #[error("the query took longer than {} s", RULE_QUERY_TIME_MAX.as_secs())]
    Timeout,
}

pub(super) struct Measurement {
    pub(super) values: Vec<(Labels, f64)>,
    /// Says which data of other members may be missing.
    pub(super) caveat: Option<String>,
    /// The values that the caveat concerns; all of them if it is `None`.
    pub(super) lack: Option<QueryDoubts>,
    /// Empty for a saved search.
    pub(super) promql: String,
}

impl Workflows {
    pub(super) async fn measure(&self, threshold: &Threshold, at: Timestamp) -> Result<Measurement, MeasureError> {
        let measured = async {
            match tokio::task::block_in_place(|| self.saved_search(&threshold.metric)) {
                Some(search) => self.measure_search(&search, threshold, at).await,
                None => self.measure_series(threshold, at).await,
            }
        };
        tokio::time::timeout(RULE_QUERY_TIME_MAX, measured).await.map_err(|_| MeasureError::Timeout)?
    }

    /// Finds a shared search by its id or name.
    fn saved_search(&self, name: &str) -> Option<Value> {
        let (listing, _) = self.uses.documents.shared_listing(&SHARED);
        let named = listing.values().filter(|latest| latest.title == name);
        let latest = listing.get(name).into_iter().chain(named).find(|latest| !latest.is_deleted())?;
        Some(SHARED.content(&latest.shown().text))
    }

    async fn measure_search(
        &self,
        search: &Value,
        threshold: &Threshold,
        at: Timestamp,
    ) -> Result<Measurement, MeasureError> {
        let no_number = || MeasureError::NoNumber(threshold.metric.clone());
        let mut query =
            vigil_query::parse(search["query"].as_str().unwrap_or_default(), at).map_err(|_| no_number())?;
        let is_of_logs = search["class"].as_str().is_none_or(|class| class == "logs");
        if !is_of_logs || !query.pipes.iter().any(|pipe| matches!(pipe, Pipe::Stats(_))) {
            return Err(no_number());
        }
        query.time = query.time.intersect(&TimeRange { from: at.minus(threshold.window), to: at });
        let found = self.search(query.with_common_fields(), 2).await?;
        let cells: Vec<&Value> = found.rows.iter().filter_map(Value::as_object).flat_map(|row| row.values()).collect();
        let number = match cells[..] {
            // Such as the average of no events.
            [] | [Value::Null] => None,
            [Value::Number(number)] => number.as_f64(),
            [Value::String(text)] => Some(text.parse().map_err(|_| no_number())?),
            _ => return Err(no_number()),
        };
        let values = number.map(|number| (Labels::new(), number)).into_iter().collect();
        Ok(Measurement { values, caveat: found.caveat, lack: None, promql: String::new() })
    }

    async fn measure_series(&self, threshold: &Threshold, at: Timestamp) -> Result<Measurement, MeasureError> {
        let unknown = || MeasureError::Unknown(threshold.metric.clone());
        let promql = threshold.promql();
        let query = vigil_promql::Query::parse(&promql).map_err(|_| unknown())?;
        let found = self
            .uses
            .promql
            .evaluate(SeriesScope::unlimited(), query.clone(), Times::At(at.millis()), Options::default())
            .await?;
        let QueryResult::Vector(all) = found.value.result else { return Err(unknown()) };
        let mut values = Vec::new();
        for mut series in all {
            if let Some((_, vigil_promql::Value::Float(value))) = series.samples.pop() {
                series.labels.remove(METRIC_NAME);
                values.push((series.labels, value));
            }
        }
        let caveat = (!found.warnings.is_empty()).then(|| found.warnings.join("; "));
        let lack = if caveat.is_some() { self.uses.metric_rules.doubts_about(query, at.millis()).await } else { None };
        Ok(Measurement { values, caveat, lack, promql })
    }
}
