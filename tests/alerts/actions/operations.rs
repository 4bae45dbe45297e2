//! Plans, guard rails, rollbacks, erasure and the stop.

use serde_json::json;
use vigil_actions::SecretKey;
use vigil_tests::executor::ExecutorProcess;
use vigil_tests::namespaces::{self, shell};
use vigil_tests::{Cluster, eventually, unsettled};

use super::{HOST, OFFICE, Scene, vigil};
use crate::get;

#[test]
fn plans_change_nothing_and_refusals_name_their_reason() {
    if !namespaces::enter() {
        return;
    }
    let mut scene =
        Scene::start("actions: {block: {level: automatic}}", json!({"web": {"trusted_proxies": ["127.0.0.1"]}}));
    scene.act(HOST, "plan block 192.0.2.7 --for 2h").ends(0, "This is reverted after 2h.");
    scene.act(OFFICE, "plan block 192.0.2.7 --node web-1").ends(0, "Mode       automatic");
    scene.act(OFFICE, "plan block 192.0.2.7").ends(0, "no executor answers at /run/no-executor");
    scene.act(OFFICE, "plan block 127.0.0.1").ends(1, "loopback");
    scene.act(HOST, "request block 192.0.2.7 nonsense").ends(2, "nonsense");
    scene.act(HOST, "request isolate").ends(1, "`isolate` is off");
    vigil("act key new ana.key").ends(2, "exists");

    let ticket = scene.cluster.sites[HOST].invite();
    let branch = scene.cluster.add("branch", &[]);
    branch.advertise("192.0.2.50:7701");
    branch.start();
    {
        let _unsettled = unsettled("no member reaches the branch at that address");
        branch.join_by(&ticket);
    }
    scene.cluster.sites[HOST].wait("the peer is protected", |_| scene.act(HOST, "plan block 192.0.2.50").code == 1);
    scene.act(HOST, "request block 192.0.2.48/28").ends(1, "a peer of this node");

    let office = &scene.cluster.sites[OFFICE];
    let secret = vigil(&format!("token create rita --role admin --url {}", office.node().url)).ends(0, "");
    let bearer = format!("Bearer {secret}");
    let headers = [("authorization", bearer.as_str()), ("x-forwarded-for", "192.0.2.8")];
    let own = json!({"verb": "block", "target": "192.0.2.8", "node": "web-1"}).to_string();
    let answer = office.client().post("/v1/actions/plan", &headers, own.as_bytes()).expect("an answer").json();
    assert!(answer.to_string().contains("an administrator's own address"), "{answer}");
    assert_eq!(shell("nft list ruleset"), "");
}

#[test]
fn a_failed_step_is_rolled_back_and_an_erased_action_is_gone() {
    if !namespaces::enter() {
        return;
    }
    shell("echo 'denied: password=correct-horse-7' >/run/output");
    let allowed = "actions: {block: {level: automatic}, \
                   run: {level: automatic, programs: {fail: {command: [/bin/sh, -c, 'cat /run/output; false']}}}}";
    let scene = Scene::start(allowed, json!({}));
    let first = scene.act(OFFICE, "request block 192.0.2.7 --node web-1").ends(0, "active");
    let second =
        scene.act(OFFICE, &format!("request run fail --node web-1 --after {first}")).ends(1, "denied: password=");
    assert!(!scene.action(OFFICE, &second).to_string().contains("correct-horse"));
    eventually("it is reverted", || scene.action(OFFICE, &first)["state"] == "reverted");
    eventually("the block has ended", || scene.connects("192.0.2.7"));

    scene.act(HOST, "request block 192.0.2.8").ends(0, "active");
    let host = &scene.cluster.sites[HOST];
    host.node().wait_indexed();
    vigil(&format!("privacy erase --where action.target:=192.0.2.8 --reason asked --yes --url {}", host.node().url))
        .ends(0, "");
    for site in &scene.cluster.sites {
        site.wait("the action is erased", |site| {
            let listed = get(site, "/v1/actions").to_string();
            listed.contains("192.0.2.7") && !listed.contains("192.0.2.8")
        });
    }
    host.wait("it warns", |host| {
        get(host, "/v1/status")["warnings"].to_string().contains("the log lacks 1 of the actions")
    });

    scene.executor.configure("actions: [");
    scene.act(HOST, "request block 192.0.2.9 --retries 1").ends(1, "attempt 2 of 2 failed: the executor's file");
}

#[test]
fn a_member_that_is_cut_off_acts_until_it_hears_of_the_stop() {
    if !namespaces::enter() {
        return;
    }
    let mut scene = Scene::start("actions: {block: {level: automatic}}\nrate_limit: {actions: 1, per: 1h}", json!({}));
    scene.cluster.sites[HOST].stop();
    scene.act(OFFICE, "stop").ends(6, "Actions are stopped on: office\nNot reached: web-1");
    scene.cluster.sites[OFFICE].stop();

    scene.cluster.sites[HOST].start();
    let active = scene.act(HOST, "request block 192.0.2.7").ends(0, "active");
    let pending = scene.act(HOST, "request block 192.0.2.8").ends(0, "rate limit");

    scene.cluster.sites[OFFICE].start();
    eventually("it is cancelled", || scene.action(OFFICE, &pending)["state"] == "cancelled");
    scene.act(OFFICE, "stop").ends(0, "Actions are stopped on: office, web-1");
    scene.act(HOST, "request block 192.0.2.8").ends(1, "all actions are stopped");
    assert!(!scene.connects("192.0.2.7"));
    scene.act(OFFICE, &format!("revert {pending} {active}")).ends(1, "web-1: reverted");

    scene.act(HOST, "resume").ends(0, "Actions are allowed.");
    let denied = scene.act(HOST, "request block 192.0.2.8").ends(0, "awaiting approval");
    scene.act(HOST, &format!("deny {denied} -m customer")).ends(0, "denied (customer)");
}

#[test]
fn a_plan_names_the_ports_of_sources_and_an_erasure_says_that_it_names_people() {
    if !namespaces::enter() {
        return;
    }
    let ana = SecretKey::from_seed([1; 32]).public();
    let _executor = ExecutorProcess::start(&format!(
        "approvals: {{approvers: {{ana: '{ana}'}}}}\nactions: {{isolate: {{level: simulate}}}}"
    ));
    let cluster =
        Cluster::with_settings(&[("web-1", "sources: {router: {input: syslog, listen: 'udp://0.0.0.0:514'}}")]);
    let site = &cluster.sites[0];
    let run = |command: &str| vigil(&format!("{command} --url {}", site.node().url));
    run("act plan isolate").ends(0, " 514, ");
    run("act request isolate").ends(0, "simulated");

    let secret = run("token create boss --role admin").ends(0, "");
    std::fs::write("/run/token", secret).expect("written");
    let secret = run("token create auditor --role reader --class audit --token-file token").ends(0, "");
    std::fs::write("/run/auditor", secret).expect("written");
    run("query * --class audit --json --token-file token").ends(0, "action.data");
    let audited = run("query * --class audit --json --token-file auditor").ends(0, "action.request");
    assert!(!audited.contains("action.data"), "plans are not for those who see no logs: {audited}");
    run("user invite ana --role reader --token-file token").ends(0, "");
    run("user erase ana --yes --token-file token").ends(0, "stays in the plans of actions");
}
