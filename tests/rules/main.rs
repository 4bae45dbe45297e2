//! Tests that rules are the same on every node, that no edit is lost, and that nothing takes effect until it is
//! enabled.

mod files;
mod sources;

use std::path::Path;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, run};

/// Returns a Sigma rule that finds failed logins.
fn tries(level: &str) -> String {
    format!(
        "title: Somebody tries passwords\nid: tries\nlevel: {level}\nlogsource:\n  product: linux\n  service: sshd\n\
         detection:\n  failed:\n    message|contains: Failed password\n  condition: failed\n"
    )
}

fn store(site: &Site, rule: &Value, activate: bool) -> Value {
    let (status, answer) = site.post("/v1/rules", &json!({ "rules": [rule], "activate": activate }).to_string());
    assert_eq!(status, 200, "{answer}");
    answer
}

fn rule(site: &Site, id: &str) -> Value {
    let answer = site.client().get(&format!("/v1/rules/{id}"), &[]).expect("reachable");
    if answer.status == 200 { answer.json() } else { Value::Null }
}

fn set(site: &Site) -> Value {
    site.client().get("/v1/rules", &[]).expect("reachable").json()["set"].clone()
}

#[test]
fn a_rule_that_is_edited_on_one_node_is_in_force_on_the_other() {
    let cluster = Cluster::start(2);
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let stored = store(a, &json!({ "text": tries("low") }), true);
    let first = stored["stored"][0]["version"].clone();
    b.wait("it is in force", |site| rule(site, "tries")["active_version"] == first);

    let edited = store(b, &json!({ "text": tries("high") }), false);
    let second = edited["stored"][0]["version"].clone();
    a.wait("the edit is there", |site| rule(site, "tries")["version"] == second);
    assert_eq!(rule(a, "tries")["active_version"], first, "nothing takes effect by being written");
    let (status, enabled) = a.post("/v1/rules/tries/enable", "");
    assert_eq!((status, &enabled["active_version"]), (200, &second), "{enabled}");
    b.wait("both look for the same", |site| set(site) == set(a));
    let history = rule(b, "tries");
    assert_eq!(history["versions"][1]["by"], "site-b", "{history}");
    assert_eq!(history["versions"][1]["base"], json!([first]), "{history}");

    assert_eq!(b.delete("/v1/rules/tries").0, 200);
    a.wait("it is off and deleted", |site| rule(site, "tries")["state"] == "deleted");
}

#[test]
fn two_edits_of_one_version_are_a_conflict_until_it_is_resolved() {
    let cluster = Cluster::start(2);
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let first = store(a, &json!({ "text": tries("low") }), true)["stored"][0]["version"].clone();
    b.wait("it is there", |site| rule(site, "tries")["version"] == first);
    store(a, &json!({ "text": tries("medium"), "base": [first] }), false);
    store(b, &json!({ "text": tries("high"), "base": [first] }), false);
    for site in [a, b] {
        site.wait("both texts are shown", |site| rule(site, "tries")["latest"] == 2);
        assert_eq!(rule(site, "tries")["active_version"], first, "what was in force still is");
    }
    let (status, refused) = a.post("/v1/rules/tries/enable", "");
    assert_eq!((status, &refused["error"]["code"]), (409, &json!("conflict")), "{refused}");
    let last = store(b, &json!({ "text": tries("critical") }), true)["stored"][0]["version"].clone();
    a.wait("the conflict is over", |site| {
        let rule = rule(site, "tries");
        rule["latest"] == 1 && rule["active_version"] == last
    });
}

#[test]
fn invalid_rules_are_reported_and_the_rest_is_stored() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let dir = tempfile::tempdir().expect("a directory");
    let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).expect("written");
    write("tries.yml", &tries("high"));
    write("broken.yml", &tries("high").replace("id: tries", "id: broken").replace("|contains", "|contians"));
    write("again.yml", &tries("low"));
    write("notes.txt", "no rule");
    let vigil = |arguments: &[&str]| {
        let output = run(&[&["--url", &site.node().url], arguments].concat());
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        (output.status.code(), text(&output.stdout), text(&output.stderr))
    };
    let path = |path: &Path| path.display().to_string();
    let (code, out, notes) = vigil(&["rules", "import", &path(dir.path()), "--enable"]);
    assert_eq!(code, Some(1), "{out}{notes}");
    assert!(
        out.contains("broken.yml:9:5: detection.failed.message|contians") && out.contains("the id `tries` is taken by"),
        "{out}"
    );
    assert!(notes.contains("1 new, 0 edited, 0 unchanged, 2 refused"), "{notes}");

    site.client()
        .ingest("{\"process.name\":\"sshd\",\"message\":\"Failed password for root\"}\n{\"message\":\"fine\"}\n");
    let events = dir.path().join("events.ndjson");
    std::fs::write(
        &events,
        "{\"process.name\":\"sshd\",\"message\":\"Failed password for root\"}\n{\"message\":\"fine\"}\n",
    )
    .expect("written");
    let file = path(&dir.path().join("again.yml"));
    let (code, out, notes) = vigil(&["rules", "test", &file, "--events", &path(&events)]);
    assert!(code == Some(0) && notes.contains("1 of 2 events found"), "{out}{notes}");
    let (code, out, notes) = vigil(&["rules", "backtest", "tries"]);
    assert!(code == Some(0) && notes.contains("would have matched 1 events"), "{out}{notes}");
    site.wait("the rule is in force", |site| {
        site.client().get("/metrics", &[]).expect("reachable").text.contains("vigil_rules_active 1\n")
    });
}
