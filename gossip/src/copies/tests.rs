//! Tests that only an explicit report from a peer counts as a copy.

use std::collections::BTreeSet;

use vigil_model::{ClassSet, Epoch, Hash};

use super::*;
use crate::config::{Config, Interest};
use crate::types::{Bound, Event, Link, LogView};

const LINK: Link = Link(1);

fn node(number: u8) -> NodeId {
    NodeId([number; 32])
}

fn log(epoch: u8) -> LogId {
    LogId { node: node(1), epoch: Epoch([epoch; 16]) }
}

fn view(blocks: u64) -> LogView {
    LogView { head: Some((blocks - 1, Hash([blocks as u8; 32]))), ..LogView::default() }
}

/// Node 1, which writes, and node 2, which holds copies.
struct Pair([Gossip; 2]);

impl Pair {
    fn new(interest: ClassSet) -> Pair {
        let gossip = |number: u8, interest| {
            let own = LogId { node: node(number), epoch: Epoch([9; 16]) };
            let config = Config { interest: Interest::from(interest), ..Config::new(u64::from(number), own) };
            let mut gossip = Gossip::new(config, 0);
            gossip.handle(Event::Authors(BTreeSet::from([node(1), node(2)])), 0, &mut Vec::new());
            gossip
        };
        Pair([gossip(1, ClassSet::ALWAYS), gossip(2, interest)])
    }

    /// Sets what one of the nodes holds of a log.
    fn holds(&mut self, at: usize, log: LogId, view: LogView) {
        self.feed(at, Event::Log { log, view, newest_bytes: 0, from: None }, 1);
    }

    fn link(&mut self) {
        let mut effects = [0, 1].map(|at: usize| {
            let mut effects = Vec::new();
            self.0[at].handle(Event::Connected { link: LINK, peer: node(2 - at as u8) }, 2, &mut effects);
            effects
        });
        for (at, effects) in effects.iter_mut().enumerate() {
            self.carry(at, std::mem::take(effects), 2);
        }
    }

    fn feed(&mut self, at: usize, event: Event, now: u64) {
        let mut effects = Vec::new();
        self.0[at].handle(event, now, &mut effects);
        self.carry(at, effects, now);
    }

    fn carry(&mut self, at: usize, effects: Vec<GossipEffect>, now: u64) {
        for effect in effects {
            if let GossipEffect::Send { message, .. } = effect {
                let bytes = message.size();
                self.feed(at, Event::Sent { link: LINK, bytes }, now);
                self.feed(1 - at, Event::Message { link: LINK, message }, now);
            }
        }
    }

    fn rounds(&mut self) {
        for now in (1_000..4_000).step_by(500) {
            (0..2).for_each(|at| self.feed(at, Event::Wake, now));
        }
    }

    fn bodies(&self, log: LogId) -> Vec<std::ops::Range<u64>> {
        self.0[0].bodies_with(&node(2), &log, Class::Logs)
    }

    fn held(&self, log: LogId) -> u64 {
        self.0[0].held_until(&log, Class::Logs, 0, |_| true)
    }
}

#[test]
fn a_full_frontier_reports_held_bodies_and_only_that_peer_counts() {
    let mut pair = Pair::new(ClassSet::ALL);
    pair.holds(0, log(1), view(9));
    assert_eq!(pair.held(log(1)), 0);
    let mut lacking = view(7);
    lacking.missing[usize::from(Class::Logs.number())].push(4..6);
    pair.holds(1, log(1), lacking);
    pair.link();
    pair.rounds();
    assert_eq!(pair.held(log(1)), 4, "the missing ones are not there");
    assert_eq!(pair.0[0].held_until(&log(1), Class::Logs, 6, |_| true), 7);
    assert_eq!(pair.0[0].held_until(&log(1), Class::Traces, 0, |_| true), 7);
    assert_eq!(pair.0[0].held_until(&log(1), Class::Logs, 0, |_| false), 0, "a removed member is no place");
    assert_eq!(pair.0[0].held_until(&log(2), Class::Logs, 3, |_| true), 3, "of a log that nobody knows");
    pair.feed(0, Event::Disconnected { link: LINK }, 5_000);
    assert_eq!(pair.held(log(1)), 4, "what was durable there stays so");
    assert_eq!(pair.bodies(log(1)), [0..4, 6..7]);
}

#[test]
fn a_peer_holds_no_copy_of_a_class_that_it_does_not_follow() {
    let mut pair = Pair::new(ClassSet::ALWAYS);
    pair.holds(0, log(1), view(9));
    pair.holds(1, log(1), view(8));
    pair.link();
    pair.rounds();
    assert_eq!(pair.held(log(1)), 0);
    assert_eq!(pair.bodies(log(1)), []);
    assert_eq!(pair.0[0].held_until(&log(1), Class::Audit, 0, |_| true), 8);
}

