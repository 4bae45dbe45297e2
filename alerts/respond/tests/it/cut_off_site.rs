//! Verifies what people hear while a site is cut off, and when it returns.

use vigil_lifecycle::Lifecycle;
use vigil_respond::{ActionKind, Case, Decision, MemberProblem, Outcome, Status};

use crate::escalation::{chain, with_policy};
use crate::support::{START, after, case, node, one_receiver, proposed, record};
use crate::world::{Plan, World};

const HOUR: i64 = 3_600;

fn offline(seconds: i64) -> Case {
    Case::of_trouble(MemberProblem::Offline, &node(1), "a", after(seconds), record(3, seconds.unsigned_abs()))
}

fn told(world: &World) -> Vec<Status> {
    world.deliveries.iter().map(|sent| sent.notice.status).collect()
}

/// The third node reports that it misses a member, and its receiver fails for so many seconds.
fn cut_off_without_receiver(seconds: i64) -> World {
    let broken = Some(("ops", Outcome::Failed(None, "no route to host".to_owned())));
    let mut world = World::new(1, Plan { broken, ..Plan::new(3, one_receiver()) });
    world.cut(&[0, 0, 1]);
    world.see(2, offline(0));
    world.run_to(seconds);
    world.plan.broken = None;
    world
}

#[test]
fn a_site_that_returns_does_not_page_that_the_others_are_offline() {
    let mut world = cut_off_without_receiver(300);
    world.run_to(330);
    world.heal();
    world.run_to(390);
    world.act(2, ActionKind::Incident(offline(0).episode.id, Decision::Resolve));
    world.run_to(1_200);
    assert_eq!(told(&world), []);
}

#[test]
fn the_last_survivor_pages_even_if_its_receiver_has_failed_too() {
    for (fails_for, pages_within) in [(20, 90), (300, 900)] {
        let mut world = cut_off_without_receiver(fails_for);
        world.run_to(pages_within);
        assert_eq!(told(&world), [Status::Firing]);
    }
}

#[test]
fn failures_of_another_alert_do_not_put_off_the_report_of_the_last_survivor() {
    let broken = Some(("ops", Outcome::Failed(None, "no route to host".to_owned())));
    let mut world = World::new(1, Plan { broken, ..Plan::new(3, one_receiver()) });
    world.cut(&[0, 0, 1]);
    world.see(2, case("r", "web", START, START));
    world.run_to(400);
    assert!(world.notifier(2).has_lost_uplink());
    world.see(2, offline(400));
    world.plan.broken = None;
    world.run_to(510);
    assert_eq!(told(&world), [Status::Firing; 2]);
    assert!(!world.notifier(2).has_lost_uplink(), "its receiver answers");
}

#[test]
fn a_node_that_is_catching_up_pages_for_a_new_incident() {
    let mut world = World::new(1, Plan::new(1, one_receiver()));
    world.run(0, |notifier, now, _| notifier.set_catching_up(true, now));
    world.run_to(10);
    world.see(0, case("r", "web", after(10), after(10)));
    world.run_to(120);
    assert_eq!(told(&world), [Status::Firing]);
}

#[test]
fn a_problem_that_lasts_for_days_stays_one_acknowledged_incident() {
    let mut world = World::new(1, Plan::new(1, one_receiver()));
    world.see(0, offline(0));
    world.run_to(60);
    world.act(0, ActionKind::Incident(offline(0).episode.id, Decision::Acknowledge(None)));
    for hours in [12, 24, 36, 48] {
        world.rest_to(hours * HOUR);
        world.see(0, offline(hours * HOUR).lasting_since(START));
        world.run_to(hours * HOUR + 60);
    }
    let states: Vec<_> = world.notifier(0).incidents(world.now).iter().map(|it| it.state.name()).collect();
    assert_eq!(states, ["acknowledged"]);
    assert_eq!(told(&world).iter().filter(|status| **status == Status::Firing).count(), 1);
}

#[test]
fn a_silence_ends_if_a_backlog_refutes_it_piece_by_piece() {
    let mut whole = case("silent", "web", after(-600), START);
    whole.episode.count = 0;
    let mut rest = case("silent", "web", after(-300), START);
    rest.episode.aliases = vec![whole.episode.id];
    rest.lifecycle = Some(Lifecycle::default());
    let mut world = World::new(1, Plan::new(1, one_receiver()));
    world.see(0, whole);
    world.run_to(60);
    world.see(0, rest.clone());
    world.run_to(70);
    rest.episode.withdrawn = true;
    world.feed(0, proposed(rest));
    world.run_to(600);
    assert_eq!(told(&world), [Status::Firing, Status::Resolved]);
}

#[test]
fn a_node_pages_only_once_it_has_caught_up() {
    for settings in [one_receiver(), with_policy(&chain())] {
        let mut world = World::new(1, Plan::new(1, settings));
        world.run(0, |notifier, now, _| notifier.set_catching_up(true, now));
        world.see(0, case("r", "web", START, START));
        world.run_to(120);
        assert_eq!(world.records(0).count(), 0);
        world.run(0, |notifier, now, _| notifier.set_catching_up(false, now));
        world.run_to(150);
        assert_eq!(told(&world), [Status::Firing]);
    }
}

#[test]
fn a_report_that_arrives_before_its_author_is_passed_on_only_if_it_stays_open() {
    let mut world = World::new(1, Plan::new(3, one_receiver()));
    world.cut(&[0, 0, 1]);
    world.run_to(300);
    world.feed(0, proposed(offline(30)));
    world.run_to(400);
    assert_eq!(told(&world), []);
    world.run_to(500);
    assert_eq!(told(&world), [Status::Firing]);
}
