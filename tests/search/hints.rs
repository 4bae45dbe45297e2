//! Tests of hints that depend on the events: near matches, and what a query probably meant.

use vigil_tests::NodeProcess;

const EVENTS: &str = r#"{"host":"go","level":"error","message":"user not found"}
{"host":"py","levelname":"ERROR"}
{"host":"gelf","level":3}
{"host":"Java-1","level":"WARNING"}
"#;

#[test]
fn near_matches_are_reported() {
    let place = tempfile::tempdir().expect("a place for tests");
    let node = NodeProcess::start(&place.path().join("data"));
    let client = node.client();
    client.ingest(EVENTS);
    let hints = |query: &str| {
        let answer = client.get("/v1/query", &[("q", query)]).expect("the node is reachable");
        assert_eq!(answer.status, 200, "{query}: {}", answer.text);
        answer.json()["hints"].as_array().cloned().unwrap_or_default()
    };
    for (query, end) in [
        ("levelname:>=warn", "write level:>=\"warn\""),
        ("host:=java-1", "events with host:java-1"),
        ("{host=~\"Java\"}", "events with host:~\"(?i)Java\""),
        ("host.keyword:go", "write host:=value"),
        ("* | math host + level as x", "as address"),
        ("user not found", "write \"user not found\""),
    ] {
        let hints = hints(query);
        assert!(
            matches!(&hints[..], [hint] if hint.as_str().is_some_and(|hint| hint.ends_with(end))),
            "{query}: {hints:?}"
        );
    }
    for query in [
        "level:error",
        "level:in(error, crit)",
        "level:>=warn",
        "host:py level:err*",
        "host:go level:error",
        "level:error OR level:3 OR levelname:error",
        "host:=rust",
        "* | math level + 1 as x",
    ] {
        assert!(hints(query).is_empty(), "{query}: {:?}", hints(query));
    }
}
