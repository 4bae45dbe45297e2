//! Tests the hints that depend on the stored values.

use vigil_tests::Cluster;

#[test]
fn a_unit_that_is_compared_with_a_plain_number_gets_a_hint() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(r#"{"took":2500,"latency":"20ms","steps":[{"n":1,"id":7},{"n":2}]}"#);
    for (query, advice) in [
        ("took:<1s", Some("took:<1000")),
        ("latency:>100", Some("100ms")),
        ("latency:>100 | stats count()", Some("100ms")),
        ("* | stats count() if (took:>1s)", Some("took:>1000")),
        ("* | stats sum(steps.n)", Some("unroll by (steps.n)")),
        ("* | stats sum(steps.id)", None),
        ("latency:<100", Some("100ms")),
        ("took:>100 latency:<1s latency:>0", None),
    ] {
        let answer = client.get("/v1/query", &[("q", query)]).unwrap().json();
        match (answer["hints"][0].as_str(), advice) {
            (Some(hint), Some(advice)) => assert!(hint.contains(advice), "{query}: {hint}"),
            (hint, advice) => assert_eq!(hint, advice, "{query}"),
        }
    }
}

#[test]
fn accents_in_two_encodings_get_a_hint_where_they_differ() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let queries = ["place:~\"café\"", "place:like(\"caf?\")", "* | stats by (place) count()", "place:=café"];
    let has_hint = |query| client.get("/v1/query", &[("q", query)]).unwrap().text.contains("accents");
    client.ingest(r#"{"place":"caf\u00e9"}"#);
    assert_eq!(queries.map(has_hint), [false; 4]);
    client.ingest(r#"{"place":"cafe\u0301"}"#);
    assert_eq!(queries.map(has_hint), [true, true, true, false]);
}
