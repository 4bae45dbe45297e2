//! Tests of when events are destroyed and when the node writes its receipts.

use std::ops::Range;

use vigil_crdt::control::{Control, Op, Target};
use vigil_gossip::{End, Event, GossipEffect, Link, Message, Part, Pull, ServeId};
use vigil_model::{BodyDigest, Class, ClassSet, EventId, Hash, HoldId, LogId, RequestId, SignedHeader, Timestamp};

use super::author::{Author, admit, entry, node};
use super::peers::recover;
use crate::{
    Checked, Config, Destroyed, Effect, Effects, Input, Node, Offer, OfferId, Submission, SubmissionId, Ticket,
    WriteFailure,
};

const LINK: Link = Link(1);

/// The erasure-related effects of the state machine.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum ErasureEffect {
    /// A request, and its events: letter of the author, seq, offsets.
    Erase(u8, Vec<(char, u64, Vec<u32>)>),
    Purge(Vec<(char, Range<u64>)>),
    /// Request, destroyed, absent, held.
    Receipt(u8, [u64; 3]),
}

/// Node `a`, whose store holds its founding log and a log of member `b`.
pub(super) struct ErasureFixture {
    pub(super) node: Node,
    millis: i64,
    founding: Author,
    peer: Author,
    submissions: u64,
    offers: u64,
    /// The heads that this node's records claim to have seen.
    pub(super) seen: Vec<(LogId, u64)>,
}

impl ErasureFixture {
    /// Creates a node that holds `blocks` blocks of `b`, which has sealed four more.
    pub(super) fn new(blocks: usize) -> ErasureFixture {
        let cluster = Control::cluster_of(&node('a'));
        let mut founding = Author::new('a', 1, cluster);
        founding.seal(ClassSet::one(Class::Control), 1, entry(admit('b', Vec::new())));
        let mut peer = Author::new('b', 1, cluster);
        (0..blocks as u64 + 4).for_each(|n| peer.seal(ClassSet::one(Class::Logs), 10 + n, Vec::new()));
        let node = recover(Config::default(), &[founding.clone(), peer.branch(blocks)], 100);
        ErasureFixture { node, millis: 100, founding, peer, submissions: 0, offers: 0, seen: Vec::new() }
    }

    /// Restarts the process on a store that also holds these records of its own.
    pub(super) fn restart(&mut self, own: &[Op]) {
        for op in own {
            self.founding.seal(ClassSet::one(Class::Control), 50, entry(op.clone()));
        }
        let held = self.node.holdings.blocks(&self.log()) as usize;
        self.node = recover(Config::default(), &[self.founding.clone(), self.peer.branch(held)], self.millis as u64);
    }

    pub(super) fn log(&self) -> LogId {
        self.peer.chain.log()
    }

    fn feed(&mut self, input: Input) -> Effects {
        let mut effects = Effects::new();
        self.node.handle(input, Timestamp::from_millis(self.millis), &mut effects);
        effects
    }

    pub(super) fn step(&mut self, input: Input) -> Vec<ErasureEffect> {
        let effects = self.feed(input);
        erasure_effects(&effects)
    }

    pub(super) fn wait(&mut self, millis: i64) -> Vec<ErasureEffect> {
        self.millis += millis;
        self.step(Input::Wake)
    }

    /// Writes a control record of this node, and makes it durable.
    pub(super) fn write(&mut self, op: Op) -> Vec<ErasureEffect> {
        let ticket = self.begin(op);
        self.step(Input::Persisted { ticket })
    }

