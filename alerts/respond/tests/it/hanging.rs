//! Tests members whose requests hang, and receivers that are merely slow.

use vigil_respond::ActionKind;

use crate::support::{START, case, node, one_receiver};
use crate::world::{Plan, World};

const SEEDS: u64 = 20;

fn run(seed: u64, plan: &Plan, seconds: i64) -> World {
    let mut world = World::new(seed, plan.clone());
    world.see(0, case(&format!("rule-{seed}"), "web1", START, START));
    world.run_to(seconds);
    world
}

/// Asserts that one page arrives, at most `seconds` after the first attempt.
fn assert_paged_once_within(seconds: i64, plan: &Plan) {
    for seed in 0..SEEDS {
        let world = run(seed, plan, 400);
        assert_eq!(world.deliveries.len(), 1, "seed {seed}");
        let held_ms = world.deliveries[0].at.millis() - world.alarms[0].at.millis();
        assert!(held_ms <= seconds * 1_000, "seed {seed}: held for {held_ms} ms");
    }
}

#[test]
fn a_member_whose_requests_hang_holds_a_page_for_30_seconds_at_most() {
    // The last request outlasts the test, so the notifier has to give up by itself.
    for hangs_for in [15_000, 5_000, 1_000_000] {
        for nodes in [2, 5] {
            assert_paged_once_within(30, &Plan { hanging: 1, hangs_for, ..Plan::new(nodes, one_receiver()) });
        }
    }
}

#[test]
fn several_such_members_do_not_pass_the_page_back_and_forth() {
    assert_paged_once_within(60, &Plan { hanging: 3, ..Plan::new(4, one_receiver()) });
}

#[test]
fn a_slow_receiver_is_paged_once() {
    for hanging in [0, 1] {
        assert_paged_once_within(30, &Plan { hanging, slowness: 14_500, ..Plan::new(3, one_receiver()) });
    }
}

/// Members of `375b0c6` take each six tries for a failed turn, and know nothing of forfeited ones.
#[test]
fn each_hung_attempt_is_a_whole_turn_to_members_and_one_attempt_to_people() {
    let world = run(1, &Plan { hanging: 2, ..Plan::new(2, one_receiver()) }, 200);
    let own = world.records(0).filter(|(_, recorded)| recorded.author() == node(1));
    let counts = own.filter_map(|(_, recorded)| match &recorded.action.kind {
        ActionKind::Failed(failure) => Some((failure.tries, failure.attempts())),
        _ => None,
    });
    assert_eq!(counts.take(3).collect::<Vec<_>>(), [(6, 1), (12, 2), (18, 3)]);
}

#[test]
fn a_receiver_that_hangs_for_all_gets_one_request_at_a_time() {
    for nodes in [1, 2, 5] {
        let world = run(1, &Plan { hanging: nodes, ..Plan::new(nodes, one_receiver()) }, 900);
        // The incident about the outage is a notification of its own.
        let alarms: Vec<_> = world.alarms.iter().filter(|it| it.incidents == world.alarms[0].incidents).collect();
        assert!(alarms.len() > 20);
        for pair in alarms.windows(2) {
            let apart_ms = pair[1].at.millis() - pair[0].at.millis();
            assert!((15_000..36_000).contains(&apart_ms), "{nodes} nodes: {apart_ms} ms");
        }
    }
}
