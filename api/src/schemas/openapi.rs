//! Builds the OpenAPI document from the described routes.

use std::collections::BTreeSet;

use axum::http::Method;
use serde_json::{Map, Value, json};

use super::generator::{Direction, Generator};
use super::operation::{Content, Operation, Parameter, Place};
use crate::auth::need::Need;

const INTRODUCTION: &str = "Ingest, search and follow events, and administer the cluster.\n\n\
    **Authentication.** Until the first token or user exists, local programs need no credentials and other clients \
    are refused. After that, every request needs a token or a session. `x-role` is the lowest role that may call an \
    operation; `none` needs no credentials, and `person` needs a user's session.\n\n\
    **Errors** have the form `{\"error\": {\"code\", \"message\"}}`, with a `hint` if there is a remedy. Programs may \
    rely on the code. Endpoints that emulate another product use its error format. These errors are common to the \
    endpoints:\n\n\
    - 400 `tls_needed`: plain HTTP from another machine to an HTTPS port.\n\
    - 400 `secret_in_request`: the text of a change contains the secret of a token or source, which others could then \
    read.\n\
    - 401 `token_needed`: the request has no token.\n\
    - 401 `wrong_token`: the token is unknown, expired or revoked.\n\
    - 401 `bad_authorization`: the Authorization header has an unsupported scheme or occurs twice.\n\
    - 403 `role_needed`: the role is insufficient; the message names the required one.\n\
    - 403 `class_denied`: the token may not query or write this class.\n\
    - 403 `scope_limited`: the endpoint concerns all events (rules, dashboards, legal holds, erasures, retention), \
    but the token has a filter or lacks one of the classes `logs`, `audit` and `findings`. Incidents also refuse a \
    token with a filter, but do not require `audit`. Nor does reading with `metrics` and `traces`.\n\
    - 403 `scope_unreadable`: a newer version created the token, and this one cannot parse its filter.\n\
    - 403 `foreign_host`: a request on loopback names a host that is not loopback.\n\
    - 403 `foreign_origin`: a page of another origin sent a method other than GET, used Basic authentication or \
    opened a WebSocket. Local pages are allowed until the first token exists.\n\
    - 429 `rate_limited`: more than `limits.requests_per_token` requests per second with one token, or \
    `limits.requests_per_address` from one address (one /64 for IPv6); see Retry-After. Local programs that need no \
    token are exempt.\n\
    - 503 `busy`: all connections (`limits.connections`) are active. An idle one would be closed to make room.";

/// A route as it was declared.
#[derive(Clone)]
pub(crate) struct Described {
    method: Method,
    path: &'static str,
    need: Need,
    operation: Operation,
    /// For a POST that does the same as a GET: how it takes the parameters.
    post_note: Option<&'static str>,
}

impl Described {
    pub(crate) fn new(method: Method, path: &'static str, need: Need, describe: impl Fn(&mut Operation)) -> Described {
        let mut operation = Operation::default();
        describe(&mut operation);
        complete_path_parameters(path, &mut operation);
        Described { method, path, need, operation, post_note: None }
    }

    /// Returns the same operation with its parameters in the body of a POST.
    pub(crate) fn by_post(mut self, note: &'static str) -> Described {
        self.operation.parameters.retain(|parameter| parameter.place == Place::Path);
        Described { method: Method::POST, post_note: Some(note), ..self }
    }
}

/// Adds the parameters of the path that are not described, and puts all of them first, in the order of the path.
fn complete_path_parameters(path: &'static str, operation: &mut Operation) {
    let segments = path.split('/').filter(|segment| segment.starts_with('{'));
    let names: Vec<&str> = segments.map(|segment| segment.trim_matches(['{', '*', '}'])).collect();
    for name in &names {
        if !operation.parameters.iter().any(|it| it.place == Place::Path && it.name == *name) {
            operation.path(name);
        }
    }
    operation.parameters.sort_by_key(|parameter| match parameter.place {
        Place::Path => {
            let position = names.iter().position(|name| *name == parameter.name);
            position.unwrap_or_else(|| panic!("{path} has no parameter `{}`", parameter.name))
        }
        Place::Query | Place::Header => names.len(),
    });
}

