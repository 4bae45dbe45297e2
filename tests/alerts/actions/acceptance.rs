//! From failed logins to a block that two people have approved, and to its end.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_actions::protocol::{Outcome, Submission};
use vigil_actions::{Approval, Plan, SecretKey};
use vigil_tests::namespaces::{self, shell};
use vigil_tests::{Receiver, eventually};

use super::{HOST, OFFICE, Scene};
use crate::get;

const GUESSER: &str = "192.0.2.7";
const BYSTANDER: &str = "192.0.2.8";

const RULE: &str = "title: Password guessing\nid: guessing\nlevel: high\nquery: '\"failed password\"'\n\
                    group-by: [client]\nwindow: 1h\nwhen: count >= 3\n";
const WORKFLOW: &str = "
name: Block guessers
conditions: ['rule:=guessing']
workflow:
  - ticket: {type: http, url: 'TRACKER', body: {title: '{{ title }}'}}
  - action: {verb: block, target: '{{ labels.client }}', for: 1h, level: automatic}
";

/// Lets the host see failed logins, and returns the id of the action that follows.
fn guess_passwords(level: &str, tracker: &Receiver) -> (Scene, String) {
    let settings = json!({"alerts": {"secrets": {"tracker": {"value": "for-the-mock", "hosts": ["127.0.0.1"]}}}});
    let scene = Scene::start(&format!("actions: {{block: {{level: {level}}}}}"), settings);
    let [host, office] = &scene.cluster.sites[..] else { unreachable!("there are two sites") };
    host.put(
        "/v1/documents/workflows/guessers",
        &json!({"text": WORKFLOW.replace("TRACKER", &tracker.url), "activate": true}),
    );
    let (status, answer) = host.post("/v1/rules", &json!({"rules": [{"text": RULE}], "activate": true}).to_string());
    assert_eq!(status, 200, "{answer}");
    office.wait("the rule is in force", |office| office.rule_set() == host.rule_set());

    let line = json!({"client": GUESSER, "message": "Failed password for root"}).to_string() + "\n";
    host.client().ingest(&line.repeat(3));
    let id = eventually("an action is requested", || {
        get(office, "/v1/actions")["actions"][0]["id"].as_str().map(str::to_owned)
    });
    (scene, id)
}

#[test]
fn failed_logins_lead_to_one_ticket_and_a_block_that_two_people_approve() {
    if !namespaces::enter() {
        return;
    }
    let tracker = Receiver::start();
    let (mut scene, id) = guess_passwords("approve", &tracker);
    eventually("it is awaiting approval", || scene.action(OFFICE, &id)["state"] == "awaiting_approval");
    fabricated_approvals_achieve_nothing(&scene, &id);

    scene.approve(OFFICE, &id, "ana").ends(0, "1 of 2 approvals");
    scene.approve(HOST, &id, "ana").ends(1, "already approved");
    eventually("the guesser connects", || scene.connects(GUESSER));
    scene.approve(OFFICE, &id, "ben").ends(0, "block 192.0.2.7 for 1h on web-1: active");
    assert!(!scene.connects(GUESSER));
    eventually("the bystander connects", || scene.connects(BYSTANDER));

    // A second block is short enough to wait for, and ends while both programs are dead.
    let short = scene.act(HOST, &format!("request block {BYSTANDER} --for 5s")).ends(0, "awaiting approval");
    scene.approve(HOST, &short, "rita").ends(1, "who requested an action cannot approve it");
    scene.approve(HOST, &short, "ana").ends(0, "1 of 2");
    let approved = Instant::now();
    scene.approve(HOST, &short, "ben").ends(0, "");
    scene.kill_both();
    assert!(!scene.connects(GUESSER));
    eventually("the bystander connects", || scene.connects(BYSTANDER));
    assert!(approved.elapsed() >= Duration::from_millis(4_900), "the block ended early");

    scene.restart_both();
    eventually("it is expired", || scene.action(OFFICE, &short)["state"] == "expired");
    assert!(!scene.connects(GUESSER));
    scene.act(OFFICE, &format!("revert {id}")).ends(0, "reverted");
    eventually("the guesser connects", || scene.connects(GUESSER));

    assert_eq!(tracker.got(), [json!({"title": "Password guessing"})]);
    everything_is_on_record(&scene, &id);
}

/// The member knows the plan and the approvers' public keys, and can speak to the executor, but has no person's key.
fn fabricated_approvals_achieve_nothing(scene: &Scene, id: &str) {
    let action = scene.action(OFFICE, id);
    let plan: Plan = serde_json::from_str(action["plan"].as_str().expect("a text")).expect("a plan");
    let mut approvals = Vec::new();
    for (seed, name) in [(1, "ana"), (2, "ben")] {
        let own = SecretKey::from_seed([seed; 32]).approve(&plan);
        let Approval::Key { signature, .. } = own.clone() else { unreachable!("it is from a key file") };
        let key = action["keys"][name][0].as_str().expect("a key").to_owned();
        approvals.extend([own, Approval::Key { key, signature }]);
    }
    for approval in &approvals {
        let body = json!({"decision": "approve", "signature": approval}).to_string();
        assert_eq!(scene.cluster.sites[OFFICE].post(&format!("/v1/actions/{id}"), &body).0, 409);
    }
    let outcomes = scene.executor.execute(vec![Submission { plan, approvals }]);
    assert!(matches!(&outcomes[..], [Outcome::NeedsApproval { approved_by, .. }] if approved_by.is_empty()));
    assert_eq!(shell("nft list ruleset"), "");
}

fn everything_is_on_record(scene: &Scene, id: &str) {
    let office = &scene.cluster.sites[OFFICE];
    let incident = scene.action(OFFICE, id)["incident"].take();
    let story = get(office, &format!("/v1/incidents/{}", incident.as_str().expect("an id")));
    assert!(story["timeline"].to_string().contains("active on web-1, approved by ana and ben"), "{story}");

    let count = |name: &str, outcome: &str| -> Value {
        let query = format!(
            "action.id:=\"{id}\" event.action:=\"action.{name}\" event.outcome:={outcome} | stats count() as n"
        );
        let answer = office.client().get("/v1/query", &[("class", "audit"), ("q", &query)]).expect("an answer");
        answer.json()["rows"][0]["n"].take()
    };
    for (name, expected) in [("request", 1), ("plan", 1), ("approve", 2), ("active", 1), ("revert", 1), ("reverted", 1)]
    {
        office.wait(name, |_| count(name, "success") == expected);
    }
    office.wait("the refused approvals are audited", |_| count("approve", "failure") == 5);
}

#[test]
fn in_simulate_nothing_on_the_host_changes() {
    if !namespaces::enter() {
        return;
    }
    let (scene, id) = guess_passwords("simulate", &Receiver::start());
    eventually("it is simulated", || scene.action(OFFICE, &id)["state"] == "simulated");
    scene.approve(OFFICE, &id, "ana").ends(1, "does not await approval");
    assert_eq!(shell("nft list ruleset"), "");
    eventually("the guesser connects", || scene.connects(GUESSER));
}
