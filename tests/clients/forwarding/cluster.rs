//! Members that share a forwarder, and a node that forwards to itself.

use serde_json::json;
use vigil_tests::Cluster;

use super::{expect_distinct, wait_error, wait_row, wait_status, wait_warning, write};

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
    wait_status(&cluster.sites[0], "out", |status| status["state"] == "idle");
    write_everywhere(&cluster, 0);
    wait_status(&cluster.sites[0], "out", |status| status["sent"] == 300);

    // A member that gets the forwarder during an outage does not skip the backlog.
    target.kill();
    write_everywhere(&cluster, 300);
    cluster.sites[1].write_settings(&settings);
    wait_error(&cluster.sites[1], "out", "");
    for site in &cluster.sites[..2] {
        wait_status(site, "out", |status| status["members"] == json!(["a", "b"]));
    }
    target.start();
    write_everywhere(&cluster, 600);
    expect_distinct(target, "", 900);
    for site in &cluster.sites[..2] {
        wait_status(site, "out", |status| status["lag_blocks"] == 0);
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
    wait_warning(&cluster.sites[0], "another filter or target on b");
    wait_warning(&cluster.sites[1], "another filter or target on a");
    write(&cluster.sites[0], 0..5);
    write(&cluster.sites[1], 5..10);
    targets.iter().for_each(|target| expect_distinct(&target.sites[0], "", 10));
}

#[test]
fn a_loop_ends_but_a_sender_cannot_pretend_one() {
    let cluster = Cluster::with_settings(&[("a", "")]);
    let site = &cluster.sites[0];
    site.write_settings(&forwarding_to(&site.node().url));
    wait_status(site, "out", |status| status["state"] == "idle");
    write(site, 0..5);
    wait_status(site, "out", |status| status["looped"] == 5);
    site.wait_equal([15, 5], |site| ["*", "vigil.via:loop"].map(|filter| site.client().count(filter)));

    let forwarded = wait_row(site, "vigil.via:* NOT vigil.via:loop");
    site.client().ingest(&json!({"message": "intrusion", "vigil.via": forwarded["vigil.via"]}).to_string());
    wait_row(site, "intrusion source:=otlp");
}
