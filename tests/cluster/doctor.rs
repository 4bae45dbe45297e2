//! Tests that `vigil doctor` tells a member that is not known yet from one that was removed.

use vigil_tests::{Cluster, run, unsettled};

#[test]
fn a_member_that_a_peer_does_not_know_yet_is_not_told_to_start_anew() {
    let mut cluster = Cluster::start(2);
    let has_address = |peer: serde_json::Value| peer["addresses"][0].is_string();
    cluster.sites[0].wait("it knows where the member is", |site| site.peer("site-b").is_some_and(has_address));
    cluster.sites[1].stop();
    cluster.add("site-c", &[]).start();
    let ticket = cluster.sites[0].invite();
    cluster.sites[2].join_by(&ticket);
    cluster.sites[2].wait("it knows the stopped member", |site| site.peer("site-b").is_some());
    cluster.wait_same_headers();
    cluster.sites[0].stop();
    let _unsettled = unsettled("the member cannot learn of the newcomer");
    cluster.sites[1].start();

    let newcomer = &cluster.sites[2];
    let is_refused =
        |peer: serde_json::Value| peer["reason"].as_str().is_some_and(|reason| reason.contains("admission"));
    newcomer.wait("the member refuses it", |site| site.peer("site-b").is_some_and(is_refused));
    let output = run(&["doctor", "--url", &newcomer.node().url]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(!text.contains("was removed") && !text.contains("empty data directory"), "{text}");
    assert!(text.contains("start a member that knows this node"), "{text}");
}
