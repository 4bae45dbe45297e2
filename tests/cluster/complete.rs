//! Tests that `complete` is true on a healthy cluster, and that a complete answer holds everything up to its `as_of`.

use std::sync::Mutex;
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::Value;
use vigil_model::Timestamp;
use vigil_tests::{Client, Cluster, Site, eventually, unsettled};

use crate::events;
use crate::repair::{flip_in_largest_table, noisy};

const BATCH: u64 = 5;
/// Longer than a complete answer may lag behind a member.
const BUSY_MS: i64 = 6_000;

fn now() -> Timestamp {
    Timestamp(SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_nanos() as i64)
}

fn query(site: &Site, parameters: &[(&str, &str)]) -> Value {
    site.client().get("/v1/query", parameters).expect("reachable").json()
}

fn count(site: &Site) -> Value {
    query(site, &[("q", "request | stats count() as n")])
}

fn time(text: &Value) -> Timestamp {
    text.as_str().and_then(|text| text.parse().ok()).unwrap_or_else(|| panic!("not a time: {text}"))
}

/// Sends a batch for each turn, and notes when it was acknowledged.
fn trickle(client: &Client, turns: Receiver<()>, acknowledged: &Mutex<Vec<Timestamp>>) {
    for () in turns {
        client.ingest(&events(0..BATCH, "web"));
        acknowledged.lock().expect("no writer panics").push(now());
    }
}

#[test]
fn a_busy_healthy_cluster_answers_completely_up_to_as_of() {
    let cluster = Cluster::start(3);
    cluster.wait_in_step();
    let acknowledged = Mutex::new(Vec::new());
    let mut answers: Vec<Value> = Vec::new();
    std::thread::scope(|scope| {
        let start_writer = |site: &Site| {
            let (writer, turns) = sync_channel(1);
            let (client, acknowledged) = (site.client(), &acknowledged);
            scope.spawn(move || trickle(&client, turns, acknowledged));
            writer
        };
        let writers: Vec<_> = cluster.sites.iter().map(start_writer).collect();
        let end = now().plus_millis(BUSY_MS);
        eventually("there are many answers, and as_of has kept up", || {
            for site in &cluster.sites {
                for writer in &writers {
                    // A writer that is still busy misses this turn.
                    let _ = writer.try_send(());
                }
                let answer = count(site);
                assert_eq!(answer["complete"], true, "{answer}");
                answers.push(answer);
            }
            answers.len() >= 200 && answers.last().is_some_and(|answer| time(&answer["as_of"]["time"]) > end)
        });
    });
    let acknowledged = acknowledged.into_inner().expect("no writer panics");
    let mut due = 0;
    for answer in &answers {
        let as_of = time(&answer["as_of"]["time"]);
        due = BATCH * acknowledged.iter().filter(|at| **at <= as_of).count() as u64;
        assert!(answer["rows"][0]["n"].as_u64() >= Some(due), "{due} events were acknowledged by then: {answer}");
    }
    assert!(due > 0, "as_of advances");
}

#[test]
fn the_last_contact_with_a_missing_member_survives_a_restart() {
    let mut cluster = Cluster::start(2);
    cluster.wait_in_step();
    cluster.sites[1].stop();
    cluster.sites[0].wait("the member is missing", |site| count(site)["complete"] == false);
    let heard = time(&count(&cluster.sites[0])["missing"][0]["last_heard"]);
    cluster.sites[0].stop();
    cluster.sites[0].start();
    let remembered = count(&cluster.sites[0])["missing"][0]["last_heard"].clone();
    assert!(time(&remembered).millis().abs_diff(heard.millis()) < 2_000, "{remembered} is not {heard}");
    assert_eq!(cluster.sites[0].peer("site-b").expect("a member")["last_heard"], remembered);
}

#[test]
fn later_pages_are_only_as_complete_as_the_first() {
    let mut cluster = Cluster::start(2);
    cluster.sites[0].client().ingest(&events(0..4, "web"));
    cluster.wait_in_step();
    cluster.sites[1].stop();
    cluster.sites[0].wait("the member is missing", |site| count(site)["complete"] == false);
    let first = query(&cluster.sites[0], &[("q", "request"), ("limit", "2")]);
    cluster.sites[1].start();
    cluster.sites[0].wait("the member is back", |site| count(site)["complete"] == true);
    let cursor = first["cursor"].as_str().expect("there is a second page");
    let second = query(&cluster.sites[0], &[("q", "request"), ("limit", "2"), ("cursor", cursor)]);
    assert_eq!(second["complete"], false, "{second}");
    assert_eq!(second["as_of"]["time"], first["as_of"]["time"]);
}

#[test]
fn later_pages_are_as_complete_as_the_first_after_a_restart() {
    let page = |site: &Site, before: &Value| {
        query(site, &[("q", "request"), ("limit", "2"), ("cursor", before["cursor"].as_str().unwrap_or_default())])
    };
    let mut cluster = Cluster::start(2);
    cluster.sites[0].client().ingest(&events(0..6, "web"));
    cluster.wait_in_step();
    cluster.sites[0].wait("nothing is missing", |site| count(site)["complete"] == true);
    let whole = page(&cluster.sites[0], &Value::Null);
    cluster.sites[1].stop();
    cluster.sites[0].wait("the member is missing", |site| count(site)["complete"] == false);
    let lacking = page(&cluster.sites[0], &Value::Null);
    cluster.sites[0].stop();
    cluster.sites.iter_mut().for_each(Site::start);
    let site = &cluster.sites[0];
    site.wait("the member is back", |site| count(site)["complete"] == true);
    for (first, complete) in [(whole, true), (lacking, false)] {
        let second = page(site, &first);
        let third = page(site, &second);
        for answer in [first, second, third] {
            assert_eq!(answer["complete"], complete, "{answer}");
            assert_eq!(answer["rows"].as_array().map(Vec::len), Some(2), "{answer}");
        }
    }
}

#[test]
fn a_body_that_is_damaged_at_its_author_keeps_answers_incomplete() {
    let mut cluster = Cluster::start(2);
    cluster.wait_in_step();
    cluster.sites[1].stop();
    for part in 0..6 {
        cluster.sites[0].client().ingest(&noisy(part * 1_000..(part + 1) * 1_000));
    }
    // A restart flushes the write-ahead log into tables.
    cluster.sites[0].stop();
    cluster.sites[0].start();
    cluster.sites[0].stop();
    flip_in_largest_table(&cluster.sites[0].dir.join("log"));
    {
        let _unsettled = unsettled("the peer never catches up with a body that is lost");
        cluster.sites.iter_mut().for_each(Site::start);
    }
    let peer = &cluster.sites[1];
    peer.wait("it has all that it can get", |site| site.peer("site-a").is_some_and(|a| a["state"] == "in step"));
    let answer = query(peer, &[("q", "* | stats count() as n")]);
    assert!(answer["rows"][0]["n"].as_u64() < Some(6_000), "a body is lost: {answer}");
    assert_eq!(answer["complete"], false, "{answer}");
    assert_eq!(answer["missing"][0]["node"], "site-a");
}
