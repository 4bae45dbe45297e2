//! `/v1/assets`: lists, edits, imports and exports the inventory of hosts, users and services.
//!
//! Assets are personal data, so no path and no audit event names one.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_backend::{
    ASSETS_FILE_BYTES_MAX, Asset, AssetBackend, AssetCriticality, AssetEdit, AssetImport, AssetImportOrder, AssetKind,
    AssetList, AssetQuery, Credentials,
};

use super::alerts::{LIMIT, check_limit};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

const FILTERS: &[&str] = &["q", "kind", "criticality", "owner", "tag", "label", "offset", "limit"];

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/assets", Need::Read, list, |op| {
        op.id("assets").summary("List hosts, users and services with their owners");
        op.details("All routes of assets need a scope without a filter that includes the classes logs and findings.");
        op.query("q").about("Words that each occur in the name, the owner, an alias or a tag");
        op.query("kind").of::<AssetKind>().about("Only assets of this kind");
        op.query("criticality").of::<AssetCriticality>().about("Only assets of this criticality");
        op.query("owner").about("Only assets of this owner");
        op.query("tag").about("Only assets with this tag");
        op.query("label")
            .of::<Vec<String>>()
            .about("Instead of the filters: the labels of an incident, each as `name=value`");
        op.query("offset").integer().min(0).about("Number of results to skip");
        op.query("limit").integer().min(1).max(10_000).about("Maximum number of results; defaults to 100");
        op.response(200)
            .json::<AssetList>()
            .about("The assets by name; with `label`, the most critical first")
            .example(json_text!({
                "assets": [{
                    "kind": "host", "name": "db1", "aliases": ["10.0.0.5"], "owner": "dba", "owner_known": true,
                    "criticality": "critical", "tags": ["pci"]
                }],
                "matching": 1, "total": 1, "complete": true
            }));
        op.errors(&[400]);
    });
    api.post("/v1/assets", Need::Operate, edit, |op| {
        op.id("editAsset").summary("Create an asset, or change some of its fields");
        op.required_body()
            .json::<AssetEdit>()
            .example(json_text!({ "kind": "host", "name": "db1", "owner": "dba", "criticality": "critical" }));
        op.response(200).json::<Asset>().about("The asset as it is now").example(json_text!({
            "kind": "host", "name": "db1", "aliases": [], "owner": "dba", "owner_known": true,
            "criticality": "critical", "tags": []
        }));
        op.errors(&[400, 409]);
    });
    api.delete("/v1/assets", Need::Operate, delete, |op| {
        op.id("deleteAsset").summary("Delete an asset");
        op.query("kind").required().of::<AssetKind>().about("Its kind");
        op.query("name").required().about("Its name");
        op.response(200).json::<Asset>().about("The asset as it was").example(json_text!({
            "kind": "host", "name": "db1", "aliases": [], "owner": "", "owner_known": false, "criticality": null,
            "tags": []
        }));
        op.errors(&[400, 404]);
    });
    api.get("/v1/assets/export", Need::Read, export, |op| {
        op.id("exportAssets").summary("Download all assets as CSV");
        op.response(200)
            .about("A file that imports unchanged, and in which no cell is a formula")
            .media("text/csv")
            .of::<String>()
            .text_example("kind,name,aliases,owner,criticality,tags\r\nhost,db1,10.0.0.5,dba,critical,pci\r\n");
        op.errors(&[503]);
    });
    api.post("/v1/assets/import", Need::Operate, import, |op| {
        op.id("importAssets").summary("Add and update assets from a CSV file: all of them, or none");
        op.query("kind").of::<AssetKind>().about("Take all rows as assets of this kind");
        op.query("replace").boolean().about("Also delete the assets that the file lacks, of the kinds that it has");
        op.query("dry_run").boolean().about("Only report the changes or the errors");
        op.required_body().media("text/csv").of::<String>().text_example("kind,name,owner\nhost,db1,dba\n");
        op.response(200).json::<AssetImport>().about("What was changed, or the result of a dry run").example(
            json_text!({
                "imported": true, "added": 1, "changed": 0, "removed": 0, "unchanged": 0, "examples": ["add host db1"],
                "errors": [], "error_count": 0, "warnings": []
            }),
        );
        op.response(422).json::<AssetImport>().about("The file has errors, and nothing was imported").example(
            json_text!({
                "imported": false, "added": 0, "changed": 0, "removed": 0, "unchanged": 0, "examples": [],
                "errors": [{ "line": 2, "message": "the name is empty" }], "error_count": 1, "warnings": []
            }),
        );
        op.errors(&[400, 413, 503]);
    });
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
