//! Handles blocks that become durable: notifies peers and applies control records.

use std::ops::Range;

use vigil_crdt::control::{Entry, MemberState, Op, RecordPosition as ControlPlace};
use vigil_gossip::{Bound, End, Event, GossipEffect, Link, Message, Pull, PullId};
use vigil_model::{Class, ClusterId, LogId, NodeId, SignedHeader, ranges};

use crate::clock::Elapsed;
use crate::effect::{Effect, Effects};
use crate::input::Ticket;
use crate::node::Node;
use crate::pipeline::Written;
use crate::stop::Phase;

impl Node {
    /// The writer made everything up to `ticket` durable.
    pub(crate) fn synced(&mut self, ticket: Ticket, effects: &mut Effects) {
        let before = self.durable_local_seq;
        let mut news = false;
        while let Some(written) = self.pipeline.synced(ticket) {
            assert_eq!(written.place.local_seq, self.durable_local_seq + 1, "what is durable grows without a gap");
            self.durable_local_seq = written.place.local_seq;
            self.lag.durable(written.place.bytes);
            news |= self.durable(written);
        }
        if self.durable_local_seq > before {
            effects.push(Effect::Follow { local_seq: self.durable_local_seq });
        }
        if news {
            self.fold(effects);
        }
        self.find_cloned_node(effects);
        self.ask_suspects(effects);
    }

    /// Handles one durable block. Returns whether it contained a new control record.
    fn durable(&mut self, written: Written) -> bool {
        let place = &written.place;
        let closed = self.holdings.durable(place);
        self.schedule_early_erasures(place);
        self.schedule_returned_erasures(place);
        self.resume_erasures(place);
        self.on_receipts_written(place, &written.control);
        let cluster = self.holdings.cluster(&place.log);
        let news = self.learn(place.log, place.seq, cluster, written.control);
        // The block may have been with the writer when its author's removal arrived.
        if self.unstated_blocks(&place.log).is_some() {
            self.restating.changed(self.clock.elapsed());
        }
        let newest_bytes = u32::try_from(place.bytes).unwrap_or(u32::MAX);
        self.show(place.log, newest_bytes, place.from);
        if let Some(log) = closed {
            self.show(log, 0, None);
        }
        news
    }

    /// Inserts control records. Those in another cluster's logs are skipped; they were applied there.
    pub(crate) fn learn(&mut self, log: LogId, seq: u64, cluster: Option<ClusterId>, control: Vec<Entry>) -> bool {
        if control.is_empty() || cluster != Some(self.control.cluster()) {
            return false;
        }
        let mut has_news = false;
        for entry in control {
            if let Op::Erase { request, .. } = &entry.record.op {
                self.erasing.named.insert(*request);
            }
            let place = ControlPlace { log, seq, offset: entry.offset };
            has_news |= self.control.insert(place, entry.record);
        }
        has_news
    }

    /// Applies newly inserted control records.
    pub(crate) fn fold(&mut self, effects: &mut Effects) {
        let control = &self.control;
        let before = &self.folded;
        // Most records change neither erasures nor rights, so skip the scans over all requests and logs.
        let holds_changed = !control.holds().is_same(before.holds());
        let erasures_changed = !control.erasures().is_same(before.erasures());
        let has_same_rights = control.has_rights_of(before);
        let has_same_placement = control.has_placement_of(before);
        self.folded = control.clone();
        if !has_same_placement {
            self.assign_holders();
        }
        if holds_changed {
            self.holds_changed();
        }
        if erasures_changed || holds_changed {
            self.learn_erasures(has_same_rights);
            self.adjust_quota();
            self.holes.forget_explained(&self.control);
        }
        if !has_same_rights {
            self.apply_control();
            self.renew_bounds();
        }
        self.restating.changed(self.clock.elapsed());
        effects.push(Effect::Control);
        if let Some(why) = self.removal() {
            self.fence(&why, effects);
        }
    }

    /// Reports the logs whose ends have moved to the replication state machine.
    fn renew_bounds(&mut self) {
        let logs: Vec<LogId> = self.holdings.logs().copied().collect();
        for log in logs {
            if self.holdings.set_bound(log, self.bound(&log)) {
                self.show(log, 0, None);
            }
        }
    }

    /// Updates the node-wide state that derives from the control records.
    pub(crate) fn apply_control(&mut self) {
        self.members = self.control.active_members().count();
        self.pace.share(self.members);
        self.budget.share(self.members);
        self.known_forks = self.control.forks().count();
        self.quotas.recount(&self.control);
        self.apply_roles();
        let authors = self.control.authors();
        if authors != self.authors {
            self.authors.clone_from(&authors);
            self.queue_gossip(Event::Authors(authors));
        }
    }

