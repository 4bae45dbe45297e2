//! Tests that a node fetches a threat list, and keeps it while its server fails.

use std::io::Write;
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use serde_json::json;
use vigil_tests::{Cluster, ReceivedRequest, Site};

/// Starts a server that answers every request with the current text.
fn serve(text: Arc<Mutex<&'static str>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}/bad.txt?key=tulip", listener.local_addr().expect("it is bound"));
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten().filter(|stream| ReceivedRequest::read(stream).is_some()) {
            let _ =
                write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{}", text.lock().expect("not poisoned"));
        }
    });
    url
}

fn is_listed(site: &Site, address: &str) -> bool {
    let before = site.client().count("threat.indicator.list:bad");
    site.client().ingest(&json!({"source.ip": address}).to_string());
    site.client().count("threat.indicator.list:bad") > before
}

fn status(site: &Site) -> String {
    site.client().get("/v1/status", &[]).expect("the node is reachable").json().to_string()
}

fn with_list(list: &serde_json::Value) -> Cluster {
    Cluster::with_settings(&[("a", &json!({"pipeline": [{"threat": {"lists": [list]}}]}).to_string())])
}

#[test]
fn a_list_follows_its_url_and_outlasts_a_broken_server_and_a_restart() {
    let text = Arc::new(Mutex::new("192.0.2.1\nnonsense\n"));
    let mut cluster = with_list(&json!({"url": serve(text.clone()), "every": "1s"}));
    let site = &mut cluster.sites[0];
    site.wait("it is fetched", |site| status(site).contains("1 entry is not an indicator"));
    assert!(is_listed(site, "192.0.2.1"));

    *text.lock().unwrap() = "192.0.2.2\n";
    site.wait("it is updated", |site| is_listed(site, "192.0.2.2"));
    assert!(!is_listed(site, "192.0.2.1"));

    *text.lock().unwrap() = "<html>\nportal.example\n</html>";
    site.wait("the failure is reported", |site| status(site).contains("cannot be updated"));
    assert!(!status(site).contains("tulip") && !site.node().printed().contains("tulip"));
    site.kill();
    site.start();
    assert!(is_listed(site, "192.0.2.2"));
}

/// Starts a TAXII server with a collection of three pages. Only the first names its successor.
fn serve_taxii() -> String {
    const OBJECTS: &str = "/api/collections/bad/objects/?limit=1";
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}{OBJECTS}", listener.local_addr().expect("it is bound"));
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let Some(ReceivedRequest { head, .. }) = ReceivedRequest::read(&stream) else { continue };
            let rest = head.split(' ').nth(1).and_then(|target| target.strip_prefix(OBJECTS));
            let (number, mut page) = match rest {
                _ if !head.contains(": application/taxii+json;version=2.1\r\n") => continue,
                Some("") => (1, json!({"more": true, "next": "a&b"})),
                Some("&next=a%26b") => (2, json!({"more": true})),
                Some("&added_after=2026-01-02T00%3A00%3A00Z") => (3, json!({"more": false})),
                _ => continue,
            };
            page["objects"] =
                json!([{"type": "indicator", "pattern": format!("[ipv4-addr:value = '192.0.2.{number}']")}]);
            let added = format!("x-taxii-date-added-last: 2026-01-0{number}T00:00:00Z");
            let _ = write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n{added}\r\n\r\n{page}");
        }
    });
    url
}

#[test]
fn all_pages_of_a_taxii_collection_are_fetched() {
    let cluster = with_list(&json!({"name": "bad", "url": serve_taxii()}));
    let site = &cluster.sites[0];
    site.wait("it is fetched", |site| !status(site).contains("until it has been fetched"));
    assert!(!status(site).contains("threat list"), "{}", status(site));
    assert!(["192.0.2.1", "192.0.2.2", "192.0.2.3"].iter().all(|address| is_listed(site, address)));
}

#[test]
fn a_node_starts_with_a_file_of_which_it_skips_entries_and_says_so() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("bad.txt");
    std::fs::write(&file, "192.0.2.1\nnonsense\n").unwrap();
    let cluster = with_list(&json!(file));
    assert!(is_listed(&cluster.sites[0], "192.0.2.1"));
    assert!(status(&cluster.sites[0]).contains("1 entry is not an indicator"));
}
