//! Tests situations in which a rule could stay silent about an outage.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::spans::Span;
use vigil_tests::{Cluster, Site, TestClock, settle, unsettled};

use crate::{RULE, get, incident, tries};

const DAY: Duration = Duration::from_secs(86_400);

fn enable(site: &Site, text: &str) {
    let (_, answer) = site.post("/v1/rules", &json!({"rules": [{"text": text}], "activate": true}).to_string());
    assert_eq!(answer["refused"], json!([]));
}

fn enable_metric_rules(site: &Site, rules: Value) {
    enable(site, &json!({"groups": [{"name": "g", "interval": "2s", "rules": rules}]}).to_string());
}

fn open(site: &Site, rule: &str) -> Option<Value> {
    get(site, &format!("/v1/incidents?state=open&rule={rule}"))["incidents"].get(0).cloned()
}

fn failed_call(trace: u128, second: u64) -> Span {
    Span { has_failed: true, ..Span::root(trace, "shop", second) }
}

#[test]
fn a_dead_site_switches_off_only_what_its_absence_would_cause() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", ""), ("b", "")]);
    let rules = json!([
        {"alert": "Sum", "expr": "sum by (job) (rate(errors_total[1m])) > 5"},
        {"record": "job:errors:rate", "expr": "sum by (job) (rate(errors_total[1m]))"},
        {"alert": "Recorded", "expr": "min_over_time(job:errors:rate[10s]) > 5"},
        {"alert": "Spans", "expr": "sum(increase(traces_spanmetrics_calls_total[1m])) > 5"},
        {"alert": "Drop", "expr": "count(last_over_time(errors_total[1m])) == 1"},
        {"alert": "Absent", "expr": "absent_over_time(errors_total{instance='b'}[1m])"},
    ]);
    let began = clock.now().as_secs();
    let feed = |site: &Site, instance: &str, per_second: u64| {
        let now = clock.now();
        let series = Series::new("errors_total", &[("job", "web"), ("instance", instance)]);
        site.client()
            .remote_write(&[series.sample(now.as_millis() as i64, (per_second * (now.as_secs() - began)) as f64)]);
        site.client().export_spans(&[failed_call(now.as_nanos(), now.as_secs())]);
    };
    feed(&cluster.sites[0], "a", 0);
    feed(&cluster.sites[1], "b", 0);
    cluster.wait_in_step();
    cluster.sites[1].stop();
    let site = &cluster.sites[0];
    enable_metric_rules(site, rules);
    for alert in ["Sum", "Recorded", "Spans"] {
        site.hurry(alert, |site| {
            feed(site, "a", 100);
            let names_b = |incident: Value| incident["description"].as_str().is_some_and(|text| text.contains("of b"));
            clock.now().as_secs() > began + 90 && open(site, &format!("metrics.g/{alert}")).is_some_and(names_b)
        });
    }
    assert_eq!([open(site, "metrics.g/Drop"), open(site, "metrics.g/Absent")], [None, None]);
    assert!(site.client().promql("job:errors:rate").is_empty(), "no partial sum is stored");

    site.hurry("the rules that stay unknown are an incident", |site| {
        clock.advance(Duration::from_secs(4));
        open(site, "vigil.rule.unknown").is_some()
    });
}

#[test]
fn a_node_that_was_down_gives_its_senders_time_before_it_reports_absent_series() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    site.stop();
    clock.advance(Duration::from_secs(10 * 60));
    site.start();
    let rules = json!([{"alert": "Absent", "expr": "absent(load)"}, {"alert": "Always", "expr": "vector(1)"}]);
    enable_metric_rules(site, rules);

    site.hurry("other rules fire", |site| open(site, "metrics.g/Always").is_some());
    assert_eq!(open(site, "metrics.g/Absent"), None);
    site.hurry("the series stays absent", |site| open(site, "metrics.g/Absent").is_some());

    let before = open(site, "metrics.g/Absent").unwrap();
    clock.advance(Duration::from_secs(10 * 60));
    let resumed = clock.now();
    site.hurry("half a minute passes", |_| clock.now() > resumed + Duration::from_secs(30));
    settle();
    assert_eq!(open(site, "metrics.g/Absent").map(|mut it| it["id"].take()), Some(before["id"].clone()), "it goes on");
}

#[test]
fn a_dead_site_neither_ends_a_threshold_nor_switches_off_one_on_other_data() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", ""), ("b", "")]);
    for (name, comparison) in [("slow", "metric: avg(latency)"), ("full", "metric: sum(free), operator: '<'")] {
        let condition = format!("{{type: metric_threshold, {comparison}, aggregate: last, threshold: 5, window: 10s}}");
        let text = format!("policy: {{name: {name}, conditions: [{condition}], workflow: [{{wait: 1s}}]}}");
        cluster.sites[0].put(&format!("/v1/documents/workflows/{name}"), &json!({"text": text, "activate": true}));
    }
    let feed = |site: &Site, name: &str, instance: &str, value: f64| {
        let series = Series::new(name, &[("instance", instance)]);
        site.client().remote_write(&[series.sample(clock.now().as_millis() as i64, value)]);
    };
    cluster.sites[0].hurry("b is slow", |site| {
        feed(site, "latency", "a", 1.0);
        feed(&cluster.sites[1], "latency", "b", 100.0);
        open(site, "workflow:slow/slow").is_some()
    });
    cluster.sites[1].stop();
    let faded = clock.now() + Duration::from_secs(400);
    cluster.sites[0].hurry("a is full", |site| {
        clock.advance(Duration::from_secs(4));
        feed(site, "latency", "a", 1.0);
        feed(site, "free", "a", if clock.now() < faded { 9.0 } else { 1.0 });
        open(site, "workflow:full/full").is_some()
    });
    assert!(open(&cluster.sites[0], "workflow:slow/slow").is_some());
}

