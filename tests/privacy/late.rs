//! Tests that matching events which arrive after the request are erased too, as long as the filter is kept.

use serde_json::json;
use vigil_tests::{Cluster, eventually};

use crate::{WHO, done_on, erase, events, files_with, filter};

#[test]
fn events_that_arrive_late_are_erased_by_a_request_of_their_own() {
    let cluster = Cluster::start(2);
    cluster.sites[0].client().ingest(&events(0..1_000, 100));
    cluster.wait_in_step();
    let answer = erase(&cluster.sites[0], &json!({ "where": filter(), "reason": "request 17" }));
    let request = answer["request"].as_str().expect("a request").to_owned();
    assert!(answer["late_until"].is_string(), "{answer}");
    cluster.sites[0].wait_equal(["site-a", "site-b"], |site| done_on(site, &request));
    let kept = files_with(&cluster.sites[0].dir, WHO);
    assert_eq!(kept.len(), 1, "the filter alone, where it was asked for: {kept:?}");
    assert!(kept[0].parent().is_some_and(|dir| dir.ends_with("privacy")), "{kept:?}");
    assert_eq!(files_with(&cluster.sites[1].dir, WHO), Vec::<std::path::PathBuf>::new());

    // The events are ingested on the other node, and replicated from there.
    cluster.sites[1].client().ingest(&events(1_000..2_000, 100));
    eventually("late events go", || {
        cluster.sites.iter().all(|site| {
            let client = site.client();
            client.count("request") == 1_980 && client.count(&filter()) == 0
        })
    });
    let list = cluster.sites[1].client().get("/v1/privacy/erasures", &[]).expect("reachable").json();
    let late = list["erasures"].as_array().expect("a list").last().expect("two requests").clone();
    assert_eq!(late["events"], 10, "{list}");
    assert!(late["reason"].as_str().is_some_and(|reason| reason.starts_with("arrived late")), "{late}");
    let late = late["request"].as_str().expect("an id").to_owned();
    cluster.sites[0].wait_equal(["site-a", "site-b"], |site| done_on(site, &late));
    assert_eq!(files_with(&cluster.sites[1].dir, WHO), Vec::<std::path::PathBuf>::new());
}

#[test]
fn one_of_several_kept_filters_finds_its_late_events() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let client = cluster.sites[0].client();
    client.ingest(&events(0..1_000, 100));
    for filter in ["n:=0".to_owned(), filter(), "n:=1".to_owned()] {
        erase(site, &json!({ "where": filter, "reason": "request 17" }));
    }
    client.ingest(&events(1_000..2_000, 100));
    eventually("late events go, and no others", || client.count("request") == 1_978);
    assert_eq!(client.count(&filter()), 0);
}
