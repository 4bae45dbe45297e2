//! `/v1/actions`: plans, requests, approves and reverts response actions, and stops all of them.
//!
//! A request or decision that is accepted is an audit event by itself, so only the refused ones are audited here.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_actions::Approval;
use vigil_actions::limits::{BATCH_MAX, NAME_BYTES_MAX};
use vigil_backend::{
    Access, ActionBackend, ActionCaller, ActionDecision, ActionFilter, ActionList, ActionOrder, ActionPreview,
    ActionRequest, ActionState, ActionStop, ActionView, ClusterFailure, Credentials, FailureKind, IncidentStory,
    Requester, fail,
};

use super::accounts::with_names;
use super::alerts::{self, LIMIT, check_limit};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, public_url};
use crate::schemas::json_text;

const BATCH_BYTES_MAX: usize = 4 << 20;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/actions", Need::Read, list, |op| {
        op.id("actions").summary("List the response actions of all members");
        op.query("state").of::<Vec<ActionState>>().about("Only actions in these states");
        op.query("incident").of::<Vec<String>>().about("Only actions for the incidents with these full ids");
        op.query("limit").integer().min(1).max(10_000).about("Maximum number of results; defaults to 100");
        op.response(200).json::<ActionList>().about("The newest first");
        op.errors(&[400, 503]);
    });
    api.post("/v1/actions", Need::Operate, queue, |op| {
        op.id("requestActions").summary("Request actions");
        op.required_body()
            .json::<ActionRequests>()
            .example(json_text!({ "actions": [{ "verb": "block", "target": "203.0.113.9", "duration": "1h" }] }));
        op.response(200).json::<QueuedActions>().about("The actions are queued. Their nodes plan and start them later");
        op.errors(&[400, 404, 409, 429, 503]);
    });
    api.post("/v1/actions/plan", Need::Operate, plan, |op| {
        op.id("planAction").summary("Show the effect and risk of an action, and change nothing");
        op.required_body()
            .json::<ActionRequest>()
            .example(json_text!({ "verb": "block", "target": "203.0.113.9", "duration": "1h" }));
        op.response(200).json::<ActionPreview>().about("The plan");
        op.errors(&[400, 404, 409, 502, 503]);
    });
    api.post("/v1/actions/stop", Need::Operate, stop, |op| {
        op.id("stopActions").summary("Cancel all waiting actions and refuse new ones, on every member");
        op.response(200)
            .json::<ActionStop>()
            .about("The members that have confirmed the stop within 20 seconds, and the others");
        op.errors(&[503]);
    });
    api.post("/v1/actions/resume", Need::Administer, resume, |op| {
        op.id("resumeActions").summary("Allow actions again");
        op.response(200).json::<ActionStop>().about("Every stop that this node knew of has ended");
        op.errors(&[503]);
    });
    api.get("/v1/actions/{id}", Need::Read, show, |op| {
        op.id("action").summary("Get an action with its plan and history");
        op.path("id").about("The id of the action, or a prefix of it");
        op.response(200).json::<ActionView>().about("The action");
        op.errors(&[404, 409, 503]);
    });
    api.post("/v1/actions/{id}", Need::Operate, decide, |op| {
        op.id("decideAction").summary("Approve, deny or revert an action");
        op.path("id").about("The id of the action, or a prefix of it");
        op.required_body()
            .json::<ActionDecisionRequest>()
            .example(json_text!({ "decision": "revert", "reason": "a customer" }));
        op.response(200)
            .json::<ActionView>()
            .about("The decision is recorded. While `unanswered` is true, it has not taken effect");
        op.errors(&[400, 404, 409, 503]);
    });
}

/// Request of `POST /v1/actions`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ActionRequests {
    /// 1 to 1,000 actions.
    actions: Vec<ActionRequest>,
}

/// Response of `POST /v1/actions`.
#[derive(Serialize, JsonSchema)]
struct QueuedActions {
    /// In the order of the request.
    actions: Vec<ActionView>,
}

/// Request of `POST /v1/actions/{id}`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ActionDecisionRequest {
    decision: ActionDecisionKind,
    /// Required for `approve`.
    signature: Option<Approval>,
    /// Why the action is denied or reverted.
    #[serde(default)]
    reason: String,
    /// The name of the person, unless a user is signed in.
    by: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum ActionDecisionKind {
    Approve,
    Deny,
    Revert,
}

/// A request of a caller who may see actions.
struct Visit {
    app: Arc<App>,
    actions: Arc<dyn ActionBackend>,
    access: Access,
    address: Option<std::net::IpAddr>,
}

impl Visit {
    /// Actions are audit events about values from any log, so a caller with a limited scope sees none.
    fn open(app: &Arc<App>, request: &Request) -> Result<Visit, Failure> {
        let access = access::of(request).clone();
        access::unscoped(&access)?;
        access::sees_all_of(&access, &[vigil_model::Class::Audit])?;
        let absent = || fail(FailureKind::NotFound, "no_actions", "this node has no actions", "ask another member");
        let actions = app.backend.actions().ok_or_else(absent)?;
        Ok(Visit { app: app.clone(), actions, access, address: public_url::client(request) })
    }

    fn caller(&self, named: Option<&str>) -> Result<ActionCaller, Failure> {
        if named.is_some_and(|name| name.len() > NAME_BYTES_MAX || name.contains(':')) {
            return Err(Failure::Request(format!("`by` has at most {NAME_BYTES_MAX} bytes, and no colon")));
        }
        let actor = alerts::person(&self.access, named);
        // Whoever has credentials cannot leave out their name, or requesters could approve their own actions.
        let name = match &self.access.session {
            Some(session) => {
                let directory = self.app.accounts()?.directory();
                let profile = directory.person(&session.person).and_then(|person| person.profile.as_ref());
                profile.map_or_else(|| actor.clone(), |profile| profile.name.clone())
            }
            None => actor.clone(),
        };
        Ok(ActionCaller { actor, name, address: self.address })
    }

