//! Tests that the orders of a search, and its durations, cover the whole time range.

use serde_json::{Value, json};
use vigil_tests::Cluster;

use super::{EPOCH, SECOND, get, numbers, send, span};

#[test]
fn the_oldest_traces_can_rank_first() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let roots: Vec<Value> = (1..=300).map(|trace| span(trace, 1, "checkout")).collect();
    send(&client, "web", &roots);
    // Trace 1 has no slow span, but one that starts after the range.
    let mut late = span(401, 2, "mail");
    late["traceId"] = roots[0]["traceId"].clone();
    let mut failed = span(2, 2, "charge");
    failed["status"] = json!({"code": 2});
    send(&client, "pay", &[late, failed, span(3, 2, "charge"), span(3, 3, "charge")]);

    let end = (EPOCH + 350).to_string();
    let search =
        |query, sort| get(&client, "/v1/traces/search", &[("q", query), ("sort", sort), ("to", &end), ("limit", "2")]);
    for query in ["{}", "{ name = `checkout` }", "{ name =~ `check.*` }", "{ rootName = `checkout` }"] {
        assert_eq!(numbers(&search(query, "errors")["traces"], "trace_id"), [2, 300], "{query}");
        assert_eq!(numbers(&search(query, "spans")["traces"], "trace_id"), [3, 2], "{query}");
        let slowest = search(query, "duration");
        assert_eq!(numbers(&slowest["traces"], "trace_id"), [1, 300], "{query}");
        let durations = &slowest["durations"];
        assert_eq!(durations["traces"], 300);
        assert_eq!(durations["p99_ns"], SECOND);
        assert_eq!(durations["max_ns"], slowest["traces"][0]["duration_ns"]);
        assert_eq!(durations["buckets"][0], json!({"max_ns": SECOND, "traces": 299}));
    }
    assert_eq!(search("{ name = `mail` }", "duration")["traces"], json!([]));

    let output = vigil_tests::run(&["traces", "--sort", "duration", "-n", "1", "--url", &cluster.sites[0].node().url]);
    assert!(String::from_utf8_lossy(&output.stdout).contains(&format!("{:032x}", 1)), "{output:?}");
}
