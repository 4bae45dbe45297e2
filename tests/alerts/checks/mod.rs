//! Tests that uptime checks and heartbeats open one incident when enough sites agree, and only then.

mod bad_days;
mod probes;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, WebServer, files_with, free_port};

use super::get;

const ALLOW: &str = "checks: {allow: [127.0.0.1/32]}";

fn save(site: &Site, id: &str, content: &Value) -> Value {
    site.put(&format!("/v1/documents/checks/{id}"), &json!({"text": content.to_string(), "activate": true}))
}

fn check(site: &Site, id: &str) -> Value {
    get(site, &format!("/v1/checks?id={id}"))["checks"][0].clone()
}

/// Returns the state of a check and that of each site, such as `up: up silent`.
fn states(site: &Site, id: &str) -> String {
    let check = check(site, id);
    let sites = check["sites"].as_array().into_iter().flatten().filter_map(|site| site["state"].as_str());
    format!("{}: {}", check["state"].as_str().unwrap_or_default(), sites.collect::<Vec<_>>().join(" "))
}

/// Returns the states of all incidents of a check.
fn incidents(site: &Site, id: &str) -> Vec<String> {
    let all = get(site, "/v1/incidents?limit=1000")["incidents"].as_array().cloned().unwrap_or_default();
    let of_check = all.into_iter().filter(|it| it["labels"]["check"] == id && it["state"] != "withdrawn");
    of_check.map(|incident| incident["state"].as_str().unwrap_or_default().to_owned()).collect()
}

#[test]
fn a_stopped_server_is_one_incident_across_restarts_and_recovers() {
    let receiver = Receiver::start();
    let mut settings = receiver.settings();
    settings["checks"] = json!({"allow": ["127.0.0.1/32"]});
    let settings = settings.to_string();
    let mut cluster = Cluster::with_settings(&[("a", &settings), ("b", &settings)]);
    let mut server = WebServer::start("127.0.0.1");
    let content = json!({"name": "Shop", "http": server.url("/"), "interval": "1s", "timeout": "60s", "confirm": "1s", "keep_firing_for": "1s", "quorum": 2});
    save(&cluster.sites[0], "shop", &content);
    cluster.sites.iter().for_each(|site| site.wait_equal("up: up up", |site| states(site, "shop")));
    cluster.sites[0].wait("both sites have samples", |site| site.client().promql("probe_success == 1").len() == 2);

    server.stop();
    for site in &cluster.sites {
        site.wait_equal("down: down down", |site| states(site, "shop"));
        site.wait("an incident is open", |site| incidents(site, "shop") == ["open"]);
    }
    let is_about_shop = |notice: &Value| notice["data"]["labels"]["alertname"] == "Shop is down";
    cluster.sites[0].wait("the receiver is notified", |_| receiver.got().iter().any(is_about_shop));

    cluster.sites[1].stop();
    cluster.sites[0].wait_equal("unreachable: unreachable silent", |site| states(site, "shop"));
    cluster.sites[0].kill();
    cluster.sites.iter_mut().for_each(Site::start);
    cluster.sites.iter().for_each(|site| site.wait_equal("down: down down", |site| states(site, "shop")));

    server.resume();
    for site in &cluster.sites {
        site.wait_equal("up: up up", |site| states(site, "shop"));
        site.wait("the one incident has ended", |site| incidents(site, "shop") == ["resolved"]);
    }
    cluster.sites[0].wait("both have the same history", |site| {
        let outages = check(site, "shop")["outages"].clone();
        outages[0]["to"].is_string() && outages == check(&cluster.sites[1], "shop")["outages"]
    });
}

#[test]
fn a_site_that_fails_alone_or_may_not_probe_opens_no_incident() {
    let server = WebServer::start("127.0.0.1");
    let mut cluster = Cluster::with_settings(&[("a", ALLOW), ("b", ALLOW), ("c", "")]);
    let content = json!({"http": server.url("/"), "interval": "1s", "timeout": "60s", "confirm": "0s", "quorum": 2});
    save(&cluster.sites[2], "shop", &content);
    save(
        &cluster.sites[2],
        "elsewhere",
        &json!({"tcp": format!("127.0.0.2:{}", free_port()), "interval": "1s", "confirm": "0s"}),
    );
    for site in &cluster.sites {
        site.wait_equal("up: up up", |site| states(site, "shop"));
        site.wait_equal("unable: unable unable", |site| states(site, "elsewhere"));
    }
    assert_eq!(get(&cluster.sites[2], "/v1/checks")["probes"], false);

    cluster.sites[1].stop();
    cluster.sites[0].wait_equal("up: up silent", |site| states(site, "shop"));
    drop(server);
    // Its incident shows that the node has had the occasion to open the others.
    save(
        &cluster.sites[0],
        "alone",
        &json!({"tcp": format!("127.0.0.1:{}", free_port()), "interval": "1s", "confirm": "2s", "quorum": 1}),
    );
    let site = &cluster.sites[0];
    site.wait_equal("unreachable: unreachable silent", |site| states(site, "shop"));
    site.wait("one site suffices", |site| incidents(site, "alone") == ["open"]);
    assert_eq!([incidents(site, "shop"), incidents(site, "elsewhere")].concat(), Vec::<String>::new());
    site.wait("the status warns", |site| get(site, "/v1/status")["warnings"].to_string().contains("too few sites"));

    assert_eq!(site.delete("/v1/documents/checks/alone").0, 200);
    site.wait("the incident ends with its check", |site| incidents(site, "alone") == ["resolved"]);
}

