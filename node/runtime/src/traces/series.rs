//! Provides the statistics of spans to PromQL.

use std::ops::Range;

use vigil_metrics::span_series::{SpanStatistics, VisitSummary};
use vigil_model::Class;
use vigil_promql::StorageError;
use vigil_query::Filter;
use vigil_traces::statistics::step_of;

use super::catalog::{Spans, times_of};
use super::stored_spans;

impl SpanStatistics for Spans<'_> {
    fn read(
        &self,
        steps: Range<i64>,
        detailed_from: i64,
        visit: VisitSummary<'_>,
    ) -> Result<Vec<String>, StorageError> {
        // Every read of series reports the members whose samples are missing.
        let reported = self.queries.rows.coverage(Class::Metrics).missing;
        let mut missing = self.queries.rows.coverage(Class::Traces).missing;
        missing.retain(|member| reported.iter().all(|known| known.node != member.node));
        let mut warnings = self.summaries(&steps, detailed_from, visit)?;
        // Earlier gaps lower a counter, but change no rate.
        missing.extend(self.gaps(&times_of(&(detailed_from..steps.end))));
        warnings.extend(missing.iter().map(|missing| format!("spans of {} ({})", missing.node, missing.reason)));
        Ok(warnings)
    }

    fn latest(&self, steps: Range<i64>) -> Result<Option<i64>, StorageError> {
        if steps.is_empty() || stored_spans(self.queries) == 0 {
            return Ok(None);
        }
        let (postings, _) = self.postings(&Filter::All, &times_of(&steps))?;
        Ok(postings.iter().map(|posting| step_of(posting.last).min(steps.end - 1)).max())
    }
}
