//! How the files of the web interface are served.

use std::io::{Read, Write};
use std::net::TcpStream;

use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::BASE64;
use serde_json::Value;
use tempfile::TempDir;
use vigil_tests::{Answer, NodeProcess, input};

use super::{call, node};

const SCRIPT: &str = "/_app/immutable/start.js";
const INDEX: &str = "<html><head><link href=\"/_app/immutable/start.js\" rel=\"modulepreload\"></head><body>\
    <script>kit = { base: \"\" }; import(\"/_app/immutable/start.js\")</script></body></html>";
const HTML: (&str, &str) = ("accept", "text/html,*/*;q=0.8");

/// A node that serves a small build from `dist` in the first directory.
fn serving(settings: &str) -> (NodeProcess, [TempDir; 2]) {
    let build = tempfile::tempdir().expect("a directory");
    let dist = build.path().join("dist");
    std::fs::create_dir_all(dist.join("_app/immutable")).expect("writable");
    std::fs::write(dist.join("index.html"), INDEX).expect("writable");
    std::fs::write(dist.join(&SCRIPT[1..]), "start();\n".repeat(100)).expect("writable");
    std::fs::write(build.path().join("private.txt"), "private").expect("writable");
    let (node, place) = node(settings, &[("VIGIL_UI_DIR", &dist.display().to_string())]);
    (node, [build, place])
}

fn fetch(node: &NodeProcess, path: &str, headers: &[(&str, &str)]) -> Answer {
    call(node, &format!("GET {path}"), headers, &Value::Null)
}

/// A response as it is on the wire, to a path that no client has normalised.
fn raw(node: &NodeProcess, path: &str, encodings: &str) -> String {
    let mut stream = TcpStream::connect(node.url.trim_start_matches("http://")).expect("it listens");
    write!(
        stream,
        "GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\naccept-encoding: {encodings}\r\n\r\n"
    )
    .expect("it reads");
    let mut response = Vec::new();
    stream.read_to_end(&mut response).expect("it answers");
    String::from_utf8_lossy(&response).into_owned()
}

#[track_caller]
fn assert_allows_its_scripts(page: &Answer) {
    let policy = page.header("content-security-policy").expect("a policy");
    assert!(policy.starts_with("default-src 'none';") && !policy.contains("unsafe-inline"), "{policy}");
    for rest in page.text.split("<script>").skip(1) {
        let (script, _) = rest.split_once("</script>").expect("it ends");
        let hash = BASE64.encode(digest(&SHA256, script.as_bytes()).as_ref());
        assert!(policy.contains(&format!("'sha256-{hash}'")), "{script} in {policy}");
    }
}

#[test]
fn browsers_get_the_page_and_programs_the_api() {
    let (node, _places) = serving("");
    for path in ["/", "/search?q=error", "/sites/storage", "/rules/a.b", "/services/collector"] {
        let page = fetch(&node, path, &[HTML]);
        assert_eq!((page.status, page.text.as_str()), (200, INDEX), "{path}");
        assert_eq!(page.header("cache-control"), Some("no-cache"));
        assert_allows_its_scripts(&page);
    }
    assert!(fetch(&node, "/", &[]).json()["version"].is_object(), "what clients of Elasticsearch expect");
    assert_eq!(fetch(&node, "/sites/storage", &[]).status, 404);
    assert_eq!(fetch(&node, "/search", &[]).status, 404);
    assert!(fetch(&node, "/v1/status", &[HTML]).json()["name"].is_string());
    assert!(fetch(&node, "/services/collector/health", &[HTML]).json().is_object(), "what Splunk's clients ask");
    for route in std::fs::read_dir(input("../web/src/routes")).unwrap().flatten() {
        let path = format!("/{}", route.file_name().to_string_lossy());
        assert!(!route.path().is_dir() || fetch(&node, &path, &[HTML]).status == 200, "{path}");
    }
    for path in ["/v1/nothing", "/_app/immutable/gone.js", "/health"] {
        assert_eq!(fetch(&node, path, &[HTML]).status, 404, "{path}");
    }
    assert_eq!(call(&node, "POST /sites/storage", &[HTML], &Value::from("")).status, 404);
    for path in ["/../private.txt", "/_app/../../private.txt", "/%2e%2e/private.txt"] {
        assert!(raw(&node, path, "identity").starts_with("HTTP/1.1 404"), "{path}");
    }
}