#[test]
fn a_call_to_any_node_counts_for_all() {
    let cluster = Cluster::with_settings(&[("a", ""), ("b", "")]);
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    let path_of = |request: &str| {
        let url = a.post("/v1/checks/backup/url", request).1["url"].as_str().expect("a URL").to_owned();
        url[url.find("/v1/").expect("a path")..].to_owned()
    };
    let call = |site: &Site, path: &str| site.client().get(path, &[]).expect("the node is reachable").status;
    let hourly = json!({"heartbeat": "1h", "keep_firing_for": "0s"});
    save(a, "backup", &hourly);
    save(a, "never", &json!({"heartbeat": "1s", "grace": "0s"}));
    let path = path_of("{}");
    assert_eq!(path_of("{}"), path);
    a.wait_equal("pending: pending pending", |site| states(site, "backup"));

    b.wait("it takes the call", |site| call(site, &path) == 204);
    a.wait_equal("up: up up", |site| states(site, "backup"));
    assert_eq!(a.client().post(&format!("{path}/3"), &[], b"disk full").expect("reachable").status, 204);
    b.wait("the failure is an incident", |site| incidents(site, "backup") == ["open"]);
    b.wait("it says why", |site| check(site, "backup")["reason"] == "the job has failed with exit code 3");
    b.wait("so is a job that never calls", |site| incidents(site, "never") == ["open"]);
    assert_eq!(call(a, &format!("{path}/256")), 400);

    let rotated = path_of(r#"{"rotate": true}"#);
    assert_eq!(call(a, &path), 404);
    b.wait("it knows the new secret", |site| call(site, &format!("{rotated}/0")) == 204);
    assert_eq!(call(b, &path), 404);
    a.wait("it has recovered", |site| incidents(site, "backup") == ["resolved"]);

    a.client().ingest(&json!({"message": format!("CMD (curl -fsS http://vigil{rotated})")}).to_string());
    let secret = rotated.rsplit('_').next().expect("it has a prefix");
    let shown = [a.client().rows("CMD"), vec![get(a, "/v1/documents/checks/backup"), check(a, "backup")]].concat();
    assert!(shown.len() == 3 && !json!(shown).to_string().contains(secret), "{shown:?}");
    assert!(!cluster.printed().contains(secret));
    assert_eq!(files_with(&a.dir, secret), Vec::<std::path::PathBuf>::new());

    assert_eq!(a.delete("/v1/documents/checks/backup").0, 200);
    save(a, "backup", &hourly);
    assert_eq!(call(a, &rotated), 404, "a new heartbeat does not inherit the secret");
    a.wait("nor the calls", |site| check(site, "backup")["state"] == "pending");

    assert_eq!(call(a, &path_of("{}")), 204);
    a.wait_equal("up: up up", |site| states(site, "backup"));
    save(a, "backup", &json!({"heartbeat": "1s", "grace": "0s"}));
    let is_late = |reason: &str| reason.starts_with("no call since");
    a.wait("an edit keeps the last call", |site| check(site, "backup")["reason"].as_str().is_some_and(is_late));
}

#[test]
fn checks_that_cannot_be_recorded_are_reported_as_stuck_until_there_is_room() {
    let cluster = Cluster::with_settings(&[("a", &format!("{ALLOW}\nstorage: {{max_disk: 64MiB, reserve: 0B}}"))]);
    let site = &cluster.sites[0];
    let server = WebServer::start("127.0.0.1");
    save(site, "shop", &json!({"http": server.url("/"), "interval": "1s", "timeout": "60s", "confirm": "0s"}));
    site.wait_equal("up: up", |site| states(site, "shop"));

    let ballast = site.dir.join("ballast");
    std::fs::write(&ballast, vec![0; 64 << 20]).expect("writable");
    site.wait("the disk is full", |site| get(site, "/v1/status")["mode_code"] != "ok");
    drop(server);
    let is_stuck = |site: &Site| get(site, "/v1/status")["problems"].to_string().contains("`checks` is stuck");
    site.wait("the status has the problem", is_stuck);
    let metrics = site.client().get("/metrics", &[]).expect("reachable").text;
    assert!(metrics.contains("vigil_worker_stuck{worker=\"checks\"} 1"), "{metrics}");

    std::fs::remove_file(&ballast).expect("there");
    site.wait("the problem ends", |site| !is_stuck(site));
    site.wait_equal("down: down", |site| states(site, "shop"));
}
