//! Tests that shared searches replicate and merge although they are erasable, and that an invalid merge is not written.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site};

const SEARCH: &str = "/v1/documents/searches/zebra";
const RULE: &str = "/v1/documents/rules/root";

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("the node is reachable").json()
}

fn save(site: &Site, query: &str, from: &str) {
    site.put(SEARCH, &json!({"text": format!("name: zebra\nquery: {query}\nfrom: {from}\n")}));
}

fn rows(site: &Site, class: &str, query: &str) -> Vec<Value> {
    let answer = site.client().get("/v1/query", &[("class", class), ("q", query), ("limit", "1000")]);
    answer.expect("the node is reachable").json()["rows"].as_array().cloned().expect("rows")
}

fn encrypted_versions(site: &Site) -> usize {
    rows(site, "audit", "event.action:personal.store").len()
}

#[test]
fn a_shared_search_merges_reaches_new_members_and_stays_out_of_the_control_log() {
    let mut cluster = Cluster::start(2);
    save(&cluster.sites[0], "user:zebra", "-1h");
    cluster.sites[1].wait("it is replicated", |site| get(site, SEARCH)["state"] == "saved");
    cluster.each_alone(|index, site| match index {
        0 => save(site, "user:zebra level:error", "-1h"),
        _ => save(site, "user:zebra", "-2h"),
    });
    let ticket = cluster.sites[0].invite();
    let newcomer = cluster.add("newcomer", &[]);
    newcomer.start();
    newcomer.join_by(&ticket);

    let merged = json!({"name": "zebra", "query": "user:zebra level:error", "from": "-2h"});
    for site in &cluster.sites {
        site.wait("the merge is written", |site| {
            let search = get(site, SEARCH);
            search["content"] == merged && search["base"].as_array().is_some_and(|base| base.len() == 1)
        });
    }
    let control = json!(rows(&cluster.sites[0], "control", "*")).to_string();
    assert!(control.contains("secret-search") && !control.contains("zebra"), "{control}");
}

#[test]
fn a_shared_search_outlasts_audit_retention_and_is_erased_after_its_deletion() {
    // The store is swept as often as audit events expire.
    let cluster = Cluster::with_settings(&[("site", "retention:\n  grace: 0s\n  audit: {age: 2s}\n")]);
    let site = &cluster.sites[0];
    save(site, "user:zebra", "-1h");
    site.wait("the later audit event has expired", |site| rows(site, "audit", "event.action:document.save").is_empty());
    assert_eq!(get(site, &format!("{SEARCH}/history"))["versions"][0]["content"]["query"], "user:zebra");

    assert_eq!(site.delete(SEARCH).0, 200);
    assert_eq!(get(site, SEARCH)["error"]["code"], "unknown_search");
    site.wait("no version is left", |site| encrypted_versions(site) == 0);
}

#[test]
fn the_event_of_a_shared_search_cannot_be_erased_directly() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    save(site, "user:zebra", "-1h");
    let version = rows(site, "audit", "event.action:personal.store").remove(0);
    let (status, answer) =
        site.post("/v1/privacy/erase", &json!({"ids": [version["_id"]], "reason": "test"}).to_string());
    assert_eq!(status, 400, "{answer}");
    assert_eq!(get(site, SEARCH)["content"]["query"], "user:zebra");
}

#[test]
fn a_shared_search_keeps_its_last_hundred_versions() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    (1..=102).for_each(|number| save(site, &format!("n:{number}"), "-1h"));
    let history = get(site, &format!("{SEARCH}/history"));
    let versions = history["versions"].as_array().expect("a list");
    let queries: Vec<Value> = versions.iter().map(|version| version["content"]["query"].clone()).collect();
    assert_eq!(queries, Vec::from_iter((3..=102).map(|number| json!(format!("n:{number}")))));
    assert_eq!(get(site, SEARCH)["conflicts"], json!([]));
}

#[test]
fn two_valid_edits_that_merge_into_an_invalid_rule_are_a_conflict() {
    let rule = |first: &str, last: &str| json!({"text": format!("id: root\n{first}title: Root\ndetection: {{s: {{user: root}}, condition: s}}\n{last}")});
    let mut cluster = Cluster::start(2);
    cluster.sites[0].put(RULE, &rule("", ""));
    cluster.sites[1].wait("it is replicated", |site| get(site, RULE)["state"] == "off");
    let edits = [rule("level: high\n", ""), rule("", "level: low\n")];
    cluster.each_alone(|index, site| drop(site.put(RULE, &edits[index])));
    for site in &cluster.sites {
        site.wait("it shows a conflict", |site| get(site, RULE)["conflicts"] == json!(["the whole document"]));
        let shown = get(site, RULE);
        assert_eq!([&shown["text"], &shown["alternatives"][0]["text"]], [&edits[1]["text"], &edits[0]["text"]]);
    }
}

#[test]
fn the_documents_that_a_joining_node_leaves_behind_can_be_imported() {
    let cluster = Cluster::apart(2, &[]);
    let joiner = &cluster.sites[1];
    save(joiner, "user:zebra", "-1h");
    let url = format!("http://{}", joiner.http());
    let joined = vigil_tests::run(&["join", &cluster.sites[0].invite(), "--wait", "--url", &url]);
    let warning = String::from_utf8_lossy(&joined.stderr).into_owned();
    let file = warning.lines().find_map(|line| line.split_once("vigil documents searches import "));
    let file = file.expect("a warning names the file").1;

    assert!(vigil_tests::run(&["documents", "searches", "import", file, "--url", &url]).status.success());
    std::fs::remove_file(file).expect("it exists");
    cluster.sites[0].wait("it is replicated", |site| get(site, SEARCH)["state"] == "saved");
}

#[test]
fn an_import_does_not_replace_a_version_that_its_author_has_not_seen() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let import = |title: &str, bases: Value| {
        let content = json!({"title": title, "id": "root", "query": "root", "window": "1m", "when": "count > 0"});
        let text = json!({"id": "root", "content": content.to_string()}).to_string();
        site.post("/v1/documents/rules", &json!({"text": text, "bases": bases}).to_string())
    };
    let (status, body) = import("First", json!({}));
    assert_eq!(status, 200, "{body}");
    let seen = json!({"root": get(site, RULE)["base"]});
    assert_eq!([import("Theirs", seen.clone()).0, import("Mine", seen).0], [200, 409]);
    assert_eq!(get(site, RULE)["title"], "Theirs");
}
