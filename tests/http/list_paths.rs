//! Tests paths into lists of objects, on fresh events and on indexed columns.

use serde_json::json;
use vigil_tests::{NodeOptions, NodeProcess};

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
