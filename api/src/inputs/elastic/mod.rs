//! The part of the Elasticsearch API that log shippers use: `_bulk`, single documents, and their startup requests.
//!
//! Every response, including failures, has the header `X-Elastic-Product: Elasticsearch`. Official clients disconnect
//! without it.

mod bulk;
mod document;
mod errors;
mod filter;
mod handshake;
mod response;

use axum::http::HeaderValue;
use axum::response::Response;
use vigil_ingest::Asked;

use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{Methods, get, post, put};
use crate::router::{Needs, Route, unknown_path};

pub(super) use errors::error_content;
pub(crate) use handshake::root;

/// GET is public, so that clients can probe the server. PUT requires write permission.
const SET_UP: Needs = &[("get", Need::Nothing), ("put", Need::Write)];
const PUBLIC_GET: Needs = &[("get", Need::Nothing)];
const WRITE: Needs = &[("post", Need::Write), ("put", Need::Write)];

pub(super) fn routes() -> Vec<Route> {
    let set_up = || get(handshake::nothing).put(handshake::acknowledged);
    let bulks: Methods = post(bulk::bulk).put(bulk::bulk);
    vec![
        ("/_cat/templates/{name}", PUBLIC_GET, get(handshake::template)),
        ("/_license", PUBLIC_GET, get(handshake::license)),
        ("/_xpack", PUBLIC_GET, get(handshake::license)),
        ("/_cluster/health", PUBLIC_GET, get(handshake::health)),
        ("/_nodes/{*what}", PUBLIC_GET, get(handshake::nodes)),
        ("/_ilm/policy/{name}", SET_UP, set_up()),
        ("/_index_template/{name}", SET_UP, set_up()),
        ("/_template/{name}", SET_UP, set_up()),
        ("/_component_template/{name}", SET_UP, set_up()),
        ("/_data_stream/{name}", SET_UP, set_up()),
        ("/_ingest/{*what}", SET_UP, set_up()),
        ("/_logstash/{*what}", PUBLIC_GET, get(handshake::nothing)),
        ("/_bulk", WRITE, bulks),
        ("/{index}/_bulk", WRITE, post(bulk::bulk_of_index).put(bulk::bulk_of_index)),
        ("/{index}/_doc", &[("post", Need::Write)], post(document::document)),
        ("/{index}/_doc/{id}", WRITE, post(document::document_of_id).put(document::document_of_id)),
        ("/{index}/_create/{id}", WRITE, post(document::document_of_id).put(document::document_of_id)),
        // The mapping type that rsyslog uses unless it is told to send in bulk.
        ("/{index}/events", &[("post", Need::Write)], post(document::document).fallback(unknown_path)),
        // Any other single-segment path is unknown, whatever the method.
        (
            "/{index}",
            &[("put", Need::Write), ("head", Need::Nothing)],
            put(handshake::create).head(handshake::exists).fallback(unknown_path),
        ),
    ]
}

/// Returns whether the route belongs to this API.
pub(super) fn owns(route: &str) -> bool {
    route == "/" || route.starts_with("/_") || route.starts_with("/{index}")
}

/// Adds the product header that clients require.
pub(super) fn sign(response: &mut Response) {
    response.headers_mut().insert("x-elastic-product", HeaderValue::from_static("Elasticsearch"));
}

/// Returns the default time and message fields.
fn usual() -> Asked {
    let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
    Asked { times: names(&["@timestamp"]), messages: names(&["message", "log", "_msg"]), ..Asked::default() }
}

/// Rejects an index name that starts with `_` or collides with the first segment of another route.
fn index_of(app: &App, index: &str) -> Result<(), Failure> {
    match index.starts_with('_') || app.needs.begins_with(index) {
        true => Err(Failure::UnknownPath(format!("/{index}"))),
        false => Ok(()),
    }
}
