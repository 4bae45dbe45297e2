//! Tests that expired bodies are retired and do not come back.

use vigil_crdt::control::{Control, Op};
use vigil_crdt::testing::prefix;
use vigil_crdt::{Cleared, Dropped, Retired};
use vigil_gossip::Event;
use vigil_model::{Class, ClassSet, LogId, Timestamp};

use super::author::{Author, admit, entry, node};
use super::peers::recover;
use crate::{Config, Effect, Effects, Input, Node, RetireWhy};

/// Returns node `a` with a ten-block log of its own and one of `b`.
fn two_logs() -> (Node, [LogId; 2]) {
    let cluster = Control::cluster_of(&node('a'));
    let mut first = Author::new('a', 1, cluster);
    let mut second = Author::new('b', 2, cluster);
    first.seal(ClassSet::one(Class::Control), 1, entry(admit('b', Vec::new())));
    (0..9).for_each(|n| first.seal(ClassSet::one(Class::Logs), 10 + n, Vec::new()));
    (0..9).for_each(|n| second.seal(ClassSet::one(Class::Logs), 10 + n, Vec::new()));
    let logs = [first.chain.log(), second.chain.log()];
    (recover(Config::default(), &[first, second], 100), logs)
}

/// Feeds an input and returns the requested retirements.
fn feed(node: &mut Node, input: Input) -> Vec<(LogId, Class, u64)> {
    let mut effects = Effects::new();
    node.handle(input, Timestamp::from_millis(200), &mut effects);
    let fronts = effects.into_iter().filter_map(|effect| match effect {
        Effect::Retire { log, class, seqs, .. } => Some((log, class, seqs.last()?.end)),
        _ => None,
    });
    fronts.collect()
}

/// Feeds inputs and returns the marks that are written.
fn marks_after(node: &mut Node, inputs: impl IntoIterator<Item = Input>, millis: i64) -> Vec<Op> {
    let mut effects = Effects::new();
    for input in inputs {
        node.handle(input, Timestamp::from_millis(millis), &mut effects);
    }
    let marks = effects.into_iter().filter_map(|effect| match effect {
        Effect::Author(op) => Some(*op),
        _ => None,
    });
    marks.collect()
}

fn retire(log: LogId, class: Class, until: u64) -> Input {
    Input::Retire { why: RetireWhy::Age, log, class, seqs: prefix(until).into() }
}

fn retired(floor: u64) -> Input {
    retired_before(floor, floor)
}

fn retired_before(floor: u64, listed: u64) -> Input {
    let dropped = Dropped { floor, ..Dropped::default() };
    Input::Retired { retired: Some(Box::new(Retired { dropped, cleared: vec![Cleared { seqs: 0..floor, listed }] })) }
}

#[test]
fn prefixes_of_any_log_are_retired_in_turn_and_reported_to_peers() {
    let (mut node, [own, other]) = two_logs();
    assert_eq!(feed(&mut node, retire(other, Class::Logs, 4)), [(other, Class::Logs, 4)]);
    assert_eq!(feed(&mut node, retire(own, Class::Audit, 7)), [], "one at a time");
    assert_eq!(feed(&mut node, retire(own, Class::Audit, 99)), [], "the further one counts, within the log");
    assert_eq!(feed(&mut node, retired(4)), [(own, Class::Audit, 10)]);
    let reported = node.gossip_events.iter().rev().find_map(|event| match event {
        Event::Log { log, view, .. } if *log == other => Some(view.retired[usize::from(Class::Logs.number())]),
        _ => None,
    });
    assert_eq!(reported, Some(4));
    assert_eq!(feed(&mut node, retired(10)), []);
}

#[test]
fn control_records_and_unknown_logs_are_not_retired() {
    let (mut node, [own, other]) = two_logs();
    assert_eq!(feed(&mut node, retire(own, Class::Control, 9)), []);
    let unknown = LogId { epoch: vigil_model::Epoch([9; 16]), ..other };
    assert_eq!(feed(&mut node, retire(unknown, Class::Logs, 9)), []);
}

#[test]
fn a_failed_retirement_is_requested_again() {
    let (mut node, [own, _]) = two_logs();
    assert_eq!(feed(&mut node, retire(own, Class::Logs, 3)).len(), 1);
    assert_eq!(feed(&mut node, Input::Retired { retired: None }), []);
    assert_eq!(node.view(&own).expect("known").retired, [0; 6]);
    assert_eq!(feed(&mut node, retire(own, Class::Logs, 3)).len(), 1);
}

