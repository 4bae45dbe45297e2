//! Counts the notifications for one incident in fault scenarios, each with several hundred seeds.

use vigil_model::IncidentId;
use vigil_respond::{ActionKind, Decision, Notice, Outcome, Silence, State, Status};

use crate::support::{START, after, case, one_receiver, settings};
use crate::world::{Plan, World};

const SEEDS: u64 = 300;

/// Runs a scenario with each seed and returns the sorted notification counts.
pub(crate) fn runs(plan: &Plan, script: impl Fn(&mut World) -> IncidentId) -> Vec<usize> {
    let mut pages: Vec<usize> = (0..SEEDS)
        .map(|seed| {
            let mut world = World::new(seed, plan.clone());
            let incident = script(&mut world);
            let pages = world.pages(&incident);
            assert!(pages > 0, "seed {seed}: a receiver must be notified");
            pages
        })
        .collect();
    pages.sort_unstable();
    pages
}

/// One node accepts a current event, and it replicates to the others.
fn evidence(world: &mut World) -> IncidentId {
    let case = case("brute-force", "web1", world.now, world.now);
    let id = case.episode.id;
    let place = world.random.below(world.nodes.len());
    world.see(place, case);
    id
}

/// Returns the number of pages for one event, per run.
pub(crate) fn pages_for_one(plan: &Plan) -> Vec<usize> {
    runs(plan, |world| {
        world.run_to(10);
        let id = evidence(world);
        world.run_to(400);
        id
    })
}

pub(crate) fn once(pages: &[usize]) -> bool {
    pages.iter().all(|pages| *pages == 1)
}

#[test]
fn nodes_that_lack_a_secret_leave_the_notification_to_one_that_has_it() {
    let mut lacking = one_receiver();
    lacking.unavailable = lacking.receivers.keys().map(|id| (id.clone(), "no secret".to_owned())).collect();
    for able in 0..3 {
        let mut world = World::new(1, Plan::new(3, lacking.clone()));
        world.nodes[able].machine.as_mut().expect("it runs").set_settings(one_receiver(), START);
        world.run_to(10);
        evidence(&mut world);
        world.run_to(400);
        assert_eq!(world.deliveries.iter().map(|delivery| delivery.by).collect::<Vec<_>>(), [able]);
    }
}

#[test]
fn a_connected_cluster_notifies_once() {
    let pages = pages_for_one(&Plan::new(5, one_receiver()));
    assert!(once(&pages), "{pages:?}");
}

#[test]
fn slow_gossip_notifies_once() {
    let plan = Plan { gossip: 3_000.0, ..Plan::new(5, one_receiver()) };
    let pages = runs(&plan, |world| {
        world.run_to(60);
        let id = evidence(world);
        world.run_to(400);
        id
    });
    assert!(once(&pages), "{pages:?}");
}

#[test]
fn clocks_that_are_ten_minutes_off_change_nothing() {
    let answer = |now| match now {
        now if now < after(50) => Outcome::Failed(None, "503".to_owned()),
        _ => Outcome::Delivered(String::new()),
    };
    let pages = pages_for_one(&Plan { skew: 590_000, answer, ..Plan::new(5, one_receiver()) });
    assert!(once(&pages), "{pages:?}");
}

#[test]
fn an_unconfirmed_notification_is_resent_with_the_same_id() {
    let plan = Plan { lost_answers: Some(3), ..Plan::new(5, one_receiver()) };
    for seed in 0..SEEDS {
        let mut world = World::new(seed, plan.clone());
        // Three rules make three topics. The response to the third notification is lost.
        let ids = ["a", "b", "c"].map(|rule| {
            let seen = case(rule, "web1", START, START);
            let id = seen.episode.id;
            world.see(0, seen);
            id
        });
        world.run_to(300);
        let pages = ids.map(|id| world.pages(&id));
        assert_eq!(pages.iter().sum::<usize>(), 4, "seed {seed}: {pages:?}");
        let mut notices: Vec<&str> = world.deliveries.iter().map(|delivery| delivery.notice.id.as_str()).collect();
        notices.sort_unstable();
        notices.dedup();
        assert_eq!(notices.len(), 3, "seed {seed}: a receiver that looks at the id shows three");
    }
}

