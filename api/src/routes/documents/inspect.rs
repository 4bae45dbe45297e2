//! Lists, shows, compares, exports and validates documents.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use tokio::time::Instant;
use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;
use vigil_backend::{DocumentKind, DocumentKinds, DocumentList, DocumentValidationRequest, FailureKind};
use vigil_documents::{Entry, Storage, kinds};

use super::{Intent, kind_named, open};
use crate::app::App;
use crate::auth::authenticate::AccessRecheck;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::{json_body, reply};

/// How long a list waits for a change; less than the idle timeout of common proxies.
const WAIT_MAX: Duration = Duration::from_secs(20);
const POLL_EVERY: Duration = Duration::from_millis(250);

/// `GET /v1/documents`
pub(super) async fn kinds(request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let kinds = kinds::ALL.iter().map(|kind| DocumentKind {
        name: kind.name.to_owned(),
        readers: kind.readers.into(),
        writers: kind.writers.into(),
        needs_activation: kind.needs_activation,
        personal: kind.storage == Storage::Personal,
    });
    Ok(reply::json(StatusCode::OK, &DocumentKinds { kinds: kinds.collect() }))
}

/// `GET /v1/documents/{kind}`: with `after`, waits until the revision is another one.
pub(super) async fn list(
    State(app): State<Arc<App>>,
    Path(kind): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, kind_named(&kind)?, Intent::Read)?;
    let mut params = Params::of_uri(request.uri());
    let after = params.take("after")?;
    params.finish(&["after"])?;
    let mut recheck = AccessRecheck::of(&app, &request);
    let mut stop = app.options.stop.clone();
    let deadline = Instant::now() + WAIT_MAX;
    // The revision is read before the documents, so that a change in between is reported again rather than missed.
    let mut revision = service.revision(collection);
    while after.as_ref() == Some(&revision) && Instant::now() < deadline {
        tokio::select! {
            () = stop.stopped() => break,
            () = tokio::time::sleep(POLL_EVERY) => revision = service.revision(collection),
        }
        if !recheck.holds() {
            let message = "your credentials or rights have changed during this request";
            return Err(refusal(FailureKind::Unauthenticated, "access_changed", message, "send it again"));
        }
    }
    let documents = service.list(collection).await?.into_iter().map(|details| details.status).collect();
    Ok(reply::json(StatusCode::OK, &DocumentList { revision, documents }))
}

/// `GET /v1/documents/{kind}/{id}`
pub(super) async fn show(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, kind_named(&kind)?, Intent::Read)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &service.get(collection, id).await?))
}

/// `GET /v1/documents/{kind}/{id}/history`
pub(super) async fn history(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, kind_named(&kind)?, Intent::Read)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &service.history(collection, id).await?))
}

/// `GET /v1/documents/{kind}/{id}/diff`
pub(super) async fn diff(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, kind_named(&kind)?, Intent::Read)?;
    let mut params = Params::of_uri(request.uri());
    let from = params.take("from")?;
    let to = params.take("to")?;
    params.finish(&["from", "to"])?;
    Ok(reply::json(StatusCode::OK, &service.diff(collection, id, from, to).await?))
}

/// `GET /v1/export/documents/{kind}`
pub(super) async fn export(
    State(app): State<Arc<App>>,
    Path(kind): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, kind_named(&kind)?, Intent::Read)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let mut file = String::new();
    for document in service.list(collection).await? {
        let has_conflict = !document.status.conflicts.is_empty();
        let entry = Entry { id: document.status.id, content: document.content };
        if entry.content.is_null() {
            file += &format!("# {} is left out: its latest version has no content.\n", entry.id);
            continue;
        }
        if has_conflict {
            file += &format!("# {} has conflicting edits; this is the newest.\n", entry.id);
        }
        file += &entry.to_yaml();
    }
    Ok(([(header::CONTENT_TYPE, "application/yaml")], file).into_response())
}

/// `POST /v1/lint/documents/{kind}`
pub(super) async fn validate(
    State(app): State<Arc<App>>,
    Path(kind): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, kind_named(&kind)?, Intent::Read)?;
    let DocumentValidationRequest { text, id } = json_body::read_within(&app, request, RULES_REQUEST_BYTES_MAX).await?;
    Ok(reply::json(StatusCode::OK, &service.validate(collection, id, text).await?))
}
