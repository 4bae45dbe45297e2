//! The bodies whose events an import has stored again, after retention had deleted them by mistake.
//!
//! The copies replace them for good. Such a record therefore counts as a retention mark, and no hold or keep rule spares
//! the originals: on a restored member they would count twice, and escape the erasures of their copies. Earlier releases
//! skip these records.

use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges;
use vigil_model::{Class, LogId};

use super::fold::{Control, StoredRecord};
use super::retention::check_expire;
use super::{ControlError, ExpiredRange, Op};
use crate::shared_map::SharedMap;

/// The log, start and end of the blocks that have the copies.
type Copies = (LogId, u64, u64);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Recoveries {
    originals: SharedMap<(LogId, Class), Arc<[Range<u64>]>>,
    /// By the first seq of the originals.
    copies: SharedMap<(LogId, Class, u64), Copies>,
}

impl Recoveries {
    pub(super) fn add(&mut self, record: &StoredRecord) {
        let Op::Recover { originals, copies } = &*record.op else { return };
        let copies = (copies.log, copies.seqs.start, copies.seqs.end);
        for ExpiredRange { log, class, seqs } in originals {
            let known = self.originals.get_or_insert_with((*log, *class), Arc::default);
            *known = ranges::union(known, std::slice::from_ref(seqs)).into();
            // Members that cannot reach each other may both recover them.
            let known = self.copies.get_or_insert_with((*log, *class, seqs.start), || copies);
            *known = copies.max(*known);
        }
    }

    pub(super) fn has_originals_of(&self, other: &Recoveries) -> bool {
        self.originals == other.originals
    }
}

impl Control {
    /// Returns the seqs whose bodies have been replaced by copies. They may include blocks without a body of the class.
    pub fn recovered(&self, log: &LogId, class: Class) -> &[Range<u64>] {
        self.evidence().recoveries.originals.get(&(*log, class)).map_or(&[], |seqs| &**seqs)
    }

    /// Returns [`Control::recovered`] for all logs and classes that have any.
    pub fn all_recovered(&self) -> impl Iterator<Item = (LogId, Class, &[Range<u64>])> {
        self.evidence().recoveries.originals.iter().map(|((log, class), seqs)| (*log, *class, &**seqs))
    }

    /// Returns the blocks among which the copy of a body is; `None` unless it was recovered.
    pub fn copies_of(&self, log: &LogId, class: Class, seq: u64) -> Option<ExpiredRange> {
        ranges::containing(self.recovered(log, class), seq)?;
        let (_, &(log, start, end)) = self.evidence().recoveries.copies.last_below(&(*log, class, seq + 1))?;
        Some(ExpiredRange { log, class, seqs: start..end })
    }
}

/// Validates a recovery against the format rules.
pub(super) fn check_recovery(originals: &[ExpiredRange], copies: &ExpiredRange) -> Result<(), ControlError> {
    check_expire(originals)?;
    check_expire(std::slice::from_ref(copies))?;
    let has_one_class = originals.iter().all(|range| range.class == copies.class);
    match has_one_class && matches!(copies.class, Class::Logs | Class::Traces) {
        true => Ok(()),
        false => Err(ControlError::Malformed("a recovery has either log events or spans")),
    }
}
