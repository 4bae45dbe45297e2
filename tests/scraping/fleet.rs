//! Tests that scrape jobs of fleet settings run only as far as the node's own file delegates.

use serde_json::json;
use vigil_tests::{Cluster, eventually};

use super::exporter::{Exporter, Reply};
use super::{fails_with, first_series, get, job, targets};

#[test]
fn jobs_of_the_fleet_keep_to_the_allowed_networks_and_end_with_the_delegation() {
    let exporter = Exporter::of("tills 3\n");
    let cluster = Cluster::with_settings(&[("site-a", "fleet: {delegate: [scrape]}")]);
    let site = &cluster.sites[0];
    let document = json!({
        "nodes": "all",
        "sources": {"doors": {"input": "syslog", "listen": "tcp://127.0.0.1:0"}},
        "scrape": {"scrape_configs": [job("shop", &exporter.address, json!({"scrape_interval": "500ms"}))]},
    });
    site.put("/v1/documents/fleet/shops", &json!({"text": document.to_string(), "activate": true}));
    eventually("the job is scraped", || first_series(site, "tills == 3"));

    let closed = vigil_tests::WebServer::start("127.0.0.2");
    let location = format!("Location: {}", closed.url("/"));
    exporter.answer(move |_| Reply::with(302, &[&location], b""));
    site.write_settings("fleet: {delegate: [scrape]}\nscrape: {allow: [127.0.0.1]}");
    site.wait("the scrape fails", |site| fails_with(site, "shop", "127.0.0.2 is not in this node's `scrape.allow`"));

    site.write_settings("");
    site.wait("the job has ended", |site| targets(site).is_empty());
    let status = || get(site, "/v1/status", &[]);
    site.wait("it says why", |_| status()["warnings"].to_string().contains("runs without its scrape jobs"));
    assert!(status()["ingest"]["sources"].to_string().contains("doors"));
}