    /// Reports all logs to the replication state machine at startup.
    pub(crate) fn show_all(&mut self) {
        let logs: Vec<LogId> = self.holdings.logs().copied().collect();
        for log in logs {
            Class::ALL.into_iter().for_each(|class| self.choose_reported(&log, class));
            self.show(log, 0, None);
        }
    }

    /// Returns the denials that others might miss ([`vigil_crdt::control::Control::restate`]), and the statements of
    /// late blocks. Empty if this node's own log is frozen, since its records would not count.
    pub(crate) fn unstated(&self) -> Vec<Op> {
        if !self.own_records_count() {
            return Vec::new();
        }
        let mut ops = self.control.restate(&self.log().node);
        ops.extend(self.statements_of_late_blocks());
        ops
    }

    /// Writes what is [unstated](Node::unstated), when that is due.
    pub(crate) fn restate(&mut self, effects: &mut Effects) {
        let now = self.clock.elapsed();
        if self.restating_due_at().is_none_or(|due| due > now) {
            return;
        }
        let wanted = self.unstated();
        for op in self.restating.choose(wanted, now) {
            effects.push(Effect::Author(Box::new(op)));
        }
    }

    /// Returns when denials are next due to be restated. While nothing can be written, this is suspended and the
    /// backoff does not grow.
    pub(crate) fn restating_due_at(&self) -> Option<Elapsed> {
        if !self.space.takes_control() {
            return None;
        }
        self.restating.due_at()
    }

    /// Whether this node may write records on its own initiative.
    pub(crate) fn may_write(&self) -> bool {
        self.phase == Phase::Running && self.fenced.is_none()
    }

    pub(crate) fn removal(&self) -> Option<String> {
        match &self.control.member(&self.log().node)?.state {
            MemberState::Active => None,
            MemberState::Removed { at, .. } => Some(format!("it was removed from the cluster on {at}")),
        }
    }

    /// Returns how far a log counts: the lower of its author's removal and its lowest fork.
    pub(crate) fn bound(&self, log: &LogId) -> Bound {
        // Peers go on hearing of late blocks until they are stated, so that none takes itself to be complete too soon.
        let ended = self.unstated_blocks(log).or_else(|| self.control.bound(log)).map(Bound::Ended);
        let frozen = self.control.fork(log).map(|fork| Bound::Frozen(fork.seq()));
        ended.into_iter().chain(frozen).min_by_key(|bound| bound.blocks()).unwrap_or_default()
    }

    /// Reports the durable state of a log to the replication state machine. Logs from before joining that this cluster
    /// did not adopt are omitted.
    pub(crate) fn show(&mut self, log: LogId, newest_bytes: u32, from: Option<NodeId>) {
        let ours = self.control.log_cluster(&log);
        let named = self.holdings.cluster(&log);
        let foreign = named.is_some() && ours.is_some() && named != ours;
        let own = log == self.logs.own();
        if foreign || (ours.is_none() && !own && named != Some(self.control.cluster())) {
            return;
        }
        self.holdings.set_bound(log, self.bound(&log));
        let mut view = self.holdings.view(&log).expect("a log that is shown is known");
        // An edge node must not count on bodies that are about to go.
        for (class, seqs) in self.handovers.confirmed(&log) {
            match view.dropped.iter_mut().find(|(of, _)| *of == class) {
                Some((_, dropped)) => *dropped = ranges::union(dropped, seqs),
                None => view.dropped.push((class, seqs.clone())),
            }
        }
        self.frontier.changed();
        self.queue_gossip(Event::Log { log, view, newest_bytes, from });
    }

    /// Queues an event for the replication state machine.
    pub(crate) fn queue_gossip(&mut self, event: Event) {
        #[cfg(test)]
        self.gossip_events.push(event.clone());
        self.events.push_back(event);
    }

    /// Handles an event from a link.
    pub(crate) fn on_link_event(&mut self, mut event: Event, effects: &mut Effects) {
        if self.phase == Phase::Stopped {
            return;
        }
        match &mut event {
            Event::Connected { peer, .. } => drop(self.removal_reporters.remove(peer)),
            Event::Disconnected { link } => self.inbox.disconnected(*link),
            Event::PullEnded { link, pull, next, .. } => {
                let (taken, overflowing) = self.inbox.pull_ended(*pull, *next);
                *next = taken;
                if overflowing {
                    self.queue_gossip(Event::Overflow { link: *link, pull: *pull });
                }
            }
            Event::Message { message: Message::ClonedNode { log }, .. } => {
                self.reported_clone_log = Some(*log);
                self.find_cloned_node(effects);
            }
            Event::Message { link, message: Message::Pause } if !self.gossip.is_restricted_link(*link) => {
                self.pause_ingest()
            }
            Event::Message { link, message: Message::Keeps { id, log, class, seqs } } => {
                self.on_keeps(*link, *id, log, *class, seqs);
            }
            Event::Message { link, message: Message::Kept { id, is_kept } } => {
                self.on_kept(*link, *id, *is_kept, effects)
            }
            Event::Message { link, message: Message::Ask } if self.defers_question(*link) => return,
            Event::Found { log, seq, header } => self.found(log, *seq, header.as_deref(), effects),
            _ => {}
        }
        self.queue_gossip(event);
    }

