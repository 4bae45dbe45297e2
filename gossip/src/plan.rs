//! Plans pulls: first headers and the classes that all nodes replicate, then bodies by interest. Pulls from all peers
//! in parallel, within each link's byte credit and the node's capacity.

use std::collections::BTreeSet;
use std::ops::Range;

use vigil_model::ranges::subtract;
use vigil_model::{Backoff, ClassSet, LogId, NodeId};

use crate::limits::{LINK_CREDIT_BYTES_MAX, LINK_PULLS_MAX, PULL_BLOCKS_MAX, PULL_BYTES_MAX, PULL_BYTES_MIN};
use crate::logs::Held;
use crate::machine::Gossip;
use crate::peer::{Holding, LinkState, Peer, Pulling};
use crate::types::{End, GossipEffect, Link, Part, Pull, PullId};

/// If at most this many blocks are missing, headers and bodies are pulled together.
const NEAR_BLOCKS: u64 = 64;
/// A node that keeps up rarely lacks more blocks of a log than this, which one large request can fill.
const BURST_BLOCKS: u64 = 16;
/// Assumed size of a block near the head, for a pull's byte credit. Enough for most blocks.
const NEAR_BLOCK_BYTES: u64 = 64 * 1024;
/// Number of blocks that one pull may request even if that takes more than half of the remaining capacity.
const SHARE_BLOCKS: u64 = 32;
/// While more headers are on their way, bodies wait until this many can be pulled at once, and so compressed together.
const BATCH_BLOCKS: u64 = 32;
/// Maximum number of logs examined for one pull. The scan resumes from there next time.
const LOGS_EXAMINED_MAX: usize = 128;

impl Pull {
    /// Whether its sender is catching up, rather than fetching the newest blocks.
    pub fn is_catching_up(&self) -> bool {
        self.part == Part::Bodies || self.until.saturating_sub(self.from) > BURST_BLOCKS
    }
}

impl Gossip {
    /// Returns the classes of `author`'s logs that this node replicates.
    pub(crate) fn follows(&self, author: &NodeId) -> ClassSet {
        self.config.interest.follows(&self.config.me, author)
    }

    /// Returns the classes of `author`'s logs that may be pulled now.
    fn accepts(&self, author: &NodeId) -> ClassSet {
        let fetched = self.fetches(author);
        if self.data_paused { fetched.common(ClassSet::ALWAYS) } else { fetched }
    }

    /// Whether blocks of a log may be pulled: only those of known authors. That includes this node: extra blocks of its
    /// own were either lost locally or written by a cloned node, which the block itself proves.
    pub(crate) fn pullable(&self, log: &LogId) -> bool {
        self.authors.contains(&log.node)
    }

    /// Returns the number of blocks that are stored or in flight, and the number that counts.
    fn reached(&self, log: &LogId) -> (u64, u64) {
        let held = self.logs.find(log);
        let stored = held.map_or(0, Held::stored);
        let bound = held.map_or(u64::MAX, |held| held.bound.blocks());
        (self.works.reached(log).max(stored), bound)
    }

    /// Records whether a peer has blocks or bodies of a log that this node needs.
    pub(crate) fn want(&mut self, node: NodeId, log: &LogId) {
        let (reached, bound) = self.reached(log);
        let pullable = self.pullable(log) && !self.restrictions.refuses(&node, &log.node);
        let fetched = self.fetches(&log.node);
        let number = self.logs.number(log);
        let peer = self.peers.get_mut(&node).expect("only peers are asked");
        let lacks = number.is_some_and(|number| self.logs.get(number).lacks(fetched.common(peer.follows(&log.node))));
        let theirs = peer.has(number, log);
        let Some(link_state) = &mut peer.link_state else { return };
        put(&mut link_state.lacking, log, pullable && theirs.min(bound) > reached);
        put(&mut link_state.backfillable, log, pullable && lacks && theirs > 0);
    }

    /// [`Gossip::want`] for every link.
    pub(crate) fn want_all(&mut self, log: &LogId) {
        self.linked().into_iter().for_each(|node| self.want(node, log));
    }

