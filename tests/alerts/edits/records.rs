//! Tests that an incident keeps its state, its labels and its receivers for as long as it lasts.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, run};

use super::{
    DAY, HOUR, MINUTE, SIGMA, SILENT, Scene, acknowledge, copies, decide, erase_errors, errors_rule, heard, of_rule,
    settings_for, silence, states,
};
use crate::get;
use crate::workflows::activate;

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
fn an_incident_that_outlasts_its_findings_stays_acknowledged_and_its_end_is_told() {
    let mut scene = Scene::start(|settings| settings["retention"] = json!({"findings": {"age": "2d"}}));
    scene.activate("errors", SIGMA);
    scene.log("web-1", "error", 1, Duration::ZERO);
    scene.wait_for_pages("errors", &["firing"]);
    acknowledge(scene.site(), &of_rule(scene.site(), "errors")[0]);
    for _ in 0..12 {
        scene.clock.advance(8 * HOUR);
        scene.log("web-1", "error", 1, Duration::ZERO);
        scene.rest();
    }
    scene.site().hurry("the first records have expired", |site| {
        let originals = [("q", "action.kind:* AND NOT action.at:*"), ("class", "findings"), ("from", "now-10d")];
        site.client().get("/v1/query", &originals).expect("it is reachable").json()["rows"] == json!([])
    });
    scene.restart();
    scene.rest();
    assert_eq!(states(scene.site(), "errors"), [json!(["acknowledged", null])]);
    assert_eq!(of_rule(scene.site(), "errors")[0]["taken_by"], json!([]), "the name has expired");

    decide(scene.site(), &of_rule(scene.site(), "errors")[0], "resolve");
    scene.wait_for_pages("errors", &["firing", "resolved"]);
    assert_eq!(scene.ops.got()[0]["data"]["thread"], scene.ops.got()[1]["data"]["thread"]);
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
fn a_receiver_hears_the_end_although_it_has_been_removed() {
    for documents in [["routes/errors", "receivers/pager"], ["receivers/pager", "routes/errors"]] {
        let pager = Receiver::start();
        let scene = Scene::start(|_| ());
        activate(scene.site(), "receivers/pager", &format!("webhook: {}", pager.url));
        activate(scene.site(), "routes/errors", "{match: rule=errors, receiver: pager}");
        scene.activate("errors", SIGMA);
        scene.log("web-1", "error", 1, Duration::ZERO);
        scene.site().hurry("the pager has it", |_| heard(&pager, "errors") == ["firing"]);
        for document in documents {
            assert_eq!(scene.site().post(&format!("/v1/documents/{document}/deactivate"), "{}").0, 200);
            scene.rest();
        }

        decide(scene.site(), &of_rule(scene.site(), "errors")[0], "resolve");
        scene.site().hurry("the pager hears the end", |_| heard(&pager, "errors") == ["firing", "resolved"]);
    }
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
