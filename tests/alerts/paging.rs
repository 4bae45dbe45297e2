//! Tests on real nodes that a page arrives although its receiver fails, and that people can check whether it would.

use std::io::Write;
use std::net::TcpListener;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Cluster, ReceivedRequest, Receiver, Site, TestClock, run};

use crate::workflows::{activate, run_in};
use crate::{RULE, get, tries};

fn vigil(site: &Site, command: &str) -> (bool, String) {
    let output = run(&[command.split(' ').collect(), vec!["--url", &site.node().url]].concat());
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

fn has(receiver: &Receiver, text: &str) -> bool {
    receiver.got().iter().any(|message| message.to_string().contains(text))
}

fn settings(receivers: &Value) -> String {
    json!({"alerts": {"receivers": receivers, "route": {"receiver": "ops", "group_wait": "0s"}}}).to_string()
}

#[test]
fn a_workflow_uses_the_fallback_and_opens_an_incident_as_a_route_does() {
    for (status, incident) in [(404, "chat refuses"), (503, "chat is down")] {
        let [chat, ops] = [Receiver::start(), Receiver::start()];
        chat.answer(status);
        let clock = TestClock::start();
        let receivers = json!({"chat": {"webhook": chat.url, "fallback": "ops"}, "ops": {"webhook": ops.url}});
        let cluster = Cluster::with_clock(&clock, &[("a", &settings(&receivers))]);
        let site = &cluster.sites[0];
        activate(
            site,
            "workflows/w",
            "name: W\nconditions: ['rule:=none']\nworkflow:\n- notify: {to: chat, title: Hello}",
        );
        assert!(vigil(site, "workflows run w").0);
        site.wait("the first attempt has failed", |site| get(site, "/v1/status").to_string().contains("to chat"));
        site.wait("both have arrived", |_| {
            clock.advance(Duration::from_secs(3));
            has(&ops, "Hello") && has(&ops, incident)
        });
        let shown = vigil(site, &format!("workflows show {}", run_in(site, "w", "succeeded"))).1;
        assert!(shown.contains("ops in place of chat"), "{shown}");
    }
}

/// Returns the address of a Twilio that queues every message, and then drops it.
fn twilio_that_drops() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    std::thread::spawn(move || {
        for (number, mut stream) in listener.incoming().flatten().enumerate() {
            let Some(request) = ReceivedRequest::read(&stream) else { continue };
            let asked =
                request.head.strip_prefix("GET /Accounts/AC1/Messages/").and_then(|rest| rest.split_once(".json"));
            let body = match asked {
                Some((sid, _)) => json!({"sid": sid, "status": "undelivered", "error_code": 30034}),
                None => json!({"sid": format!("SM{number}"), "status": "queued"}),
            };
            let _ = write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{body}");
        }
    });
    url
}

#[test]
fn what_a_provider_has_only_accepted_is_not_called_delivered() {
    let teams = Receiver::start();
    let sms =
        json!({"api": twilio_that_drops(), "account": "AC1", "token": "t0ken", "from": "V", "to": "+15555550101"});
    let receivers = json!({"ops": {"sms": sms, "fallback": "chat"}, "chat": {"teams": teams.url}});
    let cluster = Cluster::with_settings(&[("a", &settings(&receivers))]);
    let site = &cluster.sites[0];
    for (receiver, succeeds, word) in [("ops", false, "30034"), ("chat", true, "accepted")] {
        let (has_succeeded, text) = vigil(site, &format!("alerts test-route --send --receiver {receiver}"));
        assert!(has_succeeded == succeeds && text.contains(word), "{text}");
    }
    activate(site, "rules/tries", RULE);
    tries(site, "web-1", 3);
    site.wait("the fallback has it", |_| has(&teams, "web-1"));
    activate(site, "workflows/w", "name: W\nconditions: ['rule:=none']\nworkflow:\n- notify: {to: ops, title: Hello}");
    assert!(vigil(site, "workflows run w").0);
    site.wait("the fallback has the workflow's message too", |_| has(&teams, "Hello"));
}

#[test]
fn a_drill_says_who_was_reached_and_starts_no_workflow() {
    let [ops, ana] = [Receiver::start(), Receiver::start()];
    ana.answer(503);
    let receivers = json!({"ops": {"webhook": ops.url}, "ana": {"webhook": ana.url}});
    let cluster = Cluster::with_settings(&[("a", &settings(&receivers))]);
    let site = &cluster.sites[0];
    activate(site, "policies/p", "{steps: [{person: ana, next_step_after: 1s}], last_resort: {receiver: ops}}");
    activate(site, "routes/disk", "{match: rule=disk, policy: p, group_wait: 0s}");
    activate(site, "workflows/any", "name: Any\nworkflow:\n- notify: ops");
    activate(site, "workflows/monthly", "name: Monthly\nschedule: 0 10 29 2 *\nworkflow:\n- drill: 6s");
    assert!(vigil(site, "workflows run monthly").0);

    let (has_passed, text) = vigil(site, "oncall drill rule=disk --for 6s");
    assert!(!has_passed && text.contains("ana  not reached") && text.contains("ops  delivered"), "{text}");
    let shown = vigil(site, &format!("workflows show {}", run_in(site, "monthly", "succeeded"))).1;
    assert!(shown.contains("ops: delivered after") && has(&ops, "This is a drill"), "{shown}");
    assert_eq!(get(site, "/v1/workflows/runs?workflow=any")["runs"], json!([]));
}

#[test]
fn a_schedule_is_covered_only_if_a_page_would_arrive() {
    let cluster = Cluster::with_settings(&[("a", &settings(&json!({"ops": {"webhook": "http://127.0.0.1:1"}})))]);
    let site = &cluster.sites[0];
    for (person, is_covered) in [("nobody", false), ("ops", true)] {
        let text = format!("{{zone: UTC, layers: [{{start: '2020-01-01T00:00', people: [{person}]}}]}}");
        site.put(&format!("/v1/documents/schedules/{person}"), &json!({"text": text}));
        assert_eq!(get(site, &format!("/v1/oncall/schedules/{person}"))["unreachable"].is_null(), is_covered);
        for command in ["oncall", "doctor"] {
            assert_eq!(
                vigil(site, command).1.contains(&format!("`{person}` is not covered")),
                !is_covered,
                "{command}"
            );
        }
    }
}