#[test]
fn a_storm_is_a_few_messages() {
    for seed in 0..20 {
        let mut world = World::new(seed, Plan::new(5, one_receiver()));
        for host in 0..300 {
            world.run_to(host / 10);
            let place = world.random.below(5);
            world.see(place, case("brute-force", &format!("web{host}"), world.now, world.now));
        }
        world.run_to(600);
        let notified: usize =
            world.deliveries.iter().map(|delivery| delivery.notice.incidents.len()).max().unwrap_or(0);
        assert_eq!((world.deliveries.len(), notified), (2, 300), "seed {seed}");
    }
}

#[test]
fn a_receiver_that_is_down_for_90_seconds_is_notified_once() {
    let answer = |now| match now {
        now if now < after(105) => Outcome::Failed(None, "503".to_owned()),
        _ => Outcome::Delivered(String::new()),
    };
    let pages = runs(&Plan { answer, ..Plan::new(5, one_receiver()) }, |world| {
        world.run_to(10);
        let id = evidence(world);
        world.run_to(400);
        assert!(world.attempts < 30, "one sender tries, not five: {}", world.attempts);
        let found = world.deliveries[0].at;
        assert!(found < after(105 + 45), "the receiver is soon found again: {found}");
        id
    });
    assert!(once(&pages), "{pages:?}");
}

/// Returns the node that notifies when nothing goes wrong.
fn owner(seed: u64, plan: &Plan) -> usize {
    let mut world = World::new(seed, plan.clone());
    world.run_to(10);
    evidence(&mut world);
    world.run_to(60);
    world.deliveries[0].by
}

#[test]
fn the_next_node_notifies_if_the_first_dies() {
    let plan = Plan::new(5, one_receiver());
    for seed in 0..SEEDS {
        let owner = owner(seed, &plan);
        let mut world = World::new(seed, plan.clone());
        world.run_to(10);
        let id = evidence(&mut world);
        world.run_to(13);
        world.kill(owner);
        world.run_to(400);
        assert_eq!(world.pages(&id), 1, "seed {seed}");
        assert!(world.deliveries[0].at < after(30), "seed {seed}: {}", world.deliveries[0].at);
    }
}

#[test]
fn a_crash_between_sending_and_the_record_costs_one_more() {
    let plan = Plan { dies_after_sending: true, ..Plan::new(5, one_receiver()) };
    let pages = runs(&plan, |world| {
        world.run_to(10);
        let id = evidence(world);
        world.run_to(400);
        let keys: Vec<&Notice> = world.deliveries.iter().map(|delivery| &delivery.notice).collect();
        assert!(keys.iter().all(|notice| notice.id == keys[0].id), "a receiver can tell that it is the same");
        id
    });
    assert_eq!(pages.last(), Some(&2), "{pages:?}");
}

#[test]
fn evidence_on_one_side_notifies_once() {
    for sides in [[0, 0, 1, 1, 1], [0, 1, 1, 1, 1]] {
        let pages = runs(&Plan::new(5, one_receiver()), |world| {
            world.run_to(10);
            world.cut(&sides);
            world.run_to(30);
            let seen = case("brute-force", "web1", world.now, world.now);
            let id = seen.episode.id;
            world.see(0, seen);
            world.run_to(150);
            world.heal();
            world.run_to(400);
            id
        });
        assert!(once(&pages), "{pages:?}");
    }
}

#[test]
fn evidence_on_both_sides_notifies_at_most_once_per_side() {
    let pages = runs(&Plan::new(5, one_receiver()), |world| {
        world.run_to(10);
        world.cut(&[0, 0, 1, 1, 1]);
        world.run_to(30);
        let seen = case("brute-force", "web1", world.now, world.now);
        let id = seen.episode.id;
        world.see(1, seen.clone());
        world.see(3, seen);
        world.run_to(150);
        world.heal();
        world.run_to(400);
        let first = &world.deliveries[0].notice;
        assert!(world.deliveries.iter().all(|delivery| delivery.notice.id == first.id), "both sides make one id");
        id
    });
    assert_eq!((pages.first(), pages.last()), (Some(&2), Some(&2)), "{pages:?}");
}

