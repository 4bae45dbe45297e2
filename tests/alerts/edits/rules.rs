//! Tests what edits of rules, and outages around them, do to incidents.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Site, settle};

use super::{
    HOUR, MINUTE, SIGMA, SILENT, Scene, acknowledge, decide, errors_rule, heard, of_rule, settings_for, states,
};
use crate::workflows::activate;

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
fn an_event_that_is_too_late_for_a_page_does_not_reopen_what_an_edit_has_ended() {
    let scene = Scene::start(|_| ());
    scene.activate("errors", &errors_rule("when: count >= 1"));
    (0..14).for_each(|minutes| scene.log("web-1", "error", 1, minutes * MINUTE));
    scene.wait_for_pages("errors", &["firing"]);
    scene.activate("errors", &errors_rule("when: count >= 100"));
    scene.wait_for_pages("errors", &["firing", "resolved"]);
    scene.clock.advance(5 * MINUTE);
    scene.activate("errors", &errors_rule("when: count >= 1"));
    scene.rest();

    // It falls among the earlier events, the last of which are still recent enough for a page.
    scene.log("db-1", "error", 1, 17 * MINUTE);
    scene.rest();
    assert_eq!(heard(&scene.ops, "errors"), ["firing", "resolved"]);

    scene.log("db-1", "error", 1, 12 * MINUTE);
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
