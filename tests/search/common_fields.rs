//! Tests that level, host, service and site mean the same in searches, Loki's API, rules, holds and erasures.

use serde_json::{Value, json};
use vigil_tests::remote_write::{Series, now_millis};
use vigil_tests::{Client, Cluster, Site};

const EVENTS: &str = r#"{"time":"2026-08-01T12:00:00Z","level":50,"hostname":"a","name":"shop","msg":"one"}
{"time":"2026-08-01T12:00:00Z","severity":"ERROR","host":{"name":"a"},"app":"shop","message":"two"}
{"time":"2026-08-01T12:00:00Z","level":"WARNING","host":"b","traceId":"7f","message":"three"}
"#;

fn get(client: &Client, path: &str, parameters: &[(&str, &str)]) -> Value {
    client.get(path, parameters).expect("the node is reachable").json()
}

fn post(site: &Site, path: &str, body: &Value) -> Value {
    let (status, answer) = site.post(path, &body.to_string());
    assert!(status < 300, "{answer}");
    answer
}

#[test]
fn pipes_read_the_common_fields() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(EVENTS);
    for (query, expected) in [
        ("level:error | count() as n by (host, service)", json!([{"host": "a", "service": "shop", "n": 2}])),
        ("* | count() as n by (level) | where level:>warn", json!([{"level": "error", "n": 2}])),
        ("trace_id:7f | fields level, literal(level)", json!([{"level": "warn", "literal(level)": "WARNING"}])),
        ("one | format \"<uc:level> <host>\" as level | fields level", json!([{"level": "ERROR a"}])),
        ("one | rename host as h | fields h, host*", json!([{"h": "a"}])),
        ("two | pack_logfmt fields (host) as p | fields p", json!([{"p": "host=a"}])),
        ("one | join by (host) (* | count() as n by (host)) | fields n", json!([{"n": 2}])),
        ("host:in(two | fields host) | count() as n", json!([{"n": 2}])),
        ("* | facets 1 | where field_name:=level", json!([{"field_name": "level", "field_value": "error", "hits": 2}])),
    ] {
        assert_eq!(json!(client.rows(query)), expected, "{query}");
    }
    assert_eq!(get(&client, "/v1/values/host", &[])["values"][0], json!({"value": "a", "hits": 2}));
}

#[test]
fn events_of_one_time_are_sorted_in_write_order() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(EVENTS);
    let messages = |pipes: &str| -> Vec<Value> {
        client.rows(&format!("* | {pipes} | fields message")).iter().map(|row| row["message"].clone()).collect()
    };
    for pipes in ["sort by _time", "first 3 by (_time)", "fields _time, message | limit 3 | sort by _time"] {
        assert_eq!(messages(pipes), ["one", "two", "three"], "{pipes}");
    }
    for pipes in ["sort by _time desc", "sort by _time | limit 3 | sort by _time desc"] {
        assert_eq!(messages(pipes), ["three", "two", "one"], "{pipes}");
    }
}

