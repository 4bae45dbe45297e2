//! Runs metrics queries.

use vigil_backend::run_blocking;
use vigil_traceql::{Intervals, MetricsError, MetricsQuery, Recorder, Series, Subject};

use super::SpanReader;
use super::scan::Consumer;
use crate::http::failure::Failure;

impl SpanReader {
    /// Computes the series of a query from all matching spans.
    pub(crate) async fn series(&self, query: MetricsQuery, intervals: Intervals) -> Result<Vec<Series>, Failure> {
        let mut measured = Vec::new();
        for measurement in &query.measurements {
            let recorder = Recorder::new(measurement.clone(), intervals);
            let recorder = self.scan(&measurement.pipeline, measurement.plan(), intervals.range(), recorder).await?;
            let all = run_blocking(move || recorder.finish()).await??;
            self.hold(all.iter().map(|series| size_of_val(series.values.as_slice())).sum())?;
            measured.push(all);
        }
        Ok(run_blocking(move || query.combine(measured, intervals)).await?)
    }
}

impl Consumer for Recorder {
    fn consume(&mut self, subject: Subject<'_>) -> Result<(), Failure> {
        Ok(self.add(subject)?)
    }

    fn bytes(&self) -> usize {
        self.size()
    }
}

impl From<MetricsError> for Failure {
    fn from(error: MetricsError) -> Failure {
        Failure::Query(error.to_string())
    }
}
