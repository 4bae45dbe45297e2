//! Tests that what remote write acknowledges can be queried, and that it names what it refuses.

use vigil_tests::remote_write::{PATH, Series, V2_HEADERS, v2_body};
use vigil_tests::{Answer, NodeProcess};

use crate::{NOON, Node};

fn written(answer: &Answer) -> [Option<&str>; 3] {
    ["samples", "histograms", "exemplars"]
        .map(|kind| answer.header(&format!("x-prometheus-remote-write-{kind}-written")))
}

fn up(job: &str) -> Series {
    Series::new("up", &[("job", job)]).sample(NOON, 1.0)
}

#[test]
fn acknowledged_samples_of_both_versions_survive_a_crash() {
    let place = tempfile::tempdir().expect("a directory");
    let dir = place.path().join("data");
    let node = NodeProcess::start(&dir);
    node.client().remote_write(&[up("one")]);
    let second = up("two").sample(NOON - 15_000, 0.0).exemplar(&[("trace_id", "abc")], NOON, 1.0);
    let answer = node.client().post(PATH, &V2_HEADERS, &v2_body(&[second])).expect("reachable");
    assert_eq!((answer.status, written(&answer)), (204, [Some("2"), Some("0"), Some("1")]), "{}", answer.text);
    let expected = [r#"up{job="one"} 1"#, r#"up{job="two"} 1"#];
    assert_eq!(node.client().promql_at("up", NOON), expected);

    node.kill();
    assert_eq!(NodeProcess::start(&dir).client().promql_at("up", NOON), expected);
}

#[test]
fn samples_may_be_old_out_of_order_and_repeated() {
    let node = Node::start("");
    let client = node.client();
    let year_ago = NOON - 365 * 86_400_000;
    for time in [NOON, year_ago, NOON - 30_000, NOON, NOON - 15_000] {
        client.remote_write(&[Series::new("load", &[]).sample(time, 2.0)]);
    }
    assert_eq!(client.promql_at("count_over_time(load[1m])", NOON), ["{} 3"]);
    assert_eq!(client.promql_at("load", year_ago), ["load{} 2"]);
}

#[test]
fn a_stale_marker_ends_a_series() {
    let node = Node::start("");
    let stale = f64::from_bits(0x7ff0_0000_0000_0002);
    node.client().remote_write(&[up("gone").sample(NOON + 15_000, stale)]);
    assert_eq!(node.client().promql_at("up", NOON + 14_999), [r#"up{job="gone"} 1"#]);
    assert_eq!(node.client().promql_at("up", NOON + 15_000), [""; 0]);
}

#[test]
fn new_series_beyond_the_limit_are_named_and_existing_ones_go_on() {
    let node = Node::start("metrics: {max_series: 2}");
    let client = node.client();
    client.remote_write(&[up("a"), up("b")]);
    let answer = client
        .post(PATH, &V2_HEADERS, &v2_body(&[up("c"), up("d"), up("a").sample(NOON + 1, 7.0)]))
        .expect("reachable");
    assert_eq!((answer.status, written(&answer)[0]), (400, Some("2")));
    assert!(answer.text.contains(r#"up{job="c"}"#) && answer.text.contains("metrics.max_series"), "{}", answer.text);
    assert_eq!(client.promql_at("up", NOON + 1), [r#"up{job="a"} 7"#, r#"up{job="b"} 1"#]);

    let status = client.get("/v1/status", &[]).expect("reachable").json();
    let sources = status["ingest"]["sources"].as_array().expect("sources");
    let source = sources.iter().find(|source| source["name"] == "remote_write").expect("it has received samples");
    assert_eq!((source["events"].as_u64(), source["rejected"].as_u64()), (Some(4), Some(2)), "{source}");
}

#[test]
fn an_invalid_series_does_not_affect_the_others() {
    let node = Node::start("");
    let twice = Series::new("bad", &[("job", "a"), ("job", "b")]).sample(NOON, 1.0);
    let answer = node.client().try_remote_write(&[twice, up("good")], &[]);
    assert_eq!(answer.status, 400);
    assert!(answer.text.starts_with("bad{") && answer.text.contains("refused: 1, stored: 1"), "{}", answer.text);
    assert_eq!(node.client().promql_at(r#"{job!=""}"#, NOON), [r#"up{job="good"} 1"#]);
}

#[test]
fn the_input_can_be_closed_and_has_no_settings_for_events() {
    let node = Node::start("sources: {remote_write: {enabled: false}}");
    assert_eq!(node.client().try_remote_write(&[up("a")], &[]).status, 403);

    let file = node.process.dir.with_file_name("labels.yaml");
    std::fs::write(&file, "sources: {remote_write: {labels: {site: a}}}").expect("writable");
    let checked = vigil_tests::run(&["config", "check", &file.to_string_lossy()]);
    let printed = String::from_utf8_lossy(&[checked.stdout, checked.stderr].concat()).into_owned();
    assert!(!checked.status.success() && printed.contains("unknown key `labels`"), "{printed}");
}
