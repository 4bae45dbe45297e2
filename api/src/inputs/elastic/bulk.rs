//! `POST /_bulk`, `/{index}/_bulk`: many actions, each with its own result.
//!
//! If the node accepted nothing because it is busy or failing, the whole response is 429 or 503, which every client
//! retries. Some clients drop their data when a 200 response contains rejected items.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_ingest::InputKind;
use vigil_ingest::protocols::bulk;

use super::filter::Filter;
use super::repeats::deliver_new;
use super::response::{End, ends, write};
use super::{check_index, elastic_error, usual};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::inputs::encoding_header;
use crate::inputs::errors::status;
use crate::inputs::intake::Intake;
use crate::inputs::options::{field_parameters, source_parameter};
use crate::schemas::{AnyObject, Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.post("/_bulk", Need::Write, bulk, |op| describe_bulk(op.id("elasticBulkPost")));
    api.put("/_bulk", Need::Write, bulk, |op| describe_bulk(op.id("elasticBulkPut")));
    api.post("/{index}/_bulk", Need::Write, bulk_of_index, |op| describe_bulk(op.id("elasticBulkOfIndexPost")));
    api.put("/{index}/_bulk", Need::Write, bulk_of_index, |op| describe_bulk(op.id("elasticBulkOfIndexPut")));
}

fn describe_bulk(op: &mut Operation) {
    op.summary("Elasticsearch: ingest events in bulk");
    op.details(
        "All Elasticsearch paths are also served under /elastic and /insert/elasticsearch. `create` and `index` \
         actions are equivalent; `update` and `delete` items get 400. A request may have 100 MiB (else 413) and \
         100,000 actions. With more, with none or with an invalid action line, it gets 400 and nothing is stored. \
         Nothing is stored on 429 or 503 either; retry the request.",
    );
    op.query("filter_path").about("Parts of the response to return, such as `errors,items.*.error`");
    op.query("refresh").about("Ignored: acknowledged events are searchable at once");
    op.query("pipeline").about("Ignored, like `routing`: the source's pipeline runs instead");
    op.with(encoding_header).with(field_parameters).with(source_parameter);
    op.required_body().media("application/x-ndjson").text_example(
        "{\"create\":{\"_index\":\"logs\"}}\n{\"@timestamp\":\"2026-01-31T12:00:00Z\",\"message\":\"disk full\"}\n",
    );
    op.response(200)
        .json::<AnyObject>()
        .about(
            "One status per action, in request order: 201 (also if a stage dropped the event), 400 \
             `document_parsing_exception`, or 429 `es_rejected_execution_exception` if the node accepted only some \
             items. A missing `_id` is derived from the document, its index and its line, so a resent body gets the \
             same response",
        )
        .example(json_text!({
            "took": 3, "errors": true,
            "items": [
                {
                    "create": {
                        "_index": "logs", "_id": "4f2eed55c3e8a4ac3d52", "_version": 1, "result": "created",
                        "status": 201
                    }
                },
                {
                    "create": {
                        "_index": "logs", "_id": "4f2eed55c3e8a4ac3d53", "status": 400,
                        "error": { "type": "document_parsing_exception", "reason": "not a JSON object" }
                    }
                }
            ]
        }));
    op.responses(&[400, 413, 429, 503], elastic_error);
}

async fn bulk(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    take(&app, None, request).await
}

async fn bulk_of_index(
    State(app): State<Arc<App>>,
    Path(index): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    check_index(&index)?;
    take(&app, Some(index), request).await
}

async fn take(app: &Arc<App>, index: Option<String>, request: Request) -> Result<Response, Failure> {
    let began = Instant::now();
    let (parts, body) = request.into_parts();
    let (intake, body) = Intake::open(app, InputKind::Elastic, &parts, body, usual()).await?;
    let decode =
        move |body: &[u8], writer: &mut _, now, out: &mut _| bulk::bulk(body, index.as_deref(), writer, now, out);
    let (batch, read) = intake.decode(body, decode).await?;
    let mut items = read.map_err(|why| intake.undecodable(why))?;
    let delivered = deliver_new(intake, batch, &mut items).await;
    let refused = delivered.failure.as_ref().map_or(StatusCode::TOO_MANY_REQUESTS, status);
    if let (0, Some(failure)) = (delivered.accepted, &delivered.failure) {
        return Err(failure.clone());
    }
    let ends: Vec<End> = ends(&items, &delivered, refused);
    let filter = Params::of_uri(&parts.uri).peek("filter_path").map(Filter::of).unwrap_or_default();
    let text = write(began.elapsed().as_millis(), &items, &ends, &filter);
    Ok((StatusCode::OK, [(header::CONTENT_TYPE, "application/json")], text).into_response())
}
