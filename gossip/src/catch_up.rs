//! Determines up to which time this node holds everything that a peer held.
//!
//! Every round, a node sends `ask`. The peer reports its changes and then sends `answer`. The stream is ordered, so the
//! node now knows at least what the peer held when the question was sent. It notes what it lacks of that in a [`Mark`],
//! and has caught up to the time of the question once those blocks are stored. No clocks are compared, so neither skew
//! nor a slow link can make a node seem more current than it is.
//!
//! An author may hand a body to a member and drop it, after that member's answer and before its own. So a body that its
//! author has dropped counts as gone only when every other peer has answered a question sent after that became known.

use std::collections::{BTreeMap, VecDeque};

use vigil_model::ranges::clip;
use vigil_model::{Class, ClassSet, LogId, NodeId};

use crate::entry::BLOCKS_MAX;
use crate::logs::{Held, Number};
use crate::machine::Gossip;
use crate::message::Message;
use crate::peer::{Holding, LinkState, Peer};
use crate::types::{Bound, Fault, GossipEffect};

/// Number of marks kept per link. There is about one a second, and older ones no longer make an answer complete.
pub(crate) const MARKS_MAX: usize = 8;
/// Number of changed logs that are reported as soon as the peer asks. More would delay data, and wait for the next round.
const CHANGES_AT_ONCE: usize = 64;

/// By class number: the time up to which this node holds everything that a peer held, in milliseconds of the state
/// machine's clock. `None` if it has not caught up lately.
pub type CaughtUp = [Option<u64>; Class::ALL.len()];

/// What a peer held at some time and this node lacked.
#[derive(Clone, Debug)]
pub(crate) struct Mark {
    at: u64,
    /// The peer's number of blocks, for each log of which a header or body was missing here.
    wanted: Vec<(LogId, u64)>,
}

/// For each log and class with bodies that are missing here, the seq below which the author has dropped its own.
type AuthorFloors = BTreeMap<(Number, Class), u64>;

/// A question that the peer has not answered yet.
#[derive(Clone, Debug)]
struct Question {
    sent_at: u64,
    /// As known when it was sent.
    floors: AuthorFloors,
    /// Either side requested names of logs after it was sent, so the answer may overtake entries that belong to it.
    overtaken: bool,
}

/// The questions and marks of one link.
#[derive(Clone, Debug, Default)]
pub(crate) struct CatchUp {
    /// Whether the peer's protocol version has `ask` and `answer`.
    pub(crate) supported: bool,
    question: Option<Question>,
    /// The peer asked, and has not been answered yet.
    owes_answer: bool,
    /// Oldest first.
    pub(crate) marks: VecDeque<Mark>,
    /// Those of the newest mark's question. The peer has reported all that it was handed below them.
    floors: AuthorFloors,
}

impl CatchUp {
    /// Records that one side asked for entries that the other had abbreviated. A peer that asks cannot tell yet what
    /// this node lacks.
    pub(crate) fn names_requested(&mut self) {
        if let Some(question) = &mut self.question {
            question.overtaken = true;
        }
    }

    /// Whether the author may have handed the peer a body below `end` since the peer's newest mark. A peer without
    /// marks makes answers incomplete by itself.
    fn may_have_been_handed(&self, log: Number, class: Class, end: u64) -> bool {
        !self.marks.is_empty() && self.floors.get(&(log, class)).is_none_or(|floor| *floor < end)
    }
}

impl LinkState {
    /// Whether entries that the peer has sent are still incomplete.
    fn awaits_entries(&self) -> bool {
        self.receiving_frontier || self.waits_until.is_some() || !self.ask_later.is_empty() || self.overflowed
    }
}

impl Gossip {
    /// Returns how far this node has caught up with each linked peer.
    pub fn caught_up(&self) -> BTreeMap<NodeId, CaughtUp> {
        let mut by_peer = BTreeMap::new();
        for peer in self.peers.values() {
            let Some(link_state) = &peer.link_state else { continue };
            let newest_reached = |class| {
                let mut marks = link_state.catch_up.marks.iter().rev();
                marks.find(|mark| self.has_reached(peer, mark, class)).map(|mark| mark.at)
            };
            by_peer.insert(peer.node, Class::ALL.map(newest_reached));
        }
        by_peer
    }