#[test]
fn files_are_cached_and_compressed_and_need_no_credentials() {
    let (node, [build, _place]) = serving("");
    super::ok(&node, "POST /v1/tokens", &serde_json::json!({"name": "admin", "role": "admin"}));
    let script = fetch(&node, SCRIPT, &[]);
    assert_eq!(script.header("content-type"), Some("text/javascript; charset=utf-8"));
    assert_eq!(script.header("cache-control"), Some("public, max-age=31536000, immutable"));
    assert!(raw(&node, SCRIPT, "br, gzip").contains("content-encoding: gzip"));
    assert!(raw(&node, SCRIPT, "gzip;q=0").ends_with(&script.text));

    let tag = fetch(&node, "/", &[HTML]).header("etag").expect("a tag").to_owned();
    assert_eq!(fetch(&node, "/", &[HTML, ("if-none-match", &tag)]).status, 304);
    std::fs::write(build.path().join("dist/index.html"), "new").expect("writable");
    assert_eq!(fetch(&node, "/", &[HTML, ("if-none-match", &tag)]).text, "new");
}

#[test]
fn the_page_knows_the_path_prefix() {
    let (node, _places) = serving("web:\n  public_url: https://logs.example.com/vigil\n");
    for path in ["/vigil", "/vigil/sites/storage", "/sites/storage"] {
        let page = fetch(&node, path, &[HTML]);
        assert!(page.text.contains("base: \"/vigil\"") && !page.text.contains("\"/_app"), "{}", page.text);
        assert_allows_its_scripts(&page);
    }
    assert_eq!(fetch(&node, &format!("/vigil{SCRIPT}"), &[]).status, 200);
}

#[test]
fn the_committed_build_is_embedded() {
    let (node, _place) = node("", &[]);
    let page = fetch(&node, "/search", &[HTML]);
    let index = input("../web/dist/index.html");
    assert_eq!(page.text, std::fs::read_to_string(index).expect("web/dist is committed"));
    assert_allows_its_scripts(&page);
    let named: Vec<&str> = page.text.split('"').filter(|text| text.starts_with("/_app/")).collect();
    assert!(!named.is_empty());
    for path in named {
        assert_eq!(fetch(&node, path, &[]).status, 200, "{path}");
    }
}

#[test]
fn the_icon_is_declared_and_served_with_and_without_the_prefix() {
    let (node, _place) = node("web:\n  public_url: https://logs.example.com/vigil\n", &[]);
    let page = fetch(&node, "/vigil/search", &[HTML]);
    assert!(page.text.contains(r#"<link rel="icon" href="/vigil/favicon.ico""#), "{}", page.text);
    for path in ["/favicon.ico", "/vigil/favicon.ico"] {
        let response = raw(&node, path, "identity");
        assert!(response.starts_with("HTTP/1.1 200") && response.contains("image/x-icon"), "{response}");
    }
}

#[test]
fn large_json_is_compressed_for_pages_only() {
    let (node, _place) = node("", &[]);
    node.client().ingest(&format!("{{\"message\":\"{}\"}}\n", "disk full ".repeat(2_000)));
    let by_script = "gzip\r\nsec-fetch-mode: cors";
    for path in ["/openapi.json", "/v1/query?q=disk"] {
        assert!(raw(&node, path, by_script).contains("content-encoding: gzip"), "{path}");
        assert!(!raw(&node, path, "gzip").contains("content-encoding: gzip"), "{path}");
        assert!(fetch(&node, path, &[("sec-fetch-mode", "cors")]).json().is_object());
    }
}