    /// Submits a record and advances it to the writer.
    pub(super) fn begin(&mut self, op: Op) -> Ticket {
        self.submissions += 1;
        let id = SubmissionId(self.submissions);
        let class = Class::Control;
        let seal_now = true;
        let idempotent = None;
        let submission = Submission { id, class, records: 1, bytes: 100, seal_now, idempotent };
        let mut effects = self.feed(Input::Submitted(submission));
        self.millis += 2_000;
        effects.extend(self.feed(Input::Wake));
        let hash = effects.iter().find_map(|effect| match effect {
            Effect::Hash { ticket, .. } => Some(*ticket),
            _ => None,
        });
        let ticket = hash.expect("it is sealed");
        let root = Hash::of("test root", &[self.submissions as u8]);
        let time = Timestamp(0);
        let digest = BodyDigest { class, count: 1, raw_len: 100, root, first: time, last: time };
        let mut control = entry(op);
        control[0].record.seen.clone_from(&self.seen);
        self.feed(Input::Hashed { ticket, bodies: vec![digest], control });
        ticket
    }

    /// Offers block `seq` of `b` and starts its check.
    pub(super) fn offer(&mut self, seq: usize) -> Option<Ticket> {
        let header = Some(self.peer.blocks[seq].0.hash);
        self.offers += 1;
        let classes = ClassSet::one(Class::Logs);
        let id = OfferId(self.offers);
        let link = LINK;
        let pull = None;
        let log = self.log();
        let peer = node('b');
        let offer = Offer {
            waived: None,
            id,
            link,
            peer,
            pull,
            imported: false,
            log,
            seq: seq as u64,
            header,
            classes,
            listed: classes,
            bytes: 100,
        };
        self.feed(Input::Offered(offer)).iter().find_map(|effect| match effect {
            Effect::Check { ticket, .. } => Some(*ticket),
            _ => None,
        })
    }

    /// Completes the check successfully. Returns whether the block is stored.
    pub(super) fn checked(&mut self, ticket: Ticket, seq: usize) -> bool {
        let header: Box<SignedHeader> = Box::new(self.peer.blocks[seq].0.clone());
        let effects = self.feed(Input::Checked {
            ticket,
            outcome: Ok(Checked { header, control: Vec::new(), brought: ClassSet::ALL, holes: Vec::new() }),
        });
        effects.iter().any(|effect| matches!(effect, Effect::Store { .. }))
    }

    /// Offers block `seq` of `b` and makes it durable.
    pub(super) fn take(&mut self, seq: usize) -> Vec<ErasureEffect> {
        let ticket = self.offer(seq).expect("it is the next one");
        assert!(self.checked(ticket, seq));
        self.step(Input::Persisted { ticket })
    }

    /// Builds an erasure of events in the log of `b`, given as seq and offset.
    pub(super) fn erase(&self, request: u8, events: &[(u64, u32)]) -> Op {
        let log = self.log();
        let event = |(seq, offset): &(u64, u32)| EventId { log, seq: *seq, class: Class::Logs, offset: *offset };
        let mut ops = Op::erase(RequestId([request; 16]), events.iter().map(event), "");
        assert_eq!(ops.len(), 1);
        ops.remove(0)
    }

    pub(super) fn erased(&mut self, request: u8, destroyed: u64, held: u64) -> Vec<ErasureEffect> {
        self.step(Input::Erased { request: RequestId([request; 16]), outcome: Ok(Destroyed { destroyed, held }) })
    }

    pub(super) fn purged(&mut self) -> Vec<ErasureEffect> {
        self.step(Input::Purged { outcome: Ok([].into()) })
    }

    /// Connects a member that holds the same data as this node.
    fn meet(&mut self, peer: char) -> Vec<ErasureEffect> {
        let link = Link(u64::from(peer));
        let effects = self.feed(Input::Gossip(Event::Connected { link, peer: node(peer) }));
        let greeting = effects.into_iter().find_map(|effect| match effect {
            Effect::Gossip(GossipEffect::Send { message: message @ Message::Hello(_), .. }) => Some(message),
            _ => None,
        });
        let message = greeting.expect("a new link begins with a greeting");
        self.feed(Input::Gossip(Event::Message { link, message }));
        self.wait(1_000)
    }

