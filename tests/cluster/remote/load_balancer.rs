//! Tests that a subscription, a page's cursor and a tail go on at any full member, also after the loss of one.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, Site, TIME_LIMIT, releases_are_available, run};

use super::tails::{first_cursor, tail_of};
use super::{assert_all_count, events, get, send_in_turns};

const ORDERS: &str = "/v1/subscriptions/orders";

fn three_members() -> Cluster {
    Cluster::asking_members(&[("a", ""), ("b", ""), ("c", "")])
}

fn numbers(rows: &Value) -> Vec<u64> {
    rows.as_array().expect("a list").iter().map(|row| row["n"].as_u64().expect("a number")).collect()
}

/// Returns the next batch of the subscription, and disconnects without acknowledging it.
fn next_batch(site: &Site, events_max: usize) -> Value {
    let request = ureq::get(format!("{}{ORDERS}/events?batch={events_max}&limit={events_max}", site.node().url));
    let response = request.config().timeout_global(Some(TIME_LIMIT)).build().call();
    let mut lines = BufReader::new(response.expect("the stream opens").into_body().into_reader()).lines();
    let line = lines
        .find_map(|line| Some(line.expect("the stream goes on")).filter(|line| !line.is_empty()))
        .expect("a batch comes");
    drop(lines);
    site.wait_equal(json!(0), |site| get(site, ORDERS, &[])["readers"].clone());
    serde_json::from_str(&line).expect("JSON")
}

fn acknowledge(site: &Site, batch: &Value) -> (u16, Value) {
    site.post(&format!("{ORDERS}/ack"), &json!({"batch": batch["batch"]}).to_string())
}

/// Reads and acknowledges this many events with the command.
fn consume(site: &Site, count: usize) -> Vec<u64> {
    let output = run(&["subscribe", "orders", "--json", "--limit", &count.to_string(), "--url", &site.node().url]);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    let number = |line| serde_json::from_str::<Value>(line).expect("JSON")["n"].as_u64().expect("a number");
    String::from_utf8(output.stdout).expect("UTF-8").lines().map(number).collect()
}

fn seek(site: &Site, to: &str) {
    let output = run(&["subscriptions", "seek", "orders", to, "--url", &site.node().url]);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
}

fn names(site: &Site) -> Vec<String> {
    let list = get(site, "/v1/subscriptions", &[]);
    list["subscriptions"]
        .as_array()
        .expect("a list")
        .iter()
        .map(|it| it["name"].as_str().expect("a text").to_owned())
        .collect()
}

#[test]
fn a_subscription_is_read_and_acknowledged_at_any_member_and_outlives_its_first() {
    let mut cluster = three_members();
    cluster.sites[0].put(ORDERS, &json!({}));
    cluster.sites[0].client().ingest(&events(0..30));
    assert_all_count(&cluster, 30);

    let batch = next_batch(&cluster.sites[1], 10);
    assert_eq!(numbers(&batch["events"]), Vec::from_iter(0..10));
    assert_eq!(acknowledge(&cluster.sites[2], &batch), (200, json!({"acknowledged": 10})));
    assert_eq!(consume(&cluster.sites[0], 10), Vec::from_iter(10..20));

    cluster.sites[2].wait_equal(json!(20), |site| get(site, ORDERS, &[])["acknowledged"].clone());
    cluster.sites[..2].iter_mut().for_each(Site::kill);
    assert_eq!(consume(&cluster.sites[2], 10), Vec::from_iter(20..30));
}

#[test]
fn a_name_that_is_created_again_during_a_partition_skips_nothing_and_a_deletion_lasts() {
    let mut cluster = Cluster::asking_members(&[("a", ""), ("b", "")]);
    cluster.each_alone(|index, site| {
        site.client().ingest(&events(100..101));
        site.put(ORDERS, &json!({"query": "n:<100"}));
        if index == 0 {
            site.client().ingest(&events(0..5));
        }
    });
    assert_all_count(&cluster, 7);
    assert_eq!(consume(&cluster.sites[1], 5), Vec::from_iter(0..5));

    cluster.sites[1].stop();
    assert_eq!(cluster.sites[0].delete(ORDERS).0, 200);
    cluster.sites[1].start();
    cluster.sites[1].wait_equal(Vec::<String>::new(), names);
    assert_eq!(names(&cluster.sites[0]), Vec::<String>::new());
}

