//! Tests of other causes of duplicate notifications: routes, aliases and nodes with missing data.

use vigil_model::{Epoch, LogId, Severity};
use vigil_respond::{Case, State};

use crate::scenarios::{once, pages_for_one, runs};
use crate::support::{after, case, node, one_receiver, proposed, record, settings};
use crate::world::{Plan, World};

/// Two routes lead to the pager, with either the same or different matchers.
#[test]
fn a_receiver_that_several_routes_lead_to_is_notified_once() {
    for inner in ["severity=high", "host=web1"] {
        let text = format!(
            "receivers:\n  pager:\n    webhook: https://pager.example.org\nroute:\n  routes:\n\
             \x20   - match: rule=brute-force\n      continue: true\n      routes: {{ match: severity=high, receiver: pager }}\n\
             \x20   - match: host=~\"web.*\"\n      routes: {{ match: {inner}, receiver: pager }}\n"
        );
        let pages = pages_for_one(&Plan::new(3, settings(&text)));
        assert!(once(&pages), "{inner}: {pages:?}");
    }
}

#[test]
fn nodes_that_are_all_behind_notify_once() {
    let pages = pages_for_one(&Plan { out_of_sync: true, ..Plan::new(3, one_receiver()) });
    assert!(once(&pages), "{pages:?}");
}

#[test]
fn late_evidence_that_renames_an_incident_does_not_page_again() {
    let pages = runs(&Plan::new(3, one_receiver()), |world| {
        world.run_to(30);
        let known = case("brute-force", "web1", after(20), after(20));
        let id = known.episode.id;
        world.see(0, known);
        world.run_to(100);
        let mut renamed = case("brute-force", "web1", after(5), after(20));
        renamed.episode.aliases = vec![id];
        assert_ne!(renamed.episode.id, id);
        (0..3).for_each(|place| world.see(place, renamed.clone()));
        world.run_to(900);
        assert_eq!(world.deliveries.len(), 1);
        id
    });
    assert!(once(&pages), "{pages:?}");
}

#[test]
fn a_fork_that_every_node_reports_is_one_incident() {
    let log = LogId { node: node(9), epoch: Epoch([1; 16]) };
    let report = |place: u8| Case::of_fork(&log, "site-a", after(i64::from(place)), record(place, 4));
    let mut world = World::new(1, Plan::new(1, one_receiver()));
    world.run_to(4);
    [2, 1, 3, 1].map(report).into_iter().for_each(|case| world.feed(0, proposed(case)));
    let all = world.notifier(0).incidents(after(5));
    assert_eq!(all.len(), 1);
    let episode = &all[0].case.episode;
    assert_eq!((episode.from, episode.to, episode.count), (after(1), after(3), 3));
    assert_eq!(episode.evidence, [1, 2, 3].map(|place| record(place, 4)));
    assert_eq!((&all[0].state, episode.severity), (&State::Open, Severity::Critical));
}
