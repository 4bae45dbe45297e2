//! Tests that input which is too deep, or expands too much, is refused before it can end the node.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Release, releases_are_available};

use crate::inputs::Node;

const MEMORY_MAX_MIB: f64 = 1_024.0;

/// Posts each body to its path, and expects these words in the answer.
fn assert_refused(cases: &[(&str, String, &str)]) {
    let node = Node::start("");
    for (path, body, words) in cases {
        let answer = node.post("", path, body).text;
        assert!(answer.contains(words), "{path}: no `{words}` in {answer:.600}");
        assert!(node.process.usage().rss_peak_mib < MEMORY_MAX_MIB, "{path}: {words}");
    }
}

fn rules(texts: impl IntoIterator<Item = String>) -> String {
    json!({"rules": texts.into_iter().map(|text| json!({"text": text})).collect::<Value>(), "activate": true})
        .to_string()
}

fn with_branches(count: usize) -> String {
    let summary = ["{{if 0}}", &"{{else if 0}}".repeat(count), "{{end}}"].concat();
    format!("id: deep\ngroups: [{{name: g, rules: [{{alert: A, expr: up, annotations: {{summary: '{summary}'}}}}]}}]")
}

fn sigma(id: usize, field: &str, value: &str) -> String {
    format!("id: r{id}\ntitle: t\nlogsource: {{product: x}}\ndetection: {{s: {{{field}: '{value}'}}, condition: s}}\n")
}

#[test]
fn long_chains_are_refused() {
    let signs = "-".repeat(8_000);
    let workflow = format!("policy:\n  name: w\n  workflow:\n    - query: 'n:={{{{ {signs}1 }}}}'\n");
    let correlation = |n: usize| {
        let of_earlier =
            json!({"type": "event_count", "rules": [format!("r{}", n - 1)], "timespan": "5m", "condition": {"gte": 1}});
        format!("id: r{n}\ntitle: t\ncorrelation: {of_earlier}\n")
    };
    assert_refused(&[
        ("/v1/lint/rules", rules([with_branches(2_500)]), "256 branches"),
        ("/v1/workflows/dry-run", json!({"text": workflow}).to_string(), "400 names and operators"),
        ("/v1/lint/rules", rules((1..40).map(correlation).chain([sigma(0, "f", "x")])), "nest deeper"),
    ]);
}

#[test]
fn the_most_pipes_fit_on_the_stack_and_more_are_refused() {
    let node = Node::start("");
    node.process.client().ingest(r#"{"a": "[1]"}"#);
    let query = |pipes| node.get("", "/v1/query", &[("q", &format!("*{}", "|unroll a".repeat(pipes)))]);
    assert_eq!(query(500).status, 200);
    assert!(query(4_000).text.contains("more than 500 pipes"));
}

#[test]
fn rules_that_expand_too_much_are_refused() {
    let long = "a".repeat(900_000);
    let filter = format!("title: f\nlogsource: {{product: x}}\nfilter: {{rules: any, s: {{f: {long}}}, condition: s}}");
    let labelled = format!("groups: [{{name: g, labels: {{a: {long}}}, rules: [{}]}}]", "{record: r},".repeat(3_000));
    let aliased = format!("groups: []\na: &a {long:.30000}\nb: [{}]", "*a,".repeat(900));
    let cases = [
        (rules([sigma(0, &format!("f{}", "|wide|base64".repeat(25)), "abc")]), "expands to more than"),
        (rules([sigma(0, "f|re", &r"\W".repeat(100_000))]), "Unicode classes"),
        (rules((0..3_000).map(|id| sigma(id, "f", "x")).chain([filter])), "too many tests"),
        (rules([labelled.replace("record: r", "record: r, expr: a")]), "metric rules together"),
        (rules(vec![aliased; 50]), "metric rules together"),
        (format!(r#"{{"rules": [{}{{}}]}}"#, "{},".repeat(300_000)), "250000 values"),
    ];
    assert_refused(&cases.map(|(body, words)| ("/v1/lint/rules", body, words)));
}

#[test]
fn imports_of_very_many_empty_values_are_refused() {
    let schedule = |file: String| json!({"dry_run": true, "files": [file]}).to_string();
    let calendar = format!("BEGIN:VCALENDAR\n{}END:VCALENDAR", ";=:\n".repeat(1_000_000));
    let yaml = json!({"text": format!("a: [[{}]]", "1,".repeat(4_000_000))}).to_string();
    assert_refused(&[
        ("/v1/assets/import", format!("name\n{}", ",".repeat(60_000_000)), "a row has at most"),
        ("/v1/oncall/schedules/x/import", schedule(calendar), "500000 values"),
        ("/v1/oncall/schedules/x/import", schedule(r#"{"":{}}"#.repeat(500_000)), "500000 values"),
        ("/v1/lint/documents/dashboards", yaml, "more than 1048576 bytes"),
    ]);
}

#[test]
fn a_stored_rule_beyond_the_limits_is_set_aside_and_reported() {
    if !releases_are_available() {
        return;
    }
    let mut cluster = Cluster::apart(0, &[]);
    let site = cluster.add("upgraded", &[]);
    site.use_program(Release::Format8.program());
    site.start();
    let sound = "groups: [{name: sound, interval: 1s, rules: [{alert: Always, expr: vector(1)}]}]".to_owned();
    assert_eq!(site.post("/v1/rules", &rules([with_branches(2_000)])).0, 200);
    site.kill();

    site.use_program(vigil_tests::vigil_bin());
    site.start();
    let shows =
        |path: &str, words: &str| site.wait(words, |it| it.client().get(path, &[]).unwrap().text.contains(words));
    shows("/v1/status", "set aside: 1; `vigil rules show deep`");
    shows("/v1/rules/deep", "256 branches");
    assert_eq!(site.post("/v1/rules", &rules([sound])).0, 200);
    shows("/v1/incidents", "Always");
}
