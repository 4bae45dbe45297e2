//! The executor's file, journal and sockets, passkeys, and the operator's commands.

use std::io::BufRead;

use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::BASE64URL_NOPAD as BASE64;
use rcgen::{KeyPair, PublicKeyData, SigningKey};
use serde_json::json;
use vigil_actions::protocol::{Call, DEFAULT_SOCKET, Submission};
use vigil_actions::{Approval, Plan, SecretKey};
use vigil_tests::eventually;
use vigil_tests::executor::{CONFIG, ExecutorProcess, request};
use vigil_tests::namespaces::{enter, shell};

use super::{act, assert_has, describe, roll_back};

const SETTINGS: &str = "actions: {block: {level: automatic}}";

fn is_blocked(address: &str) -> bool {
    shell("nft list ruleset").contains(address)
}

#[test]
fn nothing_changes_below_the_level_approve() {
    if !enter() {
        return;
    }
    let executor = ExecutorProcess::start("");
    assert_has(act(&executor, "a", "block 192.0.2.7"), "`block` is off");
    assert_has(act(&executor, "a", "quarantine /etc/hosts"), "`quarantine` is off");
    executor
        .configure("actions: {block: {level: simulate}, isolate: {level: observe}, block_domain: {level: simulate}}");
    assert_eq!(act(&executor, "a", "block 192.0.2.7"), "Simulated");
    assert_eq!(act(&executor, "b", "block_domain bad.example"), "Simulated");
    assert_eq!(act(&executor, "c", "isolate"), "Observed");
    assert_has(executor.command("check").unwrap(), "block         simulate, for 1h, at most 168h");
    assert_eq!(shell("nft list ruleset; cat /etc/hosts"), "127.0.0.1 localhost");
}

#[test]
fn a_passkey_approves_one_plan_at_its_own_origin() {
    if !enter() {
        return;
    }
    let ana = SecretKey::from_seed([1; 32]);
    let ben = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let origin = "https://logs.example:8443";
    let executor = ExecutorProcess::start(&format!(
        "approvals: {{approvers: {{ana: '{}', ben: 'passkey:-7:aWQ:{}:{origin}'}}}}\nactions: {{block: {{level: approve}}}}",
        ana.public(),
        BASE64.encode(&ben.subject_public_key_info())
    ));
    let plans =
        executor.plan(vec![request("a", "block 192.0.2.7", None), request("b", "block 192.0.2.8", None)]).unwrap();
    let submit = |key: &KeyPair, signed: &Plan, origin: &str| {
        let client =
            json!({"type": "webauthn.get", "challenge": signed.digest().challenge(), "origin": origin}).to_string();
        let data = [digest(&SHA256, b"logs.example").as_ref(), &[1, 0, 0, 0, 0]].concat();
        let signature = key.sign(&[&data, digest(&SHA256, client.as_bytes()).as_ref()].concat()).unwrap();
        let credential = json!({"id": "aWQ", "response": {
            "clientDataJSON": BASE64.encode(client.as_bytes()),
            "authenticatorData": BASE64.encode(&data),
            "signature": BASE64.encode(&signature),
        }});
        let approvals = vec![ana.approve(&plans[0]), Approval::Passkey { credential }];
        describe(executor.execute(vec![Submission { plan: plans[0].clone(), approvals }]))
    };
    let only_ana = r#"NeedsApproval { cause: Level, approved_by: ["ana"] }"#;
    assert_eq!(submit(&KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(), &plans[0], origin), only_ana);
    assert_eq!(submit(&ben, &plans[1], origin), only_ana);
    assert_eq!(submit(&ben, &plans[0], "https://logs.example"), only_ana);
    assert_eq!(submit(&ben, &plans[0], origin), "active");
    assert_has(executor.command("list").unwrap(), "block 192.0.2.7, approved by ana, ben");
}

