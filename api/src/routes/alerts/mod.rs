//! `/v1/incidents`, `/v1/silences`, `/v1/receivers`: lists and manages incidents, silences and notification receivers.

mod callbacks;
mod changes;
mod escalation;
mod incidents;
pub(crate) mod receivers;
mod risks;
mod silences;

use std::sync::Arc;

use axum::extract::Request;
use vigil_backend::{Access, AlertBackend, ClusterFailure, FailureKind};
use vigil_index::limits::ANSWER_ROWS_MAX;

use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::routes::Routes;

/// Default number of items in a list.
pub(super) const LIMIT: usize = 100;

pub(super) fn check_limit(limit: usize) -> Result<(), Failure> {
    let is_good = (1..=ANSWER_ROWS_MAX).contains(&limit);
    is_good.then_some(()).ok_or_else(|| Failure::parameter("limit", format!("must be 1 to {ANSWER_ROWS_MAX}")))
}

pub(super) fn routes(api: &mut Routes) {
    incidents::routes(api);
    changes::routes(api);
    silences::routes(api);
    escalation::routes(api);
    risks::routes(api);
    callbacks::routes(api);
    receivers::routes(api);
}

/// Returns the error for a node that does not run alerts.
pub(crate) fn not_running() -> ClusterFailure {
    ClusterFailure {
        code: "no_alerts".to_owned(),
        kind: FailureKind::Unavailable,
        message: "alerts are not running on this node".to_owned(),
        hint: "ask another node of the cluster".to_owned(),
    }
}

/// Returns the node's alerting interface if the caller may use it. Incident labels are event values from any source, so
/// callers with a limited scope see no incidents.
pub(crate) fn open(app: &App, request: &Request) -> Result<Arc<dyn AlertBackend>, Failure> {
    access::sees_all(access::of(request))?;
    app.backend.alerts().ok_or_else(|| Failure::Cluster(not_running()))
}

/// Returns the actor for the incident history: the token and the name that its bearer gives. On a node without tokens
/// any local user has full access, so the given name is taken as is.
pub(crate) fn person(access: &Access, named: Option<&str>) -> String {
    let named = named.map(str::trim).filter(|name| !name.is_empty() && *name != access.name);
    match named {
        // Users are recorded by id only, which may be stored permanently.
        _ if access.session.is_some() => access.name.clone(),
        Some(name) if access.token.is_none() => name.to_owned(),
        Some(name) => format!("{name} ({})", access.name),
        None => access.name.clone(),
    }
}
