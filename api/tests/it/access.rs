//! Tests of access control: roles, tokens, request origin and rate limits.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use serde_json::Value;
use tower::ServiceExt;
use vigil_api::{Clock, Connection, HttpOptions, Rates};
use vigil_crdt::control::{Role, Scope};
use vigil_model::{Class, ClassSet};
use vigil_signin::rate_limits::Rate;

use crate::client::{Answer, Node, options};
use crate::fake::Script;
use crate::fake::cluster::{classes, scope};

const MANY: Rate = Rate { per_second: 1e6, burst: 1e6 };

/// Returns options with effectively unlimited rates.
fn unlimited() -> HttpOptions {
    HttpOptions { rates: Rates { token: MANY, address: MANY, refusals: MANY }, ..options() }
}

/// Returns a node with a token for every role.
fn guarded(options: HttpOptions) -> Node {
    let node = Node::with(Script { alerts: true, ..Script::default() }, options);
    Role::ALL.into_iter().for_each(|role| node.fake.add_token(role, Scope::default()));
    node
}

fn request(method: &str, path: &str, secret: Option<&str>) -> Request<Body> {
    let mut request = Request::builder().method(method).uri(path);
    if let Some(secret) = secret {
        request = request.header("authorization", format!("Bearer {secret}"));
    }
    request.body(Body::empty()).expect("a request")
}

/// Makes the request appear to arrive over a socket from `remote`.
fn from(remote: &str, mut request: Request<Body>) -> Request<Body> {
    let local = "10.0.0.5".parse().expect("an address");
    let remote = format!("{remote}:40000").parse().expect("an address");
    request.extensions_mut().insert(Connection { remote, local });
    request
}

async fn ask(node: &Node, path: &str, secret: Option<&str>) -> Answer {
    node.send(request("GET", path, secret)).await
}

/// Returns (path, upper-case method, role) of every operation in `openapi.json`.
async fn described(node: &Node) -> Vec<(String, String, String)> {
    let document = node.get("/openapi.json").await.json();
    let mut all = Vec::new();
    for (path, item) in document["paths"].as_object().expect("paths") {
        let operations = item.as_object().expect("operations").iter();
        let role = |operation: &Value| operation["x-role"].as_str().expect("a role").to_owned();
        all.extend(operations.map(|(method, operation)| (path.clone(), method.to_ascii_uppercase(), role(operation))));
    }
    all
}

/// An independent statement of what each role may do.
fn may(role: Role, needed: &str) -> bool {
    match role {
        Role::Reader => ["none", "reader"].contains(&needed),
        Role::Writer => ["none", "writer"].contains(&needed),
        Role::Operator => ["none", "reader", "writer", "operator"].contains(&needed),
        Role::Admin => needed != "person",
    }
}

#[tokio::test]
async fn every_route_for_every_role() {
    let node = guarded(unlimited());
    node.fake.script(|script| script.blank = true);
    let routes = described(&node).await;
    assert!(routes.len() > 250, "the document describes all routes");
    for (path, method, needed) in &routes {
        let path = path.replace("{peer}", "site-c").replace("{token}", "nobody").replace("{id}", "nonsense");
        // Only the headers are read, since a tail never ends.
        let status = async |secret: Option<&str>| {
            let response = node.router.clone().oneshot(request(method, &path, secret)).await;
            response.expect("a router always answers").status()
        };
        for role in Role::ALL {
            let status = status(Some(role.name())).await;
            let turned = matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN);
            assert_eq!(turned, !may(role, needed), "{method} {path} as {role:?}: {status}");
            assert!(!turned || status == StatusCode::FORBIDDEN, "{method} {path} as {role:?}: {status}");
            assert!(!status.is_server_error(), "{method} {path} as {role:?}: {status}");
        }
        for secret in [None, Some("guess"), Some("")] {
            let refused = status(secret).await == StatusCode::UNAUTHORIZED;
            assert_eq!(refused, needed != "none", "{method} {path} with {secret:?}");
        }
    }
}

#[tokio::test]
async fn authentication_errors_name_what_is_missing() {
    let node = guarded(unlimited());
    let answer = ask(&node, "/v1/query?q=*", None).await;
    assert_eq!(answer.code(), (401, "token_needed".to_owned()));
    let schemes: Vec<_> = answer.headers.get_all("www-authenticate").iter().collect();
    assert_eq!(schemes, ["Bearer realm=\"vigil\"", "Basic realm=\"vigil\", charset=\"UTF-8\""]);
    assert_eq!(ask(&node, "/v1/query?q=*", Some("guess")).await.code(), (401, "wrong_token".to_owned()));
    let answer = ask(&node, "/v1/query?q=*", Some("writer")).await;
    assert_eq!(answer.code(), (403, "role_needed".to_owned()));
    assert_eq!(answer.json()["error"]["message"], "this needs the role reader, and `writer` is writer");
    let basic = Request::get("/v1/query?q=*").header("authorization", "Basic YW55Ym9keTpyZWFkZXI=");
    assert_eq!(node.send(basic.body(Body::empty()).expect("a request")).await.status, 200);
    let digest = Request::get("/v1/query?q=*").header("authorization", "Digest x");
    let answer = node.send(digest.body(Body::empty()).expect("a request")).await;
    assert_eq!(answer.code(), (401, "bad_authorization".to_owned()));
}

