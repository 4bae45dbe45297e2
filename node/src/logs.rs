//! Tracks the end of every log: our own, which grows by sealed blocks, and peers' logs, which grow by checked ones.
//! Assigns positions to blocks and rolls them back.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use vigil_crdt::chain::ChainState;
use vigil_crdt::{Recovered, Summary};
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{
    BodyDigest, ClassSet, ClusterId, Hash, Header, Hlc, LogId, NodeId, PreviousEpoch, SignedHeader, Timestamp,
};

use crate::config::Identity;
use crate::input::{Offer, Ticket};

/// Number of recent block hashes kept per log, to immediately distinguish a late duplicate from a fork.
const RECENT_HASHES: usize = 64;

/// The position assigned to a block or to backfilled bodies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Placement {
    pub(crate) local_seq: u64,
    pub(crate) log: LogId,
    pub(crate) seq: u64,
    /// `None` for a backfill.
    pub(crate) block: Option<Link>,
    /// The bodies that are stored with it.
    pub(crate) held: ClassSet,
    /// Their unencoded size in bytes.
    pub(crate) bytes: u64,
    /// The sender; `None` for our own blocks.
    pub(crate) from: Option<NodeId>,
}

/// The header fields that extend a log's chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    /// See [`Offer::waived`].
    pub(crate) waived: Option<Arc<Summary>>,
    pub(crate) hash: Hash,
    pub(crate) sealed: Hlc,
    /// The bodies that it lists.
    pub(crate) listed: ClassSet,
    pub(crate) cluster: ClusterId,
    pub(crate) previous_epoch: Option<PreviousEpoch>,
}

/// How a checked header relates to the current end of its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fit {
    /// The next block.
    Next,
    /// It has the next seq but does not link to the end.
    Broken,
    /// Already stored.
    Known,
    /// Its position is occupied by a different block, or by one whose hash is no longer cached.
    Taken,
    /// An earlier block is missing.
    Gap,
}

/// A block that is being checked and would be the next one.
#[derive(Clone, Copy, Debug)]
struct Claim {
    ticket: Ticket,
    seq: u64,
    hash: Hash,
}

/// The end of one log.
#[derive(Clone, Debug)]
struct End {
    /// The state that a failed write cannot roll back.
    settled: ChainState,
    /// The state including every block that was assigned a position.
    tip: ChainState,
    /// Hashes of the last blocks of the tip.
    recent: VecDeque<Hash>,
    /// Blocks that are being checked, in order, from the tip on.
    claims: VecDeque<Claim>,
    /// When its first block was sealed; `None` if that block was here before this process started.
    began: Option<Hlc>,
}

/// The ends of all logs, and the local sequence.
#[derive(Debug)]
pub(crate) struct Logs {
    identity: Identity,
    previous_epoch: Option<PreviousEpoch>,
    /// When this process started. Anything that our key seals later in another log comes from another process.
    started: Hlc,
    clock: Hlc,
    ends: BTreeMap<LogId, End>,
    /// The last local sequence number that is settled, and the last that was assigned.
    settled: u64,
    tip: u64,
}

impl Logs {
    pub(crate) fn recover(identity: Identity, durable: &Recovered, now: Timestamp) -> Logs {
        let known = durable.heads.iter().any(|head| head.log == identity.log);
        assert!(!known, "every start of a process opens a fresh epoch");
        let end = |head| (ChainState::resume(head).log(), End::new(ChainState::resume(head)));
        let mut ends: BTreeMap<LogId, End> = durable.heads.iter().map(end).collect();
        ends.insert(identity.log, End::new(ChainState::genesis(identity.log)));
        let clock = durable.heads.iter().fold(Hlc::default(), |clock, head| clock.observe(head.sealed, now));
        let previous_epoch = previous_epoch(identity.log, durable);
        let started = clock.tick(now);
        Logs { identity, previous_epoch, started, clock, ends, settled: durable.local_seq, tip: durable.local_seq }
    }

    /// Whether another log of our key had a block sealed since this process started. This alone proves nothing: data
    /// lost by a restore comes back from peers, and clocks get adjusted.
    pub(crate) fn grew_beside_us(&self, log: &LogId) -> bool {
        let own = self.identity.log;
        let sealed = self.ends.get(log).map(|end| end.settled.sealed());
        log.node == own.node && *log != own && sealed.is_some_and(|sealed| sealed > self.started)
    }

    /// Whether another log started before ours. Both writers compare the same signed times, so they agree.
    pub(crate) fn is_older(&self, log: &LogId) -> bool {
        let own = (Some(self.own_end().began.unwrap_or(self.started)), self.identity.log);
        self.ends.get(log).is_some_and(|end| (end.began, *log) < own)
    }