    /// Returns the outcome of a peer's pull of blocks of `b`.
    fn serves(&mut self, from: u64, until: u64, classes: ClassSet) -> Result<(), End> {
        let request = Pull { log: self.log(), from, until, part: Part::Blocks, classes, bytes: 1 << 20 };
        let mut effects = Effects::new();
        self.node.perform(GossipEffect::Serve { link: LINK, serve: ServeId(1), request }, &mut effects);
        match &effects[..] {
            [Effect::Gossip(GossipEffect::Serve { .. })] => Ok(()),
            [Effect::Gossip(GossipEffect::Decline { end, .. })] => Err(*end),
            other => panic!("a pull has one answer: {other:?}"),
        }
    }
}

fn letter(log: &LogId) -> char {
    "abc".chars().find(|letter| node(*letter) == log.node).expect("a member")
}

fn erasure_effects(effects: &[Effect]) -> Vec<ErasureEffect> {
    let target = |target: &Target| (letter(&target.log), target.seq, target.offsets.clone());
    let one = |effect: &Effect| match effect {
        Effect::Erase { request, targets } => {
            Some(ErasureEffect::Erase(request.0[0], targets.iter().map(target).collect()))
        }
        Effect::Purge { ranges, .. } => {
            Some(ErasureEffect::Purge(ranges.iter().map(|(log, _, range)| (letter(log), range.clone())).collect()))
        }
        Effect::Author(op) => match **op {
            Op::Erased { request, destroyed, absent, held } => {
                Some(ErasureEffect::Receipt(request.0[0], [destroyed, absent, held]))
            }
            ref other => panic!("unexpected output: {other:?}"),
        },
        _ => None,
    };
    effects.iter().filter_map(one).collect()
}

pub(super) fn b(seq: u64, offsets: &[u32]) -> (char, u64, Vec<u32>) {
    ('b', seq, offsets.to_vec())
}

fn hold(id: u8) -> Op {
    let name = "case".to_owned();
    let classes = ClassSet::ALL;
    let from = None;
    let to = None;
    let filter = String::new();
    let reason = String::new();
    Op::Hold { id: HoldId([id; 16]), name, from, to, classes, filter, reason }
}

#[test]
fn a_receipt_follows_when_the_bytes_are_gone() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7), (2, 1), (4, 0), (6, 3)]);
    assert_eq!(harness.write(ask), [ErasureEffect::Erase(1, vec![b(2, &[1, 7]), b(4, &[0])])]);
    assert_eq!(harness.wait(60_000), [], "one step at a time");
    assert_eq!(harness.node.status().erasing, 1);
    assert_eq!(harness.erased(1, 2, 0), [ErasureEffect::Purge(vec![('b', 2..5)])]);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [2, 2, 0])]);
    let receipt = Op::Erased { request: RequestId([1; 16]), destroyed: 2, absent: 2, held: 0 };
    assert_eq!(harness.write(receipt), []);
    assert_eq!(harness.node.status().erasing, 0);
    assert_eq!(harness.wait(600_000), []);
}

#[test]
fn several_requests_are_purged_once() {
    let mut harness = ErasureFixture::new(5);
    let first = harness.erase(1, &[(4, 0)]);
    let second = harness.erase(2, &[(1, 0)]);
    let third = harness.erase(3, &[(9, 0)]);
    assert_eq!(harness.write(first), [ErasureEffect::Erase(1, vec![b(4, &[0])])]);
    assert_eq!(harness.write(second), []);
    assert_eq!(harness.write(third), []);
    assert_eq!(harness.erased(1, 1, 0), [ErasureEffect::Purge(vec![('b', 4..5)])]);
    assert_eq!(harness.purged(), [ErasureEffect::Erase(2, vec![b(1, &[0])]), ErasureEffect::Receipt(1, [1, 0, 0])]);
    assert_eq!(harness.erased(2, 1, 0), [ErasureEffect::Purge(vec![('b', 1..2)])]);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(2, [1, 0, 0]), ErasureEffect::Receipt(3, [0, 1, 0])]);
}

