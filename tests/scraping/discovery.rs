//! Tests files and servers that list targets, and changes of the settings while the node runs.

use serde_json::{Value, json};
use vigil_tests::{Cluster, Site, eventually};

use crate::exporter::{Exporter, Reply};
use crate::{beside_settings, fails_with, first_series, get, query, start, targets, write_file};

fn warns(site: &Site, text: &str) -> bool {
    get(site, "/api/v1/targets", &[])["warnings"].to_string().contains(text)
}

#[test]
fn targets_follow_their_files_and_outlast_an_invalid_version() {
    let exporter = Exporter::of("a 1\n");
    let address = &exporter.address;
    let files = json!([{"files": ["*.targets.json", "more.yml"]}]);
    let cluster = start(&[json!({"job_name": "app", "file_sd_configs": files, "target_limit": 2})]);
    let site = &cluster.sites[0];
    let group = |team: &str| {
        format!("{{\n\t\t\"targets\": [\"{address}\", \"{address}\"],\n\t\t\"labels\": {{\"team\":\"{team}\"}}\n\t}}")
    };
    site.wait("it warns", |site| warns(site, "more.yml: No such file"));

    write_file(site, "blue.targets.json", &format!("[\n\t{}\n]\n", group("blue")));
    write_file(
        site,
        "more.yml",
        &format!("- targets: ['{address}', 'http://me:hunter2@{address}']\n  labels: {{team: red}}"),
    );
    eventually("both files count", || first_series(site, r#"a{team="blue"} and on() a{team="red"}"#));
    assert_eq!(targets(site).len(), 2);
    site.wait("it warns", |site| warns(site, &format!("job `app`: `***@{address}` is not scraped")));

    write_file(site, "blue.targets.json", "[{\"targets\": [");
    site.wait("it warns", |site| warns(site, "its previous targets are still scraped"));
    assert_eq!(targets(site).len(), 2);
    assert_eq!(get(site, "/v1/status", &[])["scraping"]["discovery_problems"], 2);

    write_file(site, "blue.targets.json", &format!("[{}, {}]", group("blue"), group("green")));
    site.wait("the scrape fails", |site| fails_with(site, "app", "more targets than its `target_limit` (2)"));
    std::fs::remove_file(beside_settings(site, "blue.targets.json")).expect("it exists");
    site.wait("the series end", |site| query(site, r#"{team=~"blue|green"}"#).is_empty());
    eventually("the other file still counts", || first_series(site, r#"a{team="red"}"#));
    write_file(site, "more.yml", "");
    site.wait("the series end", |site| query(site, r#"{job="app"}"#).is_empty());
    assert_eq!(get(site, "/api/v1/targets", &[])["warnings"], Value::Null);
}

#[test]
fn targets_follow_an_http_server_and_outlast_its_failures() {
    let exporter = Exporter::of("a 1\n");
    let groups =
        json!([{"targets": [exporter.address], "labels": {"team": "blue"}}, {"targets": null, "labels": null}]);
    let server = Exporter::start(move |_| Reply::text(&groups.to_string()));
    let url = format!("http://{}/targets?key=hunter2", server.address);
    let source = json!({"url": url, "refresh_interval": "100ms", "bearer_token": "tulip"});
    let cluster = start(&[json!({"job_name": "app", "http_sd_configs": [source]})]);
    let site = &cluster.sites[0];
    eventually("the listed target is scraped", || first_series(site, r#"a{team="blue"}"#));
    assert_eq!(server.requests()[0].header("authorization"), "Bearer tulip");
    assert_eq!(exporter.requests()[0].header("authorization"), "");

    server.answer(|_| Reply::text(""));
    site.wait("it warns", |site| warns(site, "its previous targets are still scraped"));
    assert_eq!(targets(site).len(), 1);
    assert!(!get(site, "/api/v1/targets", &[]).to_string().contains("hunter2"));

    server.answer(|_| Reply::text("[]"));
    site.wait("the series end", |site| query(site, r#"{job="app"}"#).is_empty());
    assert_eq!(get(site, "/api/v1/targets", &[])["warnings"], Value::Null);
}

#[test]
fn the_network_policy_applies_to_discovered_targets_and_their_redirects() {
    let closed = std::net::TcpListener::bind("127.0.0.2:0").expect("a free port");
    let closed_address = closed.local_addr().expect("it is bound").to_string();
    let location = format!("location: http://{closed_address}/");
    let redirecting = Exporter::start(move |_| Reply::with(302, &[&location], b""));
    let server = Exporter::start(|request| Reply::text(&json!([{"targets": [&request.path[1..]]}]).to_string()));
    let job = |name: &str, url: String| json!({"job_name": name, "scrape_interval": "500ms", "http_sd_configs": [{"url": url}]});
    let jobs = [
        job("direct", format!("http://{}/{closed_address}", server.address)),
        job("redirected", format!("http://{}/{}", server.address, redirecting.address)),
        job("server", format!("http://{}/", redirecting.address)),
    ];
    let settings = json!({"scrape": {"deny": ["127.0.0.2"], "scrape_configs": jobs}});
    let cluster = Cluster::with_settings(&[("site-a", &settings.to_string())]);
    let site = &cluster.sites[0];
    let refusal = "127.0.0.2 is in this node's `scrape.deny`";
    site.wait("the scrape fails", |site| fails_with(site, "direct", refusal));
    site.wait("the scrape fails", |site| fails_with(site, "redirected", refusal));
    site.wait("it warns", |site| warns(site, refusal));
    closed.set_nonblocking(true).expect("a socket");
    assert!(closed.accept().is_err(), "nothing has connected");
}

#[test]
fn a_prometheus_file_is_reloaded_and_an_invalid_one_changes_nothing() {
    let exporter = Exporter::of("a 1\nb 1\n");
    let cluster = Cluster::with_settings(&[("site-a", "")]);
    let site = &cluster.sites[0];
    let prometheus = |keys: &str| {
        let job = format!("- job_name: app\n  static_configs: [{{targets: ['{}']}}]\n  {keys}", exporter.address);
        write_file(site, "prometheus.yml", &format!("global: {{scrape_interval: 500ms}}\nscrape_configs:\n{job}\n"));
    };
    prometheus("");
    site.write_settings("scrape: {config_file: prometheus.yml}");
    eventually("the job is scraped", || first_series(site, "b"));

    prometheus("metric_relabel_configs: [{source_labels: [__name__], regex: b, action: drop}]");
    eventually("the new rule applies", || first_series(site, "a unless on() b"));
    let gaps = query(site, "changes((count(up) or vector(0))[5m:50ms]) > 1");
    assert_eq!(gaps, [Value::Null; 0], "the target was not ended and started anew");

    prometheus("ec2_sd_configs: []");
    site.wait("the reload fails", |site| {
        let problem = get(site, "/v1/status", &[])["settings_problem"].to_string();
        problem.contains("prometheus.yml:5:3") && problem.contains("`ec2_sd_configs` is not supported")
    });
    let before = exporter.requests().len();
    site.wait("scraping goes on", |_| exporter.requests().len() > before + 1);
}
