//! Reads and writes the document of one schedule for a caller who may change it.

use std::sync::Arc;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use serde_json::Value;
use vigil_backend::{ClusterFailure, Collection, Credentials, DocumentBackend, DocumentDetails, DocumentEdit};
use vigil_documents::kinds::schedules::KIND;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::routes::documents::{Intent, open};

/// Returns the size above which the past is dropped from a schedule. The rest is room for overrides and merges.
pub(super) fn crowded_bytes() -> usize {
    KIND.bytes_max / 4 * 3
}

pub(super) struct Editor {
    pub(super) app: Arc<App>,
    pub(super) id: String,
    service: Arc<dyn DocumentBackend>,
    collection: Collection,
    audit: AuditedAction,
}

impl Editor {
    pub(super) fn new(app: Arc<App>, request: &Request, id: String, action: &'static str) -> Result<Editor, Failure> {
        let (service, collection) = open(&app, request, &KIND, Intent::Write)?;
        // A message may name people.
        let audit = AuditedAction::of(action, request).without_message();
        let audit = audit.with("document.kind", KIND.name).with("document.id", &id);
        Ok(Editor { app, id, service, collection, audit })
    }

    pub(super) async fn load(&self) -> Result<DocumentDetails, ClusterFailure> {
        self.service.get(self.collection, self.id.clone()).await
    }

    /// Saves the content unless there is a later version than `base`.
    pub(super) async fn save(&self, content: Value, base: Vec<String>) -> Result<(), Failure> {
        Credentials::of(&*self.app.backend).refuse(&format!("{} {content}", self.id))?;
        let edit = DocumentEdit { id: self.id.clone(), content, base: Some(base) };
        self.service.save(self.collection, vec![edit], false).await?;
        Ok(())
    }

    /// Writes the audit event, and answers.
    pub(super) async fn finish(&self, result: Result<impl Serialize, Failure>) -> Result<Response, Failure> {
        Ok(reply::json(StatusCode::OK, &self.audit.end(&self.app, result).await?))
    }
}
