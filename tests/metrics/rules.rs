//! Tests of recording and alerting rules, and of the alerts that a Prometheus sends.

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_model::Timestamp;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Receiver, Site, input, run};

use crate::{Node, admin_token, token};

const RULES: &str = "groups:
- name: hosts
  interval: 1s
  rules:
  - alert: Down
    expr: up == 0
    for: 1s
    labels: {severity: critical}
    annotations: {summary: '{{ $labels.instance }} is down ({{ $value }})'}
  - record: job:up:count
    expr: count by (job) (up)
  - alert: TooFew
    expr: job:up:count < 2
";

/// Starts sites that evaluate [`RULES`], and tell the receiver of beginnings and ends at once.
fn watched(count: usize, receiver: &Receiver) -> (TempDir, Cluster) {
    let place = tempfile::tempdir().expect("a directory");
    let mut settings = receiver.settings();
    settings["alerts"]["route"]["group_interval"] = json!("1s");
    let config = write(&place, "vigil.yaml", &settings.to_string());
    let cluster = Cluster::start_with(count, &["--config", &config]);
    let rules = write(&place, "hosts.yml", RULES);
    let imported = run(&["rules", "import", &rules, "--enable", "--url", &cluster.sites[0].node().url]);
    assert!(imported.status.success(), "{imported:?}");
    (place, cluster)
}

fn write(place: &TempDir, name: &str, text: &str) -> String {
    let path = place.path().join(name);
    std::fs::write(&path, text).expect("writable");
    path.to_string_lossy().into_owned()
}

fn get(site: &Site, path: &str) -> Value {
    site.client().get(path, &[]).expect("reachable").json()
}

/// Writes `up` for some instances of the job `web`.
fn set_up(site: &Site, instances: &[(&str, f64)]) {
    let series = |(instance, value): &(&str, f64)| {
        Series::new("up", &[("job", "web"), ("instance", instance)]).sample(now_millis(), *value)
    };
    site.client().remote_write(&instances.iter().map(series).collect::<Vec<_>>());
}

/// Returns the incidents of alerts.
fn incidents(site: &Site) -> Vec<Value> {
    let all = get(site, "/v1/incidents?state=open&state=resolved");
    let all = all["incidents"].as_array().unwrap_or_else(|| panic!("{all}"));
    all.iter().filter(|incident| incident["alert"].is_object()).cloned().collect()
}

/// Returns the title, instance and state of each incident of an alert, sorted.
fn incident_lines(site: &Site) -> Vec<String> {
    let line = |incident: &Value| {
        let words = [&incident["title"], &incident["labels"]["instance"], &incident["state"]];
        words.iter().filter_map(|word| word.as_str()).collect::<Vec<_>>().join(" ")
    };
    let mut lines: Vec<String> = incidents(site).iter().map(line).collect();
    lines.sort();
    lines
}

fn notified(receiver: &Receiver, title: &str) -> Vec<Value> {
    let about = receiver.got().into_iter().filter(|notice| notice["data"]["title"] == title);
    about.map(|notice| notice["data"]["status"].clone()).collect()
}

fn rule(site: &Site, name: &str) -> Value {
    get(site, &format!("/api/v1/rules?rule_name[]={name}"))["data"]["groups"][0]["rules"][0].clone()
}

/// Returns when the site last evaluated the whole group.
fn last_evaluation(site: &Site) -> Value {
    rule(site, "TooFew")["lastEvaluation"].clone()
}

