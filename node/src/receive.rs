//! Handles a peer's block, from admission through checking to its position in the log.

use std::cmp::Ordering;

use vigil_crdt::replica::ForkProof;
use vigil_gossip::{Event, Fault, GossipEffect, Link};
use vigil_model::limits::{BLOCK_RECORDS_MAX, BODY_BYTES_MAX};
use vigil_model::{Class, ClassSet, Hash, SignedHeader};

use crate::clock::Elapsed;
use crate::effect::{Effect, Effects};
use crate::inbox::{Capacity, Unfit};
use crate::input::{Checked, Offer, Ticket};
use crate::intake::{Intake, is_essential};
use crate::logs::Fit;
use crate::node::Node;
use crate::pipeline::{Work, cost};
use crate::stop::Phase;

/// How to handle an offer, based on its unverified claims.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Admission {
    /// The next block of its log: check it.
    Next,
    /// Bodies of a stored block: check them.
    Backfill,
    /// Its position is occupied or claimed by another block: check it to see which is right.
    Rival,
    /// Already stored or in flight.
    Known,
    /// Not now: an earlier block is missing, its author has used up its quota, or its waiver does not count here.
    Later,
    /// Not now: no capacity.
    Overflow,
    /// It arrived after its pull ended, or after a block that was dropped.
    Late,
    /// Its author is unknown here, or its position does not count.
    Unwanted,
    /// The peer violated the protocol.
    Fault(Fault),
}

/// How to handle a checked block once it is next in ticket order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OfferOutcome {
    Store,
    Known,
    Later,
    Unwanted,
    /// Validly signed, but its position is occupied.
    Suspect,
    /// Signed with our key, but not by this process.
    ClonedNode,
    Fault(Fault),
}

impl Node {
    /// Admits a peer's block to the pipeline, or rejects it.
    pub(crate) fn offered(&mut self, offer: Offer, effects: &mut Effects) {
        let admission = self.admit_offer(&offer);
        if offer.is_announced()
            && let Some(hash) = offer.header
        {
            let in_flight = admission == Admission::Known && offer.seq >= self.holdings.blocks(&offer.log);
            let taken = admission == Admission::Next || in_flight;
            self.queue_gossip(Event::Announced { link: offer.link, log: offer.log, seq: offer.seq, hash, taken });
        }
        match admission {
            Admission::Next | Admission::Backfill | Admission::Rival => self.take_in(offer, admission, effects),
            _ => self.turn_away(&offer, admission, effects),
        }
    }

    fn admit_offer(&mut self, offer: &Offer) -> Admission {
        if self.phase != Phase::Running {
            return Admission::Late;
        }
        match self.inbox.expect(offer) {
            Err(Unfit::Fault(fault)) => return Admission::Fault(fault),
            Err(Unfit::Late) => return Admission::Late,
            Ok(()) => {}
        }
        if offer.bytes as usize > BODY_BYTES_MAX * offer.classes.iter().count() {
            return Admission::Fault(Fault::Oversized);
        }
        if offer.header.is_some() && !offer.classes.without(offer.listed).is_empty() {
            return Admission::Fault(Fault::Malformed);
        }
        if !self.counts(offer) {
            return Admission::Unwanted;
        }
        if self.is_over_quota(offer) || !self.honours_waiver(offer) {
            return Admission::Later;
        }
        self.admit_place(offer)
    }

    fn admit_place(&self, offer: &Offer) -> Admission {
        let place = offer.header.map_or_else(|| self.admit_backfill(offer), |hash| self.admit_block(offer, hash));
        let wanted = matches!(place, Admission::Next | Admission::Backfill | Admission::Rival);
        if wanted && !self.has_capacity(offer) { Admission::Overflow } else { place }
    }

    fn admit_block(&self, offer: &Offer, hash: Hash) -> Admission {
        let known = self.logs.recent(&offer.log, offer.seq);
        match offer.seq.cmp(&self.logs.expected(&offer.log)) {
            Ordering::Less if known == Some(hash) => self.admit_backfill(offer),
            Ordering::Less if known.is_none() && offer.pull.is_some() => Admission::Known,
            Ordering::Less => Admission::Rival,
            // Only this process writes its log; the check shows whether our key signed the block.
            _ if offer.log == self.logs.own() => Admission::Rival,
            Ordering::Equal if offer.is_announced() && !self.is_whole(offer) => Admission::Later,
            Ordering::Equal => Admission::Next,
            Ordering::Greater if offer.continues(self.logs.expected(&offer.log)) => Admission::Next,
            Ordering::Greater => Admission::Later,
        }
    }

