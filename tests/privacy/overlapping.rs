//! Tests erasing many people who share blocks in quick succession, on three nodes of which one is offline for a while.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, eventually, unsettled};

use crate::{done_on, erase, files_with};

const PEOPLE: usize = 12;
const EVENTS_EACH: usize = 3;

/// Returns a name that occurs nowhere else.
fn name(person: usize) -> String {
    format!("p{person}-q8wz5n@person.example")
}

/// Interleaves everyone's events, so that they share blocks.
fn orders() -> String {
    let line = |n: usize| json!({ "message": format!("order {n}"), "who": name(n % PEOPLE) }).to_string() + "\n";
    (0..PEOPLE * EVENTS_EACH).map(line).collect()
}

/// Erases a person, each on a different running node. Returns the request id.
fn erase_person(sites: &[&Site], person: usize) -> String {
    let wanted = json!({ "where": format!("who:\"{}\"", name(person)), "reason": "r", "no_late": true });
    let answer = erase(sites[person % sites.len()], &wanted);
    assert_eq!(answer["events"], EVENTS_EACH, "{answer}");
    answer["request"].as_str().expect("a request").to_owned()
}

/// Whether the node still returns an event that is requested by id.
fn shows(site: &Site, id: &str) -> bool {
    let answer = site.client().get(&format!("/v1/events/{id}"), &[]).expect("reachable");
    answer.status == 200 && answer.text.contains("@person.example")
}

#[test]
fn erasures_that_overlap_in_time_and_in_blocks_erase_everything() {
    let mut cluster = Cluster::start(3);
    cluster.sites[0].client().ingest(&orders());
    cluster.wait_in_step();
    let rows = cluster.sites[1].client().rows("who:* | fields _id");
    let ids: Vec<String> = rows.iter().filter_map(|row| row["_id"].as_str().map(str::to_owned)).collect();
    assert_eq!(ids.len(), PEOPLE * EVENTS_EACH);
    assert!(shows(&cluster.sites[2], &ids[0]));

    cluster.sites[2].stop();
    let here: Vec<&Site> = cluster.running().collect();
    let mut requests: Vec<String> = (0..PEOPLE / 2).map(|person| erase_person(&here, person)).collect();
    {
        let _unsettled = unsettled("more erasures come while it works on the earlier ones");
        cluster.sites[2].start();
    }
    eventually("the nodes are in sync", || cluster.sites[2].peer("site-a").is_some_and(|it| it["state"] == "in step"));
    let all: Vec<&Site> = cluster.running().collect();
    requests.extend((PEOPLE / 2..PEOPLE).map(|person| erase_person(&all, person)));

    for site in &cluster.sites {
        requests
            .iter()
            .for_each(|request| site.wait_equal(["site-a", "site-b", "site-c"], |site| done_on(site, request)));
        assert_eq!(site.client().rows("* | stats count() as n by who"), Vec::<Value>::new());
        assert_eq!(ids.iter().filter(|id| shows(site, id)).count(), 0);
        assert_eq!(files_with(&site.dir, "q8wz5n"), Vec::<std::path::PathBuf>::new());
    }
}
