//! Tests the report of a week on a real node.

use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use vigil_tests::spans::Span;
use vigil_tests::{Receiver, run};

use super::{RULE, get, is_notified, tries};

const HOUR: u64 = 3_600;

#[test]
fn the_report_ranks_errors_rules_services_and_pages_and_reaches_a_receiver() {
    let receiver = Receiver::start();
    let (_place, cluster) = receiver.watched(1, &[RULE]);
    let site = &cluster.sites[0];
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let error = |hours: u64, message: &str| {
        json!({"time": now - hours * HOUR, "level": "ERROR", "service": "cart", "message": message}).to_string() + "\n"
    };
    let locks = [200, 30, 2, 1].map(|hours| error(hours, &format!("lock {hours} \x1b[31mtimed out\x1b[0m")));
    site.client().ingest(&(locks.concat() + &error(3, "this happened once")));
    let slow = Span { duration_ns: 2_000_000_000, ..Span::root(2, "search", now - HOUR) };
    site.client().export_spans(&[Span::root(1, "cart", now - HOUR), slow]);
    for host in ["web-1", "web-2"] {
        tries(site, host, 3);
        site.wait("the page is recorded", |site| is_notified(site, host));
    }

    let report = get(site, "/v1/report");
    assert_eq!(report["warnings"], json!([]));
    let ranking = |section: usize| -> Value {
        let items = report["sections"][section]["items"].as_array().unwrap();
        items.iter().map(|item| json!([item["name"], item["value"], item["previous"]])).collect()
    };
    assert_eq!(ranking(0), json!([["cart: lock <_> timed out", 3.0, 1.0]]));
    assert_eq!(ranking(1), json!([["Somebody tries passwords", 2.0, 0.0]]));
    assert_eq!(ranking(2), json!([["search", 2e9, 0.0], ["cart", 1e7, 0.0]]));
    assert_eq!(ranking(3), ranking(1));

    let command = |arguments: &[&str]| run(&[&["report", "--url", &site.node().url], arguments].concat());
    let printed = String::from_utf8(command(&[]).stdout).unwrap();
    assert!(printed.contains("▁▁▁▁▁▅█ 3 events, up 200%\n  Example: lock 1 timed out"), "{printed}");
    assert!(command(&["--send", "ops"]).status.success());
    site.wait("the report arrives", |_| receiver.got().iter().any(|it| it.to_string().contains("work took 2.00 s")));
    assert!(!command(&["--send", "nobody"]).status.success());

    let scheduled = Receiver::start();
    let activate = |path: &str, text: &str| site.put(path, &json!({"text": text, "activate": true}));
    activate("/v1/documents/receivers/list", &format!("webhook: {}", scheduled.url));
    activate("/v1/documents/workflows/weekly", "{name: Weekly, schedule: 2s, workflow: [{report: list}]}");
    site.wait("a workflow sends it", |_| scheduled.got().iter().any(|it| it.to_string().contains("work took 2.00 s")));
}

#[test]
fn a_report_still_counts_the_pages_of_a_changed_rule() {
    let receiver = Receiver::start();
    let (_place, mut cluster) = receiver.watched(1, &[RULE]);
    let site = &mut cluster.sites[0];
    tries(site, "web-1", 3);
    site.wait("the page is recorded", |site| is_notified(site, "web-1"));
    let counts =
        |site: &vigil_tests::Site| ["warnings", "total"].map(|name| get(site, "/v1/oncall/report")[name].take());
    let before = counts(site);
    assert_eq!(before[0], json!([]));
    assert_eq!(before[1]["pages"], 1, "{before:?}");

    let raised = RULE.replace("count >= 3", "count >= 5");
    site.post("/v1/rules", &json!({"rules": [{"text": raised}], "activate": true}).to_string());
    site.stop();
    site.start();
    assert_eq!(counts(site), before);
}
