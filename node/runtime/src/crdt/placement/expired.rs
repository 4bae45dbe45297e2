//! Stops waiting for bodies that expired before this node could fetch them.
//!
//! Retention leaves a missing body alone if a keep rule or a hold might protect it, until its author's mark arrives. That
//! may take hours, and a removed or restricted author writes none. The node gives up a body that is past its age and that
//! no member holds. If it may have been protected, a member must have deleted it by a rule; otherwise it counts as lost.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId};
use vigil_node::{BodyRanges, RetireWhy};

use super::{PlacementService, with_events};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};
use crate::base::writing::message::CoreMessage;

/// Interval between rounds while bodies are missing.
pub(super) const CHECK_EVERY: Duration = Duration::from_secs(3);
/// For how long headers in which nothing had expired are not read again. Lost bodies stay missing for long.
const READ_AGAIN_AFTER: Duration = Duration::from_secs(5 * 60);
/// Headers of one class of a log that a round reads.
const HEADERS_MAX: usize = 64 * 1024;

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
                Ok(unheld) if self.service.may_be_protected(&bodies) => {
                    BodyRanges { seqs: ranges::subtract(&unheld.seqs, &unheld.unexplained), ..bodies }
                }
                Ok(unheld) => BodyRanges { seqs: unheld.seqs, ..bodies },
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
    /// Returns the missing bodies of other members that this node fetches, and that have an age.
    fn awaited_bodies(&self) -> Vec<BodyRanges> {
        let me = self.members.me();
        let control = self.members.snapshot();
        // Its copies do not count, and it may not ask about all logs.
        if !control.is_full(&me) {
            return Vec::new();
        }
        let placement = self.rows.snapshots.snapshot().placement.clone();
        let mut awaited = Vec::new();
        for head in self.store.log_heads().iter().filter(|head| head.log.node != me) {
            let log = head.log;
            let fetched = self.rows.interest.follows(&me, &log.node).without(placement.skipped(&me, &log.node));
            for class in with_events().filter(|class| fetched.has(*class)) {
                let missing = &head.missing[usize::from(class.number())];
                if missing.is_empty() || control.ageing_policy(&log.node, class).is_none() {
                    continue;
                }
                let seqs = ranges::subtract(missing, &control.archived(&log, class));
                if !seqs.is_empty() {
                    awaited.push(BodyRanges { log, class, seqs });
                }
            }
        }
        awaited
    }

    fn may_be_protected(&self, bodies: &BodyRanges) -> bool {
        let control = self.members.snapshot();
        let policy = control.ageing_policy(&bodies.log.node, bodies.class);
        policy.is_none_or(|policy| control.may_protect(policy, bodies.class))
    }

    /// Gives up those of the bodies that are past their age, and returns whether there were any. It may block.
    fn give_up_expired(&self, unheld: &BodyRanges) -> bool {
        let seqs = self.past_their_age(unheld);
        if seqs.is_empty() {
            return false;
        }
        let BodyRanges { log, class, .. } = *unheld;
        tracing::debug!(%log, %class, ranges = seqs.len(), "giving up bodies that have expired everywhere");
        self.send(CoreMessage::Retire { why: RetireWhy::Age, log, class, seqs, holds: None });
        true
    }

    /// Returns the seqs of those bodies that are past their age, by their headers.
    fn past_their_age(&self, BodyRanges { log, class, seqs }: &BodyRanges) -> Ranges {
        let control = self.members.snapshot();
        let policy = control.ageing_policy(&log.node, *class);
        let (Some(policy), Some(number)) = (policy, self.store.log_number(log)) else { return Vec::new() };
        let now = clock::now();
        let mut expired: Ranges = Vec::new();
        for seq in ranges::subtract(seqs, &self.store.pruned(number).ranges()).into_iter().flatten().take(HEADERS_MAX) {
            let Ok(Some(signed)) = self.store.header(BlockRef { log: number, seq }) else { continue };
            let continues_range = expired.last().is_some_and(|last| last.end == seq);
            let goes = match signed.header.body(*class) {
                Some(body) => policy.has_expired(*class, body.last.min(signed.header.sealed.time()), now),
                None => continues_range,
            };
            match expired.last_mut() {
                Some(last) if goes && continues_range => last.end = seq + 1,
                _ if goes => expired.push(seq..seq + 1),
                _ => {}
            }
        }
        expired
    }
}
