//! `/api/v2/silences`, `/api/v2/silence/{id}`: silences in Alertmanager's format, with Vigil's ids.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use vigil_backend::{
    AlertBackend, ClusterFailure, SilenceOrder, SilenceState, SilenceStatus, bad_alert_request, find_by_prefix,
};
use vigil_model::Timestamp;

use super::matcher::Matcher;
use super::{SILENCE, SILENCES, bad_request, date};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::accounts::with_names;
use crate::routes::alerts::{open, person};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get(SILENCES, Need::Read, list, |op| {
        op.id("alertmanagerSilences").summary("Alertmanager: list silences");
        op.query("filter").about("Label matcher; repeatable");
        op.query("expired").boolean().default(true).about("Include expired silences");
        op.response(200).any_json().about("The silences").example(json_text!([{
            "id": "dcgxa3ylmvzxiylcnrsw4zlsme", "status": { "state": "active" },
            "updatedAt": "2026-01-31T12:00:00.000Z", "comment": "new disk", "createdBy": "anna",
            "endsAt": "2026-01-31T14:00:00.000Z",
            "matchers": [{ "name": "host", "value": "web1", "isRegex": false, "isEqual": true }],
            "startsAt": "2026-01-31T12:00:00.000Z"
        }]));
        op.with(bad_request);
    });
    api.post(SILENCES, Need::Operate, save, |op| {
        op.id("alertmanagerSilence");
        op.summary("Alertmanager: create a silence, or replace the one with the given `id`");
        op.required_body().any_json().example(json_text!({
            "comment": "new disk", "createdBy": "anna", "endsAt": "2026-01-31T14:00:00.000Z",
            "matchers": [{ "name": "host", "value": "web1", "isRegex": false, "isEqual": true }],
            "startsAt": "2026-01-31T12:00:00.000Z"
        }));
        op.response(200)
            .any_json()
            .about("The silence id")
            .example(json_text!({ "silenceID": "dcgxa3ylmvzxiylcnrsw4zlsme" }));
        op.with(bad_request);
    });
    api.get(SILENCE, Need::Read, show, |op| {
        op.id("alertmanagerOneSilence").summary("Alertmanager: get a silence");
        op.response(200).any_json().about("The silence").example(json_text!({
            "id": "dcgxa3ylmvzxiylcnrsw4zlsme", "status": { "state": "active" },
            "updatedAt": "2026-01-31T12:00:00.000Z", "comment": "new disk", "createdBy": "anna",
            "endsAt": "2026-01-31T14:00:00.000Z",
            "matchers": [{ "name": "host", "value": "web1", "isRegex": false, "isEqual": true }],
            "startsAt": "2026-01-31T12:00:00.000Z"
        }));
        op.with(bad_request);
    });
    api.delete(SILENCE, Need::Operate, expire, |op| {
        op.id("alertmanagerExpire").summary("Alertmanager: expire a silence");
        op.response(200).about("The silence has expired");
        op.with(bad_request);
    });
}

/// A silence in a response.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Silence {
    id: String,
    status: Status,
    updated_at: String,
    comment: String,
    created_by: String,
    ends_at: String,
    matchers: Vec<Matcher>,
    starts_at: String,
}

#[derive(Serialize)]
struct Status {
    state: SilenceState,
}

/// A silence in a request. If it has the id of an existing one, it replaces that one.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PostedSilence {
    #[serde(default)]
    id: String,
    matchers: Vec<Matcher>,
    starts_at: String,
    ends_at: String,
    #[serde(default)]
    created_by: String,
    #[serde(default)]
    comment: String,
}

#[derive(Serialize)]
struct Saved {
    #[serde(rename = "silenceID")]
    silence_id: String,
}

/// `GET /api/v2/silences`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let tests = params.take_all("filter");
    let expired = params.read::<bool>("expired")?.unwrap_or(true);
    let silences = alerts.silences(tests).await.map_err(Failure::Cluster)?;
    let silences = silences.into_iter().filter(|silence| expired || silence.state != SilenceState::Expired);
    let silences: Vec<Silence> = silences.map(Silence::of).collect();
    Ok(with_names(&app, &silences))
}

/// `GET /api/v2/silence/{id}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let silence = known(&*open(&app, &request)?, &id).await.map_err(Failure::Cluster)?;
    Ok(with_names(&app, &Silence::of(silence)))
}

async fn known(alerts: &dyn AlertBackend, id: &str) -> Result<SilenceStatus, ClusterFailure> {
    let silences = alerts.silences(Vec::new()).await?;
    find_by_prefix("silence", id, silences.into_iter().map(|silence| (silence.id.clone(), silence)))
}

/// `POST /api/v2/silences`
async fn save(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let act = AuditedAction::of("silence.create", &request);
    let access = access::of(&request).clone();
    let wanted: PostedSilence = json_body::read(&app, request).await?;
    let by = person(&access, Some(&wanted.created_by));
    let saved = replace(&*alerts, wanted, by, app.backend.now()).await;
    let act = act.with("silence.id", saved.as_ref().map(|saved| saved.silence_id.clone()).unwrap_or_default());
    Ok(reply::json(StatusCode::OK, &act.end(&app, saved.map_err(Failure::Cluster)).await?))
}

/// Creates the new silence before expiring the old one, since an overlap is better than a gap.
async fn replace(
    alerts: &dyn AlertBackend,
    wanted: PostedSilence,
    by: String,
    now: Timestamp,
) -> Result<Saved, ClusterFailure> {
    let old = match wanted.id.as_str() {
        "" => None,
        id => Some(known(alerts, id).await?),
    };
    // This API has no such field, and an edit must not lose it.
    let run_workflows = old.as_ref().is_some_and(|old| old.run_workflows);
    let made = alerts.silence(SilenceOrder { run_workflows, ..wanted.order(by.clone(), now)? }).await?;
    if let Some(old) = old.filter(|old| old.id != made.id && old.state != SilenceState::Expired) {
        alerts.expire(old.id, by).await?;
    }
    Ok(Saved { silence_id: made.id })
}

/// `DELETE /api/v2/silence/{id}`
async fn expire(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let act = AuditedAction::of("silence.expire", &request);
    let by = person(access::of(&request), None);
    let expired = alerts.expire(id.clone(), by).await.map_err(Failure::Cluster);
    act.with("silence.id", id).end(&app, expired).await?;
    Ok(Response::default())
}

impl PostedSilence {
    fn order(self, by: String, now: Timestamp) -> Result<SilenceOrder, ClusterFailure> {
        let time = |text: &str| {
            text.parse::<Timestamp>().map_err(|_| bad_alert_request("bad_time", format!("`{text}` is no time")))
        };
        let from = time(&self.starts_at)?;
        let until = time(&self.ends_at)?;
        if until <= now {
            return Err(bad_alert_request("bad_time", "the end of the silence is in the past"));
        }
        let tests = self.matchers.iter().map(Matcher::text).collect();
        SilenceOrder { tests, from, until, by, comment: self.comment, run_workflows: false }.check()
    }
}

impl Silence {
    fn of(silence: SilenceStatus) -> Silence {
        Silence {
            id: silence.id,
            status: Status { state: silence.state },
            updated_at: date::of_text(&silence.changed),
            comment: silence.comment,
            created_by: silence.by,
            ends_at: date::of_text(&silence.until),
            matchers: silence.tests.iter().filter_map(|test| Matcher::of_text(test)).collect(),
            starts_at: date::of_text(&silence.from),
        }
    }
}
