//! Blocks and isolation, judged by real connections from a second host.

use std::net::TcpListener;

use vigil_actions::protocol::{EndCause, State};
use vigil_tests::eventually;
use vigil_tests::executor::{ExecutorProcess, request};
use vigil_tests::namespaces::{Neighbour, enter, shell};

use super::{act, assert_has, describe, roll_back};

const SETTINGS: &str = "actions: {block: {level: automatic}, isolate: {level: automatic}}";

#[test]
fn overlapping_blocks_end_independently() {
    if !enter() {
        return;
    }
    let neighbour = Neighbour::new();
    let _service = TcpListener::bind("[::]:22").unwrap();
    let executor = ExecutorProcess::start(SETTINGS);
    assert_eq!(act(&executor, "network", "block 192.0.2.5/30"), "active");
    assert!(!neighbour.connects("192.0.2.7", 22));
    eventually("another address connects", || neighbour.connects("192.0.2.8", 22));

    let twice =
        vec![request("long", "block 192.0.2.7", Some(600_000)), request("mapped", "block ::ffff:192.0.2.7", None)];
    assert_eq!(describe(executor.act(twice)), "active, active");
    assert_has(shell("nft list ruleset"), "192.0.2.7 timeout 6d");
    assert_eq!(roll_back(&executor, "network"), "reverted");
    assert_eq!(roll_back(&executor, "long"), "reverted still in force through the action mapped");
    assert!(!shell("nft list ruleset").contains("timeout 6d"));
    assert!(!neighbour.connects("192.0.2.7", 22));
    assert_eq!(roll_back(&executor, "mapped"), "reverted");
    eventually("the last block has ended", || neighbour.connects("192.0.2.7", 22));

    for network in ["2001:DB8:0::7", "2001:db8::4/126"] {
        assert_eq!(act(&executor, network, &format!("block {network}")), "active");
        assert!(!neighbour.connects("2001:db8::7", 22));
        assert_eq!(roll_back(&executor, network), "reverted");
        eventually("the block has ended", || neighbour.connects("2001:db8::7", 22));
    }
}

#[test]
fn the_kernel_ends_actions_without_the_executor_which_restores_the_others() {
    if !enter() {
        return;
    }
    let neighbour = Neighbour::new();
    let _service = TcpListener::bind("[::]:22").unwrap();
    let mut executor = ExecutorProcess::start(SETTINGS);
    assert_eq!(act(&executor, "long", "block 192.0.2.8"), "active");
    let short = vec![request("short", "block 192.0.2.7", Some(1)), request("all", "isolate", Some(1))];
    assert_eq!(describe(executor.act(short)), "active, active");
    executor.kill();
    eventually("the kernel ends the short actions", || neighbour.connects("192.0.2.7", 22));
    assert!(!neighbour.connects("192.0.2.8", 22));

    // The first is what a reboot does. The second removes only the rules.
    for loss in ["nft flush ruleset", "nft flush table inet vigil"] {
        executor.kill();
        shell(loss);
        executor.restart();
        assert!(!neighbour.connects("192.0.2.8", 22));
    }
    eventually("the executor knows that it has expired", || {
        executor.receipt("short").state == State::Reverted(EndCause::Expired)
    });
    eventually("it is not restored", || neighbour.connects("192.0.2.7", 22));
}

#[test]
fn isolation_keeps_vigil_and_the_allowlist_reachable() {
    if !enter() {
        return;
    }
    let neighbour = Neighbour::new();
    let _services = ["[::]:22", "[::]:8080"].map(|address| TcpListener::bind(address).unwrap());
    shell("echo 'nameserver 192.0.2.7' >/etc/resolv.conf");
    let executor = ExecutorProcess::start(SETTINGS);
    let plan = executor.plan(vec![request("a", "isolate", None)]).unwrap().remove(0);
    let call = serde_json::json!({"execute": {
        "submissions": [{"plan": plan, "approvals": []}],
        "context": {"protected": [{"network": "192.0.2.7", "reason": "peer"}, {"network": "::/0", "reason": "allowlist"}]},
    }});
    assert_has(format!("{:?}", executor.call(&serde_json::from_value(call).unwrap())), "state: Active");

    shell("ip neighbour flush all");
    for from in ["192.0.2.7", "2001:db8::7"] {
        eventually("the protected address reaches Vigil", || neighbour.connects(from, 8080));
        assert!(!neighbour.connects(from, 22));
    }
    let sends = |from, to| std::net::UdpSocket::bind(from).unwrap().send_to(b"", to).is_ok();
    assert!(sends("0.0.0.0:7701", "192.0.2.8:9") && sends("0.0.0.0:0", "192.0.2.7:9"));
    assert!(!sends("0.0.0.0:0", "192.0.2.8:7701"));
    let from_kept_port = "import socket; socket.create_connection(('192.0.2.8', 9), 0.5, ('', 7702))";
    assert_has(shell(&format!("! python3 -Sc \"{from_kept_port}\" 2>&1")), "timed out");

    executor.configure(&format!("never_block: 192.0.2.8\n{SETTINGS}"));
    eventually("the allowlist is read again", || neighbour.connects("192.0.2.8", 22));
    assert_has(executor.command("revert isolate").unwrap(), "reverted");
    eventually("the isolation has ended", || neighbour.connects("192.0.2.7", 22));
}

#[test]
fn the_executor_finds_what_the_host_needs_without_the_node() {
    if !enter() {
        return;
    }
    let _neighbour = Neighbour::new();
    shell(
        "ip route add default nexthop via 192.0.2.253 nexthop via 192.0.2.254
        ip route add default via 2001:db8::fe table 7
        mkdir -p /run/systemd/resolve /run/systemd/sessions
        echo 'nameserver fe80::53%near' >/etc/resolv.conf
        echo 'nameserver 198.51.100.53' >/run/systemd/resolve/resolv.conf
        echo REMOTE_HOST=203.0.113.5 >/run/systemd/sessions/1
        mkfifo /run/systemd/sessions/1.ref",
    );
    let executor = ExecutorProcess::start(SETTINGS);
    for (target, reason) in [
        ("192.0.2.1", "own address"),
        ("::ffff:192.0.2.254", "gateway"),
        ("2001:db8::fe", "gateway"),
        ("fe80::53", "DNS server"),
        ("198.51.100.0/24", "contains 198.51.100.53, which is this host's DNS server"),
        ("203.0.113.5", "administrator"),
    ] {
        assert_has(act(&executor, target, &format!("block {target}")), reason);
    }
    assert_eq!(shell("nft list ruleset"), "");
}

#[test]
fn only_the_logins_of_administrators_protect_an_address() {
    if !enter() {
        return;
    }
    shell(
        r"groupadd sudo; useradd -Ml -G sudo ada; useradd -Ml guest
        mkdir -p /run/systemd/sessions; cd /run/systemd/sessions
        printf 'USER=root\nREMOTE_HOST=203.0.113.1' >1
        printf 'USER=ada\nREMOTE_HOST=203.0.113.2' >2
        printf 'USER=guest\nREMOTE_HOST=203.0.113.3' >3",
    );
    let executor = ExecutorProcess::start(SETTINGS);
    let is_protected = |n: u8| executor.plan(vec![request("a", &format!("block 203.0.113.{n}"), None)]).is_err();
    assert_eq!([1, 2, 3].map(is_protected), [true, true, false]);
    executor.configure(&format!("administrators: [guest]\n{SETTINGS}"));
    assert_eq!([1, 2, 3].map(is_protected), [false, false, true]);
}