#[test]
fn a_receipt_that_did_not_get_through_is_written_again() {
    let mut harness = ErasureFixture::new(1);
    let ask = harness.erase(1, &[(7, 0)]);
    assert_eq!(harness.write(ask), [ErasureEffect::Receipt(1, [0, 1, 0])], "nothing is here, so nothing is purged");
    assert_eq!(harness.wait(9_000), []);
    assert_eq!(harness.wait(1_000), [ErasureEffect::Receipt(1, [0, 1, 0])]);
    harness.node.fence("a test", &mut Effects::new());
    assert_eq!(harness.wait(60_000), [], "who may not write says nothing");
}

#[test]
fn an_erasure_without_a_receipt_is_repeated_after_a_crash() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7), (4, 0)]);
    harness.write(ask.clone());
    harness.erased(1, 2, 0);
    harness.restart(std::slice::from_ref(&ask));
    assert!(harness.node.wake_at().is_some_and(|(at, _)| at <= Timestamp::from_millis(harness.millis)));
    assert_eq!(harness.wait(0), [ErasureEffect::Erase(1, vec![b(2, &[7]), b(4, &[0])])]);
    let receipt = |destroyed, held| Op::Erased { request: RequestId([1; 16]), destroyed, absent: 0, held };
    harness.restart(&[receipt(1, 1)]);
    assert_eq!(harness.wait(0), [ErasureEffect::Erase(1, vec![b(2, &[7]), b(4, &[0])])], "a hold kept one");
    harness.restart(&[Op::Erased { request: RequestId([1; 16]), destroyed: 1, absent: 0, held: 0 }]);
    assert_eq!(harness.wait(0).len(), 1, "the receipt is of a part of the request");
    harness.restart(&[receipt(2, 0)]);
    assert_eq!(harness.wait(0), []);
}

#[test]
fn a_failed_erasure_is_retried_after_a_delay() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    let step = harness.write(ask);
    let outcome = Err(WriteFailure::Full("0 bytes free".to_owned()));
    assert_eq!(harness.step(Input::Erased { request: RequestId([1; 16]), outcome }), []);
    assert_eq!(harness.wait(9_000), []);
    assert_eq!(harness.wait(1_000), step);
    harness.erased(1, 1, 0);
    assert_eq!(harness.step(Input::Purged { outcome: Err(WriteFailure::Io("bad sector".to_owned())) }), []);
    assert_eq!(harness.wait(10_000), [], "a second failure doubles the time");
    assert_eq!(harness.wait(10_000), step, "no receipt before the bytes are gone");
}

#[test]
fn a_damaged_body_gives_no_receipt() {
    let mut harness = ErasureFixture::new(5);
    harness.step(Input::Damaged { log: harness.log(), seq: 2, class: Class::Logs });
    let ask = harness.erase(1, &[(2, 7)]);
    assert_eq!(harness.write(ask), [ErasureEffect::Purge(vec![('b', 2..3)])]);
    assert_eq!(harness.purged(), []);
    assert_eq!(harness.wait(10_000), [ErasureEffect::Purge(vec![('b', 2..3)])]);
}

/// A block checked before the request was known still contains the events and must not be stored.
#[test]
fn a_block_that_was_checked_too_early_is_fetched_again() {
    let mut harness = ErasureFixture::new(5);
    let ticket = harness.offer(5).expect("the next one");
    let ask = harness.erase(1, &[(5, 0)]);
    assert_eq!(harness.begin(ask).0, ticket.0 + 1);
    assert!(harness.checked(ticket, 5), "nobody knows yet");
    assert_eq!(
        harness.step(Input::Persisted { ticket: Ticket(ticket.0 + 1) }),
        [ErasureEffect::Erase(1, vec![b(5, &[0])])]
    );

    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(5, 0)]);
    let record = harness.begin(ask);
    let ticket = harness.offer(5).expect("the next one");
    assert_eq!(harness.step(Input::Persisted { ticket: record }), [ErasureEffect::Receipt(1, [0, 1, 0])]);
    assert!(!harness.checked(ticket, 5));
    assert_eq!(harness.take(5), [], "it comes with its holes");
}

