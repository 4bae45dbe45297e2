//! Tests nodes on hosts without a default route, or whose clock is set while they run.

use std::time::Duration;

use vigil_tests::{Cluster, Site, TestClock, eventually, namespaces};

#[test]
fn a_node_that_listens_everywhere_advertises_its_host_even_without_a_default_route() {
    if !namespaces::enter() {
        return;
    }
    namespaces::shell(
        "ip link add near type veth peer name far
        ip address add 10.77.0.11/24 dev near
        ip link set near up
        ip link set far up",
    );
    eventually("the link is up", || namespaces::shell("ip link show near").contains("state UP"));
    let mut cluster = Cluster::apart(2, &[]);
    let site = &mut cluster.sites[0];
    site.stop();
    site.listen_at("0.0.0.0:7701");
    site.start();
    let ticket = site.invite();
    let joiner = &cluster.sites[1];
    joiner.join_by(&ticket);
    let inviter = |site: &Site| site.peer("site-a").unwrap_or_default().to_string();
    joiner.wait_for("it knows the address", inviter, |peer| peer.contains("10.77.0.11:7701"));
}

#[test]
fn doctor_sees_that_the_clock_was_set_after_the_start() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("a", "")]);
    clock.advance(Duration::from_secs(3_600));
    assert_eq!(cluster.sites[0].doctor("clock")["verdict"], "warning");
}
