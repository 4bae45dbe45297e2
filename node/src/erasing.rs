//! Schedules the erasure of events on this node and decides when it may be confirmed.
//!
//! The control records list the requests ([`vigil_crdt::control::Erasures`]). Requests without a complete receipt from
//! this node are processed in rounds: their events are destroyed batch by batch in the stored bodies, then all files
//! that still contain their bytes are purged, and only then is a receipt written for each. After a crash at any point,
//! the round restarts and reaches the same result.
//!
//! Bodies that arrive later have their erased events removed during their check. A body checked before the request was
//! known here is rejected and fetched again; one that was already being written is waited for. A legal hold takes
//! precedence over unfinished erasures; when one is released, every request with events left is retried. A node that
//! was offline may receive a request before an earlier hold, so it first fetches everything that the requester had
//! seen.

mod postponed;
mod receipts;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_crdt::Recovered;
use vigil_crdt::control::{Receipt, Target};
use vigil_crdt::limits::{ERASE_BODIES_MAX, ERASE_IDS_MAX};
use vigil_gossip::{Bound, Pull};
use vigil_model::{Class, ClassSet, LogId, NodeId, RequestId};

use crate::clock::Elapsed;
use crate::effect::{Effect, Effects};
use crate::input::{Destroyed, Ticket, WriteFailure};
use crate::logs::Placement;
use crate::node::Node;
use crate::stop::Phase;
use postponed::Postponed;
use receipts::{Counts, UnwrittenReceipt};

/// Milliseconds between checks whether everything that precedes a request has arrived.
const EARLY_MS: u64 = 1_000;

/// The state of pending erasures.
#[derive(Debug, Default)]
pub(crate) struct Erasing {
    /// Number of events in each known request.
    seen: BTreeMap<RequestId, u64>,
    /// Requests mentioned by control records since the last check.
    pub(crate) named: BTreeSet<RequestId>,
    /// Number of released holds.
    released: usize,
    /// Another data directory wrote under this key, so its receipts say nothing about the data here.
    pub(crate) other_copy: bool,
    /// Requests for which this process found held or absent events. A later receipt from a cloned node does not change
    /// that.
    incomplete: BTreeSet<RequestId>,
    /// Requests to process once every block up to the ticket is durable.
    wanted: BTreeMap<RequestId, Ticket>,
    /// Requests that arrived before data that their authors had seen, and when to check them again.
    early: BTreeSet<RequestId>,
    early_at: Elapsed,
    /// Peers' blocks that were checked before a relevant request was known.
    stale: BTreeSet<Ticket>,
    round: Option<Round>,
    /// Requests that could not be finished. Each is retried later without blocking the others.
    postponed: Postponed,
    /// Finished requests without a durable receipt yet.
    unwritten_receipts: BTreeMap<RequestId, UnwrittenReceipt>,
}

/// The key of a body, in the sort order used by requests.
type Body = (LogId, u64, Class);

/// Requests that are processed together, so that files are purged only once.
#[derive(Debug, Default)]
struct Round {
    /// The remaining requests; the first is in progress.
    requests: Vec<RequestId>,
    /// The last processed body of the first request.
    after: Option<Body>,
    step: Step,
    counts: BTreeMap<RequestId, Counts>,
    /// Blocks that may have contained bytes of the events.
    ranges: BTreeMap<(LogId, Class), Range<u64>>,
    /// Requests with events in a damaged body, whose content is unknown until it is fetched again.
    damaged: BTreeSet<RequestId>,
}

/// What the shell is doing for a round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Step {
    /// Nothing, so the next step can start.
    #[default]
    Idle,
    /// It destroys a batch with this number of events.
    Destroying { events: u64 },
    /// It purges the files. This is the last step.
    Purging,
}

impl Round {
    /// Moves on to the next request.
    fn leave_request(&mut self) {
        self.requests.remove(0);
        self.after = None;
    }

    /// Includes a block in the purge at the end of the round.
    fn include_in_purge(&mut self, log: LogId, class: Class, seq: u64) {
        let range = self.ranges.entry((log, class)).or_insert(seq..seq + 1);
        range.start = range.start.min(seq);
        range.end = range.end.max(seq + 1);
    }
}

impl Erasing {
    /// Returns the number of requests that full members have made.
    pub(crate) fn known_requests(&self) -> u64 {
        self.seen.len() as u64
    }

    /// Returns the number of requests that are unfinished or lack a receipt here.
    pub(crate) fn pending(&self) -> usize {
        self.under_way().chain(self.unwritten_receipts.keys()).collect::<BTreeSet<_>>().len()
    }