#[test]
fn a_seek_holds_on_every_member_and_voids_the_batches_that_are_lent() {
    let cluster = Cluster::asking_members(&[("a", ""), ("b", "")]);
    let (a, b) = (&cluster.sites[0], &cluster.sites[1]);
    a.client().ingest(&events(0..5));
    // The clock must have moved on before and after this time.
    a.wait_equal(5, |site| site.client().count("*"));
    let between = a.put(ORDERS, &json!({}))["created_at"].as_str().unwrap().to_owned();
    a.client().ingest(&events(5..10));
    assert_all_count(&cluster, 10);
    assert_eq!(consume(a, 5), Vec::from_iter(5..10));

    seek(b, "start");
    let lent = next_batch(a, 10);
    assert_eq!(numbers(&lent["events"])[0], 0);
    seek(b, &between);
    assert_eq!(acknowledge(a, &lent).1["error"]["code"], "unknown_batch");
    assert_eq!(consume(a, 2), [5, 6]);

    seek(a, "now");
    a.client().ingest(&events(10..11));
    assert_eq!(consume(b, 1), [10]);
    assert_eq!(a.post(&format!("{ORDERS}/seek"), r#"{"to": "soon"}"#).0, 400);
}

#[test]
fn an_event_that_a_reader_keeps_failing_on_is_set_aside_and_can_be_delivered_again() {
    let cluster = Cluster::asking_members(&[("a", ""), ("b", "")]);
    let site = &cluster.sites[0];
    site.put(ORDERS, &json!({"set_aside_after": 2}));
    site.client().ingest(&events(0..5));

    let mut processed = Vec::new();
    let mut poison = Value::Null;
    for _ in 0..7 {
        let batch = next_batch(site, 100);
        match batch["events"].as_array().unwrap().iter().find(|event| event["n"] == 2) {
            Some(event) => poison = event["_id"].clone(),
            None => {
                assert_eq!(acknowledge(site, &batch).0, 200);
                processed.extend(numbers(&batch["events"]));
            }
        }
    }
    assert_eq!(processed, [0, 1, 3, 4]);
    cluster.sites[1].wait_equal(json!([poison]), |site| get(site, ORDERS, &[])["set_aside"].clone());
    assert!(cluster.sites[1].doctor("subscriptions").to_string().contains("seek orders set-aside"));

    seek(&cluster.sites[1], "set-aside");
    assert_eq!(consume(site, 1), [2]);
    assert_eq!(get(site, ORDERS, &[])["set_aside"], json!([]));
}

#[test]
fn released_subscriptions_are_shared_but_those_of_one_name_stay_apart() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::asking_members(&[("new", "")]);
    for name in ["one", "two"] {
        let ticket = cluster.sites[0].invite();
        let site = cluster.add(name, &[]);
        site.use_program(Release::Format8.program());
        site.start();
        site.join_by(&ticket);
        site.put(ORDERS, &json!({}));
    }
    cluster.sites[0].put("/v1/subscriptions/beside-old-members", &json!({}));
    cluster.sites[0].client().ingest(&events(0..6));
    cluster.wait_same_headers();
    assert_eq!(consume(&cluster.sites[1], 2), [0, 1]);

    let upgrade = |site: &mut Site| {
        site.stop();
        site.use_program(vigil_tests::vigil_bin());
        site.start();
    };
    upgrade(&mut cluster.sites[1]);
    // The others may not notice so quick a restart, so it gets their subscriptions when it is asked for them.
    let status_at = |site: &Site| site.client().get("/v1/subscriptions/beside-old-members", &[]).map(|it| it.status);
    cluster.sites[1].wait("it fetches a copy", |site| status_at(site).is_ok_and(|status| status == 200));
    cluster.running().take(2).for_each(|site| site.wait_equal(2, |site| names(site).len()));
    assert_eq!(consume(&cluster.sites[0], 2), [2, 3]);

    upgrade(&mut cluster.sites[2]);
    let separate = &cluster.sites[2];
    cluster.wait_in_step();
    assert_eq!(consume(separate, 6), Vec::from_iter(0..6));
    separate.wait("it warns", |site| get(site, ORDERS, &[])["problem"].to_string().contains("separate subscription"));
}

#[test]
fn the_pages_of_a_result_come_from_changing_members() {
    let mut cluster = three_members();
    cluster.place("logs", 2);
    send_in_turns(&cluster.running().collect::<Vec<_>>(), 0..300);
    assert_all_count(&cluster, 300);
    let page = |site: &Site, query: &str, cursor: &Value| {
        get(site, "/v1/query", &[("q", query), ("limit", "70"), ("cursor", cursor.as_str().unwrap_or_default())])
    };

    for query in ["*", "* | sort by (n) desc | fields n"] {
        let (mut rows, mut cursor) = (Vec::new(), Value::Null);
        for site in cluster.sites.iter().cycle().take(5) {
            let answer = page(site, query, &cursor);
            assert_eq!(answer["partial_reason"], Value::Null, "{query}");
            rows.extend(numbers(&answer["rows"]));
            cursor = answer["cursor"].clone();
        }
        assert_eq!((rows, cursor), (Vec::from_iter((0..300).rev()), Value::Null), "{query}");
    }

    // A row that is new to the first page would push another one past the cursor.
    let sorted = "* | sort by (n) desc | fields n";
    let cursors = ["*", sorted].map(|query| page(&cluster.sites[0], query, &Value::Null)["cursor"].clone());
    cluster.sites[1].client().ingest(&events(300..301));
    cluster.wait_records("logs", 602);
    cluster.sites[0].kill();
    assert_eq!(numbers(&page(&cluster.sites[1], "*", &cursors[0])["rows"]), Vec::from_iter((160..230).rev()));
    let shifted = page(&cluster.sites[1], sorted, &cursors[1]);
    assert!(shifted["partial_reason"].to_string().contains("has changed since another member"), "{shifted}");
}

#[test]
fn a_tail_goes_on_at_another_member_with_what_its_first_never_had() {
    let mut cluster = three_members();
    cluster.sites[0].client().ingest(&events(1_000..1_010));
    assert_all_count(&cluster, 10);
    // a never gets these, although they are older than its cursor.
    cluster.sites[0].stop();
    cluster.sites[2].client().ingest(&events(0..5));
    cluster.wait_in_step();
    cluster.sites[1..].iter_mut().for_each(|site| drop(site.stop()));
    cluster.sites[0].start();
    let cursor = first_cursor(&cluster.sites[0]);
    cluster.sites[0].kill();

    cluster.sites[1].start();
    let site = &cluster.sites[1];
    site.client().ingest(&events(5..8));
    let resumed = tail_of(site, "*", &format!("cursor={cursor}")).filter_map(|line| line["n"].as_u64());
    assert_eq!(resumed.take(8).collect::<BTreeSet<_>>(), (0..8).collect());

    let stranger = Cluster::asking_members(&[("stranger", "")]);
    assert_eq!(stranger.sites[0].client().get("/v1/tail", &[("cursor", &cursor)]).unwrap().status, 410);
}
