//! The requests that Elasticsearch clients make before sending: the server's identity, and whether templates and
//! policies exist.
//!
//! The responses do not depend on this node, so reading them needs no token. Setup requests are acknowledged and have
//! no effect, since Vigil has no mappings.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::http::header::USER_AGENT;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::json;
use vigil_backend::mask_secrets;

use super::{check_ambiguous_index, elastic_error, sign};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{public_url, reply};
use crate::schemas::{AnyObject, Operation};

/// The Elasticsearch version that is reported. Older Beats refuse a server that is older than they are.
const VERSION: &str = "8.19.0";
const NAME: &str = "vigil";

pub(super) fn routes(api: &mut Routes) {
    api.get("/_cat/templates/{name}", Need::Nothing, template, |op| {
        op.id("elasticCatTemplates").summary("Elasticsearch: report to old clients that a template exists");
        op.response(200).about("One line that starts with the template name").media("text/plain").of::<String>();
    });
    api.get("/_license", Need::Nothing, license, |op| {
        op.id("elasticLicense").summary("Elasticsearch: get the license");
        op.with(fixed_response);
    });
    api.get("/_xpack", Need::Nothing, license, |op| {
        op.id("elasticXpack").summary("Elasticsearch: get the license (for old clients)");
        op.with(fixed_response);
    });
    api.get("/_cluster/health", Need::Nothing, health, |op| {
        op.id("elasticHealth").summary("Elasticsearch: get the cluster health");
        op.with(fixed_response);
    });
    api.get("/_nodes/{*what}", Need::Nothing, nodes, |op| {
        op.id("elasticNodes").summary("Elasticsearch: list the nodes so that a sniffing client keeps its address");
        op.with(fixed_response);
    });
    // GET is public, so that clients can probe the server.
    api.get("/_ilm/policy/{name}", Need::Nothing, nothing, |op| describe_lookup(op.id("elasticPolicyLook")));
    api.put("/_ilm/policy/{name}", Need::Write, acknowledged, |op| describe_setup(op.id("elasticPolicySet")));
    api.get("/_index_template/{name}", Need::Nothing, nothing, |op| describe_lookup(op.id("elasticIndexTemplateLook")));
    api.put("/_index_template/{name}", Need::Write, acknowledged, |op| {
        describe_setup(op.id("elasticIndexTemplateSet"))
    });
    api.get("/_template/{name}", Need::Nothing, nothing, |op| describe_lookup(op.id("elasticTemplateLook")));
    api.put("/_template/{name}", Need::Write, acknowledged, |op| describe_setup(op.id("elasticTemplateSet")));
    api.get("/_component_template/{name}", Need::Nothing, nothing, |op| {
        describe_lookup(op.id("elasticComponentTemplateLook"))
    });
    api.put("/_component_template/{name}", Need::Write, acknowledged, |op| {
        describe_setup(op.id("elasticComponentTemplateSet"))
    });
    api.get("/_data_stream/{name}", Need::Nothing, nothing, |op| describe_lookup(op.id("elasticDataStreamLook")));
    api.put("/_data_stream/{name}", Need::Write, acknowledged, |op| describe_setup(op.id("elasticDataStreamSet")));
    api.get("/_ingest/{*what}", Need::Nothing, nothing, |op| describe_lookup(op.id("elasticIngestLook")));
    api.put("/_ingest/{*what}", Need::Write, acknowledged, |op| describe_setup(op.id("elasticIngestSet")));
    api.get("/_logstash/{*what}", Need::Nothing, nothing, |op| {
        op.id("elasticLogstash").summary("Elasticsearch: report no centrally managed Logstash pipelines");
        op.with(fixed_response);
    });
    api.put("/{index}", Need::Write, create, |op| {
        op.id("elasticIndex").summary("Elasticsearch: acknowledge and ignore the creation of an index");
        op.with(fixed_response);
        op.responses(&[404], elastic_error);
    });
    api.head("/{index}", Need::Nothing, exists);
    api.hide_from_other_methods("/{index}");
}

fn fixed_response(op: &mut Operation) {
    op.response(200).json::<AnyObject>().about("A fixed response for clients that check the server before sending");
}

fn describe_lookup(op: &mut Operation) {
    op.summary("Elasticsearch: report that the resource exists");
    op.with(fixed_response);
}

fn describe_setup(op: &mut Operation) {
    op.summary("Elasticsearch: acknowledge and ignore a setup request");
    op.with(fixed_response);
}

#[derive(Serialize)]
struct Root {
    name: &'static str,
    cluster_name: &'static str,
    cluster_uuid: &'static str,
    version: Version,
    tagline: &'static str,
}

