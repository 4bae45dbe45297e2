//! Decides what a subscription does with each body of one log: deliver it, wait for it, or report a gap.

use std::sync::Arc;

use vigil_backend::{Absence, Obstacle};
use vigil_model::{LogId, Records};
use vigil_query::PermittedQuery;

use super::FeedError;
use super::batch::GapCause;
use crate::index::reader::{self, Reading};

/// The state of a block's body.
pub(super) enum Body {
    /// The block has no body of the class.
    None,
    Records(Arc<Records>),
    /// It may still exist, and is tried again later.
    Delayed(Absence),
    /// It will never be delivered. The number of its records is unknown if the header is pruned.
    Gone(GapCause, Option<u64>),
}

/// The bodies of one log.
pub(super) struct Bodies<'a, 'r> {
    pub(super) reading: &'a mut Reading<'r>,
    pub(super) permitted: &'a PermittedQuery,
    pub(super) log: LogId,
}

impl Bodies<'_, '_> {
    /// Returns the body of a block. The caller is going to read on until the seq `until`.
    pub(super) fn get(&mut self, seq: u64, until: u64) -> Result<Body, FeedError> {
        let log = self.log;
        let absence = match self.reading.body((log, seq), (seq + 1..until).map(|seq| (log, seq)))? {
            reader::Body::None => return Ok(Body::None),
            reader::Body::Records(records) | reader::Body::Signed(_, records) => return Ok(Body::Records(records)),
            reader::Body::Absent(absence) => absence,
        };
        let reason = match absence {
            Absence::Expired | Absence::Erased => GapCause::Deleted,
            Absence::Lost => GapCause::Lost,
            // Only a change of this node's settings would end these.
            Absence::Unreachable(Obstacle::MembersNotAsked) => GapCause::Elsewhere,
            Absence::Unreachable(Obstacle::ColdStorageNotRead) => GapCause::Archived,
            Absence::Unreachable(_) | Absence::Unknown => return Ok(Body::Delayed(absence)),
        };
        Ok(Body::Gone(reason, self.reading.listed_records((log, seq)).map(u64::from)))
    }
}
