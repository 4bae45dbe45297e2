//! Tests checks with their default settings against targets and sites that fail in untidy ways.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, TestClock, WebServer, free_port};

use super::{ALLOW, check, incidents, save, states};
use crate::get;

fn settings(receiver: &Receiver) -> String {
    format!("{ALLOW}\nalerts: {{explain: false, receivers: {{ops: {{webhook: '{}'}}}}}}", receiver.url)
}

fn pages(receiver: &Receiver) -> Vec<Value> {
    let all = receiver.got().into_iter().map(|message| message["data"].clone());
    all.filter(|it| it["status"] == "firing" && it["rule"].as_str().is_some_and(|rule| rule.starts_with("check:")))
        .collect()
}

fn activate(site: &Site, path: &str, text: &str) {
    site.put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
}

fn fail_briefly(site: &Site, job: &str) {
    let url = site.post(&format!("/v1/checks/{job}/url"), "{}").1["url"].as_str().expect("a URL").to_owned();
    for signal in ["fail", "0"] {
        let path = format!("{}/{signal}", &url[url.find("/v1/").expect("a path")..]);
        assert_eq!(site.client().get(&path, &[]).expect("reachable").status, 204);
    }
}

#[test]
fn a_crash_loop_is_one_outage_that_reaches_the_second_person() {
    let (first, second, clock) = (Receiver::start(), Receiver::start(), TestClock::start());
    let cluster = Cluster::with_clock(&clock, &[("a", ALLOW)]);
    let site = &cluster.sites[0];
    activate(site, "receivers/first", &format!("webhook: {}", first.url));
    activate(site, "receivers/second", &format!("webhook: {}", second.url));
    activate(
        site,
        "policies/shop",
        "steps: [{receiver: first, escalate_after: 4m}, {receiver: second, escalate_after: 1h}]\n\
         last_resort: {receiver: second}",
    );
    activate(site, "routes/shop", "{match: check=shop, policy: shop}");
    let mut server = WebServer::start("127.0.0.1");
    save(site, "shop", &json!({"http": server.url("/"), "timeout": "60s"}));
    for _ in 0..4 {
        site.hurry("it is up", |site| check(site, "shop")["state"] == "up");
        server.stop();
        site.hurry("it is down", |site| check(site, "shop")["state"] == "down" && !incidents(site, "shop").is_empty());
        server.resume();
    }
    assert_eq!(incidents(site, "shop"), ["open"]);
    site.hurry("the second person is paged", |_| pages(&second).len() == 1);
    assert_eq!(pages(&first).len(), 1);
}

#[test]
fn two_failures_in_three_probes_are_degraded() {
    let receiver = Receiver::start();
    let cluster = Cluster::with_settings(&[("a", &settings(&receiver))]);
    let site = &cluster.sites[0];
    let server = WebServer::start("127.0.0.1");
    save(site, "shop", &json!({"http": server.url("/flaky"), "interval": "1s", "timeout": "60s", "confirm": "12s"}));
    activate(
        site,
        "status-pages/main",
        "{title: Shop, url: 'https://status.example.com', components: [{name: Shop, checks: [shop]}]}",
    );
    site.wait("it pages", |_| pages(&receiver).iter().any(|page| page["title"] == "shop is degraded"));
    let is_honest =
        |share: &Value, whole: f64| share.as_f64().is_some_and(|share| (0.2..0.5).contains(&(share / whole)));
    site.wait_for(
        "it is degraded",
        |site| check(site, "shop"),
        |it| it["state"] == "degraded" && is_honest(&it["availability"], 1.0),
    );
    let component = |site: &Site| get(site, "/status/main?format=json")["components"][0].clone();
    site.wait_for("the page says so", component, |it| it["state"] == "degraded" && is_honest(&it["uptime"], 100.0));
}

