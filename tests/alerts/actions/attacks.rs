//! The workflow that blocks password guessing, with the files that are shipped.

use std::collections::BTreeSet;
use std::io::Write;

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::remote_write::now_millis;
use vigil_tests::{Cluster, Receiver, Site, eventually, namespaces, settle};

use super::{HOST, OFFICE, Scene, vigil};
use crate::get;
use crate::workflows::activate;

const SOURCES: &str = include_str!("../../../deploy/logins/sources.yaml");
const RULE: &str = include_str!("../../../deploy/logins/rules/ssh-logins.yml");
const NETWORKS_RULE: &str = include_str!("../../../deploy/logins/rules/ssh-networks.yml");
const WORKFLOW: &str = include_str!("../../../deploy/logins/workflows/block-logins.yaml");
const AUTH_LOG: &str = "/run/auth.log";
const ALLOWED: &str = "actions: {block: {level: automatic, duration: 1s, max_duration: 10s}}\nnever_block: [192.0.2.8]";

impl Scene {
    fn defended(allowed: &str, mut settings: Value, workflow: &str) -> Scene {
        settings["sources"] = sources(AUTH_LOG);
        std::fs::write(AUTH_LOG, "").expect("written");
        let scene = Scene::start(allowed, settings);
        let [host, office] = &scene.cluster.sites[..] else { panic!("there are two members") };
        activate(office, "workflows/block", workflow);
        activate(office, "rules/ssh-logins", RULE);
        host.wait("the rule is in force", |host| host.rule_set() == office.rule_set());
        scene
    }
}

/// Returns the shipped source for SSH, reading another file.
fn sources(path: &str) -> Value {
    let pattern = SOURCES.lines().find_map(|line| line.trim().strip_prefix("pattern: ")).expect("a pattern");
    json!({"ssh-logins": {"input": "file", "paths": [path], "format": "custom", "pattern": pattern.trim_matches('\'')}})
}

/// Returns the summaries of the actions that have run out, the oldest first.
fn expired(site: &Site) -> Value {
    let actions = get(site, "/v1/actions?state=expired")["actions"].take();
    actions.as_array().into_iter().flatten().rev().map(|action| action["summary"].clone()).collect()
}

fn guess(user: &str, from: &str) {
    let start = format!("{} web-1 sshd[7]:", namespaces::shell("date -u +%FT%T.%6NZ").trim());
    let lines = format!(
        "{start} Invalid user {user} from {from} port 9\n{start} Failed password for invalid user {user} from {from} port 9 ssh2\n"
    );
    let mut file = std::fs::OpenOptions::new().append(true).open(AUTH_LOG).expect("it exists");
    file.write_all(lines.repeat(5).as_bytes()).expect("written");
}

fn workflow(sites: &str) -> String {
    WORKFLOW.replace("10m", "3s").replace("sites: all", &format!("sites: {sites}"))
}

#[test]
fn guesses_count_across_hosts_and_across_the_addresses_of_a_network() {
    let log = tempfile::NamedTempFile::new().expect("a file");
    let settings = json!({"sources": sources(&log.path().to_string_lossy())});
    let cluster = Cluster::with_settings(&[("a", &settings.to_string())]);
    let site = &cluster.sites[0];
    activate(site, "rules/ssh-logins", RULE);
    activate(site, "rules/ssh-networks", NETWORKS_RULE);
    settle();
    let now = Timestamp::from_millis(now_millis());
    for number in 1..=5 {
        for from in ["192.0.2.7".to_owned(), format!("2001:db8:1:2::{number}"), format!("2001:db8:{number}:7::1")] {
            writeln!(&log, "{now} web-{number} sshd[7]: Invalid user admin from {from} port 9").expect("written");
        }
    }
    let attackers = |site: &Site| {
        let incidents = get(site, "/v1/incidents")["incidents"].take();
        let labels = incidents.as_array().into_iter().flatten().map(|incident| &incident["labels"]);
        BTreeSet::from_iter(labels.filter_map(|it| it["src_ip"].as_str().or(it["src_net"].as_str())).map(str::to_owned))
    };
    site.wait_equal(["192.0.2.7", "2001:db8:1:2:"].map(str::to_owned).into(), attackers);
}

