//! The HTTP client that tests use to call a node.

use serde_json::{Value, json};
use ureq::SendBody;
use ureq::config::ConfigBuilder;
use ureq::http::header::AUTHORIZATION;
use ureq::http::{HeaderValue, Request};
use ureq::middleware::MiddlewareNext;
use ureq::typestate::AgentScope;

use crate::eventually::TIME_LIMIT;

/// An HTTP client of one node.
#[derive(Clone)]
pub struct Client {
    base: String,
    agent: ureq::Agent,
}

/// An HTTP response.
#[derive(Debug)]
pub struct Answer {
    /// The HTTP status.
    pub status: u16,
    /// The body as text.
    pub text: String,
    /// Header names in lower case, and values.
    pub headers: Vec<(String, String)>,
}

impl Answer {
    /// Reads all of a response.
    pub fn read(mut response: ureq::http::Response<ureq::Body>) -> Result<Answer, ureq::Error> {
        let status = response.status().as_u16();
        let header = |(name, value): (&ureq::http::HeaderName, &HeaderValue)| {
            (name.as_str().to_owned(), String::from_utf8_lossy(value.as_bytes()).into_owned())
        };
        let headers = response.headers().iter().map(header).collect();
        let text = response.body_mut().with_config().limit(1 << 30).read_to_string()?;
        Ok(Answer { status, text, headers })
    }

    /// Parses the body as JSON. Panics with the text if that fails.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error} in: {}", self.text))
    }

    /// Whether this is a success that admits no gap, in any of the ways that the front ends have for that.
    pub fn is_whole(&self) -> bool {
        let body: Value = serde_json::from_str(&self.text).unwrap_or_default();
        let is_empty = |field: &str| body[field].is_null() || body[field] == json!([]);
        let is_partial = body["complete"] == false
            || self.header("x-vigil-complete") == Some("false")
            || self.header("x-vigil-partial-reason").is_some()
            || self.text.contains("vigil.warning");
        self.status == 200 && is_empty("missing") && is_empty("warnings") && !is_partial
    }

    /// A header's value.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

fn configuration() -> ConfigBuilder<AgentScope> {
    ureq::Agent::config_builder().http_status_as_error(false).timeout_global(Some(TIME_LIMIT))
}

impl Client {
    /// A client of the node at `base`, such as `http://127.0.0.1:8080`.
    pub fn new(base: &str) -> Client {
        Client { base: base.to_owned(), agent: configuration().build().into() }
    }

    /// A client that sends this token with every request.
    pub fn with_token(base: &str, token: &str) -> Client {
        let bearer = HeaderValue::try_from(format!("Bearer {token}")).expect("a token is ASCII");
        let authorize = move |mut request: Request<SendBody<'_>>, next: MiddlewareNext<'_>| {
            request.headers_mut().insert(AUTHORIZATION, bearer.clone());
            next.handle(request)
        };
        Client { base: base.to_owned(), agent: configuration().middleware(authorize).build().into() }
    }

    /// GET, with query parameters.
    pub fn get(&self, path: &str, parameters: &[(&str, &str)]) -> Result<Answer, ureq::Error> {
        self.get_with(path, parameters, &[])
    }

    /// GET, with query parameters and headers.
    pub fn get_with(
        &self,
        path: &str,
        parameters: &[(&str, &str)],
        headers: &[(&str, &str)],
    ) -> Result<Answer, ureq::Error> {
        let mut request = self.agent.get(format!("{}{path}", self.base));
        for (name, value) in parameters {
            request = request.query(name, value);
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        Answer::read(request.call()?)
    }

    /// POST of `body`, with headers.
    pub fn post(&self, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Result<Answer, ureq::Error> {
        let mut request = self.agent.post(format!("{}{path}", self.base));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        Answer::read(request.send(body)?)
    }

    /// PUT of a JSON `body`.
    pub fn put(&self, path: &str, body: &[u8]) -> Result<Answer, ureq::Error> {
        self.put_with(path, &[], body)
    }

    /// PUT of a JSON `body`, with headers.
    pub fn put_with(&self, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Result<Answer, ureq::Error> {
        let mut request = self.agent.put(format!("{}{path}", self.base)).header("content-type", "application/json");
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        Answer::read(request.send(body)?)
    }

    /// DELETE.
    pub fn delete(&self, path: &str) -> Result<Answer, ureq::Error> {
        self.delete_with(path, &[])
    }

    /// DELETE, with headers.
    pub fn delete_with(&self, path: &str, headers: &[(&str, &str)]) -> Result<Answer, ureq::Error> {
        let mut request = self.agent.delete(format!("{}{path}", self.base));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        Answer::read(request.call()?)
    }

    /// Sends NDJSON; panics unless all of it was accepted.
    pub fn ingest(&self, body: &str) -> Value {
        let answer = self
            .post("/v1/ingest", &[("content-type", "application/x-ndjson")], body.as_bytes())
            .expect("the node is reachable");
        assert_eq!(answer.status, 200, "{}", answer.text);
        answer.json()
    }

    /// Returns the rows of a query. Panics unless it succeeds.
    pub fn rows(&self, query: &str) -> Vec<Value> {
        let answer = self.get("/v1/query", &[("q", query), ("limit", "10000")]).expect("the node is reachable");
        assert_eq!(answer.status, 200, "{query}: {}", answer.text);
        answer.json()["rows"].as_array().expect("an answer has rows").clone()
    }

    /// The number in the only row of `… | stats count() as n`.
    pub fn count(&self, filter: &str) -> u64 {
        let rows = self.rows(&format!("{filter} | stats count() as n"));
        assert_eq!(rows.len(), 1, "one group of all");
        rows[0]["n"].as_u64().expect("a count is a number")
    }
}