    /// Sends a question unless one is open. Returns whether it did.
    pub(crate) fn ask(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) -> bool {
        let link_state = self.link_state(node);
        let may_ask = link_state.catch_up.supported && link_state.catch_up.question.is_none();
        let sent = may_ask && Gossip::send(link_state, Message::Ask, effects);
        if sent {
            let question = Question { sent_at: now, floors: self.author_floors(), overtaken: false };
            self.link_state(node).catch_up.question = Some(question);
        }
        sent
    }

    fn author_floors(&self) -> AuthorFloors {
        let mut floors = AuthorFloors::new();
        for (number, held) in self.logs.iter().filter(|(_, held)| held.lacks(self.fetches(&held.log.node))) {
            let Some(author) = self.peers.get(&held.log.node) else { continue };
            let Some(holding) = author.holding(number) else { continue };
            let lacking = Class::ALL.into_iter().filter(|class| held.lacks(ClassSet::one(*class)));
            floors.extend(lacking.map(|class| ((number, class), dropped_below(author, holding, class))));
        }
        floors
    }

    pub(crate) fn on_ask(&mut self, node: NodeId, effects: &mut Vec<GossipEffect>) {
        let link_state = self.link_state(node);
        link_state.catch_up.owes_answer = true;
        if link_state.dirty.len() <= CHANGES_AT_ONCE {
            self.send_changes(node, effects);
        }
        self.answer(node, effects);
    }

    /// Answers the peer's question, if all changes have been sent. Otherwise the next round tries again.
    pub(crate) fn answer(&mut self, node: NodeId, effects: &mut Vec<GossipEffect>) {
        // A node that has just joined reports its own logs only once it holds its admission.
        if !self.authors.contains(&self.config.me) {
            return;
        }
        let blocks = self.logs.find(&self.config.log).map_or(0, Held::blocks);
        let link_state = self.link_state(node);
        if link_state.catch_up.owes_answer
            && link_state.has_sent_all()
            && Gossip::send(link_state, Message::Answer { blocks }, effects)
        {
            link_state.catch_up.owes_answer = false;
        }
    }

    pub(crate) fn on_answer(&mut self, node: NodeId, blocks: u64, now: u64, effects: &mut Vec<GossipEffect>) {
        let link_state = self.link_state(node);
        let link = link_state.link;
        let question = link_state.catch_up.question.take();
        let question = match question {
            Some(question) if blocks < BLOCKS_MAX => question,
            _ => return self.refused(link, Fault::Malformed, None, now, effects),
        };
        self.note_own_blocks(node, blocks, now, effects);
        if question.overtaken {
            self.ask(node, now, effects);
        } else {
            self.mark(node, question.sent_at, question.floors);
        }
    }

    /// Records the length of the peer's own log. Announcements report it too, but a busy node drops those.
    fn note_own_blocks(&mut self, node: NodeId, blocks: u64, now: u64, effects: &mut Vec<GossipEffect>) {
        let peer = self.peers.get_mut(&node).expect("the message came from it");
        let Some(log) = peer.log else { return };
        let number = self.logs.number(&log);
        if blocks > peer.holding_of(number, &log).map_or(0, |holding| holding.blocks) {
            peer.has_up_to(number, &log, blocks - 1);
            self.want(node, &log);
            self.plan(node, now, effects);
        }
    }

    /// Handles the end of a peer's round. A peer that cannot be asked has reported its changes by then, and the round
    /// is assumed to have been in transit for at most one interval.
    pub(crate) fn on_round_end(&mut self, node: NodeId, now: u64) {
        if !self.link_state(node).catch_up.supported {
            self.mark(node, now.saturating_sub(self.config.frontier_ms), self.author_floors());
        }
    }

