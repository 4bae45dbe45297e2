//! Tests paths into lists of objects, on fresh events and on indexed columns.

use serde_json::json;
use vigil_tests::{Cluster, NodeOptions, NodeProcess, Release, releases_are_available};

#[test]
fn paths_reach_into_lists_in_filters_groups_and_facets() {
    let place = tempfile::tempdir().unwrap();
    let node = NodeProcess::start_with(place.path(), &NodeOptions::merging());
    let client = node.client();
    for event in [
        json!({"target": [{"id": "bo", "size": 1, "note": "one\ntwo"}, {"size": 2}]}),
        json!({"target": [{"id": "al", "size": 30, "tags": [{"a.b": true}]}]}),
        json!({"target": {"id": "bo", "size": 5}}),
        json!({"target": ["id", "bo"]}),
    ] {
        client.ingest(&format!("{event}\n").repeat(100));
    }
    for _ in ["fresh", "indexed"] {
        for (filter, events) in [
            ("target.id:=bo", 200),
            ("-target.id:*", 100),
            ("target.size:[2 TO 5]", 200),
            ("target.note:two", 100),
            ("two", 100),
            ("target:two", 100),
            ("target.tags.a.b:true", 100),
            ("* | fields target | where target.id:=al", 100),
            ("* | delete target | where target.id:=al", 0),
            ("target.size:* | unroll by (target.size)", 400),
        ] {
            assert_eq!(client.count(filter), events, "{filter}");
        }
        let groups = client.rows("target.id:* | stats by (target.id) count() as n | sort by (n)");
        assert_eq!(groups, [json!({"target.id": "al", "n": 100}), json!({"target.id": "bo", "n": 200})]);
        let first = client.rows("target.id:* | sort by (target.id) | limit 1 | fields target.size");
        assert_eq!(first, [json!({"target.size": 30})]);
        assert!(
            client.rows("* | facets").contains(&json!({"field_name": "target.id", "field_value": "bo", "hits": 200}))
        );
        node.wait_merged();
    }
}

#[test]
fn an_older_member_destroys_no_event_whose_list_it_cannot_read() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::start(1);
    cluster.join_released(Release::Format8);
    let [new, old] = &cluster.sites[..] else { unreachable!() };
    assert_eq!(new.post("/v1/privacy/holds", r#"{"name":"h","filter":"target.id:=bo"}"#).0, 200);
    old.client().ingest("{\"user\":\"al\",\"target\":[{\"id\":\"bo\"}]}\n{\"user\":\"al\"}");
    cluster.wait_in_step();
    let erase = |filter: &str| new.post("/v1/privacy/erase", &json!({"where": filter, "reason": "x"}).to_string());
    let token = json!({"name": "t", "role": "reader", "filter": "-target.id:=bo"}).to_string();
    for (status, refusal) in [erase("user:* -target.id:=bo"), new.post("/v1/tokens", &token)] {
        assert!(status == 409 && refusal.to_string().contains("does not lead into lists"), "{refusal}");
    }
    assert_eq!(erase("user:=al -plain.field:*").0, 200);
    for site in [new, old] {
        site.wait("the other event is erased", |site| site.client().count("-target:*") == 0);
        site.wait("the held event stays", |site| site.client().count("target:*") == 1);
    }
}

#[test]
fn a_search_says_when_an_older_holder_has_not_followed_its_path() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::asking_members(&[("a", "profile: edge")]);
    cluster.join_released(Release::Format8);
    cluster.sites[1].client().ingest(r#"{"target":[{"id":"bo"}],"user":{"id":"bo"}}"#);
    let search = |query| cluster.sites[0].client().get("/v1/query", &[("q", query)]).unwrap().json();
    cluster.sites[0].wait_for(
        "the holder answers",
        |_| search("user.id:=bo"),
        |it| it["complete"] == true && it["rows"] != json!([]),
    );
    let answer = search("target.id:=bo");
    assert!(answer["partial_reason"].to_string().contains("released holds some"), "{answer}");
}