    /// Whether a peer's block was checked too early. Clears the mark.
    pub(crate) fn is_stale(&mut self, ticket: Ticket) -> bool {
        self.stale.remove(&ticket)
    }

    /// Schedules a request immediately, unless it already waits for blocks.
    fn want(&mut self, request: RequestId) {
        self.wanted.entry(request).or_default();
    }

    fn under_way(&self) -> impl Iterator<Item = &RequestId> {
        let round = self.round.iter().flat_map(|round| round.counts.keys());
        self.wanted.keys().chain(&self.early).chain(self.postponed.requests()).chain(round)
    }

    fn is_under_way(&self, request: &RequestId) -> bool {
        self.under_way().any(|id| id == request)
    }
}

/// Whether this key's epochs branch: two continue the same epoch, or one continues an epoch that later grew. Then some
/// were written by a clone of the data directory or by the original of a backup.
fn has_other_copy(node: &NodeId, durable: &Recovered) -> bool {
    let own_heads = || durable.heads.iter().filter(|head| head.log.node == *node);
    let mut continued = BTreeSet::new();
    for previous in own_heads().filter_map(|head| head.previous_epoch) {
        let is_continued_twice = !continued.insert(previous.epoch);
        let grew_later = own_heads().any(|head| head.log.epoch == previous.epoch && head.seq > previous.seq);
        if is_continued_twice || grew_later {
            return true;
        }
    }
    false
}

impl Node {
    /// Returns the requests whose events must be hidden, with their event counts: those that this node has not
    /// accounted for, and those that it is processing again. A restored node receives its own old receipts although it
    /// has the events again.
    pub fn open_erasures(&self) -> BTreeMap<RequestId, u64> {
        let erasures = self.control.erasures();
        let mut open = BTreeMap::new();
        for (id, request) in erasures.requests() {
            let accounted = self.own_receipt(id).map_or(0, Receipt::accounted);
            if accounted < request.events() {
                open.insert(*id, request.events());
            }
        }
        for id in self.erasing.under_way() {
            open.insert(*id, erasures.request(id).map_or(0, |request| request.events()));
        }
        open
    }

    /// At startup, schedules every request without a complete receipt from this node.
    pub(crate) fn recover_erasing(&mut self, durable: &Recovered) {
        self.erasing.other_copy = has_other_copy(&self.log().node, durable);
        let erasures = self.control.erasures();
        self.erasing.released = self.control.holds().released();
        self.erasing.seen = erasures.requests().map(|(id, request)| (*id, request.events())).collect();
        let open = erasures.requests().filter(|(id, request)| self.is_open(id, request.events()));
        self.erasing.wanted = open.map(|(id, _)| (*id, Ticket::default())).collect();
    }

    /// Returns this node's durable receipt for a request.
    fn own_receipt(&self, id: &RequestId) -> Option<&Receipt> {
        self.control.erasures().receipts(id).get(&self.log().node)
    }

    /// Whether a starting node has work left for a request that names this number of events.
    fn is_open(&self, id: &RequestId, events: u64) -> bool {
        if self.erasing.other_copy {
            return true;
        }
        let Some(receipt) = self.own_receipt(id) else { return true };
        if receipt.accounted() < events || receipt.held > 0 {
            return true;
        }
        if receipt.absent == 0 {
            return false;
        }
        // Absent events may have arrived since, been retained by a hold, and be free now. It is unknown whether the
        // previous process acted on a release that it learned of.
        if self.erasing.released > 0 {
            return true;
        }
        // Release 0127600 reports events that a hold retains in cold storage as absent, and retains everything for a
        // hold that it cannot read.
        let has_hold = self.control.holds().active().next().is_some();
        has_hold && self.is_in_cold_storage(id)
    }

    /// Schedules new or reopened requests after the control records changed. `has_same_rights` means that the rights to
    /// request erasure are unchanged.
    pub(crate) fn learn_erasures(&mut self, has_same_rights: bool) {
        let named = std::mem::take(&mut self.erasing.named);
        let released = self.control.holds().released();
        let was_hold_released = released != self.erasing.released;
        self.erasing.released = released;

        // Usually only the requests that the new records name can have changed. A change of rights or a release may
        // affect any of them.
        let erasures = self.control.erasures();
        let candidates: Vec<RequestId> = if has_same_rights && !was_hold_released {
            named.into_iter().collect()
        } else {
            erasures.requests().map(|(id, _)| *id).collect()
        };
        let mut to_schedule = Vec::new();
        for id in candidates {
            let Some(request) = erasures.request(&id) else { continue };
            let has_changed = self.erasing.seen.get(&id) != Some(&request.events());
            if has_changed || (was_hold_released && self.may_have_events_left(&id)) {
                to_schedule.push((id, request.events()));
            }
        }
        if to_schedule.is_empty() {
            return;
        }

        // Blocks that are with the writer may contain the events, so the requests wait until those are durable. Blocks
        // that are not that far are rejected instead.
        let last_with_writer = self.pipeline.released();
        for (id, events) in to_schedule {
            self.erasing.seen.insert(id, events);
            self.erasing.postponed.forget(&id);
            self.erasing.wanted.insert(id, last_with_writer);
        }
        self.mark_stale_blocks();
    }

