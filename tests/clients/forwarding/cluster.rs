//! Members that share a forwarder, and a node that forwards to itself.

use serde_json::json;
use vigil_tests::{Cluster, eventually};

use super::{expect_distinct, fails_with, first_row, forwarder, warns, write};

fn forwarding_to(url: &str) -> String {
    json!({"forwarders": {"out": {"to": "otlp", "url": url}}}).to_string()
}

#[test]
fn each_event_leaves_a_cluster_once_and_another_member_takes_over() {
    let mut targets = Cluster::start(1);
    let target = &mut targets.sites[0];
    let settings = forwarding_to(&target.node().url);
    let mut cluster = Cluster::with_settings(&[("a", ""), ("b", ""), ("c", "")]);
    let write_everywhere = |cluster: &Cluster, first: u64| {
        cluster.running().zip((first..).step_by(100)).for_each(|(site, first)| write(site, first..first + 100));
        cluster.wait_in_step();
    };

    // One member sends the events of all, but none from before it had the forwarder.
    write_everywhere(&cluster, 9_000);
    cluster.sites[0].write_settings(&settings);
    cluster.sites[0].wait_equal("idle", |site| forwarder(site, "out")["state"].take());
    write_everywhere(&cluster, 0);
    cluster.sites[0].wait_equal(300, |site| forwarder(site, "out")["sent"].take());

    // A member that gets the forwarder during an outage does not skip the backlog.
    target.kill();
    write_everywhere(&cluster, 300);
    cluster.sites[1].write_settings(&settings);
    cluster.sites[1].wait("it fails", |site| fails_with(site, "out", ""));
    for site in &cluster.sites[..2] {
        site.wait_equal(json!(["a", "b"]), |site| forwarder(site, "out")["members"].take());
    }
    target.start();
    write_everywhere(&cluster, 600);
    expect_distinct(target, "", 900);
    for site in &cluster.sites[..2] {
        site.wait_equal(0, |site| forwarder(site, "out")["lag_blocks"].take());
    }
    assert_eq!(target.client().count("*"), 900);

    target.kill();
    write_everywhere(&cluster, 900);
    cluster.sites[0].kill();
    target.start();
    write_everywhere(&cluster, 1_200);
    expect_distinct(target, "", 1_400);
    assert_eq!(target.client().count("n:<300"), 300);
}

#[test]
fn members_with_different_targets_each_send_everything_and_warn() {
    let targets = [Cluster::start(1), Cluster::start(1)];
    let [first, second] = targets.each_ref().map(|target| forwarding_to(&target.sites[0].node().url));
    let cluster = Cluster::with_settings(&[("a", &first), ("b", &second)]);
    cluster.sites[0].wait("it warns", |site| warns(site, "another filter or target on b"));
    cluster.sites[1].wait("it warns", |site| warns(site, "another filter or target on a"));
    write(&cluster.sites[0], 0..5);
    write(&cluster.sites[1], 5..10);
    targets.iter().for_each(|target| expect_distinct(&target.sites[0], "", 10));
}

#[test]
fn a_loop_ends_but_a_sender_cannot_pretend_one() {
    let cluster = Cluster::with_settings(&[("a", "")]);
    let site = &cluster.sites[0];
    site.write_settings(&forwarding_to(&site.node().url));
    site.wait_equal("idle", |site| forwarder(site, "out")["state"].take());
    write(site, 0..5);
    site.wait_equal(5, |site| forwarder(site, "out")["looped"].take());
    site.wait_equal([15, 5], |site| ["*", "vigil.via:loop"].map(|filter| site.client().count(filter)));

    let forwarded = eventually("the event is stored", || first_row(site, "vigil.via:* NOT vigil.via:loop"));
    site.client().ingest(&json!({"message": "intrusion", "vigil.via": forwarded["vigil.via"]}).to_string());
    eventually("the event is stored", || first_row(site, "intrusion source:=otlp"));
}
