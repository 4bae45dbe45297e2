//! Tests that the filter of a legal hold is enforced on every node, is never stored in clear text, and is erased on
//! release.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site};

use crate::{WHO, done_on, erase, events, filter, request_of};

fn rows(site: &Site, class: &str) -> String {
    site.client().get("/v1/query", &[("q", "*"), ("class", class), ("limit", "1000")]).expect("reachable").text
}

fn holds(site: &Site) -> Value {
    site.client().get("/v1/privacy/holds", &[]).expect("reachable").json()["holds"].clone()
}

#[test]
fn a_filter_is_encrypted_while_it_holds_and_erased_at_the_release() {
    let mut cluster = Cluster::start(2);
    let both = ["site-a", "site-b"];
    cluster.sites[0].client().ingest(&events(0..20, 10));
    let (status, hold) =
        cluster.sites[0].post("/v1/privacy/holds", &json!({"name": "case-7", "filter": filter()}).to_string());
    assert_eq!((status, &hold["clear_text"]), (200, &json!(false)), "{hold}");
    let mistyped = json!({"name": "case-8", "filter": format!("({}", filter())});
    assert_eq!(cluster.sites[0].post("/v1/privacy/holds", &mistyped.to_string()).0, 400);
    cluster.wait_in_step();
    cluster.sites[1].stop();
    cluster.sites[1].start();
    let a = &cluster.sites[0];
    let b = &cluster.sites[1];
    assert_eq!(holds(b)[0]["filter"], filter());
    for class in ["control", "audit"] {
        let rows = rows(b, class);
        assert!(rows.contains("case-7") && !rows.contains(WHO), "{rows}");
    }

    // The hold protects what it matches, and its own filter.
    let request = erase(b, &json!({"where": "n:* OR hold.filter_of:*", "reason": "request 17", "no_late": true}));
    for site in [a, b] {
        site.wait("all but the held events go", |site| site.client().count("*") == 2);
        assert!(rows(site, "audit").contains("hold.encrypted_filter"), "{request}");
    }

    assert_eq!(b.delete("/v1/privacy/holds/case-7").0, 200);
    a.wait_equal(both, |site| done_on(site, request_of(&request)));
    for site in [a, b] {
        site.wait("the held events go", |site| site.client().count("*") == 0);
        site.wait("the filter goes", |site| holds(site)[0]["filter"] == "(erased)");
    }
}

#[test]
fn a_release_erases_the_filter_and_one_in_clear_text_is_marked() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let place = |name: &str, clear_text: bool| {
        let hold = json!({"name": name, "filter": "user:eve", "clear_text": clear_text});
        let (_, placed) = site.post("/v1/privacy/holds", &hold.to_string());
        assert_eq!(site.delete(&format!("/v1/privacy/holds/{name}")).0, 200);
        placed
    };
    let released = place("encrypted", false);
    site.wait_equal(["site-a"], |site| done_on(site, released["id"].as_str().expect("an id")));
    assert!(!rows(site, "audit").contains("hold.encrypted_filter"));
    place("clear", true);
    let clear = &holds(site)[1];
    assert_eq!((&clear["filter"], &clear["clear_text"]), (&json!("user:eve"), &json!(true)));
}
