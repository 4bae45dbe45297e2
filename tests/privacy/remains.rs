//! Tests that an erasure waits for, or names, the data that it cannot destroy.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, run};

use crate::{WHO, about_the_person, erase, filter};

const UNRULY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../ingest/plugins/tests/unruly.py");

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("reachable").json()
}

#[test]
fn an_erasure_waits_for_the_quarantine_of_another_member() {
    let place = tempfile::tempdir().expect("a place for tests");
    let file = place.path().join("aside.ndjson");
    let plugin = json!({"kind": "transform", "command": ["python3", UNRULY], "timeout": "5m", "quarantine": file});
    let settings = json!({"plugins": {"unruly": plugin}, "pipeline": [{"plugin": "unruly"}]});
    let mut cluster = Cluster::with_settings(&[("hq", ""), ("shop", &settings.to_string())]);
    let poison = json!({"do": "crash", "user": WHO}).to_string();
    cluster.sites[1].wait("the event is set aside", |site| site.post("/v1/ingest", &poison).0 == 200);
    // From here on, no setting names the plugin or its file.
    cluster.sites[1].restart_with_settings("");
    cluster.wait_in_step();

    let hq = &cluster.sites[0];
    let started = erase(hq, &about_the_person());
    assert_eq!(started["members_search"], true);
    let status = |site: &Site| get(site, "/v1/privacy/erasures")["erasures"][0].clone();
    hq.wait("the erasure names the file", |site| status(site).to_string().contains("aside.ndjson"));
    assert_eq!(status(hq)["state"], "under way");

    std::fs::remove_file(&file).expect("it is there");
    hq.wait_equal("done", |site| status(site)["state"].clone());
    let dry_run = json!({"where": filter(), "dry_run": true});
    hq.wait("the declaration is withdrawn", |site| erase(site, &dry_run)["members_search"] == false);
}

#[test]
fn an_erasure_names_the_places_that_still_mention_the_person() {
    let mut cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let vigil = |arguments: &[&str]| {
        let output = run(&[arguments, &["--url", &site.node().url]].concat());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let assets = "kind,name,aliases,owner,tags\nuser,alee,ann@x.example,,\nhost,pc1,Ann-Laptop,,\n\
        host,pc2,,,lent-to-alee\nhost,scanner,,alee,\n";
    assert_eq!(site.post("/v1/assets/import", assets).0, 200);
    vigil(&["silence", "add", "host=pc1", "--for", "2h", "-m", "ask ann@x.example"]);
    let steps = json!([{"query": "* | stats by (user.email) count()"}]);
    let workflow = json!({"name": "For Ann", "conditions": "rule:=logins", "workflow": steps}).to_string();
    let rule = "id: logins\ntitle: Logins\nlevel: high\nquery: intrusion\nwindow: 1h\nwhen: count >= 1\n";
    for (path, text) in [("workflows/count", workflow.as_str()), ("rules/logins", rule)] {
        site.put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
    }
    site.client().ingest(r#"{"user.email": "ann@x.example"}"#);
    let run_id = |site: &Site| get(site, "/v1/workflows/runs?state=succeeded")["runs"][0]["id"].clone();
    site.wait("a run has computed a row", |site| {
        site.client().ingest(r#"{"message": "intrusion"}"#);
        run_id(site).is_string()
    });
    let run_path = format!("/v1/workflows/runs/{}", run_id(site).as_str().expect("an id"));
    let run_names_her = |site: &Site| get(site, &run_path).to_string().contains("ann@x.example");

    let erasure = ["privacy", "erase", "--reason", "request 17", "--yes", "--where"];
    let printed = vigil(&[&erasure[..], &["user.email:=ann@x.example"]].concat());
    for expected in [
        "these assets until they are edited or deleted: host pc1, host pc2\n",
        "these workflows or their history until they are deleted: count\n",
        "these silences",
        "class findings that",
        "workflow.run.detail: ",
    ] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
    assert!(run_names_her(site));
    let printed = vigil(
        &[&erasure[..], &["\"ann@x.example\"", "--class", "audit,findings", "--wait", "--timeout", "120s", "--quiet"]]
            .concat(),
    );
    assert!(printed.contains("were not checked"), "{printed}");
    site.wait("the advice works", |site| !run_names_her(site));
    let of_stranger = erase(site, &json!({"where": filter(), "dry_run": true}));
    assert!(!of_stranger["warnings"].to_string().contains("stay"), "{of_stranger}");

    let site = &mut cluster.sites[0];
    site.restart_with_settings("");
    site.wait_equal(json!([]), |site| get(site, "/v1/silences")["silences"].clone());
}
