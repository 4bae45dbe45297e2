//! The interface through which PromQL and the other calls of Prometheus's API read series.

use serde::{Deserialize, Serialize};
use vigil_metrics::query::{SeriesScope, SeriesSearch, TimeSpan};
use vigil_metrics::{Cardinality, Metadata, SeriesExemplars};
use vigil_promql::{Answer, EvalError, LabelSet, Options, Query, StorageError, Times};

use crate::{Boxed, QueryFailure};

/// The outcome of a read. Dropping the future cancels the read.
pub type SeriesRead<T> = Boxed<'static, Result<Covered<T>, PromqlFailure>>;

/// Evaluates queries and lists series, always within a scope.
pub trait PromqlBackend: Send + Sync {
    /// Evaluates a query. The node may lower the limit on samples to fit `query.memory`.
    fn evaluate(&self, scope: SeriesScope, query: Query, times: Times, options: Options) -> SeriesRead<Answer>;

    /// Returns the first `limit` series.
    fn series(&self, scope: SeriesScope, search: SeriesSearch, limit: usize) -> SeriesRead<Vec<LabelSet>>;

    fn label_names(&self, scope: SeriesScope, search: SeriesSearch) -> SeriesRead<Vec<String>>;

    fn label_values(&self, scope: SeriesScope, name: String, search: SeriesSearch) -> SeriesRead<Vec<String>>;

    fn metadata(&self, scope: SeriesScope, search: SeriesSearch) -> SeriesRead<Vec<Metadata>>;

    fn exemplars(&self, scope: SeriesScope, search: SeriesSearch) -> SeriesRead<Vec<SeriesExemplars>>;

    /// Counts the series, with the `top` largest entries of each list.
    fn cardinality(&self, scope: SeriesScope, times: TimeSpan, top: usize) -> SeriesRead<Cardinality>;

    /// Returns this node's limits and refusals, unless the scope is limited: they tell of the series of others.
    fn limits(&self, scope: &SeriesScope) -> Option<SeriesLimits>;
}

/// A node's limits on the series that are written through it, and what it has refused since it started.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SeriesLimits {
    /// The series that count against `max_series`.
    pub active_series: u64,
    pub max_series: usize,
    pub max_labels: usize,
    pub max_label_name_bytes: usize,
    pub max_label_value_bytes: usize,
    pub refused_samples: u64,
    pub last_refusal: Option<SampleRefusal>,
}

/// When and why samples were refused.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SampleRefusal {
    /// RFC 3339.
    pub time: String,
    /// Names the first offender and the reason.
    pub message: String,
}

/// A result, and what it may be missing.
#[derive(Clone, Debug)]
pub struct Covered<T> {
    pub value: T,
    /// A sentence for each member or gap that may have samples of the times that were read, followed by the warnings
    /// of the store.
    pub warnings: Vec<String>,
    /// A sentence for each missing member that matters only if it has received samples long after their time.
    pub infos: Vec<String>,
}

impl<T> Covered<T> {
    pub fn new(value: T, warnings: Vec<String>) -> Covered<T> {
        Covered { value, warnings, infos: Vec::new() }
    }
}

/// Why series could not be read.
#[derive(Debug, thiserror::Error)]
pub enum PromqlFailure {
    /// The node is busy, or the query was stopped.
    #[error(transparent)]
    Query(#[from] QueryFailure),
    #[error(transparent)]
    Evaluation(#[from] EvalError),
    #[error("cannot read series: {0}")]
    Storage(#[from] StorageError),
}
