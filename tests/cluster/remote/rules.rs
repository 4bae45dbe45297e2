//! Tests that a rule gets its samples from a holder, whatever clients ask of that holder.

use std::cell::RefCell;
use std::io::Write;
use std::net::TcpStream;

use serde_json::json;
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Cluster, Release, Site, releases_are_available};

use super::{EDGE, assert_all_count, get};

fn write_sample(holder: &Site) {
    holder.client().remote_write(&[Series::new("jobs", &[]).sample(now_millis(), 1.0)]);
}

fn activate_rule(edge: &Site) {
    let rule = "groups: [{name: g, interval: 1s, rules: [{alert: Busy, expr: 'last_over_time(jobs[1h])'}]}]";
    assert_eq!(edge.post("/v1/rules", &json!({"rules": [{"text": rule}], "activate": true}).to_string()).0, 200);
}

fn rule_fires(edge: &Site, holder: &Site) -> bool {
    // If an evaluation finds the holder behind, its series is unknown until it has a newer sample.
    write_sample(holder);
    get(edge, "/api/v1/alerts", &[]).to_string().contains("Busy")
}

/// Starts a query in which half a billion rows pass a hundred pipes. It runs until the connection is dropped.
fn start_slow_query(edge: &Site) -> TcpStream {
    let query = format!("*%7Cunroll+a%7Cunroll+b%7Cunroll+c%7Cunroll+d{}%7Cstats+sum(e)", "%7Ccopy+d+as+e".repeat(100));
    let host = edge.node().url.trim_start_matches("http://");
    let mut connection = TcpStream::connect(host).expect("the node listens");
    write!(connection, "GET /v1/query?timeout=600s&q={query} HTTP/1.0\r\nHost: {host}\r\n\r\n")
        .expect("it takes the request");
    connection
}

#[test]
fn a_rule_fires_while_a_client_of_its_node_has_every_slot_of_the_holder() {
    let cluster = Cluster::asking_members(&[("holder", "query: {concurrency: 1}"), ("edge", EDGE)]);
    let (holder, edge) = (&cluster.sites[0], &cluster.sites[1]);
    let list = Vec::from_iter(0..18);
    holder.client().ingest(&format!("{}\n", json!({"a": list, "b": list, "c": list, "d": list})).repeat(5_000));
    write_sample(holder);
    assert_all_count(&cluster, 5_000);

    // A query gives up on a holder that a busy machine keeps silent for a moment, so the slot may need taking again.
    let slow_queries = RefCell::new(Vec::new());
    let slot_is_taken = |edge: &Site| {
        let is_taken = edge.client().get("/v1/query", &[("q", "*"), ("timeout", "2s")]).unwrap().status != 200;
        if !is_taken {
            slow_queries.borrow_mut().push(start_slow_query(edge));
        }
        is_taken
    };
    edge.wait("the holder's slot is taken", slot_is_taken);
    activate_rule(edge);
    edge.wait("its own evaluation fires", |edge| slot_is_taken(edge) && rule_fires(edge, holder));
}

#[test]
fn a_rule_gets_its_samples_from_a_holder_of_the_last_release() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::asking_members(&[("edge", EDGE)]);
    cluster.join_released(Release::LAST);
    activate_rule(&cluster.sites[0]);
    cluster.sites[0].wait("its own evaluation fires", |edge| rule_fires(edge, &cluster.sites[1]));
}