    /// Plans pulls on every link.
    pub(crate) fn plan_all(&mut self, now: u64, effects: &mut Vec<GossipEffect>) {
        self.linked().into_iter().for_each(|node| self.plan(node, now, effects));
    }

    /// Starts as many pulls from a peer as the limits allow.
    pub(crate) fn plan(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        while let Some(pull) = self.next_pull_of(node, now) {
            let id = self.next_pull();
            self.works.begin(id, &pull, now);
            let link_state =
                self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("it was planned for");
            link_state.cursor = pull.log;
            link_state.pulls.insert(
                id,
                Pulling { request: pull.clone(), since: now, advanced_at: now, late: false, overflowing: false },
            );
            assert!(link_state.pulls.len() <= LINK_PULLS_MAX, "pulls of a link are bounded");
            effects.push(GossipEffect::Pull { link: link_state.link, pull: id, request: pull });
        }
    }

    fn next_pull_of(&mut self, node: NodeId, now: u64) -> Option<Pull> {
        let peer = self.peers.get(&node)?;
        let link_state = peer.up()?;
        let backing_off = peer.peer_score.backoff_until > now || link_state.busy_until > now;
        if self.stopped || backing_off || link_state.pulls.len() >= LINK_PULLS_MAX {
            return None;
        }
        if link_state.lacking.is_empty() && link_state.backfillable.is_empty() {
            return None;
        }
        let credit = self.credit(link_state);
        let blocks = self.block_credit();
        if credit < PULL_BYTES_MIN as u64 || blocks == 0 {
            self.out_of_capacity = true;
            return None;
        }
        let rotated = |logs: &BTreeSet<LogId>| -> Vec<LogId> {
            logs.range(link_state.cursor..)
                .chain(logs.range(..link_state.cursor))
                .take(LOGS_EXAMINED_MAX)
                .copied()
                .collect()
        };
        let mut pull = rotated(&link_state.lacking).iter().find_map(|log| self.blocks_of(peer, log, now));
        if pull.is_none() {
            pull = rotated(&link_state.backfillable).iter().find_map(|log| self.bodies_of(peer, log, now));
        }
        let pull = pull?;
        let until = pull.until.min(pull.from.saturating_add(blocks));
        Some(Pull { until, bytes: pull.bytes.min(u32::try_from(credit).unwrap_or(u32::MAX)), ..pull })
    }

    /// Returns the bytes that may still be requested on a link: the remaining capacity, capped so that one slow peer
    /// cannot take all of it.
    fn credit(&self, link_state: &LinkState) -> u64 {
        let link_states = || self.peers.values().filter_map(Peer::up);
        let used: u64 = link_states().map(LinkState::credit).sum();
        let share = if self.links.len() > 1 { (self.capacity_bytes / 2).max(PULL_BYTES_MAX as u64) } else { u64::MAX };
        let mine = share.min(LINK_CREDIT_BYTES_MAX as u64).saturating_sub(link_state.credit_with_late());
        self.capacity_bytes.saturating_sub(used).min(mine)
    }

    /// Returns the number of blocks that another pull may request: at most half of the remaining capacity, except for
    /// the last few, so that one log's small blocks do not starve the others.
    fn block_credit(&self) -> u64 {
        let used: u64 = self.peers.values().filter_map(Peer::up).map(LinkState::blocks_requested).sum();
        let left = self.capacity_blocks.saturating_sub(used);
        (left / 2).max(left.min(SHARE_BLOCKS))
    }

    /// Plans a pull of the next headers of a log, including bodies if few blocks are missing.
    fn blocks_of(&self, peer: &Peer, log: &LogId, now: u64) -> Option<Pull> {
        let holding = peer.holding_of(self.logs.number(log), log)?;
        if self.works.is_pulling_headers(log) || holding.is_backing_off(now) {
            return None;
        }
        let (from, bound) = self.reached(log);
        let until = holding.blocks.min(bound);
        let blocks = until.checked_sub(from).filter(|blocks| *blocks > 0)?;
        let near = blocks <= NEAR_BLOCKS;
        let accepted = self.accepts(&log.node);
        let classes = if near { accepted } else { accepted.common(ClassSet::ALWAYS) };
        let bytes = if near { (blocks * NEAR_BLOCK_BYTES).min(PULL_BYTES_MAX as u64) } else { PULL_BYTES_MAX as u64 };
        let until = from + blocks.min(PULL_BLOCKS_MAX);
        Some(Pull { log: *log, from, until, part: Part::Blocks, classes, bytes: bytes as u32 })
    }