#[test]
fn the_operator_overrules_the_node_also_while_nothing_runs() {
    if !enter() {
        return;
    }
    let mut executor = ExecutorProcess::start(SETTINGS);
    assert_has(executor.command("run").unwrap_err(), "another executor");
    assert_eq!(act(&executor, "a", "block 192.0.2.7"), "active");
    executor.kill();
    executor.configure("actions: [");
    executor.command("stop").unwrap();
    assert_has(executor.command("revert 192.0.2.9").unwrap_err(), "is not the id of an action");
    assert_has(executor.command("revert --all").unwrap(), "reverted");

    executor.configure(SETTINGS);
    executor.restart();
    assert!(!is_blocked("192.0.2.7"));
    executor.call(&Call::Resume);
    assert_has(act(&executor, "b", "block 192.0.2.8"), "Stopped");
    executor.command("resume").unwrap();
    assert_eq!(act(&executor, "b", "block 192.0.2.8"), "active");
}

#[test]
fn a_file_that_is_wrong_or_open_to_others_allows_nothing() {
    if !enter() {
        return;
    }
    let settings = format!("socket_group: root\n{SETTINGS}");
    let executor = ExecutorProcess::start(&settings);
    assert_eq!(shell(&format!("stat -c %a {DEFAULT_SOCKET} {}/operator", executor.state().display())), "660\n700");
    assert_has(executor.send("hello").lines().next().unwrap().unwrap(), "does not understand");
    for path in [CONFIG, "/etc/vigil"] {
        shell(&format!("chmod g+w {path}"));
        assert_has(act(&executor, "a", "block 192.0.2.7"), &format!("{path} must be writable only by root"));
        executor.command("check").unwrap_err();
        shell(&format!("chmod g-w {path}"));
    }
    executor.configure(&format!("{settings}\nnever_blok: 192.0.2.7"));
    assert_has(act(&executor, "a", "block 192.0.2.7"), "executor.yaml:4:1: settings: unknown key `never_blok`");
    executor.configure(&settings);
    assert_eq!(act(&executor, "a", "block 192.0.2.7"), "active");
}

#[test]
fn a_torn_journal_is_harmless_and_a_damaged_one_voids_old_plans() {
    if !enter() {
        return;
    }
    let mut executor = ExecutorProcess::start(SETTINGS);
    let journal = executor.state().join("journal").display().to_string();
    assert_eq!(act(&executor, "a", "block 192.0.2.7"), "active");
    let plan = executor.plan(vec![request("lost", "block 192.0.2.8", None)]).unwrap().remove(0);
    let submissions = vec![Submission { plan, approvals: Vec::new() }];
    executor.kill();
    shell(&format!("printf '0123abcd [{{' >>{journal}"));
    executor.restart();
    assert_eq!(describe(executor.execute(submissions.clone())), "active");

    executor.kill();
    shell(&format!("sed -i s/lost/lust/ {journal}"));
    executor.restart();
    assert_has(act(&executor, "b", "block 192.0.2.9"), "Stopped");
    executor.command("resume").unwrap();
    executor.restart();
    assert_has(describe(executor.execute(submissions)), "another executor");
    assert_eq!(roll_back(&executor, "a"), "reverted");
    assert_eq!(act(&executor, "b", "block 192.0.2.9"), "active");
}

#[test]
fn without_a_writable_journal_actions_end_but_do_not_start() {
    if !enter() {
        return;
    }
    let executor = ExecutorProcess::start(SETTINGS);
    let state = executor.state().display().to_string();
    assert_eq!(act(&executor, "a", "block 192.0.2.7"), "active");
    shell(&format!(
        "mkdir /run/readonly; mount --bind -o ro {state} /run/readonly; mount --bind /run/readonly {state}"
    ));
    assert_has(act(&executor, "b", "block 192.0.2.8"), "failed nothing was done");
    assert_has(roll_back(&executor, "a"), "reverted (not saved yet");
    assert!(!is_blocked("192.0.2."));
    shell(&format!("umount --lazy {state}"));
    assert_eq!(act(&executor, "b", "block 192.0.2.8"), "active");
}

#[test]
fn a_start_that_fails_on_the_file_still_ends_overdue_actions() {
    if !enter() {
        return;
    }
    let mut executor = ExecutorProcess::start("actions: {block_domain: {level: automatic}}");
    let requests =
        vec![request("a", "block_domain short.example", Some(1)), request("b", "block_domain long.example", None)];
    assert_eq!(describe(executor.act(requests)), "active, active");
    executor.kill();
    executor.configure("actions: [");
    eventually("a failed start ends the overdue action", || {
        executor.command("run").is_err() && !shell("cat /etc/hosts").contains("short.example")
    });
    assert_has(shell("cat /etc/hosts"), "long.example");
}
