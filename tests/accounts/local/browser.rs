//! Tests of a browser behind a proxy with a path prefix, and that cross-site requests are refused.

use serde_json::json;
use vigil_tests::Answer;

use super::{Node, PASSWORD, ok, refused, text};

const ORIGIN: &str = "https://logs.example";

fn node() -> Node {
    Node::start(&[("VIGIL_WEB__PUBLIC_URL", "https://logs.example/vigil")])
}

fn cookies(answer: &Answer) -> Vec<&str> {
    answer.headers.iter().filter(|(name, _)| name == "set-cookie").map(|(_, value)| value.as_str()).collect()
}

fn login(node: &Node, origin: &str) -> Answer {
    let body = json!({"name": "ada", "password": PASSWORD, "cookie": true}).to_string();
    let headers = [("host", "logs.example"), ("origin", origin)];
    node.process.client().post("/vigil/v1/auth/login", &headers, body.as_bytes()).expect("reachable")
}

#[test]
fn cookies_are_bound_to_the_host_and_hidden_from_scripts() {
    let node = node();
    refused(&login(&node, "https://other.example"), "foreign_origin");
    let answer = login(&node, ORIGIN);
    assert!(ok(&answer)["session"].is_null());
    assert_eq!(cookies(&answer).len(), 3);
    for cookie in cookies(&answer) {
        assert!(cookie.starts_with("__Host-vigil-") && !cookie.contains("Domain"), "{cookie}");
        assert!(["; Secure", "; Path=/;", "; SameSite=Lax"].iter().all(|part| cookie.contains(part)), "{cookie}");
        assert_eq!(cookie.contains("; HttpOnly"), !cookie.starts_with("__Host-vigil-csrf="), "{cookie}");
    }
}

#[test]
fn only_pages_of_the_public_address_can_use_the_cookie() {
    let node = node();
    let answer = login(&node, ORIGIN);
    let pairs: Vec<&str> = cookies(&answer).iter().filter_map(|cookie| cookie.split(';').next()).collect();
    let csrf = pairs.iter().find_map(|pair| pair.strip_prefix("__Host-vigil-csrf=")).expect("a CSRF cookie");
    let client = node.process.client();
    let jar = pairs.join("; ");
    let get = |more: &[(&str, &str)]| {
        client.get_with("/vigil/v1/me", &[], &[&[("cookie", jar.as_str())], more].concat()).expect("reachable")
    };
    let post = |path, origin, csrf| {
        let headers = [("cookie", jar.as_str()), ("origin", origin), ("x-vigil-csrf", csrf)];
        client.post(path, &headers, br#"{"message":"hello"}"#).expect("reachable")
    };
    ok(&get(&[("sec-fetch-site", "same-origin"), ("sec-fetch-dest", "empty")]));
    ok(&get(&[("sec-fetch-site", "cross-site"), ("sec-fetch-dest", "document")]));
    refused(&get(&[("sec-fetch-site", "same-site"), ("sec-fetch-dest", "image")]), "csrf");
    refused(&get(&[("origin", "https://other.example")]), "foreign_origin");
    ok(&post("/vigil/v1/ingest", ORIGIN, csrf));
    for (origin, csrf) in [(ORIGIN, ""), (ORIGIN, "guess"), (&node.process.url, csrf)] {
        refused(&post("/vigil/v1/ingest", origin, csrf), "csrf");
    }
    for origin in ["http://logs.example", "https://app.logs.example", "null"] {
        refused(&post("/vigil/v1/ingest", origin, csrf), "foreign_origin");
    }
    let signed_out = post("/vigil/v1/auth/logout", ORIGIN, csrf);
    assert!(cookies(&signed_out).iter().any(|cookie| cookie.starts_with("__Host-vigil-session=;")), "{signed_out:?}");
    assert_eq!(get(&[]).status, 401);
}

#[test]
fn links_and_headers_follow_the_public_address_and_not_the_request() {
    let node = node();
    let client = node.process.client();
    let admin = node.admin();
    node.invite(&admin, "bob");
    assert_eq!(text(&node.post("/v1/users/bob/invitation", &admin, &json!({})), "url"), "https://logs.example/vigil");
    refused(&client.get_with("/healthz", &[], &[("host", "other.example")]).expect("reachable"), "foreign_host");

    let headers = [("host", "logs.example"), ("sec-fetch-mode", "cors"), ("x-forwarded-for", "192.0.2.1")];
    let answer = client.get_with("/vigil/v1/status", &[], &headers).expect("reachable");
    for (name, part) in [
        ("cache-control", "no-store"),
        ("content-security-policy", "frame-ancestors 'none'"),
        ("referrer-policy", "same-origin"),
        ("strict-transport-security", "max-age=31536000"),
        ("x-content-type-options", "nosniff"),
    ] {
        assert!(answer.header(name).is_some_and(|value| value.contains(part)), "{name}: {answer:?}");
    }
    assert!(answer.status == 401 && answer.headers.iter().all(|(_, value)| !value.starts_with("Basic")), "{answer:?}");
    assert!(node.audit(&admin).iter().all(|row| row["source.ip"] != "192.0.2.1"), "no proxy is trusted");
}
