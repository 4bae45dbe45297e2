//! `/v1/archive`: lists, verifies and encrypts the objects in cold storage.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{ClusterFailure, ColdStorage, EncryptArchive, FailureKind, ObjectStatus, TierReport, VerifyObject};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/archive", Need::Operate, show, |op| {
        op.id("archive").summary("Get the size and health of cold storage");
        op.query("objects").boolean().default(false).about("Include every object in `list`");
        op.response(200).json::<TierReport>().about("The cold storage status").example(json_text!({
            "to": "s3://logs/vigil", "problem": "", "objects": 12, "bytes": 98000000, "events": 4100000,
            "uploaded": 8100000, "fetched": 0, "damaged": 0, "failures": 0
        }));
        op.errors(&[404]);
    });
    api.post("/v1/archive/encrypt", Need::Administer, encrypt, |op| {
        op.id("encryptArchive").summary("Encrypt the new objects of all members in cold storage");
        op.details("This cannot be undone. It is refused while a member may run an earlier release.");
        op.body().json::<EncryptArchive>();
        op.response(200).json::<TierReport>().about("The cold storage status");
        op.errors(&[404, 409]);
    });
    api.post("/v1/archive/verify", Need::Operate, verify, |op| {
        op.id("verifyArchived").summary("Fetch a cold storage object and verify its signatures, links and roots");
        op.body().json::<VerifyObject>();
        op.response(200).json::<ObjectStatus>().about("The object matches its listing and signatures");
        op.errors(&[404, 409, 502]);
    });
}

async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let wanted = params.read::<bool>("objects")?.unwrap_or(false);
    params.finish(&["objects"])?;
    let cold_storage = cold_storage_of(&app)?;
    let list = if wanted { cold_storage.objects() } else { Vec::new() };
    Ok(reply::json(StatusCode::OK, &TierReport { status: cold_storage.status(), list }))
}

async fn encrypt(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("archive.encrypt", &request);
    let order: EncryptArchive = json_body::read(&app, request).await?;
    let cold_storage = cold_storage_of(&app)?;
    let public = order.recovery_key.clone();
    let outcome = cold_storage.encrypt(order).await;
    // A refused text may be the secret half, sent by mistake.
    let act = if outcome.is_ok() { act.with("archive.recovery", public) } else { act };
    act.end(&app, outcome.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &TierReport { status: cold_storage.status(), list: Vec::new() }))
}

async fn verify(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let order: VerifyObject = json_body::read(&app, request).await?;
    let verified = cold_storage_of(&app)?.verify(order.object).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &verified))
}

fn cold_storage_of(app: &App) -> Result<Arc<dyn ColdStorage>, Failure> {
    app.backend.cold_storage().ok_or_else(|| {
        Failure::Cluster(ClusterFailure {
            code: "no_archive".to_owned(),
            kind: FailureKind::NotFound,
            message: "this node has no cold storage".to_owned(),
            hint: "ask another node".to_owned(),
        })
    })
}
