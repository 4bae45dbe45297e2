//! Lists and shows rules, and lints rule texts.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;
use vigil_backend::{RuleDetails, RuleList, RulesRequest, RulesStored};

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/rules", Need::Read, list, |op| {
        op.id("rules").summary("List detection rules and their status");
        op.response(200).json::<RuleList>().about("The rules").example(json_text!({
            "set": "4355a46b",
            "rules": [{
                "id": "tries", "title": "Somebody tries passwords", "level": "high", "tags": ["attack.t1110"],
                "state": "active", "version": "9f86d081", "active_version": "9f86d081", "latest": 1,
                "problems": [{
                    "name": "tries", "line": 7, "column": 5, "field": "detection.selection",
                    "message": "nothing stands here"
                }],
                "edited": "2026-01-31T12:00:00Z", "by": "site-a"
            }]
        }));
    });
    api.post("/v1/lint/rules", Need::Read, lint, |op| {
        op.id("lintRules").summary("Validate rules without storing them");
        op.body().json::<RulesRequest>().example(json_text!({
            "rules": [{ "name": "rules/tries.yml", "text": "id: tries\n" }], "activate": true
        }));
        op.response(200).json::<RulesStored>().about("The rules that would be stored or refused").example(json_text!({
            "stored": [{ "id": "tries", "name": "rules/tries.yml", "version": "9f86d081", "outcome": "new" }],
            "refused": [{
                "name": "rules/b.yml", "line": 7, "column": 5, "field": "detection.selection",
                "message": "nothing stands here"
            }],
            "warnings": [{
                "name": "rules/c.yml", "line": 3, "column": 1, "field": "window",
                "message": "a window of 1m or more writes fewer records"
            }]
        }));
        op.errors(&[400, 413]);
    });
    api.get("/v1/rules/{rule}", Need::Read, show, |op| {
        op.id("rule").summary("Get a rule with its history and any conflicting versions");
        op.path("rule").about("Rule id");
        op.response(200).json::<RuleDetails>().about("The rule").example(json_text!({
            "id": "tries", "title": "Somebody tries passwords", "level": "high", "tags": ["attack.t1110"],
            "state": "active", "version": "9f86d081", "active_version": "9f86d081", "latest": 1,
            "problems": [{
                "name": "tries", "line": 7, "column": 5, "field": "detection.selection",
                "message": "nothing stands here"
            }],
            "edited": "2026-01-31T12:00:00Z", "by": "site-a", "text": "id: tries\n", "query": "user:=root",
            "versions": [{
                "version": "9f86d081",
                "base": ["60303ae22b998861bce3b28f33eec1be758a213c86c93c076dbe9f558c11c752"], "latest": true,
                "at": "2026-01-31T12:00:00Z", "by": "site-a", "text": "id: tries\n"
            }],
            "activations": [{ "version": "9f86d081", "at": "2026-01-31T12:00:01Z", "by": "site-b" }]
        }));
        op.errors(&[404]);
    });
}

/// `GET /v1/rules`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unscoped(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let rules = app.backend.detection().rules().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &rules))
}

/// `GET /v1/rules/{rule}`
async fn show(State(app): State<Arc<App>>, Path(rule): Path<String>, request: Request) -> Result<Response, Failure> {
    access::unscoped(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let rule = app.backend.detection().rule(rule).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &rule))
}

/// `POST /v1/lint/rules`
async fn lint(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    // Checks against stored rules would reveal their ids and content.
    let alone = access::of(&request).is_scoped();
    let backend = Arc::clone(&app.backend);
    let check = move |wanted: RulesRequest| backend.detection().lint_rules(wanted.rules, alone);
    let read = json_body::check_in_turn(app, request, RULES_REQUEST_BYTES_MAX, check).await?;
    Ok(reply::json(StatusCode::OK, &read))
}
