//! Feeds a live tail on a node that gets only the headers of some new blocks.
//!
//! An event takes its place in the tail when its header arrives, so cursors stay local sequence numbers. A tail that
//! resumes on a node that gets all bodies, but has dropped some, keeps the order in which the bodies arrived. The
//! holders apply the tail's query, and send only what matches.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{QueryFailure, TailBatch, TailOrder, TailStep};
use vigil_crdt::StoreError;
use vigil_index::wire::encode_query;
use vigil_index::{BodySource, Supervisor};
use vigil_model::{BodyRef, Class, LogId, NodeId, Records};
use vigil_query::{PermittedQuery, TimeRange};

use super::queries::Queries;
use super::records_call::{self, Wanted};
use super::source::Source;
use crate::base::follower::LogFollower;
use crate::base::wait;
use crate::index::remote::Share;

/// How often the holders are asked for a block, and the pause in between. A header may be faster than its body.
const ATTEMPTS: usize = 4;
const PAUSE: Duration = Duration::from_millis(250);

/// A new block that has a body of the tail's class.
struct NewBody {
    at: BodyRef,
    log: LogId,
    seq: u64,
    local_seq: u64,
    events: u32,
    /// `None` while this node lacks it.
    records: Option<Arc<Records>>,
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
        after: u64,
        bytes: usize,
        supervisor: &Supervisor,
    ) -> Result<TailStep, QueryFailure> {
        let failed = |error: StoreError| QueryFailure::Failed(error.to_string());
        let class = permitted.class();
        let NewBlocks { mut bodies, local_seq, pruned } =
            self.new_bodies(class, order, after, bytes).map_err(failed)?;
        let mut skipped: Share = bodies.iter().filter(|it| it.records.is_none()).map(|it| (it.log, it.seq)).collect();
        for attempt in 0..ATTEMPTS {
            if skipped.is_empty() {
                break;
            }
            if attempt > 0 {
                wait::before_retry_blocking(PAUSE);
                // The body may have arrived here meanwhile, and its holders may be unable to answer.
                let source = self.source();
                for body in bodies.iter_mut().filter(|body| skipped.contains(&body.log, body.seq)) {
                    body.records = local_records(&source, body.at);
                }
                let arrived = bodies.iter().filter(|body| body.records.is_some());
                skipped.remove_all(&arrived.map(|body| (body.log, body.seq)).collect());
            }
            let inventory = self.remote.inventory(class, None).map_err(failed)?;
            let mut lacking = self.remote.lacking(&inventory, &TimeRange::ALL).within(&skipped);
            // A body that has arrived since it was looked for is fetched like the others.
            lacking.required.add_all(&skipped.without(&inventory.absent));
            let authors: BTreeSet<NodeId> = skipped.iter().map(|(log, _)| log.node).collect();
            let wanted = Wanted::Matching(encode_query(permitted, &|node| authors.contains(node)));
            let gathered = self.remote.start(records_call::request(class, lacking, &wanted, supervisor)).wait()?;
            for fetched in gathered.parts.into_iter().flat_map(|(_, bodies)| bodies) {
                if let Some(body) = bodies.iter_mut().find(|body| (body.log, body.seq) == (fetched.log, fetched.seq)) {
                    body.records = Some(fetched.records);
                }
            }
            skipped = gathered.unanswered;
        }
        let skipped: u64 =
            bodies.iter().filter(|it| skipped.contains(&it.log, it.seq)).map(|it| u64::from(it.events)).sum();
        let batch = |NewBody { log, seq, local_seq, records, .. }| {
            Some(TailBatch { log, seq, class, local_seq, before: 0, records: records? })
        };
        Ok(TailStep { batches: bodies.into_iter().filter_map(batch).collect(), local_seq, skipped: skipped + pruned })
    }

    /// Returns about `bytes` of the bodies that have their place after a local sequence number.
    fn new_bodies(&self, class: Class, order: TailOrder, after: u64, bytes: usize) -> Result<NewBlocks, StoreError> {
        let entries = LogFollower::after(after).next_blocks(&*self.store, self.buffer.local_seq())?;
        let Some(entries) = entries else { return Ok(NewBlocks { bodies: Vec::new(), local_seq: after, pruned: 0 }) };
        let source = self.source();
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
            if !has_place_here {
                continue;
            }
            let Some(header) = self.store.header(entry.block)?.map(|signed| signed.header) else {
                pruned += 1;
                continue;
            };
            let Some(listed) = header.bodies.iter().find(|body| body.class == class) else { continue };
            total += listed.raw_len as usize;
            let at = BodyRef { block: entry.block, class };
            let records = local_records(&source, at);
            bodies.push(NewBody { at, log: header.log, seq: header.seq, local_seq, events: listed.count, records });
        }
        Ok(NewBlocks { bodies, local_seq, pruned })
    }
}

fn local_records(source: &Source, at: BodyRef) -> Option<Arc<Records>> {
    source.records(at).ok().flatten().filter(|records| !records.is_empty())
}
