//! Tests that a rule gets its samples from a holder, whatever clients ask of that holder.

use std::io::Write;
use std::net::TcpStream;

use serde_json::json;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Release, Site, releases_are_available};

use super::{EDGE, get, wait_for};

fn write_sample(holder: &Site) {
    holder.client().remote_write(&[Series::new("jobs", &[]).sample(now_millis(), 1.0)]);
}

fn assert_rule_fires(edge: &Site, holder: &Site) {
    let rule = "groups: [{name: g, interval: 1s, rules: [{alert: Busy, expr: 'last_over_time(jobs[1h])'}]}]";
    assert_eq!(edge.post("/v1/rules", &json!({"rules": [{"text": rule}], "activate": true}).to_string()).0, 200);
    edge.wait("its own evaluation fires", |edge| {
        // If an evaluation finds the holder behind, its series is unknown until it has a newer sample.
        write_sample(holder);
        get(edge, "/api/v1/alerts", &[]).to_string().contains("Busy")
    });
}

#[test]
fn a_rule_fires_while_a_client_of_its_node_has_every_slot_of_the_holder() {
    let cluster = Cluster::asking_members(&[("holder", "query: {concurrency: 1}"), ("edge", EDGE)]);
    let (holder, edge) = (&cluster.sites[0], &cluster.sites[1]);
    let list = Vec::from_iter(0..18);
    holder.client().ingest(&format!("{}\n", json!({"a": list, "b": list, "c": list, "d": list})).repeat(5_000));
    write_sample(holder);
    wait_for(&cluster, 5_000);

    // Half a billion rows pass a hundred pipes.
    let query = format!("*%7Cunroll+a%7Cunroll+b%7Cunroll+c%7Cunroll+d{}%7Cstats+sum(e)", "%7Ccopy+d+as+e".repeat(100));
    let host = edge.node().url.trim_start_matches("http://");
    let mut slow = TcpStream::connect(host).unwrap();
    write!(slow, "GET /v1/query?timeout=600s&q={query} HTTP/1.0\r\nHost: {host}\r\n\r\n").unwrap();
    let clients_wait =
        |edge: &Site| edge.client().get("/v1/query", &[("q", "*"), ("timeout", "2s")]).unwrap().status != 200;
    edge.wait("the holder's slot is taken", clients_wait);
    assert_rule_fires(edge, holder);
    assert!(clients_wait(edge), "the slow query still runs");
}

#[test]
fn a_rule_gets_its_samples_from_a_holder_of_an_earlier_release() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::asking_members(&[("edge", EDGE)]);
    cluster.join_released(Release::Format8);
    assert_rule_fires(&cluster.sites[0], &cluster.sites[1]);
}