    /// Whether this node may still have events of a request, which the release of a hold could free.
    fn may_have_events_left(&self, id: &RequestId) -> bool {
        // On a restored node, the durable receipt describes its earlier data, and the next one is not written yet.
        let is_undecided = self.erasing.unwritten_receipts.contains_key(id) || self.erasing.is_under_way(id);
        if self.erasing.other_copy || is_undecided || self.erasing.incomplete.contains(id) {
            return true;
        }
        self.own_receipt(id).is_none_or(|receipt| receipt.held + receipt.absent > 0)
    }

    /// Marks blocks that are being or have been checked as stale if they may still contain events to erase.
    fn mark_stale_blocks(&mut self) {
        let last_with_writer = self.pipeline.released();
        self.erasing.stale.retain(|ticket| *ticket > last_with_writer);
        let erasures = self.control.erasures();
        for (ticket, offer) in self.pipeline.unreleased_offers() {
            let is_named = |class| !erasures.offsets(&offer.log, offer.seq, class).is_empty();
            if offer.classes.iter().any(is_named) {
                self.erasing.stale.insert(ticket);
            }
        }
    }

    /// Schedules the requests that name a locally sealed block that just became durable. No one can have seen its
    /// events yet, but their ids can be guessed, and other nodes will honour such a request.
    pub(crate) fn schedule_early_erasures(&mut self, place: &Placement) {
        if place.from.is_none() {
            self.requests_naming(place).into_iter().for_each(|id| self.erasing.want(id));
        }
    }

    /// Schedules the requests whose destroyed events may have come back with a peer's body.
    ///
    /// A node fetches a body again if placement returns it or its copy was damaged. A hold that was placed after the
    /// events were destroyed here keeps them in that body. Unless the receipt says so, they would outlast the hold.
    pub(crate) fn schedule_returned_erasures(&mut self, place: &Placement) {
        let has_had_holds = self.control.holds().all().next().is_some();
        if place.from.is_none() || !has_had_holds {
            return;
        }
        for id in self.requests_naming(place) {
            // A receipt with absent events is reconsidered whenever a hold is released.
            if self.own_receipt(&id).is_none_or(|receipt| receipt.absent == 0) {
                self.erasing.want(id);
            }
        }
    }

    /// Returns the requests that name events of the bodies stored with a block.
    fn requests_naming(&self, place: &Placement) -> Vec<RequestId> {
        let erasures = self.control.erasures();
        let is_named = |class: Class| !erasures.offsets(&place.log, place.seq, class).is_empty();
        if !place.held.iter().any(is_named) {
            return Vec::new();
        }
        let block = place.seq..place.seq + 1;
        let touching =
            erasures.requests().filter(|(_, request)| request.touches(&place.log, block.clone(), place.held));
        touching.map(|(id, _)| *id).collect()
    }

    /// Immediately retries the postponed requests that touch newly stored bodies, which may replace damaged ones.
    pub(crate) fn resume_erasures(&mut self, place: &Placement) {
        let erasures = self.control.erasures();
        let blocks = place.seq..place.seq + 1;
        let touches = |id: &RequestId| {
            erasures.request(id).is_some_and(|request| request.touches(&place.log, blocks.clone(), place.held))
        };
        let free: Vec<RequestId> = self.erasing.postponed.requests().filter(|id| touches(id)).copied().collect();
        for id in free {
            self.erasing.postponed.forget(&id);
            self.erasing.want(id);
        }
    }

    /// Whether a pull covers bodies that still contain events to erase; those are served only afterwards. Early
    /// requests are exempt: they wait for blocks from peers, which may in turn wait for these bodies.
    pub(crate) fn is_to_be_erased(&self, pull: &Pull) -> bool {
        let touches = |id: &RequestId| {
            let request = self.control.erasures().request(id);
            request.is_some_and(|request| request.touches(&pull.log, pull.from..pull.until, pull.classes))
        };
        self.erasing.under_way().filter(|id| !self.erasing.early.contains(*id)).any(touches)
    }