    /// Returns the log that this process writes.
    pub(crate) fn own(&self) -> LogId {
        self.identity.log
    }

    /// Returns the seq after the last settled block of our own log.
    pub(crate) fn own_settled(&self) -> u64 {
        self.own_end().settled.next_seq()
    }

    /// Returns the seq after the last block of our own log that was assigned a position.
    pub(crate) fn own_tip(&self) -> u64 {
        self.own_end().tip.next_seq()
    }

    fn own_end(&self) -> &End {
        self.ends.get(&self.identity.log).expect("our own log is there from the start")
    }

    /// Builds the header of our own log's next block and assigns its position.
    pub(crate) fn append(&mut self, bodies: Vec<BodyDigest>, frontier: Hash, now: Timestamp) -> (Header, Placement) {
        self.clock = self.clock.tick(now);
        let chain = &self.own_end().tip;
        let previous_epoch = if chain.next_seq() == 0 { self.previous_epoch } else { None };
        let header = chain.next_header(self.identity.cluster, self.clock, frontier, bodies, previous_epoch);
        let held = header.bodies.iter().map(|body| body.class).collect();
        let bytes = header.bodies.iter().map(|body| u64::from(body.raw_len)).sum();
        let place = self.next_place(&header, header.hash(), held, bytes, None);
        self.push(&place);
        (header, place)
    }

    /// Classifies a header with a verified signature against its log.
    pub(crate) fn fit(&self, signed: &SignedHeader, offer: &Offer) -> Fit {
        let header = &signed.header;
        let mut tip = match self.ends.get(&header.log) {
            Some(end) => Cow::Borrowed(&end.tip),
            None => Cow::Owned(ChainState::genesis(header.log)),
        };
        if offer.waived.is_some() {
            tip.to_mut().skip(offer.waived.as_deref());
        }
        match header.seq.cmp(&tip.next_seq()) {
            std::cmp::Ordering::Greater => Fit::Gap,
            std::cmp::Ordering::Equal if tip.check_link(signed).is_ok() => Fit::Next,
            std::cmp::Ordering::Equal => Fit::Broken,
            std::cmp::Ordering::Less if self.recent(&header.log, header.seq) == Some(signed.hash) => Fit::Known,
            std::cmp::Ordering::Less => Fit::Taken,
        }
    }

    /// Assigns a position to a peer's block that is [`Fit::Next`], and observes its clock.
    pub(crate) fn take(&mut self, signed: &SignedHeader, offer: &Offer, now: Timestamp) -> Placement {
        assert_eq!(self.fit(signed, offer), Fit::Next, "a header is judged before it is taken over");
        self.clock = self.clock.observe(signed.header.sealed, now);
        let bodies = signed.header.bodies.iter().filter(|body| offer.classes.has(body.class));
        let bytes = bodies.map(|body| u64::from(body.raw_len)).sum();
        let place = self.next_place(&signed.header, signed.hash, offer.classes, bytes, Some(offer));
        self.ends.entry(offer.log).or_insert_with(|| End::new(ChainState::genesis(offer.log)));
        self.push(&place);
        place
    }

    /// Assigns a position to backfilled bodies.
    pub(crate) fn backfill(&mut self, signed: &SignedHeader, offer: &Offer) -> Placement {
        let bodies = signed.header.bodies.iter().filter(|body| offer.classes.has(body.class));
        let bytes = bodies.map(|body| u64::from(body.raw_len)).sum();
        let held = offer.classes;
        let from = Some(offer.peer);
        let place =
            Placement { local_seq: self.tip + 1, log: offer.log, seq: offer.seq, block: None, held, bytes, from };
        self.push(&place);
        place
    }

    fn next_place(&self, header: &Header, hash: Hash, held: ClassSet, bytes: u64, offer: Option<&Offer>) -> Placement {
        let listed = header.bodies.iter().map(|body| body.class).collect();
        let cluster = header.cluster;
        let previous_epoch = header.previous_epoch;
        let from = offer.map(|offer| offer.peer);
        let waived = offer.and_then(|offer| offer.waived.clone());
        let block = Some(Link { waived, hash, sealed: header.sealed, listed, cluster, previous_epoch });
        Placement { local_seq: self.tip + 1, log: header.log, seq: header.seq, block, held, bytes, from }
    }

    fn push(&mut self, place: &Placement) {
        assert_eq!(place.local_seq, self.tip + 1, "local sequence numbers have no gap");
        self.tip = place.local_seq;
        if let Some(link) = &place.block {
            self.end_mut(&place.log).push(place.seq, link);
        }
    }

    fn end_mut(&mut self, log: &LogId) -> &mut End {
        self.ends.get_mut(log).expect("a block is placed on a log that is there")
    }

