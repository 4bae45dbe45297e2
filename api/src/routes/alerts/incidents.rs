//! `/v1/incidents`: lists incidents, shows their history and applies decisions to them.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{DecisionRequest, IncidentFilter, IncidentState, IncidentStatus, IncidentStory};

use super::{LIMIT, check_limit, open, person};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::query::moment;
use crate::routes::{accounts, actions, workflows};
use crate::schemas::json_text;

const PARAMETERS: &[&str] = &["state", "rule", "severity", "label", "since", "limit"];

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/incidents", Need::Read, list, |op| {
        op.id("incidents").summary("List incidents");
        op.details(
            "Incidents cover events from all sources, so a token that has a filter or lacks the class `logs` or \
             `findings` gets 403 on all incident endpoints. A node that does not run alerts returns 503.",
        );
        op.query("state")
            .one_of(&["open", "acknowledged", "silenced", "historical", "resolved"])
            .about("Filter by state; repeatable");
        op.query("rule").about("Filter by rule id; repeatable");
        op.query("severity").one_of(&["informational", "low", "medium", "high", "critical"]).about("Minimum severity");
        op.query("label").about("Label matcher, such as `host=\"web1\"`, with `=`, `!=`, `=~` or `!~`; repeatable");
        op.query("since").about("Only incidents changed since this time: `1d` or a timestamp");
        op.query("limit").integer().max(10_000).default(100);
        op.response(200)
            .json::<Incidents>()
            .about("Incidents, most recently changed first, and whether there are more")
            .example(json_text!({
                "incidents": [{
                    "id": "mfzwgytemvzgk43unfxgoylcmu", "aliases": [], "rule": "ssh-brute-force",
                    "title": "Many failed logins", "description": "Somebody tries passwords. Block the address.",
                    "severity": "high", "state": "acknowledged",
                    "labels": {
                        "alertname": "Many failed logins", "host": "web1", "rule": "ssh-brute-force",
                        "severity": "high"
                    },
                    "from": "2026-01-31T11:00:00Z", "to": "2026-01-31T12:00:00Z", "changed": "2026-01-31T12:00:00Z",
                    "ends": "2026-02-01T12:00:00Z", "events": 14, "assigned": "anna", "taken_by": ["anna"],
                    "until": "2026-01-31T14:00:00Z", "silenced_by": [], "inhibited_by": [], "receivers": ["oncall"]
                }],
                "more": false
            }));
        op.errors(&[400, 403, 503]);
    });
    api.get("/v1/incidents/{id}", Need::Read, show, |op| {
        op.id("incident").summary("Get an incident with its evidence, timeline and notifications");
        op.path("id").about("Any id of the incident, or a prefix of one");
        op.response(200).json::<IncidentStory>().about("The incident and its history").example(json_text!({
            "incident": {
                "id": "mfzwgytemvzgk43unfxgoylcmu", "aliases": [], "rule": "ssh-brute-force",
                "title": "Many failed logins", "description": "Somebody tries passwords. Block the address.",
                "severity": "high", "state": "acknowledged",
                "labels": {
                    "alertname": "Many failed logins", "host": "web1", "rule": "ssh-brute-force",
                    "severity": "high"
                },
                "from": "2026-01-31T11:00:00Z", "to": "2026-01-31T12:00:00Z", "changed": "2026-01-31T12:00:00Z",
                "ends": "2026-02-01T12:00:00Z", "events": 14, "assigned": "anna", "taken_by": ["anna"],
                "until": "2026-01-31T14:00:00Z", "silenced_by": [], "inhibited_by": [], "receivers": ["oncall"]
            },
            "evidence": ["aeaq.aibq.7.logs.0"],
            "timeline": [
                { "at": "2026-01-31T11:00:00Z", "what": "began", "about": "", "by": "", "note": "" },
                {
                    "at": "2026-01-31T12:00:00Z", "what": "acknowledged", "about": "until 2026-01-31T14:00:00Z",
                    "by": "anna", "note": "looking"
                }
            ],
            "why": [
                "It is acknowledged by anna until 2026-01-31T14:00:00Z.",
                "oncall was notified at 2026-01-31T11:00:05Z by this node, first in the order."
            ]
        }));
        op.errors(&[404, 409, 503]);
    });
    api.post("/v1/incidents/{id}", Need::Operate, decide, |op| {
        op.id("decide").summary("Acknowledge, resolve, reopen, assign or annotate an incident");
        op.path("id").about("Any id of the incident, or a prefix of one");
        op.required_body()
            .json::<DecisionRequest>()
            .example(json_text!({ "decision": "acknowledge", "until": "now+2h", "note": "looking", "by": "anna" }));
        op.response(200).json::<IncidentStatus>().about("The updated incident, durable on this node").example(
            json_text!({
                "id": "mfzwgytemvzgk43unfxgoylcmu", "aliases": [], "rule": "ssh-brute-force",
                "title": "Many failed logins", "description": "Somebody tries passwords. Block the address.",
                "severity": "high", "state": "acknowledged",
                "labels": {
                    "alertname": "Many failed logins", "host": "web1", "rule": "ssh-brute-force", "severity": "high"
                },
                "from": "2026-01-31T11:00:00Z", "to": "2026-01-31T12:00:00Z", "changed": "2026-01-31T12:00:00Z",
                "ends": "2026-02-01T12:00:00Z", "events": 14, "assigned": "anna", "taken_by": ["anna"],
                "until": "2026-01-31T14:00:00Z", "silenced_by": [], "inhibited_by": [], "receivers": ["oncall"]
            }),
        );
        op.errors(&[400, 404, 409, 503]);
    });
}

