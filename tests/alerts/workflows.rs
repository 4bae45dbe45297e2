//! Tests workflows on real nodes: thresholds, escalation, questions, erasure, and a ticket across a crash.

use std::io::Write;
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Receiver, Site, eventually, read_body, run};

use crate::{RULE, get, incident, tries};

const SHORT: &str = "\
policy:
\tname: Checkout errors
\tconditions:
\t\t- {type: metric_threshold, metric: checkout_errors, threshold: 50, window: 5m}
\tworkflow:
\t\t- notify: slack:#shop
\t\t- escalate_after: 1s -> notify: webhook:pager
";

pub(crate) fn activate(site: &Site, path: &str, text: &str) {
    site.put(&format!("/v1/documents/{path}"), &json!({"text": text, "activate": true}));
}

fn vigil(site: &Site, arguments: &[&str]) -> String {
    let output = run(&[arguments, &["--url", &site.node().url]].concat());
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Waits for a run of the workflow in this state, and returns its id.
#[track_caller]
pub(crate) fn run_in(site: &Site, workflow: &str, state: &str) -> String {
    let path = format!("/v1/workflows/runs?workflow={workflow}&state={state}");
    eventually(&format!("a run of {workflow} is {state}"), || {
        get(site, &path)["runs"][0]["id"].as_str().map(str::to_owned)
    })
}

#[test]
fn check_needs_no_node_and_names_the_line_of_an_error() {
    let file = tempfile::NamedTempFile::new().expect("a place for tests");
    let check = |text: &str| {
        std::fs::write(file.path(), text).expect("writable");
        run(&["workflows", "check", file.path().to_str().expect("UTF-8")])
    };
    let structured = String::from_utf8(check(SHORT).stdout).expect("UTF-8");
    assert!(structured.contains("to: webhook:pager"), "{structured}");
    assert_eq!(check(&structured).stdout, structured.as_bytes());
    let refused = check(&SHORT.replace("1s", "soon"));
    assert!(!refused.status.success() && String::from_utf8_lossy(&refused.stderr).contains(":7:"), "{refused:?}");
}

#[test]
fn a_threshold_opens_an_incident_that_only_its_workflow_notifies_of() {
    let chat = Receiver::start();
    let pager = Receiver::start();
    let receivers = json!({"shop": {"slack": chat.url}, "pager": {"webhook": pager.url}});
    let settings = json!({"alerts": {"receivers": receivers, "route": {"receiver": "pager", "group_wait": "0s"}}});
    let cluster = Cluster::with_settings(&[("site-a", &settings.to_string())]);
    let site = &cluster.sites[0];
    let sample = |host, age, value| Series::new("checkout_errors", &[("host", host)]).sample(now_millis() - age, value);
    site.client().remote_write(&[sample("web-1", 20_000, 80.0), sample("web-2", 20_000, 3.0)]);
    activate(site, "workflows/checkout", SHORT);
    run_in(site, "checkout", "succeeded");
    assert_eq!(incident(site, "web-2"), None);

    site.client().remote_write(&[sample("web-1", 10_000, 0.0)]);
    site.wait("both learn of the end", |_| chat.got().len() >= 2 && pager.got().len() >= 2);
    let paged: Vec<Value> = pager.got().iter().map(|notice| notice["data"]["status"].clone()).collect();
    assert_eq!(paged, ["firing", "resolved"]);
    assert!(chat.got()[0].to_string().contains("checkout_errors is above 50 over 5m: 80"), "{:?}", chat.got());
}

#[test]
fn a_saved_search_escalates_by_a_policy_and_a_schedule_runs() {
    let ops = Receiver::start();
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    activate(site, "receivers/ops", &format!("webhook: {}", ops.url));
    activate(site, "policies/night", "steps:\n- {receiver: ops, escalate_after: 1h}\nlast_resort: {receiver: ops}\n");
    site.put(
        "/v1/documents/searches/failed",
        &json!({"text": "{name: Failed logins, query: 'failed | stats count()'}"}),
    );
    tries(site, "web-1", 3);
    let condition = "{type: metric_threshold, metric: Failed logins, threshold: 2}";
    activate(
        site,
        "workflows/many",
        &format!("{{name: Many, conditions: [{condition}], workflow: [{{escalate: night}}]}}"),
    );
    activate(site, "workflows/tick", "{name: Tick, schedule: 2s, workflow: [{query: 'root | stats count() as n'}]}");

    let shown = vigil(site, &["workflows", "show", &run_in(site, "tick", "succeeded")]);
    assert!(shown.contains("n=3"), "{shown}");
    site.wait("the policy pages", |_| ops.got().iter().any(|page| page["data"]["title"] == "Many"));
}

#[test]
fn two_members_share_one_run_whose_content_can_be_erased() {
    let hook = Receiver::start();
    let settings = json!({"alerts": {"workflow_hosts": ["127.0.0.1"]}}).to_string();
    let cluster = Cluster::with_settings(&[("site-a", &settings), ("site-b", &settings)]);
    let [a, b] = &cluster.sites[..] else { unreachable!("there are two") };
    let call = json!({"url": hook.url, "body": {"host": "{{ labels.host }}", "line": "{{ event.message }}"}});
    let steps = json!([{"ask": "Report {{ labels.host }}?"}, {"webhook": call}]);
    activate(
        a,
        "workflows/report",
        &json!({"name": "Report", "conditions": "rule:=tries", "workflow": steps}).to_string(),
    );
    activate(a, "rules/tries", RULE);
    cluster.wait_in_step();
    let host = r#"zebra", "admin": "yes"#;
    tries(a, host, 3);

    let id = run_in(b, "report", "asking");
    vigil(b, &["workflows", "answer", &id, "yes"]);
    assert_eq!([run_in(a, "report", "succeeded"), run_in(b, "report", "succeeded")], [id.as_str(); 2]);
    a.wait("the request is recorded", |_| !hook.got().is_empty());
    assert_eq!(hook.got(), [json!({"host": host, "line": "Failed password for root"})]);
    let incident = incident(a, host).expect("it is open");
    assert!(vigil(a, &["alerts", "show", incident["id"].as_str().expect("an id")]).contains("Report: webhook done"));

    // No record of the run has this field.
    vigil(a, &["privacy", "erase", "--where", "host:zebra", "--reason", "a test", "--yes", "--wait"]);
    for site in [a, b] {
        site.wait("it is erased", |site| !get(site, &format!("/v1/workflows/runs/{id}")).to_string().contains("zebra"));
        assert_eq!(run_in(site, "report", "succeeded"), id);
    }
}

/// Starts a GitHub that lists and creates issues, but never confirms a creation.
fn silent_github() -> (String, Arc<Mutex<Vec<Value>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    let issues = Arc::<Mutex<Vec<Value>>>::default();
    let stored = issues.clone();
    std::thread::spawn(move || {
        let mut unanswered = Vec::new();
        for mut stream in listener.incoming().flatten() {
            let body = read_body(&stream).unwrap_or_default();
            let mut issues = stored.lock().expect("the lock is not poisoned");
            if let Ok(mut issue) = serde_json::from_slice::<Value>(&body) {
                issue["number"] = json!(41 + issues.len());
                issues.push(issue);
                unanswered.push(stream);
            } else {
                let list = json!(*issues).to_string();
                let _ = write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{list}", list.len());
            }
        }
    });
    (url, issues)
}

#[test]
fn a_node_that_is_killed_while_it_creates_a_ticket_finds_it_again() {
    let (url, issues) = silent_github();
    let count = || issues.lock().expect("the lock is not poisoned").len();
    let settings = json!({"alerts": {"secrets": {"github": {"value": "a-token", "hosts": ["127.0.0.1"]}}}});
    let mut cluster = Cluster::with_settings(&[("site-a", &settings.to_string())]);
    let site = &mut cluster.sites[0];
    let ticket = json!({"type": "github", "url": url, "project": "acme/ops", "token": {"secret": "github"}});
    activate(
        site,
        "workflows/ticket",
        &json!({"name": "Ticket", "conditions": "rule:=tries", "workflow": [{"ticket": ticket}]}).to_string(),
    );
    activate(site, "rules/tries", RULE);
    tries(site, "web-1", 3);
    site.wait("the request has arrived", |_| count() == 1);
    site.kill();
    site.start();
    let shown = vigil(site, &["workflows", "show", &run_in(site, "ticket", "succeeded")]);
    assert!(shown.contains("an earlier attempt has created the ticket 41"), "{shown}");
    assert_eq!(count(), 1);
}
