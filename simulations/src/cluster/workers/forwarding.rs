//! Runs one member's part of a forwarder that all members have, and that sends every log event.

use std::time::Duration;

use vigil_crdt::LogStore;
use vigil_forwarding::turns::{Answer, Standing, Turns};
use vigil_forwarding::{Delivery, Mark};
use vigil_index::{OwnedValue, Row};
use vigil_model::{Class, ClusterId, EventId, LogId, NodeId};
use vigil_subscriptions::{Claim, Position};

use super::outside::Collector;
use super::reader::Body;
use crate::cluster::Cluster;
use crate::cluster::event::ProcessId;
use crate::mutants::Mutant;

/// Fewer than the largest blocks have, so that batches also end within a block.
const BATCH_EVENTS_MAX: usize = 64;

pub(super) struct Forwarder {
    turns: Turns,
    delivery: Delivery,
}

impl Forwarder {
    pub(super) fn new(me: NodeId, cluster: ClusterId) -> Forwarder {
        Forwarder { turns: Turns::new(me), delivery: Delivery::new(Mark::new(&cluster.to_string(), "all", [0; 16])) }
    }
}

#[derive(Default)]
struct Batch {
    rows: Vec<Row>,
    gaps: Vec<(LogId, u64)>,
    claim: Claim,
}

impl Cluster<'_> {
    pub(super) fn forward(&mut self, who: ProcessId, forwarder: &mut Forwarder) {
        let mut position = self.combined.positions.remove(&who.site).unwrap_or_default();
        self.consult(who, &mut forwarder.turns, &mut position);
        let batch = self.read_batch(who, &forwarder.turns, &position);
        let now = self.wall(who.site);
        let mut target = Collector { fate: self.fate_of_request(), events: &mut self.combined.outside.events };
        if forwarder.delivery.attempt(&mut target, &batch.rows, now).is_ok() || self.has(Mutant::HastyPosition) {
            self.stats.forwarded += forwarder.delivery.finish().sent;
            for (log, seq) in batch.gaps {
                let name = self.log_name(&log);
                trace_line!(self, "{} reports {name} seq {seq} as a gap", self.sites[who.site].name);
                self.stats.gaps += u64::from(self.combined.gaps.insert((log, seq)));
            }
            position.merge(batch.claim.whole());
        }
        self.combined.positions.insert(who.site, position);
    }

    /// Asks the other members for their claims and positions, and decides whose events this one sends.
    fn consult(&self, who: ProcessId, turns: &mut Turns, position: &mut Position) {
        let process = self.running(who);
        let reachable: Vec<_> = self.reachable_from(who).collect();
        let mut answers = Vec::new();
        for member in process.node.control().full_members().filter(|member| **member != process.log.node) {
            let other = reachable.iter().find(|other| other.log.node == *member);
            let partner = other.and_then(|other| self.combined.workers.values().find(|it| it.who == other.who));
            let answer = match partner {
                _ if self.has(Mutant::LoneForwarders) => Answer::Lacks,
                Some(partner) => {
                    position.merge(&self.combined.positions[&partner.who.site]);
                    Answer::Claims(partner.forwarder.turns.claim().clone())
                }
                None if process.peers.values().any(|peer| peer == member) => Answer::Silent,
                None => Answer::Disconnected,
            };
            answers.push((*member, answer));
        }
        let authors = process.node.logs().map(|log| log.node).collect();
        let standing = if self.takes(who.site) { Standing::Working } else { Standing::Stuck };
        turns.decide(&authors, standing, answers, Duration::from_nanos(self.now_ns));
    }

    fn read_batch(&mut self, who: ProcessId, turns: &Turns, position: &Position) -> Batch {
        let extents = self.running(who).store.log_extents(Class::Logs);
        let mut batch = Batch::default();
        for log in extents.iter().map(|extent| extent.log).filter(|log| turns.held().contains(&log.node)) {
            let durable = self.sites[who.site].synced.get(&log).copied().unwrap_or_default();
            for seq in position.remaining_blocks(&log, 0..durable).into_iter().flatten() {
                let count = match self.read(who, &log, seq) {
                    Body::Here(records) => records.len(),
                    Body::Fetched(records) if !self.has(Mutant::LocalForwarder) => {
                        self.stats.bodies_fetched += 1;
                        records.len()
                    }
                    Body::Unreachable => continue,
                    Body::Gone | Body::Fetched(_) => {
                        batch.gaps.push((log, seq));
                        0
                    }
                };
                let ids = (0..count as u32).map(|offset| EventId { log, seq, class: Class::Logs, offset });
                for id in ids.filter(|id| !position.contains(id)) {
                    if batch.rows.len() == BATCH_EVENTS_MAX {
                        batch.claim.examine_before(&id);
                        return batch;
                    }
                    batch.claim.deliver_event(&id);
                    batch.rows.push(Row::new([("_id".into(), OwnedValue::Id(id))]));
                }
                batch.claim.examine_block(log, seq);
            }
        }
        batch
    }
}
