//! Tracks suspected forks, and proven forks whose proof is not yet known to all.

use std::collections::BTreeMap;

use vigil_crdt::control::Op;
use vigil_crdt::replica::ForkProof;
use vigil_gossip::Link;
use vigil_model::{Backoff, LogId, NodeId, SignedHeader};

use crate::clock::Elapsed;
use crate::limits::SUSPECTS_MAX;

/// The pauses after which a proof is written again if its record did not get through (queues full, disk full).
const AGAIN: Backoff = Backoff::doubling_ms(10_000, 60 * 60 * 1_000);

/// A header for an occupied position. The stored header must be looked up for comparison.
#[derive(Debug)]
struct Suspect {
    header: Box<SignedHeader>,
    link: Link,
    requested: bool,
}

/// A fork proof waiting to be written.
#[derive(Debug)]
struct PendingProof {
    proof: ForkProof,
    due: Elapsed,
    /// Number of write attempts.
    tries: u32,
}

impl PendingProof {
    fn op(&self) -> Op {
        let [lower, upper] = self.proof.headers().map(|header| Box::new(header.clone()));
        Op::Fork { lower, upper }
    }
}

/// Forks that this node detected itself.
#[derive(Debug, Default)]
pub(crate) struct Forks {
    suspects: BTreeMap<(LogId, u64), Suspect>,
    alarms: BTreeMap<LogId, PendingProof>,
    /// By restricted member, the place of the last fork that was not taken on its word.
    pub(crate) refused: BTreeMap<NodeId, (LogId, u64)>,
}

impl Forks {
    /// Records a validly signed header for an occupied position. Beyond the limit it is dropped: frontier comparison
    /// eventually finds every fork.
    pub(crate) fn suspect(&mut self, header: Box<SignedHeader>, link: Link) {
        let at = (header.header.log, header.header.seq);
        if self.suspects.len() < SUSPECTS_MAX {
            self.suspects.entry(at).or_insert(Suspect { header, link, requested: false });
        }
    }

    /// Returns the positions whose headers should be looked up now. `blocks` gives a log's number of durable blocks.
    pub(crate) fn due_lookups(&mut self, blocks: impl Fn(&LogId) -> u64) -> Vec<(LogId, u64)> {
        let fresh = self.suspects.iter_mut().filter(|((log, seq), it)| !it.requested && *seq < blocks(log));
        fresh
            .map(|(place, suspect)| {
                suspect.requested = true;
                *place
            })
            .collect()
    }

    /// Removes and returns the suspect at a position once its lookup has completed.
    pub(crate) fn found(&mut self, log: &LogId, seq: u64) -> Option<(Box<SignedHeader>, Link)> {
        let requested = self.suspects.get(&(*log, seq)).is_some_and(|suspect| suspect.requested);
        let suspect = requested.then(|| self.suspects.remove(&(*log, seq)))??;
        Some((suspect.header, suspect.link))
    }

    /// Records a proven fork. Of several in one log, the lowest is written.
    pub(crate) fn prove(&mut self, proof: ForkProof, now: Elapsed) {
        let known = self.alarms.get(&proof.log());
        let lower = known.is_none_or(|alarm| proof.seq() < alarm.proof.seq());
        if lower && (known.is_some() || self.alarms.len() < SUSPECTS_MAX) {
            self.alarms.insert(proof.log(), PendingProof { proof, due: now, tries: 0 });
        }
    }

    /// Forgets the proofs that `known` reports as known to all.
    pub(crate) fn settle(&mut self, known: impl Fn(&LogId, u64) -> bool) {
        self.alarms.retain(|log, alarm| !known(log, alarm.proof.seq()));
    }

    /// Returns the proofs that are not `known`, as control operations.
    pub(crate) fn unrecorded_proofs(&self, known: impl Fn(&LogId, u64) -> bool) -> impl Iterator<Item = Op> {
        self.alarms.iter().filter(move |(log, alarm)| !known(log, alarm.proof.seq())).map(|(_, alarm)| alarm.op())
    }

    /// Returns when the next proof is due to be written.
    pub(crate) fn due_at(&self) -> Option<Elapsed> {
        self.alarms.values().map(|alarm| alarm.due).min()
    }

    /// Returns the proofs that are due now and schedules their retry, in case they are still not known to all by then.
    pub(crate) fn due(&mut self, now: Elapsed) -> Vec<Op> {
        let due = self.alarms.values_mut().filter(|alarm| alarm.due <= now);
        due.map(|alarm| {
            alarm.due = now.plus_millis(AGAIN.pause_ms(alarm.tries));
            alarm.tries = alarm.tries.saturating_add(1);
            alarm.op()
        })
        .collect()
    }
}
