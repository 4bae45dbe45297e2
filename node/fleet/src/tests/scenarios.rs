//! Particular rollouts, and invalid documents.

use super::model::{Cluster, DOCUMENT, Kind, Presence, RETENTION_DELAY_S, id};
use crate::{Description, Document, Fact, Group, Outcome};

#[test]
fn a_returning_node_applies_only_the_latest_version_that_works() {
    let mut cluster = Cluster::new(&[Kind::Full; 2]);
    cluster.set(1, Presence::Stopped);
    cluster.sites[2].failing.insert(3);
    let rollouts = [1, 2, 3].map(|number| {
        let rollout = cluster.activate(number);
        cluster.run(30);
        rollout
    });
    cluster.set(1, Presence::Online);
    cluster.run(30);
    assert_eq!(cluster.running(1), Some(2));
    assert_eq!(cluster.sites[1].attempts.len(), 1);
    assert_eq!(cluster.written.before_latest(DOCUMENT).unwrap().id, rollouts[1].id);
}

#[test]
fn a_crash_during_the_trial_rejects_the_version() {
    let mut cluster = Cluster::new(&[Kind::Full; 2]);
    let rollout = cluster.activate(1).id;
    cluster.report(1, Fact::Trying { rollout });
    cluster.run(60);
    assert!(cluster.reached_by(1).is_empty());

    cluster.activate(1);
    cluster.run(5);
    assert_eq!(cluster.reached_by(1), [1, 2], "a new activation is a new trial");
}

#[test]
fn the_named_node_is_first_and_one_with_overrides_is_last() {
    let mut cluster = Cluster::new(&[Kind::Full, Kind::Full, Kind::Restricted, Kind::Full]);
    let overrides = ["retention.logs".to_owned()].into();
    cluster.report(1, Fact::Description(Description { overrides, ..Description::default() }));
    let version = cluster.activate_for(1, "all\nfirst: shop-4").version.unwrap();
    let order: Vec<&str> = cluster.written.candidates(&version).iter().map(|it| it.name.as_str()).collect();
    assert_eq!(order, ["shop-4", "hq", "shop-2", "shop-1", "shop-3"]);
}

#[test]
fn a_restricted_member_cannot_decide_ahead_of_its_turn() {
    let mut cluster = Cluster::new(&[Kind::Restricted; 3]);
    cluster.sites[1].failing.insert(1);
    let rollout = cluster.activate(1).id;
    cluster.report(3, Fact::Tried { document: DOCUMENT.to_owned(), rollout, outcome: Outcome::Applied });
    cluster.run(10);
    assert_eq!(cluster.running(2), None);
}

#[test]
fn a_node_leaves_a_group_only_for_a_version_that_works() {
    let mut cluster = Cluster::new(&[Kind::Full, Kind::Full, Kind::Restricted]);
    cluster.sites[1].failing.insert(2);
    let expectations = [
        (1, "all", [Some(1), Some(1), Some(1)]),
        (2, "{names: shop-1}", [Some(1), Some(1), Some(1)]),
        (3, "{labels: {region: mistyped}}", [Some(1), Some(1), Some(1)]),
        (4, "{names: shop-1}", [Some(4), None, None]),
        (5, "{roles: restricted}", [None, None, Some(5)]),
    ];
    for (number, nodes, running) in expectations {
        cluster.activate_for(number, nodes);
        cluster.run(30);
        assert_eq!([1, 2, 3].map(|shop| cluster.running(shop)), running, "{nodes}");
    }
}

#[test]
fn leaving_for_a_rejected_version_does_not_end_the_keep_rules() {
    let mut cluster = Cluster::new(&[Kind::Restricted]);
    cluster.sites[1].failing.insert(2);
    for (number, nodes) in [(1, "all"), (2, "{roles: restricted}")] {
        cluster.activate_for(number, nodes);
        cluster.run(2 * RETENTION_DELAY_S);
    }
    assert_eq!(cluster.running(0), None);
    assert!(cluster.written.members[&id(0)].reports.settled.contains_key(DOCUMENT));
}

#[test]
fn shops_without_links_to_each_other_try_one_at_a_time() {
    let mut cluster = Cluster::new(&[Kind::Restricted; 9]);
    cluster.is_star = true;
    (1..=6).for_each(|shop| cluster.set(shop, Presence::Stopped));
    cluster.sites[7].failing.insert(1);
    cluster.activate(1);
    cluster.run(30);
    assert_eq!(cluster.reached_by(1), [7]);
}

#[test]
fn a_late_failure_does_not_reject_what_restricted_members_run() {
    let mut cluster = Cluster::new(&[Kind::Restricted; 4]);
    [1, 4].into_iter().for_each(|shop| cluster.set(shop, Presence::Stopped));
    let rollout = cluster.activate(1).id;
    cluster.run(30);
    cluster.report(1, Fact::Tried { document: DOCUMENT.to_owned(), rollout, outcome: Outcome::failed("late") });
    [1, 4].into_iter().for_each(|shop| cluster.set(shop, Presence::Online));
    cluster.run(30);
    assert_eq!(cluster.running(4), Some(1));
}

#[test]
fn an_invalid_group_includes_nobody() {
    for nodes in ["", "{}", "shop-1", "{names: []}", "{names: a*b}", "{roles: admin}", "{names: a, label: {b: c}}"] {
        let document = Document::read(&format!("nodes: {nodes}"));
        assert!(matches!(document.group, Group::Nobody) && !document.faults.is_empty(), "{nodes}");
    }
}
