//! Tests that fleet settings reach their groups, are rolled back, and keep to each node's own file.

use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::symlink;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, dated_events, eventually, free_port, run};

use crate::states::has_warning;

/// Runs a command, expects this exit code, and returns what it prints.
#[track_caller]
fn vigil(site: &Site, arguments: &[&str], code: i32) -> String {
    let output = run(&[arguments, &["--url", &site.node().url]].concat());
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {text}");
    text
}

#[track_caller]
fn set(site: &Site, settings: &str, code: i32) -> String {
    let file = site.dir.with_extension("fleet.yaml");
    std::fs::write(&file, settings).expect("writable");
    vigil(site, &["fleet", "set", "shops", &file.to_string_lossy(), "--within", "30s"], code)
}

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("the node is reachable").json()
}

fn has_source(site: &Site, name: &str) -> bool {
    get(site, "/v1/status")["ingest"]["sources"].as_array().expect("a list").iter().any(|source| source["name"] == name)
}

/// Whether the full members reach `shop-1`. Until then, they leave it only a short turn.
fn all_reach_first_shop(cluster: &Cluster) -> bool {
    let mut full_members = cluster.sites[..4].iter().filter(|site| site.runs());
    full_members.all(|site| get(site, "/v1/fleet")["nodes"][1]["health"] != "unreachable")
}

fn syslog(name: &str, port: u16) -> String {
    format!("{name}: {{input: syslog, listen: 'tcp://127.0.0.1:{port}'}}")
}

#[test]
fn five_nodes_take_up_a_source_roll_back_a_busy_port_and_catch_up() {
    let shop = "fleet: {labels: {kind: shop}}";
    let mut cluster = Cluster::with_settings(&[("hq", ""), ("shop-1", shop), ("shop-2", shop), ("shop-3", shop)]);
    cluster.join_restricted("shop-4", shop);
    cluster.sites[3].stop();
    let for_shops = |sources: &str| format!("nodes: {{labels: {{kind: shop}}}}\nsources: {{{sources}}}");

    eventually("shop-1 is reached", || all_reach_first_shop(&cluster));
    // The nodes share one host, so each takes a port of its own choice.
    set(&cluster.sites[0], &for_shops(&syslog("tills", 0)), 0);
    for shop in [1, 2, 4] {
        cluster.sites[shop].wait("it has the source", |site| has_source(site, "tills"));
    }
    assert!(!has_source(&cluster.sites[0], "tills"));

    let port = free_port();
    let busy = TcpListener::bind(("127.0.0.1", port)).unwrap();
    let printed = set(&cluster.sites[0], &for_shops(&syslog("doors", port)), 1);
    assert!(printed.contains("was rolled back to") && printed.contains("shop-1: source `doors`"), "{printed}");
    let printed = vigil(&cluster.sites[0], &["doctor", "--cluster"], 1);
    assert!(printed.contains("shop-3: it ") && printed.contains("vigil fleet retry shops"), "{printed}");

    // The rejected version would now work on whichever node tried it.
    drop(busy);
    cluster.sites[1].kill();
    cluster.sites[1].start();
    cluster.sites[3].start();
    cluster.sites[3].wait("it catches up", |site| has_source(site, "tills"));
    for shop in &cluster.sites[1..] {
        assert!(has_source(shop, "tills") && !has_source(shop, "doors"));
    }
    let [hq, first, ..] = &cluster.sites[..] else { unreachable!() };
    assert_eq!(get(hq, "/v1/fleet")["rollouts"][0]["failed"], json!(["shop-1"]));

    // It works on the first node, which thereby takes the port from the others. They keep what they had.
    eventually("shop-1 is reached", || all_reach_first_shop(&cluster));
    vigil(hq, &["fleet", "retry", "shops"], 1);
    hq.wait("three shops fail", |hq| get(hq, "/v1/fleet")["rollouts"][0]["failed"][2].is_string());
    TcpStream::connect(("127.0.0.1", port)).unwrap().write_all(b"<13>Jan  5 10:00:00 door app: opened\n").unwrap();
    first.wait("the event is stored", |site| site.client().count("source:doors opened") == 1);
    assert!(has_source(&cluster.sites[4], "tills"));

    vigil(hq, &["fleet", "rollback", "shops"], 0);
    hq.wait("all shops are back", |hq| get(hq, "/v1/fleet")["rollouts"][0]["state"] == "active");
    assert!(cluster.sites[1..].iter().all(|shop| has_source(shop, "tills") && !has_source(shop, "doors")));
    // A group needs no full member.
    assert!(
        set(hq, &format!("nodes: {{roles: restricted}}\nsources: {{{}}}", syslog("doors", 0)), 0).contains("1 of 1")
    );
    assert!(has_source(&cluster.sites[4], "doors"));
    hq.wait("the failed trial is audited", |hq| {
        let query = [("q", "event.action:=fleet.try event.outcome:=failure"), ("class", "audit")];
        hq.client().get("/v1/query", &query).unwrap().text.contains("source `doors`")
    });
}