/// A block that was being written when the request became known is waited for.
#[test]
fn a_block_with_the_writer_is_waited_for() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(5, 0)]);
    let record = harness.begin(ask);
    let ticket = harness.offer(5).expect("the next one");
    assert!(harness.checked(ticket, 5), "it goes to the writer after the record");
    assert_eq!(harness.step(Input::Persisted { ticket: record }), []);
    assert_eq!(harness.step(Input::Persisted { ticket }), [ErasureEffect::Erase(1, vec![b(5, &[0])])]);
}

#[test]
fn a_request_that_grows_is_worked_on_again() {
    let mut harness = ErasureFixture::new(5);
    let one = harness.erase(1, &[(2, 7)]);
    let more = harness.erase(1, &[(3, 0)]);
    harness.write(one);
    assert_eq!(harness.write(more), []);
    assert_eq!(harness.erased(1, 1, 0), [ErasureEffect::Erase(1, vec![b(3, &[0])])]);
    harness.erased(1, 1, 0);
    let again = ErasureEffect::Erase(1, vec![b(2, &[7]), b(3, &[0])]);
    assert_eq!(harness.purged(), [again, ErasureEffect::Receipt(1, [2, 0, 0])]);
    harness.erased(1, 2, 0);
    assert_eq!(harness.purged(), [], "it was already reported");
}

/// The older receipt wins by timestamp, but the newer one still counts as written.
#[test]
fn a_clock_set_back_does_not_repeat_a_receipt_forever() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    let later = vigil_crdt::control::ControlRecord {
        seen: Vec::new(),
        at: Timestamp::from_millis(1_000_000),
        op: Op::Erased { request: RequestId([1; 16]), destroyed: 0, absent: 0, held: 1 },
    };
    let old = vec![vigil_crdt::control::Entry { offset: 0, record: later }];
    harness.founding.seal(ClassSet::one(Class::Control), 40, old);
    harness.restart(&[ask]);
    harness.wait(0);
    harness.erased(1, 1, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [1, 0, 0])]);
    harness.write(Op::Erased { request: RequestId([1; 16]), destroyed: 1, absent: 0, held: 0 });
    assert_eq!(harness.wait(60_000), []);
}

#[test]
fn events_that_return_under_a_later_hold_are_destroyed_when_it_is_released() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(5, 0)]);
    let receipt = |destroyed, held| Op::Erased { request: RequestId([1; 16]), destroyed, absent: 0, held };
    harness.restart(&[ask, receipt(1, 0), hold(1)]);
    assert_eq!(harness.wait(0), []);
    let erase = [ErasureEffect::Erase(1, vec![b(5, &[0])])];
    assert_eq!(harness.take(5), erase, "the peer's copy has the event");
    harness.erased(1, 0, 1);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [0, 0, 1])]);
    harness.write(receipt(0, 1));
    assert_eq!(harness.write(Op::Release { id: HoldId([1; 16]) }), erase);
}

#[test]
fn when_a_hold_is_released_what_it_kept_is_tried_again() {
    let mut harness = ErasureFixture::new(5);
    assert_eq!(harness.write(hold(1)), []);
    let kept = harness.erase(1, &[(2, 7)]);
    let done = harness.erase(2, &[(3, 0)]);
    harness.write(kept);
    harness.erased(1, 0, 1);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [0, 0, 1])]);
    harness.write(Op::Erased { request: RequestId([1; 16]), destroyed: 0, absent: 0, held: 1 });
    harness.write(done);
    harness.erased(2, 1, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(2, [1, 0, 0])]);
    harness.write(Op::Erased { request: RequestId([2; 16]), destroyed: 1, absent: 0, held: 0 });
    let release = Op::Release { id: HoldId([1; 16]) };
    assert_eq!(harness.write(release), [ErasureEffect::Erase(1, vec![b(2, &[7])])], "the other is done for good");
    harness.erased(1, 1, 0);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [1, 0, 0])]);
}