#[test]
fn equal_frontiers_confirm_bodies_only_on_request() {
    let mut pair = Pair::new(ClassSet::ALL);
    pair.holds(0, log(1), view(9));
    pair.holds(1, log(1), view(9));
    pair.link();
    pair.rounds();
    assert_eq!(pair.held(log(1)), 0, "an assumed copy is not a reported one");
    assert!(pair.bodies(log(1)).iter().eq([&(0..9)]), "where bodies were missing, that would have been reported");
    pair.feed(0, Event::Confirm { log: log(1) }, 5_000);
    assert_eq!(pair.held(log(1)), 9);
    pair.feed(0, Event::Confirm { log: log(1) }, 5_001);
}

/// A single entry for all closed epochs would hide that some of their bodies are absent.
#[test]
fn a_closed_log_with_dropped_bodies_gets_its_own_entry() {
    let closed = |blocks| LogView { closed: true, ..view(blocks) };
    let dropped = LogView { retired: [0, 0, 0, 5, 0, 0], ..closed(9) };
    let mut pair = Pair::new(ClassSet::ALL);
    pair.holds(0, log(1), dropped);
    pair.holds(0, log(2), view(3));
    pair.holds(1, log(1), closed(9));
    pair.link();
    pair.rounds();
    let number = pair.0[1].logs.number(&log(1)).expect("reported");
    let holding = pair.0[1].peers[&node(1)].holding(number).expect("reported").clone();
    let has = |range| holding.has(Class::Logs, std::slice::from_ref(&range)) == std::slice::from_ref(&range);
    assert!(has(5..9) && !has(4..9));
    pair.feed(0, Event::Confirm { log: log(1) }, 5_000);
    assert_eq!(pair.held(log(1)), 9);
    let link_state = pair.0[0].peers[&node(2)].link_state.as_ref().expect("linked");
    assert!(link_state.backfillable.is_empty() && link_state.pulls.is_empty(), "what was dropped is not fetched back");
}

#[test]
fn a_peer_is_behind_by_the_bodies_it_will_fetch_and_not_by_those_it_dropped() {
    let at = usize::from(Class::Logs.number());
    for (floor, missing, behind) in [(0, 0..5, 5), (1, 0..0, 0), (5, 0..0, 0), (9, 0..0, 0), (3, 3..5, 2)] {
        let mut copy = view(9);
        copy.retired[at] = floor;
        copy.missing[at] = vec![missing];
        let mut pair = Pair::new(ClassSet::ALL);
        pair.holds(0, log(1), view(9));
        pair.holds(1, log(1), copy);
        // With no capacity it fetches nothing during the test.
        pair.feed(1, Event::Capacity { bytes: 0, blocks: 0 }, 1);
        pair.link();
        pair.rounds();
        assert_eq!(pair.0[0].status(5_000)[0].ahead.bodies, behind, "floor {floor}");
    }
}

/// A short name is meaningless until the log is known locally, and the full name is sent only once per round.
#[test]
fn an_entry_for_an_unknown_log_applies_once_the_log_is_known() {
    let mut pair = Pair::new(ClassSet::ALL);
    pair.link();
    let strange = LogId { node: node(2), epoch: Epoch([3; 16]) };
    for blocks in 4..8 {
        pair.holds(1, strange, view(blocks));
        pair.feed(1, Event::Wake, 2_000 + blocks * 100);
    }
    let mut lacking = view(7);
    lacking.missing[usize::from(Class::Logs.number())].push(6..7);
    pair.holds(0, strange, lacking);
    assert_eq!(pair.0[0].digest(), pair.0[1].digest(), "nothing more will be reported");
    pair.rounds();
    let number = pair.0[0].logs.number(&strange).expect("it is here");
    let holding = &pair.0[0].peers[&node(2)].holdings[number as usize];
    let it = std::slice::from_ref(&(6..7)).to_vec();
    assert_eq!(holding.has(Class::Logs, &it), it, "{holding:?}");
}

/// Two processes share such a peer's identity, and one may lack what the other holds.
#[test]
fn a_peer_whose_log_is_forked_holds_no_copy_until_it_writes_another_one() {
    let mut pair = Pair::new(ClassSet::ALL);
    pair.holds(0, log(1), view(9));
    pair.holds(1, log(1), view(8));
    pair.link();
    pair.rounds();
    assert_eq!(pair.held(log(1)), 8);
    let current = LogId { node: node(2), epoch: Epoch([9; 16]) };
    let former = LogId { node: node(2), epoch: Epoch([8; 16]) };
    let forked = LogView { bound: Bound::Frozen(1), ..view(2) };
    pair.holds(0, former, forked.clone());
    assert_eq!(pair.held(log(1)), 8, "it writes another log now");
    pair.holds(0, current, forked);
    assert_eq!(pair.held(log(1)), 0);
    let mut effects = Vec::new();
    pair.holds(1, log(1), view(9));
    pair.0[1].handle(Event::Wake, 9_000, &mut effects);
    for effect in effects {
        let GossipEffect::Send { message, .. } = effect else { continue };
        let mut reported = Vec::new();
        pair.0[0].handle(Event::Message { link: LINK, message }, 9_000, &mut reported);
        assert!(
            !reported.iter().any(|effect| matches!(effect, GossipEffect::Held { .. })),
            "no copy is reported to waiting writers"
        );
    }
}
