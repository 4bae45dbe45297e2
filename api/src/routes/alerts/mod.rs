//! `/v1/incidents`, `/v1/silences`, `/v1/receivers`: lists and manages incidents, silences and notification receivers.

mod callbacks;
mod changes;
mod escalation;
pub(crate) mod incidents;
pub(crate) mod receivers;
pub(crate) mod risks;
pub(crate) mod silences;

use std::sync::Arc;

use axum::extract::Request;
use vigil_backend::{Access, AlertBackend, ClusterFailure, FailureKind};
use vigil_index::limits::ANSWER_ROWS_MAX;

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{delete, get, post};
use crate::router::{READ, Route};

/// Default number of items in a list.
pub(super) const LIMIT: usize = 100;

pub(super) fn check_limit(limit: usize) -> Result<(), Failure> {
    let is_good = (1..=ANSWER_ROWS_MAX).contains(&limit);
    is_good.then_some(()).ok_or_else(|| Failure::parameter("limit", format!("must be 1 to {ANSWER_ROWS_MAX}")))
}

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/incidents", READ, get(incidents::list)),
        ("/v1/incidents/changes", READ, get(changes::follow)),
        (
            "/v1/incidents/{id}",
            &[("get", Need::Read), ("post", Need::Operate)],
            get(incidents::show).post(incidents::decide),
        ),
        ("/v1/silences", &[("get", Need::Read), ("post", Need::Operate)], get(silences::list).post(silences::create)),
        ("/v1/silences/{id}", &[("delete", Need::Operate)], delete(silences::expire)),
        ("/v1/oncall/preview", &[("post", Need::Read)], post(escalation::preview)),
        // The signature in the link is the credential.
        (
            "/ack/{link}",
            &[("get", Need::Nothing), ("post", Need::Nothing)],
            get(escalation::show).post(escalation::acknowledge),
        ),
        ("/v1/risks", READ, get(risks::list)),
        ("/v1/callbacks/twilio", &[("post", Need::Nothing)], post(callbacks::twilio)),
        ("/v1/callbacks/pagerduty", &[("post", Need::Nothing)], post(callbacks::pagerduty)),
        ("/v1/receivers", READ, get(receivers::list)),
        (
            "/v1/receivers/test",
            &[("get", Need::Read), ("post", Need::Operate)],
            get(receivers::test).post(receivers::send),
        ),
    ]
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