#[test]
fn slow_failures_count_when_they_end() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let midnight = now_millis().unsigned_abs() / 86_400_000 * 86_400 - 86_400;
    for (started, seconds) in [(midnight - 20, 60), (midnight + 7_000, 60), (midnight + 9_000, 7_200)] {
        let call = |number| Span {
            duration_ns: seconds * 1_000_000_000,
            ..failed_call(u128::from(started + number), started)
        };
        client.export_spans(&Vec::from_iter((0..100).map(call)));
        let at = started + seconds + 16;
        assert_eq!(
            client.promql(&format!("count(increase(traces_spanmetrics_calls_total[1m] @ {at}) >= 100)")),
            ["{} 1"]
        );
    }
}

#[test]
fn a_careless_metric_and_a_careless_sender_stop_neither_rules_nor_other_senders() {
    let cluster = Cluster::with_settings(&[("a", "metrics: {max_series: 100}")]);
    let site = &cluster.sites[0];
    let one = |name: &str, labels: &[(&str, &str)]| Series::new(name, labels).sample(now_millis(), 1.0);
    let by_label = (0..300).map(|user| one("requests", &[("job", "careless"), ("user", &user.to_string())]));
    let by_name = (0..300).map(|user| one(&format!("requests_of_{user}"), &[("job", "careless")]));
    assert_eq!(site.client().try_remote_write(&Vec::from_iter(by_label.chain(by_name)), &[]).status, 400);
    enable_metric_rules(
        site,
        json!([{"record": "job:load", "expr": "sum(load)"}, {"alert": "Load", "expr": "job:load > 0"}]),
    );
    site.client().remote_write(&[one("load", &[("job", "other")])]);
    site.wait("it fires", |site| open(site, "metrics.g/Load").is_some() && site.client().promql("ALERTS").len() == 1);
    assert_eq!(site.client().promql("count(requests)"), ["{} 100"]);
}

#[test]
fn a_rule_that_keeps_failing_is_an_incident_until_it_is_mended() {
    let clock = TestClock::start();
    let cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &cluster.sites[0];
    let twins = r#"label_replace(vector(1), "a", "1", "", "") or vector(2)"#;
    enable_metric_rules(site, json!([{"alert": "Twins", "expr": twins, "labels": {"a": "same"}}]));
    site.hurry("it is reported", |site| open(site, "vigil.rule.failing").is_some());
    assert!(site.doctor("rules").to_string().contains("metrics.g/Twins"));
    enable_metric_rules(site, json!([{"alert": "Twins", "expr": twins}]));
    site.hurry("it has ended", |site| open(site, "vigil.rule.failing").is_none());
}

#[test]
fn events_of_weeks_ago_raise_a_historical_incident() {
    let mut cluster = Cluster::start(2);
    enable(&cluster.sites[0], RULE);
    cluster.sites[1].wait_equal(cluster.sites[0].rule_set(), Site::rule_set);
    enable(&cluster.sites[1], RULE);
    let time = Timestamp::from_millis(now_millis()).minus(40 * DAY).to_string();
    let line = json!({"time": time, "host": "old", "message": "Failed password"}).to_string() + "\n";
    cluster.sites.iter().for_each(|site| _ = site.client().ingest(&line.repeat(2)));
    let is_listed =
        |site: &Site| incident(site, "old").is_some_and(|it| it["state"] == "historical" && it["events"] == 4);
    cluster.sites.iter().for_each(|site| site.wait("it is listed", is_listed));
    cluster.sites[0].stop();
    cluster.sites[0].start();
    cluster.sites[0].wait("it still is", is_listed);
}

#[test]
fn the_first_events_after_a_start_survive_a_crash_and_earlier_ones_stay_out() {
    let _unsettled = unsettled("the events and the crash must come before detection has begun");
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    tries(site, "before", 3);
    site.kill();
    site.start();
    enable(site, RULE);
    let hosts = ["one", "two", "three", "four"];
    for host in hosts {
        tries(site, host, 3);
        site.kill();
        site.start();
    }
    site.wait_equal([Some(3); 4], |site| hosts.map(|host| incident(site, host)?["events"].as_u64()));
    assert_eq!(incident(site, "before"), None);
}

#[test]
fn a_node_whose_clock_was_days_behind_takes_the_counts_that_it_ignored() {
    let right = TestClock::start();
    let behind = right.split_off();
    let mut cluster = Cluster::start(2);
    enable(&cluster.sites[0], RULE);
    for (site, clock) in cluster.sites.iter_mut().zip([&right, &behind]) {
        site.stop();
        site.use_clock(clock);
        site.start();
    }
    let _unsettled = unsettled("members whose clocks are days apart do not agree on what they have");
    right.advance(3 * DAY);
    cluster.sites[0].wait("it counts by its new time", |site| {
        tries(site, "web", 3);
        incident(site, "web").is_some()
    });
    cluster.sites[1].hurry("it says that it lacks them", |site| {
        behind.advance(Duration::from_secs(60));
        get(site, "/v1/status")["problems"].to_string().contains("over a day ahead")
    });
    behind.advance(3 * DAY);
    cluster.sites[1].wait("it has them", |site| incident(site, "web").is_some());
}
