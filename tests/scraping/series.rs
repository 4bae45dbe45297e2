//! Tests the series that scrapes write, and what the node tells about its targets.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, eventually};

use crate::exporter::{Exporter, Reply};
use crate::{command, fails_with, first_series, get, job, query, settings, start, target};

#[test]
fn series_have_the_labels_of_their_target_and_end_when_they_leave() {
    let exporter =
        Exporter::of("# TYPE a_total counter\n# HELP a_total Things.\na_total{job=\"own\"} 7\nb 1\ngo_x 1\n");
    let rules =
        json!({"metric_relabel_configs": [{"source_labels": ["__name__"], "regex": "go_.*", "action": "drop"}]});
    let cluster = start(&[job("app", &exporter.address, rules)]);
    let site = &cluster.sites[0];
    let labels = json!({
        "__name__": "a_total", "job": "app", "exported_job": "own", "instance": exporter.address, "vigil_node": "site-a",
    });
    assert_eq!(eventually("it is scraped", || first_series(site, "a_total == 7"))["metric"], labels);
    eventually("the scrape has its own series", || {
        first_series(site, "up == 1 and scrape_samples_scraped == 3 and scrape_samples_post_metric_relabeling == 2")
    });
    let names = json!([
        "a_total",
        "b",
        "scrape_duration_seconds",
        "scrape_samples_post_metric_relabeling",
        "scrape_samples_scraped",
        "scrape_series_added",
        "up"
    ]);
    assert_eq!(get(site, "/api/v1/label/__name__/values", &[])["data"], names);
    assert_eq!(get(site, "/api/v1/metadata", &[])["data"]["a_total"][0]["help"], "Things.");

    // Without stale markers, these series would stay for five minutes, which is longer than a test waits.
    exporter.answer(|_| Reply::text("a_total{job=\"own\"} 8\n"));
    eventually("the series that left has ended", || first_series(site, "a_total == 8 unless on() b"));
    exporter.answer(|_| Reply::with(503, &[], b"a_total 9\n"));
    eventually("all series have ended", || first_series(site, "up == 0 unless on() a_total"));
    site.wait("the scrape fails", |site| fails_with(site, "app", "503"));
    assert_eq!(target(site, "app")["health"], "down");
    let listed = command(site, &["targets"]);
    assert!(listed.contains("down") && listed.contains("/metrics: the target "), "{listed}");
    for arguments in ["status", "doctor"] {
        let printed = command(site, &[arguments]);
        assert_eq!(printed.matches("1 of 1 targets down").count(), 1, "{printed}");
    }

    exporter.answer(|_| Reply::text("b 2\n"));
    eventually("it is scraped again", || first_series(site, "b == 2"));
    site.write_settings(&settings(&[]));
    site.wait("the series end", |site| query(site, r#"{job="app"}"#).is_empty());
    assert_eq!(get(site, "/v1/status", &[])["scraping"], Value::Null);
}

#[test]
fn gathered_rounds_are_written_when_the_node_stops_and_their_series_go_on() {
    let exporter = Exporter::of("a 1\n");
    let scrape = json!({"rounds_per_batch": 4, "scrape_configs": [job("app", &exporter.address, json!({"scrape_interval": "1s"}))]});
    let mut cluster = Cluster::with_settings(&[("site-a", &json!({"scrape": scrape}).to_string())]);
    let site = &mut cluster.sites[0];
    let count = |site: &Site, promql: &str| -> usize {
        query(site, promql).first().and_then(|series| series["value"][1].as_str()?.parse().ok()).unwrap_or(0)
    };
    site.wait("a round waits to be written", |site| {
        let shown = target(site, "app");
        let is_later = |time: &Value| {
            let scraped: vigil_model::Timestamp = shown["lastScrape"].as_str()?.parse().ok()?;
            Some(scraped.millis() as f64 > time.as_str()?.parse::<f64>().ok()? * 1000.0 + 1.0)
        };
        query(site, "timestamp(a)").first().and_then(|series| is_later(&series["value"][1])) == Some(true)
    });
    let written = count(site, "count_over_time(up[1h])");
    site.restart_with_settings(&settings(&[]));
    assert!(count(site, "count_over_time(up[1h])") > written);
    assert_eq!(query(site, "up").len(), 1);
}

#[test]
fn samples_beyond_the_limit_of_the_node_are_reported_and_the_others_go_on() {
    let exporter = Exporter::of("a 1\n");
    let mut limited: Value = settings(&[job("app", &exporter.address, json!({}))]).parse().expect("JSON");
    limited["metrics"] = json!({"max_series": 6});
    let cluster = Cluster::with_settings(&[("site-a", &limited.to_string())]);
    let site = &cluster.sites[0];
    eventually("it is scraped", || first_series(site, "a == 1"));
    exporter.answer(|_| Reply::text("surplus 1\na 2\n"));
    site.wait("the scrape fails", |site| fails_with(site, "app", "surplus{"));
    eventually("the other series go on", || first_series(site, "a == 2 and on() up == 1"));
    assert_eq!(get(site, "/v1/status", &[])["scraping"]["not_stored"], 1);
}

#[test]
fn the_list_of_targets_hides_credentials_and_respects_the_scope_of_a_token() {
    let exporter = Exporter::of("a 1\n");
    let keys = json!({
        "basic_auth": {"username": "me", "password": "hunter2"},
        "params": {"api_token": ["hunter2"], "target": ["https://me:hunter2@example.test/"], "module": ["http"]},
    });
    let dropping = json!({"params": {"password": ["hunter2"]}, "relabel_configs": [{"action": "drop"}]});
    let limited = json!({"label_limit": 1});
    let jobs =
        [("blue", limited), ("red", keys), ("gone", dropping)].map(|(name, keys)| job(name, &exporter.address, keys));
    let cluster = start(&jobs);
    let site = &cluster.sites[0];
    eventually("it is scraped", || first_series(site, r#"up{job="red"} == 1"#));
    site.wait("the scrape fails", |site| fails_with(site, "blue", "a series of a exceeds `label_limit`"));
    assert!(exporter.requests().iter().any(|request| request.path.contains("api_token=hunter2")));
    let all = get(site, "/api/v1/targets", &[]);
    assert_eq!(all["data"]["droppedTargetCounts"]["gone"], 1);
    let url = target(site, "red")["scrapeUrl"].to_string();
    assert!(url.contains("api_token=***&module=http&target=https"), "{url}");
    let dropped = command(site, &["targets", "--dropped"]);
    assert!(dropped.contains("__param_password=\"***\""), "{dropped}");
    assert!(!format!("{all}{}", site.node().printed()).contains("hunter2"), "{all}");
    assert_eq!(get(site, "/api/v1/targets", &[("scrapePool", "gone")])["data"]["activeTargets"], json!([]));

    let (_, admin) = site.post("/v1/tokens", r#"{"name": "admin", "role": "admin"}"#);
    let bearer = |token: &Value| format!("Bearer {}", token["secret"].as_str().expect("a secret"));
    let order = br#"{"name": "blue", "role": "reader", "classes": ["metrics"], "filter": "job:=blue"}"#;
    let scoped = site.client().post("/v1/tokens", &[("authorization", &bearer(&admin))], order).expect("reachable");
    let seen = site.client().get_with("/api/v1/targets", &[], &[("authorization", &bearer(&scoped.json()))]);
    let seen = seen.expect("reachable").json()["data"].clone();
    assert_eq!(seen["activeTargets"].as_array().map(Vec::len), Some(1), "{seen}");
    assert_eq!(seen["activeTargets"][0]["scrapePool"], "blue");
    assert_eq!(seen["activeTargets"][0]["discoveredLabels"], json!({}));
    assert!(!seen.to_string().contains("gone") && !seen.to_string().contains("series of a"), "{seen}");
}
