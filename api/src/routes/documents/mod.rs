//! `/v1/documents`: one family of routes for every kind of document. The kind decides who may call them.

mod change;
mod inspect;
pub(crate) mod mentions;

use std::sync::Arc;

use axum::extract::Request;
use vigil_backend::{Collection, DocumentBackend, DocumentDetails, FailureKind, restricted_member};
use vigil_crdt::control::Role;
use vigil_documents::{Kind, Storage, kinds};

use crate::app::App;
use crate::auth::need::Need;
use crate::auth::{access, session};
use crate::http::failure::{Failure, refusal};
use crate::http::routes::Routes;
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    inspect::routes(api);
    change::routes(api);
}

fn kind_parameter(op: &mut Operation) {
    op.details("The kind decides which role is needed.");
    op.path("kind").about("A name from `/v1/documents`");
}

fn document_response(op: &mut Operation) {
    op.response(200).json::<DocumentDetails>().about("The document").example(json_text!({
        "id": "errors", "title": "Errors", "state": "saved", "base": ["9f86d081"], "active_version": null,
        "conflicts": [], "edited": "2026-01-31T12:00:00Z", "by": "site-a", "content": { "title": "Errors" },
        "text": "title: Errors\n", "alternatives": []
    }));
}

/// What a request does with documents.
#[derive(Clone, Copy)]
pub(crate) enum Intent {
    Read,
    /// Reads the current version to run its queries. These keep to the caller's scope, so any scope will do.
    Display,
    Write,
}

/// Returns the service and the caller's documents of a kind, if the caller may use them like this.
pub(crate) fn open(
    app: &App,
    request: &Request,
    kind: &'static Kind,
    intent: Intent,
) -> Result<(Arc<dyn DocumentBackend>, Collection), Failure> {
    let (role, verb) = match intent {
        Intent::Read | Intent::Display => (kind.readers, "reading"),
        Intent::Write => (kind.writers, "changing"),
    };
    let caller = &session::access_for(&*app.backend, access::of(request), need_of(role));
    if !need_of(role).admits(caller) {
        let message = format!("{verb} {} requires the {} role", kind.name, role.name());
        return Err(refusal(FailureKind::Forbidden, "role_needed", &message, "use another token or account"));
    }
    if app.backend.membership().is_restricted() {
        if !kinds::reaches_restricted_members(kind) {
            return Err(restricted_member(&format!("has no {}", kind.name)).into());
        }
        if matches!(intent, Intent::Write) {
            return Err(restricted_member(&format!("cannot change {}", kind.name)).into());
        }
    }
    let owner = match (kind.storage, &caller.session) {
        (Storage::ControlLog, _) if matches!(intent, Intent::Display) => None,
        (Storage::ControlLog | Storage::Erasable, _) if role == Role::Reader => {
            access::unscoped(caller).map(|()| None)?
        }
        (Storage::ControlLog | Storage::Erasable, _) => access::unlimited(caller).map(|()| None)?,
        (Storage::Personal, Some(session)) => Some(session.person),
        (Storage::Personal, None) => {
            let message = format!("{} belong to a user, and this request is not from one", kind.name);
            return Err(refusal(FailureKind::Forbidden, "no_user", &message, "sign in, as with: vigil login"));
        }
    };
    let absent = || refusal(FailureKind::NotFound, "no_documents", "this node stores no documents", "");
    Ok((app.backend.documents().ok_or_else(absent)?, Collection { kind, owner }))
}

fn need_of(role: Role) -> Need {
    match role {
        Role::Reader => Need::Read,
        Role::Writer => Need::Write,
        Role::Operator => Need::Operate,
        Role::Admin => Need::Administer,
    }
}

fn kind_named(name: &str) -> Result<&'static Kind, Failure> {
    kinds::named(name).ok_or_else(|| {
        let names: Vec<&str> = kinds::ALL.iter().map(|kind| kind.name).collect();
        let hint = format!("the kinds are: {}", names.join(", "));
        refusal(FailureKind::NotFound, "unknown_kind", "there is no such kind of document", &hint)
    })
}