#[test]
fn the_site_is_the_node_that_ingested_an_event() {
    let cluster = Cluster::start(2);
    cluster.sites[0].client().ingest(EVENTS);
    cluster.sites[1].client().ingest(r#"{"message":"four","_site":"site-a"}"#);
    cluster.sites.iter().for_each(|site| site.wait("it has all events", |site| site.client().count("*") == 4));
    let counts = [json!({"_site": "site-a", "n": 3}), json!({"_site": "site-b", "n": 1})];
    assert_eq!(cluster.same_rows("* | count() as n by (_site) | sort by _site"), counts);
    assert_eq!(cluster.same_rows("* | limit 9 | count() as n by (_site) | sort by _site"), counts);
    assert_eq!(
        cluster.same_rows("_site:site-b | fields _site, message"),
        [json!({"_site": "site-b", "message": "four"})]
    );
    assert_eq!(cluster.sites[0].client().count("_site:=site-b OR one"), 2);
    let hold = json!({"name": "case-1", "filter": "_site:site-a"});
    assert_eq!(cluster.sites[0].post("/v1/privacy/holds", &hold.to_string()).0, 400);
}

#[test]
fn pushed_lines_have_a_level_and_are_found_through_their_colours() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let client = site.client();
    let rule = "title: Mount\nid: mount\nlogsource: {}\n\
                detection: {words: [failed to mount], on: {host: gate-1, level: error}, condition: words and on}\n";
    assert_eq!(post(site, "/v1/rules", &json!({"rules": [{"text": rule}], "activate": true}))["refused"], json!([]));
    let time = format!("{}000000", now_millis() - 1000);
    let push = json!({"streams": [
        {"stream": {"job": "a"}, "values": [[time, r#"{"level":30,"msg":"no error"}"#]]},
        {"stream": {"job": "a", "hostname": "gate-1", "severity": "SEVERE"}, "values": [[time, "\x1b[31mFAILED\x1b[0m to mount"]]},
    ]});
    let headers = [("content-type", "application/json")];
    let send = || client.post("/loki/api/v1/push", &headers, push.to_string().as_bytes()).expect("reachable").status;
    assert_eq!(send(), 204);
    site.node().wait_indexed();
    assert_eq!([client.count("failed level:error"), client.count("level:info")], [1, 1]);
    let lines = get(&client, "/loki/api/v1/query_range", &[("query", r#"{job="a"} | detected_level="error""#)]);
    assert_eq!(lines["data"]["result"].as_array().map(Vec::len), Some(1), "{lines}");
    assert_eq!(lines["data"]["result"][0]["values"][0][1], "\x1b[31mFAILED\x1b[0m to mount");
    // The rule may have come into force only after the first push.
    site.wait("the rule fires", |_| {
        send() == 204 && get(&client, "/v1/incidents", &[])["incidents"][0]["labels"]["host"] == "gate-1"
    });
}

#[test]
fn rules_filter_and_group_by_common_fields_and_site() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let rule = "title: Errors\nid: errors\nquery: level:>warn _site:=site-a\ngroup-by: [service, _site]\nwindow: 1h\nwhen: count >= 1\n";
    assert_eq!(post(site, "/v1/rules", &json!({"rules": [{"text": rule}], "activate": true}))["refused"], json!([]));
    site.wait("the rule fires", |site| {
        site.client().ingest(r#"{"level":50,"name":"shop"}"#);
        let incidents = get(&site.client(), "/v1/incidents", &[]);
        let labels = &incidents["incidents"][0]["labels"];
        labels["service"] == "shop" && labels["_site"] == "site-a" && labels["host"].is_null()
    });
}

#[test]
fn holds_and_erasures_cover_what_a_search_shows() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().ingest(EVENTS);
    let filter = "level:error message:one";
    assert_eq!(post(site, "/v1/privacy/holds", &json!({"name": "case-1", "filter": filter}))["filter"], filter);
    assert_eq!(get(&site.client(), "/v1/privacy/report", &[("subject", "host:a")])["held"], 1);
    let erasure = post(site, "/v1/privacy/erase", &json!({"where": "host:a", "reason": "case-2"}));
    assert_eq!(erasure["held"], 1, "{erasure}");
    site.wait("the event without a hold is gone", |site| site.client().count("two") == 0);
    assert_eq!(site.client().count("one OR three"), 2);
}

#[test]
fn a_level_keeps_its_own_words_and_numbers() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let events = [
        json!({"level": "notice"}),
        json!({"severity": "NOTICE"}),
        json!({"level": "info", "priority": "critical"}),
        json!({"level": "daemon.err"}),
        json!({"level": 50, "limit": 60}),
        json!({"level": 70}),
    ];
    client.ingest(&events.map(|event| format!("{event}\n")).concat());
    for (query, count) in [
        ("level:info", 3),
        ("level:notice", 2),
        ("level:info -level:notice", 1),
        ("level:critical", 0),
        ("level:err", 2),
        ("level:in(50, \"\")", 1),
        ("level:lt_field(limit)", 1),
    ] {
        assert_eq!(client.count(query), count, "{query}");
    }
    assert_eq!(client.rows("* | stats sum(level) as n"), [json!({"n": 120})]);
    assert_eq!(client.rows("level:>0 | count() as n by (level:100) | fields n"), [json!({"n": 2})]);
}

#[test]
fn a_backtest_finds_what_the_rule_would() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().ingest(EVENTS);
    site.client().ingest(r#"{"eventSource":"s3","eventName":"Put","detail":{"service":"vault"},"awsRegion":"x"}"#);
    let backtest = |rule: &str| {
        let order = json!({"text": format!("title: T\nid: t\n{rule}\n"), "from": "2020-01-01"});
        post(site, "/v1/backtest", &order)["results"][0].clone()
    };
    let common = "logsource: {}\ndetection: {on: {host: a, level: error, _site: site-a}, condition: on}";
    assert_eq!(backtest(common)["events"], 2);
    let nested = "logsource: {product: aws, service: cloudtrail}\ndetection: {on: {service: vault}, condition: on}";
    assert_eq!(backtest(nested)["events"], 1);
    assert_eq!(backtest("query: one\nwindow: 1m\nwhen: max of level >= 50")["incidents"][0]["count"], 1);
}

#[test]
fn a_selector_erases_series_by_their_own_labels() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let series = ["service", "job"].map(|label| Series::new("up", &[(label, "shop")]).sample(now_millis(), 1.0));
    site.client().remote_write(&series);
    let erasure = post(site, "/v1/privacy/erase", &json!({"series": r#"up{service="shop"}"#, "reason": "case-1"}));
    assert_eq!(erasure["series"]["series"], 1, "{erasure}");
}

#[test]
fn a_silence_matches_the_values_that_labels_had_before() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    let rule = "title: Disk\nid: disk\nquery: disk\ngroup-by: [level]\nwindow: 1h\nwhen: count >= 1\n";
    post(site, "/v1/rules", &json!({"rules": [{"text": rule}], "activate": true}));
    let silence = |tests: [&str; 2]| {
        post(site, "/v1/silences", &json!({"tests": tests, "until": "now+1h", "comment": "new disk"}))["id"].clone()
    };
    silence(["rule=disk", "host!=nas"]);
    let covering = silence(["level=ERR", "host=nas"]);
    site.wait("only one silence covers the incident", |site| {
        site.client().ingest(r#"{"level":"ERR","source":"nas","message":"disk"}"#);
        let incident = &get(&site.client(), "/v1/incidents", &[])["incidents"][0];
        incident["silenced_by"] == json!([covering]) && incident["labels"]["host"].is_null()
    });
}

#[test]
fn settings_that_test_the_site_cause_warnings() {
    let file = tempfile::NamedTempFile::new().expect("a place for tests");
    let settings = "retention: {logs: {age: 9d}, keep: [{where: '_site:a', age: 30d}]}\n\
                    pipeline: [{drop: '_site:b'}, {drop: 'literal(_site):c'}]\n";
    std::fs::write(&file, settings).expect("writable");
    let output = vigil_tests::run(&["config", "check", &file.path().to_string_lossy()]);
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).expect("text");
    assert_eq!(printed.matches("`_site` is a stored field").count(), 2, "{printed}");
}

#[test]
fn a_guessed_level_yields_to_the_number_in_the_line() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let event = |n| json!({"job": "a", "detected_level": "error", "message": format!(r#"{{"level":30,"n":{n},"msg":"no error"}}"#)});
    client.ingest(&(0..500).map(|n| event(n).to_string() + "\n").collect::<String>());
    cluster.sites[0].node().wait_indexed();
    assert_eq!([client.count("level:info"), client.count("level:error")], [500, 0]);
    assert_eq!(client.rows("* | rename level as l | count(message) as n"), [json!({"n": 500})]);
    for stages in ["", r#"| detected_level="info""#, r#"| detected_level!="error""#, "| json | n >= 0"] {
        let query = format!(r#"sum by (detected_level) (count_over_time({{job="a"}} {stages} [1h]))"#);
        let series = &get(&client, "/loki/api/v1/query", &[("query", &query)])["data"]["result"][0];
        assert_eq!([&series["metric"]["detected_level"], &series["value"][1]], ["info", "500"], "{query}");
    }
}

#[test]
fn the_values_of_a_subquery_may_spell_levels_in_any_way() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(EVENTS);
    client.ingest("{\"wanted\":50}\n{\"wanted\":\"WARNING\"}");
    assert_eq!(client.count("level:in(wanted:* | fields wanted)"), 2);
    assert_eq!(client.count("wanted:in(level:* | fields level)"), 2);
    assert_eq!(client.count("level:* -level:in(wanted:* | fields wanted)"), 1);
}

#[test]
fn a_hint_names_the_stored_field_that_would_match() {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    client.ingest(r#"{"hostname":"a","_site":"x"}"#);
    for (query, name) in [("host:\"\"", "literal(host)"), ("-host:a", "literal(host)"), ("_site:x", "literal(_site)")] {
        let hints = get(&client, "/v1/query", &[("q", query)])["hints"].to_string();
        assert!(hints.contains(name), "{query}: {hints}");
    }
}

#[test]
fn a_new_hold_looks_through_colours() {
    let cluster = Cluster::start(1);
    let site = &cluster.sites[0];
    site.client().ingest(r#"{"message":"\u001b[31mFAILED\u001b[0m to mount"}"#);
    site.client().ingest(r#"{"message":"about to mount"}"#);
    assert_eq!(post(site, "/v1/privacy/holds", &json!({"name": "case-1", "filter": "failed"}))["filter"], "failed");
    assert_eq!(post(site, "/v1/privacy/erase", &json!({"where": "mount", "reason": "case-2"}))["held"], 1);
}
