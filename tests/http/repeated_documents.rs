//! Tests that an Elasticsearch document with an `_id` is stored once.

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster};

fn bulk(client: &Client, documents: &[(Option<&str>, &Value)]) {
    let lines = documents.iter().map(|(id, document)| format!("{}\n{document}\n", json!({"create": {"_id": id}})));
    let answer = client.post("/logs/_bulk", &[], lines.collect::<String>().as_bytes()).expect("the node answers");
    assert_eq!(answer.text.matches("\"status\":201").count(), documents.len(), "{}", answer.text);
}

#[test]
fn a_retry_stores_nothing_in_another_request_after_a_crash_or_at_another_member() {
    let mut cluster = Cluster::start(2);
    let dated = json!({"@timestamp": "2026-01-31T12:00:00Z", "n": 1, "event": {"id": 7}});
    let undated = json!({"n": 2, "tags": ["a"]});
    let both = [(Some("a"), &dated), (Some("b"), &undated)];
    std::thread::scope(|scope| {
        for _ in 0..4 {
            let client = cluster.sites[0].client();
            scope.spawn(move || bulk(&client, &both));
        }
    });
    cluster.sites[0].kill();
    cluster.sites[0].start();
    bulk(&cluster.sites[0].client(), &both[1..]);
    cluster.wait_in_step();
    let client = cluster.sites[1].client();
    assert_eq!(client.put("/logs/_create/a", dated.to_string().as_bytes()).unwrap().status, 201);
    assert_eq!(client.count("n:*"), 2);

    bulk(
        &client,
        &[(None, &undated), both[0], (Some("b"), &json!({"n": 3})), (Some("c"), &undated), (Some("c"), &undated)],
    );
    assert_eq!(["n:1", "n:2", "n:3"].map(|filter| client.count(filter)), [1, 3, 1]);
}