    fn order(&self, request: ActionRequest) -> Result<ActionOrder, Failure> {
        Ok(ActionOrder { by: Requester::Person(self.caller(request.by.as_deref())?), request, key: None })
    }

    async fn audit_refusal<T>(&self, act: AuditedAction, result: Result<T, ClusterFailure>) -> Result<T, Failure> {
        match result {
            Ok(answer) => Ok(answer),
            Err(failure) => act.end(&self.app, Err(failure.into())).await,
        }
    }
}

/// `GET /v1/actions`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let filter = ActionFilter {
        states: params.take_all("state").iter().map(|name| name.as_str().into()).collect(),
        incidents: params.take_all("incident"),
        limit: params.read("limit")?.unwrap_or(LIMIT),
    };
    params.finish(&["state", "incident", "limit"])?;
    if let Some(state) = filter.states.iter().find(|state| matches!(state, ActionState::Other(_))) {
        return Err(Failure::parameter("state", format!("`{state}` is not one of {}", ActionState::NAMES.join(", "))));
    }
    check_limit(filter.limit)?;
    visit.actions.loaded().await?;
    Ok(with_names(&app, &visit.actions.actions(&filter)))
}

/// `GET /v1/actions/{id}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    visit.actions.loaded().await?;
    Ok(with_names(&app, &visit.actions.action(&id)?))
}

/// `POST /v1/actions/plan`
async fn plan(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    let order = visit.order(json_body::read(&app, request).await?)?;
    Ok(with_names(&app, &visit.actions.plan(order).await?))
}

/// `POST /v1/actions`
async fn queue(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    let act = AuditedAction::of("action.request", &request);
    let bytes = json_body::collect(&app, request, BATCH_BYTES_MAX).await?;
    Credentials::of(&*app.backend).refuse(&String::from_utf8_lossy(&bytes))?;
    let ActionRequests { mut actions } = json_body::object(&bytes)?;
    if !(1..=BATCH_MAX).contains(&actions.len()) {
        return Err(Failure::Request(format!("`actions` must have 1 to {BATCH_MAX} entries")));
    }
    complete_incident_ids(&app, &mut actions).await?;
    let orders = actions.into_iter().map(|action| visit.order(action)).collect::<Result<_, _>>()?;
    let queued = visit.actions.request_all(orders).await;
    Ok(with_names(&app, &QueuedActions { actions: visit.audit_refusal(act, queued).await? }))
}

/// People give prefixes of ids.
async fn complete_incident_ids(app: &App, actions: &mut [ActionRequest]) -> Result<(), Failure> {
    let mut ids = BTreeMap::from([(String::new(), String::new())]);
    for action in actions {
        if !ids.contains_key(&action.incident) {
            let alerts = app.backend.alerts().ok_or_else(alerts::not_running)?;
            let story = alerts.incident(action.incident.clone()).await?;
            ids.insert(action.incident.clone(), story.incident.id);
        }
        action.incident = ids[&action.incident].clone();
    }
    Ok(())
}

/// `POST /v1/actions/{id}`
async fn decide(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    let act = AuditedAction::of("action.approve", &request).with("action.id", &id);
    let wanted: ActionDecisionRequest = json_body::read(&app, request).await?;
    let (act, decision) = match (wanted.decision, wanted.signature) {
        (ActionDecisionKind::Approve, Some(signature)) => (act, ActionDecision::Approve(signature)),
        (ActionDecisionKind::Deny, None) => (act.named("action.deny"), ActionDecision::Deny(wanted.reason)),
        (ActionDecisionKind::Revert, None) => (act.named("action.revert"), ActionDecision::Revert(wanted.reason)),
        _ => return Err(Failure::Request("`approve` needs a `signature`, and no other decision has one".to_owned())),
    };
    let caller = visit.caller(wanted.by.as_deref())?;
    let decided = visit.actions.decide(id, decision, caller).await;
    Ok(with_names(&app, &visit.audit_refusal(act, decided).await?))
}

/// `POST /v1/actions/stop`
async fn stop(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    let act = AuditedAction::of("action.stop", &request);
    // The caller may not wait for the confirmations.
    act.begin(&app).await;
    let stopped = visit.actions.stop_all().await.map_err(Failure::Cluster);
    Ok(with_names(&app, &act.end(&app, stopped).await?))
}

/// `POST /v1/actions/resume`
async fn resume(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let visit = Visit::open(&app, &request)?;
    let act = AuditedAction::of("action.resume", &request);
    let resumed = visit.actions.resume().await.map_err(Failure::Cluster);
    Ok(with_names(&app, &act.end(&app, resumed).await?))
}

/// Adds the history of an incident's actions to its timeline, if the caller may see them.
pub(crate) fn add_to_timeline(app: &App, access: &Access, story: &mut IncidentStory) {
    let Some(actions) = app.backend.actions() else { return };
    if access.is_limited() {
        return;
    }
    let mut incidents = story.incident.aliases.clone();
    incidents.push(story.incident.id.clone());
    let listed = actions.actions(&ActionFilter { incidents, limit: BATCH_MAX, states: Vec::new() });
    story.merge(listed.actions.into_iter().rev().flat_map(|action| action.history).collect());
}
