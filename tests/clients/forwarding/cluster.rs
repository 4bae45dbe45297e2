//! Members that share a forwarder, and a node that forwards to itself.

use serde_json::json;
use vigil_tests::Cluster;

use super::{expect_distinct, wait_error, wait_status, wait_warning, write};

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
    target.start();
    write_everywhere(&cluster, 600);
    expect_distinct(target, "", 900);
    for site in &cluster.sites[..2] {
        // If the outage was long, one of them has left its turn to the other.
        wait_status(site, "out", |it| it["lag_blocks"] == 0 && it["sent"] != 0 && it["members"] == json!(["a", "b"]));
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
fn an_event_that_comes_back_is_not_sent_again() {
    let cluster = Cluster::with_settings(&[("a", "")]);
    let site = &cluster.sites[0];
    site.write_settings(&forwarding_to(&site.node().url));
    wait_status(site, "out", |status| status["state"] == "idle");
    write(site, 0..5);
    wait_status(site, "out", |status| status["looped"] == 5);
    assert_eq!(site.client().count("*"), 10);
}
