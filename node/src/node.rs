//! The `Node` type, which dispatches each input to the parts of the state machine.

use std::collections::{BTreeSet, VecDeque};

use vigil_crdt::Recovered;
use vigil_crdt::control::{Control, LoadedBlock};
use vigil_gossip::{Event, Gossip};
use vigil_model::{Class, LogId, NodeId, Timestamp};

use crate::budget::Budget;
use crate::clock::{Clock, Elapsed};
use crate::config::{Config, Identity, Sync};
use crate::draining::Pause;
use crate::dropping::Dropping;
use crate::effect::{Effect, Effects};
use crate::erasing::Erasing;
use crate::forks::Forks;
use crate::frontier::Frontier;
use crate::holdings::Holdings;
use crate::holes::UnexplainedHoles;
use crate::idempotency::Keys;
use crate::inbox::{Capacity, Inbox};
use crate::index_lag::IndexLag;
use crate::input::{Input, Now, Ticket, WriteFailure};
use crate::intake::Missed;
use crate::ledger::Ledger;
use crate::limits::IDEMPOTENCY_HOURS;
use crate::logs::{Logs, is_ahead};
use crate::pace::Pace;
use crate::pipeline::{Pipeline, Ready, Work};
use crate::placement::{Handovers, PlacedClasses, Reopening};
use crate::quota::{self, Quotas};
use crate::receive::OfferOutcome;
use crate::restating::Restating;
use crate::retiring::Retiring;
use crate::seal::{OpenBlock, Reason};
use crate::space::Space;
use crate::stop::Phase;
use crate::submit::write_keys;

const EXPIRE_EVERY_MS: u64 = 60 * 60 * 1_000;
/// Maximum wakeups of the replication state machine per input: one round, and whatever that makes due.
const WAKES_MAX: usize = 2;

/// The state machine that makes all decisions of one node.
#[derive(Debug)]
pub struct Node {
    pub(crate) config: Config,
    pub(crate) clock: Clock,
    pub(crate) now: Timestamp,
    pub(crate) phase: Phase,
    /// Why it must no longer write.
    pub(crate) fenced: Option<String>,
    /// The log that another process with our key writes, as reported by a peer.
    pub(crate) reported_clone_log: Option<LogId>,
    pub(crate) fence_reported: bool,
    /// The members that say that this node was removed.
    pub(crate) removal_reporters: BTreeSet<NodeId>,
    pub(crate) pause: Pause,
    pub(crate) space: Space,
    pub(crate) dropping: Dropping,
    pub(crate) retiring: Retiring,
    pub(crate) placed: PlacedClasses,
    pub(crate) handovers: Handovers,
    pub(crate) reopening: Reopening,
    pub(crate) erasing: Erasing,
    pub(crate) budget: Budget,
    pub(crate) pace: Pace,
    pub(crate) open: OpenBlock,
    pub(crate) pipeline: Pipeline,
    pub(crate) logs: Logs,
    pub(crate) keys: Keys,
    pub(crate) ledger: Ledger,
    pub(crate) lag: IndexLag,
    pub(crate) inbox: Inbox,
    pub(crate) holes: UnexplainedHoles,
    /// Whether the replication state machine was told to pull only what is essential.
    pub(crate) data_paused: bool,
    pub(crate) missed: Option<Missed>,
    pub(crate) holdings: Holdings,
    pub(crate) control: Control,
    /// `control` as of the last time that it was applied.
    pub(crate) folded: Control,
    /// The authors last reported to the replication state machine.
    pub(crate) authors: BTreeSet<NodeId>,
    /// What the replication state machine was last told about roles.
    pub(crate) restrictions: vigil_gossip::Restrictions,
    pub(crate) quotas: Quotas,
    pub(crate) members: usize,
    pub(crate) known_forks: usize,
    pub(crate) forks: Forks,
    pub(crate) gossip: Gossip,
    /// Events queued for the replication state machine.
    pub(crate) events: VecDeque<Event>,
    /// All events sent to it, for tests.
    #[cfg(test)]
    pub(crate) gossip_events: Vec<Event>,
    pub(crate) restating: Restating,
    pub(crate) frontier: Frontier,
    pub(crate) durable_local_seq: u64,
    expire_at: Elapsed,
}