    /// Whether the offer includes every body that this node replicates. If not, it is better to pull the block.
    fn is_whole(&self, offer: &Offer) -> bool {
        let followed = self.gossip.fetches(&offer.log.node);
        offer.listed.common(followed).without(offer.classes).is_empty()
    }

    fn admit_backfill(&self, offer: &Offer) -> Admission {
        if offer.seq >= self.holdings.blocks(&offer.log) {
            return if offer.header.is_some() { Admission::Known } else { Admission::Later };
        }
        let on_their_way = self.inbox.backfilling(&offer.log, offer.seq);
        let wanted = |class| self.holdings.lacks(&offer.log, class, offer.seq);
        let lacked: ClassSet = offer.classes.without(on_their_way).iter().filter(|class| wanted(*class)).collect();
        match lacked {
            lacked if lacked.is_empty() => Admission::Known,
            lacked if lacked.iter().all(|class| self.is_backfilled_from(offer, class)) => Admission::Backfill,
            _ => Admission::Later,
        }
    }

    /// The number of missing ranges per log is limited. At the limit, each range must be backfilled from its start;
    /// bodies in flight count as present.
    fn is_backfilled_from(&self, offer: &Offer, class: Class) -> bool {
        let front = self.holdings.only_from(&offer.log, class, offer.seq);
        front.is_none_or(|front| self.inbox.backfilling(&offer.log, front).has(class))
    }

    /// Whether the offer's log counts here up to it. A log that ends among waived blocks takes the header after them too,
    /// because nothing else proves their summary.
    fn counts(&self, offer: &Offer) -> bool {
        let first_new = self.holdings.blocks(&offer.log).clamp(offer.first(), offer.seq);
        self.control.log_cluster(&offer.log).is_some() && first_new < self.bound(&offer.log).blocks()
    }

    fn has_capacity(&self, offer: &Offer) -> bool {
        let capacity = self.capacity();
        let is_accepted = is_essential(offer.classes) || self.intake() == Intake::Everything;
        is_accepted && capacity.blocks > 0 && cost(offer) <= capacity.bytes
    }

    /// Returns the current capacity for peers' blocks.
    pub(crate) fn capacity(&self) -> Capacity {
        let blocks = self.config.limits.received_blocks - self.pipeline.peer_blocks();
        Capacity { bytes: self.capacity_bytes(), blocks: blocks as u64 }
    }

    /// Returns the capacity for peers' blocks when nothing is in flight.
    pub(crate) fn capacity_max(&self) -> Capacity {
        let limits = &self.config.limits;
        let bytes = limits.received_bytes.min(limits.index_lag_bytes);
        Capacity { bytes: bytes as u64, blocks: limits.received_blocks as u64 }
    }

    /// Returns how many bytes of peers' blocks the queues, the disk and the index can accept now.
    fn capacity_bytes(&self) -> u64 {
        let limits = &self.config.limits;
        if self.phase != Phase::Running || self.pipeline.unsynced() >= limits.unsynced_blocks {
            return 0;
        }
        let lag_max = match self.intake() {
            Intake::Everything => limits.index_lag_bytes as u64,
            Intake::Essential => self.essential_lag_max(),
            Intake::Nothing(_) => return 0,
        };
        let queues = (limits.received_bytes as u64).saturating_sub(self.pipeline.peer_bytes());
        queues.min(lag_max.saturating_sub(self.lag.bytes()))
    }

    fn take_in(&mut self, offer: Offer, admission: Admission, effects: &mut Effects) {
        let backfill = admission == Admission::Backfill;
        let id = offer.id;
        let log = offer.log;
        let seq = offer.seq;
        let hash = offer.header;
        self.space.received(log.node, offer.bytes);
        if backfill {
            self.inbox.backfill(&offer);
        }
        let ticket = self.pipeline.enter(Work::Peer { offer, backfill });
        if admission == Admission::Next {
            self.logs.claim(log, seq, ticket, hash.expect("a backfill is never the next block"));
        }
        effects.push(Effect::Check { ticket, offer: id });
    }

    fn turn_away(&mut self, offer: &Offer, admission: Admission, effects: &mut Effects) {
        effects.push(Effect::Discard { offer: offer.id });
        match admission {
            Admission::Known => self.inbox.received.duplicates += 1,
            Admission::Fault(fault) => self.blame(offer, fault),
            Admission::Unwanted => self.not_wanted(offer),
            _ => self.inbox.received.dropped += 1,
        }
        if admission == Admission::Overflow {
            self.inbox.record_overflow(offer);
        }
        let follows_on = matches!(admission, Admission::Known | Admission::Late);
        if !follows_on {
            self.inbox.spoil(offer);
        }
        if matches!(admission, Admission::Later | Admission::Overflow) && offer.pull.is_some() {
            self.queue_gossip(Event::Withdrawn { log: offer.log });
        }
    }