    /// Returns when erasure next has work to do without an input.
    pub(crate) fn erasing_due_at(&self) -> Option<Elapsed> {
        if self.phase != Phase::Running {
            return None;
        }
        self.round_due_at().into_iter().chain(self.receipts_due_at()).min()
    }

    /// Returns when the next round can begin.
    fn round_due_at(&self) -> Option<Elapsed> {
        if self.erasing.round.is_some() {
            // It advances with the shell's answers.
            return None;
        }
        if self.erasing.wanted.values().any(|after| self.pipeline.is_durable(*after)) {
            // At once.
            return Some(Elapsed::default());
        }
        let early_check_at = if self.erasing.early.is_empty() { None } else { Some(self.erasing.early_at) };
        early_check_at.into_iter().chain(self.erasing.postponed.due_at()).min()
    }

    /// Makes all progress that is currently possible.
    pub(crate) fn erase_next(&mut self, effects: &mut Effects) {
        if self.phase != Phase::Running {
            return;
        }
        self.begin_round();
        self.advance_round(effects);
        self.write_receipts(effects);
    }

    fn begin_round(&mut self) {
        if self.erasing.round.is_some() {
            return;
        }
        let ready = self.take_ready_requests();
        let requests = self.erasing.postponed.choose(ready, self.clock.elapsed());
        if requests.is_empty() {
            return;
        }
        let counts = requests.iter().map(|id| (*id, Counts::default())).collect();
        self.erasing.round = Some(Round { requests, counts, ..Round::default() });
    }

    /// Takes the scheduled requests that wait for nothing. Those that turn out to be early are set aside.
    fn take_ready_requests(&mut self) -> Vec<RequestId> {
        let now = self.clock.elapsed();
        if self.erasing.early_at <= now {
            for id in std::mem::take(&mut self.erasing.early) {
                self.erasing.want(id);
            }
        }
        let mut durable = Vec::new();
        self.erasing.wanted.retain(|id, after| {
            let is_durable = self.pipeline.is_durable(*after);
            if is_durable {
                durable.push(*id);
            }
            !is_durable
        });
        let mut ready = Vec::new();
        for id in durable {
            if self.is_early(&id) {
                self.erasing.early.insert(id);
                self.erasing.early_at = now.plus_millis(EARLY_MS);
            } else {
                ready.push(id);
            }
        }
        ready
    }

    /// Whether data that the requesters had seen is missing here and may still arrive. It cannot if every other member
    /// lacks it too. Agreement among only some peers is not enough, since another member may have it.
    fn is_early(&self, id: &RequestId) -> bool {
        let Some(request) = self.control.erasures().request(id) else { return false };
        let is_missing =
            |(log, blocks): (&LogId, u64)| self.holdings.blocks(log) < blocks.min(self.bound(log).blocks());
        let others = self.control.active_members().filter(|member| **member != self.log().node);
        request.seen().any(is_missing) && !self.gossip.is_in_step_with(others)
    }

    /// Starts the next step of the round, unless one is in progress.
    fn advance_round(&mut self, effects: &mut Effects) {
        let Some(mut round) = self.erasing.round.take_if(|round| round.step == Step::Idle) else { return };
        if let Some((request, targets)) = self.next_batch_of_round(&mut round) {
            let events = targets.iter().map(|target| target.offsets.len() as u64).sum();
            round.step = Step::Destroying { events };
            effects.push(Effect::Erase { request, targets });
        } else if self.needs_purge(&round) {
            round.step = Step::Purging;
            let ranges = round.ranges.iter().map(|((log, class), range)| (*log, *class, range.clone())).collect();
            let requests = round.counts.keys().copied().collect();
            effects.push(Effect::Purge { ranges, requests });
        } else {
            return self.end_round(round);
        }
        self.erasing.round = Some(round);
    }

    /// Returns the next batch of the first request that has one left.
    fn next_batch_of_round(&self, round: &mut Round) -> Option<(RequestId, Vec<Target>)> {
        loop {
            let request = *round.requests.first()?;
            let targets = self.next_batch(round, &request);
            if !targets.is_empty() {
                return Some((request, targets));
            }
            round.leave_request();
        }
    }

    /// Whether files may contain events of the requests that the round has completed.
    fn needs_purge(&self, round: &Round) -> bool {
        if round.counts.is_empty() {
            // All of them failed, and are purged when they are retried.
            return false;
        }
        !round.ranges.is_empty() || round.counts.keys().any(|id| self.names_own_events(id))
    }

