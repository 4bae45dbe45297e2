//! `POST /{index}/_doc`, `PUT /{index}/_doc/{id}`, `/{index}/_create/{id}`: ingests a single document.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use vigil_backend::mask_secrets;
use vigil_ingest::InputKind;
use vigil_ingest::protocols::bulk::{self, Outcome};

use super::errors::error;
use super::repeats::deliver_new;
use super::{check_ambiguous_index, check_index, elastic_error, usual};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::inputs::encoding_header;
use crate::inputs::intake::Intake;
use crate::inputs::options::{field_parameters, source_parameter};
use crate::schemas::{AnyObject, Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.post("/{index}/_doc", Need::Write, document, |op| {
        op.id("elasticDocument").summary("Elasticsearch: ingest one event");
        op.with(describe_document);
    });
    api.post("/{index}/_doc/{id}", Need::Write, document_of_id, |op| {
        op.id("elasticDocumentOfIdPost").summary("Elasticsearch: ingest one event with an id");
        op.with(describe_document);
    });
    api.put("/{index}/_doc/{id}", Need::Write, document_of_id, |op| {
        op.id("elasticDocumentOfIdPut").summary("Elasticsearch: ingest one event with an id");
        op.with(describe_document);
    });
    api.post("/{index}/_create/{id}", Need::Write, document_of_id, |op| {
        op.id("elasticCreatePost").summary("Elasticsearch: ingest one event with an id");
        op.with(describe_document);
    });
    api.put("/{index}/_create/{id}", Need::Write, document_of_id, |op| {
        op.id("elasticCreatePut").summary("Elasticsearch: ingest one event with an id");
        op.with(describe_document);
    });
    // The mapping type that rsyslog uses unless it is told to send in bulk.
    api.post("/{index}/events", Need::Write, event, |op| {
        op.id("elasticEvent").summary("Elasticsearch: ingest one event at rsyslog's default path");
        op.with(describe_document);
    });
    api.hide_from_other_methods("/{index}/events");
}

fn describe_document(op: &mut Operation) {
    op.with(encoding_header).with(field_parameters).with(source_parameter);
    op.required_body().any_json().example(json_text!({ "message": "disk full" }));
    op.response(201).json::<AnyObject>().about("Accepted");
    op.responses(&[400, 429, 503], elastic_error);
}

#[derive(Serialize)]
struct Created<'a> {
    _index: &'a str,
    _id: &'a str,
    _version: u8,
    result: &'static str,
    _shards: Shards,
    _seq_no: u8,
    _primary_term: u8,
}

#[derive(Serialize)]
struct Shards {
    total: u8,
    successful: u8,
    failed: u8,
}

async fn document(
    State(app): State<Arc<App>>,
    Path(index): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    take(&app, index, None, request).await
}

async fn event(State(app): State<Arc<App>>, Path(index): Path<String>, request: Request) -> Result<Response, Failure> {
    check_ambiguous_index(&app, &index)?;
    take(&app, index, None, request).await
}

async fn document_of_id(
    State(app): State<Arc<App>>,
    Path((index, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    take(&app, index, Some(id), request).await
}

async fn take(app: &Arc<App>, index: String, id: Option<String>, request: Request) -> Result<Response, Failure> {
    check_index(&index)?;
    let (parts, body) = request.into_parts();
    let (intake, body) = Intake::open(app, InputKind::Elastic, &parts, body, usual()).await?;
    let of_path = index.clone();
    let decode = move |body: &[u8], writer: &mut _, now, out: &mut _| {
        bulk::document(body, &of_path, id.as_deref(), writer, now, out)
    };
    let (batch, mut item) = intake.decode(body, decode).await?;
    if let Outcome::Refused(refusal) = &item.outcome {
        app.meter.rejected(1);
        let text = error("document_parsing_exception", &refusal.to_string(), StatusCode::BAD_REQUEST);
        return Ok((StatusCode::BAD_REQUEST, [(header::CONTENT_TYPE, "application/json")], text).into_response());
    }
    if let Some(failure) = deliver_new(intake, batch, std::slice::from_mut(&mut item)).await.failure {
        return Err(failure);
    }
    let created = Created {
        _index: &mask_secrets(&index),
        _id: &mask_secrets(&item.id),
        _version: 1,
        result: "created",
        _shards: Shards { total: 1, successful: 1, failed: 0 },
        _seq_no: 0,
        _primary_term: 1,
    };
    Ok(reply::json(StatusCode::CREATED, &created))
}
