//! Saves, imports, activates, rolls back and deletes documents, and audits each change.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;
use vigil_backend::{
    Access, Collection, Credentials, DocumentBackend, DocumentDetails, DocumentEdit, DocumentImportRequest,
    DocumentSaveRequest, DocumentSwitch, DocumentVersionRequest, DocumentsSaved, FailureKind, run_blocking,
};
use vigil_documents::kinds::{rules, schedules};
use vigil_documents::{Entry, Problem, Storage};

use super::{Intent, document_response, kind_named, kind_parameter, need_of, open};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::auth::{access, session};
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::paging;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/documents/{kind}", Need::Read, import, |op| {
        op.id("importDocuments").summary("Import documents; all or none");
        op.with(kind_parameter);
        op.body()
            .json::<DocumentImportRequest>()
            .example(json_text!({ "text": "id: errors\ncontent: {title: Errors}\n", "activate": false }));
        op.response(200)
            .json::<DocumentsSaved>()
            .about("The saved versions")
            .example(json_text!({ "saved": [{ "id": "errors", "version": "9f86d081", "changed": true }] }));
        op.default_error();
    });
    api.put("/v1/documents/{kind}/{id}", Need::Read, save, |op| {
        op.id("saveDocument").summary("Save a document");
        op.with(kind_parameter);
        op.path("id").about("Document id");
        op.body()
            .json::<DocumentSaveRequest>()
            .example(json_text!({ "text": "title: Errors\n", "base": ["9f86d081"], "activate": false }));
        op.response(200)
            .json::<DocumentsSaved>()
            .about("The saved version")
            .example(json_text!({ "saved": [{ "id": "errors", "version": "9f86d081", "changed": true }] }));
        op.default_error();
    });
    api.delete("/v1/documents/{kind}/{id}", Need::Read, delete, |op| {
        op.id("deleteDocument").summary("Delete a document");
        op.with(kind_parameter);
        op.path("id").about("Document id");
        op.query("base").about("A latest version that the caller has seen; repeatable");
        op.with(document_response);
        op.default_error();
    });
    api.post("/v1/documents/{kind}/{id}/activate", Need::Read, activate, |op| {
        op.id("activateDocument").summary("Put a version in force");
        op.with(kind_parameter);
        op.path("id").about("Document id");
        op.body().json::<DocumentVersionRequest>().example(json_text!({ "version": "9f86d081" }));
        op.with(document_response);
        op.default_error();
    });
    api.post("/v1/documents/{kind}/{id}/deactivate", Need::Read, deactivate, |op| {
        op.id("deactivateDocument").summary("Leave no version in force");
        op.with(kind_parameter);
        op.path("id").about("Document id");
        op.with(document_response);
        op.default_error();
    });
    api.post("/v1/documents/{kind}/{id}/rollback", Need::Read, roll_back, |op| {
        op.id("rollBackDocument").summary("Save an earlier version again");
        op.with(kind_parameter);
        op.path("id").about("Document id");
        op.body().json::<DocumentVersionRequest>().example(json_text!({ "version": "9f86d081" }));
        op.with(document_response);
        op.default_error();
    });
}

/// A permitted request to change documents.
struct Change {
    app: Arc<App>,
    service: Arc<dyn DocumentBackend>,
    collection: Collection,
    caller: Access,
    /// `None` for personal documents, whose ids and errors are not for the readers of the audit log.
    audit: Option<AuditedAction>,
}

impl Change {
    /// Checks the caller's rights. It takes the request and returns it, because a reference cannot cross an `await`.
    async fn begin(
        app: Arc<App>,
        request: Request,
        kind: &str,
        action: &'static str,
    ) -> Result<(Change, Request), Failure> {
        let kind = kind_named(kind)?;
        let audit = AuditedAction::of(action, &request).with("document.kind", kind.name);
        let audit = match kind.storage {
            Storage::ControlLog => Some(audit),
            Storage::Erasable => Some(audit.without_message()),
            Storage::Personal => None,
        };
        let caller = session::access_for(&*app.backend, access::of(&request), need_of(kind.writers));
        match (open(&app, &request, kind, Intent::Write), audit) {
            (Ok((service, collection)), audit) => Ok((Change { app, service, collection, caller, audit }, request)),
            (Err(failure), Some(audit)) => audit.end(&app, Err(failure)).await,
            (Err(failure), None) => Err(failure),
        }
    }

    async fn record<T>(&self, id: &str, activate: bool, result: Result<T, Failure>) -> Result<T, Failure> {
        let Some(audit) = self.audit.clone() else { return result };
        let audit = audit.with("document.id", id).with("document.activate", if activate { "true" } else { "" });
        audit.end(&self.app, result).await
    }

    async fn save(&self, edits: Vec<DocumentEdit>, activate: bool) -> Result<Response, Failure> {
        let credentials = Credentials::of(&*self.app.backend);
        edits.iter().try_for_each(|edit| credentials.refuse(&format!("{} {}", edit.id, edit.content)))?;
        if self.collection.kind.name == rules::KIND.name {
            let texts = edits.iter().filter_map(|edit| edit.content.as_str()).collect();
            access::may_store_rules(&self.caller, texts).await?;
        }
        let first = edits.first().map(|edit| edit.id.clone()).unwrap_or_default();
        let mut losses = self.losses(&edits).await;
        let mut saved = match self.service.save(self.collection, edits, activate).await {
            Ok(saved) => saved,
            Err(failure) => return self.record(&first, activate, Err(failure.into())).await,
        };
        for document in &mut saved {
            document.warnings.extend(losses.remove(&document.id));
        }
        let touched = saved.iter().filter(|document| activate || document.changed);
        for ids in crate::audit::joined(touched.map(|document| document.id.as_str())) {
            self.record(&ids, activate, Ok(())).await?;
        }
        Ok(reply::json(StatusCode::OK, &DocumentsSaved { saved }))
    }

