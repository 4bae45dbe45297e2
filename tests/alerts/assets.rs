//! Tests assets on real nodes: incidents, routes to owners, risk, partitions, erasure and scopes.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Release, Site, releases_are_available, run};

use crate::{get, incident};

/// As a spreadsheet saves it.
const INVENTORY: &str = "\u{feff}Type;Name;IP Address;Owner;Criticality;Tags\r\n\
    Server;db1;10.0.0.5;dba;Critical;pci, prod\r\n\
    Server;lab1;;;Low;pci\r\n\
    Server;old1;;retired-team;;pci\r\n\
    Application;shop;;receiver:web;High;pci\r\n\
    Person;anna;;;;\r\n";
const SIGMA: &str = "title: Shell as root\nid: shell\nlevel: high\nconfidence: 80\nlogsource: {}\n\
                     detection: {words: [shell], condition: words}\n";

fn activate(site: &Site, document: &str, text: &str) {
    site.put(&format!("/v1/documents/{document}"), &json!({"text": text, "activate": true}));
}

fn post(site: &Site, path: &str, body: &str) -> Value {
    let (status, answer) = site.post(path, body);
    assert_eq!(status, 200, "{path}: {answer}");
    answer
}

/// Returns the rows of the export.
fn rows(site: &Site) -> Vec<String> {
    let answer = site.client().get("/v1/assets/export", &[]).expect("the node is reachable");
    answer.text.lines().skip(1).map(str::to_owned).collect()
}

