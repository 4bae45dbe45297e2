//! Tests that the APIs of Loki and VictoriaLogs, and CSV, do not pass off a partial or altered result as the real one.

use crate::inputs::Node;

#[test]
fn a_result_that_a_limit_cuts_off_is_refused_or_marked() {
    let node = Node::start("");
    let events: Vec<String> = (0..10_001).map(|n| format!(r#"{{"job":"j","n":{n}}}"#)).collect();
    node.process.client().ingest(&events.join("\n"));
    let query = ("query", "* | stats values(n) as all");
    for path in ["/select/logsql/query", "/select/logsql/stats_query"] {
        let refused = node.get("", path, &[query]);
        assert!(refused.status == 422 && refused.text.contains("10000 values"), "{path}: {:.200}", refused.text);
        let partial = node.get("", path, &[query, ("allow_partial_response", "1")]);
        assert_eq!((partial.status, partial.header("x-vigil-complete")), (200, Some("false")), "{path}");
    }
    assert_eq!(node.get("", "/select/logsql/query", &[("query", "n:=7")]).header("x-vigil-complete"), None);
}

#[test]
fn lists_say_that_a_member_is_missing() {
    let mut cluster = vigil_tests::Cluster::start(2);
    cluster.sites[1].stop();
    for (path, query) in
        [("/loki/api/v1/labels", "{job=\"j\"}"), ("/select/logsql/hits", "*"), ("/select/logsql/query", "*")]
    {
        cluster.sites[0].wait(path, |site| {
            let answer = site.client().get(path, &[("query", query)]).expect("reachable");
            answer.status == 200
                && answer.header("x-vigil-partial-reason").is_some_and(|reason| reason.contains("site-b"))
        });
    }
}

#[test]
fn grafana_gets_no_empty_list_while_a_member_is_missing() {
    let mut cluster = vigil_tests::Cluster::start(2);
    let as_grafana = |site: &vigil_tests::Site, path: &str| {
        site.client().get_with(path, &[], &[("user-agent", "Grafana/12.0.0")]).expect("reachable")
    };
    let lists = ["/loki/api/v1/labels", "/loki/api/v1/label/job/values", "/loki/api/v1/series"];
    let searches = [
        "/api/search",
        "/api/v2/search/tag/name/values",
        "/jaeger/api/traces?service=shop",
        "/jaeger/api/services/shop/operations",
        "/jaeger/api/dependencies",
        "/api/v2/traces/1",
        "/api/metrics/query?q=%7B%7D%7Cmax_over_time(duration)",
    ];
    for path in lists.iter().chain(&searches) {
        cluster.sites[0].wait_equal(200, |site| as_grafana(site, path).status);
    }
    cluster.sites[1].stop();
    let site = &cluster.sites[0];
    for path in lists.iter().chain(&searches) {
        site.wait_for(path, |site| as_grafana(site, path), |it| it.status == 422 && it.text.contains("site-b"));
        assert_eq!(site.client().get(path, &[]).expect("reachable").status, 200, "{path}");
    }
    let chart = as_grafana(site, "/api/metrics/query_range?q=%7B%7D%7Crate()").json();
    assert!(chart["series"][1]["labels"].to_string().contains("site-b"), "{chart}");
    site.client().ingest(r#"{"job":"j"}"#);
    for path in lists {
        assert_eq!(as_grafana(site, path).json()["warnings"][0], "events of these nodes may be missing: site-b");
    }
}

#[test]
fn counts_respect_the_filter_pipes_of_the_query() {
    let node = Node::start("");
    node.process.client().ingest("{\"message\":\"took 5\"}\n{\"message\":\"took 50\"}\n");
    let query = "* | extract 'took <ms>' | filter ms:>10 | sort by (_time) | limit 100";
    assert_eq!(node.get("", "/select/logsql/hits", &[("query", query)]).json()["hits"][0]["total"], 1);
}

#[test]
fn csv_keeps_a_text_of_digits_apart_from_a_number() {
    let node = Node::start("");
    node.process.client().ingest(r#"{"code":"7","number":7}"#);
    let csv = node.get("", "/v1/query", &[("q", "* | fields code, number"), ("format", "csv")]).text;
    assert_eq!(csv, "code,number\r\n\"7\",7\r\n");
}

#[test]
fn every_group_counts_however_many_there_are() {
    let node = Node::start("");
    node.process.client().ingest(&"{\"user\":\"mallory\"}\n".repeat(50));
    node.process.client().ingest(&(0..110_000).map(|n| format!("{{\"user\":\"u{n}\"}}\n")).collect::<String>());
    let ask = |pipes: &str| node.get("", "/select/logsql/query", &[("query", &format!("* | {pipes}"))]).text;
    for pipes in [
        "top 1 by (user)",
        "field_values user limit 1",
        "stats by (user) count() as hits | filter hits:>1",
        "stats by (user) count() as hits | math hits * 1 as hits | sort by (hits desc) limit 1",
    ] {
        assert_eq!(ask(pipes), "{\"user\":\"mallory\",\"hits\":\"50\"}\n", "{pipes}");
    }
    assert_eq!(ask("uniq by (user)").lines().count(), 110_001);
}

#[test]
fn a_regular_expression_of_logsql_reads_a_missing_field_as_empty() {
    let node = Node::start("");
    node.process.client().ingest("{\"zone\":\"east\"}\n{\"message\":\"without a zone\"}\n");
    for (filter, count) in [("zone:~'.*'", 2), ("zone:~'^$'", 1), ("zone:~'.+'", 1), ("NOT zone:~'^(east|)$'", 0)] {
        let answer = node.get("", "/select/logsql/query", &[("query", &format!("{filter} | stats count() as n"))]);
        assert_eq!(answer.text, format!("{{\"n\":\"{count}\"}}\n"), "{filter}");
    }
}