#[test]
fn a_short_split_costs_nothing_where_the_smaller_side_holds() {
    let held = settings("receivers:\n  ops:\n    webhook: https://ops.example.org\ncut_off_wait:\n  high: 60s\n");
    let pages = runs(&Plan::new(5, held), |world| {
        world.run_to(10);
        world.cut(&[0, 0, 1, 1, 1]);
        world.run_to(30);
        let seen = case("brute-force", "web1", world.now, world.now);
        let id = seen.episode.id;
        world.see(1, seen.clone());
        world.see(3, seen);
        world.run_to(50);
        world.heal();
        world.run_to(400);
        id
    });
    assert!(once(&pages), "{pages:?}");
}

#[test]
fn every_isolated_node_notifies() {
    let pages = runs(&Plan::new(5, one_receiver()), |world| {
        world.run_to(10);
        world.cut(&[0, 1, 2, 3, 4]);
        world.run_to(30);
        let seen = case("brute-force", "web1", world.now, world.now);
        let id = seen.episode.id;
        (0..5).for_each(|place| world.see(place, seen.clone()));
        world.run_to(150);
        world.heal();
        world.run_to(400);
        id
    });
    assert_eq!((pages.first(), pages.last()), (Some(&5), Some(&5)), "{pages:?}");
}

#[test]
fn faults_at_any_time_cost_at_most_one_more_each() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, Plan::new(5, one_receiver()));
        world.run_to(10);
        let id = evidence(&mut world);
        let mut faults = 0;
        for step in 1..12 {
            world.run_to(10 + step * 3);
            let place = world.random.below(5);
            match world.random.below(6) {
                0 if faults < 3 => {
                    let side = world.random.below(4) + 1;
                    world.cut(&[0, 1, 2, 3, 4].map(|place| usize::from(place < side)));
                    faults += 1;
                }
                1 => world.heal(),
                2 if faults < 3 && world.nodes[place].machine.is_some() => {
                    world.kill(place);
                    faults += 1;
                }
                3 if world.nodes[place].machine.is_none() => world.start(place),
                _ => {}
            }
        }
        world.heal();
        (0..5).for_each(|place| {
            if world.nodes[place].machine.is_none() {
                world.start(place);
            }
        });
        world.run_to(600);
        let pages = world.pages(&id);
        assert!((1..=1 + faults).contains(&pages), "seed {seed}: {pages} times with {faults} faults");
    }
}

#[test]
fn a_silence_during_a_split_holds_where_it_is_known() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, Plan::new(5, one_receiver()));
        world.run_to(10);
        world.cut(&[0, 0, 1, 1, 1]);
        world.run_to(30);
        let tests = vec!["host=web1".parse().expect("a test")];
        world.act(0, ActionKind::Silence(Silence { tests, from: START, until: after(3_600), runs_workflows: false }));
        world.run_to(32);
        let seen = case("brute-force", "web1", world.now, world.now);
        world.see(1, seen.clone());
        world.see(3, seen.clone());
        world.run_to(60);
        assert!(world.deliveries.iter().all(|delivery| delivery.by >= 2), "seed {seed}: the silence is known there");
        assert_eq!(world.deliveries.len(), 1, "seed {seed}: doubt speaks on the other side");
        world.heal();
        world.run_to(700);
        assert_eq!(world.deliveries.len(), 1, "seed {seed}: the silence holds everywhere");
    }
}

