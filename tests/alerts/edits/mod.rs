//! Tests that every page and every end is told when rules, routes and time change during an incident.

mod records;
mod rules;
mod upgrade;

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, TestClock, settle};

use crate::get;
use crate::workflows::activate;

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);

const SIGMA: &str =
    "title: Errors\nid: errors\nlogsource: {product: shop}\ndetection: {it: {message: error}, condition: it}\n";
const SILENT: &str = "title: Silent\nid: silent\ngroup-by: host\nwindow: 1m\nwhen: count < 1\nremember: 6d\n";

/// One node on a test clock, which notifies `ops` of everything.
struct Scene {
    clock: TestClock,
    cluster: Cluster,
    ops: Receiver,
}

fn errors_rule(rest: &str) -> String {
    format!("title: Errors\nid: errors\nquery: error\nwindow: 1m\n{rest}\n")
}

fn settings_for(ops: &Receiver) -> Value {
    let mut settings = ops.settings();
    settings["alerts"]["route"]["group_interval"] = json!("1s");
    settings["alerts"]["explain"] = json!(false);
    settings
}

/// Returns the incidents of a rule, oldest first.
fn of_rule(site: &Site, rule: &str) -> Vec<Value> {
    let mut incidents =
        get(site, &format!("/v1/incidents?rule={rule}"))["incidents"].as_array().cloned().unwrap_or_default();
    incidents.sort_by_key(|incident| incident["from"].to_string());
    incidents
}

fn states(site: &Site, rule: &str) -> Vec<Value> {
    of_rule(site, rule).iter().map(|incident| json!([incident["state"], incident["reason"]])).collect()
}

fn decide(site: &Site, incident: &Value, decision: &str) {
    let path = format!("/v1/incidents/{}", incident["id"].as_str().expect("it has an id"));
    assert_eq!(site.post(&path, &json!({"decision": decision}).to_string()).0, 200);
}

fn acknowledge(site: &Site, incident: &Value) {
    decide(site, incident, "acknowledge");
}

fn silence(site: &Site, host: &str, until: &str) {
    let silence = json!({"tests": [format!("host={host}")], "until": until, "comment": "known"});
    assert_eq!(site.post("/v1/silences", &silence.to_string()).0, 200);
}

/// Returns what a receiver has heard about a rule.
fn heard(receiver: &Receiver, rule: &str) -> Vec<Value> {
    let about = receiver.got().into_iter().filter(|notice| notice["data"]["rule"] == rule);
    about.map(|notice| notice["data"]["status"].clone()).collect()
}

/// Counts the records of a site that have copied the name of Anna's laptop.
fn copies(site: &Site) -> Option<usize> {
    let answer = site.client().get("/v1/query", &[("q", "annas-laptop"), ("class", "findings")]);
    answer.expect("it is reachable").json()["rows"].as_array().map(Vec::len)
}

fn erase_errors(site: &Site) {
    let erasure = json!({"where": "message:=error", "classes": ["logs"], "reason": "request 17"});
    assert_eq!(site.post("/v1/privacy/erase", &erasure.to_string()).0, 200);
}

impl Scene {
    fn start(change: impl FnOnce(&mut Value)) -> Scene {
        let (clock, ops) = (TestClock::start(), Receiver::start());
        let mut settings = settings_for(&ops);
        change(&mut settings);
        Scene { cluster: Cluster::with_clock(&clock, &[("a", &settings.to_string())]), clock, ops }
    }

    fn site(&self) -> &Site {
        &self.cluster.sites[0]
    }

    fn activate(&self, id: &str, text: &str) {
        activate(self.site(), &format!("rules/{id}"), text);
        settle();
    }

    fn log(&self, host: &str, message: &str, count: usize, age: Duration) {
        let time = (self.clock.now() - age).as_millis() as u64;
        let event = json!({"time": time, "host": host, "message": message, "logsource.product": "shop"});
        self.site().client().ingest(&format!("{event}\n").repeat(count));
    }

    fn wait_for_pages(&self, rule: &str, expected: &[&str]) {
        self.site().hurry("the receiver has heard it", |_| heard(&self.ops, rule).len() >= expected.len());
        assert_eq!(heard(&self.ops, rule), expected);
    }

    /// Lets all happen that is due within seconds.
    fn rest(&self) {
        for _ in 0..3 {
            self.clock.advance(Duration::from_secs(5));
            settle();
        }
    }

    fn restart(&mut self) {
        self.cluster.sites[0].stop();
        self.cluster.sites[0].start();
    }
}