    /// Plans a pull of the next missing bodies of a log.
    fn bodies_of(&self, peer: &Peer, log: &LogId, now: u64) -> Option<Pull> {
        let number = self.logs.number(log)?;
        let holding = peer.holding(number).filter(|holding| !holding.is_backing_off(now))?;
        let held = self.logs.get(number);
        let followed = self.accepts(&log.node).common(peer.follows(&log.node));
        let first = [followed.common(ClassSet::ALWAYS), followed.without(ClassSet::ALWAYS)];
        let (seqs, classes) = first.into_iter().find_map(|classes| self.backfill(held, holding, classes))?;
        let is_data = classes.common(ClassSet::ALWAYS).is_empty();
        if is_data && self.awaits_headers(held) && held.blocks() - seqs.start < BATCH_BLOCKS {
            return None;
        }
        let until = seqs.end.min(seqs.start + self.works.chunk(log));
        let bytes = ((until - seqs.start) * 2 * NEAR_BLOCK_BYTES).min(PULL_BYTES_MAX as u64) as u32;
        Some(Pull { log: *log, from: seqs.start, until, part: Part::Bodies, classes, bytes })
    }

    /// Whether further headers of a log are requested, or received but not yet durable.
    fn awaits_headers(&self, held: &Held) -> bool {
        self.works.is_pulling_headers(&held.log) || self.works.reached(&held.log) > held.stored()
    }

    /// Returns the lowest range of seqs whose bodies are missing, not in flight and held by the peer, and the subset of
    /// `classes` for which that holds throughout the range.
    fn backfill(&self, held: &Held, holding: &Holding, classes: ClassSet) -> Option<(Range<u64>, ClassSet)> {
        let needed = |class| {
            let missing = subtract(&held.missing(class), &self.works.backfilling(&held.log, class));
            (class, holding.has(class, &missing))
        };
        let needed: Vec<_> = classes.iter().map(needed).collect();
        let start = needed.iter().filter_map(|(_, seqs)| seqs.first()).map(|seqs| seqs.start).min()?;
        let starts = needed.iter().filter_map(|(_, seqs)| seqs.first()).map(|seqs| seqs.start);
        let next = starts.filter(|other| *other > start).min().unwrap_or(u64::MAX);
        let at = |seqs: &&Range<u64>| seqs.start == start;
        let here = || needed.iter().filter_map(|(class, seqs)| Some((*class, seqs.first().filter(at)?)));
        let end = here().map(|(_, seqs)| seqs.end).min().unwrap_or(start).min(next);
        Some((start..end, here().map(|(class, _)| class).collect()))
    }

    /// Keeps a slow pull from being requested again, and its link from counting as silent.
    pub(crate) fn pull_advanced(&mut self, link: Link, id: PullId, now: u64) {
        let Some(peer) = self.peer_of(link) else { return };
        let Some(pulling) = peer.link_state.as_mut().and_then(|link_state| link_state.pulls.get_mut(&id)) else {
            return;
        };
        pulling.advanced_at = now;
        peer.last_heard = Some(now);
    }

    pub(crate) fn pull_ended(
        &mut self,
        link: Link,
        id: PullId,
        next: u64,
        end: End,
        now: u64,
        effects: &mut Vec<GossipEffect>,
    ) {
        let Some(link_state) = self.peer_of(link).and_then(|peer| peer.link_state.as_mut()) else { return };
        let Some(pulling) = link_state.pulls.remove(&id) else { return };
        let pull = pulling.request;
        let next = next.clamp(pull.from, pull.until);
        let number = self.logs.number(&pull.log);
        let peer = self.peer_of(link).expect("seen above");
        let node = peer.node;
        if !pulling.overflowing {
            peer.judge_end(number, &pull, next, end, now);
        }
        if end == End::NotHeld {
            self.ask_holding(node, &pull.log, effects);
        }
        self.works.ended(id, &pull, next, end, now);
        self.want_all(&pull.log);
        self.plan(node, now, effects);
        self.plan_all(now, effects);
    }

