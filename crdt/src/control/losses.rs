//! The bodies whose loss an administrator has accepted.
//!
//! Such a record deletes nothing, and a body that turns up again is fetched and found. It only changes what it means that
//! nobody has the body: a known gap, instead of a fault that may pass. A member that gets such a body withdraws
//! the acceptance, so that the body counts like any other again. Earlier releases skip these records.

use std::collections::BTreeMap;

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

/// A withdrawal sorts after the acceptances that it refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Decision {
    Accepted,
    Withdrawn,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct History {
    decisions: BTreeMap<(Timestamp, Decision), Ranges>,
    outcome: Option<AcceptedLoss>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Losses(SharedMap<(LogId, Class), History>);

impl Losses {
    pub(super) fn add(&mut self, record: &StoredRecord) {
        let (decision, ranges) = match &*record.op {
            Op::AcceptLoss { ranges } => ((record.at, Decision::Accepted), ranges),
            Op::WithdrawLoss { accepted_at, ranges } => ((*accepted_at, Decision::Withdrawn), ranges),
            _ => return,
        };
        for of_log in ranges.chunk_by(|a, b| (a.log, a.class) == (b.log, b.class)) {
            let history = self.0.get_or_insert_with((of_log[0].log, of_log[0].class), History::default);
            let seqs = ranges::normalise(of_log.iter().map(|range| range.seqs.clone()).collect());
            let known = history.decisions.entry(decision).or_default();
            *known = ranges::union(known, &seqs);
            history.outcome = history.replay();
        }
    }
}

impl History {
    fn replay(&self) -> Option<AcceptedLoss> {
        let mut loss = AcceptedLoss { seqs: Ranges::new(), at: Timestamp::MIN };
        for ((at, decision), seqs) in &self.decisions {
            match decision {
                Decision::Accepted => loss = AcceptedLoss { seqs: ranges::union(&loss.seqs, seqs), at: *at },
                Decision::Withdrawn => loss.seqs = ranges::subtract(&loss.seqs, seqs),
            }
        }
        (!loss.seqs.is_empty()).then_some(loss)
    }
}

impl Control {
    /// Returns the accepted loss of a class of a log, if there is one.
    pub fn accepted_loss(&self, log: &LogId, class: Class) -> Option<&AcceptedLoss> {
        self.evidence().losses.0.get(&(*log, class))?.outcome.as_ref()
    }

    /// Returns all accepted losses, sorted by log and class.
    pub fn accepted_losses(&self) -> impl Iterator<Item = (LogId, Class, &AcceptedLoss)> {
        let histories = self.evidence().losses.0.iter();
        histories.filter_map(|((log, class), history)| Some((*log, *class, history.outcome.as_ref()?)))
    }

    /// Returns the seqs of [`Control::accepted_loss`].
    pub fn lost(&self, log: &LogId, class: Class) -> &[std::ops::Range<u64>] {
        self.accepted_loss(log, class).map_or(&[], |loss| &loss.seqs)
    }
}
