//! Tests finding a trace by its id.

use expect_test::expect;
use serde_json::json;
use vigil_tests::spans::Span;
use vigil_tests::{Cluster, run};

use super::{NOON, call, vql};

#[test]
fn a_trace_from_two_sites_is_whole_and_says_what_is_missing() {
    let mut cluster = Cluster::with_settings(&[("here", ""), ("there", "")]);
    let spans = call(7, "cart", NOON);
    let here = cluster.sites[0].client();
    here.export_spans(&spans[1..]);
    assert_eq!(here.trace(7, &[])["missing_parents"], 1);
    assert!(here.service_edges().is_empty());

    cluster.sites[1].client().export_spans(&spans);
    cluster.wait_in_step();
    for site in &cluster.sites {
        site.wait("the late parent makes an edge", |site| site.client().service_edges() == ["web>cart 1"]);
        let trace = site.client().trace(7, &[]);
        assert_eq!((&trace["span_count"], &trace["warnings"]), (&json!(2), &json!([])));
        assert_eq!(vql(&site.client(), "* | stats count() as n"), json!([{"n": 2}]));
        assert_eq!(site.client().service_map()["operations"], here.service_map()["operations"]);
    }

    cluster.sites[1].stop();
    cluster.sites[0].wait("every answer names the site", |_| {
        let answers = [here.trace(7, &[]), here.service_map()];
        answers.iter().all(|answer| answer["complete"] == false && answer["missing"][0]["node"] == "there")
            && here.trace(8, &[])["error"].to_string().contains("spans of there may be missing")
    });
    cluster.sites[0].wait("an unknown trace is in doubt", |site| {
        run(&["trace", "8", "--url", &site.node().url]).status.code() == Some(6)
    });
}

#[test]
fn a_large_deep_trace_is_paged_while_it_grows() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let root = Span::root(7, "web", NOON);
    let chain: Vec<Span> = (2..=10_003).map(|id| Span { id, parent: id - 1, ..root.clone() }).collect();
    client.export_spans(&chain);
    let first = client.trace(7, &[]);
    assert_eq!([&first["span_count"], &first["spans"][9_999]["depth"]], [10_002, 9_999]);
    client.export_spans(&[root]);
    let second = client.trace(7, &[("cursor", first["cursor"].as_str().expect("a cursor"))]);
    assert_eq!(second["spans"][1]["span_id"], format!("{:016x}", 10_003));
    assert!(second["cursor"].is_null());
    assert_eq!(client.trace(7, &[("cursor", "9~1")])["error"]["code"], "bad_parameter");
}

#[test]
fn the_command_draws_a_waterfall() {
    let cluster = Cluster::start(1);
    let [root, mut child] = call(7, "cart\x1b[2J", NOON);
    child.start_ns += 5_000_000;
    child.duration_ns = 2_000_000;
    child.has_failed = true;
    let orphan = Span { id: 3, parent: 9, duration_ns: 0, ..root.clone() };
    cluster.sites[0].client().export_spans(&[orphan, child, root]);
    let trace = |id| run(&["trace", id, "--url", &cluster.sites[0].node().url]);
    expect![[r#"
        trace 00000000000000000000000000000007  2026-01-31T12:00:00Z  10.0 ms
        spans: 3, failed: 1, services: 2

        web: work                    10.0 ms ██████████████████████████████
          cart\u{1b}[2J: work        2.00 ms                ██████
              error: (no message)
        (parent missing) web: work      0 ns █
    "#]]
    .assert_eq(&String::from_utf8_lossy(&trace("7").stdout));
    assert_eq!(["7", "8", "x"].map(|id| trace(id).status.code()), [Some(0), Some(1), Some(2)]);
}
