//! Tests of users, groups, roles and sessions, regardless of the sign-in method.

mod calendar_feeds;
mod contacts;
mod erasure;
mod hardening;
mod partition;
mod restore;
mod restricted;
mod roles;
mod routes;
mod searches;

use serde_json::{Value, json};
use tempfile::TempDir;
use vigil_tests::{Answer, NodeOptions, NodeProcess, TIME_LIMIT};

const PASSWORD: &str = "plum tractor window";

/// A client of one node.
#[derive(Clone)]
struct Caller {
    url: String,
    secret: String,
}

impl Caller {
    fn anonymous(node: &NodeProcess) -> Caller {
        Caller { url: node.url.clone(), secret: String::new() }
    }

    /// Creates the first user, `ada`, and signs in.
    fn first_admin(node: &NodeProcess) -> Caller {
        let anonymous = Caller::anonymous(node);
        anonymous.ok("POST", "/v1/auth/setup", &json!({"name": "ada", "password": PASSWORD}));
        anonymous.sign_in("ada").expect("it was just made")
    }

    fn at(&self, node: &NodeProcess) -> Caller {
        Caller { url: node.url.clone(), ..self.clone() }
    }

    fn with(&self, secret: &Value) -> Caller {
        Caller { secret: secret.as_str().expect("a secret").to_owned(), ..self.clone() }
    }

    /// Returns the response with its body still unread.
    fn send(&self, method: &str, path: &str, body: &Value) -> ureq::http::Response<ureq::Body> {
        let mut request = ureq::http::Request::builder().method(method).uri(format!("{}{path}", self.url));
        if !self.secret.is_empty() {
            request = request.header("authorization", format!("Bearer {}", self.secret));
        }
        let config = ureq::Agent::config_builder().http_status_as_error(false).max_redirects(0).proxy(None);
        let agent: ureq::Agent = config.timeout_global(Some(TIME_LIMIT)).build().into();
        let answer = match body {
            Value::Null => agent.run(request.body(()).expect("a request")),
            _ => {
                agent.run(request.header("content-type", "application/json").body(body.to_string()).expect("a request"))
            }
        };
        answer.expect("reachable")
    }

    fn call(&self, method: &str, path: &str, body: &Value) -> Answer {
        Answer::read(self.send(method, path, body)).expect("a whole answer")
    }

    #[track_caller]
    fn ok(&self, method: &str, path: &str, body: &Value) -> Value {
        let answer = self.call(method, path, body);
        assert_eq!(answer.status, 200, "{method} {path}: {}", answer.text);
        answer.json()
    }

    #[track_caller]
    fn get(&self, path: &str) -> Value {
        self.ok("GET", path, &Value::Null)
    }

    #[track_caller]
    fn post(&self, path: &str) -> Value {
        self.ok("POST", path, &json!({}))
    }

    /// Returns the error code, or null.
    fn refusal(&self, method: &str, path: &str, body: &Value) -> Value {
        self.call(method, path, body).json()["error"]["code"].clone()
    }

    fn is_signed_in(&self) -> bool {
        self.call("GET", "/v1/me", &Value::Null).status == 200
    }

    fn sign_in(&self, name: &str) -> Option<Caller> {
        let anonymous = self.with(&json!(""));
        let answer = anonymous.call("POST", "/v1/auth/login", &json!({"name": name, "password": PASSWORD}));
        (answer.status == 200).then(|| self.with(&answer.json()["session"]))
    }

    /// Adds and invites a user, who accepts and signs in.
    fn colleague(&self, user: &Value) -> Caller {
        let id = self.ok("POST", "/v1/users", user)["id"].clone();
        let invited = self.post(&format!("/v1/users/{}/invitation", id.as_str().expect("an id")));
        let accepted = json!({"invitation": invited["invitation"], "password": PASSWORD});
        self.with(&json!("")).ok("POST", "/v1/auth/accept", &accepted);
        self.sign_in(user["name"].as_str().expect("a name")).expect("the password was just set")
    }

    fn rows(&self, class: &str) -> Vec<Value> {
        self.get(&format!("/v1/query?q=*&class={class}&limit=10000"))["rows"].as_array().expect("rows").clone()
    }

    /// Counts the audit events that hold personal data.
    fn stored_values(&self) -> usize {
        self.get("/v1/query?q=personal.ciphertext:*&class=audit&limit=10000")["rows"].as_array().expect("rows").len()
    }

    /// The teams of the log events that this caller sees.
    fn teams(&self) -> Vec<String> {
        let mut teams: Vec<String> =
            self.rows("logs").iter().filter_map(|row| row["team"].as_str().map(Into::into)).collect();
        teams.sort();
        teams
    }
}

fn node(settings: &str) -> (NodeProcess, TempDir) {
    let place = tempfile::tempdir().expect("a directory");
    let config = place.path().join("vigil.yaml");
    std::fs::write(&config, settings).expect("writable");
    let arguments = vec!["--config".to_owned(), config.to_string_lossy().into_owned()];
    (NodeProcess::start_with(&place.path().join("data"), &NodeOptions { arguments, ..NodeOptions::default() }), place)
}

const TEAMS: &str = "{\"team\":\"blue\"}\n{\"team\":\"green\"}\n{\"team\":\"red\"}\n";
