//! What one execution of a query reads when several nodes take part: records, or the samples that they unfold to.

use std::sync::Arc;

use vigil_index::{BodySource, QueryError, Sources};
use vigil_model::Class;
use vigil_query::{PermittedQuery, TimeRange};

use super::queries::Queries;
use super::samples::SampleSource;
use super::snapshot::Snapshot;
use super::watched::Watched;

pub(super) struct Input {
    pub(super) watched: Arc<Watched>,
    /// Set for class `metrics`.
    pub(super) samples: Option<Arc<SampleSource>>,
}

impl Input {
    /// May ask members for the definitions of the samples that are here.
    pub(super) fn of(queries: &Queries, snapshot: &Snapshot<'_>, query: &PermittedQuery) -> Result<Input, QueryError> {
        let watched = Arc::new(Watched::new(snapshot.source.clone()));
        let is_metrics = query.class() == Class::Metrics;
        let samples = is_metrics.then(|| SampleSource::new(snapshot, query, watched.clone(), Some(queries)));
        Ok(Input { samples: samples.transpose()?.map(Arc::new), watched })
    }

    pub(super) fn sources<'a>(&'a self, snapshot: &Snapshot<'a>) -> Sources<'a> {
        match &self.samples {
            Some(samples) => Sources { index: &**samples, tail: &[], bodies: &**samples },
            None => snapshot.sources,
        }
    }

    pub(super) fn bodies(&self) -> Arc<dyn BodySource> {
        match &self.samples {
            Some(samples) => samples.clone(),
            None => self.watched.clone(),
        }
    }

    /// Returns the times of the records that may have rows of these times.
    pub(super) fn record_times(&self, time: &TimeRange) -> TimeRange {
        if self.samples.is_some() { vigil_metrics::rows::record_times(time) } else { *time }
    }

    /// Whether samples may have been left out because their labels were not found.
    pub(super) fn lacks_definitions(&self) -> bool {
        self.samples.as_ref().is_some_and(|samples| samples.lacks_definitions())
    }
}
