//! Stops waiting for bodies that expired before this node could fetch them.

use std::collections::BTreeMap;
use std::time::Duration;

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
    /// When the headers from a seq on were read in vain.
    read_in_vain: BTreeMap<(LogId, Class, u64), Instant>,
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
                Ok(unheld) => self.service.ask(|replica| replica.hopeless(bodies.log, bodies.class, &unheld)),
                Err(why) => {
                    tracing::debug!(log = %bodies.log, %why, "cannot tell yet whether missing bodies have expired");
                    continue;
                }
            };
            let Some(first) = unheld.seqs.first() else { continue };
            let key = (unheld.log, unheld.class, first.start);
            if self.read_in_vain.contains_key(&key) {
                continue;
            }
            let service = self.service.clone();
            if !blocking(move || service.give_up_expired(&unheld)).await? {
                self.read_in_vain.insert(key, now);
            }
        }
        Ok(Next::After(CHECK_EVERY))
    }
}

impl PlacementService {
    /// Returns the missing bodies that this node fetches, and that have an age.
    fn awaited_bodies(&self) -> Vec<BodyRanges> {
        let me = self.members.me();
        let placement = self.rows.snapshots.snapshot().placement.clone();
        let fetched = |author: &NodeId| self.rows.interest.follows(&me, author).without(placement.skipped(&me, author));
        self.ask(|replica| replica.awaited(fetched))
    }

    /// Gives up those of the bodies that are past their age, and returns whether there were any. It may block.
    fn give_up_expired(&self, unheld: &BodyRanges) -> bool {
        let seqs = self.ask(|replica| replica.past_their_age(unheld));
        if seqs.is_empty() {
            return false;
        }
        let BodyRanges { log, class, .. } = *unheld;
        tracing::debug!(%log, %class, ranges = seqs.len(), "giving up bodies that have expired everywhere");
        let why = self.ask(|replica| replica.why_given_up(&log));
        self.send(CoreMessage::Retire { why, log, class, seqs, holds: None });
        true
    }
}
