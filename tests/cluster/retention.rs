//! Tests that what a node retires from its log is removed on other nodes too, and never comes back.

use std::time::Duration;

use vigil_tests::{Client, Cluster, eventually, throughout};

fn old_events(count: u64) -> String {
    let line = |n| format!("{{\"time\":\"2025-01-0{}T00:00:00Z\",\"n\":{n},\"host\":\"old\"}}\n", 1 + n % 5);
    (0..count).map(line).collect()
}

fn hold(client: &Client) {
    let body = br#"{"name":"case-7","filter":"n:=7"}"#;
    let placed = client.post("/v1/privacy/holds", &[("content-type", "application/json")], body).expect("reachable");
    assert_eq!(placed.status, 200, "{}", placed.text);
}

#[test]
fn a_second_node_obeys_the_mark_and_brings_nothing_back() {
    let mut cluster = Cluster::apart(1, &[]);
    let config = cluster.sites[0].dir.with_file_name("rules.yaml");
    std::fs::write(&config, "").expect("writable");
    let path = config.to_string_lossy().into_owned();
    cluster.add("site-r", &["--config", &path]).start();
    let ticket = cluster.sites[0].invite();
    cluster.sites[1].join_by(&ticket);
    cluster.wait_in_step();
    cluster.sites[1].client().ingest(&old_events(2_000));
    cluster.wait_in_step();
    assert_eq!(cluster.sites[0].client().count("host:old"), 2_000);

    // A hold placed on any node applies on all nodes.
    hold(&cluster.sites[0].client());
    cluster.wait_in_step();
    std::fs::write(&config, "retention:\n  grace: 0s\n  logs: {age: 1d}\n").expect("writable");
    throughout(Duration::from_secs(6), "the held event does not expire", || {
        cluster.sites.iter().all(|site| site.client().count("n:=7") == 1)
    });
    let released = cluster.sites[0].delete("/v1/privacy/holds/case-7");
    assert_eq!(released.0, 200, "{}", released.1);
    eventually("the author retires it", || cluster.sites[1].client().count("host:old") == 0);
    eventually("the other one, without a rule, obeys", || cluster.sites[0].client().count("host:old") == 0);

    cluster.sites[1].stop();
    cluster.sites[1].start();
    cluster.wait_in_step();
    throughout(Duration::from_secs(2), "nothing comes back", || {
        cluster.sites.iter().all(|site| site.client().count("host:old") == 0)
    });
}

#[test]
fn a_release_reaches_a_node_without_rules_while_other_events_keep_expiring() {
    let cluster = Cluster::with_settings(&[("author", ""), ("replica", "")]);
    let (author, replica) = (&cluster.sites[0], &cluster.sites[1]);
    hold(&author.client());
    author.client().ingest(&old_events(10));
    cluster.wait_in_step();
    assert_eq!(replica.client().count("n:=7"), 1);

    author.write_settings("retention: {grace: 0s, logs: {age: 1s}}");
    // The first deletion is marked at once, and the second waits for the next mark.
    for _ in 0..2 {
        author.client().ingest(&old_events(1));
        author.wait("the unprotected event expires", |site| site.client().count("host:old") == 10);
    }

    assert_eq!(author.delete("/v1/privacy/holds/case-7").0, 200);
    replica.wait("the held events expire", |site| site.client().count("host:old") == 0);
}
