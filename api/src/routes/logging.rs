//! `/v1/logging`: reads and changes the levels of the node's diagnostic log, and returns its recent lines.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{Credentials, FailureKind, LogLevelRequest, LogLevels, LogLines, LogModule, Logging, run_blocking};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::{Operation, json_text};

/// How long a level lasts unless the request says otherwise. A forgotten `debug` must not fill a disk.
const USUAL_SECONDS: u64 = 15 * 60;
/// The longest time that a request may name.
const SECONDS_MAX: u64 = 30 * 24 * 60 * 60;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/logging", Need::Operate, levels, |op| {
        op.id("logLevels").summary("Get the levels of this node's diagnostic log");
        op.with(levels_response);
    });
    api.put("/v1/logging", Need::Administer, set_level, |op| {
        op.id("setLogLevel").summary("Set a log level on this node, by default for 15 minutes");
        op.body()
            .json::<LogLevelRequest>()
            .example(json_text!({ "level": "debug", "modules": ["replication"], "for_s": 900 }));
        op.with(levels_response);
        op.errors(&[400]);
    });
    api.delete("/v1/logging", Need::Administer, reset_levels, |op| {
        op.id("resetLogLevels").summary("Return to the log levels with which this node started");
        op.response(200)
            .json::<LogLevels>()
            .about("The levels in force")
            .example(json_text!({ "default": "warn", "overrides": [] }));
    });
    api.get("/v1/logging/lines", Need::Administer, recent_lines, |op| {
        op.id("logLines").summary("Get the most recent lines of this node's diagnostic log");
        op.response(200).json::<LogLines>().about("The lines, without secrets and the text of queries").example(
            json_text!({
                "lines": ["2026-03-01T12:00:00.000000Z  INFO vigil_runtime::ingest::inputs: reloaded the settings"],
                "dropped": 0
            }),
        );
    });
}

fn levels_response(op: &mut Operation) {
    op.response(200).json::<LogLevels>().about("The levels in force").example(json_text!({
        "default": "warn",
        "overrides": [{ "module": "replication", "level": "debug", "until": "2026-03-01T12:15:00Z" }]
    }));
}

/// `GET /v1/logging`
async fn levels(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &logging(&app)?.levels()))
}

/// `PUT /v1/logging`
async fn set_level(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let action = AuditedAction::of("logging.set", &request);
    let wanted: LogLevelRequest = json_body::read(&app, request).await?;
    let duration = duration(&wanted)?;
    let mut modules = if wanted.modules.is_empty() { vec![LogModule::All] } else { wanted.modules };
    modules.sort();
    modules.dedup();

    let logging = logging(&app)?;
    logging.set_level(&modules, wanted.level, duration);

    let names: Vec<&str> = modules.iter().map(|module| module.name()).collect();
    let action = action.with("logging.level", wanted.level.name()).with("logging.modules", names.join(",")).with(
        "logging.for",
        duration.map_or("until restart".to_owned(), |duration| format!("{}s", duration.as_secs())),
    );
    let levels = action.end(&app, Ok(logging.levels())).await?;
    Ok(reply::json(StatusCode::OK, &levels))
}

/// `DELETE /v1/logging`
async fn reset_levels(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let action = AuditedAction::of("logging.reset", &request);
    let logging = logging(&app)?;
    logging.reset_levels();
    let levels = action.end(&app, Ok(logging.levels())).await?;
    Ok(reply::json(StatusCode::OK, &levels))
}

/// `GET /v1/logging/lines`
async fn recent_lines(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let mut recent = logging(&app)?.recent_lines();
    let credentials = Credentials::of(&*app.backend);
    // Scrubbing megabytes of text would hold up other requests.
    let masked = run_blocking(move || {
        for line in &mut recent.lines {
            *line = credentials.mask(line);
        }
        recent
    });
    Ok(reply::json(StatusCode::OK, &masked.await?))
}

fn logging(app: &App) -> Result<&dyn Logging, Failure> {
    let missing = || refusal(FailureKind::NotFound, "no_logging", "this process has not set up its log", "");
    app.options.logging.as_deref().ok_or_else(missing)
}

/// Returns how long the level lasts, or `None` if it lasts until the node restarts.
fn duration(wanted: &LogLevelRequest) -> Result<Option<Duration>, Failure> {
    if wanted.until_restart {
        return match wanted.for_s {
            Some(_) => Err(Failure::Request("`for_s` and `until_restart` exclude each other".to_owned())),
            None => Ok(None),
        };
    }
    let seconds = wanted.for_s.unwrap_or(USUAL_SECONDS);
    if !(1..=SECONDS_MAX).contains(&seconds) {
        return Err(Failure::Request(format!("`for_s` must be between 1 second and 30 days ({SECONDS_MAX})")));
    }
    Ok(Some(Duration::from_secs(seconds)))
}
