//! Derives the access of a signed-in user from a session.

use vigil_accounts::{Grant, Mark, PersonId, Session};
use vigil_backend::{Access, Backend, FailureKind};
use vigil_crdt::control::Role;
use vigil_model::ClassSet;

use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};

/// Prefix that marks a person where a token's name would appear. Token names cannot contain a colon.
pub(crate) const USER_PREFIX: &str = "user:";

/// Returns the caller name that is stored for a person's actions.
pub(crate) fn caller_name(person: PersonId) -> String {
    format!("{USER_PREFIX}{person}")
}

/// Returns a session's access on a route that requires `need`. Only roles that satisfy it count, so the scope of one
/// role never widens another.
pub(crate) fn access(backend: &dyn Backend, text: &str, need: Need) -> Result<Access, Failure> {
    let ended = || {
        refusal(
            FailureKind::Unauthenticated,
            "session_ended",
            "the session has expired or was ended",
            "sign in again: vigil login",
        )
    };
    let store = backend.accounts().ok_or_else(ended)?;
    let is_open = |session: &Session| !store.is_set(&Mark::signed_out(session.person, session.id));
    let session = store.verify(text).filter(is_open).ok_or_else(ended)?;
    let directory = store.directory();
    let person = directory.holder(&session).ok_or_else(ended)?;
    let access = access_by(backend, person.id, directory.grants(person, &session.groups), need);
    Ok(Access { session: Some(session), ..access })
}

/// Returns the caller's access for something that needs more than its route. Without this, a user would act with the
/// highest of their roles and the widest of their scopes.
pub(crate) fn access_for(backend: &dyn Backend, caller: &Access, need: Need) -> Access {
    let Some((session, store)) = caller.session.as_ref().zip(backend.accounts()) else { return caller.clone() };
    let directory = store.directory();
    let grants = directory.holder(session).map(|person| directory.grants(person, &session.groups));
    let Access { role, scope, .. } = access_by(backend, session.person, grants.unwrap_or_default(), need);
    Access { role, scope, ..caller.clone() }
}

/// Returns the access that a user's grants give on a route that requires `need`.
pub(crate) fn access_by(backend: &dyn Backend, person: PersonId, mut grants: Vec<&Grant>, need: Need) -> Access {
    grants.retain(|grant| need.is_met_by(grant.role));
    let nothing = Grant { role: Role::Reader, classes: ClassSet::NONE, filter: String::new() };
    let grant = Grant::union(&grants).unwrap_or(nothing);
    let mut scope = grant.scope();
    // A grant does not say which release made it, so it is as old as its cluster. It never limits writing.
    if backend.token_store().withholds_audit_log() {
        scope.writable = Some(ClassSet::ALL);
    }
    Access { token: None, name: caller_name(person), role: grant.role, scope, session: None }
}