/// Returns the exit code and the output of a command.
fn vigil(site: &Site, arguments: &[&str]) -> (Option<i32>, String) {
    let output = run(&[arguments, &["--url", &site.node().url]].concat());
    (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
}

fn page_about(receiver: &Receiver, label: &str, value: &str) -> Option<Value> {
    receiver.got().into_iter().map(|page| page["data"].clone()).find(|page| page["labels"][label] == value)
}

/// Returns the ids of the events that hold encrypted values.
fn stored_values(site: &Site) -> Vec<String> {
    let query = [("q", "personal.ciphertext:* | fields _id"), ("class", "audit")];
    let answer = site.client().get("/v1/query", &query).expect("the node is reachable").json();
    answer["rows"].as_array().expect("rows").iter().map(|row| row["_id"].to_string()).collect()
}

#[test]
fn incidents_of_rules_and_alerts_show_their_assets_and_reach_the_owner() {
    let [dba, web, ops] = [(); 3].map(|()| Receiver::start());
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    for (name, receiver) in [("dba", &dba), ("web", &web), ("ops", &ops)] {
        activate(site, &format!("receivers/{name}"), &format!("webhook: {}", receiver.url));
    }
    activate(site, "policies/owners", "steps: [{asset: owner, escalate_after: 1h}]\nlast_resort: {receiver: ops}\n");
    activate(site, "routes/pci", "match: asset.tag=pci\npolicy: owners\ngroup_by: incident\ngroup_wait: 0s\n");
    activate(site, "rules/shell", SIGMA);
    let imported = post(site, "/v1/assets/import", INVENTORY);
    assert!(imported["warnings"].to_string().contains("cannot be paged: retired-team"), "{imported}");
    site.wait("the route matches by tag", |site| {
        get(site, "/v1/receivers/test?label=host=db1")["destinations"][0]["policy"] == "owners"
    });

    for host in ["DB1.example.org", "lab1", "old1", "stranger"] {
        site.client().ingest(&json!({"host": host, "user.name": "anna", "message": "shell"}).to_string());
    }
    let alerts = json!([
        {"labels": {"alertname": "Slow", "instance": "10.0.0.5:9100"}},
        {"labels": {"alertname": "Errors", "job": "shop"}},
    ]);
    let json = [("content-type", "application/json")];
    let sent = site.client().post("/api/v2/alerts", &json, alerts.to_string().as_bytes()).expect("reachable");
    assert_eq!(sent.status, 200, "{}", sent.text);
    let expected = [
        (&dba, "host", "DB1.example.org"),
        (&dba, "instance", "10.0.0.5:9100"),
        (&web, "job", "shop"),
        (&ops, "host", "lab1"),
        (&ops, "host", "old1"),
    ];
    for (receiver, label, value) in expected {
        site.wait(&format!("{value} is paged"), |_| page_about(receiver, label, value).is_some());
    }
    assert_eq!(page_about(&ops, "host", "DB1.example.org"), None);
    let page = page_about(&dba, "host", "DB1.example.org").expect("it has arrived");
    assert_eq!((&page["assets"][0]["name"], &page["assets"][1]["name"]), (&json!("db1"), &json!("anna")));
    assert!(page["text"].to_string().contains("Affected host: db1 (critical, owner dba)"), "{page}");
    site.wait("the unknown owner is reported", |site| {
        get(site, "/v1/incidents").to_string().contains("escalation.gap")
    });
    assert!(get(site, "/v1/status")["warnings"].to_string().contains("owner is unknown and cannot be paged: 1;"));
    let (_, listed) = vigil(site, &["alerts", "--label", "asset.criticality=critical"]);
    assert_eq!(listed.matches("db1 (critical, owner dba)").count(), 2, "{listed}");
    assert_eq!(listed.lines().count(), 3, "{listed}");

    // One high incident has 28.7 points, and 23 at this confidence.
    let score = |site: &Site, host: &str| {
        let risks = get(site, "/v1/risks")["risks"].as_array().cloned().unwrap_or_default();
        risks.iter().find(|risk| risk["value"] == host).and_then(|risk| risk["score"].as_u64())
    };
    site.wait("all have a score", |site| score(site, "stranger").is_some());
    assert_eq!(["DB1.example.org", "lab1", "stranger"].map(|host| score(site, host)), [46, 11, 23].map(Some));
    assert_eq!(vigil(site, &["assets", "set", "host", "stranger", "--criticality", "high"]).0, Some(0));
    assert_eq!(incident(site, "stranger").expect("it is open")["assets"][0]["criticality"], "high");
    assert_eq!(score(site, "stranger"), Some(34));
}

#[test]
fn the_incident_of_an_uptime_check_has_the_asset_at_its_address() {
    let cluster = Cluster::with_settings(&[("site", r#"{"checks": {"allow": ["127.0.0.1/32"]}}"#)]);
    let site = &cluster.sites[0];
    let server = Receiver::start();
    server.answer(503);
    post(site, "/v1/assets", r#"{"kind": "service", "name": "shop", "aliases": ["127.0.0.1"]}"#);
    let check = json!({"http": server.url, "interval": "1s", "confirm": "0s"});
    activate(site, "checks/front", &check.to_string());
    site.wait("it has the asset", |site| get(site, "/v1/incidents")["incidents"][0]["assets"][0]["name"] == "shop");
}

#[test]
fn edits_in_a_partition_merge_and_an_erasure_reaches_the_copies_of_the_other_side() {
    let mut cluster = Cluster::start(2);
    let file = "kind,name,aliases,owner,tags\nuser,anna,anna@x.example,,\nhost,db1,,anna,old\nhost,web1,,ops,\n";
    post(&cluster.sites[0], "/v1/assets/import", file);
    cluster.sites[1].wait("the assets arrive", |site| rows(site).len() == 3);
    let mut naming_her = Vec::new();
    cluster.each_alone(|index, site| {
        if index == 0 {
            post(site, "/v1/assets", r#"{"kind": "host", "name": "db1", "criticality": "high", "tags": ["pci"]}"#);
            naming_her.extend(stored_values(site));
            let (code, shown) =
                vigil(site, &["privacy", "erase", "--where", "user.email:=anna@x.example", "--dry-run"]);
            assert!(code == Some(0) && shown.contains("assets that the person owns: 1"), "{shown}");
            assert_eq!(rows(site).len(), 3, "a dry run changes nothing");
            post(site, "/v1/privacy/erase", r#"{"where": "user.email:=anna@x.example", "reason": "request 17"}"#);
            assert_eq!(rows(site), ["host,db1,,,high,pci", "host,web1,,ops,,"]);
        } else {
            post(site, "/v1/assets/import", "kind,name,tags\nhost,db1,eu|old\nuser,anna,vip\n");
            naming_her.extend(stored_values(site));
        }
    });
    assert!(naming_her.len() >= 3, "{naming_her:?}");
    for site in &cluster.sites {
        site.wait("both agree", |site| rows(site) == ["host,db1,,,high,\"eu, pci\"", "host,web1,,ops,,"]);
        site.wait("every page that named her is destroyed", |site| {
            stored_values(site).iter().all(|id| !naming_her.contains(id))
        });
        for class in ["audit", "control"] {
            let all = site.client().get("/v1/query", &[("q", "*"), ("class", class), ("limit", "10000")]);
            let all = all.expect("the node is reachable").text;
            assert!(!all.contains("anna@") && !all.contains("\"anna") && !all.contains("\"web1"), "{all}");
        }
    }
}

#[test]
fn an_erasure_reaches_assets_that_were_first_imported_across_a_partition() {
    let mut cluster = Cluster::start(2);
    let mut imported = Vec::new();
    cluster.each_alone(|index, site| {
        if index == 0 {
            post(site, "/v1/assets/import", "kind,name,owner\nuser,anna,\nhost,db1,anna\n");
            imported = stored_values(site);
        } else {
            post(site, "/v1/privacy/erase", r#"{"where": "user.name:=anna", "reason": "request 17"}"#);
        }
    });
    assert!(!imported.is_empty());
    for site in &cluster.sites {
        site.wait("only the host is left", |site| rows(site) == ["host,db1,,,,"]);
        site.wait("the imported page is destroyed", |site| stored_values(site).iter().all(|id| !imported.contains(id)));
    }
}

#[test]
fn a_bad_file_changes_nothing_and_a_scope_hides_all_assets() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let place = tempfile::tempdir().expect("a directory");
    let path = place.path().join("assets.csv");
    let import = |text: &str, flags: &[&str]| {
        std::fs::write(&path, text).expect("writable");
        vigil(site, &[&["assets", "import", path.to_str().expect("UTF-8")], flags].concat())
    };
    let (code, shown) = import("name,criticality\na,high\nb,urgent\n", &[]);
    assert!(code == Some(2) && shown.contains("assets.csv:3: `urgent` is not a criticality"), "{shown}");
    assert!(import(INVENTORY, &["--dry-run"]).1.contains("dry run: 5 added"));
    assert_eq!(rows(site), Vec::<String>::new());
    assert_eq!(import(INVENTORY, &[]).0, Some(0));
    let (_, exported) = vigil(site, &["assets", "export"]);
    assert_eq!(import(&exported, &["--replace"]).1, "0 added, 0 changed, 0 removed, 5 unchanged\n");
    assert_eq!(import("name,owner\ndb1,ben\n", &["--replace"]).0, Some(2), "deleting needs a confirmation");
    assert_eq!(import("name,owner\ndb1,ben\n", &["--replace", "-y"]).1, "0 added, 1 changed, 2 removed, 0 unchanged\n");
    post(site, "/v1/privacy/erase", r#"{"where": "ben", "reason": "a word is no person"}"#);
    assert_eq!(rows(site)[1], "host,db1,10.0.0.5,ben,critical,\"pci, prod\"");

    let bearer = |token: Value| format!("Bearer {}", token["secret"].as_str().expect("a secret"));
    let admin = bearer(post(site, "/v1/tokens", r#"{"name": "root", "role": "admin"}"#));
    let as_admin = [("authorization", &*admin), ("content-type", "application/json")];
    let create = |path: &str, order: Value| {
        site.client().post(path, &as_admin, order.to_string().as_bytes()).expect("reachable").json()
    };
    let scoped = bearer(create("/v1/tokens", json!({"name": "team", "role": "operator", "filter": "host:=db1"})));
    let as_scoped = [("authorization", &*scoped)];
    for path in ["/v1/assets", "/v1/assets/export", "/v1/risks"] {
        assert_eq!(site.client().get_with(path, &[], &as_scoped).expect("reachable").status, 403, "{path}");
    }
    let trial = site.client().post("/v1/assets/import?dry_run=true", &as_scoped, b"name\ndb1\n").expect("reachable");
    assert_eq!(trial.status, 403);
    let report = site.client().get_with("/v1/privacy/report", &[("subject", "anna")], &as_scoped).expect("reachable");
    assert_eq!(report.json()["assets"], Value::Null);

    create("/v1/users", json!({"name": "ben", "role": "reader"}));
    assert_eq!(site.client().delete_with("/v1/users/ben", &as_admin).expect("reachable").status, 200);
    let left = site.client().get_with("/v1/assets", &[("q", "db1")], &as_admin).expect("reachable").json();
    assert_eq!(left["assets"][0]["owner"], "", "erasing an account also erases the owner");
}

#[test]
fn a_member_of_the_last_release_stays_in_step_and_its_incidents_get_assets() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::start(1);
    post(&cluster.sites[0], "/v1/assets/import", INVENTORY);
    activate(&cluster.sites[0], "rules/shell", SIGMA);
    let site = cluster.add("released", &[]);
    site.use_program(Release::LAST.program());
    site.start();
    let [new, old] = &cluster.sites[..] else { unreachable!("there are two") };
    old.join_by(&new.invite());
    old.wait("the rule is in force", |old| old.rule_set() == new.rule_set());
    post(new, "/v1/assets", r#"{"kind": "host", "name": "db1", "owner": "ops"}"#);
    old.client().ingest(&json!({"host": "db1", "message": "shell"}).to_string());
    new.wait("it has its asset", |new| incident(new, "db1").is_some_and(|it| it["assets"][0]["owner"] == "ops"));
    cluster.wait_in_step();
}