    fn found(&mut self, log: &LogId, seq: u64, header: Option<&SignedHeader>, effects: &mut Effects) {
        let Some((theirs, link)) = self.forks.found(log, seq) else { return };
        if let Some(ours) = header {
            self.forked(link, Box::new(ours.clone()), theirs, effects);
        }
    }

    /// Feeds all queued events to the replication state machine and performs its effects.
    pub(crate) fn run_gossip(&mut self, effects: &mut Effects) {
        let mut gossip_effects = Vec::new();
        while let Some(event) = self.events.pop_front() {
            self.gossip.handle(event, self.clock.elapsed().millis(), &mut gossip_effects);
            for effect in gossip_effects.drain(..) {
                self.perform(effect, effects);
            }
        }
    }

    pub(crate) fn perform(&mut self, effect: GossipEffect, effects: &mut Effects) {
        match effect {
            GossipEffect::Forked { link, ours, theirs } => self.forked(link, ours, theirs, effects),
            GossipEffect::ClonedNode { .. } => self.fence("another process uses this node's identity", effects),
            GossipEffect::Pull { link, pull, request } => self.pull(link, pull, request, effects),
            GossipEffect::Serve { link, serve, request } if self.is_to_be_erased(&request) => {
                effects.push(Effect::Gossip(GossipEffect::Decline { serve, end: End::Busy }));
                self.queue_gossip(Event::Served { link, serve, bytes: 0 });
            }
            effect => effects.push(Effect::Gossip(effect)),
        }
    }

    /// Forwards a pull, clamped to the part of the log that counts: the replication state machine does not know the end
    /// of a log that is not here yet.
    fn pull(&mut self, link: Link, pull: PullId, mut request: Pull, effects: &mut Effects) {
        let blocks = self.bound(&request.log).blocks();
        if request.until > blocks {
            self.show(request.log, 0, None);
            request.until = blocks;
        }
        if request.from >= request.until {
            let next = request.from;
            let end = End::Done;
            return self.queue_gossip(Event::PullEnded { link, pull, next, end });
        }
        self.inbox.pull(link, pull, request.clone());
        effects.push(Effect::Gossip(GossipEffect::Pull { link, pull, request }));
    }

    /// Records the bodies of a log that the store reports as missing.
    pub(crate) fn missing(&mut self, log: LogId, missing: [Vec<Range<u64>>; Class::ALL.len()]) {
        self.holdings.set_missing(log, missing);
        self.show(log, 0, None);
    }

    /// Marks a body as damaged, so that it is requested from peers.
    pub(crate) fn damaged(&mut self, log: LogId, seq: u64, class: Class) {
        if self.holdings.damaged(log, class, seq) {
            self.show(log, 0, None);
        }
    }

    /// Returns the log of a cloned node, if a peer saw our key with alternating instance numbers and that log was
    /// sealed while this process ran. Neither a peer's report nor a signed block is proof by itself.
    pub(crate) fn cloned_node(&self) -> Option<LogId> {
        self.reported_clone_log.filter(|log| self.logs.grew_beside_us(log))
    }

    /// Of two processes with the same key, fences only the later one, so that the site still accepts events.
    fn find_cloned_node(&mut self, effects: &mut Effects) {
        if self.cloned_node().is_some_and(|log| self.logs.is_older(&log)) {
            self.fence("another process uses this node's identity", effects);
        }
    }

    /// Permanently stops this node from writing.
    pub(crate) fn fence(&mut self, why: &str, effects: &mut Effects) {
        if self.fenced.is_none() {
            self.fenced = Some(why.to_owned());
            self.report_fenced(effects);
            self.refuse_open(effects);
            // It can no longer state its late blocks.
            self.renew_bounds();
        }
    }

    /// Emits the fence reason, once.
    pub(crate) fn report_fenced(&mut self, effects: &mut Effects) {
        if !self.fence_reported
            && let Some(why) = self.fenced.clone()
        {
            self.fence_reported = true;
            effects.push(Effect::Fence { why });
        }
    }
}