impl Node {
    /// Recovers from the store's state and starts a log with a fresh epoch. `control` holds every stored control
    /// record, by log and block.
    pub fn recover(
        config: Config,
        durable: &Recovered,
        control: Vec<LoadedBlock>,
        identity: Identity,
        now: Now,
    ) -> Node {
        config.limits.assert_sound();
        let costs = control.iter().map(|block| ((block.log, block.seq), quota::cost(block.count, block.raw_len)));
        let quotas = Quotas::new(config.restricted_quota, costs.collect());
        let mut node = Node::begin(config, durable, quotas, identity, now);
        for key in [identity.log.node].iter().chain(&identity.founder) {
            node.control.introduce(key);
        }
        for LoadedBlock { log, seq, entries, .. } in control {
            node.learn(log, seq, node.holdings.cluster(&log), entries);
        }
        node.apply_control();
        node.assign_holders();
        node.recover_erasing(durable);
        node.adjust_quota();
        if !node.control.is_empty() {
            node.restating.changed(node.clock.elapsed());
        }
        node.show_all();
        node.fenced = node.removal();
        node.report_capacity();
        let mut effects = Effects::new();
        node.run_gossip(&mut effects);
        assert!(effects.is_empty(), "without a link there is nothing to do: {effects:?}");
        node.frontier.set(node.gossip.digest(), node.clock.elapsed());
        node
    }

    fn begin(config: Config, durable: &Recovered, quotas: Quotas, identity: Identity, now: Now) -> Node {
        let gossip = vigil_gossip::Config {
            me: identity.log.node,
            instance: identity.instance,
            log: identity.log,
            ..config.gossip.clone()
        };
        Node {
            clock: Clock::new(now),
            now,
            phase: Phase::default(),
            fenced: None,
            reported_clone_log: None,
            fence_reported: false,
            removal_reporters: BTreeSet::new(),
            pause: Pause::default(),
            space: Space::new(config.disk_budget(), config.reserve_bytes),
            dropping: Dropping::recover(config.disk_budget(), identity.log, durable),
            retiring: Retiring::default(),
            placed: PlacedClasses::default(),
            handovers: Handovers::default(),
            reopening: Reopening::default(),
            erasing: Erasing::default(),
            budget: Budget::new(config.seal_now_per_second, config.seal_now_saved_seconds),
            pace: Pace::new(config.seal_interval_ms, config.part_filled_per_second),
            open: OpenBlock::default(),
            pipeline: Pipeline::default(),
            logs: Logs::recover(identity, durable, now),
            keys: Keys::new(identity.log, config.limits.idempotency_keys),
            ledger: Ledger::default(),
            lag: IndexLag::default(),
            inbox: Inbox::default(),
            holes: UnexplainedHoles::default(),
            data_paused: false,
            missed: None,
            holdings: Holdings::recover(durable),
            control: Control::new(identity.cluster),
            folded: Control::new(identity.cluster),
            authors: BTreeSet::new(),
            restrictions: vigil_gossip::Restrictions::default(),
            quotas,
            members: 1,
            known_forks: 0,
            forks: Forks::default(),
            gossip: Gossip::new(gossip, Elapsed::default().millis()),
            events: VecDeque::new(),
            #[cfg(test)]
            gossip_events: Vec::new(),
            restating: Restating::default(),
            frontier: Frontier::default(),
            durable_local_seq: durable.local_seq,
            expire_at: Elapsed::default(),
            config,
        }
    }