#[derive(Serialize)]
struct Version {
    number: &'static str,
    build_flavor: &'static str,
    build_type: &'static str,
    build_hash: &'static str,
    build_date: &'static str,
    build_snapshot: bool,
    lucene_version: &'static str,
    minimum_wire_compatibility_version: &'static str,
    minimum_index_compatibility_version: &'static str,
}

/// Returns the response to `GET /` from a program.
pub(crate) fn root() -> Response {
    let version = Version {
        number: VERSION,
        build_flavor: "default",
        build_type: "tar",
        // Reveals the real product.
        build_hash: concat!("vigil-", env!("CARGO_PKG_VERSION")),
        build_date: "2026-01-01T00:00:00.000Z",
        build_snapshot: false,
        lucene_version: "9.12.0",
        minimum_wire_compatibility_version: "7.17.0",
        minimum_index_compatibility_version: "7.0.0",
    };
    let uuid = "dmlnaWwtbG9nLXN0b3JlMQ";
    let root = Root { name: NAME, cluster_name: NAME, cluster_uuid: uuid, version, tagline: "You Know, for Search" };
    let mut response = reply::json(StatusCode::OK, &root);
    sign(&mut response);
    response
}

/// Reports a basic license, because Beats reject any that is not Elastic's.
async fn license() -> Response {
    let license = json!({
        "uid": "00000000-0000-0000-0000-000000000000",
        "type": "basic",
        "mode": "basic",
        "status": "active",
        "expiry_date_in_millis": 4_000_000_000_000_i64,
    });
    reply::json(StatusCode::OK, &json!({ "license": license }))
}

async fn health() -> Response {
    let health = json!({
        "cluster_name": NAME,
        "status": "green",
        "timed_out": false,
        "number_of_nodes": 1,
        "number_of_data_nodes": 1,
        "active_primary_shards": 1,
        "active_shards": 1,
        "relocating_shards": 0,
        "initializing_shards": 0,
        "unassigned_shards": 0,
        "delayed_unassigned_shards": 0,
        "number_of_pending_tasks": 0,
        "number_of_in_flight_fetch": 0,
        "task_max_waiting_in_queue_millis": 0,
        "active_shards_percent_as_number": 100.0,
    });
    reply::json(StatusCode::OK, &health)
}

/// Lists no node, so that a sniffing client keeps all its addresses. Ruby's would be left with none, and gets the one
/// that it has used.
async fn nodes(State(app): State<Arc<App>>, request: Request) -> Response {
    let nodes = if is_ruby_client(&request) { json!({ NAME: addressed_node(&app, &request) }) } else { json!({}) };
    let count = nodes.as_object().map_or(0, |nodes| nodes.len());
    let total = json!({ "total": count, "successful": count, "failed": 0 });
    reply::json(StatusCode::OK, &json!({ "_nodes": total, "cluster_name": NAME, "nodes": nodes }))
}

/// Its older releases name only their HTTP library.
fn is_ruby_client(request: &Request) -> bool {
    let agent = request.headers().get(USER_AGENT).map(|agent| String::from_utf8_lossy(agent.as_bytes()));
    agent.is_some_and(|agent| agent.contains("-ruby/") || agent.starts_with("Faraday"))
}

fn addressed_node(app: &App, request: &Request) -> serde_json::Value {
    let (host, port) = public_url::host_and_port(app, request);
    // The Ruby client strips the brackets of an IPv6 address, unless it is given as the name in `name/address:port`.
    let address = if host.starts_with('[') { format!("{host}/{host}:{port}") } else { format!("{host}:{port}") };
    // With `attributes`, that client would take it for another node, and forget its path and its credentials.
    json!({
        "name": NAME,
        "host": host,
        "version": VERSION,
        "roles": ["data", "ingest", "master"],
        "http": { "publish_address": address },
    })
}

/// `GET /_cat/templates/{name}`: Beats up to 7.17 look here for the name of their template before they send.
async fn template(Path(name): Path<String>) -> String {
    let name = mask_secrets(&name);
    format!("{name} [{name}-*] 0\n")
}

async fn nothing() -> Response {
    reply::json(StatusCode::OK, &json!({}))
}

async fn acknowledged() -> Response {
    reply::json(StatusCode::OK, &json!({ "acknowledged": true }))
}

/// `HEAD /{index}`: every index exists.
async fn exists(State(app): State<Arc<App>>, Path(index): Path<String>) -> Result<Response, Failure> {
    check_ambiguous_index(&app, &index)?;
    Ok(StatusCode::OK.into_response())
}

/// `PUT /{index}`.
async fn create(State(app): State<Arc<App>>, Path(index): Path<String>) -> Result<Response, Failure> {
    check_ambiguous_index(&app, &index)?;
    let answer = json!({ "acknowledged": true, "shards_acknowledged": true, "index": mask_secrets(&index) });
    Ok(reply::json(StatusCode::OK, &answer))
}
