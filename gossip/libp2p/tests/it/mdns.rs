//! Tests discovery by multicast DNS, in a network namespace so that no packet reaches a real network.
#![cfg(target_os = "linux")]

use std::collections::BTreeMap;
use std::process::Command;

use vigil_gossip_libp2p::{Discovery, TransportConfig};

use crate::support::{config, start};

/// Set for the copy of the test that runs inside the namespace.
const INSIDE: &str = "VIGIL_TEST_IN_NAMESPACE";
/// mDNS ignores loopback, so the namespace gets an interface that leads nowhere.
const NETWORK: &str = "ip link set lo up && ip link add lan type veth peer name end && ip link set end up \
                       && ip address add 192.0.2.1/24 dev lan && ip link set lan up && ip route add default dev lan";

fn in_namespace(script: &str) -> Command {
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--net", "sh", "-c", &format!("PATH=$PATH:/usr/sbin; {NETWORK} && {script}")]);
    command
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_without_addresses_find_each_other() {
    if std::env::var_os(INSIDE).is_none() {
        return run_in_namespace("mdns::members_without_addresses_find_each_other");
    }
    let listen = "0.0.0.0:0".parse().expect("an address");
    let discovery = Discovery { mdns: true, ..Discovery::default() };
    let mut a = start(TransportConfig { listen, discovery, ..config(1) }).await;
    let b = start(TransportConfig { listen, discovery, ..config(2) }).await;
    a.transport.set_members(BTreeMap::from([(b.id(), vec![])]));
    b.transport.set_members(BTreeMap::from([(a.id(), vec![])]));
    let link = a.connected().await;
    assert_eq!(link.peer, b.id());
    assert!(link.path.starts_with("192.0.2.1:"), "{}", link.path);
}

#[allow(clippy::print_stderr, reason = "a skipped test must say so")]
fn run_in_namespace(test: &str) {
    if !in_namespace("true").output().is_ok_and(|output| output.status.success()) {
        return eprintln!("skipped: this needs `ip`, and permission to create a network namespace with `unshare`");
    }
    let this = std::env::current_exe().expect("the test program has a path");
    let output = in_namespace(r#"exec "$0" --exact "$1""#).arg(this).arg(test).env(INSIDE, "1").output();
    let printed = String::from_utf8_lossy(&output.expect("it ran before").stdout).into_owned();
    assert!(printed.contains("1 passed"), "{printed}");
}
