//! Read-only tools, the MCP server that offers them, and the routes that put their results before a language model.

mod ask;
mod caller;
mod consultation;
pub(crate) mod mcp;
mod summary;
mod tools;

use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use vigil_assistant::{ModelError, RedactionError};
use vigil_backend::{AssistantStatus, FailureKind, ModelBackend, run_blocking};

use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::reply;
use crate::http::routes::Routes;

pub(crate) fn routes(api: &mut Routes) {
    mcp::routes(api);
    ask::routes(api);
    summary::routes(api);
    api.get("/v1/assistant", Need::Read, status, |op| {
        op.id("assistant").summary("Get the node's language model and its token budget");
        op.response(200).json::<AssistantStatus>().about("The model");
    });
}

/// `GET /v1/assistant`
async fn status(State(app): State<Arc<App>>) -> Result<Response, Failure> {
    let model = model(&app)?;
    let settings = model.settings();
    let status = AssistantStatus {
        provider: settings.provider.map(|provider| provider.name().to_owned()),
        model: settings.model_name().to_owned(),
        tokens_today: model.tokens_today(),
        tokens_per_day: settings.tokens_per_day,
        timeout_s: settings.timeout.as_secs(),
    };
    Ok(reply::json(StatusCode::OK, &status))
}

fn model(app: &App) -> Result<Arc<dyn ModelBackend>, ModelError> {
    app.backend.language_model().ok_or(ModelError::Disabled)
}

/// Runs slow work, such as redaction, off the async threads. If it panics, nothing is sent.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    let failed = |_| Failure::Internal("internal error; nothing was sent, see the node's log".to_owned());
    run_blocking(work).await.map_err(failed)
}

impl From<ModelError> for Failure {
    fn from(error: ModelError) -> Failure {
        let (kind, code) = match error {
            ModelError::Disabled => (FailureKind::Conflict, "model_disabled"),
            ModelError::Redaction(_) => (FailureKind::Incomplete, "redaction_failed"),
            ModelError::Budget { .. } => (FailureKind::Busy, "model_budget"),
            ModelError::Context => (FailureKind::TooLarge, "model_context"),
            ModelError::Timeout(_) => (FailureKind::Timeout, "model_timeout"),
            ModelError::Stopping => (FailureKind::Unavailable, "stopping"),
            ModelError::Truncated | ModelError::Declined | ModelError::Malformed => {
                (FailureKind::Upstream, UNUSABLE_ANSWER)
            }
            _ => (FailureKind::Upstream, "model_failed"),
        };
        refusal(kind, code, &error.to_string(), error.hint())
    }
}

/// The error code for a model that works, but whose answer to this request is of no use.
const UNUSABLE_ANSWER: &str = "model_answer";

impl From<RedactionError> for Failure {
    fn from(error: RedactionError) -> Failure {
        ModelError::from(error).into()
    }
}
