//! Tests that every page and every end is told when rules, routes and time change during an incident.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Release, Site, TestClock, releases_are_available, run, settle};

use crate::workflows::activate;
use crate::{RULE, get, incident, is_notified, notifications_for, tries};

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

#[test]
fn an_incident_goes_on_under_a_threshold_that_it_reaches_and_ends_under_a_higher_one() {
    let mut scene = Scene::start(|_| ());
    scene.activate("errors", &errors_rule("when: count >= 3"));
    scene.log("web-1", "error", 10, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    acknowledge(scene.site(), &of_rule(scene.site(), "errors")[0]);
    scene.rest();

    scene.activate("errors", &errors_rule("when: count >= 5"));
    scene.rest();
    assert_eq!(states(scene.site(), "errors"), [json!(["acknowledged", null])]);

    scene.activate("errors", &errors_rule("when: count >= 100"));
    scene.wait_for_pages("errors", &["firing", "resolved"]);
    assert_eq!(scene.ops.got()[1]["data"]["reason"], "rule_changed");
    scene.restart();
    scene.site().wait_equal(vec![json!(["resolved", "rule_changed"])], |site| states(site, "errors"));
}

#[test]
fn taking_back_an_edit_opens_an_incident_for_a_condition_that_still_holds() {
    let scene = Scene::start(|_| ());
    let rule = |threshold| errors_rule(&format!("when: count >= {threshold}")).replace("1m", "1d");
    scene.activate("errors", &rule(3));
    scene.log("web-1", "error", 10, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    scene.activate("errors", &rule(100));
    scene.wait_for_pages("errors", &["firing", "resolved"]);
    scene.rest();

    scene.activate("errors", &rule(3));
    scene.wait_for_pages("errors", &["firing", "resolved", "firing"]);
}

#[test]
fn each_edit_within_a_window_opens_an_incident_of_its_own() {
    let scene = Scene::start(|_| ());
    let rule = |host| {
        errors_rule("when: count >= 3")
            .replace("1m", "7d")
            .replace("y: error", &format!("y: error AND NOT host:{host}"))
    };
    let mut pages = Vec::new();
    for host in ["x", "y"] {
        scene.activate("errors", &rule(host));
        scene.wait_for_pages("errors", &pages);
        scene.rest();
        scene.log("web-1", "error", 5, Duration::ZERO);
        pages.push("firing");
        scene.wait_for_pages("errors", &pages);
        pages.push("resolved");
    }
    acknowledge(scene.site(), &of_rule(scene.site(), "errors")[1]);
    scene.activate("errors", &rule("z"));
    scene.wait_for_pages("errors", &pages);
    scene.rest();
    scene.log("web-1", "error", 5, Duration::ZERO);
    let ended = json!(["resolved", "rule_changed"]);
    let expected = [ended.clone(), ended, json!(["open", null])];
    scene.site().hurry("a third incident opens", |site| states(site, "errors") == expected);
}

#[test]
fn the_return_of_a_node_is_no_recovery_while_its_agents_may_resend() {
    let mut scene = Scene::start(|_| ());
    scene.cluster.join_with_settings("b", &settings_for(&scene.ops).to_string());
    scene.activate("errors", &errors_rule("when: count >= 2\nkeep_firing_for: 1m\ngrace: 2m"));
    scene.log("web-1", "error", 3, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    scene.cluster.sites[0].stop();
    scene.rest();
    scene.clock.advance(5 * MINUTE);
    settle();
    scene.cluster.sites[0].start();
    scene.rest();
    scene.rest();
    assert_eq!(heard(&scene.ops, "errors"), ["firing"]);
    scene.wait_for_pages("errors", &["firing", "resolved"]);
}

#[test]
fn an_event_that_is_too_late_for_a_page_does_not_reopen_what_a_person_has_resolved() {
    let scene = Scene::start(|_| ());
    scene.activate("errors", SIGMA);
    scene.log("web-1", "error", 1, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    decide(scene.site(), &of_rule(scene.site(), "errors")[0], "resolve");
    scene.wait_for_pages("errors", &["firing", "resolved"]);

    scene.clock.advance(20 * MINUTE);
    scene.log("web-1", "error", 1, 19 * MINUTE);
    let count = |site: &Site| of_rule(site, "errors").iter().filter_map(|it| it["events"].as_u64()).sum::<u64>();
    scene.site().hurry("the event is listed", |site| count(site) == 2);
    scene.rest();
    assert_eq!(heard(&scene.ops, "errors"), ["firing", "resolved"]);

    scene.log("web-1", "error", 1, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing", "resolved", "firing"]);
}

#[test]
fn a_member_applies_a_rule_to_the_events_that_it_has_accepted_before_it_learned_of_it() {
    let mut scene = Scene::start(|_| ());
    scene.cluster.join_with_settings("b", "");
    scene.cluster.wait_in_step();
    let clock = &scene.clock;
    scene.cluster.each_alone(|place, site| {
        if place == 0 {
            return activate(site, "rules/errors", &errors_rule("when: count >= 3"));
        }
        let event = json!({"time": clock.now().as_millis() as u64, "host": "web-1", "message": "error"});
        site.client().ingest(&format!("{event}\n").repeat(3));
    });
    scene.wait_for_pages("errors", &["firing"]);
    assert_eq!(of_rule(scene.site(), "errors")[0]["events"], 3);
}

#[test]
fn a_host_is_still_expected_after_the_query_has_changed() {
    let scene = Scene::start(|_| ());
    scene.activate("silent", &format!("{SILENT}query: heartbeat"));
    ["web-1", "lab"].into_iter().for_each(|host| scene.log(host, "heartbeat", 1, Duration::ZERO));
    scene.activate("silent", &format!("{SILENT}query: heartbeat AND NOT host:lab"));
    scene.wait_for_pages("silent", &["firing"]);
    scene.rest();
    let hosts: Vec<Value> = of_rule(scene.site(), "silent").iter().map(|it| it["labels"]["host"].clone()).collect();
    assert_eq!(hosts, ["web-1"]);
}

#[test]
fn hosts_that_a_mistyped_query_has_not_counted_are_not_reported_when_it_is_corrected() {
    let scene = Scene::start(|_| ());
    let send_for = |half_minutes| {
        for _ in 0..half_minutes {
            scene.log("web-1", "heartbeat", 1, Duration::ZERO);
            scene.rest();
            scene.rest();
        }
    };
    for (query, half_minutes) in [("heartbeat", 2), ("hartbeat", 6), ("heartbeat", 0)] {
        scene.activate("silent", &format!("{SILENT}query: {query}"));
        send_for(half_minutes);
    }
    scene.rest();
    send_for(2);
    assert_eq!(states(scene.site(), "silent"), Vec::<Value>::new());
    scene.wait_for_pages("silent", &["firing"]);
}

#[test]
fn a_host_is_still_expected_after_its_rule_has_begun_to_group_by_host() {
    let scene = Scene::start(|_| ());
    let rule = format!("{}query: backup", SILENT.replace("1m", "1h"));
    scene.activate("silent", &rule.replace("group-by: host\n", ""));
    scene.log("db-1", "backup", 1, Duration::ZERO);
    scene.rest();
    scene.clock.advance(20 * MINUTE);
    scene.activate("silent", &rule);
    scene.rest();
    scene.clock.advance(2 * HOUR);
    scene.wait_for_pages("silent", &["firing"]);
    assert_eq!(scene.ops.got()[0]["data"]["labels"]["host"], "db-1");
}

#[test]
fn a_longer_window_ends_the_incident_of_a_silent_host_until_it_has_passed() {
    let scene = Scene::start(|_| ());
    scene.activate("silent", &format!("{SILENT}query: heartbeat"));
    scene.log("web-1", "heartbeat", 1, Duration::ZERO);
    scene.wait_for_pages("silent", &["firing"]);
    scene.activate("silent", &format!("{}query: heartbeat", SILENT.replace("1m", "1h")));
    scene.wait_for_pages("silent", &["firing", "resolved"]);
    assert_eq!(states(scene.site(), "silent"), [json!(["resolved", "rule_changed"])]);
    scene.clock.advance(2 * HOUR);
    scene.wait_for_pages("silent", &["firing", "resolved", "firing"]);
}

#[test]
fn a_node_that_wakes_up_judges_a_window_with_the_events_that_it_had_counted() {
    let scene = Scene::start(|_| ());
    let rule =
        "title: Errors\nid: errors\nquery: host:web-1\nwindow: 1h\nwhen: share of 'error' > 5%\nkeep_firing_for: 0s\n";
    scene.activate("errors", rule);
    for _ in 0..4 {
        scene.log("web-1", "error", 3, Duration::ZERO);
        settle();
        let into_hour = Duration::from_secs(scene.clock.now().as_secs() % HOUR.as_secs());
        scene.clock.advance(HOUR - into_hour + 5 * MINUTE);
        scene.rest();
    }
    assert_eq!(heard(&scene.ops, "errors"), ["firing"]);
}

#[test]
fn errors_that_arrive_minutes_late_page_also_under_a_rule_that_waits() {
    let scene = Scene::start(|_| ());
    scene.activate("errors", &errors_rule("when: count >= 3\nfor: 2m"));
    (5..9).rev().for_each(|minutes| scene.log("web-1", "error", 3, minutes * MINUTE));
    scene.wait_for_pages("errors", &["firing"]);
}

#[test]
fn an_acknowledged_incident_stays_one_for_hours_and_days() {
    for (rule, step) in [(SIGMA.to_owned(), HOUR), (errors_rule("when: count >= 1").replace("1m", "1h"), 8 * HOUR)] {
        let scene = Scene::start(|_| ());
        scene.activate("errors", &rule);
        scene.log("web-1", "error", 1, Duration::ZERO);
        scene.wait_for_pages("errors", &["firing"]);
        acknowledge(scene.site(), &of_rule(scene.site(), "errors")[0]);
        for _ in 0..9 {
            scene.clock.advance(step);
            scene.log("web-1", "error", 1, Duration::ZERO);
            scene.rest();
        }
        scene.site().hurry("all events are in it", |site| of_rule(site, "errors")[0]["events"] == 10);
        assert_eq!(states(scene.site(), "errors"), [json!(["acknowledged", null])]);
        assert_eq!(heard(&scene.ops, "errors"), ["firing"]);
    }
}

#[test]
fn a_receiver_hears_the_end_although_the_level_now_routes_elsewhere() {
    let pager = Receiver::start();
    let scene = Scene::start(|settings| {
        settings["alerts"]["receivers"]["pager"] = json!({"webhook": pager.url});
        settings["alerts"]["route"]["routes"] = json!([{"match": "severity=critical", "receiver": "pager"}]);
    });
    scene.activate("errors", &format!("{SIGMA}level: critical"));
    scene.log("web-1", "error", 1, Duration::ZERO);
    scene.site().hurry("the pager has it", |_| heard(&pager, "errors") == ["firing"]);
    scene.activate("errors", &format!("{SIGMA}level: low"));
    scene.wait_for_pages("errors", &["firing"]);

    let id = of_rule(scene.site(), "errors")[0]["id"].as_str().expect("it has an id").to_owned();
    assert_eq!(scene.site().post(&format!("/v1/incidents/{id}"), r#"{"decision": "resolve"}"#).0, 200);
    scene.wait_for_pages("errors", &["firing", "resolved"]);
    scene.site().hurry("the pager hears the end", |_| heard(&pager, "errors") == ["firing", "resolved"]);
}

#[test]
fn a_silence_on_one_host_does_not_cover_the_errors_of_another() {
    let scene = Scene::start(|_| ());
    scene.activate("errors", &errors_rule("when: count >= 1").replace("1m", "1d"));
    silence(scene.site(), "web-1", "now+1h");
    scene.log("web-1", "error", 1, Duration::ZERO);
    scene.site().hurry("it is silenced", |site| states(site, "errors") == [json!(["silenced", null])]);
    scene.log("db-1", "error", 50, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    assert_eq!(scene.ops.got()[0]["data"]["labels"]["host"], Value::Null);
    assert_eq!(of_rule(scene.site(), "errors")[0]["hosts"], json!(["db-1", "web-1"]));
}

#[test]
fn a_dead_host_keeps_its_name_and_its_silence_after_its_logs_have_expired() {
    let mut scene = Scene::start(|settings| settings["retention"] = json!({"logs": {"age": "1d"}}));
    scene.activate("silent", &format!("{}query: heartbeat", SILENT.replace("1m", "10m")));
    silence(scene.site(), "web-1", "now+14d");
    scene.log("web-1", "heartbeat", 1, Duration::ZERO);
    scene.rest();
    for _ in 0..8 {
        scene.clock.advance(DAY / 2);
        scene.log("other", "traffic", 1, Duration::ZERO);
        scene.site().hurry("it is silenced", |site| states(site, "silent") == [json!(["silenced", null])]);
    }
    scene.site().hurry("the heartbeat has expired", |site| site.client().count("heartbeat") == 0);
    scene.restart();
    scene.rest();
    assert_eq!(states(scene.site(), "silent"), [json!(["silenced", null])]);
    assert_eq!(of_rule(scene.site(), "silent")[0]["labels"]["host"], "web-1");
    assert_eq!(heard(&scene.ops, "silent"), Vec::<Value>::new());

    let without = |host| format!("{}query: heartbeat AND NOT host:{host}", SILENT.replace("1m", "10m"));
    scene.activate("silent", &without("db-1"));
    scene.rest();
    scene.activate("silent", &without("web-1"));
    let ended = json!(["resolved", "rule_changed"]);
    scene.site().hurry("its label shows that it is left out", |site| states(site, "silent") == [ended.clone()]);

    scene.activate("silent", &without("db-1"));
    scene.clock.advance(HOUR);
    let expected = [ended, json!(["silenced", null])];
    scene.site().hurry("it is expected again", |site| states(site, "silent") == expected);
}

#[test]
fn edits_and_restarts_leave_the_same_history_on_every_member() {
    let mut scene = Scene::start(|_| ());
    scene.cluster.join_with_settings("b", &settings_for(&scene.ops).to_string());
    scene.activate("errors", &errors_rule("group-by: host\nwhen: count >= 3"));
    scene.log("web-1", "error", 3, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    scene.activate("errors", &errors_rule("group-by: host\nwhen: count >= 9").replace("Errors", "Many errors"));
    scene.log("web-2", "error", 9, Duration::ZERO);
    scene.site().hurry("both are listed", |site| of_rule(site, "errors").len() == 2);
    scene.clock.advance(4 * DAY);
    scene.restart();

    let history = |site: &Site| {
        Vec::from_iter(
            of_rule(site, "errors").iter().map(|it| json!([it["title"], it["labels"]["host"], it["reason"]])),
        )
    };
    let expected = [json!(["Errors", "web-1", "rule_changed"]), json!(["Many errors", "web-2", "recovered"])];
    scene.cluster.join_with_settings("c", "");
    for site in &scene.cluster.sites {
        site.hurry("it lists both as they were", |site| history(site) == expected);
        let id = of_rule(scene.site(), "errors")[0]["id"].as_str().expect("it has an id").to_owned();
        let postmortem = site.client().get(&format!("/v1/incidents/{id}/postmortem"), &[]).expect("it is reachable");
        assert_eq!(postmortem.status, 200);
    }
}

#[test]
fn a_notification_links_to_its_incident_and_quotes_a_scrubbed_line() {
    let scene = Scene::start(|_| ());
    scene.activate("errors", &errors_rule("when: count >= 1"));
    scene.log("web-1", "error at login with password=hunter2hunter2", 1, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    let data = &scene.ops.got()[0]["data"];
    assert_eq!(data["line"], "error at login with password=***REDACTED***");
    let id = of_rule(scene.site(), "errors")[0]["id"].as_str().expect("it has an id").to_owned();
    assert!(data["url"].as_str().is_some_and(|url| url.ends_with(&format!("/incidents/{id}"))), "{data}");
}

#[test]
fn erasing_the_events_of_an_incident_erases_its_labels() {
    let mut scene = Scene::start(|_| ());
    scene.activate("errors", SIGMA);
    scene.log("annas-laptop", "error", 1, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    scene.site().wait_equal(Some(1), copies);

    erase_errors(scene.site());
    scene.restart();
    assert_eq!(copies(scene.site()), Some(0));
    scene.site().wait("it is listed without them", |site| {
        of_rule(site, "errors").first().is_some_and(|it| it["labels"]["host"].is_null())
    });
}

#[test]
fn labels_that_a_member_has_copied_without_knowing_of_the_erasure_are_erased_too() {
    let mut scene = Scene::start(|_| ());
    scene.cluster.join_with_settings("b", "");
    scene.activate("errors", &errors_rule("group-by: host\nwhen: count >= 2").replace("1m", "1h"));
    let event = json!({"time": scene.clock.now().as_millis() as u64, "host": "annas-laptop", "message": "error"});
    scene.cluster.sites[1].client().ingest(&event.to_string());
    scene.cluster.wait_in_step();
    scene.cluster.each_alone(|place, site| {
        if place == 0 {
            return erase_errors(site);
        }
        site.client().ingest(&event.to_string().replace(r#""error""#, r#""another error""#));
        site.hurry("it has copied the name", |site| copies(site) == Some(1));
    });
    for site in &scene.cluster.sites {
        site.hurry("no record copies the erased event", |site| {
            let answer = get(site, "/v1/query?class=findings&q=incident.event:*");
            let rows = answer["rows"].as_array().cloned().unwrap_or_default();
            let exists = |row: &Value| {
                let id = row["incident.event"].as_str().expect("it is text");
                site.client().get(&format!("/v1/events/{id}"), &[]).is_ok_and(|answer| answer.status == 200)
            };
            !of_rule(site, "errors").is_empty() && rows.iter().all(exists)
        });
    }
}

#[test]
fn a_renamed_metric_alert_keeps_its_incident_and_an_edit_that_ends_it_says_so() {
    let scene = Scene::start(|_| ());
    let file = |name: &str, expr: &str| {
        json!({"groups": [{"name": "g", "interval": "1s", "rules": [{"alert": name, "expr": expr}]}]}).to_string()
    };
    scene.activate("metrics.g", &file("Old", "vector(1) > 0"));
    scene.wait_for_pages("metrics.g/Old", &["firing"]);
    acknowledge(scene.site(), &of_rule(scene.site(), "metrics.g/Old")[0]);

    scene.activate("metrics.g", &file("New", "vector(1) > 0"));
    scene.site().hurry("it has the new title", |site| of_rule(site, "metrics.g/Old")[0]["title"] == "New");
    scene.rest();
    assert_eq!(states(scene.site(), "metrics.g/Old"), [json!(["acknowledged", null])]);
    assert_eq!(scene.ops.got().len(), 1);

    scene.activate("metrics.g", &file("New", "vector(1) > 5"));
    scene.wait_for_pages("metrics.g/Old", &["firing", "resolved"]);
    assert_eq!(states(scene.site(), "metrics.g/Old"), [json!(["resolved", "rule_changed"])]);
}

#[test]
fn deleting_a_receiver_that_a_route_uses_warns_at_once() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    activate(site, "receivers/chat", "slack: {url: {secret: slack}}");
    activate(site, "routes/all", "receiver: chat");
    let output = run(&["documents", "receivers", "delete", "chat", "--yes", "--url", &site.node().url]);
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(printed.contains("route `all`: there is no active receiver `chat`"), "{printed}");
}

#[test]
fn an_upgrade_during_an_acknowledged_incident_changes_nothing_about_it() {
    if !releases_are_available() {
        return;
    }
    let receiver = Receiver::start();
    let mut cluster = Cluster::apart(0, &[]);
    let folder = tempfile::tempdir().expect("a directory");
    let file = folder.path().join("vigil.yaml");
    std::fs::write(&file, settings_for(&receiver).to_string()).expect("it is writable");
    for name in ["a", "b", "c"] {
        let site = cluster.add(name, &["--config", &file.to_string_lossy()]);
        site.use_program(Release::LAST.program());
        site.start();
    }
    cluster.sites[1..].iter().for_each(|site| site.join_by(&cluster.sites[0].invite()));
    activate(&cluster.sites[0], "rules/tries", RULE);
    activate(&cluster.sites[0], "rules/errors", SIGMA);
    cluster.wait_in_step();
    cluster.sites[1].wait("the rules are in force", |site| site.rule_set() == cluster.sites[0].rule_set());

    let site = &cluster.sites[1];
    let weeks_ago = vigil_tests::remote_write::now_millis() - 20 * 86_400_000;
    site.client()
        .ingest(&format!("{}\n", json!({"time": weeks_ago, "host": "old", "message": "Failed password"})).repeat(3));
    site.client().ingest(&format!("{}\n", json!({"host": "shop", "message": "error", "logsource.product": "shop"})));
    tries(site, "web-1", 3);
    site.wait("all three are listed", |site| {
        is_notified(site, "web-1") && is_notified(site, "shop") && incident(site, "old").is_some()
    });
    acknowledge(site, &incident(site, "web-1").expect("it is listed"));
    let listed = |site: &Site| {
        ["web-1", "shop", "old"].map(|host| incident(site, host).map(|it| json!([it["id"], it["state"], it["title"]])))
    };
    let expected = listed(site);

    for place in 0..cluster.sites.len() {
        let site = &mut cluster.sites[place];
        site.stop();
        site.use_program(vigil_tests::vigil_bin());
        site.start();
        tries(site, "web-1", 1);
        cluster.sites.iter().for_each(|site| site.wait_equal(expected.clone(), listed));
    }
    // A second start has only the records.
    cluster.sites[0].stop();
    cluster.sites[0].start();
    cluster.sites[0].wait_equal(expected, listed);
    settle();
    assert_eq!(["web-1", "shop", "old"].map(|host| notifications_for(&receiver, host).len()), [1, 1, 0]);
    assert_eq!(notifications_for(&receiver, "web-1")[0]["data"]["line"], Value::Null);
    tries(&cluster.sites[2], "web-2", 3);
    cluster.sites[2].wait("a new incident is notified", |site| is_notified(site, "web-2"));
    assert_eq!(notifications_for(&receiver, "web-2")[0]["data"]["line"], Value::Null, "an upgraded cluster opts in");
    assert!(cluster.sites[0].doctor("advice").to_string().contains("alerts.quote_lines"));
}