/// The node was restored and receives its own old receipt, which reports everything as destroyed.
#[test]
fn when_a_hold_is_released_before_a_new_receipt_is_written_it_is_tried_again() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    harness.write(hold(1));
    let step = harness.write(ask);
    harness.write(Op::Erased { request: RequestId([1; 16]), destroyed: 1, absent: 0, held: 0 });
    harness.erased(1, 0, 1);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [0, 0, 1])]);
    assert_eq!(harness.write(Op::Release { id: HoldId([1; 16]) }), step);
}

#[test]
fn a_later_receipt_of_a_clone_does_not_hide_what_a_hold_kept_here() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    harness.write(hold(1));
    let step = harness.write(ask);
    harness.erased(1, 0, 1);
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [0, 0, 1])]);
    harness.write(Op::Erased { request: RequestId([1; 16]), destroyed: 0, absent: 0, held: 1 });
    harness.write(Op::Erased { request: RequestId([1; 16]), destroyed: 1, absent: 0, held: 0 });
    assert_eq!(harness.write(Op::Release { id: HoldId([1; 16]) }), step);
}

/// The event arrived after the receipt, a hold retained it, and the process ended before acting on the release.
#[test]
fn late_events_that_a_hold_kept_are_erased_after_a_restart() {
    let absent = Op::Erased { request: RequestId([1; 16]), destroyed: 0, absent: 1, held: 0 };
    let release = Op::Release { id: HoldId([1; 16]) };
    for (last, expected) in [(Some(release), vec![ErasureEffect::Erase(1, vec![b(2, &[7])])]), (None, Vec::new())] {
        let mut harness = ErasureFixture::new(5);
        let mut own = vec![hold(1), harness.erase(1, &[(2, 7)]), absent.clone()];
        own.extend(last);
        harness.restart(&own);
        assert_eq!(harness.wait(0), expected);
    }
}

/// A clone of the directory erased its own files and wrote a receipt under the shared key.
#[test]
fn a_receipt_from_a_cloned_node_does_not_count_as_done() {
    let mut harness = ErasureFixture::new(5);
    let ask = harness.erase(1, &[(2, 7)]);
    let done = Op::Erased { request: RequestId([1; 16]), destroyed: 1, absent: 0, held: 0 };
    harness.restart(&[ask, done]);
    assert_eq!(harness.wait(0), [], "one chain of epochs: it was done here");
    harness.node.erasing.other_copy = true;
    let release = [hold(1), Op::Release { id: HoldId([1; 16]) }];
    let [placed, released] = release;
    harness.write(placed);
    assert_eq!(harness.write(released), [ErasureEffect::Erase(1, vec![b(2, &[7])])]);
}

/// Event ids can be guessed, and all nodes honour a request for them.
#[test]
fn events_requested_before_they_were_written_are_erased_too() {
    let mut harness = ErasureFixture::new(1);
    let own = harness.node.status().log;
    let event = EventId { log: own, seq: 1, class: Class::Audit, offset: 0 };
    let ask = Op::erase(RequestId([1; 16]), [event], "").remove(0);
    assert_eq!(harness.write(ask), [ErasureEffect::Purge(Vec::new())], "cold storage may hold the node's own events");
    assert_eq!(harness.purged(), [ErasureEffect::Receipt(1, [0, 1, 0])]);
    let submission = Submission {
        id: SubmissionId(99),
        class: Class::Audit,
        records: 1,
        bytes: 100,
        seal_now: true,
        idempotent: None,
    };
    let mut effects = harness.feed(Input::Submitted(submission));
    harness.millis += 2_000;
    effects.extend(harness.feed(Input::Wake));
    let root = Hash::ZERO;
    let time = Timestamp(0);
    let digest = BodyDigest { class: Class::Audit, count: 1, raw_len: 100, root, first: time, last: time };
    harness.feed(Input::Hashed { ticket: Ticket(2), bodies: vec![digest], control: Vec::new() });
    assert_eq!(
        harness.step(Input::Persisted { ticket: Ticket(2) }),
        [ErasureEffect::Erase(1, vec![('a', 1, vec![0])])]
    );
}

