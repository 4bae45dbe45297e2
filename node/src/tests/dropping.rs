//! Tests of which bodies are dropped and which are kept when the disk fills.

use std::collections::BTreeSet;

use vigil_crdt::control::Control;
use vigil_gossip::{Event, Gossip, GossipEffect, Interest, Link, LogView};
use vigil_model::{Class, ClassSet, Epoch, LogId, Timestamp};

use super::author::{Author, admit, entry, node};
use super::peers::recover;
use crate::limits::DROP_BYTES_MAX;
use crate::{Config, Effect, Effects, Input, Node};

const MAX: u64 = 1_000_000_000;
const LINK: Link = Link(1);

/// Node `a` with two older logs, and the replication state machine of member `b`.
struct Pair {
    node: Node,
    peer: Gossip,
    logs: [LogId; 2],
    millis: i64,
}

impl Pair {
    /// Creates logs of 10 and 20 blocks, of which `b` holds the bodies below `held`.
    fn new(drop_replicated: Option<u64>, held: [u64; 2], follows: ClassSet) -> Pair {
        let cluster = Control::cluster_of(&node('a'));
        let mut first = Author::new('a', 1, cluster);
        first.seal(ClassSet::one(Class::Control), 1, entry(admit('b', Vec::new())));
        let mut second = Author::new('a', 2, cluster);
        (0..9).for_each(|n| first.seal(ClassSet::one(Class::Logs), 10 + n, Vec::new()));
        (0..20).for_each(|n| second.seal(ClassSet::one(Class::Logs), 50 + n, Vec::new()));
        let logs = [first.chain.log(), second.chain.log()];
        let own = LogId { node: node('b'), epoch: Epoch([7; 16]) };
        let config = vigil_gossip::Config { interest: Interest::from(follows), ..vigil_gossip::Config::new(2, own) };
        let mut peer = Gossip::new(config, 0);
        peer.handle(Event::Authors(BTreeSet::from([node('a'), node('b')])), 0, &mut Vec::new());
        for (author, held) in [&first, &second].into_iter().zip(held) {
            let head = author.head(0);
            let mut missing: [Vec<_>; 6] = Default::default();
            if held <= head.seq {
                missing[usize::from(Class::Logs.number())].push(held..head.seq + 1);
            }
            let view = LogView { head: Some((head.seq, head.hash)), missing, ..LogView::default() };
            let log = Event::Log { log: head.log, view, newest_bytes: 0, from: None };
            peer.handle(log, 0, &mut Vec::new());
        }
        let config = Config { drop_replicated, ..Config::default() };
        Pair { node: recover(config, &[first, second], 100), peer, logs, millis: 100 }
    }

    fn link(&mut self) {
        let mut gossip_effects = Vec::new();
        self.peer.handle(Event::Connected { link: LINK, peer: node('a') }, 1, &mut gossip_effects);
        let requested = self.feed(Input::Gossip(Event::Connected { link: LINK, peer: node('b') }));
        assert!(requested.is_empty());
        self.carry(gossip_effects);
        (0..5).for_each(|_| self.round());
    }

    fn round(&mut self) {
        self.millis += 1_000;
        let mut gossip_effects = Vec::new();
        self.peer.handle(Event::Wake, self.millis as u64, &mut gossip_effects);
        self.carry(gossip_effects);
        self.feed(Input::Wake);
    }

    fn carry(&mut self, gossip_effects: Vec<GossipEffect>) {
        for effect in gossip_effects {
            if let GossipEffect::Send { message, .. } = effect {
                let bytes = message.size();
                self.peer.handle(Event::Sent { link: LINK, bytes }, self.millis as u64, &mut Vec::new());
                self.feed(Input::Gossip(Event::Message { link: LINK, message }));
            }
        }
    }

    /// Feeds an input and returns the requested drops: log index, class, end, bytes.
    fn feed(&mut self, input: Input) -> Vec<(usize, Class, u64, u64)> {
        let mut effects = Effects::new();
        self.node.handle(input, Timestamp::from_millis(self.millis), &mut effects);
        let mut drops = Vec::new();
        for effect in effects {
            match effect {
                Effect::Gossip(GossipEffect::Send { message, .. }) => {
                    let bytes = message.size();
                    drops.extend(self.feed(Input::Gossip(Event::Sent { link: LINK, bytes })));
                    let mut gossip_effects = Vec::new();
                    self.peer.handle(Event::Message { link: LINK, message }, self.millis as u64, &mut gossip_effects);
                    self.carry(gossip_effects);
                }
                Effect::Drop { log, class, until, bytes } => {
                    let at = self.logs.iter().position(|other| *other == log).expect("an own log with data");
                    drops.push((at, class, until, bytes));
                }
                Effect::Gossip(GossipEffect::Pull { request, .. }) => panic!("nothing is fetched back: {request:?}"),
                _ => {}
            }
        }
        drops
    }

    fn report_usage(&mut self, used: u64) -> Vec<(usize, Class, u64, u64)> {
        self.feed(Input::SpaceChecked { room: Ok(()), used })
    }

