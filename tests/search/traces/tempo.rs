//! Tests the requests of Grafana's Tempo data source.

use expect_test::expect;
use serde_json::json;

use super::{get, numbers, shop};

#[test]
fn responses_have_the_shapes_that_grafana_decodes() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    let search =
        get(&client, "/api/search", &[("q", "{ span.code = 503 }"), ("start", "1700000000"), ("end", "1700000002")]);
    expect![[r#"[{"attributes":[],"matched":1,"spans":[{"attributes":[{"key":"code","value":{"intValue":"503"}}],"durationNanos":"500000000","name":"charge","spanID":"0000000000000002","startTimeUnixNano":"1700000002000000000"}]}]"#]].assert_eq(&search["traces"][0]["spanSets"].to_string());
    let by_tags = get(&client, "/api/search", &[("tags", r#"service.name="pay" code=503"#), ("minDuration", "1s")]);
    assert_eq!(numbers(&by_tags["traces"], "traceID"), [2]);

    let range = [("q", "{ status = error } | rate()"), ("start", "1700000000"), ("end", "1700000002"), ("step", "2s")];
    let samples =
        json!([{"timestampMs": "1700000000000", "value": 0.0}, {"timestampMs": "1700000002000", "value": 0.5}]);
    assert_eq!(get(&client, "/api/metrics/query_range", &range)["series"][0]["samples"], samples);

    let span = &get(&client, "/api/traces/2", &[])["batches"][0]["scopeSpans"][0]["spans"][0];
    assert_eq!(span["spanId"], "AAAAAAAAAAI=");
    assert_eq!(span["status"], json!({"code": "STATUS_CODE_ERROR", "message": "declined"}));
    // Grafana needs the field of the trace even if that is empty.
    let unknown = client.get_with("/api/v2/traces/9", &[], &[("accept", "application/protobuf")]).expect("reachable");
    assert_eq!(unknown.text.as_bytes(), [0x0a, 0]);
    assert_eq!(client.get("/api/traces/9", &[]).expect("reachable").status, 404);
}

#[test]
fn suggestions_are_typed_and_narrowed_by_the_query() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    let values =
        |tag, query| get(&client, &format!("/api/v2/search/tag/{tag}/values"), &[("q", query)])["tagValues"].take();
    assert_eq!(
        values("span.code", "{ name = "),
        json!([{"type": "int", "value": "503"}, {"type": "string", "value": "200"}])
    );
    assert_eq!(values("status", "{ .code >= 200 }"), json!([{"type": "keyword", "value": "error"}]));
    assert_eq!(values("event.cause", ""), json!([{"type": "string", "value": "timeout"}]));
    assert_eq!(values("rootName", ""), json!([{"type": "string", "value": "checkout"}]));
    assert_eq!(values("resource.app.kubernetes.io/name", ""), json!([]));
    let scopes = get(&client, "/api/v2/search/tags", &[("scope", "span")]);
    assert_eq!(scopes, json!({"scopes": [{"name": "span", "tags": ["code"]}]}));
    let cut = client.get("/api/search/tag/name/values", &[("limit", "1")]).expect("reachable");
    assert_eq!(cut.header("x-vigil-complete"), Some("false"));

    let grpc = [("content-type", "application/grpc")];
    let streamed = client.post("/tempopb.StreamingQuerier/SearchTagValues", &grpc, b"\0\0\0\0\x06\x0a\x04kind");
    assert_eq!(streamed.expect("reachable").text, "\0\0\0\0\x08\x0a\x06server");
}

#[test]
fn the_link_from_a_span_finds_its_log_lines() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    let lines = [
        json!({"job": "j", "message": "in c0ffee"}),
        json!({"job": "j", "message": "a", "trace_id": "c0ffee"}),
        json!({"job": "j", "message": "b"}),
    ];
    client.ingest(&lines.map(|line| line.to_string()).join("\n"));
    let query =
        r#"{job="j"} | label_format has_id=`{{ contains "c0ffee" __line__  }}` | has_id="true" OR trace_id="c0ffee""#;
    let streams = get(&client, "/loki/api/v1/query_range", &[("query", query)])["data"]["result"].take();
    let entries = streams.as_array().into_iter().flatten().filter_map(|stream| stream["values"].as_array());
    assert_eq!(entries.flatten().count(), 2);
}

#[test]
fn tags_match_parts_of_texts_and_whole_numbers() {
    let cluster = shop();
    let client = cluster.sites[0].client();
    let cases: [(&str, &[u64]); 5] =
        [("name=HARG", &[3, 2, 1]), ("name=c.arge", &[]), ("code=20", &[1]), ("code=50", &[]), ("status=error", &[2])];
    for (tags, traces) in cases {
        assert_eq!(numbers(&get(&client, "/api/search", &[("tags", tags)])["traces"], "traceID"), traces, "{tags}");
    }
}