/// Returns the whole document. Panics if a description is incomplete or contradicts another.
pub(super) fn document(routes: Vec<Described>) -> Value {
    let mut components = Components { schemas: Generator::new(), parameters: Map::new(), responses: Map::new() };
    let mut paths = json!({});
    let mut ids = BTreeSet::new();
    for route in routes {
        let operation = components.operation(&route);
        let id = &operation["operationId"];
        assert!(ids.insert(id.to_string()), "two operations have the id {id}");
        // OpenAPI has no wildcard segments, so they are written like ordinary ones.
        paths[route.path.replace("{*", "{")][route.method.as_str().to_lowercase()] = operation;
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Vigil",
            "version": "0.3.0",
            "summary": "HTTP API of a node of the peer-replicated log store",
            "description": INTRODUCTION,
        },
        "servers": [{ "url": "http://127.0.0.1:8080" }],
        "security": [{ "bearer": [] }, { "basic": [] }],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "bearer": http_scheme("bearer", "A token secret"),
                "basic": http_scheme("basic", "Any user name, with a token secret as the password"),
            },
            "parameters": components.parameters,
            "responses": components.responses,
            "schemas": components.schemas.finish(),
        },
    })
}

fn http_scheme(scheme: &str, description: &str) -> Value {
    json!({ "type": "http", "scheme": scheme, "description": description })
}

/// Writes operations, and collects what they refer to by name.
struct Components {
    schemas: Generator,
    parameters: Map<String, Value>,
    responses: Map<String, Value>,
}

impl Components {
    fn operation(&mut self, route: &Described) -> Value {
        let Operation { id, summary, details, parameters, body, requires_body, responses } = &route.operation;
        let is_complete = !id.is_empty() && !summary.is_empty() && !responses.is_empty();
        assert!(is_complete, "{} {} needs an id, a summary and a response", route.method, route.path);
        let mut written = match route.post_note {
            Some(note) => json!({ "operationId": format!("{id}ByPost"), "summary": format!("{summary} ({note})") }),
            None => json!({ "operationId": id, "summary": summary }),
        };
        written["x-role"] = json!(route.need.role());
        if route.need == Need::Nothing {
            written["security"] = json!([]);
        }
        if let Some(details) = details {
            written["description"] = json!(details);
        }
        if !parameters.is_empty() {
            written["parameters"] = parameters.iter().map(|parameter| self.parameter(parameter)).collect();
        }
        if let Some(body) = body {
            written["requestBody"] = self.content(body, Direction::Request);
        }
        if *requires_body {
            written["requestBody"]["required"] = json!(true);
        }
        for (status, response) in responses {
            assert!(response.about.is_some(), "the response {status} of {id} needs a description");
            let content = self.content(response, Direction::Response);
            written["responses"][status] = match response.component {
                Some(name) => share(&mut self.responses, "responses", name, content),
                None => content,
            };
        }
        written
    }

    fn parameter(&mut self, parameter: &Parameter) -> Value {
        let place = match parameter.place {
            Place::Path => "path",
            Place::Query => "query",
            Place::Header => "header",
        };
        let mut schema = self.schemas.schema(&parameter.shape, Direction::Request);
        for (keyword, value) in &parameter.keywords {
            schema[keyword] = value.clone();
        }
        let mut written = json!({ "name": parameter.name, "in": place, "schema": schema });
        if let Some(about) = parameter.about {
            written["description"] = json!(about);
        }
        if parameter.is_required {
            written["required"] = json!(true);
        }
        if parameter.is_deprecated {
            written["deprecated"] = json!(true);
        }
        match parameter.component {
            Some(name) => share(&mut self.parameters, "parameters", name, written),
            None => written,
        }
    }

    fn content(&mut self, content: &Content, direction: Direction) -> Value {
        let mut written = json!({});
        if let Some(about) = content.about {
            written["description"] = json!(about);
        }
        for media in &content.media {
            let mut format = json!({});
            if let Some(shape) = &media.shape {
                format["schema"] = self.schemas.schema(shape, direction);
            }
            if let Some(example) = &media.example {
                format["example"] = example.clone();
            }
            written["content"][media.name] = format;
        }
        written
    }
}

/// Keeps a component among those of its kind, and returns a reference to it.
fn share(known: &mut Map<String, Value>, kind: &str, name: &str, component: Value) -> Value {
    let first = known.entry(name).or_insert_with(|| component.clone());
    assert_eq!(*first, component, "two {kind} are named `{name}`");
    json!({ "$ref": format!("#/components/{kind}/{name}") })
}
