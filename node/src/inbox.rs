//! Tracks incoming replication: pulls in progress, backfills in flight and remaining capacity.

use std::collections::BTreeMap;

use vigil_gossip::limits::PULL_BYTES_MIN;
use vigil_gossip::{Fault, Link, Part, Pull, PullId};
use vigil_model::{ClassSet, LogId};

use crate::input::Offer;
use crate::status::Received;

/// Capacity growth is reported in steps of 1/N of the total, since each report triggers pull planning.
const CAPACITY_STEPS: u64 = 8;

/// The progress of a pull made by the replication state machine.
#[derive(Debug)]
struct Pulling {
    link: Link,
    request: Pull,
    /// The lowest seq that may come next.
    next: u64,
    /// The first block that was dropped. Later headers cannot be placed, which is not the peer's fault.
    spoiled: Option<u64>,
    /// Whether any of it was dropped for lack of capacity.
    overflowing: bool,
}

/// Current capacity for peers' blocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Capacity {
    pub(crate) bytes: u64,
    pub(crate) blocks: u64,
}

/// Why an offer is rejected without a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unfit {
    /// It is not what was requested.
    Fault(Fault),
    /// The pull is over, or an earlier block of it was dropped.
    Late,
}

/// The state of deliveries from peers.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    pulls: BTreeMap<PullId, Pulling>,
    /// Bodies being backfilled for blocks whose headers are stored.
    backfilling: BTreeMap<(LogId, u64), ClassSet>,
    pub(crate) received: Received,
    /// The capacity last reported to the replication state machine.
    capacity: Capacity,
}

impl Inbox {
    /// Registers a pull until it ends.
    pub(crate) fn pull(&mut self, link: Link, pull: PullId, request: Pull) {
        let next = request.from;
        let before = self.pulls.insert(pull, Pulling { link, request, next, spoiled: None, overflowing: false });
        assert!(before.is_none(), "a pull has a name of its own");
    }

    /// Ends a pull that stopped before `next`. Returns the seq before which all its blocks were accepted, and whether
    /// any was dropped for lack of capacity.
    pub(crate) fn pull_ended(&mut self, pull: PullId, next: u64) -> (u64, bool) {
        let Some(pulling) = self.pulls.remove(&pull) else { return (next, false) };
        (pulling.spoiled.map_or(next, |spoiled| spoiled.min(next)), pulling.overflowing)
    }

    /// Records that a pulled block was dropped for lack of capacity, which is not the peer's fault.
    pub(crate) fn record_overflow(&mut self, offer: &Offer) {
        if let Some(pulling) = offer.pull.and_then(|pull| self.pulls.get_mut(&pull)) {
            pulling.overflowing = true;
        }
    }

    pub(crate) fn disconnected(&mut self, link: Link) {
        self.pulls.retain(|_, pulling| pulling.link != link);
    }

    /// Checks that an offer matches its pull, and advances the pull past it.
    pub(crate) fn expect(&mut self, offer: &Offer) -> Result<(), Unfit> {
        if offer.imported {
            return Ok(());
        }
        let Some(pull) = offer.pull else {
            let is_announcement = offer.header.is_some() && offer.waived.is_none();
            return if is_announcement { Ok(()) } else { Err(Unfit::Fault(Fault::Malformed)) };
        };
        let pulling = self.pulls.get_mut(&pull).filter(|pulling| pulling.link == offer.link).ok_or(Unfit::Late)?;
        pulling.check(offer)?;
        pulling.next = offer.seq + 1;
        let headers = pulling.request.part == Part::Blocks;
        if headers && pulling.spoiled.is_some() { Err(Unfit::Late) } else { Ok(()) }
    }

    /// Records that a pulled block was not accepted. Later headers are dropped silently, and the pull is reported as
    /// having ended here.
    pub(crate) fn spoil(&mut self, offer: &Offer) {
        if let Some(pulling) = offer.pull.and_then(|pull| self.pulls.get_mut(&pull)) {
            let first = pulling.spoiled.unwrap_or(offer.first());
            pulling.spoiled = Some(first.min(offer.first()));
        }
    }

    /// Returns the bodies of a block that are already being backfilled.
    pub(crate) fn backfilling(&self, log: &LogId, seq: u64) -> ClassSet {
        self.backfilling.get(&(*log, seq)).copied().unwrap_or_default()
    }

    /// Records that bodies of a stored block are being checked.
    pub(crate) fn backfill(&mut self, offer: &Offer) {
        let on_their_way = self.backfilling.entry((offer.log, offer.seq)).or_default();
        *on_their_way = on_their_way.union(offer.classes);
    }

    /// Records that backfilled bodies were stored or dropped.
    pub(crate) fn backfill_done(&mut self, offer: &Offer) {
        let at = (offer.log, offer.seq);
        let left = self.backfilling(&offer.log, offer.seq).without(offer.classes);
        if left.is_empty() {
            self.backfilling.remove(&at)
        } else {
            self.backfilling.insert(at, left)
        };
    }

    pub(crate) fn fault(&mut self, fault: Fault) {
        *self.received.faults.entry(fault).or_default() += 1;
    }

    /// Returns the capacity if it should be reported to the replication state machine: immediately when it shrank, in
    /// steps when it grew, and always when it again suffices for a pull or is fully free.
    pub(crate) fn capacity_update(&mut self, capacity: Capacity, most: Capacity) -> Option<Capacity> {
        let reported = self.capacity;
        let grew = |now: u64, reported: u64, most: u64, least: u64| {
            now > reported
                && (now - reported >= most / CAPACITY_STEPS || now == most || (reported < least && now >= least))
        };
        let more = grew(capacity.bytes, reported.bytes, most.bytes, PULL_BYTES_MIN as u64)
            || grew(capacity.blocks, reported.blocks, most.blocks, 1);
        let news = more || capacity.bytes < reported.bytes || capacity.blocks < reported.blocks;
        news.then(|| {
            self.capacity = capacity;
            capacity
        })
    }
}

impl Pulling {
    fn check(&self, offer: &Offer) -> Result<(), Unfit> {
        let requested = &self.request;
        let strange = offer.log != requested.log || offer.seq < requested.from || offer.first() >= requested.until;
        if strange || !offer.classes.without(requested.classes).is_empty() {
            return Err(Unfit::Fault(Fault::Replay));
        }
        let (in_order, whole) = match requested.part {
            Part::Blocks => (offer.continues(self.next), offer.header.is_some()),
            Part::Bodies => (offer.seq >= self.next, offer.header.is_none() && !offer.classes.is_empty()),
        };
        if !whole {
            return Err(Unfit::Fault(Fault::Malformed));
        }
        if in_order { Ok(()) } else { Err(Unfit::Fault(Fault::Chain)) }
    }
}