#[test]
fn the_last_of_three_sites_reports_a_target_and_a_brief_failure_of_a_job() {
    let (receiver, clock) = (Receiver::start(), TestClock::start());
    let settings = settings(&receiver);
    let mut cluster = Cluster::with_clock(&clock, &[("a", &settings), ("b", &settings), ("c", &settings)]);
    let server = WebServer::start("127.0.0.1");
    save(&cluster.sites[0], "shop", &json!({"http": server.url("/"), "timeout": "60s"}));
    save(&cluster.sites[0], "job", &json!({"heartbeat": "1h"}));
    cluster.sites[0].wait_equal("up: up up up", |site| states(site, "shop"));
    cluster.sites[1..].iter_mut().for_each(|site| _ = site.stop());
    drop(server);
    let site = &cluster.sites[0];
    let page_about = |id: &str| pages(&receiver).into_iter().find(|page| page["labels"]["check"] == id);
    site.hurry("the target is reported", |_| page_about("shop").is_some());
    assert!(json!(page_about("shop")).to_string().contains("nothing is heard from b, c"));

    clock.advance(Duration::from_secs(60));
    fail_briefly(site, "job");
    site.wait("the job is reported", |_| page_about("job").is_some());
    site.hurry("and has recovered", |site| incidents(site, "job") == ["resolved"]);
}

#[test]
fn a_brief_failure_is_reported_although_its_group_has_just_been_notified() {
    let (receiver, clock) = (Receiver::start(), TestClock::start());
    let cluster = Cluster::with_clock(&clock, &[("a", &settings(&receiver))]);
    let site = &cluster.sites[0];
    let jobs = ["backup", "invoices"];
    for job in jobs {
        save(site, job, &json!({"heartbeat": "1h"}));
    }
    clock.advance(Duration::from_secs(60 - clock.now().as_secs() % 60));
    for job in jobs {
        fail_briefly(site, job);
        site.wait(job, |_| json!(pages(&receiver)).to_string().contains(job));
    }
}

#[test]
fn a_full_node_reports_a_target() {
    let receiver = Receiver::start();
    let cluster = Cluster::with_settings(&[("a", &(settings(&receiver) + "\nstorage: {max_disk: 64MiB}"))]);
    let site = &cluster.sites[0];
    let server = WebServer::start("127.0.0.1");
    save(site, "shop", &json!({"http": server.url("/"), "interval": "1s", "timeout": "60s", "for": "0s"}));
    std::fs::write(site.dir.join("ballast"), vec![1; 70 << 20]).expect("writable");
    site.wait("it is full", |site| get(site, "/v1/incidents?rule=vigil.member.full")["incidents"][0].is_object());
    drop(server);
    site.wait("it pages", |_| pages(&receiver).iter().any(|page| page["title"] == "shop is down"));
}

#[test]
fn five_hundred_checks_that_fail_together_take_a_few_messages() {
    let (receiver, clock) = (Receiver::start(), TestClock::start());
    let cluster = Cluster::with_clock(&clock, &[("a", &settings(&receiver))]);
    let site = &cluster.sites[0];
    let content = json!({"tcp": format!("127.0.0.1:{}", free_port()), "interval": "1h", "confirm": "0s"});
    let file = site.dir.with_file_name("checks.yaml");
    let documents: Vec<String> =
        (0..500).map(|number| json!({"id": format!("c{number}"), "content": content}).to_string()).collect();
    std::fs::write(&file, documents.join("\n---\n")).expect("writable");
    let imported =
        vigil_tests::run(&["checks", "import", &file.to_string_lossy(), "--activate", "--url", &site.node().url]);
    assert!(imported.status.success(), "{imported:?}");
    let all = |site: &Site| get(site, "/v1/incidents?limit=1000")["incidents"].as_array().cloned().unwrap_or_default();
    site.wait("all are open, and the first are sent", |site| all(site).len() == 500 && !pages(&receiver).is_empty());
    for incident in all(site).iter().step_by(83) {
        let path = format!("/v1/incidents/{}", incident["id"].as_str().expect("an id"));
        site.hurry("it is sent", |site| get(site, &path)["timeline"].to_string().contains("\"told\""));
    }
    // One for each `group_wait` while further checks fail.
    assert!(pages(&receiver).len() <= 25, "{} messages", pages(&receiver).len());
}