    fn dropped(&mut self, log: usize, class: Class, floor: u64) {
        let log = self.logs[log];
        assert!(self.feed(Input::Dropped { log, class, floor }).is_empty(), "the disk is looked at first");
        self.sync_peer();
    }

    fn sync_peer(&mut self) {
        (0..2).for_each(|_| self.round());
    }
}

#[test]
fn the_oldest_confirmed_bodies_are_dropped_until_there_is_room() {
    let mut pair = Pair::new(Some(MAX), [10, 15], ClassSet::ALL);
    pair.link();
    assert_eq!(pair.report_usage(MAX / 10 * 9), [], "not yet");
    let excess = MAX / 10 + 1;
    assert_eq!(pair.report_usage(MAX / 10 * 8 + excess), [], "peers are asked first");
    let drops = pair.report_usage(MAX / 10 * 8 + excess);
    assert_eq!(drops, [(0, Class::Logs, 10, DROP_BYTES_MAX)]);
    assert_eq!(pair.report_usage(MAX), [], "one step at a time");
    pair.dropped(0, Class::Logs, 6);
    for class in [Class::Metrics, Class::Traces] {
        assert_eq!(
            pair.report_usage(MAX / 10 * 8 + 5),
            [(0, class, 10, 5)],
            "what is older goes first, if there is any"
        );
        pair.dropped(0, class, 10);
    }
    assert_eq!(pair.report_usage(MAX / 10 * 8 + 5), [(0, Class::Logs, 10, 5)], "on until the lower mark");
    pair.dropped(0, Class::Logs, 10);
    assert_eq!(pair.node.view(&pair.logs[0]).expect("known").retired, [0, 0, 0, 10, 10, 10]);
    assert_eq!(pair.report_usage(MAX / 10 * 8), [], "enough");
    assert_eq!(pair.report_usage(MAX / 10 * 9), [], "and at rest again");
    assert_eq!(pair.report_usage(MAX / 10 * 9), [], "and at rest again");
}

#[test]
fn classes_are_dropped_in_turn_and_unconfirmed_bodies_never() {
    let mut pair = Pair::new(Some(MAX), [10, 15], ClassSet::ALL);
    pair.link();
    let mut steps = Vec::new();
    assert_eq!(pair.report_usage(MAX), []);
    while let [(log, class, until, _)] = pair.report_usage(MAX)[..] {
        pair.dropped(log, class, until);
        steps.push((log, class, until));
    }
    let expected = [
        (0, Class::Logs, 10),
        (0, Class::Metrics, 10),
        (0, Class::Traces, 10),
        (1, Class::Logs, 15),
        (1, Class::Metrics, 20),
        (1, Class::Traces, 20),
    ];
    assert_eq!(steps, expected);
    assert_eq!(pair.report_usage(MAX), [], "five blocks are nowhere else");
}

#[test]
fn nothing_is_dropped_without_a_peers_confirmation() {
    let mut alone = Pair::new(Some(MAX), [10, 20], ClassSet::ALL);
    assert_eq!([alone.report_usage(MAX), alone.report_usage(MAX)].concat(), []);
    let mut deaf = Pair::new(Some(MAX), [10, 20], ClassSet::ALWAYS);
    deaf.link();
    assert_eq!([deaf.report_usage(MAX), deaf.report_usage(MAX)].concat(), []);
    let mut usual = Pair::new(None, [10, 20], ClassSet::ALL);
    usual.link();
    assert_eq!(
        [usual.report_usage(u64::MAX), usual.report_usage(u64::MAX)].concat(),
        [],
        "a node that may not drop refuses when it is full"
    );
}

/// Equal frontiers are not exchanged, so the node must ask.
#[test]
fn a_peer_in_sync_is_asked_to_confirm_first() {
    let mut pair = Pair::new(Some(MAX), [10, 20], ClassSet::ALL);
    pair.link();
    let first = pair.report_usage(MAX);
    let second = pair.report_usage(MAX);
    assert_eq!([first, second].concat(), [(0, Class::Logs, 10, DROP_BYTES_MAX)]);
}

#[test]
fn a_failed_drop_is_retried_at_the_next_check() {
    let mut pair = Pair::new(Some(MAX), [10, 20], ClassSet::ALL);
    pair.link();
    let step = [pair.report_usage(MAX), pair.report_usage(MAX)].concat();
    pair.dropped(0, Class::Logs, 0);
    assert_eq!(pair.report_usage(MAX), step);
    assert!(pair.node.wake_at().is_some_and(|(at, _)| at <= Timestamp::from_millis(pair.millis + 1_000)));
}

/// The blocks that peers report holding may be the other process's rather than ours.
#[test]
fn a_fenced_node_drops_nothing() {
    let mut pair = Pair::new(Some(MAX), [10, 20], ClassSet::ALL);
    pair.link();
    assert_eq!(pair.report_usage(MAX), []);
    pair.node.fence("a test", &mut Effects::new());
    assert_eq!([pair.report_usage(MAX), pair.report_usage(MAX)].concat(), []);
}
