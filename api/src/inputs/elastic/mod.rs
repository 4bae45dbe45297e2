//! The part of the Elasticsearch API that log shippers use: `_bulk`, single documents, and their startup requests.
//!
//! Every response, including failures, has the header `X-Elastic-Product: Elasticsearch`. Official clients disconnect
//! without it.

mod bulk;
mod document;
mod errors;
mod filter;
mod handshake;
pub(crate) mod repeats;
mod response;

use axum::http::HeaderValue;
use axum::response::Response;
use vigil_ingest::Asked;

use crate::app::App;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, Content, json_text};

pub(super) use errors::error_content;
pub(crate) use handshake::root;

pub(super) fn routes(api: &mut Routes) {
    handshake::routes(api);
    bulk::routes(api);
    document::routes(api);
}

fn elastic_error(response: &mut Content) {
    response
        .named("Elastic")
        .json::<AnyObject>()
        .about("Error in Elasticsearch format. 429 and 503 include Retry-After if a retry can succeed")
        .example(json_text!({
            "error": {
                "root_cause": [{ "type": "illegal_argument_exception", "reason": "request body is required" }],
                "type": "illegal_argument_exception", "reason": "request body is required"
            },
            "status": 400
        }));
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

/// Rejects an index name that starts with `_`, as the paths of Elasticsearch's other features do.
fn check_index(index: &str) -> Result<(), Failure> {
    if index.starts_with('_') { Err(Failure::UnknownPath(format!("/{index}"))) } else { Ok(()) }
}

/// Also rejects the first segment of another route. `/v1` and `/loki/events` are more likely mistakes than indexes.
fn check_ambiguous_index(app: &App, index: &str) -> Result<(), Failure> {
    if app.needs.begins_with(index) { Err(Failure::UnknownPath(format!("/{index}"))) } else { check_index(index) }
}