    /// Handles a block from an unknown author or beyond the end of its log. A relay may have missed a removal or
    /// learned of an admission sooner, so only the author itself is penalized.
    fn not_wanted(&mut self, offer: &Offer) {
        let removed = offer.peer == offer.log.node && self.control.member(&offer.peer).is_some();
        if removed {
            self.blame(offer, Fault::Member);
        } else {
            self.inbox.fault(Fault::Member);
        }
    }

    /// Counts a peer's fault and reports it to the replication state machine.
    pub(crate) fn blame(&mut self, offer: &Offer, fault: Fault) {
        self.inbox.fault(fault);
        if !offer.imported {
            self.queue_gossip(Event::Refused { link: offer.link, fault, at: Some((offer.log, offer.seq)) });
        }
    }

    /// Handles the result of checking a peer's block.
    pub(crate) fn checked(&mut self, ticket: Ticket, outcome: Result<Checked, Fault>, effects: &mut Effects) {
        match outcome {
            Ok(checked) => {
                self.note_holes(ticket, &checked.holes);
                if let Some(fork) = self.unvouched_fork(ticket, &checked) {
                    self.forks.refused.insert(checked.header.header.log.node, fork);
                    self.turn_down(ticket, OfferOutcome::Fault(Fault::Member), effects);
                } else if !self.pipeline.checked(ticket, checked) {
                    self.turn_down(ticket, OfferOutcome::Fault(Fault::Holes), effects);
                }
            }
            Err(fault) => self.turn_down(ticket, OfferOutcome::Fault(fault), effects),
        }
    }

    /// Decides how to handle a checked block.
    pub(crate) fn judge(&self, offer: &Offer, backfill: bool, signed: &SignedHeader) -> OfferOutcome {
        let header = &signed.header;
        let log = &offer.log;
        if !self.counts(offer) {
            return OfferOutcome::Unwanted;
        }
        if self.control.log_cluster(log) != Some(header.cluster) {
            return OfferOutcome::Fault(Fault::Cluster);
        }
        if is_oversized(signed) {
            return OfferOutcome::Fault(Fault::Oversized);
        }
        if offer.classes.iter().any(|class| header.body(class).is_none()) {
            return OfferOutcome::Fault(Fault::Root);
        }
        if self.is_over_quota(offer) {
            return OfferOutcome::Later;
        }
        if backfill { self.judge_backfill(offer) } else { self.judge_place(offer, signed) }
    }

    fn judge_backfill(&self, offer: &Offer) -> OfferOutcome {
        let lacked = offer.classes.iter().any(|class| self.holdings.lacks(&offer.log, class, offer.seq));
        if lacked { OfferOutcome::Store } else { OfferOutcome::Known }
    }

    fn judge_place(&self, offer: &Offer, signed: &SignedHeader) -> OfferOutcome {
        if offer.log == self.logs.own() && offer.seq >= self.logs.own_tip() {
            return OfferOutcome::ClonedNode;
        }
        let adopted = self.control.adopted(&offer.log);
        if adopted.is_some_and(|adopted| adopted.seq <= offer.seq && adopted.hash != signed.hash) {
            return OfferOutcome::Fault(Fault::Chain);
        }
        match self.logs.fit(signed, offer) {
            Fit::Next => OfferOutcome::Store,
            Fit::Broken => OfferOutcome::Fault(Fault::Chain),
            Fit::Known => OfferOutcome::Known,
            Fit::Taken if !self.is_vouched_for(offer) && self.control.is_new_fork_of_removed(&offer.log, offer.seq) => {
                OfferOutcome::Unwanted
            }
            Fit::Taken => OfferOutcome::Suspect,
            Fit::Gap => OfferOutcome::Later,
        }
    }

