//! Tests receivers and routes that are documents, declared secrets, and the notice of a handover.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Site, run};

use super::{RULE, get, incident, is_notified, notifications_for, tries};

const ROUTE: &str = "/v1/documents/routes/zebra";
const TO_CHAT: &str = "match: rule=tries\nreceiver: chat\ngroup_by: incident\ngroup_wait: 0s\n";

fn activate(site: &Site, document: &str, text: &str) -> Value {
    site.put(&format!("/v1/documents/{document}"), &json!({"text": text, "activate": true}))
}

fn routed_to(site: &Site) -> Value {
    get(site, "/v1/receivers/test?label=rule%3Dtries")["destinations"][0]["receiver"].clone()
}

/// Returns whether a command succeeds, and its output.
fn vigil(site: &Site, arguments: &[&str]) -> (bool, String) {
    let output = run(&[arguments, &["--url", &site.node().url]].concat());
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
fn a_node_that_lacks_a_secret_says_so_and_another_node_sends() {
    let receiver = Receiver::start();
    let declaring = json!({"alerts": {"secrets": {"hook": {"value": receiver.url, "hosts": ["127.0.0.1"]}}}});
    let cluster = Cluster::with_settings(&[("has", &declaring.to_string()), ("lacks", "{}")]);
    let [has, lacks] = &cluster.sites[..] else { panic!("two sites") };
    let complaint = "does not declare the secret `hook`";
    assert!(activate(lacks, "receivers/chat", "webhook: {secret: hook}").to_string().contains(complaint));
    activate(lacks, "routes/zebra", TO_CHAT);
    activate(lacks, "rules/tries", RULE);
    has.wait("the route is in force", |site| routed_to(site) == "chat");
    for command in [&["status", "--json"][..], &["doctor", "--json"], &["oncall", "check"]] {
        assert!(vigil(lacks, command).1.contains(complaint), "{command:?}");
    }
    assert!(vigil(has, &["oncall", "check"]).0);

    let hosts = ["a", "b", "c", "d"];
    hosts.iter().for_each(|host| tries(lacks, host, 3));
    for host in hosts {
        lacks.wait("it is sent", |site| is_notified(site, host) && !notifications_for(&receiver, host).is_empty());
    }
    assert_eq!(receiver.got().len(), hosts.len());
    let (_, report) = vigil(lacks, &["oncall", "report", "--to", "now+1h"]);
    assert!(report.split_whitespace().collect::<Vec<_>>().join(" ").contains("chat (receiver) 4 4 0"), "{report}");
}

#[test]
fn a_notification_for_an_unknown_receiver_fails_visibly_and_arrives_once_it_exists() {
    let receiver = Receiver::start();
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    activate(site, "routes/zebra", TO_CHAT);
    activate(site, "rules/tries", RULE);
    tries(site, "a", 3);
    site.wait("it is found", |site| incident(site, "a").is_some());
    let id = incident(site, "a").expect("there")["id"].as_str().expect("an id").to_owned();
    let draft = |site: &Site| vigil(site, &["alerts", "postmortem", &id]).1;
    site.wait("the failure is recorded", |site| {
        draft(site).contains("could not notify chat: there is no active receiver")
    });
    activate(site, "receivers/chat", &format!("webhook: {}", receiver.url));
    site.wait("it is sent", |site| draft(site).contains("| notified chat (firing) |"));
}

#[test]
fn the_active_route_stays_in_force_through_a_merge_and_a_conflict() {
    let mut cluster = Cluster::start(2);
    activate(&cluster.sites[0], "routes/zebra", TO_CHAT);
    cluster.sites[1].wait("the route is in force", |site| routed_to(site) == "chat");
    let edits = [TO_CHAT.replace("chat", "mail"), TO_CHAT.replace("0s", "1s")];
    cluster.each_alone(|index, site| drop(site.put(ROUTE, &json!({"text": edits[index]}))));
    let merged = edits[0].replace("0s", "1s");
    for site in &cluster.sites {
        site.wait("the merge is written", |site| {
            let route = get(site, ROUTE);
            route["text"] == merged && route["base"][1].is_null()
        });
        site.wait("the old version is still in force", |site| routed_to(site) == "chat");
    }
    let site = &cluster.sites[0];
    let activation = format!("{ROUTE}/activate");
    assert_eq!(site.post(&activation, "{}").0, 409, "nobody has seen the merge");
    assert_eq!(site.post(&activation, &json!({"version": get(site, ROUTE)["base"][0]}).to_string()).0, 200);
    cluster.sites[1].wait("the merge is in force", |site| routed_to(site) == "mail");

    cluster.each_alone(|index, site| {
        drop(activate(site, "routes/zebra", &merged.replace("mail", ["first", "last"][index])))
    });
    cluster.join_with_settings("newcomer", "{}");
    for site in &cluster.sites {
        site.wait("the last activation wins", |site| {
            get(site, ROUTE)["conflicts"][0].is_string() && routed_to(site) == "last"
        });
    }
    let site = &cluster.sites[0];
    let control = get(site, "/v1/query?class=control&q=*&limit=1000").to_string();
    assert!(control.contains("secret-route") && !control.contains("zebra"), "{control}");
    assert_eq!(site.delete(ROUTE).0, 200);
    assert_eq!(routed_to(site), Value::Null);
}

#[test]
fn a_handover_is_announced_to_both_people_and_not_again_after_a_restart() {
    let receiver = Receiver::start();
    let mut cluster = Cluster::start(1);
    let site = &mut cluster.sites[0];
    for person in ["ana", "ben"] {
        activate(site, &format!("receivers/{person}"), &format!("webhook: {}", receiver.url));
    }
    let now = get(site, "/v1/oncall/report")["to"].as_str().expect("a time")[..16].to_owned();
    let layers = json!([{"start": "2020-01-01T00:00", "people": ["ana"]}, {"start": now, "people": ["ben"]}]);
    let schedule = json!({"text": json!({"zone": "UTC", "layers": layers}).to_string()});
    let recorded = |site: &Site, stage: &str| {
        let found = get(site, &format!("/v1/query?class=findings&q=handover.stage:{stage}"));
        found["rows"].as_array().map_or(0, Vec::len)
    };
    site.put("/v1/documents/schedules/db", &schedule);
    site.wait("both are told", |site| recorded(site, "sent") == 2 && receiver.got().len() == 2);
    let titles: Vec<Value> = receiver.got().iter().map(|notice| notice["data"]["title"].clone()).collect();
    assert!(titles.contains(&json!("You are now on call for db")), "{titles:?}");
    assert!(titles.contains(&json!("You are no longer on call for db")), "{titles:?}");

    site.stop();
    site.start();
    site.put("/v1/documents/schedules/web", &schedule);
    site.wait("the next schedule is announced", |_| json!(receiver.got()).to_string().contains("on call for web"));
    site.wait("that is recorded", |site| recorded(site, "sent") >= 4);
    assert_eq!(recorded(site, "attempt"), 4);
}