/// Otherwise two nodes that each lack data that the requester had seen would wait for each other.
#[test]
fn bodies_of_an_early_request_are_still_served() {
    let mut harness = ErasureFixture::new(5);
    harness.seen = vec![(harness.log(), 7)];
    let ask = harness.erase(1, &[(2, 7)]);
    assert_eq!(harness.write(ask), []);
    assert_eq!(harness.serves(0, 5, ClassSet::ALL), Ok(()));
}

/// They may all lack the block in which an offline member placed a hold.
#[test]
fn agreeing_peers_do_not_vouch_for_an_offline_member() {
    let mut harness = ErasureFixture::new(5);
    harness.write(admit('c', Vec::new()));
    harness.seen = vec![(harness.log(), 7)];
    let ask = harness.erase(1, &[(2, 7)]);
    assert_eq!(harness.write(ask), []);
    assert_eq!(harness.meet('b'), []);
    assert_eq!(
        harness.meet('c'),
        [ErasureEffect::Erase(1, vec![b(2, &[7])])],
        "nobody has it: there is nothing to wait for"
    );
}

#[test]
fn bodies_with_events_to_erase_are_not_served() {
    let mut harness = ErasureFixture::new(5);
    assert_eq!(harness.serves(0, 5, ClassSet::ALL), Ok(()));
    let ask = harness.erase(1, &[(2, 7)]);
    harness.write(ask);
    assert_eq!(harness.serves(0, 5, ClassSet::ALL), Err(End::Busy));
    assert!(
        harness.node.gossip_events.iter().any(|event| matches!(event, Event::Served { .. })),
        "its place is free again"
    );
    assert_eq!(harness.serves(0, 2, ClassSet::ALL), Ok(()));
    assert_eq!(harness.serves(3, 5, ClassSet::ALL), Ok(()));
    assert_eq!(harness.serves(0, 5, ClassSet::ALWAYS), Ok(()));
    harness.erased(1, 1, 0);
    assert_eq!(harness.serves(0, 5, ClassSet::ALL), Err(End::Busy));
    harness.purged();
    assert_eq!(harness.serves(0, 5, ClassSet::ALL), Ok(()));
}

#[test]
fn held_events_only_in_cold_storage_are_counted_after_an_upgrade() {
    let mut harness = ErasureFixture::new(5);
    let log = harness.founding.chain.log();
    let class = Class::Logs;
    let request = RequestId([1; 16]);
    let first = Timestamp(0);
    let last = Timestamp(1);
    let hash = vigil_model::Hash::ZERO;
    let from = 100;
    let until = 101;
    let object = vigil_crdt::control::ColdObject {
        log,
        class,
        from,
        until,
        records: 2,
        erased: 0,
        first,
        last,
        bytes: 99,
        hash,
    };
    let ask = Op::erase(request, [0, 1].map(|offset| EventId { log, seq: from, class, offset }), "").remove(0);
    let receipt = Op::Erased { request, destroyed: 0, absent: 2, held: 0 };
    harness.restart(&[Op::ColdObjects { objects: vec![object] }, ask, receipt]);
    assert_eq!(harness.wait(0), [], "without a hold the receipt is true");
    harness.restart(&[hold(1)]);
    assert_eq!(harness.wait(0), [ErasureEffect::Purge(Vec::new())]);
    assert_eq!(
        harness.step(Input::Purged { outcome: Ok([(request, 1)].into()) }),
        [ErasureEffect::Receipt(1, [0, 1, 1])]
    );
}