#[test]
fn an_edge_that_returns_after_30_days_pages_no_one_and_revives_no_silence() {
    const DAY: i64 = 86_400;
    for seed in 0..20 {
        let mut world = World::new(seed, Plan::new(3, one_receiver()));
        let tests = vec!["host=web1".parse().expect("a test")];
        world.act(
            0,
            ActionKind::Silence(Silence {
                tests: tests.clone(),
                from: START,
                until: after(300 * DAY),
                runs_workflows: false,
            }),
        );
        world.run_to(10);
        world.cut(&[0, 0, 1]);
        let made = Silence { tests, from: START, until: after(300 * DAY), runs_workflows: false }.id(START);
        world.act(0, ActionKind::ExpireSilence(made));
        // The edge node detects something while isolated, and the silence applies to it too.
        let old = case("brute-force", "web1", after(20), after(20));
        world.run_to(20);
        world.see(2, old.clone());
        world.run_to(100);
        world.kill(2);
        world.rest_to(29 * DAY);
        world.heal();
        world.start(2);
        world.run_to(29 * DAY + 60);
        assert_eq!(world.deliveries.len(), 0, "seed {seed}: it is history");
        let now = world.now;
        for node in &world.nodes {
            let machine = node.machine.as_ref().expect("all live");
            assert!(!machine.memory().silences().get(&made).expect("it is known").is_active(now), "seed {seed}");
            let (incident, _) = machine.incident(&old.episode.id, now).expect("it is known");
            assert!(matches!(incident.state, State::Resolved(_)), "seed {seed}: {:?}", incident.state);
        }
        let id = evidence(&mut world);
        world.run_to(29 * DAY + 200);
        assert_eq!(world.pages(&id), 1, "seed {seed}: what happens now is notified, since the silence is over");
    }
}

#[test]
fn a_flapping_incident_notifies_once_per_interval() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, Plan::new(5, one_receiver()));
        world.run_to(10);
        let first = case("brute-force", "web1", world.now, world.now);
        let id = first.episode.id;
        world.see(0, first.clone());
        for round in 1..8 {
            world.run_to(10 + round * 30);
            world.act(1, ActionKind::Incident(id, Decision::Resolve));
            world.run_to(25 + round * 30);
            world.see(2, case("brute-force", "web1", first.episode.from, world.now));
        }
        world.run_to(300);
        assert_eq!(world.deliveries.len(), 1, "seed {seed}: {}", world.deliveries.len());
    }
}

#[test]
fn the_resolution_is_sent_once_and_in_the_same_thread() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, Plan::new(5, one_receiver()));
        world.run_to(10);
        let id = evidence(&mut world);
        world.run_to(60);
        world.act(3, ActionKind::Incident(id, Decision::Resolve));
        world.run_to(900);
        let [begin, end] = world.deliveries.as_slice() else { panic!("seed {seed}: {}", world.deliveries.len()) };
        assert_eq!((begin.notice.status, end.notice.status), (Status::Firing, Status::Resolved));
        assert_eq!(begin.notice.thread, end.notice.thread);
        assert_eq!(end.notice.acknowledged_by, ["ann"]);
    }
}

#[test]
fn each_channel_of_a_receiver_is_notified_separately() {
    let both =
        settings("receivers:\n  ops:\n    webhook: https://ops.example.org\n    slack: https://slack.example.org\n");
    let mut world = World::new(1, Plan::new(3, both));
    evidence(&mut world);
    world.run_to(60);
    let mut notified: Vec<&str> = world.deliveries.iter().map(|delivery| delivery.receiver.as_str()).collect();
    notified.sort_unstable();
    assert_eq!(notified, ["ops/slack", "ops/webhook"]);
}

#[test]
fn the_end_of_one_incident_of_a_group_is_told_while_the_other_goes_on() {
    let mut world = World::new(1, Plan::new(3, one_receiver()));
    let [first, second] = ["db1", "db2"].map(|host| case("disk", host, START, START));
    [&first, &second].into_iter().for_each(|case| world.see(0, case.clone()));
    world.run_to(60);
    for (case, until) in [(&first, 900), (&second, 1_800)] {
        world.act(1, ActionKind::Incident(case.episode.id, Decision::Resolve));
        world.run_to(until);
        let last = &world.deliveries.last().expect("something was sent").notice;
        assert_eq!(last.status, Status::Resolved);
        assert!(last.incidents.contains(&case.episode.id));
    }
    assert_eq!(world.deliveries.len(), 3);
}
