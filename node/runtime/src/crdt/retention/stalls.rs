//! Decides when retention counts as stalled: its rules are in force, but the node cannot meet them.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_model::units::size_round;
use vigil_model::{Class, LogId};

use super::ClockJump;
use crate::base::clock::Instant;
use crate::base::health::Problem;

/// How long a deletion or a confirmation of the time may take.
const PATIENCE: Duration = Duration::from_secs(10 * 60);
/// How long peers may take to confirm their copies, which can end a shortage of space.
const CONFIRMATION_TIME: Duration = Duration::from_secs(15);

/// Something that a pass found in the way of the rules.
#[derive(Clone, Debug)]
pub(super) enum Stall {
    /// The clock is not trusted.
    Clock(ClockJump),
    /// A class exceeds its size by bytes that must stay.
    TooLarge {
        class: Class,
        excess: u64,
    },
    /// Too little disk space is free, and nothing may be deleted.
    DiskLow,
    /// Bodies were chosen for deletion, starting at this seq. That is normal unless it repeats.
    NotDeleted {
        log: LogId,
        class: Class,
        first_seq: u64,
    },
    Panicked,
}

/// What makes stalls of successive passes the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Identity {
    Clock,
    TooLarge(Class),
    DiskLow,
    NotDeleted(LogId, Class, u64),
    Panicked,
}

impl Stall {
    fn identity(&self) -> Identity {
        match *self {
            Stall::Clock(_) => Identity::Clock,
            Stall::TooLarge { class, .. } => Identity::TooLarge(class),
            Stall::DiskLow => Identity::DiskLow,
            Stall::NotDeleted { log, class, first_seq } => Identity::NotDeleted(log, class, first_seq),
            Stall::Panicked => Identity::Panicked,
        }
    }

    /// Returns how long it must last to be reported.
    fn patience(&self) -> Duration {
        match self {
            Stall::Clock(_) | Stall::NotDeleted { .. } => PATIENCE,
            Stall::TooLarge { .. } | Stall::DiskLow => CONFIRMATION_TIME,
            Stall::Panicked => Duration::ZERO,
        }
    }

    /// Whether a message from a peer can end it.
    pub(super) fn may_end_soon(&self) -> bool {
        matches!(self, Stall::Clock(_) | Stall::TooLarge { .. } | Stall::DiskLow)
    }

    fn describe(&self) -> Problem {
        let stalled = |why: &str, fix: &str| Problem::warning(format!("retention is stalled: {why}"), fix);
        match self {
            Stall::Clock(jump) => stalled(&jump.to_string(), "check this node's clock, and connect it to a member"),
            Stall::TooLarge { class, excess } => stalled(
                &format!(
                    "retention.{class}.size is exceeded by {}, which a hold or a keep rule protects, which this node \
                     holds for an edge node, or which is not in cold storage yet",
                    size_round(*excess)
                ),
                "raise the size, release the hold, connect a member without a size limit, or lower archive.after",
            ),
            Stall::DiskLow => stalled(
                "less disk space is free than retention.free_disk, and nothing more may be deleted",
                "free some space, release a hold, connect a member without a size limit, or lower archive.after",
            ),
            Stall::NotDeleted { log, class, first_seq } => stalled(
                &format!("{class} of log {log} from block {first_seq} on are due, but were not deleted"),
                "see the node's log; if the store can write, too many protected blocks lie in between: restart the node, \
                 which begins a new log",
            ),
            Stall::Panicked => stalled("a pass failed with an internal error", "report it with the node's log"),
        }
    }
}

/// The stalls of the last pass, and since when each has lasted.
#[derive(Default)]
pub(super) struct Stalls(BTreeMap<Identity, Instant>);

impl Stalls {
    /// Takes the stalls of a pass, and describes the first that has lasted long enough.
    pub(super) fn update(&mut self, stalls: Vec<Stall>, now: Instant) -> Option<Problem> {
        let since = |stall: &Stall| (stall.identity(), self.0.get(&stall.identity()).copied().unwrap_or(now));
        self.0 = stalls.iter().map(since).collect();
        stalls.iter().find(|stall| now - self.0[&stall.identity()] >= stall.patience()).map(Stall::describe)
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{Epoch, NodeId};

    use super::*;

    #[test]
    fn only_bodies_that_stay_expired_count_as_a_stall() {
        let log = LogId { node: NodeId([1; 32]), epoch: Epoch([2; 16]) };
        let due = |first_seq| vec![Stall::NotDeleted { log, class: Class::Logs, first_seq }];
        let start = Instant::now();
        let mut stalls = Stalls::default();
        assert_eq!(stalls.update(due(1), start), None);
        assert_eq!(stalls.update(due(2), start + PATIENCE), None);
        assert!(
            stalls
                .update(due(2), start + 2 * PATIENCE)
                .is_some_and(|why| format!("{why:?}").contains("from block 2 on"))
        );
        assert_eq!(stalls.update(Vec::new(), start + 3 * PATIENCE), None);
    }
}