#[test]
fn the_own_file_decides_what_is_read_and_a_lost_port_stops_nothing_else() {
    let place = tempfile::tempdir().unwrap();
    let logs = place.path().join("logs");
    std::fs::create_dir(&logs).unwrap();
    std::fs::write(logs.join("app.log"), "public line\n").unwrap();
    std::fs::write(place.path().join("private"), "private line\n").unwrap();
    symlink(place.path().join("private"), logs.join("link.log")).unwrap();
    let mut cluster = Cluster::with_settings(&[("shop", "")]);
    let site = &mut cluster.sites[0];
    let port = free_port();
    let sources = format!("file: {{paths: '{}/*.log'}}, {}", logs.display(), syslog("tills", port));
    let settings = format!("nodes: all\nsources: {{{sources}}}\npipeline: [rename: {{password: note}}, scrub: strict]");

    assert!(set(site, &settings, 1).contains("outside this node's `fleet.directories`"));
    site.restart_with_settings(&format!("fleet: {{directories: ['{}']}}", logs.display()));
    vigil(site, &["fleet", "retry", "shops"], 0);
    site.wait("the file is read", |site| site.client().count("public") == 1);
    site.wait("it names the excluded link", |site| {
        has_warning(site, "link.log: this node's `fleet.directories` exclude it")
    });

    site.stop();
    let _busy = TcpListener::bind(("127.0.0.1", port)).unwrap();
    site.start();
    site.client().ingest(r#"{"message": "order of anna@example.com", "password": "tulip-rose"}"#);
    let stored = json!(site.client().rows("*")).to_string();
    assert!(
        stored.contains("order of") && !["anna@", "tulip", "private"].iter().any(|it| stored.contains(it)),
        "{stored}"
    );
    site.wait("it names the source whose port is busy", |site| has_warning(site, "runs without `tills`"));
    assert!(has_source(site, "file"));

    site.write_settings(&format!("sources: {{{}}}", syslog("tills", 0)));
    site.wait("it names the source that is no longer allowed", |site| has_warning(site, "runs without `file`"));
    assert!(vigil(site, &["fleet"], 0).contains("its own file overrides sources.tills"));
    site.write_settings("fleet: {enabled: false}");
    site.wait("it opts out", |site| get(site, "/v1/fleet")["nodes"][0]["settings"] == json!([]));
    assert!(!has_source(site, "tills") && !has_source(site, "file"));
}

#[test]
fn retention_deletes_only_after_its_delay() {
    let mut cluster = Cluster::with_settings(&[("shop", "retention: {grace: 0s}")]);
    let site = &mut cluster.sites[0];
    site.client().ingest(&dated_events(0..10, "old", -3 * 86_400));
    let logs = |report: &Value| report["classes"].as_array().unwrap().iter().find(|it| it["class"] == "logs").cloned();
    let settings = "nodes: all\nretention: {logs: {age: 1d}}";
    let (_, dry_run) = site.post("/v1/fleet/retention", &json!({"text": settings}).to_string());
    assert_eq!(logs(&dry_run).unwrap()["next"]["records"], 10);

    assert!(set(site, settings, 0).contains("waits for fleet.retention_delay"));
    site.restart_with_settings("retention: {grace: 0s}");
    assert!(vigil(site, &["fleet", "wait"], 0).contains("runs on 1 of 1 nodes"));
    assert_eq!(logs(&get(site, "/v1/privacy/retention")).unwrap()["age_s"], Value::Null);
    assert!(vigil(site, &["fleet", "rollback", "shops"], 0).contains("shops is not active"));
    assert_eq!(site.client().count("*"), 10);

    site.write_settings("retention: {grace: 0s}\nfleet: {retention_delay: 1s}");
    set(site, settings, 0);
    site.wait("the events expire", |site| site.client().count("*") == 0);
}