    /// Handles one input and appends the resulting effects in order.
    pub fn handle(&mut self, input: Input, now: Now, effects: &mut Effects) {
        self.now = now;
        self.clock.advance(now);
        self.keys.forget(self.clock.elapsed());
        self.report_fenced(effects);
        match input {
            Input::Submitted(submission) => self.submitted(&submission, effects),
            Input::Hashed { ticket, bodies, control } => self.pipeline.hashed(ticket, bodies, control),
            Input::Gossip(event) => self.on_link_event(event, effects),
            Input::Offered(offer) => self.offered(offer, effects),
            Input::Checked { ticket, outcome } => self.checked(ticket, outcome, effects),
            Input::Written { ticket } => self.written(ticket, effects),
            Input::Persisted { ticket } => self.persisted(ticket, effects),
            Input::PersistFailed { ticket, failure } => self.persist_failed(ticket, failure, effects),
            Input::Missing { log, missing } => self.missing(log, missing),
            Input::Damaged { log, seq, class } => self.damaged(log, seq, class),
            Input::Indexed { local_seq, lag_bytes } => self.lag.reported(local_seq, lag_bytes),
            Input::SpaceChecked { room, used } => self.space_checked(room, used, effects),
            Input::DiskExhausted(exhausted) => self.space.set_exhausted(exhausted),
            Input::Dropped { log, class, floor } => self.dropped(log, class, floor),
            Input::Retire { why, log, class, seqs } => self.retire(why, log, class, &seqs, effects),
            Input::Retired { retired } => self.retired(retired.as_deref(), effects),
            Input::Compacted(waived) => self.compacted(&waived, effects),
            Input::HandOver(chosen) => self.hand_over(chosen, effects),
            Input::Reopen(dropped) => self.reopen(dropped, effects),
            Input::Reopened { head } => self.reopened(head.as_deref(), effects),
            Input::Erased { request, outcome } => self.erased(&request, outcome),
            Input::Purged { outcome } => self.purged(outcome),
            Input::Undone { request, left } => self.erasure_undone(request, left),
            Input::Pause => self.pause_ingest(),
            Input::RemovalReported { by } => self.removal_reported(by),
            Input::Wake => {}
            Input::Stop => self.phase.stop(),
        }
        self.proceed(effects);
    }

    /// Returns the earliest deadline and its reason, or `None` if there is none.
    pub fn wake_at(&self) -> Option<(Timestamp, &'static str)> {
        if self.phase == Phase::Stopped {
            return None;
        }
        let deadlines = [
            (self.seal_at().map(|(at, _)| at), "seal the open block"),
            (self.space.due_at(), "check disk space"),
            (self.gossip_at(), "talk to peers"),
            (self.alarm_due_at(), "report a fork"),
            (self.restating_due_at(), "say denials again"),
            (self.mark_due_at(), "write retention marks"),
            (self.frontier.due_at(), "compute the frontier digest"),
            (self.erasing_due_at(), "run requested erasures"),
            (Some(self.expire_at), "forget old receipts"),
        ];
        let set = deadlines.into_iter().filter_map(|(at, why)| Some((at?, why)));
        let (at, why) = set.min_by_key(|(at, _)| *at)?;
        Some((self.clock.wall_at(at), why))
    }

    fn gossip_is_due(&self) -> bool {
        self.gossip_at().is_some_and(|at| at <= self.clock.elapsed())
    }

    fn gossip_at(&self) -> Option<Elapsed> {
        self.gossip.wake_at().map(|millis| Elapsed::default().plus_millis(millis))
    }

    /// Handles a write up to `ticket`. With `sync: interval`, clients are acknowledged now.
    fn written(&mut self, ticket: Ticket, effects: &mut Effects) {
        if self.config.sync == Sync::Interval {
            self.settle(ticket, effects);
        }
    }

    fn persisted(&mut self, ticket: Ticket, effects: &mut Effects) {
        self.settle(ticket, effects);
        self.synced(ticket, effects);
    }