    /// Notes what this node lacks of what the peer has reported, which is at least what it held `at` that time.
    fn mark(&mut self, node: NodeId, at: u64, floors: AuthorFloors) {
        let peer = &self.peers[&node];
        let Some(link_state) = peer.up().filter(|link_state| !link_state.awaits_entries()) else { return };
        let mut wanted: Vec<(LogId, u64)> = link_state.claims.iter().map(|(log, claim)| (*log, claim.blocks)).collect();
        for (number, held) in self.logs.iter() {
            let holding = peer.holding(number);
            let blocks = holding.map_or(0, |holding| holding.blocks);
            let lacks_bodies = held.lacks(self.fetches(&held.log.node));
            let is_whole = blocks <= held.stored() && !lacks_bodies;
            if is_whole || !self.pullable(&held.log) {
                continue;
            }
            // A reply to our frontier omits the logs with equal headers. Until it ends, the peer may have their bodies.
            if lacks_bodies && link_state.unsure && !holding.is_some_and(|holding| holding.known) {
                return;
            }
            wanted.push((held.log, blocks));
        }
        wanted.retain(|(log, _)| !self.restrictions.disregards(&node, &log.node));
        let catch_up = &mut self.link_state(node).catch_up;
        if catch_up.marks.len() == MARKS_MAX {
            catch_up.marks.pop_front();
        }
        catch_up.marks.push_back(Mark { at, wanted });
        catch_up.floors = floors;
    }

    /// Whether the headers of a mark are stored, with their bodies of `class`. Control records are always needed,
    /// because they may admit a member or erase an event.
    fn has_reached(&self, peer: &Peer, mark: &Mark, class: Class) -> bool {
        let classes = ClassSet::one(class).union(ClassSet::one(Class::Control));
        mark.wanted.iter().all(|(log, blocks)| {
            let Some(number) = self.logs.number(log) else { return *blocks == 0 };
            let held = self.logs.get(number);
            if peer.holding(number).is_some_and(|holding| may_extend(holding, held)) {
                return false;
            }
            let blocks = held.bound.blocks().min(*blocks);
            let needed = classes.common(self.fetches(&log.node)).common(peer.follows(&log.node));
            let lacks = |class| {
                let by_peer = peer.holding(number).is_some_and(|holding| is_owed(peer, holding, held, class, blocks));
                // Below its floor, an author may have kept a body, or handed it to a member after that member's mark.
                by_peer || (peer.node == log.node && self.may_be_at_a_peer(number, class, blocks))
            };
            held.stored() >= blocks && !needed.iter().any(lacks)
        })
    }

    /// Whether a linked peer has, or may have been handed, a body of `class` below `blocks` that is missing here.
    fn may_be_at_a_peer(&self, number: Number, class: Class, blocks: u64) -> bool {
        let held = self.logs.get(number);
        let author = held.log.node;
        let missing = clip(&held.missing(class), 0..blocks);
        let Some(last) = missing.last() else { return false };
        self.peers.values().filter(|peer| peer.follows(&author).has(class)).any(|peer| {
            let Some(link_state) = peer.up() else { return false };
            let has_some = peer.holding(number).is_some_and(|holding| !holding.has(class, &missing).is_empty());
            has_some || (peer.node != author && link_state.catch_up.may_have_been_handed(number, class, last.end))
        })
    }
}

/// Whether a peer counts more blocks of an ended log than this node does. It has yet to learn of the removal, or its
/// statement that makes those blocks count is on its way.
fn may_extend(holding: &Holding, held: &Held) -> bool {
    matches!(held.bound, Bound::Ended(end) if holding.listed > end)
}

/// Whether a body below `blocks` is missing here that the peer has, or that it wrote and should still have. The latter
/// covers bodies that are damaged at their author.
fn is_owed(peer: &Peer, holding: &Holding, held: &Held, class: Class, blocks: u64) -> bool {
    let missing = clip(&held.missing(class), 0..blocks);
    if peer.node != held.log.node {
        return !holding.has(class, &missing).is_empty();
    }
    let floor = dropped_below(peer, holding, class);
    missing.iter().any(|range| range.end > floor)
}

/// Returns the seq below which a peer has dropped the bodies that it lacks.
fn dropped_below(peer: &Peer, holding: &Holding, class: Class) -> u64 {
    let Some(gaps) = &holding.gaps else { return 0 };
    // Some older versions do not send their floor. A gap from the first block on is what they dropped.
    let reports_floors = peer.up().is_some_and(|link_state| link_state.catch_up.supported);
    let front = gaps.of(class).first().filter(|gap| gap.start == 0 && !reports_floors);
    gaps.floor(class).max(front.map_or(0, |gap| gap.end))
}
