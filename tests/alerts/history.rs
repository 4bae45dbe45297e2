//! Tests that a node lists the incidents of window rules long after their counts have left its memory.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, TestClock};

use crate::{RULE, get};

const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);

const SILENT: &str = "title: T\nid: silent\nquery: heartbeat\ngroup-by: host\nwindow: 1m\ngrace: 15s\nremember: 1m\n\
                      when: count < 1\n";
const NEW_USER: &str = "title: T\nid: new-user\nquery: login\nwindow: 1h\nremember: 20d\nlearn: 1h\nwhen: new user\n";

fn activate(site: &Site, rules: &[&str]) {
    let rules: Vec<Value> = rules.iter().map(|text| json!({ "text": text })).collect();
    let (_, answer) = site.post("/v1/rules", &json!({"rules": rules, "activate": true}).to_string());
    assert_eq!(answer["refused"], json!([]));
}

/// Sends an event three times, which is enough for [`RULE`].
fn send(site: &Site, message: &str, user: &str, time: Duration) {
    let event = json!({"time": time.as_millis() as u64, "host": "web-1", "user": user, "message": message});
    site.client().ingest(&format!("{event}\n").repeat(3));
}

/// Returns the incidents of the test's own rules by their ids.
fn incidents(site: &Site) -> BTreeMap<String, Value> {
    let answer = get(site, "/v1/incidents?limit=1000");
    let all = answer["incidents"].as_array().expect("it is a list").iter();
    let of_rules = all.filter(|incident| incident["rule"].as_str().is_some_and(|rule| !rule.starts_with("vigil.")));
    let summary = |it: &Value| json!({"rule": it["rule"], "labels": it["labels"], "span": [it["from"], it["to"]], "events": it["events"]});
    of_rules.map(|incident| (incident["id"].to_string(), summary(incident))).collect()
}

fn rules_with_incidents(site: &Site) -> Vec<String> {
    let mut rules: Vec<String> =
        incidents(site).values().filter_map(|it| it["rule"].as_str().map(Into::into)).collect();
    rules.sort();
    rules
}

/// Afterwards, the rules that were activated together with [`RULE`] are at work too.
fn raise_an_incident(site: &Site, clock: &TestClock) {
    site.wait("the rules are at work", |site| {
        send(site, "Failed password", "ada", clock.now());
        !incidents(site).is_empty()
    });
}

fn restart(site: &mut Site) {
    site.stop();
    site.start();
}

#[test]
fn incidents_of_months_ago_survive_a_restart_and_reach_a_new_member() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    activate(site, &[RULE, SILENT]);
    raise_an_incident(site, &clock);
    send(site, "heartbeat", "", clock.now());
    // Stopping writes the last counts.
    restart(site);
    clock.advance(HOUR);
    site.hurry("the host is silent", |site| rules_with_incidents(site) == ["silent", "tries"]);
    let expected = incidents(site);

    clock.advance(20 * DAY);
    restart(site);
    site.wait_equal(expected.clone(), incidents);
    cluster.join_with_settings("b", "");
    cluster.sites[1].wait_equal(expected.clone(), incidents);

    // Each start reads only the last thirty days, and the older records that the one before has listed.
    for _ in 0..2 {
        clock.advance(25 * DAY);
        restart(&mut cluster.sites[0]);
        cluster.sites[0].wait_equal(expected.clone(), incidents);
    }
}

#[test]
fn neither_downtime_nor_an_import_is_recalled_as_silence() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    activate(site, &[RULE, SILENT]);
    raise_an_incident(site, &clock);
    send(site, "heartbeat", "", clock.now() - 10 * DAY);
    send(site, "heartbeat", "", clock.now());
    site.stop();
    clock.advance(5 * DAY);
    site.start();
    site.wait_equal(vec!["tries".to_owned()], rules_with_incidents);
    send(site, "the node is back", "", clock.now());
    restart(site);
    site.wait_equal(vec!["tries".to_owned()], rules_with_incidents);
}

#[test]
fn a_lower_threshold_does_not_apply_to_earlier_weeks() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    let other = |threshold| format!("title: T\nid: other\nquery: password\nwindow: 1h\nwhen: count > {threshold}\n");
    activate(site, &[RULE, &other(1_000_000)]);
    raise_an_incident(site, &clock);
    site.stop();
    clock.advance(5 * DAY);
    site.start();
    activate(site, &[&other(1)]);
    restart(site);
    site.wait_equal(vec!["tries".to_owned()], rules_with_incidents);
}

#[test]
fn events_just_before_days_of_downtime_raise_their_incidents_afterwards() {
    let clock = TestClock::start();
    let mut cluster = Cluster::with_clock(&clock, &[("a", "")]);
    let site = &mut cluster.sites[0];
    activate(site, &[RULE, NEW_USER]);
    raise_an_incident(site, &clock);
    // Ada comes while the rule is learning.
    for (user, expected) in [("ada", &["tries"][..]), ("ben", &["new-user", "tries"])] {
        send(site, "login", user, clock.now());
        site.stop();
        clock.advance(9 * DAY);
        site.start();
        site.hurry("the new user is listed", |site| rules_with_incidents(site) == expected);
    }
}
