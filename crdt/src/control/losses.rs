//! The bodies whose loss an administrator has accepted.
//!
//! Such a record deletes nothing, and a body that turns up again is fetched and found. It only changes what it means that
//! nobody has the body: a known gap, instead of a fault that may pass. Earlier releases skip these records.

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, Timestamp};

use super::Op;
use super::fold::{Control, StoredRecord};
use crate::shared_map::SharedMap;

/// What is lost of one class of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcceptedLoss {
    /// They may include blocks without a body of the class.
    pub seqs: Ranges,
    /// When the latest part was accepted.
    pub at: Timestamp,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Losses(SharedMap<(LogId, Class), AcceptedLoss>);

impl Losses {
    pub(super) fn add(&mut self, record: &StoredRecord) {
        let Op::AcceptLoss { ranges } = &*record.op else { return };
        for range in ranges {
            let nothing = || AcceptedLoss { seqs: Vec::new(), at: record.at };
            let known = self.0.get_or_insert_with((range.log, range.class), nothing);
            known.seqs = ranges::union(&known.seqs, std::slice::from_ref(&range.seqs));
            known.at = known.at.max(record.at);
        }
    }
}

impl Control {
    /// Returns the accepted loss of a class of a log, if there is one.
    pub fn accepted_loss(&self, log: &LogId, class: Class) -> Option<&AcceptedLoss> {
        self.evidence().losses.0.get(&(*log, class))
    }

    /// Returns the seqs of [`Control::accepted_loss`].
    pub fn lost(&self, log: &LogId, class: Class) -> &[std::ops::Range<u64>] {
        self.accepted_loss(log, class).map_or(&[], |loss| &loss.seqs)
    }
}