    /// Marks a position as settled, so that a failed write can no longer roll it back.
    pub(crate) fn settle(&mut self, place: &Placement) {
        assert_eq!(place.local_seq, self.settled + 1, "places are settled in order");
        assert!(place.local_seq <= self.tip, "only what was given a place is settled");
        self.settled = place.local_seq;
        if let Some(link) = &place.block {
            let settled = &mut self.end_mut(&place.log).settled;
            settled.skip(link.waived.as_deref());
            settled.push(link.hash, link.sealed);
        }
    }

    /// Rolls back all unsettled positions except those in `stay`, which the writer has already written.
    pub(crate) fn roll_back<'a>(&mut self, stay: impl Iterator<Item = &'a Placement>) {
        self.tip = self.settled;
        self.ends.values_mut().for_each(End::roll_back);
        stay.for_each(|place| self.push(place));
    }

    /// Returns the seq that a peer's next block must have, after all that are stored or being checked.
    pub(crate) fn expected(&self, log: &LogId) -> u64 {
        let Some(end) = self.ends.get(log) else { return 0 };
        end.claims.back().map_or(0, |claim| claim.seq + 1).max(end.tip.next_seq())
    }

    /// Returns the hash of a block that is stored or being checked, if it is cached.
    pub(crate) fn recent(&self, log: &LogId, seq: u64) -> Option<Hash> {
        let end = self.ends.get(log)?;
        match end.tip.next_seq().checked_sub(seq + 1) {
            Some(back) => end.recent.iter().rev().nth(usize::try_from(back).ok()?).copied(),
            None => {
                let at = end.claims.partition_point(|claim| claim.seq < seq);
                end.claims.get(at).filter(|claim| claim.seq == seq).map(|claim| claim.hash)
            }
        }
    }

    /// Records that the prospective next block of a log is being checked.
    pub(crate) fn claim(&mut self, log: LogId, seq: u64, ticket: Ticket, hash: Hash) {
        assert!(seq >= self.expected(&log), "only what follows is claimed");
        let end = self.ends.entry(log).or_insert_with(|| End::new(ChainState::genesis(log)));
        end.claims.push_back(Claim { ticket, seq, hash });
    }

    /// Releases the claim of a block that was placed or dropped. Dropping also releases the claims after it.
    pub(crate) fn unclaim(&mut self, log: &LogId, ticket: Ticket, placed: bool) {
        let Some(end) = self.ends.get_mut(log) else { return };
        let Some(at) = end.claims.iter().position(|claim| claim.ticket == ticket) else { return };
        if placed {
            end.claims.remove(at);
        } else {
            end.claims.truncate(at);
        }
    }

    /// Returns the number of known logs.
    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }
}

impl End {
    fn new(chain: ChainState) -> End {
        let recent = (chain.next_seq() > 0).then(|| chain.last()).into_iter().collect();
        End { settled: chain.clone(), tip: chain, recent, claims: VecDeque::new(), began: None }
    }

    fn push(&mut self, seq: u64, link: &Link) {
        if seq > self.tip.next_seq() {
            self.tip.skip(link.waived.as_deref());
            self.recent.clear();
        }
        assert_eq!(seq, self.tip.next_seq(), "blocks take their places without a gap");
        self.tip.push(link.hash, link.sealed);
        if seq == 0 {
            self.began = Some(link.sealed);
        }
        if self.recent.len() == RECENT_HASHES {
            self.recent.pop_front();
        }
        self.recent.push_back(link.hash);
    }

    fn roll_back(&mut self) {
        self.claims.clear();
        let lost = self.tip.next_seq() - self.settled.next_seq();
        if lost > 0 {
            let kept = self.recent.len().saturating_sub(usize::try_from(lost).unwrap_or(usize::MAX));
            self.recent.truncate(kept);
            self.tip = self.settled.clone();
        }
    }
}

/// Whether a clock is so far ahead that ours does not follow it.
pub(crate) fn is_ahead(sealed: Hlc, now: Timestamp) -> bool {
    sealed.millis().saturating_sub(now.millis().max(0) as u64) > CLOCK_AHEAD_MAX_MS
}

/// Returns the stored head of the previous epoch, which is the most recently sealed epoch of our key. An older one may
/// have been fetched back from a peer later.
fn previous_epoch(log: LogId, durable: &Recovered) -> Option<PreviousEpoch> {
    let own = durable.heads.iter().filter(|head| head.log.node == log.node);
    let last = own.max_by_key(|head| (head.sealed, head.number))?;
    Some(PreviousEpoch { epoch: last.log.epoch, seq: last.seq, hash: last.hash })
}