#[tokio::test]
async fn without_tokens_only_this_machine_is_let_in() {
    let beyond = HttpOptions { loopback: false, ..unlimited() };
    let node = Node::with(Script::default(), beyond.clone());
    let named = |host: &str| Request::get("/v1/query?q=*").header("host", host).body(Body::empty()).expect("a request");
    let answer = node.send(from("10.0.0.6", named("10.0.0.5:8080"))).await;
    assert_eq!(answer.code(), (401, "token_needed".to_owned()));
    assert!(answer.text().contains("make the first one on the machine of the node"), "{}", answer.text());
    assert_eq!(node.send(from("127.0.0.1", named("localhost:8080"))).await.status, 200);
    assert_eq!(node.send(from("10.0.0.5", named("10.0.0.5:8080"))).await.status, 200, "this machine by its address");
    assert_eq!(node.send(from("127.0.0.1", named("evil.example"))).await.status, 401, "a page may be behind it");
    assert_eq!(node.send(named("localhost")).await.status, 401, "its origin is unknown");
    let open = Node::with(Script::default(), HttpOptions { open: true, ..beyond });
    assert_eq!(open.send(from("10.0.0.6", named("node.lan"))).await.status, 200, "as configured");
    open.fake.add_token(Role::Admin, Scope::default());
    assert_eq!(open.send(from("10.0.0.6", named("node.lan"))).await.status, 401, "until there is a token");
    node.fake.add_token(Role::Admin, Scope::default());
    assert_eq!(node.send(from("127.0.0.1", named("localhost"))).await.status, 401, "and here too");
}

/// Returns a manually advanced clock.
fn clock() -> (Arc<AtomicU64>, Clock) {
    let millis = Arc::new(AtomicU64::new(0));
    let shown = Arc::clone(&millis);
    (millis, Clock::new(move || Duration::from_millis(shown.load(Ordering::Relaxed))))
}

#[tokio::test]
async fn requests_are_rate_limited() {
    let (millis, clock) = clock();
    let slow = |burst: f64| Rate { per_second: 0.25, burst };
    let rates = Rates { token: slow(3.0), address: slow(5.0), refusals: MANY };
    let node = guarded(HttpOptions { rates, clock, loopback: false, ..options() });
    let status = async |remote: &str, secret: &str| {
        let answer = node.send(from(remote, request("GET", "/v1/status", Some(secret)))).await;
        if answer.status == 429 {
            assert_eq!(answer.code(), (429, "rate_limited".to_owned()));
            assert_eq!(answer.header("retry-after"), Some("4"));
        }
        answer.status.as_u16()
    };
    for _ in 0..3 {
        assert_eq!(status("10.0.0.6", "admin").await, 200);
    }
    assert_eq!(status("10.0.0.7", "admin").await, 429, "the token, wherever it comes from");
    assert_eq!(status("10.0.0.6", "operator").await, 200);
    assert_eq!(status("10.0.0.6", "operator").await, 200);
    assert_eq!(status("10.0.0.6", "operator").await, 429, "the address, whoever it is");
    assert_eq!(status("10.0.0.8", "operator").await, 200);
    millis.store(4_000, Ordering::Relaxed);
    assert_eq!(status("10.0.0.6", "admin").await, 200);
    assert_eq!(status("10.0.0.6", "admin").await, 429);
    assert_eq!(node.get("/healthz").await.status, 200, "who watches over it is never turned away");
}

#[tokio::test]
async fn programs_of_this_machine_are_not_limited_while_they_need_no_token() {
    let none = Rate { per_second: 1e-6, burst: 1.0 };
    let rates = Rates { token: none, address: none, refusals: none };
    let node = Node::with(Script::default(), HttpOptions { rates, ..options() });
    for _ in 0..5 {
        assert_eq!(node.get("/v1/status").await.status, 200);
    }
}