#[test]
fn what_was_missing_below_the_floor_is_not_wanted_any_more() {
    let (mut node, [_, other]) = two_logs();
    let logs = usize::from(Class::Logs.number());
    let mut missing: [Vec<std::ops::Range<u64>>; 6] = Default::default();
    missing[logs] = vec![1..3, 4..9];
    feed(&mut node, Input::Missing { log: other, missing });
    feed(&mut node, retire(other, Class::Logs, 5));
    feed(&mut node, retired_before(5, 6));
    let view = node.view(&other).expect("known");
    assert_eq!((view.missing[logs].len(), view.missing[logs][0].clone(), view.retired[logs]), (1, 6..9, 5));
}

#[test]
fn marks_for_own_logs_are_rate_limited() {
    let (mut node, [own, other]) = two_logs();
    let mut marks = |input, millis| marks_after(&mut node, [input], millis);
    let hour = 3_600_000;
    marks(retire(own, Class::Logs, 3), 200);
    marks(retire(other, Class::Logs, 3), 200);
    assert_eq!(marks(retired(3), 200), [], "first all that waits");
    let positions = vec![(own, Class::Logs, 3)];
    assert_eq!(marks(retired(3), 200), [Op::Retire { positions }], "of others it says nothing");
    marks(retire(own, Class::Logs, 5), 300);
    assert_eq!(marks(retired(5), 300), []);
    assert_eq!(marks(Input::Wake, 5 * hour), []);
    let positions = vec![(own, Class::Logs, 5)];
    assert_eq!(marks(Input::Wake, 7 * hour), [Op::Retire { positions }]);
    for why in [RetireWhy::Size, RetireWhy::FreeDisk] {
        marks(Input::Retire { why, log: own, class: Class::Logs, seqs: prefix(7).into() }, 8 * hour);
        marks(retired(7), 8 * hour);
    }
    assert_eq!(marks(Input::Wake, 24 * hour), [], "a lack of space here deletes nothing elsewhere");
}

#[test]
fn what_a_released_hold_frees_is_marked_at_once_in_every_class() {
    let (mut node, [own, _]) = two_logs();
    let expire = |node: &mut Node, class, until| marks_after(node, [retire(own, class, until), retired(until)], 200);
    let mark = |class, until| [Op::Retire { positions: vec![(own, class, until)] }];
    assert_eq!(expire(&mut node, Class::Logs, 2), mark(Class::Logs, 2));
    assert_eq!(expire(&mut node, Class::Logs, 3), []);

    // The release finds one deletion waiting for its mark, and another under way.
    feed(&mut node, retire(own, Class::Logs, 4));
    node.holds_changed();
    feed(&mut node, retired(4));
    // The store then fails once.
    feed(&mut node, retire(own, Class::Logs, 7));
    feed(&mut node, Input::Retired { retired: None });

    assert_eq!(expire(&mut node, Class::Logs, 7), mark(Class::Logs, 7));
    assert_eq!(expire(&mut node, Class::Traces, 7), mark(Class::Traces, 7));
    assert_eq!(expire(&mut node, Class::Logs, 8), [], "the pause applies again");
}

#[test]
fn no_wake_up_for_a_mark_while_retirement_continues() {
    let (mut node, [own, other]) = two_logs();
    feed(&mut node, retire(own, Class::Audit, 5));
    feed(&mut node, retire(other, Class::Logs, 4));
    assert_eq!(feed(&mut node, retired(5)), [(other, Class::Logs, 4)]);
    assert_eq!(node.mark_due_at(), None, "the next front is under way");
    feed(&mut node, retired(4));
    let due = node.mark_due_at();
    assert!(due.is_none_or(|due| due > node.clock.elapsed()), "what was due was done: {due:?}");
}

#[test]
fn low_disk_space_retires_only_data_classes() {
    let (mut node, [own, _]) = two_logs();
    let room = |class| Input::Retire { why: RetireWhy::FreeDisk, log: own, class, seqs: prefix(7).into() };
    assert_eq!(feed(&mut node, room(Class::Audit)), []);
    assert_eq!(feed(&mut node, room(Class::Findings)), []);
    assert_eq!(feed(&mut node, room(Class::Logs)), [(own, Class::Logs, 7)]);
}
