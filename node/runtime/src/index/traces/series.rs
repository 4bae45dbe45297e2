//! Provides the statistics of spans to PromQL.

use std::ops::Range;

use vigil_metrics::span_series::{SpanStatistics, VisitSummary};
use vigil_model::{Class, Timestamp};
use vigil_promql::StorageError;
use vigil_query::{Filter, TimeRange};
use vigil_traces::statistics::step_of;

use super::catalog::{Spans, times_of};
use super::periods::Counted;
use super::stored_spans;
use crate::index::remote::Elsewhere;

impl SpanStatistics for Spans<'_> {
    fn read(
        &self,
        steps: Range<i64>,
        detailed_from: i64,
        visit: VisitSummary<'_>,
    ) -> Result<Vec<String>, StorageError> {
        // Every read of series reports the members whose samples are missing.
        let reported = self.queries.missing_members(Class::Metrics);
        let mut missing = self.queries.missing_members(Class::Traces);
        missing.retain(|member| reported.iter().all(|known| known.node != member.node));
        let (mut warnings, unlisted) = self.summaries(&steps, detailed_from, Counted::AtEnd, visit)?;
        missing.extend(unlisted);
        // Earlier gaps lower a counter, but change no rate.
        missing.extend(self.gaps(&times_of(&(detailed_from..steps.end))));
        warnings.extend(missing.iter().map(super::warning));
        Ok(warnings)
    }

    fn latest(&self, steps: Range<i64>) -> Result<Option<i64>, StorageError> {
        let is_all_here = self.elsewhere.as_ref().is_none_or(Elsewhere::is_empty);
        if steps.is_empty() || (is_all_here && stored_spans(self.queries) == 0) {
            return Ok(None);
        }
        let times = times_of(&steps);
        let (postings, _) = self.postings(&Filter::All, &times, None)?;
        let (matches, is_answered) = self.matches_elsewhere(&Filter::All, &times)?;
        let here = postings.iter().map(|posting| posting.last);
        let latest = here.chain(matches.times.map(|(_, last)| last)).chain(self.latest_archived(&times)).max();
        let last_step = steps.end - 1;
        // Reading the last day reports the holders that do not answer.
        Ok(latest.map(|time| step_of(time).min(last_step)).or((!is_answered).then_some(last_step)))
    }
}

impl Spans<'_> {
    /// Returns the time of the latest span in cold storage, if that is read.
    fn latest_archived(&self, times: &TimeRange) -> Option<Timestamp> {
        self.elsewhere.as_ref().filter(|elsewhere| elsewhere.reads_cold_storage())?;
        let control = self.queries.members.snapshot();
        let objects =
            control.cold_objects().filter(|it| it.class == Class::Traces && times.overlaps(it.first, it.last));
        objects.map(|object| object.last).max()
    }
}