#[tokio::test]
async fn refusals_are_written_down_only_so_often_and_always_explained() {
    let (millis, clock) = clock();
    let rates = Rates { token: MANY, address: MANY, refusals: Rate { per_second: 1.0, burst: 2.0 } };
    let node = guarded(HttpOptions { rates, clock, ..options() });
    let ask = async |remote: &str, secret: &str| {
        let request = from(remote, request("GET", "/v1/peers", Some(secret)));
        node.send(request).await.code()
    };
    for _ in 0..3 {
        assert_eq!(ask("10.0.0.6", "guess").await, (401, "wrong_token".to_owned()));
    }
    assert_eq!(ask("10.0.0.6", "reader").await, (403, "role_needed".to_owned()), "behind the same address");
    assert_eq!(ask("10.0.0.7", "guess").await.0, 401);
    let good = node.send(from("10.0.0.6", request("GET", "/v1/peers", Some("admin")))).await;
    assert_eq!(good.status, 200, "the right secret is let in from there all the same");
    millis.store(1_000, Ordering::Relaxed);
    assert_eq!(ask("10.0.0.6", "guess").await.0, 401);
    let audits = node.fake.audits();
    assert_eq!(audits.len(), 4, "two of the first address, one of the other, and one more after a while");
    assert_eq!(audits[0]["event.action"], "access.refuse");
    assert_eq!(audits[0]["event.outcome"], "failure");
    assert_eq!(audits[0]["error.code"], "wrong_token");
    assert_eq!((&audits[0]["source.ip"], &audits[2]["source.ip"]), (&"10.0.0.6".into(), &"10.0.0.7".into()));
    assert_eq!((&audits[0]["http.request.method"], &audits[0]["url.path"]), (&"GET".into(), &"/v1/peers".into()));
    let leaked = audits.iter().any(|audit| audit.to_string().contains("guess"));
    assert!(!leaked, "a rejected secret is not audited");
    let metrics = node.send(request("GET", "/metrics", Some("admin"))).await.text();
    assert!(metrics.contains("vigil_refusals_unrecorded_total 2"), "{metrics}");
}

#[tokio::test]
async fn who_may_not_is_written_down_by_name() {
    let node = guarded(unlimited());
    assert_eq!(node.send(request("POST", "/v1/leave", Some("operator"))).await.status, 403);
    assert_eq!(node.fake.effects(), Vec::<String>::new());
    let audits = node.fake.audits();
    assert_eq!(audits.len(), 1);
    assert_eq!(audits[0]["user.name"], "operator");
    assert_eq!(audits[0]["user.roles"], "operator");
    assert_eq!(audits[0]["token.id"], "0303030303030303");
    assert_eq!(audits[0]["error.code"], "role_needed");
}

#[tokio::test]
async fn keys_of_one_bearer_are_not_those_of_another() {
    let node = guarded(unlimited());
    let send = async |secret: &str, body: &'static str| {
        let bearer = format!("Bearer {secret}");
        node.post("/v1/ingest", &[("authorization", &bearer), ("idempotency-key", "k")], body).await.status
    };
    assert_eq!(send("writer", "a").await, 200);
    assert_eq!(send("admin", "b").await, 200, "another's key of the same name");
    assert_eq!(send("writer", "b").await, 422);
}

#[tokio::test]
async fn agents_can_probe_the_node_without_a_token() {
    let node = guarded(unlimited());
    for (method, path) in [
        ("OPTIONS", "/services/collector/event/1.0"),
        ("GET", "/_cat/templates/filebeat-7.17.0"),
        ("GET", "/insert/loki/ready"),
    ] {
        assert_eq!(node.send(request(method, path, None)).await.status, 200, "{method} {path}");
    }
    assert_eq!(ask(&node, "/insert/datadog/api/v1/validate", Some("writer")).await.status, 200);
}

#[tokio::test]
async fn a_scoped_token_learns_nothing_about_other_events() {
    let node = Node::with(Script::default(), unlimited());
    assert_eq!(node.ingest("x").await.status, 200);
    node.fake.add_named("all", Role::Operator, Scope::default());
    node.fake.add_named("blue", Role::Operator, scope("team:blue"));
    node.fake.add_named("logs", Role::Operator, classes(ClassSet::one(Class::Logs)));
    let findings = ClassSet::one(Class::Findings);
    node.fake.add_named("findings", Role::Operator, classes(findings));
    // Nothing writes metrics or traces.
    node.fake.add_named("events", Role::Operator, classes(findings.with(Class::Logs).with(Class::Audit)));
    let figures = async |path: &str, secret: &str| {
        let stats = ask(&node, path, Some(secret)).await.json()["stats"].clone();
        let mut figures = stats.as_object().expect("an object").clone();
        assert_eq!(figures.len(), 10, "{path}: clients count on each");
        figures.remove("elapsed_ms");
        figures.values().any(|figure| figure != 0)
    };
    for path in ["/v1/query?q=x", "/v1/fields", "/v1/hits", "/v1/values/host"] {
        assert!(figures(path, "all").await && figures(path, "events").await, "{path}");
        assert!(!figures(path, "blue").await && !figures(path, "logs").await, "{path}");
    }
    for path in ["rules", "rules/x", "privacy/holds", "privacy/erasures", "privacy/retention"] {
        for secret in ["blue", "logs"] {
            let answer = ask(&node, &format!("/v1/{path}"), Some(secret)).await;
            assert_eq!(answer.code(), (403, "scope_limited".to_owned()), "{path} as {secret}");
        }
    }
    let answer = ask(&node, "/v1/incidents", Some("findings")).await;
    assert_eq!(answer.code(), (403, "class_denied".to_owned()), "their labels are values of log events");
}
