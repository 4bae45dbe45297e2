//! Tests that an erasure waits for, or names, the data that it cannot destroy.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, input, run};

use crate::{WHO, about_the_person, done_on, erase, events, filter, request_of};

const UNRULY: &str = "../ingest/plugins/tests/unruly.py";

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("reachable").json()
}

#[test]
fn an_erasure_waits_for_the_quarantine_of_another_member() {
    let place = tempfile::tempdir().expect("a place for tests");
    let file = place.path().join("aside.ndjson");
    let plugin =
        json!({"kind": "transform", "command": ["python3", input(UNRULY)], "timeout": "5m", "quarantine": file});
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
fn an_erasure_takes_the_certain_copies_and_its_receipt_names_the_other_places() {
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
    vigil(&["silence", "add", "host=pc2", "--for", "2h", "-m", "ask jo.ann@x.example"]);
    let steps = json!([{"query": "* | stats by (user.email, badge) count()"}]);
    let workflow = json!({"name": "For Ann", "conditions": "rule:=logins", "workflow": steps}).to_string();
    let rule = "id: logins\ntitle: Logins\nlevel: high\nquery: intrusion\nwindow: 1h\nwhen: count >= 1\n";
    for (path, text) in [("workflows/count", workflow.as_str()), ("rules/logins", rule)] {
        site.put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
    }
    site.client().ingest(r#"{"user.email": "ann@x.example", "badge": "b17"}"#);
    let run_id = |site: &Site| get(site, "/v1/workflows/runs?state=succeeded")["runs"][0]["id"].clone();
    site.wait("a run has computed a row", |site| {
        site.client().ingest(r#"{"message": "intrusion"}"#);
        run_id(site).is_string()
    });
    let run_path = format!("/v1/workflows/runs/{}", run_id(site).as_str().expect("an id"));
    let run_names_her = |site: &Site| get(site, &run_path).to_string().contains("ann@x.example");

    assert!(run_names_her(site));
    let takes_rows = |filter: &str| {
        erase(site, &json!({"where": filter, "dry_run": true}))["warnings"].to_string().contains("quote the subject")
    };
    assert_eq!(
        ["badge:=b17", "room:=b17", "badge:=b17 -level:=error"].map(takes_rows),
        [true, false, false],
        "a row must match by its field"
    );

    let erasure = ["privacy", "erase", "--reason", "request 17", "--yes", "--wait", "--timeout", "120s", "--where"];
    let printed = vigil(&[&erasure[..], &["user.email:=ann@x.example"]].concat());
    for expected in [
        "these assets until they are edited or deleted: host pc1, host pc2\n",
        "these workflows or their history until they are deleted: count\n",
        "stays in these silences",
        "these silences are erased",
        "class findings that",
    ] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
    site.wait("the rows are gone", |site| !run_names_her(site));
    let silences = get(site, "/v1/silences").to_string();
    assert!(!silences.contains("ask ann@") && silences.contains("ask jo.ann@"), "{silences}");

    let printed = vigil(&[&erasure[..], &["\"ann@x.example\"", "--class", "audit,findings", "--quiet"]].concat());
    assert!(printed.contains("were not checked"), "{printed}");
    assert_eq!(get(site, "/v1/silences")["silences"], json!([]));
    let of_stranger = erase(site, &json!({"where": filter(), "dry_run": true}));
    assert!(!of_stranger["warnings"].to_string().contains("stay"), "{of_stranger}");

    let site = &mut cluster.sites[0];
    site.restart_with_settings("");
    site.wait_equal(json!([]), |site| get(site, "/v1/silences")["silences"].clone());
    let status = run(&["privacy", "status", "--url", &site.node().url]);
    assert!(String::from_utf8_lossy(&status.stderr).contains("the history of rules and dashboards"));
    let receipts = String::from_utf8(status.stdout).expect("text");
    for (kind, count) in [("assets", 2), ("workflows", 1), ("silences", 1)] {
        let line = format!("{kind} that had a value of the filter at the time of the request: {count}");
        assert!(receipts.contains(&line), "{receipts}");
    }
    assert!(!receipts.contains("host pc1"), "an id may be personal: {receipts}");
}

fn remains(site: &Site) -> String {
    get(site, "/v1/privacy/erasures")["erasures"][0]["remains"].to_string()
}

#[test]
fn a_receipt_names_the_backups_of_every_member_until_they_are_replaced() {
    let cluster = Cluster::start(2);
    let [a, b] = &cluster.sites[..] else { panic!("two sites") };
    let place = tempfile::tempdir().expect("a place for tests");
    let back_up = |disk: &str| {
        let (_, made) = b.post("/v1/backup", &json!({"path": place.path().join(disk), "keep": 1}).to_string());
        format!("{} of site-b", made["path"].as_str().expect("a backup"))
    };
    let rename = |from, to| std::fs::rename(place.path().join(from), place.path().join(to)).expect("it is there");
    a.client().ingest(&events(0..20, 10));
    cluster.wait_in_step();
    let [daily, off_site] = ["daily", "off-site"].map(back_up);
    rename("off-site", "unmounted");

    let started = erase(a, &about_the_person());
    a.wait_equal(["site-a", "site-b"], |site| done_on(site, request_of(&started)));
    let named = remains(a);
    assert!(named.contains(&daily) && named.contains(&off_site), "{named}");

    back_up("daily");
    let named = a.wait_for("one is replaced", remains, |named| !named.contains("daily"));
    assert!(named.contains(&off_site), "{named}");
    rename("unmounted", "off-site");
    back_up("off-site");
    a.wait_for("both are replaced", remains, |named| !named.contains("the backup"));
}

#[test]
fn removing_the_node_with_the_filter_says_that_late_events_stay() {
    let cluster = Cluster::start(2);
    let [a, b] = &cluster.sites[..] else { panic!("two sites") };
    a.client().ingest(&events(0..200, 10));
    cluster.wait_in_step();
    // A request that makes the members search gives them the filter too.
    let number = std::cell::Cell::new(0);
    let started = b.wait_for(
        "it needs no search",
        |b| {
            let started = erase(b, &json!({"where": format!("n:={}", number.get()), "reason": "request 17"}));
            number.set(number.get() + 1);
            a.wait_equal(["site-a", "site-b"], |site| done_on(site, request_of(&started)));
            started
        },
        |started| started["members_search"] == false,
    );
    assert!(!remains(a).contains("arrive late"));

    let (_, removed) = a.delete("/v1/peers/site-b");
    assert!(removed["warning"].to_string().contains("late events are no longer erased"), "{removed}");
    let path = format!("/v1/privacy/erasures?request={}", started["request"].as_str().expect("an id"));
    a.wait("the receipt says so", |a| get(a, &path).to_string().contains("site-b no longer erases them"));
}

#[test]
fn a_node_joins_only_when_its_erasures_are_finished() {
    let place = tempfile::tempdir().expect("a place for tests");
    let [store, unmounted] = ["store", "unmounted"].map(|name| place.path().join(name));
    std::fs::create_dir(&store).expect("writable");
    let settings = format!("archive: {{to: 'file://{}', after: 1s, keep_local: 1s}}", store.display());
    let alone = Cluster::with_settings(&[("shop", &settings)]);
    let other = Cluster::start(1);
    let shop = &alone.sites[0];
    shop.client().ingest(&json!({"time": "2025-01-02T00:00:00Z", "user": WHO}).to_string());
    shop.wait_equal(0, |site| site.records_here("logs"));
    std::fs::rename(&store, &unmounted).expect("it is there");
    let started = erase(shop, &about_the_person());

    let ticket = other.sites[0].invite();
    let (_, refusal) = shop.join(&ticket);
    assert_eq!(refusal["error"]["code"], "erasure_unfinished", "{refusal}");
    std::fs::rename(&unmounted, &store).expect("it is there");
    shop.wait_equal(["shop"], |site| done_on(site, request_of(&started)));
    shop.wait_equal(200, |shop| shop.join(&ticket).0);
}

#[test]
fn a_receipt_names_what_a_member_of_an_earlier_release_misses() {
    if !vigil_tests::releases_are_available() {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.join_released(vigil_tests::Release::Format5);
    let site = &cluster.sites[0];
    site.client().ingest(&events(0..20, 10));
    let started = erase(site, &json!({"where": filter(), "classes": ["logs"], "reason": "request 17"}));
    site.wait_equal(["released", "site-a"], |site| done_on(site, request_of(&started)));
    let named = remains(site);
    assert!(named.contains("any backups of released") && named.contains("quarantine"), "{named}");
}

#[test]
fn removing_a_member_says_that_its_objects_no_longer_expire() {
    let store = tempfile::tempdir().expect("a place for tests");
    let settings = format!("archive: {{to: 'file://{}', after: 1s, keep_local: 100y}}", store.path().display());
    let cluster = Cluster::with_settings(&[("hq", &settings), ("shop", &settings)]);
    cluster.sites[1].client().ingest(r#"{"time": "2025-01-02T00:00:00Z", "message": "old"}"#);
    cluster.sites[0].wait("it knows the object", |hq| get(hq, "/v1/archive")["objects"] != 0);
    let (_, removed) = cluster.sites[0].delete("/v1/peers/shop");
    assert!(removed["warning"].to_string().contains("no longer expire"), "{removed}");
}

#[test]
fn doctor_says_where_an_encrypted_node_leaves_events_readable() {
    let stores = [0, 1].map(|_| tempfile::tempdir().expect("a place for tests"));
    let [archive, lake] = stores.each_ref().map(|store| format!("file://{}", store.path().display()));
    let settings = json!({"archive": {"to": archive}, "lake": {"to": lake}}).to_string();
    let mut cluster = Cluster::with_settings(&[("hq", &settings)]);
    let site = &mut cluster.sites[0];
    assert_eq!(site.doctor("encryption"), Value::Null);
    site.set("VIGIL_ENCRYPTION_KEY", &"17".repeat(32));
    site.restart_with_settings(&settings);
    let finding = site.doctor("encryption").to_string();
    assert!(finding.contains(&archive) && finding.contains("vigil archive encrypt"), "{finding}");
    let all = vigil_tests::run(&["doctor", "--json", "--url", &site.node().url]);
    assert!(String::from_utf8_lossy(&all.stdout).contains(&format!("the lake ({lake}) is not encrypted")), "{all:?}");
}
