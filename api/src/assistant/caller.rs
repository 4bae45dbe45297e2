//! The person or token on whose behalf tools run.
//!
//! Tools read through the handlers of the HTTP API, inside the process. They thus get the same checks of scope, and
//! cannot see more than the caller could request.

use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::http::header;
use axum::response::IntoResponse;
use futures::FutureExt;
use serde_json::Value;
use tower::ServiceExt;
use vigil_assistant::limits::TOOL_INPUT_BYTES_MAX;
use vigil_assistant::{PersonalData, Redactor, page};
use vigil_backend::{Access, Credentials, requester};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::middleware::fairness;
use crate::router;

static READER_ROUTES: LazyLock<Router<Arc<App>>> = LazyLock::new(router::for_readers);

/// A caller whom the guard has admitted as a reader.
#[derive(Clone)]
pub(super) struct Caller {
    pub(super) app: Arc<App>,
    access: Access,
    audit: AuditedAction,
    routes: Router,
}

impl Caller {
    pub(super) fn of(app: &Arc<App>, request: &Request) -> Caller {
        Caller {
            app: Arc::clone(app),
            access: access::of(request).clone(),
            // Errors may quote events, which must stay erasable.
            audit: AuditedAction::of("assistant", request).without_message(),
            routes: READER_ROUTES.clone().with_state(Arc::clone(app)),
        }
    }

    /// Starts an audit event in the caller's name.
    pub(super) fn action(&self, name: &'static str) -> AuditedAction {
        self.audit.clone().named(name)
    }

    /// Returns a redactor that knows the node's current scrubbing rules and credentials.
    pub(super) fn redactor(&self, personal_data: PersonalData) -> Redactor {
        let credentials = Credentials::of(&*self.app.backend);
        let sources = self.app.backend.ingest().sources();
        let pipelines = sources.all().map(|source| Arc::clone(&source.decoder_config.pipeline));
        Redactor::new(personal_data, pipelines, move |text| credentials.mask(text))
    }

    /// Answers a GET request as the caller. Empty parameters are left out.
    pub(super) async fn get(&self, path: &str, parameters: &[(&str, &str)]) -> Result<Value, Failure> {
        let request = Request::get(page(path, parameters))
            .header(header::ACCEPT, "application/json")
            .extension(Need::Read)
            .extension(self.access.clone())
            .body(Body::empty())
            .map_err(|error| Failure::Request(error.to_string()))?;
        let handler = self.routes.clone().oneshot(request).map(IntoResponse::into_response).boxed();
        let client = fairness::requester_of(Some(&self.access));
        let open = self.app.fairness.open_request(client, Need::Read)?;
        // A task of its own, because the handler that calls this may be taking turns already.
        let app = Arc::clone(&self.app);
        let (task, response) = async move { app.fairness.read(&open, handler).await }.remote_handle();
        tokio::spawn(requester::scope(client, task));
        let mut response = response.await?;
        if let Some(failure) = response.extensions_mut().remove::<Failure>() {
            return Err(failure);
        }
        let status = response.status();
        let too_large = |_| Failure::Query("the result is too large; ask for fewer rows or series".to_owned());
        let bytes = axum::body::to_bytes(response.into_body(), TOOL_INPUT_BYTES_MAX).await.map_err(too_large)?;
        let body: Value = serde_json::from_slice(&bytes).map_err(|error| Failure::Internal(error.to_string()))?;
        if status.is_success() {
            return Ok(body);
        }
        // Prometheus's API has its own form of errors.
        Err(Failure::Query(body["error"].as_str().unwrap_or(status.as_str()).to_owned()))
    }

    /// Gets `{collection}/{name}`.
    pub(super) async fn get_one(
        &self,
        collection: &str,
        name: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Value, Failure> {
        // With every byte encoded, a name such as `changes` cannot select a neighbouring route.
        let segment: String = name.bytes().map(percent_encoding::percent_encode_byte).collect();
        self.get(&format!("{collection}/{segment}"), parameters).await
    }
}