#[test]
fn an_alert_is_one_incident_on_all_nodes_and_is_notified_once_across_a_restart() {
    let receiver = Receiver::start();
    let (_place, mut cluster) = watched(2, &receiver);
    set_up(&cluster.sites[0], &[("a", 0.0), ("b", 1.0)]);
    cluster.sites.iter().for_each(|site| site.wait_equal(["Down a open"], incident_lines));
    let incident = incidents(&cluster.sites[1]).remove(0);
    assert_eq!(incident["rule"], "metrics.hosts/Down");
    assert_eq!(get(&cluster.sites[1], "/v1/incidents?rule=metrics.hosts")["incidents"][0]["id"], incident["id"]);
    assert_eq!(incident["severity"], "critical");
    assert_eq!(incident["description"], "a is down (0)");
    assert_eq!(incident["alert"]["expr"], "up == 0");
    cluster.sites[1].wait("it lists the alert", |site| {
        get(site, "/api/v1/alerts")["data"]["alerts"][0]["state"] == "firing"
            && site.client().promql("count by (alertstate) (ALERTS)") == [r#"{alertstate="firing"} 1"#]
    });
    cluster.sites[0].wait("the receiver is notified", |_| notified(&receiver, "Down") == ["firing"]);

    cluster.sites[1].stop();
    cluster.sites[1].start();
    for _ in 0..3 {
        let before = last_evaluation(&cluster.sites[1]);
        cluster.sites[1].wait("the rules are evaluated again", |site| last_evaluation(site) != before);
    }
    cluster.sites[1].wait_equal(["Down a open"], incident_lines);

    set_up(&cluster.sites[1], &[("a", 1.0), ("b", 1.0)]);
    cluster.sites.iter().for_each(|site| site.wait_equal(["Down a resolved"], incident_lines));
    cluster.sites[0].wait("it is told of the end", |_| notified(&receiver, "Down") == ["firing", "resolved"]);
}

#[test]
fn what_depends_on_a_missing_site_is_unknown_and_the_rest_goes_on() {
    let receiver = Receiver::start();
    let (_place, mut cluster) = watched(2, &receiver);
    // With a short range, the samples of a missing site go out of view within the test.
    let short = RULES.replace("up == 0", "last_over_time(up[8s]) == 0").replace("(up)", "(last_over_time(up[8s]))");
    cluster.sites[0].put("/v1/rules/metrics.hosts", &json!({"text": short.replace("< 2", "== 1"), "activate": true}));
    let feed = |sites: &[Site], near: f64, far: Option<f64>| {
        set_up(&sites[0], &[("near", near)]);
        far.into_iter().for_each(|far| set_up(&sites[1], &[("far", far)]));
    };
    set_up(&cluster.sites[1], &[("far", 0.0)]);
    cluster.wait_in_step();
    let is_open = |site: &Site, label: &str, value: &str| {
        incidents(site).iter().any(|incident| incident["labels"][label] == value && incident["state"] == "open")
    };
    cluster.sites[0].wait("the far instance is down, and both count", |site| {
        feed(&cluster.sites, 1.0, Some(0.0));
        let counted = site.client().promql("job:up:count") == [r#"job:up:count{job="web"} 2"#];
        is_open(site, "instance", "far") && counted && !is_open(site, "alertname", "TooFew")
    });

    cluster.sites[1].stop();
    let site = &cluster.sites[0];
    site.wait("the far instance is out of view", |site| {
        feed(&cluster.sites, 1.0, None);
        site.client().promql("count(last_over_time(up[8s]))") == ["{} 1"]
    });
    site.wait("the near instance alerts", |site| {
        feed(&cluster.sites, 0.0, None);
        is_open(site, "instance", "near")
    });
    assert!(is_open(site, "instance", "far"), "it must not resolve");
    assert!(!is_open(site, "alertname", "TooFew"), "it must not fire");
    assert_eq!(site.client().promql("job:up:count"), [r#"job:up:count{job="web"} 2"#], "no partial count is recorded");
    for name in ["Down", "job:up:count", "TooFew"] {
        let rule = rule(site, name);
        assert_eq!(rule["health"], "unknown", "{rule}");
        assert_eq!(rule["lastError"], "missing data: this node lacks samples of site-b");
    }
    let health = run(&["rules", "health", "--url", &site.node().url]);
    assert!(!health.status.success() && String::from_utf8_lossy(&health.stdout).contains("site-b"), "{health:?}");
    let during = now_millis() / 1000 - 1;

    cluster.sites[1].start();
    cluster.sites[0].wait("the far instance has recovered, and the gap is filled", |site| {
        feed(&cluster.sites, 1.0, Some(1.0));
        let recorded = site.client().promql(&format!("count(count_over_time(job:up:count[1s] @ {during}))"));
        !is_open(site, "instance", "far") && recorded == ["{} 1"] && rule(site, "TooFew")["health"] == "ok"
    });
}

#[test]
fn an_edge_node_does_not_keep_a_full_node_from_recording() {
    // The order of the nodes differs by group, so the edge node is all but certain to be first in one.
    const GROUPS: usize = 12;
    let mut cluster = Cluster::apart(1, &[]);
    cluster.add("edge", &["--profile", "edge"]).start();
    let (full, edge) = (&cluster.sites[0], &cluster.sites[1]);
    edge.join_by(&full.invite());
    let group = |number: usize| {
        let rule = json!({"record": "instance:up", "expr": "up", "labels": {"group": format!("g{number}")}});
        json!({"name": format!("g{number}"), "interval": "4s", "rules": [rule]})
    };
    let text = json!({"groups": (0..GROUPS).map(group).collect::<Vec<_>>()}).to_string();
    full.put("/v1/rules/metrics.g0", &json!({"text": text, "activate": true}));

    for (site, instance) in [(edge, "near"), (full, "far")] {
        set_up(site, &[(instance, 1.0)]);
        site.wait("every group records the site's instance", |site| {
            site.client().promql(&format!(r#"count(instance:up{{instance="{instance}"}})"#))
                == [format!("{{}} {GROUPS}")]
        });
    }
    assert!(edge.client().promql("vigil_rule_group_recorded_timestamp_seconds").is_empty(), "it writes no receipt");
}

#[test]
fn the_series_of_a_member_with_a_full_disk_are_missing() {
    let receiver = Receiver::start();
    let (_place, mut cluster) = watched(2, &receiver);
    let full = &mut cluster.sites[1];
    full.stop();
    full.set("VIGIL_STORAGE__MAX_DISK", "1GiB");
    full.start();
    set_up(full, &[("far", 0.0)]);
    let ballast = std::fs::File::create(full.node().dir.join("ballast")).expect("writable");
    ballast.set_len(1 << 30).expect("a sparse file");

    cluster.sites[0].wait("queries and rules know it", |site| {
        let warnings = get(site, "/api/v1/query?query=up")["warnings"].to_string();
        warnings.contains("site-b (its disk is full") && rule(site, "Down")["health"] == "unknown"
    });
}

#[test]
fn disabling_a_file_ends_its_incidents_and_series() {
    let receiver = Receiver::start();
    let (_place, cluster) = watched(1, &receiver);
    let site = &cluster.sites[0];
    set_up(site, &[("a", 1.0)]);
    site.wait_equal(["TooFew open"], incident_lines);
    assert_eq!(site.client().promql("job:up:count"), [r#"job:up:count{job="web"} 1"#]);
    assert!(run(&["rules", "disable", "metrics.hosts", "--url", &site.node().url]).status.success());
    site.wait_equal(["TooFew resolved"], incident_lines);
    site.wait("the series have ended", |site| site.client().promql("job:up:count or ALERTS").is_empty());
    assert_eq!(get(site, "/api/v1/rules")["data"]["groups"], json!([]));
}

#[test]
fn the_alerts_of_two_prometheus_servers_are_one_incident_that_ends_with_them() {
    let receiver = Receiver::start();
    let (_place, cluster) = watched(2, &receiver);
    let send = |site: &Site, instance: &str, starts_ms: i64, ends_ms: i64| {
        let alert = json!({
            "labels": {"alertname": "Full", "instance": instance, "severity": "warning"},
            "annotations": {"summary": "No room"},
            "startsAt": Timestamp::from_millis(starts_ms).to_string(),
            "endsAt": Timestamp::from_millis(ends_ms).to_string(),
            "generatorURL": "http://prometheus:9090/graph?g0.expr=free+%3C+1&g0.tab=1",
        });
        assert_eq!(site.post("/api/v2/alerts", &json!([alert]).to_string()).0, 200);
    };
    let began = now_millis() - 60_000;
    send(&cluster.sites[0], "a", began, began + 600_000);
    send(&cluster.sites[1], "a", began + 7_000, began + 600_000);
    cluster.wait_in_step();
    cluster.sites.iter().for_each(|site| site.wait_equal(["Full a open"], incident_lines));
    let incident = incidents(&cluster.sites[0]).remove(0);
    assert_eq!(incident["severity"], "medium");
    assert_eq!(incident["alert"]["expr"], "free < 1");
    cluster.sites[0].wait("the receiver is notified", |_| !notified(&receiver, "Full").is_empty());

    send(&cluster.sites[1], "a", began + 7_000, now_millis() - 1);
    // Its sender goes away without a word.
    send(&cluster.sites[0], "b", began, now_millis() + 1_000);
    cluster.sites.iter().for_each(|site| site.wait_equal(["Full a resolved", "Full b resolved"], incident_lines));
}

#[test]
fn erasing_the_events_of_an_alert_takes_its_labels_off_the_incident() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let alert = json!([{"labels": {"alertname": "Quota", "instance": "anna"}}]);
    assert_eq!(site.post("/api/v2/alerts", &alert.to_string()).0, 200);
    site.wait_equal(["Quota anna open"], incident_lines);
    let erased = run(&[
        "privacy",
        "erase",
        "--where",
        "labels.instance:anna",
        "--reason",
        "asked",
        "--yes",
        "--url",
        &site.node().url,
    ]);
    assert!(erased.status.success(), "{erased:?}");
    site.wait_equal(["Quota open"], incident_lines);
    assert!(!incidents(site)[0].to_string().contains("anna"));
}

#[test]
fn a_caller_who_sees_only_some_series_sees_no_rules_and_no_alerts() {
    let node = Node::start("");
    let client = node.client();
    let admin = admin_token(&client);
    let order = json!({"name": "blue", "role": "reader", "filter": "team:=blue"});
    let blue = token(&client, &[("authorization", &admin)], &order);
    for path in ["/api/v1/rules", "/api/v1/alerts"] {
        let status = |token: &str| client.get_with(path, &[], &[("authorization", token)]).expect("reachable").status;
        assert_eq!([status(&admin), status(&blue)], [200, 403], "{path}");
    }
}

#[test]
fn the_rules_about_vigil_itself_are_valid() {
    let linted = run(&["rules", "lint", &input("../deploy/prometheus/alerts.yml").to_string_lossy()]);
    assert!(linted.status.success() && linted.stdout.is_empty(), "{linted:?}");
}
