//! An HTTP client that checks every exchange against `openapi.json`.

use std::collections::BTreeSet;

use serde_json::Value;
use ureq::http::{Request, Response};
use vigil_tests::{Answer, Site, TIME_LIMIT};

use super::validate::{resolve, violations};

const JSON: &str = "application/json";

pub(super) struct Checker {
    pub(super) document: Value,
    /// The address of the node that is called.
    url: String,
    /// The secret of a token or session.
    pub(super) secret: Option<String>,
    /// The operations of which a successful response was checked, as `GET /v1/users/{user}`.
    pub(super) checked: BTreeSet<String>,
    pub(super) violations: Vec<String>,
}

impl Checker {
    pub(super) fn new(site: &Site) -> Checker {
        Checker {
            document: super::document(),
            url: site.node().url.clone(),
            secret: None,
            checked: BTreeSet::new(),
            violations: Vec::new(),
        }
    }

    /// Calls a route such as `GET /v1/status`, which must succeed. A string is sent as text, and null as no body.
    #[track_caller]
    pub(super) fn call(&mut self, route: &str, body: Value) -> Value {
        succeeded(route, &self.exchange(route, &body))
    }

    /// Calls a route of another node.
    #[track_caller]
    pub(super) fn call_at(&mut self, site: &Site, route: &str, body: Value) -> Value {
        let usual_url = std::mem::replace(&mut self.url, site.node().url.clone());
        let answer = self.call(route, body);
        self.url = usual_url;
        answer
    }

    #[track_caller]
    pub(super) fn get(&mut self, path: &str) -> Value {
        self.call(&format!("GET {path}"), Value::Null)
    }

    /// Calls a route without a body, whose outcome depends on timing.
    pub(super) fn status_of(&mut self, route: &str) -> u16 {
        self.exchange(route, &Value::Null).status
    }

    /// Calls a route that must respond with this error status.
    #[track_caller]
    pub(super) fn refused(&mut self, route: &str, body: Value, status: u16) {
        let answer = self.exchange(route, &body);
        assert_eq!(answer.status, status, "{route}: {}", answer.text);
    }

    /// Returns a body that is not JSON.
    #[track_caller]
    pub(super) fn download(&self, path: &str) -> Vec<u8> {
        let mut response = self.send(&format!("GET {path}"), None, Vec::new());
        assert_eq!(response.status(), 200, "{path}");
        response.body_mut().read_to_vec().expect("a whole body")
    }

    /// Calls a route with a body that is not JSON.
    #[track_caller]
    pub(super) fn upload(&mut self, route: &str, content_type: &str, body: Vec<u8>) {
        let response = self.send(route, Some(content_type), body);
        succeeded(route, &self.check_response(route, response));
    }

    fn exchange(&mut self, route: &str, body: &Value) -> Answer {
        let response = match body {
            Value::Null => self.send(route, None, Vec::new()),
            Value::String(text) => self.send(route, None, text.clone().into_bytes()),
            _ => {
                self.check_request(route, body);
                self.send(route, Some(JSON), body.to_string().into_bytes())
            }
        };
        self.check_response(route, response)
    }

    fn send(&self, route: &str, content_type: Option<&str>, body: Vec<u8>) -> Response<ureq::Body> {
        let (method, target) = route.split_once(' ').expect("a method and a path");
        let mut request = Request::builder().method(method).uri(format!("{}{target}", self.url));
        if let Some(secret) = &self.secret {
            request = request.header("authorization", format!("Bearer {secret}"));
        }
        if let Some(content_type) = content_type {
            request = request.header("content-type", content_type);
        }
        let config = ureq::Agent::config_builder().http_status_as_error(false).proxy(None);
        let agent: ureq::Agent = config.timeout_global(Some(TIME_LIMIT)).build().into();
        let response = if body.is_empty() {
            agent.run(request.body(()).expect("a request"))
        } else {
            agent.run(request.body(body).expect("a request"))
        };
        response.unwrap_or_else(|error| panic!("{route}: {error}"))
    }

    fn check_request(&mut self, route: &str, body: &Value) {
        let (name, operation) = find_operation(&self.document, route);
        if let Some(schema) = operation["requestBody"]["content"][JSON].get("schema") {
            self.violations.extend(violations(&self.document, schema, body, &format!("{name}: request")));
        }
    }

    fn check_response(&mut self, route: &str, response: Response<ureq::Body>) -> Answer {
        let answer = Answer::read(response).expect("a whole answer");
        let (name, operation) = find_operation(&self.document, route);
        let responses = &operation["responses"];
        if answer.status == 204 && responses.get("204").is_some() {
            return answer;
        }
        let documented = responses.get(answer.status.to_string()).unwrap_or(&responses["default"]);
        let Some(schema) = resolve(&self.document, documented)["content"][JSON].get("schema") else {
            self.violations.push(format!("{name}: status {} has no schema", answer.status));
            return answer;
        };
        self.violations.extend(violations(&self.document, schema, &answer.json(), &format!("{name}: response")));
        if answer.status < 300 {
            self.checked.insert(name);
        }
        answer
    }
}

#[track_caller]
fn succeeded(route: &str, answer: &Answer) -> Value {
    assert!((200..300).contains(&answer.status), "{route}: {} {}", answer.status, answer.text);
    answer.json()
}

/// Returns the name and the description of the operation that serves `route`.
fn find_operation<'a>(document: &'a Value, route: &str) -> (String, &'a Value) {
    let (method, target) = route.split_once(' ').expect("a method and a path");
    let path = target.split_once('?').map_or(target, |(path, _)| path);
    let templates = document["paths"].as_object().expect("paths").keys();
    let matching = templates.filter(|template| is_instance(path, template));
    // As in the router, a fixed segment wins over a parameter.
    let best = matching.min_by_key(|template| template.matches('{').count());
    let template = best.unwrap_or_else(|| panic!("{path} is not documented"));
    (format!("{method} {template}"), &document["paths"][template][method.to_lowercase()])
}

fn is_instance(path: &str, template: &str) -> bool {
    let mut segments = template.split('/').zip(path.split('/'));
    template.split('/').count() == path.split('/').count()
        && segments.all(|(expected, segment)| expected == segment || expected.starts_with('{'))
}
