//! Tests of test notifications, the incident for a full site, window rules on past events, and the rule status.

use serde_json::{Value, json};
use vigil_tests::{Receiver, Site, run};

use crate::{RULE, get, tries};

#[test]
fn a_test_notification_is_sent_once_and_its_failure_is_shown() {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(1, &[RULE]);
    let site = &cluster.sites[0];
    let send = || run(&["alerts", "test-route", "severity=high", "host=web-1", "--send", "--url", &site.node().url]);
    assert_eq!(send().status.code(), Some(0));
    let got = receiver.got();
    assert_eq!((got.len(), &got[0]["data"]["rule"]), (1, &json!("vigil.test")), "{got:?}");
    assert_eq!((&got[0]["data"]["severity"], &got[0]["data"]["labels"]), (&json!("high"), &json!({"host": "web-1"})));

    receiver.answer(404);
    let refused = send();
    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&refused.stdout).contains("404"), "{refused:?}");

    let finding = site.doctor("receivers");
    assert!(finding["verdict"] == "warning" && finding["detail"].to_string().contains("was refused"), "{finding}");
    let fix = finding["fix"].to_string();
    let command = fix.split('`').nth(1).expect("the fix quotes a command");
    let arguments: Vec<&str> = command.split(' ').skip(1).chain(["--url", &site.node().url]).collect();
    receiver.answer(200);
    let sent = receiver.got().len();
    assert_eq!(site.doctor("receivers"), finding);
    assert_eq!(receiver.got().len(), sent, "doctor pages nobody");
    assert!(run(&arguments).status.success(), "{command}");
    assert_eq!(site.doctor("receivers"), Value::Null);
    assert_eq!(get(site, "/v1/incidents")["incidents"], json!([]));

    receiver.answer(503);
    tries(site, "web-1", 3);
    site.wait("doctor reports a real delivery", |site| {
        site.doctor("receivers")["detail"].to_string().contains("failed")
    });
}

#[test]
fn a_test_notification_fails_if_only_the_last_resort_gets_it() {
    let receiver = Receiver::start();
    let cluster = vigil_tests::Cluster::start(1);
    let site = &cluster.sites[0];
    let webhook = format!("webhook: {}", receiver.url);
    for (path, text) in [
        ("receivers/team", webhook.as_str()),
        ("policies/night", "steps: [{person: ada}]\nlast_resort: {receiver: team}\n"),
        ("routes/disk", "match: rule=disk\npolicy: night\n"),
    ] {
        site.put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
    }
    site.wait("the documents are in force", |site| {
        let (_, preview) = site.post("/v1/oncall/preview", r#"{"policy": "night"}"#);
        let routed = get(site, "/v1/receivers/test?label=rule=disk");
        preview["steps"][0]["pages"][0]["to"] == "team" && routed["destinations"][0]["policy"] == "night"
    });
    let sent = run(&["alerts", "test-route", "rule=disk", "--send", "--url", &site.node().url]);
    let table = String::from_utf8_lossy(&sent.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(table.contains("team delivered policy night failed: there is no") && table.contains("ada"), "{table}");
    assert_eq!(sent.status.code(), Some(1));
}

#[test]
fn a_full_site_raises_an_incident_on_every_member() {
    let mut cluster = vigil_tests::Cluster::start(2);
    let full = &mut cluster.sites[1];
    full.stop();
    full.set("VIGIL_STORAGE__MAX_DISK", "1GiB");
    full.start();
    let ballast = std::fs::File::create(full.node().dir.join("ballast")).expect("writable");
    ballast.set_len(1 << 30).expect("a sparse file");
    full.wait("it is full", |site| site.client().post("/v1/ingest", &[], b"x\n").is_ok_and(|sent| sent.status == 507));
    for site in &cluster.sites {
        let metrics = |site: &Site| site.client().get("/metrics", &[]).map(|answer| answer.text).unwrap_or_default();
        let line = "vigil_member_incident{member=\"site-b\",rule=\"vigil.member.full\"} 1";
        site.wait("the incident is open", |site| metrics(site).contains(line));
    }
    let refused = cluster.sites[1].client().post("/v1/ingest", &[], b"still refused\n").expect("reachable");
    assert_eq!(refused.status, 507);
}

#[test]
fn test_and_backtest_evaluate_the_condition_of_a_window_rule() {
    let cluster = vigil_tests::Cluster::start(1);
    let site = &cluster.sites[0];
    let place = tempfile::tempdir().expect("a place for tests");
    let path = |name: &str| place.path().join(name).to_string_lossy().into_owned();
    std::fs::write(path("rule.yml"), RULE).expect("writable");
    let event = |host: &str| json!({"time": "2020-01-01T10:00:00Z", "host": host, "message": "Failed password"});
    let events = ["a", "b", "a", "b", "a"].map(|host| event(host).to_string() + "\n").concat();
    std::fs::write(path("events.ndjson"), &events).expect("writable");
    site.client().ingest(&events);
    tries(site, "b", 1);
    let at = "2020-01-01T10:00:00Z";
    let incident = json!({"group": {"host": "a"}, "from": at, "to": at, "count": 3});
    let printed = |arguments: &[&str]| serde_json::from_slice::<Value>(&run(arguments).stdout).expect("one JSON value");

    let tested = printed(&["rules", "test", &path("rule.yml"), "--events", &path("events.ndjson")]);
    assert_eq!(tested, json!({"rules": ["tries"], "incident": incident}));
    let url = &site.node().url;
    let tested = printed(&["rules", "backtest", &path("rule.yml"), "--from", "2019-12-01", "--json", "--url", url]);
    assert_eq!((&tested["events"], &tested["incidents"]), (&json!(6), &json!([incident])));
}

#[test]
fn status_shows_what_rules_hold_in_memory() {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(1, &[RULE]);
    let site = &cluster.sites[0];
    tries(site, "web-1", 3);
    site.wait("the incident is counted", |site| get(site, "/v1/status")["resources"]["incidents"] == 1);
    let used = &get(site, "/v1/status")["resources"];
    assert!(used["window_bytes"].as_u64() > Some(0) && used["window_bytes_limit"] == 256 << 20, "{used}");
}

#[test]
fn a_member_that_is_offline_for_days_is_one_incident() {
    let clock = vigil_tests::TestClock::start();
    let mut cluster = vigil_tests::Cluster::with_clock(&clock, &[("a", ""), ("b", "")]);
    cluster.sites[1].stop();
    let site = &cluster.sites[0];
    let incidents = |site: &Site| get(site, "/v1/incidents?rule=vigil.member.offline")["incidents"].take();
    site.hurry("it is reported", |site| !incidents(site)[0].is_null());
    for _ in 0..2 {
        let before = incidents(site)[0]["to"].take();
        clock.advance(std::time::Duration::from_secs(13 * 3_600));
        site.hurry("it is reported again", |site| incidents(site)[0]["to"] != before);
    }
    assert_eq!(incidents(site).as_array().map(Vec::len), Some(1));
}
