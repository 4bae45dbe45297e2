//! `/v1/export` and `/v1/import`: export and import of whole signed blocks.

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use futures::StreamExt;
use vigil_backend::{ArchiveImport, ArchiveSelection, ClusterFailure, DeletedEvents, FailureKind, Imported, read_time};
use vigil_crdt::archive::{ArchiveError, Decoder, Item};
use vigil_model::{Class, ClassSet, Epoch, LogId, NodeId, Timestamp};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::body::BodyReader;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::limits::ARCHIVE_BYTES_MAX;
use crate::routes::backup::backups_of;
use crate::schemas::json_text;

/// Content type of an archive.
const CONTENT_TYPE: HeaderValue = HeaderValue::from_static("application/vnd.vigil.archive");

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/export", Need::Administer, export, |op| {
        op.id("exportArchive").summary("Export an archive of signed blocks (docs/internals/formats/archive.md)");
        op.query("log").about("Only these logs, as node.epoch; comma-separated or repeated");
        op.query("node").about("Only the logs of these nodes, by name or key prefix");
        op.query("class").about("Only bodies of these classes; defaults to all. Headers are always included");
        op.query("from").about("Only blocks sealed at or after this time");
        op.query("to").about("Only blocks sealed before this time");
        op.response(200)
            .about("The archive. If its end marker is missing, the export was interrupted")
            .media("application/vnd.vigil.archive")
            .schema(json_text!({ "type": "string", "format": "binary" }));
        op.errors(&[400, 404, 409]);
    });
    api.post("/v1/import", Need::Administer, import, |op| {
        op.id("importArchive").summary("Import an archive of this cluster's blocks");
        op.details("Verifies every signature, link and root. Blocks that the node already has are skipped.");
        op.query("recover").boolean().default(false).about(
            "Store the log events and spans that retention has deleted again, as new events, if the present rules keep \
             them. Erased events stay erased",
        );
        op.body().media("application/vnd.vigil.archive").schema(json_text!({ "type": "string", "format": "binary" }));
        op.response(200).json::<Imported>().about("The whole archive is durable on this node").example(json_text!({
            "blocks": 5120, "new_blocks": 312, "new_events": 90211, "repaired_objects": 0, "failed_repairs": [],
            "deleted_events": 0, "recovered_events": 0, "recovered_before": 0, "undecided_events": 0,
            "events_elsewhere": 0, "expired_events": 0, "oversize_events": 0, "absent_events": 0, "deleted_again": 0,
            "deleted_metric_blocks": 0
        }));
        op.errors(&[400, 409]);
    });
}

/// `GET /v1/export`
async fn export(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act =
        AuditedAction::of("archive.export", &request).with("archive.choice", request.uri().query().unwrap_or_default());
    let begun = match choice(&mut Params::of_uri(request.uri()), app.backend.now()) {
        Ok(choice) => begin_export(&app, choice).await,
        Err(failure) => Err(failure),
    };
    let pieces = act.end(&app, begun).await?;
    let mut response = Response::new(pieces);
    response.headers_mut().insert(header::CONTENT_TYPE, CONTENT_TYPE);
    Ok(response)
}

async fn begin_export(app: &App, choice: ArchiveSelection) -> Result<Body, Failure> {
    let pieces = backups_of(&*app.backend)?.export(choice).await?;
    Ok(Body::from_stream(pieces.map(|piece| piece.map(Bytes::from).map_err(std::io::Error::other))))
}

fn choice(params: &mut Params, now: Timestamp) -> Result<ArchiveSelection, Failure> {
    let mut time = |name: &str| match params.take(name)?.filter(|text| !text.is_empty()) {
        Some(text) => read_time(&text, now).map(Some).map_err(|why| Failure::parameter(name, why)),
        None => Ok(None),
    };
    let from = time("from")?;
    let to = time("to")?;
    let logs = list_param(params, "log").iter().map(|text| log(text)).collect::<Result<_, _>>()?;
    let classes = list_param(params, "class").iter().map(|text| class(text)).collect::<Result<Vec<Class>, _>>()?;
    let classes = if classes.is_empty() { ClassSet::ALL } else { classes.into_iter().collect() };
    let nodes = list_param(params, "node");
    std::mem::take(params).finish(&["class", "from", "log", "node", "to"])?;
    Ok(ArchiveSelection { classes, logs, nodes, from, to })
}

/// Returns all values of a parameter that may be repeated and comma-separated.
fn list_param(params: &mut Params, name: &str) -> Vec<String> {
    let lists = params.take_all(name);
    lists
        .iter()
        .flat_map(|list| list.split(','))
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .map(str::to_owned)
        .collect()
}

fn log(text: &str) -> Result<LogId, Failure> {
    let read = |(node, epoch): (&str, &str)| Some(LogId { node: NodeId::parse(node)?, epoch: Epoch::parse(epoch)? });
    text.split_once('.')
        .and_then(read)
        .ok_or_else(|| Failure::parameter("log", format!("`{text}` is not a log id: node.epoch")))
}

fn class(text: &str) -> Result<Class, Failure> {
    let known: Vec<&str> = Class::ALL.iter().map(|class| class.name()).collect();
    text.parse().map_err(|_| Failure::parameter("class", format!("`{text}` is not one of: {}", known.join(", "))))
}

/// `POST /v1/import`
async fn import(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("archive.import", &request);
    let mut params = Params::of_uri(request.uri());
    let deleted =
        if params.read::<bool>("recover")? == Some(true) { DeletedEvents::Recover } else { DeletedEvents::Count };
    params.finish(&["recover"])?;
    let (parts, body) = request.into_parts();
    let mut reader = BodyReader::open(&parts.headers, body, ARCHIVE_BYTES_MAX, app.options.time_limit).await?;
    let taken = take(&app, &mut reader, deleted).await;
    if taken.is_err() {
        reader.drain().await;
    }
    let act = match &taken {
        Ok(taken) => act.with("archive.blocks", taken.blocks.to_string()),
        Err(_) => act,
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, taken).await?))
}

/// Decodes the body and passes each block to the node as it arrives.
async fn take(app: &App, reader: &mut BodyReader, deleted: DeletedEvents) -> Result<Imported, Failure> {
    let backups = backups_of(&*app.backend)?;
    let mut decoder: Decoder = Decoder::default();
    let mut intake: Option<Box<dyn ArchiveImport>> = None;
    while let Some(piece) = reader.next().await? {
        decoder.push(piece);
        while let Some(item) = decoder.next_item().map_err(bad)? {
            match item {
                Item::Manifest(manifest) => intake = Some(backups.import(manifest.cluster, deleted).await?),
                Item::Block(frame) => begun(&mut intake).block(*frame).await?,
                Item::End(_) => {}
            }
        }
    }
    decoder.finish().map_err(bad)?;
    Ok(begun(&mut intake).finish().await?)
}

fn begun(intake: &mut Option<Box<dyn ArchiveImport>>) -> &mut dyn ArchiveImport {
    intake.as_deref_mut().expect("an archive begins with its manifest")
}

fn bad(error: ArchiveError) -> Failure {
    Failure::Cluster(ClusterFailure {
        code: "bad_archive".to_owned(),
        kind: FailureKind::Invalid,
        message: error.to_string(),
        hint: "blocks imported before the error are kept; importing them again has no effect".to_owned(),
    })
}
