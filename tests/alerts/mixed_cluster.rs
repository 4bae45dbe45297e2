//! Tests that members of this release and of the last one agree on whose turn it is.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_tests::{Cluster, Receiver, Release, releases_are_available};

use crate::workflows::{activate, run_in};
use crate::{RULE, is_notified, notifications_for, tries};

/// Starts a member of each release with its settings, and puts the rule in force.
fn mixed_cluster(new_settings: &Value, old_settings: &Value) -> Cluster {
    let mut cluster = Cluster::with_settings(&[("new", &new_settings.to_string())]);
    let file = cluster.sites[0].dir.with_file_name("released.yaml");
    let site = cluster.add("released", &["--config", &file.to_string_lossy()]);
    site.write_settings(&old_settings.to_string());
    site.use_program(Release::LAST.program());
    site.start();
    let [new, old] = &cluster.sites[..] else { unreachable!("there are two") };
    old.join_by(&new.invite());
    activate(new, "rules/tries", RULE);
    cluster.wait_in_step();
    old.wait("the rule is in force", |old| old.rule_set() == new.rule_set());
    cluster
}

/// Each incident has an order of its own, so with twenty, each member is first for some.
fn assert_incidents_are_paged_once(cluster: &Cluster, receiver: &Receiver) {
    let hosts: Vec<String> = (0..20).map(|number| format!("web-{number}")).collect();
    for host in &hosts {
        tries(&cluster.sites[0], host, 3);
    }
    for host in &hosts {
        for site in &cluster.sites {
            site.wait("the notification is recorded", |site| is_notified(site, host));
        }
    }
    cluster.sites[0].wait("the receiver has noted all", |_| receiver.got().len() >= hosts.len());
    for host in &hosts {
        assert_eq!(notifications_for(receiver, host).len(), 1, "{host}");
    }
}

#[test]
fn a_mixed_cluster_pages_once() {
    if !releases_are_available() {
        return;
    }
    let receiver = Receiver::start();
    let cluster = mixed_cluster(&receiver.settings(), &receiver.settings());
    assert_incidents_are_paged_once(&cluster, &receiver);
}

#[test]
fn a_released_member_takes_over_from_one_whose_requests_hang() {
    if !releases_are_available() {
        return;
    }
    let receiver = Receiver::start();
    let silent = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let mut hanging = receiver.settings();
    hanging["alerts"]["receivers"]["ops"]["webhook"] =
        json!(format!("http://{}/hook", silent.local_addr().expect("it is bound")));
    let cluster = mixed_cluster(&hanging, &receiver.settings());

    let begun = Instant::now();
    assert_incidents_are_paged_once(&cluster, &receiver);
    // no deadline: this tells a forfeited turn, which takes seconds, from a whole turn of hung attempts, two minutes
    assert!(begun.elapsed() < Duration::from_secs(60), "{:?}", begun.elapsed());
    silent.set_nonblocking(true).expect("it is open");
    assert!(silent.accept().is_ok(), "no request has hung");
}

#[test]
fn a_mixed_cluster_runs_a_workflow_once() {
    if !releases_are_available() {
        return;
    }
    let hook = Receiver::start();
    let settings = json!({"alerts": {"workflow_hosts": ["127.0.0.1"]}});
    let cluster = mixed_cluster(&settings, &settings);
    let [new, old] = &cluster.sites[..] else { unreachable!("there are two") };
    // Each workflow has an order of its own.
    let names: Vec<String> = (0..8).map(|number| format!("call-{number}")).collect();
    for name in &names {
        let steps = json!([{"webhook": {"url": hook.url, "body": {"from": name}}}]);
        let workflow = json!({"name": name, "conditions": "rule:=tries", "workflow": steps});
        activate(new, &format!("workflows/{name}"), &workflow.to_string());
    }
    cluster.wait_in_step();

    tries(new, "web-1", 3);
    for name in &names {
        assert_eq!(run_in(new, name, "succeeded"), run_in(old, name, "succeeded"));
    }
    new.wait("the receiver has noted all", |_| hook.got().len() >= names.len());
    let mut callers: Vec<Value> = hook.got().iter().map(|body| body["from"].clone()).collect();
    callers.sort_by_key(Value::to_string);
    assert_eq!(callers, names);
}