#[test]
fn an_attacker_who_goes_on_is_blocked_for_longer_each_time_and_nobody_else_is() {
    if !namespaces::enter() {
        return;
    }
    let mut scene = Scene::defended(ALLOWED, json!({}), &workflow("all"));
    let url = scene.cluster.sites[HOST].node().url.clone();
    vigil(&format!("silence add src_ip=192.0.2.7 --for 1h -m known --run-workflows --url {url}"))
        .ends(0, "still start");
    vigil(&format!("silence add src_ip=192.0.2.9 --for 1h -m audit --url {url}")).ends(0, "nothing is blocked");
    guess("ana", "192.0.2.8");
    guess("ana", "192.0.2.9");
    let mut expected = Vec::new();
    for seconds in [3, 6, 10] {
        guess("a=b src_ip=198.51.100.1 from 198.51.100.1 port 1 ssh2", "192.0.2.7");
        eventually("the attacker is blocked", || !scene.connects("192.0.2.7"));
        if seconds == 6 {
            scene.kill_both();
            scene.restart_both();
        }
        expected.push(format!("block 192.0.2.7 for {seconds}s"));
        scene.cluster.sites[HOST].wait_equal(json!(expected), expired);
    }
    let at_office = |action: &Value| action["node"] == "office";
    assert!(
        get(&scene.cluster.sites[OFFICE], "/v1/actions")["actions"].as_array().expect("a list").iter().any(at_office)
    );
}

#[test]
fn a_block_follows_a_long_attack_to_a_second_site() {
    if !namespaces::enter() {
        return;
    }
    let scene = Scene::start("actions: {block: {level: automatic}}", json!({}));
    let [host, office] = &scene.cluster.sites[..] else { panic!("there are two members") };
    let step = "action: {verb: block, target: 192.0.2.7, for: 1h, level: automatic, sites: attacked}";
    activate(office, "workflows/w", &format!("name: W\nconditions: ['rule:=tries']\nworkflow:\n- {step}"));
    activate(office, "rules/tries", crate::RULE);
    host.wait("the rule is in force", |host| host.rule_set() == office.rule_set());
    let blocks_at = |node: &str| {
        let listed = get(host, "/v1/actions");
        listed["actions"].as_array().into_iter().flatten().any(|action| action["node"] == node)
    };
    crate::tries(host, "shop", 200);
    eventually("the attacker is blocked", || !scene.connects("192.0.2.7"));
    assert!(blocks_at("web-1") && !blocks_at("office"));
    crate::tries(office, "shop", 3);
    host.wait("the second site is asked to block", |_| blocks_at("office"));
}

#[test]
fn a_block_also_grows_from_one_incident_to_the_next() {
    if !namespaces::enter() {
        return;
    }
    let scene = Scene::start(ALLOWED, json!({}));
    let site = &scene.cluster.sites[HOST];
    let step = "action: {verb: block, target: 192.0.2.7, for: 1s, level: automatic, sites: web-1}";
    activate(site, "workflows/w", &format!("name: W\nconditions: ['kind:=attack']\nworkflow:\n- {step}"));
    let mut expected = Vec::new();
    for seconds in [1, 2] {
        let alerts = json!([{"labels": {"alertname": format!("attack-{seconds}"), "kind": "attack"}}]);
        let sent = site.client().post("/api/v2/alerts", &[], alerts.to_string().as_bytes()).expect("reachable");
        assert_eq!(sent.status, 200);
        expected.push(format!("block 192.0.2.7 for {seconds}s"));
        scene.cluster.sites[HOST].wait_equal(json!(expected), expired);
    }
}