    /// Whether a request names events of this node's logs. A node that lost its disk may know neither their blocks nor
    /// their objects in cold storage.
    fn names_own_events(&self, id: &RequestId) -> bool {
        let request = self.control.erasures().request(id);
        request.is_some_and(|request| request.bodies().any(|(log, ..)| log.node == self.log().node))
    }

    /// Whether a request names events in this node's cold storage.
    fn is_in_cold_storage(&self, id: &RequestId) -> bool {
        let Some(request) = self.control.erasures().request(id) else { return false };
        let mut own = self.control.cold_objects().filter(|object| object.log.node == self.log().node);
        own.any(|object| request.touches(&object.log, object.from..object.until, ClassSet::one(object.class)))
    }

    /// Returns the next batch of a request's events whose bodies are here, and counts the others as absent.
    fn next_batch(&self, round: &mut Round, id: &RequestId) -> Vec<Target> {
        let mut targets = Vec::new();
        let mut events = 0;
        let Some(request) = self.control.erasures().request(id) else { return targets };
        while targets.len() < ERASE_BODIES_MAX && events < ERASE_IDS_MAX {
            let Some((log, seq, class, offsets)) = request.body_after(round.after) else { break };
            round.after = Some((*log, seq, class));
            if seq < self.holdings.blocks(log) {
                // Even if the body is gone: its bytes may still be in files.
                round.include_in_purge(*log, class, seq);
            }
            if self.holdings.is_damaged(log, class, seq) {
                round.damaged.insert(*id);
            }
            if self.holdings.may_hold(log, class, seq) {
                events += offsets.len();
                targets.push(Target { log: *log, seq, class, offsets: offsets.to_vec() });
            } else {
                round.counts.entry(*id).or_default().absent += offsets.len() as u64;
            }
        }
        targets
    }

    /// Handles the outcome of an erase batch.
    pub(crate) fn erased(&mut self, request: &RequestId, outcome: Result<Destroyed, WriteFailure>) {
        let now = self.clock.elapsed();
        let round = self.erasing.round.as_mut().expect("a batch belongs to a round");
        assert_eq!(round.requests.first(), Some(request), "one batch is under way at a time");
        let Step::Destroying { events: requested } = std::mem::take(&mut round.step) else {
            panic!("only a batch that was asked for has an outcome");
        };
        let Ok(Destroyed { destroyed, held }) = outcome else {
            // The round goes on without this request, which gets no receipt from it.
            round.leave_request();
            round.counts.remove(request);
            return self.erasing.postponed.insert(*request, now);
        };
        assert!(destroyed.saturating_add(held) <= requested, "no more events are answered for than were asked for");
        let counts = round.counts.entry(*request).or_default();
        counts.destroyed += destroyed;
        counts.held += held;
        counts.absent += requested - destroyed - held;
    }

    /// Handles the outcome of a purge.
    pub(crate) fn purged(&mut self, outcome: Result<BTreeMap<RequestId, u64>, WriteFailure>) {
        let mut round = self.erasing.round.take().expect("a purge belongs to a round");
        assert_eq!(round.step, Step::Purging, "only a purge that was asked for has an outcome");
        match outcome {
            Ok(archived) => {
                for (id, counts) in &mut round.counts {
                    // A body may have left the log since its events were counted there.
                    let held = archived.get(id).map_or(0, |held| counts.absent.min(*held));
                    counts.absent -= held;
                    counts.held += held;
                }
                self.end_round(round);
            }
            Err(_) => self.erasing.postponed.insert_round(round.counts.into_keys().collect(), self.clock.elapsed()),
        }
    }

    fn end_round(&mut self, round: Round) {
        let now = self.clock.elapsed();
        for (id, counts) in round.counts {
            if round.damaged.contains(&id) {
                // No receipt until the body has been fetched again and is known to lack the events.
                self.erasing.postponed.insert(id, now);
                continue;
            }
            self.erasing.postponed.forget(&id);
            if counts.held + counts.absent > 0 {
                self.erasing.incomplete.insert(id);
            } else {
                self.erasing.incomplete.remove(&id);
            }
            // An identical receipt may be on its way to the log, and keeps its time for rewriting.
            let is_pending = self.erasing.unwritten_receipts.get(&id).is_some_and(|receipt| receipt.counts == counts);
            if !is_pending {
                self.erasing.unwritten_receipts.insert(id, UnwrittenReceipt { counts, write_at: now });
            }
        }
    }

    /// Whether records that this node writes on its own would count.
    pub(crate) fn own_records_count(&self) -> bool {
        self.may_write() && self.bound(&self.log()) == Bound::Open
    }
}