    pub(crate) fn withdrawn(&mut self, log: &LogId, now: u64, effects: &mut Vec<GossipEffect>) {
        self.works.lost(log, 0);
        self.want_all(log);
        self.plan_all(now, effects);
    }

    pub(crate) fn overflowing(&mut self, link: Link, pull: PullId) {
        let link_state = self.peer_of(link).and_then(|peer| peer.link_state.as_mut());
        if let Some(pulling) = link_state.and_then(|link_state| link_state.pulls.get_mut(&pull)) {
            pulling.overflowing = true;
        }
    }

    pub(crate) fn set_capacity(&mut self, bytes: u64, blocks: u64, now: u64, effects: &mut Vec<GossipEffect>) {
        let more = bytes > self.capacity_bytes || blocks > self.capacity_blocks;
        self.capacity_bytes = bytes;
        self.capacity_blocks = blocks;
        if more && std::mem::take(&mut self.out_of_capacity) {
            self.plan_all(now, effects);
        }
    }

    pub(crate) fn pause_data(&mut self, paused: bool, now: u64, effects: &mut Vec<GossipEffect>) {
        self.data_paused = paused;
        self.plan_all(now, effects);
    }

    pub(crate) fn authors(&mut self, authors: BTreeSet<NodeId>, now: u64, effects: &mut Vec<GossipEffect>) {
        if self.authors == authors {
            return;
        }
        self.authors = authors;
        self.renew_wants();
        self.plan_all(now, effects);
    }

    /// [`Gossip::want`] for every link and log.
    pub(crate) fn renew_wants(&mut self) {
        for node in self.linked() {
            let claims = self.peers[&node].link_state.iter().flat_map(|link_state| link_state.claims.keys().copied());
            let logs: Vec<LogId> = self.logs.iter().map(|(_, held)| held.log).chain(claims).collect();
            logs.iter().for_each(|log| self.want(node, log));
        }
    }
}

impl Peer {
    /// Returns what the peer holds of a log, whether or not it is known locally.
    pub(crate) fn holding_of(&self, number: Option<u32>, log: &LogId) -> Option<&Holding> {
        match number {
            Some(number) => self.holding(number),
            None => self.link_state.as_ref()?.claims.get(log),
        }
    }

    /// Returns the number of blocks of a log that the peer has reported.
    fn has(&self, number: Option<u32>, log: &LogId) -> u64 {
        self.holding_of(number, log).filter(|holding| holding.known).map_or(0, |holding| holding.blocks)
    }

    /// Updates the backoff state according to how a pull ended.
    fn judge_end(&mut self, number: Option<u32>, pull: &Pull, next: u64, end: End, now: u64) {
        let link_state = self.link_state.as_mut().expect("the pull was on it");
        if end == End::Busy {
            const BUSY: Backoff = Backoff::doubling_ms(500, 16_000);
            link_state.busy_until = now + BUSY.pause_ms(link_state.busy_times);
            link_state.busy_times = link_state.busy_times.saturating_add(1);
            return;
        }
        link_state.busy_times = 0;
        let holding = match number {
            Some(number) => Some(self.holding_mut(number)),
            None if end == End::NotHeld && next == 0 => return drop(link_state.claims.remove(&pull.log)),
            None => link_state.claims.get_mut(&pull.log),
        };
        let Some(holding) = holding else { return };
        let short = next < pull.until && end != End::Credit;
        if short || next == pull.from {
            holding.fails(now);
        } else {
            holding.backoff = None;
        }
    }
}

fn put(set: &mut BTreeSet<LogId>, log: &LogId, inside: bool) {
    if inside {
        set.insert(*log);
    } else {
        set.remove(log);
    }
}