#[test]
fn what_the_rate_limit_holds_back_is_announced_and_follows() {
    if !namespaces::enter() {
        return;
    }
    let ana = Receiver::start();
    let settings = json!({"alerts": {"url": "https://vigil.example", "receivers": {"ana": {"webhook": ana.url}}}});
    let scene =
        Scene::defended(&format!("{ALLOWED}\nrate_limit: {{actions: 10, per: 5s}}"), settings, &workflow("web-1"));
    (1..=25).for_each(|number| guess("root", &format!("198.51.100.{number}")));
    let host = &scene.cluster.sites[HOST];
    host.wait_equal(Some(25), |site| get(site, "/v1/actions?state=expired")["actions"].as_array().map(Vec::len));
    assert!(ana.got().iter().any(|message| message.to_string().contains("https://vigil.example/actions")));
}

#[test]
fn the_alert_that_asks_for_an_approval_is_resolved_by_the_decision() {
    if !namespaces::enter() {
        return;
    }
    let pager = Receiver::start();
    let settings = json!({"alerts": {"receivers": {"ana": {"pagerduty": {"key": "key", "api": pager.url}}}}});
    let mut scene = Scene::start("actions: {block: {level: approve}}", settings);
    scene.act(HOST, "request block 192.0.2.7").ends(0, "awaiting");
    scene.cluster.sites[HOST].wait("the approver is paged", |_| pager.got().len() == 1);
    settle();
    scene.cluster.sites[HOST].stop();
    scene.cluster.sites[HOST].start();
    settle();
    let host = &scene.cluster.sites[HOST];
    let id = get(host, "/v1/actions")["actions"][0]["id"].take();
    scene.act(HOST, &format!("deny {} -m no", id.as_str().expect("an id"))).ends(0, "denied");
    host.wait("the alert is resolved", |_| pager.got().iter().any(|event| event["event_action"] == "resolve"));
    assert_eq!(pager.got().len(), 2, "the restart has not asked again");
    assert_eq!(pager.got()[0]["dedup_key"], pager.got()[1]["dedup_key"]);
}

#[test]
fn the_person_who_starts_a_workflow_approves_only_if_the_host_allows_it() {
    if !namespaces::enter() {
        return;
    }
    let scene = Scene::start("actions: {block: {level: approve}}", json!({}));
    let site = &scene.cluster.sites[HOST];
    activate(site, "workflows/w", "name: W\nconditions: ['rule:=none']\nworkflow:\n- action: block 192.0.2.7");
    let url = &site.node().url;
    std::fs::write("/run/token", vigil(&format!("token create ana --role admin --url {url}")).ends(0, ""))
        .expect("written");
    let as_ana = |command: &str| vigil(&format!("{command} --url {url} --token-file token"));
    for (count, code, answer) in [(1, 1, "cannot approve"), (2, 0, "1 of 2")] {
        as_ana("workflows run w").ends(0, "");
        eventually("the action awaits its approvals", || as_ana("act").out.matches("0 of 2").count() == count);
        let listed: Value = serde_json::from_str(&as_ana("act --json").out).expect("JSON");
        as_ana(&format!("act approve {} --key ana.key -y", listed["actions"][0]["id"].as_str().expect("an id")))
            .ends(code, answer);
        if count == 1 {
            namespaces::shell("echo '  starter_may_approve: true' >>/etc/vigil/executor.yaml");
        }
    }
}

#[test]
fn an_erasure_says_that_the_block_stays() {
    if !namespaces::enter() {
        return;
    }
    let scene = Scene::start("actions: {block: {level: automatic}}", json!({}));
    scene.act(HOST, "request block 192.0.2.7").ends(0, "active");
    let url = &scene.cluster.sites[HOST].node().url;
    vigil(&format!(
        "privacy erase --class audit --where action.target:=192.0.2.7 --reason asked --dry-run --url {url}"
    ))
    .ends(0, "stay in force");
}