    fn settle(&mut self, ticket: Ticket, effects: &mut Effects) {
        while let Some(block) = self.pipeline.settle(ticket) {
            self.space.proven();
            self.logs.settle(&block.place);
            match block.work {
                Work::Own(parts) => parts.iter().for_each(|part| self.acknowledge(part, &block.place, effects)),
                Work::Peer { offer, backfill } => self.received(&offer, backfill, block.place.bytes),
            }
        }
    }

    /// Refuses everything from `ticket` on, including the open block, so that clients learn of the failure immediately.
    /// Blocks written before `ticket` stay. Peers' blocks are pulled again once there is space.
    fn persist_failed(&mut self, ticket: Ticket, failure: WriteFailure, effects: &mut Effects) {
        if !self.pipeline.is_writing(ticket) {
            return;
        }
        self.space.failed(failure, self.clock.elapsed());
        effects.push(Effect::Withdraw { from: ticket });
        let refusal = self.space.refusal().expect("after a failure nothing is taken");
        let withdrawn = self.pipeline.withdraw(ticket);
        let open = self.open.take();
        self.roll_back();
        let mut logs = BTreeSet::new();
        for work in withdrawn.into_iter().chain([Work::Own(open)]) {
            match work {
                Work::Own(parts) => parts.iter().for_each(|part| self.refuse(part, refusal.clone(), effects)),
                Work::Peer { offer, backfill } => {
                    self.give_back(&offer, backfill);
                    logs.insert(offer.log);
                }
            }
        }
        logs.into_iter().for_each(|log| self.queue_gossip(Event::Withdrawn { log }));
    }

    /// Rolls chains, local sequence numbers and keys back to the blocks that the writer holds or has written.
    fn roll_back(&mut self) {
        self.logs.roll_back(self.pipeline.writing().map(|(_, place)| place));
        self.keys.roll_back();
        for (work, place) in self.pipeline.writing() {
            if let Work::Own(parts) = work {
                write_keys(&mut self.keys, parts, place);
            }
        }
        self.keys.rejoin();
    }

    /// Performs all work that has become possible or due.
    fn proceed(&mut self, effects: &mut Effects) {
        let elapsed = self.clock.elapsed();
        if let Some((_, reason)) = self.seal_at().filter(|(at, _)| *at <= elapsed) {
            self.seal(reason, effects);
        }
        self.release(effects);
        if self.phase == Phase::Stopped {
            return;
        }
        self.replicate(effects);
        self.erase_next(effects);
        if self.space.due_at().is_some_and(|at| at <= elapsed) {
            self.space.ask(elapsed);
            effects.push(Effect::CheckSpace);
        }
        self.expire(effects);
        if self.open.is_empty() && self.pipeline.is_empty() && self.phase.drained() {
            self.end(effects);
        }
    }

    /// Feeds pending events to the replication state machine.
    fn replicate(&mut self, effects: &mut Effects) {
        self.advance_pause();
        self.check_silence();
        self.report_capacity();
        self.run_gossip(effects);
        // Also handle what those events made due, such as a new link's first round.
        for _ in 0..WAKES_MAX {
            if self.gossip_is_due() {
                self.queue_gossip(Event::Wake);
                self.run_gossip(effects);
            }
        }
        self.track_missed();
        self.alarm(effects);
        self.restate(effects);
        self.mark_retired(effects);
        if self.frontier.due_at().is_some_and(|at| at <= self.clock.elapsed()) {
            self.frontier.set(self.gossip.digest(), self.clock.elapsed());
        }
    }

    fn report_capacity(&mut self) {
        self.report_intake();
        let room = self.capacity();
        let most = self.capacity_max();
        if let Some(Capacity { bytes, blocks }) = self.inbox.capacity_update(room, most) {
            self.queue_gossip(Event::Capacity { bytes, blocks });
        }
    }

