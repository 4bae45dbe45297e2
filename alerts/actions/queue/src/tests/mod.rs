//! Tests the queue's decisions, and that the book depends only on the set of records.

mod rig;

use proptest::prelude::*;
use vigil_actions::protocol::{self, EndCause};
use vigil_actions::{Action, Approval, Level};
use vigil_model::{RecordBuilder, Records, Timestamp};

use self::rig::{A, B, Rig};
use crate::{ActionRecord, Book, Choice, Event, Mode, Order, State, Step};

fn approval() -> Choice {
    Choice::Approve(Approval::Key { key: String::new(), signature: String::new() })
}

fn policy(name: &str) -> impl FnOnce(&mut Order) {
    move |order| name.clone_into(&mut order.request.policy)
}

fn needs_approval(order: &mut Order) {
    order.request.level = Level::Approve;
}

/// Requests actions of which each waits for the one before.
fn chain(rig: &mut Rig, steps: &[(vigil_model::NodeId, &str)]) -> Vec<String> {
    let mut ids: Vec<String> = Vec::new();
    for (node, action) in steps {
        let after = Vec::from_iter(ids.last().cloned());
        ids.push(rig.request(*node, action, |order| {
            order.after = after;
            order.group = "run".to_owned();
        }));
    }
    ids
}

fn failed_chain() -> Rig {
    let mut rig = Rig::default();
    let steps = [(A, "block 10.0.0.1"), (B, "block 10.0.0.2"), (A, "block 10.0.0.3"), (A, "block ::1"), (B, "isolate")];
    let ids = chain(&mut rig, &steps);
    rig.run(0, &[A, B]);
    assert_eq!([rig.state(&ids[3]), rig.state(&ids[4])], [State::Refused, State::Cancelled]);
    rig
}

#[test]
fn higher_priorities_start_first_but_not_before_their_dependencies() {
    let mut rig = Rig::default();
    let first = rig.request(A, "block 10.0.0.1", |_| {});
    rig.request(A, "block 10.0.0.2", |order| order.priority = 5);
    rig.request(A, "block 10.0.0.3", |order| {
        order.priority = 9;
        order.after = vec![first];
    });
    rig.run(0, &[A]);
    assert_eq!(rig.changes, ["block 10.0.0.2 active", "block 10.0.0.1 active", "block 10.0.0.3 active"]);
}

#[test]
fn a_failure_reverts_the_earlier_steps_in_reverse_order_across_members() {
    let reverts = ["block 10.0.0.3 reverted", "block 10.0.0.2 reverted", "block 10.0.0.1 reverted"];
    assert_eq!(failed_chain().changes[3..], reverts);
}

#[test]
fn a_rollback_waits_only_a_minute_for_a_member_that_is_away() {
    let mut rig = Rig::default();
    let ids = chain(&mut rig, &[(A, "block 10.0.0.1"), (B, "block 10.0.0.2")]);
    rig.run(0, &[A, B]);
    rig.decide(&ids[0], Choice::RollBack);
    rig.run(59, &[A]);
    assert_eq!(rig.state(&ids[0]), State::Active);
    rig.run(2, &[A]);
    assert_eq!([rig.state(&ids[0]), rig.state(&ids[1])], [State::Reverted, State::Active]);
}

#[test]
fn a_failure_that_cannot_be_undone_still_reverts_the_earlier_steps() {
    let mut rig = Rig::default();
    let ids = chain(&mut rig, &[(A, "block 10.0.0.1"), (A, "block_domain bad.example")]);
    rig.run(0, &[A]);
    let receipt = rig.journal.get_mut(&ids[1]).expect("it has started");
    receipt.state = protocol::State::Reverting(EndCause::Failure);
    receipt.revision += 10;
    rig.run(0, &[A]);
    assert_eq!([rig.state(&ids[0]), rig.state(&ids[1])], [State::Reverted, State::Reverting]);
}

#[test]
fn without_a_majority_only_reversible_actions_are_automatic() {
    let mut rig = Rig::default();
    rig.request(A, "block 10.0.0.1", |_| {});
    rig.request(A, "kill 700", |_| {});
    for (has_majority, level) in [(true, Level::Automatic), (false, Level::Approve)] {
        let step = rig.queue(A).next(Mode { is_stopped: false, knows_host: true, has_majority, retries_held: true });
        let Step::Plan(requests) = step else { panic!("{step:?}") };
        assert_eq!([requests[0].level, requests[1].level], [Level::Automatic, level]);
    }
}

#[test]
fn retries_back_off_and_end() {
    for (failures, end) in [(2, State::Active), (9, State::Failed)] {
        let mut rig = Rig { failures, ..Rig::default() };
        let id = rig.request(A, "block 10.0.0.1", |order| order.retries = 2);
        let attempts = [0, 1, 1, 1, 60].map(|seconds| {
            rig.run(seconds, &[A]);
            rig.changes.len()
        });
        assert_eq!((attempts, rig.state(&id)), ([1, 2, 2, 3, 3], end));
    }
}

#[test]
fn the_less_intrusive_policy_wins_whichever_asks_first() {
    for harsh_action in ["isolate", "block 10.0.0.0/24"] {
        for (head_start, changes) in [(0, 1), (5, 3)] {
            let mut rig = Rig::default();
            let harsh = rig.request(A, harsh_action, policy("harsh"));
            rig.run(head_start, &[A]);
            let mild = rig.request(A, "block 10.0.0.1", policy("mild"));
            rig.run(5, &[A]);
            assert_eq!([rig.state(&mild), rig.state(&harsh)], [State::Active, State::Superseded]);
            assert_eq!(rig.changes.len(), changes);
        }
    }
}

