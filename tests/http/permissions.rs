//! Tests which tokens may use which route, and that no secret used along the way is logged or returned.
//!
//! Each route of `openapi.json` is called with a token of every kind. `permissions.txt` lists who is allowed: a new
//! route is missing there until a developer has decided. `UPDATE_EXPECT=1` regenerates the file.

use std::fmt::Write as _;
use std::io::{Read, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use expect_test::expect_file;
use serde_json::{Value, json};
use vigil_tests::{Client, NodeOptions, NodeProcess, TIME_LIMIT};

/// How long a stream may be silent before the next route is called.
const SILENCE: Duration = Duration::from_millis(200);

/// The tokens to create: name, role, filter and classes.
const TOKENS: [(&str, &str, &str, Option<&str>); 8] = [
    ("admin", "admin", "", None),
    ("operator", "operator", "", None),
    ("operator with a filter", "operator", "team:blue", None),
    ("writer", "writer", "", None),
    ("reader", "reader", "", None),
    ("reader with a filter", "reader", "team:blue", None),
    ("reader of logs", "reader", "", Some("logs")),
    ("revoked admin", "admin", "", None),
];

fn create(client: &Client, admin: Option<&str>, token: &(&str, &str, &str, Option<&str>)) -> String {
    let (name, role, filter, class) = token;
    let name = name.replace(' ', "-");
    let order = json!({"name": name, "role": role, "filter": filter, "classes": class.map(|class| vec![class])});
    let bearer = format!("Bearer {}", admin.unwrap_or_default());
    let headers = [("authorization", bearer.as_str())];
    let headers = if admin.is_some() { &headers[..] } else { &[] };
    let made = client.post("/v1/tokens", headers, order.to_string().as_bytes()).expect("reachable");
    assert_eq!(made.status, 200, "{}", made.text);
    made.json()["secret"].as_str().expect("it is shown once").to_owned()
}

/// Returns the response to a request, up to its first pause.
pub(crate) fn call(node: &NodeProcess, method: &str, path: &str, secret: Option<&str>) -> String {
    call_with(node, method, path, secret, "")
}

fn call_with(node: &NodeProcess, method: &str, path: &str, secret: Option<&str>, body: &str) -> String {
    let address = node.url.trim_start_matches("http://");
    let mut stream = TcpStream::connect(address).expect("it listens");
    let mut head = format!("{method} {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n");
    write!(head, "content-length: {}\r\n", body.len()).expect("a string takes everything");
    if !body.is_empty() {
        head += "content-type: application/json\r\n";
    }
    if let Some(secret) = secret {
        write!(head, "authorization: Bearer {secret}\r\n").expect("a string takes everything");
    }
    stream.write_all(format!("{head}\r\n{body}").as_bytes()).expect("it reads");
    let mut answer = Vec::new();
    let mut piece = [0; 64 * 1024];
    loop {
        // The first bytes may take a while, but what follows the headers may never come.
        let time_limit = if answer.is_empty() { TIME_LIMIT } else { SILENCE };
        stream.set_read_timeout(Some(time_limit)).expect("a socket has a timeout");
        match stream.read(&mut piece) {
            Ok(0) | Err(_) => return String::from_utf8_lossy(&answer).into_owned(),
            Ok(count) => answer.extend_from_slice(&piece[..count]),
        }
    }
}

pub(crate) fn status(answer: &str) -> &str {
    answer.split(' ').nth(1).unwrap_or_else(|| panic!("no answer: {answer}"))
}

#[test]
fn every_route_checks_every_token_and_leaks_no_secret() {
    let place = tempfile::tempdir().expect("a directory");
    let node = NodeProcess::start(&place.path().join("data"));
    let client = node.client();
    let admin = create(&client, None, &TOKENS[0]);
    let others = TOKENS[1..].iter().map(|token| create(&client, Some(&admin), token));
    let secrets: Vec<String> = std::iter::once(admin.clone()).chain(others).collect();
    let revoked = secrets.last().expect("there are some");
    // Revoke by secret, which may be all that is known of a leaked token.
    let answer = call(&node, "DELETE", &format!("/v1/tokens/{}", bare(revoked)), Some(&admin));
    assert_eq!(status(&answer), "200", "{answer}");

    let document: Value = client.get("/openapi.json", &[]).expect("reachable").json();
    let mut routes = Vec::new();
    for (path, item) in document["paths"].as_object().expect("paths") {
        routes.extend(item.as_object().expect("operations").keys().map(|method| (method.to_uppercase(), path.clone())));
    }
    // This makes the node leave the cluster.
    routes.sort_by_key(|(_, path)| path == "/v1/leave");
    let mut table = heading(TOKENS.iter().map(|(name, ..)| *name).rev().chain(["no token"]));
    let mut responses = answer;
    let mut audits = String::new();
    // The example of a rebuild would restart the node.
    let restarts = |method: &str, path: &str| path == "/v1/leave" || (method, path) == ("POST", "/v1/rebuild");
    for (method, path) in routes.iter().filter(|(method, path)| !restarts(method, path)) {
        responses += &misplace(&node, method, path, &document["paths"][path][method.to_lowercase()], &admin);
    }
    // Refused, and therefore audited with its path.
    for form in [bare(&admin).to_owned(), admin.to_uppercase(), format!("Bearer%20{}", bare(&admin))] {
        call(&node, "DELETE", &format!("/v1/peers/{form}"), None);
    }
    for (method, path) in &routes {
        // Users put secrets where names belong.
        let parts = path.split('/').map(|part| if part.starts_with('{') { revoked.as_str() } else { part });
        let called = parts.collect::<Vec<_>>().join("/");
        if path == "/v1/leave" {
            audits = written_down(&client, &admin) + &call(&node, "GET", "/v1/status", Some(&admin));
        }
        let callers = secrets.iter().map(|secret| Some(secret.as_str())).rev().chain([None]);
        let mut marks: Vec<char> = Vec::new();
        for secret in callers {
            let answer = call(&node, method, &called, secret);
            let refused = matches!(status(&answer), "401" | "403");
            marks.push(if refused { '-' } else { '+' });
            responses += &answer;
        }
        let marks: Vec<String> = marks.iter().map(char::to_string).collect();
        writeln!(table, "{}  {method} {path}", marks.join(" ")).expect("a string takes everything");
    }
    expect_file!["permissions.txt"].assert_eq(&table);
    assert!(audits.contains("token.revoke") && audits.contains("access.refuse"), "{audits}");
    for (kind, text) in [("an answer", &responses), ("an event", &audits), ("the node's own log", &node.printed())] {
        for ((name, ..), secret) in TOKENS.iter().zip(&secrets) {
            let at = text.to_ascii_lowercase().find(bare(secret));
            assert_eq!(
                at,
                None,
                "{kind} holds the secret of the {name}: {:?}",
                at.map(|at| &text[at.saturating_sub(300)..at])
            );
        }
    }
}

/// Returns a secret without its prefix, which anyone can add back.
fn bare(secret: &str) -> &str {
    secret.trim_start_matches("vigil_token_")
}

/// Calls a route as the admin with the admin's secret in each parameter, and in every string of its example body.
/// Returns only the refusals, since a success may echo the request.
fn misplace(node: &NodeProcess, method: &str, path: &str, operation: &Value, admin: &str) -> String {
    let path = path.replace(['{', '}'], "");
    let names = operation["parameters"].as_array().into_iter().flatten().filter_map(|it| it["name"].as_str());
    let with_parameter = |name| call(node, method, &format!("{path}?{name}={admin}"), Some(admin));
    let mut answers: Vec<String> = names.chain([admin]).map(with_parameter).collect();
    if let Some(example) = operation["requestBody"]["content"]["application/json"].get("example") {
        answers.push(call_with(node, method, &path, Some(admin), &with_texts(example, admin).to_string()));
    }
    answers.retain(|answer| status(answer) != "200");
    answers.concat()
}

fn with_texts(value: &Value, text: &str) -> Value {
    match value {
        Value::String(_) => text.into(),
        Value::Array(items) => items.iter().map(|item| with_texts(item, text)).collect(),
        Value::Object(members) => members.iter().map(|(name, it)| (name.clone(), with_texts(it, text))).collect(),
        other => other.clone(),
    }
}

#[test]
fn a_limited_token_learns_nothing_from_a_lint_or_from_the_budget_of_a_query() {
    let place = tempfile::tempdir().expect("a directory");
    let options =
        NodeOptions { environment: vec![("VIGIL_QUERY__MAX_BYTES".into(), "1MiB".into())], ..NodeOptions::default() };
    let node = NodeProcess::start_with(&place.path().join("data"), &options);
    let client = node.client();
    let event = |n| json!({"_time": 1_767_225_600 + n, "team": "red", "message": "payroll ".repeat(2_000)});
    client.ingest(&(0..200).map(|n: u32| event(n).to_string() + "\n").collect::<String>());
    let admin = create(&client, None, &TOKENS[0]);
    let limited = create(&client, Some(&admin), &("not-red", "reader", "NOT team:red", None));

    let rules = |text: &str| json!({"rules": [{"name": "a", "text": text}]}).to_string();
    let stored = "id: stored\ndetection: {s: {a: 1}, condition: s}\n";
    assert_eq!(status(&call_with(&node, "POST", "/v1/rules", Some(&admin), &rules(stored))), "200");
    let both = rules(&format!("{}---\n{stored}", stored.replace("stored", "new")));
    let conflicts = |secret| call_with(&node, "POST", "/v1/lint/rules", Some(secret), &both).contains("already");
    assert_eq!((conflicts(&admin), conflicts(&limited)), (true, false));

    let answer = call(&node, "GET", "/v1/privacy/report?subject=payroll", Some(&limited));
    assert!(answer.contains("\"1048576 bytes were read"), "the budget, not what others' events weigh: {answer}");
}

/// Returns the table heading: a column for each caller.
pub(crate) fn heading<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let mut heading = String::new();
    for (column, name) in names.enumerate() {
        writeln!(heading, "{}{name}", "| ".repeat(column)).expect("a string takes everything");
    }
    heading
}

/// All events of all classes.
fn written_down(client: &Client, admin: &str) -> String {
    let bearer = format!("Bearer {admin}");
    let of = |class: &str| {
        let parameters = [("q", "*"), ("class", class), ("limit", "10000")];
        let answer = client.get_with("/v1/query", &parameters, &[("authorization", bearer.as_str())]);
        answer.expect("reachable").text
    };
    ["audit", "logs", "findings"].map(of).concat()
}