    fn end(&mut self, effects: &mut Effects) {
        assert_eq!(self.ledger.pending.submissions, 0, "no submission waits when the node has stopped");
        self.queue_gossip(Event::Stop);
        self.run_gossip(effects);
        effects.push(Effect::Stopped);
    }

    fn expire(&mut self, effects: &mut Effects) {
        let elapsed = self.clock.elapsed();
        if elapsed >= self.expire_at {
            self.expire_at = elapsed.plus_millis(EXPIRE_EVERY_MS);
            let hours = IDEMPOTENCY_HOURS as i64;
            effects.push(Effect::ExpireIdempotency { before: self.now.plus_millis(-hours * 3_600_000) });
        }
    }

    pub(crate) fn may_seal(&self) -> bool {
        self.pipeline.own_blocks() < self.config.limits.pending_blocks
    }

    /// Returns when and why the open block is due to be sealed; `None` if it is empty or may not be sealed.
    fn seal_at(&self) -> Option<(Elapsed, Reason)> {
        let oldest = self.open.oldest().filter(|_| self.may_seal())?;
        if self.phase != Phase::Running || self.open.is_full(&self.config.limits) {
            return Some((oldest, Reason::Full));
        }
        let usual = (self.pace.due_at(oldest), Reason::Interval);
        // What arrives during a write gathers in one block, and shares its signature and its sync.
        let awaited = self.open.awaited().filter(|_| self.pipeline.own_blocks() == 0);
        let early = awaited.and_then(|submissions| self.budget.allows_at(submissions));
        Some(early.map_or(usual, |at| usual.min((at.max(oldest), Reason::Awaited))))
    }

    pub(crate) fn seal(&mut self, reason: Reason, effects: &mut Effects) {
        assert!(self.may_seal(), "blocks in flight stay within their limit");
        let now = self.clock.elapsed();
        let parts = self.open.take();
        match reason {
            Reason::Full => {}
            Reason::Awaited => {
                self.budget.sealed(parts.len(), now);
                self.pace.sealed_early(now);
            }
            Reason::Interval => self.pace.sealed(now),
        }
        let submissions = parts.iter().map(|part| part.submission).collect();
        let ticket = self.pipeline.enter(Work::Own(parts));
        effects.push(Effect::Hash { ticket, parts: submissions });
    }

    /// Assigns positions to prepared blocks in ticket order and hands them to the writer.
    fn release(&mut self, effects: &mut Effects) {
        while let Some((ticket, ready)) = self.pipeline.next_ready() {
            let place = match ready {
                Ready::Own(parts, bodies) => {
                    let (header, place) = self.logs.append(bodies.to_vec(), self.frontier.digest(), self.now);
                    let idempotency = write_keys(&mut self.keys, parts, &place);
                    let local_seq = place.local_seq;
                    effects.push(Effect::Persist { ticket, local_seq, header: Box::new(header), idempotency });
                    place
                }
                Ready::Peer(offer, backfill, signed) => {
                    let stale = self.erasing.is_stale(ticket);
                    let outcome = if stale { OfferOutcome::Later } else { self.judge(offer, backfill, signed) };
                    if outcome != OfferOutcome::Store {
                        self.turn_down(ticket, outcome, effects);
                        continue;
                    }
                    self.inbox.received.ahead += u64::from(!backfill && is_ahead(signed.header.sealed, self.now));
                    let log = offer.log;
                    let seq = offer.seq;
                    let place = if backfill {
                        self.logs.backfill(signed, offer)
                    } else {
                        self.logs.take(signed, offer, self.now)
                    };
                    if let Some(body) = signed.header.body(Class::Control).filter(|_| place.held.has(Class::Control)) {
                        self.charge_quota(log, seq, quota::cost(body.count.into(), body.raw_len.into()));
                    }
                    self.logs.unclaim(&log, ticket, true);
                    effects.push(Effect::Store { ticket, local_seq: place.local_seq, log, seq, backfill });
                    place
                }
            };
            self.pipeline.release(ticket, place);
        }
    }
}
