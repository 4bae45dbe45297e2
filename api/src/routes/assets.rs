//! `/v1/assets`: lists, edits, imports and exports the inventory of hosts, users and services.
//!
//! Assets are personal data, so no path and no audit event names one.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_backend::{ASSETS_FILE_BYTES_MAX, AssetBackend, AssetEdit, AssetImportOrder, AssetQuery, Credentials};

use super::alerts::{LIMIT, check_limit};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{get, post};
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::router::{READ, Route};

const FILTERS: &[&str] = &["q", "kind", "criticality", "owner", "tag", "label", "offset", "limit"];

pub(crate) fn routes() -> Vec<Route> {
    vec![
        (
            "/v1/assets",
            &[("get", Need::Read), ("post", Need::Operate), ("delete", Need::Operate)],
            get(list).post(edit).delete(delete),
        ),
        ("/v1/assets/export", READ, get(export)),
        ("/v1/assets/import", &[("post", Need::Operate)], post(import)),
    ]
}

/// No filter of a scope applies to assets, and they name hosts and people of all sources. So, like incidents, they
/// are only for callers who see all events.
fn open(app: &App, request: &Request) -> Result<Arc<dyn AssetBackend>, Failure> {
    access::sees_all(access::of(request))?;
    app.backend.assets().ok_or_else(|| Failure::UnknownPath("/v1/assets".to_owned()))
}

fn text(params: &mut Params, name: &str) -> Result<String, Failure> {
    Ok(params.take(name)?.unwrap_or_default())
}

/// `GET /v1/assets`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let assets = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let labels = params.take_all("label");
    let query = AssetQuery {
        text: text(&mut params, "q")?,
        kind: text(&mut params, "kind")?,
        criticality: text(&mut params, "criticality")?,
        owner: text(&mut params, "owner")?,
        tag: text(&mut params, "tag")?,
        labels: labels.iter().map(|label| super::alerts::receivers::label(label)).collect::<Result<_, _>>()?,
        offset: params.read("offset")?.unwrap_or(0),
        limit: params.read("limit")?.unwrap_or(LIMIT),
    };
    params.finish(FILTERS)?;
    check_limit(query.limit)?;
    let filters = [&query.text, &query.kind, &query.criticality, &query.owner, &query.tag];
    if !query.labels.is_empty() && filters.iter().any(|filter| !filter.is_empty()) {
        return Err(Failure::parameter("label", "cannot be combined with other filters"));
    }
    Ok(reply::json(StatusCode::OK, &assets.list(query).await?))
}

/// `POST /v1/assets`
async fn edit(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let assets = open(&app, &request)?;
    let act = AuditedAction::of("asset.edit", &request).without_message();
    let wanted: AssetEdit = json_body::read(&app, request).await?;
    let given = [
        ("aliases", wanted.aliases.is_some()),
        ("owner", wanted.owner.is_some()),
        ("criticality", wanted.criticality.is_some()),
        ("tags", wanted.tags.is_some()),
    ];
    let fields: Vec<&str> = given.into_iter().filter(|(_, is_given)| *is_given).map(|(field, _)| field).collect();
    let edited = assets.edit(wanted).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.with("asset.fields", fields.join(",")).end(&app, edited).await?))
}

/// `DELETE /v1/assets`
async fn delete(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let assets = open(&app, &request)?;
    let act = AuditedAction::of("asset.delete", &request).without_message();
    let mut params = Params::of_uri(request.uri());
    let kind = text(&mut params, "kind")?;
    let name = text(&mut params, "name")?;
    params.finish(&["kind", "name"])?;
    let deleted = assets.delete(kind, name).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, deleted).await?))
}

/// `POST /v1/assets/import`
async fn import(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let assets = open(&app, &request)?;
    let mut act = AuditedAction::of("asset.import", &request).without_message();
    let mut params = Params::of_uri(request.uri());
    let kind = text(&mut params, "kind")?;
    let replace = params.read("replace")?.unwrap_or(false);
    let dry_run = params.read("dry_run")?.unwrap_or(false);
    params.finish(&["kind", "replace", "dry_run"])?;
    let file = json_body::collect(&app, request, ASSETS_FILE_BYTES_MAX).await?;
    Credentials::of(&*app.backend).refuse(&String::from_utf8_lossy(&file))?;
    let mut report = assets.import(AssetImportOrder { file, kind, replace, dry_run }).await.map_err(Failure::Cluster);
    if let Ok(report) = &report {
        let counts =
            [("assets.added", report.added), ("assets.changed", report.changed), ("assets.removed", report.removed)];
        act = counts.into_iter().fold(act, |act, (name, count)| act.with(name, count.to_string()));
    }
    let has_errors = report.as_ref().is_ok_and(|report| report.error_count > 0);
    if !dry_run && !has_errors {
        report = act.end(&app, report).await;
    }
    // A script that only checks the status must not take a refused file for imported.
    let status = if has_errors && !dry_run { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    Ok(reply::json(status, &report?))
}

/// `GET /v1/assets/export`
async fn export(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let assets = open(&app, &request)?;
    let act = AuditedAction::of("asset.export", &request);
    Params::of_uri(request.uri()).finish(&[])?;
    let file = act.end(&app, assets.export().await.map_err(Failure::Cluster)).await?;
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"assets.csv\""),
    ];
    Ok((headers, file).into_response())
}