#[test]
fn a_harsher_action_shares_the_fate_of_one_that_awaits_approval() {
    for (choice, end) in [(approval(), State::Superseded), (Choice::Deny, State::Cancelled)] {
        let mut rig = Rig::default();
        let mild = rig.request(A, "block 10.0.0.1", |order| {
            policy("mild")(order);
            needs_approval(order);
        });
        let harsh = rig.request(A, "isolate", policy("harsh"));
        rig.run(5, &[A]);
        assert_eq!(rig.state(&harsh), State::Queued);
        rig.decide(&mild, choice);
        rig.run(5, &[A]);
        assert_eq!(rig.state(&harsh), end);

        rig.decide(&mild, Choice::RollBack);
        rig.run(5, &[A]);
        let last = rig.book.get(&mild).and_then(|entry| entry.progress()).expect("a report");
        assert_eq!(last.detail.ends_with("not in force either"), end == State::Superseded);
    }
}

#[test]
fn trials_refusals_and_other_hosts_supersede_nothing() {
    let mut rig = Rig::default();
    let harsh = rig.request(A, "isolate", policy("harsh"));
    rig.request(A, "block ::1", policy("refused"));
    rig.request(B, "block 10.0.0.1", policy("elsewhere"));
    rig.request(A, "block 10.0.0.1", |order| {
        policy("trial")(order);
        order.request.level = Level::Simulate;
    });
    rig.run(5, &[A, B]);
    assert_eq!(rig.state(&harsh), State::Active);
}

#[test]
fn what_depends_on_a_simulation_is_simulated() {
    let mut rig = Rig::default();
    let first = rig.request(A, "block 10.0.0.1", |order| order.request.level = Level::Simulate);
    let second = rig.request(A, "isolate", |order| order.after = vec![first]);
    rig.run(0, &[A]);
    assert_eq!(rig.state(&second), State::Simulated);
}

#[test]
fn a_denial_a_stop_or_a_deadline_outweighs_an_approval() {
    for end in [State::Active, State::Denied, State::Cancelled, State::TimedOut] {
        let mut rig = Rig::default();
        let id = rig.request(A, "isolate", needs_approval);
        rig.run(0, &[A]);
        assert_eq!(rig.state(&id), State::AwaitingApproval);
        rig.decide(&id, approval());
        match end {
            State::Denied => rig.decide(&id, Choice::Deny),
            State::Cancelled => rig.is_stopped = true,
            State::TimedOut => rig.now_ms += 900_000,
            _ => {}
        }
        rig.run(0, &[A]);
        assert_eq!((rig.state(&id), rig.changes.is_empty()), (end, end != State::Active));
    }
}

#[test]
fn a_denial_after_a_lost_reply_becomes_a_revert() {
    let mut rig = Rig { loses_reply: true, ..Rig::default() };
    let id = rig.request(A, "isolate", |_| {});
    rig.run(0, &[A]);
    rig.decide(&id, Choice::Deny);
    assert_eq!(rig.state(&id), State::Queued);
    assert_eq!(
        rig.queue(A).next(Mode { is_stopped: false, knows_host: false, has_majority: true, retries_held: true }),
        Step::Idle
    );
    rig.run(0, &[A]);
    assert_eq!(rig.changes, ["isolate active", "isolate reverted"]);
}

#[test]
fn a_member_that_returns_does_not_act_on_old_requests() {
    let mut rig = Rig::default();
    let id = rig.request(B, "isolate", |_| {});
    rig.run(7_200, &[A, B]);
    assert_eq!(rig.state(&id), State::TimedOut);
}

#[test]
fn an_active_action_outlives_its_first_records_but_not_the_executors_journal() {
    let mut rig = Rig::default();
    let id = rig.request(A, "isolate", |_| {});
    rig.run(0, &[A]);
    rig.log.clear();
    rig.run(8 * 86_400, &[A]);
    rig.book = Book::default();
    rig.write(rig.log.clone());
    assert_eq!(rig.state(&id), State::Active);
    rig.write(rig.queue(A).missing_from(&[]));
    assert_eq!(rig.state(&id), State::Unknown);
}

#[test]
fn only_the_owner_can_report_plans_and_progress() {
    let mut rig = Rig::default();
    let id = rig.request(A, "isolate", needs_approval);
    rig.decide(&id, approval());
    rig.run(0, &[A]);
    assert_eq!(rig.log.len(), 4);
    for record in rig.log {
        let mut fields = RecordBuilder::new();
        record.write(&Action::Isolate, &mut fields);
        let mut events = Records::new();
        events.push(&mut fields, Timestamp(0), false).expect("a small record");
        let event = events.get(0).expect("it was added");
        let is_for_anyone = matches!(record.event, Event::Requested(_) | Event::Decided(_));
        assert_eq!(ActionRecord::read(&event, B).is_some(), is_for_anyone);
        assert_eq!(ActionRecord::read(&event, A), Some(record));
    }
}

proptest! {
    #[test]
    fn records_give_the_same_book_in_any_order_and_number(
        records in Just([failed_chain().log, failed_chain().log].concat()).prop_shuffle(),
    ) {
        let mut book = Book::default();
        for record in records {
            book.add(record);
        }
        prop_assert_eq!(book, failed_chain().book);
    }
}
