//! Failures of other response systems, each named after its report.

use vigil_actions::protocol::{Call, EndCause, Protected, Protection, Reply};

use crate::rig::{Rig, request, settings, signed};

#[test]
fn wazuh_9370_every_blocked_address_is_lifted_at_its_own_time() {
    let mut rig = Rig::new(settings("automatic", ""));
    for address in ["192.0.2.1", "192.0.2.2", "192.0.2.3"] {
        rig.wait(10);
        rig.act(address, &format!("block {address}"), "");
    }
    rig.machine().reboot(30_000);
    rig.restart();
    for left in ["192.0.2.1 192.0.2.2 192.0.2.3", "192.0.2.2 192.0.2.3", "192.0.2.3", ""] {
        assert_eq!(rig.in_force(), left);
        rig.wait(10);
    }
}

#[test]
fn crowdsec_3090_loopback_and_peers_are_never_blocked() {
    let mut rig = Rig::new(settings("automatic", ""));
    for target in ["127.0.0.1", "127.8.0.0/16", "::1", "::ffff:7f00:1", "::ffff:0:0/96", "0.0.0.0/0", "::/0"] {
        assert!(rig.act("a", &format!("block {target}"), "abc").ends_with("a loopback address"), "{target}");
    }
    let plan = rig.plan(request("a", "block 192.0.2.0/24", 60)).unwrap();
    rig.context.protected.push(Protected { network: "192.0.2.9".parse().unwrap(), reason: Protection::Peer });
    assert_eq!(rig.submit(&plan, "abc"), "Protected");
}

#[test]
fn crowdsec_3547_a_new_allowlist_entry_lifts_the_block_for_good() {
    let mut rig = Rig::new(settings("automatic", ""));
    rig.act("a", "block 192.0.2.0/24", "");
    rig.act("b", "block 198.51.100.1", "");
    rig.executor.reconfigure(settings("automatic", "never_block: 192.0.2.7"));
    assert_eq!(rig.in_force(), "198.51.100.1");
    assert_eq!(rig.act("c", "block 192.0.2.7", "ab"), "192.0.2.7 cannot be blocked: it is on the allowlist");
    rig.restart();
    assert_eq!(rig.act("a", "block 192.0.2.0/24", ""), "reverted");
}

#[test]
fn crowdsec_2457_what_a_person_lifted_does_not_return_automatically() {
    let mut rig = Rig::new(settings("automatic", ""));
    rig.act("a", "block 192.0.2.7", "");
    rig.revert(&["a"], EndCause::Manual);
    rig.restart();
    assert_eq!(rig.act("b", "block 192.0.2.7", ""), "RecentlyReverted");
    rig.wait(3_600);
    assert_eq!(rig.act("b", "block 192.0.2.7", ""), "active");
}

#[test]
fn st2_6010_an_action_that_is_delivered_twice_runs_once() {
    let mut rig = Rig::new(settings("approve", ""));
    let plan = rig.plan(request("a", "restart web", 60)).unwrap();
    rig.submit_all(vec![signed(&plan, "ab"), signed(&plan, "bc")]);
    rig.wait(1);
    rig.restart();
    assert_eq!(rig.submit(&plan, "ab"), "done");
    assert_eq!(rig.machine().started, ["a"]);
}

#[test]
fn st2_4716_a_dead_executor_leaves_nothing_running() {
    let mut rig = Rig::new(settings("automatic", ""));
    assert_eq!(rig.act("a", "restart web", ""), "applying");
    rig.restart();
    assert_eq!(rig.act("a", "restart web", ""), "interrupted");
}

#[test]
fn no_approvers_means_nobody() {
    let mut settings = settings("automatic", "rate_limit: {actions: 0}");
    settings.approvals.approvers.clear();
    assert_eq!(Rig::new(settings).act("a", "block 192.0.2.7", "abc"), "RateLimit");
}

#[test]
fn a_domain_that_the_resolver_was_not_asked_for_says_so_until_it_is() {
    let mut rig = Rig::new(settings("automatic", ""));
    let mut submissions = Vec::new();
    for name in ["a", "b", "c", "d", "e"] {
        let plan = rig.plan(request(name, &format!("block_domain {name}.example"), 60)).unwrap();
        submissions.push(signed(&plan, ""));
    }
    assert_eq!(rig.submit_all(submissions), ["active"; 5]);
    let unverified = |rig: &mut Rig| {
        let Reply::Receipts(receipts) = rig.call(Call::List { after: 0 }) else { panic!("the call was refused") };
        receipts.iter().filter(|receipt| receipt.detail.contains("not verified yet")).count()
    };
    assert_eq!(unverified(&mut rig), 1);
    rig.wait(20);
    assert_eq!(unverified(&mut rig), 0);
}
