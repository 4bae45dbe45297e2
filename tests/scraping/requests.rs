//! Tests what a node asks of a target, and how it takes unusual responses.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;
use vigil_tests::eventually;

use crate::exporter::{Exporter, Reply, Request};
use crate::{fails_with, first_series, get, job, query, start, write_file};

const GZIP: &str = "content-encoding: gzip";
const OPEN_METRICS: &str = "content-type: application/openmetrics-text; version=1.0.0";

fn gzip(body: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(body).expect("memory is writable");
    encoder.finish().expect("memory is writable")
}

/// Each path stands for one kind of exporter.
fn unusual(request: &Request) -> Reply {
    let raw = |text: &str| Reply::Raw(text.into());
    match request.path.as_str() {
        "/gzip" => Reply::with(200, &[GZIP], &gzip(b"a 1\n")),
        "/open" => Reply::with(200, &[OPEN_METRICS], b"a 1\nb_total 1 # {trace_id=\"abc\"} 0.5\n# EOF\n"),
        "/untyped" => raw("HTTP/1.0 200 OK\r\n\r\na 1"),
        "/chunked" => raw("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\na \r\n2\r\n1\n\r\n0\r\n\r\n"),
        "/moved" => Reply::with(302, &["location: gzip"], b""),
        "/circle" => Reply::with(302, &["location: circle"], b""),
        "/silent" => Reply::Stall(Vec::new()),
        "/stalled" => Reply::Stall("HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\na 1\n".into()),
        "/cut" => raw("HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\na 1\n"),
        "/cut-gzip" => Reply::with(200, &[GZIP], &gzip(b"a 1\n")[..16]),
        "/unended" => Reply::with(200, &[OPEN_METRICS], b"a 1\n"),
        "/large" => Reply::text(&"a 1\n".repeat(1_000)),
        "/inflating" => Reply::with(200, &[GZIP], &gzip("a 1\n".repeat(1_000).as_bytes())),
        "/page" => Reply::text("a 1\n<html>"),
        _ => raw("SSH-2.0-server\r\n"),
    }
}

#[test]
fn every_valid_response_is_read_and_no_part_of_an_invalid_one_is_stored() {
    let exporter = Exporter::start(unusual);
    let valid = ["gzip", "open", "untyped", "chunked", "moved"];
    let invalid = [
        ("circle", "redirects more than 10 times"),
        ("silent", "within `scrape_timeout` (500ms)"),
        ("stalled", "within `scrape_timeout` (500ms)"),
        ("cut", "error reading a body"),
        ("cut-gzip", "not valid gzip"),
        ("unended", "# EOF"),
        ("large", "larger than `body_size_limit` (1KiB)"),
        ("inflating", "larger than `body_size_limit` (1KiB)"),
        ("page", "invalid metrics in line 2"),
        ("ssh", "not HTTP"),
    ];
    let job_of = |name: &str| job(name, &exporter.address, json!({"metrics_path": name, "body_size_limit": "1KB"}));
    let mut jobs: Vec<_> = valid.into_iter().chain(invalid.map(|(name, _)| name)).map(job_of).collect();
    jobs.push(job("closed", &format!("127.0.0.1:{}", vigil_tests::free_port()), json!({})));
    jobs.push(job("staying", &exporter.address, json!({"metrics_path": "moved", "follow_redirects": false})));
    let cluster = start(&jobs);
    let site = &cluster.sites[0];
    for name in valid {
        eventually("the response is stored", || first_series(site, &format!(r#"a{{job="{name}"}} == 1"#)));
    }
    for (name, error) in invalid.into_iter().chain([("closed", "cannot connect"), ("staying", "302")]) {
        site.wait("the scrape fails", |site| fails_with(site, name, error));
        eventually("the target is down", || first_series(site, &format!(r#"up{{job="{name}"}} == 0"#)));
    }
    let stored = query(site, "count_over_time(a[1h])");
    assert_eq!(stored.len(), valid.len(), "{}", json!(stored));
    let exemplars = get(site, "/api/v1/query_exemplars", &[("query", "b_total")]);
    assert_eq!(exemplars["data"][0]["exemplars"][0]["labels"]["trace_id"], "abc");

    let request = &exporter.requests()[0];
    assert!(request.header("accept").starts_with("application/openmetrics-text"));
    assert_eq!(request.header("accept-encoding"), "gzip");
    assert_eq!(request.header("x-prometheus-scrape-timeout-seconds"), "0.5");
    assert_eq!(request.header("host"), exporter.address);
}

#[test]
fn credentials_are_read_for_every_scrape_and_follow_no_redirect_to_another_server() {
    let elsewhere = Exporter::of("a 1\n");
    let location = format!("location: http://{}/metrics", elsewhere.address);
    let exporter = Exporter::start(move |request| match (request.path.as_str(), request.header("authorization")) {
        ("/metrics", "Basic bWU6c2VjcmV0" | "Bearer second") => Reply::text("a 1\n"),
        ("/here", _) => Reply::with(307, &["location: /metrics"], b""),
        ("/away", _) => Reply::with(307, &[&location], b""),
        _ => Reply::with(401, &[], b""),
    });
    let login = json!({"username": "me", "password": "secret"});
    let cluster = start(&[
        job("here", &exporter.address, json!({"metrics_path": "/here", "basic_auth": login})),
        job("away", &exporter.address, json!({"metrics_path": "/away", "basic_auth": login})),
        job("bearer", &exporter.address, json!({"authorization": {"credentials_file": "token"}})),
    ]);
    let site = &cluster.sites[0];
    eventually("both redirects are followed", || first_series(site, r#"a{job="here"} and on() a{job="away"}"#));
    assert!(elsewhere.requests().iter().all(|request| request.header("authorization").is_empty()));

    site.wait("the scrape fails", |site| fails_with(site, "bearer", "cannot read"));
    write_file(site, "token", "first\n");
    site.wait("the scrape fails", |site| fails_with(site, "bearer", "401"));
    write_file(site, "token", "second\n");
    eventually("the new token is sent", || first_series(site, r#"a{job="bearer"}"#));
}
