//! Keeps the definitions of series between reads, since a body of samples names its series only by number.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::Absence;
use vigil_metrics::rows::{self, LabelFilter, WantedSeries};
use vigil_model::{LogId, Records};
use vigil_node::HiddenEvents;

use super::FeedError;
use super::batch::GapCause;
use super::bodies::{Bodies, Body};
use crate::base::limits::SAMPLE_DEFINITIONS_BYTES_MAX;
use crate::index::search::queries::Queries;

/// The matching series of the numbering that is being read in each log.
#[derive(Default)]
pub(super) struct Definitions {
    numberings: BTreeMap<LogId, Numbering>,
    /// The erasures that were known, and the events that were hidden, when they were read.
    erasures: vigil_crdt::control::Erasures,
    hidden: Arc<HiddenEvents>,
}

#[derive(Default)]
pub(super) struct Numbering {
    first: u64,
    /// The definitions before this seq were read.
    read_until: u64,
    pub(super) series: WantedSeries,
    /// Why some definitions are lost, and their samples with them.
    pub(super) gap: Option<GapCause>,
}

impl Definitions {
    /// Forgets everything if a series may have been erased, or the memory is used up.
    pub(super) fn revalidate(&mut self, queries: &Queries, hidden: &Arc<HiddenEvents>) {
        let control = queries.members.snapshot();
        let memory: usize = self.numberings.values().map(|numbering| numbering.series.memory()).sum();
        let is_full = memory > SAMPLE_DEFINITIONS_BYTES_MAX && self.numberings.len() > 1;
        if is_full || !control.erasures().is_same(&self.erasures) || !Arc::ptr_eq(hidden, &self.hidden) {
            *self = Definitions {
                numberings: BTreeMap::new(),
                erasures: control.erasures().clone(),
                hidden: hidden.clone(),
            };
        }
    }

    /// Returns the series of the body at `seq`, or why a body that may define some is delayed.
    pub(super) fn of_body(
        &mut self,
        bodies: &mut Bodies<'_, '_>,
        seq: u64,
        records: &Records,
    ) -> Result<Result<&Numbering, Absence>, FeedError> {
        let first = rows::numbering_of_body(records).unwrap_or(seq).min(seq);
        let numbering = self.numberings.entry(bodies.log).or_default();
        if numbering.first != first {
            *numbering = Numbering { first, read_until: first, ..Numbering::default() };
        }
        let labels = LabelFilter::of_query(&bodies.permitted.query().filter);
        while numbering.read_until <= seq {
            match bodies.get(numbering.read_until, seq + 1)? {
                Body::None => {}
                Body::Records(defining) => numbering.series.define(&defining, &labels),
                Body::Gone(reason, _) => numbering.gap = Some(reason),
                Body::Delayed(cause) => return Ok(Err(cause)),
            }
            numbering.read_until += 1;
        }
        Ok(Ok(numbering))
    }
}
