//! Stops waiting for bodies that expired before this node could fetch them.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_fate::Unheld;
use vigil_model::{Class, LogId, NodeId};
use vigil_node::BodyRanges;

use super::PlacementService;
use crate::base::clock::Instant;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};
use crate::base::writing::message::CoreMessage;

/// Interval between rounds while bodies are missing.
pub(super) const CHECK_EVERY: Duration = Duration::from_secs(3);
/// For how long headers in which nothing had expired are not read again. Lost bodies stay missing for long.
const READ_AGAIN_AFTER: Duration = Duration::from_secs(5 * 60);

pub(super) struct ExpiredBodies {
    service: PlacementService,
    /// When headers were read in vain.
    read_in_vain: BTreeMap<Look, Instant>,
}

/// A look at the headers of missing bodies, from a seq on.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Look {
    log: LogId,
    class: Class,
    from: u64,
    /// Once a member has deleted some of them by a rule, they are worth another look.
    is_unexplained: bool,
}

impl ExpiredBodies {
    pub(super) fn new(service: PlacementService) -> ExpiredBodies {
        ExpiredBodies { service, read_in_vain: BTreeMap::new() }
    }
}

impl Worker for ExpiredBodies {
    async fn round(&mut self) -> Outcome {
        let now = Instant::now();
        self.read_in_vain.retain(|_, read_at| now < *read_at + READ_AGAIN_AFTER);
        let awaited = self.service.awaited_bodies();
        if awaited.is_empty() {
            return Ok(Next::OnChange);
        }
        for bodies in awaited {
            let unheld = match self.service.unheld(&bodies).await {
                Ok(unheld) => unheld,
                Err(why) => {
                    tracing::debug!(log = %bodies.log, %why, "cannot tell yet whether missing bodies have expired");
                    continue;
                }
            };
            let Some(first) = unheld.seqs.first() else { continue };
            let is_unexplained = unheld.seqs == unheld.unexplained;
            let key = Look { log: bodies.log, class: bodies.class, from: first.start, is_unexplained };
            if self.read_in_vain.contains_key(&key) {
                continue;
            }
            let service = self.service.clone();
            if !blocking(move || service.give_up_expired(bodies.log, bodies.class, &unheld)).await? {
                self.read_in_vain.insert(key, now);
            }
        }
        Ok(Next::After(CHECK_EVERY))
    }
}

impl PlacementService {
    /// Returns the missing bodies that this node fetches.
    fn awaited_bodies(&self) -> Vec<BodyRanges> {
        let me = self.members.me();
        let placement = self.rows.snapshots.snapshot().placement.clone();
        let fetched = |author: &NodeId| self.rows.interest.follows(&me, author).without(placement.skipped(&me, author));
        self.ask(|replica| replica.awaited(fetched))
    }

    /// Gives up those of the bodies that have expired, and returns whether there were any. It may block.
    fn give_up_expired(&self, log: LogId, class: Class, unheld: &Unheld) -> bool {
        let seqs = self.ask(|replica| replica.to_give_up(log, class, unheld));
        if seqs.is_empty() {
            return false;
        }
        tracing::debug!(%log, %class, ranges = seqs.len(), "giving up bodies that have expired everywhere");
        let why = self.ask(|replica| replica.why_given_up(&log));
        self.send(CoreMessage::Retire { why, log, class, seqs, holds: None });
        true
    }
}