    /// Drops a peer's block that will not be stored. The logs are unchanged.
    pub(crate) fn turn_down(&mut self, ticket: Ticket, outcome: OfferOutcome, effects: &mut Effects) {
        let Some((offer, backfill, header)) = self.pipeline.drop_peer(ticket) else { return };
        self.logs.unclaim(&offer.log, ticket, false);
        if backfill {
            self.inbox.backfill_done(&offer);
        }
        effects.push(Effect::Discard { offer: offer.id });
        match outcome {
            OfferOutcome::Store => unreachable!("what is stored is not turned down"),
            OfferOutcome::Known => self.inbox.received.duplicates += 1,
            OfferOutcome::Unwanted => self.not_wanted(&offer),
            OfferOutcome::Later => {
                self.inbox.received.dropped += 1;
                self.inbox.spoil(&offer);
                self.queue_gossip(Event::Withdrawn { log: offer.log });
            }
            OfferOutcome::ClonedNode => self.fence("another process writes this node's log", effects),
            OfferOutcome::Suspect => self.suspect(header.expect("it was checked"), &offer, effects),
            OfferOutcome::Fault(fault) => {
                self.inbox.spoil(&offer);
                self.blame(&offer, fault);
            }
        }
    }

    /// Records that a peer's block was written.
    pub(crate) fn received(&mut self, offer: &Offer, backfill: bool, bytes: u64) {
        let received = &mut self.inbox.received;
        received.bytes += bytes;
        if backfill {
            received.backfills += 1;
            self.inbox.backfill_done(offer);
        } else {
            received.blocks += 1;
        }
    }

    /// Records that a peer's block could not be written.
    pub(crate) fn give_back(&mut self, offer: &Offer, backfill: bool) {
        self.inbox.received.dropped += 1;
        self.inbox.spoil(offer);
        self.inbox.record_overflow(offer);
        if backfill {
            self.inbox.backfill_done(offer);
        }
    }

    fn suspect(&mut self, header: Box<SignedHeader>, offer: &Offer, effects: &mut Effects) {
        self.forks.suspect(header, offer.link);
        self.ask_suspects(effects);
    }

    /// Looks up the stored headers at suspected fork positions, once those are durable.
    pub(crate) fn ask_suspects(&mut self, effects: &mut Effects) {
        let holdings = &self.holdings;
        for (log, seq) in self.forks.due_lookups(|log| holdings.blocks(log)) {
            effects.push(Effect::Gossip(GossipEffect::LookUp { log, seq }));
        }
    }

    /// Handles two headers for one position: proves the fork, or penalizes the peer that sent an invalid one.
    pub(crate) fn forked(
        &mut self,
        link: Link,
        ours: Box<SignedHeader>,
        theirs: Box<SignedHeader>,
        effects: &mut Effects,
    ) {
        if ours.hash == theirs.hash {
            self.inbox.received.duplicates += 1;
            return;
        }
        let at = Some((theirs.header.log, theirs.header.seq));
        if self.gossip.is_restricted_link(link)
            && self.control.is_new_fork_of_removed(&theirs.header.log, theirs.header.seq)
        {
            self.inbox.fault(Fault::Member);
            self.queue_gossip(Event::Refused { link, fault: Fault::Member, at });
            return;
        }
        let own = theirs.header.log == self.logs.own();
        match ForkProof::new(*ours, *theirs) {
            Ok(proof) => {
                if own {
                    self.fence("another process signs blocks of this node's log", effects);
                }
                self.forks.prove(proof, self.clock.elapsed());
            }
            Err(_) => {
                self.inbox.fault(Fault::Signature);
                self.queue_gossip(Event::Refused { link, fault: Fault::Signature, at });
            }
        }
    }

    /// Returns when a fork is due to be reported. See [`Node::restating_due_at`].
    pub(crate) fn alarm_due_at(&self) -> Option<Elapsed> {
        if self.space.takes_control() { self.forks.due_at() } else { None }
    }

    /// Writes the proofs that are due, unless the fork is known to all or this node may not write.
    pub(crate) fn alarm(&mut self, effects: &mut Effects) {
        let now: Elapsed = self.clock.elapsed();
        if self.alarm_due_at().is_none_or(|due| due > now) {
            return;
        }
        let control = &self.control;
        self.forks.settle(|log, seq| control.is_forked(log, seq));
        let may_write = self.may_write();
        for op in self.forks.due(now) {
            if may_write && self.control.admissible(&self.log().node, &op).is_ok() {
                effects.push(Effect::Author(Box::new(op)));
            }
        }
    }
}

/// Whether a header claims more than a block may hold.
fn is_oversized(signed: &SignedHeader) -> bool {
    let bodies = &signed.header.bodies;
    let records: usize = bodies.iter().map(|body| body.count as usize).sum();
    records > BLOCK_RECORDS_MAX || bodies.iter().any(|body| body.raw_len as usize > BODY_BYTES_MAX)
}
