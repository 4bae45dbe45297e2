//! Tests the keys of documents that have a new and a former name, also beside a member that knows only the former.

use serde_json::json;
use vigil_tests::{Cluster, Release, Site, releases_are_available};

/// The kind, a document with `ENTRY` in the key's place, the key, its former name, and a value.
const RENAMED: [[&str; 5]; 6] = [
    ["checks", "{name: A, heartbeat: 0 2 * * *, ENTRY}", "zone", "time_zone", "Asia/Tokyo"],
    [
        "status-pages",
        "{title: A, url: 'https://a.example', components: [{name: B}], ENTRY}",
        "zone",
        "timezone",
        "Asia/Tokyo",
    ],
    ["policies", "{steps: [{person: a, ENTRY}], last_resort: {person: b}}", "next_step_after", "escalate_after", "5m"],
    ["workflows", "{name: A, schedule: 0 2 * * *, workflow: [{wait: 1m}], ENTRY}", "zone", "timezone", "Asia/Tokyo"],
    ["workflows", "{name: A, workflow: [{notify: ops, ENTRY}]}", "if_unattended_after", "escalate_after", "5m"],
    ["workflows", "{name: A, workflow: [{action: {verb: isolate, ENTRY}}]}", "mode", "level", "simulate"],
];

/// Returns the errors of a document as JSON.
fn errors(site: &Site, kind: &str, template: &str, entry: &str) -> String {
    let request = json!({"text": template.replace("ENTRY", entry)});
    site.post(&format!("/v1/lint/documents/{kind}"), &request.to_string()).1["errors"].to_string()
}

#[test]
fn either_name_is_read_but_not_both() {
    let cluster = Cluster::start(1);
    for [kind, template, key, former, value] in RENAMED {
        let errors = |entry: String| errors(&cluster.sites[0], kind, template, &entry);
        for name in [key, former] {
            assert_eq!(errors(format!("{name}: {value}")), "[]", "{kind}: {name}");
            assert_ne!(errors(format!("{name}: nonsense")), "[]", "{kind}: {name}");
        }
        assert_ne!(errors(format!("{key}: {value}, {former}: {value}")), "[]", "{kind}: {key}");
    }
}

#[test]
fn a_new_name_is_refused_while_a_member_cannot_read_it() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.join_released(Release::Format8);
    cluster.wait_in_step();
    for [kind, template, key, former, value] in RENAMED {
        let document = json!({"text": template.replace("ENTRY", &format!("{key}: {value}"))});
        let path = format!("/v1/documents/{kind}/a");
        let answer =
            cluster.sites[0].client().put(&path, document.to_string().as_bytes()).expect("the node is reachable");
        let refusal = answer.json();
        assert_eq!(answer.status, 400, "{refusal}");
        assert!(refusal.to_string().contains(&format!("cannot read `{key}`; write `{former}`")), "{refusal}");
        for site in &cluster.sites {
            assert_eq!(errors(site, kind, template, &format!("{former}: {value}")), "[]", "{kind}: {former}");
        }
    }
}
