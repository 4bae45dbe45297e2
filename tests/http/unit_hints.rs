//! Tests the hint for comparisons that mix units and plain numbers.

use vigil_tests::Cluster;

#[test]
fn a_unit_that_is_compared_with_a_plain_number_gets_a_hint() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(r#"{"took":2500,"latency":"20ms"}"#);
    for (query, advice) in [
        ("took:<1s", Some("took:<1000")),
        ("latency:>100", Some("100ms")),
        ("latency:>100 | stats count()", Some("100ms")),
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