    /// Returns, by id, a warning of the overrides that an edit drops although its author may never have seen them.
    async fn losses(&self, edits: &[DocumentEdit]) -> BTreeMap<String, String> {
        let mut losses = BTreeMap::new();
        if self.collection.kind.name != schedules::KIND.name {
            return losses;
        }
        for edit in edits {
            if edit.base.is_none()
                && let Ok(stored) = self.service.get(self.collection, edit.id.clone()).await
                && let Some(warning) = schedules::lost_overrides(&stored.content, &edit.content, self.app.backend.now())
            {
                losses.insert(edit.id.clone(), warning);
            }
        }
        losses
    }

    async fn switch(mut self, id: String, switch: DocumentSwitch) -> Result<Response, Failure> {
        if let DocumentSwitch::Activate(Some(version)) | DocumentSwitch::RollBack(version) = &switch {
            self.audit = self.audit.map(|audit| audit.with("document.version", version));
        }
        if self.collection.kind.name == rules::KIND.name
            && matches!(switch, DocumentSwitch::Activate(_) | DocumentSwitch::RollBack(_))
            && let Err(failure) = access::may_enable_rule(&self.app, &self.caller, &id).await
        {
            return self.record(&id, false, Err(failure)).await;
        }
        let switching = async { self.service.switch(self.collection, id.clone(), switch).await };
        let (switched, mut warnings) = paging::with_warnings(&self.app, switching).await;
        // They name documents and people.
        warnings.retain(|_| !self.caller.is_scoped());
        let switched = switched.map(|details| DocumentDetails { warnings, ..details });
        Ok(reply::json(StatusCode::OK, &self.record(&id, false, switched.map_err(Failure::Cluster)).await?))
    }

    fn unreadable(&self, text: &str, problem: &Problem) -> Failure {
        let message = format!("{}: {problem}", problem.place(text));
        refusal(FailureKind::Invalid, &self.collection.kind.code("bad"), &message, "nothing was saved")
    }
}

/// `PUT /v1/documents/{kind}/{id}`
async fn save(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (change, request) = Change::begin(app, request, &kind, "document.save").await?;
    let DocumentSaveRequest { text, base, activate } =
        json_body::read_within(&change.app, request, RULES_REQUEST_BYTES_MAX).await?;
    let content = change.collection.kind.parse(&text).map_err(|problem| change.unreadable(&text, &problem))?;
    change.save(vec![DocumentEdit { id, content, base }], activate).await
}

/// `POST /v1/documents/{kind}`
async fn import(State(app): State<Arc<App>>, Path(kind): Path<String>, request: Request) -> Result<Response, Failure> {
    let (change, request) = Change::begin(app, request, &kind, "document.import").await?;
    let DocumentImportRequest { text, activate, mut bases } =
        json_body::read_within(&change.app, request, RULES_REQUEST_BYTES_MAX).await?;
    let turns = change.app.fairness.checks.clone();
    let work = async move {
        let (entries, text) = run_blocking(move || (Entry::read_all(&text), text)).await?;
        let entries = entries.map_err(|problem| change.unreadable(&text, &problem))?;
        let edits = entries
            .into_iter()
            .map(|Entry { id, content }| DocumentEdit { base: bases.remove(&id), id, content })
            .collect();
        change.save(edits, activate).await
    };
    turns.run(work).await?
}

/// `DELETE /v1/documents/{kind}/{id}`
async fn delete(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (change, request) = Change::begin(app, request, &kind, "document.delete").await?;
    let mut params = Params::of_uri(request.uri());
    let base = Some(params.take_all("base")).filter(|base| !base.is_empty());
    params.finish(&["base"])?;
    change.switch(id, DocumentSwitch::Delete { base }).await
}

/// `POST /v1/documents/{kind}/{id}/activate`
async fn activate(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (change, request) = Change::begin(app, request, &kind, "document.activate").await?;
    let DocumentVersionRequest { version } = json_body::read(&change.app, request).await?;
    change.switch(id, DocumentSwitch::Activate(version)).await
}

/// `POST /v1/documents/{kind}/{id}/deactivate`
async fn deactivate(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (change, _) = Change::begin(app, request, &kind, "document.deactivate").await?;
    change.switch(id, DocumentSwitch::Deactivate).await
}

/// `POST /v1/documents/{kind}/{id}/rollback`
async fn roll_back(
    State(app): State<Arc<App>>,
    Path((kind, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let (change, request) = Change::begin(app, request, &kind, "document.rollback").await?;
    let DocumentVersionRequest { version } = json_body::read(&change.app, request).await?;
    let missing = || refusal(FailureKind::Invalid, "no_version", "`version` is missing", "the history lists them");
    change.switch(id, DocumentSwitch::RollBack(version.ok_or_else(missing)?)).await
}
