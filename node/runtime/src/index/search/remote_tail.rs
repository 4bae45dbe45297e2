//! Feeds a live tail on a node that gets only the headers of some new blocks.
//!
//! An event takes its place in the tail when its header arrives, so cursors stay local sequence numbers. A tail that
//! resumes on a node that gets all bodies, but has dropped some, keeps the order in which the bodies arrived. The
//! holders apply the tail's query, and send only what matches.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_backend::{Absence, Obstacle, QueryFailure, TailBatch, TailEntry, TailOrder, TailStep};
use vigil_crdt::StoreError;
use vigil_index::Supervisor;
use vigil_model::{Class, Timestamp};
use vigil_query::PermittedQuery;

use super::queries::Queries;
use crate::base::follower::LogFollower;
use crate::base::{clock, wait};
use crate::crdt::signed_bodies::{BlockId, ColdReads};
use crate::index::reader::{Body, Reading, Want};
use crate::index::remote::Share;

/// How often the holders are asked for a block, and the pause in between. A header may be faster than its body.
const ATTEMPTS: usize = 4;
const PAUSE: Duration = Duration::from_millis(250);
/// A tail waits at an unreachable block until it is this old, so a restart of its holder or of this node leaves no gap.
const PATIENCE: Duration = Duration::from_secs(60);

/// A new block that has a body of the tail's class.
struct NewBody {
    block: BlockId,
    local_seq: u64,
    events: u32,
    sealed: Timestamp,
}

/// The blocks of one step.
struct NewBlocks {
    bodies: Vec<NewBody>,
    /// The local sequence number of the last.
    local_seq: u64,
    /// Number of blocks whose headers are pruned. Only a tail that resumes after a long time meets any.
    pruned: u64,
}

impl Queries {
    /// See [`vigil_backend::SearchBackend::tail_step`].
    pub(super) fn tail_step(
        &self,
        permitted: &PermittedQuery,
        order: TailOrder,
        after: &TailEntry,
        bytes: usize,
        supervisor: &Supervisor,
    ) -> Result<TailStep, QueryFailure> {
        let class = permitted.class();
        let new =
            self.new_bodies(class, order, after, bytes).map_err(|error| QueryFailure::Failed(error.to_string()))?;
        let mut bodies = BTreeMap::new();
        let mut awaited: Share = new.bodies.iter().map(|body| body.block).collect();
        for attempt in 0..ATTEMPTS {
            if awaited.is_empty() {
                break;
            }
            if attempt > 0 {
                wait::before_retry_blocking(PAUSE);
            }
            let mut reading =
                Reading::new(&self.reader, class, Want::Matching(permitted), ColdReads::Always, supervisor);
            let read = reading.bodies(&awaited)?;
            awaited = read.iter().filter(|(_, body)| may_arrive(body)).map(|(block, _)| *block).collect();
            bodies.extend(read);
        }

        let mut step = TailStep { local_seq: new.local_seq, skipped: new.pruned, ..TailStep::default() };
        // In the other order, a step without progress would mean that the tail has caught up.
        let can_wait = order == TailOrder::Headers && new.pruned == 0;
        let recent = clock::now().minus(PATIENCE)..clock::now().plus(PATIENCE);
        for NewBody { block: (log, seq), local_seq, events, sealed } in new.bodies {
            if can_wait && awaited.contains(&log, seq) && recent.contains(&sealed) {
                step.local_seq = local_seq - 1;
                break;
            }
            match bodies.remove(&(log, seq)) {
                Some(Body::Records(records) | Body::Signed(_, records)) => {
                    step.batches.push(TailBatch { log, seq, class, local_seq, before: 0, records });
                }
                Some(Body::Absent(Absence::Unreachable(_))) => step.skipped += u64::from(events),
                Some(Body::Absent(Absence::Expired | Absence::Lost)) => step.deleted += u64::from(events),
                // The events of other sites are withheld from a restricted member.
                Some(Body::Absent(Absence::Unknown | Absence::Erased) | Body::None) | None => {}
            }
        }
        Ok(step)
    }

    /// Returns about `bytes` of the bodies that a tail has not passed yet.
    fn new_bodies(
        &self,
        class: Class,
        order: TailOrder,
        start: &TailEntry,
        bytes: usize,
    ) -> Result<NewBlocks, StoreError> {
        let TailEntry { local_seq: after, ref passed_blocks } = *start;
        let entries = LogFollower::after(after).next_blocks(&*self.store, self.buffer.local_seq())?;
        let Some(entries) = entries else { return Ok(NewBlocks { bodies: Vec::new(), local_seq: after, pruned: 0 }) };
        let mut bodies = Vec::new();
        let mut local_seq = after;
        let mut total = 0;
        let mut pruned = 0;
        for entry in entries {
            if total >= bytes {
                break;
            }
            local_seq = entry.local_seq;
            let has_place_here = match order {
                TailOrder::Headers => !entry.backfill,
                TailOrder::Bodies => self.store.arrived_at(entry.local_seq)?.has(class),
            };
            let passed = self.store.log_id(entry.block.log).and_then(|log| passed_blocks.get(&log));
            if !has_place_here || passed.is_some_and(|passed| entry.block.seq < *passed) {
                continue;
            }
            let Some(header) = self.store.header(entry.block)?.map(|signed| signed.header) else {
                pruned += 1;
                continue;
            };
            let Some(listed) = header.bodies.iter().find(|body| body.class == class) else { continue };
            total += listed.raw_len as usize;
            bodies.push(NewBody {
                block: (header.log, header.seq),
                local_seq,
                events: listed.count,
                sealed: header.sealed.time(),
            });
        }
        Ok(NewBlocks { bodies, local_seq, pruned })
    }
}

fn may_arrive(body: &Body) -> bool {
    matches!(body, Body::Absent(Absence::Unreachable(Obstacle::NoHolder | Obstacle::Failed(_))))
}
