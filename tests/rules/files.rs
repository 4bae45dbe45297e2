//! Tests what becomes of rule files: how they are stored, compared with the data, and run against test cases.

use std::path::Path;

use serde_json::json;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Site, run};

use crate::{rule, store, tries};

fn window_rule(id: &str, query: &str) -> String {
    format!("title: {id}\nid: {id}\nquery: {query}\ngroup-by: host\nwindow: 1h\nwhen: count > 1\n")
}

fn metric_file(alerts: &[&str]) -> String {
    let rules: String =
        alerts.iter().map(|name| format!("  - {{alert: {name}, expr: {} > 0}}\n", name.to_lowercase())).collect();
    format!("groups:\n- name: Exporter\n  rules:\n{rules}")
}

fn write(directory: &Path, name: &str, text: &str) -> String {
    std::fs::write(directory.join(name), text).expect("writable");
    directory.join(name).display().to_string()
}

/// Returns the exit code and all output.
fn vigil(arguments: &[&str]) -> (Option<i32>, String) {
    let output = run(arguments);
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

fn import(site: &Site, path: &str) -> String {
    let (code, text) = vigil(&["rules", "import", path, "--enable", "--url", &site.node().url]);
    assert_eq!(code, Some(0), "{text}");
    text
}

#[test]
fn files_with_the_same_group_name_replace_only_their_own_earlier_version() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let place = tempfile::tempdir().expect("a place");
    let file = |name: &str, alerts: &[&str]| write(place.path(), name, &metric_file(alerts));
    import(site, &file("etcd.yml", &["Down", "EtcdNoLeader", "EtcdSlow"]));
    assert!(import(site, &file("dns.yml", &["Down", "DnsPanic"])).contains("has other rules"));
    file("mail.yml", &["MailQueue"]);
    let directory = place.path().to_string_lossy();
    assert!(import(site, &directory).contains("1 new, 0 edited, 2 unchanged, 0 refused"));

    file("dns.yml", &["Cache", "DnsPanic", "Down"]);
    file("etcd.yml", &["Down", "EtcdNoLeader"]);
    let text = import(site, &directory);
    assert!(text.contains("0 new, 2 edited, 1 unchanged") && text.contains("no longer has EtcdSlow"), "{text}");
    assert_eq!(site.client().get("/api/v1/rules", &[]).expect("reachable").text.matches("\"alerting\"").count(), 6);
}

#[test]
fn each_rule_of_a_file_can_be_disabled() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let text = format!("# Ours\n---\n{}---\n{}---\n{}", window_rule("one", "a"), window_rule("two", "b"), tries("low"));
    store(site, &json!({"name": "one.yml", "text": text}), true);
    assert_eq!(vigil(&["rules", "disable", "two", "--url", &site.node().url]).0, Some(0));
    assert_eq!(["one", "two", "tries"].map(|id| rule(site, id)["state"] == "active"), [true, false, true]);
}

#[test]
fn a_rule_that_cannot_match_is_named_when_it_is_saved_and_in_reports() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().remote_write(&[Series::new("node_load1", &[]).sample(now_millis(), 9.0)]);
    site.client().ingest(r#"{"message": "hello", "status": 200}"#);
    let cases = [
        (window_rule("load", "node_load1 > 5"), "`node_load1` is a metric"),
        (window_rule("typo", "stauts:500"), "did you mean `status`?"),
        (metric_file(&["Node_laod1"]), "did you mean `node_load1`?"),
    ];
    for (text, hint) in &cases {
        let saved = store(site, &json!({"text": text}), true);
        assert!(saved["warnings"].to_string().contains(hint), "{saved}");
        let report = vigil(&["report", "--url", &site.node().url]).1;
        assert!(report.contains(hint), "{report}");
    }
    let typed = json!({"text": cases[0].0}).to_string();
    assert!(site.post("/v1/lint/documents/rules", &typed).1.to_string().contains("is a metric"));
    assert_eq!(store(site, &json!({"text": window_rule("rare", "status:500")}), true)["warnings"], json!([]));
    assert!(vigil(&["rules", "coverage", "--url", &site.node().url]).1.contains("3 of 4 active rules cannot fire"));
    site.client().ingest(r#"{"message": "hello", "resource.service.name": "shop", "service.name": "shop"}"#);
    assert_eq!(store(site, &json!({"text": window_rule("shop", "service:shop")}), true)["warnings"], json!([]));
}

const METRIC_RULES: &str = "groups:
- name: shop
  rules:
  - {record: 'job:errors:rate', expr: 'sum by (job) (rate(errors_total[2m]))'}
  - {alert: Errors, expr: 'job:errors:rate > 1', for: 2m, annotations: {summary: '{{ $value }} a second'}}
";

const CASES: &str = r#"rule_files: ['*.yml']
tests:
- input_series: [{series: 'errors_total{job="web"}', values: 0+120x5 600x5}]
  alert_rule_test:
  - {eval_time: 2m, alertname: Errors}
  - {eval_time: 4m30s, alertname: Errors, exp_alerts: [{exp_labels: {job: web}, exp_annotations: {summary: 2 a second}}]}
  - {eval_time: 9m, alertname: Errors}
  promql_expr_test: [{expr: 'job:errors:rate', eval_time: 3m, exp_samples: [{labels: 'job:errors:rate{job="web"}', value: 2}]}]
- input_events: |
    Jan 31 12:00:01 web-1 sshd[7]: Failed password for root
    Jan 31 12:00:02 web-1 sshd[7]: Failed password for root
    Jan 31 12:00:03 web-2 sshd[7]: Failed password for root
  exp_incidents: [{rule: guesses, group: {host: web-1}, count: 2}]
  exp_matches: [{rule: tries, count: 3}]
"#;

#[test]
fn test_cases_pass_and_each_wrong_expectation_fails() {
    let place = tempfile::tempdir().expect("a place");
    write(place.path(), "metrics.yml", METRIC_RULES);
    write(place.path(), "logs.yml", &format!("{}---\n{}", window_rule("guesses", "password"), tries("low")));
    let changes = [
        ("", "", 0),
        ("eval_time: 2m", "eval_time: 5m", 1),
        ("2 a second", "3 a second", 1),
        ("value: 2", "value: 2.1", 1),
        ("host: web-1", "host: web-2", 1),
        ("count: 3", "count: 2", 1),
        ("exp_alerts", "exp_alert", 2),
        ("rule: tries", "rule: other", 2),
        ("600x5", "600x99999999999", 2),
    ];
    for (right, wrong, expected) in changes {
        let (code, text) = vigil(&["rules", "test", &write(place.path(), "cases.yaml", &CASES.replace(right, wrong))]);
        assert_eq!(code, Some(expected), "{wrong}: {text}");
    }
}