/// Response of `GET /v1/incidents`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Incidents {
    incidents: Vec<IncidentStatus>,
    /// Whether more incidents match than the limit allowed.
    more: bool,
}

/// `GET /v1/incidents`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut filter = filter(&app, &request)?;
    let limit = filter.limit;
    // Fetch one extra to detect whether there are more.
    filter.limit += 1;
    let mut incidents = alerts.incidents(filter).await.map_err(Failure::Cluster)?;
    let more = incidents.len() > limit;
    incidents.truncate(limit);
    Ok(accounts::with_names(&app, &Incidents { incidents, more }))
}

fn filter(app: &App, request: &Request) -> Result<IncidentFilter, Failure> {
    let mut params = Params::of_uri(request.uri());
    let filter = IncidentFilter {
        states: params.take_all("state").iter().map(|name| name.as_str().into()).collect(),
        rules: params.take_all("rule"),
        severity: params.read("severity")?.unwrap_or_default(),
        tests: params.take_all("label"),
        since: moment(&mut params, "since", app.backend.now())?,
        limit: params.read("limit")?.unwrap_or(LIMIT),
    };
    params.finish(PARAMETERS)?;
    if let Some(state) = filter.states.iter().find(|state| matches!(state, IncidentState::Other(_))) {
        return Err(Failure::parameter(
            "state",
            format!("`{state}` is not one of {}", IncidentState::NAMES.join(", ")),
        ));
    }
    check_limit(filter.limit)?;
    Ok(filter)
}

/// `GET /v1/incidents/{id}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let mut story = alerts.incident(id).await.map_err(Failure::Cluster)?;
    actions::add_to_timeline(&app, access::of(&request), &mut story);
    workflows::add_to_timeline(&app, &mut story).await;
    Ok(accounts::with_names(&app, &story))
}

/// `POST /v1/incidents/{id}`
async fn decide(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let act = AuditedAction::of("incident.decide", &request);
    let access = access::of(&request).clone();
    let wanted: DecisionRequest = json_body::read(&app, request).await?;
    let act = act.with("incident.id", &id).with("incident.decision", wanted.decision.as_str());
    let by = person(&access, wanted.by.as_deref());
    let decided = match wanted.read(by, app.backend.now()) {
        Ok(order) => alerts.decide(id, order).await,
        Err(failure) => Err(failure),
    };
    Ok(accounts::with_names(&app, &act.end(&app, decided.map_err(Failure::Cluster)).await?))
}
